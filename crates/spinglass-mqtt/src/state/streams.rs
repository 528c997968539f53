//! Delivers the messages of each run of another agent once, and in order.
//!
//! Invariant: every message before a stream's position has been offered to all sessions here that
//! do not [lag](super::lag), or has been reported as a gap. So the positions say exactly what a
//! session still has to get, after a restart or at another agent.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;

use super::account::{Account, Charge};
use super::backfills::Backfills;
use super::cache::Batch;
use super::catch_up::{Attempts, ORPHANED_TICKS_MAX};
use super::copies::Copies;
use super::publish::Origin;
use super::queue::{Held, Queued};
use super::{State, TICK_MS};
use crate::Message;
use crate::alarms::Problem;
use crate::protocol::batch::{BatchWriter, Content, Numbered};
use crate::protocol::calls::Position;
use crate::protocol::topic;
use crate::protocol::trailer::Trailer;
use crate::protocol::wire::{AgentId, ClientKey, Envelope, MessageId, RunId};

/// The memory limit for buffered out-of-order batches. Batches beyond it are dropped and fetched
/// later.
const PENDING_BYTES_MAX: usize = 32 << 20;
/// How long the stream of an unreachable broker process is remembered after its last message: the
/// maximum session expiry.
const IDLE_MAX_MS: u64 = 7 * 24 * 3_600_000;
const IDLE_STREAMS_MAX: usize = 1024;
pub(super) const STREAMS_MAX: usize = 16_384;
/// The topic on which this agent reports lost messages to its own clients.
const GAPS_TOPIC: &str = "$SYS/broker/gaps";

/// A message batch from another broker that has not yet been fully delivered to local subscribers.
#[derive(Debug)]
pub(super) struct Pending {
    pub(super) batch: Batch,
    /// The batch's undelivered messages, without those that the fleet's access rules deny.
    messages: VecDeque<Numbered>,
    /// Whether they deny none.
    pub(super) is_allowed: bool,
    /// The messages of other streams that it still waits for.
    after: Vec<MessageId>,
    sealed_ms: Option<i64>,
    is_begun: bool,
    _charge: Charge,
}

impl Pending {
    /// Returns the batch without the messages that the rules deny.
    pub(super) fn into_allowed_batch(self) -> Batch {
        let Self { mut batch, messages, is_allowed, .. } = self;
        if !is_allowed {
            let mut writer = BatchWriter::new(batch.run.1, batch.first);
            for Numbered { sequence, envelope, author } in messages {
                writer.skip_to(sequence);
                writer.push(&envelope, author);
            }
            writer.skip_to(batch.end);
            writer.trailer.served = batch.served.clone().unwrap_or_default();
            writer.trailer.levels = Some(batch.levels.clone());
            batch.bytes = writer.finish(batch.stamp).0;
        }
        batch
    }
}

fn gap_notice(agent: AgentId, messages: Option<u64>) -> Message {
    let json = serde_json::json!({ "member": format!("{agent:016x}"), "messages": messages });
    Message {
        topic: GAPS_TOPIC.into(),
        payload: json.to_string().into(),
        qos: 1,
        ..Message::default()
    }
}

#[derive(Debug, Default)]
pub(super) struct Stream {
    /// The sequence number of the next message to deliver. `None` until it is known where this
    /// agent has to start in the stream.
    pub(super) next: Option<u64>,
    /// The lowest position in this stream among the sessions imported from other agents. Delivery
    /// must start no later.
    pub(super) owed_from: Option<u64>,
    /// The number of messages that the stream is known to contain, whether received or not.
    pub(super) end: u64,
    /// For an earlier run of this agent, the end of what the start has found in the history.
    pub(super) recovered: u64,
    /// When the last delivered message was published, on this agent's monotonic clock.
    pub(super) published_ms: i64,
    pub(super) pending: BTreeMap<u64, Pending>,
    pub(super) attempts: Attempts,
}

impl Stream {
    pub(super) fn advance(&mut self, next: u64, published_ms: i64) {
        (self.next, self.end, self.published_ms) = (Some(next), self.end.max(next), published_ms);
    }

    pub(super) fn is_behind(&self) -> bool {
        self.next.unwrap_or(0) < self.end
    }

    pub(super) fn first_pending(&self) -> Option<u64> {
        self.pending.keys().next().copied()
    }
}

/// The streams that this agent delivers to its sessions.
#[derive(Debug, Default)]
pub(super) struct Inbound {
    pub(super) streams: BTreeMap<RunId, Stream>,
    /// The streams whose next message may be ready for delivery.
    pub(super) deliverable: BTreeSet<RunId>,
    pending_bytes: Account,
    /// The monotonic time from which published messages must be delivered to local sessions. It can
    /// precede the broker's start, for sessions that subscribed at another agent or before a
    /// restart.
    pub(super) owed_since_ms: i64,
    /// The agents that still have to be asked for their stream positions with `Call::List`.
    pub(super) wanted_lists: BTreeSet<AgentId>,
    pub(super) backfills: Backfills,
    pub(super) copies: Copies,
}

impl State {
    /// Records that stream `run` has at least `end` messages, and returns it. `None` if it is this
    /// broker's own or too many streams are tracked.
    pub(super) fn extend_stream(&mut self, run: RunId, end: u64) -> Option<&mut Stream> {
        let has_room =
            self.inbound.streams.len() < STREAMS_MAX || self.inbound.streams.contains_key(&run);
        (has_room && run != (self.agent, self.run)).then_some(())?;
        let new = || Stream { published_ms: self.clock.before(0), ..Stream::default() };
        let stream = self.inbound.streams.entry(run).or_insert_with(new);
        if !stream.is_behind() {
            stream.attempts.await_multicast(self.clock.ticks);
        }
        stream.end = stream.end.max(end);
        Some(stream)
    }

    /// Buffers a message batch that another broker has multicast. [`Self::deliver_next`] then
    /// delivers its messages.
    pub(crate) fn receive_batch(
        &mut self,
        agent: AgentId,
        bytes: &[u8],
        may_publish: &dyn Fn(&str) -> bool,
    ) -> Option<()> {
        // A copy, so that the cache does not hold on to the node's buffers.
        let pending = self.parse_batch(agent, Bytes::copy_from_slice(bytes), 0, may_publish)?;
        let Batch { run, first, end, stamp, .. } = pending.batch;
        self.mark_alive(agent, run.1, stamp);
        // After a restart, a fetch must show first where the earlier runs have ended.
        let is_first_run = self.inbound.streams.range((agent, 0)..run).next().is_none();
        let (ticks, has_room) =
            (self.clock.ticks, self.inbound.pending_bytes.total() <= PENDING_BYTES_MAX);
        let stream = self.extend_stream(run, end)?;
        stream.next = stream.next.or_else(|| (first == 0 && is_first_run).then_some(0));
        let is_next = stream.next >= Some(first) && stream.pending.is_empty();
        if is_next && stream.next < Some(end) {
            stream.attempts.await_multicast(ticks);
        }
        if has_room || is_next {
            self.add_pending(pending);
        }
        Some(())
    }

    pub(super) fn parse_batch(
        &self,
        agent: AgentId,
        bytes: Bytes,
        age_ms: u64,
        may_publish: &dyn Fn(&str) -> bool,
    ) -> Option<Pending> {
        let (batch, content) = Batch::parse(agent, bytes, self.clock.before(age_ms))?;
        let Content { mut messages, trailer, .. } = content;
        let count = messages.len();
        messages.retain(|it| may_publish(&it.envelope.message.topic));
        let bytes = messages.iter().map(|it| it.envelope.message.bytes()).sum::<usize>();
        let Trailer { after, sealed_ms, .. } = trailer.unwrap_or_default();
        Some(Pending {
            _charge: self
                .inbound
                .pending_bytes
                .charge(size_of::<Pending>() + batch.bytes.len() + bytes),
            batch,
            is_allowed: messages.len() == count,
            messages: messages.into(),
            after,
            sealed_ms,
            is_begun: false,
        })
    }

    pub(super) fn add_pending(&mut self, pending: Pending) {
        let Batch { run, first, end, .. } = pending.batch;
        if let Some(stream) = self.inbound.streams.get_mut(&run).filter(|it| it.next < Some(end))
            && stream.pending.get(&first).is_none_or(|it| {
                it.batch.end < end || !it.batch.levels.covers(&pending.batch.levels)
            })
        {
            stream.end = stream.end.max(end);
            stream.pending.insert(first, pending);
            self.inbound.deliverable.insert(run);
        }
    }

    /// Whether this stream must wait, because messages that its agent published before restarting
    /// are still missing, or the changes to its sessions are.
    pub(super) fn is_blocked(&self, run: RunId) -> bool {
        let has_earlier = self.inbound.streams.range((run.0, 0)..run).any(|(_, it)| it.is_behind());
        has_earlier || self.is_held(run.0)
    }

    /// Whether the first batch of a stream waits for a message of another stream.
    fn awaits_predecessor(&mut self, run: RunId) -> bool {
        while let Some(id) = self.first_batch(run).and_then(|it| it.after.last().copied()) {
            if id.0 != run && (self.is_awaited(id) || self.is_missing(id) && self.is_stranded(run))
            {
                return true;
            }
            if let Some(batch) = self.first_batch(run) {
                batch.after.pop();
            }
        }
        false
    }

    fn first_batch(&mut self, run: RunId) -> Option<&mut Pending> {
        self.inbound.streams.get_mut(&run)?.pending.values_mut().next()
    }

    /// Whether the first batch of a stream is from an agent that is out of reach, and may return.
    /// That agent has had the batch's predecessors, so they are not lost: this one may be cut off.
    fn is_stranded(&self, run @ (agent, _): RunId) -> bool {
        let first = self.inbound.streams.get(&run).and_then(|it| it.pending.values().next());
        first.is_some_and(|it| self.clock.age(it.batch.published_ms) < ORPHANED_TICKS_MAX * TICK_MS)
            && self.living_runs().all(|(other, _)| other != agent)
    }

    /// Returns the stream whose missing messages hold up `run`: that one, an earlier run of its
    /// agent, or one that has a predecessor of their batches.
    pub(super) fn blocker_of(&self, mut run: RunId) -> Option<(RunId, &Stream)> {
        let streams = &self.inbound.streams;
        let mut blocker = None;
        // Only a faulty agent names predecessors in a circle.
        for _ in 0..streams.len() {
            let (first, stream) = streams.range((run.0, 0)..=run).find(|(_, it)| it.is_behind())?;
            blocker = Some((*first, stream));
            let next =
                stream.pending.values().next().filter(|it| Some(it.batch.first) <= stream.next);
            match next.and_then(|it| it.after.last()) {
                Some(&(other, sequence)) if self.position(other) <= sequence => run = other,
                _ => break,
            }
        }
        blocker
    }

    /// Delivers the next in-order message from another agent's stream, if one is ready. Returns its
    /// size in bytes.
    pub(crate) fn deliver_next(&mut self) -> Option<usize> {
        while let Some(&run) = self.inbound.deliverable.first() {
            if let Some(bytes) = self.deliver_from(run) {
                return Some(bytes);
            }
            self.inbound.deliverable.remove(&run);
        }
        None
    }

    fn deliver_from(&mut self, run: RunId) -> Option<usize> {
        let stream = self.inbound.streams.get(&run)?;
        let (&first, Pending { is_begun, .. }) = stream.pending.first_key_value()?;
        let is_held = !is_begun && self.is_blocked(run);
        if is_held || stream.next < Some(first) || self.awaits_predecessor(run) {
            return None;
        }
        self.routing.reset_fan_out();
        let stream = self.inbound.streams.get_mut(&run)?;
        let (next, mut entry) = (stream.next?, stream.pending.first_entry()?);
        let Pending { batch, messages, is_allowed, is_begun, sealed_ms, .. } = entry.get_mut();
        if batch.end <= next {
            entry.remove();
            return Some(0);
        } else if !batch.levels.covers(self.routing.levels()) {
            // It was made before its agent knew of a filter here, and nothing else will come.
            entry.remove();
            stream.attempts.stop_awaiting_multicast();
            return Some(0);
        }
        // After an outage, the multicast brings batches that are much older than their arrival.
        let sealed_by_ms =
            sealed_ms.take().and_then(|it| self.replication.latest_local_ms(run, it));
        batch.published_ms = batch.published_ms.min(sealed_by_ms.unwrap_or(i64::MAX));
        // Other agents trust this one, so it must not pass a denied message on.
        let mut dropped = Vec::new();
        if !std::mem::replace(is_begun, true) && *is_allowed {
            dropped = self.cache.add(batch.clone());
        }
        while messages.pop_front_if(|it| it.sequence < next).is_some() {}
        let (message, published_ms) = (messages.pop_front(), batch.published_ms);
        let mut missed = Vec::new();
        if let Some(Numbered { sequence, envelope, .. }) = &message {
            let topic = &envelope.message.topic;
            let filters = self.routing.shares().filter(|it| batch.has_missed(it, *sequence, topic));
            missed.extend(filters.cloned());
        }
        let next = match &message {
            Some(message) if !messages.is_empty() => message.sequence + 1,
            _ => entry.remove().batch.end,
        };
        stream.advance(next, published_ms);
        self.copy_if_needed(dropped);
        let Some(Numbered { sequence, envelope, author }) = message else { return Some(0) };
        let origin = Origin { client: None, id: Some((run, sequence)), author, published_ms };
        self.receive(&envelope, origin, &missed);
        Some(envelope.message.bytes())
    }

    /// Skips stream `run` forward to sequence number `next`, and reports a gap if local sessions
    /// are known to need the skipped messages.
    pub(super) fn skip_to(&mut self, run: RunId, next: u64) {
        let Some(stream) = self.inbound.streams.get_mut(&run).filter(|it| it.next < Some(next))
        else {
            return;
        };
        let missed = stream.next.or(stream.owed_from).map(|it| next.saturating_sub(it));
        stream.advance(next, self.clock.before(0));
        self.cache.note_missing(run, stream.published_ms);
        self.inbound.deliverable.insert(run);
        if missed > Some(0) {
            self.replication.inherited_from = None;
            self.report_gap(run.0, missed);
        }
    }

    pub(crate) fn report_gap(&mut self, agent: AgentId, messages: Option<u64>) {
        self.reports.stats.gaps += 1;
        self.reports.problems.insert(Problem::Gap, format!("{agent:016x}"));
        self.receive_native(gap_notice(agent, messages));
    }

    /// Reports a gap at the next tick, in one notice with all others of that agent.
    pub(super) fn report_gap_soon(&mut self, agent: AgentId, messages: Option<u64>) {
        let sum = self.reports.unreported_gaps.entry(agent).or_insert(Some(0));
        *sum = sum.zip(messages).map(|(sum, more)| sum + more);
    }

    /// Reports a possible gap to one session alone, if it subscribes to such notices.
    pub(super) fn report_gap_to(&mut self, client: ClientKey, agent: AgentId) {
        let memory = self.sessions.memory().clone();
        let Some(session) = self.sessions.get_mut(client) else { return };
        let mut filters = session.filters.iter().filter(|it| topic::covers(it.0, GAPS_TOPIC));
        if let Some((_, options)) =
            filters.next().filter(|_| !self.reports.unreported_gaps.contains_key(&agent))
        {
            let wall_ms = self.clock.wall_ms();
            let held = Held::new(&Envelope::new(gap_notice(agent, None), wall_ms), None, &memory);
            let queued = Queued::new(held, [*options].into_iter());
            session.offer(queued, wall_ms, &mut self.reports);
        }
    }

    /// Returns this agent's delivery position in each stream that has delivered a message, after
    /// closing its own open batch.
    pub(crate) fn positions(&mut self) -> Vec<Position> {
        self.seal_batch();
        let position = |(run, it): (&RunId, &Stream)| {
            let next = it.next.filter(|next| *next > 0)?;
            Some(Position { run: *run, next, age_ms: self.clock.age(it.published_ms) })
        };
        self.inbound.streams.iter().filter_map(position).collect()
    }

    pub(super) fn position(&self, run: RunId) -> u64 {
        self.inbound.streams.get(&run).and_then(|it| it.next).unwrap_or(0)
    }

    pub(super) fn forget_idle_streams(&mut self) {
        let idle = self.inbound.streams.iter().filter(|(run, _)| self.is_orphaned(**run));
        let mut idle: Vec<_> = idle.map(|(run, it)| (it.published_ms, *run)).collect();
        idle.sort_unstable();
        let excess = idle.len().saturating_sub(IDLE_STREAMS_MAX);
        for (at, (published_ms, run)) in idle.into_iter().enumerate() {
            if at < excess || self.clock.age(published_ms) > IDLE_MAX_MS {
                self.inbound.streams.remove(&run);
                self.order.publishers.forget_stream(run);
                // Or its messages would be fetched again, when another agent lists the stream.
                self.inbound.owed_since_ms = self.inbound.owed_since_ms.max(published_ms + 60_000);
            }
        }
        self.cache.forget_streams(|run| self.inbound.streams.contains_key(run));
    }
}
