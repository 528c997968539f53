//! Backpressure: a topic waits at its publisher while most of its subscribers lie behind full
//! paths. For a minority, the queues of those paths drop what does not fit.
//!
//! Each member counts the blocked subscribers below it in a stream's tree, from its own queues and
//! its children's acknowledgments. A child counts for no more members than its subtree has.
//!
//! In the other direction, a member reports to its children that a stream's packets wait for them.
//! They then do not request what is on its way.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::config::{Dissemination, GIVE_UP_ROUNDS_MAX};
use crate::id::{MemberId, Sequence, StreamId, TopicId};
use crate::interest::share::{PacketKey, Rating};
use crate::members::Lane;
use crate::multicast::receiving::delegation::REPORT_ROUNDS;
use crate::multicast::repair::patience::round_trip_to;
use crate::multicast::repair::request_backoff::is_local;
use crate::multicast::repair::solicit::HOLES_SCANNED;
use crate::multicast::retention::keep::TAIL_ROUNDS;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::transport::{Delay, Run, Subtree, WINDOW_INITIAL, cost};
use crate::wire::frame::PacketKind;

/// Gossip rounds for which a tree parent's report of queued packets stays valid. A slow path
/// carries one report a second.
const DELAY_ROUNDS: u8 = 20;
/// The number of gossip rounds after which a missing packet is declared lost even if it may still
/// be queued upstream.
pub(in crate::multicast) const QUEUED_ROUNDS_MAX: u32 = 600;
/// A saturated link counts as slow below this throughput: it needs over half a second to drain a
/// publisher's queue.
const NARROW_BYTES_PER_ROUND: u32 = 16 << 10;
/// Repairs count as lagging if more than this many packets have been missing for `LAG_ATTEMPTS`
/// rounds or round trips, whichever is longer.
const LAG_PACKETS: usize = 16;
const LAG_ATTEMPTS: u32 = 4;

/// The queueing and drops that this member's parents in the multicast tree last reported for a
/// stream.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::multicast) struct Upstream {
    delayed_until: u32,
    dropping_until: u32,
    /// The round until which a tree parent's report of a long queueing delay is valid.
    /// `resending_until` is the same for its promise to retransmit.
    long_until: u32,
    resending_until: u32,
    /// Id prefixes of the last two members that forwarded new packets of the stream. Queue reports
    /// from others are ignored.
    parents: [u32; 2],
    /// One past the highest sequence number that a tree parent has forwarded.
    forwarded: u64,
    /// The last round in which missing packets were probably still on their way.
    pub(in crate::multicast) awaited_round: u32,
}

const fn fingerprint(MemberId([a, b, c, d, ..]): MemberId) -> u32 {
    u32::from_le_bytes([a, b, c, d])
}

impl Upstream {
    pub(in crate::multicast) const fn on_forwarded(
        &mut self,
        parent: MemberId,
        Sequence(sequence): Sequence,
    ) {
        if sequence >= self.forwarded {
            self.forwarded = sequence.saturating_add(1);
        }
        if self.parents[0] != fingerprint(parent) {
            self.parents = [fingerprint(parent), self.parents[0]];
        }
    }

    pub(in crate::multicast) const fn delays(self, round: u32) -> bool {
        round < self.delayed_until
    }

    /// Whether a parent in the multicast tree is expected to retransmit the missing packets over
    /// its saturated link.
    pub(in crate::multicast) const fn resends(self, round: u32) -> bool {
        round < self.resending_until && !self.drops(round)
    }

    /// Whether packets that are still missing may have been dropped on their way here.
    const fn has_dropped(self, round: u32) -> bool {
        self.dropping_until > 0 && self.drops(round.saturating_sub(QUEUED_ROUNDS_MAX))
    }

    /// Whether a tree parent has recently reported that it drops the stream's packets for this
    /// member.
    pub(in crate::multicast) const fn drops(self, round: u32) -> bool {
        round < self.dropping_until
    }
}

/// A per-round budget for retransmission requests that are in backoff or concern delayed streams,
/// set slightly above the recent receive rate. The receiver enforces it because many members may
/// retransmit over the same link.
#[derive(Debug, Default)]
pub(in crate::multicast) struct RequestLimit {
    /// The low 32 bits of the total bytes received up to the last round. `mean` is the moving
    /// average per round.
    counted: u32,
    mean: u32,
    /// The bytes of retransmissions that may still be requested in this round. The last packet
    /// requested may overshoot this budget.
    pub(in crate::multicast) left: u32,
}

impl RequestLimit {
    fn on_round(&mut self, received: u64) {
        let before = core::mem::replace(&mut self.counted, received as u32);
        self.mean = self.mean / 4 * 3 + self.counted.wrapping_sub(before) / 4;
        self.left = self.mean.saturating_add(self.mean / 4).max(1);
    }

    pub(in crate::multicast) fn spend(&mut self, bytes: usize) {
        self.left = self.left.saturating_sub(u32::try_from(bytes).unwrap_or(u32::MAX));
    }
}

impl Multicast {
    /// Returns the members to which this one forwards `packet`, each with its subtree's numbers of
    /// subscribers and of congested subscribers.
    pub(in crate::multicast) fn subtrees(
        &self,
        packet: &PacketKey,
        cx: &mut Cx<'_>,
    ) -> Vec<(SocketAddr, Subtree)> {
        let mut subtrees = Vec::new();
        for (child, most) in cx.members.tree(packet, self.config.tree_shape()).subtrees() {
            let substitute = (most > 1).then(|| self.substitute(child, packet, cx)).flatten();
            let Some(windows) = cx.paths.windows() else {
                subtrees.push((child, Subtree { subscribers: most, blocked: 0 }));
                continue;
            };
            // Reports are about the tree without detours.
            let unreported = |(to, subscribers): (SocketAddr, u32)| {
                let blocked = subscribers * u32::from(windows.is_full(to, packet.stream, cx.now));
                (to, Subtree { subscribers, blocked })
            };
            match substitute {
                Some(other) => subtrees.extend([(other, most - 1), (child, 1)].map(unreported)),
                None => subtrees.push((child, windows.subtree(child, packet.stream, most, cx.now))),
            }
        }
        subtrees
    }

    fn count_below(&self, packet: &PacketKey, cx: &mut Cx<'_>) -> Subtree {
        // A lag is over before a report of it would reach the publisher.
        let is_own = packet.stream.sender == self.own;
        let subtrees = self.subtrees(packet, cx);
        let windows = cx.paths.windows().filter(|_| is_own);
        let lags = |to| windows.is_some_and(|it| it.lags(to, cx.now));
        let is_at_limit = subtrees.iter().any(|(to, it)| it.subscribers > 1 && lags(*to));
        let children = subtrees.into_iter().map(|(to, subtree)| {
            // Assistants are a reserve for catching up, which a higher rate would use up.
            let is_assisted =
                subtree.subscribers > 1 && windows.is_some_and(|it| it.would_lag(to, cx.now));
            let lags = lags(to) || is_at_limit && is_assisted;
            Subtree { blocked: if lags { subtree.subscribers } else { subtree.blocked }, ..subtree }
        });
        children.sum()
    }

    /// Whether backpressure from congested subscribers holds back this member's next packet on
    /// `topic`.
    pub(in crate::multicast) fn is_blocked(&self, topic: TopicId, cx: &mut Cx<'_>) -> bool {
        if self.pace.is_fixed() || cx.paths.windows().is_none_or(|windows| windows.are_clear()) {
            return false;
        }
        let below = self.count_below(&self.next_key(topic), cx);
        // A few subscribers may be an ordered group's quorum, and the others fetch what they miss.
        let tolerated = match self.skips_stale(topic) {
            true => below.subscribers.saturating_sub(1),
            false => below.subscribers / 2,
        };
        below.blocked > tolerated
    }

    /// Returns the maximum size of this member's next burst on `topic`: the median of what its
    /// subscribers' network paths allow. A larger burst would be queued, and block the topic's
    /// later packets. It also ends with its turn in a narrow tree.
    pub(in crate::multicast) fn burst_limit(&self, topic: TopicId, cx: &mut Cx<'_>) -> usize {
        if self.pace.is_fixed() || self.config.dissemination != Dissemination::Trees {
            return usize::MAX;
        }
        let packet = self.next_key(topic);
        let subtrees = self.subtrees(&packet, cx).into_iter();
        let initial = WINDOW_INITIAL * cost(self.capacity.packet_bytes);
        let window = |to| cx.paths.windows().and_then(|windows| windows.burst_bytes(to));
        let sizes = subtrees.map(|(to, it)| (window(to).unwrap_or(initial), it.subscribers.into()));
        let mut sizes: Vec<(u64, u64)> = sizes.collect();
        sizes.sort_unstable();
        let (all, mut slower) = (sizes.iter().map(|(_, count)| count).sum::<u64>(), 0);
        let median = sizes.iter().find(|(_, count)| {
            slower += count;
            slower > all / 2
        });
        let turn =
            Lane::rest_of_turn(&packet).map(|packets| packets * self.capacity.packet_bytes as u64);
        let bytes = median.map(|(bytes, _)| *bytes).into_iter().chain(turn).min();
        bytes.and_then(|bytes| usize::try_from(bytes).ok()).unwrap_or(usize::MAX)
    }

    /// The median rate at which this member's tree children acknowledge data on its most recent
    /// topic, if congestion windows limit it.
    pub(in crate::multicast) fn delivery_rate(&self, cx: &mut Cx<'_>) -> Option<u64> {
        let topic = self
            .senders
            .last_topic()
            .filter(|_| self.config.dissemination == Dissemination::Trees)?;
        let tree = cx.members.tree(&self.next_key(topic), self.config.tree_shape());
        let windows = cx.paths.windows()?;
        let mut rates: Vec<u64> =
            tree.subtrees().map(|(to, _)| windows.delivery_rate(to)).collect();
        rates.sort_unstable();
        rates.get(rates.len().checked_sub(1)? / 2).copied().filter(|rate| *rate > 0)
    }

    /// Counts the subscribers that get a stream through this member, itself included, and how many
    /// of them are blocked.
    pub(crate) fn subtree(&self, id: StreamId, cx: &mut Cx<'_>) -> Subtree {
        let Some(stream) = self.streams.get(&id) else {
            return Subtree::UNKNOWN;
        };
        // Of two narrow trees, this member is a leaf in one.
        let newest = stream.key(stream.window.high().saturating_sub(1));
        let trees = [newest].into_iter().chain(Lane::other(&newest));
        let counts = trees.map(|packet| self.count_below(&packet, cx));
        let below = counts.max_by_key(|it| (it.subscribers, it.blocked)).unwrap_or_default();
        // A pattern counts while the topic's text is on its way. Else nothing would hold the
        // publisher back for that round trip.
        let own = u32::from(
            self.fraction(id.topic) > Rating::NONE || self.perhaps(id.topic, cx).is_some(),
        );
        Subtree {
            subscribers: below.subscribers.saturating_add(own),
            blocked: below.blocked.saturating_add(own * u32::from(self.do_repairs_lag(stream, cx))),
        }
    }

    /// Whether a stream's repairs are starved by new packets on a saturated path that does not
    /// retransmit losses itself. Congestion windows cannot detect this, since repairs come from
    /// other members. Returns `false` after an outage, where slowing down would not recover the
    /// packets.
    fn do_repairs_lag(&self, stream: &Stream, cx: &Cx<'_>) -> bool {
        let overdue = LAG_ATTEMPTS * self.config.round.max(round_trip_to(stream.id.sender, cx));
        stream.upstream.delays(self.round)
            && stream
                .window
                .holes()
                .values()
                .nth(LAG_PACKETS)
                .is_some_and(|it| cx.now.since(it.since) > overdue)
            && !stream.window.holes().values().take(HOLES_SCANNED).any(|it| it.is_kept)
    }

    /// Builds a report for `to`, a child in the multicast tree, on whether a stream's packets are
    /// queued upstream. It includes delays reported from other regions, which affect the whole
    /// region, but not those from within it, where other peers may have the packets.
    pub(crate) fn delay(&self, id: StreamId, to: SocketAddr, cx: &Cx<'_>) -> Delay {
        // Its assistant must stop before a publisher stops counting it as lagging.
        let is_behind = cx.paths.windows().is_some_and(|windows| {
            windows.is_behind(to, cx.now + self.config.round * REPORT_ROUNDS)
        });
        // The backlog of a member that was paused says nothing about its child's link.
        if let Some(windows) = cx.paths.windows().filter(|_| !self.has_just_slept())
            && let Some(drops) = windows.delays(to, id)
        {
            return Delay {
                rounds: DELAY_ROUNDS,
                drops,
                is_long: windows.has_long_wait(to, cx.now),
                is_behind,
            };
        }
        let stream = self.streams.get(&id).filter(|_| !cx.members.is_near(id.sender));
        let upstream = stream.map(|stream| stream.upstream).unwrap_or_default();
        // One round less, so that members that forward to each other in turns forget it.
        let rounds = upstream.delayed_until.saturating_sub(self.round + 1);
        Delay {
            rounds: u8::try_from(rounds).unwrap_or(0),
            drops: upstream.drops(self.round),
            is_long: self.round < upstream.long_until,
            is_behind,
        }
    }

    /// Applies a tree parent's report that a stream's packets are queued or dropped on their way
    /// here.
    pub(crate) fn on_delay(&mut self, id: StreamId, from: MemberId, delay: Delay) {
        let Some(Stream { upstream, .. }) = self.streams.peek_mut(&id) else { return };
        if !upstream.parents.contains(&fingerprint(from)) {
            return;
        }
        let until = self.round.saturating_add(delay.rounds.min(DELAY_ROUNDS).into());
        upstream.delayed_until = upstream.delayed_until.max(until);
        if delay.is_long {
            upstream.long_until = upstream.long_until.max(until);
        }
        if delay.drops {
            upstream.dropping_until = upstream.dropping_until.max(until);
        }
        if delay.is_behind {
            self.begin_delegating();
        }
    }

    /// Handles a multicast tree parent's notice that it forwarded the packet range `run` and will
    /// retransmit losses. Returns a bit mask of the packets missing here. `delay` is the parent's
    /// report of queueing on that path, for any stream.
    pub(crate) fn on_forwarded_run(
        &mut self,
        run: Run,
        from: MemberId,
        delay: Delay,
        cx: &mut Cx<'_>,
    ) -> u64 {
        let id = run.stream;
        if id.sender == self.own || self.share_in_all(id.topic, cx).rating == Rating::NONE {
            return 0;
        }
        self.on_delay(id, from, Delay { drops: false, ..delay });
        let (is_starting, (high, _)) = (self.is_starting(&id), self.reach_of(&id));
        if let Some(Stream { upstream, .. }) = self.streams.peek_mut(&id)
            && upstream.parents.contains(&fingerprint(from))
        {
            upstream.resending_until = upstream.delayed_until;
        }
        let stream = self.streams.get(&id);
        let is_missing = |sequence: &u64| {
            *sequence >= high
                || stream.is_some_and(|stream| {
                    // A stream that is starting may yet go back to earlier packets.
                    stream.window.holes().contains_key(sequence)
                        || is_starting && *sequence < stream.window.next()
                })
        };
        let missing =
            run.sequences().filter(is_missing).filter(|it| self.early(&id, *it).is_none());
        missing.fold(0, |mask, it| mask | 1 << (it - run.first))
    }

    /// Whether `sender` is beyond a network link and the settings allow waiting past the usual
    /// deadline for its queued packets.
    fn may_wait_for(&self, sender: MemberId, cx: &Cx<'_>) -> bool {
        // A user who has lowered this setting prefers loss to delay.
        self.config.give_up_rounds_max >= GIVE_UP_ROUNDS_MAX
            && cx.members.address_of(sender).is_some_and(|address| !is_local(address, cx))
    }

    /// The time until which a stream's next packets should arrive without a repair request; `None`
    /// if none seem to be in transit.
    pub(in crate::multicast) fn expected_until(
        &self,
        id: &StreamId,
        cx: &Cx<'_>,
    ) -> Option<Instant> {
        let is_queued = |it: &&Stream| it.upstream.delays(self.round) || self.is_flowing(it);
        let stream = self.streams.get(id).filter(is_queued)?;
        let pause = (2 * stream.arrivals.pause()).max(self.config.tail_wait);
        Some(stream.arrivals.last() + pause + round_trip_to(id.sender, cx))
            .filter(|until| *until > cx.now)
    }

    /// Whether `sender`'s packets on `topic` are reported as queued upstream, and some have arrived
    /// recently.
    pub(crate) fn is_arriving(&self, topic: TopicId, sender: MemberId, now: Instant) -> bool {
        let ids =
            self.streams.of_topic(topic).filter(|id| (id.topic, id.sender) == (topic, sender));
        ids.filter_map(|id| self.streams.get(&id)).any(|stream| {
            stream.upstream.delays(self.round)
                && now.since(stream.arrivals.last()) <= self.config.round * TAIL_ROUNDS
        })
    }

    /// Whether a stream's retransmissions compete with its new packets for this member's socket
    /// buffer or a saturated path. If so, fewer are requested, oldest first.
    pub(in crate::multicast) fn is_congested(&self, stream: &Stream) -> bool {
        self.pace.is_recovering() || stream.upstream.drops(self.round)
    }

    /// Extends, once per round, the deadlines of streams whose packets are still queued on a path,
    /// so that they stay repairable and listed in digests.
    pub(in crate::multicast) fn follow_queues(&mut self, cx: &Cx<'_>) {
        self.repair.request_limit.on_round(cx.stats.packet_bytes_received);
        let is_narrow = self.repair.request_limit.mean < NARROW_BYTES_PER_ROUND;
        let is_late = |it: &Stream| {
            let is_long = is_narrow && self.round < it.upstream.long_until;
            it.upstream.drops(self.round) || is_long && self.expected_until(&it.id, cx).is_some()
        };
        self.is_link_full = self.streams.active().any(is_late);
        let (round, due) = (self.round, cx.now + 2 * self.config.round);
        // A report names one stream, but those of one sender mostly take the same way. A path that
        // has run out of credit sends none for seconds.
        let delayed = self
            .streams
            .active()
            .filter(|it| round.saturating_sub(TAIL_ROUNDS) < it.upstream.long_until);
        let delayed: BTreeSet<MemberId> =
            delayed.map(|it| it.id.sender).filter(|it| self.may_wait_for(*it, cx)).collect();
        for stream in self.streams.active_mut().filter(|it| it.window.has_holes()) {
            let upstream = stream.upstream;
            let is_queued = delayed.contains(&stream.id.sender) && !upstream.has_dropped(round);
            if is_queued || upstream.delays(round) || stream.window.backs_off() {
                // Its repairs take longer, too.
                stream.window.slept(1);
            }
            if is_queued && upstream.delays(round) {
                // The parent's queue has all later packets, however long they take.
                stream.expect_from(upstream.forwarded, due, round);
            }
            // A packet that was old when a parent skipped it was lost in an outage.
            let oldest = stream.window.holes().first_key_value();
            if is_queued
                && !oldest.is_some_and(|(at, hole)| hole.is_kept && *at < upstream.forwarded)
            {
                stream.upstream.awaited_round = round;
            }
        }
        let until = self.round.saturating_add(self.config.give_up_rounds_max.into());
        for (to, id, flow) in cx.paths.windows().into_iter().flat_map(|windows| windows.flows()) {
            for queued in flow.packets.iter().filter(|_| id.kind() == PacketKind::Repair) {
                self.repair.ledger.carry_over(to, id.stream, queued.sequence, queued.packet.len());
            }
            if let Some(stream) = self.streams.get_mut(&id.stream) {
                (stream.awaited_until, stream.active_round) = (until, self.round);
            }
        }
    }
}
