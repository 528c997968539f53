//! Backpressure: a topic waits at its publisher while most of its subscribers lie behind full
//! paths. For a minority, the queues of those paths drop what does not fit.
//!
//! Each member counts the blocked subscribers below it in a stream's tree, from its own queues and
//! its children's acknowledgments. A child counts for no more members than its subtree has.
//!
//! In the other direction, a member tells its children that a stream's packets wait for them. They
//! then do not request what is on its way.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::keep::TAIL_ROUNDS;
use super::patience::round_trip_to;
use super::slot::Hole;
use super::stream::Stream;
use super::{Cx, Multicast};
use crate::config::Dissemination;
use crate::id::{MemberId, Sequence, StreamId, TopicId};
use crate::interest::rating::{PacketKey, Rating};
use crate::time::Instant;
use crate::transport::{Delay, Subtree, WINDOW_INITIAL, cost};
use crate::wire::frame::PacketKind;

/// Rounds for which a report of a queue holds. A path that carries little has one in a second.
const DELAY_ROUNDS: u8 = 20;
/// A full path that brings less needs over half a second for what waits in a publisher's queue.
const NARROW_BYTES_PER_ROUND: u32 = 16 << 10;
/// Repairs lag if more than so many packets have been missing for so many rounds and round trips.
const LAG_PACKETS: usize = 16;
const LAG_ATTEMPTS: u32 = 4;
/// They also lag if a single packet has been missing for as long, and at least for this time.
const STUCK_TIME: Duration = Duration::from_millis(1_500);

/// A parent's last report that a stream's packets wait on their way here.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Upstream {
    delayed_until: u32,
    dropping_until: u32,
    /// The last two members that have forwarded new packets. No other one is believed.
    parents: [u32; 2],
    /// The number after the last packet that they have forwarded.
    forwarded: u64,
}

const fn fingerprint(MemberId([a, b, c, d, ..]): MemberId) -> u32 {
    u32::from_le_bytes([a, b, c, d])
}

impl Upstream {
    pub(super) const fn on_forwarded(&mut self, parent: MemberId, Sequence(sequence): Sequence) {
        self.forwarded = sequence.saturating_add(1);
        if self.parents[0] != fingerprint(parent) {
            self.parents = [fingerprint(parent), self.parents[0]];
        }
    }

    pub(super) const fn delays(self, round: u32) -> bool {
        round < self.delayed_until
    }

    /// Whether packets are dropped on their way here.
    pub(super) const fn drops(self, round: u32) -> bool {
        round < self.dropping_until
    }
}

/// Limits the requests for packets of delayed streams. Many members may repair towards one link,
/// and only the receiver sees the sum: it asks for a little more than has been arriving.
#[derive(Debug, Default)]
pub(super) struct RequestLimit {
    /// The low bits of the bytes received until the last round, and their mean per round.
    counted: u32,
    mean: u32,
    /// Bytes that may still be requested in this round. The last packet may exceed them.
    pub(super) left: u32,
    /// The same for requests that back off, of any stream.
    pub(super) repeats_left: u32,
}

impl RequestLimit {
    fn on_round(&mut self, received: u64) {
        let before = core::mem::replace(&mut self.counted, received as u32);
        self.mean = self.mean / 4 * 3 + self.counted.wrapping_sub(before) / 4;
        self.left = self.mean.saturating_add(self.mean / 4).max(1);
        self.repeats_left = self.left;
    }

    pub(super) fn spend_repeat(&mut self, bytes: usize) {
        self.repeats_left =
            self.repeats_left.saturating_sub(u32::try_from(bytes).unwrap_or(u32::MAX));
    }

    pub(super) fn spend(&mut self, bytes: usize) {
        self.left = self.left.saturating_sub(u32::try_from(bytes).unwrap_or(u32::MAX));
    }
}

impl Multicast {
    fn count_below(&self, packet: &PacketKey, cx: &mut Cx<'_>) -> Subtree {
        let Some(windows) = cx.paths.windows() else { return Subtree::default() };
        let tree = cx.members.tree(packet, self.config.tree_shape());
        let children =
            tree.subtrees().map(|(to, most)| windows.subtree(to, packet.stream, most, cx.now));
        children.fold(Subtree::default(), |sum, child| Subtree {
            subscribers: sum.subscribers.saturating_add(child.subscribers),
            blocked: sum.blocked.saturating_add(child.blocked),
        })
    }

    /// Whether this member's next packet on a topic must wait.
    pub(super) fn is_blocked(&self, topic: TopicId, cx: &mut Cx<'_>) -> bool {
        if self.pace.is_fixed() || cx.paths.windows().is_none_or(|windows| windows.are_clear()) {
            return false;
        }
        let below = self.count_below(&self.key(&self.own_id(topic), self.next_own(topic)), cx);
        below.blocked > below.subscribers / 2
    }

    /// The size limit of this member's next burst on a topic: the window of its median child.
    /// A larger burst would wait in the queues, where no other packet of the topic can pass it.
    pub(super) fn burst_limit(&self, topic: TopicId, cx: &mut Cx<'_>) -> usize {
        if self.pace.is_fixed() || self.config.dissemination != Dissemination::Trees {
            return usize::MAX;
        }
        let packet = self.key(&self.own_id(topic), self.next_own(topic));
        let tree = cx.members.tree(&packet, self.config.tree_shape());
        let initial = WINDOW_INITIAL * cost(self.packet_bytes);
        let window = |to| cx.paths.windows().and_then(|windows| windows.window_bytes(to));
        let mut sizes: Vec<u64> =
            tree.subtrees().map(|(to, _)| window(to).unwrap_or(initial)).collect();
        sizes.sort_unstable();
        let median = sizes.get(sizes.len() / 2).and_then(|bytes| usize::try_from(*bytes).ok());
        median.unwrap_or(usize::MAX)
    }

    /// The subscribers that get a stream through this member.
    pub(crate) fn subtree(&self, id: StreamId, cx: &mut Cx<'_>) -> Subtree {
        let Some(stream) = self.streams.get(&id) else {
            return Subtree { subscribers: u32::MAX, blocked: 0 };
        };
        let below = self.count_below(&stream.key(stream.high().saturating_sub(1)), cx);
        let own = u32::from(self.rating(id.topic) > Rating::NONE);
        Subtree {
            subscribers: below.subscribers.saturating_add(own),
            blocked: below.blocked.saturating_add(own * u32::from(self.do_repairs_lag(stream, cx))),
        }
    }

    /// Whether new packets leave a stream's repairs no room on a full path. Windows do not see
    /// that, since the repairs come from other members.
    fn do_repairs_lag(&self, stream: &Stream, cx: &Cx<'_>) -> bool {
        let overdue = LAG_ATTEMPTS * self.config.round.max(round_trip_to(stream.id.sender, cx));
        let is_older = |hole: &Hole, age| cx.now.since(hole.since) > age;
        let lacks_many =
            || stream.holes().values().nth(LAG_PACKETS).is_some_and(|it| is_older(it, overdue));
        // A publisher may spread its load over many topics, each of which lacks only a few.
        let is_stuck = |other: &Stream| {
            let oldest = other.holes().values().next().filter(|hole| !hole.is_kept);
            other.id.sender == stream.id.sender
                && other.backs_off()
                && oldest.is_some_and(|hole| is_older(hole, overdue.max(STUCK_TIME)))
        };
        let may_yield = !stream.id.topic.is_for_all() && !self.skips_stale(stream.id.topic);
        stream.upstream.delays(self.round)
            && (lacks_many() || may_yield && self.streams.active().any(is_stuck))
    }

    /// The report to a child on a stream. A queue between regions delays the whole region, so its
    /// report is passed on. Within a region, others may have what a slow parent lacks.
    pub(crate) fn delay(&self, id: StreamId, to: SocketAddr, cx: &Cx<'_>) -> Delay {
        if let Some(drops) = cx.paths.windows().and_then(|windows| windows.delays(to, id)) {
            return Delay { rounds: DELAY_ROUNDS, drops };
        }
        let stream = self.streams.get(&id).filter(|_| !cx.members.is_near(id.sender));
        let upstream = stream.map(|stream| stream.upstream).unwrap_or_default();
        // One round less, so that members that forward to each other in turns forget it.
        let rounds = upstream.delayed_until.saturating_sub(self.round + 1);
        Delay { rounds: u8::try_from(rounds).unwrap_or(0), drops: upstream.drops(self.round) }
    }

    /// Takes a parent's report on a stream.
    pub(crate) fn on_delay(&mut self, id: StreamId, from: MemberId, delay: Delay) {
        let Some(Stream { upstream, .. }) = self.streams.peek_mut(&id) else { return };
        if !upstream.parents.contains(&fingerprint(from)) {
            return;
        }
        let until = self.round.saturating_add(delay.rounds.min(DELAY_ROUNDS).into());
        upstream.delayed_until = upstream.delayed_until.max(until);
        if delay.drops {
            upstream.dropping_until = upstream.dropping_until.max(until);
        }
    }

    /// Until when a stream's next packets are expected from a queue, if they are.
    pub(super) fn expected_until(&self, id: &StreamId, cx: &Cx<'_>) -> Option<Instant> {
        let stream = self.streams.get(id).filter(|it| it.upstream.delays(self.round))?;
        let pause = (2 * stream.pause).max(self.config.tail_wait);
        Some(stream.arrived + pause + round_trip_to(id.sender, cx)).filter(|until| *until > cx.now)
    }

    /// Whether packets of a sender wait on their way here, and others have come lately.
    pub(crate) fn is_arriving(&self, topic: TopicId, sender: MemberId) -> bool {
        let ids =
            self.streams.of_topic(topic).filter(|id| (id.topic, id.sender) == (topic, sender));
        ids.filter_map(|id| self.streams.get(&id)).any(|stream| {
            stream.upstream.delays(self.round)
                && stream.newest.quiet_rounds(self.round) <= TAIL_ROUNDS
        })
    }

    /// Whether a stream's repairs compete with its new packets: in this member's socket, or on a
    /// full path. They are then requested sparingly, the oldest first.
    pub(super) fn is_congested(&self, stream: &Stream) -> bool {
        self.pace.is_recovering() || stream.upstream.drops(self.round)
    }

    /// Begins a round. Streams whose packets still wait for a path stay repairable, and in the
    /// digests.
    pub(super) fn follow_queues(&mut self, cx: &Cx<'_>) {
        self.request_limit.on_round(cx.stats.packet_bytes_received);
        let is_narrow = self.request_limit.mean < NARROW_BYTES_PER_ROUND;
        let is_late = |it: &Stream| {
            it.upstream.drops(self.round) || is_narrow && self.expected_until(&it.id, cx).is_some()
        };
        self.is_link_full = self.streams.active().any(is_late);
        let reliable = self.starts.as_ref().map(|starts| &starts.skipping);
        let due = cx.now + 2 * self.config.round;
        for stream in self.streams.active_mut() {
            let is_delayed = stream.upstream.delays(self.round);
            if !is_delayed && !stream.backs_off() {
                continue;
            }
            // Its repairs take longer, too.
            stream.slept(1);
            let is_reliable = reliable.is_some_and(|it| it.contains(&stream.id.topic.plain()));
            if is_reliable && is_delayed && !stream.upstream.drops(self.round) {
                // The parent's queue has all later packets, however long they take.
                stream.expect_from(stream.upstream.forwarded, due, self.round);
            }
        }
        let until = self.round.saturating_add(self.config.give_up_rounds_max.into());
        for (to, id, flow) in cx.paths.windows().into_iter().flat_map(|windows| windows.flows()) {
            for queued in flow.packets.iter().filter(|_| id.kind() == PacketKind::Repair) {
                self.ledger.carry_over((to, id.stream, queued.sequence), queued.packet.len());
            }
            if let Some(stream) = self.streams.get_mut(&id.stream) {
                (stream.awaited_until, stream.active_round) = (until, self.round);
            }
        }
    }
}
