//! The broker behind the MQTT front end: sessions, retained messages and wills, across all agents.
//!
//! `state/` decides, `host/` connects it to the node and the disk, and a [`Client`] is one
//! connection. `docs/internals/mqtt.md` explains the design.

mod alarms;
mod client;
mod fuzz;
mod host;
mod log;
mod native;
mod rights;
mod state;
mod topic;
mod types;
mod wire;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use spinglass::Node;
use spinglass::env::Scoped;

pub use self::client::Client;
#[doc(hidden)]
pub use self::fuzz::exercise;
use self::host::Host;
pub use self::rights::Rights;
pub use self::topic::{is_topic_filter, is_topic_name};
pub use self::types::{
    BrokerStats, ClientInfo, Connect, Delivery, Message, Properties, Refusal, RetainHandling,
    SubscribeOptions,
};

/// The largest packet that a client may send.
pub const PACKET_BYTES_MAX: usize = 2 << 20;
/// User properties of one packet.
pub const USER_PROPERTIES_MAX: usize = 256;
/// The unacknowledged messages that a client is asked to keep to. More are accepted.
pub const RECEIVE_MAX: u16 = 1024;

/// A handle to the broker, which runs until its last clone is dropped.
#[derive(Clone)]
pub struct Broker {
    host: Arc<Host>,
    _tasks: Arc<Vec<Scoped>>,
}

impl Broker {
    /// Starts a node's only broker. It keeps retained messages in `file`, if one is given.
    ///
    /// # Errors
    /// The file cannot be read, or the fleet's rules deny the broker's topics.
    pub async fn start(node: &Node, file: Option<PathBuf>) -> crate::Result<Self> {
        let (host, tasks) = Host::start(node, file).await?;
        Ok(Self { host, _tasks: Arc::new(tasks) })
    }

    /// Waits until the other agents' retained messages are fetched, for at most two minutes.
    pub async fn ready(&self) {
        // The sender lives as long as `self`.
        let _ = self.host.is_ready.subscribe().wait_for(|it| *it).await;
    }

    /// Whether that is over.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        *self.host.is_ready.borrow()
    }

    /// Whether the agent was starting or paused until a moment ago, so that clients have waited.
    #[must_use]
    pub fn has_stalled(&self) -> bool {
        self.host.has_stalled()
    }

    /// Ends all connections, publishes their wills, and waits up to 3 s to send and save the rest.
    pub async fn stop(&self) {
        self.host.stop().await;
    }

    /// Starts or resumes a session.
    ///
    /// # Errors
    /// The client id or the will is refused, or the agent is stopping.
    pub fn connect(&self, connect: Connect) -> Result<Client, Refusal> {
        let link = self.host.with(|state| state.connect(connect))?;
        Ok(Client::new(Arc::clone(&self.host), link))
    }

    /// Counts a refusal, by the broker or by the front end.
    pub fn count_refusal(&self) {
        self.host.lock().stats.refused += 1;
    }

    /// The gauges and counters.
    #[must_use]
    pub fn stats(&self) -> BrokerStats {
        self.host.lock().stats()
    }

    /// This agent's sessions, sorted by client id.
    #[must_use]
    pub fn clients(&self) -> Vec<ClientInfo> {
        let mut clients = self.host.lock().clients();
        clients.sort_by(|one, other| one.id.cmp(&other.id));
        clients
    }
}

impl fmt::Debug for Broker {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Broker").finish_non_exhaustive()
    }
}
