//! The ordered groups that a node is or was in. It has at most one membership in each.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use spinglass_core::TopicId;
use tokio::sync::{mpsc, watch};

use super::OrderedStatus;
use super::task::Command;
use crate::pubsub::group::Group;

/// How often a node was in a group, and the number of its next message there.
type Progress = (u32, u64);

/// A node's memberships, by topic.
#[derive(Debug, Clone, Default)]
pub(crate) struct Registry(Arc<Mutex<BTreeMap<TopicId, Membership>>>);

#[derive(Debug, Default)]
struct Membership {
    before: Progress,
    /// The topic's text and the group's state, while the node is in it.
    now: Option<(String, watch::Receiver<OrderedStatus>)>,
    /// The channel to the task, if the node is a witness.
    witness: Option<mpsc::WeakSender<Command>>,
}

impl Registry {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<TopicId, Membership>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers the node in a group. `None` if it is registered already.
    pub(super) fn enter(
        &self,
        topic: &Group,
        status: &watch::Receiver<OrderedStatus>,
        witness: Option<mpsc::WeakSender<Command>>,
    ) -> Option<Progress> {
        let mut groups = self.lock();
        let membership = groups.entry(topic.topic()).or_default();
        if membership.now.is_some() {
            return None;
        }
        (membership.now, membership.witness) =
            (Some((topic.name().into(), status.clone())), witness);
        Some(membership.before)
    }

    pub(super) fn leave(&self, topic: TopicId, before: Progress) {
        self.lock().insert(topic, Membership { before, ..Membership::default() });
    }

    pub(crate) fn is_in(&self, topic: TopicId) -> bool {
        self.lock().get(&topic).is_some_and(|membership| membership.now.is_some())
    }

    /// Has the node leave a group of which it is a witness, and waits until it has.
    pub(crate) async fn stop_witnessing(&self, topic: TopicId) {
        let witness = self.lock().get(&topic).and_then(|it| it.witness.clone().zip(it.now.clone()));
        let Some((task, (_, mut status))) = witness else { return };
        if let Some(task) = task.upgrade() {
            // A task that is gone has left.
            let _ = task.send(Command::Leave).await;
        }
        while status.changed().await.is_ok() {}
    }

    /// The groups that the node is in, by name.
    pub(crate) fn now(&self) -> Vec<(String, OrderedStatus)> {
        let groups = self.lock();
        let now = groups.values().filter_map(|membership| membership.now.as_ref());
        let mut now: Vec<_> =
            now.map(|(name, status)| (name.clone(), status.borrow().clone())).collect();
        now.sort_by(|(one, _), (other, _)| one.cmp(other));
        now
    }
}
