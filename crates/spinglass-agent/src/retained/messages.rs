//! The retained messages of an agent's topics, and their records in `state.retained`.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::{Buf as _, BufMut as _, Bytes};
use spinglass::{Draft, Keep, Row};

/// More than the network retains of a stream, so a reader still gets its gap after a restart.
const STREAM_BYTES_MAX: usize = 8 << 20;
/// The part of the default buffers that quiet streams may fill.
const BYTES_MAX: usize = 64 << 20;
/// The memory that a message needs besides its record.
const OVERHEAD_BYTES: usize = 64;
const LAST: u8 = 0;
const LATEST: u8 = 1;

/// A topic's messages for all subscribers are retained apart from its others.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StreamName {
    pub(super) topic: Arc<str>,
    pub(super) is_for_all: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    /// Counts the messages of all topics, from 1.
    pub(super) number: u64,
    pub(super) unix_ms: u64,
    pub(super) stream: StreamName,
    /// The topic's setting when the message was published.
    pub(super) keep: Keep,
    pub(super) draft: Draft,
}

impl Message {
    pub(super) fn encode(&self) -> Bytes {
        let mut bytes = Vec::with_capacity(32 + self.stream.topic.len() + self.draft.bytes());
        bytes.put_u64(self.number);
        bytes.put_u64(self.unix_ms);
        let (kind, value) = match self.keep {
            Keep::Last(count) => (LAST, count as u64),
            Keep::Latest(separator) => (LATEST, separator.into()),
        };
        bytes.put_u8(kind);
        bytes.put_u64(value);
        bytes.put_u8(self.stream.is_for_all.into());
        bytes.put_u32(self.stream.topic.len() as u32);
        bytes.put_slice(self.stream.topic.as_bytes());
        self.draft.headers.encode(&mut bytes);
        bytes.put_slice(&self.draft.payload);
        bytes.into()
    }

    pub(super) fn decode(record: &Bytes) -> Option<Self> {
        let mut rest = &record[..];
        let (number, unix_ms) = (rest.try_get_u64().ok()?, rest.try_get_u64().ok()?);
        let keep = match (rest.try_get_u8().ok()?, rest.try_get_u64().ok()?) {
            (LAST, count) => Keep::Last(count.try_into().unwrap_or(usize::MAX)),
            (LATEST, separator) => Keep::Latest(separator.try_into().ok()?),
            _ => return None,
        };
        let is_for_all = rest.try_get_u8().ok()? != 0;
        let length = rest.try_get_u32().ok()? as usize;
        let (topic, mut rest) = rest.split_at_checked(length)?;
        let stream = StreamName { topic: str::from_utf8(topic).ok()?.into(), is_for_all };
        let headers = Row::decode(&mut rest).ok()?;
        let draft = Draft { headers, payload: record.slice_ref(rest) };
        Some(Self { number, unix_ms, stream, keep, draft })
    }
}

#[derive(Debug, Default)]
struct Stream {
    keep: Option<Keep>,
    /// The records by the numbers of their messages.
    records: BTreeMap<u64, Record>,
    /// With [`Keep::Latest`], the number of each key's message.
    latest: BTreeMap<Bytes, u64>,
    bytes: usize,
}

#[derive(Debug)]
struct Record {
    bytes: Bytes,
    key: Option<Bytes>,
}

impl Stream {
    fn insert(&mut self, message: &Message, bytes: Bytes) {
        if self.keep != Some(message.keep) {
            *self = Self { keep: Some(message.keep), ..Self::default() };
        }
        let (mut key, mut count_max) = (None, usize::MAX);
        match message.keep {
            Keep::Last(count) => count_max = count,
            Keep::Latest(separator) => {
                // A part of the record, so that no larger buffer of the caller is kept alive.
                let payload = &bytes[bytes.len() - message.draft.payload.len()..];
                let first = payload.split(|byte| *byte == separator).next().unwrap_or_default();
                if let Some(replaced) = self.latest.get(first) {
                    self.remove(*replaced);
                }
                self.latest.insert(key.insert(bytes.slice_ref(first)).clone(), message.number);
            }
        }
        self.bytes += bytes.len() + OVERHEAD_BYTES;
        self.records.insert(message.number, Record { bytes, key });
        while let Some((&oldest, _)) = self.records.first_key_value() {
            let is_too_large = self.bytes > STREAM_BYTES_MAX && self.records.len() > 1;
            if self.records.len() <= count_max && !is_too_large {
                break;
            }
            self.remove(oldest);
        }
    }

    fn remove(&mut self, number: u64) {
        let Some(record) = self.records.remove(&number) else { return };
        self.bytes -= record.bytes.len() + OVERHEAD_BYTES;
        if let Some(key) = record.key {
            self.latest.remove(&key);
        }
    }

    fn last_number(&self) -> Option<u64> {
        self.records.last_key_value().map(|(number, _)| *number)
    }
}

/// The messages that their topics' settings retain. At the limit, the quietest stream goes first.
#[derive(Debug, Default)]
pub(super) struct Messages {
    streams: BTreeMap<StreamName, Stream>,
    /// The streams by the numbers of their last messages.
    by_activity: BTreeMap<u64, StreamName>,
    last_number: u64,
    bytes: usize,
}

impl Messages {
    pub(super) const fn next_number(&self) -> u64 {
        self.last_number + 1
    }

    pub(super) fn has(&self, stream: &StreamName) -> bool {
        self.streams.contains_key(stream)
    }

    /// Adds a message with its record, unless it or a later one was added before.
    pub(super) fn insert(&mut self, message: &Message, record: Bytes) {
        if message.number <= self.last_number {
            return;
        }
        self.last_number = message.number;
        let mut stream = self.take(&message.stream).unwrap_or_default();
        stream.insert(message, record);
        while self.bytes + stream.bytes > BYTES_MAX
            && let Some((_, quietest)) = self.by_activity.pop_first()
        {
            self.take(&quietest);
        }
        if let Some(number) = stream.last_number() {
            self.bytes += stream.bytes;
            self.by_activity.insert(number, message.stream.clone());
            self.streams.insert(message.stream.clone(), stream);
        }
    }

    fn take(&mut self, name: &StreamName) -> Option<Stream> {
        let stream = self.streams.remove(name)?;
        self.bytes -= stream.bytes;
        self.by_activity.remove(&stream.last_number()?);
        Some(stream)
    }

    /// All records, in the order of publishing.
    pub(super) fn records(&self) -> Vec<Bytes> {
        let mut records: Vec<_> = self.streams.values().flat_map(|it| &it.records).collect();
        records.sort_unstable_by_key(|(number, _)| **number);
        records.into_iter().map(|(_, record)| record.bytes.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn push(messages: &mut Messages, topic: &str, keep: Keep, payload: impl Into<Draft>) {
        let stream = StreamName { topic: topic.into(), is_for_all: false };
        let draft = payload.into().header("unit", "kg").unwrap();
        let message = Message { number: messages.next_number(), unix_ms: 7, stream, keep, draft };
        assert_eq!(Message::decode(&message.encode()).as_ref(), Some(&message));
        messages.insert(&message, message.encode());
    }

    fn retained(messages: &Messages) -> Vec<Message> {
        messages.records().iter().map(|record| Message::decode(record).unwrap()).collect()
    }

    fn payloads(messages: &Messages) -> Vec<Bytes> {
        retained(messages).into_iter().map(|message| message.draft.payload).collect()
    }

    #[test]
    fn each_topic_retains_by_its_own_setting() {
        let mut messages = Messages::default();
        for payload in ["a=1", "b=1", "a=2"] {
            push(&mut messages, "latest", Keep::Latest(b'='), payload);
            push(&mut messages, "last", Keep::Last(1), payload);
        }
        assert_eq!(payloads(&messages), ["b=1", "a=2", "a=2"]);
        push(&mut messages, "latest", Keep::Last(5), "c=1");
        push(&mut messages, "last", Keep::Last(0), "gone");
        assert_eq!(payloads(&messages), ["c=1"]);
    }

    proptest::proptest! {
        #[test]
        fn a_damaged_record_is_refused_or_applied_without_a_panic(at in 0..48_usize, byte: u8) {
            let mut messages = Messages::default();
            push(&mut messages, "a/b", Keep::Latest(b'='), "key=value");
            let mut record = messages.records()[0].to_vec();
            let at = at % record.len();
            record[at] = byte;
            for record in [Bytes::copy_from_slice(&record[..at]), record.into()] {
                if let Some(message) = Message::decode(&record) {
                    Messages::default().insert(&message, record);
                }
            }
        }
    }

    #[test]
    fn a_record_that_is_applied_again_changes_nothing() {
        let mut messages = Messages::default();
        push(&mut messages, "a", Keep::Last(1), "old");
        let old = retained(&messages).remove(0);
        push(&mut messages, "a", Keep::Last(2), "new");
        messages.insert(&old, old.encode());
        assert_eq!(payloads(&messages), ["new"]);
    }

    #[test]
    fn a_busy_topic_stays_within_its_part_and_the_quietest_goes_at_the_limit() {
        let (mut messages, large) = (Messages::default(), vec![0_u8; 1 << 20]);
        push(&mut messages, "setting", Keep::Last(1), "blue");
        for _ in 0..100 {
            push(&mut messages, "busy", Keep::Last(usize::MAX), large.clone());
        }
        assert_eq!(payloads(&messages)[0], "blue");
        assert_eq!(messages.records().len(), 1 + 7);
        for topic in 0..100 {
            push(&mut messages, &topic.to_string(), Keep::Last(1), large.clone());
        }
        assert_eq!(&*retained(&messages)[0].stream.topic, "37");
    }
}
