//! A network on loopback whose links can be cut without root.
//!
//! Each node advertises a socket of this module instead of its own, so all datagrams pass through
//! here. `Node::drop_packets` would cut only one direction.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use anyhow::Result;
use spinglass::{DATAGRAM_BYTES_PATH, Node};
use tokio::net::UdpSocket;
use tokio::sync::RwLock;

/// One node's connection to the demo network: a forwarding socket that can be cut to simulate a
/// partition.
pub(super) struct Link {
    advertised: UdpSocket,
    node: SocketAddr,
    pub(super) is_cut: AtomicBool,
    /// Datagrams that were dropped, in either direction.
    pub(super) dropped: AtomicU64,
}

#[derive(Clone, Default)]
pub(super) struct Network {
    links: Arc<RwLock<Vec<Arc<Link>>>>,
}

impl Network {
    /// Starts a node, with all earlier ones as its seeds.
    pub(super) async fn join(&self, name: &str) -> Result<(Node, Arc<Link>)> {
        let advertised = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let mut links = self.links.write().await;
        // A node reports only the address that it advertises, so its port is picked here.
        let bind = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await?.local_addr()?;
        let node = Node::builder()
            .name(name)
            .bind(bind)
            .advertise(advertised.local_addr()?)
            .seeds(links.iter().flat_map(|link| link.advertised.local_addr()))
            .datagram_bytes(DATAGRAM_BYTES_PATH)
            .start()
            .await?;
        let link =
            Arc::new(Link { advertised, node: bind, is_cut: false.into(), dropped: 0.into() });
        links.push(Arc::clone(&link));
        tokio::spawn(self.clone().forward(Arc::clone(&link)));
        Ok((node, link))
    }

    async fn forward(self, to: Arc<Link>) {
        let mut buffer = vec![0; 1 << 16];
        while let Ok((length, source)) = to.advertised.recv_from(&mut buffer).await {
            let links = self.links.read().await;
            let Some(from) = links.iter().find(|link| link.node == source) else { continue };
            if let Some(cut) = [from, &to].iter().find(|link| link.is_cut.load(Relaxed)) {
                cut.dropped.fetch_add(1, Relaxed);
            } else {
                // With this source address, replies also come back here. An error is a loss.
                let _ = from.advertised.send_to(&buffer[..length], to.node).await;
            }
        }
    }
}
