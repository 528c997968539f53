//! Members on a network with delay, reordering and loss, in virtual time.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::crypto::Salt;
use spinglass_core::table::ZonePath;
use spinglass_core::{
    Config, Datagram, Destinations, Driver, Event, Host, Identity, Incarnation, Instant, Node, Now,
    Prng, TopicId, Transmit,
};
use spinglass_sim::crypto::{Oracle, SimCrypto};

use crate::runtime::hub::{Hub, Router};

#[derive(Default)]
pub(super) struct Outside {
    hub: Hub,
    sent: Vec<(SocketAddr, Vec<u8>)>,
}

impl AsMut<Hub> for Outside {
    fn as_mut(&mut self) -> &mut Hub {
        &mut self.hub
    }
}

impl Host for Outside {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        let destinations = match &transmit.to {
            Destinations::Members(members) => members.as_slice(),
            Destinations::Own(to) | Destinations::Fresh(to) => std::slice::from_ref(to),
            Destinations::Multicast => &[],
        };
        for to in destinations {
            self.sent.extend(segments.chunks(transmit.segment_bytes).map(|it| (*to, it.to_vec())));
        }
        ControlFlow::Continue(())
    }

    fn deliver(&mut self, event: Event) {
        self.hub.gather(event);
    }

    fn matched(&mut self, topic: TopicId, text: &Arc<str>) {
        self.hub.meet(topic, text);
    }

    fn match_idle(&mut self, topic: TopicId) {
        self.hub.on_idle(topic);
    }

    fn segments_max(&self) -> usize {
        16
    }
}

struct Member {
    /// The random seed from which the member's identity is derived.
    name: u64,
    driver: Driver,
    outside: Outside,
    due: Option<Instant>,
}

/// A simulated network whose members are identified by port. A new member takes the lowest free
/// port, which models port reuse by short-lived processes.
pub(super) struct Network {
    members: Vec<Option<Member>>,
    /// The datagrams in flight, keyed by arrival time and serial number, with their source and
    /// destination.
    in_flight: BTreeMap<(Instant, u64), (usize, usize, Vec<u8>)>,
    serial: u64,
    loss_ppm: u32,
    /// A member that is cut off from all others.
    pub(super) isolated: Option<usize>,
    /// The next datagram that contains this text is lost. The simulated cryptography hides nothing.
    pub(super) doomed_text: Option<&'static str>,
    oracle: Oracle,
    rng: Prng,
    pub(super) time: Instant,
}

fn address(member: usize) -> SocketAddr {
    ([127, 0, 0, 1], u16::try_from(member + 1).unwrap()).into()
}

impl Network {
    pub(super) fn new(seed: u64, loss_ppm: u32) -> Self {
        let (members, in_flight, time) = Default::default();
        let (oracle, rng) = (Oracle::new(seed), Prng::new(seed));
        Self {
            members,
            in_flight,
            serial: 0,
            loss_ppm,
            isolated: None,
            doomed_text: None,
            oracle,
            rng,
            time,
        }
    }

    pub(super) fn now(&self) -> Now {
        let wall_ms = self.time.since(Instant::default()).as_millis() as u64;
        Now { monotonic: self.time, wall_ms }
    }

    /// Starts a member that joins through a random one of the first `agents` members. Returns its
    /// index.
    pub(super) fn join(&mut self, agents: usize) -> usize {
        let index = self.members.iter().position(Option::is_none).unwrap_or(self.members.len());
        self.members.resize_with(self.members.len().max(index + 1), || None);
        let name = self.rng.next_u64();
        let seed = self.rng.index(agents);
        self.start(index, name, 0, seed);
        index
    }

    /// Crashes a member, and starts it again with the same identity.
    pub(super) fn restart(&mut self, member: usize, seed: usize) {
        let name = self.members[member].as_ref().unwrap().name;
        self.start(member, name, self.now().wall_ms, seed);
    }

    fn start(&mut self, index: usize, name: u64, boot: u64, seed: usize) {
        let identity = Identity {
            incarnation: Incarnation(1000 + boot),
            salt: Salt(u128::from(name ^ boot).to_le_bytes()),
            address: address(index),
            region: ZonePath::root(),
            name: String::new(),
        };
        let crypto = Box::new(SimCrypto::new(&self.oracle, name, 0));
        let (config, seeds) = (Config::lan().check().unwrap(), vec![address(seed)]);
        let driver =
            Driver::new(Node::new(config, identity, crypto, name, seeds, self.now()).unwrap());
        self.members[index] = Some(Member { name, driver, outside: Outside::default(), due: None });
        self.turn(index, |_| ());
    }

    pub(super) fn leave(&mut self, member: usize) {
        self.turn(member, |router| router.driver.leave(router.now));
        self.members[member] = None;
    }

    pub(super) fn node(&self, member: usize) -> &Node {
        self.members[member].as_ref().unwrap().driver.node()
    }

    /// Runs one event-loop iteration of a member: applies `input`, delivers the events, and sends
    /// the datagrams.
    pub(super) fn turn<T>(
        &mut self,
        index: usize,
        input: impl FnOnce(&mut Router<'_, Outside>) -> T,
    ) -> T {
        let now = self.now();
        let Member { driver, outside, due, .. } = self.members[index].as_mut().unwrap();
        let mut router = Router { driver, host: outside, now };
        let result = input(&mut router);
        router.release_topics();
        *due = router.driver.drain(now, router.host);
        router.dispatch();
        outside.hub.take_met();
        for (to, bytes) in outside.sent.drain(..) {
            self.serial += 1;
            let arrival = self.time + Duration::from_micros(100 + self.rng.below(400));
            if !self.rng.chance_ppm(self.loss_ppm) {
                let datagram = (index, usize::from(to.port()).wrapping_sub(1), bytes);
                self.in_flight.insert((arrival, self.serial), datagram);
            }
        }
        result
    }

    pub(super) fn run(&mut self, time: Duration) {
        let end = self.time + time;
        loop {
            let timers = self.members.iter().enumerate();
            let timer =
                timers.filter_map(|(index, it)| Some((it.as_ref()?.due?, Some(index)))).min();
            let arrival = self.in_flight.keys().next().map(|(at, _)| (*at, None));
            let next = timer.into_iter().chain(arrival).min().filter(|(at, _)| *at <= end);
            let Some((at, timer)) = next else { break };
            self.time = self.time.max(at);
            match timer {
                Some(member) => self.expire(member),
                None => self.receive(),
            }
        }
        self.time = end;
    }

    fn expire(&mut self, member: usize) {
        let sweeps = self.rng.index(10) == 0;
        self.turn(member, |router| {
            router.driver.handle_timeout(router.now);
            router.release_patterns();
            if sweeps {
                router.host.hub.sweep();
            }
        });
    }

    fn receive(&mut self) {
        let (_, (from, to, mut bytes)) = self.in_flight.pop_first().unwrap();
        let is_cut = self.isolated.is_some_and(|it| it == from || it == to);
        let contains = |text: &mut &str| bytes.windows(text.len()).any(|it| it == text.as_bytes());
        let is_lost = is_cut || self.doomed_text.take_if(contains).is_some();
        if !is_lost && self.members.get(to).is_some_and(Option::is_some) {
            let batch = &mut [Datagram { from: address(from), bytes: &mut bytes }];
            self.turn(to, |router| {
                router.driver.emptied(router.now);
                router.driver.handle_datagrams(router.now, batch);
            });
        }
    }
}
