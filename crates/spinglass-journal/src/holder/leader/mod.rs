//! The work of a journal's leader.
//!
//! `tail` has all its state, and decides without I/O. `ingest` turns the level's messages into
//! frames, `replication` copies those to each holder and to the leader's own disk alike, and
//! `requests` answers clients, with pages from `pages`. `frames` reads the log and repairs it, and
//! `succession` replaces holders.

mod frames;
mod ingest;
mod pages;
mod replication;
mod requests;
mod retention;
mod succession;
mod tail;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use spinglass_node::env::{self, Instant, Scoped};
use tokio::sync::{Notify, Semaphore, watch};

use self::tail::Tail;
use super::alarms::Trouble;
use super::replica::Replica;
use crate::descriptor::Descriptor;
use crate::entry::{Id, Offset};
use crate::limits::millis;
use crate::link::{Link, lock};
use crate::log::Lsn;
use crate::status::{CursorStatus, HolderState, HolderStatus, JournalStatus};

const TICK: Duration = Duration::from_secs(1);
const DATE_EVERY: Duration = Duration::from_secs(60);
/// A holder that restarts is back before an alarm names it.
const ALARM_AFTER: Duration = Duration::from_secs(15);

/// Why a leader stops, for the log.
pub(super) type Resignation = &'static str;

#[derive(Debug)]
pub(super) struct Leader {
    replica: Arc<Replica>,
    epoch: u64,
    tail: Mutex<Tail>,
    /// Numbers the appends to all holders.
    appends: AtomicU64,
    /// Changes when there is more to replicate or to evict.
    appended: watch::Sender<()>,
    /// Changes when the commit or a holder's state does.
    confirmed: watch::Sender<()>,
    /// The fleet's date at one moment.
    clock: Mutex<(u64, Instant)>,
    /// For some offsets, a place before which the log has only earlier ones.
    hints: Mutex<BTreeMap<Offset, Lsn>>,
    /// Bounds the pages that are being cut.
    page_turns: Semaphore,
    /// The holders that have asked to be released.
    leavers: Mutex<BTreeSet<Id>>,
    has_leaver: Notify,
    /// Lets one task at a time repair the log.
    repairing: tokio::sync::Mutex<()>,
}

impl Leader {
    /// Computes the journal's state from this member's copy, and begins a segment.
    pub(super) async fn take_over(
        replica: Arc<Replica>,
        descriptor: Descriptor,
    ) -> Result<Arc<Self>, Resignation> {
        let log = replica.change(|log| Ok((log.segments().to_vec(), log.end()))).await;
        let (segments, end) = log.map_err(|_| "its disk has failed")?;
        let (own, date_ms) = (replica.link().own(), replica.link().date_ms().await);
        let leader = Arc::new(Self {
            replica,
            epoch: descriptor.version.epoch,
            tail: Mutex::new(Tail::new(own, descriptor, segments, end)),
            appends: AtomicU64::new(1),
            appended: watch::Sender::new(()),
            confirmed: watch::Sender::new(()),
            clock: Mutex::new((date_ms, Instant::now())),
            hints: Mutex::default(),
            page_turns: Semaphore::new(pages::PAGES_AT_ONCE),
            leavers: Mutex::default(),
            has_leaver: Notify::new(),
            repairing: tokio::sync::Mutex::new(()),
        });
        leader.settle_holes().await?;
        let state = leader.load_state().await.ok_or("its copy cannot be read")?;
        leader.tail().begin(state, leader.now_ms());
        Ok(leader)
    }

    pub(super) async fn run(self: &Arc<Self>) -> Resignation {
        let _alarms = ClearAlarms(&self.replica);
        let leader = Arc::clone(self);
        let ingest = Scoped::spawn(async move { leader.ingest().await });
        tokio::select! {
            biased;
            () = self.replicate_to(self.link().own()) => "its disk has failed",
            () = ingest.join() => "it may not subscribe to the level",
            reason = self.manage_holders() => reason,
            reason = self.keep_house() => reason,
        }
    }

    async fn keep_house(&self) -> Resignation {
        loop {
            env::sleep(TICK).await;
            if lock(&self.clock).1.elapsed() > DATE_EVERY {
                let date_ms = self.link().date_ms().await;
                *lock(&self.clock) = (date_ms, Instant::now());
            }
            let (now_ms, level) = (self.now_ms(), self.replica.level());
            let mut tail = self.tail();
            if tail.tick(now_ms) {
                self.appended.send_replace(());
                self.confirmed.send_replace(());
            }
            if tail.should_hand_over() {
                return "its disk is nearly full";
            }
            let reader = tail.blocking_reader().map(|name| {
                format!(
                    "the journal {level:?} is full, and its publishers wait for the reader {name:?}"
                )
            });
            self.replica.set_trouble(Trouble::Reader, reader);
            let holder = tail.failing_for(ALARM_AFTER).map(|holder| {
                let name = self.link().name_of(holder);
                let result = match tail.has_quorum() {
                    true => "has a copy less",
                    false => "has no quorum",
                };
                format!("{name} does not answer or cannot write, so the journal {level:?} {result}")
            });
            self.replica.set_trouble(Trouble::Holder, holder);
        }
    }

    fn link(&self) -> &Arc<Link> {
        self.replica.link()
    }

    fn tail(&self) -> MutexGuard<'_, Tail> {
        lock(&self.tail)
    }

    fn now_ms(&self) -> u64 {
        let (date_ms, at) = *lock(&self.clock);
        date_ms + millis(at.elapsed())
    }

    /// Changes the log, and wakes its replication.
    fn append<T>(&self, change: impl FnOnce(&mut Tail, u64) -> T) -> T {
        let result = change(&mut self.tail(), self.now_ms());
        self.appended.send_replace(());
        result
    }

    /// Waits until `check` has a result.
    async fn until<T>(&self, mut check: impl FnMut(&mut Tail) -> Option<T>) -> T {
        let mut confirmed = self.confirmed.subscribe();
        loop {
            if let Some(result) = check(&mut self.tail()) {
                return result;
            }
            // This leader has the sender.
            let _ = confirmed.changed().await;
        }
    }

    pub(super) fn status(&self) -> JournalStatus {
        let (tail, now_ms) = (self.tail(), self.now_ms());
        let holder = |id: Id, state: HolderState, lag_bytes: u64| HolderStatus {
            id,
            name: self.link().name_of(id),
            state,
            lag_bytes,
        };
        let mut status = JournalStatus {
            level: self.replica.level().into(),
            is_available: tail.is_serving(),
            holders: tail.holders().map(|(id, state, lag)| holder(id, state, lag)).collect(),
            first_offset: tail.oldest().first_offset,
            next_offset: tail.committed_offset(),
            bytes: tail.bytes(),
            age: Duration::from_millis(now_ms.saturating_sub(tail.oldest().unix_ms)),
            limits: tail.state().limits(),
            cursors: Vec::new(),
        };
        for (name, cursor) in tail.state().cursors() {
            status.cursors.push(CursorStatus {
                name: name.clone(),
                filter: cursor.filter.clone(),
                next_offset: cursor.next,
                lag: tail.offsets_since(cursor.next),
                is_reading: tail.is_reading(name),
            });
        }
        status
    }
}

/// Ends the alarms that only a leader raises.
struct ClearAlarms<'a>(&'a Replica);

impl Drop for ClearAlarms<'_> {
    fn drop(&mut self) {
        self.0.set_trouble(Trouble::Reader, None);
        self.0.set_trouble(Trouble::Holder, None);
    }
}
