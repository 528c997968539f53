//! The export of a journal, and its import.
//!
//! An export is a first line and then frames as in a log: a header, pages of entries, and an end,
//! by which a file that was cut short is recognized.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass_core::MESSAGE_BYTES_MAX;
use spinglass_node::env;
use spinglass_node::storage::records;

use super::journal::Journal;
use super::remote::Remote;
use super::{JournalStart, Journals};
use crate::entry::{Entries, Entry, Offset};
use crate::error::{JournalError, Malformed, put};
use crate::limits::{JournalLimits, PAGE_BYTES};
use crate::log::Lsn;
use crate::log::frame::{Frame, Kind};
use crate::status::{CursorStatus, JournalStatus};
use crate::wire::{LeaderCall, Reader};

const FIRST_LINE: &[u8] = b"spinglass journal export 1\n";
const FRAME_BYTES_MAX: usize = MESSAGE_BYTES_MAX + (2 << 20);
/// A failed import reports its error after this time, even if its journal is not deleted yet.
const UNDO_PATIENCE: Duration = Duration::from_secs(8);

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Header {
    level: String,
    limits: JournalLimits,
    cursors: Vec<SavedCursor>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct SavedCursor {
    name: String,
    filter: String,
    next: Offset,
}

#[derive(Debug)]
enum Stage {
    Header(Header),
    Pages,
    Done,
}

/// The bytes of an export, part by part.
#[derive(Debug)]
pub struct JournalExport {
    remote: Arc<Remote>,
    stage: Stage,
    first: Offset,
    next: Offset,
    end: Offset,
    lsn: Lsn,
}

impl JournalExport {
    pub(super) async fn start(remote: Arc<Remote>) -> Result<Self, JournalError> {
        remote.link().own_rights().check_reader(&remote.descriptor().pattern())?;
        let first = JournalStart::Oldest.locate(&remote).await?;
        let JournalStatus { level, limits, cursors, .. } = remote.call(LeaderCall::Status).await?;
        // No cursor lies beyond an end that is read after it.
        let end = JournalStart::New.locate(&remote).await?;
        let saved = |it: CursorStatus| SavedCursor {
            name: it.name,
            filter: it.filter,
            next: it.next_offset,
        };
        let header = Header { level, limits, cursors: cursors.into_iter().map(saved).collect() };
        Ok(Self { remote, stage: Stage::Header(header), first, next: 1, end, lsn: 0 })
    }

    /// The next part of the file; `None` after the last.
    ///
    /// # Errors
    /// The journal was deleted, or the node was closed.
    pub async fn next(&mut self) -> Result<Option<Bytes>, JournalError> {
        let mut content = Vec::new();
        match &self.stage {
            Stage::Header(header) => {
                put(header, &mut content);
                self.stage = Stage::Pages;
                Ok(Some([FIRST_LINE, &self.frame(Kind::Checkpoint, &content)].concat().into()))
            }
            Stage::Pages if self.next < self.first => {
                put(
                    &Entry::Missing { from: self.next, until: self.first, is_counted: true },
                    &mut content,
                );
                self.next = self.first;
                Ok(Some(self.frame(Kind::Import, &content)))
            }
            Stage::Pages if self.next < self.end => {
                let filter = self.remote.descriptor().pattern();
                let read =
                    LeaderCall::Read { from: self.next, bytes: PAGE_BYTES, filter, reader: None };
                let (next, entries) = self.remote.exchange(read, Bytes::new()).await?;
                self.next = next;
                Ok(Some(self.frame(Kind::Import, &entries)))
            }
            Stage::Pages => {
                self.stage = Stage::Done;
                Ok(Some(self.frame(Kind::Change, &[])))
            }
            Stage::Done => Ok(None),
        }
    }

    fn frame(&mut self, kind: Kind, content: &[u8]) -> Bytes {
        let bytes = Frame { kind, commit: 0, content }.encode(self.lsn);
        self.lsn += bytes.len() as u64;
        bytes.into()
    }
}

/// Cuts the bytes of an export into frames.
#[derive(Debug, Default)]
struct Parser {
    buffer: Vec<u8>,
    /// The place of the buffer's first byte; `None` before the first line.
    lsn: Option<Lsn>,
    /// The buffer has no whole frame below this size.
    needed: usize,
}

impl Parser {
    fn push(&mut self, bytes: &[u8]) -> Result<Vec<(Kind, Bytes)>, JournalError> {
        self.buffer.extend_from_slice(bytes);
        if self.lsn.is_none() && self.buffer.starts_with(FIRST_LINE) {
            self.buffer.drain(..FIRST_LINE.len());
            self.lsn = Some(0);
        }
        let Some(lsn) = self.lsn else {
            return match FIRST_LINE.starts_with(&self.buffer) {
                true => Ok(Vec::new()),
                false => Err(not_an_export()),
            };
        };
        if self.buffer.len() < self.needed {
            return Ok(Vec::new());
        }
        let prefix = records::prefix(&self.buffer, lsn);
        let rest = self.buffer.len() - prefix.end;
        self.needed = prefix.cut_frame_bytes.unwrap_or(records::FRAME_BYTES);
        if rest >= self.needed || self.needed > FRAME_BYTES_MAX {
            return Err(damaged(lsn + prefix.end as u64));
        }
        let mut frames = Vec::new();
        for body in prefix.records {
            let frame = Frame::parse(&self.buffer[body]).map_err(|_| damaged(lsn))?;
            frames.push((frame.kind, Bytes::copy_from_slice(frame.content)));
        }
        self.buffer.drain(..prefix.end);
        self.lsn = Some(lsn + prefix.end as u64);
        Ok(frames)
    }
}

fn not_an_export() -> JournalError {
    JournalError::invalid(
        "this is no export of a journal, or one of a later version: give the unchanged output of \
         `spinglass journal export`",
    )
}

fn damaged(lsn: Lsn) -> JournalError {
    let place = lsn + FIRST_LINE.len() as u64;
    JournalError::Invalid(format!(
        "the export is damaged or cut short in the part from byte {place} on: copy it again"
    ))
}

/// Parses an export without importing it. Returns its level and its pages.
pub(crate) fn parse_export(bytes: &[u8]) -> Option<(String, Vec<Bytes>)> {
    let mut frames = Parser::default().push(bytes).ok()?.into_iter();
    let header: Header = postcard::from_bytes(&frames.next()?.1).ok()?;
    let pages = frames.filter(|(kind, page)| *kind == Kind::Import && last_offset(page).is_ok());
    Some((header.level, pages.map(|(_, page)| page).collect()))
}

/// Reads an export into the journal of its level, which must have had no message. Offsets and
/// readers' places stay as they were. An import that fails deletes the journal that it has created,
/// unless other messages have entered it.
#[derive(Debug)]
pub struct JournalImport {
    journals: Journals,
    parser: Parser,
    target: Option<(Journal, Header)>,
    last: Offset,
    is_complete: bool,
}

impl JournalImport {
    pub(super) fn new(journals: Journals) -> Self {
        Self { journals, parser: Parser::default(), target: None, last: 0, is_complete: false }
    }

    /// Imports the next bytes of the file.
    ///
    /// # Errors
    /// The file is damaged, the level's journal has messages, or the rules deny it.
    pub async fn write(&mut self, bytes: &[u8]) -> Result<(), JournalError> {
        let result = self.write_frames(bytes).await;
        if result.is_err() {
            self.undo().await;
        }
        result
    }

    async fn write_frames(&mut self, bytes: &[u8]) -> Result<(), JournalError> {
        for (kind, content) in self.parser.push(bytes)? {
            match (kind, &self.target) {
                _ if self.is_complete => return Err(not_an_export()),
                (Kind::Checkpoint, None) => {
                    let header = postcard::from_bytes(&content).map_err(|_| not_an_export())?;
                    self.target = Some((self.open(&header).await?, header));
                }
                (Kind::Import, Some((journal, _))) => {
                    let Some(last) = last_offset(&content)? else { continue };
                    journal
                        .remote()
                        .exchange::<()>(LeaderCall::Import { after: self.last }, content)
                        .await?;
                    self.last = last;
                }
                (Kind::Change, Some(_)) => self.is_complete = true,
                _ => return Err(not_an_export()),
            }
        }
        Ok(())
    }

    async fn open(&self, header: &Header) -> Result<Journal, JournalError> {
        let Header { level, limits, .. } = header;
        self.journals.0.link.own_rights().check_operator(level)?;
        let journal = self.journals.open_for(level, true).await?;
        if JournalStart::New.locate(journal.remote()).await? > 1 {
            return Err(JournalError::Conflict(format!(
                "the journal {level:?} has had messages: delete it first, with `spinglass journal \
                 delete`"
            )));
        }
        journal.set_limits(Some(limits.bytes), Some(limits.age)).await?;
        Ok(journal)
    }

    /// Checks that the file was complete, restores the readers' places, and returns the journal.
    ///
    /// # Errors
    /// The file was cut short.
    pub async fn finish(mut self) -> Result<Journal, JournalError> {
        let lsn = self.parser.lsn.ok_or_else(not_an_export)?;
        if !self.is_complete || !self.parser.buffer.is_empty() {
            self.undo().await;
            return Err(damaged(lsn));
        }
        let (journal, header) = self.target.ok_or_else(|| damaged(lsn))?;
        for SavedCursor { name, filter, next } in header.cursors {
            let open = LeaderCall::Open { reader: Reader { name, token: 0 }, filter, from: next };
            journal.remote().call::<Offset>(open).await?;
        }
        Ok(journal)
    }

    /// Deletes a partial journal, which readers would take for the whole. If that fails, the next
    /// import names the step.
    async fn undo(&mut self) {
        let Some((journal, _)) = self.target.take().filter(|(it, _)| it.is_new()) else { return };
        let delete = async {
            // No message enters a sealed journal, so none gets a receipt and is then deleted.
            let (_, next) = journal.remote().call::<(u64, Offset)>(LeaderCall::Seal).await?;
            if next == self.last.saturating_add(1) {
                journal.delete().await?;
            }
            Ok::<(), JournalError>(())
        };
        env::timeout(UNDO_PATIENCE, delete).await;
    }
}

fn last_offset(entries: &[u8]) -> Result<Option<Offset>, Malformed> {
    let mut last = None;
    for parsed in Entries::new(entries) {
        if let Some(offsets) = parsed?.entry.offsets() {
            last = offsets.end.checked_sub(1);
        }
    }
    Ok(last)
}
