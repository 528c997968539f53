//! Makes the group of a run: its members, their processors, links and troubles.

use std::ops::Range;
use std::time::Duration;

use spinglass_core::{Config, Dissemination};

use super::{Claim, Conditions, FLOOR, Parameters};
use crate::badboy::Way;
use crate::network::{Burst, Network, Pipe, Thin};
use crate::setup::Setup;
use crate::world::{Machine, World};

/// The length of a burst of loss.
const BURST: Duration = Duration::from_millis(50);
/// Bytes that all members together may buffer.
const BUFFERS: usize = 4 << 30;
/// The round-trip time, in milliseconds, from which members use the WAN configuration instead of
/// the LAN one.
const WIDE_MS: f64 = 20.0;

/// How the senders' rate is set: fixed, or found by flow control.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// A fixed send rate, in bytes per second for all senders together.
    Fixed(u64),
    /// The rate that the senders' flow control finds.
    Found,
}

/// The configuration of one flow control run: the group, how its send rate is set, and the offered
/// load.
#[derive(Debug, Clone, Copy)]
pub(super) struct Group<'a> {
    pub(super) parameters: &'a Parameters,
    pub(super) pace: Pace,
    /// The offered load of all senders together, in message bytes per second. If infinite, senders
    /// publish as fast as their queues accept.
    pub(super) offer: f64,
}

impl Group<'_> {
    /// Creates the simulated group. Also returns, for each simulated machine, one of its members
    /// and its CPU speed.
    pub(super) fn make(&self) -> (World, Vec<(usize, f64)>) {
        let parameters = self.parameters;
        let Parameters { members, network, .. } = *parameters;
        let mut setup = Setup::new(members, self.config(), parameters.seed);
        setup.config.fixed_pace = self.pace != Pace::Found;
        let mut world = World::new(setup, conditions(parameters));
        world.set_socket_bytes(parameters.socket_bytes);
        let troubled = Troubled::of(parameters);
        let machines = parameters.furnish(&mut world, &troubled);
        for member in troubled.asleep.clone() {
            world.set_sleep(member, (parameters.trouble.probability * 1e6) as u32);
        }
        for member in troubled.hostile.clone() {
            world.corrupt(member, [parameters.trouble.claim.way()]);
        }
        if network.link_rate > 0 {
            let pipe = || Some(Pipe::new(network.link_rate, (network.link_rate / 10).max(FLOOR)));
            let thin = |member| (member, Thin { from: pipe(), to: pipe() });
            world.network.thin = (0..members).map(thin).collect();
        }
        (world, machines)
    }

    fn config(&self) -> Config {
        let Parameters { members, senders, multicast, network, .. } = *self.parameters;
        let mut config = if network.trip_ms < WIDE_MS { Config::lan() } else { Config::wan() };
        if multicast {
            config.multicast.dissemination = Dissemination::Multicast;
        }
        // Bounds the simulator's memory.
        config.multicast.buffer_bytes_max = (BUFFERS / members).clamp(4 << 20, 32 << 20);
        if let Pace::Fixed(rate) = self.pace {
            let rate = (rate / senders as u64).max(1);
            config.multicast.send_rate = rate;
            // As deep as the buckets and queues of a found pace, so that only the rate differs.
            config.multicast.send_burst_bytes = (rate as usize / 50).clamp(32 << 10, 1 << 20);
            config.multicast.send_queue_bytes = (rate as usize / 4).max(64 << 10);
        }
        config
    }
}

fn conditions(parameters: &Parameters) -> Network {
    let mut network = Network::default();
    let ppm = |share: f64| (share * 1e6) as u32;
    let Conditions { loss, bursts, trip_ms, .. } = parameters.network;
    if bursts {
        let loss_ppm = ppm((loss * 10.0).min(1.0));
        network.burst = Some(Burst { slot: BURST, bad_ppm: 100_000, loss_ppm });
    } else {
        network.loss_ppm = ppm(loss);
    }
    if trip_ms > 0.0 {
        let one_way = Duration::from_secs_f64(trip_ms / 2e3);
        (network.delay_min, network.delay_max) = (one_way.mul_f64(0.9), one_way.mul_f64(1.1));
    }
    network
}

/// The index ranges of the members with each kind of injected fault. They are the group's last
/// members.
pub(super) struct Troubled {
    pub(super) cut_off: Range<usize>,
    hostile: Range<usize>,
    slow: Range<usize>,
    asleep: Range<usize>,
}

impl Troubled {
    pub(super) fn of(parameters: &Parameters) -> Self {
        let Parameters { members, senders, ref trouble, .. } = *parameters;
        let mut until = members;
        let mut last = |share: f64| {
            let count = (members as f64 * share) as usize;
            let from = until.saturating_sub(count).max(senders).min(until);
            from..std::mem::replace(&mut until, from)
        };
        let asleep = last(trouble.asleep);
        let slow = last(trouble.slow);
        let hostile = last(trouble.hostile);
        Self { asleep, slow, hostile, cut_off: last(trouble.cut_off) }
    }

    /// Returns the index of the first member with an injected fault. All members before it are
    /// healthy.
    pub(super) fn first(&self) -> usize {
        self.cut_off.start
    }
}

impl Claim {
    const fn way(self) -> Way {
        match self {
            Self::Strained => Way::Groan,
            Self::Calm => Way::Grin,
            Self::Nothing => Way::Mute,
        }
    }
}

impl Parameters {
    /// Assigns the members to simulated machines. Returns, for each machine, one of its members and
    /// its CPU speed.
    fn furnish(&self, world: &mut World, troubled: &Troubled) -> Vec<(usize, f64)> {
        let Self { members, cores, speed, ref trouble, .. } = *self;
        let machine = |cores, speed| Machine { speed, ..Machine::new(cores) };
        let is_slow = |member: &usize| troubled.slow.contains(member);
        let mut machines = Vec::new();
        // The speed that a member has while all are busy.
        let mut part = speed;
        if cores > 0 {
            world.share_machine((0..members).filter(|it| !is_slow(it)), machine(cores, speed));
            machines.push((0, speed));
            part = speed * f64::from(cores) / members as f64;
        }
        for member in (0..members).filter(|member| cores == 0 || is_slow(member)) {
            let speed = if is_slow(&member) { part * trouble.slow_speed } else { part };
            world.share_machine([member], machine(1, speed));
            machines.push((member, speed));
        }
        machines
    }
}
