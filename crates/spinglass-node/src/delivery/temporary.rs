//! How far this member has received the streams of publishers whose history is temporary.
//!
//! Such a publisher may end once its messages are in the subscribers' queues. If a queue is then
//! lost, with a connection or with this process, no history can show what it held. These ends can,
//! so a client that resumes before one of them gets a gap.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use spinglass_core::multicast::HistoryKind;
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{Incarnation, MemberId, Message, StreamId, TopicId};

use crate::delivery::event::Event;
use crate::delivery::item::QueueEntry;
use crate::delivery::names::Names;
use crate::delivery::past::StreamPosition;
use crate::env::fs;
use crate::history_log::record::read_flag;
use crate::storage::{Disk, SavedFile, SavedLog};

const FIRST_LINE: &[u8] = b"spinglass streams 1\n";
/// At this number of streams, the older half is forgotten.
const STREAMS_MAX: usize = 8192;

/// The last message that has arrived of a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StreamEnd {
    pub(crate) stream: StreamId,
    pub(crate) topic: Arc<str>,
    pub(crate) position: StreamPosition,
    /// When it was published.
    pub(crate) unix_ms: u64,
    /// Whether the publisher has left, or has said that it is about to.
    pub(crate) has_closed: bool,
}

type Ends = BTreeMap<StreamId, StreamEnd>;

#[derive(Debug, Default)]
pub(crate) struct TemporaryStreams {
    ends: Arc<Mutex<Ends>>,
    /// The streams whose publishers have not closed, and those that have changed since the last
    /// save.
    open: BTreeSet<StreamId>,
    changed: BTreeSet<StreamId>,
    log: Option<SavedLog>,
}

fn lock(ends: &Mutex<Ends>) -> MutexGuard<'_, Ends> {
    ends.lock().unwrap_or_else(PoisonError::into_inner)
}

impl TemporaryStreams {
    /// Reads the file beside a state file, and keeps it up to date. This blocks.
    pub(crate) fn open(state: &Path, disk: Disk) -> Self {
        let risk = "a restart may hide the loss of queued messages whose sender has ended";
        let file = SavedFile { path: fs::beside(state, ".streams"), alarm: "streams_file", risk };
        let ends = Arc::<Mutex<Ends>>::default();
        let source = Arc::clone(&ends);
        let snapshot = move || Some(lock(&source).values().map(StreamEnd::encode).collect());
        let (log, records) = SavedLog::open(disk, file, FIRST_LINE, Box::new(snapshot));
        for end in records.iter().filter_map(|record| StreamEnd::parse(record).ok()) {
            lock(&ends).insert(end.stream, end);
        }
        Self { ends, log: Some(log), ..Self::default() }
    }

    /// Notes messages on their way into the queues.
    pub(crate) fn note(&mut self, delivery: &QueueEntry, names: &Names) {
        let is_temporary = |history| history == HistoryKind::Temporary;
        let Some(stamp) = delivery.stamp().filter(|stamp| is_temporary(stamp.history())) else {
            return;
        };
        // Only the clients of an agent resume, and the walk through a batch is not free.
        let (Some(stream), Some(_)) = (delivery.stream(), &self.log) else { return };
        let mut ends = lock(&self.ends);
        if !ends.contains_key(&stream) {
            let Some(topic) = names.text(stream.topic) else { return };
            if ends.len() >= STREAMS_MAX {
                forget_older_half(&mut ends);
            }
            let position = StreamPosition { first: 0, last: 0, count: 0 };
            let end = StreamEnd { stream, topic, position, unix_ms: 0, has_closed: false };
            ends.insert(stream, end);
        }
        let Some(end) = ends.get_mut(&stream).filter(|end| end.unix_ms <= stamp.unix_ms()) else {
            return;
        };
        end.unix_ms = stamp.unix_ms();
        for event in delivery.clone().into_events() {
            if let Event::Message(message) = event {
                end.advance(&message);
            }
        }
        self.open.insert(stream);
        self.changed.insert(stream);
    }

    /// Writes the changes, without waiting for the disk.
    pub(crate) fn save(&mut self, has_closed: impl Fn(MemberId) -> bool) {
        let Some(log) = &self.log else { return };
        let mut ends = lock(&self.ends);
        self.open.retain(|stream| {
            let Some(end) = ends.get_mut(stream) else { return false };
            if has_closed(stream.sender) {
                end.has_closed = true;
                self.changed.insert(*stream);
            }
            !end.has_closed
        });
        for stream in std::mem::take(&mut self.changed) {
            if let Some(end) = ends.get(&stream) {
                log.append(&end.encode());
            }
        }
    }

    /// Waits for the last changes to reach the disk.
    pub(crate) async fn finish(self) {
        if let Some(log) = self.log {
            // An alarm has reported the failure.
            let _ = log.confirm().await;
        }
    }

    pub(crate) fn matching(&self, is_wanted: impl Fn(&StreamEnd) -> bool) -> Vec<StreamEnd> {
        lock(&self.ends).values().filter(|end| is_wanted(end)).cloned().collect()
    }
}

fn forget_older_half(ends: &mut Ends) {
    let mut ages: Vec<_> = ends.values().map(|end| (end.unix_ms, end.stream)).collect();
    ages.sort_unstable();
    for (_, stream) in &ages[..ages.len() / 2] {
        ends.remove(stream);
    }
}

impl StreamEnd {
    fn advance(&mut self, message: &Message) {
        let (first, last) = (message.first.0, message.last.0);
        if first >= self.position.first {
            let before = if first == self.position.first { self.position.count } else { 0 };
            self.position = StreamPosition { first, last, count: before + 1 };
        }
    }

    fn encode(&self) -> Bytes {
        let (StreamId { topic, sender, incarnation }, mut bytes) = (self.stream, Vec::new());
        let StreamPosition { first, last, count } = self.position;
        bytes.put(&topic.0);
        bytes.put(&sender.0);
        for number in [incarnation.0, first, last, count, self.unix_ms] {
            bytes.put_varint(number);
        }
        bytes.put_u8(self.has_closed.into());
        bytes.put(self.topic.as_bytes());
        bytes.into()
    }

    fn parse(record: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(record);
        let (topic, sender) = (TopicId(reader.array()?), MemberId(reader.array()?));
        let stream = StreamId { topic, sender, incarnation: Incarnation(reader.varint()?) };
        let (first, last, count) = (reader.varint()?, reader.varint()?, reader.varint()?);
        let (unix_ms, has_closed) = (reader.varint()?, read_flag(reader)?);
        let topic = str::from_utf8(reader.rest()).map_err(|_| Malformed)?.into();
        let position = StreamPosition { first, last, count };
        Ok(Self { stream, topic, position, unix_ms, has_closed })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn a_damaged_record_is_refused_or_reads_as_another(at in 0..40_usize, byte: u8) {
            let position = StreamPosition { first: 300, last: 301, count: 2 };
            let (stream, topic) = (StreamId::default(), "a/b".into());
            let end = StreamEnd { stream, topic, position, unix_ms: 1 << 40, has_closed: true };
            let mut record = end.encode().to_vec();
            assert_eq!(StreamEnd::parse(&record), Ok(end));
            let at = at % record.len();
            record[at] = byte;
            for record in [&record[..at], &record] {
                if let Ok(other) = StreamEnd::parse(record) {
                    assert_eq!(StreamEnd::parse(&other.encode()), Ok(other));
                }
            }
        }
    }
}
