//! The ordered groups that a node is or was in. It has at most one membership in each.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::TopicId;
use tokio::sync::{mpsc, watch};

use super::OrderedStatus;
use super::commands::Command;
use spinglass_node::env;
use spinglass_node::pubsub::topic::TopicHandle;

/// The counters of a node in an ordered group, which go on when it rejoins.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Counters {
    pub(super) join_attempts: u32,
    pub(super) next_message: u64,
}

/// The ordered groups that a node is or was a member of, by topic.
#[derive(Debug, Clone, Default)]
pub struct Registry(Arc<Mutex<BTreeMap<TopicId, Membership>>>);

#[derive(Debug, Default)]
struct Membership {
    before: Counters,
    /// The group's topic name and status channel; `None` once the node has left it.
    now: Option<(String, watch::Receiver<OrderedStatus>)>,
    /// The command channel for leaving an in-memory group. A member with a write-ahead log has
    /// none, since it stays a member across restarts.
    task: Option<mpsc::WeakSender<Command>>,
    is_witness: bool,
}

impl Registry {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<TopicId, Membership>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers the node in a group. `None` if it is registered already.
    pub(super) fn enter(
        &self,
        topic: &TopicHandle,
        status: &watch::Receiver<OrderedStatus>,
        task: Option<mpsc::WeakSender<Command>>,
        is_witness: bool,
    ) -> Option<Counters> {
        let mut groups = self.lock();
        let membership = groups.entry(topic.topic()).or_default();
        if membership.now.is_some() {
            return None;
        }
        membership.now = Some((topic.name().into(), status.clone()));
        (membership.task, membership.is_witness) = (task, is_witness);
        Some(membership.before)
    }

    pub(super) fn leave(&self, topic: TopicId, before: Counters) {
        self.lock().insert(topic, Membership { before, ..Membership::default() });
    }

    pub(crate) fn is_in(&self, topic: TopicId) -> bool {
        self.lock().get(&topic).is_some_and(|membership| membership.now.is_some())
    }

    /// Leaves the ordered group on `topic` if this node is a witness there, and waits until it has
    /// left.
    pub(crate) async fn stop_witnessing(&self, topic: TopicId) {
        self.leave_where(|id, membership| id == topic && membership.is_witness).await;
    }

    /// Leaves all in-memory ordered groups, so that the other members keep their quorum. Waits at
    /// most half of `limit`, and returns the unused time.
    pub async fn leave_all(&self, limit: Duration) -> Duration {
        let started = env::Instant::now();
        env::timeout(limit / 2, self.leave_where(|_, _| true)).await;
        limit.saturating_sub(started.elapsed())
    }

    async fn leave_where(&self, is_chosen: impl Fn(TopicId, &Membership) -> bool) {
        let chosen: Vec<_> = (self.lock().iter())
            .filter(|(topic, membership)| is_chosen(**topic, membership))
            .filter_map(|(_, membership)| membership.task.clone().zip(membership.now.clone()))
            .collect();
        // A task without handles is leaving already, and one that is gone has left.
        for task in chosen.iter().filter_map(|(task, _)| task.upgrade()) {
            let _ = task.send(Command::Leave).await;
        }
        for (_, (_, mut status)) in chosen {
            while status.changed().await.is_ok() {}
        }
    }

    /// Returns the topic name and status of each ordered group that the node is currently in,
    /// sorted by name.
    pub fn now(&self) -> Vec<(String, OrderedStatus)> {
        let groups = self.lock();
        let now = groups.values().filter_map(|membership| membership.now.as_ref());
        let mut now: Vec<_> =
            now.map(|(name, status)| (name.clone(), status.borrow().clone())).collect();
        now.sort_by(|(one, _), (other, _)| one.cmp(other));
        now
    }
}
