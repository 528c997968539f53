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
use crate::ids::{Index, MemberIncarnation};
use crate::outbox::Outbox;
use crate::roster::Roster;

/// Maximum number of unsynced log records that are tracked separately. Beyond it, the newest two
/// are merged.
const PENDING_MAX: usize = 1_024;

/// How much of a member's protocol state is persisted across restarts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Keep {
    /// Persist nothing: a restarted member joins as a new one. It must not create a group, since
    /// before the restart it may have created one or voted for another founder.
    #[default]
    Nothing,
    /// Persist only the votes cast while the group is being created, a few hundred bytes. A founder
    /// that restarts before it is in a group may still create one; afterwards it can only join.
    Promises,
    /// Persist the whole log, so that a restarted member resumes and the group survives a crash of
    /// all members. The caller also writes each packet to the file before reporting that it
    /// [arrived](crate::Input::Arrived).
    Log,
}

/// An encoded record that the caller must append to the member's write-ahead log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The record's number. Once this record and all before it are on disk, the host says so by
    /// [`Input::Stored`](crate::Input::Stored).
    pub number: u64,
    /// The bytes to append.
    pub bytes: Vec<u8>,
    /// If set, this record starts a new log file, which must also hold the application's snapshot
    /// at this log index, that is, its current state.
    pub state: Option<Index>,
}

/// The error for a log file that has lost synced records. Other members rely on those, so this one
/// must not resume from the file, but may discard it and join as a new member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Damaged;

impl core::fmt::Display for Damaged {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str("the file of an ordered group lacks records that were on disk")
    }
}

impl core::error::Error for Damaged {}

/// The protocol state recovered from a member's write-ahead log after a restart.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Saved {
    /// The length in bytes of the file's valid records. Anything after that is a torn write that no
    /// member relies on.
    pub intact: usize,
    pub(crate) records: u64,
    pub(crate) promise: HardState,
    pub(crate) is_bound: bool,
    pub(crate) log: Option<SavedLog>,
}

/// The log recovered from disk, with the identity under which the member resumes and the membership
/// at the log's start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SavedLog {
    pub(crate) member: MemberIncarnation,
    pub(crate) attempt: u32,
    pub(crate) start: Roster,
    pub(crate) entries: Vec<Entry>,
}

impl Saved {
    /// The log index of the stored snapshot from which the member resumes, or `None` if no log was
    /// saved.
    #[must_use]
    pub fn state(&self) -> Option<Index> {
        self.log.as_ref().map(|log| log.start.at.index)
    }

    /// The id and incarnation under which the member resumes, or `None` if no log was saved.
    #[must_use]
    pub fn incarnation(&self) -> Option<MemberIncarnation> {
        self.log.as_ref().map(|log| log.member)
    }

    fn take(&mut self, note: Note) -> Result<(), Damaged> {
        match note {
            Note::Start { member, attempt, promise, roster: start } => {
                self.promise = promise;
                let (start, entries) = (*start, Vec::new());
                self.log = Some(SavedLog { member, attempt, start, entries });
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

/// Replays the contents of a write-ahead log file to recover a member's state. An empty file yields
/// the state of a new member.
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

/// Produces a member's write-ahead log records, and tracks which of them have reached the disk.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Journal {
    keep: Keep,
    /// The sequence number of the last record handed out to be written.
    given: u64,
    /// The sequence number of the last record confirmed to be on disk.
    stored: u64,
    /// The sequence number of the record that holds the latest term and vote.
    promised: u64,
    /// The highest log index up to which all entries, and the packets that they refer to, are on
    /// disk.
    held: Index,
    /// The records not yet on disk: each one's sequence number, and the log index that becomes
    /// durable with it.
    pending: VecDeque<(u64, Index)>,
    /// Whether the log file's initial record has been written: either the start of the log, or a
    /// marker that the member has been in a group.
    is_started: bool,
    /// Whether the member may have belonged to a group before, in which case it must not create a
    /// new one.
    is_bound: bool,
}

impl Journal {
    pub(crate) fn new(keep: Keep) -> Self {
        Self { keep, ..Self::default() }
    }

    /// Creates a journal that continues the log file from which `saved` was recovered.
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

    /// Allows this member to create a group again, because its previous group has ended, as when it
    /// left as the last member.
    pub(crate) const fn unbind(&mut self) {
        self.is_bound = false;
    }

    /// Makes the next write of log entries start a new log file.
    pub(crate) const fn restart(&mut self) {
        self.is_started = false;
    }

    fn write(&mut self, note: &Note, state: Option<Index>, out: &mut Outbox) {
        self.given += 1;
        let bytes = records::write(self.given, self.stored, note);
        out.records.push_back(Record { number: self.given, bytes, state });
    }

    /// Persists the current term and vote, if the `Keep` mode needs them after a restart.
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

    /// Persists that this member has been in a group, so that it does not create another after a
    /// restart.
    pub(crate) fn bind(&mut self, out: &mut Outbox) {
        if !self.is_started {
            self.is_started = true;
            self.write(&Note::Bound, None, out);
            self.promised = self.given;
        }
    }

    /// Starts a new log file with a record of the member's identity, term, vote and group
    /// membership.
    pub(crate) fn start(
        &mut self,
        member: MemberIncarnation,
        attempt: u32,
        promise: HardState,
        roster: Roster,
        out: &mut Outbox,
    ) {
        let at = roster.at.index;
        self.is_started = true;
        let roster = Box::new(roster);
        self.write(&Note::Start { member, attempt, promise, roster }, Some(at), out);
        self.promised = self.given;
        self.held = Index(0);
        self.pending.clear();
    }

    /// Persists the entries of `slice`, which overwrite any stored entries after `slice.before`.
    pub(crate) fn entries(&mut self, slice: Slice, out: &mut Outbox) {
        let before = slice.before.index;
        self.write(&Note::Entries(slice), None, out);
        self.held = self.held.min(before);
        for (_, index) in &mut self.pending {
            *index = before.min(*index);
        }
    }

    /// Records that all packets of the entries up to `index` have arrived. They count as durable
    /// once a later record is synced, so this writes one if none is queued.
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

    /// Records in the write-ahead log that the member no longer belongs to the group.
    pub(crate) fn end(&mut self, out: &mut Outbox) {
        if self.keep == Keep::Log && self.is_started {
            self.write(&Note::Out, None, out);
            self.is_started = false;
            self.held = Index(0);
            self.pending.clear();
        }
        self.is_bound = true;
    }

    /// Marks the write-ahead log records up to `number` as synced to disk.
    pub(crate) fn on_stored(&mut self, number: u64) {
        self.stored = self.stored.max(number.min(self.given));
        while let Some((number, last)) = self.pending.front().copied()
            && number <= self.stored
        {
            self.pending.pop_front();
            self.held = self.held.max(last);
        }
    }

    /// Whether the record with this member's latest vote has reached the disk.
    pub(crate) const fn has_promised(&self) -> bool {
        self.promised <= self.stored
    }

    /// The highest log index that is durable enough to acknowledge. Unbounded if the log is not
    /// persisted, once any required vote is on disk.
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
    use crate::ids::{MemberIndex, Reach, Term};

    fn slice(before: u64, count: u64) -> Slice {
        let entry =
            |until| Entry { epoch: Term(1), kind: Kind::Run { seat: MemberIndex(0), until } };
        let entries = (0..count).map(entry).collect();
        Slice { before: Reach { epoch: Term(1), index: Index(before) }, entries }
    }

    /// A journal with a start and some entries, and the bytes of its records.
    fn written() -> (Journal, Vec<Vec<u8>>) {
        let (mut journal, mut out) = (Journal::new(Keep::Log), Outbox::default());
        journal.start(
            MemberIncarnation::default(),
            0,
            HardState::default(),
            Roster::default(),
            &mut out,
        );
        journal.entries(slice(0, 5), &mut out);
        journal.ready(Index(5), &mut out);
        journal.on_stored(2);
        journal.entries(slice(3, 1), &mut out);
        journal.ready(Index(4), &mut out);
        let records = out.records.into_iter().map(|record| record.bytes).collect();
        (journal, records)
    }

    #[test]
    fn log_entries_count_as_durable_only_once_they_are_on_disk() {
        let (mut journal, _) = written();
        assert_eq!(journal.held(), Index(3));
        journal.on_stored(9);
        assert_eq!(journal.held(), Index(4));
    }

    #[test]
    fn a_payload_arriving_after_its_log_entry_needs_another_disk_sync_to_be_durable() {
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
    fn reading_a_log_file_ignores_a_partly_written_last_record() {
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
    fn a_log_file_that_lost_synced_records_is_reported_as_damaged() {
        let (_, records) = written();
        let mut file = records.concat();
        // The third record says that the second one was on disk.
        file[records[0].len() + 12] ^= 1;
        assert_eq!(read(&file), Err(Damaged));
        let without_start = [records[1].clone(), vec![0]].concat();
        assert_eq!(read(&without_start), Err(Damaged));
    }
}
