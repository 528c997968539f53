//! `spinglass queues`: lists the fleet's queue groups.

use anyhow::Result;
use spinglass_agent::escape::plain;
use spinglass_agent::internal::QueueInfo;

use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// Runs `spinglass queues`. The verdict is bad if a member has not answered.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn queues(client: &Client, format: Format) -> Result<Verdict> {
    let Answer::Queues(list) = client.call(&Request::Queues).await? else {
        return Err(unexpected());
    };
    format.print(&list, |list| {
        let row = |it: &QueueInfo| {
            let oldest = it.oldest.map(|it| format!("{it:.1} s")).unwrap_or_default();
            let (group, topic) = (plain(&it.group).into(), plain(&it.topic).into());
            vec![group, topic, it.workers.to_string(), it.backlog.to_string(), oldest]
        };
        let rows: Vec<Vec<String>> = list.queues.iter().map(row).collect();
        crate::output::table(&["group", "topic", "workers", "backlog", "oldest"], &rows)
    })?;
    if !list.complete {
        eprintln!("spinglass: some members have not answered, so workers and jobs may be missing");
    }
    Ok(Verdict::from(list.complete))
}
