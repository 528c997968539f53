//! The agent's side of a guard's connection: takes its reports, and holds the alarm `guard`.

use std::time::Duration;

use anyhow::{Context as _, Result};
use chrono::{DateTime, Utc};
use spinglass::Alarm;
use spinglass_agent::bans::GuardHandle;
use spinglass_agent::items::ItemInfo;
use spinglass_agent::{Agent, Caller};
use spinglass_guard::protocol::{EVIDENCE_TOPIC, GuardAck, GuardReport, Reporter};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::reply;
use crate::error::Failure;
use crate::socket::endpoint::LINE_BYTES_MAX;
use crate::socket::protocol::Answer;

const ALARM: &str = "guard";
const ALARM_CHARS_MAX: usize = 1000;
const PROBE_TTL: Duration = Duration::from_secs(10);

/// Processes the login guard's reports until it disconnects. An agent has at most one guard, so it
/// does not count against the stream limit.
pub(super) async fn serve(agent: Agent, mut guard: BufReader<UnixStream>) {
    let result = async {
        let handle = agent.attach_guard(&Caller::owner())?;
        let result = take_reports(&agent, &handle, &mut guard).await;
        agent.node()?.clear_alarm(ALARM);
        result
    };
    if let Err(error) = result.await {
        let _gone = reply(&mut guard, &Answer::Failure(Failure::of(&error))).await;
    }
}

async fn take_reports(
    agent: &Agent,
    handle: &GuardHandle,
    guard: &mut BufReader<UnixStream>,
) -> Result<()> {
    let (own, mut alarms) = (probe(agent).await?, Vec::new());
    // The guard has another working directory.
    let file = agent.guard_file().map(std::path::absolute).transpose()?;
    loop {
        let offset = DateTime::<Utc>::from(agent.node()?.items().now()) - Utc::now();
        let ack = GuardAck::new(own.clone(), offset.num_milliseconds(), file.clone());
        reply(guard, &Answer::Guard(ack)).await?;
        let mut line = String::new();
        if guard.take(LINE_BYTES_MAX).read_line(&mut line).await? == 0 {
            return Ok(());
        }
        let report: GuardReport = serde_json::from_str(&line)?;
        for (rule, address) in report.lifted {
            handle.remove_ban(rule, address);
        }
        for ban in report.banned {
            handle.set_ban(ban);
        }
        handle.set_counters(report.counters);
        if report.alarms != alarms {
            alarms = report.alarms;
            let text: String = alarms.join("; ").chars().take(ALARM_CHARS_MAX).collect();
            let advice = "the guard may miss failures or bans until that is fixed: see its log";
            match agent.node()? {
                node if text.is_empty() => node.clear_alarm(ALARM),
                node => node.raise_alarm(Alarm::new(ALARM, text, advice)),
            }
        }
    }
}

/// Publishes a short-lived test record and reads it back. This checks that the access rules let the
/// login guard publish, and returns the name under which other machines see its reports.
async fn probe(agent: &Agent) -> Result<Reporter> {
    agent.put_item(&Caller::owner(), EVIDENCE_TOPIC, "probe", "".into(), PROBE_TTL).await?;
    let listing = agent.query_items(EVIDENCE_TOPIC, None, Duration::ZERO).await?;
    let id = agent.node()?.id();
    let own = listing.items.iter().find(|item| item.publisher().id == id);
    let own = own.context("the agent cannot read its own item")?;
    Ok(Reporter::of(&ItemInfo::new(own, listing.now)))
}
