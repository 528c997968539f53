//! Finds and tests the paths to other members with [signals](Signal).
//!
//! | module | finds |
//! |---|---|
//! | [`peers`] | where each member can be reached |
//! | [`reach`] | whether this member can be, and its forwarders |
//! | [`filtering`] | whether hosts that it has not sent to can, too |
//! | [`mtu`] | the paths that drop large datagrams |
//!
//! The core knows members only by their advertised addresses. The host substitutes [`routes`] when
//! it sends, and does the [`forwarding`].

mod filtering;
mod forwarding;
mod message;
mod mtu;
mod peer;
mod peers;
mod reach;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::members::MemberRecord;
use spinglass_core::table::{Kind, Name, VIA, Value, ZonePath};
use spinglass_core::{Datagram, Driver, Instant, Node as CoreNode, Now, Prng, Signal, internal};

use self::filtering::choose_stranger;
use self::forwarding::Forwarding;
use self::message::{Message, Outgoing, Size};
use self::mtu::BlackHoles;
use self::peers::{KEEPALIVE, Origin, Peers};
pub(crate) use self::reach::Addressing;
use self::reach::{Finding, Reach};
use crate::alarms::Alarms;
use crate::defaults::DATAGRAM_BYTES_PATH;
use crate::net::interfaces::is_routable;
use crate::net::routes::{Path, Routes, canonical, is_nearby};
use crate::net::socket::route_to;
use crate::net::traffic::Ledger;
use crate::runtime::host::RuntimeHost;

/// The interval at which the table and this machine's address are read, and MTU tests scheduled.
const TICK: Duration = Duration::from_secs(1);
/// The interval between checks for silent peers, and the least between two challenges of a path.
const STEP: Duration = Duration::from_millis(250);
/// The maximum number of signals answered per tick.
const ANSWERS_PER_TICK: u32 = 512;
/// The size to which a challenge is padded: that of the largest response.
const CHALLENGE_BYTES: usize = 480;

/// This member's addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Own {
    advertised: SocketAddr,
    /// Its address on its own network, unless it must not be used.
    local: Option<SocketAddr>,
    by_relay: bool,
    addressing: Addressing,
}

/// The inputs of the search for paths.
#[derive(Debug)]
struct Cx<'a> {
    now: Instant,
    own: Own,
    region: &'a ZonePath,
    /// The time that the first challenge of a path gets.
    interval: Duration,
    /// The size of a challenge, with this member's certificate.
    challenge_bytes: usize,
    secret: [u8; 32],
    traffic: &'a Ledger,
    /// The forwarders that edge members name, by those members' addresses.
    edges: &'a BTreeMap<SocketAddr, Vec<SocketAddr>>,
    /// All members that might forward.
    forwarders: &'a [SocketAddr],
}

impl Cx<'_> {
    fn local(&self) -> SocketAddr {
        self.own.local.unwrap_or(self.own.advertised)
    }

    fn is_translated(&self) -> bool {
        self.local() != self.own.advertised
    }

    fn is_other(&self, address: SocketAddr) -> bool {
        ![self.own.advertised, self.local()].contains(&address) && !address.ip().is_loopback()
    }

    fn is_nearby(&self, address: SocketAddr) -> bool {
        self.own.local.is_some_and(|own| own != address && is_nearby(own.ip(), address.ip()))
    }

    /// The direct path to an address of the member that advertises `name`.
    fn path_to(&self, address: SocketAddr, name: SocketAddr) -> Path {
        let is_local = self.is_nearby(address) && (address != name || self.own.by_relay);
        if is_local { Path::Local(address) } else { Path::At(address) }
    }

    /// Whether two paths carry datagrams alike. A local one differs only by avoiding a relay.
    fn is_same(&self, one: Path, other: Path) -> bool {
        let to = |path: Path| path.hop().map(|hop| hop.to);
        one == other || !self.own.by_relay && to(one).is_some() && to(one) == to(other)
    }

    fn token(&self, source: SocketAddr) -> u64 {
        forwarding::token(&self.secret, source)
    }
}

/// Finds the paths to other members, forwards for them, and detects MTU black holes.
#[derive(Debug)]
pub(crate) struct Prober {
    addressing: Addressing,
    /// `None` while this member is on loopback, or has no address.
    own: Option<Own>,
    peers: Peers,
    reach: Reach,
    forwarding: Forwarding,
    black_holes: BlackHoles,
    edges: BTreeMap<SocketAddr, Vec<SocketAddr>>,
    forwarders: Vec<SocketAddr>,
    /// The forwarders that this member's row names.
    named: Option<Vec<SocketAddr>>,
    certificate_bytes: usize,
    next_tick: Instant,
    next_step: Instant,
    answers_left: u32,
}

impl Prober {
    pub(crate) fn new(node: &CoreNode, addressing: Addressing, seed: u64) -> Self {
        let rng = Prng::new(seed).fork("mtu");
        Self {
            addressing,
            own: None,
            peers: Peers::new(),
            reach: Reach::default(),
            forwarding: Forwarding::new(),
            black_holes: BlackHoles::new(node.config().link.datagram_bytes, rng),
            edges: BTreeMap::new(),
            forwarders: Vec::new(),
            named: None,
            certificate_bytes: 0,
            next_tick: Instant::START,
            next_step: Instant::START,
            answers_left: ANSWERS_PER_TICK,
        }
    }

    /// When the next MTU probe is due, if a test is running. Ticks and steps need no timer, since
    /// gossip rounds already wake the event loop.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.black_holes.due()
    }

    /// Accounts for a batch of datagrams, and opens their envelopes.
    pub(crate) fn receive(
        &mut self,
        datagrams: &mut Vec<Datagram<'_>>,
        routes: &Routes,
        traffic: &mut Ledger,
        now: Instant,
    ) {
        traffic.received(datagrams, routes);
        self.forwarding.open(datagrams, routes, traffic, now);
    }

    /// Forwards, answers signals, sends those that are due, and updates routes and alarms.
    pub(crate) fn turn(
        &mut self,
        driver: &mut Driver,
        host: &mut RuntimeHost,
        alarms: &Alarms,
        now: Now,
    ) {
        for run in self.forwarding.runs.drain(..) {
            host.send_over(run.hop, run.hop.to, run.segment_bytes, &run.segments);
        }
        let (at, mut out) = (now.monotonic, Vec::new());
        let has_moved =
            self.own.is_some_and(|it| it.advertised != canonical(driver.node().address()));
        let is_tick = at >= self.next_tick || has_moved;
        if is_tick {
            (self.next_tick, self.answers_left) = (at + TICK, ANSWERS_PER_TICK);
            self.on_tick(driver, host, alarms, now, &mut out);
        }
        let mut signals = Vec::new();
        while let Some(signal) = driver.node_mut().poll_signal() {
            signals.extend(self.on_signal(signal, driver.node(), host, at, &mut out));
        }
        let finding = self.search(driver.node_mut(), host, &signals, is_tick, at, &mut out);
        if let Some(finding) = finding {
            self.publish(finding, driver, now);
        }
        self.black_holes.step(driver.node().longest_rtt(), at, &mut out);
        for outgoing in out {
            send(outgoing, driver, host, now);
        }
    }

    fn on_tick(
        &mut self,
        driver: &mut Driver,
        host: &RuntimeHost,
        alarms: &Alarms,
        now: Now,
        out: &mut Vec<Outgoing>,
    ) {
        let own = self.find_own(canonical(driver.node().address()), host);
        if own != self.own {
            if own.map(|own| own.local) != self.own.map(|own| own.local) {
                self.peers = Peers::new();
            }
            self.own = own;
            self.reach.restart();
            self.certificate_bytes = driver.seal_certificate(now).map_or(0, |it| it.len());
        }
        let (node, at) = (driver.node(), now.monotonic);
        self.edges = internal::edges(node);
        self.edges.remove(&node.address());
        self.forwarding.on_tick(alarms, at);
        let stats = node.stats();
        let losses =
            stats.repairs_sent + stats.packets_unrepaired + node.limit_stats().packets_resent;
        self.black_holes.on_tick(&host.traffic, losses, at, out);
        match self.black_holes.alarm() {
            Some(alarm) => alarms.raise(alarm),
            None => alarms.clear(mtu::KIND),
        }
    }

    /// Determines this member's advertised and local addresses. The local one is the source address
    /// of the route to its NAT or relay.
    fn find_own(&self, advertised: SocketAddr, host: &RuntimeHost) -> Option<Own> {
        let Self { addressing, own: former, .. } = *self;
        let unchanged = |own: &Own| own.advertised == advertised && own.local == Some(advertised);
        if former.as_ref().is_some_and(unchanged) {
            return former;
        }
        let mut local = host.own.local_addr().ok()?;
        if local.ip().is_unspecified() {
            // Neighbours stay reachable while the route to the outside is gone.
            local.set_ip(route_to(advertised).ok().or_else(|| former?.local)?.ip());
        }
        let local = Some(canonical(local))
            .filter(|it| is_routable(it.ip()) && addressing != Addressing::Relay);
        is_routable(advertised.ip()).then_some(Own {
            advertised,
            local,
            by_relay: host.by_relay,
            addressing,
        })
    }

    /// Handles a signal, or returns it if it concerns the search for paths.
    fn on_signal(
        &mut self,
        signal: Signal,
        node: &CoreNode,
        host: &RuntimeHost,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) -> Option<(Signal, Message)> {
        let advertised = signal.sender.address;
        // A later version may have further kinds.
        let message =
            Message::parse(&signal.payload).ok().filter(|_| signal.sender.id() != node.id())?;
        match message {
            Message::Response { .. } => return Some((signal, message)),
            Message::Knock { nonce } => {
                let idle = host.traffic.idle_time(signal.source.ip());
                self.reach.filtering.on_knock(nonce, idle, now);
                self.reach.on_knock(nonce, now);
            }
            Message::Knocked { nonce, target } if target == canonical(node.address()) => {
                self.reach.filtering.on_knocked(nonce);
            }
            Message::SizeAck { nonce, bytes } => {
                self.black_holes.on_ack(advertised, nonce, bytes, || describe(&signal, node), now);
            }
            _ if !self.may_answer() => (),
            Message::Challenge { .. } => return Some((signal, message)),
            Message::DialBack { .. } | Message::PassDialBack { .. } | Message::KnockFor { .. }
                if signal.bytes < CHALLENGE_BYTES => {}
            // Behind a relay, this member's own port may be blocked, which would prove nothing.
            Message::DialBack { nonce } if host.by_relay => {
                out.push(Outgoing::Routed(advertised, Message::Knock { nonce }));
            }
            Message::DialBack { nonce } => {
                out.push(Outgoing::Fresh(advertised, Message::Knock { nonce }));
            }
            // Challenges keep paths open, so these tests leave half of the answers to them.
            Message::PassDialBack { .. } if self.answers_left < ANSWERS_PER_TICK / 2 => (),
            Message::PassDialBack { nonce, contacted } => {
                let request = Message::KnockFor { nonce, target: canonical(advertised) };
                out.extend(
                    choose_stranger(node, &contacted).map(|to| Outgoing::Routed(to, request)),
                );
            }
            // Only for a member of this region, and only if this member's own port is open.
            Message::KnockFor { nonce, target } => {
                let is_near = signal.sender.region == *node.table().region();
                if is_near && !host.by_relay && is_routable(target.ip()) {
                    out.push(Outgoing::FreshToStranger(target, Message::Knock { nonce }));
                    out.push(Outgoing::Routed(advertised, Message::Knocked { nonce, target }));
                }
            }
            Message::Knocked { target, .. } => {
                // Only to addresses that this member sends to anyway.
                if host.traffic.get(target).is_some() || host.routes.path(target).is_some() {
                    out.push(Outgoing::Routed(target, message));
                }
            }
            Message::SizeProbe { nonce, bytes } => {
                out.push(Outgoing::Routed(advertised, Message::SizeAck { nonce, bytes }));
            }
        }
        None
    }

    /// Advances the search for paths, and updates the routes.
    fn search(
        &mut self,
        node: &mut CoreNode,
        host: &mut RuntimeHost,
        signals: &[(Signal, Message)],
        is_tick: bool,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) -> Option<Finding> {
        let mut sources: Vec<_> = std::iter::from_fn(|| node.poll_source()).collect();
        sources
            .retain(|it| host.routes.advertised(it.address) != Some(canonical(it.sender.address)));
        let is_step = now >= self.next_step || is_tick;
        let own = self.own.filter(|_| is_step || !signals.is_empty() || !sources.is_empty())?;
        let Self { peers, reach, forwarding, .. } = self;
        let cx = &Cx {
            now,
            own,
            region: node.table().region(),
            interval: STEP.max(node.longest_rtt()),
            challenge_bytes: CHALLENGE_BYTES + self.certificate_bytes,
            secret: forwarding.secret(),
            traffic: &host.traffic,
            edges: &self.edges,
            forwarders: &self.forwarders,
        };
        for source in &sources {
            let from = origin(&source.sender, source.address, source.bytes);
            peers.on_source(&from, host.routes.advertised(source.address), cx);
        }
        for (signal, message) in signals {
            let from = &origin(&signal.sender, signal.source, signal.bytes);
            match *message {
                Message::Challenge { nonce, local, terms } => {
                    peers.on_challenge(from, nonce, local, terms, cx, out);
                }
                Message::Response { nonce, local, report } => {
                    let asked = peers.on_response(from, nonce, local, report, cx, out);
                    out.extend(asked.and_then(|asked| reach.on_response(asked, peers, now)));
                }
                _ => (),
            }
        }
        if is_tick {
            peers.tidy(|member| node.address_of(member), cx);
            reach.rank(node, peers, cx);
        }
        let mut finding = None;
        if is_step {
            self.next_step = now + STEP;
            peers.watch(|it| node.table().held().any(|row| row.contacts().contains(&it)), cx);
            for address in std::mem::take(&mut forwarding.wanted) {
                // Only addresses that this member could send to anyway.
                if cx.traffic.get(address).is_some() || node.acquaintances().contains(&address) {
                    peers.refresh(address, KEEPALIVE, true, cx);
                }
            }
            if matches!(own.addressing, Addressing::Automatic | Addressing::Given) {
                finding = Some(reach.step(peers, node, cx, out));
            }
        }
        peers.run_rounds(cx, out);
        peers.update(&mut host.routes, is_tick, cx);
        if is_tick {
            let named: BTreeSet<_> = self.edges.values().flatten().copied().collect();
            let others = self.reach.candidates.iter().copied().filter(|it| !named.contains(it));
            self.forwarders = named.iter().copied().chain(others).collect();
        }
        finding
    }

    fn publish(&mut self, Finding { address, forwarders }: Finding, driver: &mut Driver, now: Now) {
        if let Some(address) = address.filter(|it| *it != canonical(driver.node().address())) {
            tracing::info!(%address, "advertising a new address");
            driver.set_address(now, address);
        }
        if forwarders != self.named
            && let Some(name) = Name::new(VIA)
        {
            tracing::info!(?forwarders, "the members through which others reach this one change");
            let texts = forwarders.iter().flatten().map(|it| Value::text(&it.to_string()));
            let value = if forwarders.is_some() { Value::list(texts) } else { Value::Null };
            if let Err(error) = driver.set_attributes(now, &[(name, value)]) {
                tracing::warn!(%error, "cannot name the forwarders, so others search for them");
            }
            self.named = forwarders;
        }
    }

    fn may_answer(&mut self) -> bool {
        self.answers_left.checked_sub(1).map(|left| self.answers_left = left).is_some()
    }
}

fn origin(sender: &MemberRecord, source: SocketAddr, bytes: usize) -> Origin {
    let (name, source) = (canonical(sender.address), canonical(source));
    Origin { member: sender.id(), name, region: sender.region.clone(), source, bytes }
}

/// Seals and sends a message. It is dropped if the socket's buffer is full.
fn send(outgoing: Outgoing, driver: &mut Driver, host: &mut RuntimeHost, now: Now) {
    match outgoing {
        Outgoing::Routed(to, message) => {
            let bytes = match message {
                Message::SizeProbe { bytes, .. } => bytes as usize,
                Message::PassDialBack { .. } | Message::KnockFor { .. } => CHALLENGE_BYTES,
                _ => 0,
            };
            host.send_routed(to, &driver.seal_signal(now, &message.encode(), bytes));
        }
        Outgoing::FreshToStranger(to, message) => {
            if let Some(certificate) = driver.seal_certificate(now) {
                host.send_fresh(to, &certificate);
            }
            host.send_fresh(to, &driver.seal_signal(now, &message.encode(), 0));
        }
        Outgoing::Fresh(to, message) => {
            host.send_fresh(to, &driver.seal_signal(now, &message.encode(), 0));
        }
        Outgoing::Over(hop, target, message, size) => {
            let certificate =
                (size != Size::Padded).then(|| driver.seal_certificate(now)).flatten();
            let (padded, mut room) = match size {
                Size::AtMost(bytes) => (0, bytes),
                Size::Full if certificate.is_some() => (DATAGRAM_BYTES_PATH, usize::MAX),
                _ => (CHALLENGE_BYTES, usize::MAX),
            };
            let signal = driver.seal_signal(now, &message.encode(), padded);
            let mut fits =
                |it: &Vec<u8>| room.checked_sub(it.len()).map(|left| room = left).is_some();
            if fits(&signal) {
                for datagram in certificate.filter(fits).iter().chain([&signal]) {
                    host.send_over(hop, target, datagram.len(), datagram);
                }
            }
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

/// A token bucket: up to `burst` at once, refilled by one per `spacing`.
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
        self.take_many(1, now)
    }

    /// Takes `count` tokens if there is any. The bucket may so go into debt once.
    fn take_many(&mut self, count: u32, now: Instant) -> bool {
        let has_any = self.has_any(now);
        if has_any {
            self.full_at = self.full_at.max(now) + self.spacing * count;
        }
        has_any
    }
}
