//! Keeps the advertised address up to date. It follows the addresses of this machine's interfaces,
//! and the address that other members see.
//!
//! ```text
//!  every second    find the local address on the route to the seeds, or of the multicast interface
//!                    it has changed ──▶ advertise it, and move IP multicast along
//!                    there is none  ──▶ raise an alarm, until there is one
//!  long silence    ask a member which address it sees ──▶ if it is another one, advertise it
//! ```
//!
//! An address that was set by `advertise` stays. So does one that the socket is bound to, and its
//! loss raises an alarm. For a member with a relay, see [`paths`].

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::path::Task;
use spinglass_core::{Node as CoreNode, Prng};
use tokio::sync::watch;

use crate::alarms::Alarm;
use crate::env::{self, Instant, sleep};
use crate::monitors::backup;
use crate::monitors::paths::{self, Backoff};
use crate::monitors::resolver;
use crate::net::interfaces::{self, InterfaceAddress, is_local, is_routable};
use crate::net::seed::HostPort;
use crate::net::socket::{BatchedSocket, MulticastPath, route_to};
use crate::runtime::{self, inbox::Command};
use crate::shared::Shared;

/// The interval between two checks of the machine's addresses: each takes a few calls to the
/// system.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The number of consecutive checks that must find the same new address before it replaces one that
/// the machine still has.
const AGREEING_CHECKS: u32 = 2;
/// The number of checks without an incoming datagram after which this member asks peers which
/// source address they see for it.
const QUIET_CHECKS: u32 = 5;
/// The maximum number of peers asked for this member's observed address per attempt. Attempts
/// repeat every `ASK_AGAIN_CHECKS` checks.
const ASKED_MAX: usize = 3;
const ASK_AGAIN_CHECKS: u32 = 15;
/// How long an unanswered address probe keeps increasing the timeout of later probes.
const FAILURES_TTL: Duration = Duration::from_secs(30);
/// Maximum number of members whose routes are checked if there is none to a seed.
const MEMBERS_CHECKED_MAX: usize = 8;
/// The alarm kind raised when this machine loses its bound address, or has no usable one.
const KIND: &str = "address";

/// The configuration of the task that keeps a member's advertised address up to date.
#[derive(Debug, Clone)]
pub(crate) struct AddressMonitor {
    /// The address that the member's socket is bound to.
    pub(crate) bound: SocketAddr,
    /// Whether the user set the advertised address with `advertise`, so that it must never be
    /// changed automatically.
    pub(crate) is_given: bool,
    /// The interface and the group for IP multicast.
    pub(crate) multicast: Option<MulticastPath>,
}

/// The addresses and traffic counts that the address monitor remembers between its periodic checks.
#[derive(Debug)]
struct Observed {
    /// The local IP address from which this machine currently reaches other members.
    local: Option<IpAddr>,
    /// The interface for IP multicast.
    interface: Option<InterfaceAddress>,
    /// A candidate for the new local address, and the number of consecutive checks that have found
    /// it.
    next: Option<(IpAddr, u32)>,
    /// The total of datagrams received as of the last check. `quiet` counts the checks since it
    /// changed.
    datagrams: u64,
    quiet: u32,
    /// The number of recent unanswered address probes, and the time of the last one.
    failures: Option<(u32, Instant)>,
    /// This machine's address on a backup network, set while no member answers on the primary
    /// network.
    backup: watch::Receiver<Option<IpAddr>>,
}

/// Chooses the initial address to advertise for a socket bound to a wildcard: the IP multicast
/// interface's address, else the source address of the route to the first seed, or of the default
/// route if no seed name resolves. Seeds on loopback come last. Without a network, returns `bound`.
pub(crate) async fn choose(
    bound: SocketAddr,
    multicast: Option<MulticastPath>,
    seeds: &[SocketAddr],
    name: Option<&HostPort>,
) -> SocketAddr {
    let at_port = |ip| SocketAddr::new(ip, bound.port());
    if let Some(path) = multicast {
        return at_port(path.interface.into());
    }
    let mut peer = seeds.iter().copied().find(|seed| !seed.ip().is_loopback());
    if let (None, Some(name)) = (peer, name) {
        peer = resolver::look_up_once(name, bound).await;
    }
    let peers =
        peer.or_else(|| seeds.first().copied()).into_iter().chain(external_addresses(bound));
    let routes = peers.filter_map(|peer| route_to(peer).ok()).map(|route| route.ip());
    let mut routes = routes.filter(|ip| !ip.is_unspecified());
    routes.next().map_or(bound, at_port)
}

/// Returns documentation addresses (RFC 5737, RFC 3849) for looking up the default route; nothing
/// is sent to them. An IPv6 socket gets both families, since it also receives IPv4.
pub(crate) fn external_addresses(bound: SocketAddr) -> impl Iterator<Item = SocketAddr> {
    let wide = SocketAddr::from((Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1), bound.port()));
    let narrow = SocketAddr::from((Ipv4Addr::new(192, 0, 2, 1), bound.port()));
    bound.is_ipv6().then_some(wide).into_iter().chain([narrow])
}

/// Monitors the machine's addresses until the node stops.
pub(crate) async fn follow(monitor: AddressMonitor, shared: Arc<Shared>) {
    if monitor.bound.ip().is_loopback() {
        return;
    }
    let (choice, backup) = watch::channel(None);
    let may_move =
        monitor.bound.ip().is_unspecified() && !monitor.is_given && monitor.multicast.is_none();
    tokio::select! {
        biased;
        _ = backup::monitor(&shared, &choice), if may_move => (),
        () = follow_routes(monitor, backup, Arc::clone(&shared)) => (),
    }
}

async fn follow_routes(
    monitor: AddressMonitor,
    backup: watch::Receiver<Option<IpAddr>>,
    shared: Arc<Shared>,
) {
    // The core's recording holds the questions that follow from these random numbers.
    let mut rng = Prng::new(env::random());
    let Some(advertised) = shared.inspect(CoreNode::address).await else { return };
    let interface = monitor.multicast.map(|path| {
        let ip = path.interface.into();
        find(|entry| entry.ip == ip).unwrap_or(InterfaceAddress { interface: 0, ip })
    });
    let local = Some(advertised.ip()).filter(|ip| !ip.is_unspecified());
    let mut seen =
        Observed { local, interface, next: None, datagrams: 0, quiet: 0, failures: None, backup };
    loop {
        sleep(CHECK_EVERY).await;
        let is_there = monitor.check(&mut seen, &shared).await;
        let Some(is_there) = is_there else { return };
        if is_there
            && !monitor.is_given
            && monitor.ask_others(&mut seen, &shared, &mut rng).await.is_none()
        {
            return;
        }
    }
}

impl AddressMonitor {
    /// Updates the advertised address and the address alarm from the machine's current addresses.
    /// Returns whether a usable one exists, or `None` if the node has stopped.
    async fn check(&self, seen: &mut Observed, shared: &Shared) -> Option<bool> {
        self.follow_interface(seen, shared)?;
        let bound = self.bound.ip();
        if !bound.is_unspecified() {
            let is_there = is_local(bound);
            if is_there {
                shared.alarms.clear(KIND);
            } else {
                let says = format!(
                    "this machine no longer has the address {bound}, to which the agent is bound"
                );
                let advice = "restore the address, and the agent resumes; or start it with \
                              --bind 0.0.0.0 (or [::]), and it follows the machine's addresses";
                shared.alarms.raise(Alarm::new(KIND, says, advice).severe());
            }
            return Some(is_there);
        }
        let Some(found) = self.find_local(seen, shared).await? else {
            let is_gone = seen.local.is_none_or(|local| !is_local(local));
            if is_gone {
                let says = "this machine has no address from which it could reach others";
                let advice = "connect it to the network: the agent joins as soon as there is one";
                shared.alarms.raise(Alarm::new(KIND, says, advice).severe());
            }
            return Some(!is_gone);
        };
        shared.alarms.clear(KIND);
        if seen.local == Some(found) {
            seen.next = None;
            return Some(true);
        }
        let checks =
            seen.next.filter(|(next, _)| *next == found).map_or(1, |(_, checks)| checks + 1);
        seen.next = Some((found, checks));
        if checks >= AGREEING_CHECKS || seen.local.is_none_or(|local| !is_local(local)) {
            (seen.local, seen.next) = (Some(found), None);
            if !self.is_given {
                advertise(SocketAddr::new(found, self.bound.port()), shared)?;
            }
        }
        Some(true)
    }

    /// Chooses the local address to advertise: that of the IP multicast interface, else that on a
    /// backup network in use, else the source address of the route to a seed or another member.
    /// Those on loopback count only while there are no others.
    async fn find_local(&self, seen: &Observed, shared: &Shared) -> Option<Option<IpAddr>> {
        if let Some(interface) = seen.interface {
            return Some(Some(interface.ip).filter(|ip| is_local(*ip)));
        }
        if let Some(ip) = seen.backup.borrow().filter(|ip| is_local(*ip)) {
            return Some(Some(ip));
        }
        let is_of_family = |peer: &&SocketAddr| self.bound.is_ipv6() || peer.is_ipv4();
        let lead = |peers: &[SocketAddr]| {
            let peers = peers.iter().filter(is_of_family);
            let mut routes = peers.filter_map(|peer| {
                let ip = route_to(*peer).ok()?.ip();
                // The route to an address of this machine leads nowhere else.
                (is_routable(ip) && ip != peer.ip()).then_some(ip)
            });
            routes.next()
        };
        let (seeds, members) = shared.inspect(|node| (node.seeds(), node.acquaintances())).await?;
        if let Some(ip) = lead(&seeds) {
            return Some(Some(ip));
        }
        let (on_loopback, others): (Vec<_>, Vec<_>) =
            members.into_iter().partition(|member| member.ip().is_loopback());
        if let Some(ip) = lead(others.get(..MEMBERS_CHECKED_MAX).unwrap_or(&others)) {
            return Some(Some(ip));
        }
        // Without a route, the current address stays, or any address will do that others could
        // reach.
        let current = seen.local.filter(|ip| is_local(*ip));
        let on_loopback = seeds.iter().filter(|seed| seed.ip().is_loopback()).chain(&on_loopback);
        let loopback = || on_loopback.filter(is_of_family).find_map(|it| route_to(*it).ok());
        Some(current.or_else(|| Some(loopback()?.ip())).or_else(|| {
            let is_fit = |entry: &InterfaceAddress| {
                is_routable(entry.ip) && entry.ip.is_ipv4() == self.bound.is_ipv4()
            };
            find(is_fit).map(|entry| entry.ip)
        }))
    }

    /// Rejoins the IP multicast group if its interface has changed address, or was removed and
    /// added again.
    fn follow_interface(&self, seen: &mut Observed, shared: &Shared) -> Option<()> {
        let Some(interface) = seen.interface else { return Some(()) };
        let same = |entry: &InterfaceAddress| *entry == interface;
        let by_number =
            |entry: &InterfaceAddress| entry.interface == interface.interface && entry.ip.is_ipv4();
        let by_address = |entry: &InterfaceAddress| entry.ip == interface.ip;
        let found = find(same).or_else(|| find(by_address)).or_else(|| find(by_number));
        let Some(found) = found.filter(|found| *found != interface) else { return Some(()) };
        let (IpAddr::V4(ip), Some(path)) = (found.ip, self.multicast) else { return Some(()) };
        // The interface may not be ready yet: the next check tries again.
        if let Ok(socket) = BatchedSocket::join(MulticastPath { interface: ip, ..path }) {
            seen.interface = Some(found);
            shared.inbox.command(Command::MoveMulticast(Box::new(socket), ip)).ok()?;
        }
        Some(())
    }

    /// After a period without incoming datagrams, asks peers which source address they see, and
    /// advertises it. Members that have not heard from this one send to that address.
    async fn ask_others(&self, seen: &mut Observed, shared: &Shared, rng: &mut Prng) -> Option<()> {
        let datagrams = paths::received(shared).await?;
        seen.quiet = if datagrams == seen.datagrams { seen.quiet + 1 } else { 0 };
        seen.datagrams = datagrams;
        if seen.quiet < QUIET_CHECKS
            || !(seen.quiet - QUIET_CHECKS).is_multiple_of(ASK_AGAIN_CHECKS)
        {
            return Some(());
        }
        let known = |node: &CoreNode| (node.address(), node.acquaintances(), node.seeds());
        let (advertised, members, seeds) = shared.inspect(known).await?;
        let mut others = [&*members, &*seeds].concat();
        others.retain(|other| other.is_ipv4() == self.bound.is_ipv4() && *other != advertised);
        let far = move |task: &runtime::task::Task| {
            others.retain(|other| !task.host().routes.is_neighbour(*other));
            others
        };
        let mut others = shared.inspect_task(far).await?;
        // Members behind one NAT first ask the same seed: towards one host their ports differ.
        let first_seed = seeds.iter().find_map(|seed| others.iter().position(|it| it == seed));
        let mut first = first_seed.filter(|_| seen.quiet == QUIET_CHECKS);
        // An answer that is too late ends the silence, so failures are counted across silences.
        let failures = seen.failures.filter(|(_, last)| last.elapsed() < FAILURES_TTL);
        let failures = failures.map_or(0, |(count, _)| count);
        let backoff = Backoff::after(failures);
        for _ in 0..ASKED_MAX.min(others.len()) {
            let peer = others.swap_remove(first.take().unwrap_or_else(|| rng.index(others.len())));
            let answer = paths::ask(shared, peer, Task::Look, backoff, rng).await?;
            let Some(answer) = answer else {
                seen.failures = Some((failures.saturating_add(1), Instant::now()));
                continue;
            };
            // A move to another network of the seeds is left to `backup`, which also moves back.
            let is_backup =
                !members.is_empty() && !members.contains(&peer) && is_local(answer.address.ip());
            if answer.address != advertised && !is_backup {
                advertise(answer.address, shared)?;
            }
            break;
        }
        Some(())
    }
}

/// Advertises this member's new address. `None` if the node is gone.
fn advertise(address: SocketAddr, shared: &Shared) -> Option<()> {
    tracing::info!(%address, "advertising a new address");
    shared.inbox.command(Command::UsePath(Some(address))).ok()
}

/// The first matching address of an interface; `None` if the system does not list them.
fn find(is_it: impl Fn(&InterfaceAddress) -> bool) -> Option<InterfaceAddress> {
    interfaces::addresses().unwrap_or_default().into_iter().find(|entry| is_it(entry))
}
