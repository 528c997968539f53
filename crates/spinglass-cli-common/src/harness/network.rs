//! The network between members as processes on loopback, and whether IP multicast works there.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::ValueEnum;
use socket2::{Domain, Protocol, Socket, Type};

use crate::member::protocol::Setup;

/// The command-line choice between IP multicast and unicast trees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Mode {
    /// IP multicast if it works here, else trees
    Auto,
    /// IP multicast, or fail
    Multicast,
    /// Unicast trees
    Trees,
}

/// How packets are spread: by IP multicast or by unicast.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spread {
    multicast: Option<SocketAddr>,
}

/// The first three bytes of the IP multicast address, within the organisation-local range
/// 239.192.0.0/14 (RFC 2365). The last byte is random, to keep experiments apart.
const GROUP_NETWORK: [u8; 3] = [239, 192, 77];
/// How long to wait for the test datagram when checking whether IP multicast works.
const PROBE_TIME: Duration = Duration::from_millis(300);

impl Spread {
    /// Chooses between IP multicast and unicast; probes whether IP multicast works.
    ///
    /// # Errors
    /// IP multicast was asked for and does not work.
    pub fn choose(mode: Mode) -> Result<Self> {
        let probed = || probe().context("IP multicast does not work on loopback here");
        match mode {
            Mode::Trees => Ok(Self { multicast: None }),
            Mode::Multicast => Ok(Self { multicast: Some(probed()?) }),
            Mode::Auto => Ok(Self { multicast: probed().ok() }),
        }
    }

    /// Spreads packets through this IP multicast group, which must be known to work.
    pub const fn by_group(group: SocketAddr) -> Self {
        Self { multicast: Some(group) }
    }

    /// Returns the transport's display name: "IP multicast" or "unicast trees".
    pub const fn name(&self) -> &'static str {
        if self.multicast.is_some() { "IP multicast" } else { "unicast trees" }
    }

    /// The address of the IP multicast group, if the members use one.
    pub const fn multicast(&self) -> Option<SocketAddr> {
        self.multicast
    }

    /// Returns member settings that use this transport (IP multicast or unicast) and a new random
    /// group key.
    pub fn setup(&self, datagram_bytes: Option<usize>) -> Setup {
        Setup {
            group_key: spinglass_crypto::random(),
            datagram_bytes,
            multicast: self.multicast,
            ..Setup::default()
        }
    }
}

/// Checks that IP multicast works on loopback by sending a datagram to a random group and receiving
/// it. Returns the group's address.
fn probe() -> io::Result<SocketAddr> {
    let [a, b, c] = GROUP_NETWORK;
    let [d] = spinglass_crypto::random::<1>();
    let group = Ipv4Addr::new(a, b, c, d);
    let receiver = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
    receiver.bind(&SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)).into())?;
    receiver.join_multicast_v4(&group, &Ipv4Addr::LOCALHOST)?;
    receiver.set_read_timeout(Some(PROBE_TIME))?;
    let receiver = std::net::UdpSocket::from(receiver);
    let address = SocketAddr::V4(SocketAddrV4::new(group, receiver.local_addr()?.port()));
    let sender = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
    sender.set_multicast_if_v4(&Ipv4Addr::LOCALHOST)?;
    sender.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
    sender.send_to(b"spinglass", &address.into())?;
    let mut buffer = [0; 16];
    receiver.recv_from(&mut buffer)?;
    Ok(address)
}
