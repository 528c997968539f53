//! A node's side of a gateway to another messaging protocol. It serves `spinglass-agent`, and is
//! not a stable API.
//!
//! Devices use far more topics than a node has streams. So gateways exchange their clients'
//! messages in batches. Each message [enters the history](Gateway::try_forward) under its own
//! topic, but is multicast there only on demand.

mod calls;
mod records;
mod routes;
mod subscription;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::identity::SpiffeId;
use spinglass_core::rules::Action;
pub use spinglass_core::wire::{Malformed, Put, Reader};

pub use self::calls::{Calls, IncomingCall};
pub use self::records::{GatewayRecord, Index, Records, Unconfirmed};
use self::routes::{DemandFeed, Route, Routes};
pub use self::subscription::PatternSet;
pub use crate::items::ItemSpace;
use crate::items::Items;
use crate::rpc::{Outgoing, QueuePolicy, Service, Shared, Way, WorkerBuilder, dispatch};
use crate::{Alarm, Draft, MemberId, Subscription, TopicId};
use spinglass_node::delivery::counter_header::{AFTER_DIRECT_HEADER, PRESUMED_HEADER, with_count};
pub use spinglass_node::pubsub::topic::TopicHandle as InternalTopic;
use spinglass_node::runtime::inbox::{Caller, Command, Refused};

/// A node's API for a gateway to another messaging protocol, such as MQTT. It is cheap to clone,
/// and does not keep the node running.
#[derive(Debug, Clone)]
pub struct Gateway {
    shared: Arc<Shared>,
    items: Items,
    routes: Arc<Mutex<Routes>>,
}

/// A gateway client's message, convertible to a plain form for subscribers and an encoded form for
/// other gateways.
pub trait Forward {
    /// The name of the topic on which the gateway's client published the message.
    fn topic(&self) -> &Arc<str>;
    /// Returns the message as delivered to native subscribers and ordinary queue groups.
    fn plain(&self) -> Draft;
    /// Returns the message in the gateway's own encoding, for queue groups whose workers are
    /// gateways.
    fn encoded(&self) -> Draft;
    /// The [token](Gateway::set_living) of another gateway, if the message holds only if that one
    /// is lost.
    fn presumed_loss(&self) -> Option<u64>;
}

/// Adds a header with a count, unless the message has no room for it.
fn marked(draft: Draft, header: &str, count: u64) -> Draft {
    let marked = with_count(draft.clone(), header, count);
    if marked.check().is_ok() { marked } else { draft }
}

impl Gateway {
    pub(crate) fn new(shared: Arc<Shared>, items: Items) -> Self {
        let routes = Arc::default();
        let feed = DemandFeed::new(&routes, Arc::clone(&shared.history));
        // A stopped node has no subscribers.
        let _ = shared.inbox.command(Command::AddLayer(Box::new(feed)));
        Self { shared, items, routes }
    }

    fn routes(&self) -> MutexGuard<'_, Routes> {
        self.routes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the handle for expiring keyed records (items) on the gateways' reserved topics,
    /// which have their own index and limits.
    #[must_use]
    pub const fn items(&self) -> &Items {
        &self.items
    }

    /// Waits until the gateway's pending writes of keyed records (items) have reached the node's
    /// send queue, for at most `limit`.
    pub async fn flush_items(&self, limit: Duration) {
        self.items.flush(limit).await;
    }

    /// Publishes a gateway client's message to the history, and to the matching subscribers and
    /// queue groups, and adds it to `unconfirmed`. The caller must have checked the access rules.
    /// Returns `false`, and publishes nothing, if a queue or the history is full.
    pub fn try_forward(&self, message: &impl Forward, unconfirmed: &mut Unconfirmed) -> bool {
        let (topic, history) = (message.topic(), &self.shared.history);
        let mut draft = message.plain();
        if let Some(token) = message.presumed_loss() {
            draft = marked(draft, PRESUMED_HEADER, token);
        }
        // The lock keeps a direct record from slipping in behind a change of the demand.
        let mut routes = self.routes();
        let route = routes.route(topic, &self.shared.node);
        let way = match &route {
            Route::Multicast(name) if history.admits(name.topic()) => {
                if let Some(reach) = history.direct_reach(name.topic()) {
                    draft = marked(draft, AFTER_DIRECT_HEADER, reach.as_millis() as u64);
                }
                Way::Multicast(name.topic())
            }
            Route::Direct(id) if history.admits_direct() => {
                routes.note_direct(&self.shared.node);
                Way::Direct(*id)
            }
            _ => return false,
        };
        let is_queued = self.shared.rpc.may_queue(topic);
        let for_transient = is_queued.then(|| message.encoded());
        let outgoing = Outgoing { topic, way, draft, for_transient, tracker: None };
        if matches!(dispatch(&self.shared, outgoing, Caller::Blocking), Err(Refused::Full(_))) {
            return false;
        }
        if let Way::Multicast(id) = way {
            history.end_direct(id);
        }
        unconfirmed.add(way, is_queued);
        true
    }

    /// Publishes a message like `try_forward`, but waits for room.
    pub async fn forward(&self, message: &impl Forward, unconfirmed: &mut Unconfirmed) {
        self.shared.inbox.retry(|| self.try_forward(message, unconfirmed).then_some(())).await;
    }

    /// Names the gateways that are known to be alive, by tokens below 2⁶³ that all gateways agree
    /// on. This member's subscribers get no message that presumes the loss of one of them.
    pub fn set_living(&self, tokens: BTreeSet<u64>) {
        self.shared.living_gateways.set(tokens);
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// Returns a handle to an internal topic, on which gateways exchange their own messages.
    #[must_use]
    pub fn internal_topic(&self, name: &str) -> InternalTopic {
        InternalTopic::new(Arc::clone(&self.shared.node), name)
    }

    /// Creates a subscription whose topic patterns can be changed, and which does not trigger
    /// forwarding by gateways. It ends if the node has no capacity for a pattern.
    #[must_use]
    pub fn subscribe(&self) -> (PatternSet, Subscription) {
        PatternSet::new(Arc::clone(&self.shared.node))
    }

    /// Looks up the name of a topic that one of the gateway's pattern subscriptions has matched.
    #[must_use]
    pub fn topic_name(&self, topic: TopicId) -> Option<Arc<str>> {
        self.shared.names.text(topic)
    }

    /// Joins a queue group of gateways. Such a group never slows its publishers, ends when its last
    /// worker withdraws, and passes the jobs of a lost worker to another one.
    pub fn subscribe_queue(&self, topics: &str, group: &str) -> WorkerBuilder {
        let topics = InternalTopic::unregistered(Arc::clone(&self.shared.node), topics);
        WorkerBuilder::new(&self.shared, topics).queue_group(group).policy(QueuePolicy::Transient)
    }

    /// The ids of the gateways' queue groups that a message on this topic would reach now; `None`
    /// if other regions have to be asked first.
    #[must_use]
    pub fn queue_groups(&self, topic: &str) -> Option<Vec<u32>> {
        self.shared.rpc.transient_groups(topic)
    }

    /// Derives the numeric id of a gateway queue group from its name. The id is never 0.
    #[must_use]
    pub fn queue_group_id(name: &str) -> u32 {
        Service::transient_group_id(name)
    }

    /// Whether the access rules allow this member to publish on `topic`.
    #[must_use]
    pub fn may_publish(&self, topic: &str) -> bool {
        !self.has_rules() || self.shared.rules.check(&Action::Publish(topic)).is_ok()
    }

    /// Whether the access rules allow this member to subscribe to `topic`.
    #[must_use]
    pub fn may_subscribe(&self, topic: &str) -> bool {
        !self.has_rules() || self.shared.rules.check(&Action::Subscribe(topic)).is_ok()
    }

    fn has_rules(&self) -> bool {
        self.shared.rules.revision() > 0
    }

    /// Returns the SPIFFE ID in another member's certificate; `None` if it is unknown or no access
    /// rules are in force.
    pub async fn certified_name(&self, member: MemberId) -> Option<String> {
        self.has_rules().then_some(())?;
        let name = self.shared.act(move |driver, now| {
            Some(driver.node().certificate_of(member, now).ok()??.0.to_string())
        });
        name.await?
    }

    /// Returns a predicate that tests whether the member with the SPIFFE ID `name` may publish on a
    /// topic.
    pub fn publish_check(&self, name: Option<&str>) -> impl Fn(&str) -> bool {
        let name = name.and_then(|name| SpiffeId::parse(name).ok());
        move |topic| {
            !self.has_rules() || self.shared.rules.allows(name.as_ref(), &Action::Publish(topic))
        }
    }

    /// Raises one of the node's alarms.
    pub fn raise_alarm(&self, alarm: Alarm) {
        self.shared.alarms.raise(alarm);
    }

    /// Clears the node's alarm of this kind.
    pub fn clear_alarm(&self, kind: &str) {
        self.shared.alarms.clear(kind);
    }
}
