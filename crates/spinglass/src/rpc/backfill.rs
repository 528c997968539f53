//! Gives a queue group the messages that this member has published before it learned of the group.
//!
//! They come from the history. Members that know the group say how long ago it began, so no clocks
//! are compared. Messages of earlier processes are marked, since those may have offered them.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use spinglass_node::delivery::counter_header::{
    self, AFTER_DIRECT_HEADER, JOB_HEADER, JOURNAL_HEADER, PRESUMED_HEADER,
};
use spinglass_node::delivery::past::stream_key;
use spinglass_node::env;
use spinglass_node::history::own::{self, OwnMessage, Reader};
use spinglass_node::history_log::Wants;
use spinglass_node::history_log::record::Index;

use super::directory::Entry;
use super::endpoint::Remote;
use super::jobs::{Backfill, Coverage, End, StoredJob, has_room_for_id, unix_ms};
use super::overview::ask_age;
use super::service::{POLL_INTERVAL, Shared, State};
use crate::{Draft, Message};

/// Time for a publisher that has just found no groups to queue its message, which needs no lock.
const GRACE: Duration = Duration::from_millis(500);
/// The pause after a failure, which doubles while nobody answers.
const PAUSE: Range<Duration> = Duration::from_secs(1)..Duration::from_secs(60);
/// The members that are asked for a group's age in one attempt. The oldest answer counts.
const ASKED_MAX: usize = 4;

/// Starts a task for each group that may lack messages.
pub(super) fn begin(shared: &Arc<Shared>, state: &mut State) {
    for (entry, group) in state.jobs.groups.iter() {
        if matches!(group.coverage(), Coverage::Partial(_)) && state.backfills.insert(entry) {
            let shared = Arc::clone(shared);
            env::spawn(async move {
                Task { shared: &shared, entry }.run().await;
                shared.rpc.lock().backfills.remove(&entry);
            });
        }
    }
}

/// Each step returns `None` if the group has ended or the node stops.
struct Task<'a> {
    shared: &'a Arc<Shared>,
    entry: Entry,
}

impl Task<'_> {
    async fn run(&self) -> Option<()> {
        let (history, entry) = (&self.shared.history, self.entry);
        let wants: Arc<Wants> =
            Arc::new(move |_, topic| !topic.starts_with('&') && entry.matches(topic));
        let until = self.find_end(&wants).await?;
        // A member with a worker is asked for the group's age in turn.
        let is_own = self.with(|state, _| state.jobs.groups.get(entry).map(|it| it.is_own()))??;
        if is_own || history.has_before(until, &*wants) {
            if let Some(from) = self.find_start().await? {
                self.await_turn().await?;
                self.copy(from..until, &*wants).await?;
            }
            while self.shared.rpc.confirm().await.is_err() {
                self.pause(PAUSE.start).await?;
            }
        }
        self.with(|state, _| state.jobs.groups.set_coverage(entry, Coverage::Whole))
    }

    fn with<T>(&self, act: impl FnOnce(&mut State, Backfill) -> T) -> Option<T> {
        let mut state = self.shared.rpc.lock();
        let Coverage::Partial(backfill) = state.jobs.groups.get(self.entry)?.coverage() else {
            return None;
        };
        (state.jobs.is_running() && !state.is_closed).then(|| act(&mut state, backfill))
    }

    async fn pause(&self, time: Duration) -> Option<()> {
        env::sleep(time).await;
        self.with(|_, _| ())
    }

    fn index_of(&self, time_ms: u64) -> Index {
        self.shared.history.ago(Duration::from_millis(unix_ms().saturating_sub(time_ms)))
    }

    /// The index from which the group has got all messages.
    async fn find_end(&self, wants: &Arc<Wants>) -> Option<Index> {
        let until = match self.with(|_, backfill| backfill.end)? {
            End::At(index) => index,
            End::ProcessStart => self.shared.history.process_start(),
            End::Open => {
                self.pause(GRACE).await?;
                own::flush(self.shared, Arc::clone(wants)).await?;
                self.shared.history.now() + 1
            }
        };
        self.with(|state, backfill| {
            let backfill = Backfill { end: End::At(until), ..backfill };
            state.jobs.groups.set_coverage(self.entry, Coverage::Partial(backfill));
            until
        })
    }

    /// The index from which the group is owed messages, unless this member knew it from its start.
    async fn find_start(&self) -> Option<Option<Index>> {
        let (entry, mut pause) = (self.entry, PAUSE.start);
        let mut reported_ms = None;
        while reported_ms.is_none() {
            let (members, is_own) = self.with(|state, _| self.witnesses(state))??;
            if members.is_empty() && is_own {
                return Some(None);
            }
            for member in members {
                let Some(age) = ask_age(self.shared, member, entry).await else { continue };
                let began_ms = unix_ms().saturating_sub(age.as_millis() as u64);
                reported_ms = Some(began_ms.min(reported_ms.unwrap_or(u64::MAX)));
            }
            if reported_ms.is_none() {
                self.pause(pause).await?;
                pause = PAUSE.end.min(pause * 2);
            }
        }
        self.with(|state, backfill| {
            state.jobs.groups.report_beginning(entry, reported_ms?);
            let group = state.jobs.groups.get(entry)?;
            let from_ms = group.began_ms().max(backfill.floor_ms);
            (from_ms < group.known_ms()).then(|| self.index_of(from_ms))
        })
    }

    /// Other members that know the group, and whether this one has served it.
    fn witnesses(&self, state: &State) -> Option<(Vec<Remote>, bool)> {
        let group = state.jobs.groups.get(self.entry)?;
        let members = state.endpoint.client.directory.members_of(self.entry).chain(group.witness);
        let others = members.filter(|(id, _)| *id != self.shared.id());
        Some((others.take(ASKED_MAX).collect(), group.is_own()))
    }

    /// A group gets a message once, however many of its patterns match. So these go in turn.
    async fn await_turn(&self) -> Option<()> {
        let is_first = |state: &mut State, _| {
            let patterns = state.jobs.groups.iter().filter(|(it, _)| it.group == self.entry.group);
            let partial = patterns.filter(|(_, it)| matches!(it.coverage(), Coverage::Partial(_)));
            let first = partial.min_by_key(|(entry, group)| (group.known_ms(), *entry));
            first.is_some_and(|(entry, _)| entry == self.entry)
        };
        while !self.with(is_first)? {
            self.pause(PAUSE.start).await?;
        }
        Some(())
    }

    /// The group's other patterns, each with the index from which it has got all messages.
    fn other_patterns(&self, state: &State) -> Vec<(Entry, Index)> {
        let patterns = state.jobs.groups.iter().filter(|(it, _)| it.group == self.entry.group);
        let whole = patterns.filter(|(_, group)| group.coverage() == Coverage::Whole);
        whole.map(|(entry, group)| (entry, self.index_of(group.began_ms()))).collect()
    }

    async fn copy(&self, range: Range<Index>, wants: &Wants) -> Option<()> {
        let others = self.with(|state, _| self.other_patterns(state))?;
        let mut reader = Reader::new(self.shared, range, wants);
        loop {
            let page = match reader.next().await {
                Ok(Some(page)) => page,
                Ok(None) => return Some(()),
                Err(error) => {
                    tracing::warn!(%error, "jobs can't be read from the history");
                    self.pause(PAUSE.end).await?;
                    continue;
                }
            };
            while self.with(|state, _| state.jobs.is_full(self.entry))? {
                env::sleep(POLL_INTERVAL * 10).await;
            }
            self.with(|state, backfill| {
                state.endpoint.client.stats.queued_lost += page.lost;
                let mut copied_until = backfill.copied_until;
                for own in page.messages {
                    let has_it = |(other, from): &(Entry, Index)| {
                        own.index >= *from && other.matches(&own.topic)
                    };
                    copied_until = copied_until.max(own.index + 1);
                    if own.index >= backfill.copied_until && !others.iter().any(has_it) {
                        self.queue(state, own, backfill.first_id);
                    }
                }
                let backfill = Backfill { copied_until, ..backfill };
                state.jobs.groups.set_coverage(self.entry, Coverage::Partial(backfill));
            })?;
            self.shared.rpc.change(|_, _| ());
        }
    }

    /// Queues a message, unless its id shows that the group has got it.
    fn queue(&self, state: &mut State, own: OwnMessage, first_id: u64) {
        let OwnMessage { index, topic, mut message } = own;
        let id = counter_header::take_count(&mut message, JOB_HEADER);
        counter_header::take(&mut message.headers, AFTER_DIRECT_HEADER);
        counter_header::take(&mut message.headers, PRESUMED_HEADER);
        let is_earlier_process = index < self.shared.history.process_start();
        if !is_earlier_process && id.is_some_and(|id| id >= first_id) {
            return;
        }
        let again = is_earlier_process || !has_room_for_id(&message.headers);
        counter_header::take(&mut message.headers, JOURNAL_HEADER);
        let (id, queued_ms) = (id.unwrap_or_else(|| id_of(&message)), unix_ms());
        let content = Draft { headers: message.headers, payload: message.payload };
        let job = StoredJob { id, queued_ms, topic, again, content, ..StoredJob::default() };
        state.jobs.add(&mut state.endpoint.client, self.entry, &job);
    }
}

/// An id that is the same if a crash makes a message a job again. It fits the numbers of JSON.
fn id_of(message: &Message) -> u64 {
    let number = message.stamp.and_then(|stamp| stamp.number()).unwrap_or(message.first.0);
    (stream_key(&message.stream) >> 12).wrapping_add(number)
}
