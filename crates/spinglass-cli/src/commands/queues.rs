//! `spinglass queues`: lists the fleet's queue groups, and manages their failed jobs.

use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::json;
use spinglass_agent::escape::plain;
use spinglass_agent::queues::{FailedJobInfo, LIST_DEFAULT, QueueInfo, Remedy};
use spinglass_agent::types::ValueInfo;

use crate::output::{Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// A table shows this many characters of a payload.
const PAYLOAD_CHARS: usize = 40;

/// The options of `spinglass queues`.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Examples:
  spinglass queues                          workers, and waiting, running and failed jobs
  spinglass queues failed billing           with each job's id, attempts and reason
  spinglass queues retry billing --all
  spinglass queues discard billing 4711
  spinglass queues remove billing           once its workers have stopped

The commands exit with 1 if a member that has jobs does not answer."
)]
pub(crate) struct Queues {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List failed jobs, the earliest first
    Failed {
        /// Only those of this queue group
        group: Option<String>,
        /// Only this job; with --json, its payload is then whole
        id: Option<u64>,
        /// The most jobs to list
        #[arg(long, value_name = "N", default_value_t = LIST_DEFAULT)]
        limit: usize,
        #[command(flatten)]
        client: Client,
    },
    /// Queue failed jobs again, with the mark `again`
    Retry(Choice),
    /// Delete failed jobs
    Discard(Choice),
    /// End a queue group that has no worker; its waiting jobs go to its failed list
    Remove {
        /// The queue group
        group: String,
        #[command(flatten)]
        client: Client,
    },
}

#[derive(Debug, Args)]
struct Choice {
    /// The queue group
    group: String,
    /// The job's id, as `queues failed` shows it
    #[arg(required_unless_present = "all")]
    id: Option<u64>,
    /// All failed jobs of the group
    #[arg(long, conflicts_with = "id")]
    all: bool,
    #[command(flatten)]
    client: Client,
}

/// Runs `spinglass queues`. The verdict is bad if a member has not answered.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn run(options: &Queues, format: Format) -> Result<Verdict> {
    let is_complete = match &options.action {
        None => list(&options.client, format).await?,
        Some(Action::Failed { group, id, limit, client }) => {
            let request = Request::FailedJobs { group: group.clone(), id: *id, limit: *limit };
            let Answer::FailedJobs(list) = client.call(&request).await? else {
                return Err(unexpected());
            };
            format.print(&list, |list| describe_failed(&list.jobs))?;
            if list.jobs.len() == *limit {
                format.say("spinglass: there may be more: raise --limit");
            }
            list.complete
        }
        Some(Action::Retry(choice)) => apply(Remedy::Retry, choice, format).await?,
        Some(Action::Discard(choice)) => apply(Remedy::Discard, choice, format).await?,
        Some(Action::Remove { group, client }) => {
            client.call(&Request::RemoveQueue { group: group.clone() }).await?;
            format.print(&json!({ "removed": group }), |_| String::new())?;
            true
        }
    };
    if !is_complete {
        eprintln!("spinglass: some members have not answered, so workers and jobs may be missing");
    }
    Ok(Verdict::from(is_complete))
}

async fn list(client: &Client, format: Format) -> Result<bool> {
    let Answer::Queues(list) = client.call(&Request::Queues).await? else {
        return Err(unexpected());
    };
    format.print(&list, |list| {
        let row = |it: &QueueInfo| {
            let mut row = vec![plain(&it.group).into(), plain(&it.topic).into()];
            row.extend([it.workers, it.backlog].map(|count| count.to_string()));
            row.push(it.oldest.map_or_default(|seconds| format!("{seconds:.1} s")));
            row.extend([it.waiting, it.running, it.failed].map(|count| count.to_string()));
            row.push(if it.durable { "yes" } else { "no" }.into());
            row
        };
        let rows: Vec<Vec<String>> = list.queues.iter().map(row).collect();
        let names = [
            "group", "topic", "workers", "backlog", "oldest", "waiting", "running", "failed",
            "durable",
        ];
        table(&names, &rows)
    })?;
    Ok(list.complete)
}

fn describe_failed(jobs: &[FailedJobInfo]) -> String {
    let row = |job: &FailedJobInfo| {
        let (ValueInfo::Text(payload) | ValueInfo::Hex(payload)) = &job.payload;
        let mut start: String = payload.chars().take(PAYLOAD_CHARS).collect();
        if start.len() < payload.len() {
            start.push('…');
        }
        let time = job.time.as_deref().unwrap_or_default();
        let cells =
            [&job.group, &job.id, &job.topic, time, &job.attempts.to_string(), &start, &job.reason];
        cells.map(|cell| plain(cell).into()).into()
    };
    let rows: Vec<Vec<String>> = jobs.iter().map(row).collect();
    table(&["group", "id", "topic", "failed", "attempts", "payload", "reason"], &rows)
}

async fn apply(remedy: Remedy, choice: &Choice, format: Format) -> Result<bool> {
    let request = Request::RemedyJobs { remedy, group: choice.group.clone(), id: choice.id };
    let Answer::Affected(affected) = choice.client.call(&request).await? else {
        return Err(unexpected());
    };
    let verb = if remedy == Remedy::Retry { "retried" } else { "discarded" };
    format.print(&affected, |affected| format!("{verb} {}\n", affected.jobs))?;
    Ok(affected.complete)
}
