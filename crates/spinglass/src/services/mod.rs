//! Service discovery: registration, health, and the selection of an instance for a client.
//!
//! Each agent advertises its services in an attribute of its row, `services`, which spreads and
//! falls with the row: a machine that dies takes its services with it. Agents of the region are in
//! memory; others are asked when nothing near can be used.

mod catalogue;
mod fallback;
mod instance;
mod local;
mod policy;
mod region;
mod remote;
mod selection;
mod service;
mod sql;

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use spinglass_core::table::{SetError, ZonePath};
use tokio::sync::watch;

pub use self::catalogue::Catalogue;
use self::catalogue::grouped;
use self::fallback::Fallback;
pub use self::instance::{Contact, Instance, Instances, Lookup};
pub use self::local::Offer;
use self::local::{Offered, own_name};
use self::policy::Policies;
pub use self::policy::{PolicyInForce, ServicePolicy, weighed};
use self::remote::{RemoteQuery, RemoteServices};
pub use self::selection::{drawn, needs_others, usable};
pub use self::service::{BadService, Health, Service};
pub use self::sql::SqlPolicy;
use crate::table::Table;
use spinglass_node::alarms::Alarms;
use spinglass_node::env;
use spinglass_node::error::{Closed, TableError};
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared as NodeShared;

/// The attribute of an agent's row that advertises its services.
pub const SERVICES_ATTRIBUTE: &str = "services";
/// Maximum number of services of one agent.
pub const SERVICES_MAX: usize = 160;

/// The service discovery state that all handles of a node share.
#[derive(Debug, Default)]
struct State {
    own: Offered,
    /// The service list that this node has last put into its row, if any. A changed row is issued
    /// only a few times per round, and the node's own catalogue need not wait for that.
    own_text: watch::Sender<Option<String>>,
    /// A watch on the region's service catalogue, created on first use.
    seen: OnceLock<watch::Receiver<Arc<Catalogue>>>,
    remote: RemoteServices,
    fallback: Fallback,
    policies: Policies,
}

/// A node with the state of its services.
#[derive(Debug)]
struct Shared {
    node: Arc<NodeShared>,
    services: State,
}

impl Deref for Shared {
    type Target = NodeShared;

    fn deref(&self) -> &NodeShared {
        &self.node
    }
}

/// An error from registering a service for discovery.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ServiceError {
    /// The service definition is invalid.
    #[error(transparent)]
    Bad(#[from] BadService),
    /// This node offers the service already.
    #[error("this agent offers {name} at port {port} already")]
    Offered {
        /// The name of the service that is already offered.
        name: String,
        /// The port on which the service is already offered.
        port: u16,
    },
    /// The table attribute that is reserved for advertising services has already been set by a
    /// user.
    #[error(
        "the agent's row has an attribute {SERVICES_ATTRIBUTE:?} that a user has set: rename it, \
         since this name is reserved for services"
    )]
    Taken,
    /// This node already offers the maximum number of services.
    #[error("an agent offers at most {SERVICES_MAX} services")]
    TooMany,
    /// The service list could not be written to the agent's table row.
    #[error("cannot publish the service in the agent's row: {0}")]
    Row(#[from] SetError),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}

/// A node's handle for registering and discovering services in the fleet. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Services {
    shared: Arc<Shared>,
    node_status: watch::Receiver<NodeStatus>,
}

impl Services {
    pub(crate) fn new(node: Arc<NodeShared>, node_status: watch::Receiver<NodeStatus>) -> Self {
        Self { shared: Arc::new(Shared { node, services: State::default() }), node_status }
    }

    /// Registers a service on this machine for discovery, until the returned handle is dropped.
    ///
    /// # Errors
    /// The service is malformed, this node offers it already, its row has no space, or the node is
    /// gone.
    pub async fn offer(&self, service: Service) -> Result<Offer, ServiceError> {
        Offer::begin(Arc::clone(&self.shared), service).await
    }

    /// The services of this node's region.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn near(&self) -> Result<Arc<Catalogue>, Closed> {
        let mut seen = self.seen();
        let seen = seen.wait_for(|seen| seen.region.is_some()).await.map_err(|_| Closed)?;
        Ok(Arc::clone(&seen))
    }

    /// Returns a watch receiver for the current service catalogue of this node's region. The
    /// catalogue is empty until the node has read its membership table.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Arc<Catalogue>> {
        self.seen()
    }

    /// Finds a service's instances in this region. If none is usable or they are too busy, also
    /// searches the smallest enclosing zone that has usable ones.
    ///
    /// The name `v2.web` selects the instances of `web` with the tag `v2`: in the whole fleet, if
    /// none of the nearest can be used.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn find(&self, name: &str) -> Result<Instances, Closed> {
        Ok(self.lookup(name, None).await?.instances)
    }

    /// All instances of a service in a zone, at any depth. Their states may be a second old.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn find_in(&self, zone: &ZonePath, name: &str) -> Result<Instances, Closed> {
        Ok(self.lookup(name, Some(zone)).await?.instances)
    }

    /// Finds instances like [`find`](Self::find), or with a zone like [`find_in`](Self::find_in).
    /// The result also says whether every region that was asked has answered.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn lookup(&self, name: &str, zone: Option<&ZonePath>) -> Result<Lookup, Closed> {
        let Some((tag, name)) = name.split_once('.') else {
            return self.lookup_untagged(name, zone).await;
        };
        let tagged = |all: Lookup| {
            let instances = all.instances.iter().filter(|it| it.service.has_tag(tag));
            Lookup { instances: instances.cloned().collect(), ..all }
        };
        let found = tagged(self.lookup_untagged(name, zone).await?);
        if zone.is_some() || found.instances.iter().any(|it| it.service.health.is_usable()) {
            return Ok(found);
        }
        Ok(tagged(self.lookup_untagged(name, Some(&ZonePath::root())).await?))
    }

    async fn lookup_untagged(&self, name: &str, zone: Option<&ZonePath>) -> Result<Lookup, Closed> {
        let seen = self.near().await?;
        let near = seen.get(name);
        let asks = |region: &&ZonePath| match zone {
            None => seen.has_others && needs_others(&near),
            Some(zone) => zone != *region && (seen.has_others || !region.is_within(zone)),
        };
        let is_name = Service::new(name, 1).check().is_ok();
        let (Some(region), true) = (seen.region.as_ref().filter(asks), is_name) else {
            return Ok(near.into());
        };
        let State { remote, policies, .. } = &self.shared.services;
        let asked = RemoteQuery { zone, service: name, with_attributes: policies.has(name) };
        let far = remote.find(&self.table(), region, asked).await;
        let all = near.iter().filter(|_| zone.is_none()).chain(&*far.instances).cloned();
        Ok(Lookup { instances: policies.applied(name, all.collect()), ..far })
    }

    /// Returns all instances of a service in the fleet with their machines' attributes, for testing
    /// a weighting policy. Regions that do not answer are omitted.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn in_detail(&self, name: &str) -> Result<Instances, Closed> {
        let seen = self.near().await?;
        let (Some(region), Ok(())) = (&seen.region, Service::new(name, 1).check()) else {
            return Ok(Instances::default());
        };
        let asked =
            RemoteQuery { zone: Some(&ZonePath::root()), service: name, with_attributes: true };
        let all = remote::ask(&self.table(), region, asked).await.instances;
        Ok(self.shared.services.policies.applied(name, all))
    }

    /// Returns the services of the whole fleet. Queries other regions for a few seconds at most,
    /// and omits those that do not answer.
    ///
    /// # Errors
    /// Too many questions are in flight, or the node is gone.
    pub async fn everywhere(&self) -> Result<Arc<Catalogue>, TableError> {
        let seen = self.near().await.map_err(|_| TableError::Closed)?;
        let Some(region) = seen.region.as_ref().filter(|_| seen.has_others) else {
            return Ok(seen);
        };
        let mut all = remote::everywhere(&self.table(), region).await?;
        // The catalogue is ahead of this agent's row.
        let own = self.shared.inspect(own_name).await.ok_or(TableError::Closed)?;
        let is_own = |it: &Instance| it.zone == *region && *it.agent == own;
        all.retain(|it| !is_own(it));
        all.extend(seen.iter().flat_map(|(_, near)| near.iter()).filter(|it| is_own(it)).cloned());
        Ok(Arc::new(Catalogue {
            services: grouped(all.into_iter()),
            region: Some(region.clone()),
            has_others: true,
            ..Catalogue::default()
        }))
    }

    /// Chooses an instance for one client, by weight; the same as [`find`](Self::find) otherwise.
    /// `None` if no instance can be used.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn pick(&self, name: &str) -> Result<Option<Arc<Instance>>, Closed> {
        let usable = usable(&self.find(name).await?);
        let random = env::random();
        Ok(drawn(&usable, random).map(|at| Arc::clone(&usable[at])))
    }

    pub(crate) fn alarms(&self) -> &Alarms {
        &self.shared.alarms
    }

    fn table(&self) -> Table {
        Table::new(Arc::clone(&self.shared.node), self.node_status.clone())
    }

    fn seen(&self) -> watch::Receiver<Arc<Catalogue>> {
        let begin = || {
            let (seen, watched) = watch::channel(Arc::default());
            env::spawn(region::keep(self.clone(), seen));
            watched
        };
        self.shared.services.seen.get_or_init(begin).clone()
    }
}
