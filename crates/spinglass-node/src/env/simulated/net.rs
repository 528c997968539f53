//! Simulated UDP sockets. A test supplies the [`Network`] between them.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, IoSliceMut};
use std::net::{IpAddr, SocketAddr};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use quinn_udp::RecvMeta;

use super::{try_with, with};

/// The maximum number of datagrams in one send call, matching Linux's segmentation offload.
pub(crate) const SEGMENTS_MAX: usize = 64;
/// The size of a simulated socket's receive buffer. Datagrams are dropped while it is full.
const BUFFER_BYTES: usize = 4 << 20;
const EPHEMERAL_PORTS: std::ops::Range<u16> = 32_768..61_000;

/// A model of the simulated network, which decides each datagram's address translation, delay, loss
/// and duplication.
pub trait Network {
    /// Returns a datagram's source and destination after any NAT; `None` if a NAT drops it.
    fn translate(&mut self, path: (SocketAddr, SocketAddr)) -> Option<(SocketAddr, SocketAddr)> {
        Some(path)
    }

    /// Appends the times at which copies of a datagram arrive: none if it is lost.
    fn carry(
        &mut self,
        now: Duration,
        path: (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    );
}

struct Datagram {
    from: SocketAddr,
    bytes: Vec<u8>,
}

#[derive(Default)]
struct Inbound {
    datagrams: VecDeque<Datagram>,
    bytes: usize,
    reader: Option<Waker>,
}

/// The sockets of all machines, and the datagrams between them.
#[derive(Default)]
pub(super) struct Net {
    pub(super) network: Option<Box<dyn Network>>,
    sockets: BTreeMap<SocketAddr, Inbound>,
    in_flight: BTreeMap<(Duration, u64), (SocketAddr, Datagram)>,
    sent: u64,
    arrivals: Vec<Duration>,
}

impl Net {
    pub(super) fn next_arrival(&self) -> Option<Duration> {
        self.in_flight.first_key_value().map(|((at, _), _)| *at)
    }

    /// Hands the datagrams that have arrived to their sockets.
    pub(super) fn deliver(&mut self, now: Duration) {
        while let Some(entry) = self.in_flight.first_entry().filter(|entry| entry.key().0 <= now) {
            let (to, datagram) = entry.remove();
            if let Some(socket) = self.sockets.get_mut(&to).filter(|it| it.bytes < BUFFER_BYTES) {
                socket.bytes += datagram.bytes.len();
                socket.datagrams.push_back(datagram);
                if let Some(waker) = socket.reader.take() {
                    waker.wake();
                }
            }
        }
    }
}

/// The address of the present process's machine.
pub(crate) fn local_ip() -> IpAddr {
    with(|world| world.machine().ip)
}

/// A simulated UDP socket, bound to this address until it is dropped.
#[derive(Debug)]
pub(crate) struct Socket(SocketAddr);

impl Socket {
    pub(crate) fn bind(address: SocketAddr) -> io::Result<Self> {
        if address.ip() != local_ip() {
            return Err(ErrorKind::AddrNotAvailable.into());
        }
        with(|world| {
            let mut address = address;
            let is_any_port = address.port() == 0;
            while address.port() == 0 || world.net.sockets.contains_key(&address) {
                if !is_any_port {
                    return Err(ErrorKind::AddrInUse.into());
                }
                let offset = world.rng.index(EPHEMERAL_PORTS.len()) as u16;
                address.set_port(EPHEMERAL_PORTS.start + offset);
            }
            world.net.sockets.insert(address, Inbound::default());
            Ok(Self(address))
        })
    }

    pub(crate) const fn address(&self) -> SocketAddr {
        self.0
    }

    pub(crate) fn send(&self, to: SocketAddr, bytes: &[u8]) {
        with(|world| {
            if world.process().is_dead {
                return;
            }
            world.note(crc32fast::hash(bytes).into());
            let Net { network, in_flight, sent, arrivals, .. } = &mut world.net;
            let Some(network) = network else { return };
            let Some((from, to)) = network.translate((self.0, to)) else { return };
            network.carry(world.now, (from, to), bytes.len(), arrivals);
            for at in arrivals.drain(..) {
                *sent += 1;
                in_flight.insert((at, *sent), (to, Datagram { from, bytes: bytes.into() }));
            }
        });
    }

    /// Fills each buffer with a batch of datagrams of the same source and size, like Linux's
    /// receive offload. Returns the number of batches.
    pub(crate) fn receive(&self, buffers: &mut [IoSliceMut<'_>], metas: &mut [RecvMeta]) -> usize {
        with(|world| {
            let Some(socket) = world.net.sockets.get_mut(&self.0) else { return 0 };
            let mut runs = 0;
            for (buffer, meta) in buffers.iter_mut().zip(metas) {
                let Some(first) = socket.datagrams.front() else { break };
                let (from, stride, mut length) = (first.from, first.bytes.len(), 0);
                while let Some(next) = socket.datagrams.front()
                    && (next.from, next.bytes.len()) == (from, stride)
                    && let Some(room) = buffer.get_mut(length..length + stride)
                {
                    room.copy_from_slice(&next.bytes);
                    length += stride;
                    socket.datagrams.pop_front();
                }
                socket.bytes -= length;
                (meta.addr, meta.len, meta.stride) = (from, length, stride);
                runs += 1;
            }
            runs
        })
    }

    pub(crate) fn poll_readable(&self, cx: &Context<'_>) -> Poll<()> {
        with(|world| match world.net.sockets.get_mut(&self.0) {
            Some(socket) if socket.datagrams.is_empty() => {
                socket.reader.get_or_insert_with(|| cx.waker().clone());
                Poll::Pending
            }
            _ => Poll::Ready(()),
        })
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        try_with(|world| world.net.sockets.remove(&self.0));
    }
}
