//! The order in which an agent stops.
//!
//! MQTT clients are disconnected first, so that they move to another agent. Work that holds locks
//! stops next, while the locks are still valid. Then the agent hands its journals and the store
//! over, and last it leaves the group.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use spinglass::{Node, Store};
use spinglass_agent::Agent;
use spinglass_agent::services::Registry;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long the MQTT server and local services may take to stop after a signal. It leaves enough of
/// [`crate::ending::STOP_TIMEOUT`] to hand over the store (20 s) and leave the fleet.
const SERVICES_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the node may take to send waiting messages and to announce that it leaves.
const GOOD_BYE_TIMEOUT: Duration = Duration::from_secs(4);

/// The components of a running agent that shutdown must stop in order.
pub(super) struct Parts {
    pub(super) node: Arc<Node>,
    pub(super) store: Store,
    pub(super) registry: Registry,
    pub(super) mqtt: Option<super::mqtt::Running>,
    pub(super) agent: Agent,
    /// The agent's background tasks, such as event handlers and API servers, which are aborted at
    /// shutdown.
    pub(super) tasks: JoinSet<()>,
}

impl Parts {
    /// Stops the agent's components in order. A stop caused by a signal has a time limit, since a
    /// service manager is waiting. The agent is then expected to restart, so it may remain a voter
    /// in the store.
    pub(super) async fn stop(mut self, was_signalled: bool) -> Result<()> {
        let start = Instant::now();
        if let Some(mqtt) = self.mqtt {
            mqtt.stop().await;
        }
        self.tasks.shutdown().await;
        self.agent.save_retained().await;
        let limit = if was_signalled { SERVICES_TIMEOUT } else { Duration::MAX };
        if timeout(limit.saturating_sub(start.elapsed()), self.registry.close()).await.is_err() {
            tracing::warn!("services did not step down in time: leaving the store anyway");
        }
        // Journals change their holders in the store.
        let journals = if was_signalled { Ok(()) } else { self.node.journals().leave().await };
        let handover = if was_signalled {
            self.store.stop().await;
            Ok(())
        } else {
            self.store.leave().await
        };
        // `leave` takes a reference, since threads that compute for a client may still hold the
        // node.
        let left = self.node.leave(GOOD_BYE_TIMEOUT).await;
        handover?;
        journals?;
        Ok(left?)
    }
}
