//! Agents publish on an ordered topic, and some of them read it.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass_agent::journals::OrderedEventInfo;
use spinglass_agent::types::ValueInfo;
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
    /// The number of the message at each position, by its receipt or its first reader.
    numbers: RefCell<BTreeMap<u64, usize>>,
    /// The highest message number that each reader of the ordered topic has received.
    readers: RefCell<BTreeMap<usize, Option<usize>>>,
}

impl OrderedTopic {
    pub(super) fn new(world: Rc<World>) -> Self {
        let (published, numbers, readers) = Default::default();
        Self { world, published, numbers, readers }
    }

    async fn publish(&self, member: &Member) -> Result<usize> {
        let number = self.published.replace(self.published.get() + 1);
        let (agent, owner) = (member.agent(), Caller::owner());
        let receipt =
            agent.publish_to_quorum(&owner, TOPIC, number.to_string().into(), None).await?;
        self.note(member, receipt.offset, number);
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

    async fn read(self: Rc<Self>, member: Rc<Member>) {
        self.readers.borrow_mut().insert(member.number, None);
        let Ok(mut reader) = member.agent().read_ordered(TOPIC, None).await else { return };
        let mut previous = None;
        while let Ok(events) = reader.next_batch().await {
            for event in events {
                tracing::debug!("{member} reads {event:?}");
                let position = match event {
                    OrderedEventInfo::Message { position, value, .. } => {
                        self.on_message(&member, position, &value);
                        // The journal has no other topic.
                        if previous.is_some_and(|previous| position != previous + 1) {
                            let detail = format!("{member} gets {position} after {previous:?}");
                            self.world.report(Promise::TotalOrder, detail);
                        }
                        position
                    }
                    OrderedEventInfo::Skipped(position) => position,
                    OrderedEventInfo::Paused | OrderedEventInfo::Resumed => continue,
                };
                previous = Some(position);
            }
        }
    }

    fn on_message(&self, reader: &Member, position: u64, value: &ValueInfo) {
        let (ValueInfo::Text(text) | ValueInfo::Hex(text)) = value;
        let number = text.parse().unwrap();
        self.readers.borrow_mut().entry(reader.number).and_modify(|it| *it = Some(number).max(*it));
        self.note(reader, position, number);
    }

    fn note(&self, member: &Member, position: u64, number: usize) {
        let known = *self.numbers.borrow_mut().entry(position).or_insert(number);
        if known != number {
            let detail = format!("position {position} is {number} at {member}, {known} at others");
            self.world.report(Promise::TotalOrder, detail);
        }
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
                Err(Failure::new(self.promise(), format!("{reader} does not get {number}")))
            })
        })
    }

    fn finish(self: Rc<Self>, _fleet: Rc<Fleet>) -> Task<()> {
        Box::pin(async {})
    }
}
