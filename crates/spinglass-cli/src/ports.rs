//! The listeners of an agent or a demo: on loopback, at their default port or at any other.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result, ensure};
use tokio::net::{TcpListener, UdpSocket};

/// The number of attempts to find a port that is free for both TCP and UDP.
const TRIES: usize = 8;

/// Describes one of the agent's listeners (HTTP, SQL or DNS): its command-line option and default
/// port.
#[derive(Debug)]
pub(crate) struct Port {
    option: &'static str,
    port: u16,
    /// A hint on how to enable remote access, appended to the error that rejects a non-loopback
    /// listen address.
    remote_advice: &'static str,
}

/// The defaults of the HTTP listener, which serves health checks, metrics and the fleet-wide table.
pub(crate) const HTTP: Port = Port {
    option: "http",
    port: 7780,
    remote_advice: "and use --http-remote, or a reverse proxy with TLS and authentication",
};
/// The defaults of the SQL listener, which serves the fleet-wide table over the PostgreSQL
/// protocol.
pub(crate) const SQL: Port =
    Port { option: "sql", port: 7754, remote_advice: "or set --sql-users and --sql-tls-cert" };

/// The defaults of the DNS listener, which resolves service names.
pub(crate) const DNS: Port = Port {
    option: "dns",
    port: 7753,
    remote_advice: "or name the clients' networks by --dns-allow",
};

/// The DNS server's UDP socket and TCP listener, bound to the same port.
#[derive(Debug)]
pub(crate) struct Both {
    pub(crate) udp: UdpSocket,
    pub(crate) tcp: TcpListener,
}

impl Both {
    async fn bind(address: SocketAddr) -> io::Result<Self> {
        let tcp = TcpListener::bind(address).await?;
        let udp = UdpSocket::bind(tcp.local_addr()?).await?;
        Ok(Self { udp, tcp })
    }
}

impl Port {
    /// Returns the port that this listener uses unless another is configured.
    pub(crate) const fn port(&self) -> u16 {
        self.port
    }

    /// Opens the listener at the address in `requested`, which must be loopback unless the listener
    /// has access control. Without an address, opens it at its default port or, if that is taken,
    /// at any port. An agent also works without a listener, so a failure is then only logged.
    ///
    /// # Errors
    /// The address in `requested` is not loopback, or can't be bound.
    pub(crate) async fn open(
        &self,
        requested: Option<SocketAddr>,
        is_disabled: bool,
        has_access_control: bool,
    ) -> Result<Option<TcpListener>> {
        if let Some(address) = requested {
            return self.open_at(address, has_access_control).await.map(Some);
        }
        if is_disabled {
            return Ok(None);
        }
        let mut opened = TcpListener::bind((Ipv4Addr::LOCALHOST, self.port)).await;
        if opened.is_err() {
            opened = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await;
        }
        Ok(opened.inspect_err(|error| tracing::warn!(%error, "cannot serve {}", self.option)).ok())
    }

    /// Like `open`, but also binds a UDP socket at the same port.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub(crate) async fn open_both(
        &self,
        requested: Option<SocketAddr>,
        is_disabled: bool,
        has_access_control: bool,
    ) -> Result<Option<Both>> {
        if let Some(address) = requested {
            self.check(Some(address), has_access_control)?;
            let opened = Both::bind(address).await;
            return opened.map(Some).with_context(|| self.bind_error(address));
        }
        if is_disabled {
            return Ok(None);
        }
        let mut opened = Both::bind((Ipv4Addr::LOCALHOST, self.port).into()).await;
        for _ in 0..TRIES {
            if opened.is_err() {
                opened = Both::bind((Ipv4Addr::LOCALHOST, 0).into()).await;
            }
        }
        Ok(opened.inspect_err(|error| tracing::warn!(%error, "cannot serve {}", self.option)).ok())
    }

    /// Refuses an address beyond loopback for a listener without access control.
    pub(crate) fn check(
        &self,
        address: Option<SocketAddr>,
        has_access_control: bool,
    ) -> Result<()> {
        let Self { option, remote_advice, .. } = self;
        ensure!(
            has_access_control || address.is_none_or(|it| it.ip().is_loopback()),
            "--{option} has no access control: give a loopback address, {remote_advice}"
        );
        Ok(())
    }

    fn bind_error(&self, address: SocketAddr) -> String {
        format!("cannot bind --{} to {address}", self.option)
    }

    async fn open_at(&self, address: SocketAddr, has_access_control: bool) -> Result<TcpListener> {
        self.check(Some(address), has_access_control)?;
        TcpListener::bind(address).await.with_context(|| self.bind_error(address))
    }
}
