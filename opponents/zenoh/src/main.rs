//! A Zenoh peer, controlled by `spinglass lab opponents` or `lab real` as described in
//! docs/lab/add-a-system.md.
//!
//! Everything is at Zenoh's defaults, but for the addresses: it listens on the given one alone,
//! connects to those that it is told, and does not look for others by IP multicast. Of each pair,
//! the peer with the higher address connects to the other.
//!
//! By default Zenoh drops messages that a link does not take at once. Where the sender is to find
//! the receivers' pace, it blocks instead.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use serde_json::json;
use spinglass_opponent_member::load::Publisher;
use spinglass_opponent_member::protocol::{About, Setup};
use spinglass_opponent_member::{Client, Member, Tls, address, protection, run};
use zenoh::handlers::FifoChannelHandler;
use zenoh::liveliness::LivelinessToken;
use zenoh::pubsub::Subscriber;
use zenoh::qos::CongestionControl;
use zenoh::sample::{Locality, Sample};
use zenoh::{Config, Session};

/// The version that Cargo.toml asks for: the library does not tell its own.
const NAME: &str = "Zenoh 1.10.2";
const TOPIC: &str = "measured";
/// Each peer declares that it is there after its subscription, so whoever sees the one has the
/// other, too.
const PRESENT: &str = "present";
/// Time between two looks at the peers that are there.
const LOOK: Duration = Duration::from_millis(100);

struct Peer {
    index: usize,
    address: SocketAddr,
    tls: Option<Tls>,
    congestion: CongestionControl,
    joined: Option<Joined>,
}

struct Joined {
    subscriber: Subscriber<FifoChannelHandler<Sample>>,
    _token: LivelinessToken,
    /// The session ends when it is dropped.
    _session: Session,
}

#[derive(Clone)]
struct Topic(Arc<zenoh::pubsub::Publisher<'static>>);

fn failure(error: zenoh::Error) -> anyhow::Error {
    anyhow!("{error}")
}

impl Publisher for Topic {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        self.0.put(message).await.map_err(failure)
    }
}

impl Member for Peer {
    async fn start(setup: &Setup) -> Result<(Self, SocketAddr, About)> {
        let address = address(setup)?;
        let about =
            About { name: NAME.into(), protection: protection(setup), processes: Vec::new() };
        let congestion =
            if setup.finds_pace { CongestionControl::Block } else { CongestionControl::Drop };
        let (index, tls) = (setup.index, Tls::of(setup));
        Ok((Self { index, address, tls, congestion, joined: None }, address, about))
    }
}

impl Client for Peer {
    type Publisher = Topic;

    async fn join(&mut self, members: usize, peers: &[SocketAddr]) -> Result<Topic> {
        let scheme = if self.tls.is_some() { "tls" } else { "tcp" };
        let endpoint = |address: &SocketAddr| format!("{scheme}/{address}");
        let lower = peers.iter().filter(|peer| **peer < self.address);
        let lower: Vec<String> = lower.map(endpoint).collect();
        let mut config = Config::default();
        for (setting, value) in [
            ("scouting/multicast/enabled", json!(false)),
            ("listen/endpoints", json!([endpoint(&self.address)])),
            ("connect/endpoints", json!(lower)),
        ] {
            config.insert_json5(setting, &value.to_string()).map_err(failure)?;
        }
        if let Some(tls) = &self.tls {
            let files = json!({
                "root_ca_certificate": tls.root,
                "listen_certificate": tls.certificate,
                "listen_private_key": tls.key,
            });
            config.insert_json5("transport/link/tls", &files.to_string()).map_err(failure)?;
        }
        let session = zenoh::open(config).await.map_err(failure)?;
        let subscriber = session.declare_subscriber(TOPIC).await.map_err(failure)?;
        let own = format!("{PRESENT}/{}", self.index);
        let token = session.liveliness().declare_token(own.clone()).await.map_err(failure)?;
        while present(&session, &own).await? < members {
            tokio::time::sleep(LOOK).await;
        }
        let publisher = session.declare_publisher(TOPIC).allowed_destination(Locality::Remote);
        let publisher = publisher.congestion_control(self.congestion).await.map_err(failure)?;
        self.joined = Some(Joined { subscriber, _token: token, _session: session });
        Ok(Topic(Arc::new(publisher)))
    }

    async fn hear(&mut self, mut take: impl FnMut(&[u8])) -> Result<()> {
        let subscriber = &self.joined.as_ref().context("not connected")?.subscriber;
        let first = subscriber.recv_async().await.map_err(failure)?;
        for sample in std::iter::once(first).chain(subscriber.drain()) {
            take(&sample.payload().to_bytes());
        }
        Ok(())
    }
}

/// The number of peers that this one sees, itself included.
async fn present(session: &Session, own: &str) -> Result<usize> {
    let answers = session.liveliness().get(format!("{PRESENT}/*")).await.map_err(failure)?;
    let mut names = BTreeSet::from([own.to_owned()]);
    while let Ok(answer) = answers.recv_async().await {
        let sample = answer.into_result().map_err(|error| anyhow!("{error:?}"));
        names.insert(sample.context("a peer did not answer")?.key_expr().to_string());
    }
    Ok(names.len())
}

// Zenoh does not run on Tokio's runtime of a single thread.
#[tokio::main(flavor = "multi_thread", worker_threads = 1)]
async fn main() -> Result<()> {
    run::<Peer>().await
}
