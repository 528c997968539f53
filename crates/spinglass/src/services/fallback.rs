//! Keeps a proxy's list from becoming empty when an agent restarts. A server outlives its agent, so
//! an instance that has vanished with its agent is a better guess than none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId};

use super::{Catalogue, Instance, Instances, Lookup, Service, Services};
use spinglass_node::env::Instant;
use spinglass_node::error::Closed;

/// How long a service's last known usable instances are still returned to proxies when a lookup
/// finds none.
const GRACE: Duration = Duration::from_secs(60);
/// The time allowed for peers to rediscover an agent that restarted without seeds or saved state.
/// Until then, an empty service lookup is inconclusive.
const REJOIN_TIME: Duration = Duration::from_secs(15);
/// How long the fleet-wide service catalogue is cached.
const FLEET_FRESH: Duration = Duration::from_secs(2);
/// The maximum number of services whose last usable instances are remembered. Further services have
/// no fallback.
const SERVICES_MAX: usize = 4096;

/// A remembered service instance, with its agent's id and incarnation if that agent is in this
/// region.
type Remembered = (Arc<Instance>, Option<(MemberId, Incarnation)>);

#[derive(Debug)]
pub(super) struct Fallback {
    started: Instant,
    /// Each service's usable instances, and when a proxy was last given them.
    services: Mutex<BTreeMap<String, (Instant, Vec<Remembered>)>>,
    /// The catalogue of the whole fleet, and when it was fetched.
    fleet: Mutex<Option<(Instant, Arc<Catalogue>)>>,
}

impl Default for Fallback {
    fn default() -> Self {
        Self { started: Instant::now(), services: Mutex::default(), fleet: None.into() }
    }
}

impl Fallback {
    fn services(&self) -> MutexGuard<'_, BTreeMap<String, (Instant, Vec<Remembered>)>> {
        self.services.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn remember(&self, name: &str, usable: Vec<Remembered>) {
        let mut services = self.services();
        if services.len() >= SERVICES_MAX {
            services.retain(|_, (at, _)| at.elapsed() < GRACE);
        }
        if services.len() < SERVICES_MAX || services.contains_key(name) {
            services.insert(name.into(), (Instant::now(), usable));
        }
    }

    /// Completes a service lookup that found no usable instance with last known instances whose
    /// agents have disappeared. `members` lists the agents still present.
    fn complete(&self, name: &str, found: Lookup, members: &[(MemberId, Incarnation)]) -> Lookup {
        let is_checked = |it: &&Arc<Instance>| it.service.reason != Service::NOT_CHECKED;
        let checked = found.instances.iter().filter(is_checked);
        let mut services = self.services();
        let Some((_, last)) = services.get_mut(name).filter(|(at, _)| at.elapsed() < GRACE) else {
            let age = self.started.elapsed();
            let is_pending = found.is_partial || checked.count() < found.instances.len();
            let is_unknown = found.instances.is_empty() && age < REJOIN_TIME;
            return Lookup { is_partial: is_unknown || is_pending && age < GRACE, ..found };
        };
        // An instance that is missing while its agent runs was removed on purpose.
        last.retain(|(old, agent)| {
            !agent.is_some_and(|agent| members.contains(&agent))
                && checked.clone().all(|new| new.address != old.address)
        });
        let instances = last.iter().map(|(old, _)| old).chain(checked).cloned().collect();
        Lookup { instances, is_partial: false }
    }
}

/// Whether a requested service name has a tag prefix, as in `v2.web`.
fn has_tag(name: &str) -> bool {
    name.contains('.')
}

impl Services {
    /// Finds a service's instances like [`find`](Self::find), with a fallback for proxies that poll
    /// repeatedly.
    ///
    /// If no instance is usable, those that have vanished with their agents in the last minute
    /// serve as a fallback. A partial result means that this node has just started, and the proxy
    /// should keep the list that it has.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn find_for_proxy(&self, name: &str) -> Result<Lookup, Closed> {
        self.with_fallback(name, self.lookup(name, None).await?).await
    }

    /// Finds instances like [`find_for_proxy`](Self::find_for_proxy), for all services of the
    /// fleet. `None` means that the proxy should keep the lists that it has.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn all_for_proxy(&self) -> Result<Option<BTreeMap<String, Instances>>, Closed> {
        let (near, fleet) = (self.near().await?, self.fleet_catalogue().await);
        let fallback = &self.shared.services.fallback;
        let mut names: BTreeSet<String> =
            near.names().chain(fleet.names()).map(Into::into).collect();
        let recent = |(name, (at, _)): (&String, &(Instant, _))| {
            (at.elapsed() < GRACE && !has_tag(name)).then(|| name.clone())
        };
        names.extend(fallback.services().iter().filter_map(recent));
        let mut all = BTreeMap::new();
        for name in names {
            let found = if near.get(&name).is_empty() && !self.shared.services.policies.has(&name) {
                // One query serves all services that only other regions offer.
                let far = fleet.get(&name);
                let far = far.iter().filter(|it| it.distance > 0);
                let usable = far.clone().filter(|it| it.service.health.is_usable());
                let nearest = usable.map(|it| it.distance).min().unwrap_or(usize::MAX);
                let far: Instances = far.filter(|it| it.distance <= nearest).cloned().collect();
                self.with_fallback(&name, far.into()).await?
            } else {
                self.find_for_proxy(&name).await?
            };
            if found.is_partial {
                return Ok(None);
            }
            all.insert(name, found.instances);
        }
        Ok(Some(all).filter(|it| !it.is_empty() || fallback.started.elapsed() >= REJOIN_TIME))
    }

    /// Returns the fleet-wide service catalogue, from the cache if it is recent. If the query
    /// fails, returns an empty one, so that the last known instances are used.
    async fn fleet_catalogue(&self) -> Arc<Catalogue> {
        let cached =
            || self.shared.services.fallback.fleet.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, fleet)) = cached().as_ref().filter(|(at, _)| at.elapsed() < FLEET_FRESH) {
            return Arc::clone(fleet);
        }
        let fleet = self.everywhere().await.unwrap_or_default();
        *cached() = fleet.has_others().then(|| (Instant::now(), Arc::clone(&fleet)));
        fleet
    }

    async fn with_fallback(&self, name: &str, found: Lookup) -> Result<Lookup, Closed> {
        let near = self.near().await?;
        let agent = |id| Some((id, *near.incarnations.get(&id)?));
        let usable = found.instances.iter().filter(|it| it.service.health.is_usable());
        let usable: Vec<_> = usable.map(|it| (Arc::clone(it), it.member.and_then(agent))).collect();
        let fallback = &self.shared.services.fallback;
        if !usable.is_empty() {
            fallback.remember(name, usable);
            return Ok(found.instances.into());
        }
        let members = self
            .shared
            .inspect(|node| node.members().map(|it| (it.id, it.incarnation)).collect::<Vec<_>>());
        Ok(fallback.complete(name, found, &members.await.ok_or(Closed)?))
    }

    /// The names of the region's services, and of those that proxies were given in the last minute.
    /// `None` if this node has just started and knows of none.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn names_for_proxy(&self) -> Result<Option<Vec<String>>, Closed> {
        let mut names: Vec<String> = self.near().await?.names().map(Into::into).collect();
        let fallback = &self.shared.services.fallback;
        let is_near = |all: &[Remembered]| all.iter().all(|(it, _)| it.distance == 0);
        let services = fallback.services();
        let recent = services.iter().filter(|(_, (at, all))| at.elapsed() < GRACE && is_near(all));
        names.extend(recent.map(|(name, _)| name.clone()).filter(|name| !has_tag(name)));
        names.sort_unstable();
        names.dedup();
        Ok(Some(names).filter(|it| !it.is_empty() || fallback.started.elapsed() >= REJOIN_TIME))
    }
}
