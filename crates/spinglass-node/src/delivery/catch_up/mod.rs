//! Joins publishers' histories to one subscription's live events. It does no I/O.
//!
//! A subscription is *live* or *behind* for each publisher. It falls behind when its queue is full,
//! when gossip gives packets up, or when it may have missed something unnoticed. A task then reads
//! the publisher's history at the subscriber's pace. Meanwhile the newest live events are held
//! back, so that they can follow once nothing before them is missing.
//!
//! Invariant: a stream's messages are passed on once and in order, from whichever source, and only
//! a history's answer or a publisher that stays silent makes a gap.

mod position;
mod reading;

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::internal::KNOWN_EVERYWHERE;
use spinglass_core::multicast::HistoryKind;
use spinglass_core::{DownReason, Gap, Incarnation, MemberId, StreamId, TopicId};
use tokio::sync::Notify;

use self::position::{Passed, Position, gap};
pub(crate) use self::reading::{Need, Pass, Rewind};
use crate::delivery::counter_header::{AFTER_DIRECT_HEADER, count_of};
use crate::delivery::event::Event;
use crate::delivery::item::{Named, QueueEntry, Usage};
use crate::delivery::names::Name;
use crate::delivery::past::{StreamPosition, Topics, stream_key};
use crate::delivery::subscription::Limits;
use crate::delivery::temporary::StreamEnd;
use crate::env::Instant;
use crate::history_log::is_direct;
use crate::history_log::record::{Index, Source};

/// A message may have been sent this long before it arrived, or was found missing.
pub(crate) const TRANSIT_TIME: Duration = Duration::from_secs(10);
/// Beyond this many positions or publishers, those that were used longest ago are forgotten.
const POSITIONS_MAX: usize = 1 << 17;
const PUBLISHERS_MAX: usize = 1 << 16;
const FORGOTTEN_PART: usize = 8;
/// Beyond this many streams with missing messages, a publisher's whole period is read.
const MISSING_MAX: usize = 1 << 14;
/// By this time, the search has found all publishers with older messages that were within reach.
/// Another one is read too, but is probably new, so its silence is no gap.
const SEARCH_TIME: Duration = Duration::from_secs(30);
/// After this time, a subscription that began in the past reads only publishers that offer it.
const LATE_SEARCH_TIME: Duration = Duration::from_secs(15 * 60);

/// Takes an event, with the least age of its messages.
pub(crate) type Out<'a> = &'a mut dyn FnMut(Named, Duration);

/// A time in nanoseconds from the subscription's start, which may lie before this machine's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Moment(i128);

/// A period in which a subscription may have missed messages of a publisher.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Check {
    /// Its length; `None` if nobody knows of any trouble, and the whole subscription is checked.
    pub(crate) age: Option<Duration>,
    /// Whether something is known to be missing, so that a silent publisher is waited for.
    pub(crate) is_owed: bool,
}

/// The circumstances of live events.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival {
    pub(crate) now: Instant,
    /// Their messages were published at least this long ago.
    pub(crate) age: Duration,
    pub(crate) is_queue_full: bool,
}

#[derive(Debug)]
pub(crate) struct CatchUp {
    topics: Topics,
    limits: Limits,
    began: Instant,
    /// Messages from before this time are not owed.
    floor: Moment,
    begins_in_past: bool,
    /// Whether the subscription takes a share of the messages. It then asks for loss.
    is_partial: bool,
    publishers: BTreeMap<MemberId, Publisher>,
    /// The positions from which a client resumes, by [`stream_key`], until each stream is met.
    resumed: BTreeMap<u64, StreamPosition>,
    positions: usize,
    tick: u64,
    held: Usage,
    /// The publishers that it is behind, and those of them whose reading has not begun.
    behind: usize,
    unread: Vec<(MemberId, Arc<Notify>)>,
}

#[derive(Debug, Default)]
struct Publisher {
    streams: BTreeMap<Source, Box<Position>>,
    behind: Option<Box<Behind>>,
    /// The start of a period that has yet to be checked, and whether anybody knew of trouble in it.
    unchecked: Option<(Moment, bool)>,
    /// In this range of its history, nothing is missing.
    verified: Option<Range<Index>>,
    /// A stream without a position is owed nothing before these times.
    floor: Option<Index>,
    forgotten: Option<Moment>,
    /// The last record of unknown streams whose loss was reported.
    reported: Index,
    history: Option<HistoryKind>,
    /// Its latest incarnation, and when the last event of that arrived.
    latest: Option<(Incarnation, Moment)>,
}

#[derive(Debug)]
struct Behind {
    since: Moment,
    missing: BTreeMap<Source, Missing>,
    /// The ends of streams that an earlier subscription had in its queue, with their topics.
    ends: Vec<(StreamEnd, Name)>,
    held: VecDeque<(Named, Moment)>,
    /// Whether live events are held back. They go on if a mere check gets no answer.
    is_holding: bool,
    is_owed: bool,
    /// Whether it checks the past, or a period of known trouble.
    is_suspect: bool,
    /// Whether it is a gap of unknown size if the history cannot be read.
    is_failure_a_gap: bool,
    /// Counts the live events, each of which also notifies `activity`.
    arrivals: u64,
    activity: Arc<Notify>,
}

/// The knowledge that a stream lacks messages.
#[derive(Debug, Clone, Default)]
struct Missing {
    /// It is complete once every message that starts before this packet is passed on.
    until: u64,
    /// The live events that were not kept, and the number of the message after them.
    dropped: Option<(Gap, Option<u64>)>,
    name: Option<Name>,
}

const fn source_of(stream: &StreamId) -> Source {
    Source { incarnation: stream.incarnation, topic: stream.topic }
}

const fn stream_of(sender: MemberId, source: Source) -> StreamId {
    StreamId { topic: source.topic, sender, incarnation: source.incarnation }
}

impl Moment {
    const fn before(self, time: Duration) -> Self {
        Self(self.0 - time.as_nanos() as i128)
    }

    fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos((self.0 - earlier.0).clamp(0, u64::MAX.into()) as u64)
    }
}

impl CatchUp {
    /// Messages of up to `reach` ago are owed. `resumed` is given for a start in the past.
    pub(crate) fn new(
        topics: Topics,
        limits: Limits,
        reach: Duration,
        resumed: Option<&[(u64, StreamPosition)]>,
    ) -> Self {
        Self {
            topics,
            limits,
            began: Instant::now(),
            floor: Moment(0).before(reach),
            begins_in_past: resumed.is_some(),
            is_partial: false,
            publishers: BTreeMap::new(),
            resumed: resumed.unwrap_or_default().iter().copied().collect(),
            positions: 0,
            tick: 0,
            held: Usage::default(),
            behind: 0,
            unread: Vec::new(),
        }
    }

    fn moment(&self, at: Instant) -> Moment {
        Moment(at.since(self.began).as_nanos() as i128)
    }

    fn now(&self) -> Moment {
        self.moment(Instant::now())
    }

    pub(crate) const fn topics(&self) -> &Topics {
        &self.topics
    }

    pub(crate) const fn is_partial(&self) -> bool {
        self.is_partial
    }

    pub(crate) fn set_partial(&mut self, is_partial: bool) {
        if std::mem::replace(&mut self.is_partial, is_partial) && !is_partial {
            self.restart(|_| false);
        }
    }

    /// Replaces the topics. `is_kept` selects the streams that belong to the old and the new ones.
    pub(crate) fn set_topics(&mut self, topics: Topics, is_kept: impl Fn(&Source) -> bool) {
        self.topics = topics;
        self.restart(is_kept);
    }

    /// Owes nothing from before now, except on the streams that are kept or are being read.
    fn restart(&mut self, is_kept: impl Fn(&Source) -> bool) {
        self.floor = self.now();
        for publisher in self.publishers.values_mut().filter(|it| it.behind.is_none()) {
            self.positions -= publisher.streams.len();
            publisher.streams.retain(|source, _| is_kept(source));
            self.positions += publisher.streams.len();
            publisher.floor = None;
        }
    }

    pub(crate) fn is_behind(&self, publisher: MemberId) -> bool {
        self.publishers.get(&publisher).is_some_and(|it| it.behind.is_some())
    }

    /// Whether a publisher is known to keep a history.
    pub(crate) fn has_history(&self, publisher: MemberId) -> bool {
        let history = self.publishers.get(&publisher).and_then(|it| it.history);
        history.is_some_and(|kind| kind != HistoryKind::None)
    }

    pub(crate) fn note_no_history(&mut self, publisher: MemberId) {
        self.publishers.entry(publisher).or_default().history = Some(HistoryKind::None);
    }

    /// Whether a stream's missing packets lie before the subscription's start. Only a history has
    /// the messages from before their publisher learned of the subscription. Without one, a new
    /// subscription begins at the first message that arrives.
    fn is_before_start(&self, stream: &StreamId) -> bool {
        let Some(publisher) = self.publishers.get(&stream.sender) else { return false };
        publisher.history == Some(HistoryKind::None)
            && !publisher.streams.contains_key(&source_of(stream))
            && !self.begins_in_past
            && self.began.elapsed() < KNOWN_EVERYWHERE
    }

    /// The publishers whose reading must begin, each with the signal that it may answer now.
    pub(crate) fn take_unread(&mut self) -> Vec<(MemberId, Arc<Notify>)> {
        std::mem::take(&mut self.unread)
    }

    /// Follows a publisher's offer of its history.
    pub(crate) fn on_offer(&mut self, id: MemberId, age: Option<Duration>) {
        let is_read = self.publishers.get(&id).is_some_and(|it| it.verified.is_some());
        if self.begins_in_past && !is_read {
            self.read_past(id, age.is_some(), age.is_some());
        } else if !self.is_partial {
            self.check(id, Check { age, is_owed: false });
        }
    }

    /// Makes a resumed subscription reach a stream's end, or report a gap. A stream for which the
    /// client has no position is owed if its last message is from `since_ms` or later.
    pub(crate) fn expect(&mut self, end: StreamEnd, name: Name, since_ms: u64) {
        let is_owed = match self.resumed.get(&stream_key(&end.stream)) {
            Some(client) => !client.has_reached(end.position),
            None => end.unix_ms >= since_ms,
        };
        if is_owed && !self.is_partial {
            let id = end.stream.sender;
            self.read_past(id, true, false);
            self.fall_behind(id).ends.push((end, name));
        }
    }

    fn read_past(&mut self, id: MemberId, is_owed: bool, is_failure_a_gap: bool) {
        self.check(id, Check { age: Some(Duration::MAX), is_owed });
        self.fall_behind(id).is_failure_a_gap |= is_failure_a_gap;
    }

    pub(crate) fn check(&mut self, id: MemberId, Check { age, is_owed }: Check) {
        let from = self.now().before(age.unwrap_or(Duration::MAX));
        let behind = self.fall_behind(id);
        behind.is_owed |= is_owed;
        behind.is_holding |= is_owed;
        behind.is_suspect |= age.is_some();
        behind.activity.notify_one();
        self.publishers.entry(id).or_default().add_unchecked(from, age.is_some());
    }

    fn fall_behind(&mut self, id: MemberId) -> &mut Behind {
        let since = self.now();
        self.publishers.entry(id).or_default().behind.get_or_insert_with(|| {
            let activity = Arc::new(Notify::new());
            self.unread.push((id, Arc::clone(&activity)));
            self.behind += 1;
            Box::new(Behind {
                since,
                missing: BTreeMap::new(),
                ends: Vec::new(),
                held: VecDeque::new(),
                is_holding: true,
                is_owed: false,
                is_suspect: false,
                is_failure_a_gap: false,
                arrivals: 0,
                activity,
            })
        })
    }

    /// Passes a live event on, holds it back, or leaves it to the history.
    pub(crate) fn push_live(&mut self, item: Named, arrival: Arrival, out: Out<'_>) {
        let Some(stream) = item.delivery.stream() else {
            if let QueueEntry::One(Event::MemberDown { id, reason: DownReason::Left, .. }) =
                item.delivery
            {
                self.forget_left(id);
            }
            return out(item, arrival.age);
        };
        let (id, now) = (stream.sender, self.moment(arrival.now));
        let published = now.before(arrival.age);
        self.meet(&stream, &item.delivery, now);
        if self.would_skip_unchecked(&stream, &item.delivery) {
            let behind = self.fall_behind(id);
            (behind.is_owed, behind.is_suspect, behind.is_holding) = (true, true, true);
        }
        let follows_direct = self.check_direct(id, &item.delivery, arrival.age);
        let is_missing = self.reveals_missing(&stream, &item.delivery);
        let is_holding = follows_direct || self.holds(&stream, &item.delivery);
        let publisher = self.publishers.entry(id).or_default();
        let is_refused =
            arrival.is_queue_full && !self.is_partial && !is_holding && item.delivery.is_recorded();
        if let Some(behind) = &mut publisher.behind {
            behind.arrivals += 1;
            behind.activity.notify_one();
        }
        if !is_holding && !is_missing && !is_refused {
            return self.pass_live(item, Passed::Live(now), arrival.age, out);
        }
        self.fall_behind(id).is_holding = true;
        if is_missing || is_refused {
            self.mark_missing(&item, is_refused);
        }
        if !is_refused {
            self.hold(id, item, published);
        }
    }

    /// Notes a publisher's event. Its history is checked if the publisher is new to a subscription
    /// that begins in the past, or has restarted and may have left messages behind.
    fn meet(&mut self, stream: &StreamId, delivery: &QueueEntry, now: Moment) {
        let (id, age) = (stream.sender, now.since(Moment(0)));
        if self.begins_in_past && age < LATE_SEARCH_TIME && !self.publishers.contains_key(&id) {
            self.read_past(id, false, age < SEARCH_TIME);
        }
        let publisher = self.publishers.entry(id).or_default();
        publisher.history = delivery.stamp().map(|stamp| stamp.history()).or(publisher.history);
        let latest = publisher.latest;
        if latest.is_none_or(|(incarnation, _)| incarnation <= stream.incarnation) {
            publisher.latest = Some((stream.incarnation, now));
        }
        let has_restarted = match latest {
            Some((known, _)) => known < stream.incarnation,
            // An incarnation is at least the second of its start, by its own clock.
            None => delivery.stamp().is_some_and(|stamp| {
                let started_ms = stream.incarnation.0.saturating_mul(1000);
                Duration::from_millis(stamp.unix_ms().saturating_sub(started_ms)) < age
            }),
        };
        if has_restarted && publisher.history == Some(HistoryKind::Restored) && !self.is_partial {
            // Its last messages before the restart could not follow this one.
            self.check(id, Check { age: None, is_owed: true });
        }
    }

    /// Has a publisher's direct records read if this live event follows them. Returns whether.
    fn check_direct(&mut self, id: MemberId, delivery: &QueueEntry, age: Duration) -> bool {
        let QueueEntry::One(Event::Message(message)) = delivery else { return false };
        let Some(reach_ms) = count_of(message, AFTER_DIRECT_HEADER) else { return false };
        if self.is_partial || matches!(self.topics, Topics::Passive(_)) {
            return false;
        }
        let age = Some(Duration::from_millis(reach_ms).saturating_add(age));
        self.check(id, Check { age, is_owed: true });
        true
    }

    /// Whether a live event must wait for a catch-up. A mere check does not delay the next message
    /// of a single topic. With a pattern, another topic may lack an earlier one.
    fn holds(&self, stream: &StreamId, delivery: &QueueEntry) -> bool {
        let Some(publisher) = self.publishers.get(&stream.sender) else { return false };
        let Some(behind) = publisher.behind.as_ref().filter(|it| it.is_holding) else {
            return false;
        };
        let expected = publisher.streams.get(&source_of(stream)).and_then(|it| it.number);
        let is_next = expected.is_some() && expected == delivery.first_number();
        let is_mere_check = behind.held.is_empty() && behind.missing.is_empty();
        !(is_next && is_mere_check && matches!(self.topics, Topics::One(_)))
    }

    /// Whether a stream would begin or resume with this event, although its earlier messages may
    /// lie in a period that is yet to be checked. They could not follow it.
    fn would_skip_unchecked(&self, stream: &StreamId, delivery: &QueueEntry) -> bool {
        let Some(publisher) = self.publishers.get(&stream.sender) else { return false };
        let is_suspect = publisher.behind.as_ref().is_some_and(|behind| behind.is_suspect)
            || publisher.unchecked.is_some_and(|(_, is_known)| is_known);
        is_suspect
            && delivery.is_recorded()
            && delivery.first_number().is_some_and(|number| number > 0)
            && publisher.streams.get(&source_of(stream)).is_none_or(|it| it.is_resumed)
    }

    /// Whether a live event shows that messages are missing which a history may have.
    fn reveals_missing(&self, stream: &StreamId, delivery: &QueueEntry) -> bool {
        let Some(publisher) = self.publishers.get(&stream.sender) else { return false };
        if self.is_partial || publisher.history == Some(HistoryKind::None) {
            return false;
        }
        let position = publisher.streams.get(&source_of(stream));
        if let QueueEntry::One(Event::Gap(gap)) = delivery {
            let end = gap.from.0.saturating_add(gap.packets);
            return gap.is_recoverable && position.is_none_or(|it| it.resume < end);
        }
        // The messages that are held back lie between the position and this one.
        let is_holding = publisher.behind.as_ref().is_some_and(|behind| behind.is_holding);
        let numbers = position.and_then(|it| it.number).zip(delivery.first_number());
        !is_holding && numbers.is_some_and(|(expected, number)| number > expected)
    }

    /// Notes that a stream must be read up to an event, which may have been dropped.
    fn mark_missing(&mut self, item: &Named, is_dropped: bool) {
        let (Some(stream), Some(packets)) = (item.delivery.stream(), item.delivery.extent()) else {
            return;
        };
        let from = self.now().before(TRANSIT_TIME);
        let Some(publisher) = self.publishers.get_mut(&stream.sender) else { return };
        let Some(behind) = &mut publisher.behind else { return };
        let source = source_of(&stream);
        if publisher.streams.get(&source).is_some_and(|it| it.resume >= packets.end) {
            return;
        }
        behind.is_owed = true;
        if behind.missing.len() >= MISSING_MAX && !behind.missing.contains_key(&source) {
            behind.is_failure_a_gap = true;
            let from = from.min(behind.since.before(TRANSIT_TIME));
            return publisher.add_unchecked(from, true);
        }
        let missing = behind.missing.entry(source).or_default();
        missing.until = missing.until.max(packets.end);
        missing.name = missing.name.take().or_else(|| item.name.clone());
        if is_dropped {
            let first = missing.dropped.map_or(packets.start, |(earlier, _)| earlier.from.0);
            missing.dropped = Some((gap(stream, first, packets.end), item.delivery.next_number()));
        }
    }

    /// Sets the limits of the subscription's queue. Half as many bytes may be held back.
    pub(crate) const fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    pub(crate) const fn held_memory(&self) -> usize {
        self.held.memory()
    }

    /// Holds an event back, in place of the publisher's oldest ones if too many are.
    fn hold(&mut self, id: MemberId, item: Named, published: Moment) {
        self.held.add(&item.delivery);
        self.fall_behind(id).held.push_back((item, published));
        let limits = Limits { bytes: self.limits.bytes / 2, ..self.limits };
        while self.held.exceeds(limits)
            && let Some((oldest, _)) = self.fall_behind(id).held.pop_front()
        {
            self.held.remove(&oldest.delivery);
            self.mark_missing(&oldest, true);
        }
    }

    /// Passes on what is new of a live event.
    fn pass_live(&mut self, item: Named, passed: Passed, age: Duration, out: Out<'_>) {
        let Named { delivery, name } = item;
        let (Some(stream), Some(packets)) = (delivery.stream(), delivery.extent()) else { return };
        let is_owed = matches!(delivery, QueueEntry::One(Event::Gap(gap)) if gap.is_recoverable);
        if is_owed && self.is_before_start(&stream) {
            return;
        }
        if !is_owed && self.is_superseded(&stream) {
            return;
        }
        let position = self.position_mut(&stream, packets.start, passed);
        let mut emit = |delivery| out(Named { delivery, name: name.clone() }, age);
        match delivery {
            QueueEntry::One(Event::Gap(gap)) => {
                if let Some(lost) = position.lose(gap, None) {
                    emit(Event::Gap(lost).into());
                }
            }
            messages => position.pass(messages, position.read_until, &mut emit),
        }
        if packets.end > position.read_until {
            position.passed = passed;
        }
        self.forget_oldest();
    }

    /// Whether a stream appears only after its sender's later incarnation has begun on the topic.
    /// The core delivers such a one only for its retained messages, which are outdated by then.
    fn is_superseded(&self, stream: &StreamId) -> bool {
        let Some(publisher) = self.publishers.get(&stream.sender) else { return false };
        if publisher.streams.contains_key(&source_of(stream)) {
            return false;
        }
        let next = Incarnation(stream.incarnation.0.saturating_add(1));
        let later = publisher.streams.range(Source { incarnation: next, topic: TopicId([0; 8]) }..);
        let mut later = later.take_while(|(source, _)| !is_direct(source.incarnation));
        later.any(|(source, _)| source.topic == stream.topic)
    }

    /// A stream's position, which begins at `packet` if there is none.
    fn position_mut(&mut self, stream: &StreamId, packet: u64, passed: Passed) -> &mut Position {
        let streams = &mut self.publishers.entry(stream.sender).or_default().streams;
        let position = streams.entry(source_of(stream)).or_insert_with(|| {
            self.positions += 1;
            let key = (!self.resumed.is_empty()).then(|| stream_key(stream));
            let resumed = key.and_then(|key| self.resumed.remove(&key));
            Box::new(resumed.map_or_else(|| Position::at(packet, passed), Position::resumed))
        });
        self.tick += 1;
        position.tick = self.tick;
        position
    }

    /// Forgets a publisher that has taken its history with it. The core drops its late packets.
    fn forget_left(&mut self, id: MemberId) {
        let is_over = |it: &Publisher| {
            it.behind.is_none()
                && it.floor.is_none()
                && !it.history.is_some_and(HistoryKind::is_durable)
        };
        if self.publishers.get(&id).is_some_and(is_over) {
            self.positions -= self.publishers.remove(&id).map_or(0, |it| it.streams.len());
        }
    }

    /// Applies the limits. Whatever is older than a forgotten position counts as passed on.
    fn forget_oldest(&mut self) {
        if self.positions > POSITIONS_MAX {
            let all = self.publishers.values().flat_map(|it| it.streams.values());
            let oldest = nth_part(all.map(|position| position.tick).collect());
            for publisher in self.publishers.values_mut() {
                self.positions -= publisher.forget_until(oldest);
            }
        }
        if self.publishers.len() > PUBLISHERS_MAX + self.behind {
            let last_seen = |it: &Publisher| it.latest.map_or(self.floor, |(_, at)| at);
            let live = self.publishers.values().filter(|it| it.behind.is_none());
            let oldest = nth_part(live.map(last_seen).collect());
            self.publishers.retain(|_, it| it.behind.is_some() || last_seen(it) > oldest);
            self.positions = self.publishers.values().map(|it| it.streams.len()).sum();
            self.floor = self.floor.max(oldest);
        }
    }
}

/// The highest of the lowest [`FORGOTTEN_PART`] of some values, which are not empty.
fn nth_part<T: Ord + Copy>(mut values: Vec<T>) -> T {
    let part = values.len() / FORGOTTEN_PART;
    *values.select_nth_unstable(part).1
}

impl Publisher {
    fn add_unchecked(&mut self, from: Moment, is_known: bool) {
        let (earlier, was_known) = self.unchecked.unwrap_or((from, is_known));
        self.unchecked = Some((from.min(earlier), is_known || was_known));
    }

    /// Forgets the positions up to a tick that lack nothing. Returns how many.
    fn forget_until(&mut self, tick: u64) -> usize {
        let before = self.streams.len();
        self.streams.retain(|source, position| {
            let is_missing = self.behind.as_ref().is_some_and(|it| it.missing.contains_key(source));
            if position.tick > tick || is_missing {
                return true;
            }
            match position.passed {
                Passed::Live(at) => self.forgotten = self.forgotten.max(Some(at)),
                Passed::Read(Index::MAX) => (),
                Passed::Read(index) => self.floor = self.floor.max(Some(index + 1)),
            }
            false
        });
        before - self.streams.len()
    }
}
