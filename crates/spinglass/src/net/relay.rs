//! The path through a relay: its settings, and the connection.

use std::net::SocketAddr;
use std::path::PathBuf;

use spinglass_core::Config;
use spinglass_crypto::{GroupKeys, SigningKey};
use spinglass_relay::{
    ClientTls, Connection, Credentials, Incoming, Proxy, RelayError, RelayUrl, Tunnel, Way, connect,
};

use crate::builder::Builder;
use crate::env::Scoped;
use crate::error::StartError;
use crate::monitors::paths::PathChoice;

/// The maximum number of datagram batches read from the relay tunnel per event-loop iteration.
const RUNS_PER_TURN: usize = 64;

/// A builder's settings for relays.
#[derive(Debug, Default)]
pub(crate) struct RelayPlan {
    url: Option<String>,
    trust: Vec<PathBuf>,
    proxy: Option<String>,
    path: PathChoice,
}

impl Builder {
    /// Sets the relay server through which others reach this member, such as
    /// `wss://relay.example.org`, for networks that allow only outgoing TCP. The member advertises
    /// the address that the relay assigns, unless [`path`](Self::path) selects or finds a direct
    /// one.
    pub fn relay(mut self, url: impl Into<String>) -> Self {
        self.relay.url = Some(url.into());
        self
    }

    /// Adds a PEM file of root certificates for verifying the relay. May be called more than once.
    /// Default: the system's trust store.
    pub fn relay_trust_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.relay.trust.push(path.into());
        self
    }

    /// The HTTP proxy for the connection to the relay, such as `http://proxy.example.org:3128`.
    pub fn relay_proxy(mut self, proxy: impl Into<String>) -> Self {
        self.relay.proxy = Some(proxy.into());
        self
    }

    /// Sets whether a member with a relay is reached through it, directly, or whichever works.
    /// Default: [`PathChoice::Auto`].
    pub const fn path(mut self, path: PathChoice) -> Self {
        self.relay.path = path;
        self
    }
}

impl RelayPlan {
    /// Whether the member has a relay, and switches automatically between it and a direct path.
    pub(crate) fn is_auto(&self) -> bool {
        self.is_some() && self.path == PathChoice::Auto
    }

    /// Whether all traffic must go through the relay.
    pub(crate) fn is_forced(&self) -> bool {
        self.is_some() && self.path == PathChoice::Relay
    }

    /// Whether the member uses a relay.
    pub(crate) fn is_some(&self) -> bool {
        self.url.is_some() && self.path != PathChoice::Direct
    }

    /// Whether the relay is absent or on this machine. A malformed URL counts as local, since
    /// [`way`](Self::way) rejects it later.
    pub(crate) fn is_local(&self) -> bool {
        let is_local = |url: &String| url.parse().map_or(true, |url: RelayUrl| url.is_loopback());
        !self.is_some() || self.url.as_ref().is_none_or(is_local)
    }

    /// The settings for the connection to the relay; `None` without a relay.
    ///
    /// # Errors
    /// A setting is malformed, or the roots can't be read.
    pub(crate) fn way(
        &self,
        config: &Config,
        key: &SigningKey,
        group: &GroupKeys,
    ) -> Result<Option<Way>, StartError> {
        let Some(url) = self.url.as_ref().filter(|_| self.is_some()) else { return Ok(None) };
        let url: RelayUrl = url.parse()?;
        let tls = ClientTls::load(&self.trust)?;
        let proxy = self.proxy.as_deref().map(str::parse::<Proxy>).transpose()?;
        let credentials = Credentials {
            key: key.clone(),
            relay_keys: Some((config.link.epoch, group.relay_keys())),
            chain: config.security.as_ref().map(|security| security.chain.clone()),
        };
        Ok(Some(Way { url, tls, proxy, credentials }))
    }
}

/// The relay settings and initial connection, held until the node's event loop starts.
#[derive(Debug)]
pub(crate) struct RelayStart {
    way: Way,
    /// The initial connection to the relay; `None` if the relay was unreachable and the member
    /// starts without it.
    first: Option<Connection>,
}

impl RelayStart {
    /// Opens the initial connection to the relay server during startup.
    ///
    /// # Errors
    /// The connection fails, so that a wrong setting shows at the start. An unreachable relay is
    /// not an error if the member may also have a direct path, since the relay may come back.
    pub(crate) async fn new(way: Way, is_auto: bool) -> Result<Self, RelayError> {
        match connect(&way, 0).await {
            Ok(first) => Ok(Self { way, first: Some(first) }),
            Err(error @ RelayError::Unreachable { .. }) if is_auto => {
                tracing::warn!(%error, "starting without the relay");
                Ok(Self { way, first: None })
            }
            Err(error) => Err(error),
        }
    }

    /// The address at which others reach the member through the relay, if there is a connection.
    pub(crate) fn address(&self) -> Option<SocketAddr> {
        self.first.as_ref().map(Connection::address)
    }

    /// Spawns the task that maintains the connection.
    pub(crate) fn keep(self, tasks: &mut Vec<Scoped>) -> Tunnel {
        let tunnel = Tunnel::default();
        tasks.push(Scoped::spawn(tunnel.clone().run(self.way, self.first)));
        tunnel
    }
}

/// The datagrams that have arrived through a tunnel.
pub(crate) fn receive(tunnel: Option<&Tunnel>) -> Vec<Incoming> {
    let Some(tunnel) = tunnel else { return Vec::new() };
    std::iter::from_fn(|| tunnel.receive()).take(RUNS_PER_TURN).collect()
}

/// The new address at which others reach the member through the tunnel, if it has changed.
pub(crate) fn new_address(tunnel: &Tunnel) -> Option<SocketAddr> {
    tunnel.take_change().flatten()
}
