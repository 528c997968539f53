//! `spinglass guard`: runs the guard, shows its bans and their reasons, and gives orders.

mod control;
mod link;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use chrono::{DateTime, SecondsFormat};
use clap::{Args, Subcommand};
use serde::Serialize;
use serde_json::json;
use spinglass::items::TTL_MAX;
use spinglass_agent::bans::BanInfo;
use spinglass_agent::items::{INCOMPLETE, QUERY_TIMEOUT};
use spinglass_guard::address::Address;
use spinglass_guard::config::Config;
use spinglass_guard::items::{self, Content, OrderKind};
use spinglass_guard::protocol::{EVIDENCE_TOPIC, ORDERS_TOPIC, Reporter};
use spinglass_guard::source::{Lines, READ_BYTES};
use tokio::io::AsyncReadExt as _;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::control::Control;
use self::link::Link;
use crate::duration;
use crate::error::Code;
use crate::logs::Logging;
use crate::output::{Format, Verdict, note, table, while_read};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::items::Selection;
use crate::socket::protocol::{Answer, Request};
use crate::socket::reconnect::RECONNECT_INTERVAL;

/// The most pardons from the control socket that may wait for the guard's main loop.
const PARDONS_MAX: usize = 64;
const NO_GUARD: &str = "no guard runs on this machine: start one with `spinglass guard`";

/// Command-line options of `spinglass guard`, which bans clients that guess passwords.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Without a command, it runs the guard in the foreground, beside this machine's agent.
It changes the firewall only for rules with `enforce = true`.

Examples:
  spinglass guard --config guard.toml
  spinglass guard test ssh < /var/log/auth.log
  spinglass guard why 192.0.2.7
  spinglass guard pardon 192.0.2.7"
)]
pub(crate) struct GuardCommand {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    settings: Settings,
    /// Check the settings, and exit
    #[arg(long)]
    check_config: bool,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    logging: Logging,
}

impl GuardCommand {
    /// Whether this runs the guard itself.
    pub(crate) const fn is_service(&self) -> bool {
        self.action.is_none() && !self.check_config
    }
}

#[derive(Debug, Args)]
struct Settings {
    /// The guard's settings, in TOML
    #[arg(long, value_name = "FILE", default_value = "/etc/spinglass/guard.toml")]
    config: PathBuf,
}

#[derive(Debug, Args)]
struct Target {
    /// An IP address; an IPv6 address stands for its /64
    address: Address,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List this machine's bans
    List(Client),
    /// Show which machines have reported an address, and when
    Why(Target),
    /// Ban an address here, and on the machines that list this one in `operators`
    Ban {
        #[command(flatten)]
        target: Target,
        /// The duration, at most 7 days
        #[arg(long = "for", value_name = "TIME", default_value = "1h")]
        #[arg(value_parser = duration::parse)]
        duration: Duration,
    },
    /// Cancel an address's bans and earlier failures, on the same machines
    Pardon(Target),
    /// Print the failures that a rule finds in standard input, without reporting them
    Test {
        /// The rule's name
        rule: String,
        #[command(flatten)]
        settings: Settings,
    },
}

/// The output of `guard why --json`.
#[derive(Debug, Serialize)]
struct Explanation {
    address: String,
    /// The address bans reported by this machine's guard process; `None` if none is running.
    bans: Option<Vec<BanInfo>>,
    /// The times of the address's reported failed attempts, in milliseconds since 1970, by rule and
    /// reporting machine.
    failures_ms: BTreeMap<String, BTreeMap<String, BTreeSet<u64>>>,
    orders: Vec<Order>,
    complete: bool,
}

/// A line of `guard test`.
#[derive(Debug, Serialize)]
struct Tested {
    address: String,
    allowed: bool,
    failures: usize,
}

#[derive(Debug, Serialize)]
struct Order {
    order: OrderKind,
    machine: String,
    given_ms: u64,
}

pub(crate) async fn run(command: &GuardCommand, format: Format) -> Result<Verdict> {
    match &command.action {
        None => {
            let config = match Config::read(&command.settings.config) {
                Ok(config) => config,
                Err(error) => {
                    Code::Usage.with(crate::running::describe(&error)).print();
                    return Ok(Verdict::Ended(crate::WRONG_USAGE));
                }
            };
            if !command.check_config {
                command.logging.start();
                match run_guard(config, &command.client).await? {}
            }
            format.print(&json!({ "valid": true }), |_| "the settings are valid\n".into())?;
        }
        Some(Action::List(client)) => {
            let bans = bans(client).await?.ok_or_else(|| Code::Unavailable.with(NO_GUARD))?;
            format.print(&BTreeMap::from([("bans", &bans)]), |_| show_bans(&bans))?;
        }
        Some(Action::Why(target)) => format.print(&explain(target).await?, show_explanation)?,
        Some(Action::Ban { target, duration }) => {
            order(OrderKind::Ban, target, *duration, format).await?;
        }
        // A pardon must outlast every item that it cancels.
        Some(Action::Pardon(target)) => order(OrderKind::Pardon, target, TTL_MAX, format).await?,
        Some(Action::Test { rule, settings }) => return test(rule, settings, format).await,
    }
    Ok(Verdict::Good)
}

/// Connects to the agent, opens the guard's control socket, and runs the guard.
async fn run_guard(config: Config, client: &Client) -> Result<Infallible> {
    let config = Arc::new(config);
    let (link, ack) = Link::open(client).await?;
    let (pardon_sender, pardons) = mpsc::channel(PARDONS_MAX);
    let mut tasks = JoinSet::new();
    match Control::open(client).await {
        Ok(control) => drop(tasks.spawn(control.serve(Arc::clone(&config), pardon_sender))),
        Err(error) => {
            tracing::warn!("`guard pardon` will work only while the agent runs: {error:#}");
        }
    }
    let reconnect = || {
        let client = client.clone();
        async move {
            sleep(RECONNECT_INTERVAL).await;
            Link::open(&client).await
        }
    };
    spinglass_guard::run::run(config, link, ack, reconnect, pardons).await
}

async fn bans(client: &Client) -> Result<Option<Vec<BanInfo>>> {
    let Answer::Bans(bans) = client.call(&Request::Bans).await? else { return Err(unexpected()) };
    Ok(bans)
}

async fn order(kind: OrderKind, target: &Target, ttl: Duration, format: Format) -> Result<()> {
    let Target { address, client } = target;
    ensure!(!address.is_reserved(), Code::Invalid.with(format!("{address} is never banned")));
    ensure!(ttl <= TTL_MAX, Code::Invalid.with("a ban lasts at most 7 days"));
    let write = items::order(kind, *address, None, ttl.as_millis() as u64);
    let published = match client.write_items(&[write]).await {
        Ok(mut written) => written.pop().ok_or_else(unexpected)?.map(|_| true)?,
        Err(_) if kind == OrderKind::Pardon && control::pardon(client, *address).await => false,
        Err(error) => return Err(error),
    };
    if kind == OrderKind::Ban && control::allows(client, *address).await {
        eprintln!("spinglass: {address} is in this machine's allow list, which wins over a ban");
    }
    let result = json!({ "order": kind, "address": address.to_string(), "published": published });
    format.print(&result, |_| {
        if !published {
            return format!("pardoned {address} here; it is published when the agent is back\n");
        }
        let reach = "this machine and those that list it in `operators`";
        format!("published a {} of {address} for {reach}\n", kind.name())
    })
}

async fn explain(Target { address, client }: &Target) -> Result<Explanation> {
    let query = |topic: &str| {
        client.query_items(Selection { topics: topic.into(), condition: None }, QUERY_TIMEOUT)
    };
    let (evidence, orders) = tokio::try_join!(query(EVIDENCE_TOPIC), query(ORDERS_TOPIC))?;
    let mut why = Explanation {
        address: address.to_string(),
        bans: bans(client).await?,
        failures_ms: BTreeMap::new(),
        orders: Vec::new(),
        complete: evidence.1 && orders.1,
    };
    if let Some(bans) = &mut why.bans {
        bans.retain(|ban| ban.address == why.address);
    }
    for item in evidence.0.iter().chain(&orders.0) {
        let Some((_, content)) = items::decode(item).filter(|it| it.0 == *address) else {
            continue;
        };
        let machine = Reporter::of(item).machine;
        match content {
            Content::Evidence { rule, times, .. } => {
                let machines = why.failures_ms.entry(rule.into()).or_default();
                machines.entry(machine).or_default().extend(times);
            }
            Content::Order { kind: order, given_ms } => {
                why.orders.push(Order { order, machine, given_ms });
            }
            _ => (),
        }
    }
    why.orders.sort_by_key(|order| order.given_ms);
    Ok(why)
}

/// Runs `guard test`: prints the failures that rule `name` finds in the log lines on standard
/// input. Like `grep`, it fails if no line matches.
async fn test(name: &str, settings: &Settings, format: Format) -> Result<Verdict> {
    let config = Config::read(&settings.config)?;
    let rule = config.rules.iter().find(|rule| rule.name == name);
    let rule = rule.ok_or_else(|| Code::NotFound.with(format!("there is no rule {name:?}")))?;
    let (_, pattern) = rule.input.as_ref().context("this rule has no pattern")?;
    let mut pattern = pattern.clone();
    let mut input = tokio::io::stdin().chain(&b"\n"[..]);
    let (mut lines, mut buffer, mut has_match) = (Lines::default(), vec![0; READ_BYTES], false);
    while let bytes @ 1.. = while_read(async { Ok(input.read(&mut buffer).await?) }).await? {
        let mut rows = Vec::new();
        for line in lines.push(&buffer[..bytes]) {
            let found = line.and_then(|line| pattern.find(&line));
            if let Err(reason) = found {
                note(format_args!("spinglass: skipped a line, because {reason}"));
            }
            let Ok(Some(found)) = found else { continue };
            let (address, allowed) = (found.address.to_string(), rule.allows(found.address));
            rows.push(Tested { address, allowed, failures: found.count });
        }
        format.print_all(&rows, |Tested { address, allowed, failures }| {
            format!("{address} {failures}{}\n", if *allowed { " (allowed)" } else { "" })
        })?;
        has_match |= !rows.is_empty();
    }
    ensure!(has_match, Code::NotFound.with("no line matches the rule's pattern"));
    Ok(Verdict::Good)
}

fn show_time(ms: u64) -> String {
    let time = i64::try_from(ms).ok().and_then(DateTime::from_timestamp_millis);
    time.map_or_else(|| "invalid".into(), |it| it.to_rfc3339_opts(SecondsFormat::Secs, true))
}

fn show_bans(bans: &[BanInfo]) -> String {
    if bans.is_empty() {
        return "no bans on this machine\n".into();
    }
    let row = |ban: &BanInfo| {
        let reason = match (ban.manual, ban.machines) {
            (true, _) => "manual".into(),
            (_, 1) => format!("{} failures on this machine", ban.failures),
            (_, machines) => format!("{} failures on {machines} machines", ban.failures),
        };
        let enforced = if ban.enforced { "yes" } else { "no" }.into();
        let until = show_time((ban.until * 1e3) as u64);
        vec![ban.rule.clone(), ban.address.clone(), until, enforced, reason]
    };
    let rows: Vec<_> = bans.iter().map(row).collect();
    table(&["rule", "address", "until", "enforced", "reason"], &rows)
}

fn show_explanation(why: &Explanation) -> String {
    let mut parts = vec![why.bans.as_deref().map_or_else(|| format!("{NO_GUARD}\n"), show_bans)];
    let mut rows = Vec::new();
    for (rule, machines) in &why.failures_ms {
        for (machine, times) in machines {
            let Some((&first, &last)) = times.first().zip(times.last()) else { continue };
            let count = times.len().to_string();
            rows.push(vec![
                rule.clone(),
                machine.clone(),
                count,
                show_time(first),
                show_time(last),
            ]);
        }
    }
    parts.push(if rows.is_empty() {
        format!("no machine has reported {}\n", why.address)
    } else {
        table(&["rule", "reported by", "failures", "first", "last"], &rows)
    });
    let row = |it: &Order| vec![it.order.name().into(), it.machine.clone(), show_time(it.given_ms)];
    let orders: Vec<_> = why.orders.iter().map(row).collect();
    if !orders.is_empty() {
        parts.push(table(&["order", "given by", "at"], &orders));
    }
    if !why.complete {
        parts.push(format!("{INCOMPLETE}\n"));
    }
    parts.join("\n")
}
