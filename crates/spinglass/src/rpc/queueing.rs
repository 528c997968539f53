//! Accepts published messages for queue groups.

use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard};

use spinglass_node::delivery::counter_header::{JOB_HEADER, with_count};

use super::completion::Tracker;
use super::directory::{Entry, GroupId, QueuePolicy};
use super::jobs::{Routing, StoredJob, has_room_for_id, unix_ms};
use super::service::{Service, State};
use crate::Draft;

/// A reservation of backlog capacity for one message in all queue groups of a topic. It holds the
/// request service's lock.
pub(crate) struct Permit<'a> {
    service: &'a Service,
    state: MutexGuard<'a, State>,
    topic: &'a Arc<str>,
    entries: Vec<Entry>,
    id: u64,
    /// Whether other regions must be asked for their groups first.
    awaits_far: bool,
}

impl Service {
    /// A lock-free precheck of whether `topic` could have queue groups. In a fleet that has none,
    /// it is `false` once this node has joined.
    pub(crate) fn may_have_queue_groups(&self, topic: &str) -> bool {
        self.has_queues.load(Ordering::Acquire) && !topic.starts_with('&')
    }

    /// Whether a queue group may want the messages of a topic.
    pub(crate) fn may_queue(&self, topic: &str) -> bool {
        self.has_queues.load(Ordering::Acquire) && {
            let State { discovery, endpoint, is_starting, .. } = &*self.lock();
            *is_starting
                || discovery.has_far_queues
                || !endpoint.client.directory.queue_entries(topic).is_empty()
        }
    }

    /// Returns the ids of the transient queue groups that a message on `topic` would reach now.
    /// Returns `None` if other regions must first be queried for workers, except when a region
    /// failed to answer the previous query.
    pub(crate) fn transient_groups(&self, topic: &str) -> Option<Vec<u32>> {
        if !self.has_queues.load(Ordering::Acquire) {
            return Some(Vec::new());
        }
        let State { discovery, endpoint, .. } = &*self.lock();
        let is_known = !discovery.has_far_queues || endpoint.client.is_complete;
        let groups = endpoint.client.directory.queue_entries(topic).into_iter().map(|it| it.group);
        let transient = groups.filter(|group| group.policy == QueuePolicy::Transient);
        (is_known || discovery.is_partial).then(|| transient.map(GroupId::encode).collect())
    }

    pub(crate) fn await_workers(&self) {
        self.lock().endpoint.client.await_workers(self.clock.monotonic());
    }

    pub(crate) fn transient_group_id(name: &str) -> u32 {
        GroupId::new(name, QueuePolicy::Transient).encode()
    }

    /// Reserves capacity for one message in the topic's queue groups. If one is full, returns
    /// `None`, and publishers are woken after the next event-loop iteration.
    pub(crate) fn reserve<'a>(&'a self, topic: &'a Arc<str>) -> Option<Permit<'a>> {
        let mut state = self.lock();
        let entries = state.endpoint.client.directory.queue_entries(topic);
        let is_full = entries.iter().chain([&Entry::UNROUTED]).any(|it| state.jobs.is_full(*it));
        if is_full && !state.is_closed {
            state.is_publisher_waiting = true;
            return None;
        }
        let State { discovery, endpoint, jobs, .. } = &mut *state;
        let awaits_far =
            discovery.has_far_queues && (!endpoint.client.is_complete || jobs.has_unrouted());
        let id = jobs.new_id();
        Some(Permit { service: self, state, topic, entries, id, awaits_far })
    }
}

impl Permit<'_> {
    /// Returns the message as it goes into the history: with its id, if a backfill may read it.
    pub(crate) fn for_history(&self, draft: Draft) -> Draft {
        let State { jobs, is_starting, .. } = &*self.state;
        let needs_id = self.awaits_far || self.entries.iter().any(|entry| jobs.needs_ids(*entry));
        if needs_id && !is_starting && has_room_for_id(&draft.headers) {
            return with_count(draft, JOB_HEADER, self.id);
        }
        draft
    }

    pub(crate) fn send(
        self,
        draft: Draft,
        for_transient: Option<Draft>,
        tracker: Option<&Tracker>,
    ) {
        let Self { service, mut state, topic, entries, id, awaits_far } = self;
        let State { discovery, endpoint, jobs, is_starting, .. } = &mut *state;
        let client = &mut endpoint.client;
        client.wants_far |= discovery.has_far_queues;
        if *is_starting {
            jobs.note_early(id);
        } else if !awaits_far && !jobs.has_unrouted() {
            jobs.note_routed(id);
        }
        if entries.is_empty() && !awaits_far && !*is_starting {
            return;
        }
        let job = StoredJob {
            id,
            queued_ms: unix_ms(),
            topic: Arc::clone(topic),
            tracker: tracker.map_or(0, |tracker| tracker.id),
            content: draft,
            ..StoredJob::default()
        };
        let transient = for_transient.map(|content| StoredJob { content, ..job.clone() });
        let routed = |job, routing| StoredJob { routing: Some(routing), ..job };
        match (awaits_far, transient) {
            (true, None) => jobs.push(Entry::UNROUTED, routed(job, Routing::All)),
            (true, Some(transient)) => {
                jobs.push(Entry::UNROUTED, routed(job, Routing::PersistentExcept(Vec::new())));
                jobs.push(Entry::UNROUTED, routed(transient, Routing::Transient));
            }
            (false, transient) => {
                for entry in &entries {
                    let other = transient.as_ref().filter(|_| !entry.group.needs_claims());
                    jobs.add(client, *entry, other.unwrap_or(&job));
                }
                // Holding it back from the known groups would stall a node whose seeds are down.
                // An MQTT broker fetches by itself what its shared subscriptions have missed.
                if *is_starting {
                    let persistent = entries.iter().filter(|entry| entry.group.needs_claims());
                    let served = persistent.map(|entry| entry.group.encode()).collect();
                    jobs.push(Entry::UNROUTED, routed(job, Routing::PersistentExcept(served)));
                }
            }
        }
        drop(state);
        service.change(|_, _| ());
    }
}
