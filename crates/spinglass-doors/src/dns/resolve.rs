//! Finds the records of a name: from memory if possible, else by asking other regions.
//!
//! Invariant: NXDOMAIN means that neither the name nor any below it exists. In doubt the answer is
//! SERVFAIL, since resolvers and proxies act on a denial.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use spinglass::{Instance, Instances, Row, Server, Service, Table, TableError, Value, ZonePath};

use super::Resolver;
use super::answers::Found;
use super::names::{Asked, asked};

/// The timeout for querying another region's table while resolving a DNS name.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
/// Consul's default datacenter name, which DNS names may use for a fleet without regions.
const DEFAULT_DATACENTER: &str = "dc1";

impl Resolver {
    /// Parses a DNS name into the lookup that it stands for, or returns `None` if it is outside the
    /// served domain.
    pub(super) fn asked(&self, labels: &[String]) -> Option<Asked> {
        let inner = labels.len().checked_sub(self.domain.len())?;
        let (inner, domain) = labels.split_at(inner);
        (domain == self.domain)
            .then(|| asked(&inner.iter().map(String::as_str).collect::<Vec<_>>()))
    }

    /// Resolves a DNS lookup from the cached service catalogue. Returns `None` if it needs the
    /// asynchronous path, which may query other agents.
    pub(super) fn at_once(&self, asked: Option<&Asked>) -> Option<Found> {
        let Some(asked) = asked else { return Some(Found::Foreign) };
        match asked {
            Asked::Domain => Some(Found::Domain),
            Asked::Between(None) => Some(Found::Addresses(Vec::new())),
            Asked::Nothing => Some(Found::NoName),
            Asked::Address(address) => Some(Found::Addresses(vec![*address])),
            Asked::Between(_) | Asked::Node(..) | Asked::Service { zone: Some(_), .. } => None,
            Asked::Service { name, tag, zone: None } => {
                let seen = self.seen.borrow();
                let all = seen.get(name);
                if partition(&all, tag.as_deref()).is_some() {
                    return None;
                }
                let found = self.chosen(&all, tag.as_deref());
                let is_enough =
                    !seen.has_others() || !found.is_empty() && !spinglass::needs_others(&all);
                is_enough.then(|| conclude(found, &all, false))
            }
        }
    }

    pub(super) async fn slowly(&self, asked: Option<&Asked>) -> Found {
        let Ok(table) = self.agent.node().map(|node| node.table()) else {
            return Found::Unknown;
        };
        let found = async {
            match asked {
                Some(Asked::Service { name, tag, zone }) => {
                    let zone = match zone {
                        Some(zone) => Some(datacenter(&table, zone).await?),
                        None => None,
                    };
                    self.service(name, tag.as_deref(), zone.as_ref())
                        .await
                        .or(Err(TableError::Closed))
                }
                Some(Asked::Node(name, None)) => {
                    machine(&table, name, &table.region().await?).await
                }
                Some(Asked::Node(name, Some(zone))) => {
                    machine(&table, name, &datacenter(&table, zone).await?).await
                }
                Some(Asked::Between(Some(zone))) => {
                    let zone = datacenter(&table, zone).await?;
                    let found = tokio::time::timeout(QUERY_TIMEOUT, table.zone(&zone)).await;
                    found.map_or(Ok(Found::Unknown), |it| it.map(|_| Found::Addresses(Vec::new())))
                }
                _ => Ok(Found::NoName),
            }
        };
        match found.await {
            Ok(found) => found,
            Err(TableError::NoSuchZone(_)) => Found::NoName,
            Err(_) => Found::Unknown,
        }
    }

    async fn service(
        &self,
        name: &str,
        tag: Option<&str>,
        zone: Option<&ZonePath>,
    ) -> Result<Found, spinglass::Closed> {
        let mut all = self.services.lookup(name, zone).await?;
        if let Some(partition) = partition(&all.instances, tag) {
            return Ok(self.owner(name, partition).await);
        }
        let mut found = self.chosen(&all.instances, tag);
        if found.is_empty() && !all.instances.is_empty() && tag.is_some() && zone.is_none() {
            // The instances with this tag, such as a primary, may all be further away.
            all = self.services.lookup(name, Some(&ZonePath::root())).await?;
            found = self.chosen(&all.instances, tag);
        }
        Ok(conclude(found, &all.instances, all.is_partial))
    }

    /// Resolves a service partition to the instance that owns it. The result is empty during an
    /// ownership transfer.
    async fn owner(&self, service: &str, partition: u16) -> Found {
        let Ok(plan) = self.settings.partitions.assignment(service).await else {
            return Found::Unknown;
        };
        if partition >= plan.layout().partitions {
            return Found::NoName;
        }
        let instance =
            |it: &Server| Instance::new(Service::new(service, it.address.port()), "", it.address);
        Found::Instances(plan.owner(partition).map(instance).map(Arc::new).into_iter().collect())
    }

    /// Returns a service's usable instances in the order in which clients should try them: a random
    /// order that favours higher weights.
    fn chosen(&self, all: &Instances, tag: Option<&str>) -> Vec<Arc<Instance>> {
        let has_tag = |it: &&Arc<Instance>| tag.is_none_or(|tag| it.service.has_tag(tag));
        let tagged: Vec<_> = all.iter().filter(has_tag).cloned().collect();
        let mut left = spinglass::usable(&tagged);
        let mut chosen = Vec::with_capacity(left.len());
        while let Some(at) = spinglass::drawn(&left, self.random()) {
            chosen.push(left.swap_remove(at));
        }
        chosen
    }

    /// A random number, by SplitMix64.
    pub(super) fn random(&self) -> u64 {
        const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
        let mut word = self.random.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^ (word >> 31)
    }
}

/// Determines the result of a DNS service lookup from the service's `usable` instances and `all`
/// its known ones.
fn conclude(usable: Vec<Arc<Instance>>, all: &Instances, is_partial: bool) -> Found {
    let is_pending = || all.iter().any(|it| it.service.reason == Service::NOT_CHECKED);
    if usable.is_empty() && (is_partial || is_pending()) {
        Found::Unknown
    } else if all.is_empty() {
        Found::NoName
    } else {
        Found::Instances(usable)
    }
}

/// Resolves the datacenter part of a DNS name to a zone. A single label that is not a top-level
/// zone may be this region's last segment, or Consul's default datacenter in a fleet without
/// regions.
async fn datacenter(table: &Table, zone: &ZonePath) -> Result<ZonePath, TableError> {
    let (region, rows) = (table.region().await?, table.rows().await?);
    let label = zone.last_name();
    let is_top = || rows.iter().take(1).flat_map(|it| &it.1).any(|row| row.name() == label);
    let is_own = match region.depth() {
        0 => label == DEFAULT_DATACENTER,
        _ => label.eq_ignore_ascii_case(region.last_name()) && !is_top(),
    };
    Ok(if zone.depth() == 1 && is_own { region } else { zone.clone() })
}

/// Looks up the addresses of the machines in `zone` whose agent name, or failing that host name, is
/// `name`.
async fn machine(table: &Table, name: &str, zone: &ZonePath) -> Result<Found, TableError> {
    let (quoted, length) = (name.replace('\'', "''"), name.chars().count());
    let ends =
        |column| format!("LOWER(SUBSTR({column}, LENGTH({column}) + 1 - {length})) = '{quoted}'");
    let (id, hostname) = (ends("id"), ends("hostname"));
    let sql = format!("SELECT id, hostname, contacts FROM hosts WHERE {id} OR {hostname}");
    let hosts = table.query_in(zone, &sql, QUERY_TIMEOUT).await?;
    let text = |host: &Row, column| {
        host.get(column).and_then(Value::as_text).unwrap_or_default().to_ascii_lowercase()
    };
    let address = |host: &Row| -> Option<IpAddr> {
        let contact = host.get("contacts")?.as_list()?.first()?.as_text()?;
        contact.parse().ok().as_ref().map(SocketAddr::ip)
    };
    let (suffix, mut has_names_below) = (format!(".{name}"), false);
    for column in ["id", "hostname"] {
        let named = hosts.rows.iter().filter(|host| text(host, column) == name);
        let addresses: std::collections::BTreeSet<IpAddr> = named.filter_map(address).collect();
        if !addresses.is_empty() {
            return Ok(Found::Addresses(addresses.into_iter().collect()));
        }
        has_names_below |= hosts.rows.iter().any(|host| text(host, column).ends_with(&suffix));
    }
    Ok(match (hosts.reach.is_whole(), has_names_below) {
        (false, _) => Found::Unknown,
        (true, true) => Found::Addresses(Vec::new()),
        (true, false) => Found::NoName,
    })
}

/// The partition that a label such as `p17` names, if the service has partitions.
fn partition(instances: &Instances, tag: Option<&str>) -> Option<u16> {
    let partition = tag?.strip_prefix('p')?.parse().ok()?;
    instances.iter().any(|it| it.service.partitions.is_some()).then_some(partition)
}
