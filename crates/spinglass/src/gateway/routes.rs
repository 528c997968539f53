//! Decides which of a gateway's messages are multicast, and which only enter the history.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use spinglass_core::internal::KNOWN_EVERYWHERE;
use spinglass_core::{Demand, TopicId};

use spinglass_node::delivery::names::Name;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env::Instant;
use spinglass_node::history_log::History;
use spinglass_node::runtime::layer::{Layer, Next, Turn};
use spinglass_node::shared::Shared;

/// The maximum number of cached per-topic forwarding decisions. The cache is cleared when it is
/// full.
const CACHE_MAX: usize = 16_384;

/// The core's notices allow for a far greater error in the time of the last record.
const NOTE_INTERVAL: Duration = Duration::from_secs(1);
/// How often draining topics are checked. Until then they are only multicast in vain.
const DRAIN_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Clone)]
pub(super) enum Route {
    /// Some member may subscribe to the topic, whose name stays registered.
    Multicast(Name),
    Direct(TopicId),
}

#[derive(Debug, Default)]
pub(super) struct Routes {
    demand: Demand,
    /// The topics that have had unsent messages ever since the demand changed. They stay multicast:
    /// a direct record would enter the history ahead of those messages.
    draining: HashSet<TopicId>,
    cache: HashMap<Arc<str>, Route>,
    /// When the core was last told of direct records.
    noted: Option<Instant>,
}

impl Routes {
    pub(super) fn route(&mut self, topic: &Arc<str>, shared: &Arc<Shared>) -> Route {
        if let Some(route) = self.cache.get(topic) {
            return route.clone();
        }
        let id = id_of(topic);
        let route = if self.demand.kind(id, topic).is_some() || self.draining.contains(&id) {
            Route::Multicast(shared.names.named(topic))
        } else {
            Route::Direct(id)
        };
        if self.cache.len() >= CACHE_MAX {
            self.cache.clear();
        }
        self.cache.insert(Arc::clone(topic), route.clone());
        route
    }

    /// Lets the core answer subscribers that look for this member's direct records.
    pub(super) fn note_direct(&mut self, shared: &Shared) {
        if self.noted.is_none_or(|at| at.elapsed() >= NOTE_INTERVAL) {
            self.noted = Some(Instant::now());
            shared.act_detached(|driver, now| driver.note_recorded(now, None));
        }
    }
}

/// Copies the set of topics that the fleet subscribes to from the node's task into a gateway's
/// routing state.
#[derive(Debug)]
pub(super) struct DemandFeed {
    routes: Weak<Mutex<Routes>>,
    history: Arc<History>,
    /// The membership table's revision when the subscribed topics were last copied to the gateway.
    revision: Option<u64>,
    /// When the draining topics were last checked, if there are any.
    drain_checked: Option<Instant>,
}

impl DemandFeed {
    pub(super) fn new(routes: &Arc<Mutex<Routes>>, history: Arc<History>) -> Self {
        Self { routes: Arc::downgrade(routes), history, revision: None, drain_checked: None }
    }

    /// Lets the topics follow the demand whose messages have all been sent.
    fn check_draining(&mut self, turn: &Turn<'_>) {
        let is_due = self.drain_checked.is_some_and(|at| at.elapsed() >= DRAIN_INTERVAL);
        let Some(routes) = is_due.then(|| self.routes.upgrade()).flatten() else { return };
        // The lock keeps the gateway from queueing a message meanwhile.
        let mut routes = routes.lock().unwrap_or_else(PoisonError::into_inner);
        let (unsent, before) = (turn.unsent_topics(), routes.draining.len());
        routes.draining.retain(|topic| unsent.contains(topic));
        if routes.draining.len() < before {
            routes.cache.clear();
        }
        self.drain_checked = (!routes.draining.is_empty()).then(Instant::now);
    }
}

impl Layer for DemandFeed {
    fn turn(&mut self, turn: &mut Turn<'_>) -> Next {
        self.check_draining(turn);
        let node = turn.driver.node();
        let revision = node.table().revision();
        if self.revision.replace(revision) != Some(revision) || turn.has_subscribed {
            let (Some(routes), demand) = (self.routes.upgrade(), node.demand()) else {
                return Next::Never;
            };
            let mut routes = routes.lock().unwrap_or_else(PoisonError::into_inner);
            if routes.demand == demand {
                return Next::By(None);
            }
            let former = std::mem::replace(&mut routes.demand, demand);
            routes.cache.clear();
            routes.draining = turn.unsent_topics();
            self.drain_checked = (!routes.draining.is_empty()).then(Instant::now);
            let is_newly_wanted = |(id, name): &(TopicId, Arc<str>)| {
                routes.demand.kind(*id, name).is_some() && former.kind(*id, name).is_none()
            };
            if self.history.recent_direct_topics().iter().any(is_newly_wanted) {
                turn.driver.note_recorded(turn.now, Some(KNOWN_EVERYWHERE));
            }
        }
        Next::By(None)
    }
}
