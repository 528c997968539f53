//! A node: a member, the packets that its multicast has, and its application.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use spinglass_order::message::{Join, Message, StateName, To};
use spinglass_order::{
    Index, Input, Keep, LogEvent, Member, MemberIncarnation, Notice, Packets, Record, Settings,
    Signature, codec, read,
};

use super::disk::Disk;
use super::{App, Event, Rng, TOPIC, World, mix};

/// The number of repair rounds after which a missing packet is declared lost.
const ROUNDS_MAX: u32 = 20;

pub(crate) struct Node {
    pub(crate) id: MemberIncarnation,
    pub(crate) member: Member,
    pub(crate) is_up: bool,
    pub(crate) asleep_until: Duration,
    /// The time until which the application accepts no deliveries.
    pub(crate) busy_until: Duration,
    pub(crate) packets: BTreeMap<MemberIncarnation, Stream>,
    pub(crate) app: App,
    pub(crate) is_paused: bool,
    /// For each other node, the number of failure detector rounds since it was last reachable.
    pub(crate) silent: Vec<u32>,
    is_following: bool,
    /// Whether the node is a witness, which votes and stores the log without being a member.
    pub(crate) is_lent: bool,
    /// Whether the node is a learner, which follows the group without being a member.
    pub(crate) is_learner: bool,
    pub(crate) disk: Disk,
    /// The number of times that the node was removed from the group.
    pub(crate) outs: u32,
    /// The extra delay with which multicast packets reach this node.
    pub(crate) packet_delay: Duration,
    /// How often the node has asked other members for packets.
    pub(crate) fetches: u32,
    /// Protocol notices that the simulation does not act on, kept for tests to inspect.
    pub(crate) notices: Vec<Notice>,
}

/// A simulated node's record of which packets from one sender it has received, is missing, or has
/// lost.
#[derive(Debug, Default)]
pub(crate) struct Stream {
    pub(crate) have: BTreeSet<u64>,
    /// All packets below this number have been reported to the protocol, as arrived or as lost.
    reported: u64,
    /// For each missing packet, the number of repair rounds for which it has been missing.
    missing: BTreeMap<u64, u32>,
    lost: BTreeSet<u64>,
}

impl Node {
    pub(crate) fn new(id: MemberIncarnation, settings: Settings, seed: u64) -> Self {
        Self {
            id,
            member: Member::new(id, settings, seed),
            is_up: true,
            asleep_until: Duration::ZERO,
            busy_until: Duration::ZERO,
            packets: BTreeMap::new(),
            app: App::default(),
            is_paused: false,
            silent: vec![0; 1_024],
            is_following: false,
            is_lent: false,
            is_learner: false,
            disk: Disk::default(),
            outs: 0,
            packet_delay: Duration::ZERO,
            fetches: 0,
            notices: Vec::new(),
        }
    }

    /// Restores the node from the disk of its former incarnation. Returns whether the restored node
    /// is in a group.
    pub(crate) fn restore(&mut self, former: Self, settings: Settings, rng: &mut Rng) -> bool {
        if settings.keep == Keep::Nothing {
            return false;
        }
        self.disk = former.disk.torn(rng);
        let saved = read(&self.disk.file).expect("a crash leaves a file that can be read");
        self.disk.file.truncate(saved.intact);
        self.member = Member::restore(self.id, settings, rng.next(), saved);
        if !self.member.protocol().is_inside() {
            return false;
        }
        self.app = self.disk.state.clone();
        let members = &self.member.protocol().delivered().members;
        for (sender, have) in self.disk.packets.clone() {
            let start = members.iter().find(|it| it.sender() == sender).map_or(0, |it| it.next);
            let last = have.last().copied().unwrap_or(0);
            let lost = (start..last).filter(|packet| !have.contains(packet)).collect();
            let stream = Stream { have, reported: start, lost, ..Stream::default() };
            self.packets.insert(sender, stream);
        }
        self.is_following = true;
        true
    }

    /// Starts reporting each sender's packets to the protocol, from the given packet number on.
    fn follow(&mut self, members: Vec<(MemberIncarnation, u64)>) {
        self.is_following = true;
        for (sender, next) in members {
            self.packets.entry(sender).or_default().reported = next;
        }
    }

    pub(crate) fn is_awake(&self, now: Duration) -> bool {
        self.is_up && self.asleep_until <= now
    }

    /// Returns the protocol inputs for packets not yet reported, as the multicast layer would:
    /// in-order arrivals, and gaps.
    pub(crate) fn news_of_packets(&mut self) -> Vec<Input> {
        let mut news = Vec::new();
        if !self.is_following {
            return news;
        }
        for (sender, stream) in &mut self.packets {
            let before = stream.reported;
            while stream.have.contains(&stream.reported) {
                stream.reported += 1;
            }
            if stream.reported > before {
                news.push(Input::Arrived { sender: *sender, until: stream.reported });
            }
            let from = stream.reported;
            while stream.lost.contains(&stream.reported) {
                stream.reported += 1;
            }
            if stream.reported > from {
                let packets = Packets { from, until: stream.reported };
                news.push(Input::Lost { sender: *sender, packets });
            }
        }
        news
    }

    /// Packets that others have and this node lacks.
    pub(crate) fn lacks(&self, sender: MemberIncarnation, high: Option<u64>) -> Vec<u64> {
        let (Some(stream), Some(high)) = (self.packets.get(&sender), high) else {
            return Vec::new();
        };
        let lacks = |packet: &u64| !stream.have.contains(packet) && !stream.lost.contains(packet);
        (stream.reported..=high).filter(lacks).collect()
    }

    pub(crate) fn note_missing(
        &mut self,
        sender: MemberIncarnation,
        packet: u64,
        is_there: bool,
        is_lost: bool,
    ) {
        let stream = self.packets.entry(sender).or_default();
        let rounds = stream.missing.entry(packet).or_default();
        *rounds += 1;
        if is_there && !is_lost {
            stream.have.insert(packet);
        } else if is_lost || *rounds > ROUNDS_MAX {
            stream.lost.insert(packet);
        }
    }
}

/// Computes an insecure test signature. Any node could forge it, but none in these tests does.
fn sign(signer: MemberIncarnation, text: &[u8]) -> Signature {
    let secret = u64::from(signer.member.0[0]) << 32 | signer.incarnation.0;
    let hash = text.chunks(8).fold(mix(secret), |hash, chunk| {
        let mut word = [0; 8];
        word[..chunk.len()].copy_from_slice(chunk);
        mix(hash ^ u64::from_le_bytes(word)) ^ chunk.len() as u64
    });
    let mut signature = Signature::default();
    signature.0[..8].copy_from_slice(&hash.to_le_bytes());
    signature
}

/// Encodes and signs a message, then parses it and verifies the signatures of all votes in it, as
/// each receiver does.
pub(crate) fn carry(from: MemberIncarnation, message: &Message) -> Input {
    let signature = sign(from, &codec::signed_text(TOPIC, from, message));
    let bytes = codec::encode(from, message);
    let (sender, read) = codec::parse(from.member, &bytes).expect("sent messages parse");
    assert_eq!((sender, &read), (from, message), "a message changes on its way");
    for grant in codec::votes(TOPIC, message) {
        assert_eq!(sign(grant.by, &grant.text), grant.signature, "a grant is not signed");
    }
    Input::Message { from, message: read, signature }
}

impl World {
    /// Drains and executes a node's protocol outputs: disk writes, messages, deliveries and
    /// notices.
    pub(crate) fn carry_out(&mut self, node: usize) {
        loop {
            let now = self.now;
            let it = &mut self.nodes[node];
            let is_free = it.busy_until <= now;
            let delivery = is_free.then(|| it.member.poll_delivery(now)).flatten();
            let (message, notice) = (it.member.poll_message(), it.member.poll_notice());
            it.member.protocol().check_invariants();
            let records: Vec<Record> = std::iter::from_fn(|| it.member.poll_record()).collect();
            let streams = it.packets.iter();
            let packets = || streams.map(|(sender, it)| (*sender, it.have.clone())).collect();
            if let Some(number) = it.disk.write(&records, packets, &it.app) {
                // Some disks are slow at times, so that a crash finds much that is not synced.
                let most = if self.rng.percent(10) { 500_000 } else { 10_000 };
                let delay = Duration::from_micros(self.rng.below(most));
                self.later(delay, node, Event::Synced(number));
            }
            if delivery.is_none() && message.is_none() && notice.is_none() {
                self.reads.note_delivered(self.nodes[node].member.protocol());
                self.checks.settles(self.nodes[node].member.protocol());
                return;
            }
            if let Some((to, message)) = message {
                let to = match to {
                    To::All => None,
                    To::One(peer) => Some(peer),
                };
                self.send(node, to, &message);
            }
            if let Some(delivery) = delivery {
                self.deliver(node, delivery);
            }
            if let Some(notice) = notice {
                self.take_notice(node, notice);
            }
        }
    }

    fn take_notice(&mut self, node: usize, notice: Notice) {
        match notice {
            Notice::Paused => self.nodes[node].is_paused = true,
            Notice::Resumed => self.nodes[node].is_paused = false,
            Notice::Following(members) => {
                self.nodes[node].follow(members);
                self.later(Duration::ZERO, node, Event::Report);
            }
            Notice::PacketsWanted { sender, packets } => {
                self.nodes[node].fetches += 1;
                // Another node may have them, or the first of them.
                let has = |other: &Node| {
                    let have = other.packets.get(&sender).map(|stream| &stream.have);
                    let has = |packet: &u64| have.is_some_and(|have| have.contains(packet));
                    (packets.from..packets.until).take_while(has).count() as u64
                };
                let others = (0..self.nodes.len()).filter(|other| {
                    self.nodes[*other].is_awake(self.now) && !self.network.is_cut(node, *other)
                });
                let count = others.map(|other| has(&self.nodes[other])).max().unwrap_or(0);
                let fetched = Packets { from: packets.from, until: packets.from + count };
                let stream = self.nodes[node].packets.entry(sender).or_default();
                stream.have.extend(fetched.from..fetched.until);
                let delay = Duration::from_millis(300);
                if count > 0 {
                    let input = Input::Fetched { sender, packets: fetched };
                    self.later(delay, node, Event::Input(input));
                }
                if fetched != packets {
                    self.later(delay, node, Event::Input(Input::Unfetched { sender, packets }));
                }
            }
            Notice::StateOffered { at, state, .. } => {
                let delay = Duration::from_millis(20 + self.rng.below(1_000));
                self.later(delay, node, Event::Fetched { at, root: state.root });
            }
            Notice::Out => {
                let next = self.published.get(&self.nodes[node].id).copied().unwrap_or(0);
                let it = &mut self.nodes[node];
                self.checks.out(it.id, next);
                it.outs += 1;
                it.app = App::default();
                it.is_paused = false;
                it.is_following = false;
                let (place, is_lent) = (node as u32, it.is_lent);
                let join = Join { place, next, is_lent, ..Join::default() };
                let input = if it.is_learner { Input::Follow } else { Input::Join(join) };
                self.later(Duration::from_millis(100), node, Event::Input(input));
            }
            Notice::Estranged { from } => self.input(node, Input::Trust(from)),
            Notice::Rival { generation, .. } => {
                let ours = self.nodes[node].member.protocol().latest().generation;
                if ours.yields_to(generation) {
                    self.input(node, Input::Dissolve);
                }
            }
            Notice::OtherFounders { .. } | Notice::Survivors { .. } | Notice::Unanswered => {
                self.nodes[node].notices.push(notice);
            }
        }
    }

    fn deliver(&mut self, node: usize, delivery: LogEvent) {
        if self.is_traced {
            eprintln!("{:?} {:?} delivers {delivery:?}", self.now, self.nodes[node].id);
        }
        if self.settings.keep == Keep::Log && self.rng.percent(2) {
            self.later(Duration::ZERO, node, Event::Input(Input::Checkpoint));
        }
        let it = &mut self.nodes[node];
        match delivery {
            LogEvent::Run { at, sender, packets } => {
                let has =
                    |packet| it.packets.get(&sender).is_some_and(|s| s.have.contains(&packet));
                self.checks.run(&it.app, at, sender, packets);
                assert!((packets.from..packets.until).all(has), "delivered without its packets");
                it.app.take(at, sender, packets, true);
                self.checks.agree(it.id, &it.app);
            }
            LogEvent::Skip { at, sender, packets } => {
                it.app.take(at, sender, packets, false);
                self.checks.agree(it.id, &it.app);
            }
            LogEvent::View(view) => {
                let is_loaded = view.number == it.app.view;
                self.checks.view(it.id, &it.app, &view);
                if !is_loaded {
                    it.app.install(&view);
                    self.checks.agree(it.id, &it.app);
                }
            }
            LogEvent::StateWanted { at } => {
                assert!(at >= it.app.at, "a state from the past");
                let mut root = [0; 16];
                root[..8].copy_from_slice(&at.0.to_le_bytes());
                root[8] = node as u8;
                let state = StateName { root, bytes: 1 };
                self.states.insert(root, (it.app.clone(), vec![node]));
                let delay = Duration::from_millis(self.rng.below(100));
                self.later(delay, node, Event::Input(Input::StateMade { at, state: Some(state) }));
            }
        }
    }

    /// Loads a fetched snapshot into a node's application, or reports failure if no node that has
    /// the snapshot is reachable.
    pub(crate) fn load(&mut self, node: usize, at: Index, root: [u8; 16]) {
        let now = self.now;
        let (nodes, network) = (&self.nodes, &self.network);
        let is_there = |other: &usize| nodes[*other].is_awake(now) && !network.is_cut(node, *other);
        let found = self.states.get(&root).filter(|(_, holders)| holders.iter().any(is_there));
        let Some((app, _)) = found.cloned() else {
            self.input(node, Input::StateFailed);
            return;
        };
        if self.nodes[node].member.handle(now, Input::StateLoaded { at }).is_ok() {
            let (id, known) = (self.nodes[node].id, self.nodes[node].app.at);
            assert!(app.at >= known, "{id:?} has {known:?}, and gets the state at {:?}", app.at);
            self.nodes[node].app = app;
        }
        self.carry_out(node);
    }
}
