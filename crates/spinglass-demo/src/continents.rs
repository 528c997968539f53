//! Emulates the links between the demo's regions, without privileges.
//!
//! Each member advertises a port of this process, its *proxy*. A datagram that arrives there passes
//! the link between the two members' regions, and then leaves from the proxy of its sender.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::Serialize;
use socket2::SockRef;
use spinglass_cli_common::member::protocol::Setup;
use spinglass_cli_common::processes::Processes;
use tokio::net::UdpSocket;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::table::region;

/// The emulated links: each pair of regions, and its round-trip time in milliseconds.
const LINKS: [(&str, &str, u64); 3] =
    [("/ithaca", "/paris", 90), ("/ithaca", "/tokyo", 170), ("/paris", "/tokyo", 230)];
/// The rate of each link in each direction: 20 Mbit/s.
pub(crate) const BYTES_PER_SECOND: u64 = 2_500_000;
/// The maximum queueing delay of an emulated link. Datagrams that would wait longer are dropped.
const QUEUE_TIME: Duration = Duration::from_millis(100);
/// The size of the IPv4 and UDP headers, counted against the link's bandwidth for each datagram.
const HEADER_BYTES: u64 = 28;
/// The maximum number of datagrams in flight in one direction of an emulated link. Further ones are
/// dropped.
const IN_FLIGHT_MAX: usize = 16_384;
const SOCKET_BUFFER_BYTES: usize = 4 << 20;

/// The traffic of one link, in both directions.
#[derive(Debug, Serialize)]
pub(crate) struct LinkReport {
    between: [&'static str; 2],
    round_trip_ms: u64,
    bytes: u64,
    /// The number of datagrams dropped because the link's queue was full.
    dropped: u64,
}

impl LinkReport {
    pub(crate) fn text(&self) -> String {
        let Self { between: [a, b], round_trip_ms, bytes, dropped } = self;
        let megabytes = *bytes as f64 / 1e6;
        format!(
            "  link {a} to {b}, round trip {round_trip_ms} ms: {megabytes:.1} MB carried, \
             {dropped} datagrams dropped\n"
        )
    }
}

#[derive(Debug, Default)]
struct Counters {
    bytes: AtomicU64,
    dropped: AtomicU64,
}

#[derive(Debug)]
struct Datagram {
    /// The proxy socket that represents the datagram's sender on the emulated wide-area link.
    from: Arc<UdpSocket>,
    to: SocketAddr,
    bytes: Vec<u8>,
    sent: Instant,
}

impl Datagram {
    async fn deliver(self) {
        // Its member may have ended.
        let _ = self.from.send_to(&self.bytes, self.to).await;
    }
}

/// The running emulation of wide-area links between the demo's regions. It has its own thread, so
/// that the display does not delay datagrams.
#[derive(Debug)]
pub(crate) struct Continents {
    _stop: tokio::sync::oneshot::Sender<()>,
    counters: [Arc<Counters>; 3],
}

impl Continents {
    /// Returns a sentence for the demo's output that describes the emulated links' bandwidth and
    /// round-trip times.
    pub(crate) fn sentence() -> String {
        let [a, b, c] = LINKS.map(|(.., round_trip_ms)| round_trip_ms);
        let megabits = BYTES_PER_SECOND / 125_000;
        format!(
            "emulating three continents: links of {megabits} Mbit/s, with round trips of {a}, {b} \
             and {c} ms"
        )
    }

    /// Starts the emulated wide-area links and the demo's member processes, and waits until all
    /// members have discovered one another.
    pub(crate) async fn start(count: usize, setup: &Setup) -> Result<(Self, Processes)> {
        let (proxies, advertised) = bind(count)?;
        // A member reports only the address that it advertises, so its own port is chosen here.
        let (_, members) = bind(count)?;
        let setup = Setup {
            seeds: advertised.first().copied().into_iter().collect(),
            datagram_bytes: Some(spinglass::DATAGRAM_BYTES_PATH),
            // Further ports would have no proxy.
            fixed_port: true,
            ..setup.clone()
        };
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let counters = connect(&runtime, proxies, &members)?;
        let (stop, stopped) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || runtime.block_on(stopped));
        let processes = Processes::start_advertising(&members, &advertised, &setup).await?;
        Ok((Self { _stop: stop, counters }, processes))
    }

    pub(crate) fn report(&self) -> Vec<LinkReport> {
        let report = |((a, b, round_trip_ms), counters): (_, &Arc<Counters>)| LinkReport {
            between: [a, b],
            round_trip_ms,
            bytes: counters.bytes.load(Ordering::Relaxed),
            dropped: counters.dropped.load(Ordering::Relaxed),
        };
        LINKS.into_iter().zip(&self.counters).map(report).collect()
    }
}

/// Binds `count` UDP sockets on loopback.
fn bind(count: usize) -> Result<(Vec<std::net::UdpSocket>, Vec<SocketAddr>)> {
    let open = |_| {
        let socket = std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        socket.set_nonblocking(true)?;
        // The system may allow less.
        let _ = SockRef::from(&socket).set_recv_buffer_size(SOCKET_BUFFER_BYTES);
        socket.local_addr().map(|address| (socket, address))
    };
    let sockets: io::Result<_> = (0..count).map(open).collect();
    sockets.context("cannot open a port on loopback: try fewer --members")
}

/// Spawns the emulated links and the proxy tasks that forward datagrams to the real addresses in
/// `members`. Returns each link's counters.
fn connect(
    runtime: &Runtime,
    proxies: Vec<std::net::UdpSocket>,
    members: &[SocketAddr],
) -> io::Result<[Arc<Counters>; 3]> {
    let _context = runtime.enter();
    let mut directions = BTreeMap::new();
    let counters = LINKS.map(|(a, b, round_trip_ms)| {
        let (counters, delay) = (Arc::default(), Duration::from_millis(round_trip_ms) / 2);
        directions.extend([(a, b), (b, a)].map(|ends| (ends, direction(delay, &counters))));
        counters
    });
    let proxies = proxies.into_iter().map(|socket| UdpSocket::from_std(socket).map(Arc::new));
    let proxies = proxies.collect::<io::Result<Vec<_>>>()?;
    let ends = || members.iter().copied().zip(proxies.iter().cloned()).enumerate();
    for (receiver, (to, proxy)) in ends() {
        let route = |(sender, (address, from))| {
            (address, (from, directions.get(&(region(sender), region(receiver))).cloned()))
        };
        let routes: BTreeMap<SocketAddr, _> = ends().map(route).collect();
        tokio::spawn(async move {
            let mut buffer = [0; 2048];
            loop {
                // Some systems report here that an earlier datagram found no receiver.
                let Ok((length, source)) = proxy.recv_from(&mut buffer).await else { continue };
                let Some((from, link)) = routes.get(&source) else { continue };
                // Longer ones would not fit a real link either.
                let Some(bytes) = buffer.get(..length).filter(|_| length < buffer.len()) else {
                    continue;
                };
                let (from, sent) = (Arc::clone(from), Instant::now());
                let datagram = Datagram { from, to, bytes: bytes.into(), sent };
                match link {
                    Some(link) => drop(link.try_send(datagram)),
                    None => datagram.deliver().await,
                }
            }
        });
    }
    Ok(counters)
}

/// Spawns a task that delays and rate-limits one direction of an emulated link, and returns the
/// channel that feeds it.
fn direction(delay: Duration, counters: &Arc<Counters>) -> mpsc::Sender<Datagram> {
    let (entrance, mut datagrams) = mpsc::channel::<Datagram>(IN_FLIGHT_MAX);
    let (counters, mut busy_until) = (Arc::clone(counters), Instant::now());
    tokio::spawn(async move {
        while let Some(datagram) = datagrams.recv().await {
            if busy_until > datagram.sent + QUEUE_TIME {
                counters.dropped.fetch_add(1, Ordering::Relaxed);
                continue;
            }
            let bytes = datagram.bytes.len() as u64 + HEADER_BYTES;
            counters.bytes.fetch_add(bytes, Ordering::Relaxed);
            let transmission = Duration::from_nanos(bytes * 1_000_000_000 / BYTES_PER_SECOND);
            busy_until = busy_until.max(datagram.sent) + transmission;
            sleep_until(busy_until + delay).await;
            datagram.deliver().await;
        }
    });
    entrance
}
