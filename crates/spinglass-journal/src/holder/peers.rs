//! The failure detector between holders. It pings each peer, however many journals they share.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use spinglass_node::env;
use tokio::sync::watch;

use crate::entry::Id;
use crate::link::{Link, PATIENCE, lock};
use crate::wire::{Pong, Request};

const PING_EVERY: Duration = Duration::from_millis(500);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Peer {
    /// The first ping is under way.
    Unknown,
    Answering(Pong),
    Silent,
}

type Watched = BTreeMap<Id, watch::Sender<Peer>>;

#[derive(Debug)]
pub(super) struct Peers {
    link: Arc<Link>,
    watched: Arc<Mutex<Watched>>,
}

impl Peers {
    pub(super) fn new(link: Arc<Link>) -> Self {
        Self { link, watched: Arc::default() }
    }

    /// Pings a member for as long as any receiver exists.
    pub(super) fn watch(&self, member: Id) -> watch::Receiver<Peer> {
        let mut watched = lock(&self.watched);
        if let Some(peer) = watched.get(&member) {
            return peer.subscribe();
        }
        let (peer, receiver) = watch::channel(Peer::Unknown);
        watched.insert(member, peer);
        self.link.spawn(ping(Arc::clone(&self.link), Arc::clone(&self.watched), member));
        receiver
    }

    pub(super) fn is_silent(&self, member: Id) -> bool {
        lock(&self.watched).get(&member).is_some_and(|peer| *peer.borrow() == Peer::Silent)
    }
}

async fn ping(link: Arc<Link>, watched: Arc<Mutex<Watched>>, member: Id) {
    loop {
        let answer = link.call(member, &Request::Ping, PATIENCE).await;
        let state = answer.map_or(Peer::Silent, Peer::Answering);
        {
            let mut watched = lock(&watched);
            let Some(peer) = watched.get(&member).filter(|it| it.receiver_count() > 0) else {
                watched.remove(&member);
                return;
            };
            if *peer.borrow() != state {
                peer.send_replace(state);
            }
        }
        env::sleep(PING_EVERY).await;
    }
}
