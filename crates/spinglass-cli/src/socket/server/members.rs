//! Serves the list of machines.

use std::time::Duration;

use spinglass::Table;
use spinglass_doors::machines::{self, Machine};
use spinglass_doors::recorder::Recorder;

use crate::socket::protocol::Answer;

/// The agent's side.
pub(super) async fn answer(table: &Table, recorder: &Recorder, within_ms: Option<u16>) -> Answer {
    let Some(limit) = within_ms.map(|ms| Duration::from_millis(ms.into())) else {
        return Answer::Machines { machines: machines::near(table).await, is_complete: true };
    };
    let (alive, is_complete) = machines::everywhere(table, limit).await;
    let failed = recorder.lost().into_iter().map(Machine::from);
    Answer::Machines { machines: failed.chain(alive).collect(), is_complete }
}
