//! The cost of ordered groups for agents that use none: each waits for calls to hold the fleet's
//! store, or to act as a witness.

use std::sync::Arc;

use anyhow::Result;
use serde::Serialize;
use spinglass::{Node, Store};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{Idle, Plan, SETTLE_ROUNDS, inside};

/// The extra idle cost of an agent that has the store and witness roles enabled but never uses
/// them.
#[derive(Debug, Serialize)]
pub(super) struct Unused {
    pub(super) more_bytes: f64,
    pub(super) more_bytes_per_second: f64,
    /// The extra CPU use per agent, in percent of one core.
    pub(super) more_processor_percent: f64,
}

/// Enables the store and witness roles at every agent, as `spinglass agent` does, and measures the
/// idle cost added to `before`.
pub(super) async fn measure(plan: &Plan, nodes: &[Arc<Node>], before: &Idle) -> Result<Unused> {
    let _stores: Vec<Store> = nodes.iter().map(Store::new).collect();
    let _lending: JoinSet<()> = nodes.iter().map(|node| node.serve_as_witness()).collect();
    sleep(plan.round * SETTLE_ROUNDS).await;
    let after = inside::idle(plan, nodes).await?;
    Ok(Unused {
        more_bytes: after.resident_bytes - before.resident_bytes,
        more_bytes_per_second: after.bytes_per_second - before.bytes_per_second,
        more_processor_percent: after.processor_percent - before.processor_percent,
    })
}
