//! The path through a relay: its settings, and the connection.

use std::net::SocketAddr;
use std::path::PathBuf;

use spinglass_core::Config;
use spinglass_crypto::{GroupKeys, SigningKey};
use spinglass_relay::{
    ClientTls, Connection, Credentials, Incoming, Proxy, RelayError, RelayUrl, Tunnel, Way, connect,
};

use crate::env::Scoped;
use crate::error::StartError;

/// The maximum number of datagram batches read from the relay tunnel per event-loop iteration.
const RUNS_PER_TURN: usize = 64;

/// The path by which others reach a member that has a relay.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum PathChoice {
    /// Uses a direct path, possibly through NAT, while other members can reach this one that way,
    /// and the relay otherwise.
    #[default]
    Auto,
    /// Direct: the relay is not used.
    Direct,
    /// Through the relay, always.
    Relay,
}

/// A builder's settings for relays.
#[derive(Debug, Default)]
pub struct RelayPlan {
    /// The relay's URL.
    pub url: Option<String>,
    /// Files with the roots of the relay's certificate.
    pub trust: Vec<PathBuf>,
    /// The HTTP proxy on the way to the relay.
    pub proxy: Option<String>,
    /// When the relay is used.
    pub path: PathChoice,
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
