//! A member's UDP sockets: its own, and one for the group's IP multicast if there is any.
//!
//! Both use segmentation offload: on loopback, a send of many segments costs what a send of one
//! does.

use std::array;
use std::io::{self, IoSliceMut};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::task::{Context, Poll};
use std::time::Duration;

use quinn_udp::{BATCH_SIZE, RecvMeta};
use socket2::{Domain, Protocol, SockRef, Socket, Type};

pub(crate) use crate::env::udp::route_to;
use crate::env::udp::{self, UdpSocket};
use crate::error::StartError;

/// The receive buffer requested from the system, whose administrator may allow less. It holds a
/// burst from many members while this one is busy.
const RECEIVE_BUFFER_BYTES: usize = 4 << 20;
/// The send buffer size requested from the OS, which holds the largest burst under the default rate
/// limit.
const SEND_BUFFER_BYTES: usize = 1 << 20;
/// The time to live of IP multicast, which crosses no router. Trees connect members further apart.
const MULTICAST_TTL: u32 = 1;
/// The maximum number of datagram batches read from a socket per call. A shorter read counts as
/// draining the socket, so this must not exceed the OS batch size (1 on macOS).
const RUNS_MAX: usize = if BATCH_SIZE < 8 { BATCH_SIZE } else { 8 };
/// The maximum bytes in one batch of datagrams that the OS coalesces on receive.
const RUN_BYTES_MAX: usize = 1 << 16;

/// The group and the interface for IP multicast.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MulticastPath {
    /// The group's address and port.
    pub group: SocketAddrV4,
    /// The address of the interface.
    pub interface: Ipv4Addr,
}

/// A UDP socket that batches datagrams using send and receive offload, with its receive buffers.
#[derive(Debug)]
pub struct BatchedSocket {
    socket: UdpSocket,
    buffer: Box<[u8]>,
    metas: [RecvMeta; RUNS_MAX],
    /// The number of received datagram batches, described in `metas`, that have not been read yet.
    received: usize,
    /// Whether the last call of `receive` read every waiting datagram.
    is_emptied: bool,
}

/// A run of datagrams of equal size from one address; the last may be shorter.
#[derive(Debug)]
pub(crate) struct Run<'a> {
    pub(crate) from: SocketAddr,
    pub(crate) segment_bytes: usize,
    pub(crate) bytes: &'a mut [u8],
}

impl BatchedSocket {
    fn new(socket: UdpSocket) -> Self {
        let buffer = vec![0; RUNS_MAX * RUN_BYTES_MAX].into_boxed_slice();
        let metas = [RecvMeta::default(); RUNS_MAX];
        Self { socket, buffer, metas, received: 0, is_emptied: true }
    }

    /// Binds the member's unicast UDP socket, and sets its outgoing interface for IP multicast if
    /// `multicast` is given.
    ///
    /// # Errors
    /// The address can't be used.
    pub(crate) fn bind(
        address: SocketAddr,
        multicast: Option<MulticastPath>,
    ) -> Result<Self, StartError> {
        let make = || {
            let socket =
                Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
            set_buffers(&socket)?;
            if let Some(path) = multicast {
                socket.set_multicast_if_v4(&path.interface)?;
                socket.set_multicast_loop_v4(true)?;
                socket.set_multicast_ttl_v4(MULTICAST_TTL)?;
            }
            Ok(socket)
        };
        UdpSocket::bind(address, make).map(Self::new).map_err(|source| match source.kind() {
            io::ErrorKind::AddrInUse => StartError::AddressInUse(address),
            io::ErrorKind::AddrNotAvailable => StartError::AddressNotHere(address),
            _ => StartError::Socket { address, source },
        })
    }

    /// Opens a socket that joins the IP multicast group. Several such sockets can coexist on one
    /// machine.
    ///
    /// # Errors
    /// The group can't be joined on that interface.
    pub(crate) fn join(path: MulticastPath) -> Result<Self, StartError> {
        let MulticastPath { group, interface } = path;
        let make = || {
            let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
            set_buffers(&socket)?;
            socket.set_reuse_address(true)?;
            #[cfg(target_os = "linux")]
            socket.set_multicast_all_v4(false)?;
            Ok(socket)
        };
        let join = || {
            // Bound to the group's address: it receives that group and nothing else.
            let socket = UdpSocket::bind(group.into(), make)?;
            socket.options()?.join_multicast_v4(group.ip(), &interface)?;
            Ok(Self::new(socket))
        };
        join().map_err(|source| StartError::Multicast { group, interface, source })
    }

    /// Sends IP multicast on the interface with this address from now on.
    ///
    /// # Errors
    /// No interface has the address.
    pub(crate) fn send_multicast_by(&self, interface: Ipv4Addr) -> io::Result<()> {
        self.socket.options()?.set_multicast_if_v4(&interface)
    }

    /// The address that the socket is bound to.
    pub(crate) fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// Sends one datagram from a new port, to which no other member has ever sent.
    ///
    /// # Errors
    /// No port is free, or the datagram can't be sent.
    pub(crate) fn send_from_fresh(&self, to: SocketAddr, datagram: &[u8]) -> io::Result<()> {
        udp::send_once(SocketAddr::new(self.local_addr()?.ip(), 0), to, datagram)
    }

    /// Whether the system may fragment datagrams that exceed the MTU.
    pub(crate) fn may_fragment(&self) -> bool {
        self.socket.may_fragment()
    }

    /// How many segments one send may carry.
    pub(crate) fn segments_max(&self) -> usize {
        self.socket.segments_max()
    }

    /// Sends `segments` to one address in a single call, as datagrams of `segment_bytes` each.
    ///
    /// # Errors
    /// `WouldBlock`: the socket's buffer is full. Anything else is for the caller to classify.
    pub(crate) fn send(
        &self,
        to: SocketAddr,
        segment_bytes: usize,
        segments: &[u8],
    ) -> io::Result<()> {
        self.socket.send(to, segment_bytes, segments)
    }

    /// Receives the waiting datagrams, up to a limit; [`runs`](Self::runs) returns them.
    ///
    /// # Errors
    /// Never `WouldBlock`: then nothing was received. Anything else is for the caller to classify.
    pub(crate) fn receive(&mut self) -> io::Result<()> {
        let mut buffers = self.buffer.as_chunks_mut::<RUN_BYTES_MAX>().0.iter_mut();
        let mut slices: [IoSliceMut<'_>; RUNS_MAX] =
            array::from_fn(|_| IoSliceMut::new(buffers.next().map_or_default(|it| &mut it[..])));
        let runs = self.socket.receive(&mut slices, &mut self.metas);
        self.received = runs.as_ref().map_or(0, |runs| *runs);
        // Tokio's readiness is no evidence: it is also cleared when the task's budget is spent.
        self.is_emptied = self.received < RUNS_MAX;
        runs.map(drop)
    }

    /// Whether the last [`receive`](Self::receive) drained the socket.
    pub(crate) const fn is_emptied(&self) -> bool {
        self.is_emptied
    }

    /// How long the first datagram of the last read waited in the kernel, if the OS timestamps it.
    /// `wall` is the current time since the Unix epoch.
    pub(crate) fn wait(&self, wall: Duration) -> Option<Duration> {
        let came = self.metas.iter().take(self.received).next()?.timestamp?;
        Some(wall.saturating_sub(came))
    }

    /// Iterates over the batches of datagrams read by the last call of `receive`.
    pub(crate) fn runs(&mut self) -> impl Iterator<Item = Run<'_>> {
        let buffers = self.buffer.as_chunks_mut::<RUN_BYTES_MAX>().0.iter_mut();
        self.metas.iter().zip(buffers).take(self.received).map(|(meta, buffer)| {
            let bytes = buffer.get_mut(..meta.len).unwrap_or_default();
            Run { from: meta.addr, segment_bytes: meta.stride.max(1), bytes }
        })
    }

    pub(crate) fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_readable(cx)
    }

    pub(crate) fn poll_writable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_writable(cx)
    }
}

fn set_buffers(socket: &Socket) -> io::Result<()> {
    let socket = SockRef::from(socket);
    socket.set_recv_buffer_size(RECEIVE_BUFFER_BYTES)?;
    socket.set_send_buffer_size(SEND_BUFFER_BYTES)
}
