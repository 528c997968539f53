//! Ordered topics without a word of configuration: the fleet's store says which groups there are,
//! so that two agents never found one at the same time.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::{Mutex, oneshot, watch};

use super::{Locked, Shared, Store, StoreError};
use crate::ordered::{Founders, Ordered, OrderedBuilder, OrderedError, OrderedStatus};
use spinglass_node::env::{self, Instant, sleep, timeout};
use spinglass_node::pubsub::topic::TopicHandle;

/// The prefix of the store keys that register ordered topics. The value is the id of the agent that
/// created the topic's group.
const KEYS: &str = "&order/";
/// A group counts as abandoned if it neither admits a member nor shows a leader for this time.
const JOIN_WITHIN: Duration = Duration::from_secs(5);
/// The round trips added to the join timeout `JOIN_WITHIN`: for the subscriptions, the request, the
/// view and the state.
const JOIN_ROUND_TRIPS: u32 = 4;
/// The upper limit of the timeout for joining an ordered topic's group.
const JOIN_TIMEOUT_MAX: Duration = Duration::from_secs(8);
/// How long joining an ordered group continues after its caller gives up, as a multiple of the join
/// timeout. With slow links or disks, creating a group takes longer than one call, and the next
/// call must not start over.
const DETACHED_JOIN_TIMEOUTS: u32 = 9;
/// The group size at which readers in a large fleet become learners instead of members: enough for
/// the voters and their successors.
const MEMBERS_ENOUGH: usize = 16;
/// The delay between attempts to join a group while this node's earlier membership is still ending.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The ordered topics that are in use on this node.
pub(super) type Topics = Arc<Mutex<BTreeMap<String, Weak<Ordered>>>>;

impl Store {
    /// Joins a topic's ordered group, creating it if there is none. The agent leaves the group when
    /// its last handle is dropped. In a large fleet, if the group has enough members, the agent is
    /// only a [learner](crate::ordered::OrderedBuilder::follow) until it publishes.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn ordered(&self, topic: &str) -> Result<Arc<Ordered>, StoreError> {
        let mut topics = Arc::clone(&self.0.topics).lock_owned().await;
        topics.retain(|_, group| group.strong_count() > 0);
        if let Some(group) = topics.get(topic).and_then(Weak::upgrade) {
            return Ok(group);
        }
        let (store, topic) = (self.clone(), String::from(topic));
        let (mut answer, outcome) = oneshot::channel();
        env::spawn(async move {
            let given_up = async {
                answer.closed().await;
                sleep(store.join_timeout().await * DETACHED_JOIN_TIMEOUTS).await;
            };
            let named = store.0.node.topic(&topic);
            let entered = tokio::select! {
                biased;
                entered = store.enter(&named) => entered,
                () = given_up => return,
            };
            if let Ok(group) = &entered {
                let (weak, status) = (Arc::downgrade(group), group.watch_status());
                topics.insert(topic.clone(), Weak::clone(&weak));
                env::spawn(keep_in_group(Arc::downgrade(&store.0), topic, weak, status));
            }
            drop(topics);
            if let Err(Ok(group)) = answer.send(entered) {
                env::spawn(stay_for_others(group, store.join_timeout().await));
            }
        });
        outcome.await.map_err(|_| OrderedError::Closed)?
    }

    async fn enter(&self, topic: &TopicHandle) -> Result<Arc<Ordered>, StoreError> {
        let (key, mut was_abandoned) = (format!("{KEYS}{}", topic.name()), false);
        loop {
            self.until_left(topic).await;
            let Some(entry) = self.get(&key).await? else {
                let Some(group) = self.found(topic, &key).await?.map(Arc::new) else { continue };
                if was_abandoned {
                    env::spawn(stay_for_others(Arc::clone(&group), self.join_timeout().await));
                }
                return Ok(group);
            };
            let limit = self.join_timeout().await;
            let leader_seen = || self.0.registry.leader_seen(topic.topic());
            let join = self.join_or_follow(topic);
            if let Some(group) = unless_abandoned(limit, leader_seen, join).await {
                return Ok(Arc::new(group?));
            }
            tracing::debug!(topic = topic.name(), "no member of the ordered topic answers");
            was_abandoned = true;
            // Another agent may have found out the same, and founded it again.
            match self.delete(&key, Some(entry.revision)).await {
                Ok(_) | Err(StoreError::Conflict(_)) => (),
                Err(error) => return Err(error),
            }
        }
    }

    async fn join_timeout(&self) -> Duration {
        self.0
            .node
            .shared()
            .fleet_timeout(JOIN_WITHIN, JOIN_ROUND_TRIPS)
            .await
            .min(JOIN_TIMEOUT_MAX)
    }

    /// Creates a topic's ordered group under a store lock. Returns `None` if another agent does so
    /// first.
    async fn found(&self, topic: &TopicHandle, key: &str) -> Result<Option<Ordered>, StoreError> {
        // Each turn at the lock takes several commits, so others do not wait for theirs.
        let locked = tokio::select! {
            biased;
            locked = self.lock(key, true, None) => locked?,
            exists = self.until_exists(key) => return exists.map(|()| None),
        };
        let Locked::Held(lock) = locked else { return Ok(None) };
        let mut group = None;
        if self.get(key).await?.is_none() {
            group = Some(retry_join(|| self.group_of(topic, Founders::of(1)).join()).await?);
            self.set(key, self.0.own.to_string(), None).await?;
        }
        lock.release(false).await?;
        Ok(group)
    }

    async fn until_exists(&self, key: &str) -> Result<(), StoreError> {
        let mut watch = self.watch(key, None);
        loop {
            watch.next().await?;
            if self.get(key).await?.is_some() {
                return Ok(());
            }
        }
    }

    /// Recreates a topic's ordered group after this member was removed and not readmitted, unless
    /// an existing member answers. Holds a store lock meanwhile, so that only one agent does so.
    async fn found_again(&self, topic: &str, group: &Weak<Ordered>) -> Result<(), StoreError> {
        let key = format!("{KEYS}{topic}");
        let Locked::Held(lock) = self.lock(&key, true, None).await? else { return Ok(()) };
        if let Some(group) = group.upgrade() {
            group.found().await;
            let limit = self.join_timeout().await;
            if timeout(limit, group.watch_status().wait_for(is_inside)).await.is_some() {
                self.set(&key, self.0.own.to_string(), None).await?;
            }
        }
        lock.release(false).await
    }

    /// Joins a topic's existing ordered group. In a large fleet, stays a read-only learner if the
    /// group has enough members.
    async fn join_or_follow(&self, topic: &TopicHandle) -> Result<Ordered, OrderedError> {
        let agents = topic.shared().inspect(spinglass_core::Node::member_count).await;
        if agents.is_none_or(|agents| agents <= self.0.all_join) {
            return retry_join(|| self.group_of(topic, Founders::none()).join()).await;
        }
        let group = retry_join(|| self.group_of(topic, Founders::none()).follow()).await?;
        group.promote(MEMBERS_ENOUGH.min(self.0.all_join)).await?;
        Ok(group)
    }

    /// Returns the builder for a topic's ordered group. The group may be replaced by a new one
    /// while it has no quorum, since an in-memory group may never regain it.
    fn group_of(&self, topic: &TopicHandle, founders: Founders) -> OrderedBuilder {
        self.0.registry.builder(topic, founders).yield_when_paused()
    }

    /// Waits until this node's earlier membership of the topic's group has ended, which may take
    /// longer than the join timeout.
    async fn until_left(&self, topic: &TopicHandle) {
        let registry = &self.0.registry;
        registry.stop_witnessing(topic.topic()).await;
        while registry.is_in(topic.topic()) {
            sleep(RETRY_AFTER).await;
        }
    }
}

/// Awaits `join`, and gives up once no leader has been seen for `limit`. There is no fixed timeout,
/// since queueing can delay a join indefinitely, whereas a leader without a quorum steps down.
async fn unless_abandoned<T>(
    limit: Duration,
    leader_seen: impl Fn() -> Option<Instant>,
    join: impl Future<Output = T>,
) -> Option<T> {
    let (mut join, mut left) = (pin!(join), limit);
    while !left.is_zero() {
        if let Some(joined) = timeout(left, &mut join).await {
            return Some(joined);
        }
        left = limit.saturating_sub(leader_seen()?.elapsed());
    }
    None
}

/// Keeps a group alive for two join timeouts, so that waiting agents, or a caller that timed out,
/// can join. If it ended at once, they would start over and could miss it every time.
async fn stay_for_others(_group: Arc<Ordered>, join_timeout: Duration) {
    sleep(2 * join_timeout).await;
}

/// Recreates an ordered group whenever this member was removed and the others left before
/// readmitting it. Runs until the member ends.
async fn keep_in_group(
    store: Weak<Shared>,
    topic: String,
    group: Weak<Ordered>,
    mut status: watch::Receiver<OrderedStatus>,
) {
    while status.wait_for(|it| !is_inside(it)).await.is_ok() {
        let limit = match store.upgrade().map(Store) {
            Some(store) => store.join_timeout().await,
            None => return,
        };
        let watched = status.clone();
        let rejoin = async { status.wait_for(is_inside).await.is_ok() };
        match unless_abandoned(limit, || watched.borrow().leader_seen, rejoin).await {
            Some(true) => continue,
            Some(false) => return,
            None => (),
        }
        let Some(store) = store.upgrade().map(Store) else { return };
        // After an error, the member is still outside, and the next turn tries again.
        drop(store.found_again(&topic, &group).await);
    }
}

fn is_inside(status: &OrderedStatus) -> bool {
    !status.view.members.is_empty()
}

/// Joins an ordered group, retrying until this node's previous membership of it has ended.
async fn retry_join<F: Future<Output = Result<Ordered, OrderedError>>>(
    enter: impl Fn() -> F,
) -> Result<Ordered, OrderedError> {
    loop {
        match enter().await {
            Err(OrderedError::Joined) => sleep(RETRY_AFTER).await,
            joined => return joined,
        }
    }
}
