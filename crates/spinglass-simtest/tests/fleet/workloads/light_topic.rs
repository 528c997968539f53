//! An agent publishes a small message each second, beside the load of the other topics.

use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::{Event, Wanted};
use spinglass_agent::Caller;

use super::{Probe, Workload};
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

const TOPIC: &str = "light";
/// The longest delay of a message, apart from the allowance for the network.
const DELAY_MAX: Duration = Duration::from_secs(10);

pub(super) struct LightTopic(pub(super) Rc<World>);

impl LightTopic {
    async fn publish(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let publisher = member.agent().publisher(&Caller::owner(), TOPIC).ok()?;
        while self.0.pause_in_load(Duration::from_secs(1)).await {
            publisher.publish(time().as_millis().to_string()).await.ok()?;
        }
        Some(())
    }

    async fn subscribe(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let mut subscriber = member.agent().subscribe(TOPIC, Wanted::live()).ok()?;
        loop {
            let problem = match subscriber.next().await? {
                Event::Message(message) => {
                    let sent = str::from_utf8(&message.payload).unwrap().parse().unwrap();
                    let delay = time() - Duration::from_millis(sent);
                    if delay <= DELAY_MAX + self.0.plan.longest_round_trip() * 20 {
                        continue;
                    }
                    format!("a message after {delay:.1?}")
                }
                Event::Gap(_) => "a gap".into(),
                _ => continue,
            };
            self.0.report(self.promise(), format!("{member} gets {problem}"));
        }
    }
}

impl Workload for LightTopic {
    fn promise(&self) -> Promise {
        Promise::LightTopic
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        let plan = &self.0.plan;
        // In a calm run, the other topics have no gaps either.
        if !member.is_agent() || !plan.is_undisturbed() || plan.is_calm() || plan.tiny.streams {
            return;
        }
        let own = Rc::clone(member);
        match member.machine {
            0 => member.spawn(async move { _ = self.publish(own).await }),
            _ => member.spawn(async move { _ = self.subscribe(own).await }),
        }
    }

    fn probe(self: Rc<Self>, _member: Rc<Member>) -> Probe {
        Box::pin(async { Ok(()) })
    }
}
