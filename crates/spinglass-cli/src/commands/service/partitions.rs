//! The commands for partitioned services: `service route` and `service partitions`.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use spinglass::Role;
use spinglass_agent::services::AssignmentInfo;
use tokio::time::{Instant, sleep};

use crate::output::{Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, ServiceRequest};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long `service route` waits for a partition to get an owner; enough for a new service's first
/// assignment or for a handover.
const OWNER_TIMEOUT: Duration = Duration::from_secs(10);
/// How long `service drain` waits without any partition being handed over before it gives up.
const MOVE_TIMEOUT: Duration = Duration::from_secs(120);

/// Prints the address of the instance that owns the partition of `key`, waiting up to
/// `OWNER_TIMEOUT` for an owner.
pub(super) async fn route(name: &str, key: &str, client: &Client, format: Format) -> Result<()> {
    let end = Instant::now() + OWNER_TIMEOUT;
    loop {
        let about = ServiceRequest::Route { name: name.into(), key: key.into() };
        let Answer::Route(route) = client.call_services(about).await? else {
            return Err(unexpected());
        };
        match &route.owner {
            Some(owner) => return format.print(&route, |_| format!("{}\n", owner.address)),
            None if Instant::now() < end => sleep(POLL_INTERVAL).await,
            None => bail!(
                "partition {} has no owner: see `spinglass service partitions {name}`",
                route.partition
            ),
        }
    }
}

/// Prints how many partitions each server of a service holds. Returns a failure verdict if any
/// partition has no owner.
pub(super) async fn show(name: &str, client: &Client, format: Format) -> Result<Verdict> {
    let answer = client.call_services(ServiceRequest::Partitions { name: name.into() }).await?;
    let Answer::Assignment(plan) = answer else { return Err(unexpected()) };
    let owned = plan.partitions.iter().flatten().filter(|it| it.role == Role::Owner).count();
    let all = plan.partitions.len();
    format.print(&plan, |plan| {
        format!(
            "{}{owned} of {all} partitions have an owner (assignment {})\n",
            servers(plan),
            plan.number
        )
    })?;
    Ok(Verdict::from(owned == all))
}

fn servers(plan: &AssignmentInfo) -> String {
    let mut counts = BTreeMap::<_, [usize; 5]>::new();
    for parts in &plan.partitions {
        let has_head = parts.iter().any(|it| it.role.may_serve());
        for part in parts {
            let column = match part.role {
                Role::Owner => 0,
                Role::Copy if has_head => 1,
                Role::Copying | Role::Taking => 2,
                Role::Releasing | Role::Dropping => 3,
                Role::Copy => 4,
            };
            counts.entry([part.name.clone(), part.address.clone()]).or_default()[column] += 1;
        }
    }
    let row = |(server, counts): ([String; 2], [usize; 5])| {
        server.into_iter().chain(counts.map(|it| it.to_string())).collect()
    };
    let rows: Vec<Vec<String>> = counts.into_iter().map(row).collect();
    table(&["server", "address", "owns", "copies", "coming", "going", "wait for it"], &rows)
}

/// Waits until a drained service on this machine serves no partition.
pub(super) async fn wait_until_handed_over(
    name: String,
    port: Option<u16>,
    client: &Client,
    format: Format,
) -> Result<()> {
    let (mut before, mut moved) = (None, Instant::now());
    loop {
        let answer =
            client.call_services(ServiceRequest::Owned { name: name.clone(), port }).await?;
        let Answer::Owned(owned) = answer else { return Err(unexpected()) };
        match before.replace(owned) {
            _ if owned == 0 => return Ok(()),
            None => format.say(&format!("handing over {owned} partitions")),
            Some(before) if owned < before => moved = Instant::now(),
            Some(_) => (),
        }
        ensure!(
            moved.elapsed() < MOVE_TIMEOUT,
            "{owned} partitions have not moved for two minutes: another instance must work and \
             copy them. The service stays drained; run this again to wait longer"
        );
        sleep(POLL_INTERVAL).await;
    }
}
