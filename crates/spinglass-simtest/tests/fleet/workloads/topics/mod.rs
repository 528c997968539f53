//! Members publish on many topics, and subscribe by names or by a pattern.

mod ledger;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::{Event, Gap, Incarnation, Lagged, MemberId, StreamId, TopicId, Wanted, env};
use spinglass_agent::Caller;
use spinglass_agent::topics::Publisher;

use self::ledger::{Arrival, Ledger, Stream};
use super::{Failure, Probe, Task, Workload, subscription_delay};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::fleet::Fleet;
use crate::member::{Kind, Member, State};
use crate::plan::TopicLoad;
use crate::world::{Phase, World};

/// The number of deliveries at which publishing stops early, to keep the simulation short.
/// Delivered bytes have a similar limit.
const DELIVERIES_MAX: usize = 6_000;
const DELIVERED_BYTES_MAX: usize = 12 << 20;
/// The interval at which an extra message is published on streams that a subscriber lags on, since
/// only a later message is guaranteed to reveal a gap.
const NUDGE_INTERVAL: Duration = Duration::from_secs(3);
const NUDGES_MAX: usize = 32;

pub(super) struct Topics {
    world: Rc<World>,
    load: TopicLoad,
    ledger: RefCell<Ledger>,
    topics: RefCell<BTreeMap<TopicId, usize>>,
    /// Maps each publisher's member id and initial incarnation to its number in the simulation.
    senders: RefCell<BTreeMap<(MemberId, Incarnation), usize>>,
    /// The topics of each subscriber.
    subscriptions: RefCell<BTreeMap<usize, BTreeSet<usize>>>,
    /// The publishers that have not yet finished publishing their test messages.
    busy: RefCell<BTreeSet<usize>>,
    /// The number of messages in each stream when its publisher finished the load phase.
    lengths: RefCell<BTreeMap<Stream, usize>>,
    /// The number and total bytes of the messages published so far in the load phase.
    spent: Cell<(usize, usize)>,
    /// The first loss of each publisher's messages. It breaks a promise if the publisher runs on.
    losses: RefCell<BTreeMap<usize, String>>,
}

fn name(topic: usize) -> String {
    format!("t/{topic}")
}

/// Checks that some member raises the resource limit alarm `kind` after a gap that no fault or
/// overload explains.
async fn expect_alarm(world: Rc<World>, member: Rc<Member>, kind: &'static str) {
    env::sleep(Duration::from_secs(2)).await;
    let is_limited = |it: &Rc<Member>| it.has_alarm(kind);
    if world.plan.is_calm() && !world.running().iter().any(is_limited) {
        world.report(Promise::NoGap, format!("{member} gets a gap, and no alarm shows a limit"));
    }
}

impl Topics {
    pub(super) fn new(world: Rc<World>, load: TopicLoad) -> Self {
        let (ledger, topics, senders, subscriptions, busy, lengths, spent, losses) =
            Default::default();
        Self { world, load, ledger, topics, senders, subscriptions, busy, lengths, spent, losses }
    }

    async fn publish(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let node = member.node();
        if member.kind == Kind::ShortLived {
            node.wait_for_members(2).await.ok()?;
            node.wait_until_synchronized().await.ok()?;
        }
        self.senders.borrow_mut().insert((node.id(), node.incarnation()), member.number);
        drop(node);
        let mut publishers = BTreeMap::new();
        self.publish_load(&member, &mut publishers).await;
        self.world.until(Phase::Recovery).await;
        let first = Stream { publisher: member.number, topic: 0 };
        self.send(&member, &mut publishers, first, 8).await?;
        let own: Vec<Stream> =
            self.ledger.borrow().streams().filter(|it| it.publisher == member.number).collect();
        self.lengths
            .borrow_mut()
            .extend(own.iter().map(|it| (*it, self.ledger.borrow().length(*it))));
        self.busy.borrow_mut().remove(&member.number);
        // Where the history promises nothing, a gap is only owed once a later message arrives.
        while env::timeout(NUDGE_INTERVAL, self.world.until(Phase::Idle)).await.is_none() {
            let subscribers = self.world.running();
            let is_open = |it: &&Stream| {
                let last = |it| self.lengths.borrow()[it] - 1;
                let needs_nudge =
                    |member| self.awaits(member, **it) && !self.is_owed(member, **it, last(*it));
                subscribers.iter().any(|member| needs_nudge(member))
            };
            for stream in own.iter().filter(is_open).take(NUDGES_MAX) {
                self.send(&member, &mut publishers, *stream, 8).await?;
            }
        }
        Some(())
    }

    async fn publish_load(
        &self,
        member: &Member,
        publishers: &mut BTreeMap<usize, Publisher>,
    ) -> Option<()> {
        let (world, TopicLoad { topics, rate, bytes, .. }) = (&self.world, self.load);
        let (rate, members) = (rate / self.load.publishers as f64, world.plan.members());
        let limit = if member.is_agent() { usize::MAX } else { dice::count(1, 10) };
        let delay = if member.is_agent() { seconds(0.01, 2.0) } else { Duration::ZERO };
        world.pause_in_load(delay).await.then_some(())?;
        let mut due = time();
        for _ in 0..limit {
            let bytes = if chance(0.7) { bytes } else { dice::count(1, bytes) };
            let (messages, spent) = self.spent.get();
            let has_budget =
                messages * members < DELIVERIES_MAX && spent * members < DELIVERED_BYTES_MAX;
            (world.phase() == Phase::Load && (has_budget || !member.is_agent() && bytes < 1 << 16))
                .then_some(())?;
            self.spent.set((messages + 1, spent + bytes));
            world.add_backlog(TopicLoad::cost(bytes) as usize);
            let stream = Stream { publisher: member.number, topic: dice::index(topics) };
            self.send(member, publishers, stream, bytes).await?;
            due += Duration::from_secs_f64(TopicLoad::cost(bytes) / rate);
            if let Some(wait) = due.checked_sub(time()) {
                world.pause_in_load(wait).await;
            }
        }
        Some(())
    }

    async fn send(
        &self,
        member: &Member,
        publishers: &mut BTreeMap<usize, Publisher>,
        stream: Stream,
        bytes: usize,
    ) -> Option<()> {
        let publisher = publishers.entry(stream.topic).or_insert_with(|| {
            let name = name(stream.topic);
            self.topics.borrow_mut().insert(member.node().topic(&name).topic(), stream.topic);
            member.agent().publisher(&Caller::owner(), &name).expect("no rule denies it")
        });
        let payload = self.ledger.borrow().next_payload(stream, bytes);
        // A message that is refused is owed to no subscriber.
        publisher.publish(payload).await.ok()?;
        self.ledger.borrow_mut().on_publish(stream, bytes);
        Some(())
    }

    async fn subscribe(self: Rc<Self>, member: Rc<Member>, filter: String) -> Option<()> {
        let mut subscriber = member.agent().subscribe(&filter, Wanted::live()).ok()?;
        loop {
            match subscriber.next().await? {
                _ if self.world.phase() == Phase::Idle => (),
                Event::Message(it) => {
                    self.on_message(&member, self.stream_of(it.stream), &it.payload);
                }
                // A pattern gets a gap for any topic whose name stays unknown.
                Event::Gap(Gap { stream, .. })
                    if !self.topics.borrow().contains_key(&stream.topic) =>
                {
                    self.on_foreign_gap(&member);
                }
                Event::Gap(Gap { stream, .. }) | Event::Lagged(Lagged { stream, .. }) => {
                    self.on_gap(&member, self.stream_of(stream));
                }
                _ => (),
            }
        }
    }

    fn on_foreign_gap(&self, member: &Member) {
        if self.world.plan.is_calm() {
            self.world.report(Promise::NoGap, format!("{member} gets a gap on another topic"));
        }
    }

    /// Begins and ends subscriptions to topics on which nothing is published.
    async fn subscribe_briefly(self: Rc<Self>, member: Rc<Member>) {
        for number in 0..self.load.transient_subscriptions {
            let _subscriber = member.agent().subscribe(&format!("inbox/{number}"), Wanted::live());
            if !self.world.pause_in_load(seconds(0.01, 0.3)).await {
                return;
            }
        }
    }

    fn stream_of(&self, id: StreamId) -> Stream {
        let senders = self.senders.borrow();
        let run = senders.range(..=(id.sender, id.incarnation)).next_back();
        let (_, publisher) =
            run.filter(|((sender, _), _)| *sender == id.sender).expect("a known sender");
        Stream { publisher: *publisher, topic: self.topics.borrow()[&id.topic] }
    }

    fn describe(&self, stream: Stream) -> String {
        format!("{} of {}", name(stream.topic), self.world.member(stream.publisher))
    }

    /// Whether the history must bring a message to a subscriber, if its publisher runs on.
    fn is_owed(&self, member: &Member, stream: Stream, number: usize) -> bool {
        let (plan, published_at) =
            (&self.world.plan, self.ledger.borrow().published_at(stream, number));
        plan.keeps_up()
            && member.kind != Kind::ShortLived
            && published_at >= Some(member.started_at.get() + subscription_delay(plan))
    }

    fn on_loss(&self, member: &Member, stream: Stream, number: usize) {
        if self.is_owed(member, stream, number) {
            let (what, at) = (self.describe(stream), time());
            let detail = format!("{member} has lost message {number} on {what} at {at:.1?}");
            self.losses.borrow_mut().entry(stream.publisher).or_insert(detail);
        }
    }

    fn on_message(&self, member: &Member, stream: Stream, payload: &[u8]) {
        let (world, plan) = (&self.world, &self.world.plan);
        let (before, _) = self.ledger.borrow().position(member.number, stream);
        let arrival = self.ledger.borrow_mut().on_message(member.number, stream, payload);
        let (after, _) = self.ledger.borrow().position(member.number, stream);
        if after > before + 1 {
            self.on_loss(member, stream, after - 2);
        }
        let (promise, problem) = match arrival {
            Arrival::InOrder => return,
            Arrival::First(published_at) => {
                let publisher = world.member(stream.publisher);
                let is_owed = published_at >= member.started_at.get() + subscription_delay(plan);
                // The manual promises a gap only if the sender answers a question.
                let answers = plan.is_undisturbed()
                    || world.phase() == Phase::Recovery && plan.highest_loss() == 0.0;
                if !is_owed || !answers || !publisher.is_running() {
                    return;
                }
                (Promise::FirstLossReported, "misses the first messages".into())
            }
            Arrival::Skipped(count) => (Promise::LossReported, format!("misses {count} messages")),
            Arrival::Unexpected => (Promise::MessageOrder, "gets an unexpected message".into()),
        };
        world.report(promise, format!("{member} {problem} on {}", self.describe(stream)));
    }

    fn on_gap(&self, member: &Member, stream: Stream) {
        self.ledger.borrow_mut().on_gap(member.number, stream);
        let (next, _) = self.ledger.borrow().position(member.number, stream);
        self.on_loss(member, stream, next);
        let (world, publisher) = (&self.world, self.world.member(stream.publisher));
        if member.kind == Kind::ShortLived || !publisher.is_agent() || !world.plan.is_undisturbed()
        {
            return;
        }
        if world.plan.tiny.streams {
            let own = world.member(member.number);
            return member.spawn(expect_alarm(Rc::clone(world), own, "streams_full"));
        }
        let site_of = |number: usize| world.plan.site_of(world.member(number).machine);
        let subscriptions = self.subscriptions.borrow();
        let others = subscriptions
            .iter()
            .filter(|(it, topics)| **it != publisher.number && topics.contains(&stream.topic));
        let beside = others.clone().filter(|(it, _)| site_of(**it) == site_of(member.number));
        let detail = format!("{member} gets a gap on {}", self.describe(stream));
        if world.plan.is_calm() {
            world.report(Promise::NoGap, detail);
        } else if beside.count() * 2 > others.count() {
            world.report(Promise::Backpressure, detail);
        }
    }

    fn is_subscribed(&self, member: &Member, stream: Stream) -> bool {
        self.subscriptions.borrow().get(&member.number).is_some_and(|it| it.contains(&stream.topic))
    }

    /// Whether `member` subscribes to the stream and has not yet reached the last message of its
    /// load phase.
    fn awaits(&self, member: &Member, stream: Stream) -> bool {
        let (position, _) = self.ledger.borrow().position(member.number, stream);
        self.is_subscribed(member, stream)
            && self.lengths.borrow().get(&stream).is_some_and(|it| position < *it)
    }

    fn check_stream(&self, member: &Member, stream: Stream) -> Result<(), Failure> {
        let (publisher, ledger) = (self.world.member(stream.publisher), self.ledger.borrow());
        let (position, has_gap) = ledger.position(member.number, stream);
        let promise = match publisher.state() {
            State::Running if self.awaits(member, stream) => Promise::Delivery,
            State::Closed if self.world.plan.is_calm() && self.is_subscribed(member, stream) => {
                if position == ledger.length(stream) || has_gap {
                    return Ok(());
                }
                Promise::ShortLivedSender
            }
            _ => return Ok(()),
        };
        let (length, stream) = (ledger.length(stream), self.describe(stream));
        Err(Failure::new(promise, format!("it is at message {position} of {length} on {stream}")))
    }
}

impl Workload for Topics {
    fn promise(&self) -> Promise {
        Promise::Delivery
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        let spawn = |client: Task<Option<()>>| member.spawn(async move { _ = client.await });
        let subscribe =
            |filter| spawn(Box::pin(Rc::clone(&self).subscribe(Rc::clone(member), filter)));
        let mut topics = BTreeSet::new();
        if chance(self.load.subscribers) {
            topics.extend(0..self.load.topics);
            subscribe("t/#".into());
        } else if chance(0.7) {
            topics.extend((0..dice::count(1, 6)).map(|_| dice::index(self.load.topics)));
            topics.iter().for_each(|topic| subscribe(name(*topic)));
        }
        self.subscriptions.borrow_mut().insert(member.number, topics);
        if member.is_agent() {
            member.spawn(Rc::clone(&self).subscribe_briefly(Rc::clone(member)));
        }
        // The publishers are at one site as far as possible, so that they share its link.
        let plan = &self.world.plan;
        let place = |machine: usize| (plan.site_of(machine), machine);
        let rank = (0..plan.machines).filter(|it| place(*it) < place(member.machine)).count();
        if member.kind == Kind::ShortLived || member.is_agent() && rank < self.load.publishers {
            self.busy.borrow_mut().insert(member.number);
            spawn(Box::pin(self.publish(Rc::clone(member))));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if self.world.phase() == Phase::Start {
                return Ok(());
            }
            let busy =
                self.world.running().into_iter().find(|it| self.busy.borrow().contains(&it.number));
            if let Some(publisher) = busy {
                return Err(Failure::new(self.promise(), format!("{publisher} cannot publish")));
            }
            self.ledger.borrow().streams().try_for_each(|stream| self.check_stream(&member, stream))
        })
    }

    fn finish(self: Rc<Self>, _fleet: Rc<Fleet>) -> Task<()> {
        for (publisher, detail) in self.losses.take() {
            if self.world.member(publisher).is_running() {
                self.world.report(Promise::History, detail);
            }
        }
        drop((self.ledger.take(), self.lengths.take()));
        Box::pin(async {})
    }
}
