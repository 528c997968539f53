//! A certified member that turns hostile on a real network. It runs the same core as the others,
//! but its datagrams pass through [`Badboy`] on their way out, as in the simulator.
//!
//! It takes part honestly until the first step begins.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::ControlFlow;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, bail};
use spinglass::{Config, GroupKeys};
use spinglass_core::crypto::Salt;
use spinglass_core::table::ZonePath;
use spinglass_core::{
    Datagram, Destinations, Driver, Event, Host, Identity, Incarnation, Instant, MemberId,
    Node as Core, Now, Transmit,
};
use spinglass_crypto::{RealCrypto, random};
use spinglass_sim::badboy::{Badboy, Sent, Way};
use tokio::net::UdpSocket;

use super::protocol::{Order, Report, Setup, Tally};
use super::{Orders, send_report};
use crate::credentials;

/// Maximum number of datagrams to receive before timers are checked.
const BATCH: usize = 256;
/// The event loop's wake-up interval, even if the protocol has no timer due, so that delayed
/// datagrams are sent and attacks start.
const TICK: Duration = Duration::from_millis(5);
/// The size of each receive buffer, larger than any UDP datagram.
const DATAGRAM_BYTES: usize = 1 << 16;

/// A `Host` that collects the protocol core's outgoing datagrams, so that they can be tampered with
/// before sending.
#[derive(Debug, Default)]
struct Outside(Vec<Sent>);

impl Host for Outside {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        self.0.push((transmit.clone(), segments.to_vec()));
        ControlFlow::Continue(())
    }

    fn deliver(&mut self, _event: Event) {}

    fn segments_max(&self) -> usize {
        1
    }
}

struct Hostile {
    driver: Driver,
    socket: UdpSocket,
    start: std::time::Instant,
    badboy: Option<Badboy>,
    /// The number of members that this process must discover before it reports to the experiment's
    /// controller that it is ready.
    awaited: Option<usize>,
}

/// Runs a member that turns hostile when the first measurement step begins, until the controller's
/// commands end.
///
/// # Errors
/// It does not start, or gets a command that only an honest member can carry out.
pub(super) async fn run(setup: &Setup, orders: &mut Orders) -> Result<()> {
    let folder = setup.credentials.as_deref().context("a hostile member has a certificate, too")?;
    let mut hostile = Hostile::start(setup, folder).await?;
    let mut step = 0;
    let mut buffers = vec![vec![0; DATAGRAM_BYTES]; BATCH];
    loop {
        tokio::select! {
            order = orders.next() => match order? {
                Some(Order::Await { members, .. }) => hostile.awaited = Some(members),
                Some(Order::Step(begun)) => {
                    step = begun.number;
                    hostile.turn(setup, folder)?;
                }
                Some(Order::Tell) => {
                    let tally = Tally { step, ..Tally::default() };
                    send_report(&Report::Tally(Box::new(tally)))?;
                }
                Some(_) => bail!("a hostile member does not carry out this order"),
                None => return Ok(()),
            },
            ready = hostile.socket.readable() => ready?,
            () = tokio::time::sleep(TICK) => (),
        }
        hostile.take_in(&mut buffers)?;
        hostile.put_out();
        hostile.report_ready()?;
    }
}

impl Hostile {
    async fn start(setup: &Setup, folder: &Path) -> Result<Self> {
        let socket =
            UdpSocket::bind(setup.bind.unwrap_or_else(|| (Ipv4Addr::LOCALHOST, 0).into())).await?;
        let address = socket.local_addr()?;
        let mut config = Config::lan();
        let datagram_bytes = setup.datagram_bytes.unwrap_or(spinglass::DATAGRAM_BYTES_LOOPBACK);
        config.link.datagram_bytes = datagram_bytes;
        config.security = Some(Box::new(credentials::security(folder, setup.index)?));
        let identity = Identity {
            incarnation: Incarnation(wall().as_secs()),
            salt: Salt(random()),
            address,
            region: ZonePath::root(),
            name: String::new(),
        };
        let crypto = crypto(setup, folder)?;
        let (seed, start) = (u64::from_le_bytes(random()), std::time::Instant::now());
        let core =
            Core::new(config.check()?, identity, crypto, seed, setup.seeds.clone(), now(start))?;
        send_report(&Report::Bound { address, datagram_bytes })?;
        Ok(Self { driver: Driver::new(core), socket, start, badboy: None, awaited: None })
    }

    /// Makes this member hostile, enabling all the continuous attacks in `Way::LASTING`.
    fn turn(&mut self, setup: &Setup, folder: &Path) -> Result<()> {
        let node = self.driver.node();
        let others: Vec<(MemberId, SocketAddr)> =
            node.members().map(|member| (member.id, member.address)).collect();
        let salt = node.own_record().salt;
        let ways: BTreeSet<Way> = Way::LASTING.into();
        let seed = u64::from_le_bytes(random());
        self.badboy = Some(Badboy::new(salt, ways, crypto(setup, folder)?, others, seed));
        Ok(())
    }

    fn take_in(&mut self, buffers: &mut [Vec<u8>]) -> Result<()> {
        let now = now(self.start);
        let mut batch = Vec::with_capacity(buffers.len());
        for buffer in buffers.iter_mut() {
            match self.socket.try_recv_from(buffer) {
                Ok((length, from)) => {
                    batch.push(Datagram { from, bytes: buffer.split_at_mut(length).0 });
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                // The destination of an earlier datagram is gone.
                Err(error) if error.kind() == ErrorKind::ConnectionRefused => (),
                Err(error) => return Err(error.into()),
            }
        }
        self.driver.handle_datagrams(now, &mut batch);
        self.driver.handle_timeout(now);
        Ok(())
    }

    fn put_out(&mut self) {
        let now = now(self.start);
        let mut outside = Outside::default();
        self.driver.drain(now, &mut outside);
        let sent = match &mut self.badboy {
            Some(badboy) => badboy.rewrite(now.monotonic.as_nanos(), self.driver.node(), outside.0),
            None => outside.0,
        };
        for (transmit, bytes) in sent {
            let Destinations::Members(to) = &transmit.to else { continue };
            for datagram in bytes.chunks(transmit.segment_bytes.max(1)) {
                for address in to {
                    // A full socket loses the datagram, as the network may.
                    let _ = self.socket.try_send_to(datagram, *address);
                }
            }
        }
    }

    fn report_ready(&mut self) -> Result<()> {
        let known = self.driver.node().members().count();
        if self.awaited.is_some_and(|awaited| known >= awaited) {
            self.awaited = None;
            send_report(&Report::Ready)?;
        }
        Ok(())
    }
}

fn crypto(setup: &Setup, folder: &Path) -> Result<Box<RealCrypto>> {
    let key = credentials::signing_key(folder, setup.index)?;
    let crypto = RealCrypto::new(key, GroupKeys::from_key(setup.group_key));
    Ok(Box::new(crypto.trusting(credentials::verifier(folder)?)))
}

fn now(start: std::time::Instant) -> Now {
    let wall_ms = u64::try_from(wall().as_millis()).unwrap_or(u64::MAX);
    Now { monotonic: Instant::START + start.elapsed(), wall_ms }
}

fn wall() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
