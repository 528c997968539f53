//! This member's history: the packets that it has published, in checksummed segment files.
//!
//! The event loop appends to memory, and [`writer`] moves that to the disk. Readers
//! [list and read](reading) it by [`Index`], and hold what they still need by a [`Lease`].
//! `docs/internals/history.md` has the design.

mod busy;
mod direct;
mod evicted;
mod file;
mod folder;
mod leases;
mod log;
mod reading;
pub mod record;
mod segment;
mod status;
mod summary;
pub(crate) mod writer;

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::internal::{Asked, SentRuns};
use spinglass_core::{Incarnation, MemberId, TopicId};
use tokio::sync::{Notify, watch};

use self::direct::DirectStreams;
pub use self::direct::is_direct;
pub use self::folder::reencode_file;
use self::folder::{Folder, Found};
pub use self::leases::{Lease, ReaderId, ReaderState};
pub use self::log::Blocker;
use self::log::Log;
pub use self::reading::{Listing, PAGE_BYTES_MAX, PAGES_MAX, Positions};
use self::record::Index;
pub use self::status::{HistoryStatus, ReaderLag};
pub use self::summary::Wants;
use self::writer::{Progress, Schedule};
use crate::env::{self, Instant, shared_file};

const BYTES: u64 = 4 << 30;
/// The default age of a history.
pub const AGE: Duration = Duration::from_secs(24 * 60 * 60);

/// The limits of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The size that the user has chosen, if any.
    pub chosen_bytes: Option<u64>,
    pub age: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { chosen_bytes: None, age: AGE }
    }
}

impl Limits {
    pub fn bytes(self) -> u64 {
        self.chosen_bytes.unwrap_or(BYTES)
    }

    /// The history takes at most this part of the space that it has and that is free.
    pub const fn disk_part(self) -> u64 {
        if self.chosen_bytes.is_some() { 2 } else { 10 }
    }
}

/// How safe messages must be before a caller goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Durability {
    /// They have left the send queue.
    Sent,
    /// A crash of the process cannot lose them, and they are synced within a second.
    Written,
    /// A power failure cannot lose them.
    Synced,
}

/// The counts of a member's reading and serving of histories.
#[derive(Debug, Default)]
pub struct Counters {
    pub packets_served: AtomicU64,
    pub catch_ups: AtomicU64,
    pub catch_ups_abandoned: AtomicU64,
}

#[derive(Debug)]
struct State {
    log: Log,
    schedule: Schedule,
    direct: DirectStreams,
}

#[derive(Debug)]
pub struct History {
    state: Mutex<State>,
    limits: Limits,
    /// `None` if the history ends with this process.
    folder: Option<Folder>,
    /// The index at the start, and the time of that.
    first_index: Index,
    started: Instant,
    /// Whether any topic waits, which publishers can ask without the lock.
    is_full: AtomicBool,
    /// Wake the tasks that write, that sync, and that let waiting publishers go on.
    has_writes: Notify,
    has_syncs: Notify,
    has_room: Notify,
    progress: watch::Sender<Progress>,
    pub counters: Counters,
}

fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

impl History {
    /// Creates a history that ends with this process.
    pub fn temporary(limits: Limits) -> Self {
        Self::new(limits, None, Found::default())
    }

    /// Opens a member's history in a folder, which its first message creates. If a part cannot be
    /// read, this also returns the reason, and readers of the past get a gap. It blocks.
    pub fn open(limits: Limits, path: PathBuf, member: MemberId) -> (Self, Option<io::Error>) {
        let folder = Folder::new(path, member);
        let mut found = folder.recover();
        let error = found.error.take();
        if error.is_some() || found.has_unwritten {
            found.evicted.forget(nanos(env::unix_time()));
        }
        // Without segments there may be no folder, and the first write looks at the disk.
        let free = (!found.segments.is_empty()).then(|| shared_file::free_bytes(folder.path()));
        let history = Self::new(limits, Some(folder), found);
        if let Some(Ok(free)) = free {
            history.lock().log.set_free_bytes(free);
        }
        (history, error)
    }

    fn new(limits: Limits, folder: Option<Folder>, found: Found) -> Self {
        let schedule = Schedule::new(found.has_unwritten);
        let log = Log::new(limits, folder.clone(), found);
        let first_index = nanos(env::unix_time()).max(log.last() + 1);
        let history = Self {
            state: Mutex::new(State { log, schedule, direct: DirectStreams::default() }),
            limits,
            folder,
            first_index,
            started: Instant::now(),
            is_full: AtomicBool::new(false),
            has_writes: Notify::new(),
            has_syncs: Notify::new(),
            has_room: Notify::new(),
            progress: watch::Sender::default(),
            counters: Counters::default(),
        };
        history.change(|state, now| state.log.expire(now));
        history
    }

    pub const fn limits(&self) -> Limits {
        self.limits
    }

    pub const fn is_durable(&self) -> bool {
        self.folder.is_some()
    }

    /// Whether it has any record, or remembers one.
    pub fn has_records(&self) -> bool {
        let log = &self.lock().log;
        !log.segments.is_empty() || log.evicted.last().is_some()
    }

    /// The index that a record would get now.
    pub fn now(&self) -> Index {
        self.first_index + nanos(self.started.elapsed())
    }

    /// Earlier processes have made the records before this index.
    pub const fn process_start(&self) -> Index {
        self.first_index
    }

    /// The index of `age` ago.
    pub fn ago(&self, age: Duration) -> Index {
        self.now().saturating_sub(nanos(age))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the log, applies its limits, and wakes the tasks that have work.
    fn change<T>(&self, change: impl FnOnce(&mut State, Index) -> T) -> T {
        let (mut state, now) = (self.lock(), self.now());
        let result = change(&mut state, now);
        state.log.make_room(now);
        let is_full = state.log.blocker().is_some();
        if self.is_full.swap(is_full, Ordering::Relaxed) != is_full {
            self.has_room.notify_one();
        }
        let State { log, schedule, .. } = &mut *state;
        if schedule.on_change(log, self.is_durable(), now) {
            self.has_writes.notify_one();
        }
        result
    }

    pub(crate) fn append(&self, bursts: impl Iterator<Item = SentRuns>) {
        self.change(|State { log, schedule, .. }, now| {
            for burst in bursts {
                schedule.on_append(log.append(burst, now));
            }
        });
    }

    pub(crate) fn withdraw(&self, incarnation: Incarnation) {
        self.change(|state, _| state.log.withdraw(incarnation, self.first_index));
    }

    /// Sets whether a topic's subscribers get gaps where its publishers would have to wait.
    pub fn set_lossy(&self, topic: TopicId, is_lossy: bool) {
        self.lock().log.set_lossy(topic, is_lossy);
        self.has_room.notify_one();
    }

    /// Whether a message may be published on a topic now.
    pub fn admits(&self, topic: TopicId) -> bool {
        !self.is_full.load(Ordering::Relaxed) || self.lock().log.admits(topic)
    }

    /// No record precedes this index.
    pub fn oldest(&self) -> Index {
        self.lock().log.segments.keys().next().copied().unwrap_or_else(|| self.now())
    }

    /// The name of a topic on which this member has published.
    pub fn name_of(&self, topic: TopicId) -> Option<Arc<str>> {
        let log = &self.lock().log;
        let mut streams = log.segments.values().rev().flat_map(|it| it.summary().streams());
        streams.find(|(it, _)| it.topic.plain() == topic).map(|(_, span)| Arc::clone(&span.name))
    }

    /// Whether a subscriber should read this history. `may_read` applies the access rules.
    pub(crate) fn has_for(&self, asked: &Asked, may_read: impl Fn(&str) -> bool) -> bool {
        let wants = |topic, name: &str| asked.wants(topic, name) && may_read(name);
        let (log, from) = (&self.lock().log, self.ago(asked.age));
        let is_wanted =
            |it: &record::Record<'_>| it.topic().is_none_or(|(id, name)| wants(id, name));
        log.segments.values().rev().any(|segment| segment.summary().may_have(from, wants))
            || log.evicted.records(&(from..Index::MAX)).iter().any(is_wanted)
    }

    /// Whether it may have or remember records on some topics from before an index.
    pub fn has_before(&self, until: Index, wants: &Wants) -> bool {
        let log = &self.lock().log;
        let mut summaries = log.segments.values().map(|segment| segment.summary());
        let is_wanted =
            |it: &record::Record<'_>| it.topic().is_none_or(|(id, name)| wants(id, name));
        summaries.any(|summary| summary.first() < until && summary.may_have(0, wants))
            || log.evicted.records(&(0..until)).iter().any(is_wanted)
    }

    pub fn renew_lease(&self, reader: ReaderId, lease: Lease) {
        self.change(|state, now| state.log.leases.renew(reader, lease, now));
    }

    pub fn release_lease(&self, reader: &ReaderId) {
        self.change(|state, _| state.log.leases.release(reader));
    }

    /// Whether a reader that is behind makes progress.
    pub(crate) fn is_being_read(&self) -> bool {
        self.lock().log.leases.any_progresses(self.now())
    }

    /// The bytes that the slowest reader with a lease still lacks.
    pub(crate) fn unread_bytes(&self) -> u64 {
        let log = &self.lock().log;
        let leased = log.leases.iter().filter(|(_, lease)| lease.state != ReaderState::Unleased);
        leased.map(|(_, lease)| log.bytes_from(lease.cursor, &*lease.wants)).max().unwrap_or(0)
    }

    /// Up to `limit` topics with messages from `from` on, whose publisher has not chosen gaps.
    pub(crate) fn lossless_topics(&self, from: Index, limit: usize) -> BTreeSet<TopicId> {
        let (log, mut topics) = (&self.lock().log, BTreeSet::new());
        let summaries = log.segments.values().map(|segment| segment.summary());
        for (source, span) in summaries.filter(|it| it.last() >= from).flat_map(|it| it.streams()) {
            if span.last >= from && topics.len() < limit && !log.is_lossy(source.topic) {
                topics.insert(source.topic.plain());
            }
        }
        topics
    }

    /// About how many bytes a topic has from an index on.
    pub(crate) fn bytes_of(&self, topic: TopicId, from: Index) -> u64 {
        self.lock().log.bytes_from(from, |other, _| other.plain() == topic)
    }

    /// Waits until all that was sent so far is safe. A temporary history promises nothing.
    ///
    /// # Errors
    /// A text for the operator, if the disk fails or hangs. The writes are still tried.
    pub async fn confirm(&self, durability: Durability) -> Result<(), String> {
        if !self.is_durable() || durability == Durability::Sent {
            return Ok(());
        }
        let (appends, durability) = self.change(|State { log, schedule, .. }, _| {
            // A power failure after this sync then shows no gap.
            if durability == Durability::Synced && log.settle_all() {
                schedule.on_append(false);
            }
            schedule.await_all(durability)
        });
        self.has_syncs.notify_one();
        let mut progress = self.progress.subscribe();
        let is_over = |it: &Progress| it.has_reached(appends, durability) || it.error().is_some();
        let outcome = progress.wait_for(is_over).await;
        match outcome {
            Ok(it) if !it.has_reached(appends, durability) => {
                Err(it.error().unwrap_or_default().into())
            }
            _ => Ok(()),
        }
    }

    /// Completes the files of a member that stops.
    pub(crate) async fn finish(&self) {
        if self.is_durable() && self.has_records() {
            self.change(|State { log, schedule, .. }, _| {
                log.seal_all();
                schedule.on_append(true);
            });
            // An alarm has reported the failure.
            let _ = self.confirm(Durability::Synced).await;
        }
    }
}
