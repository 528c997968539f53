//! Tests the paths to other members with [signals](Signal): [`neighbours`] finds the members on the
//! local network, and [`mtu`] the paths that drop large datagrams.
//!
//! The core knows members only by their advertised addresses. Local ones exist in the host alone,
//! which substitutes them when it sends: see [`routes`].

mod message;
mod mtu;
mod neighbours;
pub(crate) mod routes;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::table::Kind;
use spinglass_core::{Driver, Instant, Node as CoreNode, Now, Prng, Signal};

use self::message::{Message, Outgoing};
use self::mtu::BlackHoles;
use self::neighbours::{Neighbours, Own};
use self::routes::canonical;
use crate::alarms::Alarms;
use crate::net::interfaces::is_routable;
use crate::net::socket::route_to;
use crate::runtime::host::RuntimeHost;

/// The interval between rounds of local-address checks and MTU test scheduling.
const TICK: Duration = Duration::from_secs(1);
/// The maximum number of path-probing messages answered or forwarded per tick: one for each
/// possible LAN neighbour.
const ANSWERS_PER_TICK: u32 = 512;

/// Probes the paths to other members, to find direct LAN routes and to detect MTU black holes.
#[derive(Debug)]
pub(crate) struct Prober {
    /// Whether this member may send directly to peers on its LAN, instead of only through its
    /// relay.
    may_go_direct: bool,
    neighbours: Neighbours,
    black_holes: BlackHoles,
    next_tick: Instant,
    answers_left: u32,
}

impl Prober {
    pub(crate) fn new(node: &CoreNode, may_go_direct: bool, seed: u64) -> Self {
        let rng = Prng::new(seed);
        Self {
            may_go_direct,
            neighbours: Neighbours::new(rng.fork("neighbours")),
            black_holes: BlackHoles::new(node.config().link.datagram_bytes, rng.fork("mtu")),
            next_tick: Instant::START,
            answers_left: ANSWERS_PER_TICK,
        }
    }

    /// When the next MTU probe is due, if a test is running. Periodic ticks need no timer, since
    /// gossip rounds already wake the event loop.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.black_holes.due()
    }

    /// Answers incoming path probes, sends those that are due, and updates the local routes and the
    /// MTU alarm.
    pub(crate) fn turn(
        &mut self,
        driver: &mut Driver,
        host: &mut RuntimeHost,
        alarms: &Alarms,
        now: Now,
    ) {
        let (at, mut out) = (now.monotonic, Vec::new());
        if at >= self.next_tick {
            (self.next_tick, self.answers_left) = (at + TICK, ANSWERS_PER_TICK);
            self.on_tick(driver.node(), host, at, &mut out);
            match self.black_holes.alarm() {
                Some(alarm) => alarms.raise(alarm),
                None => alarms.clear(mtu::KIND),
            }
        }
        while let Some(signal) = driver.node_mut().poll_signal() {
            self.on_signal(&signal, driver.node(), host, at, &mut out);
        }
        self.black_holes.step(driver.node().longest_rtt(), at, &mut out);
        out.into_iter().for_each(|outgoing| send(outgoing, driver, host, now));
    }

    fn on_tick(
        &mut self,
        node: &CoreNode,
        host: &mut RuntimeHost,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        self.neighbours.set_own(self.find_own(node.address(), host));
        self.neighbours.on_tick(&host.traffic, |member| node.address_of(member), now, out);
        host.routes = self.neighbours.routes(&host.traffic, now);
        self.neighbours.make_offers((&host.traffic, &host.routes), || node.seeds(), now, out);
        let stats = node.stats();
        let losses = stats.repairs_sent + stats.packets_lost + node.limit_stats().packets_resent;
        self.black_holes.on_tick(&host.traffic, losses, now, out);
    }

    /// Determines this member's advertised and local addresses. The local one is the source address
    /// of the route to its NAT or relay.
    fn find_own(&self, advertised: SocketAddr, host: &RuntimeHost) -> Option<Own> {
        let unchanged = |own: &Own| own.advertised == advertised && own.local == advertised;
        if let Some(own) = self.neighbours.own().filter(unchanged) {
            return Some(own);
        }
        let mut local = host.own.local_addr().ok().filter(|_| self.may_go_direct)?;
        if local.ip().is_unspecified() {
            // Neighbours stay reachable while the route to the outside is gone.
            let former = || self.neighbours.own().map(|own| own.local);
            local.set_ip(route_to(advertised).ok().or_else(former)?.ip());
        }
        let own = Own { advertised, local: canonical(local), by_relay: host.by_relay };
        is_routable(own.local.ip()).then_some(own)
    }

    fn on_signal(
        &mut self,
        signal: &Signal,
        node: &CoreNode,
        host: &mut RuntimeHost,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        let (member, advertised) = (signal.sender.id(), signal.sender.address);
        // A later version may have further kinds.
        let Ok(message) = Message::parse(&signal.payload) else { return };
        match message {
            _ if member == node.id() => (),
            Message::Confirm { nonce, local } => {
                if self.neighbours.on_confirm((member, advertised), (nonce, local), now) {
                    host.routes = self.neighbours.routes(&host.traffic, now);
                }
            }
            Message::SizeAck { nonce, bytes } => {
                self.black_holes.on_ack(advertised, (nonce, bytes), || describe(signal, node), now);
            }
            _ if !self.may_answer() => (),
            Message::Offer { local } => self.neighbours.on_offer(local, now, out),
            Message::Forward { local, target } => {
                // Only to addresses that this member sends to anyway.
                if host.traffic.get(target).is_some() {
                    out.push(Outgoing::Routed(target, Message::Offer { local }));
                }
            }
            Message::Check { nonce, local } => {
                self.neighbours.on_check((member, signal.source), (nonce, local), now, out);
            }
            Message::SizeProbe { nonce, bytes } => {
                out.push(Outgoing::Routed(advertised, Message::SizeAck { nonce, bytes }));
            }
        }
    }

    fn may_answer(&mut self) -> bool {
        self.answers_left.checked_sub(1).map(|left| self.answers_left = left).is_some()
    }
}

/// Encrypts and sends a path-probing message. It is dropped if the socket's buffer is full.
fn send(outgoing: Outgoing, driver: &mut Driver, host: &mut RuntimeHost, now: Now) {
    if let Outgoing::Introduced(to, _) = outgoing
        && let Some(certificate) = driver.seal_certificate(now)
    {
        host.send_local(to, &certificate);
    }
    match outgoing {
        Outgoing::Routed(to, message) => {
            let bytes = if let Message::SizeProbe { bytes, .. } = message { bytes } else { 0 };
            host.send_routed(to, &driver.seal_signal(now, &message.encode(), bytes as usize));
        }
        Outgoing::Local(to, message) | Outgoing::Introduced(to, message) => {
            host.send_local(to, &driver.seal_signal(now, &message.encode(), 0));
        }
    }
}

/// Describes a probe reply's sender for an alarm message: its address, region and, if it is in this
/// region, its name.
fn describe(signal: &Signal, node: &CoreNode) -> String {
    let sender = &signal.sender;
    let place = format!("{} in region {:?}", sender.address, sender.region.as_str());
    let mut rows = node.table().held();
    let row = rows.find(|row| row.kind() == Kind::Agent && row.member() == sender.id());
    row.map_or_else(|| place.clone(), |row| format!("{:?} at {place}", row.name()))
}

/// A token bucket that rate-limits probes: up to `burst` at once, refilled by one per `spacing`.
#[derive(Debug)]
struct Budget {
    burst: u32,
    spacing: Duration,
    /// The time at which the token bucket will be full again.
    full_at: Instant,
}

impl Budget {
    const fn new(burst: u32, spacing: Duration) -> Self {
        Self { burst, spacing, full_at: Instant::START }
    }

    fn has_any(&self, now: Instant) -> bool {
        self.full_at.since(now) <= self.spacing * (self.burst - 1)
    }

    fn take(&mut self, now: Instant) -> bool {
        let has_any = self.has_any(now);
        if has_any {
            self.full_at = self.full_at.max(now) + self.spacing;
        }
        has_any
    }

    fn refund(&mut self) {
        let spent = self.full_at.since(Instant::START);
        self.full_at = Instant::START + spent.saturating_sub(self.spacing);
    }
}
