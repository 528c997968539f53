//! `spinglass service policy`: tries, installs, lists and removes the policies of services.

use std::time::Duration;

use anyhow::{Context as _, Error, Result};
use clap::Subcommand;
use spinglass_agent::services::{InstanceInfo, PolicyInfo, Trial};

use super::Done;
use crate::duration;
use crate::output::{Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, PolicyRequest, ServiceRequest};

/// The subcommands of `spinglass service policy`, which manage the load-balancing weights of
/// service instances.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass service policy try web 'SELECT cpus AS weight FROM instances'
  spinglass service policy set web 'SELECT * FROM instances WHERE rack <> 7' --for 2h
  spinglass service policy try web --run ./weigh

Columns: agent, zone, address, port, state, healthy, weight, use, tags, and all attributes of the
instance's machine. A program reads a line of JSON with these, {\"instances\": [...]}, and prints
{\"weights\": [100, 0]}. An agent runs it with --service-policy web=COMMAND.")]
pub(crate) enum PolicyCommand {
    /// Show each instance's share of the clients now and under a policy; nothing changes
    Try {
        /// The service
        name: String,
        /// A query over `instances`
        #[arg(required_unless_present = "run")]
        sql: Option<String>,
        /// A shell command to try instead
        #[arg(long, value_name = "COMMAND", conflicts_with = "sql")]
        run: Option<String>,
        #[command(flatten)]
        client: Client,
    },
    /// Install a policy at all agents, unless it leaves no instance
    Set {
        /// The service
        name: String,
        /// A query over `instances`
        sql: String,
        /// The zone to whose clients the policy applies
        #[arg(long, default_value = "/")]
        zone: String,
        /// Remove the policy after this time, such as 2h [default: never]
        #[arg(long = "for", value_name = "TIME", value_parser = duration::parse)]
        lasts: Option<Duration>,
        #[command(flatten)]
        client: Client,
    },
    /// List the policies that apply on this machine
    List(Client),
    /// Remove the installed policy that applies on this machine
    Remove {
        /// The service
        name: String,
        #[command(flatten)]
        client: Client,
    },
}

pub(super) async fn run(command: &PolicyCommand, format: Format) -> Result<Verdict> {
    let (request, client) = match command {
        PolicyCommand::Try { name, run: Some(program), client, .. } => {
            let about = ServiceRequest::Policy(PolicyRequest::Question { name: name.clone() });
            let Answer::Question(question) = client.call_services(about).await? else {
                return Err(unexpected());
            };
            let weights =
                question.ask(program).await.map_err(Error::msg).context("the program fails")?;
            (PolicyRequest::TryWeights { name: name.clone(), weights }, client)
        }
        PolicyCommand::Try { name, sql, client, .. } => (
            PolicyRequest::Try { name: name.clone(), sql: sql.clone().unwrap_or_default() },
            client,
        ),
        PolicyCommand::Set { name, sql, zone, lasts: ttl, client } => {
            let (name, sql, zone) = (name.clone(), sql.clone(), zone.clone());
            (PolicyRequest::Set { name, sql, zone, lasts: *ttl }, client)
        }
        PolicyCommand::List(client) => (PolicyRequest::List, client),
        PolicyCommand::Remove { name, client } => {
            (PolicyRequest::Remove { name: name.clone() }, client)
        }
    };
    match client.call_services(ServiceRequest::Policy(request)).await? {
        Answer::Trial(trial) => {
            format.print(&trial, trial_text)?;
            if let PolicyCommand::Set { zone, .. } = command {
                format.say(&format!("the policy is installed in {zone}"));
            }
            return Ok(trial.leaves_any.into());
        }
        Answer::Policies(all) => format.print(&all, |all| listed(all))?,
        Answer::Done => format.print(&Done { done: true }, |_| "removed\n".into())?,
        _ => return Err(unexpected()),
    }
    Ok(Verdict::Good)
}

fn listed(all: &[PolicyInfo]) -> String {
    if all.is_empty() {
        return "no policy holds here: instances have their own weights\n".into();
    }
    let row = |it: &PolicyInfo| {
        let left = it.seconds_left.map(Duration::from_secs).map(duration::shown);
        vec![
            it.service.clone(),
            it.zone.clone().unwrap_or_else(|| "this machine".into()),
            left.unwrap_or_else(|| "never".into()),
            it.sql.clone().unwrap_or_else(|| "a program".into()),
        ]
    };
    table(&["service", "holds in", "lapses", "policy"], &all.iter().map(row).collect::<Vec<_>>())
}

/// Formats, for each service instance, the percentage of this machine's clients that its weight
/// attracts.
fn shares(all: &[InstanceInfo]) -> impl Iterator<Item = String> {
    let weights = all.iter().map(|it| if it.used { f64::from(it.weight) } else { 0.0 });
    let sum = weights.clone().sum::<f64>().max(1.0);
    weights.map(move |weight| format!("{:.1} %", 100.0 * weight / sum))
}

fn trial_text(trial: &Trial) -> String {
    let rows = trial.after.iter().zip(shares(&trial.before).zip(shares(&trial.after)));
    let row = |(it, (before, after)): (&InstanceInfo, _)| {
        vec![it.address.clone(), it.agent.clone(), before, after, it.why.clone()]
    };
    let mut text = table(
        &["address", "agent", "before", "after", "reason"],
        &rows.map(row).collect::<Vec<_>>(),
    );
    text.extend(trial.moves.map(|moves| format!("{moves} partitions get another owner\n")));
    text.extend(
        trial.unknown_columns.iter().map(|it| format!("no instance has a value of {it}\n")),
    );
    text
}
