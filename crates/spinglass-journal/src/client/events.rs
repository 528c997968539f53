//! The events that a journal's readers get.

use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::table::Row;
use spinglass_core::{MemberId, Pattern};

use crate::entry::{Entries, Entry, Parsed};
use crate::error::Malformed;

/// A message of a journal, or a notice that some are missing.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum JournalEvent {
    /// The next message that the reader's topic or pattern matches.
    Message(JournalMessage),
    /// Messages that the journal has dropped, or has never got.
    Gap(JournalGap),
}

impl JournalEvent {
    /// The offset by which this event is acknowledged. A reader that has stored it continues at
    /// the next one.
    #[must_use]
    pub const fn offset(&self) -> u64 {
        match self {
            Self::Message(JournalMessage { offset, .. }) | Self::Gap(JournalGap { offset, .. }) => {
                *offset
            }
        }
    }
}

/// A message in a journal.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalMessage {
    /// Its position in the journal, from 1. It is the same for all readers.
    pub offset: u64,
    /// Its topic.
    pub topic: Arc<str>,
    /// The member that has published it.
    pub publisher: MemberId,
    /// When it was published, in milliseconds since 1970 by its publisher's clock.
    pub published_ms: u64,
    /// Its headers.
    pub headers: Row,
    /// Its bytes. They share their memory with the messages around it: copy a payload that you
    /// keep for long.
    pub payload: Bytes,
}

/// Messages that a reader does not get.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalGap {
    /// The last offset that this notice stands for.
    pub offset: u64,
    /// Their topic, if they had one and it is known.
    pub topic: Option<Arc<str>>,
    /// The member whose history could not supply them; `None` if the journal has dropped them.
    pub publisher: Option<MemberId>,
    /// Their number, if it is known. It includes those that the reader's pattern would leave out.
    pub messages: Option<u64>,
}

pub(crate) fn parse_page(page: &Bytes, events: &mut Vec<JournalEvent>) -> Result<(), Malformed> {
    let (mut publisher, mut topic) = (MemberId::default(), Arc::<str>::default());
    for parsed in Entries::new(page) {
        let Parsed { entry, mut headers, payload, .. } = parsed?;
        match entry {
            Entry::Stream { key, topic: name } => {
                publisher = MemberId(key.sender);
                if *topic != *name {
                    topic = name.into();
                }
            }
            Entry::Message { offset, place, .. } => {
                let headers = match headers.is_empty() {
                    true => Row::empty(),
                    false => Row::decode(&mut headers).map_err(|_| Malformed)?,
                };
                events.push(JournalEvent::Message(JournalMessage {
                    offset,
                    topic: Arc::clone(&topic),
                    publisher,
                    published_ms: place.unix_ms,
                    headers,
                    payload: page.slice_ref(payload),
                }));
            }
            Entry::Gap { offset, messages, .. } => {
                let is_named = !topic.is_empty() && !Pattern::has_wildcards(&topic);
                let (topic, publisher) = (is_named.then(|| Arc::clone(&topic)), Some(publisher));
                events.push(JournalEvent::Gap(JournalGap { offset, topic, publisher, messages }));
            }
            Entry::Missing { from, until, is_counted } => {
                let offset = until.checked_sub(1).ok_or(Malformed)?;
                let messages = until.checked_sub(from).filter(|_| is_counted);
                events.push(JournalEvent::Gap(JournalGap {
                    offset,
                    topic: None,
                    publisher: None,
                    messages,
                }));
            }
            Entry::Time(_) | Entry::Repeat { .. } => (),
        }
    }
    Ok(())
}
