//! Records publications and deliveries, and checks them against the manual's promises.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use spinglass_core::table::Filter;
use spinglass_core::{Draft, Keep, Message, Pattern, Rating, Start};

use super::network::Network;
use crate::delivery::event::Event;
use crate::delivery::options::{Wanted, takes};
use crate::delivery::subscription::{Limits, Queue, Subscription};
use crate::runtime::linger::{Linger, is_synchronizing};

pub(super) const TOPICS: [&str; 2] = ["t/a", "t/b"];
/// A subscriber must receive every message published at least this many milliseconds after it
/// subscribed.
const KNOWN_MS: u64 = 1000;
/// The time limit, in milliseconds, for a simulated subscriber to receive a message or a notice of
/// its loss.
pub(super) const SETTLE_MS: u64 = 12_000;

/// The options of a simulated subscriber, modelled on the `recv` command.
#[derive(Debug, Clone, Copy)]
pub(super) struct Options {
    /// The index into `TOPICS` to subscribe to; `None` subscribes by a pattern that matches all of
    /// them.
    pub(super) topic: Option<usize>,
    pub(super) is_buffered: bool,
    pub(super) is_latest: bool,
    /// Whether the subscriber filters for messages with even numbers.
    pub(super) is_filtered: bool,
    /// Whether the subscriber has a short queue, which it reads only when the subscription ends.
    pub(super) is_slow: bool,
    pub(super) share: Rating,
}

/// The parameters of a simulated series of messages, like one run of the `send` command.
#[derive(Debug, Clone, Copy)]
pub(super) struct Publication {
    pub(super) topic: usize,
    pub(super) keep: Keep,
    pub(super) is_for_all: bool,
    pub(super) count: usize,
    pub(super) bytes: usize,
    pub(super) pause_ms: u64,
    pub(super) keys: usize,
}

struct Published {
    message: Message,
    topic: usize,
    at_ms: u64,
    /// When the message's sender stopped retaining it. A sender that leaves retains nothing.
    retained_until_ms: u64,
}

struct Reader {
    member: usize,
    options: Options,
    subscription: Option<Subscription>,
    since_ms: u64,
    until_ms: u64,
    events: VecDeque<Event>,
}

impl Reader {
    fn read(&mut self) {
        if let Some(subscription) = &mut self.subscription {
            let _ = subscription.poll_batch(&mut self.events, &Context::from_waker(Waker::noop()));
        }
    }

    fn messages(&self) -> impl Iterator<Item = &Message> {
        self.events
            .iter()
            .filter_map(|it| if let Event::Message(it) = it { Some(it) } else { None })
    }

    fn is_owed(&self, Published { message, topic, at_ms, retained_until_ms }: &Published) -> bool {
        let Options { is_buffered, is_filtered, share, .. } = self.options;
        let due_ms = self.since_ms.max(*at_ms) + SETTLE_MS;
        (*at_ms >= self.since_ms + KNOWN_MS || is_buffered && *retained_until_ms >= due_ms)
            && self.until_ms >= due_ms
            && self.options.topic.is_none_or(|own| own == *topic)
            && (!is_filtered || number(message).is_multiple_of(2))
            && takes(share, &message.stream, message.first.0, 1)
    }
}

/// Extracts a test message's number from its payload, which is a key letter, `=`, the number, and
/// padding.
fn number(message: &Message) -> usize {
    usize::from_le_bytes(*message.payload[2..].first_chunk().unwrap())
}

fn key(message: &Message) -> Vec<u8> {
    [&message.stream.topic.plain().0, &message.payload[..1]].concat()
}

pub(super) struct Model {
    network: Network,
    agents: usize,
    allows_gaps: bool,
    published: Vec<Published>,
    readers: Vec<Reader>,
    history: Vec<String>,
}

impl Model {
    pub(super) fn new(seed: u64, agents: usize, loss_ppm: u32) -> Self {
        let mut network = Network::new(seed, loss_ppm);
        for _ in 0..agents {
            network.join(1);
        }
        network.run(Duration::from_secs(2));
        for text in TOPICS {
            network.turn(0, |router| router.driver.topic(text));
        }
        let (published, readers) = Default::default();
        let history = vec![format!("{agents} agents, loss {loss_ppm} ppm")];
        Self { network, agents, allows_gaps: loss_ppm > 0, published, readers, history }
    }

    /// Lets the simulation's checks tolerate reported message gaps, which by default fail a run
    /// without packet loss.
    pub(super) const fn allow_gaps(&mut self) {
        self.allows_gaps = true;
    }

    fn now_ms(&self) -> u64 {
        self.network.now().wall_ms
    }

    fn log(&mut self, line: String) {
        self.history.push(format!("  {} ms: {line}", self.now_ms()));
    }

    pub(super) fn run(&mut self, ms: u64) {
        self.network.run(Duration::from_millis(ms));
        for reader in self.readers.iter_mut().filter(|it| !it.options.is_slow) {
            reader.read();
        }
    }

    fn run_while(&mut self, mut holds: impl FnMut(&Network) -> bool) {
        let deadline = self.now_ms() + 30_000;
        while holds(&self.network) {
            assert!(self.now_ms() < deadline, "no progress:\n{}", self.history.join("\n"));
            self.run(10);
        }
    }

    /// Isolates an agent from the simulated network, or heals the network if given `None`.
    pub(super) fn isolate(&mut self, agent: Option<usize>) {
        self.log(format!("isolated: {agent:?}"));
        (self.network.isolated, self.allows_gaps) = (agent, true);
    }

    /// Loses the next datagram that contains a topic's name, and runs until that has happened.
    pub(super) fn lose_name(&mut self, topic: usize) {
        self.network.doomed_text = Some(TOPICS[topic]);
        self.run_while(|it| it.doomed_text.is_some());
        self.log(format!("the name of topic {topic} was lost"));
    }

    /// Restarts a simulated agent that has no subscribers, which discards its retained messages.
    pub(super) fn restart(&mut self, agent: usize) {
        self.log(format!("agent {agent} restarts"));
        for it in &mut self.published {
            it.retained_until_ms = 0;
        }
        self.network.restart(agent, (agent + 1) % self.agents);
    }

    /// The number of gaps that a reader has received.
    pub(super) fn gaps(&self, reader: usize) -> usize {
        self.readers[reader].events.iter().filter(|it| matches!(it, Event::Gap(_))).count()
    }

    /// Simulates churn: the given number of members join and leave, one after another.
    pub(super) fn churn(&mut self, members: usize) {
        for _ in 0..members {
            let member = self.network.join(self.agents);
            self.run(200);
            self.network.leave(member);
        }
        self.log(format!("{members} members have come and gone"));
    }

    /// Adds a simulated subscriber at the given agent, or at a newly joined member if given `None`.
    pub(super) fn subscribe(&mut self, agent: Option<usize>, options: Options) {
        let member = agent.unwrap_or_else(|| self.network.join(self.agents));
        self.log(format!("reader {} at {member}: {options:?}", self.readers.len()));
        let start = if options.is_buffered { Start::Buffered } else { Start::Live };
        let mut wanted = Wanted::from(start).with_own().share(options.share);
        if options.is_filtered {
            wanted = wanted.only(Filter::parse("parity = 0").unwrap());
        }
        if options.is_latest {
            wanted = wanted.latest(|message| key(message).into());
        }
        let events = if options.is_slow { 30 } else { 1 << 16 };
        let queue = Arc::new(Queue::new(Limits { events, bytes: 1 << 26 }, wanted));
        let subscription = Some(Subscription::new(Arc::clone(&queue)));
        self.network.turn(member, |router| match options.topic {
            Some(topic) => {
                let topic = router.driver.topic(TOPICS[topic]);
                router.subscribe(topic, start, queue);
            }
            None => {
                let pattern = Pattern::new("t/#").unwrap();
                router.subscribe_pattern(pattern, start, Rating::ALL, queue, |_| true);
            }
        });
        let (since_ms, until_ms, events) = (self.now_ms(), u64::MAX, VecDeque::new());
        self.readers.push(Reader { member, options, subscription, since_ms, until_ms, events });
    }

    /// Ends one of the open subscriptions.
    pub(super) fn unsubscribe(&mut self, choice: usize) {
        let open = (0..self.readers.len()).filter(|it| self.readers[*it].subscription.is_some());
        let Some(index) = open.cycle().nth(choice) else { return };
        self.log(format!("reader {index} ends"));
        let (now_ms, reader) = (self.now_ms(), &mut self.readers[index]);
        reader.read();
        (reader.subscription, reader.until_ms) = (None, now_ms);
        if reader.member >= self.agents {
            self.network.leave(reader.member);
        }
    }

    /// Publishes a series of simulated messages at the given agent or, if given `None`, at a
    /// temporary member that then leaves.
    pub(super) fn publish(&mut self, agent: Option<usize>, publication: Publication) {
        let Publication { topic, keep, is_for_all, count, bytes, pause_ms, keys } = publication;
        let member = agent.unwrap_or_else(|| self.network.join(self.agents));
        if agent.is_none() {
            self.run_while(|it| {
                it.node(member).member_count() < 2 || is_synchronizing(it.node(member))
            });
        }
        let first = self.published.len();
        self.log(format!("messages from {first} at {member}: {publication:?}"));
        let id = self.network.turn(member, |router| router.driver.topic(TOPICS[topic]));
        let id = if is_for_all { id.for_all() } else { id };
        self.network.turn(member, |router| router.driver.keep(router.now, id, keep));
        let mut own = self.network.node(member).own_reader(id, Start::Live);
        let (mut times, mut sent) = (Vec::new(), Vec::new());
        for number in first..first + count {
            let mut payload = vec![b'a' + (number % keys) as u8, b'='];
            payload.extend(number.to_le_bytes());
            payload.resize(bytes, 0);
            let draft = Draft::from(payload).header("parity", number as i64 % 2).unwrap();
            times.push(self.now_ms());
            self.network.turn(member, |router| {
                router.prepare(id, |_| true);
                router.driver.publish(router.now, id, draft).unwrap();
            });
            self.run(pause_ms);
            let is_last = number + 1 == first + count;
            self.run_while(|network| {
                let node = network.node(member);
                node.read_own(&mut own, |event| sent.extend(Event::of(event)));
                node.send_queue_bytes() > if is_last { 0 } else { 32 << 10 }
            });
        }
        assert_eq!(sent.len(), count);
        for (event, at_ms) in sent.into_iter().zip(times) {
            let Event::Message(message) = event else { panic!("{event:?} at the sender") };
            let retained_until_ms = agent.map_or(0, |_| u64::MAX);
            self.published.push(Published { message, topic, at_ms, retained_until_ms });
        }
        self.expire(keep, first);
        if agent.is_none() {
            let mut linger = Linger::start(self.network.node(member), true, self.network.time);
            self.run_while(|it| !linger.is_over(it.node(member), it.time, it.time));
            self.network.leave(member);
        }
    }

    /// Marks the messages that are no longer retained because messages numbered `first` and up have
    /// displaced them.
    fn expire(&mut self, keep: Keep, first: usize) {
        let (stream, at_ms) = (self.published[first].message.stream, self.published[first].at_ms);
        let mut keys = BTreeSet::new();
        let newest_first = self.published.iter_mut().rev().filter(|it| it.message.stream == stream);
        for (later, published) in newest_first.enumerate() {
            let stays = match keep {
                Keep::Last(count) => later < count,
                Keep::Latest(_) => keys.insert(key(&published.message)),
            };
            if !stays {
                published.retained_until_ms = published.retained_until_ms.min(at_ms);
            }
        }
    }

    /// The numbers of the messages that a reader has received.
    pub(super) fn received(&self, reader: usize) -> Vec<usize> {
        self.readers[reader].messages().map(number).collect()
    }

    /// Checks that each subscriber got every required message in order, or a notice of its loss.
    /// Returns the number of required messages.
    pub(super) fn verify(mut self) -> Result<usize, String> {
        for reader in &mut self.readers {
            reader.read();
        }
        let verify = |(index, reader)| {
            let explain = |fault| format!("reader {index}: {fault}\n  {}", self.history.join("\n"));
            self.verify_reader(reader).map_err(explain)
        };
        self.readers.iter().enumerate().map(verify).sum()
    }

    fn verify_reader(&self, reader: &Reader) -> Result<usize, String> {
        let mut last = BTreeMap::new();
        for message in reader.messages() {
            let number = number(message);
            assert_eq!(*message, self.published[number].message);
            if let Some(before) = last.insert(message.stream, number).filter(|it| *it >= number) {
                return Err(format!("message {number} follows {before}"));
            }
        }
        let mut lagged = BTreeMap::<_, u64>::new();
        for event in &reader.events {
            if let Event::Lagged(it) = event {
                let count = if it.gap_packets > 0 { u32::MAX.into() } else { it.messages };
                *lagged.entry(it.stream).or_default() += count;
            }
        }
        let received: BTreeSet<usize> = reader.messages().map(number).collect();
        let owed = self.published.iter().filter(|it| reader.is_owed(it)).map(|it| &it.message);
        for missing in owed.clone().filter(|it| !received.contains(&number(it))) {
            // Messages of different senders have no order.
            let supersedes = |it: &Message| {
                key(it) == key(missing)
                    && (it.stream != missing.stream || number(it) > number(missing))
            };
            if reader.options.is_latest && reader.messages().any(supersedes) {
                continue;
            }
            if let Some(count) = lagged.get_mut(&missing.stream).filter(|count| **count > 0) {
                *count -= 1;
                continue;
            }
            let is_reported = reader.events.iter().any(|event| {
                matches!(event, Event::Gap(gap) if gap.stream == missing.stream
                    && gap.from <= missing.last && missing.first.0 < gap.from.0 + gap.packets)
            });
            if !is_reported || !self.allows_gaps {
                let (number, packet) = (number(missing), missing.first.0);
                let losses = reader.events.iter();
                let losses: Vec<_> =
                    losses.filter(|it| matches!(it, Event::Gap(_) | Event::Lagged(_))).collect();
                let how = if is_reported { "in a gap without loss" } else { "lost silently" };
                return Err(format!(
                    "message {number} (packet {packet}) is {how}; got {received:?}, {losses:?}"
                ));
            }
        }
        Ok(owed.count())
    }
}
