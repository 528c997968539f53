//! Asks a publisher what it has sent. A list only opens holes in streams, which are then fetched.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use super::call::{Liveness, Source};
use super::{MayRead, ago, send};
use crate::id::{Incarnation, MemberId, StreamId, TopicId};
use crate::interest::share::Rating;
use crate::multicast::retention::keep::TAIL_ROUNDS;
use crate::multicast::streams::idle::is_over;
use crate::multicast::streams::positions::Position;
use crate::multicast::streams::stream::Stream;
use crate::multicast::subscription::start::{START_MARGIN, StartPoint};
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::wire::multicast::history::{Body, Listed, Next};

/// The next pages are asked for only while fewer packets than this are missing.
const MISSING_MAX: usize = 512;
/// Lists reach further before a subscription than the start of any of its streams does, so that no
/// earlier message turns up after a list was complete.
const LISTED_MARGIN: Duration = START_MARGIN.saturating_add(Duration::from_millis(50));

/// A list that is being read.
#[derive(Debug)]
pub(super) struct Listing {
    call: u32,
    pub(super) period: Range<Instant>,
    cursor: u64,
    /// When the next page is overdue; `None` if it was not asked for.
    due: Option<Instant>,
}

impl Multicast {
    /// Asks a publisher what it has sent since this time.
    pub(super) fn list_since(&mut self, sender: MemberId, since: Instant, cx: &mut Cx<'_>) {
        let Some(first) = self.first_subscribed(cx) else { return };
        let since = since.max(ago(first, LISTED_MARGIN));
        self.with_source(sender, |multicast, source| {
            source.wanted = Some(source.wanted.map_or(since, |wanted| wanted.min(since)));
            multicast.call(sender, source, cx);
            multicast.advance(sender, source, cx);
        });
    }

    /// Lists the topics that no member has named, since a pattern may match them.
    pub(super) fn list_unnamed(&mut self, cx: &mut Cx<'_>) {
        let rounds = u32::from(self.config.give_up_rounds_min);
        let is_unnamed = |it: &&Stream| {
            it.newest.round() + rounds == self.round
                && it.assembler.is_none()
                && self.reads_history(it)
        };
        let senders = self.streams.active().filter(is_unnamed).map(|it| it.id.sender);
        for sender in senders.collect::<BTreeSet<_>>() {
            self.list_since(sender, ago(cx.now, self.config.round * (TAIL_ROUNDS + rounds)), cx);
        }
    }

    /// Lists what a publisher has sent in a period, unless that was done. Once nothing of it is
    /// awaited any more, returns the time before which that holds.
    pub(crate) fn confirm(
        &mut self,
        sender: MemberId,
        period: Range<Instant>,
        cx: &mut Cx<'_>,
    ) -> Option<Instant> {
        if sender == self.own {
            return Some(ago(cx.now, self.unsent_age(cx)));
        }
        let source = self.history.as_ref().and_then(|it| it.sources.get(&sender));
        let confirmed = source.and_then(|it| it.confirmed).filter(|it| it.0 >= period.end);
        let Some((until, round)) = confirmed else {
            if source.and_then(|it| it.call.as_ref()).is_none_or(|call| call.listing.is_none()) {
                self.list_since(sender, period.start, cx);
            }
            return (!self.is_calling(sender)).then_some(cx.now);
        };
        let is_awaited = |it: &Stream| {
            it.holes().values().next().is_some_and(|hole| hole.noticed_round <= round)
                || it.held(it.next()).is_some_and(|held| held.round <= round || it.credit == 0)
                || it.first_round <= round && self.is_unresolved(it.id.topic)
        };
        let mut streams = self.streams.active().filter(|it| it.id.sender == sender);
        (!streams.any(|it| self.reads_history(it) && is_awaited(it))).then_some(until)
    }

    /// The packets that gossip may ask `to` for. Their publisher would answer from its history, but
    /// old ones are left to a call, whose list gives the ages that subscriptions need.
    pub(in crate::multicast) fn without_undated(
        &self,
        to: SocketAddr,
        id: StreamId,
        packets: &[u64],
        cx: &Cx<'_>,
    ) -> Vec<u64> {
        let is_universal = self.history.as_ref().is_some_and(|it| it.is_universal);
        let stream = self.streams.get(&id).filter(|it| {
            (self.limits_ages() || is_universal && !it.upstream.delays(self.round))
                && cx.members.address_of(id.sender) == Some(to)
                && self.reads_history(it)
        });
        let Some(stream) = stream else { return packets.into() };
        // Of those beyond the stream's end, the newest shows which others are old.
        let was_quiet = stream.newest.quiet_rounds(self.round) > self.give_up_rounds;
        let is_dated = |(index, sequence): &(usize, &u64)| {
            !stream.holes().get(sequence).map_or(*index > 0 && was_quiet, |hole| hole.is_kept)
                || **sequence < stream.history.dated_until()
                || stream.newest.is_retained()
        };
        packets.iter().enumerate().filter(is_dated).map(|(_, sequence)| *sequence).collect()
    }

    /// Begins a wanted list, and asks for the next pages if they are due. Returns whether the last
    /// request has timed out.
    pub(super) fn advance_list(
        &mut self,
        to: SocketAddr,
        source: &mut Source,
        (round_trip, timeout): (Duration, Duration),
        cx: &mut Cx<'_>,
    ) -> bool {
        let Some(call) = &mut source.call else { return false };
        if call.listing.is_none()
            && let Some(since) = source.wanted.take()
        {
            let known = source.listed.as_ref().filter(|listed| listed.contains(&since));
            // Packets in transit during the last list may have been lost since.
            let since = known.map_or(since, |listed| since.max(ago(listed.end, round_trip)));
            let number = self.rng.below(u32::MAX.into()) as u32;
            call.listing =
                Some(Listing { call: number, period: since..cx.now, cursor: 0, due: None });
            self.limit_stats_mut().history_calls += 1;
        }
        let streams = || call.fetch.queue.iter().filter_map(|id| self.streams.get(id));
        let has_room = || streams().flat_map(|it| call.fetch.holes(it)).nth(MISSING_MAX).is_none();
        let is_due = |it: &Listing| it.due.map_or_else(has_room, |due| due <= cx.now);
        let is_due = call.listing.as_ref().is_some_and(is_due);
        let Some(listing) = call.listing.as_mut().filter(|_| is_due) else { return false };
        let (age, cursor) = (cx.now.since(listing.period.start) + round_trip, listing.cursor);
        let interest = self.encoded_interest();
        send(to, Body::List { call: listing.call, age, cursor, interest }, cx);
        listing.due.replace(cx.now + timeout).is_some()
    }

    /// Opens a hole for each listed packet that is missing, and returns the topics of those.
    /// `may_read` says whether this member may read a topic.
    pub(super) fn on_page(
        &mut self,
        (sender, incarnation): (MemberId, Incarnation),
        (number, cursor, next): (u32, u64, Next),
        entries: Vec<Listed>,
        may_read: MayRead<'_>,
        cx: &mut Cx<'_>,
    ) -> Vec<TopicId> {
        let mut topics = Vec::new();
        if !self.is_calling(sender) {
            return topics;
        }
        self.with_source(sender, |multicast, source| {
            let Some(call) = &mut source.call else { return };
            let is_next = |it: &&mut Listing| (it.call, it.cursor) == (number, cursor);
            let Some(listing) = call.listing.as_mut().filter(is_next) else { return };
            match next {
                Next::Sent(cursor) => listing.cursor = cursor,
                Next::Unsent(cursor) => (listing.cursor, listing.due) = (cursor, None),
                Next::End(unsent) => {
                    source.confirmed = Some((ago(listing.period.end, unsent), multicast.round));
                    let earlier =
                        source.listed.as_ref().filter(|it| it.end >= listing.period.start);
                    let start = earlier
                        .map_or(listing.period.start, |it| it.start.min(listing.period.start));
                    (source.listed, call.listing) = (Some(start..listing.period.end), None);
                }
            }
            (call.unanswered, call.heard) = (0, cx.now);
            source.liveness = Liveness::Answered;
            if next != Next::Unsent(cursor) {
                call.fetch.on_page();
            }
            let rtt = cx.members.address_of(sender).and_then(|address| cx.paths.rtt(address));
            for mut entry in entries {
                entry.age += rtt.map_or(Duration::ZERO, |rtt| rtt.expected() / 2);
                let id = StreamId { topic: entry.topic, sender, incarnation };
                if multicast.expect_listed(id, &entry, may_read, cx)
                    && let Some(stream) = multicast.streams.peek_mut(&id)
                {
                    stream.history.on_sent(entry.packets.end, ago(cx.now, entry.age));
                    call.fetch.add(stream);
                    topics.push(id.topic);
                } else if multicast.streams.contains(&id) && multicast.is_unresolved(id.topic) {
                    // Its packets have come, and wait for the name.
                    topics.push(id.topic);
                }
            }
            // An empty answer from a publisher without budget is asked again in the next round.
            if !matches!(next, Next::Sent(_)) && next != Next::Unsent(cursor) {
                multicast.advance(sender, source, cx);
            }
        });
        topics
    }

    /// Makes a stream wait for listed packets, if they were published during a subscription and
    /// have not arrived. Returns whether it lacks any.
    fn expect_listed(
        &mut self,
        id: StreamId,
        entry: &Listed,
        may_read: MayRead<'_>,
        cx: &mut Cx<'_>,
    ) -> bool {
        let (plain, Range { start, end }) = (id.topic.plain(), entry.packets.clone());
        if !entry.text.is_empty() && TopicId::of_text(&entry.text, cx.crypto) == plain {
            cx.members.learn_text(plain, &entry.text);
        }
        let sent = ago(cx.now, entry.age) + LISTED_MARGIN;
        let is_owed = self.subscribed_since(plain, cx).is_some_and(|since| since <= sent);
        if !is_owed
            || !self.has_history_topic(plain)
            || !may_read(cx.members.text(plain).map(AsRef::as_ref))
            || self.has_ended(&id)
            || is_over(&id, cx)
        {
            return false;
        }
        if !self.streams.contains(&id) {
            let known = self.position(&id);
            let resumed = known.filter(|position| self.is_still_subscribed(id, *position, cx));
            match resumed {
                Some(position) if position.next >= end => return false,
                Some(_) => (),
                // Its packets may have been delivered.
                None if known.is_none()
                    && self.idle.as_ref().is_some_and(|it| it.has_forgotten) =>
                {
                    return false;
                }
                None => {
                    let perhaps = self.perhaps(id.topic, cx).map_or(Rating::NONE, |it| it.1);
                    let fraction = self.fraction(id.topic).max(perhaps.of_topic(id.topic));
                    let position = Position { next: start, round: self.round, fraction };
                    self.idle.get_or_insert_default().positions.insert(id, position, 0);
                }
            }
            self.revive(id, cx);
            if let Some(stream) =
                self.streams.get_mut(&id).filter(|_| resumed.is_none() && start > 0)
            {
                // The list may begin later than the subscription, so the publisher is asked.
                (stream.floor, stream.resumes) = (known.map_or(0, |it| it.next.min(start)), None);
                if stream.assembler.is_some() {
                    let point = StartPoint { skipped: 0..start, live: start, is_buffered: false };
                    self.start_at(id, point, cx);
                }
            }
        }
        let is_starting = self.is_starting(&id);
        if self.streams.get(&id).is_some_and(|it| it.would_jump(end)) && !is_starting {
            self.flush_stream(id, cx);
        }
        let is_complete = |it: &Stream| it.next() >= end && !it.has_skipped(start);
        if self.streams.get(&id).is_none_or(is_complete) {
            return false;
        }
        let Some(stream) = self.streams.get_mut(&id) else { return false };
        if stream.has_skipped(start) && !is_starting {
            stream.deliver_from = start;
            stream.rewind(start, cx.now, self.round);
        }
        stream.expect(start..end, entry.load, cx.now, self.round);
        stream.has_holes()
    }
}
