//! Carries the datagrams of connections, with the delay, loss and cuts of the simulated network.

use std::future::poll_fn;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_core::transport::Rtt;
use tokio::sync::mpsc;

use super::network::Network;
use spinglass_node::connection::{self, ConnectionLayer, Path, Priority};
use spinglass_node::env;
use spinglass_node::runtime::clock::Clock;
use spinglass_node::runtime::layer::Layer as _;
use spinglass_node::shared::Shared;

const WINDOW_BYTES: usize = 64 << 10;

/// A datagram, and its sender.
pub(super) type Datagram = (MemberId, Vec<u8>);

/// One host's endpoint on the simulated datagram network. The host's index serves as its port.
struct View(Network, MemberId);

impl connection::Network for View {
    fn own(&self) -> MemberId {
        self.1
    }

    fn packet_bytes(&self) -> usize {
        8 << 10
    }

    fn path(&self, to: MemberId) -> Option<Path> {
        let address = SocketAddr::from(([192, 0, 2, 1], self.0.host_of(to)? as u16));
        Some(Path { address, rtt: Some(Rtt::with_sample(None, Duration::from_millis(2))) })
    }

    fn room(&self, _: SocketAddr, _: Priority, in_flight: usize) -> usize {
        WINDOW_BYTES.saturating_sub(in_flight)
    }

    fn may_publish(&self, _: MemberId, _: &str) -> bool {
        true
    }
}

/// Runs a host's connection layer, exchanging its datagrams with the simulated network.
pub(super) async fn drive(
    network: Network,
    host: usize,
    shared: Arc<Shared>,
    clock: Clock,
    mut datagrams: mpsc::UnboundedReceiver<Datagram>,
) {
    let mut layer = ConnectionLayer::new(&shared.connections, &shared.signer);
    let (view, mut received) = (View(network, shared.id()), Vec::new());
    loop {
        let (out, due) = layer.step(std::mem::take(&mut received), &view, clock.monotonic());
        for (to, _, bytes) in out {
            view.0.send_datagram(host, to.port().into(), bytes);
        }
        let input = poll_fn(|cx| {
            while let Poll::Ready(Some(datagram)) = datagrams.poll_recv(cx) {
                received.push(datagram);
            }
            if layer.poll(cx) || !received.is_empty() { Poll::Ready(()) } else { Poll::Pending }
        });
        env::timeout(due.map_or(Duration::MAX, |due| due.since(clock.monotonic())), input).await;
    }
}
