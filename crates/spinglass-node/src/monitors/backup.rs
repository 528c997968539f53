//! Chooses among the networks of a member's seeds: the first one over which any member answers.
//!
//! A link can stay up and carry nothing, so routes alone do not show that a network has failed.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::path::Task;
use spinglass_core::{Node as CoreNode, Prng};
use tokio::sync::watch;

use crate::alarms::Alarm;
use crate::env::sleep;
use crate::monitors::paths::{self, Backoff};
use crate::net::interfaces::is_routable;
use crate::net::socket::route_to;
use crate::shared::Shared;

/// The interval between reachability checks of the seeds' networks. `IDLE_INTERVAL` applies while
/// all seeds are on one network.
const INTERVAL: Duration = Duration::from_secs(2);
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
/// The number of consecutive checks that must agree before failing over to a backup network.
/// Failing back takes `RETURN_CHECKS`.
const LEAVE_CHECKS: u32 = 2;
const RETURN_CHECKS: u32 = 5;
/// The maximum number of members probed per network in one check. They are chosen by route from up
/// to `CANDIDATES_MAX` peers.
const ASKED_MAX: usize = 3;
const CANDIDATES_MAX: usize = 64;
/// The number of checks to wait for other members to fail over to the backup network too, before
/// raising the `stranded` alarm.
const FOLLOW_CHECKS: u32 = 3;
const STRANDED: &str = "stranded";

/// The network failover state: the network in use and a candidate to switch to, as indices in seed
/// order.
#[derive(Debug, Default)]
struct Choice {
    current: usize,
    candidate: Option<(usize, u32)>,
}

impl Choice {
    /// Records the most preferred network that answered in a check, and switches to it once enough
    /// consecutive checks agree.
    fn update(&mut self, working: Option<usize>) {
        let before = self.candidate.take();
        let Some(network) = working.filter(|it| *it != self.current) else { return };
        let checks = before.filter(|(it, _)| *it == network).map_or(1, |(_, checks)| checks + 1);
        if checks >= if network < self.current { RETURN_CHECKS } else { LEAVE_CHECKS } {
            self.current = network;
        } else {
            self.candidate = Some((network, checks));
        }
    }
}

/// Sets `backup` to this machine's address on a fallback network while no member answers on the
/// primary one. Runs until the node stops.
pub(super) async fn monitor(shared: &Shared, backup: &watch::Sender<Option<IpAddr>>) -> Option<()> {
    let mut rng = Prng::new(crate::env::random());
    let (mut choice, mut responder, mut checks_alone) = (Choice::default(), None, 0);
    loop {
        let seeds = shared.inspect(CoreNode::seeds).await?;
        let mut networks = Vec::new();
        for ip in seeds.iter().filter_map(|seed| local_ip(*seed)) {
            if !networks.contains(&ip) {
                networks.push(ip);
            }
        }
        let mut working = None;
        for (position, network) in networks.iter().enumerate().filter(|_| networks.len() > 1) {
            if let Some(peer) = probe(shared, *network, &seeds, responder, &mut rng).await? {
                (working, responder) = (Some(position), Some(peer));
                break;
            }
        }
        choice.update(working);
        let network = networks.get(choice.current).copied().filter(|_| choice.current > 0);
        backup.send_replace(network);
        checks_alone = match network {
            Some(network) if working.is_some() && is_alone_on(shared, network).await? => {
                checks_alone + 1
            }
            _ => 0,
        };
        if checks_alone > FOLLOW_CHECKS {
            let says = "this agent has moved to a backup network, and cannot reach the other \
                        members, which have not";
            let advice = "repair this machine's first link, or add a route to the first network \
                          through the second";
            shared.alarms.raise(Alarm::new(STRANDED, says, advice).severe());
        } else {
            shared.alarms.clear(STRANDED);
        }
        sleep(if networks.len() > 1 { INTERVAL } else { IDLE_INTERVAL }).await;
    }
}

/// Whether no other member is reachable, or most of them advertise addresses on another network.
async fn is_alone_on(shared: &Shared, network: IpAddr) -> Option<bool> {
    let others = |node: &CoreNode| node.members().skip(1).take(CANDIDATES_MAX).collect::<Vec<_>>();
    let others = shared.inspect(others).await?;
    let here = others.iter().filter(|it| local_ip(it.address) == Some(network)).count();
    Some(here == 0 || here * 2 < others.len() || shared.inspect(CoreNode::is_isolated).await?)
}

/// Probes a few members over `network`, the `last` responder first. Returns the address of the
/// first that answers.
async fn probe(
    shared: &Shared,
    network: IpAddr,
    seeds: &[SocketAddr],
    last: Option<SocketAddr>,
    rng: &mut Prng,
) -> Option<Option<SocketAddr>> {
    let mut peers = shared.inspect(CoreNode::acquaintances).await?;
    peers.extend(seeds);
    peers.sort_unstable();
    peers.dedup();
    // The only live seed knows no address on a backup network but those that probe it.
    let asker = shared.inspect(CoreNode::path_asker).await?.filter(|it| Some(*it) != last);
    peers.retain(|peer| ![last, asker].contains(&Some(*peer)));
    peers.sort_by_cached_key(|_| rng.next_u64());
    let candidates = last.into_iter().chain(asker).chain(peers).take(CANDIDATES_MAX);
    let peers = candidates.filter(|peer| peer.ip() != network && local_ip(*peer) == Some(network));
    for peer in peers.take(ASKED_MAX).collect::<Vec<_>>() {
        if paths::ask(shared, peer, Task::Look, Backoff::default(), rng).await?.is_some() {
            return Some(Some(peer));
        }
    }
    Some(None)
}

/// This machine's address on the route to a peer.
fn local_ip(peer: SocketAddr) -> Option<IpAddr> {
    route_to(peer).ok().map(|route| route.ip()).filter(|ip| is_routable(*ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn switching_between_primary_and_backup_networks_needs_consecutive_agreeing_checks() {
        let (mut rng, mut choice, mut checks) = (Prng::new(1), Choice::default(), Vec::new());
        for _ in 0..10_000 {
            let (before, working) = (choice.current, [None, Some(0), Some(1)][rng.index(3)]);
            checks.push(working);
            choice.update(working);
            let (leaves, returns) =
                (checks.ends_with(&[Some(1); 2]), checks.ends_with(&[Some(0); 5]));
            assert_eq!(choice.current == 1, leaves || before == 1 && !returns);
        }
    }
}
