//! The commands that change an agent's services. Each returns once the agent's catalogue, from
//! which DNS and proxies are served, shows its effect.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::{Instant, sleep_until};
use spinglass::{Health, Node, PartitionError, Partitions, Service, ServiceError, Services, Store};

use super::check::Kind;
use super::definition::Declaration;
use super::driver::Driver;
use super::info::LocalServiceInfo;
use super::publisher::Context;
use super::reconciler::{Instance, Key, Reconciler, Scan, Target};

/// How long a registry command waits for a health check's first result. The check keeps running
/// afterwards.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a command waits in total for its change to become visible.
const VISIBLE_TIMEOUT: Duration = Duration::from_secs(14);

/// A cheaply cloneable handle for registering, draining and removing this agent's local services.
#[derive(Debug, Clone)]
pub struct Registry(Arc<Driver>);

/// The place where a service is declared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// The service was registered by a CLI command or an API request.
    Command,
    /// The service is declared in this file.
    File(PathBuf),
}

/// The reason why an agent does not offer a service, or does not change it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RegistryError {
    /// The declaration is malformed.
    #[error("{0}")]
    Mistake(String),
    /// The service is declared in this file, and so can only be changed there.
    #[error("{} declares it: change it there", .0.display())]
    Declared(PathBuf),
    /// No service with this name is registered at this agent.
    #[error("no service {0:?} is registered here: see `spinglass service list --own`")]
    Nothing(String),
    /// A health report was sent for a service that has no TTL check.
    #[error("{0} reports nothing itself: declare it with the check ttl:30s for that")]
    Reports(String),
    /// The service's first health check did not finish in time. This error is no longer returned,
    /// since a slow check does not prevent registration.
    #[error("its first check does not end")]
    Late,
    /// The change was accepted, but did not appear in the agent's service catalogue before the
    /// timeout.
    #[error("the change is accepted, but not visible yet: see `spinglass doctor`")]
    NotVisible,
    /// The node refused to publish the service, for example at the limit on the number of services.
    #[error(transparent)]
    Refused(#[from] ServiceError),
    /// The registry's state file cannot be read or written.
    #[error("{0}")]
    File(String),
}

impl Registry {
    /// Creates the registry of this node's services. Those added by commands are saved in `file`,
    /// if given, and offered again after a restart: see [`restore`](Self::restore).
    #[must_use]
    pub fn new(node: &Arc<Node>, store: Store, file: Option<PathBuf>) -> Self {
        let (partitions, services) = (Partitions::new(node, &store), node.services());
        let context =
            Context { node: Arc::downgrade(node), services, store, partitions, disk: node.disk() };
        Self(Driver::new(context, Reconciler::new(!node.local_addr().ip().is_loopback()), file))
    }

    /// Returns the handle for discovering services across the whole fleet.
    #[must_use]
    pub fn services(&self) -> &Services {
        &self.0.context.services
    }

    /// Returns the handle for looking up the partition assignments of the fleet's partitioned
    /// services.
    #[must_use]
    pub fn partitions(&self) -> &Partitions {
        &self.0.context.partitions
    }

    /// The agent's node, if it still runs.
    pub(super) fn node(&self) -> Option<Arc<Node>> {
        self.0.context.node.upgrade()
    }

    /// Restores the service declarations, drain flags and TTL reports saved before a restart,
    /// without waiting for health checks.
    ///
    /// # Errors
    /// The file can't be read. It is left as it is, and nothing will be written there.
    pub async fn restore(&self) -> Result<(), RegistryError> {
        self.0.restore().await.map_err(RegistryError::File)
    }

    pub(super) fn on_scan(&self, scan: Scan) {
        self.0.change(|reconciler| reconciler.on_scan(scan));
    }

    /// Registers a service, or updates the one with the same name and port in place.
    ///
    /// # Errors
    /// The declaration is invalid, another origin declares this service, or the agent's row refuses
    /// it. The previous declaration stays in force.
    pub async fn add(
        &self,
        name: &str,
        declaration: Declaration,
        origin: Origin,
    ) -> Result<LocalServiceInfo, RegistryError> {
        let (previous, key) = self.0.change(|reconciler| {
            let previous = reconciler.instances().get(&(name.into(), declaration.port));
            let previous = previous.map(|it| it.declaration.clone());
            (previous, reconciler.declare(name, declaration, origin.clone()))
        });
        let key = key?;
        let committed = self.commit(std::slice::from_ref(&key), CHECK_TIMEOUT).await;
        if let Err(RegistryError::Refused(_)) = committed {
            self.0.change(|reconciler| match previous {
                Some(previous) => drop(reconciler.declare(name, previous, origin)),
                None => reconciler.withdraw(&key),
            });
        }
        committed?;
        let own = self.0.state().reconciler.instances().get(&key).map(|it| describe(&key, it));
        own.ok_or(RegistryError::Nothing(key.0))
    }

    /// Withdraws a service: all its instances here, or the one at a port.
    ///
    /// # Errors
    /// There is none, or a file declares it.
    pub async fn remove(&self, name: &str, port: Option<u16>) -> Result<(), RegistryError> {
        let keys = self.0.change(|reconciler| reconciler.remove(name, port))?;
        self.commit(&keys, Duration::ZERO).await
    }

    /// Starts or stops draining a service, which keeps new clients away from it. Returns how long
    /// to wait until all clients know of the change.
    ///
    /// # Errors
    /// There is no such service here.
    pub async fn drain(
        &self,
        name: &str,
        port: Option<u16>,
        is_drained: bool,
    ) -> Result<Duration, RegistryError> {
        let keys = self.0.change(|reconciler| reconciler.drain(name, port, is_drained))?;
        self.commit(&keys, if is_drained { Duration::ZERO } else { CHECK_TIMEOUT }).await?;
        let state = self.0.state();
        let instances = keys.iter().filter_map(|key| state.reconciler.instances().get(key));
        Ok(instances.map(|it| it.declaration.drain()).max().unwrap_or_default())
    }

    /// The number of partitions that a service's instances on this machine may be serving.
    ///
    /// # Errors
    /// The store does not answer.
    pub async fn owned(&self, name: &str, port: Option<u16>) -> Result<usize, PartitionError> {
        let (own, near) = (self.node().map(|node| node.id()), self.services().near().await);
        let all = near.or(Err(ServiceError::Closed))?.get(name);
        let here = all.iter().filter(|it| it.member == own && it.service.partitions.is_some());
        let here = here.filter(|it| port.is_none_or(|port| port == it.service.port));
        let names: Vec<String> = here.map(|it| it.name()).collect();
        if names.is_empty() {
            return Ok(0);
        }
        let plan = self.partitions().assignment(name).await?;
        let roles = (0..plan.layout().partitions).flat_map(|partition| plan.roles(partition));
        Ok(roles.filter(|(server, role)| role.may_serve() && names.contains(&server.name)).count())
    }

    /// Records the health that a service with a TTL check reports about itself, without waiting for
    /// it to be published.
    ///
    /// # Errors
    /// There is no such service here, or it has another check.
    pub fn report(
        &self,
        name: &str,
        port: Option<u16>,
        health: Health,
        reason: &str,
    ) -> Result<(), RegistryError> {
        self.0.change(|it| it.report(name, port, health, reason, self.0.now())).map(drop)
    }

    /// Reports a service's health, and waits until the report is saved and visible.
    ///
    /// # Errors
    /// As [`report`](Self::report). A report that cannot be saved only raises an alarm.
    pub(crate) async fn report_and_wait(
        &self,
        name: &str,
        port: Option<u16>,
        health: Health,
        reason: &str,
    ) -> Result<(), RegistryError> {
        let keys = self.0.change(|it| it.report(name, port, health, reason, self.0.now()))?;
        match self.commit(&keys, Duration::ZERO).await {
            Err(RegistryError::File(_)) => Ok(()),
            result => result,
        }
    }

    /// Lists the service instances registered at this agent, with their health.
    #[must_use]
    pub fn own(&self) -> Vec<LocalServiceInfo> {
        self.0.state().reconciler.instances().iter().map(|(key, it)| describe(key, it)).collect()
    }

    /// Demotes primaries and releases partitions before the agent ends, for others to take. The
    /// services are kept for the next start.
    pub async fn close(&self) {
        self.0.close().await;
    }

    /// Waits until the current state of these service instances appears in the service catalogue,
    /// then saves it to disk.
    async fn commit(&self, keys: &[Key], check_timeout: Duration) -> Result<(), RegistryError> {
        let started = Instant::now();
        let (mut catalogue, mut updates) = (self.services().watch(), self.0.watch());
        for key in keys {
            loop {
                let needs_check = started.elapsed() < check_timeout;
                if self.is_visible(key, needs_check)? {
                    break;
                }
                if started.elapsed() >= VISIBLE_TIMEOUT {
                    return Err(RegistryError::NotVisible);
                }
                let limit = if needs_check { check_timeout } else { VISIBLE_TIMEOUT };
                tokio::select! {
                    biased;
                    changed = catalogue.changed() => changed.or(Err(ServiceError::Closed))?,
                    Ok(()) = updates.changed() => (),
                    () = sleep_until(started + limit) => (),
                }
            }
        }
        let unsaved = |error| format!("the change is made, but not saved yet, since {error}");
        self.0.save().await.map_err(|error| RegistryError::File(unsaved(error)))
    }

    fn is_visible(&self, key: &Key, needs_check: bool) -> Result<bool, ServiceError> {
        let member = self.node().ok_or(ServiceError::Closed)?.id();
        let all = self.services().watch().borrow().get(&key.0);
        let shown = all.iter().find(|it| it.member == Some(member) && it.service.port == key.1);
        let state = self.0.state();
        let Some(instance) = state.reconciler.instances().get(key) else {
            return Ok(shown.is_none());
        };
        let outcome = state.outcomes.get(key).filter(|(target, _)| *target == instance.target());
        let written = outcome.map(|(_, result)| result.clone()).transpose()?;
        let Some((mut written, shown)) = written.zip(shown) else { return Ok(false) };
        if instance.declaration.load.is_some() {
            Service { weight: written.weight, load: written.load, .. } = shown.service;
        }
        // A check's reason may differ in each run, so the catalogue need not catch up with it.
        if !needs_check && !matches!(instance.declaration.check().kind, Kind::Ttl(_)) {
            written.reason.clone_from(&shown.service.reason);
        }
        let is_same = Service::parse(&written.to_string()).as_ref() == Some(&shown.service);
        Ok(is_same && (instance.is_checked || !needs_check))
    }
}

fn describe(key: &Key, instance: &Instance) -> LocalServiceInfo {
    let (name, port) = key;
    let Target { declaration, health, reason } = instance.target();
    LocalServiceInfo {
        name: name.clone(),
        port: *port,
        state: health.word().into(),
        reason,
        check: declaration.check().to_string(),
        declared: match &instance.origin {
            Origin::Command => None,
            Origin::File(file) => Some(file.display().to_string()),
        },
    }
}
