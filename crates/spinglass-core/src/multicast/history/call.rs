//! A subscriber's catch-up from one publisher: when it begins, repeats its requests, and ends.
//!
//! A call [lists](super::list) and [fetches](super::fetch). Its holes are not given up meanwhile.
//! Silence ends it, unless an outage may be the cause: a loss cannot be undone, and a wait delays
//! only the silent publisher's last messages.

use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use super::fetch::{Fetch, GROWTH_PERIOD, OLD_ROUNDS};
use super::list::Listing;
use super::{Contact, Fetching, ago};
use crate::id::{MemberId, StreamId};
use crate::multicast::repair::patience::round_trip_to;
use crate::multicast::streams::set::Class;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::transport::RTT_INITIAL;

/// Maximum number of publishers that are called or remembered. A new one replaces one that is not
/// being called.
const SOURCES_MAX: usize = 4096;
/// The longest time for which a subscriber that cannot keep up does without a publisher's history.
const BACKOFF_MAX: Duration = Duration::from_secs(160);
/// A publisher is silent after this many unanswered requests in a row. One that has not answered
/// yet may have no history, so it gets fewer.
const ATTEMPTS_ANSWERED: u32 = 40;
const ATTEMPTS_UNANSWERED: u32 = 15;
/// In an outage, a request is repeated after this fraction of the publisher's silence, up to
/// `RETRY_MAX`.
const BACKOFF_PART: u32 = 16;
const RETRY_MAX: Duration = Duration::from_millis(500);
/// How long a publisher is remembered after its last call.
const REMEMBERED: Duration = Duration::from_secs(30);

/// A publisher whose history this member reads, or has read lately.
#[derive(Debug, Default)]
pub(super) struct Source {
    /// The time from which a list is still wanted.
    pub(super) wanted: Option<Instant>,
    /// The period that was listed last.
    pub(super) listed: Option<Range<Instant>>,
    /// The time before which all published messages are listed or out of reach, and the round in
    /// which that was learned.
    pub(super) confirmed: Option<(Instant, u32)>,
    /// The last absence of this member for which a list was wanted.
    absence: u32,
    pub(super) call: Option<Call>,
    pub(super) liveness: Liveness,
    /// No call for holes begins before this time.
    resumes: Instant,
    /// How long this member last gave up calling because it could not keep up.
    backoff: Duration,
}

/// The explanation for a publisher's silence.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Liveness {
    /// It has not answered in this call.
    #[default]
    Unknown,
    Answered,
    /// It was running when its silence began, so it is waited for.
    CutOff,
    /// It has left, and taken its history with it.
    Left,
}

/// A catch-up from one publisher. It has one request outstanding of each kind.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) listing: Option<Listing>,
    pub(super) fetch: Fetch,
    /// Requests in a row that got no answer.
    pub(super) unanswered: u32,
    /// When the publisher last answered, or else when the call began.
    pub(super) heard: Instant,
    /// The least time between requests, if an outage explains the publisher's silence.
    outage: Option<Duration>,
    /// Whether a stream of the publisher has continued without a hole since the last timeout. In an
    /// outage, only such timeouts count: the publisher is back, but requests do not reach it.
    is_flowing: bool,
}

impl Source {
    pub(super) const fn is_calling(&self) -> bool {
        self.call.is_some()
    }
}

impl Multicast {
    /// Runs `act` on a publisher's state, which is created if there is room.
    pub(super) fn with_source(
        &mut self,
        sender: MemberId,
        act: impl FnOnce(&mut Self, &mut Source),
    ) {
        let Some(sources) = self.history.as_mut().map(|it| &mut it.sources) else { return };
        let mut source = sources.remove(&sender).unwrap_or_default();
        if sources.len() >= SOURCES_MAX {
            sources.retain(|_, it| it.is_calling());
        }
        if sources.len() >= SOURCES_MAX {
            self.limit_stats_mut().history_abandoned += 1;
            return;
        }
        act(self, &mut source);
        if let Some(history) = self.history.as_deref_mut() {
            history.sources.insert(sender, source);
        }
    }

    pub(in crate::multicast) fn is_calling(&self, sender: MemberId) -> bool {
        self.history.as_ref().is_some_and(|history| history.is_calling(sender))
    }

    /// The call to a publisher, which begins now if there is none.
    pub(super) fn call<'a>(
        &self,
        sender: MemberId,
        source: &'a mut Source,
        cx: &Cx<'_>,
    ) -> &'a mut Call {
        // After an absence of its own, this member lacks what its region has long had.
        let is_shared = !cx.members.is_near(sender) && !self.was_absent(cx.now);
        source.call.get_or_insert_with(|| Call {
            listing: None,
            fetch: Fetch::new(is_shared, cx.now),
            unanswered: 0,
            heard: cx.now,
            outage: None,
            is_flowing: false,
        })
    }

    /// Notes that a member has left in an orderly way.
    pub(in crate::multicast) fn on_member_left(&mut self, member: MemberId, now: Instant) {
        self.with_source(member, |_, source| {
            (source.liveness, source.resumes) = (Liveness::Left, now);
        });
    }

    /// Whether a member has left in an orderly way within the last half minute.
    pub(crate) fn has_just_left(&self, member: MemberId) -> bool {
        let source = self.history.as_ref().and_then(|it| it.sources.get(&member));
        source.is_some_and(|it| it.liveness == Liveness::Left)
    }

    /// Continues a catch-up after packets of a stream have arrived. Around an absence of this
    /// member, a publisher's first packet begins one.
    pub(crate) fn on_stream_changed(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let Some(history) = self.history.as_deref_mut() else { return };
        let (absence, mut source) =
            (history.absence.recent(cx.now), history.sources.get_mut(&id.sender));
        let Some(stream) = self.streams.get(&id) else { return };
        if let Some(call) = source.as_mut().and_then(|it| it.call.as_mut()) {
            call.is_flowing |= stream.newest.quiet_rounds(self.round) == 0
                && !stream.holes().contains_key(&stream.high().wrapping_sub(2));
        }
        let is_listed = |number| source.as_ref().is_some_and(|it| it.absence == number);
        let absence = absence.filter(|(number, _)| !is_listed(*number));
        let last = source.and_then(|it| it.call.as_ref()?.fetch.last_asked());
        if let Some((number, since)) = absence.filter(|_| self.reads_history(stream)) {
            self.with_source(id.sender, |_, source| source.absence = number);
            self.list_since(id.sender, since, cx);
        } else if last.is_some_and(|(of, last)| of == id && !stream.holes().contains_key(&last)) {
            self.with_source(id.sender, |it, source| it.advance(id.sender, source, cx));
        }
    }

    /// Whether the application receives a stream, or may do so once its topic's name is known.
    pub(super) fn reads_history(&self, stream: &Stream) -> bool {
        stream.class == Class::Application
            && (stream.assembler.is_some() || self.is_unresolved(stream.id.topic))
            && self.has_history_topic(stream.id.topic)
    }

    /// Begins to fetch the holes that gossip has not filled, and advances all calls.
    pub(super) fn call_on_round(&mut self, round: u32, cx: &mut Cx<'_>) {
        let patience = self.patience();
        let is_overdue = |stream: &&Stream| {
            let Some((_, hole)) = stream.holes().range(stream.history.gone_below..).next() else {
                return false;
            };
            let half = || patience.rounds(round_trip_to(stream.id.sender, cx)) / 2;
            stream.history.fetching == Fetching::No
                && !stream.upstream.delays(round)
                && round >= hole.since_round + if hole.is_kept { OLD_ROUNDS } else { half() }
        };
        let overdue = self.streams.active().filter(is_overdue).filter(|it| self.reads_history(it));
        for id in overdue.map(|stream| stream.id).collect::<Vec<_>>() {
            self.with_source(id.sender, |multicast, source| {
                if cx.now < source.resumes {
                    return;
                }
                let first = multicast.first_subscribed(cx).filter(|_| multicast.limits_ages());
                let call = multicast.call(id.sender, source, cx);
                let Some(stream) = multicast.streams.peek_mut(&id) else { return };
                call.fetch.add(stream);
                if stream.holes().values().next().is_some_and(|hole| hole.is_kept) {
                    source.wanted = source.wanted.into_iter().chain(first).min();
                }
            });
        }
        let Some(history) = self.history.as_deref_mut() else { return };
        let age_max = history.age_max;
        history.sources.retain(|_, it| {
            let last = it.listed.as_ref().map_or(it.resumes, |listed| listed.end.max(it.resumes));
            let kept = if it.wanted.is_some() { age_max } else { REMEMBERED };
            it.is_calling() || cx.now.since(last) < kept
        });
        let calling = history.sources.iter().filter(|(_, it)| it.is_calling()).map(|(id, _)| *id);
        for sender in calling.collect::<Vec<_>>() {
            self.with_source(sender, |multicast, source| {
                let Some(call) = &mut source.call else { return };
                let silence = cx.now.since(call.heard);
                let is_outage = (2 * multicast.config.round..age_max).contains(&silence)
                    && (source.liveness == Liveness::CutOff
                        || multicast.is_beyond_partition(sender, cx));
                call.outage = is_outage.then(|| (silence / BACKOFF_PART).min(RETRY_MAX));
                if is_outage {
                    // Loss then says nothing about this member's speed.
                    call.fetch.restart_period(cx.now);
                }
                if !multicast.review_holes(&mut call.fetch, cx) {
                    source.backoff = (source.backoff * 2).clamp(GROWTH_PERIOD, BACKOFF_MAX);
                    source.wanted = None;
                    multicast.limit_stats_mut().history_abandoned += 1;
                    multicast.end_call(source, source.backoff, cx.now);
                }
                multicast.advance(sender, source, cx);
            });
        }
    }

    /// Whether a partition explains a publisher's silence, so that it may well be running.
    fn is_beyond_partition(&mut self, publisher: MemberId, cx: &Cx<'_>) -> bool {
        let (Some(history), Some(record)) =
            (self.history.as_deref_mut(), cx.members.find(publisher))
        else {
            return false;
        };
        match history.contact {
            Contact::Lost => true,
            contact if cx.members.is_near(publisher) => {
                contact != Contact::Good && !cx.members.has_left(publisher)
            }
            _ => history.zones.is_silent(&record.region, cx.now),
        }
    }

    /// Whether a publisher with a history was running when its silence began at `heard`. A packet
    /// that has waited for this member's return does not show that.
    fn seems_cut_off(&self, sender: MemberId, it: Liveness, heard: Instant, cx: &Cx<'_>) -> bool {
        let Some(history) = self.history.as_deref() else { return false };
        let round = self.config.round;
        let noticed = ago(heard, round * 2 * self.patience().rounds(round_trip_to(sender, cx)));
        let has_published = |Stream { id, tally, newest, .. }: &Stream| {
            let published = ago(cx.now, round * newest.quiet_rounds(self.round));
            let has_waited = newest.quiet_rounds(newest.round()) > OLD_ROUNDS;
            id.sender == sender
                && tally.packets_received > 0
                && published >= noticed
                && !(has_waited && published <= history.isolated)
        };
        match it {
            Liveness::Answered => true,
            Liveness::Unknown => history.is_universal && self.streams.all().any(has_published),
            Liveness::CutOff | Liveness::Left => false,
        }
    }

    /// Ends a call. The next one for holes may begin after `pause`.
    fn end_call(&mut self, source: &mut Source, pause: Duration, now: Instant) {
        let Some(call) = source.call.take() else { return };
        for id in call.fetch.queue {
            let stream = self.streams.peek_mut(&id);
            stream.into_iter().for_each(|it| it.history.fetching = Fetching::No);
        }
        if let Some(Listing { period, .. }) = call.listing {
            source.wanted = Some(source.wanted.map_or(period.start, |it| it.min(period.start)));
            source.confirmed = Some((now, self.round));
        }
        if source.liveness != Liveness::Left {
            source.liveness = Liveness::Unknown;
        }
        source.resumes = now + pause;
    }

    /// Sends the requests that are due, or ends the call.
    pub(super) fn advance(&mut self, sender: MemberId, source: &mut Source, cx: &mut Cx<'_>) {
        let Some(to) = cx.members.address_of(sender) else {
            return self.end_call(source, Duration::ZERO, cx.now);
        };
        let Some(call) = &mut source.call else { return };
        let round_trip = match cx.paths.rtt(to) {
            None if !cx.members.is_near(sender) => RTT_INITIAL.max(cx.paths.longest()),
            _ => round_trip_to(sender, cx),
        };
        let timeout = (2 * round_trip).max(self.config.round);
        let is_answered = source.liveness == Liveness::Answered;
        let attempts = if is_answered { ATTEMPTS_ANSWERED } else { ATTEMPTS_UNANSWERED };
        let longest = (self.config.round * self.patience().rounds_max).max(4 * timeout);
        let timeout = timeout.max(call.outage.unwrap_or_default());
        if call.unanswered >= attempts || timeout * call.unanswered > longest {
            if !self.seems_cut_off(sender, source.liveness, call.heard, cx) {
                return self.end_call(source, self.config.round * self.give_up_rounds, cx.now);
            }
            (source.liveness, call.unanswered) = (Liveness::CutOff, 0);
        }
        call.fetch.needs_ages = call.listing.is_some() || source.wanted.is_some();
        let has_timed_out = self.advance_fetch(to, call, timeout, cx)
            | self.advance_list(to, source, (round_trip, timeout), cx);
        let Some(call) = &mut source.call else { return };
        if has_timed_out && (core::mem::take(&mut call.is_flowing) || call.outage.is_none()) {
            call.unanswered += 1;
        }
        if has_timed_out || cx.paths.rtt(to).is_none() {
            cx.refresh_path(to);
        }
        if call.listing.is_none() && call.fetch.queue.is_empty() {
            self.end_call(source, Duration::ZERO, cx.now);
        }
    }
}
