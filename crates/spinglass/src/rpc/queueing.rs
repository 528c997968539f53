//! Accepts published messages for queue groups.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard};

use spinglass_core::Instant;

use super::NAME_BYTES_MAX;
use super::client::{BACKLOG_BYTES_MAX, BACKLOG_MAX, Client};
use super::completion::Tracker;
use super::directory::{GroupId, QueuePolicy};
use super::service::{Service, State};
use super::wire::Work;
use crate::Draft;

/// A published message to be sent to one worker of each queue group on its topic.
#[derive(Debug)]
pub(super) struct Published {
    pub(super) topic: Arc<str>,
    draft: Draft,
    /// An alternative encoding of the message for the transient queue groups of protocol gateways.
    /// If `None`, they receive the normal encoding.
    for_transient: Option<Draft>,
    tracker: Option<Tracker>,
}

impl Published {
    pub(super) const fn new(topic: Arc<str>, draft: Draft) -> Self {
        Self { topic, draft, for_transient: None, tracker: None }
    }

    /// Returns the message as a job of no queue group.
    pub(super) fn into_work(self) -> Work {
        Work {
            id: 0,
            topic: self.topic,
            group: GroupId::RESPONDERS,
            again: false,
            content: self.draft,
        }
    }

    /// The size that the message counts for in a backlog, which is at least one byte.
    pub(super) fn bytes(&self) -> usize {
        self.draft.bytes().max(1)
    }

    pub(super) fn enqueue(&self, client: &mut Client, group: GroupId, now: Instant) {
        let other = self.for_transient.as_ref().filter(|_| group.policy == QueuePolicy::Transient);
        let content = other.unwrap_or(&self.draft).clone();
        client.publish(&self.topic, group, (content, self.tracker.clone()), now);
    }
}

/// A reservation of backlog capacity for one message in all queue groups of a topic. It holds the
/// request service's lock.
pub(crate) struct Permit<'a> {
    service: &'a Service,
    state: MutexGuard<'a, State>,
    topic: &'a Arc<str>,
    groups: BTreeSet<GroupId>,
}

impl Service {
    /// A lock-free precheck of whether `topic` could have queue groups. In a fleet that has none,
    /// it is `false` once this node has joined.
    pub(crate) fn may_have_queue_groups(&self, topic: &str) -> bool {
        self.has_queues.load(Ordering::Acquire)
            && !topic.starts_with('&')
            && topic.len() <= NAME_BYTES_MAX
    }

    /// Whether a queue group may want the messages of a topic.
    pub(crate) fn may_queue(&self, topic: &str) -> bool {
        self.has_queues.load(Ordering::Acquire) && {
            let State { discovery, endpoint, startup, .. } = &*self.lock();
            startup.is_some()
                || discovery.has_far_queues
                || !endpoint.client.directory.queue_groups(topic).is_empty()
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
        let groups = endpoint.client.directory.queue_groups(topic).into_iter();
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
        let (client, now) = (&state.endpoint.client, self.clock.monotonic());
        let groups = client.directory.queue_groups(topic);
        let is_full = state.parked.0.len() >= BACKLOG_MAX
            || state.parked.1 >= BACKLOG_BYTES_MAX
            || groups.iter().any(|group| client.holds_up(topic, *group, now));
        if is_full && !state.is_closed {
            state.is_publisher_waiting = true;
            return None;
        }
        Some(Permit { service: self, state, topic, groups })
    }
}

impl Permit<'_> {
    pub(crate) fn send(self, draft: Draft, for_transient: Option<Draft>, tracker: Option<Tracker>) {
        let Self { service, mut state, topic, groups } = self;
        let (now, is_far) = (service.clock.monotonic(), state.discovery.has_far_queues);
        let message = Published { topic: Arc::clone(topic), draft, for_transient, tracker };
        if is_far && !(state.endpoint.client.is_complete && state.parked.0.is_empty()) {
            state.park(message);
        } else {
            let has_groups = !groups.is_empty();
            state.enqueue(message, groups, now);
            if !has_groups {
                state.endpoint.client.wants_far |= is_far;
                return;
            }
        }
        drop(state);
        service.change(|state, _| state.endpoint.client.wants_far |= is_far);
    }
}

impl State {
    /// Holds a message until the workers of other regions are known.
    pub(super) fn park(&mut self, message: Published) {
        self.parked.1 += message.bytes();
        self.parked.0.push(message);
        self.endpoint.client.wants_far |= self.discovery.has_far_queues;
    }

    /// Queues a message for one worker of each of these queue groups.
    pub(super) fn enqueue(&mut self, message: Published, groups: BTreeSet<GroupId>, now: Instant) {
        groups.iter().for_each(|group| message.enqueue(&mut self.endpoint.client, *group, now));
        if let Some(log) = &mut self.startup {
            log.record(Published { for_transient: None, ..message }, groups);
        }
    }
}
