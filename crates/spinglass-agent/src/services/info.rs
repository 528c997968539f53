//! Services as response types. HTTP, the agent's socket, SQL and `--json` all use it.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use spinglass::{Catalogue, Closed, Contact, Health, Instance, Services, TableError, ZonePath};

/// A summary of one service: its name, its tags, and how many of its instances are usable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceInfo {
    /// The name under which the service is registered and looked up.
    pub name: String,
    /// The number of instances of the service.
    pub instances: usize,
    /// The number of instances that new clients may use.
    pub usable: usize,
    /// The number of usable instances whose check warns.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub warning: usize,
    /// The union of the tags of the service's instances, sorted.
    pub tags: Vec<String>,
}

const fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// The location and health of one service instance, and whether this agent sends clients to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstanceInfo {
    /// The name of the service that this instance belongs to.
    pub service: String,
    /// The name of the agent on the instance's machine.
    pub agent: String,
    /// The region of the instance's agent.
    pub zone: String,
    /// Where clients reach the instance.
    pub address: String,
    /// The instance's health: `passing`, `warning`, `draining` or `failing`.
    pub state: String,
    /// The instance's share of the clients, relative to the others'.
    pub weight: u8,
    /// The labels by which clients can select this instance.
    pub tags: Vec<String>,
    /// Whether this agent currently directs its clients to this instance.
    pub used: bool,
    /// The reason why the instance is or is not used.
    pub why: String,
}

/// The status of a service instance that is registered at this agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalServiceInfo {
    /// The name under which the service is registered and looked up.
    pub name: String,
    /// The port on which the local instance listens for clients.
    pub port: u16,
    /// The local instance's health: `passing`, `warning`, `draining` or `failing`.
    pub state: String,
    /// The reason, if the service is not passing.
    pub reason: String,
    /// A description of the service's health check.
    pub check: String,
    /// The file that declares the service; `None` if it was registered through the CLI or API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub declared: Option<String>,
}

/// Lists the services in the agent's region, with their instance counts and tags.
///
/// # Errors
/// The node is gone.
pub async fn services(services: &Services) -> Result<Vec<ServiceInfo>, Closed> {
    Ok(summarize(&*services.near().await?, &ZonePath::root()))
}

/// The services of a zone, at any depth. Those of a region that does not answer are missing.
///
/// # Errors
/// Too many queries are under way, or the node is gone.
pub(super) async fn services_in(
    services: &Services,
    zone: &ZonePath,
) -> Result<Vec<ServiceInfo>, TableError> {
    Ok(summarize(&*services.everywhere().await?, zone))
}

fn summarize(catalogue: &Catalogue, zone: &ZonePath) -> Vec<ServiceInfo> {
    let describe = |(name, instances): (&str, &spinglass::Instances)| {
        let instances: Vec<_> = instances.iter().filter(|it| it.zone.is_within(zone)).collect();
        let mut tags: Vec<String> =
            instances.iter().flat_map(|it| it.service.tags.clone()).collect();
        tags.sort();
        tags.dedup();
        let usable = instances.iter().filter(|it| it.service.health.is_usable()).count();
        let warning = instances.iter().filter(|it| it.service.health == Health::Warning).count();
        ServiceInfo { name: name.into(), instances: instances.len(), usable, warning, tags }
    };
    catalogue.iter().map(describe).filter(|it| it.instances > 0).collect()
}

/// Lists the instances of service `name`: those that discovery finds for this agent's clients or,
/// if `zone` is given, those in that zone.
///
/// # Errors
/// The node is gone.
pub async fn instances(
    services: &Services,
    name: &str,
    zone: Option<&ZonePath>,
) -> Result<Vec<InstanceInfo>, Closed> {
    let found = match zone {
        Some(zone) => services.find_in(zone, name).await?,
        None => services.find(name).await?,
    };
    Ok(describe(&found))
}

/// Converts the instances of one service to `InstanceInfo`, marking which ones clients are sent to
/// and why.
#[must_use]
pub fn describe(instances: &[Arc<Instance>]) -> Vec<InstanceInfo> {
    let used = spinglass::usable(instances);
    let used: BTreeMap<_, _> = used.iter().map(|it| ((it.address, &*it.agent), it)).collect();
    let one = |instance: &Arc<Instance>| {
        let Instance { service, agent, zone, address, .. } = &**instance;
        // A far one may have another weight here than it has near its own machine.
        let found = used.get(&(*address, &**agent));
        let (is_used, weight) =
            (found.is_some(), found.map_or(service.weight, |it| it.service.weight));
        let why = why(instance, is_used).into();
        InstanceInfo {
            service: service.name.clone(),
            agent: agent.to_string(),
            zone: zone.to_string(),
            address: address.to_string(),
            state: service.health.word().into(),
            weight,
            tags: service.tags.clone(),
            used: is_used,
            why,
        }
    };
    instances.iter().map(one).collect()
}

/// The reason why clients use an instance, or do not.
fn why(instance: &Instance, is_used: bool) -> &str {
    let Instance { service, contact, policy_weight, .. } = instance;
    match (service.health, policy_weight) {
        (Health::Draining, _) => "it gets no new clients before it ends",
        (Health::Failing, _) if service.reason.is_empty() => "its check fails",
        (Health::Failing, _) => &service.reason,
        (_, Some(0)) if is_used => "the policy is ignored: it leaves no instance",
        (_, Some(0)) => "the policy leaves it out",
        _ if *contact != Contact::Answers => "its machine does not answer",
        _ if !is_used => "others are nearer",
        (Health::Warning, _) if service.reason.is_empty() => "its check warns",
        (Health::Warning, _) => &service.reason,
        (Health::Passing, Some(_)) => "it is healthy, and the policy sets its weight",
        (Health::Passing, None) => "it is healthy",
    }
}
