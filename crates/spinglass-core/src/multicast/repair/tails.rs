//! Announces the newest packet of a stream that has gone quiet, its *tail*.
//!
//! A busy stream shows a loss by its next packet. A quiet one is announced in turns, each time to
//! the subscriber that a rotation names, so that every subscriber is notified once in each turn.
//!
//! - *Quick* turns follow the last packet within milliseconds, as far as a round's budget allows.
//! - *Late* turns follow with exponential backoff, if digests may not make up for lost ones: they
//!   list only the latest streams. A change of subscribers repeats them.
//! - Late turns, and those beyond the budget, are sent at the start of a round, many to a datagram.
//!
//! So a member spends a bounded number of bytes on each packet that it receives, however many
//! streams there are, and nothing on idle ones. Only retained streams are announced for ever, a
//! datagram at a time: a member may have missed them in an outage that changed no membership.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::gossip::ends_in_heartbeat;
use super::request_backoff::is_local;
use crate::config::Dissemination;
use crate::id::StreamId;
use crate::interest::share::Rating;
use crate::multicast::streams::idle::is_over;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::timer::Timer;
use crate::wire::multicast::digest::ENTRY_BYTES_MAX;
use crate::wire::outbox::Content;

/// Maximum number of immediate, unbatched announcements of a stream's newest packet per round.
const SINGLES_PER_ROUND: u32 = 16;
/// Maximum number of streams whose last packet is announced at the start of one round. Further ones
/// wait for the next round.
const BATCHED_PER_ROUND: usize = 8192;
/// How often a quiet stream's last packet is announced in quick succession, if packet loss is high
/// or unknown.
const QUICK_TURNS: u8 = 4;
/// How often a quiet stream's last packet is announced in quick succession at low loss. A member
/// that loses a fifth still learns of 99 in 100, as it must miss the packet and both announcements.
const QUICK_TURNS_MIN: u8 = 2;
/// Rounds after a stream's last packet at which it is announced again. Its long-term bufferers
/// still hold it then.
const LATE_ROUNDS: [u32; 3] = [4, 16, 64];
/// Rounds for which a sender's announcements of a new stream include the topic's name.
const NAMED_ROUNDS: u32 = 30;
/// The data rate, in bytes per second, up to which a stream counts as low-traffic when timing
/// announcements of its last packet.
const LIGHT_RATE: u64 = 128 << 10;
/// Number of streams that fit in a digest in the smallest datagram; `DIGEST_STREAMS_MAX` in the
/// largest.
const DIGEST_STREAMS_MIN: usize = 6;
const DIGEST_STREAMS_MAX: usize = 18;
/// Maximum number of dormant streams scanned to fill one announcement of streams with retained
/// packets.
const EXAMINED_MAX: usize = 256;

/// The schedule for announcing a quiet stream's last packet, so that receivers can detect its loss.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::multicast) struct Tail {
    /// The time from which the announcements are scheduled, usually the last packet's arrival.
    since: Instant,
    /// When the next announcement is due. Queue entries for this stream with any other time are
    /// stale.
    due: Option<Instant>,
    /// The index of the next announcement. Those from [`QUICK_TURNS`] on are the late ones, with
    /// exponential backoff.
    turn: u8,
    /// Whether the announcements are being repeated for new subscribers, which digests may not
    /// reach.
    is_repeated: bool,
}

impl Tail {
    pub(in crate::multicast) const fn is_done(&self) -> bool {
        self.due.is_none()
    }

    /// Whether the stream was announced since the last new packet.
    pub(in crate::multicast) const fn was_announced(&self) -> bool {
        self.turn > 0
    }
}

/// The quiet streams whose last packet is due to be announced, queued by deadline.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Tails {
    /// Streams whose next announcement is sent by a timer.
    quick: BTreeSet<(Instant, StreamId)>,
    /// Streams whose next announcement is sent with the next round.
    batched: BTreeSet<(Instant, StreamId)>,
    singles_left: u32,
    /// The last round in which digests could not be relied on to list each recent stream.
    pub(in crate::multicast) unlisted_round: u32,
    /// The round-robin position for announcing streams with retained packets; `poll_cursor` is that
    /// for polling senders.
    retained_cursor: Option<StreamId>,
    poll_cursor: Option<StreamId>,
}

impl Tails {
    pub(in crate::multicast) fn new() -> Self {
        Self { singles_left: SINGLES_PER_ROUND, ..Self::default() }
    }

    pub(in crate::multicast) const fn begin_round(&mut self) {
        self.singles_left = SINGLES_PER_ROUND;
    }

    /// Schedules the stream's next announcement for `due`, replacing any that is already queued.
    fn schedule(&mut self, stream: &mut Stream, due: Instant, is_quick: bool) {
        if let Some(former) = stream.tail.due.replace(due) {
            self.quick.remove(&(former, stream.id));
            self.batched.remove(&(former, stream.id));
        }
        let queue = if is_quick { &mut self.quick } else { &mut self.batched };
        queue.insert((due, stream.id));
    }
}

fn pop_due(queue: &mut BTreeSet<(Instant, StreamId)>, now: Instant) -> Option<(Instant, StreamId)> {
    queue.first().filter(|(due, _)| *due <= now)?;
    queue.pop_first()
}

/// Whether packets of the stream are still queued for `to`. Its announcements restart when the last
/// of them is sent.
fn waits_for_path(id: StreamId, to: SocketAddr, cx: &Cx<'_>) -> bool {
    cx.paths.windows().is_some_and(|windows| windows.delays(to, id).is_some())
}

impl Multicast {
    /// Returns how many streams fit in one digest if none has missing packets.
    fn digest_streams(&self) -> usize {
        (self.capacity.packet_bytes / ENTRY_BYTES_MAX).clamp(DIGEST_STREAMS_MIN, DIGEST_STREAMS_MAX)
    }

    /// Number of streams per datagram of batched announcements, leaving space for this member's
    /// record.
    fn page_streams(&self) -> usize {
        self.digest_streams() - 2
    }

    /// Schedules an announcement of the stream's newest packet, in case no other packet follows
    /// soon.
    pub(crate) fn watch_tail(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let Some(stream) = self.streams.get(&id) else { return };
        let is_heartbeat = ends_in_heartbeat(stream);
        if !is_heartbeat {
            self.repair.gossip.on_news(!stream.tail.was_announced());
        }
        if self.config.tail_wait.is_zero() || is_heartbeat && self.repair.gossip.is_quiet() {
            return;
        }
        let due = cx.now + self.quiet_after(stream);
        let Some(stream) = self.streams.peek_mut(&id) else { return };
        let was_announced = stream.tail.was_announced();
        stream.tail = Tail { since: cx.now, turn: 0, is_repeated: false, ..stream.tail };
        // An entry that is due too early is moved when its time comes, not for each packet.
        if was_announced || stream.tail.due.is_none_or(|former| former > due) {
            self.repair.tails.schedule(stream, due, true);
            cx.timers.set_earlier(Timer::Tail, due);
        } else if self.repair.tails.quick.len() == 1
            && self.repair.tails.quick.iter().all(|it| it.1 == id)
        {
            // With only one stream the timer moves on, so that steady packets wake nobody.
            cx.timers.set(Timer::Tail, due);
        }
    }

    /// Restarts the announcements of a stream's last packet from the next round on, since its
    /// subscribers have changed.
    pub(in crate::multicast) fn repeat_tail(&mut self, id: StreamId, now: Instant) {
        let Some(stream) = self.streams.peek_mut(&id).filter(|_| !self.config.tail_wait.is_zero())
        else {
            return;
        };
        stream.tail.is_repeated = true;
        if stream.tail.is_done() || stream.tail.turn >= QUICK_TURNS {
            (stream.tail.since, stream.tail.turn) = (now, QUICK_TURNS - 1);
            self.repair.tails.schedule(stream, now, false);
        }
    }

    /// Whether a stream flows steadily through a multicast tree, without long pauses or loss. Its
    /// packets then queue in the forwarders' sockets, so announcements and repairs would overtake
    /// them. In the narrow trees they always queue, in front of full links.
    pub(in crate::multicast) fn is_flowing(&self, stream: &Stream) -> bool {
        stream.is_narrow()
            || self.config.dissemination == Dissemination::Trees
                && stream.load().bytes_per_second() > LIGHT_RATE
                && stream.arrivals.pause() <= self.config.round
                && self.repair.loss.is_little()
    }

    /// Returns how long a stream must be idle before its last packet is announced. The wait is
    /// longer if loss is low and packets usually follow within half a round, since the next packet
    /// reveals a loss more cheaply.
    fn quiet_after(&self, stream: &Stream) -> Duration {
        let (wait, round) = (self.config.tail_wait, self.config.round);
        if stream.upstream.delays(self.round) {
            // Its next packets wait for a link, which may need longer than `wait` for each.
            return wait.max(round);
        }
        let is_light = stream.load().bytes_per_second() <= LIGHT_RATE;
        let is_regular =
            is_light && stream.arrivals.pause() <= round / 2 && self.repair.loss.is_little();
        if is_regular || self.is_flowing(stream) {
            wait.max(stream.arrivals.pause() / 2 * 3)
        } else {
            wait
        }
    }

    /// When announcement number `turn` of a stream's last packet is due; `None` after the final
    /// one.
    fn due_of(&self, stream: &Stream, turn: u8) -> Option<Instant> {
        let after = match turn.checked_sub(QUICK_TURNS) {
            None => self.quiet_after(stream) + self.config.tail_wait * u32::from(turn),
            Some(late) => self.config.round * *LATE_ROUNDS.get(usize::from(late))?,
        };
        Some(stream.tail.since + after)
    }

    /// Sends the due announcements of streams that have just gone quiet, deferring those over
    /// budget to the next round.
    pub(crate) fn on_tail_due(&mut self, cx: &mut Cx<'_>) {
        while let Some((due, id)) = pop_due(&mut self.repair.tails.quick, cx.now) {
            let Some(recipients) = self.recipients(id, due, cx) else { continue };
            if recipients.len() <= self.repair.tails.singles_left as usize {
                for to in recipients {
                    self.announce(to, id, cx);
                }
                self.end_turn(id, cx);
            } else if let Some(stream) = self.streams.peek_mut(&id) {
                self.repair.tails.schedule(stream, cx.now, false);
            }
        }
        if let Some(it) = self.repair.tails.quick.first() {
            cx.timers.set_earlier(Timer::Tail, it.0);
        }
    }

    /// Sends this round's batched announcements of quiet streams' last packets, one per stream.
    pub(in crate::multicast) fn announce_tails(&mut self, cx: &mut Cx<'_>) {
        let recent = self.round.saturating_sub(self.repair.plan.give_up_rounds());
        let is_listed = |it: &&Stream| it.active_round >= recent && self.has_part(it);
        let is_crowded = self.streams.active().filter(is_listed).count() > self.digest_streams();
        if is_crowded || self.repair.gossip.has_slowed() || !self.repair.loss.is_little() {
            self.repair.tails.unlisted_round = self.round;
        }
        if self.config.tail_wait.is_zero() {
            return;
        }
        let due = core::iter::from_fn(|| pop_due(&mut self.repair.tails.batched, cx.now));
        let due: Vec<_> = due.take(BATCHED_PER_ROUND).collect();
        let mut pages = BTreeMap::<SocketAddr, Vec<StreamId>>::new();
        for (due, id) in due {
            let Some(recipients) = self.recipients(id, due, cx) else { continue };
            for to in recipients {
                pages.entry(to).or_default().push(id);
            }
            self.end_turn(id, cx);
        }
        for (to, streams) in pages {
            let pages = streams.chunks(self.page_streams());
            for page in pages {
                cx.outbox.later(to, Content::Tails(page.into()));
            }
        }
    }

    /// The members to announce a stream's last packet to, for the queue entry with the deadline
    /// `due`. `None` if the entry is stale or too early.
    fn recipients(
        &mut self,
        id: StreamId,
        due: Instant,
        cx: &mut Cx<'_>,
    ) -> Option<Vec<SocketAddr>> {
        let stream = self.streams.get(&id).filter(|stream| stream.tail.due == Some(due))?;
        let Tail { turn, is_repeated, .. } = stream.tail;
        if let Some(due) = self.due_of(stream, turn).filter(|due| *due > cx.now && turn == 0) {
            self.repair.tails.schedule(self.streams.peek_mut(&id)?, due, true);
            cx.timers.set_earlier(Timer::Tail, due);
            return None;
        }
        let is_listed = self.repair.tails.unlisted_round < stream.newest.round();
        if turn >= QUICK_TURNS && is_listed && !is_repeated {
            return Some(Vec::new());
        }
        let (newest, shape) =
            (stream.key(stream.window.high().saturating_sub(1)), self.config.tree_shape());
        let near = cx.members.rotation(&newest, turn.into(), shape);
        // A quiet member spares links the first of the quick turns, and the first of the late ones.
        let goes_far =
            !self.repair.gossip.is_quiet() || is_repeated || !turn.is_multiple_of(QUICK_TURNS);
        let far = goes_far.then(|| {
            cx.members.far_rotation(&newest, turn.into(), shape, self.repair.gossip.is_quiet())
        });
        let all = near.into_iter().chain(far.into_iter().flatten());
        // The sender lacks nothing, and only answers if it has more. Late turns suffice for that.
        let sender = cx.members.address_of(id.sender);
        let spared = sender.filter(|to| turn < QUICK_TURNS && !is_local(*to, cx));
        Some(all.filter(|to| Some(*to) != spared && !waits_for_path(id, *to, cx)).collect())
    }

    fn end_turn(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let Some(stream) = self.streams.get(&id) else { return };
        let is_clean = self.repair.loss.is_little() || self.repair.gossip.is_quiet();
        let quick = if is_clean { QUICK_TURNS_MIN } else { QUICK_TURNS };
        let turn = stream.tail.turn + 1;
        let turn = if turn < quick { turn } else { turn.max(QUICK_TURNS) };
        // Turns that were delayed stay apart: one outage should not cost them all.
        let due = self.due_of(stream, turn).map(|due| due.max(cx.now + self.config.tail_wait / 2));
        let Some(stream) = self.streams.peek_mut(&id) else { return };
        (stream.tail.turn, stream.tail.due) = (turn, None);
        let Some(due) = due else { return };
        self.repair.tails.schedule(stream, due, turn < QUICK_TURNS);
        if turn < QUICK_TURNS {
            cx.timers.set_earlier(Timer::Tail, due);
        }
    }

    /// Announces the next few retained streams to a subscriber of one of them.
    pub(in crate::multicast) fn announce_retained(&mut self, cx: &mut Cx<'_>) {
        if self.config.tail_wait.is_zero() {
            return;
        }
        let cursor = self.repair.tails.retained_cursor;
        let first = self.streams.dormant_after(None).take_while(|it| Some(it.id) <= cursor);
        let (mut page, mut over) = (Vec::new(), Vec::new());
        for stream in self.streams.dormant_after(cursor).chain(first).take(EXAMINED_MAX) {
            if page.len() == self.page_streams() {
                break;
            }
            let id = stream.id;
            self.repair.tails.retained_cursor = Some(id);
            if stream.window.is_empty() && is_over(&id, cx) {
                over.push(id);
            }
            // Members forget the streams of a sender that is gone, and would deliver them again.
            let is_due = stream.newest.is_retained()
                && self.has_part(stream)
                && cx.members.is_in_region(id.sender);
            if is_due {
                page.push(id);
            }
        }
        for id in &over {
            drop(self.remove_stream(id, cx.members));
        }
        if let Some(drawn) = page.get(self.rng.index(page.len()))
            && let Some(to) = cx.members.choose_partner(Some((drawn.topic, Rating::NONE)))
        {
            cx.outbox.later(to, Content::Tails(page.into()));
        }
    }

    /// Sends a few streams' positions to their senders, which answer with newer packets. A member
    /// removed from its region is sent nothing unasked, and may know no other subscriber to ask.
    pub(crate) fn poll_senders(&mut self, cx: &mut Cx<'_>) {
        let is_polled = |id: &StreamId| id.sender != self.own && !cx.members.has_left(id.sender);
        let polled = self.streams.all().filter(|it| self.has_part(it)).map(|it| it.id);
        let polled = polled.filter(is_polled);
        let turn = (self.round as usize).checked_rem(polled.clone().count());
        let stream = turn.and_then(|turn| { polled }.nth(turn));
        let next = |cursor| {
            let positions = self.idle.as_ref()?.positions.after(cursor).take(EXAMINED_MAX);
            positions.map(|(id, _)| id).find(is_polled)
        };
        let idle = next(self.repair.tails.poll_cursor).or_else(|| next(None));
        self.repair.tails.poll_cursor = idle;
        for id in stream
            .into_iter()
            .chain(idle)
            .filter(|_| !self.config.tail_wait.is_zero())
            .collect::<Vec<_>>()
        {
            if let Some(sender) = cx.members.address_of(id.sender) {
                self.announce(sender, id, cx);
            }
        }
    }

    /// Announces a packet that came late, by repair, to this member's children in its tree.
    pub(in crate::multicast) fn announce_to_children(
        &mut self,
        id: StreamId,
        sequence: u64,
        cx: &mut Cx<'_>,
    ) {
        let shape = self.config.tree_shape();
        let zones_only = match self.config.dissemination {
            Dissemination::Multicast | Dissemination::Gossip => return,
            Dissemination::Trees => false,
            Dissemination::Both => true,
        };
        for to in cx.members.tree(&self.key(&id, sequence), shape).children(zones_only) {
            self.announce(to, id, cx);
        }
    }

    /// Whether this member started the stream recently. Its announcements then include the topic's
    /// name, since it may leave before it is asked.
    pub(crate) fn has_just_begun(&self, id: &StreamId) -> bool {
        let is_new = |it: &Stream| self.round - it.first_round <= NAMED_ROUNDS;
        id.sender == self.own && self.streams.get(id).is_some_and(is_new)
    }

    /// Announces a stream's newest packet to `to` immediately, if this round's budget allows.
    pub(in crate::multicast) fn announce(
        &mut self,
        to: SocketAddr,
        stream: StreamId,
        cx: &mut Cx<'_>,
    ) {
        if self.repair.tails.singles_left > 0 && !waits_for_path(stream, to, cx) {
            self.repair.tails.singles_left -= 1;
            cx.outbox.later(to, Content::Tail(stream));
        }
    }
}
