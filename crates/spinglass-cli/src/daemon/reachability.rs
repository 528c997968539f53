//! Blocked paths in a region: the agents from which this one receives nothing though all others say
//! that they run. It lists them in its row, so that everybody can see which paths are blocked.
//!
//! Agents compare tables with one another by chance, once a round: of a region's n agents each
//! receives from each of the others every n / 2 rounds on average.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use spinglass::{Node, RowKind, TableError, Value};
use spinglass_agent::Agent;
use tokio::time::{MissedTickBehavior, interval};

use super::facts::publish_fact;

/// The name of the attribute that lists live agents from which this agent receives no packets.
pub(crate) const SILENT_PEERS: &str = "unheard";
/// The maximum number of unreachable agents listed in the `unheard` attribute.
const NAMES_MAX: usize = 8;
/// The interval between checks for agents from which no packets arrive.
const EVERY: Duration = Duration::from_secs(10);
/// The seconds without packets from a peer, per agent in the region, after which the network path
/// counts as blocked. Among n agents gossiping once a second, 15 n seconds of silence occur by
/// chance with probability exp(-30).
const SECONDS_PER_AGENT: u64 = 15;
/// The minimum time without packets from an agent before its path counts as blocked, to allow for
/// process pauses and packet loss.
const SILENCE_MIN: Duration = Duration::from_secs(30);

/// Periodically publishes the `unheard` attribute, which lists agents from which no packets arrive,
/// until the node is dropped.
pub(crate) async fn run(agent: Agent) {
    let mut published = Value::Null;
    let mut ticks = interval(EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let Ok(node) = agent.node() else { return };
        let Ok(now) = silent_peers(&node).await else { return };
        if now != published {
            publish_fact(&agent, SILENT_PEERS, now.clone()).await;
            published = now;
        }
    }
}

async fn silent_peers(node: &Node) -> Result<Value, TableError> {
    let table = node.table();
    let zone = table.zone(&table.region().await?).await?;
    let agents = zone.rows.iter().map(|row| &row.row).filter(|row| row.kind() == RowKind::Agent);
    let agents = agents.filter_map(|row| Some((row.name(), *row.contacts().first()?)));
    let agents: Vec<(&str, SocketAddr)> = agents.collect();
    let traffic = node.traffic().await.into_iter();
    let paths =
        traffic.map(|it| (it.address, Path { sent: it.since, received: it.heard })).collect();
    let names = silent(&agents, &paths).into_iter().map(Value::text);
    let names: Vec<Value> = names.collect();
    Ok(if names.is_empty() { Value::Null } else { Value::list(names) })
}

/// The traffic history of one peer address: how long ago the first packet was sent to it, and the
/// last one was received from it.
#[derive(Debug)]
struct Path {
    sent: Duration,
    received: Option<Duration>,
}

/// Returns the names of agents to which packets are sent, but from which none has arrived for
/// longer than random gossip can explain.
fn silent<'a>(
    agents: &[(&'a str, SocketAddr)],
    paths: &BTreeMap<SocketAddr, Path>,
) -> Vec<&'a str> {
    let silence = silence(agents.len());
    let is_silent =
        |path: &Path| path.sent >= silence && path.received.is_none_or(|age| age >= silence);
    // An agent sends nothing to itself, so it never lists itself.
    let silent = agents.iter().filter(|(_, at)| paths.get(at).is_some_and(is_silent));
    silent.map(|(name, _)| *name).take(NAMES_MAX).collect()
}

fn silence(agents: usize) -> Duration {
    let seconds = SECONDS_PER_AGENT.saturating_mul(agents as u64);
    Duration::from_secs(seconds).max(SILENCE_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_for_reporting_a_peer_as_silent_grows_with_region_size() {
        assert_eq!(silence(2), SILENCE_MIN);
        assert_eq!(silence(64), Duration::from_secs(960));
    }

    #[test]
    fn a_peer_that_never_replies_is_listed_as_silent() {
        let at = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        let agents: [(&str, SocketAddr); 6] = [
            ("own", at(1)),
            ("heard", at(2)),
            ("never", at(3)),
            ("no more", at(4)),
            ("new", at(5)),
            ("busy", at(6)),
        ];
        let seconds = Duration::from_secs;
        let long = silence(agents.len());
        let path = |sent, received| Path { sent, received };
        let paths = BTreeMap::from([
            (at(2), path(long * 2, Some(seconds(1)))),
            (at(3), path(long, None)),
            (at(4), path(long * 3, Some(long))),
            (at(5), path(seconds(1), None)),
            (at(6), path(long * 3, Some(long - seconds(1)))),
        ]);
        assert_eq!(silent(&agents, &paths), ["never", "no more"]);
    }
}
