//! A small world of members in virtual time: a network that loses, repeats, delays and cuts, a
//! multicast that repairs, an application that hashes what it gets, and the checks of what ordered
//! groups promise.
//!
//! A run is a function of its seed. Messages pass through the real codec, with toy signatures.

mod app;
mod checks;
mod disk;
mod network;
mod node;
mod reads;

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_order::message::{Body, Intent, Join, Message};
use spinglass_order::{
    Incarnation, Index, Input, Keep, MemberId, MemberIncarnation, Notice, Settings,
};

pub(crate) use self::app::App;
use self::checks::Checks;
use self::network::Network;
pub(crate) use self::node::Node;
use self::reads::Reads;

/// The topic of the group.
pub(crate) const TOPIC: [u8; 8] = *b"in order";

/// The interval at which packet repair and the failure detector run.
const ROUND: Duration = Duration::from_millis(100);

/// Maximum number of steps in a run: some ten times what a run with faults needs.
const STEPS_MAX: u64 = 1_000_000;

/// Random numbers by SplitMix64.
#[derive(Debug, Clone)]
pub(crate) struct Rng(pub(crate) u64);

impl Rng {
    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        self.next() % bound.max(1)
    }

    pub(crate) fn percent(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }
}

pub(crate) const fn mix(mut word: u64) -> u64 {
    word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

/// A scheduled event for one incarnation of a node. It is dropped if the node has restarted.
#[derive(Debug, Clone)]
pub(crate) enum Event {
    Message(Input),
    Packet {
        sender: MemberIncarnation,
        packet: u64,
    },
    Input(Input),
    /// The node reports the packets that it has received to its protocol state machine.
    Report,
    /// The access rules have changed whether the node with this index may be a voting replica.
    Rules(usize),
    /// The write-ahead log records up to this sequence number have been synced to disk.
    Synced(u64),
    /// The node finishes fetching the snapshot identified by `root`, which succeeds if a reachable
    /// node still has it.
    Fetched {
        at: Index,
        root: [u8; 16],
    },
}

/// A deterministic simulation of an ordered group: nodes, network, virtual clock and invariant
/// checks.
pub(crate) struct World {
    pub(crate) now: Duration,
    /// The noise of the network and the disks, and the members' seeds.
    rng: Rng,
    /// The test's choice of faults. It and `load` are separate from `rng`, so that a change of the
    /// protocol's traffic does not shift them.
    pub(crate) plan: Rng,
    /// The choice of the nodes that publish.
    load: Rng,
    pub(crate) nodes: Vec<Node>,
    pub(crate) network: Network,
    pub(crate) checks: Checks,
    pub(crate) reads: Reads,
    /// The candidate that was last sent a vote, not a pre-vote.
    pub(crate) voted_for: Option<MemberIncarnation>,
    /// The number of packets that each incarnation has published.
    published: BTreeMap<MemberIncarnation, u64>,
    /// The application snapshots made so far, by identifier, with the nodes that have each.
    states: BTreeMap<[u8; 16], (App, Vec<usize>)>,
    events: BTreeMap<(Duration, u64), (usize, MemberIncarnation, Event)>,
    /// The arrival time of the last broadcast, by sender and receiver. Keeps broadcasts in order.
    arrivals: BTreeMap<(usize, usize), Duration>,
    count: u64,
    steps: u64,
    /// Whether all messages and deliveries are printed.
    pub(crate) is_traced: bool,
    next_round: Duration,
    pub(crate) settings: Settings,
    founders: u8,
    /// The percentage of nodes that publish in each round.
    pub(crate) chatter: u64,
    /// For each node, whether the latest access rules forbid it to be a voting replica.
    barred: BTreeMap<usize, bool>,
    /// One copy of each join request sent so far, by incarnation and attempt number.
    joins: BTreeMap<(MemberIncarnation, u32), Input>,
}

impl World {
    /// Creates a simulation of `nodes` nodes. The first `founders` of them create a group, and the
    /// others join it.
    pub(crate) fn new(seed: u64, nodes: usize, founders: u8, settings: Settings) -> Self {
        let mut world = Self {
            now: Duration::ZERO,
            rng: Rng(mix(seed)),
            plan: Rng(mix(seed ^ (1 << 62))),
            load: Rng(mix(seed ^ (1 << 63))),
            nodes: Vec::new(),
            network: Network::new(nodes),
            checks: Checks::new(seed),
            reads: Reads::new(seed),
            voted_for: None,
            published: BTreeMap::new(),
            states: BTreeMap::new(),
            events: BTreeMap::new(),
            arrivals: BTreeMap::new(),
            count: 0,
            steps: 0,
            is_traced: false,
            next_round: Duration::ZERO,
            settings,
            founders,
            chatter: 0,
            barred: BTreeMap::new(),
            joins: BTreeMap::new(),
        };
        for place in 0..nodes {
            let id = MemberIncarnation {
                member: MemberId([place as u8 + 1; 16]),
                incarnation: Incarnation(1),
            };
            let node = Node::new(id, world.settings.clone(), world.rng.next());
            world.nodes.push(node);
            let founders = if place < usize::from(founders) { founders } else { 0 };
            world.input(
                place,
                Input::Join(Join { founders, place: place as u32, ..Join::default() }),
            );
        }
        world
    }

    /// Adds a learner, which follows the group without being a member, and returns its node index.
    pub(crate) fn add_follower(&mut self) -> usize {
        let place = self.nodes.len();
        let [low, high] = (place as u16 + 1).to_le_bytes();
        let mut name = [low; 16];
        name[0] ^= high;
        let id = MemberIncarnation { member: MemberId(name), incarnation: Incarnation(1) };
        let settings = Settings { keep: Keep::Nothing, ..self.settings.clone() };
        let mut node = Node::new(id, settings, self.rng.next());
        node.is_learner = true;
        self.nodes.push(node);
        self.network.parts.push(0);
        self.network.mute.push(false);
        self.input(place, Input::Follow);
        place
    }

    /// Forbids or allows a node to be a voting replica. Each node learns of the change after a
    /// random delay.
    pub(crate) fn bar(&mut self, node: usize, is_barred: bool) {
        self.barred.insert(node, is_barred);
        for other in 0..self.nodes.len() {
            let delay = Duration::from_millis(self.rng.below(300));
            self.later(delay, other, Event::Rules(node));
        }
    }

    /// Redelivers every past join request to all nodes, however old it is.
    pub(crate) fn echo_joins(&mut self) {
        for input in self.joins.values().cloned().collect::<Vec<_>>() {
            for node in 0..self.nodes.len() {
                self.later(Duration::ZERO, node, Event::Message(input.clone()));
            }
        }
    }

    /// Makes a learner request full membership of the group.
    pub(crate) fn promote(&mut self, node: usize) {
        self.nodes[node].is_learner = false;
        self.input(node, Input::Join(Join { place: node as u32, ..Join::default() }));
    }

    /// Returns the number of application snapshots that members have made.
    pub(crate) fn states_made(&self) -> usize {
        self.states.len()
    }

    pub(crate) fn later(&mut self, delay: Duration, node: usize, event: Event) {
        self.count += 1;
        let id = self.nodes[node].id;
        self.events.insert((self.now + delay, self.count), (node, id, event));
    }

    /// Passes an input to a node's protocol state machine, and carries out the resulting outputs.
    pub(crate) fn input(&mut self, node: usize, input: Input) {
        let now = self.now;
        if self.is_traced && !matches!(input, Input::Message { .. }) {
            eprintln!("{now:?} {:?} receives {input:?}", self.nodes[node].id);
        }
        // Refusals are part of the protocol.
        let _ = self.nodes[node].member.handle(now, input);
        self.carry_out(node);
    }

    /// Advances virtual time by `time`, running all events and timers that fall due.
    pub(crate) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while let Some(next) = self.next_time().filter(|next| *next <= end) {
            self.now = self.now.max(next);
            self.step();
        }
        self.now = end;
    }

    fn next_time(&self) -> Option<Duration> {
        let awake = self.nodes.iter().filter(|node| node.is_awake(self.now));
        let timers = awake.filter_map(|node| node.member.poll_timeout());
        let event = self.events.keys().next().map(|(at, _)| *at);
        timers.chain(event).chain([self.next_round]).min()
    }

    fn step(&mut self) {
        self.steps += 1;
        assert!(self.steps < STEPS_MAX, "seed {}: the members never rest", self.checks.seed);
        self.advance_read();
        if self.next_round <= self.now {
            self.next_round = self.now + ROUND;
            self.repair();
            self.detect();
            for node in 0..self.nodes.len() {
                let it = &self.nodes[node];
                if it.is_awake(self.now) && !it.is_learner && self.load.percent(self.chatter) {
                    self.publish(node);
                }
            }
        }
        let due = self.events.first_entry().filter(|event| event.key().0 <= self.now);
        if let Some((node, id, event)) = due.map(|event| event.remove()) {
            self.happen(node, id, event);
            return;
        }
        let now = self.now;
        for node in 0..self.nodes.len() {
            if self.nodes[node].is_awake(now)
                && self.nodes[node].member.poll_timeout().is_some_and(|due| due <= now)
            {
                self.nodes[node].member.handle_timeout(now);
                self.carry_out(node);
            }
        }
    }

    fn happen(&mut self, node: usize, id: MemberIncarnation, event: Event) {
        let Node { id: current, asleep_until, .. } = self.nodes[node];
        if id != current || !self.nodes[node].is_up {
            return;
        }
        if asleep_until > self.now {
            // A sleeper finds some of its mail when it wakes.
            if !matches!(event, Event::Message(_) | Event::Packet { .. }) || self.rng.percent(50) {
                self.later(asleep_until - self.now, node, event);
            }
            return;
        }
        match event {
            Event::Message(input) => self.input(node, input),
            Event::Packet { sender, packet } => {
                self.nodes[node].packets.entry(sender).or_default().have.insert(packet);
                self.report_packets(node);
            }
            Event::Input(input) => self.input(node, input),
            // Rules have versions: a late message never brings older ones back.
            Event::Rules(of) => {
                self.input(node, Input::Barred(self.nodes[of].id.member, self.barred[&of]));
            }
            Event::Report => self.report_packets(node),
            Event::Synced(number) => {
                self.nodes[node].disk.sync(number);
                self.input(node, Input::Stored(number));
            }
            Event::Fetched { at, root } => self.load(node, at, root),
        }
    }

    /// Publishes a packet from `node`, and multicasts it over the simulated network.
    pub(crate) fn publish(&mut self, node: usize) {
        let id = self.nodes[node].id;
        let packet = self.published.entry(id).or_default();
        let number = *packet;
        *packet += 1;
        self.checks.published(id, number, &self.nodes[node].app);
        self.nodes[node].packets.entry(id).or_default().have.insert(number);
        for other in 0..self.nodes.len() {
            let is_lost = self.network.is_lost(node, other, &mut self.rng);
            if other != node && self.nodes[other].is_up && !is_lost {
                let delay = self.network.delay(&mut self.rng) + self.nodes[other].packet_delay;
                self.later(delay, other, Event::Packet { sender: id, packet: number });
            }
        }
        self.report_packets(node);
    }

    /// Reports newly arrived and lost multicast packets to a node's protocol state machine.
    fn report_packets(&mut self, node: usize) {
        for input in self.nodes[node].news_of_packets() {
            self.input(node, input);
        }
    }

    fn awake(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|node| self.nodes[*node].is_awake(self.now)).collect()
    }

    /// Runs one round of repair: each node gets missing packets from reachable nodes, or declares
    /// them lost.
    fn repair(&mut self) {
        for node in self.awake() {
            let reached: Vec<usize> = (0..self.nodes.len())
                .filter(|other| *other != node && self.nodes[*other].is_awake(self.now))
                .filter(|other| !self.network.is_cut(node, *other))
                .collect();
            let senders: Vec<MemberIncarnation> =
                self.nodes[node].packets.keys().copied().collect();
            for sender in senders {
                let stream = |at: usize| self.nodes[at].packets.get(&sender);
                let offered = reached.iter().filter_map(|other| stream(*other));
                let high = offered.filter_map(|stream| stream.have.last().copied()).max();
                for packet in self.nodes[node].lacks(sender, high) {
                    let has = |at: &usize| {
                        self.nodes[*at]
                            .packets
                            .get(&sender)
                            .is_some_and(|it| it.have.contains(&packet))
                    };
                    let is_there = reached.iter().any(has) && self.rng.percent(70);
                    let is_lost = self.rng.percent(self.network.gaps);
                    self.nodes[node].note_missing(sender, packet, is_there, is_lost);
                }
            }
            self.report_packets(node);
        }
    }

    /// Runs one round of failure detection: reports a crashed node as down after 15 rounds, and an
    /// unreachable one after 80.
    fn detect(&mut self) {
        for node in self.awake() {
            for other in (0..self.nodes.len()).filter(|other| *other != node) {
                let is_reachable =
                    self.nodes[other].is_awake(self.now) && !self.network.is_cut(node, other);
                let limit = if self.nodes[other].is_up { 80 } else { 15 };
                let silent = &mut self.nodes[node].silent[other];
                *silent = if is_reachable { 0 } else { *silent + 1 };
                if *silent == limit {
                    let id = self.nodes[other].id;
                    self.input(node, Input::Down(id));
                }
            }
        }
    }

    /// Crashes a node, which ends its incarnation.
    pub(crate) fn crash(&mut self, node: usize) {
        self.nodes[node].is_up = false;
    }

    /// Restarts a node as a new incarnation, which resumes from its disk or joins anew. Only a
    /// founder that persists its votes may create the group after a restart.
    pub(crate) fn restart(&mut self, node: usize) {
        let MemberIncarnation { member, incarnation } = self.nodes[node].id;
        let id = MemberIncarnation { member, incarnation: Incarnation(incarnation.0 + 1) };
        let (settings, seed) = (self.settings.clone(), self.rng.next());
        let is_founder = node < self.founders.into() && settings.keep != Keep::Nothing;
        let former = std::mem::replace(&mut self.nodes[node], Node::new(id, settings, seed));
        self.nodes[node].is_lent = former.is_lent;
        if former.is_learner {
            self.nodes[node].is_learner = true;
            return self.input(node, Input::Follow);
        }
        let (settings, rng) = (self.settings.clone(), &mut self.rng);
        if self.nodes[node].restore(former, settings, rng) {
            loop {
                let news = self.nodes[node].news_of_packets();
                if news.is_empty() {
                    break;
                }
                for input in news {
                    self.input(node, input);
                }
            }
            self.input(node, Input::Resume { next: 0 });
        } else {
            let founders = if is_founder { self.founders } else { 0 };
            self.input(node, Input::Join(Join { founders, place: node as u32, ..Join::default() }));
        }
    }

    /// Recovers from a loss of quorum as an administrator would: starts a new generation of the
    /// group, provided that this loses no data.
    pub(crate) fn rescue(&mut self) {
        let is_alive = |id: MemberIncarnation| {
            self.nodes.iter().any(|it| it.is_up && it.member.protocol().own() == id)
        };
        let has_lost_most = |node: &Node| {
            let keepers = node.member.protocol().latest().keepers();
            2 * keepers.clone().filter(|keeper| is_alive(keeper.life)).count() <= keepers.count()
        };
        let is_stuck = |node: &Node| {
            let protocol = node.member.protocol();
            let is_able = node.is_up && !protocol.needs_state() && !protocol.is_learner();
            is_able && node.is_paused && has_lost_most(node)
        };
        let Some(node) = self.nodes.iter().position(is_stuck) else { return };
        self.input(node, Input::Recall);
        self.run(Duration::from_secs(1));
        if let Some(Notice::Survivors { is_complete: true, .. }) = self.nodes[node].notices.last() {
            self.input(node, Input::Recover);
        }
    }

    /// Sends a message to one node, or to all reachable nodes if `to` is `None`. Broadcasts arrive
    /// at most once, and in order.
    fn send(&mut self, node: usize, to: Option<MemberIncarnation>, message: &Message) {
        let from = self.nodes[node].member.protocol().own();
        if self.is_traced {
            eprintln!("{:?} {from:?} to {to:?}: {message:?}", self.now);
        }
        let input = node::carry(from, message);
        match &message.body {
            Body::Append(append) => self.checks.appended(from, append),
            Body::Grant(vote) if vote.intent == Intent::Lead => self.voted_for = to,
            Body::Join(join) if join.founders == 0 => {
                self.joins.insert((from, join.attempt), input.clone());
            }
            _ => (),
        }
        for other in 0..self.nodes.len() {
            let is_meant = to.is_none_or(|id| self.nodes[other].member.protocol().own() == id);
            if other == node || !is_meant || !self.nodes[other].is_up {
                continue;
            }
            let copies = self.network.copies(node, other, &mut self.rng);
            for _ in 0..if to.is_none() { copies.min(1) } else { copies } {
                let mut delay = self.network.delay(&mut self.rng);
                if to.is_none() {
                    let last = self.arrivals.entry((node, other)).or_default();
                    *last = (self.now + delay).max(*last);
                    delay = *last - self.now;
                }
                self.later(delay, other, Event::Message(input.clone()));
            }
        }
    }
}
