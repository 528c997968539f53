//! `spinglass service policy`: tries, installs, lists and removes the policies of services.

use std::time::Duration;

use anyhow::{Context as _, Error, Result, ensure};
use clap::Subcommand;
use serde::{Deserialize, Serialize};
use spinglass::{Instances, PolicyInForce, ServicePolicy, SqlPolicy, ZonePath};
use spinglass_doors::services::{InstanceTold, Keeper, Question, Weights, told};

use super::control::unexpected;
use super::protocol::{About, Answer};
use super::service::Done;
use super::{At, lifetime};
use crate::output::{Format, Verdict, table};

/// The longest wait until a change shows at this agent.
const SHOWN_WITHIN: Duration = Duration::from_secs(1);

/// Commands for the policies of services.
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
        at: At,
    },
    /// Install a policy at all agents, unless it leaves no instance
    Set {
        /// The service
        name: String,
        /// A query over `instances`
        sql: String,
        /// The zone for whose clients it holds
        #[arg(long, default_value = "/")]
        zone: String,
        /// How long it holds, such as 2h [default: until it is removed]
        #[arg(long = "for", value_name = "TIME", value_parser = lifetime::parse)]
        lasts: Option<Duration>,
        #[command(flatten)]
        at: At,
    },
    /// List the policies that hold on this machine
    List(At),
    /// Remove the installed policy that holds on this machine
    Remove {
        /// The service
        name: String,
        #[command(flatten)]
        at: At,
    },
}

/// A request about policies. The command runs a program itself, as its own user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "policy")]
pub(super) enum PolicyRequest {
    Question { name: String },
    TryWeights { name: String, weights: Weights },
    Try { name: String, sql: String },
    Set { name: String, sql: String, zone: String, lasts: Option<Duration> },
    List,
    Remove { name: String },
}

/// A policy that holds. A program has no zone and no text.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct PolicyTold {
    service: String,
    zone: Option<String>,
    sql: Option<String>,
    seconds_left: Option<u64>,
}

/// The effect of a policy.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Trial {
    before: Vec<InstanceTold>,
    after: Vec<InstanceTold>,
    /// Whether it leaves an instance that works.
    leaves_any: bool,
    /// Partitions that get another owner, if the service has any.
    moves: Option<usize>,
    /// Columns that it reads and no instance has.
    unknown_columns: Vec<String>,
}

// --- the agent's side

pub(super) async fn answer(keeper: &Keeper, request: PolicyRequest) -> Result<Answer> {
    let (services, mut seen) = (keeper.services(), keeper.services().watch());
    Ok(match request {
        PolicyRequest::Question { name } => {
            Answer::Question(Question::new(&name, &instances(keeper, &name).await?))
        }
        PolicyRequest::TryWeights { name, weights } => {
            Answer::Trial(trial(keeper, &name, &instances(keeper, &name).await?, &weights).await?)
        }
        PolicyRequest::Try { name, sql } => Answer::Trial(try_sql(keeper, &name, &sql).await?.1),
        PolicyRequest::Set { name, sql, zone, lasts } => {
            let (policy, trial) = try_sql(keeper, &name, &sql).await?;
            ensure!(trial.leaves_any, "it leaves no instance that works: see `service policy try`");
            seen.mark_unchanged();
            services.install_policy(&ZonePath::parse(&zone)?, &name, &policy, lasts).await?;
            let _ = tokio::time::timeout(SHOWN_WITHIN, seen.changed()).await;
            Answer::Trial(trial)
        }
        PolicyRequest::List => {
            let told = |PolicyInForce { service, installed, left }| {
                let (zone, sql) = installed.map(|(zone, sql)| (zone.to_string(), sql)).unzip();
                PolicyTold { service, zone, sql, seconds_left: left.map(|it| it.as_secs()) }
            };
            Answer::Policies(services.policies().await?.into_iter().map(told).collect())
        }
        PolicyRequest::Remove { name } => {
            let all = services.policies().await?.into_iter();
            let found = all.filter(|it| it.service == name).find_map(|it| it.installed);
            let (zone, _) =
                found.with_context(|| format!("no policy is installed for {name:?}"))?;
            seen.mark_unchanged();
            services.remove_policy(&zone, &name).await?;
            let _ = tokio::time::timeout(SHOWN_WITHIN, seen.changed()).await;
            Answer::Done
        }
    })
}

async fn instances(keeper: &Keeper, name: &str) -> Result<Instances> {
    let all = keeper.services().in_detail(name).await?;
    ensure!(!all.is_empty(), "no machine offers {name:?}: see `spinglass service list`");
    Ok(all)
}

async fn try_sql(keeper: &Keeper, name: &str, sql: &str) -> Result<(SqlPolicy, Trial)> {
    let policy = SqlPolicy::parse(sql).map_err(Error::msg)?;
    let all = instances(keeper, name).await?;
    let unknown_columns = policy.unknown_columns(&all);
    let trial = Trial { unknown_columns, ..trial(keeper, name, &all, &policy).await? };
    Ok((policy, trial))
}

async fn trial(
    keeper: &Keeper,
    name: &str,
    all: &Instances,
    policy: &dyn ServicePolicy,
) -> Result<Trial> {
    let after = spinglass::weighed(policy, all).map_err(Error::msg)?;
    let mut moves = None;
    if all.iter().any(|it| it.service.partitions.is_some()) {
        moves = Some(keeper.partitions().assignment(name).await?.moves_with(&after));
    }
    let leaves_any = after.iter().any(|it| it.is_allowed());
    Ok(Trial {
        before: told(all),
        after: told(&after),
        leaves_any,
        moves,
        unknown_columns: Vec::new(),
    })
}

// --- the commands

pub(super) async fn run(command: &PolicyCommand, format: Format) -> Result<Verdict> {
    let (request, at) = match command {
        PolicyCommand::Try { name, run: Some(program), at, .. } => {
            let about = About::Policy(PolicyRequest::Question { name: name.clone() });
            let Answer::Question(question) = at.ask_about(about).await? else {
                return Err(unexpected());
            };
            let weights =
                question.ask(program).await.map_err(Error::msg).context("the program fails")?;
            (PolicyRequest::TryWeights { name: name.clone(), weights }, at)
        }
        PolicyCommand::Try { name, sql, at, .. } => {
            (PolicyRequest::Try { name: name.clone(), sql: sql.clone().unwrap_or_default() }, at)
        }
        PolicyCommand::Set { name, sql, zone, lasts, at } => {
            let (name, sql, zone) = (name.clone(), sql.clone(), zone.clone());
            (PolicyRequest::Set { name, sql, zone, lasts: *lasts }, at)
        }
        PolicyCommand::List(at) => (PolicyRequest::List, at),
        PolicyCommand::Remove { name, at } => (PolicyRequest::Remove { name: name.clone() }, at),
    };
    match at.ask_about(About::Policy(request)).await? {
        Answer::Trial(trial) => {
            format.print(&trial, Trial::text)?;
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

fn listed(all: &[PolicyTold]) -> String {
    if all.is_empty() {
        return "no policy holds here: instances have their own weights\n".into();
    }
    let row = |it: &PolicyTold| {
        let left = it.seconds_left.map(Duration::from_secs).map(lifetime::shown);
        vec![
            it.service.clone(),
            it.zone.clone().unwrap_or_else(|| "this machine".into()),
            left.unwrap_or_else(|| "never".into()),
            it.sql.clone().unwrap_or_else(|| "a program".into()),
        ]
    };
    table(&["service", "holds in", "lapses", "policy"], &all.iter().map(row).collect::<Vec<_>>())
}

/// Each instance's share of this machine's clients.
fn shares(all: &[InstanceTold]) -> impl Iterator<Item = String> {
    let weights = all.iter().map(|it| if it.used { f64::from(it.weight) } else { 0.0 });
    let sum = weights.clone().sum::<f64>().max(1.0);
    weights.map(move |weight| format!("{:.1} %", 100.0 * weight / sum))
}

impl Trial {
    fn text(&self) -> String {
        let rows = self.after.iter().zip(shares(&self.before).zip(shares(&self.after)));
        let row = |(it, (before, after)): (&InstanceTold, _)| {
            vec![it.address.clone(), it.agent.clone(), before, after, it.why.clone()]
        };
        let mut text = table(
            &["address", "agent", "before", "after", "why"],
            &rows.map(row).collect::<Vec<_>>(),
        );
        text.extend(self.moves.map(|moves| format!("{moves} partitions get another owner\n")));
        text.extend(
            self.unknown_columns.iter().map(|it| format!("no instance has a value of {it}\n")),
        );
        text
    }
}
