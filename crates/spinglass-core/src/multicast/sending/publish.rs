//! Publishing: turns messages into packets, in bursts that share a signature, at a limited rate.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::time::Duration;

use bytes::Bytes;

use super::sender::{Burst, SendProgress, Sender};
use super::stamper::Stamper;
use crate::config::Dissemination;
use crate::id::{Incarnation, Sequence, StreamId, TopicId};
use crate::interest::share::PacketKey;
use crate::members::Members;
use crate::message::draft::Draft;
use crate::multicast::format::framing::Assembler;
use crate::multicast::history::{HistoryEvent, ago};
use crate::multicast::streams::stream::Stream;
use crate::multicast::subscription::start::SendLog;
use crate::multicast::{Cx, LEAF_HEADER_BYTES, Multicast, proof_bytes};
use crate::packet::held::HeldRun;
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::transport::SILENCE;
use crate::wire::outbox::Way;

/// How many of a stream's first packets leave space in their datagram for the sender's member
/// record.
const INTRODUCED_PACKETS: u64 = 4;
/// The largest factor by which a topic's batching delay can be extended: a burst then nearly
/// empties the token bucket.
const STRETCH_MAX: u32 = 4;
/// Maximum bytes of small messages that may be sent ahead of a backlog on other topics. If more are
/// queued, they all wait for their round-robin turn.
const OVERTAKING_BYTES_MAX: usize = 2 << 10;
/// Maximum number of topics with queued messages at which small messages may still be sent ahead of
/// a backlog.
const OVERTAKEN_TOPICS_MAX: usize = 256;
/// Maximum number of queued topics tried per burst to find one that backpressure does not block.
pub(in crate::multicast) const TURNS_TRIED: usize = 16;
/// Maximum number of blocked topics with a send queue limit of their own; further ones use the
/// shared limit. It leaves one of `TURNS_TRIED` for other topics.
const STALLED_MAX: usize = TURNS_TRIED - 1;
/// Maximum number of packets in a burst that is also sent around an unresponsive forwarder.
const BYPASS_PACKETS_MAX: u64 = 4;
/// How long the last messages of a backlog wait for more messages to fill their burst.
const REFILL_TIME: Duration = Duration::from_millis(1);

impl Multicast {
    /// Queues a message to publish.
    pub(crate) fn publish(&mut self, topic: TopicId, draft: Draft, now: Now, members: &Members) {
        let stretch = self.enqueue(topic, draft, now, members);
        if !topic.is_for_all() {
            self.pacer.came();
            self.pacer.stretch = stretch;
        }
    }

    /// Multiplies the batching delay of `topic`'s messages by `times`, up to `STRETCH_MAX`.
    pub(crate) fn stretch(&mut self, topic: TopicId, times: usize) {
        let times = u32::try_from(times).unwrap_or(u32::MAX);
        self.senders.configure(topic, |settings| settings.stretch = times.clamp(1, STRETCH_MAX));
    }

    pub(crate) const fn on_answered(&mut self) {
        self.pacer.on_answered();
    }

    pub(in crate::multicast) const fn own_id(&self, topic: TopicId) -> StreamId {
        StreamId { topic, sender: self.own, incarnation: self.incarnation }
    }

    /// Queues a message, and returns its topic's batching delay factor.
    fn enqueue(&mut self, topic: TopicId, mut draft: Draft, now: Now, members: &Members) -> u32 {
        if !self.senders.contains(topic) {
            let sender = self.resume_sender(topic, now.monotonic, members);
            self.senders.insert(sender);
        }
        let history = self.history_kind();
        let push = |sender: &mut Sender| {
            sender.stamp(&mut draft, now.wall_ms, history);
            sender.push(draft, now.monotonic);
            sender.stretch
        };
        self.senders.change(topic, push).expect("it was just found")
    }

    /// Creates the sending state of a topic that is new or was idle.
    fn resume_sender(&mut self, topic: TopicId, now: Instant, members: &Members) -> Box<Sender> {
        let id = self.own_id(topic);
        let (next, log) = self.resumption(topic, now);
        self.take_position(&id);
        let mut sender = Box::new(Sender::new(id, next, log));
        if self.is_historic(topic, members) {
            let counted = self.idle.as_mut().and_then(|idle| idle.own_numbers.remove(&topic));
            sender.stamper =
                Some(Box::new(Stamper::new(counted.or_else(|| (next == 0).then_some(0)))));
        }
        sender
    }

    pub(crate) fn send_progress(&self, topic: TopicId) -> SendProgress {
        self.senders.get(topic).map(|sender| sender.progress()).unwrap_or_default()
    }

    /// The sequence number at which to resume publishing on an idle topic, and a log of when its
    /// earlier packets were sent.
    fn resumption(&self, topic: TopicId, now: Instant) -> (u64, SendLog) {
        let Some(position) = self.position(&self.own_id(topic)) else {
            return (self.idle.as_ref().map_or(0, |idle| idle.own_floor), SendLog::default());
        };
        let age = self.config.round * self.round.saturating_sub(position.round + 1);
        (position.next, SendLog::until(0, ago(now, age)))
    }

    /// The number of this member's next packet on a topic.
    pub(in crate::multicast) fn next_own(&self, topic: TopicId) -> u64 {
        let idle = || self.resumption(topic, Instant::default()).0;
        self.senders.get(topic).map_or_else(idle, |sender| sender.packets_made())
    }

    /// The key that decides the tree of this member's next packet on a topic.
    pub(in crate::multicast) fn next_key(&self, topic: TopicId) -> PacketKey {
        let key = self.key(&self.own_id(topic), self.next_own(topic));
        let is_narrow = self.senders.get(topic).is_some_and(|it| it.shape.is_narrow());
        PacketKey { load: key.load.marked(is_narrow), ..key }
    }

    /// The sequence number of this member's first packet on `topic` that may be at most `age` old,
    /// or else of its next packet.
    pub(in crate::multicast) fn first_sent_within(
        &self,
        topic: TopicId,
        age: Duration,
        now: Instant,
    ) -> u64 {
        let idle = || self.resumption(topic, now).1.first_within(age, now);
        let sender = self.senders.get(topic);
        let first = sender.map_or_else(idle, |sender| sender.log.first_within(age, now));
        first.unwrap_or_else(|| self.next_own(topic))
    }

    /// Drops the sending state of an idle topic, unless messages are queued on it. Returns whether
    /// none were.
    pub(in crate::multicast) fn retire_sender(&mut self, topic: TopicId) -> bool {
        if let Some(sender) = self.senders.remove_idle(topic) {
            self.past.add(topic, sender.tally());
            if let Some(number) = sender.stamper.and_then(|stamper| stamper.next_number()) {
                self.idle.get_or_insert_default().own_numbers.insert(topic, number);
            }
        }
        !self.senders.contains(topic)
    }

    /// Whether messages are queued for sending under this topic id.
    pub(crate) fn is_sending(&self, topic: TopicId) -> bool {
        self.senders.get(topic).is_some_and(|sender| sender.waiting() > 0)
    }

    /// Restarts this member's streams under a new incarnation, carrying over the queued messages.
    ///
    /// Streams are named by it, so they begin anew, and waiting messages go out in the new ones.
    /// Messages that were sent are published again only if no other member has received from this
    /// one so far, so that none gets a message twice.
    pub(crate) fn begin_incarnation(
        &mut self,
        incarnation: Incarnation,
        now: Now,
        cx: &mut Cx<'_>,
    ) {
        let was_received = cx.members.was_answered();
        let former = core::mem::replace(&mut self.incarnation, incarnation);
        if !was_received && self.history.is_some() {
            cx.deliveries.emit_history(HistoryEvent::Withdrawn(former));
        }
        if let Some(idle) = &mut self.idle {
            idle.positions.forget(self.own, |_| true);
            idle.own_floor = 0;
            idle.own_numbers.clear();
        }
        for (topic, mut former) in self.senders.take_all() {
            for draft in self.published(&mut former, !was_received) {
                self.enqueue(topic, draft, now, cx.members);
            }
        }
    }

    /// Takes the queued messages of one of this member's streams, in order. With `with_sent`, sent
    /// messages that are still buffered come first.
    fn published(&self, sender: &mut Sender, with_sent: bool) -> Vec<Draft> {
        let (mut assembler, mut drafts) = (Assembler::default(), Vec::new());
        let mut next = 0;
        let mut take = |sequence: u64, first: u16, content: &Bytes| {
            if sequence != next {
                assembler.cut();
            }
            next = sequence + 1;
            let sequence = Sequence(sequence);
            // This member has framed these packets, so they are well formed.
            let _ = assembler.push(sequence, first, content, |whole| drafts.push(whole.draft));
        };
        let held = self.streams.get(sender.stream()).filter(|_| with_sent);
        let held = held.map(|stream| stream.window.held_falling(0..u64::MAX));
        let held: Vec<_> = held.into_iter().flatten().collect();
        for (sequence, held) in held.into_iter().rev() {
            take(sequence, held.first(), &held.content());
        }
        for (sequence, (first, content)) in (sender.packets_made()..).zip(sender.take_waiting()) {
            take(sequence, first, &content);
        }
        drafts
    }

    /// Bytes of messages waiting to be sent.
    pub(crate) fn waiting(&self) -> usize {
        self.senders.queue().bytes()
    }

    /// Bytes of messages waiting to be sent, except on stalled topics.
    pub(crate) fn shared_waiting(&self) -> usize {
        self.senders.queue().shared_bytes(true) + self.senders.queue().shared_bytes(false)
    }

    /// The age of the oldest message that waits to be sent. A stalled topic counts only for as long
    /// as a path that has failed can look full, since others may overtake it.
    pub(crate) fn unsent_age(&self, longest_rtt: Duration, now: Instant) -> Duration {
        let stall_max = 2 * SILENCE + 4 * longest_rtt;
        let age = |topic| {
            let age = now.since(self.senders.get(topic)?.waiting_since()?);
            (age < stall_max || !self.is_stalled(topic)).then_some(age)
        };
        self.senders.queue().topics().filter_map(age).max().unwrap_or_default()
    }

    pub(crate) fn unsent_topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.senders.queue().topics()
    }

    pub(crate) fn is_stalled(&self, topic: TopicId) -> bool {
        self.senders.queue().stalled_bytes(topic).is_some()
    }

    /// Whether `topic` is latency-sensitive: it carries urgent messages or belongs to the consensus
    /// store.
    pub(in crate::multicast) fn is_awaited(&self, topic: TopicId) -> bool {
        topic.is_for_all() || self.skips_stale(topic)
    }

    /// Checks that the send queue has space for a message of `bytes`. If not, returns the queue's
    /// limit as the error.
    pub(crate) fn check_room(&self, topic: TopicId, bytes: usize) -> Result<(), usize> {
        let waiting =
            self.senders.queue().stalled_bytes(topic).unwrap_or_else(|| self.shared_waiting());
        let mut limit = self.queue_bytes_max();
        if waiting + bytes > limit && self.is_awaited(topic) {
            limit += self.urgent_bytes_max();
        }
        if waiting > 0 && waiting + bytes > limit { Err(limit) } else { Ok(()) }
    }

    /// Marks the queued topics that backpressure blocks as stalled, so that they do not fill the
    /// shared send queue.
    pub(in crate::multicast) fn find_stalled(&mut self, cx: &mut Cx<'_>) {
        let waiting = |topic| Some((topic, self.senders.get(topic)?.waiting()));
        let topics = self.senders.queue().topics().take(OVERTAKEN_TOPICS_MAX);
        let stalled = topics.filter(|topic| self.is_blocked(*topic, cx)).filter_map(waiting);
        let stalled = stalled.take(STALLED_MAX).collect();
        self.senders.set_stalled(stalled);
    }

    /// Picks a topic with only a few queued bytes to send now, ahead of other topics' backlog.
    fn overtaker(&mut self, cx: &mut Cx<'_>) -> Option<TopicId> {
        let (mut small, mut has_backlog, mut least) = (0, false, None);
        if self.senders.queue().len() > OVERTAKEN_TOPICS_MAX {
            return None;
        }
        for topic in self.senders.queue().topics() {
            let waiting = self.senders.get(topic).map_or(0, |sender| sender.waiting());
            if waiting > OVERTAKING_BYTES_MAX {
                has_backlog = true;
            } else if waiting > 0 {
                small += waiting;
                least = Some(least.unwrap_or((waiting, topic)).min((waiting, topic)));
            }
            if topic.is_for_all() || small > OVERTAKING_BYTES_MAX {
                return None;
            }
        }
        let (waiting, topic) =
            least.filter(|(_, topic)| has_backlog && !self.is_blocked(*topic, cx))?;
        let bytes = waiting + LEAF_HEADER_BYTES + proof_bytes(1);
        let wait = self.pacer.overtake(bytes, cx.now);
        if !wait.is_zero() {
            cx.timers.set_earlier(Timer::Pace, cx.now + wait);
        }
        wait.is_zero().then_some(topic)
    }

    /// Returns the queued bytes at which a burst is sent without further batching. It is at most
    /// half the send queue, since the application may block soon after that.
    fn shared_bytes(&self) -> usize {
        self.capacity.packet_bytes.max(self.pacer.batch_bytes()).min(self.queue_bytes_max() / 2)
    }

    /// If only one topic has queued messages, returns it and how many more bytes can be batched
    /// before they are sent early.
    pub(crate) fn gathering(&self) -> Option<(TopicId, usize)> {
        let topic = self
            .senders
            .queue()
            .topics()
            .next()
            .filter(|it| self.senders.queue().len() == 1 && !it.is_for_all())?;
        let waiting_bytes = self.waiting() + LEAF_HEADER_BYTES + proof_bytes(1);
        Some((topic, self.shared_bytes().checked_sub(waiting_bytes)?))
    }

    /// Whether `bytes` are the small remainder of a backlog after a burst, which the publisher can
    /// top up for the next one. Headers and proofs take a quarter of a burst.
    fn is_remainder(&self, bytes: usize, now: Instant) -> bool {
        self.pace.was_held_lately()
            && self.pacer.has_signed_at(now)
            && self.senders.queue().len() == 1
            && bytes < self.pacer.batch_bytes().min(self.queue_bytes_max()) / 4 * 3
    }

    /// Picks the topic of the next burst if the rate limit allows one now, or else sets the timer.
    /// `all` bytes are queued, and `available` bytes may be sent.
    fn next_in_turn(&mut self, all: usize, available: usize, cx: &mut Cx<'_>) -> Option<TopicId> {
        // Messages for all subscribers are few and urgent.
        let urgent = self.senders.queue().urgent_bytes();
        let waiting = if urgent > 0 { urgent } else { all };
        // A backlog waits for a burst that is worth its signature; a message alone leaves at once.
        let waiting_bytes = waiting + LEAF_HEADER_BYTES + proof_bytes(1);
        let packet = self.capacity.packet_bytes.max(self.pacer.batch_bytes()).min(waiting_bytes);
        if available < packet.min(self.pacer.burst()) {
            cx.timers.set_earlier(Timer::Pace, cx.now + self.pacer.wait(packet));
            self.pace.hold(cx.now, true);
            return None;
        }
        let gathers = waiting_bytes < self.shared_bytes() && urgent == 0;
        if let Some(wait) = gathers.then(|| self.pacer.gather(cx.now)).flatten() {
            cx.timers.set_earlier(Timer::Pace, cx.now + wait);
            return None;
        }
        if urgent == 0 && self.is_remainder(waiting, cx.now) {
            cx.timers.set_earlier(Timer::Pace, cx.now + REFILL_TIME);
            return None;
        }
        for is_urgent in [true, false] {
            for _ in 0..self.senders.queue().len().min(TURNS_TRIED) {
                let Some(topic) = self.senders.next_turn(is_urgent) else { break };
                if !self.is_blocked(topic, cx) {
                    return Some(topic);
                }
            }
        }
        // No timer: the paths' windows wake this member.
        self.pace.block(cx.now);
        None
    }

    /// Builds and signs the next burst of packets if the rate limit allows, or else sets the timer.
    /// Returns whether there may be something to send.
    pub(crate) fn make_burst(&mut self, cx: &mut Cx<'_>) -> bool {
        let all = self.waiting();
        if all == 0 {
            return false;
        }
        self.begin_pace(cx.members.count(), cx.now);
        if self.poll_receiver(cx) {
            return true;
        }
        let available = self.pacer.available(cx.now);
        let next = self.overtaker(cx).or_else(|| self.next_in_turn(all, available, cx));
        let Some(topic) = next else { return false };
        let available = available.min(self.burst_limit(topic, cx));
        let cut = |sender: &mut Sender| {
            // A stream's first packets leave room for their sender's record, which few know yet.
            let packet_bytes = if sender.packets_made() < INTRODUCED_PACKETS {
                self.capacity.introduced_bytes()
            } else {
                self.capacity.packet_bytes
            };
            let is_single = self.pacer.is_busy(cx.now) && sender.rest_may_wait(packet_bytes);
            let bytes_max = if is_single { packet_bytes } else { available };
            let runs = self.runs.get_or_insert_default();
            sender.shape.advance(self.round, cx.stats.repair_bytes_sent, runs.knows_narrow_trees);
            let burst = sender.next_burst(self.round, packet_bytes, bytes_max, &mut runs.pool, cx);
            (sender.runs_of(&burst), burst)
        };
        let Some((runs, burst)) = self.senders.change(topic, cut) else { return false };
        self.record(self.own_id(topic), runs, cx);
        self.senders.note_published(topic);
        if !topic.is_for_all() {
            self.pacer.sign(cx.now);
        }
        cx.stats.signatures_made += 1;
        self.keep_own(self.own_id(topic), burst, cx);
        if self.senders.queue().is_empty() {
            self.pace.hold(cx.now, false);
        }
        true
    }

    /// Holds a burst of this member's own packets for repair, and queues it for sending.
    fn keep_own(&mut self, id: StreamId, burst: Burst, cx: &mut Cx<'_>) {
        let Some((first, last)) = burst.runs.first().zip(burst.runs.last()) else { return };
        let (start, until) = (first.range().start, last.range().end);
        let bytes = burst.runs.iter().map(HeldRun::bytes).sum();
        let (now, round) = (cx.now, self.round);
        cx.stats.packets_published += until - start;
        self.pacer.spend(bytes);
        self.pace.published(bytes);
        if !self.streams.contains(&id) {
            self.add_stream(Stream::new(id, start, now, round), cx);
        }
        if let Some(stream) =
            self.streams.get_mut(&id).filter(|stream| stream.window.high() == start)
        {
            for run in burst.runs {
                self.buffered.add(&run);
                stream.append(run, now, round);
            }
            stream.window.pop_until(until);
        }
        match self.config.dissemination {
            Dissemination::Gossip => (),
            Dissemination::Multicast => cx.outbox.packets(id, Way::Multicast, start, until),
            Dissemination::Trees => {
                cx.outbox.packets(id, Way::Tree { zones_only: false }, start, until);
            }
            Dissemination::Both => {
                cx.outbox.packets(id, Way::Multicast, start, until);
                cx.outbox.packets(id, Way::Tree { zones_only: true }, start, until);
            }
        }
        self.bypass_silent_heads(id, start, until, cx);
        self.watch_tail(id, cx);
        self.make_room(id, cx.now);
    }

    /// Also sends a short latency-sensitive burst to another representative of an unresponsive
    /// zone. Repair would add a round trip to each step of an election.
    fn bypass_silent_heads(&self, id: StreamId, start: u64, until: u64, cx: &mut Cx<'_>) {
        if !self.is_awaited(id.topic) || until - start > BYPASS_PACKETS_MAX {
            return;
        }
        let (packet, shape) = (self.key(&id, start), self.config.tree_shape());
        let others = cx.members.substitutes(&packet, shape, &cx.paths.unresponsive(cx.now));
        for to in others {
            cx.outbox.packets(id, Way::Repair(to), start, until);
        }
    }
}
