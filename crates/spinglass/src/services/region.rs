//! Keeps the catalogue of the agent's region up to date.
//!
//! Invariants: a refresh never waits for another machine; while the object with a machine's
//! services is being fetched, its previous services stay.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::object::{ObjectName, ObjectState};
use spinglass_core::table::{TableRow, Value};
use spinglass_core::{MemberId, Node};
use tokio::sync::watch;

use super::catalogue::{Catalogue, Location, grouped};
use super::instance::{Contact, Instance};
use super::{SERVICES_ATTRIBUTE as ATTRIBUTE, Services};
use crate::table::{Table, path_of};
use spinglass_node::env::{sleep, timeout};
use spinglass_node::error::{Closed, TableError};

/// The minimum interval between refreshes for the rows of others: in a large region, some row is
/// always changing.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// The time between two checks for machines that do not answer, while there are services.
const DOUBT_EVERY: Duration = Duration::from_millis(500);
/// How long a new agent waits for other agents' table rows before it serves its first service
/// catalogue.
const JOIN_WITHIN: Duration = Duration::from_secs(3);
/// The size limit, in bytes, of one machine's service list when stored as an object. Larger lists
/// are ignored.
const TEXT_BYTES_MAX: usize = 128 << 10;

/// One agent's parsed service instances, with the attribute value and location from which they were
/// built.
#[derive(Debug, Default)]
struct Advertised {
    value: Value,
    text: String,
    location: Option<Location>,
    instances: Vec<Arc<Instance>>,
}

/// Where an agent's service list comes from.
#[derive(Debug, Clone, Copy)]
enum Source<'a> {
    Own(&'a str),
    /// The attribute in its row.
    Row(&'a Value),
}

#[derive(Debug)]
struct Region {
    services: Services,
    table: Table,
    own_text: watch::Receiver<Option<String>>,
    agents: BTreeMap<MemberId, Advertised>,
    catalogue: Arc<Catalogue>,
    /// Whether any agent's service list, stored outside its table row, is still being fetched.
    is_fetching: bool,
}

/// Keeps the region's service catalogue up to date until the node stops.
pub(super) async fn keep(services: Services, updates: watch::Sender<Arc<Catalogue>>) {
    let (table, agents, catalogue) = (services.table(), BTreeMap::new(), Arc::default());
    let own_text = services.shared.services.own_text.subscribe();
    let mut region = Region { services, table, own_text, agents, catalogue, is_fetching: false };
    // An agent whose seeds do not answer serves what it has.
    let _ = timeout(JOIN_WITHIN, region.join()).await;
    // That wait may have ended within a refresh.
    region.catalogue = Arc::default();
    while region.refresh().await.is_ok() {
        if !Arc::ptr_eq(&updates.borrow(), &region.catalogue) {
            updates.send_replace(Arc::clone(&region.catalogue));
        }
        if region.changed().await.is_err() {
            return;
        }
    }
}

impl Region {
    /// Waits until the next refresh is due.
    async fn changed(&mut self) -> Result<(), Closed> {
        let Self { table, own_text, agents, is_fetching, .. } = self;
        let others = async {
            if !*is_fetching {
                tokio::select! {
                    biased;
                    changed = table.changed() => changed?,
                    () = sleep(DOUBT_EVERY), if !agents.is_empty() => (),
                }
            }
            sleep(CHECK_EVERY).await;
            Ok(())
        };
        tokio::select! {
            biased;
            Ok(()) = own_text.changed() => Ok(()),
            result = others => result,
        }
    }

    /// Waits until the other agents' table rows have arrived. Otherwise a restarting agent would
    /// give its proxy an empty instance list.
    async fn join(&mut self) -> Result<(), TableError> {
        let mut known = 1;
        loop {
            let see = |node: &Node| (!node.table().is_synchronized(), node.member_count());
            let (is_joining, count) = self.table.inspect(see).await?;
            self.refresh().await?;
            if !is_joining && count == known && !self.is_fetching {
                return Ok(());
            }
            known = count;
            sleep(CHECK_EVERY).await;
        }
    }

    /// Reads the region's rows, and makes a new catalogue if services or policies have changed.
    async fn refresh(&mut self) -> Result<(), TableError> {
        let own_text = self.own_text.borrow_and_update().clone();
        let see =
            |it: &Node| (it.id(), path_of(it), it.doubted(), it.silent(), it.table().policies());
        let (own, path, doubted, silent, policy_rows) = self.table.inspect(see).await?;
        let Some((region, rows)) = path.last() else { return Ok(()) };
        let has_others = path.iter().rev().skip(1).any(|(_, rows)| rows.len() > 1);
        let shared = Arc::clone(&self.services.shared);
        let policies = &shared.services.policies;
        let mut is_changed = policies.follow(policy_rows)
            || self.catalogue.region.as_ref() != Some(region)
            || self.catalogue.has_others != has_others;
        let (mut present, with_attributes) = (BTreeMap::new(), policies.has_any());
        self.is_fetching = false;
        for row in rows {
            let source = match own_text.as_deref().filter(|_| row.member() == own) {
                Some("") => None,
                Some(text) => Some(Source::Own(text)),
                None => row.attributes().get(ATTRIBUTE).map(Source::Row),
            };
            let Some((source, address)) = source.zip(row.contacts().first()) else { continue };
            let contact = match row.key() {
                key if silent.contains(&key) => Contact::Silent,
                key if doubted.contains(&key) => Contact::Doubtful,
                _ => Contact::Answers,
            };
            let location = Location {
                agent: row.name().into(),
                member: Some(row.member()),
                zone: region.clone(),
                address: *address,
                contact,
                distance: 0,
                attributes: with_attributes.then(|| Arc::new(row.attributes().clone())),
            };
            present.insert(row.member(), row.version().incarnation);
            is_changed |= self.read(row, source, location).await;
        }
        is_changed |= self.agents.len() != present.len() || self.catalogue.incarnations != present;
        if is_changed {
            self.agents.retain(|member, _| present.contains_key(member));
            let mut services = grouped(self.agents.values().flat_map(|it| &it.instances).cloned());
            policies.apply_all(&mut services, has_others, &shared.alarms);
            let region = Some(region.clone());
            self.catalogue =
                Arc::new(Catalogue { services, region, has_others, incarnations: present });
        }
        Ok(())
    }

    /// Reads an agent's services. Returns whether they have changed.
    async fn read(&mut self, row: &TableRow, source: Source<'_>, location: Location) -> bool {
        let advertised = self.agents.entry(row.member()).or_default();
        match source {
            Source::Own(text) if advertised.text != text => {
                (advertised.text, advertised.location) = (text.into(), None);
            }
            Source::Row(value) if advertised.value != *value => {
                match text_now(&self.table, value).await {
                    Some(text) => {
                        (advertised.value, advertised.text, advertised.location) =
                            (value.clone(), text, None);
                    }
                    None => self.is_fetching = true,
                }
            }
            Source::Own(_) | Source::Row(_) => (),
        }
        if advertised.location.as_ref() == Some(&location) {
            return false;
        }
        advertised.instances = location.instances(&advertised.text);
        advertised.location = Some(location);
        true
    }
}

/// Returns the service list in a table row's attribute, or `None` while the separate object that
/// holds it is being fetched.
async fn text_now(table: &Table, value: &Value) -> Option<String> {
    let Some(object) = ObjectName::of_value(value) else {
        return Some(value.as_text().unwrap_or_default().into());
    };
    if object.bytes() > TEXT_BYTES_MAX {
        return Some(String::new());
    }
    table.fetch_object(&object).await.ok()?;
    let ObjectState::Held(bytes) = table.object_state(&object).await.ok()? else { return None };
    Some(String::from_utf8_lossy(&bytes).into_owned())
}
