//! The doors of an agent or a demo: on loopback, at their default port or at any other.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result, ensure};
use tokio::net::{TcpListener, UdpSocket};

/// Tries to find a port that is free for both protocols.
const TRIES: usize = 8;

/// A kind of door.
#[derive(Debug)]
pub(crate) struct Door {
    option: &'static str,
    port: u16,
    /// Advice on how to serve other machines, too.
    beyond: &'static str,
}

/// The door for programs that speak HTTP: health, metrics and the table.
pub(crate) const HTTP: Door = Door {
    option: "http",
    port: 7780,
    beyond: "and let a proxy with TLS and a password stand before it",
};
/// The door for programs that speak PostgreSQL's protocol: the table.
pub(crate) const SQL: Door =
    Door { option: "sql", port: 7754, beyond: "or set --sql-users and --sql-tls-cert" };

/// The door for names of services by DNS.
pub(crate) const DNS: Door =
    Door { option: "dns", port: 7753, beyond: "or name the clients' networks by --dns-allow" };

/// Sockets for both protocols of DNS, at one port.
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

impl Door {
    /// The default port.
    pub(crate) const fn port(&self) -> u16 {
        self.port
    }

    /// Opens the door at the address in `asked`, which must be of loopback unless the door is
    /// guarded. Without an address, opens it at its default port or, if that is taken, at any port.
    /// An agent also works without a door, so a failure is then only logged.
    ///
    /// # Errors
    /// The address in `asked` is not of loopback, or can't be bound.
    pub(crate) async fn open(
        &self,
        asked: Option<SocketAddr>,
        is_shut: bool,
        is_guarded: bool,
    ) -> Result<Option<TcpListener>> {
        if let Some(address) = asked {
            return self.open_at(address, is_guarded).await.map(Some);
        }
        if is_shut {
            return Ok(None);
        }
        let mut opened = TcpListener::bind((Ipv4Addr::LOCALHOST, self.port)).await;
        if opened.is_err() {
            opened = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await;
        }
        Ok(opened.inspect_err(|error| tracing::warn!(%error, "no door for {}", self.option)).ok())
    }

    /// The same for a door with a UDP socket at the same port.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub(crate) async fn open_both(
        &self,
        asked: Option<SocketAddr>,
        is_shut: bool,
        is_guarded: bool,
    ) -> Result<Option<Both>> {
        if let Some(address) = asked {
            self.check(address, is_guarded)?;
            let opened = Both::bind(address).await;
            return opened.map(Some).with_context(|| self.taken(address));
        }
        if is_shut {
            return Ok(None);
        }
        let mut opened = Both::bind((Ipv4Addr::LOCALHOST, self.port).into()).await;
        for _ in 0..TRIES {
            if opened.is_err() {
                opened = Both::bind((Ipv4Addr::LOCALHOST, 0).into()).await;
            }
        }
        Ok(opened.inspect_err(|error| tracing::warn!(%error, "no door for {}", self.option)).ok())
    }

    fn check(&self, address: SocketAddr, is_guarded: bool) -> Result<()> {
        let Self { option, beyond, .. } = self;
        ensure!(
            is_guarded || address.ip().is_loopback(),
            "--{option} serves this machine alone: give an address of loopback, {beyond}"
        );
        Ok(())
    }

    fn taken(&self, address: SocketAddr) -> String {
        format!("--{} can't have {address}", self.option)
    }

    async fn open_at(&self, address: SocketAddr, is_guarded: bool) -> Result<TcpListener> {
        self.check(address, is_guarded)?;
        TcpListener::bind(address).await.with_context(|| self.taken(address))
    }
}
