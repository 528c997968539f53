//! Remote lookup of services in other regions, whose rows this agent does not hold.
//!
//! Invariants: a few questions are in flight at a time, and a name is asked about once a second at
//! most, however many clients ask for it, or for names that do not exist.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use spinglass_core::table::ZonePath;
use tokio::sync::Semaphore;

use super::SERVICES_ATTRIBUTE as ATTRIBUTE;
use super::catalogue::{grouped, of_host};
use super::instance::{Instance, Lookup};
use crate::table::Table;
use spinglass_node::env::Instant;
use spinglass_node::error::TableError;

/// How long the result of a service lookup in other regions is cached.
const FRESH: Duration = Duration::from_secs(1);
/// How long a stale result of a cross-region service lookup is used while its refresh is pending or
/// failing.
const STALE: Duration = Duration::from_secs(10);
/// The timeout of a service query to other regions, not counting network round trips.
const WITHIN: Duration = Duration::from_secs(2);
/// The maximum number of cached remote service lookups.
const NAMES_MAX: usize = 256;
/// The maximum number of concurrent service queries to other regions.
const QUESTIONS_MAX: usize = 4;

/// The parameters of a lookup of a service's instances in other regions.
#[derive(Debug, Clone, Copy)]
pub(super) struct RemoteQuery<'a> {
    pub(super) zone: Option<&'a ZonePath>,
    pub(super) service: &'a str,
    /// Whether the lookup also fetches the machines' attributes, for a weighting policy to read.
    pub(super) with_attributes: bool,
}

/// A cache of service lookups in other regions, with a limit on concurrent queries.
#[derive(Debug)]
pub(super) struct RemoteServices {
    kept: Mutex<BTreeMap<String, Cached>>,
    questions: Semaphore,
}

#[derive(Debug)]
struct Cached {
    at: Instant,
    lookup: Lookup,
    /// Whether a refresh of this cached service lookup is in progress.
    is_asked: bool,
}

impl Cached {
    /// Returns whether the cached result may be reused. If not, marks it as being refreshed, which
    /// the caller must then do.
    fn serves(&mut self) -> bool {
        let serves = self.is_asked || self.at.elapsed() < FRESH;
        self.is_asked |= !serves;
        serves
    }
}

impl Default for RemoteServices {
    fn default() -> Self {
        Self { kept: Mutex::default(), questions: Semaphore::new(QUESTIONS_MAX) }
    }
}

impl RemoteServices {
    /// Finds a service's instances in the given zone or, by default, in the smallest zone enclosing
    /// this region that has usable ones.
    pub(super) async fn find(
        &self,
        table: &Table,
        region: &ZonePath,
        asked: RemoteQuery<'_>,
    ) -> Lookup {
        let name = format!("{asked:?}");
        let name = name.as_str();
        let kept = {
            let mut all = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
            let kept = all.get_mut(name).filter(|kept| kept.at.elapsed() < STALE);
            kept.map(|kept| (kept.lookup.clone(), kept.serves()))
        };
        if let Some((lookup, true)) = kept {
            return lookup;
        }
        let _permit = self.questions.acquire().await;
        let mut lookup = ask(table, region, asked).await;
        if let Some((old, _)) = kept.filter(|_| lookup.is_partial && lookup.instances.is_empty()) {
            // An old answer bridges one failure: a silent zone may be another one than before.
            lookup.instances = if old.is_partial { lookup.instances } else { old.instances };
        }
        let kept = Cached { at: Instant::now(), lookup: lookup.clone(), is_asked: false };
        let mut all = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        if all.len() >= NAMES_MAX {
            all.retain(|_, kept| kept.at.elapsed() < FRESH);
        }
        if all.len() < NAMES_MAX {
            all.insert(name.into(), kept);
        }
        lookup
    }
}

/// Queries a service's instances in the given zone, or in ever larger zones around the region until
/// a usable one is found.
pub(super) async fn ask(
    table: &Table,
    region: &ZonePath,
    RemoteQuery { zone, service: name, with_attributes }: RemoteQuery<'_>,
) -> Lookup {
    let columns = if with_attributes { "*" } else { &format!("id, zone, contacts, {ATTRIBUTE}") };
    let sql = format!(
        "SELECT {columns} FROM hosts WHERE CONTAINS({ATTRIBUTE}, '{name}:') \
         OR STARTS_WITH({ATTRIBUTE}, 'object:')"
    );
    let around = || (0..region.depth()).rev().map(|depth| region.ancestor(depth)).collect();
    let zones: Vec<ZonePath> = zone.map_or_else(around, |zone| vec![zone.clone()]);
    let mut found = Lookup::default();
    for asked in zones {
        let hosts = table.look_up(&asked, &sql, WITHIN).await;
        found.is_partial = match &hosts {
            Ok(hosts) => !hosts.reach.is_whole(),
            Err(error) => !matches!(error, TableError::NoSuchZone(_)),
        };
        let Ok(hosts) = hosts else { continue };
        let mut all: Vec<Arc<Instance>> = Vec::new();
        for host in &hosts.rows {
            all.extend(of_host(table, host, region).await);
        }
        all.retain(|it| it.service.name == name && (zone.is_some() || it.distance > 0));
        let is_usable = all.iter().any(|it| it.service.health.is_usable());
        found.instances = grouped(all.into_iter()).remove(name).unwrap_or_default();
        if is_usable {
            break;
        }
    }
    found
}

/// The service instances of all regions.
pub(super) async fn everywhere(
    table: &Table,
    region: &ZonePath,
) -> Result<Vec<Arc<Instance>>, TableError> {
    let sql =
        format!("SELECT id, zone, contacts, {ATTRIBUTE} FROM hosts WHERE {ATTRIBUTE} IS NOT NULL");
    let hosts = table.look_up(&ZonePath::root(), &sql, WITHIN).await?;
    let mut all = Vec::new();
    for host in &hosts.rows {
        all.extend(of_host(table, host, region).await);
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_caller_refreshes_a_stale_cached_lookup() {
        let mut kept = Cached { at: Instant::now(), lookup: Lookup::default(), is_asked: false };
        assert!(kept.serves());
        kept.at = kept.at - FRESH;
        assert!(!kept.serves(), "a caller before does not count as a question");
        assert!(kept.serves(), "others do not wait for the new one");
    }
}
