//! The write-ahead log: what a member persists, and how it recovers after a restart.
//!
//! ```text
//!  member ──Record──▶ host: append to the file, fsync
//!  member ◀──Input::Stored(its number)──
//!  member ──votes and acknowledgements that rely on it──▶ others
//! ```
//!
//! The host writes packets to the same file before it reports that they arrived. So a record that
//! is on disk shows that all packets before it are, too.
//!
//! A record with a [state](Record::state) begins a new file: the host writes the application's
//! state, all packets that are not ordered yet, and all records from this one on, then puts the new
//! file in the place of the old one, at once (`rename`). After a restart it gives the file to
//! [`read`], cuts off what follows [`Saved::intact`], and makes a member by
//! [`Member::restore`](crate::Member::restore).

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::codec::records::{self, HardState, Note};
use crate::entry::{Entry, Slice};
use crate::ids::{Index, Life};
use crate::outbox::Outbox;
use crate::roster::Roster;

/// Maximum number of records noted that are not on disk yet. Beyond it the last two count as one.
const PENDING_MAX: usize = 1_024;

/// The part of a member that its host keeps on disk.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Keep {
    /// Nothing. A restarted member joins as a new one. The host must not let it found a group,
    /// since its former incarnation may have founded one, or voted for another founder.
    #[default]
    Nothing,
    /// The member's votes as a founder: some hundred bytes, written until it is in a group. A
    /// founder that restarts earlier may found the group all the same; one that restarts later only
    /// joins.
    Promises,
    /// The log. A restarted member continues where it was, and the group survives the loss of all
    /// members at once. The host also writes all packets to the file, each one before it reports
    /// that the packet [arrived](crate::Input::Arrived).
    Log,
}

/// Bytes for a member's file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The record's number. Once this record and all before it are on disk, the host says so by
    /// [`Input::Stored`](crate::Input::Stored).
    pub number: u64,
    /// The bytes to append.
    pub bytes: Vec<u8>,
    /// If there is one, this record begins a new file, which is worth nothing without the
    /// application's state as of this entry: the state that the application has now.
    pub state: Option<Index>,
}

/// The file is damaged: it lacks records that were on disk. The member must not continue from it,
/// since others rely on what it lacks: without the file, it may join as a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Damaged;

impl core::fmt::Display for Damaged {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str("the file of an ordered group lacks records that were on disk")
    }
}

impl core::error::Error for Damaged {}

/// The content of a file about a member's former incarnation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Saved {
    /// How many bytes of the file are whole records. The rest is what a crash left of the last
    /// write: nobody relies on it.
    pub intact: usize,
    pub(crate) records: u64,
    pub(crate) promise: HardState,
    pub(crate) is_bound: bool,
    pub(crate) log: Option<SavedLog>,
}

/// The log of a former incarnation, which continues.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SavedLog {
    pub(crate) life: Life,
    pub(crate) attempt: u32,
    pub(crate) start: Roster,
    pub(crate) entries: Vec<Entry>,
}

impl Saved {
    /// The entry as of which the application's state is stored, if the member continues from there.
    #[must_use]
    pub fn state(&self) -> Option<Index> {
        self.log.as_ref().map(|log| log.start.at.index)
    }

    /// The member's incarnation that continues, if it was in a group.
    #[must_use]
    pub fn life(&self) -> Option<Life> {
        self.log.as_ref().map(|log| log.life)
    }

    fn take(&mut self, note: Note) -> Result<(), Damaged> {
        match note {
            Note::Start { life, attempt, promise, roster: start } => {
                self.promise = promise;
                let (start, entries) = (*start, Vec::new());
                self.log = Some(SavedLog { life, attempt, start, entries });
            }
            Note::HardState(promise) => self.promise = promise,
            Note::Entries(Slice { before, entries }) => {
                let log = self.log.as_mut().ok_or(Damaged)?;
                let keep = before.index.0.checked_sub(log.start.at.index.0).ok_or(Damaged)?;
                let keep = usize::try_from(keep).map_err(|_| Damaged)?;
                if keep > log.entries.len() {
                    return Err(Damaged);
                }
                log.entries.truncate(keep);
                log.entries.extend(entries);
            }
            Note::Out => {
                self.log = None;
                self.is_bound = true;
            }
            Note::Bound => self.is_bound = true,
            Note::Ready => (),
        }
        Ok(())
    }
}

/// Reads a member's file. An empty one is that of a new member.
///
/// # Errors
/// It is damaged, not only cut short by a crash.
pub fn read(file: &[u8]) -> Result<Saved, Damaged> {
    let mut saved = Saved::default();
    let rest = |intact: usize| file.get(intact..).unwrap_or_default();
    while let Some(record) = records::read(rest(saved.intact)) {
        saved.take(record.note)?;
        saved.records = record.number;
        saved.intact += record.bytes;
    }
    // A later record may show that the one which is missing here was on disk.
    let rest = rest(saved.intact);
    let mut later = (1..rest.len()).filter_map(|from| records::read(rest.get(from..)?));
    let is_damaged = later.any(|record| record.stored > saved.records);
    if is_damaged { Err(Damaged) } else { Ok(saved) }
}

/// A member's file, as far as the protocol knows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Journal {
    keep: Keep,
    /// The number of the last record that the host was given.
    given: u64,
    /// The number of the last one that is on disk.
    stored: u64,
    /// The number of the one with the last vote.
    promised: u64,
    /// The entry up to which the log is on disk with its packets.
    held: Index,
    /// Records that are not on disk. Once one is, so is the log up to the entry beside it.
    pending: VecDeque<(u64, Index)>,
    /// Whether the file has the log's start, or says that the member was in a group.
    is_started: bool,
    /// Whether the member may have been in a group before.
    is_bound: bool,
}

impl Journal {
    pub(crate) fn new(keep: Keep) -> Self {
        Self { keep, ..Self::default() }
    }

    /// The journal of a file that was read.
    pub(crate) fn restored(keep: Keep, saved: &Saved) -> Self {
        let Saved { records, is_bound, log, .. } = saved;
        let (given, stored, is_started) = (*records, *records, log.is_some());
        Self { given, stored, is_started, is_bound: *is_bound, ..Self::new(keep) }
    }

    pub(crate) const fn keep(&self) -> Keep {
        self.keep
    }

    pub(crate) const fn is_started(&self) -> bool {
        self.is_started
    }

    pub(crate) const fn is_bound(&self) -> bool {
        self.is_bound
    }

    /// Lets the member found again: it was the last one of its group, and has left.
    pub(crate) const fn unbind(&mut self) {
        self.is_bound = false;
    }

    /// Has the next entries begin a new file.
    pub(crate) const fn restart(&mut self) {
        self.is_started = false;
    }

    fn write(&mut self, note: &Note, state: Option<Index>, out: &mut Outbox) {
        self.given += 1;
        let bytes = records::write(self.given, self.stored, note);
        out.records.push_back(Record { number: self.given, bytes, state });
    }

    /// Writes the term and vote, unless nobody will ask for it after a restart.
    pub(crate) fn promise(&mut self, promise: HardState, out: &mut Outbox) {
        let is_kept = match self.keep {
            Keep::Nothing => false,
            Keep::Promises => !self.is_started,
            Keep::Log => true,
        };
        if is_kept {
            self.write(&Note::HardState(promise), None, out);
            self.promised = self.given;
        }
    }

    /// Writes that the member is in a group.
    pub(crate) fn bind(&mut self, out: &mut Outbox) {
        if !self.is_started {
            self.is_started = true;
            self.write(&Note::Bound, None, out);
            self.promised = self.given;
        }
    }

    /// Writes the start of the log.
    pub(crate) fn start(
        &mut self,
        (life, attempt): (Life, u32),
        promise: HardState,
        roster: Roster,
        out: &mut Outbox,
    ) {
        let at = roster.at.index;
        self.is_started = true;
        let roster = Box::new(roster);
        self.write(&Note::Start { life, attempt, promise, roster }, Some(at), out);
        self.promised = self.given;
        self.held = Index(0);
        self.pending.clear();
    }

    /// Writes entries, which replace all after the one before them.
    pub(crate) fn entries(&mut self, slice: Slice, out: &mut Outbox) {
        let before = slice.before.index;
        self.write(&Note::Entries(slice), None, out);
        self.held = self.held.min(before);
        self.pending.iter_mut().for_each(|(_, index)| *index = before.min(*index));
    }

    /// Notes that the host has all packets of the log up to an entry. If no record is on its way to
    /// the file behind them, this writes one.
    pub(crate) fn ready(&mut self, index: Index, out: &mut Outbox) {
        if self.keep != Keep::Log || !self.is_started {
            return;
        }
        if out.records.is_empty() {
            self.write(&Note::Ready, None, out);
        }
        if self.pending.len() >= PENDING_MAX {
            self.pending.pop_back();
        }
        self.pending.push_back((self.given, index));
    }

    /// Writes that the member is out of the group.
    pub(crate) fn end(&mut self, out: &mut Outbox) {
        if self.keep == Keep::Log && self.is_started {
            self.write(&Note::Out, None, out);
            self.is_started = false;
            self.held = Index(0);
            self.pending.clear();
        }
        self.is_bound = true;
    }

    /// Notes that records up to a number are on disk.
    pub(crate) fn on_stored(&mut self, number: u64) {
        self.stored = self.stored.max(number.min(self.given));
        while let Some((number, last)) = self.pending.front().copied()
            && number <= self.stored
        {
            self.pending.pop_front();
            self.held = self.held.max(last);
        }
    }

    /// Whether the last vote survives a restart.
    pub(crate) const fn has_promised(&self) -> bool {
        self.promised <= self.stored
    }

    /// The last entry that survives a restart.
    pub(crate) fn held(&self) -> Index {
        match self.keep {
            Keep::Nothing => Index(u64::MAX),
            Keep::Promises if self.has_promised() => Index(u64::MAX),
            Keep::Promises => Index(0),
            Keep::Log => self.held,
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use super::*;
    use crate::entry::Kind;
    use crate::ids::{Reach, Seat, Term};

    fn slice(before: u64, count: u64) -> Slice {
        let entry = |until| Entry { epoch: Term(1), kind: Kind::Run { seat: Seat(0), until } };
        let entries = (0..count).map(entry).collect();
        Slice { before: Reach { epoch: Term(1), index: Index(before) }, entries }
    }

    /// A journal with a start and some entries, and the bytes of its records.
    fn written() -> (Journal, Vec<Vec<u8>>) {
        let (mut journal, mut out) = (Journal::new(Keep::Log), Outbox::default());
        let life = (Life::default(), 0);
        journal.start(life, HardState::default(), Roster::default(), &mut out);
        journal.entries(slice(0, 5), &mut out);
        journal.ready(Index(5), &mut out);
        journal.on_stored(2);
        journal.entries(slice(3, 1), &mut out);
        journal.ready(Index(4), &mut out);
        let records = out.records.into_iter().map(|record| record.bytes).collect();
        (journal, records)
    }

    #[test]
    fn entries_count_as_held_only_once_they_are_on_disk() {
        let (mut journal, _) = written();
        assert_eq!(journal.held(), Index(3));
        journal.on_stored(9);
        assert_eq!(journal.held(), Index(4));
    }

    #[test]
    fn packets_that_come_late_get_a_record_of_their_own() {
        let (mut journal, _) = written();
        journal.on_stored(3);
        let mut out = Outbox::default();
        journal.entries(slice(4, 2), &mut out);
        out.records.clear();
        journal.on_stored(4);
        assert_eq!(journal.held(), Index(4));
        journal.ready(Index(6), &mut out);
        assert_eq!(out.records.len(), 1);
        assert_eq!(journal.held(), Index(4));
        journal.on_stored(5);
        assert_eq!(journal.held(), Index(6));
    }

    #[test]
    fn a_torn_tail_is_cut_off() {
        let (_, records) = written();
        let file = records.concat();
        let whole = read(&file).unwrap();
        assert_eq!((whole.intact, whole.state()), (file.len(), Some(Index(0))));
        assert_eq!(whole.log.unwrap().entries, [slice(0, 3).entries, slice(0, 1).entries].concat());
        let start = file.len() - records[2].len();
        for end in start..file.len() {
            let saved = read(&file[..end]).unwrap();
            assert_eq!((saved.intact, saved.log.unwrap().entries.len()), (start, 5));
        }
        assert_eq!(read(&[]), Ok(Saved::default()));
    }

    #[test]
    fn a_file_that_lacks_stored_records_is_refused() {
        let (_, records) = written();
        let mut file = records.concat();
        // The third record says that the second one was on disk.
        file[records[0].len() + 12] ^= 1;
        assert_eq!(read(&file), Err(Damaged));
        let without_start = [records[1].clone(), vec![0]].concat();
        assert_eq!(read(&without_start), Err(Damaged));
    }
}
