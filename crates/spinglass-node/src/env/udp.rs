//! A UDP socket that sends and receives runs of datagrams.

use std::io::{self, IoSliceMut};
use std::net::{Ipv4Addr, SocketAddr};
use std::task::{Context, Poll};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::{SockRef, Socket};
use tokio::io::Interest;

#[cfg(any(test, feature = "simulation"))]
use super::simulated;

#[derive(Debug)]
pub(crate) enum UdpSocket {
    Real(tokio::net::UdpSocket, UdpSocketState),
    #[cfg(any(test, feature = "simulation"))]
    Simulated(simulated::net::Socket),
}

impl UdpSocket {
    /// Binds a UDP socket to `address`. `open` creates the OS socket, and is not called in a
    /// simulation.
    pub(crate) fn bind(
        address: SocketAddr,
        open: impl FnOnce() -> io::Result<Socket>,
    ) -> io::Result<Self> {
        if_simulated!(simulated::net::Socket::bind(address).map(Self::Simulated));
        let socket = open()?;
        socket.bind(&address.into())?;
        let state = UdpSocketState::new((&socket).into())?;
        Ok(Self::Real(tokio::net::UdpSocket::from_std(socket.into())?, state))
    }

    /// Borrows the OS socket for setting socket options. Fails for a simulated socket.
    pub(crate) fn options(&self) -> io::Result<SockRef<'_>> {
        match self {
            Self::Real(socket, _) => Ok(SockRef::from(socket)),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(_) => Err(io::ErrorKind::Unsupported.into()),
        }
    }

    pub(crate) fn local_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Real(socket, _) => socket.local_addr(),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(socket) => Ok(socket.address()),
        }
    }

    /// Whether the system may fragment datagrams that exceed the MTU.
    pub(crate) fn may_fragment(&self) -> bool {
        match self {
            Self::Real(_, state) => state.may_fragment(),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(_) => false,
        }
    }

    /// How many segments one send may carry.
    pub(crate) fn segments_max(&self) -> usize {
        match self {
            Self::Real(_, state) => state.max_gso_segments(),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(_) => simulated::net::SEGMENTS_MAX,
        }
    }

    /// Sends `segments` to one address as a batch of datagrams of `segment_bytes` each.
    /// `WouldBlock` means that the send buffer is full.
    pub(crate) fn send(
        &self,
        to: SocketAddr,
        segment_bytes: usize,
        segments: &[u8],
    ) -> io::Result<()> {
        match self {
            Self::Real(socket, state) => {
                let transmit = Transmit {
                    destination: to,
                    ecn: None,
                    contents: segments,
                    segment_size: Some(segment_bytes),
                    src_ip: None,
                };
                socket.try_io(Interest::WRITABLE, || state.try_send(socket.into(), &transmit))
            }
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(socket) => {
                for datagram in segments.chunks(segment_bytes) {
                    socket.send(to, datagram);
                }
                Ok(())
            }
        }
    }

    /// Receives at most one batch of coalesced datagrams into each buffer, and returns the number
    /// of buffers filled.
    pub(crate) fn receive(
        &self,
        buffers: &mut [IoSliceMut<'_>],
        metas: &mut [RecvMeta],
    ) -> io::Result<usize> {
        match self {
            Self::Real(socket, state) => {
                let mut runs = 0;
                let result = socket.try_io(Interest::READABLE, || {
                    runs = state.recv(socket.into(), buffers, metas)?;
                    // Fewer than the limit: the socket is empty. Returning `WouldBlock` clears
                    // tokio's readiness, and saves a system call.
                    if runs < metas.len() { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
                });
                match result {
                    Err(error) if error.kind() != io::ErrorKind::WouldBlock => Err(error),
                    _ => Ok(runs),
                }
            }
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(socket) => Ok(socket.receive(buffers, metas)),
        }
    }

    pub(crate) fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Real(socket, _) => socket.poll_recv_ready(cx),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(socket) => socket.poll_readable(cx).map(Ok),
        }
    }

    pub(crate) fn poll_writable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Real(socket, _) => socket.poll_send_ready(cx),
            #[cfg(any(test, feature = "simulation"))]
            Self::Simulated(_) => Poll::Ready(Ok(())),
        }
    }
}

/// Sends one datagram to `to` from a temporary socket bound to `from`.
pub(crate) fn send_once(from: SocketAddr, to: SocketAddr, datagram: &[u8]) -> io::Result<()> {
    if_simulated!(simulated::net::Socket::bind(from).map(|socket| socket.send(to, datagram)));
    let socket = std::net::UdpSocket::bind(from)?;
    socket.set_nonblocking(true)?;
    socket.send_to(datagram, to).map(drop)
}

/// The address from which this machine reaches `peer`. Nothing is sent.
pub(crate) fn route_to(peer: SocketAddr) -> io::Result<SocketAddr> {
    if_simulated!(Ok(SocketAddr::new(simulated::net::local_ip(), 0)));
    let any: SocketAddr = match peer {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (std::net::Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let socket = std::net::UdpSocket::bind(any)?;
    socket.connect(peer)?;
    socket.local_addr()
}
