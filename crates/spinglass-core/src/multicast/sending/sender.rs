//! The sending side of a topic: waiting messages, numbered packets, and the pace.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use bytes::Bytes;
use smallvec::SmallVec;

use super::shape::Shape;
use super::stamper::Stamper;
use crate::config::Keep;
use crate::id::{Sequence, StreamId};
use crate::interest::load::LoadMeter;
use crate::message::draft::Draft;
use crate::message::stamp::HistoryKind;
use crate::multicast::Cx;
use crate::multicast::format::framing::{Framer, Run};
use crate::multicast::retention::keep::{Keeper, TAIL_ROUNDS};
use crate::multicast::streams::tally::TopicTally;
use crate::multicast::subscription::start::SendLog;
use crate::multicast::{BACKLOG_BURST_BYTES, ENVELOPE_BYTES};
use crate::packet::held::HeldRun;
use crate::packet::pool::Pool;
use crate::packet::proof::RunProof;
use crate::time::Instant;
use crate::trace::Seen;
use crate::wire::multicast::packet::{
    BURST_PACKETS_MAX, LEAF_HEADER_BYTES, NO_FIRST, PacketHeader, proof_bytes,
};

/// Bytes of packets that one signature covers at most: enough to make it cheap, few enough to leave
/// soon when packets are large.
const BURST_BYTES_MAX: usize = 512 << 10;
/// Packets of at least this size are sent one by one; the operating system batches smaller ones up
/// to 64 KiB.
const LARGE_BYTES: usize = 32 << 10;
/// The number of rounds for which a sent packet counts as `recent` in packet headers. A member that
/// has been running for longer receives a stream from its first recent packet or earlier.
pub(in crate::multicast) const RECENT_ROUNDS: u32 = 5;
/// Rounds for which a new stream's first packets count as recent, so that receivers fetch them, if
/// the stream starts during congestion. Otherwise `RECENT_ROUNDS` applies.
const CONGESTED_START_ROUNDS: u32 = 50;
/// This many last packets of a slow stream also count as recent, so that receivers fetch them, if
/// they are at most `TAIL_ROUNDS` old.
///
/// With one packet a second, a member that misses the first would otherwise take the second for the
/// stream's beginning.
const FEW_PACKETS: usize = 4;
/// The chunk size, in bytes, for draining the queued messages of a stream that ends early.
const PIECE_BYTES: usize = 32 << 10;

/// The application's settings for its messages on a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::multicast) struct Settings {
    pub(in crate::multicast) keep: Keep,
    /// The factor by which the batching delay of the topic's messages is extended.
    pub(in crate::multicast) stretch: u32,
}

impl Default for Settings {
    fn default() -> Self {
        Self { keep: Keep::Last(0), stretch: 1 }
    }
}

/// Packets that share a signature.
#[derive(Debug)]
pub(in crate::multicast) struct Burst {
    pub(in crate::multicast) runs: Vec<HeldRun>,
    /// The number of messages that start in each packet.
    starts: SmallVec<u32, 8>,
}

/// Counts of the messages on a topic since it was last idle.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SendProgress {
    /// The messages that were queued.
    pub published: u64,
    /// Those of them that have left the queue whole.
    pub sent: u64,
}

/// This member's stream on one topic.
#[derive(Debug)]
pub(in crate::multicast) struct Sender {
    stream: StreamId,
    framer: Framer,
    tally: TopicTally,
    next: u64,
    load: LoadMeter,
    pub(in crate::multicast) shape: Shape,
    /// Decides which packets are kept for later subscribers.
    keeper: Keeper,
    /// The factor by which the batching delay of this topic's messages is extended.
    pub(in crate::multicast) stretch: u32,
    /// The recent rounds, each with the number of its first packet.
    round_starts: VecDeque<(u32, u64)>,
    /// The rounds in which the last few packets were made.
    last: VecDeque<u32>,
    pub(in crate::multicast) log: SendLog,
    /// `None` on a topic without a history, whose messages have no stamps.
    pub(in crate::multicast) stamper: Option<Box<Stamper>>,
    /// Until this round, packet headers mark the whole stream as recent, so that receivers start at
    /// its first packet.
    start_until: u32,
}

impl Sender {
    /// Creates the sending state of a stream whose next packet has the sequence number `next`.
    pub(in crate::multicast) fn new(stream: StreamId, next: u64, log: SendLog) -> Self {
        let (framer, tally) = (Framer::default(), TopicTally::default());
        let (load, keeper) = (LoadMeter::default(), Keeper::default());
        let (round_starts, last, start_until) = Default::default();
        Self {
            stream,
            framer,
            tally,
            next,
            load,
            shape: Shape::default(),
            keeper,
            stretch: 1,
            round_starts,
            last,
            log,
            stamper: None,
            start_until,
        }
    }

    pub(in crate::multicast) fn configure(&mut self, Settings { keep, stretch }: Settings) {
        self.keeper.set(keep);
        self.stretch = stretch;
    }

    /// The id of the stream that this member publishes on the topic.
    pub(in crate::multicast) const fn stream(&self) -> &StreamId {
        &self.stream
    }

    /// Adds a message, to be cut into packets.
    pub(in crate::multicast) fn push(&mut self, draft: Draft, now: Instant) {
        self.tally.published(draft.payload.len());
        self.keeper.push(&draft.payload, self.framer.unstarted());
        self.framer.push(draft, now);
    }

    pub(in crate::multicast) fn stamp(&mut self, draft: &mut Draft, ms: u64, kind: HistoryKind) {
        if let Some(stamper) = &mut self.stamper {
            stamper.on_publish(draft, ms, kind, self.keeper.retains());
        }
    }

    /// The burst that was just made, in the form that a history keeps. Call it for every burst.
    pub(in crate::multicast) fn runs_of(&mut self, burst: &Burst) -> Vec<Run> {
        let Some(stamper) = &mut self.stamper else { return Vec::new() };
        let mut starts = burst.starts.iter();
        let mut runs = Vec::<Run>::with_capacity(burst.runs.len());
        for held in &burst.runs {
            let messages = starts.by_ref().take(held.packets()).sum();
            let Some(stamp) = stamper.on_start(messages) else { continue };
            let (first, packet_bytes) = (held.range().start, held.head().content_bytes() as u16);
            let start = held.iter().find(|(_, packet)| packet.starts_message());
            let start = start.map(|(sequence, packet)| {
                (sequence - first) as u32 * u32::from(packet_bytes) + u32::from(packet.first())
            });
            if let Some(previous) = runs.last_mut() {
                previous.is_open = start != Some(0);
            }
            let (is_open, content) = (self.framer.is_open(), held.contents_from(first, usize::MAX));
            runs.push(Run { first, packet_bytes, start, stamp, messages, is_open, content });
        }
        runs
    }

    /// How many messages were published, and how many of them were sent whole.
    pub(in crate::multicast) fn progress(&self) -> SendProgress {
        let published = self.tally.messages_published;
        SendProgress { published, sent: published - self.framer.messages() as u64 }
    }

    /// Drains the queued messages as chunks of bytes, each with the offset of the first message
    /// that starts in it.
    pub(in crate::multicast) fn take_waiting(&mut self) -> Vec<(u16, Bytes)> {
        let mut pieces = Vec::new();
        while self.framer.bytes() > 0 {
            let mut content = Vec::new();
            let (first, _) = self.framer.fill(PIECE_BYTES, &mut content);
            pieces.push((first, content.into()));
        }
        pieces
    }

    /// Counters of published messages.
    pub(in crate::multicast) const fn tally(&self) -> &TopicTally {
        &self.tally
    }

    /// The total size in bytes of the messages queued on this topic.
    pub(in crate::multicast) const fn waiting(&self) -> usize {
        self.framer.bytes()
    }

    /// When the oldest message that is not completely sent was published.
    pub(in crate::multicast) fn waiting_since(&self) -> Option<Instant> {
        self.framer.oldest()
    }

    /// Whether queued bytes that exceed one packet may wait for the next burst. They may if they
    /// are few and not urgent, since a second datagram wakes all receivers again.
    pub(in crate::multicast) fn rest_may_wait(&self, packet_bytes: usize) -> bool {
        let is_short = self.waiting() < packet_bytes / 4 * 5;
        is_short && packet_bytes >= LARGE_BYTES && !self.stream.topic.is_for_all()
    }

    /// Packs queued messages into a signed burst of at most `bytes_max` bytes, but at least one
    /// packet. Each packet has at most `packet_bytes`, including its proof.
    pub(in crate::multicast) fn next_burst(
        &mut self,
        round: u32,
        packet_bytes: usize,
        bytes_max: usize,
        pool: &mut Pool,
        cx: &mut Cx<'_>,
    ) -> Burst {
        let most = (bytes_max.min(BURST_BYTES_MAX) / packet_bytes).clamp(1, BURST_PACKETS_MAX);
        let (count, capacity) = self.burst_shape(most, packet_bytes);
        let recent = self.recent(round);
        self.log.record(self.next, round, cx.now);
        let contents = self.framer.bytes().min(count * capacity);
        let mut buffer = Vec::with_capacity(contents + count * LEAF_HEADER_BYTES);
        let mut encoded = Vec::with_capacity(LEAF_HEADER_BYTES);
        let (start, mut starts) = (self.next, SmallVec::with_capacity(count));
        while self.next - start < count as u64 && self.framer.bytes() > 0 {
            let at = buffer.len();
            buffer.extend_from_slice(&[0; LEAF_HEADER_BYTES]);
            let unstarted = self.framer.unstarted();
            let (first, since) = self.framer.fill(capacity, &mut buffer);
            let started = (unstarted - self.framer.unstarted()) as u32;
            starts.push(started);
            let kept = self.keeper.note(self.next, started.into());
            let (stream, sequence) = (self.stream, Sequence(self.next));
            let recent = u32::try_from(self.next - recent).unwrap_or(u32::MAX);
            let bytes = buffer.len() - at + proof_bytes(count) + ENVELOPE_BYTES;
            let load = self.load.note(bytes, first == NO_FIRST, cx.now);
            let load = load.marked(self.shape.is_narrow());
            self.shape.on_sent(bytes);
            encoded.clear();
            PacketHeader { stream, sequence, recent, first, kept, load }.encode(&mut encoded);
            buffer.split_at_mut(at).1.split_at_mut(LEAF_HEADER_BYTES).0.copy_from_slice(&encoded);
            if let Some(since) = since {
                let made = || Seen::Made { waited: cx.now.since(since) };
                cx.tracer.note(cx.now, stream, sequence.0, made);
            }
            self.next += 1;
        }
        let leaves: Vec<_> = buffer.chunks(LEAF_HEADER_BYTES + capacity).collect();
        self.last.extend(leaves.iter().take(FEW_PACKETS).map(|_| round));
        self.last.drain(..self.last.len().saturating_sub(FEW_PACKETS));
        let runs = HeldRun::pack(start, &leaves, &RunProof::sign(&leaves, cx.crypto), pool, round);
        Burst { runs, starts }
    }

    /// Numbers of the packets made in the last [`RECENT_ROUNDS`].
    pub(in crate::multicast) fn lately(&self, round: u32) -> Range<u64> {
        let is_recent = |made: u32| round.saturating_sub(made) <= RECENT_ROUNDS;
        let first = self.round_starts.iter().find(|(made, _)| is_recent(*made));
        first.map_or(self.next, |(_, start)| *start)..self.next
    }

    /// Marks a new stream's first packets as recent for longer, since a congested receiver may get
    /// none for many rounds and would then start in the middle.
    pub(in crate::multicast) fn prolong_start(&mut self, round: u32) {
        if self.lately(round).start == 0 {
            self.start_until = round.saturating_add(CONGESTED_START_ROUNDS);
        }
    }

    /// The sequence number of the stream's next packet.
    pub(in crate::multicast) const fn packets_made(&self) -> u64 {
        self.next
    }

    /// How many packets the next burst has, at most `most`, and each one's room for content: the
    /// more packets, the longer their proofs.
    fn burst_shape(&self, most: usize, packet_bytes: usize) -> (usize, usize) {
        let capacity = |count| packet_bytes.saturating_sub(LEAF_HEADER_BYTES + proof_bytes(count));
        let mut count = 1;
        while count < most && count * capacity(count) < self.framer.bytes() {
            count = (count * 2).min(most);
        }
        let count = self.framer.bytes().div_ceil(capacity(count).max(1)).clamp(1, count);
        (count, capacity(count))
    }

    /// The first sequence number that counts as recent: that of [`RECENT_ROUNDS`] ago, or of the
    /// last few packets if they are older.
    fn recent(&mut self, round: u32) -> u64 {
        if self.round_starts.back().is_none_or(|(last, _)| *last != round) {
            self.round_starts.push_back((round, self.next));
        }
        let old = round.saturating_sub(RECENT_ROUNDS);
        while self.round_starts.len() > 1
            && self.round_starts.front().is_some_and(|(first, _)| *first < old)
        {
            self.round_starts.pop_front();
        }
        if round < self.start_until {
            return 0;
        }
        let started = self.round_starts.front().map_or(self.next, |(_, start)| *start);
        let few = self.last.iter().filter(|made| round.saturating_sub(**made) <= TAIL_ROUNDS);
        started.min(self.next - few.count() as u64)
    }
}

/// A token bucket: bytes that may be published now.
#[derive(Debug)]
pub(in crate::multicast) struct Pacer {
    /// The token bucket's refill rate in bytes per second.
    rate: u64,
    burst: u64,
    /// The available tokens in billionths of a byte, so that no rounding accumulates: 18 GB at
    /// most.
    tokens: u64,
    filled: Instant,
    /// Bytes that may still be sent at the higher rate `hurry`, which applies after an idle period.
    hurried: u64,
    hurry: u32,
    /// When bytes were last sent that are not urgent.
    spent: Option<Instant>,
    /// A virtual clock that limits the signing rate: each signature advances it by `times` times
    /// [`SIGNATURE_TIME`].
    signed: Instant,
    times: u32,
    /// The batching delay factor of the topic last published on.
    pub(in crate::multicast) stretch: u32,
    /// Messages queued since the last signature; `has_waited` is whether they were delayed for
    /// batching.
    messages: u32,
    has_waited: bool,
    /// Consecutive signatures for which a message was delayed for batching but no other message
    /// came.
    alone: u32,
    /// Whether an answer has come since the last signature.
    is_answered: bool,
    /// When the next small message may overtake a backlog.
    overtakes_at: Instant,
    batch_bytes: usize,
}

/// The interval between a busy sender's signatures. Messages in between share one, since verifying
/// a signature costs a receiver more than all its other work on a message.
const SIGNATURE_TIME: Duration = Duration::from_millis(2);
/// Number of signatures in quick succession before messages are delayed for batching. At 500
/// messages a second or fewer, none is.
const SIGNATURES_AT_ONCE: u32 = 16;
/// The batch size threshold for signing less often, since each signed burst wakes all receivers. An
/// interval stretched by a factor k grows once a signature covers k² times this many messages,
/// until signing is down to 125 Hz.
const MESSAGES_SHARED: u32 = 4;
const TIMES_MAX: u32 = 4;
/// After this many messages were delayed for batching in vain, batching stops, since the publisher
/// awaits an answer to each. It is retried after `ALONE_AGAIN` messages.
const ALONE_MAX: u32 = 4;
const ALONE_AGAIN: u32 = 256;

/// The rate of a burst after a quiet time, in bytes per second: a message of a megabyte takes 60 ms
/// where a slow rate would take a second.
const HURRY: u32 = 16 << 20;

const NANO: u128 = 1_000_000_000;

impl Pacer {
    /// Creates a full token bucket of `burst_bytes` that refills at `rate` bytes per second.
    pub(in crate::multicast) fn new(rate: u64, burst_bytes: usize, now: Instant) -> Self {
        let burst = burst_bytes as u64;
        let tokens = burst.saturating_mul(NANO as u64);
        Self {
            rate,
            burst,
            tokens,
            filled: now,
            hurried: 0,
            hurry: 0,
            spent: None,
            signed: now,
            times: 1,
            stretch: 1,
            messages: 0,
            has_waited: false,
            alone: 0,
            is_answered: false,
            overtakes_at: now,
            batch_bytes: BACKLOG_BURST_BYTES.min(burst_bytes / 4),
        }
    }

    /// Bytes that a backlogged sender accumulates, so that their packets share one signature.
    pub(in crate::multicast) const fn batch_bytes(&self) -> usize {
        self.batch_bytes
    }

    pub(in crate::multicast) const fn set_batch_bytes(&mut self, bytes: usize) {
        self.batch_bytes = bytes;
    }

    /// The token bucket's refill rate in bytes per second.
    pub(in crate::multicast) const fn rate(&self) -> u64 {
        self.rate
    }

    /// Changes the rate and the bucket's size from now on.
    pub(in crate::multicast) fn set(&mut self, rate: u64, burst_bytes: usize, now: Instant) {
        self.available(now);
        (self.rate, self.burst) = (rate, burst_bytes as u64);
    }

    /// Allows `bytes` to be sent above the normal rate, at the lower of [`HURRY`] and `ceiling`.
    pub(in crate::multicast) fn hurry(&mut self, bytes: usize, ceiling: u64) {
        self.hurry = HURRY.min(u32::try_from(ceiling).unwrap_or(u32::MAX));
        self.hurried = if self.rate < self.hurry.into() { bytes as u64 } else { 0 };
    }

    /// Whether no non-urgent message has been sent for at least `time`.
    pub(in crate::multicast) fn has_rested(&self, now: Instant, time: Duration) -> bool {
        self.spent.is_none_or(|spent| now.since(spent) >= time)
    }

    pub(in crate::multicast) fn has_signed_at(&self, now: Instant) -> bool {
        self.spent == Some(now)
    }

    /// How many bytes may be sent within `time`, starting from an empty token bucket.
    pub(in crate::multicast) fn within(&self, time: Duration) -> usize {
        let bytes = u128::from(self.rate) * time.as_nanos() / NANO + u128::from(self.hurried);
        usize::try_from(bytes).unwrap_or(usize::MAX)
    }

    /// The token bucket's capacity in bytes.
    pub(in crate::multicast) const fn burst(&self) -> usize {
        self.burst as usize
    }

    const fn rate_now(&self) -> u64 {
        let hurry = self.hurry as u64;
        if self.hurried > 0 && self.rate < hurry { hurry } else { self.rate }
    }

    /// Bytes that may be sent at `now`.
    pub(in crate::multicast) fn available(&mut self, now: Instant) -> usize {
        let elapsed = now.since(self.filled).as_nanos();
        let full = u128::from(self.burst) * NANO;
        let usual = elapsed * u128::from(self.rate);
        let more = elapsed * u128::from(self.rate_now() - self.rate);
        let more = more.min(u128::from(self.hurried) * NANO);
        self.hurried -= u64::try_from(more / NANO).unwrap_or(self.hurried);
        let tokens = (u128::from(self.tokens) + usual + more).min(full);
        self.tokens = u64::try_from(tokens).unwrap_or(u64::MAX);
        self.filled = now;
        usize::try_from(self.tokens / NANO as u64).unwrap_or(usize::MAX)
    }

    /// Deducts sent bytes from the token bucket.
    pub(in crate::multicast) fn spend(&mut self, bytes: usize) {
        self.tokens = self.tokens.saturating_sub((bytes as u64).saturating_mul(NANO as u64));
    }

    /// Counts a queued message towards the next signature.
    pub(in crate::multicast) const fn came(&mut self) {
        self.messages = self.messages.saturating_add(1);
    }

    /// Records that a burst of non-urgent messages was signed, and adapts the signing interval to
    /// the number of messages in it.
    pub(in crate::multicast) fn sign(&mut self, now: Instant) {
        self.spent = Some(now);
        let time = SIGNATURE_TIME * self.times;
        // A message after a backlog waits no longer than others do.
        let latest = now + SIGNATURE_TIME * SIGNATURES_AT_ONCE + time;
        self.signed = (self.signed.max(now) + time).min(latest);
        let (more, fewer) = (self.times.pow(2), (self.times - 1).pow(2));
        if self.messages >= MESSAGES_SHARED * more / self.stretch.min(self.times) {
            self.times += 1;
        } else if self.messages < MESSAGES_SHARED * fewer / self.stretch / 2 {
            self.times -= 1;
        }
        self.times = self.times.min(TIMES_MAX * self.stretch);
        if self.messages > 1 {
            self.alone = 0;
        } else if self.has_waited || self.alone >= ALONE_MAX {
            self.alone = (self.alone + 1) % ALONE_AGAIN;
        }
        (self.messages, self.has_waited, self.is_answered) = (0, false, false);
    }

    /// Whether the sender is currently busy enough that several messages share each signature.
    pub(in crate::multicast) fn is_busy(&self, now: Instant) -> bool {
        self.times > 1 && self.signed > now
    }

    /// Lets the next burst leave at once, as an acknowledgment does in Nagle's algorithm. A
    /// publisher with a window of messages would otherwise wait for the timer in each round.
    pub(in crate::multicast) const fn on_answered(&mut self) {
        self.is_answered = true;
    }

    /// How long messages wait for others to share their signature.
    pub(in crate::multicast) fn gather(&mut self, now: Instant) -> Option<Duration> {
        if self.alone >= ALONE_MAX || self.is_answered {
            return None;
        }
        let ahead = self.signed.since(now);
        let wait = ahead.checked_sub(SIGNATURE_TIME * SIGNATURES_AT_ONCE)?;
        self.has_waited |= !wait.is_zero();
        (!wait.is_zero()).then_some(wait)
    }

    /// How long until `bytes` may be sent ahead of a backlog; if zero, they count as sent. Such
    /// messages get at most half of the send rate, and no more signatures than a busy sender makes.
    pub(in crate::multicast) fn overtake(&mut self, bytes: usize, now: Instant) -> Duration {
        let wait = self.wait(bytes).max(self.overtakes_at.since(now));
        if wait.is_zero() {
            let nanos = 2 * bytes as u64 * NANO as u64 / self.rate.max(1);
            self.overtakes_at = now + Duration::from_nanos(nanos).max(SIGNATURE_TIME);
        }
        wait
    }

    /// How long until `bytes` are available, or the whole burst if that is less.
    pub(in crate::multicast) fn wait(&self, bytes: usize) -> Duration {
        let wanted = (bytes as u128).min(u128::from(self.burst)) * NANO;
        let missing = wanted.saturating_sub(self.tokens.into());
        let nanos = missing.div_ceil(u128::from(self.rate_now().max(1)));
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pacer_admits_exactly_its_rate_plus_its_burst() {
        let mut pacer = Pacer::new(1000, 100, Instant::START);
        let mut sent = 0;
        for ms in 0..10_000_u64 {
            let now = Instant::from_nanos(ms * 1_000_000);
            let available = pacer.available(now);
            pacer.spend(available);
            sent += available;
        }
        assert_eq!(sent, 100 + 9_999);
    }

    #[test]
    fn the_pacer_allows_one_fast_burst_after_idling() {
        let mut pacer = Pacer::new(1 << 20, 64 << 10, Instant::START);
        pacer.hurry(1 << 20, u64::MAX);
        let mut sent = |ms: u64| {
            let available = pacer.available(Instant::from_nanos(ms * 1_000_000));
            pacer.spend(available);
            available
        };
        let first: usize = (0..70).map(&mut sent).sum();
        assert!((1_100_000..1_250_000).contains(&first), "{first}");
        let then: usize = (70..1_070).map(&mut sent).sum();
        assert!((1_040_000..1_060_000).contains(&then), "{then}");
    }

    #[test]
    fn messages_are_batched_under_one_signature_only_at_high_send_rates() {
        let stretched = |every_us: u64, stretch| {
            let mut pacer = Pacer { stretch, ..Pacer::new(1000, 100, Instant::START) };
            let times =
                (0..1_000_000 / every_us).map(|at| Instant::from_nanos(at * every_us * 1000));
            let signs = |now: &Instant| {
                pacer.came();
                pacer.gather(*now).is_none().then(|| pacer.sign(*now)).is_some()
            };
            times.filter(signs).count()
        };
        let signed = |every_us| stretched(every_us, 1);
        assert_eq!((signed(2000), stretched(2000, 2)), (500, 500));
        assert!((62..100).contains(&stretched(25, 2)), "a stretch counts only at high rates");
        assert_eq!(signed(1000), 500 + SIGNATURES_AT_ONCE as usize);
        assert!((125..200).contains(&signed(125)), "at higher rates there are fewer");
    }

    /// Batching gains nothing if the publisher awaits a reply to each message, so few of its
    /// messages should be delayed.
    #[test]
    fn the_pacer_rarely_delays_messages_when_batching_gains_nothing() {
        let mut pacer = Pacer::new(1000, 100, Instant::START);
        let (mut now, mut waits) = (Instant::START, 0);
        for _ in 0..1000 {
            pacer.came();
            if let Some(wait) = pacer.gather(now) {
                waits += 1;
                now = now + wait;
                assert_eq!(pacer.gather(now), None);
            }
            pacer.sign(now);
            now = now + Duration::from_millis(1);
        }
        assert!((1..30).contains(&waits), "{waits}");
    }

    /// Full bursts are signed without delay, and must not add up to a longer batching delay for the
    /// message after them.
    #[test]
    fn the_last_message_of_a_backlog_waits_at_most_one_signing_interval() {
        let mut pacer = Pacer::new(1000, 100, Instant::START);
        for _ in 0..1000 {
            for _ in 0..100 {
                pacer.came();
            }
            pacer.sign(Instant::START);
        }
        pacer.came();
        assert_eq!(pacer.gather(Instant::START), Some(SIGNATURE_TIME * TIMES_MAX));
        pacer.on_answered();
        assert_eq!(pacer.gather(Instant::START), None);
        pacer.sign(Instant::START);
        assert!(pacer.gather(Instant::START).is_some());
    }

    #[test]
    fn small_messages_that_overtake_a_backlog_use_at_most_half_of_the_send_rate() {
        let overtaken = |rate| {
            let mut pacer = Pacer::new(rate, 32_000, Instant::START);
            let times = (0..1000).map(|ms| Instant::from_nanos(ms * 1_000_000));
            times.filter(|now| pacer.overtake(1000, *now).is_zero()).count()
        };
        assert_eq!([overtaken(100_000), overtaken(100_000_000)], [50, 500]);
    }

    #[test]
    fn the_pacer_waits_exactly_until_enough_bytes_are_available() {
        let mut pacer = Pacer::new(1000, 100, Instant::START);
        pacer.spend(100);
        assert_eq!(pacer.wait(50), Duration::from_millis(50));
        assert_eq!(pacer.available(Instant::START + pacer.wait(50)), 50);
    }
}
