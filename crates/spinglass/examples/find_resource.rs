//! Finds the machine with the most free memory: first by descending from the root, zone by zone,
//! where the summaries point, and then by one query, which does the same.

mod common;

use std::time::Duration;

use common::{Outcome, number, root_until, start};
use spinglass::{Node, RowKind, Table, ZonePath};

/// The name, region and free memory in gigabytes of each example machine.
const MACHINES: [(&str, &str, i64); 6] = [
    ("ada", "/usa/ithaca", 12),
    ("bob", "/usa/ithaca", 3),
    ("cid", "/usa/boston", 48),
    ("dan", "/usa/boston", 7),
    ("eve", "/eu/paris", 31),
    ("fay", "/eu/lyon", 20),
];

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Outcome {
    let nodes = start(&MACHINES.map(|(name, region, _)| (name, region))).await?;
    // Each zone's summary has the maximum of all machines below it, and so points the way.
    let sql = "SELECT MAX(free) AS free FROM zone";
    nodes[0].table().install(&ZonePath::root(), "free", sql).await?;
    for (node, (.., free)) in nodes.iter().zip(MACHINES) {
        node.table().set("free", free).await?;
    }
    // Fay searches from another region.
    let asker: &Node = &nodes[5];
    root_until(asker, |root| number(root, "free") == 48).await?;

    let descended = find(&asker.table()).await?;
    println!("by descending: {} in {}", descended.0, descended.1);

    let sql = "SELECT id, zone, free FROM hosts WHERE free >= 30 ORDER BY free DESC LIMIT 1";
    let hosts = asker.table().query(sql).await?;
    let found = hosts.rows.first().ok_or("nobody has so much")?;
    println!("by a query: {:?}; whole: {}", found, hosts.reach.is_whole());

    assert_eq!(descended, ("cid".into(), ZonePath::parse("/usa/boston")?));
    assert_eq!(found.get("id").and_then(|id| id.as_text()), Some("cid"));
    Ok(())
}

/// Finds the machine with the most free memory, retrying the descent of the zone tree because
/// summaries may be stale.
async fn find(table: &Table) -> Outcome<(String, ZonePath)> {
    for _ in 0..100 {
        if let Some(found) = descend(table).await? {
            return Ok(found);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Err("the summaries keep pointing the wrong way".into())
}

/// Walks from the root zone to a machine, always into the child with the most free memory. Returns
/// `None` if a zone has less than its summary claimed.
async fn descend(table: &Table) -> Outcome<Option<(String, ZonePath)>> {
    let (mut zone, mut promised) = (ZonePath::root(), 0);
    loop {
        // Zones on this agent's path are in memory; for others, it asks an agent there.
        let here = table.zone(&zone).await?;
        let rows = here.rows.iter().map(|row| &row.row);
        let best = rows.max_by_key(|row| number(row.attributes(), "free"));
        let best = best.ok_or("the zone is empty")?;
        let free = number(best.attributes(), "free");
        println!("{zone}: {} has {free}", best.name());
        if free < promised {
            return Ok(None);
        }
        if best.kind() == RowKind::Agent {
            return Ok(Some((best.name().to_owned(), zone)));
        }
        (zone, promised) = (zone.child(best.name())?, free);
    }
}
