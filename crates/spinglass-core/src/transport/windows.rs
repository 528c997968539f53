//! The congestion windows of all paths in use, and the counts for other members' windows.
//!
//! Probes and answers are small and have their own budgets. They never wait here, and so go first.

mod detours;

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::credit::CommonLoss;
use super::direct_queue::{Traffic, Unicast};
use super::queue::{Flow, FlowId, Queued, cost};
use super::socket_delay::SocketDelay;
use super::window::{ABSENCE, PATH_TTL, Publisher, Sent, Step, Window};
use crate::event::DESTINATIONS_MAX;
use crate::id::{MemberId, StreamId};
use crate::rng::mix;
use crate::time::Instant;
use crate::wire::frame::{PacketKind, ReplyPort, Role};
use crate::wire::outbox::Envelope;
use crate::wire::transport::{Answer, Run, Subtree};

/// Maximum number of per-peer congestion windows, and of per-peer counters of received bytes. When
/// full, the least recently used is evicted.
const PATHS_MAX: usize = 256;
/// Maximum bytes in the queues of all paths. Further packets are dropped, unless they are urgent.
const QUEUED_BYTES_MAX: u64 = 64 << 20;
/// Queueing delay counts as shared by all paths if at least this many paths show it, and a quarter
/// of those acknowledged within `RECENT_ANSWER`.
const LATE_PATHS_MIN: usize = 3;
const RECENT_ANSWER: Duration = Duration::from_millis(200);
/// The time in a send queue that counts as long: by then gossip has announced a packet, even though
/// it is still queued.
const LONG_WAIT: Duration = Duration::from_millis(250);

#[derive(Debug)]
pub(crate) struct Windows {
    datagram: u64,
    windows: BTreeMap<SocketAddr, Box<Window>>,
    /// The peers whose paths need polling, because of queued or unconfirmed data, or blocked
    /// subscribers.
    busy: BTreeSet<SocketAddr>,
    common: CommonLoss,
    socket_delay: SocketDelay,
    last_round: Option<Instant>,
    /// For each member that requests acknowledgments, the total bytes received from it and the time
    /// of its last request.
    received: BTreeMap<MemberId, (u64, Instant)>,
    requests: u64,
    /// An upper bound on the total bytes queued for all paths.
    queued: u64,
    /// The number of packets and datagrams evicted from or refused by the send queues since
    /// `take_dropped` was last called.
    dropped: u64,
}

/// The next action that congestion control requires, and the peer that it concerns.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Due {
    /// Send this peer about the given number of bytes from the given queued flow.
    Send(SocketAddr, FlowId, u64),
    /// Send the first unicast datagram queued for this peer.
    SendDirect(SocketAddr),
    /// Send an acknowledgment request to this peer.
    Request(SocketAddr),
    /// Nothing is due now. Poll again at the given time, if any.
    Wait(Option<Instant>),
}

/// A request for an acknowledgment that is about to leave.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) number: u64,
    pub(crate) stream: Option<StreamId>,
    pub(crate) runs: Vec<Run>,
}

impl Windows {
    pub(super) fn new(datagram_bytes: usize) -> Self {
        Self {
            datagram: datagram_bytes as u64,
            windows: BTreeMap::new(),
            busy: BTreeSet::new(),
            common: CommonLoss::default(),
            socket_delay: SocketDelay::default(),
            last_round: None,
            received: BTreeMap::new(),
            requests: 0,
            queued: 0,
            dropped: 0,
        }
    }

    pub(super) fn get(&self, to: SocketAddr) -> Option<&Window> {
        self.windows.get(&to).map(AsRef::as_ref)
    }

    /// Returns the congestion window for `to`, creating it if necessary, together with the loss
    /// state that all paths share.
    fn path(&mut self, to: SocketAddr, now: Instant) -> (&mut Window, &CommonLoss) {
        if self.windows.len() >= PATHS_MAX && !self.windows.contains_key(&to) {
            let rank = |to: &SocketAddr, it: &Window| {
                (self.busy.contains(to), it.has_data(), it.last_sent(), *to)
            };
            if let Some((.., oldest)) = self.windows.iter().map(|(to, it)| rank(to, it)).min() {
                self.windows.remove(&oldest);
                self.busy.remove(&oldest);
            }
        }
        let new = || {
            self.common.add_path();
            Box::new(Window::new(self.datagram, &self.common, now))
        };
        (self.windows.entry(to).or_insert_with(new), &self.common)
    }

    /// Returns the congestion window for `to`, creating it if necessary, and marks the path as
    /// carrying data.
    fn window(&mut self, to: SocketAddr, now: Instant) -> &mut Window {
        let (window, _) = self.path(to, now);
        window.begin_data(now);
        window
    }

    /// Grants a path the credit for its first window of data. Repairs get none, since many members
    /// may send them towards one link.
    pub(crate) fn grant_window(&mut self, to: SocketAddr, now: Instant) {
        let (window, common) = self.path(to, now);
        window.credit.grant_window(common);
    }

    /// Records that new packets are to be forwarded to `to`, and checks whether that receiver has
    /// fallen behind. Packets of a narrow tree are meant to fill the link.
    pub(crate) fn note_lag(&mut self, to: SocketAddr, fills_link: bool, now: Instant) {
        let socket_delay = self.socket_delay.at_most(now);
        self.windows.entry(to).and_modify(|window| window.note_lag(fills_link, socket_delay, now));
    }

    /// Marks the path to `to` as being on the local network, as measured by other traffic.
    pub(super) fn set_local(&mut self, to: SocketAddr) {
        self.windows.entry(to).and_modify(|window| window.credit.is_local = true);
    }

    /// Updates the shared loss state and expires stale queue entries and paths, once per gossip
    /// round. Returns whether any state remains.
    pub(super) fn on_round(&mut self, now: Instant) -> bool {
        let time = now.since(self.last_round.replace(now).unwrap_or(now));
        let remote = self.windows.values().filter(|it| it.shares_link(now));
        self.common.loss.fade(time);
        let starved = remote.clone().filter(|it| it.is_starved()).count();
        self.common.set_paths(remote.count() as u64, starved as u64);
        self.queued = 0;
        self.windows.retain(|to, window| {
            self.dropped += window.expire(now);
            self.queued += window.queue.bytes();
            let is_needed = window.on_round(time, &self.common, now);
            self.busy.extend(window.unconfirmed(now).map(|_| *to));
            is_needed || self.busy.contains(to)
        });
        self.received.retain(|_, (_, asked)| now.since(*asked) < PATH_TTL);
        !self.windows.is_empty() || !self.received.is_empty()
    }

    /// Returns the number of packets dropped from the send queues since the last call.
    pub(crate) fn take_dropped(&mut self) -> u64 {
        core::mem::take(&mut self.dropped)
    }

    // --- sending

    /// Returns the gossip message if its path has the credit to send it now. Otherwise queues it
    /// and returns `None`.
    pub(super) fn admit_gossip(
        &mut self,
        to: SocketAddr,
        envelope: Envelope,
        now: Instant,
    ) -> Option<Envelope> {
        let (window, _) = self.path(to, now);
        if window.admits_gossip(&envelope) {
            return Some(envelope);
        }
        let is_added = window.gossip.push(envelope, now);
        self.dropped += u64::from(!is_added);
        self.busy.insert(to);
        None
    }

    /// Dequeues the next gossip message whose path has regained send credit.
    pub(crate) fn pop_gossip(&mut self) -> Option<Envelope> {
        self.busy.iter().find_map(|to| self.windows.get_mut(to)?.pop_gossip())
    }

    /// Drops queued membership table gossip, so that it does not add to the traffic of the table's
    /// next round.
    pub(crate) fn drop_table_gossip(&mut self) {
        for window in self.windows.values_mut() {
            window.gossip.drop_table();
        }
    }

    /// Charges sent gossip to the path's congestion state, if it has any. Returns whether to attach
    /// an acknowledgment request.
    pub(crate) fn on_gossip(&mut self, to: SocketAddr, bytes: u64, now: Instant) -> bool {
        self.windows.get_mut(&to).is_some_and(|window| window.on_gossip(bytes, now))
    }

    /// Returns how many more bytes of unicast datagrams a path accepts now from a connection that
    /// has `in_flight` bytes outstanding.
    pub(super) fn direct_room(
        &self,
        to: SocketAddr,
        traffic: Traffic,
        in_flight: u64,
        now: Instant,
    ) -> u64 {
        match self.get(to).filter(|window| window.has_data()) {
            Some(window) => window.direct_room(traffic, in_flight, now),
            None => {
                Window::new(self.datagram, &self.common, now).direct_room(traffic, in_flight, now)
            }
        }
    }

    /// Whether a path has never been asked for an acknowledgment.
    pub(crate) fn is_new(&self, to: SocketAddr) -> bool {
        self.get(to).is_none_or(Window::is_new)
    }

    /// Whether a datagram may be sent to `to` without queueing, given `bytes_before` ahead of it in
    /// the same batch.
    pub(crate) fn admits(&mut self, to: SocketAddr, bytes_before: u64, now: Instant) -> bool {
        let window = self.window(to, now);
        !window.has_waiting_data() && window.allowance(now) > bytes_before
    }

    /// Returns how many bytes congestion control allows to be sent to `to` now. The last datagram
    /// may exceed this.
    pub(crate) fn allowance(&mut self, to: SocketAddr, now: Instant) -> u64 {
        self.window(to, now).allowance(now)
    }

    /// Charges data sent to `to` to that path's congestion state. Returns whether an acknowledgment
    /// request must follow.
    pub(crate) fn on_sent(&mut self, to: SocketAddr, sent: Sent, now: Instant) -> bool {
        let window = self.window(to, now);
        let (is_due, is_far_ahead) = (window.on_sent(sent, now), window.is_far_ahead());
        if is_far_ahead {
            self.busy.insert(to);
        }
        is_due
    }

    /// Queues a flow's packets until congestion control lets them be sent to `to`. Packets beyond
    /// the queue limits are dropped.
    pub(crate) fn enqueue(
        &mut self,
        to: SocketAddr,
        port: Option<ReplyPort>,
        flow: FlowId,
        packets: impl Iterator<Item = Queued>,
        publisher: Publisher,
        now: Instant,
    ) {
        let has_room = self.queued < QUEUED_BYTES_MAX || flow.stream.topic.is_for_all();
        let window = self.window(to, now);
        let before = window.queue.bytes();
        let push = |queued| if has_room { window.push(flow, port, queued, publisher) } else { 1 };
        let (dropped, after) = (packets.map(push).sum::<u64>(), window.queue.bytes());
        self.queued = (self.queued + after).saturating_sub(before);
        self.dropped += dropped;
        self.busy.insert(to);
    }

    /// Queues unicast data until congestion control lets it be sent to `to`, or drops it if the
    /// queue is full.
    pub(crate) fn enqueue_direct(&mut self, to: SocketAddr, entry: Unicast, now: Instant) {
        let is_added = self.window(to, now).directs.push(entry, now);
        self.dropped += u64::from(!is_added);
        self.busy.insert(to);
    }

    /// Whether object chunks are queued for sending to `to`.
    pub(crate) fn has_pieces(&self, to: SocketAddr) -> bool {
        self.get(to).is_some_and(|window| window.directs.has_pieces())
    }

    /// Whether an acknowledgment request to `to` is outstanding, and recent enough for its reply to
    /// give a round-trip sample.
    pub(crate) fn is_measuring(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.is_measuring(now))
    }

    pub(crate) fn awaits_ack(&self, to: SocketAddr) -> bool {
        self.get(to).is_some_and(Window::awaits_ack)
    }

    /// Whether data sent to `to` may hit a network queue: the path is unmeasured, its last
    /// acknowledgment was delayed, or those of many other paths were. A new path would mistake that
    /// delay for distance.
    pub(crate) fn meets_queue(&self, to: SocketAddr, now: Instant) -> bool {
        let recent = self.windows.values().filter(|it| now.since(it.last_ack()) < RECENT_ANSWER);
        let answers = recent.filter_map(|window| window.controller().was_late());
        let late = answers.clone().filter(|was_late| *was_late).count();
        self.get(to).and_then(|window| window.controller().was_late()) != Some(false)
            || late >= LATE_PATHS_MIN.max(answers.count() / 4)
    }

    pub(crate) fn pop_direct(&mut self, to: SocketAddr) -> Option<Unicast> {
        self.windows.get_mut(&to)?.directs.pop()
    }

    /// Takes the next direct datagram for `to`, if that is what its path sends now.
    pub(crate) fn pop_due_frame(&mut self, to: SocketAddr, now: Instant) -> Option<Vec<u8>> {
        let window = self.windows.get_mut(&to)?;
        if !window.directs.begins_with_frame() || !matches!(window.poll(now), Step::SendDirect) {
            return None;
        }
        match window.directs.pop()? {
            Unicast::Frame(_, frame) => Some(frame),
            Unicast::Pieces => None,
        }
    }

    pub(crate) fn flow(&self, to: SocketAddr, flow: &FlowId) -> Option<&Flow> {
        self.get(to)?.queue.flow(flow)
    }

    /// Returns `to` and the other peers that are ready for exactly the same next packets, so that
    /// one send can serve them all.
    pub(crate) fn in_step_with(
        &self,
        to: SocketAddr,
        flow: FlowId,
        bytes: u64,
        now: Instant,
    ) -> Vec<SocketAddr> {
        let Some(own) = self.flow(to, &flow) else { return Vec::new() };
        let total: u64 = own.first(bytes).map(|queued| cost(queued.packet.len())).sum();
        let is_in_step = |window: &Window| {
            let is_same = |other: &Flow| {
                let [first, others] = [own, other].map(|it| it.first(bytes).map(|it| it.sequence));
                [own.role(), other.role()] == [Role::Forwarder; 2]
                    && other.port == own.port
                    && first.eq(others)
            };
            window.next_flow() == Some(flow)
                && window.takes_fragments(now) == self.takes_fragments(to, now)
                && window.allowance(now) * 2 > bytes.min(total)
                && window.queue.flow(&flow).is_some_and(is_same)
        };
        let others = self.busy.iter().copied().filter(|other| *other != to);
        let others = others.filter(|other| self.get(*other).is_some_and(is_in_step));
        core::iter::once(to).chain(others).take(DESTINATIONS_MAX).collect()
    }

    /// Dequeues the first `count` packets of a flow after they were sent to `to`.
    pub(crate) fn pop(&mut self, to: SocketAddr, flow: FlowId, count: usize, now: Instant) {
        let bytes = self.windows.get_mut(&to).map_or(0, |window| window.pop(flow, count, now));
        self.queued = self.queued.saturating_sub(bytes);
    }

    /// Retains packets that were forwarded to `to` without queueing, so that they can be resent if
    /// lost.
    pub(crate) fn keep(
        &mut self,
        to: SocketAddr,
        stream: StreamId,
        packets: impl Iterator<Item = Queued>,
        now: Instant,
    ) {
        let Some(window) = self.windows.get_mut(&to) else { return };
        window.keep(stream, packets, now);
        self.busy.extend(window.unconfirmed(now).map(|_| to));
    }

    /// Requeues the packets that `to` reported missing in its reply to acknowledgment request
    /// `number`.
    pub(crate) fn resend(&mut self, to: SocketAddr, number: u64, missing: &[u64], now: Instant) {
        let Some(window) = self.windows.get_mut(&to) else { return };
        self.dropped += window.resend(number, missing, now);
        if window.has_waiting_data() {
            self.busy.insert(to);
        }
    }

    pub(crate) fn poll(&mut self, now: Instant) -> Due {
        let windows = &mut self.windows;
        self.busy.retain(|to| windows.get(to).is_some_and(|window| !window.is_clear(now)));
        let mut next: Option<Instant> = None;
        for to in &self.busy {
            match windows.get_mut(to).map(|window| window.poll(now)) {
                Some(Step::Send(flow, bytes)) => return Due::Send(*to, flow, bytes),
                Some(Step::SendDirect) => return Due::SendDirect(*to),
                Some(Step::Request) => return Due::Request(*to),
                Some(Step::Wait(until)) => next = Some(next.map_or(until, |it| it.min(until))),
                None => (),
            }
        }
        Due::Wait(next)
    }

    pub(crate) fn on_request(
        &mut self,
        to: SocketAddr,
        is_attached: bool,
        now: Instant,
    ) -> Request {
        self.requests += 1;
        let number = mix(u128::from(self.requests) << 64, now.as_nanos());
        let (window, _) = self.path(to, now);
        let stream = window.on_request(number, now);
        let runs =
            if stream.is_some() { window.list(number, is_attached, now) } else { Vec::new() };
        Request { number, stream, runs }
    }

    /// Records whether `from`, in its reply to acknowledgment request `number`, asked for packet
    /// batches to be sent as fragments.
    pub(crate) fn on_invitation(&mut self, from: SocketAddr, number: u64, is_invited: bool) {
        self.windows.entry(from).and_modify(|window| window.on_invitation(number, is_invited));
    }

    /// Whether packet batches may be sent to `to` as fragments, without per-packet proofs: the
    /// receiver asked for them, and the path has had no recent loss.
    pub(crate) fn takes_fragments(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.takes_fragments(now))
    }

    /// Returns the stream that the outstanding acknowledgment request `number` asked `to` about, if
    /// any.
    pub(crate) fn named_stream(&self, to: SocketAddr, number: u64) -> Option<StreamId> {
        self.get(to)?.flight.named_stream(number)
    }

    /// Updates the congestion window for `from` with an acknowledgment. Returns when the matching
    /// request was sent, or `None` if there is none.
    pub(super) fn on_ack(
        &mut self,
        from: SocketAddr,
        answer: Answer,
        now: Instant,
    ) -> Option<Instant> {
        let window = self.windows.get_mut(&from)?;
        self.socket_delay.on_answer(window.flight.sent_at(answer.number).unwrap_or_default());
        window.set_socket_delay(self.socket_delay.at_most(now));
        let (sample, dropped) = window.on_ack(answer, &mut self.common, now)?;
        self.dropped += dropped;
        if !window.is_clear(now) {
            self.busy.insert(from);
        }
        Some(sample.sent_at)
    }

    /// Records when this member's receive socket last became non-empty, or `None` if it has been
    /// drained.
    pub(crate) const fn set_busy_since(&mut self, since: Option<Instant>) {
        self.socket_delay.busy_since = since;
    }

    // --- backpressure

    /// Whether no path has queued data or blocked downstream subscribers.
    pub(crate) fn are_clear(&self) -> bool {
        self.busy.is_empty()
    }

    pub(crate) fn is_short(&self, to: SocketAddr) -> bool {
        self.get(to).is_some_and(Window::is_short)
    }

    pub(crate) fn is_saturated(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|it| it.is_saturated(now))
    }

    /// Whether at least a quarter of the responsive paths that leave the local network are lossy.
    pub(crate) fn has_lossy_link(&self) -> bool {
        let now = self.last_round.unwrap_or_default();
        let is_recent =
            |window: &Window| now.since(window.last_ack()) < ABSENCE && window.answers(now);
        let remote = self.windows.values().filter(|it| !it.credit.is_local && is_recent(it));
        4 * remote.clone().filter(|it| it.is_lossy()).count() >= remote.count().max(1)
    }

    /// Whether an acknowledgment request to `to` is due, and would need its own datagram unless
    /// attached to outgoing data.
    pub(crate) fn wants_request(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.wants_request(now))
    }

    pub(crate) fn answers(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.answers(now))
    }

    /// The highest recent delivery rate of a path; 0 if its receiver does not count bytes.
    pub(crate) fn delivery_rate(&self, to: SocketAddr) -> u64 {
        self.get(to).filter(|it| it.has_answered()).map_or(0, |it| it.controller().bandwidth())
    }

    pub(crate) fn burst_bytes(&self, to: SocketAddr) -> Option<u64> {
        Some(self.get(to)?.controller().window())
    }

    /// Estimates how many subscribers, at most `most`, get a stream through `child` in the
    /// multicast tree, and how many of them are blocked.
    pub(crate) fn subtree(
        &self,
        child: SocketAddr,
        stream: StreamId,
        most: u32,
        now: Instant,
    ) -> Subtree {
        let unknown = Subtree { subscribers: most, blocked: 0 };
        self.get(child).map_or(unknown, |window| window.subtree(stream, most, now))
    }

    pub(crate) fn is_full(&self, to: SocketAddr, stream: StreamId, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.is_full(stream, now))
    }

    /// Whether the forwarder `to` keeps up only because another member has taken over part of its
    /// forwarding.
    pub(crate) fn would_lag(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.would_lag(now))
    }

    /// Whether a receiver has fallen behind lately, although its link is not full.
    pub(crate) fn is_behind(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.is_behind(now))
    }

    /// Whether `to` has a standing backlog of received data, as shown by acknowledgments later than
    /// the round trip explains.
    pub(crate) fn lags(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|window| window.lags(now))
    }

    /// Returns `Some` if congestion holds a stream's packets in the send queue for `to`. The value
    /// is whether packets are also being dropped.
    pub(crate) fn delays(&self, to: SocketAddr, stream: StreamId) -> Option<bool> {
        let window = self.get(to)?;
        let (queue, flow) = (&window.queue, FlowId::new(stream, PacketKind::Spread));
        queue.flow(&flow).or_else(|| queue.flow(&flow.resent()))?;
        let others_lose_acks = || self.windows.values().any(|other| other.loses_acks());
        (!window.awaits_lost_acks(others_lose_acks)).then(|| queue.is_dropping(&flow))
    }

    pub(crate) fn has_long_wait(&self, to: SocketAddr, now: Instant) -> bool {
        let flows = self.get(to).into_iter().flat_map(|window| window.queue.flows());
        flows.filter_map(|(_, flow)| flow.packets.front()).any(|it| now.since(it.since) > LONG_WAIT)
    }

    /// Iterates over all flows with queued packets, each with its destination and id.
    pub(crate) fn flows(&self) -> impl Iterator<Item = (SocketAddr, FlowId, &Flow)> {
        let windows = self.busy.iter().filter_map(|to| Some((*to, self.get(*to)?)));
        windows.flat_map(|(to, window)| window.queue.flows().map(move |(id, flow)| (to, *id, flow)))
    }

    /// Yields the stream id of each sent packet that is retained for possible resending.
    pub(crate) fn unconfirmed_streams(&self) -> impl Iterator<Item = StreamId> {
        let unconfirmed = |to: &SocketAddr| self.get(*to)?.unconfirmed(self.last_round?);
        self.busy.iter().filter_map(unconfirmed).flat_map(|it| it.streams())
    }

    // --- receiving

    /// Adds `bytes` to the total received from a member, which is tracked only for members that
    /// request acknowledgments.
    pub(crate) fn on_received(&mut self, from: MemberId, bytes: u64) {
        self.received.entry(from).and_modify(|(total, _)| *total += bytes);
    }

    /// Returns the total bytes received from a member since its first acknowledgment request.
    pub(crate) fn received(&mut self, from: MemberId, now: Instant) -> u64 {
        if self.received.len() >= PATHS_MAX && !self.received.contains_key(&from) {
            let oldest = self.received.iter().min_by_key(|(_, (_, asked))| *asked);
            if let Some(oldest) = oldest.map(|(member, _)| *member) {
                self.received.remove(&oldest);
            }
        }
        let (total, asked) = self.received.entry(from).or_insert((0, now));
        *asked = now;
        *total
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    fn at(ms: u64) -> Instant {
        Instant::START + Duration::from_millis(ms)
    }

    /// Simulates an acknowledgment request and its reply at the given milliseconds. If `is_blind`,
    /// the reply carries the wrong request id.
    fn exchange(windows: &mut Windows, port: u16, [sent, answered]: [u64; 2], is_blind: bool) {
        windows.allowance(address(port), at(sent));
        let number =
            windows.on_request(address(port), false, at(sent)).number ^ u64::from(is_blind);
        let answer = Answer { number, received: 0, subtree: Subtree::default(), is_busy: false };
        windows.on_ack(address(port), answer, at(answered));
    }

    #[test]
    fn a_path_counts_as_free_of_queueing_only_after_a_valid_and_prompt_ack() {
        let mut windows = Windows::new(1200);
        exchange(&mut windows, 1, [0, 1], true);
        assert!(windows.meets_queue(address(1), at(1)));
        exchange(&mut windows, 1, [1, 2], false);
        assert!(!windows.meets_queue(address(1), at(2)));
        exchange(&mut windows, 1, [2, 32], false);
        assert!(windows.meets_queue(address(1), at(32)));
    }

    #[test]
    fn delayed_acks_on_several_paths_imply_queueing_on_every_path() {
        let mut windows = Windows::new(1200);
        for port in 0..4 {
            exchange(&mut windows, port, [0, 1], false);
        }
        for (port, is_shared) in [(1, false), (2, false), (3, true)] {
            exchange(&mut windows, port, [1, 31], false);
            assert_eq!(windows.meets_queue(address(0), at(31)), is_shared);
        }
        assert!(!windows.meets_queue(address(0), at(31) + RECENT_ANSWER));
    }
}
