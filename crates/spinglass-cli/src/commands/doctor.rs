//! `spinglass doctor`: finds faults of this machine and its agent, and advises what to do.

use std::collections::BTreeMap;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Result;
use clap::Args;
use quinn_udp::UdpSocketState;
use rustix::process::{Resource, getrlimit};
use serde::Serialize;
use serde_json::Value as Json;
use spinglass::{Availability, DATAGRAM_BYTES_PATH, PORT};
use spinglass_agent::escape::plain;
use spinglass_agent::internal::{Level, Reason};
use spinglass_agent::types::{PathInfo, ZoneInfo};
use spinglass_core::table::VIA;
use spinglass_crypto::certificates::load_chain;
use spinglass_crypto::{GroupKeys, SigningKey};
use spinglass_mqtt::BrokerStats;

use super::status::{Report, services_line};
use crate::daemon::reachability::SILENT_PEERS;
use crate::error::NoAnswer;
use crate::output::{Format, Verdict, padded, width};
use crate::ports;
use crate::socket::client::Client;
use crate::socket::protocol::{Answer, Request, StoreStatus, TOPIC_PACKETS_LOST};

/// The socket receive buffer size that a node requests from the kernel. A smaller buffer drops
/// packets during bursts.
const RECEIVE_BUFFER_BYTES: u64 = 4 << 20;
/// The open-file limit below which `doctor` warns. An agent with its listeners enabled may need
/// this many descriptors.
const FILES: u64 = 1024;
/// The label of `doctor`'s MTU check, which is also the kind of the agent's MTU alarm.
const MTU: &str = "mtu";
/// The part of the MTU that is reserved for a datagram's headers.
const HEADER_BYTES: u64 = 80;
/// `doctor` warns about a certificate that expires in fewer than this many days.
const DAYS_LEFT: u64 = 7;
/// The maximum number of agents in the reachability matrix, so that it fits a terminal.
const MATRIX_MAX: usize = 24;
/// The packet loss fraction at or above which `doctor` warns about the network path to another
/// region.
const MUCH_LOSS: f64 = 0.05;
/// Counters that grow only if something is wrong, each as its name, its meaning, and advice for the
/// operator.
const TROUBLES: [(&str, &str, &str); 6] = [
    (
        TOPIC_PACKETS_LOST,
        "packets could not be recovered since this agent started",
        "their senders had stopped, or no longer kept them: to cover a longer outage, raise \
         --history-max and --history-age at the senders",
    ),
    (
        "messages_lagged",
        "a subscriber here is too slow and misses messages",
        "read faster: `recv` into a file, or a larger queue",
    ),
    (
        "send_errors",
        "the system could not send datagrams",
        "a link or route was down, a local packet filter rejects them, or the send buffer is too \
         small (sysctl net.core.wmem_max)",
    ),
    (
        "table_over_budget",
        "table updates exceeded their bandwidth budget",
        "use fewer or smaller attributes, or smaller regions",
    ),
    (
        "rejected.forged",
        "signatures of members did not verify",
        "a member forges packets, or its memory is faulty: docs/concepts/security.md",
    ),
    (
        "rejected.misplaced",
        "rows had wrong timestamps, or belong to other zones",
        "set all clocks by NTP, and give no agent a --region that lies within another agent's",
    ),
];

/// The flow-control rate in bytes per second below which `doctor` warns and names the cause. It is
/// the rate at which senders start.
const SLOW_PACE: u64 = 1 << 20;
/// The percentage of gossip rounds in which the agent was overloaded, at or above which `doctor`
/// warns.
const OVERLOADED_PERCENT: u64 = 10;
/// The reasons why receivers slow a sender down, each as a counter name, a description, and advice
/// for the operator.
const OVERLOAD_CAUSES: [(&str, &str, &str); 3] = [
    (
        "pace_strains.unread",
        "they lack processor time",
        "fewer processes on their machines, or larger datagrams (--datagram)",
    ),
    (
        "pace_strains.unsent",
        "they cannot forward fast enough",
        "IP multicast (--interface), or a lower multicast.tree_arity",
    ),
    (
        "pace_strains.short_buffers",
        "their buffers are too small",
        "a larger multicast.buffer_bytes_max",
    ),
];

/// Command-line options of `spinglass doctor`, which diagnoses this machine and its agent.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass doctor                                     this machine, and its agent
  spinglass doctor --no-agent                          before an agent is set up
  spinglass doctor --certificate me.crt --group-key group.key     its files, too
  spinglass doctor --json                              for scripts; the exit code is 1 if
                                                       a check is BAD

A store that is still being set up is a warning. To monitor a running fleet, use the exit code of
`spinglass status`.")]
pub(crate) struct Doctor {
    /// Do not fail if no agent runs
    #[arg(long)]
    no_agent: bool,
    /// Check how long the certificates in this file are valid
    #[arg(long, value_name = "FILE")]
    certificate: Option<PathBuf>,
    /// Check that this file holds a group's key, and that only its owner can read it
    #[arg(long, value_name = "FILE")]
    group_key: Option<PathBuf>,
    /// Check that this file holds an identity key, and that only its owner can read it
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    client: Client,
}

/// The severity of one `doctor` finding. Only `Bad` makes the command fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
enum State {
    Good,
    #[serde(rename = "weak")]
    Warning,
    Bad,
}

/// The result of one `doctor` check: its subject, severity, message and any advice.
#[derive(Debug, Serialize)]
struct Finding {
    what: &'static str,
    state: State,
    says: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    advice: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    more: Vec<String>,
}

impl Finding {
    fn good(what: &'static str, says: impl Into<String>) -> Self {
        Self { what, state: State::Good, says: says.into(), advice: None, more: Vec::new() }
    }

    fn warning(what: &'static str, says: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { state: State::Warning, advice: Some(advice.into()), ..Self::good(what, says) }
    }

    fn bad(what: &'static str, says: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { state: State::Bad, advice: Some(advice.into()), ..Self::good(what, says) }
    }
}

impl From<&Reason> for Finding {
    fn from(Reason { status, subject, name, text, advice }: &Reason) -> Self {
        // In its other states the store is usually still being set up, and the exit code stays 0.
        let outages = [Availability::NoQuorum, Availability::Unreachable, Availability::Stopped];
        match (*subject, name.as_deref()) {
            ("alarm", Some(MTU)) => Self::bad(MTU, text, advice),
            ("store", Some(name)) if outages.iter().all(|it| it.name() != name) => {
                Self::warning(subject, text, advice)
            }
            _ if *status == Level::Failing => Self::bad(subject, text, advice),
            _ => Self::warning(subject, text, advice),
        }
    }
}

/// Runs `spinglass doctor`: checks this machine, its agent and any given key files, and prints each
/// finding with advice.
///
/// # Errors
/// Standard output can't be written.
pub(crate) async fn doctor(options: &Doctor, format: Format) -> Result<Verdict> {
    let answer = options.client.call(&Request::Counters).await;
    let datagram = if answer.is_ok() { datagram(&options.client).await } else { None };
    let mut findings = vec![buffers(), files(), mtu(&interface_mtus(), datagram), offload()];
    match answer {
        Ok(Answer::Counters(counters)) => {
            findings.push(Finding::good("agent", "it runs and responds"));
            let report = Report::fetch(&options.client).await.ok();
            let verdict = report.as_ref().map(verdict).unwrap_or_default();
            // The interfaces' MTUs say nothing about the rest of a path.
            if verdict.iter().any(|finding| finding.what == MTU) {
                findings.retain(|finding| finding.what != MTU || finding.state != State::Good);
            }
            findings.extend(verdict);
            findings.extend(troubles(&counters));
            findings.extend(pace(&counters));
            findings.extend(peers(&options.client).await);
            findings.extend(versions(&options.client).await);
            findings.extend(paths(&options.client).await);
            findings.extend(report.and_then(|report| store(&report.store?)));
            findings.extend(mqtt(&options.client).await);
        }
        Ok(_) => findings.push(Finding::bad("agent", "it is of another version", "restart it")),
        Err(error) if error.is::<NoAnswer>() => {
            let advice = "it is paused or overloaded: check its process and its log, or restart it";
            findings.push(Finding::bad("agent", format!("{error:#}"), advice));
        }
        Err(error) => {
            let advice = "if it should be running, read its log (`journalctl -u spinglass`) and \
                          restart it; if not, give --no-agent";
            findings.push(match options.no_agent {
                true => Finding::good("agent", "none runs"),
                false => Finding::bad("agent", format!("{error:#}"), advice),
            });
            findings.extend(free_ports());
        }
    }
    let node = options.client.of_adhoc();
    if node.call(&Request::Counters).await.is_ok() {
        findings.push(Finding::good("ad hoc", "a node runs: see `spinglass adhoc status`"));
        if let Ok(Answer::Alarms(alarms)) = node.call(&Request::Alarms).await {
            findings.extend(alarms.iter().map(|alarm| Finding::from(&Reason::from(alarm))));
        }
    }
    findings.extend(options.credentials());
    let is_good = findings.iter().all(|finding| finding.state != State::Bad);
    format.print(&findings, |findings| findings.iter().map(line).collect())?;
    Ok(Verdict::from(is_good))
}

/// The verdict, each of its reasons, and the services if they are all healthy.
fn verdict(Report { verdict, services, .. }: &Report) -> Vec<Finding> {
    let mut findings: Vec<Finding> = verdict.reasons.iter().map(Finding::from).collect();
    let state = findings.iter().map(|finding| finding.state).max().unwrap_or(State::Good);
    findings.insert(0, Finding { state, ..Finding::good("status", verdict.status.name()) });
    let is_healthy = findings.iter().all(|finding| finding.what != "services");
    let services = services.as_deref().filter(|all| is_healthy && !all.is_empty());
    findings.extend(services.map(|all| Finding::good("services", services_line(all))));
    findings
}

/// Reports a fleet whose agents have different versions.
async fn versions(client: &Client) -> Option<Finding> {
    let advice =
        "finish the upgrade: some features are limited until then (docs/guides/upgrade.md)";
    Some(Finding::warning("versions", client.mixed_versions().await?, advice))
}

/// Reports the round-trip time, loss and bandwidth of the network path to each other region.
async fn paths(client: &Client) -> Vec<Finding> {
    let Ok(Answer::Paths(paths)) = client.call(&Request::Paths).await else { return Vec::new() };
    paths.iter().map(path).collect()
}

fn path(path: &PathInfo) -> Finding {
    const WHAT: &str = "path";
    let PathInfo { zone, loss, inbound_loss, full, .. } = path;
    let Some(rtt) = path.rtt else {
        let advice = "check that agents run there, and then the link between the regions";
        return Finding::warning(WHAT, format!("{zone}: no answer within 2 s"), advice);
    };
    let rate = match path.rate.map(|bytes| bytes as f64 / 125_000.0) {
        None => "no recent traffic".into(),
        Some(mbits) if *full => format!("full at {mbits:.2} Mbit/s"),
        Some(mbits) => format!("at least {mbits:.2} Mbit/s"),
    };
    let ways = inbound_loss
        .map_or_else(|| "of round trips".into(), |it| format!("out and {:.1} % in", it * 1e2));
    let says =
        format!("{zone}: round trip {:.1} ms, loss {:.1} % {ways}, {rate}", rtt * 1e3, loss * 1e2);
    if loss.max(inbound_loss.unwrap_or(0.0)) >= MUCH_LOSS {
        Finding::warning(WHAT, says, "repairs cost time and bandwidth: check the link and its load")
    } else {
        Finding::good(WHAT, says)
    }
}

/// Reports the MQTT broker's client and retained message counts, if MQTT is enabled. The broker's
/// faults are reported as alarms instead.
async fn mqtt(client: &Client) -> Option<Finding> {
    let Ok(Answer::Mqtt(stats)) = client.call(&Request::Mqtt).await else { return None };
    let BrokerStats { clients, retained, agents, refused, .. } = stats?;
    let says = format!(
        "agents: {agents}, retained: {retained}, local clients: {clients}, refusals: {refused}"
    );
    Some(Finding::good("mqtt", says))
}

/// Formats a finding. Escapes control characters, since texts from other members may be in it.
fn line(finding: &Finding) -> String {
    let Finding { what, state, says, advice, more } = finding;
    let says = plain(says);
    let mark = match state {
        State::Good => "ok  ",
        State::Warning => "warn",
        State::Bad => "BAD ",
    };
    // JSON keeps the released names.
    let what = match *what {
        "company" => "members",
        "reach" => "network",
        "pace" => "send rate",
        other => other,
    };
    let further = |line: &String| format!("{:18}{}\n", "", plain(line));
    let advice = advice.as_ref().map(further).unwrap_or_default();
    let more: String = more.iter().map(further).collect();
    format!("{mark}  {what:12}{says}\n{advice}{more}")
}

/// Reads a number from a file such as those in /proc and /sys.
fn number(path: impl AsRef<Path>) -> Option<u64> {
    fs::read_to_string(path).ok()?.trim().parse().ok()
}

fn buffers() -> Finding {
    let most = number("/proc/sys/net/core/rmem_max");
    match most {
        Some(bytes) if bytes < RECEIVE_BUFFER_BYTES => Finding::warning(
            "buffers",
            format!("receive buffers are limited to {} KiB", bytes >> 10),
            format!("sysctl -w net.core.rmem_max={RECEIVE_BUFFER_BYTES}, or bursts lose packets"),
        ),
        _ => Finding::good("buffers", "a socket may buffer 4 MiB"),
    }
}

fn files() -> Finding {
    match getrlimit(Resource::Nofile).current {
        Some(limit) if limit < FILES => Finding::warning(
            "files",
            format!("a process may open only {limit} files"),
            format!("ulimit -n {FILES}, or LimitNOFILE= in the unit"),
        ),
        limit => {
            let limit = limit.map_or_else(|| "any number of".into(), |limit| limit.to_string());
            Finding::good("files", format!("a process may open {limit} files"))
        }
    }
}

/// Asks the running agent for its maximum datagram size, as set by `--datagram`.
async fn datagram(client: &Client) -> Option<usize> {
    let Ok(Answer::Place(info)) = client.call(&Request::Place).await else { return None };
    info.datagram
}

fn interface_mtus() -> Vec<(String, u64)> {
    let entries = fs::read_dir("/sys/class/net").into_iter().flatten().flatten();
    let mtus = entries.filter_map(|entry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        Some((name, number(entry.path().join("mtu"))?))
    });
    let mut mtus: Vec<(String, u64)> = mtus.collect();
    mtus.sort();
    mtus
}

fn mtu(mtus: &[(String, u64)], datagram: Option<usize>) -> Finding {
    // A size above the default is chosen for one network, and need not fit the other interfaces.
    let smaller = datagram.filter(|bytes| *bytes < DATAGRAM_BYTES_PATH);
    let needed = smaller.unwrap_or(DATAGRAM_BYTES_PATH) as u64 + HEADER_BYTES;
    let size = datagram.map_or_else(|| "1,200".to_owned(), |bytes| bytes.to_string());
    let all: Vec<String> = mtus.iter().map(|(name, mtu)| format!("{name} {mtu}")).collect();
    match mtus.iter().find(|(_, mtu)| *mtu < needed) {
        Some((name, mtu)) => Finding::bad(
            MTU,
            format!("{name} has an MTU of {mtu}: datagrams of {size} do not fit"),
            format!(
                "ip link set {name} mtu 1500, or --datagram {}",
                mtu.saturating_sub(HEADER_BYTES)
            ),
        ),
        None => Finding::good(MTU, all.join(", ")),
    }
}

fn offload() -> Finding {
    let segments = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))
        .and_then(|socket| UdpSocketState::new((&socket).into()))
        .map(|state| state.max_gso_segments());
    match segments {
        Ok(segments) if segments > 1 => {
            Finding::good("offload", format!("{segments} datagrams per system call"))
        }
        Ok(_) => Finding::warning(
            "offload",
            "the kernel sends one datagram per system call",
            "a newer kernel (Linux 4.18 and later) sends many times as fast",
        ),
        Err(error) => Finding::bad(
            "offload",
            format!("no UDP socket: {error}"),
            "check the loopback interface",
        ),
    }
}

/// Checks that the agent's default UDP, SQL and HTTP ports can be bound, and warns about each that
/// cannot.
fn free_ports() -> Vec<Finding> {
    let here = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let udp = UdpSocket::bind(here(PORT)).map(drop).map_err(|error| (PORT, error));
    let tcp = |port| TcpListener::bind(here(port)).map(drop).map_err(|error| (port, error));
    let taken = [udp, tcp(ports::HTTP.port()), tcp(ports::SQL.port())];
    let mut findings: Vec<Finding> = taken
        .into_iter()
        .filter_map(Result::err)
        .map(|(port, error)| {
            let says = format!("cannot bind port {port}: {error}");
            Finding::warning(
                "ports",
                says,
                "the agent will use another port, which peers must know",
            )
        })
        .collect();
    if findings.is_empty() {
        findings.push(Finding::good("ports", "7710, 7754 and 7780 are free"));
    }
    findings
}

fn troubles(counters: &BTreeMap<String, u64>) -> Vec<Finding> {
    let trouble = |(name, says, advice): (&str, &str, &str)| {
        let count = counters.get(name).copied().filter(|count| *count > 0)?;
        Some(Finding::warning("counters", format!("{says}: {count} ({name})"), advice))
    };
    let mut found: Vec<Finding> = TROUBLES.into_iter().filter_map(trouble).collect();
    if found.is_empty() {
        found.push(Finding::good("counters", "no counter reports a fault"));
    }
    found
}

/// Reports on flow control: whether receivers keep up with this agent, and it with other senders.
/// Returns nothing if it has been neither throttled nor overloaded.
fn pace(counters: &BTreeMap<String, u64>) -> Vec<Finding> {
    const WHAT: &str = "pace";
    let count = |name: &str| counters.get(name).copied().unwrap_or(0);
    let mut findings = Vec::new();
    let rate = count("pace_bytes");
    if count("pace_brakes") > 0 {
        let reasons =
            OVERLOAD_CAUSES.into_iter().map(|(name, cause, advice)| (count(name), cause, advice));
        let most = reasons.max_by_key(|(count, ..)| *count).filter(|(count, ..)| *count > 0);
        let says = format!("most members sustain {:.1} MB/s from this agent", rate as f64 / 1e6);
        findings.push(match most.filter(|_| rate < SLOW_PACE) {
            Some((_, cause, advice)) => Finding::warning(WHAT, format!("{says}: {cause}"), advice),
            None => Finding::good(WHAT, says),
        });
    }
    let overloaded = count("strained_rounds") * 100 / count("gossip_rounds").max(1);
    if overloaded >= OVERLOADED_PERCENT {
        let says = format!("this agent did not keep up with others {overloaded} % of the time");
        let advice = "more processor time, fewer processes on this machine, or --receive-max";
        findings.push(Finding::warning(WHAT, says, advice));
    }
    findings
}

/// Where the fleet's store is kept, and how many failures it tolerates.
fn store(status: &StoreStatus) -> Option<Finding> {
    const WHAT: &str = "store";
    let facts = format!("kept {}; tolerates {}", status.storage(), status.tolerance());
    let finding = match status.reason.clone() {
        // The verdict has reported the outage.
        Some(_) if !status.usable && status.availability != Availability::Denied.name() => {
            return None;
        }
        Some(reason) => Finding::good(WHAT, reason),
        None if status.keepers == 0 => Finding::good(WHAT, "it is available"),
        None if status.durable_keepers < status.keepers => {
            let advice = "keys can be lost if keepers stop together: run no agent with --in-memory";
            Finding::warning(WHAT, facts, advice)
        }
        None if status.tolerated_failures == 0 => Finding::warning(
            WHAT,
            facts,
            "it takes working keepers on three machines to tolerate one failure",
        ),
        None => Finding::good(WHAT, facts),
    };
    Some(Finding { more: vec![format!("this agent: {}", status.own_part())], ..finding })
}

/// Whether a row of this age in seconds has missed three refreshes. A zone refreshes its row every
/// 10 s, and an agent whose attributes don't change only every minute.
fn is_silent(age: f64, is_agent: bool) -> bool {
    age > 3.0 * if is_agent { 60.0 } else { 10.0 }
}

/// Checks the membership table: reports zone sizes, peers with stale rows, failed summaries and
/// blocked network paths.
async fn peers(client: &Client) -> Vec<Finding> {
    let Ok(Answer::Zones(zones)) = client.call(&Request::Zones { zone: None }).await else {
        return vec![Finding::bad("table", "the agent does not return its table", "restart it")];
    };
    let others: usize = zones.iter().map(|zone| zone.rows.len().saturating_sub(1)).sum();
    if others == 0 {
        let advice = "to join a fleet, give --seeds HOST, and allow UDP 7710 in both directions";
        return vec![Finding::warning("company", "the agent knows no other member", advice)];
    }
    let mut findings = vec![Finding::good("company", zone_sizes(&zones))];
    for zone in &zones {
        let silent = zone.rows.iter().filter(|row| !row.own && is_silent(row.age, zone.region));
        findings.extend(silent.map(|row| {
            let says = format!("no update from {} in {} for {:.0} s", row.name, zone.path, row.age);
            Finding::warning("company", says, "check that it runs, and then the network")
        }));
        findings.extend(zone.errors.iter().map(|error| {
            let says = format!("a summary of {} has no value: {error}", zone.path);
            Finding::warning("summaries", says, "`spinglass summary explain` says what it costs")
        }));
        if zone.region {
            findings.push(reachability(zone));
        }
        findings.extend(zone.region.then(|| forwarders(zone)).flatten());
    }
    findings
}

/// Names the members through which others reach this agent, if not all of them do so directly.
fn forwarders(region: &ZoneInfo) -> Option<Finding> {
    const WHAT: &str = "edge";
    let named = region.rows.iter().find(|row| row.own)?.attributes.get(VIA)?.as_array()?;
    let named: Vec<_> = named.iter().filter_map(Json::as_str).collect();
    // A peer that was down or replaced has the same effect as a NAT for ten minutes, and the row
    // does not say which it was.
    let fact = "some members have recently had no direct path to this agent";
    Some(match named.is_empty() {
        true => Finding::warning(
            WHAT,
            format!("{fact}, and no member forwards to it"),
            "after members were down or replaced, this ends within 10 minutes; behind a NAT, give \
             two members that all can reach as --seeds",
        ),
        false => Finding::good(WHAT, format!("{fact}; they send through {}", named.join(" or "))),
    })
}

/// Reports the pairs of agents in a region where one receives nothing from the other, according to
/// their table rows.
fn reachability(zone: &ZoneInfo) -> Finding {
    let paths: Vec<(&str, Vec<&str>)> = zone
        .rows
        .iter()
        .map(|row| {
            let names = row.attributes.get(SILENT_PEERS).and_then(Json::as_array);
            let names = names.into_iter().flatten().filter_map(Json::as_str).collect();
            (row.name.as_str(), names)
        })
        .collect();
    let blocked = paths.iter().map(|(_, silent)| silent.len()).sum::<usize>();
    if blocked == 0 {
        return Finding::good("reach", format!("all agents in {} reach each other", zone.path));
    }
    let says = format!("one-way paths in {} that deliver nothing: {blocked}", zone.path);
    let advice = "if both agents have run for a minute, allow UDP 7710 both ways, or use --relay";
    Finding { more: matrix(&paths), ..Finding::warning("reach", says, advice) }
}

/// Formats a reachability matrix, in which `x` marks that the row's agent receives nothing from the
/// column's. For a large region it shows only the affected agents.
fn matrix(paths: &[(&str, Vec<&str>)]) -> Vec<String> {
    let is_concerned = |name: &str, silent: &[&str]| {
        !silent.is_empty() || paths.iter().any(|(_, others)| others.contains(&name))
    };
    let concerned: Vec<&(&str, Vec<&str>)> = paths
        .iter()
        .filter(|(name, silent)| paths.len() <= MATRIX_MAX || is_concerned(name, silent))
        .take(MATRIX_MAX)
        .collect();
    let widest = concerned.iter().map(|(name, _)| width(&plain(name))).max().unwrap_or(0);
    let head: String = (1..=concerned.len()).map(|number| format!("{number:>3}")).collect();
    let head = format!("{:widest$}     {head}  (x: the row receives nothing from the column)", "");
    let line = |(number, (name, silent)): (usize, &&(&str, Vec<&str>))| {
        let cells: String = concerned
            .iter()
            .map(|(other, _)| match *other {
                other if other == *name => "  -",
                other if silent.contains(&other) => "  x",
                _ => "  .",
            })
            .collect();
        format!("{:>3} {} {cells}", number + 1, padded(&plain(name), widest))
    };
    std::iter::once(head).chain(concerned.iter().enumerate().map(line)).collect()
}

fn zone_sizes(zones: &[ZoneInfo]) -> String {
    let count = |zone: &ZoneInfo| {
        let (count, what) = (zone.rows.len(), if zone.region { "agent" } else { "zone" });
        format!("{count} {what}{} in {}", if count == 1 { "" } else { "s" }, zone.path)
    };
    zones.iter().map(count).collect::<Vec<_>>().join(", ")
}

impl Doctor {
    /// Checks the key files and certificates that the options name.
    fn credentials(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let key = |what, loaded: Result<(), String>| match loaded {
            Ok(()) => Finding::good(what, "it is valid, and only its owner can read it"),
            Err(error) => {
                Finding::bad(what, error, "`spinglass keygen --help` says how to make one")
            }
        };
        if let Some(path) = &self.group_key {
            let loaded = GroupKeys::load(path).map(drop).map_err(chained);
            findings.push(key("group key", loaded));
        }
        if let Some(path) = &self.identity {
            let loaded = SigningKey::load(path).map(drop).map_err(chained);
            findings.push(key("identity", loaded));
        }
        findings.extend(self.certificate.as_deref().map(certificate));
        findings
    }
}

/// The text of an error and its causes.
fn chained(error: impl Into<anyhow::Error>) -> String {
    format!("{:#}", error.into())
}

fn certificate(path: &Path) -> Finding {
    const WHAT: &str = "certificate";
    let renew = "`spinglass ca issue` makes a new one; the agent reads the file again by itself";
    let chain = match load_chain(path) {
        Ok(chain) => chain,
        Err(error) => return Finding::bad(WHAT, error.to_string(), renew),
    };
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let until = chain.iter().map(|certificate| certificate.not_after()).min().unwrap_or(0);
    match until.checked_sub(now).map(|left| left / 86_400) {
        None => Finding::bad(WHAT, "it has expired", renew),
        Some(days) if days < DAYS_LEFT => {
            Finding::warning(WHAT, format!("it expires in {days} days"), renew)
        }
        Some(days) => Finding::good(WHAT, format!("it expires in {days} days")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_idle_agent_is_not_silent_between_two_refreshes_of_its_row() {
        assert!(!is_silent(65.0, true) && is_silent(200.0, true) && is_silent(35.0, false));
    }

    #[test]
    fn the_mtu_check_passes_only_if_the_agents_datagrams_fit_the_interface() {
        let check = |bytes, datagram| mtu(&[("eth0".to_owned(), bytes)], datagram);
        assert!(line(&check(1000, None)).contains("--datagram 920"));
        assert_eq!(check(1000, Some(920)).state, State::Good);
        assert_eq!(check(1000, Some(1000)).state, State::Bad);
        assert_eq!(check(1500, Some(1472)).state, State::Good);
    }

    #[test]
    fn the_doctor_command_reports_a_fault_counter_with_advice() {
        let counters = BTreeMap::from([(TOPIC_PACKETS_LOST.into(), 3), ("x".to_owned(), 1)]);
        let found = troubles(&counters);
        assert_eq!((found.len(), found[0].state), (1, State::Warning));
        let text = line(&found[0]);
        assert!(text.starts_with("warn") && text.contains(": 3 (topic_packets_lost)"), "{text}");
        assert!(text.contains("--history-max") && !text.contains("--nines"), "{text}");
        assert_eq!(troubles(&BTreeMap::new())[0].state, State::Good);
        let internal = BTreeMap::from([("packets_lost".into(), 3), (TOPIC_PACKETS_LOST.into(), 0)]);
        assert_eq!(troubles(&internal)[0].state, State::Good);
    }

    #[test]
    fn json_keeps_the_released_names_that_the_text_replaces() {
        let finding = Finding::warning("company", "alone", "join");
        assert!(line(&finding).starts_with("warn  members "));
        let json = serde_json::to_value(finding).unwrap();
        assert!(json["state"] == "weak" && json["what"] == "company");
    }

    #[test]
    fn an_agent_without_forwarders_does_not_blame_a_firewall() {
        let own = serde_json::json!({"name": "a", "own": true, "age": 0, "attributes": {VIA: []}});
        let region = serde_json::json!({
            "path": "/", "region": true, "rows": [own], "summary": {}, "errors": [], "whole": true
        });
        let text = line(&forwarders(&serde_json::from_value(region).unwrap()).unwrap());
        assert!(text.contains("replaced") && !text.contains("firewall"), "{text}");
    }

    #[test]
    fn the_reachability_matrix_marks_each_agent_that_receives_nothing_from_another() {
        let lines = matrix(&[("a", vec![]), ("bb", vec!["a", "c"]), ("c", vec!["bb"])]);
        let expected = [
            "         1  2  3  (x: the row receives nothing from the column)",
            "  1 a    -  .  .",
            "  2 bb   x  -  x",
            "  3 c    .  x  -",
        ];
        assert_eq!(lines, expected);
        // In a large region, only agents with a silent path.
        let many: Vec<String> = (0..40).map(|number| format!("n{number:02}")).collect();
        let silent = |name: &String| if name == "n07" { vec!["n30"] } else { vec![] };
        let paths: Vec<(&str, Vec<&str>)> =
            many.iter().map(|name| (name.as_str(), silent(name))).collect();
        let lines = matrix(&paths);
        assert!(lines.len() == 3 && lines[1].contains("n07") && lines[2].contains("n30"));
    }
}
