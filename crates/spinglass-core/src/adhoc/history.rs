//! The packets that a node keeps, by stream, bounded by time and by bytes.
//!
//! Invariants: a packet's age only grows on its way, so none circles for ever; when memory is
//! short, the origin that takes most of it loses its oldest packets.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use super::config::Config;
use super::frame::{Packet, Record, StreamTag, Tag};
use super::reader::Source;
use crate::crypto::{Crypto, Domain, Hash, Signature};
use crate::{Instant, MemberId};

pub(super) const STREAMS_MAX: usize = 1024;
/// The unit in which packet ages are encoded: a tenth of a second.
pub(super) const TENTH: Duration = Duration::from_millis(100);
/// The estimated memory overhead of a retained packet in bytes, excluding its payload.
const HELD_BYTES: usize = 160;
/// The grace period, in hello intervals, before a packet that is no longer needed for repair is
/// dropped. It lets local subscribers read the packet, and duplicates be detected.
const LINGER_BEATS: u32 = 3;

#[derive(Debug)]
pub(super) struct Held {
    pub(super) came: Instant,
    /// The time between the packet's publication and its arrival here, in tenths of a second.
    age: u32,
    pub(super) pause: u32,
    pub(super) flags: u8,
    signature: Signature,
    pub(super) content: Box<[u8]>,
}

impl Held {
    pub(super) fn age(&self, now: Instant) -> Duration {
        TENTH * self.age + now.since(self.came)
    }
}

#[derive(Debug)]
pub(super) struct Stream {
    pub(super) record: Record,
    pub(super) hash: Hash,
    pub(super) source: Arc<Source>,
    /// Whether this node retains the stream's packets and requests missing ones. Otherwise it only
    /// forwards them.
    pub(super) is_followed: bool,
    /// The lowest sequence number still of interest. Earlier packets have expired or been evicted,
    /// and are never requested.
    pub(super) floor: u32,
    pub(super) packets: BTreeMap<u32, Box<Held>>,
    /// The contiguous ranges of retained sequence numbers, as a map from start to exclusive end.
    runs: BTreeMap<u32, u32>,
    bytes: usize,
    /// When the stream's last packet came.
    pub(super) active: Instant,
    /// The neighbour that delivered the stream's latest repair reply, cached as a route for later
    /// requests.
    pub(super) answered_by: Option<Tag>,
}

impl Stream {
    /// Returns the sequence number after the newest retained packet, or `floor` if there is none.
    pub(super) fn end(&self) -> u32 {
        self.runs.last_key_value().map_or(self.floor, |(_, end)| *end)
    }

    pub(super) fn runs(&self) -> impl DoubleEndedIterator<Item = Range<u32>> + ExactSizeIterator {
        self.runs.iter().map(|(start, end)| *start..*end)
    }

    /// Returns the ranges of sequence numbers from `floor` on that this node lacks. The last range
    /// extends to `u32::MAX`.
    pub(super) fn missing(&self) -> impl Iterator<Item = Range<u32>> {
        let starts = core::iter::once(self.floor).chain(self.runs.values().copied());
        let ends = self.runs.keys().copied().chain([u32::MAX]);
        starts.zip(ends).map(|(start, end)| start..end).filter(|range| !range.is_empty())
    }

    pub(super) fn lacks(&self, range: &Range<u32>) -> bool {
        let start = range.start.max(self.floor);
        let run = self.runs.range(..=start).next_back();
        start < range.end && run.is_none_or(|(_, end)| *end < range.end)
    }

    pub(super) fn has_holes(&self) -> bool {
        self.lacks(&(0..self.end()))
    }

    fn insert(&mut self, sequence: u32, held: Held) {
        self.bytes += HELD_BYTES + held.content.len();
        self.active = held.came;
        self.packets.insert(sequence, Box::new(held));
        let end = self.runs.remove(&(sequence + 1)).unwrap_or(sequence + 1);
        let before = self.runs.range(..sequence).next_back().filter(|(_, end)| **end == sequence);
        self.runs.insert(before.map_or(sequence, |(start, _)| *start), end);
    }

    /// Drops the oldest packet. Returns the bytes that this frees.
    fn drop_first(&mut self) -> usize {
        let Some((sequence, held)) = self.packets.pop_first() else { return 0 };
        let rest = self.runs.remove(&sequence).filter(|end| *end > sequence + 1);
        self.runs.extend(rest.map(|end| (sequence + 1, end)));
        if self.is_followed {
            self.floor = sequence + 1;
        }
        self.bytes -= HELD_BYTES + held.content.len();
        HELD_BYTES + held.content.len()
    }
}

#[derive(Debug, Default)]
pub(super) struct PacketLog {
    pub(super) streams: BTreeMap<StreamTag, Stream>,
    pub(super) bytes: usize,
}

impl PacketLog {
    /// Registers the stream that `record` describes, and returns its tag. At `STREAMS_MAX`, evicts
    /// another node's stream that has no packets, or else returns `None`.
    pub(super) fn open(
        &mut self,
        now: Instant,
        record: Record,
        is_followed: bool,
        own_incarnation: [u8; 12],
        crypto: &mut dyn Crypto,
    ) -> Option<StreamTag> {
        let mut bytes = Vec::new();
        record.put(&mut bytes);
        let hash = crypto.hash(Domain::Line, &bytes);
        let tag = u64::from_le_bytes(*hash.0.first_chunk()?);
        if let Some(known) = self.streams.get(&tag) {
            return (known.hash == hash).then_some(tag);
        }
        if self.streams.len() >= STREAMS_MAX {
            let idle = self
                .streams
                .iter()
                .filter(|(_, it)| it.bytes == 0 && it.record.incarnation != own_incarnation);
            let oldest = *idle.min_by_key(|(_, it)| it.active)?.0;
            self.streams.remove(&oldest);
        }
        let (origin, topic) = (MemberId::of_key(&record.key, crypto), record.topic.clone());
        let stream = Stream {
            source: Arc::new(Source { origin, topic, stream: tag, bridged: record.bridged }),
            record,
            hash,
            is_followed,
            floor: 0,
            packets: BTreeMap::new(),
            runs: BTreeMap::new(),
            bytes: 0,
            active: now,
            answered_by: None,
        };
        self.streams.insert(tag, stream);
        Some(tag)
    }

    /// Stores a verified packet that was missing, and evicts old packets if memory use exceeds
    /// `keep_bytes`.
    pub(super) fn keep(&mut self, now: Instant, packet: &Packet<'_>, config: &Config) {
        let Packet { stream, sequence, age, pause, flags, signature, content } = *packet;
        let Some(stream) = self.streams.get_mut(&stream) else { return };
        stream.insert(
            sequence,
            Held { came: now, age, pause, flags, signature, content: content.into() },
        );
        self.bytes += HELD_BYTES + content.len();
        while self.bytes > config.keep_bytes && self.shed(config.keep_bytes / 64).is_some() {}
    }

    /// Evicts about `bytes` of the oldest packets, but no more than about half, from the largest
    /// stream of the publisher that uses the most memory.
    fn shed(&mut self, bytes: usize) -> Option<()> {
        let mut origins = BTreeMap::<MemberId, usize>::new();
        for it in self.streams.values() {
            *origins.entry(it.source.origin).or_default() += it.bytes;
        }
        let stream = self
            .streams
            .values_mut()
            .max_by_key(|it| (origins.get(&it.source.origin), it.bytes))?;
        let goal = stream.bytes.saturating_sub(bytes).max(stream.bytes / 2);
        while stream.bytes > goal {
            self.bytes -= stream.drop_first();
        }
        Some(())
    }

    /// Drops packets whose retention time has passed, and stops requesting missing packets that are
    /// equally old.
    pub(super) fn expire(&mut self, now: Instant, config: &Config) {
        let linger = config.beat() * LINGER_BEATS;
        for stream in self.streams.values_mut() {
            while let Some((sequence, held)) = stream.packets.first_key_value() {
                if stream.is_followed && held.age(now) + TENTH * held.pause > config.keep {
                    stream.floor = *sequence;
                }
                let is_over = !stream.is_followed || held.age(now) > config.keep + linger;
                if !is_over || now.since(held.came) <= linger {
                    break;
                }
                self.bytes -= stream.drop_first();
            }
        }
    }

    /// Returns a retained packet for transmission, with its age updated to `now`, or `None` if it
    /// is not held.
    pub(super) fn packet(
        &self,
        now: Instant,
        stream: StreamTag,
        sequence: u32,
    ) -> Option<Packet<'_>> {
        let held = self.streams.get(&stream)?.packets.get(&sequence)?;
        let Held { pause, flags, signature, ref content, .. } = **held;
        Some(Packet {
            stream,
            sequence,
            age: tenths(held.age(now)),
            pause,
            flags,
            signature,
            content,
        })
    }
}

/// Converts `time` to tenths of a second, saturating at the largest three-byte varint, which is
/// more than two days.
pub(super) fn tenths(time: Duration) -> u32 {
    (time.as_millis() / TENTH.as_millis()).min((1 << 21) - 1) as u32
}
