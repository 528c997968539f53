//! The simulated network. It stands in for the node's task, and gives what the multicast and the
//! table promise: each sender's messages in order or not at all, subscriptions that others learn of
//! after a delay, and members that are removed some seconds after a majority last saw them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::poll_fn;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use spinglass_core::{
    DownReason, Draft, Incarnation, MemberId, Message, Sequence, StreamId, TopicId,
};
use tokio::sync::{Notify, mpsc};

use super::datagrams::{self, Datagram};
use super::dice::{Dice, chance};
use crate::ordered::fleet;
use crate::ordered::fleet::Fleet;
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::subscription::SharedQueue;
use spinglass_node::env;
use spinglass_node::env::simulated::{self, Process};
use spinglass_node::runtime::clock::Clock;
use spinglass_node::runtime::inbox::{Capacity, Command};
use spinglass_node::shared::Shared;

const ROUND: Duration = Duration::from_millis(250);
const REMOVED_AFTER: Duration = Duration::from_secs(5);
const CUT_OFF_AFTER: Duration = Duration::from_secs(8);
/// Messages that a network partition has blocked for less than this are delivered when it heals;
/// older ones are lost.
const REPAIRED_WITHIN: Duration = Duration::from_secs(3);
/// How long after the end of a host with its identity a displaced one takes a later incarnation.
pub(super) const TAKES_OVER_AFTER: Duration = Duration::from_secs(3);

/// One incarnation of an agent on the simulated network.
pub(super) struct Host {
    pub(super) machine: usize,
    pub(super) process: Process,
    pub(super) id: MemberId,
    pub(super) incarnation: Incarnation,
    pub(super) region: String,
    pub(super) has_seeds: bool,
}

struct Entry {
    host: Host,
    runs_store: bool,
    /// The simulated member's subscriptions, each with the time at which other members learn of it.
    subscriptions: Vec<(TopicId, Duration, SharedQueue)>,
    /// The hosts that this host considers fleet members, and when it last saw each.
    members: BTreeMap<usize, Duration>,
    /// The host's inbox for connection datagrams; `None` if no connection reaches it.
    datagrams: Option<mpsc::UnboundedSender<Datagram>>,
    /// The time at which the member's simulated network link finishes transmitting its queued
    /// datagrams.
    busy_until: Duration,
    /// The host with the same identity that others accept instead, and when it was last running.
    displaced_by: Option<(usize, Duration)>,
}

/// A message blocked by a network partition, with the time it was blocked, its sender and its
/// receiver.
type Held = (Duration, usize, usize, Message);

#[derive(Default)]
struct State {
    hosts: Vec<Entry>,
    /// Blocked links, as pairs of source and destination.
    blocked: BTreeSet<(usize, usize)>,
    /// Messages on their way by arrival time and number, with their sender and receiver.
    flying: BTreeMap<(Duration, u64), (usize, usize, Message)>,
    sent: u64,
    last_arrival: BTreeMap<(usize, usize, TopicId), Duration>,
    held: Vec<Held>,
    /// The rate, in parts per million, of simulated messages that need retransmission. A tenth as
    /// many are lost permanently.
    loss_ppm: u64,
    /// The simulated transmission time per byte, which limits bandwidth.
    byte_time: Duration,
    /// Whether some simulated hosts refuse store connections.
    is_mixed: bool,
    dice: Dice,
}

#[derive(Clone, Default)]
pub(super) struct Network(Rc<(RefCell<State>, Notify)>);

impl Entry {
    fn new(host: Host) -> Self {
        let (subscriptions, members, datagrams, busy_until, displaced_by) = Default::default();
        Self {
            host,
            runs_store: false,
            subscriptions,
            members,
            datagrams,
            busy_until,
            displaced_by,
        }
    }
}

impl State {
    fn is_open(&self, from: usize, to: usize) -> bool {
        let (from, to) = (&self.hosts[from], &self.hosts[to]);
        from.displaced_by.or(to.displaced_by).is_none()
            && !self.blocked.contains(&(from.host.machine, to.host.machine))
    }

    fn follow_twin(&mut self, at: usize, now: Duration) {
        let Some((twin, seen_at)) = self.hosts[at].displaced_by else { return };
        let Host { process, incarnation, .. } = self.hosts[twin].host;
        let entry = &mut self.hosts[at];
        if !process.is_dead() {
            entry.displaced_by = Some((twin, now));
        } else if now - seen_at >= TAKES_OVER_AFTER {
            (entry.displaced_by, entry.host.incarnation) = (None, Incarnation(incarnation.0 + 1));
        }
    }

    fn notify(&self, to: usize, event: &Event, topic: Option<TopicId>) {
        let subscriptions = self.hosts[to].subscriptions.iter();
        for (.., queue) in subscriptions.filter(|it| topic.is_none_or(|topic| it.0 == topic)) {
            queue.extend(std::iter::once(event.clone()));
        }
    }

    fn remove(&mut self, at: usize, gone: usize, reason: DownReason) {
        if self.hosts[at].members.remove(&gone).is_some() {
            let Host { id, incarnation, .. } = self.hosts[gone].host;
            self.notify(at, &Event::MemberDown { id, incarnation, reason }, None);
        }
    }

    fn send(&mut self, from: usize, topic: TopicId, Draft { headers, payload }: Draft) {
        let (now, Host { id: sender, incarnation, .. }) =
            (simulated::time(), &self.hosts[from].host);
        let stream = StreamId { topic, sender: *sender, incarnation: *incarnation };
        let message = Message::new(stream, Sequence(0), Sequence(0), Draft { headers, payload });
        let takes = |to: &usize| {
            let mut subscriptions = self.hosts[*to].subscriptions.iter();
            subscriptions.any(|(it, since, queue)| {
                *it == topic.plain() && *since <= now && !queue.is_closed()
            })
        };
        for to in self.hosts[from].members.keys().copied().filter(takes).collect::<Vec<_>>() {
            let luck = self.dice.below(1_000_000) as u64;
            if luck < self.loss_ppm / 10 {
                continue;
            }
            let delay = if luck < self.loss_ppm {
                self.dice.between(5, 300)
            } else {
                self.dice.between(200, 2_000) / 1_000
            };
            let last = self.last_arrival.entry((from, to, topic)).or_default();
            *last = (now + delay).max(*last) + self.byte_time * message.payload.len() as u32;
            self.sent += 1;
            self.flying.insert((*last, self.sent), (from, to, message.clone()));
        }
    }

    fn arrive(&mut self, at: Duration, from: usize, to: usize, message: Message) {
        if self.is_open(from, to) {
            let topic = message.stream.topic.plain();
            self.notify(to, &Event::Message(message), Some(topic));
        } else {
            self.held.push((at, from, to, message));
        }
    }

    /// Simulates one round of the membership protocol.
    fn round(&mut self) {
        let now = simulated::time();
        let is_up = |it: &Entry| !it.host.process.is_dead() && !it.host.process.is_paused();
        let up: Vec<usize> = (0..self.hosts.len()).filter(|it| is_up(&self.hosts[*it])).collect();
        for at in up.iter() {
            self.follow_twin(*at, now);
        }
        for (a, b) in up.iter().flat_map(|a| up.iter().map(move |b| (*a, *b))) {
            if a == b || !self.is_open(a, b) || !self.is_open(b, a) {
                continue;
            }
            let (one, other) = (&self.hosts[a], &self.hosts[b]);
            let is_known = one.members.contains_key(&b);
            let can_meet = || {
                let has_met = |it: &Entry| it.host.has_seeds || !it.members.is_empty();
                one.host.has_seeds || other.host.has_seeds || has_met(one) && has_met(other)
            };
            if is_known || can_meet() && self.dice.chance(85) {
                let is_earlier = |it: &usize| {
                    let Host { id, incarnation, .. } = self.hosts[*it].host;
                    id == other.host.id && incarnation < other.host.incarnation
                };
                let earlier = (!is_known).then(|| one.members.keys().copied().find(is_earlier));
                if let Some(it) = earlier.flatten() {
                    self.remove(a, it, DownReason::Restarted);
                }
                self.hosts[a].members.insert(b, now);
            }
        }
        for at in up {
            let members = &self.hosts[at].members;
            let silent = members.iter().filter(|(_, last_seen)| now - **last_seen > REMOVED_AFTER);
            let silent: Vec<usize> = silent.map(|(host, _)| *host).collect();
            let is_cut_off =
                members.values().max().is_some_and(|last_seen| now - *last_seen > CUT_OFF_AFTER);
            // It takes two observers to remove a member.
            if members.values().any(|last_seen| *last_seen == now) {
                for gone in silent {
                    self.remove(at, gone, DownReason::Silent);
                }
            }
            let others = self.hosts[at].members.keys().map(|it| &self.hosts[*it]);
            let (stores, others): (Vec<_>, Vec<_>) = others.partition(|it| it.runs_store);
            let near_stores = stores.iter().map(|it| it.host.id).collect();
            let near_others = others.iter().map(|it| it.host.id).collect();
            let Entry { host, members, subscriptions, displaced_by, .. } = &mut self.hosts[at];
            subscriptions.retain(|(.., queue)| !queue.is_closed());
            let (incarnation, region, size) =
                (host.incarnation, host.region.clone(), members.len() + 1);
            fleet::model::set(
                host.process,
                Fleet {
                    incarnation,
                    region,
                    size,
                    is_cut_off,
                    is_displaced: displaced_by.is_some(),
                    near_stores,
                    near_others,
                    ..Fleet::default()
                },
            );
        }
        self.held.retain(|(at, ..)| now - *at < REPAIRED_WITHIN);
    }
}

impl Network {
    pub(super) fn start(loss_ppm: u64) -> Self {
        let state =
            State { loss_ppm, is_mixed: chance(25), dice: Dice::fork(), ..State::default() };
        let network = Self(Rc::new((RefCell::new(state), Notify::new())));
        let (rounds, carrier) = (network.clone(), network.clone());
        simulated::spawn(async move {
            loop {
                env::sleep(ROUND).await;
                rounds.0.0.borrow_mut().round();
            }
        });
        simulated::spawn(carrier.carry());
        network
    }

    async fn carry(self) {
        let (state, sent) = &*self.0;
        loop {
            let now = simulated::time();
            let next = loop {
                let mut state = state.borrow_mut();
                let Some(first) = state.flying.first_entry() else { break Duration::from_secs(60) };
                if first.key().0 > now {
                    break first.key().0 - now;
                }
                let (from, to, message) = first.remove();
                state.arrive(now, from, to, message);
            };
            env::timeout(next, sent.notified()).await;
        }
    }

    /// Attaches an agent to the simulated network, and returns its host index.
    pub(super) fn attach(&self, host: Host, shared: Arc<Shared>, clock: Clock) -> usize {
        let (process, incarnation, region) = (host.process, host.incarnation, host.region.clone());
        fleet::model::set(process, Fleet { incarnation, region, size: 1, ..Fleet::default() });
        let mut state = self.0.0.borrow_mut();
        let (sender, receiver) = mpsc::unbounded_channel();
        let datagrams = (!state.is_mixed || chance(50)).then_some(sender);
        state.hosts.push(Entry { runs_store: true, datagrams, ..Entry::new(host) });
        let number = state.hosts.len() - 1;
        let driver = datagrams::drive(self.clone(), number, Arc::clone(&shared), clock, receiver);
        process.enter(|| {
            simulated::spawn(driver);
            simulated::spawn(self.clone().serve(number, shared));
        });
        number
    }

    /// Attaches a member that does not run the store, and returns its host index.
    pub(super) fn attach_sender(&self, host: Host) -> usize {
        let hosts = &mut self.0.0.borrow_mut().hosts;
        hosts.push(Entry::new(host));
        hosts.len() - 1
    }

    /// Sets whether a host's row shows it as running the store, as that of a joining member does.
    pub(super) fn show_store(&self, host: usize, runs_store: bool) {
        self.0.0.borrow_mut().hosts[host].runs_store = runs_store;
    }

    /// Makes all hosts refuse `original` in favour of a later one with its identity.
    pub(super) fn displace(&self, original: usize, twin: usize) {
        self.0.0.borrow_mut().hosts[original].displaced_by = Some((twin, simulated::time()));
    }

    /// Returns the host index of a member's latest incarnation.
    pub(super) fn host_of(&self, member: MemberId) -> Option<usize> {
        let hosts = &self.0.0.borrow().hosts;
        let own = (0..hosts.len()).filter(|at| hosts[*at].host.id == member);
        own.max_by_key(|at| hosts[*at].host.incarnation)
    }

    pub(super) fn send_datagram(&self, from: usize, to: usize, bytes: Vec<u8>) {
        let (mut state, now) = (self.0.0.borrow_mut(), simulated::time());
        let (luck, latency) =
            (state.dice.below(1_000_000) as u64, state.dice.between(200, 2_000) / 1_000);
        let is_lost = luck < state.loss_ppm || !state.is_open(from, to);
        let (time, inbox) =
            (state.byte_time * bytes.len() as u32, state.hosts[to].datagrams.clone());
        let Entry { host, datagrams, busy_until, .. } = &mut state.hosts[from];
        let Some(inbox) = inbox.filter(|_| !is_lost && datagrams.is_some()) else { return };
        *busy_until = now.max(*busy_until) + time;
        let (delay, sender) = (*busy_until - now + latency, host.id);
        simulated::spawn(async move {
            env::sleep(delay).await;
            drop(inbox.send((sender, bytes)));
        });
    }

    /// Stands in for a node's event loop: registers its subscriptions and sends its published
    /// messages on the simulated network.
    async fn serve(self, host: usize, shared: Arc<Shared>) {
        let most = 4 << 20;
        let capacity = Capacity {
            bytes: most,
            urgent_bytes: 0,
            empty: true,
            most,
            is_slow: false,
            waiting: 0,
            gathering: None,
        };
        let (mut messages, mut commands) = (VecDeque::new(), VecDeque::new());
        loop {
            poll_fn(
                |cx| if shared.inbox.poll(capacity, cx) { Poll::Ready(()) } else { Poll::Pending },
            )
            .await;
            shared.inbox.take(capacity, &mut messages, &mut commands);
            let mut state = self.0.0.borrow_mut();
            for command in commands.drain(..) {
                if let Command::Subscribe { topic, queue, .. } = command {
                    let since = simulated::time() + state.dice.between(5, 120);
                    state.hosts[host].subscriptions.push((topic, since, queue));
                }
            }
            for (topic, draft) in messages.drain(..) {
                state.send(host, topic, draft);
            }
            self.0.1.notify_one();
        }
    }

    /// Announces a host's departure to all hosts that it reaches.
    pub(super) fn leave(&self, host: usize) {
        let mut state = self.0.0.borrow_mut();
        for at in 0..state.hosts.len() {
            if state.is_open(host, at) {
                state.remove(at, host, DownReason::Left);
            }
        }
    }

    /// Blocks traffic from the machines `from` to the machines `to`.
    pub(super) fn block(&self, from: &[usize], to: &[usize]) {
        let pairs = from.iter().flat_map(|from| to.iter().map(|to| (*from, *to)));
        self.0.0.borrow_mut().blocked.extend(pairs);
    }

    pub(super) fn limit_rate(&self, bytes_per_second: u32) {
        self.0.0.borrow_mut().byte_time = Duration::from_secs(1) / bytes_per_second;
    }

    pub(super) fn set_loss(&self, loss_ppm: u64) {
        self.0.0.borrow_mut().loss_ppm = loss_ppm;
    }

    /// Removes and returns the messages blocked by network partitions, so that healing does not
    /// deliver them.
    pub(super) fn take_held(&self) -> Vec<Held> {
        std::mem::take(&mut self.0.0.borrow_mut().held)
    }

    /// Delivers messages returned by `take_held`, even across a network partition.
    pub(super) fn deliver(&self, messages: &[Held]) {
        for (.., to, message) in messages {
            let topic = message.stream.topic.plain();
            self.0.0.borrow().notify(*to, &Event::Message(message.clone()), Some(topic));
        }
    }

    pub(super) fn heal(&self) {
        let mut state = self.0.0.borrow_mut();
        state.blocked.clear();
        for (at, from, to, message) in std::mem::take(&mut state.held) {
            state.arrive(at, from, to, message);
        }
    }

    /// Returns the number of messages sent so far, which serves as a fingerprint of the simulation
    /// run.
    pub(super) fn sent(&self) -> u64 {
        self.0.0.borrow().sent
    }
}
