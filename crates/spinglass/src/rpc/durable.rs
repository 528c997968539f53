//! Durable queue groups: a journal's leader reads their jobs, and sends them to workers.
//!
//! A group is two named readers of the journal. All jobs before `&queue/NAME` are done or on a
//! failed list. None from `&offered/NAME` on has been offered to a worker, so a new leader offers
//! those in between with the mark `again`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use spinglass_journal::{
    CursorStatus, Journal, JournalError, JournalEvent, JournalMessage, JournalReader, JournalStart,
    Journals, QUEUE_READER,
};
use spinglass_node::env::{self, Scoped};
use tokio::sync::{mpsc, watch};

use super::directory::Entry;
use super::jobs::{Ending, JournalBacklog, StoredJob, unix_ms};
use super::service::Shared;
use crate::{Alarm, Draft};

const OFFERED_READER: &str = "&offered/";
/// The interval at which a member looks for groups in the journals that it leads.
const SEARCH_EVERY: Duration = Duration::from_secs(1);
/// The interval at which a dispatcher looks for room at workers, unless a job ends sooner.
const RECHECK: Duration = Duration::from_millis(100);
/// The interval at which it asks other regions for news of its group, such as its removal.
const REFRESH_EVERY: Duration = Duration::from_secs(30);
/// The jobs that one commit marks as offered.
const OFFER_BATCH: usize = 2048;
const OPEN_MAX: usize = 16_384;
const OPEN_BYTES_MAX: usize = 64 << 20;
/// A new leader repeats all jobs after the oldest unfinished one, so that may lag by this many.
const SPAN_MAX: usize = 100_000;

/// Adds a group to its journal, unless it has it.
pub(super) async fn create(
    journals: &Journals,
    topics: &str,
    name: &str,
) -> Result<(), JournalError> {
    let journal = journals.open(topics).await?.with_reserved_names();
    let queue = format!("{QUEUE_READER}{name}");
    match journal.status().await.cursors.into_iter().find(|cursor| cursor.name == queue) {
        Some(CursorStatus { filter, .. }) if filter != topics => {
            return Err(JournalError::Conflict(format!(
                "the durable queue group {name:?} serves {filter:?}: give that, or choose another \
                 name, or finish its jobs and run `spinglass queues remove`"
            )));
        }
        Some(_) => (),
        // Its dispatcher starts once the second exists.
        None => {
            for reader in [format!("{OFFERED_READER}{name}"), queue] {
                journal.read_durable(&reader, topics, JournalStart::New).await?;
            }
        }
    }
    Ok(())
}

/// Runs a dispatcher for each group of the journals that this member leads, until it stops.
pub(crate) fn start_dispatchers(shared: &Arc<Shared>, journals: Journals) {
    let shared = Arc::clone(shared);
    env::spawn(async move {
        let mut running = BTreeMap::<Entry, (watch::Sender<u64>, Scoped)>::new();
        while !shared.rpc.lock().is_closed {
            let mut cursors = BTreeMap::new();
            for cursor in journals.led().into_iter().flat_map(|journal| journal.cursors) {
                if let Some(name) = cursor.name.strip_prefix(QUEUE_READER) {
                    cursors.insert(Entry::durable(&cursor.filter, name), cursor);
                }
            }
            running.retain(|entry, (end, _)| cursors.contains_key(entry) && !end.is_closed());
            for (entry, cursor) in cursors {
                let end = cursor.next_offset + cursor.lag;
                let (ends, _) = running.entry(entry).or_insert_with(|| {
                    let (ends, end) = watch::channel(end);
                    let lease = Lease { shared: Arc::clone(&shared), entry };
                    (ends, Scoped::spawn(dispatch(lease, journals.clone(), cursor, end)))
                });
                ends.send_replace(end);
            }
            env::sleep(SEARCH_EVERY).await;
        }
    });
}

/// Withdraws a group's jobs from the workers when its dispatcher ends.
struct Lease {
    shared: Arc<Shared>,
    entry: Entry,
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.shared.rpc.change(|state, now| {
            state.jobs.give_back(&mut state.endpoint.client, self.entry, now);
        });
    }
}

async fn dispatch(
    lease: Lease,
    journals: Journals,
    cursor: CursorStatus,
    end: watch::Receiver<u64>,
) {
    let (name, topics) = (&cursor.name[QUEUE_READER.len()..], &cursor.filter);
    let run = async {
        let Some(journal) = journals.find(topics).await? else { return Ok(()) };
        let journal = journal.with_reserved_names();
        let offered_name = format!("{OFFERED_READER}{name}");
        let offered = journal.read_durable(&offered_name, topics, JournalStart::New).await?;
        let (token, marked_until) = (offered.token(), offered.first_offset());
        drop(offered);
        let reader = journal.read_durable(&cursor.name, topics, JournalStart::New).await?;
        lease.shared.rpc.change(|state, _| {
            state.jobs.groups.adopt(lease.entry, unix_ms() / 1000);
            state.jobs.groups.name(lease.entry, name, topics);
        });
        let mut dispatcher = Dispatcher {
            lease: &lease,
            journal: &journal,
            offered_name: &offered_name,
            token,
            marked_until,
            offered_until: marked_until,
            read_until: reader.first_offset(),
            reader,
            unoffered: VecDeque::new(),
            open: BTreeMap::new(),
            open_bytes: 0,
            finished: BTreeSet::new(),
        };
        dispatcher.run(end).await?;
        journal.forget(&cursor.name).await?;
        journal.forget(&offered_name).await.map(drop)
    };
    if let Err::<(), JournalError>(error) = run.await {
        tracing::debug!(name, %error, "the dispatcher of a durable queue group has ended");
    }
}

struct Dispatcher<'a> {
    lease: &'a Lease,
    journal: &'a Journal,
    reader: JournalReader,
    offered_name: &'a str,
    token: u64,
    /// An earlier leader may have offered the jobs before this offset.
    marked_until: u64,
    offered_until: u64,
    read_until: u64,
    unoffered: VecDeque<JournalMessage>,
    /// The size of each job that is offered and has not ended, by its offset.
    open: BTreeMap<u64, usize>,
    open_bytes: usize,
    /// The jobs that have ended while an earlier one is open.
    finished: BTreeSet<u64>,
}

impl Dispatcher<'_> {
    /// Returns once the group is removed.
    async fn run(&mut self, end: watch::Receiver<u64>) -> Result<(), JournalError> {
        let ((ended, mut ends), mut events, mut offsets) =
            (mpsc::unbounded_channel(), Vec::new(), Vec::new());
        let mut refreshed = env::Instant::now();
        loop {
            if refreshed.elapsed() >= REFRESH_EVERY {
                refreshed = env::Instant::now();
                self.lease.shared.rpc.change(|state, _| state.endpoint.client.wants_far = true);
            }
            self.offer(&ended).await?;
            let journal_end = *end.borrow();
            if self.report(journal_end) == Some(Ending::Removed) && self.is_idle() {
                return Ok(());
            }
            tokio::select! {
                biased;
                _ = ends.recv_many(&mut offsets, OPEN_MAX) => {
                    for offset in offsets.drain(..) {
                        self.on_ended(offset);
                    }
                }
                result = self.reader.next_batch(&mut events), if self.unoffered.is_empty() => {
                    result?;
                    for event in events.drain(..) {
                        self.on_event(event);
                    }
                }
                () = env::sleep(RECHECK) => (),
            }
            let first =
                self.open.keys().next().or_else(|| self.unoffered.front().map(|it| &it.offset));
            let first = first.copied().unwrap_or(self.read_until);
            self.finished = self.finished.split_off(&first);
            self.reader.ack(first - 1);
        }
    }

    fn is_idle(&self) -> bool {
        self.open.is_empty() && self.unoffered.is_empty()
    }

    fn on_event(&mut self, event: JournalEvent) {
        self.read_until = event.offset() + 1;
        if let JournalEvent::Message(message) = event {
            return self.unoffered.push_back(message);
        }
        let says =
            format!("the journal {:?} lacks messages that may be jobs", self.journal.level());
        let advice = "check the publishers' disks and histories, and send those jobs again";
        self.lease.shared.alarms.raise(Alarm::new("queue_messages_lost", says, advice).loss());
    }

    fn on_ended(&mut self, offset: u64) {
        self.open_bytes -= self.open.remove(&offset).unwrap_or(0);
        self.finished.insert(offset);
    }

    /// Offers jobs while workers have room.
    async fn offer(&mut self, ended: &mpsc::UnboundedSender<u64>) -> Result<(), JournalError> {
        let Lease { shared, entry } = self.lease;
        while let Some(next) = self.unoffered.front()
            && self.open.len() < OPEN_MAX
            && self.open_bytes < OPEN_BYTES_MAX
            && self.finished.len() < SPAN_MAX
            && shared.rpc.lock().may_borrow(*entry, &next.topic)
        {
            if next.offset >= self.offered_until {
                let last = self.unoffered[self.unoffered.len().min(OFFER_BATCH) - 1].offset;
                self.journal.ack_as(self.offered_name, self.token, last).await?;
                self.offered_until = last + 1;
            }
            let Some(message) = self.unoffered.pop_front() else { break };
            let JournalMessage { offset, topic, published_ms, headers, payload, .. } = message;
            self.open.insert(offset, payload.len());
            self.open_bytes += payload.len();
            let job = StoredJob {
                sequence: offset,
                id: offset,
                queued_ms: published_ms,
                topic,
                again: offset < self.marked_until,
                content: Draft { headers, payload },
                ..StoredJob::default()
            };
            shared.rpc.change(|state, now| {
                state.jobs.borrow(&mut state.endpoint.client, *entry, job, ended, now);
            });
        }
        Ok(())
    }

    /// Notes the backlog for lists, and returns whether the group has ended.
    fn report(&self, journal_end: u64) -> Option<Ending> {
        // The unread offsets include other topics of the level. Those alone are no backlog.
        let unread =
            if self.unoffered.is_empty() { 0 } else { journal_end.saturating_sub(self.read_until) };
        let backlog = JournalBacklog {
            jobs: self.unoffered.len() as u64 + unread,
            oldest_ms: self.unoffered.front().map(|message| message.published_ms),
        };
        let jobs = &mut self.lease.shared.rpc.lock().jobs;
        jobs.journal_backlogs.insert(self.lease.entry, backlog);
        jobs.groups.ending(self.lease.entry, unix_ms() / 1000)
    }
}

impl super::service::State {
    fn may_borrow(&mut self, entry: Entry, topic: &str) -> bool {
        self.jobs.may_borrow(&mut self.endpoint.client, entry, topic)
    }
}
