//! `spinglass ordered`: lists the ordered groups of the local agent.

use anyhow::Result;
use spinglass_agent::ordered::GroupInfo;

use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// Runs `spinglass ordered`: prints the status of each totally ordered group that the local agent
/// takes part in.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn groups(client: &Client, format: Format) -> Result<Verdict> {
    let Answer::Groups(groups) = client.call(&Request::Groups).await? else {
        return Err(unexpected());
    };
    let name = client.names(&groups.iter().map(|it| &*it.sequencer).collect::<Vec<_>>()).await;
    format.print(&groups, |groups| {
        let row = |it: &GroupInfo| {
            let counts = [it.members.len(), it.keepers.len(), it.lag].map(|it| it.to_string());
            let [members, keepers, lag] = counts;
            let state = if it.paused { "paused" } else { "runs" };
            let first = it.sequencer.clone();
            vec![
                it.topic.clone(),
                state.into(),
                members,
                keepers,
                it.position.to_string(),
                lag,
                first,
                it.part.name().into(),
                name(&it.sequencer),
            ]
        };
        let rows: Vec<Vec<String>> = groups.iter().map(row).collect();
        let names = [
            "topic",
            "state",
            "members",
            "keepers",
            "position",
            "lag",
            "leader_id",
            "role",
            "leader",
        ];
        crate::output::table(&names, &rows)
    })?;
    Ok(Verdict::from(groups.iter().all(|group| !group.paused)))
}
