//! Agents publish on an ordered topic, and some of them read it.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::{OrderedEvent, OrderedMessage, env};
use spinglass_agent::{Caller, Result};

use super::{Failure, Probe, Task, Workload};
use crate::dice::chance;
use crate::findings::Promise;
use crate::fleet::Fleet;
use crate::member::Member;
use crate::world::World;

const TOPIC: &str = "trades";

pub(super) struct OrderedTopic {
    world: Rc<World>,
    /// The number of messages published on the ordered topic so far. Each has its sequence number
    /// as its payload.
    published: Cell<usize>,
    /// For each message number, the message that preceded it, and the first reader that received
    /// both.
    predecessors: RefCell<BTreeMap<usize, (usize, usize)>>,
    /// The pairs of readers that received messages in different orders. That is allowed only if
    /// they were in two competing groups, one of which ends with the event `Skipped`.
    conflicts: RefCell<BTreeMap<[usize; 2], String>>,
    /// The highest message number that each reader of the ordered topic has received.
    readers: RefCell<BTreeMap<usize, Option<usize>>>,
}

impl OrderedTopic {
    pub(super) fn new(world: Rc<World>) -> Self {
        let (published, predecessors, conflicts, readers) = Default::default();
        Self { world, published, predecessors, conflicts, readers }
    }

    async fn publish(&self, member: &Member) -> Result<usize> {
        let number = self.published.replace(self.published.get() + 1);
        member.agent().publish_ordered(&Caller::owner(), TOPIC, number.to_string().into()).await?;
        Ok(number)
    }

    async fn keep_publishing(self: Rc<Self>, member: Rc<Member>) {
        let (world, plan) = (&self.world, &self.world.plan);
        while world.pause_client(0.2 * plan.machines as f64, 20.0).await {
            if let Err(error) = self.publish(&member).await {
                world.on_failed_call(
                    plan.is_calm(),
                    format!("{member} publishes in order: {error}"),
                );
            }
        }
    }

    /// Reads the ordered topic at `member` and checks its messages. Like `spinglass recv
    /// --ordered`, it never rejoins the group by itself.
    async fn read(self: Rc<Self>, member: Rc<Member>) {
        self.readers.borrow_mut().insert(member.number, None);
        let group = loop {
            match member.agent().read_ordered(TOPIC).await {
                Ok(group) => break group,
                Err(_) => env::sleep(Duration::from_secs(1)).await,
            }
        };
        let (mut events, mut previous) = (group.subscribe().await.unwrap(), None);
        while let Some(event) = events.next().await {
            tracing::debug!("{member} reads {event:?}");
            match event {
                OrderedEvent::Message(message) => {
                    previous = Some(self.on_message(&member, previous, &message));
                }
                OrderedEvent::Skipped { .. } => {
                    previous = None;
                    self.conflicts.borrow_mut().retain(|pair, _| !pair.contains(&member.number));
                    self.predecessors.borrow_mut().retain(|_, (_, first)| *first != member.number);
                }
                _ => (),
            }
        }
    }

    fn on_message(&self, reader: &Member, previous: Option<usize>, new: &OrderedMessage) -> usize {
        let number: usize = str::from_utf8(&new.payload).unwrap().parse().unwrap();
        self.readers.borrow_mut().entry(reader.number).and_modify(|it| *it = Some(number).max(*it));
        let Some(previous) = previous else { return number };
        let (expected, first) =
            *self.predecessors.borrow_mut().entry(number).or_insert((previous, reader.number));
        if expected != previous {
            let detail =
                format!("{reader} gets {number} after {previous}, others after {expected}");
            self.conflicts.borrow_mut().entry([first, reader.number]).or_insert(detail);
        }
        number
    }
}

impl Workload for OrderedTopic {
    fn promise(&self) -> Promise {
        Promise::OrderedTopics
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() {
            member.spawn(Rc::clone(&self).keep_publishing(Rc::clone(member)));
            if chance(0.6) {
                member.spawn(self.read(Rc::clone(member)));
            }
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if !member.is_agent() {
                return Ok(());
            }
            let published = self.publish(&member).await;
            let number = published.map_err(|error| Failure::new(self.promise(), error))?;
            env::sleep(Duration::from_secs(2) + self.world.plan.longest_round_trip() * 4).await;
            let readers = self.readers.borrow();
            let is_behind = |agent: &Rc<Member>| {
                readers.get(&agent.number).is_some_and(|highest| *highest < Some(number))
            };
            let behind = self.world.agents().into_iter().find(is_behind);
            behind.map_or(Ok(()), |reader| {
                Err(Failure::new(
                    self.promise(),
                    format!(
                        "{reader} does not get {number}: {:?}",
                        reader.agent().ordered_groups()
                    ),
                ))
            })
        })
    }

    fn finish(self: Rc<Self>, _fleet: Rc<Fleet>) -> Task<()> {
        for (pair, detail) in self.conflicts.take() {
            if pair.iter().all(|reader| self.world.member(*reader).is_running()) {
                self.world.report(Promise::TotalOrder, detail);
            }
        }
        Box::pin(async {})
    }
}
