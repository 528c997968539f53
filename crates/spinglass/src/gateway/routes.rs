//! Decides which of a gateway's topics get a stream of their own.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use spinglass_core::Demand;

use spinglass_node::delivery::names::Name;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::runtime::layer::{Layer, Next, Turn};
use spinglass_node::shared::Shared;

/// The maximum number of cached per-topic forwarding decisions. The cache is cleared when it is
/// full.
const CACHE_MAX: usize = 16_384;

#[derive(Debug, Default)]
pub(super) struct Routes {
    demand: Demand,
    /// `None` for a topic that no member subscribes to.
    cache: HashMap<Arc<str>, Option<Name>>,
}

impl Routes {
    /// Returns the topic's stream, if some member may subscribe to it.
    pub(super) fn route(&mut self, topic: &Arc<str>, shared: &Arc<Shared>) -> Option<Name> {
        if let Some(route) = self.cache.get(topic) {
            return route.clone();
        }
        let route = self.demand.kind(id_of(topic), topic).map(|_| shared.names.named(topic));
        if self.cache.len() >= CACHE_MAX {
            self.cache.clear();
        }
        self.cache.insert(Arc::clone(topic), route.clone());
        route
    }
}

/// Copies the set of topics that the fleet subscribes to from the node's task into a gateway's
/// routing state.
#[derive(Debug)]
pub(super) struct DemandFeed {
    routes: Weak<Mutex<Routes>>,
    /// The membership table's revision when the subscribed topics were last copied to the gateway.
    revision: Option<u64>,
}

impl DemandFeed {
    pub(super) fn new(routes: &Arc<Mutex<Routes>>) -> Self {
        Self { routes: Arc::downgrade(routes), revision: None }
    }
}

impl Layer for DemandFeed {
    fn turn(&mut self, turn: &mut Turn<'_>) -> Next {
        let node = turn.driver.node();
        let revision = node.table().revision();
        if self.revision.replace(revision) != Some(revision) || turn.has_subscribed {
            let (Some(routes), demand) = (self.routes.upgrade(), node.demand()) else {
                return Next::Never;
            };
            let mut routes = routes.lock().unwrap_or_else(PoisonError::into_inner);
            if routes.demand != demand {
                routes.demand = demand;
                routes.cache.clear();
            }
        }
        Next::By(None)
    }
}
