//! A member without a protocol: it counts the bytes that arrive, or sends as fast as it can. The
//! result is the limit with which the protocol is compared.

use std::io::{self, IoSliceMut};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context as _, Result};
use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::{Domain, Protocol, Socket, Type};
use tokio::io::Interest;
use tokio::net::UdpSocket;
use tokio::time::Instant;

use super::protocol::{Counters, Order, Report, Setup, Tally};
use super::{Orders, send_report};
use crate::clock::monotonic_ns;

/// The requested UDP socket buffer size, large enough to absorb packets while the receiver is
/// briefly descheduled. The kernel may cap it.
const SOCKET_BUFFER_BYTES: usize = 8 << 20;
/// Maximum number of bytes in one offloaded send: the largest UDP datagram.
const SEND_BYTES_MAX: usize = 65_507;
/// The number of buffers passed to one batched UDP receive call.
const RECEIVE_BUFFERS: usize = quinn_udp::BATCH_SIZE;
/// The size of each UDP receive buffer: the most bytes that generic receive offload (GRO) can
/// coalesce.
const RECEIVE_BYTES: usize = 65_535;

/// Runs a raw UDP sender or receiver, the benchmark's baseline without any protocol, until the
/// controller's commands end.
///
/// # Errors
/// The socket can't be made or used.
pub(super) async fn run(setup: &Setup, orders: &mut Orders) -> Result<()> {
    let socket = bind(setup).context("cannot make a UDP socket")?;
    let state = UdpSocketState::new((&socket).into())?;
    let address = socket.local_addr()?;
    send_report(&Report::Bound { address, datagram_bytes: SEND_BYTES_MAX })?;
    let mut receiver = Receiver::new();
    loop {
        tokio::select! {
            order = orders.next() => match order? {
                None => return Ok(()),
                Some(Order::Await { .. }) => send_report(&Report::Ready)?,
                Some(Order::Step(step)) => {
                    receiver.tally = Tally { step: step.number, ..Tally::default() };
                }
                Some(Order::Tell) => send_report(&Report::Tally(Box::new(receiver.tally.clone())))?,
                Some(Order::Flood { to, segment_bytes, seconds }) => {
                    let sent = flood(&socket, &state, &to, segment_bytes, seconds).await?;
                    receiver.tally.stats = sent;
                    let count = sent.datagrams_sent;
                    send_report(&Report::Published { count, seconds, held: Vec::new() })?;
                }
                Some(_) => (),
            },
            ready = socket.readable() => {
                ready?;
                receiver.receive(&socket, &state)?;
            }
        }
    }
}

fn bind(setup: &Setup) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
    let mut address = setup.bind.unwrap_or_else(|| (Ipv4Addr::LOCALHOST, 0).into());
    if let (Some(SocketAddr::V4(group)), SocketAddr::V4(own)) = (setup.multicast, address) {
        socket.set_reuse_address(true)?;
        socket.join_multicast_v4(group.ip(), own.ip())?;
        socket.set_multicast_if_v4(own.ip())?;
        address = SocketAddr::V4(group);
    }
    // The kernel may grant a smaller buffer.
    let _ = socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES);
    let _ = socket.set_send_buffer_size(SOCKET_BUFFER_BYTES);
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    UdpSocket::from_std(socket.into())
}

/// Sends batches of datagrams to every address in `to` as fast as possible for `seconds`, and
/// returns how much was sent.
async fn flood(
    socket: &UdpSocket,
    state: &UdpSocketState,
    to: &[SocketAddr],
    segment_bytes: usize,
    seconds: f64,
) -> Result<Counters> {
    let segments = (SEND_BYTES_MAX / segment_bytes).clamp(1, state.max_gso_segments());
    let contents = vec![0x5a; segments * segment_bytes];
    let segment_size = (segments > 1).then_some(segment_bytes);
    let mut sent = Counters::default();
    let end = Instant::now() + Duration::from_secs_f64(seconds);
    while Instant::now() < end {
        for destination in to {
            let transmit = Transmit {
                destination: *destination,
                ecn: None,
                contents: &contents,
                segment_size,
                src_ip: None,
            };
            socket.writable().await?;
            let send = || state.try_send(socket.into(), &transmit);
            if socket.try_io(Interest::WRITABLE, send).is_ok() {
                sent.datagrams_sent += segments as u64;
                sent.bytes_sent += contents.len() as u64;
            }
        }
    }
    Ok(sent)
}

/// A raw UDP receiver's buffers, and its counts of received datagrams and bytes.
struct Receiver {
    buffers: Vec<Vec<u8>>,
    tally: Tally,
}

impl Receiver {
    fn new() -> Self {
        Self { buffers: vec![vec![0; RECEIVE_BYTES]; RECEIVE_BUFFERS], tally: Tally::default() }
    }

    fn receive(&mut self, socket: &UdpSocket, state: &UdpSocketState) -> Result<()> {
        let mut slices: Vec<IoSliceMut<'_>> =
            self.buffers.iter_mut().map(|buffer| IoSliceMut::new(buffer)).collect();
        let mut metas = [RecvMeta::default(); RECEIVE_BUFFERS];
        let receive = || state.recv(socket.into(), &mut slices, &mut metas);
        let count = match socket.try_io(Interest::READABLE, receive) {
            Ok(count) => count,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(()),
            Err(error) => return Err(error.into()),
        };
        let now = monotonic_ns();
        if self.tally.first_ns == 0 {
            self.tally.first_ns = now;
        }
        self.tally.last_ns = now;
        for meta in metas.iter().take(count) {
            self.tally.bytes += meta.len as u64;
            self.tally.messages += meta.len.div_ceil(meta.stride.max(1)) as u64;
        }
        Ok(())
    }
}
