//! Decides which of a gateway's topics get a stream of their own.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use spinglass_core::{Demand, DemandKind};

use crate::TopicId;
use crate::node::Shared;
use crate::pubsub::names::Name;
use crate::pubsub::topics::id_of;
use crate::runtime::layer::{Layer, Next, Turn};

/// The maximum number of cached per-topic forwarding decisions. The cache is cleared when it is
/// full.
const CACHE_MAX: usize = 16_384;

/// Returns the limit on topic streams across all gateways. It applies while the fleet has members
/// of older releases, which can track only 4,096 streams and free none while their sender runs.
/// Broad subscriptions get a lower limit, so that they cannot crowd out specific ones.
const fn budget(kind: DemandKind) -> usize {
    match kind {
        DemandKind::Name => 3_000,
        DemandKind::Pattern => 2_000,
        _ => 1_000,
    }
}

#[derive(Debug, Clone)]
pub(super) enum Route {
    Unwanted,
    OverLimit,
    Stream(Name),
}

#[derive(Debug, Default)]
pub(super) struct Routes {
    demand: Demand,
    cache: HashMap<Arc<str>, Route>,
    opened: BTreeSet<TopicId>,
    pub(super) gateways: usize,
    pub(super) skipped: Option<Arc<str>>,
}

impl Routes {
    pub(super) fn route(&mut self, topic: &Arc<str>, shared: &Arc<Shared>) -> Route {
        let route = self.cache.get(topic).cloned().unwrap_or_else(|| self.decide(topic, shared));
        if matches!(route, Route::OverLimit) {
            self.skipped = Some(Arc::clone(topic));
        }
        route
    }

    fn decide(&mut self, topic: &Arc<str>, shared: &Arc<Shared>) -> Route {
        let id = id_of(topic);
        let route = match self.demand.kind(id, topic) {
            None => Route::Unwanted,
            Some(kind) if self.demand.has_stream_limit() && !self.open(id, kind) => {
                Route::OverLimit
            }
            Some(_) => Route::Stream(shared.names.named(topic)),
        };
        if self.cache.len() >= CACHE_MAX {
            self.cache.clear();
        }
        self.cache.insert(Arc::clone(topic), route.clone());
        route
    }

    /// Reserves a stream for the topic if the gateways' stream limit allows. Returns whether the
    /// topic now has one.
    fn open(&mut self, id: TopicId, kind: DemandKind) -> bool {
        self.opened.contains(&id)
            || self.opened.len() * self.gateways.max(1) < budget(kind) && self.opened.insert(id)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_subscriptions_cannot_use_gateway_streams_reserved_for_exact_topics() {
        let mut routes = Routes { gateways: 2, ..Routes::default() };
        let mut open = |prefix: &str, kind| {
            (0..1200).filter(|it| routes.open(id_of(&format!("{prefix}/{it}")), kind)).count()
        };
        assert_eq!(open("wanted", DemandKind::Pattern), 1000);
        assert_eq!(open("named", DemandKind::Name), 500);
        assert_eq!(open("wanted", DemandKind::Pattern), 1000, "open topics stay open");
        assert_eq!(open("more", DemandKind::Name), 0);
    }
}
