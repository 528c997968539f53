//! Ordered topics: one topic of a journal, read from now on. A message's position is its offset.

use serde::{Deserialize, Serialize};
use spinglass::{JournalEvent, JournalReader, JournalStart, Journals};
use tokio::sync::watch;

use crate::types::ValueInfo;
use crate::{Agent, Result, topics};

/// The JSON form of an event on an ordered topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderedEventInfo {
    /// The topic's next message.
    Message {
        /// Its position, which is the same for all readers.
        position: u64,
        /// The member that has published it.
        from: String,
        /// Its payload, as text or hexadecimal.
        #[serde(flatten)]
        value: ValueInfo,
    },
    /// The journal has no leader with a quorum within reach.
    Paused,
    /// It has one again.
    Resumed,
    /// Messages up to this position are missing: the journal has dropped them, or never got them.
    Skipped(u64),
}

impl OrderedEventInfo {
    fn of(event: JournalEvent) -> Self {
        match event {
            JournalEvent::Message(message) => Self::Message {
                position: message.offset,
                from: message.publisher.to_string(),
                value: ValueInfo::new(&message.payload),
            },
            gap => Self::Skipped(gap.offset()),
        }
    }
}

/// The events of an ordered topic.
#[derive(Debug)]
pub struct OrderedReader {
    journals: Journals,
    topic: String,
    /// `None` until the level has a journal.
    reading: Option<Reading>,
}

#[derive(Debug)]
struct Reading {
    reader: JournalReader,
    is_stalled: watch::Receiver<bool>,
    /// Whether the last notice was `Paused`.
    is_paused: bool,
}

impl Reading {
    fn new(reader: JournalReader) -> Self {
        Self { is_stalled: reader.watch_stalled(), reader, is_paused: false }
    }
}

impl OrderedReader {
    /// The position up to which this reader leaves messages out.
    #[must_use]
    pub fn start(&self) -> u64 {
        self.reading.as_ref().map_or(0, |reading| reading.reader.first_offset() - 1)
    }

    /// Waits for the next events. Cancel-safe.
    ///
    /// # Errors
    /// The journal was deleted, the rules deny the topic, or the agent is shutting down.
    pub async fn next_batch(&mut self) -> Result<Vec<OrderedEventInfo>> {
        let Reading { reader, is_stalled, is_paused } = match &mut self.reading {
            Some(reading) => reading,
            reading @ None => {
                // All of its messages are then newer than this reader.
                let journal = self.journals.wait_for(&self.topic).await?;
                reading.insert(Reading::new(journal.read(&self.topic, JournalStart::Oldest).await?))
            }
        };
        let mut events = Vec::new();
        let change = async { is_stalled.wait_for(|it| *it != *is_paused).await.is_ok() };
        tokio::select! {
            biased;
            true = change => {
                *is_paused = !*is_paused;
                let notice =
                    if *is_paused { OrderedEventInfo::Paused } else { OrderedEventInfo::Resumed };
                return Ok(vec![notice]);
            }
            result = reader.next_batch(&mut events) => result?,
        }
        Ok(events.into_iter().map(OrderedEventInfo::of).collect())
    }
}

impl Agent {
    /// Reads an ordered topic from now on, or `after` a position. This waits while there is no
    /// quorum. It creates no journal, since a caller that may only read must not fill disks.
    ///
    /// # Errors
    /// The name is a pattern, the rules deny it, or the position lies beyond the journal's end.
    pub async fn read_ordered(&self, topic: &str, after: Option<u64>) -> Result<OrderedReader> {
        topics::check_name(topic)?;
        self.check_subscribe(topic)?;
        let journals = self.journals()?;
        let start = match after {
            None => JournalStart::New,
            Some(0) => JournalStart::Oldest,
            Some(position) => JournalStart::Offset(position.saturating_add(1)),
        };
        let reading = match journals.find(topic).await? {
            Some(journal) => Some(Reading::new(journal.read(topic, start).await?)),
            None => None,
        };
        Ok(OrderedReader { journals, topic: topic.into(), reading })
    }
}
