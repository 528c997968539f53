//! Limits the datagrams that members' hosts read, for floods: the model of Badishi, Keidar and
//! Sasson (DSN 2004). In each round a host reads a fixed number of the datagrams that arrived at
//! each of its ports, chosen at random, and loses the rest.
//!
//! Fabricated datagrams only displace others here; that a core ignores them is tested elsewhere.

use std::collections::BTreeSet;
use std::num::NonZeroU16;
use std::time::Duration;

use spinglass_core::Prng;

use super::World;
use crate::host::PORT;

/// The lowest port on which a simulated member may receive replies: the start of the usual
/// ephemeral port range.
const REPLY_PORT_MIN: u64 = 32_768;

/// A model of a flood attack: how many datagrams a host can read per port and round, and which
/// members are flooded.
#[derive(Debug)]
pub struct Intake {
    /// The maximum number of datagrams that a simulated host can read from each port per round.
    pub per_round: u32,
    /// The length of the interval to which `per_round` and `fabricated` apply.
    pub round: Duration,
    /// Fabricated datagrams per round at the well-known port of each attacked member.
    pub fabricated: u32,
    /// The indices of the members whose well-known port is flooded.
    pub attacked: BTreeSet<usize>,
    /// The number of legitimate datagrams dropped because more arrived at a port than its host
    /// could read.
    lost: u64,
    /// For each member, the counts of datagrams arriving at its well-known port and at its other
    /// ports.
    arrivals: Vec<[Arrivals; 2]>,
    rng: Prng,
}

/// The counts of legitimate datagrams, excluding flood traffic, that arrived at a port in this
/// round and the previous one.
#[derive(Debug, Clone, Copy, Default)]
struct Arrivals {
    round: u64,
    now: u32,
    before: u32,
}

impl Arrivals {
    /// Counts a datagram arriving at this port, and returns the estimated number of arrivals per
    /// round.
    fn add(&mut self, round: u64) -> u32 {
        if self.round != round {
            self.before = if self.round + 1 == round { self.now } else { 0 };
            (self.round, self.now) = (round, 0);
        }
        self.now += 1;
        self.now.max(self.before)
    }
}

impl Intake {
    /// Limits hosts to `per_round` datagrams per port and round; no member is attacked yet.
    #[must_use]
    pub fn new(per_round: u32, round: Duration, seed: u64) -> Self {
        Self {
            per_round,
            round,
            fabricated: 0,
            attacked: BTreeSet::new(),
            lost: 0,
            arrivals: Vec::new(),
            rng: Prng::new(seed).fork("intake"),
        }
    }

    /// Returns the number of genuine datagrams dropped because more arrived at a port than its host
    /// could read.
    #[must_use]
    pub const fn lost(&self) -> u64 {
        self.lost
    }

    /// Decides at random whether a host reads an arriving datagram, or drops it because the port is
    /// overloaded.
    fn reads(&mut self, member: usize, is_known: bool, now: u64) -> bool {
        let round = u128::from(now) / self.round.as_nanos().max(1);
        if self.arrivals.len() <= member {
            self.arrivals.resize(member + 1, [Arrivals::default(); 2]);
        }
        let port = self.arrivals.get_mut(member);
        let port = port.and_then(|ports| ports.get_mut(usize::from(!is_known)));
        let genuine = port.map_or(1, |port| port.add(u64::try_from(round).unwrap_or(u64::MAX)));
        let is_flooded = is_known && self.attacked.contains(&member);
        let arrived = genuine + if is_flooded { self.fabricated } else { 0 };
        let reads = self.rng.below(u64::from(arrived.max(1))) < u64::from(self.per_round);
        self.lost += u64::from(!reads);
        reads
    }
}

/// The current and the previous port on which each member receives replies.
#[derive(Debug, Default)]
pub(super) struct Ports(Vec<[Option<NonZeroU16>; 2]>);

impl Ports {
    /// Whether a member listens at a port.
    fn are_open(&self, member: usize, port: u16) -> bool {
        let open = self.0.get(member).into_iter().flatten().flatten();
        port == PORT || open.into_iter().any(|open| open.get() == port)
    }
}

impl World {
    /// Limits the datagrams that hosts read from now on.
    pub fn limit_intake(&mut self, intake: Intake) {
        self.intake = Some(Box::new(intake));
    }

    /// Returns the limit on the datagrams that hosts read per round, if `limit_intake` has set one.
    #[must_use]
    pub fn intake(&self) -> Option<&Intake> {
        self.intake.as_deref()
    }

    /// Gives every member a new random port for receiving replies. Its previous port stays open
    /// until the next call.
    pub fn renew_reply_ports(&mut self, draw: &mut Prng) {
        for index in 0..self.members.len() {
            let port = REPLY_PORT_MIN + draw.below(u64::from(u16::MAX) + 1 - REPLY_PORT_MIN);
            self.set_reply_port(index, u16::try_from(port).ok().and_then(NonZeroU16::new));
        }
    }

    /// Sets the separate port on which a member receives replies. With `None`, it uses its main
    /// port.
    pub(crate) fn set_reply_port(&mut self, index: usize, port: Option<NonZeroU16>) {
        let now = self.local_now(index);
        if self.ports.0.len() <= index {
            self.ports.0.resize(index + 1, [None; 2]);
        }
        if let Some(ports) = self.ports.0.get_mut(index) {
            let [before, _] = *ports;
            *ports = [port, before];
        }
        if let Some(driver) = self.driver(index) {
            driver.set_reply_port(now, port);
            self.set_timer(index, now.monotonic.as_nanos());
        }
    }

    /// Whether a member's host reads a datagram that arrives at this port.
    pub(super) fn is_read(&mut self, member: usize, port: u16) -> bool {
        if port != PORT && !self.ports.are_open(member, port) {
            return false;
        }
        let now = self.now;
        self.intake.as_mut().is_none_or(|intake| intake.reads(member, port == PORT, now))
    }
}
