//! Services by name, and how they are read from the rows of agents.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::object::ObjectName;
use spinglass_core::table::{Row, Value, ZonePath};
use spinglass_core::{Incarnation, MemberId};

use super::instance::{Contact, Instance, Instances};
use super::service::{self, Service};
use super::{SERVICES_ATTRIBUTE as ATTRIBUTE, SERVICES_MAX};
use crate::table::Table;
use spinglass_node::env::timeout;

/// The timeout for fetching an agent's service list when it is too long for its table row and is
/// stored as a separate object.
const OBJECT_WITHIN: Duration = Duration::from_secs(5);

/// The services of a region, by name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Catalogue {
    pub(super) services: BTreeMap<String, Instances>,
    /// This agent's region; `None` before the first refresh.
    pub(super) region: Option<ZonePath>,
    /// Whether the fleet has regions other than this agent's.
    pub(super) has_others: bool,
    /// The incarnations of the agents that offer these services.
    pub(super) incarnations: BTreeMap<MemberId, Incarnation>,
}

impl Catalogue {
    /// The names of all services.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.services.keys().map(String::as_str)
    }

    /// All services with their instances, by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Instances)> {
        self.services.iter().map(|(name, instances)| (name.as_str(), instances))
    }

    /// The instances of a service; none if there is no such service.
    #[must_use]
    pub fn get(&self, name: &str) -> Instances {
        self.services.get(name).cloned().unwrap_or_default()
    }

    /// Whether the fleet has other regions, whose services this catalogue does not list.
    #[must_use]
    pub const fn has_others(&self) -> bool {
        self.has_others
    }
}

impl FromIterator<Instance> for Catalogue {
    fn from_iter<I: IntoIterator<Item = Instance>>(instances: I) -> Self {
        let services = grouped(instances.into_iter().map(Arc::new));
        Self { services, ..Self::default() }
    }
}

/// Returns the service list in a table row's attribute, fetching it if it is stored as a separate
/// object. A fetch that times out gives an empty list.
async fn text_of(table: &Table, value: &Value) -> String {
    if ObjectName::of_value(value).is_none() {
        return value.as_text().unwrap_or_default().to_owned();
    }
    let fetched = timeout(OBJECT_WITHIN, table.object(value)).await;
    let bytes = fetched.and_then(Result::ok).unwrap_or_default();
    String::from_utf8(bytes.into()).unwrap_or_default()
}

/// The machine on which services run.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Location {
    pub(super) agent: Arc<str>,
    pub(super) member: Option<MemberId>,
    pub(super) zone: ZonePath,
    pub(super) address: SocketAddr,
    pub(super) contact: Contact,
    pub(super) distance: usize,
    pub(super) attributes: Option<Arc<Row>>,
}

impl Location {
    /// Parses the service list from the machine's table row into instances located at this machine.
    pub(super) fn instances(&self, text: &str) -> Vec<Arc<Instance>> {
        let instance = |service: Service| {
            let ip = service.address.unwrap_or_else(|| self.address.ip());
            Arc::new(Instance {
                address: SocketAddr::new(ip, service.port),
                service,
                agent: Arc::clone(&self.agent),
                member: self.member,
                zone: self.zone.clone(),
                contact: self.contact,
                distance: self.distance,
                attributes: self.attributes.clone(),
                policy_weight: None,
            })
        };
        service::read(text).take(SERVICES_MAX).map(instance).collect()
    }
}

/// Builds the service instances of a remote host from its row in a query result.
pub(super) async fn of_host(table: &Table, host: &Row, own: &ZonePath) -> Vec<Arc<Instance>> {
    let text = |name| host.get(name).and_then(Value::as_text);
    let zone = text("zone").and_then(|zone| ZonePath::parse(zone).ok());
    let contact = host.get("contacts").and_then(Value::as_list);
    let contact = contact.and_then(|all| all.first()?.as_text()?.parse().ok());
    let (Some(zone), Some(contact), Some(value)) = (zone, contact, host.get(ATTRIBUTE)) else {
        return Vec::new();
    };
    let location = Location {
        agent: text("id").unwrap_or_default().into(),
        member: None,
        distance: own.depth() - own.common_depth(&zone),
        zone,
        address: contact,
        contact: Contact::Answers,
        attributes: Some(Arc::new(host.clone())),
    };
    location.instances(&text_of(table, value).await)
}

pub(super) fn grouped(all: impl Iterator<Item = Arc<Instance>>) -> BTreeMap<String, Instances> {
    let mut services = BTreeMap::<String, Vec<Arc<Instance>>>::new();
    for instance in all {
        match services.get_mut(&instance.service.name) {
            Some(instances) => instances.push(instance),
            None => drop(services.insert(instance.service.name.clone(), vec![instance])),
        }
    }
    let sorted = |(name, mut instances): (String, Vec<Arc<Instance>>)| {
        instances.sort_by(|a, b| (&a.agent, a.address).cmp(&(&b.agent, b.address)));
        (name, instances.into())
    };
    services.into_iter().map(sorted).collect()
}
