//! Members publish on many topics, and subscribe by names or by a pattern.

mod ledger;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::{
    Durability, Event, Gap, Incarnation, Lagged, MemberId, StreamId, TopicId, Wanted, env,
};
use spinglass_agent::Caller;
use spinglass_agent::topics::Publisher;

use self::ledger::{Arrival, Ledger, Stream};
use super::{Failure, Probe, Task, Workload, subscription_delay};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::fleet::Fleet;
use crate::member::{Kind, Member, State};
use crate::plan::{TopicLoad, Volume};
use crate::world::{Phase, World};

/// The longest time that a slow reader takes for a message. Much longer, and it counts as paused.
const WORK_MAX: Duration = Duration::from_secs(2);
/// The interval at which an extra message is published on streams that a subscriber lags on, since
/// only a later message is guaranteed to reveal a gap.
const NUDGE_INTERVAL: Duration = Duration::from_secs(3);
const NUDGES_MAX: usize = 32;

pub(super) struct Topics {
    world: Rc<World>,
    load: TopicLoad,
    ledger: RefCell<Ledger>,
    topics: RefCell<BTreeMap<TopicId, usize>>,
    /// Maps each member's id and initial incarnation to its number in the simulation.
    senders: RefCell<BTreeMap<(MemberId, Incarnation), usize>>,
    /// The topics of each subscriber.
    subscriptions: RefCell<BTreeMap<usize, BTreeSet<usize>>>,
    /// The publishers that have not yet finished publishing their test messages.
    busy: RefCell<BTreeSet<usize>>,
    /// The number of messages in each stream when its publisher finished the load phase.
    lengths: RefCell<BTreeMap<Stream, usize>>,
    /// The messages published so far in the load phase.
    spent: Cell<Volume>,
}

fn name(topic: usize) -> String {
    format!("t/{topic}")
}

impl Topics {
    pub(super) fn new(world: Rc<World>, load: TopicLoad) -> Self {
        let (ledger, topics, senders, subscriptions, busy, lengths, spent) = Default::default();
        Self { world, load, ledger, topics, senders, subscriptions, busy, lengths, spent }
    }

    async fn publish(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let node = member.node();
        if member.kind == Kind::ShortLived {
            node.wait_for_members(2).await.ok()?;
            node.wait_until_synchronized().await.ok()?;
        }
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
                let last = self.lengths.borrow()[*it] - 1;
                let needs_nudge = |member: &Member| {
                    let is_uncertain = self.ledger.borrow().is_uncertain(member.number, **it);
                    self.awaits(member, **it)
                        && (is_uncertain || !self.owed(member, **it).contains(&last))
                };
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
        let (world, TopicLoad { topics, rate, bytes, full_speed, .. }) = (&self.world, self.load);
        let (rate, budget) = (rate / self.load.publishers as f64, world.plan.budget());
        let limit = if member.is_agent() { usize::MAX } else { dice::count(1, 10) };
        // At full speed the load is over at once, so it begins at any time, to meet the faults.
        let latest = if full_speed { world.plan.duration.as_secs_f64() / 2.0 } else { 2.0 };
        let delay = if member.is_agent() { seconds(0.01, latest) } else { Duration::ZERO };
        world.pause_in_load(delay).await.then_some(())?;
        let mut due = time();
        for _ in 0..limit {
            let bytes = if chance(0.7) { bytes } else { dice::count(1, bytes) };
            let spent = self.spent.get();
            let has_budget = spent.messages < budget.messages && spent.bytes < budget.bytes;
            (world.phase() == Phase::Load && (has_budget || !member.is_agent() && bytes < 1 << 16))
                .then_some(())?;
            self.spent.set(Volume { messages: spent.messages + 1, bytes: spent.bytes + bytes });
            world.add_backlog(TopicLoad::cost(bytes) as usize);
            let stream = Stream { publisher: member.number, topic: dice::index(topics) };
            self.send(member, publishers, stream, bytes).await?;
            due += Duration::from_secs_f64(TopicLoad::cost(bytes) / rate);
            if !full_speed && let Some(wait) = due.checked_sub(time()) {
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

    /// Asks now and then for an agent's messages to be written or synced.
    async fn confirm(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let plan = &self.world.plan;
        while self.world.pause_in_load(seconds(0.2, 10.0)).await {
            let (topic, asked_at) = (member.node().topic(&name(0)), time());
            let (durability, sync_time) = if plan.delays_syncs() || chance(0.5) {
                (Durability::Synced, Duration::ZERO)
            } else {
                // A sync may be under way already, and the next one may wait for a write.
                (Durability::Written, Duration::from_secs(1) + plan.disk_sync * 3)
            };
            topic.flush().await.ok()?;
            if topic.confirm(durability).await.is_ok() {
                self.ledger.borrow_mut().on_confirm(member.number, asked_at, time() + sync_time);
            }
        }
        Some(())
    }

    async fn subscribe(self: Rc<Self>, member: Rc<Member>, filter: String) -> Option<()> {
        let mut subscriber = member.agent().subscribe(&filter, Wanted::live()).ok()?;
        let work = dice::sometimes(if self.load.slow_readers { 0.5 } else { 0.0 }, || {
            let budget = self.world.plan.budget();
            let messages = budget.messages.min(budget.bytes.div_ceil(self.load.bytes));
            (seconds(5.0, 40.0) / messages as u32).min(WORK_MAX)
        });
        loop {
            match subscriber.next().await? {
                _ if self.world.phase() == Phase::Idle => (),
                Event::Message(it) => {
                    self.on_message(&member, self.stream_of(it.stream), &it.payload);
                    if !work.is_zero() {
                        env::sleep(work).await;
                    }
                }
                Event::Gap(Gap { stream, .. }) | Event::Lagged(Lagged { stream, .. }) => {
                    self.on_gap(&member, stream);
                }
                _ => (),
            }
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

    /// Whether an agent's history holds all that it has published. Otherwise its power has failed,
    /// or it has stopped on a broken disk.
    fn is_whole(&self, publisher: &Member) -> bool {
        let faults = self.world.plan.faults;
        match publisher.state() {
            State::Starting | State::Running => true,
            // A program's history ends with it.
            _ if !publisher.is_agent() => false,
            State::Stopping => true,
            State::Closed => !faults.full_disks && !faults.hung_disks,
            State::Ended => false,
        }
    }

    /// The messages of a stream that a subscriber must get.
    fn owed(&self, member: &Member, stream: Stream) -> Range<usize> {
        let (plan, ledger) = (&self.world.plan, self.ledger.borrow());
        if plan.permits_gaps() {
            return 0..0;
        }
        let publisher = self.world.member(stream.publisher);
        let end = if self.is_whole(&publisher) {
            ledger.length(stream)
        } else {
            ledger.safe_length_at(stream, publisher.ended_at.get().unwrap_or_else(time))
        };
        // A small history cannot wait for a subscriber of which it does not know yet.
        let delay = if plan.tiny.history { subscription_delay(plan) } else { Duration::ZERO };
        ledger.length_at(stream, member.started_at.get() + delay)..end
    }

    fn on_message(&self, member: &Member, stream: Stream, payload: &[u8]) {
        let arrival = self.ledger.borrow_mut().on_message(member.number, stream, payload);
        let report = |promise, problem: &str| {
            self.world.report(promise, format!("{member} {problem} on {}", self.describe(stream)));
        };
        let Arrival::After { missing, has_gap } = arrival else {
            return report(Promise::MessageOrder, "gets an unexpected message");
        };
        if missing.is_empty() {
            return;
        }
        let owed = self.owed(member, stream);
        if missing.start.max(owed.start) < missing.end.min(owed.end) {
            report(Promise::NoGap, &format!("misses {missing:?} of {owed:?}"));
        }
        if missing.start > 0 && !has_gap {
            report(Promise::LossReported, &format!("misses {missing:?}"));
        }
    }

    /// A gap that names no incarnation or no topic of the load stands for any of its sender's.
    fn on_gap(&self, member: &Member, id: StreamId) {
        let senders = self.senders.borrow();
        let last = if id.incarnation.0 == 0 { Incarnation(u64::MAX) } else { id.incarnation };
        let runs = senders.range((id.sender, Incarnation(0))..=(id.sender, last)).rev();
        let count = if id.incarnation.0 == 0 { usize::MAX } else { 1 };
        let publishers: Vec<usize> = runs.take(count).map(|(_, number)| *number).collect();
        let topic = self.topics.borrow().get(&id.topic).copied();
        let streams: Vec<Stream> = self.ledger.borrow().streams().collect();
        for stream in streams {
            if publishers.contains(&stream.publisher) && topic.is_none_or(|it| it == stream.topic) {
                self.ledger.borrow_mut().on_gap(member.number, stream);
            }
        }
        let plan = &self.world.plan;
        let is_unknown = plan.tiny.history && member.kind == Kind::ShortLived;
        let publishers: Vec<_> = publishers.into_iter().map(|it| self.world.member(it)).collect();
        if !plan.permits_gaps() && !is_unknown && publishers.iter().all(|it| self.is_whole(it)) {
            let topic = topic.map_or_else(|| "another topic".into(), name);
            let publisher = publishers.first().map(ToString::to_string).unwrap_or_default();
            let detail = format!("{member} gets a gap on {topic} of {publisher}");
            self.world.report(Promise::NoGap, detail);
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
        let owed = self.owed(member, stream);
        let promise = match publisher.state() {
            State::Running if self.awaits(member, stream) => Promise::Delivery,
            State::Closed | State::Ended
                if self.is_subscribed(member, stream) && position.max(owed.start) < owed.end =>
            {
                Promise::Delivery
            }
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
        let node = member.node();
        self.senders.borrow_mut().insert((node.id(), node.incarnation()), member.number);
        let mut topics = BTreeSet::new();
        if chance(self.load.subscribers) {
            topics.extend(0..self.load.topics);
            subscribe("t/#".into());
        } else if chance(0.7) {
            topics.extend((0..dice::count(1, 6)).map(|_| dice::index(self.load.topics)));
            for topic in &topics {
                subscribe(name(*topic));
            }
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
            spawn(Box::pin(Rc::clone(&self).publish(Rc::clone(member))));
            if member.is_agent() {
                spawn(Box::pin(self.confirm(Rc::clone(member))));
            }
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
        drop((self.ledger.take(), self.lengths.take()));
        Box::pin(async {})
    }
}
