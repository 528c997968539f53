//! The side of a catch-up that takes records from a publisher's history.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use spinglass_core::multicast::{Assembled, Assembler, HistoryKind, Run};
use spinglass_core::{Gap, Incarnation, MemberId, StreamId};

use super::position::{Passed, Position, gap};
use super::{CatchUp, Missing, Out, Publisher, TRANSIT_TIME, source_of, stream_of};
use crate::delivery::event::Event;
use crate::delivery::item::{Named, QueueEntry};
use crate::delivery::names::Name;
use crate::delivery::past::stream_key;
use crate::delivery::temporary::StreamEnd;
use crate::history_log::record::{Index, Record, Source, Span};

/// A new subscription can get a live message from this many nanoseconds before its start. It is
/// then owed the rest of that stream.
const EARLY_NANOS: Index = 20_000_000_000;

/// The part of a history that a subscription needs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Need {
    /// The index to read from, unless that turns out to be too late.
    pub(crate) from: Index,
    /// Nothing before this index is owed.
    pub(crate) floor: Index,
    /// Whether the history must be read to its present end, rather than until nothing is missing.
    pub(crate) is_check: bool,
    /// Whether records that nobody remembers are a gap.
    pub(crate) reports_forgotten: bool,
}

/// The state of a subscription whose publisher does not answer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Waiting {
    pub(crate) is_owed: bool,
    pub(crate) is_durable: bool,
    /// Whether it had closed before this subscription began.
    pub(crate) has_closed: bool,
    /// The count of the publisher's live events.
    pub(crate) arrivals: u64,
}

/// How far a stream lacked messages at some time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Lack {
    source: Source,
    /// The packet after them, and the number of the next message if that is known.
    until: u64,
    number: Option<u64>,
}

/// One reading of a history in its order.
#[derive(Debug)]
pub(crate) struct Pass {
    pub(crate) publisher: MemberId,
    /// The indices that were read.
    pub(crate) read: Range<Index>,
    /// Whether no earlier record is owed, so that whatever it does not find is lost.
    pub(crate) is_final: bool,
    pub(crate) reports_forgotten: bool,
    /// Records before this index are too old for the subscription.
    pub(crate) stale_until: Index,
    open: BTreeMap<Source, OpenMessage>,
}

/// A message that is partly read.
#[derive(Debug, Default)]
struct OpenMessage {
    assembler: Assembler,
    /// The record in which it starts.
    index: Index,
    next_packet: u64,
    /// The size of the runs that it has been in so far.
    bytes: usize,
}

/// A stream lacks records from before the pass.
#[derive(Debug)]
pub(crate) struct Rewind;

impl Pass {
    /// An upper bound on the bytes of the messages that are partly read.
    pub(crate) fn open_bytes(&self) -> usize {
        self.open.values().map(|open| open.bytes).sum()
    }

    pub(crate) fn new(publisher: MemberId, read: Range<Index>, floor: Index) -> Self {
        let (is_final, open) = (read.start <= floor, BTreeMap::new());
        Self { publisher, read, is_final, reports_forgotten: false, stale_until: 0, open }
    }

    /// The lowest index from which this pass is repeated after a [`Rewind`].
    pub(crate) const fn rewind_limit(&self, floor: Index) -> Index {
        if self.is_final { floor.saturating_sub(EARLY_NANOS) } else { floor }
    }

    /// Whether it has read all that is owed, but not the time before that from which live messages
    /// can come.
    fn may_lack_early(&self, floor: Index) -> bool {
        (self.rewind_limit(floor) + 1..=floor).contains(&self.read.start)
    }
}

impl Position {
    /// Whether no message is missing between this position and a run.
    fn meets(&self, run: &Run) -> bool {
        run.first <= self.resume
            || match self.number.zip(run.stamp.number()) {
                Some((next, first)) => first <= next,
                None => run.first < self.next || run.first == self.next && run.start == Some(0),
            }
    }
}

impl CatchUp {
    /// The number of publishers that the subscription is behind.
    pub(crate) const fn behind(&self) -> usize {
        self.behind
    }

    /// The age of the oldest message that a new catch-up may need.
    pub(crate) fn reach(&self, id: MemberId) -> Duration {
        let (now, publisher) = (self.now(), self.publishers.get(&id));
        let unchecked = publisher.and_then(|it| it.unchecked).map_or(now, |(from, _)| from);
        now.since(unchecked.min(now.before(TRANSIT_TIME)).max(self.floor))
    }

    pub(crate) fn waiting(&self, id: MemberId) -> Option<Waiting> {
        let publisher = self.publishers.get(&id)?;
        let (behind, is_durable) =
            (publisher.behind.as_ref()?, publisher.history.is_some_and(HistoryKind::is_durable));
        let has_closed = behind.ends.iter().any(|(end, _)| end.has_closed);
        Some(Waiting { is_owed: behind.is_owed, is_durable, has_closed, arrivals: behind.arrivals })
    }

    /// Notes that a publisher's history has pages for this subscription.
    pub(crate) fn owe(&mut self, id: MemberId, history: HistoryKind) {
        let behind = self.fall_behind(id);
        (behind.is_owed, behind.is_failure_a_gap) = (true, true);
        self.publishers.entry(id).or_default().history = Some(history);
    }

    /// Takes the period to check. The publisher's clock is within `now`.
    pub(crate) fn take_need(&mut self, id: MemberId, now: &Range<Index>) -> Need {
        let moment = self.now();
        let index = |clock: Index, at| clock.saturating_sub(moment.since(at).as_nanos() as u64);
        let own_floor = index(now.start, self.floor);
        let behind = self.fall_behind(id);
        behind.is_holding = true;
        let missing = (!behind.missing.is_empty()).then(|| behind.since.before(TRANSIT_TIME));
        let publisher = self.publishers.entry(id).or_default();
        let forgotten = publisher.forgotten.take().map_or(0, |at| index(now.end, at));
        let floor = publisher.floor.unwrap_or(own_floor).max(forgotten);
        publisher.floor = Some(floor);
        let unchecked = publisher.unchecked.take();
        let from = unchecked.map(|(from, _)| from).into_iter().chain(missing).min();
        Need {
            from: from.map_or(now.start, |from| index(now.start, from)).max(floor),
            floor,
            is_check: unchecked.is_some(),
            reports_forgotten: unchecked.is_some_and(|(_, is_known)| is_known),
        }
    }

    /// The range that a pass from `from` on has behind it before it begins.
    pub(crate) fn verified_from(&self, id: MemberId, from: Index) -> Range<Index> {
        let verified = self.publishers.get(&id).and_then(|it| it.verified.clone());
        verified.filter(|it| it.start <= from && from <= it.end).unwrap_or(from..from)
    }

    /// The positions by which a publisher can leave out records from `cursor` on, which is at most
    /// `age` old.
    pub(crate) fn positions(&self, id: MemberId, cursor: Index, age: Duration) -> Vec<(u64, u64)> {
        let since = self.now().before(age);
        let mut positions = Vec::new();
        for (source, position) in self.publishers.get(&id).into_iter().flat_map(|it| &it.streams) {
            let is_ahead = match position.passed {
                Passed::Live(at) => at >= since,
                Passed::Read(index) => index >= cursor,
            };
            if is_ahead {
                positions.push((stream_key(&stream_of(id, *source)), position.listed()));
            }
        }
        positions.extend(self.resumed.iter().map(|(key, position)| (*key, position.first)));
        positions
    }

    /// The streams that lack messages.
    pub(crate) fn missing(&mut self, id: MemberId) -> Vec<Lack> {
        let mut lacks = Vec::new();
        for (source, Missing { until, dropped, .. }) in &self.fall_behind(id).missing {
            let last = dropped.filter(|(gap, _)| gap.from.0 + gap.packets == *until);
            let number = last.and_then(|(_, number)| number);
            lacks.push(Lack { source: *source, until: *until, number });
        }
        lacks
    }

    /// Makes a pass read its partly read messages to their ends, which may not come live.
    pub(crate) fn await_open(&mut self, pass: &Pass) {
        let missing = &mut self.fall_behind(pass.publisher).missing;
        for (source, OpenMessage { assembler, .. }) in &pass.open {
            let until = assembler.open_since().map_or(0, |first| first.0 + 1);
            let missing = missing.entry(*source).or_default();
            missing.until = missing.until.max(until);
        }
    }

    fn position_of(&mut self, stream: &StreamId) -> Option<Position> {
        if !self.resumed.is_empty() && self.resumed.contains_key(&stream_key(stream)) {
            return Some(*self.position_mut(stream, 0, Passed::Read(0)));
        }
        self.publishers.get(&stream.sender)?.streams.get(&source_of(stream)).map(|it| **it)
    }

    /// Passes on what is new of a record, whose topic has this name.
    pub(crate) fn push_record(
        &mut self,
        pass: &mut Pass,
        record: Record<'_>,
        name: Option<&Name>,
        out: Out<'_>,
    ) -> Result<(), Rewind> {
        let mut emit = |delivery| out(Named { delivery, name: name.cloned() }, Duration::ZERO);
        let id = pass.publisher;
        let source = match record {
            Record::Run { index, source, name, run } if index < pass.stale_until => {
                self.push_evicted(pass, source, &Span::of(index, name.into(), &run), &mut emit)?;
                source
            }
            Record::Run { index, source, run, .. } => {
                self.push_run(pass, stream_of(id, source), index, &run, &mut emit)?;
                source
            }
            Record::Evicted { source, span } => {
                self.push_evicted(pass, source, &span, &mut emit)?;
                source
            }
            Record::Forgotten(index) => {
                let publisher = self.publishers.entry(id).or_default();
                if pass.reports_forgotten && publisher.reported < index {
                    publisher.reported = index;
                    self.report_unknown(id, out);
                }
                return Ok(());
            }
        };
        let publisher = self.publishers.entry(id).or_default();
        if let Some((behind, position)) =
            publisher.behind.as_mut().zip(publisher.streams.get(&source))
            && behind.missing.get(&source).is_some_and(|missing| missing.until <= position.resume)
        {
            behind.missing.remove(&source);
        }
        self.forget_oldest();
        Ok(())
    }

    fn floor_of(&self, id: MemberId) -> Index {
        self.publishers.get(&id).and_then(|it| it.floor).unwrap_or(0)
    }

    /// Whether a live event that starts before this packet was left to the history.
    fn has_dropped(&self, stream: &StreamId, end: u64) -> bool {
        let behind = self.publishers.get(&stream.sender).and_then(|it| it.behind.as_ref());
        let missing = behind.and_then(|behind| behind.missing.get(&source_of(stream)));
        missing.and_then(|it| it.dropped).is_some_and(|(dropped, _)| dropped.from.0 < end)
    }

    fn push_run(
        &mut self,
        pass: &mut Pass,
        stream: StreamId,
        index: Index,
        run: &Run,
        emit: &mut impl FnMut(QueueEntry),
    ) -> Result<(), Rewind> {
        let (source, end) = (source_of(&stream), run.end());
        let continued = pass.open.remove(&source).filter(|it| it.next_packet == run.first);
        let (known, floor) = (self.position_of(&stream), self.floor_of(stream.sender));
        let is_continuous = match known {
            Some(position) if end <= position.resume => return Ok(()),
            Some(position) => continued.is_some() || position.meets(run),
            None if index < floor && !self.has_dropped(&stream, end) => return Ok(()),
            None => run.first == 0 || pass.is_final,
        };
        let may_be_early = known.is_some_and(|it| matches!(it.passed, Passed::Live(_)))
            && pass.may_lack_early(floor);
        if !is_continuous && (!pass.is_final || may_be_early) {
            return Err(Rewind);
        }
        let position = self.position_mut(&stream, run.first, Passed::Read(index));
        if !is_continuous {
            let lost = position.lose(gap(stream, position.resume, run.first), run.stamp.number());
            if let Some(gap) = lost {
                emit(Event::Gap(gap).into());
            }
        }
        let OpenMessage { mut assembler, index: began, bytes, .. } = continued.unwrap_or_default();
        // A client's position stays in force for all messages that start in its packet.
        let floor = if position.is_resumed { 0 } else { position.next };
        let pushed = assembler.push_recorded(stream, run, |assembled| {
            let delivery = match assembled {
                Assembled::One(whole) => Event::Message(whole.of(stream)).into(),
                Assembled::Batch(batch) => QueueEntry::Batch(batch),
            };
            position.pass(delivery, floor, emit);
        });
        if pushed.is_err() {
            emit(Event::Gap(gap(stream, end - 1, end)).into());
            position.number = None;
        }
        let open = assembler.open_since();
        if !position.is_resumed {
            position.resume = position.resume.max(open.map_or(end, |first| first.0));
            position.next = position.next.max(end);
        }
        position.read_until = position.read_until.max(end);
        position.passed = Passed::Read(index);
        if let Some(first) = open {
            let (index, before) = if first.0 < run.first { (began, bytes) } else { (index, 0) };
            let bytes = before + run.content.len();
            pass.open.insert(source, OpenMessage { assembler, index, next_packet: end, bytes });
        }
        Ok(())
    }

    fn push_evicted(
        &mut self,
        pass: &mut Pass,
        source: Source,
        span: &Span,
        emit: &mut impl FnMut(QueueEntry),
    ) -> Result<(), Rewind> {
        let (stream, floor) = (stream_of(pass.publisher, source), self.floor_of(pass.publisher));
        let mut lost = gap(stream, span.packets.start, span.packets.end);
        let is_continuous = match self.position_of(&stream) {
            Some(position) if span.packets.end <= position.next && !span.is_open => return Ok(()),
            Some(position) => {
                lost = gap(stream, position.resume.min(span.packets.start), span.packets.end);
                span.packets.start <= position.next
            }
            None if span.last < floor => return Ok(()),
            None => {
                let messages = span.messages.as_ref().filter(|_| span.first >= floor);
                lost.messages = messages.map(|numbers| numbers.end - numbers.start);
                span.packets.start == 0
            }
        };
        if !is_continuous && !pass.is_final {
            return Err(Rewind);
        }
        pass.open.remove(&source);
        let position = self.position_mut(&stream, span.packets.start, Passed::Read(span.last));
        let lost = position.lose(lost, span.messages.as_ref().map(|numbers| numbers.end));
        if let Some(gap) = lost {
            emit(Event::Gap(gap).into());
        }
        position.read_until = position.read_until.max(span.packets.end);
        Ok(())
    }

    /// Reports that an unknown number of a publisher's messages is lost, on any of the topics.
    pub(crate) fn report_unknown(&self, sender: MemberId, out: Out<'_>) {
        let stream = StreamId { topic: self.topics.id(), sender, incarnation: Incarnation(0) };
        out(Named { delivery: Event::Gap(gap(stream, 0, 1)).into(), name: None }, Duration::ZERO);
    }

    /// Decides about the streams that were `missing` before a pass listed the history's end.
    /// `running` is the incarnation that has answered, which may still complete a message.
    pub(crate) fn settle(
        &mut self,
        pass: &mut Pass,
        missing: Vec<Lack>,
        running: Incarnation,
        out: Out<'_>,
    ) -> Result<(), Rewind> {
        let may_lack_early = pass.may_lack_early(self.floor_of(pass.publisher));
        for Lack { source, until, number } in missing {
            let stream = stream_of(pass.publisher, source);
            let (position, is_running) = (self.position_of(&stream), source.incarnation == running);
            let behind = self.fall_behind(pass.publisher);
            let Some(missing) = behind.missing.get(&source).cloned() else { continue };
            let is_coming = |it: Position| it.resume >= until || is_running && it.next >= until;
            let has_begun = position.is_some() || missing.dropped.is_some();
            if position.is_some_and(is_coming) {
                continue;
            } else if !pass.is_final || has_begun && may_lack_early {
                return Err(Rewind);
            } else if missing.until == until {
                behind.missing.remove(&source);
            }
            pass.open.remove(&source);
            // Otherwise the packets are older than the subscription, or belong to another topic.
            let is_owed = has_begun || !is_running;
            let first =
                missing.dropped.map_or_else(|| until.saturating_sub(1), |(gap, _)| gap.from.0);
            let next = self.first_held(&stream).filter(|(packet, _)| *packet == until);
            let position = self.position_mut(&stream, first, Passed::Read(pass.read.end));
            let number = next.and_then(|(_, number)| number).or(number);
            let lost = position.lose(gap(stream, position.resume, until), number);
            if let Some(gap) = lost.filter(|_| is_owed) {
                out(Named { delivery: Event::Gap(gap).into(), name: missing.name }, Duration::ZERO);
            }
        }
        Ok(())
    }

    /// Whether nothing of a publisher is known to be missing, and no period waits for a check.
    pub(crate) fn is_complete(&self, id: MemberId) -> bool {
        self.publishers.get(&id).is_none_or(|publisher| {
            publisher.unchecked.is_none()
                && publisher.behind.as_ref().is_none_or(|behind| behind.missing.is_empty())
        })
    }

    /// Ends a catch-up that [is complete](Self::is_complete).
    pub(crate) fn finish(&mut self, pass: &Pass, out: Out<'_>) {
        let verified = &mut self.publishers.entry(pass.publisher).or_default().verified;
        let joined = verified.take().filter(|it| it.end >= pass.read.start);
        let start = joined.map_or(pass.read.start, |it| it.start.min(pass.read.start));
        // A partly read message is left to the live stream, which may yet lose it.
        let end = pass.open.values().map(|open| open.index).fold(pass.read.end, Index::min);
        *verified = Some(start..end.max(start));
        self.go_live(pass.publisher, out);
    }

    /// Lets a publisher's live events go on while its history is still tried, if none is missing.
    pub(crate) fn stop_holding(&mut self, id: MemberId, out: Out<'_>) -> bool {
        let joins_midway = self.joins_midway(id);
        let behind = self.fall_behind(id);
        let may_stop = behind.missing.is_empty() && !behind.is_failure_a_gap && !joins_midway;
        if may_stop {
            behind.is_holding = false;
            self.release(id, out);
        }
        may_stop
    }

    /// Whether the subscription would begin in the middle of a stream with an event that it holds
    /// back. No later check could bring the messages before that.
    fn joins_midway(&self, id: MemberId) -> bool {
        let Some(Publisher { behind: Some(behind), streams, .. }) = self.publishers.get(&id) else {
            return false;
        };
        let mut met = BTreeSet::new();
        for (Named { delivery, .. }, _) in &behind.held {
            let Some(source) = delivery.stream().as_ref().map(source_of) else { continue };
            let is_first = !streams.contains_key(&source) && met.insert(source);
            if is_first && delivery.first_number().is_some_and(|number| number > 0) {
                return true;
            }
        }
        false
    }

    /// Ends a catch-up whose publisher does not answer. `unchecked` is the age of the period that
    /// it was to check, which a later catch-up does.
    pub(crate) fn give_up(&mut self, id: MemberId, unchecked: Option<Duration>, out: Out<'_>) {
        let behind = self.fall_behind(id);
        let missing = std::mem::take(&mut behind.missing);
        let ends = std::mem::take(&mut behind.ends);
        // A publisher that was waited for in vain is not waited for again at each new stream.
        let stays_suspect = behind.is_suspect && !behind.is_owed;
        if behind.is_failure_a_gap && missing.is_empty() && ends.is_empty() {
            self.report_unknown(id, out);
        }
        for (source, Missing { until, dropped, name }) in missing {
            let stream = stream_of(id, source);
            if dropped.is_none() && self.is_before_start(&stream) {
                continue;
            }
            // The gaps among the held events report the rest.
            let (end, number) = match (self.first_held(&stream), dropped) {
                (Some((packet, Some(number))), _) => (packet, Some(number)),
                (_, Some((gap, number))) => (gap.from.0 + gap.packets, number),
                (Some(_), None) => continue,
                (None, None) => (until, None),
            };
            let first = dropped.map_or_else(|| end.saturating_sub(1), |(gap, _)| gap.from.0);
            let passed = Passed::Live(self.now());
            let position = self.position_mut(&stream, first, passed);
            if let Some(gap) = position.lose(gap(stream, position.resume, end), number) {
                out(Named { delivery: Event::Gap(gap).into(), name }, Duration::ZERO);
            }
        }
        for (end, name) in ends {
            if let Some(gap) = self.gap_before(&end) {
                out(Named { delivery: Event::Gap(gap).into(), name: Some(name) }, Duration::ZERO);
            }
        }
        if let Some(age) = unchecked {
            let from = self.now().before(age);
            self.publishers.entry(id).or_default().add_unchecked(from, stays_suspect);
        }
        self.go_live(id, out);
    }

    /// The gap for what was not passed on of a stream that has come to this end.
    fn gap_before(&mut self, end: &StreamEnd) -> Option<Gap> {
        let (position, last) = (self.position_of(&end.stream), end.position.last);
        if position.is_some_and(|it| !it.is_resumed && it.next > last) {
            return None;
        }
        // A client may have a part of the last packet, and knows a new event by a later packet.
        let first = position.map_or(0, |it| it.resume.min(last));
        Some(gap(end.stream, first, last.saturating_add(2)))
    }

    /// The packet and the number of a stream's first message that is held back.
    fn first_held(&mut self, stream: &StreamId) -> Option<(u64, Option<u64>)> {
        let held = self.fall_behind(stream.sender).held.iter().map(|(item, _)| &item.delivery);
        let mut held = held.filter(|delivery| delivery.stream() == Some(*stream));
        held.find_map(|delivery| Some((delivery.packets()?.start, delivery.first_number())))
    }

    fn go_live(&mut self, id: MemberId, out: Out<'_>) {
        self.release(id, out);
        self.publishers.entry(id).or_default().behind = None;
        self.behind -= 1;
    }

    fn release(&mut self, id: MemberId, out: Out<'_>) {
        let now = self.now();
        for (item, published) in std::mem::take(&mut self.fall_behind(id).held) {
            self.held.remove(&item.delivery);
            self.pass_live(item, Passed::Live(now), now.since(published), out);
        }
    }
}
