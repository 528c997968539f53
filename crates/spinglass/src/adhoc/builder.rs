//! The builder that configures and starts an ad hoc node.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use spinglass_core::Instant;
use spinglass_core::adhoc::{Boot, Config, Node};
use spinglass_crypto::{GroupKeys, RealCrypto, SigningKey, random};
use tokio::task::JoinSet;

use super::carrier::{Carrier, Link};
use super::task::{self, Shared};
use super::{AdHoc, Error};

/// The UDP port of ad hoc nodes.
pub const PORT: u16 = 7712;

/// Configures and starts a node of an ad hoc wireless network.
#[derive(Debug)]
#[must_use]
pub struct Builder {
    keys: GroupKeys,
    own: Option<SigningKey>,
    config: Config,
    interfaces: Vec<String>,
    modems: Vec<SocketAddr>,
    group: Option<IpAddr>,
    port: u16,
}

impl AdHoc {
    /// Returns a builder for a node of the ad hoc network that shares `keys`. Do not reuse a
    /// fleet's key, because devices get lost.
    pub fn builder(keys: GroupKeys) -> Builder {
        let (own, config, interfaces, modems, group) = Default::default();
        Builder { keys, own, config, interfaces, modems, group, port: PORT }
    }
}

impl Builder {
    /// Adds an interface, such as `wlan0`. It must be there at the start, and may then come and go.
    pub fn interface(mut self, name: impl Into<String>) -> Self {
        self.interfaces.push(name.into());
        self
    }

    /// Adds a modem: a program that sends and receives frames as UDP datagrams at this address.
    pub fn modem(mut self, address: SocketAddr) -> Self {
        self.modems.push(address);
        self
    }

    /// Makes the node send to this IP multicast group on its interfaces, instead of using IPv4
    /// broadcast.
    pub const fn multicast(mut self, group: IpAddr) -> Self {
        self.group = Some(group);
        self
    }

    /// Sets the UDP port used on the network interfaces, instead of the default 7712.
    pub const fn port(mut self, port: u16) -> Self {
        self.port = port;
        self
    }

    /// Sets the node's signing key, so that its id stays the same across restarts.
    pub fn signing_key(mut self, key: SigningKey) -> Self {
        self.own = Some(key);
        self
    }

    /// Replaces the node's entire ad hoc protocol configuration.
    pub const fn config(mut self, config: Config) -> Self {
        self.config = config;
        self
    }

    /// Opens the configured interfaces and modems, and runs the node in a background task.
    ///
    /// # Errors
    /// A setting is out of range, or a carrier can't be opened.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub fn start(self) -> Result<AdHoc, Error> {
        let Self { keys, own, mut config, interfaces, modems, group, port } = self;
        if let Some(single) = group.filter(|group| !group.is_multicast()) {
            return Err(Error::Group(single));
        }
        // While a key changes, the oldest one is the one that all nodes have.
        config.epoch = keys.epochs().first().copied().unwrap_or_default();
        let own = own.unwrap_or_else(SigningKey::generate);
        let (id, crypto) = (own.member_id(), Box::new(RealCrypto::new(own, keys)));
        let shared =
            Arc::new(Shared::new(Node::new(Instant::START, config, crypto, Boot(random()))?));
        let all = SocketAddr::new(group.unwrap_or(IpAddr::V4(Ipv4Addr::BROADCAST)), port);
        let ways = interfaces.into_iter().map(|name| Link::Interface(name, all));
        let ways = ways.chain(modems.into_iter().map(Link::Modem));
        let carriers: Vec<Carrier> = ways.map(Carrier::open).collect::<Result<_, _>>()?;
        if carriers.is_empty() {
            return Err(Error::NoCarrier);
        }
        let mut tasks = JoinSet::new();
        tasks.spawn(task::run(Arc::clone(&shared), carriers));
        Ok(AdHoc { id, shared, _tasks: Arc::new(tasks) })
    }
}
