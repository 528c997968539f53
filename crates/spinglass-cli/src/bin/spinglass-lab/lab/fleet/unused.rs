//! The cost of ordered groups for agents that use none: each waits for calls to hold the fleet's
//! store, or to act as a witness.

use std::sync::Arc;

use anyhow::Result;
use serde::Serialize;
use spinglass::{Node, Store};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{Idle, Plan, SETTLE_ROUNDS, inside};

/// An agent's cost beyond that of one that does not wait for such calls.
#[derive(Debug, Serialize)]
pub(super) struct Unused {
    pub(super) more_bytes: f64,
    pub(super) more_bytes_per_second: f64,
    /// Percent of one core.
    pub(super) more_processor_percent: f64,
}

/// Lets every agent wait for such calls, as `spinglass agent` does.
pub(super) async fn measure(plan: &Plan, nodes: &[Arc<Node>], before: &Idle) -> Result<Unused> {
    let _stores: Vec<Store> = nodes.iter().map(|node| Store::new(node)).collect();
    let _lending: JoinSet<()> = nodes.iter().map(|node| node.serve_as_witness()).collect();
    sleep(plan.round * SETTLE_ROUNDS).await;
    let after = inside::idle(plan, nodes).await?;
    Ok(Unused {
        more_bytes: after.resident_bytes - before.resident_bytes,
        more_bytes_per_second: after.bytes_per_second - before.bytes_per_second,
        more_processor_percent: after.processor_percent - before.processor_percent,
    })
}
