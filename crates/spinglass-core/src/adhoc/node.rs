//! An ad hoc node: its inputs, its timers and its hellos.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::fmt;

use super::config::{BadConfig, Config, Spread};
use super::frame::{
    FIRST, Frame, LAST, PARTS_MAX, Packet, Record, StreamTag, TOPIC_BYTES_MAX, Tag,
};
use super::gossip::Gossip;
use super::history::{PacketLog, STREAMS_MAX, tenths};
use super::jitter;
use super::neighbours::Neighbours;
use super::seal::{Boot, Seal};
use super::spread::Repeat;
use super::stats::Stats;
use super::transmit::Outbox;
use super::tree::Tree;
use crate::crypto::{Crypto, Signature};
use crate::wire::Reader;
use crate::{Instant, MemberId, Pattern, Prng, Reject};

/// The number of streams that each hello beacon advertises, round-robin. When a new neighbour
/// appears, a beacon advertises `MEETING_STREAMS` instead, at most once per `MEETING_BEATS` hello
/// intervals.
const HELLO_STREAMS: usize = 8;
const MEETING_STREAMS: usize = 128;
const MEETING_BEATS: u32 = 5;
/// Maximum number of this node's own packets queued for sending. In a longer queue, a packet would
/// be requested for repair before it is sent.
const UNSENT_MAX: usize = 8;
/// The radio channel counts as congested if other nodes send more than this multiple of this node's
/// bandwidth budget.
const CROWDED: u32 = 3;
/// Number of checks for lost neighbours per hello interval (beat). Hellos are at least one check
/// apart.
const CHECKS: u32 = 4;

/// The reason why a message is not published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NotPublished {
    /// The topic is malformed.
    Topic,
    /// The message exceeds the size limit, given here in bytes.
    TooLarge(usize),
    /// Earlier messages are still queued behind the bandwidth limit: try again after the next
    /// datagram is sent.
    Busy,
    /// The limit on streams is reached, or this topic's stream has run out of sequence numbers.
    Streams,
}

impl fmt::Display for NotPublished {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic => write!(out, "a topic has 1 to {TOPIC_BYTES_MAX} bytes, and no + or #"),
            Self::TooLarge(most) => {
                write!(out, "a message has at most {most} bytes here: split it")
            }
            Self::Busy => write!(out, "earlier messages wait for the budget: try again"),
            Self::Streams => write!(out, "{STREAMS_MAX} streams are in use: use fewer topics"),
        }
    }
}

impl core::error::Error for NotPublished {}

/// Checks that a topic name is valid for publishing.
///
/// # Errors
/// It is empty, too long, or a pattern.
pub fn check_topic(topic: &str) -> Result<(), NotPublished> {
    let fits = (1..=TOPIC_BYTES_MAX).contains(&topic.len()) && !topic.contains(['+', '#']);
    if fits { Ok(()) } else { Err(NotPublished::Topic) }
}

/// The sans-I/O state machine of a node in an ad hoc (wireless mesh) network.
///
/// After each input the host empties [`poll_transmit`](Self::poll_transmit), lets readers
/// [`read`](Self::read), and sleeps until [`poll_timeout`](Self::poll_timeout).
#[derive(Debug)]
pub struct Node {
    pub(super) config: Config,
    pub(super) crypto: Box<dyn Crypto>,
    pub(super) rng: Prng,
    pub(super) seal: Seal,
    pub(super) neighbours: Neighbours,
    pub(super) history: PacketLog,
    pub(super) repeats: Vec<Repeat>,
    pub(super) tree: Tree,
    pub(super) gossip: Gossip,
    pub(super) outbox: Outbox,
    /// The topic patterns of the node's subscriptions.
    pub(super) patterns: Vec<Pattern>,
    pub(super) stats: Stats,
    hello: Hello,
    check_due: Instant,
    checks: u32,
    /// Bytes received in the current hello interval (beat).
    received_bytes: usize,
}

#[derive(Debug, Default)]
struct Hello {
    due: Instant,
    sent: Instant,
    /// The round-robin cursor: the first stream that the next hello beacon advertises.
    turn: StreamTag,
    has_met: bool,
    /// The earliest time of the next long hello, which lists more streams for a new neighbour.
    meeting_due: Instant,
}

impl Node {
    /// Creates a node without neighbours. `boot` seeds its random choices and must never be reused.
    ///
    /// # Errors
    /// A setting is out of range.
    pub fn new(
        now: Instant,
        config: Config,
        mut crypto: Box<dyn Crypto>,
        boot: Boot,
    ) -> Result<Self, BadConfig> {
        config.check()?;
        let seal = Seal::new(boot, config.epoch, &mut *crypto);
        let mut rng = Prng::new(boot.0.last_chunk().map_or(0, |it| u64::from_le_bytes(*it)));
        Ok(Self {
            seal: seal.ok_or(BadConfig("the group has no key for this epoch"))?,
            neighbours: Neighbours::new(boot.tag(), &config),
            history: PacketLog::default(),
            repeats: Vec::new(),
            tree: Tree::new(boot.tag(), config.tick(), rng.fork("tree")),
            gossip: Gossip::default(),
            outbox: Outbox::default(),
            patterns: Vec::new(),
            stats: Stats::default(),
            hello: Hello {
                due: now + jitter(&mut rng, config.beat() / CHECKS),
                ..Hello::default()
            },
            check_due: now + jitter(&mut rng, config.beat()),
            checks: 0,
            received_bytes: 0,
            config,
            crypto,
            rng,
        })
    }

    /// The node's settings.
    #[must_use]
    pub const fn config(&self) -> &Config {
        &self.config
    }

    /// The node's counters.
    #[must_use]
    pub const fn stats(&self) -> &Stats {
        &self.stats
    }

    /// The nodes that this node receives from, and whether each link works in both directions.
    pub fn neighbours(&self) -> impl Iterator<Item = (Tag, bool)> {
        self.neighbours.all.keys().map(|tag| (*tag, self.neighbours.is_mutual(*tag)))
    }

    /// Returns the number of retained packets and their memory use in bytes.
    #[must_use]
    pub fn kept(&self) -> (usize, usize) {
        (self.history.streams.values().map(|it| it.packets.len()).sum(), self.history.bytes)
    }

    /// Publishes a message on `topic`. A node that bridges from a fleet passes the original sender
    /// in `bridged`.
    ///
    /// # Errors
    /// See [`NotPublished`]; nothing was sent.
    pub fn publish(
        &mut self,
        now: Instant,
        topic: &str,
        bridged: Option<MemberId>,
        payload: &[u8],
    ) -> Result<(), NotPublished> {
        check_topic(topic)?;
        if payload.len() > self.config.message_bytes_max() {
            return Err(NotPublished::TooLarge(self.config.message_bytes_max()));
        }
        if self.outbox.own.len() >= UNSENT_MAX {
            return Err(NotPublished::Busy);
        }
        let (key, incarnation) = (self.crypto.public_key(), self.seal.boot.0);
        let stream = self.open(now, Record { key, incarnation, topic: topic.into(), bridged });
        let known = stream.and_then(|tag| self.history.streams.get(&tag));
        let known = known.filter(|it| it.end() < u32::MAX - u32::from(PARTS_MAX));
        let (stream, known) = stream.zip(known).ok_or(NotPublished::Streams)?;
        let (hash, first, mut pause) = (known.hash, known.end(), tenths(now.since(known.active)));
        let mut parts = payload.chunks(self.config.part_bytes());
        for sequence in first..first + parts.len().max(1) as u32 {
            let content = parts.next().unwrap_or_default();
            let flags = FIRST * u8::from(sequence == first) + LAST * u8::from(parts.len() == 0);
            let (pause, signature) = (core::mem::take(&mut pause), Signature([0; 64]));
            let mut packet = Packet { stream, sequence, age: 0, pause, flags, signature, content };
            packet.signature = self.crypto.sign(&packet.signed(hash));
            self.history.keep(now, &packet, &self.config);
            self.outbox.own.push_back((stream, sequence));
            self.stats.packets_published += 1;
        }
        Ok(())
    }

    fn follows(&self, record: &Record) -> bool {
        self.config.carries
            || record.incarnation == self.seal.boot.0
            || self.patterns.iter().any(|pattern| pattern.matches(&record.topic))
    }

    pub(super) fn choose_followed(&mut self) {
        let mut streams = core::mem::take(&mut self.history.streams);
        for it in streams.values_mut() {
            it.is_followed = self.follows(&it.record);
        }
        self.history.streams = streams;
    }

    fn open(&mut self, now: Instant, record: Record) -> Option<StreamTag> {
        let is_followed = self.follows(&record);
        let tag = self.history.open(now, record, is_followed, self.seal.boot.0, &mut *self.crypto);
        self.stats.dropped += u64::from(tag.is_none());
        tag
    }

    /// Decrypts a datagram received over any transport and applies its frames.
    ///
    /// # Errors
    /// It is refused, from the first bad frame on.
    pub fn handle_datagram(&mut self, now: Instant, datagram: &mut [u8]) -> Result<(), Reject> {
        self.receive(now, datagram).inspect_err(|reject| match reject {
            Reject::Unsealed => self.stats.unsealed += 1,
            Reject::Replayed => self.stats.replayed += 1,
            Reject::Malformed => self.stats.malformed += 1,
            Reject::Forged => self.stats.forged += 1,
            _ => (),
        })
    }

    fn receive(&mut self, now: Instant, datagram: &mut [u8]) -> Result<(), Reject> {
        let length = datagram.len();
        let (from, frames) = self.seal.open(now, datagram, &mut *self.crypto)?;
        self.stats.datagrams_heard += 1;
        self.stats.oversized += u64::from(length > self.config.frame_bytes);
        self.received_bytes = self.received_bytes.saturating_add(length);
        if self.neighbours.on_received(now, from) {
            self.hello.has_met = true;
            self.hello_soon(now);
        }
        let mut frames = Reader::new(frames);
        while !frames.is_empty() {
            self.on_frame(now, from, Frame::parse(&mut frames).or(Err(Reject::Malformed))?)?;
        }
        Ok(())
    }

    fn on_frame(&mut self, now: Instant, from: Tag, frame: Frame<'_>) -> Result<(), Reject> {
        match frame {
            Frame::Data(hops, packet) => return self.on_data(now, from, hops, &packet),
            Frame::Answer(id, to, packet) => {
                let Some(stream) = self.history.streams.get(&packet.stream) else { return Ok(()) };
                let is_wanted =
                    stream.is_followed && stream.lacks(&(packet.sequence..packet.sequence + 1));
                if is_wanted || to == self.seal.boot.tag() {
                    self.verify(&packet)?;
                    self.on_answer(now, from, id, to, &packet);
                }
            }
            Frame::Hello(distance, in_range) => self.neighbours.on_hello(from, distance, in_range),
            Frame::Walk(walk) => self.on_walk(now, from, walk),
            Frame::Have(stream, held) => self.on_have(now, from, stream, &held),
            // Only this node opens streams of its own incarnation, which are never forgotten.
            Frame::Record(record) if record.incarnation != self.seal.boot.0 => {
                let tag = self.open(now, record);
                let is_empty =
                    |tag: &_| self.history.streams.get(tag).is_some_and(|it| it.end() == 0);
                tag.filter(is_empty).inspect(|tag| self.want(now, *tag, from, 0));
            }
            Frame::Tree(control) if self.has_tree() && self.neighbours.all.contains_key(&from) => {
                self.tree.on_control(now, from, control);
            }
            Frame::Record(_) | Frame::Tree(_) | Frame::Unknown(..) => (),
        }
        Ok(())
    }

    fn verify(&mut self, packet: &Packet<'_>) -> Result<(), Reject> {
        let stream = self.history.streams.get(&packet.stream).ok_or(Reject::Forged)?;
        let signed = packet.signed(stream.hash);
        self.crypto
            .verify(&stream.record.key, &signed, &packet.signature)
            .then_some(())
            .ok_or(Reject::Forged)
    }

    fn on_data(
        &mut self,
        now: Instant,
        from: Tag,
        hops: u8,
        packet: &Packet<'_>,
    ) -> Result<(), Reject> {
        match self.history.streams.get(&packet.stream) {
            None => self.want(now, packet.stream, from, 0),
            Some(stream) if stream.lacks(&(packet.sequence..packet.sequence + 1)) => {
                let end = stream.end();
                self.verify(packet)?;
                self.stats.packets_heard += 1;
                self.history.keep(now, packet, &self.config);
                self.spread(now, from, hops, packet);
                if packet.sequence > end {
                    self.want(now, packet.stream, from, end);
                }
            }
            Some(_) => self.on_repeated(from, packet),
        }
        Ok(())
    }

    fn has_tree(&self) -> bool {
        self.config.spread == Spread::Tree
    }

    fn is_member(&self) -> bool {
        !self.patterns.is_empty() || self.stats.packets_published > 0
    }

    /// When the host has to call [`handle_timeout`](Self::handle_timeout).
    #[must_use]
    pub fn poll_timeout(&self) -> Instant {
        let others = [self.transmit_due(), self.gossip.due(), self.tree.due()];
        others.into_iter().flatten().fold(self.hello.due.min(self.check_due), Instant::min)
    }

    /// Runs the timers that are due: neighbour expiry, hellos, repair requests and tree
    /// maintenance.
    pub fn handle_timeout(&mut self, now: Instant) {
        if self.check_due <= now {
            self.check(now);
        }
        if self.hello.due <= now {
            self.say_hello(now);
        }
        self.ask_neighbours(now);
        while let Some(control) = self.tree.poll(now) {
            self.post(&Frame::Tree(control));
        }
    }

    fn check(&mut self, now: Instant) {
        let beat = self.config.beat();
        (self.check_due, self.checks) = (now + beat / CHECKS, (self.checks + 1) % CHECKS);
        self.neighbours.expire(now, &self.config);
        self.history.expire(now, &self.config);
        self.drop_stale(now);
        if self.has_tree() {
            self.tree.repair(now, &self.neighbours, self.is_member());
        }
        if self.checks == 0 {
            let airtime = self.config.time_of(core::mem::take(&mut self.received_bytes));
            self.outbox.is_crowded = airtime > beat * CROWDED;
            self.tree.on_beat(now);
            self.begin_walk(now);
        }
    }

    pub(super) fn hello_soon(&mut self, now: Instant) {
        let check = self.config.beat() / CHECKS;
        let earliest = now.max(self.hello.sent + check);
        if self.hello.due > earliest + check / 2 {
            self.hello.due = earliest + jitter(&mut self.rng, check / 2);
        }
    }

    fn say_hello(&mut self, now: Instant) {
        let beat = self.config.beat();
        (self.hello.sent, self.hello.due) =
            (now, now + beat * 9 / 10 + jitter(&mut self.rng, beat / 5));
        let distance =
            if self.config.carries || self.is_member() { 0 } else { self.neighbours.distance() };
        self.post(&Frame::Hello(distance, self.neighbours.all.keys().copied().collect()));
        if self.has_tree() {
            self.post(&Frame::Tree(self.tree.position()));
        }
        let mut count = HELLO_STREAMS;
        if self.hello.meeting_due <= now && core::mem::take(&mut self.hello.has_met) {
            (count, self.hello.meeting_due) = (MEETING_STREAMS, now + beat * MEETING_BEATS);
        }
        let (streams, turn) = (&self.history.streams, self.hello.turn);
        let all = streams.range(turn..).chain(streams.range(..turn));
        let live = all.filter(|(_, it)| now.since(it.active) <= self.config.keep);
        for tag in live.take(count).map(|(tag, _)| *tag).collect::<Vec<_>>() {
            self.hello.turn = tag.wrapping_add(1);
            self.have(now, tag).inspect(|frame| self.post(frame));
        }
    }
}
