//! The world: members, the network between them, and virtual time, all from one seed.
//!
//! All events are entries of one queue: a datagram arrives, or a member's timer is due. Members run
//! the same core and the same driver as on sockets. The world adds the behaviour of hosts: they
//! sleep in slots of 100 ms, are slow, crash, and restart in a new incarnation.
//!
//! A run is a function of its seed: `World::trace` is a hash of all events handled.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::crypto::{Crypto, Salt};
use spinglass_core::query::{Answer, AskError, Question, QuestionId};
use spinglass_core::{
    Checked, Datagram, Draft, Driver, Event, Identity, Incarnation, Instant, Keep, Node, Now,
    Pattern, PatternError, Prng, PublishError, Rating, Sighting, Start, Stats, TopicId, Transmit,
};
use spinglass_crypto::{GroupKeys, RealCrypto, SigningKey};

use crate::badboy::Badboy;
use crate::crypto::{Oracle, SimCrypto, mix};
use crate::host::{Outside, add, address};
use crate::network::{Captured, Network};
use crate::pool::{SharedRecords, SharedRows};
use crate::queue::Queue;
use crate::setup::Setup;

mod certificates;
mod faults;
mod firewalls;
mod insiders;
mod intake;
mod machine;
mod table;
mod transport;

pub use intake::Intake;
use intake::Ports;
use machine::Machines;
pub use machine::{Costs, Machine};

/// The length of the time slots for which a simulated member is paused at random [seed paper,
/// section 2].
pub const SLEEP_SLOT: Duration = Duration::from_millis(100);
/// The default size of a simulated member's socket receive buffer, in bytes.
const SOCKET_BYTES: usize = 4 << 20;
const SLOT_NANOS: u64 = 100_000_000;
const SECOND_NANOS: u64 = 1_000_000_000;

/// A member's readable name.
pub(crate) fn name(index: usize) -> String {
    format!("n{index:07}")
}

/// Callbacks through which a test observes the events that simulated members deliver and the
/// datagrams that they send.
pub trait Observer {
    /// Called for each event that a member delivers to its application, such as a message or a gap.
    fn event(&mut self, at: Instant, member: usize, incarnation: u64, event: &Event);

    /// Called after a member has processed an input, and before its outputs are sent.
    fn handled(&mut self, _at: Now, _member: usize, _incarnation: u64, _node: &Node) {}

    /// Called when a member sees a message that was sampled for tracing.
    fn sighted(&mut self, _member: usize, _sighting: &Sighting) {}

    /// Called when a member sends a batch of encrypted datagrams.
    fn sent(
        &mut self,
        _at: Instant,
        _member: usize,
        _node: &Node,
        _transmit: &Transmit,
        _segments: &[u8],
    ) {
    }
}

/// An `Observer` that ignores all events and datagrams.
#[derive(Debug, Clone, Copy, Default)]
pub struct Blind;

impl Observer for Blind {
    fn event(&mut self, _at: Instant, _member: usize, _incarnation: u64, _event: &Event) {}
}

/// A simulated member's protocol driver, with the timer, clock and injected faults of its host.
#[derive(Debug)]
struct Member {
    driver: Option<Driver>,
    /// The virtual time, in nanoseconds, at which the member's next timer is due.
    timer: u64,
    starts: u64,
    /// The fraction of 100 ms slots during which the member is paused, in parts per million.
    sleep_ppm: u32,
    /// The simulated time, in nanoseconds, that the member takes to process one input, such as a
    /// datagram.
    service: u64,
    busy_until: u64,
    /// The virtual time, in nanoseconds, until which the member's sockets neither send nor receive.
    blocked_until: u64,
    backlog_bytes: usize,
    /// Milliseconds by which the member's wall clock is ahead of the true time.
    clock_ms: i64,
    /// The summed statistics of the member's earlier incarnations, if it had any.
    past: Option<Box<Stats>>,
}

#[derive(Debug)]
enum Entry {
    Arrives {
        to: u32,
        from: Source,
        port: u16,
        held: bool,
        bytes: Arc<[u8]>,
    },
    /// A datagram reaches the queue of its receiver's bandwidth-limited link.
    Comes {
        to: u32,
        from: Source,
        port: u16,
        bytes: Arc<[u8]>,
    },
    Timer {
        member: u32,
    },
    /// A machine's processor has finished its work.
    Core {
        core: usize,
    },
}

/// A datagram's sender, and the source port that the receiver sees.
#[derive(Debug, Clone, Copy)]
struct Source {
    member: u32,
    port: u16,
}

/// A deterministic simulation of a group: its members, the network between them, and virtual time.
#[derive(Debug)]
pub struct World {
    setup: Setup,
    config: Checked,
    /// The simulated network's properties, such as loss and partitions. They may be changed between
    /// calls of `run`.
    pub network: Network,
    members: Vec<Member>,
    queue: Queue<Entry>,
    now: u64,
    rng: Prng,
    oracle: Oracle,
    rows: SharedRows,
    records: SharedRecords,
    captured: Captured,
    trace: u64,
    handled: u64,
    outside: Outside,
    scratch: Vec<u8>,
    /// Bytes that a socket holds while its member sleeps or is busy. As in a kernel, further
    /// datagrams are lost.
    socket_bytes: usize,
    /// The number of datagrams dropped because a socket buffer or the queue of a bandwidth-limited
    /// link was full.
    overflowed: u64,
    /// The simulated machines, whose CPU cores are shared by the members on them.
    machines: Machines,
    /// Query results that `take_answer` has not collected yet, by member and query id.
    answers: BTreeMap<(usize, QuestionId), Answer>,
    /// The optional limit on datagrams that each simulated host reads per port and round, which
    /// models a flood attack.
    intake: Option<Box<Intake>>,
    /// The separate ports on which members receive replies, if they do not use their main port for
    /// that.
    ports: Ports,
    /// The attackers that rewrite hostile members' outgoing traffic, by member index.
    badboys: BTreeMap<usize, Badboy>,
}

impl World {
    /// Creates a simulated group at virtual time 0, with no member paused.
    ///
    /// # Panics
    /// If the settings are invalid, which is a bug of the scenario.
    #[must_use]
    pub fn new(setup: Setup, network: Network) -> Self {
        let config = setup.config.clone().check().expect("the settings are valid");
        let rng = Prng::new(setup.seed);
        let oracle = Oracle::new(mix(setup.seed, b"oracle"));
        let member = || Member {
            driver: None,
            timer: u64::MAX,
            starts: 0,
            sleep_ppm: 0,
            service: 0,
            busy_until: 0,
            blocked_until: 0,
            backlog_bytes: 0,
            clock_ms: 0,
            past: None,
        };
        let members = (0..setup.members).map(|_| member()).collect();
        let mut world = Self {
            config,
            network,
            members,
            queue: Queue::default(),
            now: 0,
            rng: rng.fork("world"),
            oracle,
            rows: SharedRows::default(),
            records: SharedRecords::default(),
            captured: Captured::default(),
            trace: setup.seed,
            handled: 0,
            outside: Outside::default(),
            scratch: Vec::new(),
            socket_bytes: SOCKET_BYTES,
            overflowed: 0,
            machines: Machines::default(),
            answers: BTreeMap::new(),
            intake: None,
            ports: Ports::default(),
            badboys: BTreeMap::new(),
            setup,
        };
        for index in 0..world.setup.members {
            world.begin_incarnation(index, None);
        }
        if world.setup.acquainted {
            world.settle(&[]);
        }
        world
    }

    fn crypto(&self, index: usize) -> Box<dyn Crypto> {
        if self.setup.real_crypto {
            let mut seed = [0; 32];
            for (word, chunk) in (0_u64..).zip(seed.as_chunks_mut::<8>().0) {
                *chunk = mix(self.setup.seed ^ word, &index.to_le_bytes()).to_le_bytes();
            }
            return Box::new(RealCrypto::new(
                SigningKey::from_seed(seed),
                GroupKeys::from_key([7; 32]),
            ));
        }
        let tamper = if Self::is_tamperer(index) { self.setup.tamper_ppm } else { 0 };
        let crypto = SimCrypto::new(&self.oracle, index as u64 + 1, tamper);
        Box::new(self.trusting(index, crypto))
    }

    /// Starts a member's next incarnation, with the given `number`. By default the incarnation is
    /// later than all earlier ones.
    fn begin_incarnation(&mut self, index: usize, number: Option<u64>) {
        let (config, crypto) = (self.config_of(index), self.crypto(index));
        let now = self.local_now(index);
        let Some(member) = self.members.get_mut(index) else { return };
        member.starts += 1;
        // As on real hosts: greater than all before, and by at least the time that has passed,
        // since a core may have begun incarnations of its own.
        let incarnation = 1_000 + member.starts + self.now / SECOND_NANOS;
        let incarnation = number.unwrap_or(incarnation);
        let salt = mix(self.setup.seed ^ member.starts, &index.to_le_bytes());
        let region = self.setup.region(index);
        let identity = Identity {
            incarnation: Incarnation(incarnation),
            salt: Salt(u128::from(salt).to_le_bytes()),
            address: address(index),
            region,
            name: if self.setup.papers.is_some() { String::new() } else { name(index) },
        };
        let seed = mix(self.setup.seed, &(index as u64 ^ member.starts << 32).to_le_bytes());
        let seeds = self.setup.seed_of(index).map(address).into_iter().collect();
        let node = Node::new(config, identity, crypto, seed, seeds, now);
        let mut node = node.expect("the settings are valid");
        node.share_rows(Box::new(self.rows.clone()));
        node.share_records(Box::new(self.records.clone()));
        node.follow_messages(self.setup.followed_one_in);
        member.driver = Some(Driver::new(node));
        (member.timer, member.busy_until) = (u64::MAX, 0);
        self.drain(index, &mut Blind);
    }

    // --- for scenarios

    /// Returns the simulation's current virtual time, without any member's clock offset.
    #[must_use]
    pub const fn now(&self) -> Now {
        Now { monotonic: Instant::from_nanos(self.now), wall_ms: self.now / 1_000_000 }
    }

    /// The virtual time by a member's own wall clock.
    #[must_use]
    pub fn local_now(&self, index: usize) -> Now {
        let Now { monotonic, wall_ms } = self.now();
        let ahead = self.members.get(index).map_or(0, |member| member.clock_ms);
        Now { monotonic, wall_ms: wall_ms.saturating_add_signed(ahead) }
    }

    /// The group's settings.
    #[must_use]
    pub const fn setup(&self) -> &Setup {
        &self.setup
    }

    /// Number of members, including crashed ones.
    #[must_use]
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Whether there are no members.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// A hash of all events handled so far.
    #[must_use]
    pub(crate) const fn trace(&self) -> u64 {
        self.trace
    }

    /// Returns the total number of inputs that the members' protocol state machines have processed.
    #[must_use]
    pub(crate) const fn handled(&self) -> u64 {
        self.handled
    }

    /// Shared state of the simulated cryptography.
    #[must_use]
    pub(crate) const fn oracle(&self) -> &Oracle {
        &self.oracle
    }

    /// Returns the protocol state machine of member `index`, or `None` if the member has crashed.
    #[must_use]
    pub fn node(&self, index: usize) -> Option<&Node> {
        self.members.get(index)?.driver.as_ref().map(Driver::node)
    }

    /// The number of a member's current incarnation, from 1.
    #[must_use]
    pub(crate) fn incarnation(&self, index: usize) -> u64 {
        self.members.get(index).map_or(0, |member| member.starts)
    }

    /// The topic's ID on the wire.
    pub fn topic(&mut self, name: &str) -> TopicId {
        let hash = self.crypto(0).hash(spinglass_core::crypto::Domain::Topic, name.as_bytes());
        TopicId::from_hash(hash)
    }

    /// Sets the fraction of a topic's messages that member `index` asks to receive.
    pub fn rate(&mut self, index: usize, topic: TopicId, share: Rating) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.rate(now, topic, share);
        }
    }

    /// Registers a topic name at member `index`, as an application does by using the topic, and
    /// returns the topic's id.
    pub fn name_topic(&mut self, index: usize, text: &str) -> TopicId {
        if let Some(driver) = self.driver(index) {
            driver.topic(text);
        }
        self.topic(text)
    }

    /// Subscribes member `index` to the fraction `share` of the messages of all topics that match
    /// `pattern`.
    ///
    /// # Errors
    /// If there are too many patterns.
    pub fn subscribe_pattern(
        &mut self,
        index: usize,
        pattern: &Pattern,
        start: Start,
        share: Rating,
    ) -> Result<(), PatternError> {
        let now = self.local_now(index);
        self.driver(index).map_or(Ok(()), |it| it.subscribe_pattern(now, pattern, start, share))
    }

    /// Sets which of its own messages on `topic` member `index` retains for later subscribers.
    pub fn keep(&mut self, index: usize, topic: TopicId, keep: Keep) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.keep(now, topic, keep);
        }
    }

    /// Subscribes member `index` to `topic`, beginning at `start`. A denial by the access rules is
    /// ignored.
    pub fn subscribe(&mut self, index: usize, topic: TopicId, start: Start) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            // Scenarios ignore denials by the rules.
            let _ = driver.subscribe(now, topic, start);
        }
    }

    /// Publishes a message on `topic` from member `index`.
    ///
    /// # Errors
    /// As the core's; [`PublishError::Left`] for a crashed member.
    pub fn publish(
        &mut self,
        index: usize,
        topic: TopicId,
        draft: impl Into<Draft>,
        observer: &mut impl Observer,
    ) -> Result<(), PublishError> {
        let now = self.local_now(index);
        self.handled += 1;
        let driver = self.driver(index).ok_or(PublishError::Left)?;
        let published = driver.publish(now, topic, draft.into());
        if !self.is_asleep(index) && !self.machines.have(index) {
            self.drain(index, observer);
        } else if published.is_ok() {
            self.set_timer(index, self.now);
        }
        published
    }

    /// Starts a table query at member `index`. [`take_answer`](Self::take_answer) returns the
    /// result.
    ///
    /// # Errors
    /// As the core's; [`AskError::Closed`] for a crashed member.
    pub fn ask(&mut self, index: usize, question: &Question) -> Result<QuestionId, AskError> {
        let now = self.now();
        let id = self.driver(index).ok_or(AskError::Closed)?.ask(now, question)?;
        self.drain(index, &mut Blind);
        Ok(id)
    }

    /// Removes and returns the result of a table query that member `index` started, if it has
    /// arrived.
    pub fn take_answer(&mut self, index: usize, question: QuestionId) -> Option<Answer> {
        self.answers.remove(&(index, question))
    }

    /// A member's counters over all its incarnations.
    #[must_use]
    pub fn stats(&self, index: usize) -> Stats {
        let Some(member) = self.members.get(index) else { return Stats::default() };
        let mut stats = member.past.as_deref().cloned().unwrap_or_default();
        if let Some(driver) = &member.driver {
            add(&mut stats, &driver.node().stats());
        }
        stats
    }

    /// Runs for a span of virtual time.
    pub fn run(&mut self, span: Duration, observer: &mut impl Observer) {
        let end = self.now + u64::try_from(span.as_nanos()).unwrap_or(u64::MAX);
        while let Some((at, entry)) = self.queue.pop_before(end) {
            self.now = at;
            match entry {
                Entry::Timer { member } => self.on_timer(member as usize, observer),
                Entry::Arrives { to, from, port, held, bytes } => {
                    if held || self.is_read(to as usize, port) {
                        self.on_arrival(to, from, port, held, bytes, observer);
                    }
                }
                Entry::Comes { to, from, port, bytes } => self.enter(from, to, port, bytes),
                Entry::Core { core } => self.on_core(core, observer),
            }
        }
        self.now = end;
    }

    // --- event handling

    pub(crate) fn driver(&mut self, index: usize) -> Option<&mut Driver> {
        self.members.get_mut(index)?.driver.as_mut()
    }

    fn is_asleep(&self, index: usize) -> bool {
        self.asleep_until(index).is_some()
    }

    /// Returns the virtual time at which a paused or busy member can process input again; `None` if
    /// it can now.
    fn asleep_until(&self, index: usize) -> Option<u64> {
        let member = self.members.get(index)?;
        if member.sleep_ppm > 0 {
            let asleep = |slot: u64| {
                let drawn = mix(self.setup.seed ^ index as u64, &slot.to_le_bytes());
                drawn % 1_000_000 < u64::from(member.sleep_ppm)
            };
            let slot = self.now / SLOT_NANOS;
            if asleep(slot) {
                let wakes = (slot + 1..).find(|slot| !asleep(*slot));
                return wakes.map(|slot| slot * SLOT_NANOS);
            }
        }
        (member.busy_until > self.now).then_some(member.busy_until)
    }

    fn note(&mut self, index: usize, what: u64) {
        self.handled += 1;
        self.trace = (self.trace ^ self.now ^ (index as u64) << 48 ^ what)
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .rotate_left(31);
        let now = self.now;
        if let Some(member) = self.members.get_mut(index)
            && member.service > 0
        {
            member.busy_until = now + member.service;
        }
    }

    fn note_datagram(&mut self, index: usize, bytes: &[u8]) {
        let tail = bytes.last_chunk::<8>().map_or(0, |tail| u64::from_le_bytes(*tail));
        self.note(index, tail ^ bytes.len() as u64);
    }

    fn on_timer(&mut self, index: usize, observer: &mut impl Observer) {
        let now = self.now;
        let Some(member) = self.members.get_mut(index) else { return };
        if member.timer != now {
            // The timer was set again since.
            return;
        }
        member.timer = u64::MAX;
        if self.machines.have(index) {
            return self.make_due(index);
        }
        if let Some(wakes) = self.asleep_until(index) {
            return self.set_timer(index, wakes);
        }
        self.note(index, 1);
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.handle_timeout(now);
            self.drain(index, observer);
        }
    }

    fn set_timer(&mut self, index: usize, at: u64) {
        let at = at.max(self.now);
        let Some(member) = self.members.get_mut(index) else { return };
        if at < member.timer {
            member.timer = at;
            let member = u32::try_from(index).unwrap_or(u32::MAX);
            self.queue.push(at, Entry::Timer { member });
        }
    }

    fn on_arrival(
        &mut self,
        to: u32,
        from: Source,
        port: u16,
        held: bool,
        bytes: Arc<[u8]>,
        observer: &mut impl Observer,
    ) {
        let index = to as usize;
        if !held && self.machines.have(index) {
            return self.buffer(index, from, bytes);
        }
        let wakes = self.asleep_until(index).max(self.blocked_until(index));
        let Some(member) = self.members.get_mut(index) else { return };
        if member.driver.is_none() {
            member.backlog_bytes -= if held { bytes.len() } else { 0 };
            return;
        }
        if let Some(wakes) = wakes {
            if !held {
                if member.backlog_bytes + bytes.len() > self.socket_bytes {
                    self.overflowed += 1;
                    return;
                }
                member.backlog_bytes += bytes.len();
            }
            self.queue.push(wakes, Entry::Arrives { to, from, port, held: true, bytes });
            return;
        }
        if held {
            member.backlog_bytes -= bytes.len();
        }
        self.note_datagram(index, &bytes);
        let now = self.local_now(index);
        let mut scratch = std::mem::take(&mut self.scratch);
        scratch.clear();
        scratch.extend_from_slice(&bytes);
        if let Some(driver) = self.driver(index) {
            let from = SocketAddr::new(address(from.member as usize).ip(), from.port);
            let datagram = Datagram { from, bytes: &mut scratch };
            driver.handle_datagrams(now, &mut [datagram]);
        }
        self.scratch = scratch;
        self.drain(index, observer);
    }

    /// Drains a member's outputs: sends its datagrams, passes its events to `observer`, and
    /// schedules its next timer.
    fn drain(&mut self, index: usize, observer: &mut impl Observer) {
        let now = self.local_now(index);
        let mut outside = std::mem::take(&mut self.outside);
        outside.refuses = self.blocked_until(index).is_some();
        let Some(member) = self.members.get_mut(index) else { return };
        let incarnation = member.starts;
        let mut due = None;
        if let Some(driver) = &mut member.driver {
            // All members share the memory for their datagrams.
            driver.exchange_buffer(&mut outside.segments);
            due = driver.drain(now, &mut outside);
            driver.exchange_buffer(&mut outside.segments);
            observer.handled(driver.node().date(now), index, incarnation, driver.node());
            for (transmit, bytes) in &outside.sent {
                observer.sent(now.monotonic, index, driver.node(), transmit, bytes);
            }
        }
        if let Some(due) = due {
            self.set_timer(index, due.as_nanos());
        }
        self.turn_hostile(index, &mut outside.sent);
        for (transmit, bytes) in outside.sent.drain(..) {
            for segment in bytes.chunks(transmit.segment_bytes.max(1)) {
                self.send(index, &transmit.to, segment.into());
            }
            outside.spare.push(bytes);
        }
        for (question, answer) in outside.answers.drain(..) {
            self.answers.insert((index, question), answer);
        }
        for sighting in outside.sightings.drain(..) {
            observer.sighted(index, &sighting);
        }
        for event in outside.events.drain(..) {
            self.trace = mix(self.trace, &[index as u8, 7]);
            observer.event(now.monotonic, index, incarnation, &event);
        }
        self.outside = outside;
    }
}
