//! Sites with a fast local network each, and one link with a queue to all others.

use std::cell::RefCell;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::net;

use crate::dice::{self, Dice, chance};
use crate::gateway::Gateways;
use crate::plan::Plan;

pub(crate) const LOCAL_DELAY: Duration = Duration::from_micros(50);
/// Datagrams reach their sockets at multiples of this time, as with coalesced interrupts.
const ARRIVAL_NANOS: u64 = 100_000;
/// The combined size of the IPv4 and UDP headers of a datagram, in bytes.
pub(crate) const HEADER_BYTES: usize = 28;
/// Competing traffic is on for this time, and then off for as long.
const COMPETITION_SECONDS: u64 = 4;
/// The time over which the load that is offered to a link is averaged.
const WINDOW_SECONDS: usize = 10;

pub(crate) fn ip_of(machine: usize) -> IpAddr {
    [10, 0, 0, machine as u8 + 1].into()
}

pub(crate) fn machine_of(address: SocketAddr) -> usize {
    match address.ip() {
        IpAddr::V4(ip) => usize::from(ip.octets()[3]) - 1,
        IpAddr::V6(_) => panic!("{address} is no machine's address"),
    }
}

/// One direction of a site's link: a router that drops what does not fit its queue.
#[derive(Default)]
struct Direction {
    rate: f64,
    queue: Duration,
    competition: f64,
    /// The time at which the link finishes transmitting its queued packets.
    busy_until: Duration,
    /// The bytes that the fleet tried to send over this link in each second of the simulation.
    offered: Vec<u32>,
}

impl Direction {
    /// Queues a packet on this link. Returns its queueing and transmission time, or `None` if the
    /// queue is full and drops it.
    fn pass(&mut self, now: Duration, bytes: usize) -> Option<Duration> {
        let second = now.as_secs() as usize;
        self.offered.resize(self.offered.len().max(second + 1), 0);
        self.offered[second] += bytes as u32;
        let is_shared = now.as_secs() / COMPETITION_SECONDS % 2 == 1;
        let share = if is_shared { self.competition } else { 0.0 };
        let (others, own) = (self.queue.mul_f64(share), self.busy_until.saturating_sub(now));
        if others + own > self.queue {
            return None;
        }
        let transmission = Duration::from_secs_f64(bytes as f64 / (self.rate * (1.0 - share)));
        self.busy_until = now + own + transmission;
        Some(others + own + transmission)
    }

    /// The highest load that was offered in any window, as a multiple of the rate.
    fn peak(&self) -> f64 {
        let sums = self.offered.windows(WINDOW_SECONDS).map(|window| window.iter().sum::<u32>());
        f64::from(sums.max().unwrap_or(0)) / WINDOW_SECONDS as f64 / self.rate
    }
}

struct State {
    plan: Plan,
    /// Each site's uplink and downlink, in this order.
    links: Vec<[Direction; 2]>,
    /// The latest arrival time for each pair of source and destination site. Keeps jitter from
    /// reordering datagrams.
    last_arrival: [[Duration; 3]; 3],
    /// The side of a partition that each machine is on.
    sides: Vec<bool>,
    gateways: Gateways,
    /// The time of the last datagram that was carried.
    now: Duration,
    sent_bytes: u64,
}

/// A shared handle to the simulated network of sites, through which tests create partitions and
/// read traffic statistics.
#[derive(Clone)]
pub(crate) struct Network {
    state: Rc<RefCell<State>>,
    dice: Rc<RefCell<Dice>>,
}

impl Network {
    pub(crate) fn new(plan: &Plan) -> Self {
        let state = State {
            plan: plan.clone(),
            links: plan.links.iter().map(|_| Default::default()).collect(),
            last_arrival: Default::default(),
            sides: vec![false; plan.machines],
            gateways: Gateways::new(plan.gateway),
            now: Duration::ZERO,
            sent_bytes: 0,
        };
        let network =
            Self { state: Rc::new(state.into()), dice: Rc::new(Dice::named("network").into()) };
        network.set_conditions(plan);
        network
    }

    /// Gives the network the links, delays and loss of a plan.
    pub(crate) fn set_conditions(&self, plan: &Plan) {
        let state = &mut *self.state.borrow_mut();
        state.plan = plan.clone();
        for (directions, link) in state.links.iter_mut().zip(&plan.links) {
            for (direction, rate) in directions.iter_mut().zip([link.up, link.down]) {
                (direction.rate, direction.queue) = (rate, link.queue);
                direction.competition = link.competition;
            }
        }
    }

    /// Cuts the chosen machines off from the others. If none is chosen, the partition heals.
    pub(crate) fn partition(&self, is_chosen: impl FnMut(usize) -> bool) {
        let sides = &mut self.state.borrow_mut().sides;
        *sides = (0..sides.len()).map(is_chosen).collect();
    }

    pub(crate) fn is_partitioned(&self) -> bool {
        self.state.borrow().sides.contains(&true)
    }

    pub(crate) fn restart_gateways(&self) {
        self.state.borrow_mut().gateways.restart();
    }

    pub(crate) fn sent_bytes(&self) -> u64 {
        self.state.borrow().sent_bytes
    }

    /// Returns the highest load offered to any link over `WINDOW_SECONDS`, as a multiple of the
    /// link's capacity.
    pub(crate) fn peak_load(&self) -> f64 {
        self.state.borrow().links.iter().flatten().map(Direction::peak).fold(0.0, f64::max)
    }
}

impl State {
    fn arrival(&mut self, now: Duration, from: usize, to: usize, bytes: usize) -> Option<Duration> {
        let Plan { round_trip, jitter, loss, local_loss, reordering, mtu, .. } = self.plan;
        if self.sides[from] != self.sides[to] || bytes > mtu {
            return None;
        }
        let (from, to) = (self.plan.site_of(from), self.plan.site_of(to));
        let mut at = now + LOCAL_DELAY;
        if from != to {
            at += self.links[from][0].pass(now, bytes)? + self.links[to][1].pass(now, bytes)?;
            at += round_trip / 2 + jitter.mul_f64(dice::unit());
            at = at.max(self.last_arrival[from][to]);
            self.last_arrival[from][to] = at;
        }
        if chance(reordering) {
            at += ((at - now) / 4).max(Duration::from_millis(1)).mul_f64(dice::unit());
        }
        (!chance(if from == to { local_loss } else { loss })).then_some(at)
    }
}

impl net::Network for Network {
    fn translate(&mut self, path: (SocketAddr, SocketAddr)) -> Option<(SocketAddr, SocketAddr)> {
        let State { plan, gateways, now, .. } = &mut *self.state.borrow_mut();
        gateways.pass(*now, path, |address| plan.site_of(machine_of(address)))
    }

    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let state = &mut *self.state.borrow_mut();
        let (from, to) = (machine_of(state.gateways.inner(from)), machine_of(to));
        state.now = now;
        let coalesced = |at: Duration| {
            Duration::from_nanos((at.as_nanos() as u64).next_multiple_of(ARRIVAL_NANOS))
        };
        state.sent_bytes += bytes as u64;
        if from == to {
            return arrivals.push(coalesced(now + LOCAL_DELAY));
        }
        self.dice.borrow_mut().enter(|| {
            let Some(at) = state.arrival(now, from, to, bytes + HEADER_BYTES) else { return };
            arrivals.push(coalesced(at));
            if chance(state.plan.duplication) {
                arrivals.push(coalesced(at + Duration::from_millis(2).mul_f64(dice::unit())));
            }
        });
    }
}
