//! The fleet's machines, under the names that people know them by.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use serde::{Deserialize, Serialize};
use spinglass::env::{Instant, timeout_at};
use spinglass::internal::current_member_names;
use spinglass::{LostZone, Node, RowKind, Table, TableRow, Value, ZonePath};

use crate::history::FailedMachineInfo;
use crate::{Agent, Result};

/// The number of leading digits of its member id that an agent without `--name` uses as its name.
const DEFAULT_NAME_DIGITS: usize = 8;
/// The maximum number of zones that are queried concurrently when listing machines.
const REQUESTS_MAX: usize = 8;
/// How long to wait for other regions when machine names are fetched only to annotate another
/// response.
pub const NAMES_TIMEOUT: Duration = Duration::from_secs(1);

/// A machine of the fleet, with its identity and state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Machine {
    /// The machine's member id.
    pub id: String,
    /// The address at which others reach the machine.
    pub address: String,
    /// The path of the zone that directly contains the machine.
    pub region: String,
    /// The machine's `--name`, or else its host name.
    pub name: String,
    /// The machine's state: `alive` or `failed`. An entry that is `lost` stands for a whole zone.
    pub state: String,
    /// The Spinglass version of the machine's agent, if that is alive and publishes the `agent`
    /// attribute.
    pub version: Option<String>,
}

impl From<&TableRow> for Machine {
    fn from(row: &TableRow) -> Self {
        let id = row.member().to_string();
        let hostname = row.attributes().get("hostname").and_then(Value::as_text);
        let agent = row.attributes().get("agent").and_then(Value::as_text);
        Self {
            name: display_name(&id, row.name(), hostname).into(),
            id,
            address: row.contacts().first().map(ToString::to_string).unwrap_or_default(),
            region: row.zone().to_string(),
            state: "alive".into(),
            version: agent.and_then(|it| it.strip_prefix("spinglass ")).map(String::from),
        }
    }
}

impl From<FailedMachineInfo> for Machine {
    fn from(FailedMachineInfo { name, zone, member, attributes, .. }: FailedMachineInfo) -> Self {
        let hostname = attributes.get("hostname").and_then(|it| it.as_str());
        let address = attributes.get("contacts").and_then(|it| it[0].as_str());
        Self {
            name: display_name(&member, &name, hostname).into(),
            id: member,
            address: address.unwrap_or("-").into(),
            region: zone,
            state: "failed".into(),
            version: None,
        }
    }
}

impl From<LostZone> for Machine {
    fn from(zone: LostZone) -> Self {
        let [id, address, name, state] = ["-", "-", "-", "lost"].map(String::from);
        Self { id, address, region: zone.path.to_string(), name, state, version: None }
    }
}

fn display_name<'a>(id: &str, name: &'a str, hostname: Option<&'a str>) -> &'a str {
    hostname.filter(|_| id.get(..DEFAULT_NAME_DIGITS) == Some(name)).unwrap_or(name)
}

/// The live machines of the agent's region, from memory.
pub(crate) async fn near(table: &Table) -> Vec<Machine> {
    let rows = table.rows().await.unwrap_or_default();
    let region = rows.last().into_iter().flat_map(|(_, rows)| rows);
    region.filter(|row| row.kind() == RowKind::Agent).map(|row| Machine::from(&**row)).collect()
}

/// Lists the live machines of every region that responds within `limit`. Also returns whether the
/// list is complete.
async fn everywhere(table: &Table, limit: Duration) -> (Vec<Machine>, bool) {
    let (deadline, own) = (Instant::now() + limit, table.region().await.ok());
    let (mut machines, mut is_complete) = (near(table).await, true);
    let (mut waiting, mut requests) = (vec![ZonePath::root()], FuturesUnordered::new());
    loop {
        waiting.retain(|zone| Some(zone) != own.as_ref());
        while requests.len() < REQUESTS_MAX
            && let Some(zone) = waiting.pop()
        {
            requests.push(async move { table.zone(&zone).await });
        }
        match timeout_at(deadline, requests.next()).await {
            Some(Some(Ok(zone))) => {
                is_complete &= zone.reach.is_whole();
                for row in zone.rows.iter().map(|it| &*it.row) {
                    match row.kind() {
                        RowKind::Agent => machines.push(row.into()),
                        _ => waiting.extend(zone.path.child(row.name())),
                    }
                }
            }
            Some(Some(Err(_))) => is_complete = false,
            Some(None) => return (machines, is_complete),
            None => return (machines, false),
        }
    }
}

/// The names of live machines, and the last known names of others, by member id.
pub async fn names(node: &Node) -> BTreeMap<String, String> {
    let table = node.table();
    let (live, _) = everywhere(&table, NAMES_TIMEOUT).await;
    let remembered = current_member_names(&table).await.all();
    let remembered = remembered.into_iter().map(|(id, name)| (id.to_string(), name));
    remembered.chain(live.into_iter().map(|it| (it.id, it.name))).collect()
}

impl Agent {
    /// Lists the live machines of the agent's region. If `timeout` is given, adds failed machines
    /// and lost zones, and queries the other regions. Also returns whether all of those responded.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn machines(&self, timeout: Option<Duration>) -> Result<(Vec<Machine>, bool)> {
        let table = self.node()?.table();
        let Some(timeout) = timeout else { return Ok((near(&table).await, true)) };
        let (alive, is_complete) = everywhere(&table, timeout).await;
        let failed = self.history().lost().into_iter().map(Machine::from);
        let lost = table.lost_zones().await?.into_iter().map(Machine::from);
        Ok((failed.chain(lost).chain(alive).collect(), is_complete))
    }
}
