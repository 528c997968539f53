//! `kv recover`: continues without a quorum, after saying what that may lose.

use anyhow::Result;

use super::client;
use crate::output::Format;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, StoreRequest, StoreStatus, SurvivorsInfo};

pub(super) async fn recover(yes: bool, client: &Client, format: Format) -> Result<()> {
    let answer = client::call(client, StoreRequest::Survivors).await?;
    let Answer::Survivors(survivors) = answer else { return Err(unexpected()) };
    let status = StoreStatus::of(client).await.ok().filter(|_| survivors.members == 0);
    let own_copy = status.map(|status| status.revision);
    if yes {
        client::call(client, StoreRequest::Recover).await?;
    }
    format.print(&survivors, |survivors| describe(survivors, own_copy, yes))
}

/// Describes what recovering the store may lose, and the result or next step. `own_copy` is the
/// revision of this agent's last copy, if it is not a member of the store.
fn describe(survivors: &SurvivorsInfo, own_copy: Option<u64>, is_done: bool) -> String {
    let (left, members) = (survivors.left.len(), survivors.members);
    let (situation, result) = match own_copy {
        Some(0) => (
            "this agent is outside the store and has no copy: all keys are lost, unless another \
             agent has a copy (run this there) or you have an export"
                .into(),
            "the store continues empty: `spinglass kv import` restores an export",
        ),
        Some(revision) => (
            format!(
                "this agent is outside the store, with a copy of revision {revision}: later \
                 changes are lost, so run this where `spinglass kv status` shows the highest one"
            ),
            "the store continues from this agent's copy",
        ),
        None if left == members => (
            "this store works, but some agents wait for an earlier one, of which no keeper answers"
                .into(),
            "they continue with this store",
        ),
        None if survivors.complete => (
            format!("{left} of {members} agents are left: they have everything that was written"),
            "the store continues with them",
        ),
        None => (
            format!("{left} of {members} agents are left: the last changes may be lost"),
            "the store continues with them",
        ),
    };
    let confirm = "if the others are permanently lost: spinglass kv recover --yes";
    format!("{situation}\n{}\n", if is_done { result } else { confirm })
}
