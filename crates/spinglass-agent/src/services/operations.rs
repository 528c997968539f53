//! The operations on services that front ends call.

use std::time::Duration;

use spinglass::{Health, Route, ZonePath};

use super::{
    AssignmentInfo, Declaration, InstanceInfo, LocalServiceInfo, Origin, ServiceInfo, info,
};
use crate::{Agent, Caller, Error, Permission, Result};

impl Agent {
    /// The services of a zone, by default the agent's region.
    ///
    /// # Errors
    /// The zone is invalid, or too many queries are under way.
    pub async fn services(&self, zone: Option<&str>) -> Result<Vec<ServiceInfo>> {
        let services = self.node()?.services();
        Ok(match zone {
            Some(zone) => info::services_in(&services, &ZonePath::parse(zone)?).await?,
            None => info::services(&services).await?,
        })
    }

    /// Lists the instances of service `name`: those that discovery finds for this agent's clients
    /// or, if `zone` is given, all in that zone.
    ///
    /// # Errors
    /// The zone is invalid.
    pub async fn instances(&self, name: &str, zone: Option<&str>) -> Result<Vec<InstanceInfo>> {
        let zone = zone.map(ZonePath::parse).transpose()?;
        let services = self.node()?.services();
        Ok(info::instances(&services, name, zone.as_ref()).await?)
    }

    /// Lists the service instances registered at this agent, with their health.
    ///
    /// # Errors
    /// The agent has no registry.
    pub fn local_services(&self) -> Result<Vec<LocalServiceInfo>> {
        Ok(self.registry()?.own())
    }

    /// Registers a service, or changes the one with the same name and port. A declaration with
    /// commands needs [`Permission::Admin`].
    ///
    /// # Errors
    /// The change is denied, the declaration is invalid, or a file declares the service.
    pub async fn add_service(
        &self,
        caller: &Caller,
        name: &str,
        declaration: Declaration,
    ) -> Result<LocalServiceInfo> {
        caller.authorize(Permission::Write)?;
        if declaration.runs_commands() {
            let advice = "declare a service with commands in a file, or by `spinglass service add`";
            let advise = |error: Error| Error::new(error.kind(), format!("{error}: {advice}"));
            caller.authorize(Permission::Admin).map_err(advise)?;
        }
        Ok(self.registry()?.add(name, declaration, Origin::Command).await?)
    }

    /// Deregisters all local instances of a service, or the one at a port.
    ///
    /// # Errors
    /// The change is denied, or there is no such service here.
    pub async fn remove_service(
        &self,
        caller: &Caller,
        name: &str,
        port: Option<u16>,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        Ok(self.registry()?.remove(name, port).await?)
    }

    /// Starts or stops draining a local service. Returns how long to wait until all clients have
    /// learned of the change.
    ///
    /// # Errors
    /// The change is denied, or there is no such service here.
    pub async fn drain_service(
        &self,
        caller: &Caller,
        name: &str,
        port: Option<u16>,
        is_drained: bool,
    ) -> Result<Duration> {
        caller.authorize(Permission::Write)?;
        Ok(self.registry()?.drain(name, port, is_drained).await?)
    }

    /// Reports the health of a service with a TTL check.
    ///
    /// # Errors
    /// The change is denied, or there is no such service here.
    pub async fn report_health(
        &self,
        caller: &Caller,
        name: &str,
        port: Option<u16>,
        health: Health,
        reason: &str,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        Ok(self.registry()?.report_and_wait(name, port, health, reason).await?)
    }

    /// Looks up the servers responsible for `key` in the partitioned service `name`.
    ///
    /// # Errors
    /// The service has no partitions, or the store is unavailable.
    pub async fn route(&self, name: &str, key: &str) -> Result<Route> {
        Ok(self.registry()?.partitions().route(name, key).await?)
    }

    /// The servers of all partitions of a service.
    ///
    /// # Errors
    /// The service has no partitions, or the store is unavailable.
    pub async fn partitions(&self, name: &str) -> Result<AssignmentInfo> {
        Ok(AssignmentInfo::new(&*self.registry()?.partitions().assignment(name).await?))
    }

    /// The number of partitions that a service's local instances may be serving.
    ///
    /// # Errors
    /// The store is unavailable.
    pub async fn local_partitions(&self, name: &str, port: Option<u16>) -> Result<usize> {
        Ok(self.registry()?.owned(name, port).await?)
    }

    /// Removes a failed server from the assignment of the partitioned service `name`, so that it is
    /// no longer waited for.
    ///
    /// # Errors
    /// The call is denied, or the server is not down.
    pub async fn forget_server(&self, caller: &Caller, name: &str, server: &str) -> Result<()> {
        caller.authorize(Permission::Admin)?;
        Ok(self.registry()?.partitions().forget(name, server).await?)
    }
}
