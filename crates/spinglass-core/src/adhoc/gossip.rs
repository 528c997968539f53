//! Repair without knowing the members.
//!
//! Hellos list what each node keeps, so a node asks a neighbour that has what it lacks. If none
//! has, its question takes a random walk. The first node that has some of it answers, along the
//! steps that the walk took; every node that receives an answer takes what it lacks.
//!
//! Invariants: a node begins one random walk a beat at most; it asks again at once only after an
//! answer that helped; an answer is bounded.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::ops::Range;

use super::frame::{Frame, PACKET_HEAD_MAX, Packet, RANGES_MAX, StreamTag, Tag, Walk};
use super::jitter;
use super::node::Node;
use super::transmit::Repair;
use crate::Instant;

const STEPS_MAX: u8 = 12;
/// The maximum number of repair requests whose previous hop is remembered for routing replies back.
const NOTED_MAX: usize = 256;
/// The maximum number of streams with a scheduled repair request.
const WANTS_MAX: usize = 64;
/// The maximum size of the reply to one repair request, in datagrams.
const ANSWER_DATAGRAMS: usize = 12;
/// The maximum number of ranges of retained packets that a hello beacon advertises per stream.
const HAVE_RANGES: usize = 4;
/// The number of hello intervals between random-walk requests for new packets while none is known
/// to be missing.
const IDLE_BEATS: u32 = 5;

#[derive(Debug, Default)]
pub(super) struct Gossip {
    wants: BTreeMap<StreamTag, Want>,
    /// The ids of recent repair requests, each with the neighbour that it came from, or `None` if
    /// this node sent it.
    noted: VecDeque<(u32, Option<Tag>)>,
    /// The round-robin cursor from which the stream for the next random-walk repair request is
    /// chosen.
    turn: StreamTag,
    idle_beats: u32,
}

/// A repair request for one stream, scheduled to be sent to a neighbour.
#[derive(Debug)]
struct Want {
    due: Instant,
    to: Tag,
    /// The sequence number from which missing packets are requested.
    from: u32,
    /// Whether this request asks for more after a useful reply, and so follows that reply's cached
    /// route.
    is_cached: bool,
}

impl Gossip {
    pub(super) fn due(&self) -> Option<Instant> {
        self.wants.values().map(|want| want.due).min()
    }

    /// Records the neighbour from which repair request `id` first arrived. Later visits are
    /// ignored, so that the reply skips loops in the walk.
    fn note(&mut self, id: u32, from: Option<Tag>) {
        if self.way_back(id).is_none() {
            self.noted.truncate(NOTED_MAX - 1);
            self.noted.push_front((id, from));
        }
    }

    fn way_back(&self, id: u32) -> Option<Option<Tag>> {
        self.noted.iter().find(|noted| noted.0 == id).map(|noted| noted.1)
    }
}

impl Node {
    /// Schedules a repair request for `stream` to the neighbour `to`. A random delay lets late
    /// packets arrive, and keeps neighbours from all asking at once.
    pub(super) fn want(&mut self, now: Instant, stream: StreamTag, to: Tag, from: u32) {
        if self.neighbours.is_mutual(to) && self.gossip.wants.len() < WANTS_MAX {
            let tick = self.config.tick();
            let due = now + tick * 20 + jitter(&mut self.rng, tick * 20);
            let want =
                self.gossip.wants.entry(stream).or_insert(Want { due, to, from, is_cached: false });
            want.from = want.from.min(from);
        }
    }

    pub(super) fn on_have(&mut self, now: Instant, from: Tag, tag: StreamTag, held: &[Range<u32>]) {
        let Some(stream) = self.history.streams.get(&tag) else {
            return self.want(now, tag, from, 0);
        };
        let lacked = held.iter().find(|range| stream.is_followed && stream.lacks(range));
        if let Some(range) = lacked {
            self.stats.offers_heard += u64::from(self.neighbours.is_mutual(from));
            self.want(now, tag, from, range.start);
        }
    }

    /// Builds the frame that advertises a stream's retained packets in a hello beacon, omitting
    /// recent ones that are still being forwarded.
    pub(super) fn have(&mut self, now: Instant, tag: StreamTag) -> Option<Frame<'static>> {
        let stream = self.history.streams.get(&tag)?;
        let ranges = if stream.is_followed && self.config.repairs { HAVE_RANGES } else { 0 };
        let skipped = self.rng.index(stream.runs().len().saturating_sub(HAVE_RANGES) + 1);
        let settled = stream.packets.iter().rfind(|(_, it)| it.age(now) > self.config.tick() * 40);
        let end = settled.map_or(0, |(sequence, _)| sequence + 1);
        let runs = stream.runs().skip(skipped).take(ranges).filter(|run| run.start < end);
        Some(Frame::Have(tag, runs.map(|run| run.start..run.end.min(end)).collect()))
    }

    /// Sends the scheduled repair requests that are due at `now`.
    pub(super) fn ask_neighbours(&mut self, now: Instant) {
        while let Some(tag) = self.gossip.wants.iter().find(|it| it.1.due <= now).map(|it| *it.0) {
            let Some(Want { to, from, is_cached, .. }) = self.gossip.wants.remove(&tag) else {
                break;
            };
            let steps = if is_cached && !self.config.carries { STEPS_MAX } else { 0 };
            self.ask(tag, to, from, steps, is_cached);
        }
    }

    fn ask(&mut self, tag: StreamTag, to: Tag, from: u32, steps: u8, is_cached: bool) {
        let stream = self.history.streams.get(&tag);
        let followed = stream.filter(|it| it.is_followed && self.config.repairs);
        let missing = followed.iter().flat_map(|it| it.missing()).filter(|range| range.end > from);
        let (missing, needs_record): (Vec<_>, _) =
            (missing.take(RANGES_MAX).collect(), stream.is_none());
        if missing.is_empty() && !needs_record {
            return;
        }
        let id = self.rng.next_u64() as u32;
        self.gossip.note(id, None);
        self.stats.questions_sent += 1;
        self.post(&Frame::Walk(Walk {
            id,
            to,
            steps,
            is_cached,
            needs_record,
            stream: tag,
            missing,
        }));
    }

    /// Starts this hello interval's random-walk repair request, for the next stream with missing
    /// packets. Occasionally it polls a silent stream for new ones.
    pub(super) fn begin_walk(&mut self, now: Instant) {
        let Gossip { wants, turn, idle_beats, .. } = &mut self.gossip;
        *idle_beats = (*idle_beats + 1) % IDLE_BEATS;
        let asks_for_news = *idle_beats == 0 && !self.config.carries;
        let streams = &self.history.streams;
        let found = streams.range(*turn..).chain(streams.range(..*turn)).find(|(tag, it)| {
            let is_silent = now.since(it.active) > self.config.beat();
            let is_open = it.is_followed
                && it.record.incarnation != self.seal.boot.0
                && !wants.contains_key(tag);
            is_open && (it.has_holes() || asks_for_news && is_silent)
        });
        let Some((&tag, stream)) = found else { return };
        *turn = tag.wrapping_add(1);
        let cached = stream
            .answered_by
            .filter(|it| self.neighbours.is_mutual(*it) && self.rng.index(2) == 0);
        // Old holes that no node can fill must not hide the later ones.
        let skipped = self.rng.index(stream.runs().len() / RANGES_MAX + 1) * RANGES_MAX;
        let from = stream.missing().nth(skipped).map_or(0, |range| range.start);
        if let Some(to) = cached.or_else(|| self.neighbours.step(None, &mut self.rng)) {
            self.ask(tag, to, from, STEPS_MAX, cached.is_some());
        }
    }

    pub(super) fn on_walk(&mut self, now: Instant, from: Tag, walk: Walk) {
        if walk.to != self.seal.boot.tag() || self.answer(now, from, &walk) {
            return;
        }
        let Some(steps) = walk.steps.min(STEPS_MAX).checked_sub(1) else { return };
        let stream = self.history.streams.get(&walk.stream);
        // A node that keeps the stream and can't help ends half of the walks.
        if stream.is_some_and(|it| it.is_followed) && (walk.is_cached || self.rng.index(2) == 0) {
            return;
        }
        let cached = stream.and_then(|it| it.answered_by);
        let cached =
            cached.filter(|it| walk.is_cached && *it != from && self.neighbours.is_mutual(*it));
        if let Some(to) = cached.or_else(|| self.neighbours.step(Some(from), &mut self.rng)) {
            self.gossip.note(walk.id, Some(from));
            self.post(&Frame::Walk(Walk { to, steps, ..walk }));
        }
    }

    /// Replies to a repair request with retained packets, oldest first since subscribers wait for
    /// those. Returns whether this node had anything to send.
    fn answer(&mut self, now: Instant, to: Tag, walk: &Walk) -> bool {
        let Some(stream) = self.history.streams.get(&walk.stream) else { return false };
        if walk.needs_record {
            self.post(&Frame::Record(stream.record.clone()));
            return true;
        }
        let mut capacity = ANSWER_DATAGRAMS * self.config.capacity();
        let held = walk.missing.iter().flat_map(|range| stream.packets.range(range.clone()));
        let held =
            held.take_while(|(_, it)| stream.is_followed && it.age(now) > self.config.tick() * 20);
        let fitting = held.map_while(|(sequence, held)| {
            capacity = capacity.checked_sub(held.content.len() + PACKET_HEAD_MAX)?;
            Some(Repair::Kept { id: walk.id, to, stream: walk.stream, sequence: *sequence })
        });
        let answer: Vec<Repair> = fitting.collect();
        let has_any = !answer.is_empty();
        for repair in answer {
            self.post_repair(now, repair, walk.steps == 0);
        }
        has_any
    }

    /// Stores a verified packet from a repair reply if it was missing, and forwards it if this node
    /// is on the path back to the requester.
    pub(super) fn on_answer(
        &mut self,
        now: Instant,
        from: Tag,
        id: u32,
        to: Tag,
        packet: &Packet<'_>,
    ) {
        let Some(stream) = self.history.streams.get_mut(&packet.stream) else { return };
        let is_useful = stream.is_followed && stream.lacks(&(packet.sequence..packet.sequence + 1));
        let way_back = (to == self.seal.boot.tag()).then(|| self.gossip.way_back(id)).flatten();
        if is_useful || way_back.is_some() {
            stream.answered_by = Some(from);
        }
        match way_back {
            Some(Some(next)) => {
                self.post_repair(
                    now,
                    Repair::Passing(Frame::Answer(id, next, *packet).encode()),
                    false,
                );
            }
            Some(None) => {
                self.stats.answers_heard += 1;
                self.stats.answers_useful += u64::from(is_useful);
            }
            None => (),
        }
        if is_useful {
            self.stats.packets_repaired += 1;
            self.history.keep(now, packet, &self.config);
            self.follow_up(now, from, packet, way_back == Some(None));
        }
    }

    /// Schedules another repair request for when the current reply ends, if more packets may be
    /// missing. Nodes that only overheard the reply wait longer than its requester.
    fn follow_up(&mut self, now: Instant, to: Tag, packet: &Packet<'_>, is_asker: bool) {
        self.gossip.wants.remove(&packet.stream);
        let Some(stream) = self.history.streams.get(&packet.stream) else { return };
        let newest = stream.packets.last_key_value();
        let is_behind = newest.is_some_and(|(_, it)| it.age(now) > self.config.beat() * 2);
        if !(is_behind || stream.has_holes()) || self.gossip.wants.len() >= WANTS_MAX {
            return;
        }
        let pause = self.config.time_of(self.config.frame_bytes) * 2 + self.config.tick() * 3;
        let due = now + if is_asker { pause } else { pause * 2 + jitter(&mut self.rng, pause * 2) };
        self.gossip.wants.insert(packet.stream, Want { due, to, from: 0, is_cached: true });
        // Neighbours further on may lack the same.
        self.hello_soon(now);
    }
}
