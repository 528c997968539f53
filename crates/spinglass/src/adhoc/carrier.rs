//! The sockets by which an ad hoc node reaches its neighbours.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsFd;
use std::task::{Context, Poll, ready};
use std::{fmt, fs, io};

use rustix::io::Errno;
use socket2::{Domain, InterfaceIndexOrAddress, SockRef, Socket, Type};
use tokio::io::ReadBuf;
use tokio::net::UdpSocket;

use super::Error;

#[derive(Debug)]
pub(super) enum Link {
    /// A network interface's name, and the broadcast or multicast address that reaches all nodes on
    /// it.
    Interface(String, SocketAddr),
    Modem(SocketAddr),
}

impl fmt::Display for Link {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Interface(name, _) => write!(formatter, "the interface {name}"),
            Self::Modem(address) => write!(formatter, "the modem at {address}"),
        }
    }
}

impl Link {
    const fn address(&self) -> SocketAddr {
        let (Self::Interface(_, address) | Self::Modem(address)) = self;
        *address
    }

    /// Opens a UDP socket for this link, and returns it with the interface index (0 for a modem).
    fn open(&self) -> io::Result<(UdpSocket, u32)> {
        let socket = Socket::new(Domain::for_address(self.address()), Type::DGRAM, None)?;
        socket.set_nonblocking(true)?;
        let index = match self {
            Self::Interface(name, all) => bind(&socket, name, *all)?,
            Self::Modem(address) => socket.connect(&(*address).into()).map(|()| 0)?,
        };
        Ok((UdpSocket::from_std(socket.into())?, index))
    }
}

#[cfg(target_os = "linux")]
fn interface_index(socket: impl AsFd, name: &str) -> io::Result<u32> {
    let missing =
        |_| io::Error::new(io::ErrorKind::NotFound, "no such interface: `ip link` lists them");
    rustix::net::netdevice::name_to_index(socket, name).map_err(missing)
}

#[cfg(not(target_os = "linux"))]
fn interface_index(_: impl AsFd, _: &str) -> io::Result<u32> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "ad hoc interfaces require Linux: use a modem"))
}

/// Binds a socket to an interface. Several nodes on one machine may share the port.
fn bind(socket: &Socket, name: &str, all: SocketAddr) -> io::Result<u32> {
    let index = interface_index(socket, name)?;
    #[cfg(target_os = "linux")]
    socket.bind_device(Some(name.as_bytes()))?;
    socket.set_reuse_address(true)?;
    match all.ip() {
        IpAddr::V4(Ipv4Addr::BROADCAST) => socket.set_broadcast(true)?,
        IpAddr::V4(group) => {
            socket.join_multicast_v4_n(&group, &InterfaceIndexOrAddress::Index(index))?;
        }
        IpAddr::V6(group) => socket.join_multicast_v6(&group, index)?,
    }
    let any: IpAddr =
        if all.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    socket.bind(&SocketAddr::new(any, all.port()).into())?;
    Ok(index)
}

#[derive(Debug)]
pub(super) struct Carrier {
    link: Link,
    socket: UdpSocket,
    index: u32,
    /// The most recent socket error since the last call of `take_fault`.
    fault: Option<io::Error>,
}

impl Carrier {
    pub(super) fn open(link: Link) -> Result<Self, Error> {
        let (socket, index) =
            link.open().map_err(|error| Error::Carrier(link.to_string(), error))?;
        Ok(Self { link, socket, index, fault: None })
    }

    /// Reopens the socket if its interface was removed and added again, which changes its index.
    pub(super) fn follow_interface(&mut self) {
        if let Link::Interface(name, _) = &self.link
            && interface_index(&self.socket, name).ok() != Some(self.index)
        {
            match self.link.open() {
                Ok(opened) => (self.socket, self.index) = opened,
                Err(error) => self.fault = Some(error),
            }
        }
    }

    /// Sends a datagram. On failure, records the error and treats the datagram as lost in transit.
    pub(super) fn send(&mut self, datagram: &[u8]) {
        if let Err(error) =
            SockRef::from(&self.socket).send_to(datagram, &self.link.address().into())
        {
            self.fault = Some(error);
        }
    }

    /// Receives a datagram. Returns its length; `None` after an error.
    pub(super) fn poll_receive(
        &mut self,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<Option<usize>> {
        let mut buffer = ReadBuf::new(buffer);
        let received = ready!(self.socket.poll_recv(cx, &mut buffer));
        Poll::Ready(
            received.map_err(|error| self.fault = Some(error)).ok().map(|()| buffer.filled().len()),
        )
    }

    /// Takes the last error, with advice on how to fix it.
    pub(super) fn take_fault(&mut self) -> Option<(String, &'static str)> {
        let error = self.fault.take()?;
        Some(match Errno::from_io_error(&error) {
            Some(Errno::PERM) => (
                format!("this machine's firewall drops frames for {}", self.link),
                "allow outgoing UDP to the team's port: see `nft list ruleset`",
            ),
            Some(Errno::MSGSIZE) => (
                format!("frames are too large for {}", self.link),
                "give all nodes a smaller --frame",
            ),
            _ => (format!("{} fails: {error}", self.link), "bring it up: the node keeps trying"),
        })
    }

    /// The interface's name, if the kernel filters its IPv4 frames by their source address.
    pub(super) fn reverse_path_filter(&self) -> Option<&str> {
        let Link::Interface(name, SocketAddr::V4(_)) = &self.link else { return None };
        let is_on = |name: &str| {
            let setting = fs::read_to_string(format!("/proc/sys/net/ipv4/conf/{name}/rp_filter"));
            setting.is_ok_and(|setting| setting.trim() != "0")
        };
        (is_on("all") || is_on(name)).then_some(name)
    }
}

/// The number of packets that the kernel's reverse path filter has dropped, on all interfaces.
pub(super) fn reverse_path_drops() -> Option<u64> {
    let text = fs::read_to_string("/proc/net/netstat").ok()?;
    let mut lines = text.lines().filter(|line| line.starts_with("TcpExt:"));
    let mut counters = lines.next()?.split(' ').zip(lines.next()?.split(' '));
    counters.find(|(name, _)| *name == "IPReversePathFilter")?.1.parse().ok()
}
