//! The part that members of other systems share: `run` obeys the conductor's orders, as
//! docs/lab/opponents.md describes them.
//!
//! Orders, load and counts are the same source files as in Spinglass's own members. So all systems
//! get the same load, and are measured in the same way.

#[path = "../../../crates/spinglass-cli/src/clock.rs"]
pub mod clock;
#[path = "../../../crates/spinglass-cli/src/harness/member/load.rs"]
pub mod load;
#[path = "../../../crates/spinglass-cli/src/harness/member/orders.rs"]
mod orders;
#[path = "../../../crates/spinglass-cli/src/harness/member/payload.rs"]
pub mod payload;
#[path = "../../../crates/spinglass-cli/src/harness/member/protocol.rs"]
pub mod protocol;
#[path = "../../../crates/spinglass-cli/src/harness/statistics.rs"]
pub mod statistics;
#[path = "../../../crates/spinglass-cli/src/harness/member/tally.rs"]
#[expect(dead_code, reason = "other systems report no gaps and no progress")]
mod tally;

use std::future::Future;
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use load::{Emission, Publisher, in_background, numbered};
use orders::{Orders, send_report, report_failure};
use protocol::{About, Counters, Order, Report, Setup, Step};
use tally::Counting;

/// The largest message, which is only displayed.
const MESSAGE_BYTES: usize = 1 << 20;

/// A member of another system.
pub trait Member: Sized {
    /// The part that publishes.
    type Publisher: Publisher + Clone + 'static;

    /// Starts the member. Returns the address at which others will reach it.
    ///
    /// # Errors
    /// It does not start.
    fn start(setup: &Setup) -> impl Future<Output = Result<(Self, SocketAddr, About)>>;

    /// Connects to others. Returns once this many members are connected, this one included, and
    /// messages reach it.
    ///
    /// # Errors
    /// It can't connect.
    fn join(
        &mut self,
        members: usize,
        peers: &[SocketAddr],
    ) -> impl Future<Output = Result<Self::Publisher>>;

    /// Waits for messages, and passes on each. Cancel-safe.
    ///
    /// # Errors
    /// The member has stopped.
    fn hear(&mut self, take: impl FnMut(&[u8])) -> impl Future<Output = Result<()>>;
}

/// Runs a member until its standard input ends.
///
/// # Errors
/// Something failed, and the conductor has been told.
pub async fn run<M: Member>() -> Result<()> {
    report_failure(async {
        let (setup, mut orders) = Orders::start().await?;
        let (mut member, address, about) = M::start(&setup).await?;
        send_report(&Report::About(about))?;
        send_report(&Report::Bound { address, datagram_bytes: MESSAGE_BYTES })?;
        let publisher = match orders.next().await? {
            Some(Order::Await { members, peers }) => member.join(members, &peers).await?,
            Some(order) => bail!("not connected yet, and told to {order:?}"),
            None => return Ok(()),
        };
        send_report(&Report::Ready)?;
        let mut counting = Counting::new(Step::default());
        loop {
            tokio::select! {
                order = orders.next() => match order? {
                    Some(order) => obey(order, &publisher, &mut counting)?,
                    None => return Ok(()),
                },
                heard = member.hear(|message| {
                    counting.on_message(message, clock::monotonic_ns());
                }) => heard?,
            }
        }
    })
    .await
}

fn obey<P: Publisher + Clone + 'static>(
    order: Order,
    publisher: &P,
    counting: &mut Counting,
) -> Result<()> {
    let step = counting.step().number;
    let emission = match order {
        Order::Step(step) => {
            *counting = Counting::new(step);
            return Ok(());
        }
        Order::Tell => {
            return send_report(&Report::Tally(Box::new(counting.tally(Counters::default()))));
        }
        Order::Emit { count, bytes, rate, tick_us } => {
            let tick = Duration::from_micros(tick_us);
            Emission { step, count, bytes, rate, tick, time: Duration::MAX }
        }
        Order::Eager { bytes, seconds } => Emission::eager(step, bytes, seconds),
        other => bail!("a member of another system does not {other:?}"),
    };
    let publisher = [publisher.clone()];
    in_background(async move { numbered(&publisher, emission).await });
    Ok(())
}

/// Ports below those that Linux gives to outgoing connections: members open thousands of them.
const PORTS: Range<u16> = 10_000..32_768;
/// The distance between two ports that one member tries: more than one machine has members.
const PORTS_APART: usize = 2048;

/// The address that the conductor chose, or a free one on loopback.
///
/// # Errors
/// No port is free.
pub fn address(setup: &Setup) -> Result<SocketAddr> {
    if let Some(address) = setup.bind {
        return Ok(address);
    }
    // The member binds the port only later. Each index has its own ports, so no other member of
    // this group takes it meanwhile.
    let mut own = PORTS.skip(setup.index).step_by(PORTS_APART);
    let listener = own.find_map(|port| TcpListener::bind(("127.0.0.1", port)).ok());
    Ok(listener.context("no port is free: end the members of earlier runs")?.local_addr()?)
}
