//! Serves the state of an object.

use anyhow::{Result, bail};
use spinglass::{ObjectName, ObjectState, Table};

use crate::socket::protocol::{Answer, Hex};

/// Returns an object's content if the agent holds it, or else its download progress.
pub(super) async fn state(table: &Table, object: &ObjectName) -> Result<Answer> {
    Ok(match table.object_state(object).await? {
        ObjectState::Held(bytes) => Answer::Object(Hex::of(&bytes)),
        ObjectState::Fetching { come, of } => Answer::Fetching { come, of },
        ObjectState::Failed(failure) => bail!("{object}: {failure}"),
        ObjectState::Absent => bail!("{object} is not here any more: fetch it again"),
    })
}
