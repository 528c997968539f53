//! An agent retains three messages, and each other agent subscribes only after the load.

use std::cell::RefCell;
use std::rc::Rc;

use spinglass::{Event, Keep, Wanted};
use spinglass_agent::Caller;

use super::{Failure, Probe, Workload};
use crate::dice::seconds;
use crate::findings::Promise;
use crate::member::Member;
use crate::plan::RETAINED_MESSAGES as MESSAGES;
use crate::world::{Phase, World};

const TOPIC: &str = "retained";

pub(super) struct Retained {
    world: Rc<World>,
    bytes: usize,
    /// The member that published the retained messages, set once it has published all of them.
    publisher: RefCell<Option<Rc<Member>>>,
}

impl Retained {
    pub(super) fn new(world: Rc<World>, bytes: usize) -> Self {
        Self { world, bytes, publisher: RefCell::default() }
    }

    async fn publish(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        self.world.pause_in_load(seconds(0.1, 2.0)).await.then_some(())?;
        let publisher = member.agent().publisher(&Caller::owner(), TOPIC).ok()?;
        let (publisher, bytes) = (publisher.keep(Some(Keep::Last(MESSAGES))), self.bytes);
        self.world.add_retained(MESSAGES * bytes);
        for number in 0..MESSAGES {
            publisher.publish(vec![number as u8; bytes]).await.ok()?;
        }
        self.publisher.replace(Some(member));
        Some(())
    }
}

impl Workload for Retained {
    fn promise(&self) -> Promise {
        Promise::Retained
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() && member.machine == 0 {
            let publish = self.publish(Rc::clone(member));
            member.spawn(async move { _ = publish.await });
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let publisher = self.publisher.borrow().clone().filter(|it| it.is_running());
            let is_owed = member.is_agent() && self.world.phase() == Phase::Recovery;
            let Some(publisher) = publisher.filter(|_| is_owed) else { return Ok(()) };
            let sender = publisher.node();
            let (id, incarnation) = (sender.id(), sender.incarnation());
            drop(sender);
            let subscribed = member.agent().subscribe(TOPIC, Wanted::buffered());
            let mut subscriber = subscribed.map_err(|error| Failure::new(self.promise(), error))?;
            let mut missing = MESSAGES;
            while missing > 0
                && let Some(event) = subscriber.next().await
            {
                match event {
                    Event::Message(it)
                        if (it.stream.sender, it.stream.incarnation) == (id, incarnation) =>
                    {
                        missing -= 1;
                    }
                    Event::Gap(gap) if gap.stream.incarnation == incarnation => {
                        self.world.report(self.promise(), format!("{member} gets {gap:?}"));
                        break;
                    }
                    _ => (),
                }
            }
            Ok(())
        })
    }
}
