//! The state that follows from a journal's log. It does no I/O, and only a leader computes it.

mod ids;
mod sessions;
mod streams;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub(crate) use self::ids::{Ids, KnownId};
pub(crate) use self::sessions::{Run, Sessions};
pub(crate) use self::streams::{Forgotten, Streams};
use crate::entry::{Entries, Entry, Mark, Offset, StreamKey};
use crate::error::{Malformed, put};
use crate::limits::{ID_AGE_MS, JournalLimits};
use crate::log::Lsn;
use crate::log::frame::{Frame, Kind};

/// A new leader reads publishers' histories back to this long before the last entry, which is as
/// far as they reach by default.
pub(crate) const HISTORY_REACH_MS: u64 = 24 * 60 * 60 * 1000;
/// Streams and sessions are kept for longer, in case that clocks differ.
const KEPT_MS: u64 = 2 * HISTORY_REACH_MS;

/// A named reader's place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    pub(crate) filter: String,
    /// The first offset that is not acknowledged.
    pub(crate) next: Offset,
    /// Identifies the reader that has opened it last.
    pub(crate) token: u64,
}

/// A change of anything but the messages. New variants go at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    Cursor { name: String, cursor: Option<Cursor> },
    Limits(JournalLimits),
}

/// Its encoding is a checkpoint.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct State {
    /// The ids since the last checkpoint. They come first, so that they can be read alone.
    new_ids: Vec<KnownId>,
    last_offset: Offset,
    /// When the last batch was appended.
    last_ms: u64,
    /// The last offset that an import has added.
    imported: Offset,
    limits: JournalLimits,
    cursors: BTreeMap<String, Cursor>,
    streams: Streams,
    sessions: Sessions,
    #[serde(skip)]
    ids: Ids,
    /// The stream of the entries that follow.
    #[serde(skip)]
    stream: StreamKey,
}

impl State {
    pub(crate) const fn next_offset(&self) -> Offset {
        self.last_offset.saturating_add(1)
    }

    pub(crate) const fn last_ms(&self) -> u64 {
        self.last_ms
    }

    pub(crate) const fn imported(&self) -> Offset {
        self.imported
    }

    pub(crate) const fn limits(&self) -> JournalLimits {
        self.limits
    }

    pub(crate) const fn cursors(&self) -> &BTreeMap<String, Cursor> {
        &self.cursors
    }

    pub(crate) const fn streams(&self) -> &Streams {
        &self.streams
    }

    pub(crate) const fn sessions_mut(&mut self) -> &mut Sessions {
        &mut self.sessions
    }

    pub(crate) const fn ids(&self) -> &Ids {
        &self.ids
    }

    pub(crate) const fn ids_mut(&mut self) -> &mut Ids {
        &mut self.ids
    }

    pub(crate) const fn new_id_count(&self) -> usize {
        self.new_ids.len()
    }

    /// Makes sure that no offset below `next` is given out again.
    pub(crate) fn skip_to(&mut self, next: Offset) {
        self.last_offset = self.last_offset.max(next.saturating_sub(1));
    }

    /// Applies the frame at `lsn`.
    pub(crate) fn replay(&mut self, frame: &Frame<'_>, lsn: Lsn) -> Result<(), Malformed> {
        match frame.kind {
            Kind::Checkpoint => {
                *self = postcard::from_bytes(frame.content)?;
                for id in std::mem::take(&mut self.new_ids) {
                    self.ids.push(id);
                }
            }
            Kind::Batch | Kind::Import => {
                for parsed in Entries::new(frame.content) {
                    self.apply(&parsed?.entry, lsn);
                }
                if frame.kind == Kind::Import {
                    self.imported = self.last_offset;
                }
            }
            Kind::Change => match postcard::from_bytes(frame.content)? {
                Change::Cursor { name, cursor: Some(cursor) } => {
                    self.cursors.insert(name, cursor);
                }
                Change::Cursor { name, cursor: None } => {
                    self.cursors.remove(&name);
                }
                Change::Limits(limits) => self.limits = limits,
            },
            // No entry is shorter than a byte, so this skips all offsets that were in use.
            Kind::Lost => {
                self.last_offset = self.last_offset.saturating_add(frame.content.len() as u64);
            }
        }
        Ok(())
    }

    /// Applies an entry of the frame at `lsn`.
    pub(crate) fn apply(&mut self, entry: &Entry<'_>, lsn: Lsn) {
        match entry {
            Entry::Time(unix_ms) => self.last_ms = *unix_ms,
            Entry::Stream { key, .. } => self.stream = *key,
            Entry::Message { offset, place, mark, .. } => {
                self.streams.on_message(self.stream, place);
                if let Some(mark) = mark {
                    self.add_receipt(mark, *offset, false, lsn);
                }
                if let Some(hash) = mark.and_then(|mark| mark.id) {
                    let id = KnownId { hash, offset: *offset, unix_ms: self.last_ms };
                    self.ids.push(id);
                    self.new_ids.push(id);
                }
            }
            Entry::Repeat { original, place, mark } => {
                self.streams.on_message(self.stream, place);
                self.add_receipt(mark, *original, true, lsn);
            }
            Entry::Gap { last_packet: Some(packet), .. } => {
                self.streams.on_gap(self.stream, *packet, self.last_ms);
            }
            Entry::Gap { .. } | Entry::Missing { .. } => (),
        }
        if let Some(offsets) = entry.offsets() {
            self.last_offset = offsets.end.saturating_sub(1);
        }
    }

    fn add_receipt(&mut self, mark: &Mark, offset: Offset, is_repeat: bool, frame: Lsn) {
        let run = Run { frame, sequence: mark.sequence, count: 1, offset, is_repeat };
        self.sessions.push(self.stream.sender, mark, run, self.last_ms);
    }

    /// Applies the bounds, and encodes the state for the start of a segment.
    pub(crate) fn checkpoint(&mut self, now_ms: u64) -> Vec<u8> {
        let oldest_ms = self.last_ms.saturating_sub(KEPT_MS);
        self.streams.trim(oldest_ms);
        self.sessions.trim(oldest_ms);
        self.ids.expire(now_ms);
        let mut bytes = Vec::new();
        put(self, &mut bytes);
        self.new_ids.clear();
        bytes
    }
}

/// The ids of the segment before a checkpoint.
pub(crate) fn ids_before(checkpoint: &[u8]) -> Result<Vec<KnownId>, Malformed> {
    Ok(postcard::take_from_bytes(checkpoint)?.0)
}

/// Whether ids from before some time may still be in force.
pub(crate) const fn may_have_ids(before_ms: u64, now_ms: u64) -> bool {
    before_ms.saturating_add(ID_AGE_MS) >= now_ms
}
