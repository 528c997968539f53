//! The fleet's store, ordered groups, services, bans and MQTT clients as SQL tables.

use std::collections::BTreeMap;

use rusqlite::types::Value as Cell;
use spinglass::{Instance, Instances, Node, PartitionError, Partitions, Store, Time, Value};
use spinglass_agent::bans::BanInfo;
use spinglass_agent::ordered::GroupInfo;
use spinglass_agent::queues::QueueInfo;
use spinglass_agent::types::{EntryInfo, LockInfo, ValueInfo};
use spinglass_agent::{Agent, Result, machines};
use spinglass_mqtt::{Broker, ClientInfo};

use super::keys::TABLE;
use super::live::{Condition, Shape, Source};
use super::types::{Holds, cell};

/// The column index of `value` in the `kv` table. Like the name columns declared next, it is
/// costly, so it is filled only if the statement uses it.
const VALUE: usize = 1;
const HOLDER_NAME: usize = 4;
const SEQUENCER_NAME: usize = 8;

/// Names of machines, by member id.
type Names = BTreeMap<String, String>;

/// A SQL table of fleet state other than membership, such as the store's keys, locks, services or
/// bans.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FleetTable {
    Keys,
    Locks,
    Groups,
    Services,
    Instances,
    Partitions,
    Bans,
    MqttClients,
    Queues,
    /// The `items` table of published, expiring keyed records. Its columns are defined in
    /// `live::items`, and its scans in `vtab::items`.
    Items,
}

/// Returns the definitions of the SQL tables for fleet state other than membership, such as keys
/// and locks.
pub(super) fn shapes() -> Vec<Shape> {
    let shape = |name: &str, source, columns: &[(&str, Holds)]| {
        let columns = columns.iter().map(|(name, holds)| ((*name).to_owned(), *holds)).collect();
        Shape { name: name.into(), source: Source::FleetTable(source), columns }
    };
    let keys = [
        ("key", Holds::Text),
        ("value", Holds::Text),
        ("revision", Holds::Int),
        ("ttl", Holds::Int),
    ];
    let locks = [
        ("name", Holds::Text),
        ("holder", Holds::Text),
        ("fence", Holds::Int),
        ("waiting", Holds::Int),
        ("holder_name", Holds::Text),
    ];
    let groups = [
        ("topic", Holds::Text),
        ("paused", Holds::Bool),
        ("members", Holds::Int),
        ("keepers", Holds::Int),
        ("position", Holds::Int),
        ("lag", Holds::Int),
        ("sequencer", Holds::Text),
        ("part", Holds::Text),
        ("sequencer_name", Holds::Text),
    ];
    let services = [("name", Holds::Text), ("instances", Holds::Int), ("usable", Holds::Int)];
    let instances = [
        ("service", Holds::Text),
        ("agent", Holds::Text),
        ("zone", Holds::Text),
        ("address", Holds::Text),
        ("port", Holds::Int),
        ("state", Holds::Text),
        ("healthy", Holds::Bool),
        ("weight", Holds::Int),
        ("tags", Holds::Text),
        ("reason", Holds::Text),
    ];
    let partitions = [
        ("service", Holds::Text),
        ("partition", Holds::Int),
        ("server", Holds::Text),
        ("address", Holds::Text),
        ("port", Holds::Int),
        ("role", Holds::Text),
    ];
    let bans = [
        ("rule", Holds::Text),
        ("address", Holds::Text),
        ("until", Holds::Time),
        ("failures", Holds::Int),
        ("machines", Holds::Int),
        ("enforced", Holds::Bool),
        ("manual", Holds::Bool),
    ];
    let mqtt_clients = [
        ("id", Holds::Text),
        ("user", Holds::Text),
        ("address", Holds::Text),
        ("version", Holds::Text),
        ("transport", Holds::Text),
        ("connected", Holds::Bool),
        ("since", Holds::Time),
        ("subscriptions", Holds::Int),
        ("queued", Holds::Int),
        ("dropped", Holds::Int),
    ];
    let queues = [
        ("name", Holds::Text),
        ("topic", Holds::Text),
        ("workers", Holds::Int),
        ("backlog", Holds::Int),
        ("oldest", Holds::Float),
        ("waiting", Holds::Int),
        ("running", Holds::Int),
        ("failed", Holds::Int),
    ];
    vec![
        shape("partitions", FleetTable::Partitions, &partitions),
        shape("services", FleetTable::Services, &services),
        shape("instances", FleetTable::Instances, &instances),
        shape(TABLE, FleetTable::Keys, &keys),
        shape("locks", FleetTable::Locks, &locks),
        shape("ordered", FleetTable::Groups, &groups),
        shape("bans", FleetTable::Bans, &bans),
        shape("mqtt_clients", FleetTable::MqttClients, &mqtt_clients),
        shape("queues", FleetTable::Queues, &queues),
    ]
}

/// Fetches the rows of `table`. May omit keys that fail `conditions`, and columns not in `used`.
/// With `is_passive`, never creates the store, and fails at once during an outage.
pub(super) async fn rows(
    table: FleetTable,
    conditions: &[Condition],
    used: &[usize],
    agent: &Agent,
    is_passive: bool,
) -> Result<Vec<Vec<Cell>>> {
    let node = &*agent.node()?;
    if table == FleetTable::Bans {
        return Ok(agent.bans()?.into_iter().map(ban_row).collect());
    }
    if table == FleetTable::MqttClients {
        return Ok(agent.broker().into_iter().flat_map(Broker::clients).map(client_row).collect());
    }
    if table == FleetTable::Queues {
        return Ok(agent.queues().await?.queues.into_iter().map(queue_row).collect());
    }
    if table == FleetTable::Groups {
        let names = names_if(used.contains(&SEQUENCER_NAME), node).await;
        return Ok(agent.ordered_groups()?.into_iter().map(|it| group_row(it, &names)).collect());
    }
    if matches!(table, FleetTable::Services | FleetTable::Instances) {
        let all = node.services().everywhere().await?;
        let all = all.iter();
        return Ok(match table {
            FleetTable::Services => {
                all.map(|(name, instances)| service_row(name, instances)).collect()
            }
            _ => all.flat_map(|(_, instances)| instances.iter().map(|it| row(it))).collect(),
        });
    }
    if is_passive && !agent.store_exists()? {
        return Ok(Vec::new());
    }
    if table == FleetTable::Partitions {
        return partition_rows(node, agent.store()?).await;
    }
    if table == FleetTable::Locks {
        let locks = agent.locks().await?;
        let names = names_if(used.contains(&HOLDER_NAME), node).await;
        return Ok(locks.into_iter().map(|it| lock_row(it, &names)).collect());
    }
    let entries = match only_key(conditions) {
        Some(key) => {
            let entry = agent.get_key(key).await?;
            entry.map(|entry| (key.to_owned(), entry)).into_iter().collect()
        }
        None => agent.snapshot("").await?.entries,
    };
    let rows = entries.into_iter().map(|(key, mut entry)| {
        if !used.contains(&VALUE) {
            entry.value.clear();
        }
        key_row(EntryInfo::new(key, &entry))
    });
    Ok(rows.collect())
}

async fn names_if(is_needed: bool, node: &Node) -> Names {
    if is_needed { machines::names(node).await } else { Names::new() }
}

fn machine_name(member: &str, names: &Names) -> Cell {
    names.get(member).cloned().map_or(Cell::Null, Cell::Text)
}

/// The key of a `key = '...'` condition on the `kv` table, if there is one, so that only that key
/// need be read.
pub(super) fn only_key(conditions: &[Condition]) -> Option<&str> {
    conditions.iter().find_map(|condition| match &condition.value {
        Cell::Text(key) if (condition.column, condition.operator) == (0, "=") => Some(key.as_str()),
        _ => None,
    })
}

async fn partition_rows(node: &Node, store: &Store) -> Result<Vec<Vec<Cell>>> {
    let all = node.services().everywhere().await?;
    let (partitions, mut rows) = (Partitions::new(node, store), Vec::new());
    for (name, _) in
        all.iter().filter(|(_, all)| all.iter().any(|it| it.service.partitions.is_some()))
    {
        let plan = match partitions.assignment(name).await {
            Err(PartitionError::Unknown(_)) => continue,
            plan => plan?,
        };
        for partition in 0..plan.layout().partitions {
            rows.extend(plan.roles(partition).map(|(server, role)| {
                vec![
                    Cell::Text(name.into()),
                    count(partition.into()),
                    Cell::Text(server.name.clone()),
                    Cell::Text(server.address.ip().to_string()),
                    count(server.address.port().into()),
                    Cell::Text(role.word().into()),
                ]
            }));
        }
    }
    Ok(rows)
}

fn service_row(name: &str, instances: &Instances) -> Vec<Cell> {
    let usable = instances.iter().filter(|it| it.service.health.is_usable()).count();
    vec![Cell::Text(name.into()), count(instances.len() as u64), count(usable as u64)]
}

fn row(instance: &Instance) -> Vec<Cell> {
    let Instance { service, agent, zone, address, .. } = instance;
    vec![
        Cell::Text(service.name.clone()),
        Cell::Text(agent.to_string()),
        Cell::Text(zone.to_string()),
        Cell::Text(address.ip().to_string()),
        count(address.port().into()),
        Cell::Text(service.health.word().into()),
        Cell::Integer(service.health.is_usable().into()),
        count(service.weight.into()),
        Cell::Text(service.tags.join(" ")),
        if service.reason.is_empty() { Cell::Null } else { Cell::Text(service.reason.clone()) },
    ]
}

fn ban_row(ban: BanInfo) -> Vec<Cell> {
    vec![
        Cell::Text(ban.rule),
        Cell::Text(ban.address),
        time(ban.until),
        count(ban.failures.into()),
        count(ban.machines.into()),
        Cell::Integer(ban.enforced.into()),
        Cell::Integer(ban.manual.into()),
    ]
}

fn client_row(client: ClientInfo) -> Vec<Cell> {
    vec![
        Cell::Text(client.id),
        client.user.map_or(Cell::Null, Cell::Text),
        client.address.map_or(Cell::Null, Cell::Text),
        Cell::Text(client.version),
        Cell::Text(client.transport),
        Cell::Integer(client.connected.into()),
        time(client.since),
        count(client.subscriptions),
        count(client.queued),
        count(client.dropped),
    ]
}

fn queue_row(queue: QueueInfo) -> Vec<Cell> {
    let oldest = queue.oldest.map_or(Cell::Null, Cell::Real);
    vec![
        Cell::Text(queue.group),
        Cell::Text(queue.topic),
        count(queue.workers),
        count(queue.backlog),
        oldest,
        count(queue.waiting),
        count(queue.running),
        count(queue.failed),
    ]
}

fn key_row(entry: EntryInfo) -> Vec<Cell> {
    let value = match entry.value {
        ValueInfo::Text(text) => text,
        ValueInfo::Hex(hex) => format!("\\x{hex}"),
    };
    let ttl = entry.ttl.map_or(Cell::Null, count);
    vec![Cell::Text(entry.key), Cell::Text(value), count(entry.revision), ttl]
}

fn lock_row(lock: LockInfo, names: &Names) -> Vec<Cell> {
    let LockInfo { name, holder, fence, waiting } = lock;
    let holder_name = machine_name(&holder, names);
    vec![Cell::Text(name), Cell::Text(holder), count(fence), count(waiting as u64), holder_name]
}

fn group_row(group: GroupInfo, names: &Names) -> Vec<Cell> {
    let sequencer_name = machine_name(&group.sequencer, names);
    let numbers = [group.members.len() as u64, group.keepers.len() as u64, group.position];
    let start = [Cell::Text(group.topic), Cell::Integer(group.paused.into())];
    let end = [
        count(group.lag as u64),
        Cell::Text(group.sequencer),
        Cell::Text(group.part.name().into()),
        sequencer_name,
    ];
    start.into_iter().chain(numbers.map(count)).chain(end).collect()
}

fn time(unix_seconds: f64) -> Cell {
    cell(&Value::Time(Time((unix_seconds * 1e6).round() as i64)))
}

fn count(count: u64) -> Cell {
    Cell::Integer(i64::try_from(count).unwrap_or(i64::MAX))
}
