//! Basic tests: a few nodes in one process, with instant, lossy delivery.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

mod bursts;
mod direct;
mod fragments;
mod links;
mod queues;
mod twins;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::crypto::{Crypto, Domain, Epoch, Hash, LinkKey, PublicKey, Salt, Signature};
use spinglass_core::table::ZonePath;
use spinglass_core::{
    Config, Datagram, Destinations, Dissemination, Driver, Event, Host, Identity, Incarnation,
    Instant, MemberId, Node, Now, Prng, PublishError, Start, TopicId, Transmit,
};
use spinglass_testbed::sweep;

/// A test stub that replaces cryptography with a checksum, which suffices to distinguish keys and
/// messages.
struct Checksum {
    own: u64,
    keys: BTreeMap<u32, u64>,
}

/// Tests are compiled without optimisation, so the bulk of the bytes goes to an optimised library.
fn mix(seed: u64, bytes: &[u8]) -> u64 {
    let (head, bulk) = bytes.split_at(bytes.len().min(32));
    head.iter()
        .fold(seed ^ u64::from(crc32fast::hash(bulk)) ^ 0xcbf2_9ce4_8422_2325, |hash, byte| {
            (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(29)
        })
}

fn public(own: u64) -> PublicKey {
    let mut key = [0; 32];
    key[..8].copy_from_slice(&own.to_le_bytes());
    PublicKey(key)
}

fn signature(key: &PublicKey, message: &[u8]) -> Signature {
    let mut bytes = [0; 64];
    bytes[..8].copy_from_slice(&mix(mix(1, &key.0), message).to_le_bytes());
    Signature(bytes)
}

impl Crypto for Checksum {
    fn public_key(&self) -> PublicKey {
        public(self.own)
    }
    fn sign(&mut self, message: &[u8]) -> Signature {
        signature(&public(self.own), message)
    }
    fn verify(&mut self, signer: &PublicKey, message: &[u8], given: &Signature) -> bool {
        signature(signer, message) == *given
    }
    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        let (a, b) = (mix(domain as u64, message), mix(99 + domain as u64, message));
        let mut hash = [0; 16];
        hash[..8].copy_from_slice(&a.to_le_bytes());
        hash[8..].copy_from_slice(&b.to_le_bytes());
        Hash(hash)
    }
    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        hashes.extend(messages.iter().map(|message| self.hash(domain, message)));
    }
    fn link_key(&mut self, _: Epoch, id: &MemberId, salt: &Salt, gen_: u32) -> Option<LinkKey> {
        let key = mix(mix(u64::from(gen_), &id.0), &salt.0);
        let handle = (0..).find(|handle| !self.keys.contains_key(handle))?;
        self.keys.insert(handle, key);
        Some(LinkKey(handle))
    }
    fn forget(&mut self, key: LinkKey) {
        self.keys.remove(&key.0);
    }
    fn seal(&mut self, key: LinkKey, counter: u64, header: &[u8], frames: &mut [u8]) -> [u8; 16] {
        let tag = mix(mix(self.keys[&key.0] ^ counter, header), frames);
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&tag.to_le_bytes());
        bytes
    }
    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool {
        let (frames, tag) = sealed.split_at_mut(sealed.len() - 16);
        self.seal(key, counter, header, frames) == tag
    }
}

/// Collects one node's outputs.
#[derive(Default)]
struct Outside {
    sent: Vec<(Destinations, Vec<u8>)>,
    events: Vec<Event>,
    lacks_offload: bool,
    /// The most datagrams in one send.
    longest_run: usize,
}

impl Host for Outside {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        self.longest_run = self.longest_run.max(segments.len().div_ceil(transmit.segment_bytes));
        for segment in segments.chunks(transmit.segment_bytes) {
            self.sent.push((transmit.to.clone(), segment.to_vec()));
        }
        ControlFlow::Continue(())
    }
    fn deliver(&mut self, event: Event) {
        self.events.push(event);
    }
    fn segments_max(&self) -> usize {
        if self.lacks_offload { 1 } else { 16 }
    }
}

struct Group {
    nodes: Vec<(Driver, Outside)>,
    now: Duration,
    loss_ppm: u32,
    rng: Prng,
    flying: VecDeque<(usize, SocketAddr, Vec<u8>)>,
    /// The number of datagrams delivered to a node per call. If nonzero, a node receives all
    /// pending datagrams before it sends; if 0, it sends after each.
    batch: usize,
    /// The largest datagram that reaches each node.
    mtu: Vec<usize>,
    /// The remaining byte budget of node 0's simulated uplink. Datagrams beyond it are lost.
    uplink: usize,
    /// The remaining byte budget of each node's simulated downlink. Datagrams beyond it are lost.
    downlinks: Vec<usize>,
    /// The queues in front of nodes that have a slow link.
    queues: BTreeMap<usize, queues::Queue>,
    /// Two nodes that cannot reach each other.
    cut: Option<[usize; 2]>,
}

fn address(index: usize) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 1000 + u16::try_from(index).unwrap()))
}

impl Group {
    fn new(count: usize, config: &Config, loss_ppm: u32) -> Self {
        let node = |index: usize| {
            let crypto = Checksum { own: index as u64 + 1, keys: BTreeMap::new() };
            let identity = Identity {
                incarnation: Incarnation(7),
                salt: Salt([u8::try_from(index).unwrap(); 16]),
                address: address(index),
                region: ZonePath::root(),
                name: String::new(),
            };
            let (config, seeds) = (config.clone().check().unwrap(), vec![address(0)]);
            let node =
                Node::new(config, identity, Box::new(crypto), index as u64, seeds, Now::default());
            (Driver::new(node.unwrap()), Outside::default())
        };
        let nodes = (0..count).map(node).collect();
        let (rng, flying) = (Prng::new(3), VecDeque::new());
        Self {
            nodes,
            now: Duration::ZERO,
            loss_ppm,
            rng,
            flying,
            batch: 0,
            mtu: vec![usize::MAX; count],
            uplink: usize::MAX,
            downlinks: vec![usize::MAX; count],
            queues: BTreeMap::new(),
            cut: None,
        }
    }

    fn now(&self) -> Now {
        Now { monotonic: Instant::START + self.now, wall_ms: 0 }
    }

    fn drain(&mut self, index: usize) {
        let now = self.now();
        let (driver, outside) = &mut self.nodes[index];
        driver.drain(now, outside);
        for (to, bytes) in std::mem::take(&mut outside.sent) {
            let receivers: Vec<usize> = match to {
                Destinations::Multicast => (0..self.nodes.len()).collect(),
                Destinations::Own(to) | Destinations::Fresh(to) => {
                    vec![usize::from(to.port()) - 1000]
                }
                Destinations::Members(members) => {
                    members.iter().map(|member| usize::from(member.port()) - 1000).collect()
                }
            };
            for receiver in receivers {
                if self.cut.is_some_and(|cut| cut == [index, receiver] || cut == [receiver, index])
                {
                    continue;
                }
                if index == 0 {
                    let Some(left) = self.uplink.checked_sub(bytes.len()) else { continue };
                    self.uplink = left;
                }
                let Some(left) = self.downlinks[receiver].checked_sub(bytes.len()) else {
                    continue;
                };
                self.downlinks[receiver] = left;
                if !self.rng.chance_ppm(self.loss_ppm) && bytes.len() <= self.mtu[receiver] {
                    match self.queues.get_mut(&receiver) {
                        Some(queue) => queue.push(address(index), &bytes),
                        None => self.flying.push_back((receiver, address(index), bytes.clone())),
                    }
                }
            }
        }
    }

    fn step(&mut self) {
        self.now += Duration::from_millis(1);
        let now = self.now();
        for index in 0..self.nodes.len() {
            let due = self.nodes[index].0.node().poll_timeout();
            if due.is_some_and(|due| due <= now.monotonic) {
                self.nodes[index].0.handle_timeout(now);
            }
            self.drain(index);
        }
        for (receiver, queue) in &mut self.queues {
            self.flying.extend(queue.step().map(|(from, bytes)| (*receiver, from, bytes)));
        }
        if self.batch > 0 {
            self.receive_batches();
            return;
        }
        for _ in 0..self.flying.len() {
            let (receiver, from, mut bytes) = self.flying.pop_front().unwrap();
            let datagram = Datagram { from, bytes: &mut bytes };
            self.nodes[receiver].0.handle_datagrams(now, &mut [datagram]);
            self.drain(receiver);
        }
    }

    fn receive_batches(&mut self) {
        let (mut flying, now) = (std::mem::take(&mut self.flying), self.now());
        for index in 0..self.nodes.len() {
            let own = flying.iter_mut().filter(|(receiver, ..)| *receiver == index);
            let mut own: Vec<_> =
                own.map(|(_, from, bytes)| Datagram { from: *from, bytes }).collect();
            for batch in own.chunks_mut(self.batch) {
                self.nodes[index].0.handle_datagrams(now, batch);
            }
            self.drain(index);
        }
    }

    /// Advances the simulated nodes by `span` in 1 ms steps, and then checks their invariants.
    fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while self.now < end {
            self.step();
        }
        for (driver, _) in &self.nodes {
            driver.node().check_invariants();
        }
    }

    fn topic(&mut self) -> TopicId {
        let now = self.now();
        let topic = self.nodes[0].0.node_mut().topic("news");
        for (driver, _) in &mut self.nodes {
            driver.subscribe(now, topic, Start::Live).unwrap();
        }
        topic
    }

    fn messages(&self, index: usize) -> Vec<Bytes> {
        let message = |event: &Event| match event {
            Event::Message(message) => Some(message.payload.clone()),
            _ => None,
        };
        self.nodes[index].1.events.iter().filter_map(message).collect()
    }

    fn gaps(&self, index: usize) -> usize {
        self.nodes[index].1.events.iter().filter(|event| matches!(event, Event::Gap(_))).count()
    }
}

fn everybody_receives(config: &Config, count: usize, loss_ppm: u32, sizes: &[usize]) {
    let mut group = Group::new(count, config, loss_ppm);
    let topic = group.topic();
    // Some rounds of the table, since exchanges may be lost, too.
    group.run(Duration::from_secs(6));
    for (driver, _) in &group.nodes {
        assert_eq!(driver.node().member_count(), count, "everybody knows everybody");
    }
    let messages: Vec<Bytes> =
        (0_u8..).zip(sizes).map(|(tag, size)| Bytes::from(vec![tag; *size])).collect();
    for message in &messages {
        loop {
            let now = group.now();
            let published = group.nodes[1].0.publish(now, topic, message.clone().into());
            group.run(Duration::from_millis(5));
            // An application waits while the queue is full.
            if !matches!(published, Err(PublishError::Full { .. })) {
                published.unwrap();
                break;
            }
        }
    }
    group.run(Duration::from_secs(2));
    for index in (0..count).filter(|index| *index != 1) {
        let stats = group.nodes[index].0.node().stats();
        assert_eq!(group.gaps(index), 0, "node {index}: {stats:#?}");
        assert!(group.messages(index) == messages, "node {index}: {stats:#?}");
    }
}

#[test]
fn a_lossless_group_receives_every_message() {
    everybody_receives(&Config::lan(), 12, 0, &[0, 1, 100, 1000, 5000, 200_000, 3]);
}

#[test]
fn a_lossy_group_receives_every_message_over_multicast_trees() {
    everybody_receives(&Config::lan(), 12, 200_000, &[100; 200]);
}

#[test]
fn a_lossy_group_receives_every_message_over_ip_multicast() {
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    config.link.datagram_bytes = 9000;
    everybody_receives(&config, 12, 200_000, &[3000; 200]);
}

#[test]
fn the_last_message_of_a_stream_is_delivered_despite_loss() {
    for seed in sweep(0..50, 0..500) {
        let mut group = Group::new(3, &Config::lan(), 200_000);
        group.rng = Prng::new(seed);
        let topic = group.topic();
        let known =
            |group: &Group| group.nodes.iter().all(|(driver, _)| driver.node().member_count() == 3);
        for _ in 0..100 {
            if !known(&group) {
                group.run(Duration::from_millis(50));
            }
        }
        let now = group.now();
        group.nodes[1].0.publish(now, topic, "alone".into()).unwrap();
        group.run(Duration::from_secs(4));
        for index in [0, 2] {
            let stats = group.nodes[index].0.node().stats();
            assert_eq!(group.messages(index).len(), 1, "seed {seed}, node {index}: {stats:#?}");
        }
    }
}

#[test]
fn a_leaving_member_is_removed_within_a_second() {
    let mut group = Group::new(6, &Config::lan(), 0);
    group.run(Duration::from_secs(2));
    let now = group.now();
    group.nodes[5].0.leave(now);
    group.run(Duration::from_secs(1));
    for (driver, _) in group.nodes.iter().take(5) {
        assert_eq!(driver.node().member_count(), 5);
    }
}

/// A removed default summary function must stay removed, although its tombstone expires and any
/// agent could then reinstall it.
#[test]
fn a_default_summary_function_does_not_override_a_users_replacement_or_removal() {
    const NAME: &str = "fleet";
    const OFFERED: &str = "SELECT SUM(load) AS fleet_load FROM zone";
    let mut config = Config::lan();
    config.table.round = Duration::from_millis(10);
    config.table.gone_rounds = 100;
    let gone = config.table.round * config.table.gone_rounds;
    let mut group = Group::new(4, &config, 0);
    let root = ZonePath::root();
    // All agents offer the function again and again. Returns the texts in force.
    let offer = |group: &mut Group, span: Duration| -> Vec<Option<String>> {
        for _ in 0..span.as_millis() / 100 {
            let now = group.now();
            for (driver, _) in &mut group.nodes {
                driver.offer_summary(now, &root, NAME, OFFERED).unwrap();
            }
            group.run(Duration::from_millis(100));
        }
        let text = |node: &Node| {
            let functions = node.table().functions(&root).unwrap();
            let found = functions.iter().find(|function| function.name == NAME);
            found.map(|function| function.function.sql().to_owned())
        };
        group.nodes.iter().map(|(driver, _)| text(driver.node())).collect()
    };
    assert_eq!(offer(&mut group, gone * 2), vec![Some(OFFERED.to_owned()); 4]);
    let issuers = |group: &Group| {
        let rows = group.nodes.iter().flat_map(|(driver, _)| driver.node().table().held());
        let rows = rows.filter(|row| row.name() == NAME);
        rows.map(|row| (row.member(), row.version(), row.issued_ms())).collect::<BTreeSet<_>>()
    };
    assert_eq!(issuers(&group).len(), 1, "one agent has installed it, once");

    let own = "SELECT MAX(load) AS fleet_load FROM zone";
    let now = group.now();
    group.nodes[2].0.set_summary(now, &root, NAME, Some(own.into())).unwrap();
    assert_eq!(offer(&mut group, gone * 3), vec![Some(own.to_owned()); 4]);

    let now = group.now();
    group.nodes[3].0.set_summary(now, &root, NAME, None).unwrap();
    for _ in 0..5 {
        assert_eq!(offer(&mut group, gone), vec![None; 4]);
    }
    // The removal holds without offers too, as while all agents restart.
    group.run(gone * 3);
    assert_eq!(offer(&mut group, gone), vec![None; 4]);
}
