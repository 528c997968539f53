//! Runs a member that is the client of some system: of an agent, or of another product. Members of
//! other systems (`opponents/member`) contain this file, too.

use std::future::Future;
use std::net::SocketAddr;

use anyhow::{Result, bail};

use super::load::{Publisher, emission, in_background, numbered_from};
use super::orders::{Orders, send_report};
use super::protocol::{Counters, Order, Report, Step};
use super::tally::Counting;
use crate::clock::monotonic_ns;

/// The nominal maximum message size that a benchmark client reports to the controller. It is
/// displayed, not enforced.
const MESSAGE_BYTES: usize = 1 << 20;

/// A client of a messaging system under benchmark: a Spinglass agent or another product.
pub trait Client {
    /// The client's publishing handle.
    type Publisher: Publisher + Clone + 'static;

    /// Connects to the other benchmark members. Returns a publisher once `members` are connected,
    /// this one included, and it can receive messages.
    ///
    /// # Errors
    /// It can't connect.
    fn join(
        &mut self,
        members: usize,
        peers: &[SocketAddr],
    ) -> impl Future<Output = Result<Self::Publisher>>;

    /// Waits for messages from other members, and calls `take` with each one that has arrived.
    /// Cancel-safe.
    ///
    /// # Errors
    /// The member has stopped.
    fn hear(&mut self, take: impl FnMut(&[u8])) -> impl Future<Output = Result<()>>;
}

/// Runs `client` as a benchmark member: executes the controller's commands and counts received
/// messages until the commands end.
///
/// # Errors
/// A command can't be carried out.
pub async fn serve(
    mut client: impl Client,
    index: usize,
    address: SocketAddr,
    orders: &mut Orders,
) -> Result<()> {
    send_report(&Report::Bound { address, datagram_bytes: MESSAGE_BYTES })?;
    let publisher = match orders.next().await? {
        Some(Order::Await { members, peers }) => client.join(members, &peers).await?,
        Some(order) => bail!("not connected yet, and ordered to {order:?}"),
        None => return Ok(()),
    };
    send_report(&Report::Ready)?;
    let mut counting = Counting::new(Step::default());
    loop {
        // One reading of the clock per batch, as in a member with a node.
        let mut now_ns = None;
        tokio::select! {
            order = orders.next() => match order? {
                Some(order) => obey(&order, index, &publisher, &mut counting)?,
                None => return Ok(()),
            },
            received = client.hear(|message| {
                counting.on_message(message, *now_ns.get_or_insert_with(monotonic_ns));
            }) => received?,
        }
    }
}

fn obey<P: Publisher + Clone + 'static>(
    order: &Order,
    index: usize,
    publisher: &P,
    counting: &mut Counting,
) -> Result<()> {
    match (order, emission(order, counting.step().number)) {
        (_, Some(emission)) => {
            let by = [publisher.clone()];
            in_background(async move { numbered_from(index, &by, emission).await });
        }
        (Order::Step(step), _) => *counting = Counting::new(*step),
        (Order::Tell, _) => {
            send_report(&Report::Tally(Box::new(counting.tally(Counters::default()))))?;
        }
        _ => bail!("a member without a node does not {order:?}"),
    }
    Ok(())
}
