//! The simulator for the older protocols: virtual time, hosts that sleep and whose processors take
//! time, and the networks of `spinglass_sim`.
//!
//! It has only what they need. Spinglass's core runs in `spinglass_sim::World` instead, with the
//! same networks.
//!
//! A seed determines the whole run. Times are in nanoseconds since the start.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Prng;
use spinglass_sim::Topology;
use spinglass_sim::crypto::mix;
use spinglass_sim::queue::{Queue, nanos};

/// The length of the time slots for each of which a simulated host is randomly either paused or
/// running.
pub const SLEEP_SLOT: Duration = Duration::from_millis(100);
/// Buffer of a sleeping or busy host's socket: the usual `rmem_default` of Linux.
pub(crate) const SOCKET_BYTES_MAX: usize = 212_992;
/// Bytes of the headers of a UDP datagram, with IP and Ethernet.
pub const HEADER_BYTES: usize = 42;

/// The categories by which protocol messages are counted for the plots.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// An application's message, sent for the first time.
    Data,
    /// An application's message, sent again.
    Repair,
    /// A request for a repair.
    Request,
    /// Other protocol messages: acknowledgements, sessions, views.
    Control,
}

/// Number of messages by category.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// First transmissions of applications' messages.
    pub data: u64,
    /// The number of retransmissions of application messages.
    pub repairs: u64,
    /// The number of retransmission requests.
    pub requests: u64,
    /// The number of control messages, such as acknowledgements and view changes.
    pub control: u64,
    /// Bytes of all messages, including headers.
    pub bytes: u64,
}

impl Counts {
    /// Number of all messages.
    #[must_use]
    pub const fn messages(&self) -> u64 {
        self.data + self.repairs + self.requests + self.control
    }

    fn add(&mut self, kind: Kind, bytes: usize) {
        let count = match kind {
            Kind::Data => &mut self.data,
            Kind::Repair => &mut self.repairs,
            Kind::Request => &mut self.requests,
            Kind::Control => &mut self.control,
        };
        *count += 1;
        self.bytes += (bytes + HEADER_BYTES) as u64;
    }
}

/// A protocol: one member's state and its event handlers.
pub trait Protocol: Sized + Debug {
    /// The type of the messages that members of this protocol exchange.
    type Message: Clone + Debug;
    /// The value that identifies a timer. It is passed to `wake` when the timer fires.
    type Timer: Copy + Debug;

    /// Called once when the simulation starts, so that the member can set its first timers.
    fn start(&mut self, cx: &mut Cx<'_, Self>);

    /// Publishes a message of the application; returns `false` if there is no room now.
    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool;

    /// Called when `message` arrives from member `from`. Replies, timers and deliveries go through
    /// `cx`.
    fn hear(&mut self, from: usize, message: Self::Message, cx: &mut Cx<'_, Self>);

    /// Handles an expired timer. Timers can't be cancelled: the protocol must recognise outdated
    /// ones.
    fn wake(&mut self, timer: Self::Timer, cx: &mut Cx<'_, Self>);

    /// Classifies a message as data, repair, request or control for the traffic counters.
    fn kind(message: &Self::Message) -> Kind;
}

/// A member's access to time, random numbers and the network.
#[derive(Debug)]
pub struct Cx<'a, P: Protocol> {
    /// The simulated time, in nanoseconds since the start of the run.
    pub now: u64,
    /// This member's index in the simulated group.
    pub own: usize,
    /// The member's random number generator.
    pub rng: &'a mut Prng,
    out: &'a mut Vec<Out<P>>,
}

/// An action that a member asks the simulator to perform: send, multicast, set a timer or deliver.
#[derive(Debug)]
pub(crate) enum Out<P: Protocol> {
    Send {
        to: usize,
        bytes: usize,
        message: P::Message,
    },
    /// Sends a message to the members `among`, or to all.
    Multicast {
        among: Option<Arc<[usize]>>,
        bytes: usize,
        message: P::Message,
    },
    Timer {
        at: u64,
        timer: P::Timer,
    },
    Deliver {
        sender: usize,
        sequence: u64,
    },
}

impl<P: Protocol> Cx<'_, P> {
    /// Sends a message to one member.
    pub fn send(&mut self, to: usize, bytes: usize, message: P::Message) {
        self.out.push(Out::Send { to, bytes, message });
    }

    /// Sends a message to all others, by IP multicast.
    pub fn multicast(&mut self, bytes: usize, message: P::Message) {
        self.out.push(Out::Multicast { among: None, bytes, message });
    }

    /// Sends a message to the members in `among`, except this one, as a single IP multicast.
    pub(crate) fn multicast_among(
        &mut self,
        among: Arc<[usize]>,
        bytes: usize,
        message: P::Message,
    ) {
        self.out.push(Out::Multicast { among: Some(among), bytes, message });
    }

    /// Schedules `timer` to be passed to the protocol's `wake` once `after` has elapsed.
    pub(crate) fn set_timer(&mut self, after: Duration, timer: P::Timer) {
        self.out.push(Out::Timer { at: self.now + nanos(after), timer });
    }

    /// Delivers a message to the application.
    pub fn deliver(&mut self, sender: usize, sequence: u64) {
        self.out.push(Out::Deliver { sender, sequence });
    }

    /// Runs `act` in a context for a nested protocol, in which this member has the index `own`.
    /// Returns the actions that it requested.
    pub(crate) fn part<Q: Protocol>(
        &mut self,
        own: usize,
        act: impl FnOnce(&mut Cx<'_, Q>),
    ) -> Vec<Out<Q>> {
        let mut out = Vec::new();
        act(&mut Cx { now: self.now, own, rng: self.rng, out: &mut out });
        out
    }

    pub(crate) fn set_timer_at(&mut self, at: u64, timer: P::Timer) {
        self.out.push(Out::Timer { at, timer });
    }
}

/// The time that a simulated host takes to process a datagram.
#[derive(Debug, Clone, Copy, Default)]
pub struct Costs {
    /// Time to send or receive a datagram.
    pub datagram: Duration,
    /// A host's processing time per KiB of a datagram, in addition to the fixed time per datagram.
    pub kibibyte: Duration,
}

/// The network between members.
#[derive(Debug, Clone)]
pub enum Wires {
    /// A tree topology whose links each add delay and may lose datagrams.
    Tree(Arc<Topology>),
    /// All members at the same distance; datagrams are lost independently at each receiver.
    Flat {
        /// The minimum one-way delay of a datagram.
        least: Duration,
        /// The maximum one-way delay of a datagram.
        most: Duration,
        /// Share of datagrams lost, in parts per million.
        loss_ppm: u32,
    },
}

#[derive(Debug)]
struct Host<P> {
    protocol: P,
    rng: Prng,
    busy_until: u64,
    backlog_bytes: usize,
    sleep_ppm: u32,
    sent: Counts,
    received: Counts,
}

#[derive(Debug)]
enum Event<P: Protocol> {
    Arrives { to: usize, from: usize, bytes: usize, waited: bool, message: P::Message },
    Timer { member: usize, timer: P::Timer },
}

/// An observer of deliveries.
pub trait Audience {
    /// A message is delivered to a member's application.
    fn delivered(&mut self, at: u64, member: usize, sender: usize, sequence: u64);
}

/// Ignores all deliveries.
#[derive(Debug, Clone, Copy, Default)]
pub struct Nobody;

impl Audience for Nobody {
    fn delivered(&mut self, _at: u64, _member: usize, _sender: usize, _sequence: u64) {}
}

/// A deterministic discrete-event simulation of a group whose members run the baseline protocol
/// `P`.
#[derive(Debug)]
pub struct Stage<P: Protocol> {
    hosts: Vec<Host<P>>,
    wires: Wires,
    costs: Costs,
    queue: Queue<Event<P>>,
    now: u64,
    seed: u64,
    rng: Prng,
    out: Vec<Out<P>>,
    /// Datagrams dropped because a socket was full.
    overflowed: u64,
}

impl<P: Protocol> Stage<P> {
    /// Creates a simulation of `members` on the network `wires`, and starts each member at time 0.
    pub fn new(members: Vec<P>, wires: Wires, costs: Costs, seed: u64) -> Self {
        let rng = Prng::new(seed);
        let host = |(at, protocol)| Host {
            protocol,
            rng: rng.fork(&format!("member {at}")),
            busy_until: 0,
            backlog_bytes: 0,
            sleep_ppm: 0,
            sent: Counts::default(),
            received: Counts::default(),
        };
        let hosts: Vec<_> = members.into_iter().enumerate().map(host).collect();
        let (queue, out) = (Queue::default(), Vec::new());
        let rng = rng.fork("wires");
        let mut stage = Self { hosts, wires, costs, queue, now: 0, seed, rng, out, overflowed: 0 };
        for member in 0..stage.hosts.len() {
            stage.act(member, &mut Nobody, |protocol, cx| protocol.start(cx));
        }
        stage
    }

    /// The simulated time, in nanoseconds since the start of the run.
    #[must_use]
    pub const fn now(&self) -> u64 {
        self.now
    }

    /// The protocol state of the member with index `member`.
    #[must_use]
    pub fn member(&self, member: usize) -> &P {
        &self.hosts[member].protocol
    }

    /// Messages that a member has sent; a multicast counts once.
    #[must_use]
    pub fn sent(&self, member: usize) -> Counts {
        self.hosts[member].sent
    }

    /// Messages that a member has received.
    #[must_use]
    pub fn received(&self, member: usize) -> Counts {
        self.hosts[member].received
    }

    /// Number of datagrams dropped because a socket was full.
    #[must_use]
    #[cfg(test)]
    pub(crate) const fn overflowed(&self) -> u64 {
        self.overflowed
    }

    /// From now on, pauses `member` in a random fraction of the 100 ms time slots, given in parts
    /// per million.
    pub fn set_sleep(&mut self, member: usize, ppm: u32) {
        self.hosts[member].sleep_ppm = ppm;
    }

    /// Replaces the network model for all datagrams sent from now on.
    pub fn rewire(&mut self, wires: Wires) {
        self.wires = wires;
    }

    /// Publishes a message of a member's application. Returns `false` if the protocol has no room
    /// or the host is asleep or busy.
    pub fn publish(&mut self, member: usize, bytes: usize, audience: &mut impl Audience) -> bool {
        if self.wakes_at(member).is_some() {
            return false;
        }
        let mut taken = false;
        self.act(member, audience, |protocol, cx| taken = protocol.publish(bytes, cx));
        taken
    }

    /// Runs for a span of virtual time.
    pub fn run(&mut self, span: Duration, audience: &mut impl Audience) {
        let until = self.now + nanos(span);
        while let Some((at, event)) = self.queue.pop_before(until) {
            self.now = self.now.max(at);
            self.happen(event, audience);
        }
        self.now = until;
    }

    fn happen(&mut self, event: Event<P>, audience: &mut impl Audience) {
        let member = match event {
            Event::Arrives { to, .. } => to,
            Event::Timer { member, .. } => member,
        };
        if let Some(wakes) = self.wakes_at(member) {
            self.wait(wakes, event);
            return;
        }
        match event {
            Event::Timer { member, timer } => {
                self.act(member, audience, |protocol, cx| protocol.wake(timer, cx));
            }
            Event::Arrives { to, from, bytes, waited, message } => {
                let host = &mut self.hosts[to];
                host.backlog_bytes -= if waited { bytes + HEADER_BYTES } else { 0 };
                host.received.add(P::kind(&message), bytes);
                self.spend(to, bytes);
                self.act(to, audience, |protocol, cx| protocol.hear(from, message, cx));
            }
        }
    }

    /// Defers an event until its host is available; a full socket drops datagrams.
    fn wait(&mut self, wakes: u64, mut event: Event<P>) {
        if let Event::Arrives { to, bytes, waited, .. } = &mut event
            && !*waited
        {
            let host = &mut self.hosts[*to];
            let taken = *bytes + HEADER_BYTES;
            if host.backlog_bytes + taken > SOCKET_BYTES_MAX {
                self.overflowed += 1;
                return;
            }
            host.backlog_bytes += taken;
            *waited = true;
        }
        self.queue.push(wakes, event);
    }

    /// The time at which a sleeping or busy member is available again; `None` if it is now.
    fn wakes_at(&self, member: usize) -> Option<u64> {
        let host = &self.hosts[member];
        let slot = nanos(SLEEP_SLOT);
        let sleeps = |at: u64| {
            let drawn = mix(self.seed ^ (at / slot), &(member as u64).to_le_bytes()) % 1_000_000;
            drawn < u64::from(host.sleep_ppm)
        };
        let wakes = if host.sleep_ppm > 0 && sleeps(self.now) {
            (self.now / slot + 1) * slot
        } else {
            self.now
        };
        let wakes = wakes.max(host.busy_until);
        (wakes > self.now).then_some(wakes)
    }

    /// Adds the processing time of a datagram to a member's host.
    fn spend(&mut self, member: usize, bytes: usize) {
        let share = bytes as f64 / 1024.0;
        let cost = nanos(self.costs.datagram) + (nanos(self.costs.kibibyte) as f64 * share) as u64;
        let host = &mut self.hosts[member];
        host.busy_until = host.busy_until.max(self.now) + cost;
    }

    /// Lets a member handle an event, and carries out its actions.
    fn act(
        &mut self,
        member: usize,
        audience: &mut impl Audience,
        what: impl FnOnce(&mut P, &mut Cx<'_, P>),
    ) {
        let mut out = std::mem::take(&mut self.out);
        let host = &mut self.hosts[member];
        let rng = &mut host.rng;
        what(&mut host.protocol, &mut Cx { now: self.now, own: member, rng, out: &mut out });
        for said in out.drain(..) {
            match said {
                Out::Deliver { sender, sequence } => {
                    audience.delivered(self.now, member, sender, sequence);
                }
                Out::Timer { at, timer } => self.queue.push(at, Event::Timer { member, timer }),
                Out::Send { to, bytes, message } => self.send(member, to, bytes, message),
                Out::Multicast { among, bytes, message } => {
                    self.multicast(member, among.as_deref(), bytes, &message);
                }
            }
        }
        self.out = out;
    }

    fn send(&mut self, from: usize, to: usize, bytes: usize, message: P::Message) {
        self.hosts[from].sent.add(P::kind(&message), bytes);
        self.spend(from, bytes);
        if let Some(delay) = self.delay(from, to) {
            let at = self.hosts[from].busy_until.max(self.now) + nanos(delay);
            let event = Event::Arrives { to, from, bytes, waited: false, message };
            self.queue.push(at, event);
        }
    }

    fn delay(&mut self, from: usize, to: usize) -> Option<Duration> {
        match &self.wires {
            Wires::Tree(topology) => topology.send(from, to, &mut self.rng),
            Wires::Flat { least, most, loss_ppm } => {
                let lost = *loss_ppm > 0 && self.rng.chance_ppm(*loss_ppm);
                let spread = self.rng.below(nanos(most.saturating_sub(*least)) + 1);
                (!lost).then(|| *least + Duration::from_nanos(spread))
            }
        }
    }

    fn multicast(
        &mut self,
        from: usize,
        among: Option<&[usize]>,
        bytes: usize,
        message: &P::Message,
    ) {
        self.hosts[from].sent.add(P::kind(message), bytes);
        self.spend(from, bytes);
        let leaves = self.hosts[from].busy_until.max(self.now);
        let mut reached = Vec::new();
        if let Wires::Tree(topology) = &self.wires {
            topology.multicast(from, &mut self.rng, |to, delay| reached.push((to, delay)));
            reached.retain(|(to, _)| among.is_none_or(|among| among.contains(to)));
        } else if let Some(among) = among {
            let others = among.iter().filter(|to| **to != from);
            reached.extend(others.filter_map(|to| Some((*to, self.delay(from, *to)?))));
        } else {
            let others = (0..self.hosts.len()).filter(|to| *to != from);
            reached.extend(others.filter_map(|to| Some((to, self.delay(from, to)?))));
        }
        for (to, delay) in reached {
            let message = message.clone();
            let event = Event::Arrives { to, from, bytes, waited: false, message };
            self.queue.push(leaves + nanos(delay), event);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A stub protocol that multicasts a constant, and delivers every message and timer that it
    /// gets.
    #[derive(Debug, Default)]
    struct Parrot;

    impl Protocol for Parrot {
        type Message = u64;
        type Timer = u64;

        fn start(&mut self, cx: &mut Cx<'_, Self>) {
            cx.set_timer(Duration::from_secs(1), 7);
        }

        fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
            cx.multicast(bytes, 1);
            true
        }

        fn hear(&mut self, from: usize, message: u64, cx: &mut Cx<'_, Self>) {
            cx.deliver(from, message);
        }

        fn wake(&mut self, timer: u64, cx: &mut Cx<'_, Self>) {
            cx.deliver(cx.own, timer);
        }

        fn kind(_: &u64) -> Kind {
            Kind::Data
        }
    }

    #[derive(Default)]
    struct Received(Vec<(u64, usize, usize, u64)>);

    impl Audience for Received {
        fn delivered(&mut self, at: u64, member: usize, sender: usize, sequence: u64) {
            self.0.push((at, member, sender, sequence));
        }
    }

    const FLAT: Wires = Wires::Flat {
        least: Duration::from_micros(50),
        most: Duration::from_micros(50),
        loss_ppm: 0,
    };

    fn stage(costs: Costs) -> Stage<Parrot> {
        Stage::new((0..3).map(|_| Parrot).collect(), FLAT, costs, 1)
    }

    #[test]
    fn a_simulated_processor_handles_inputs_one_at_a_time() {
        let costs = Costs { datagram: Duration::from_micros(100), ..Costs::default() };
        let (mut stage, mut received) = (stage(costs), Received::default());
        assert!(stage.publish(0, 100, &mut received));
        assert!(!stage.publish(0, 100, &mut received), "its processor is at work");
        assert!(stage.publish(1, 100, &mut received));
        stage.run(Duration::from_millis(1), &mut received);
        let at: Vec<u64> = received.0.iter().filter(|it| it.1 == 2).map(|it| it.0).collect();
        assert_eq!(at, [150_000, 250_000]);
        assert_eq!((stage.sent(0).data, stage.received(2).data), (1, 2));
    }

    #[test]
    fn a_sleeping_member_gets_buffered_datagrams_and_due_timers_on_waking() {
        let (mut stage, mut received) = (stage(Costs::default()), Received::default());
        stage.set_sleep(2, 1_000_000);
        for _ in 0..100 {
            stage.publish(0, 7_000, &mut received);
        }
        stage.run(Duration::from_secs(2), &mut received);
        assert!(received.0.iter().all(|it| it.1 != 2));
        stage.set_sleep(2, 0);
        stage.run(Duration::from_secs(1), &mut received);
        let late = received.0.iter().filter(|it| it.1 == 2 && it.3 == 1).count();
        assert_eq!(late, SOCKET_BYTES_MAX / (7_000 + HEADER_BYTES));
        assert_eq!(stage.overflowed(), 100 - late as u64);
        assert!(received.0.iter().any(|it| it.1 == 2 && it.3 == 7), "its timer ran out meanwhile");
    }

    #[test]
    fn a_simulated_member_is_paused_for_the_configured_fraction_of_time() {
        let mut stage = stage(Costs::default());
        stage.set_sleep(0, 300_000);
        let mut asleep = 0;
        for _ in 0..2_000 {
            asleep += usize::from(stage.wakes_at(0).is_some());
            stage.run(SLEEP_SLOT, &mut Nobody);
        }
        assert!((500..700).contains(&asleep), "{asleep} of 2000");
    }
}
