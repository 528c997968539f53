//! Each agent answers requests on a topic of its own, and all members ask.

use std::rc::Rc;
use std::time::Duration;

use spinglass::rpc::CAPACITY_DEFAULT;
use spinglass_agent::{Caller, ErrorKind};

use super::{Failure, Probe, Workload};
use crate::dice::{self, seconds};
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

pub(super) struct Requests(pub(super) Rc<World>);

fn topic_of(machine: usize) -> String {
    format!("echo/{machine}")
}

async fn serve(member: Rc<Member>, topic: String) -> Option<impl Future<Output = ()>> {
    let mut worker =
        member.agent().serve(&Caller::owner(), &topic, None, CAPACITY_DEFAULT).await.ok()?;
    Some(async move {
        while let Some(job) = worker.next().await {
            let payload = job.payload.clone();
            job.reply(payload).expect("the reply is no larger than the request");
        }
    })
}

impl Requests {
    async fn ask(&self, member: &Member, topic: &str) -> spinglass_agent::Result<()> {
        let payload = vec![dice::index(256) as u8; dice::count(1, 2000)];
        let timeout = Duration::from_secs(5) + self.0.plan.operation_bound();
        let (agent, caller) = (member.agent(), Caller::owner());
        let reply = agent.request(&caller, topic, payload.clone().into(), timeout, false).await?;
        if reply.payload != payload {
            self.0.report(Promise::JobsMarked, format!("{member} gets another request's reply"));
        }
        Ok(())
    }

    async fn keep_asking(self: Rc<Self>, member: Rc<Member>) {
        let plan = &self.0.plan;
        while self.0.pause_in_load(seconds(0.5, 10.0)).await {
            let topic = topic_of(dice::index(plan.machines));
            if let Err(error) = self.ask(&member, &topic).await {
                self.0.on_failed_call(plan.is_calm(), format!("{member} asks {topic}: {error}"));
            }
        }
    }

    /// Starts a request worker, and immediately sends it a request from an agent in the same
    /// region.
    async fn start_worker(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let (plan, topic) = (&self.0.plan, format!("new/{}", member.number));
        self.0.pause_in_load(seconds(0.1, 3.0)).await.then_some(())?;
        member.spawn(serve(Rc::clone(&member), topic.clone()).await?);
        let mut neighbours = self.0.agents();
        neighbours.retain(|it| plan.region_of(it.machine) == plan.region_of(member.machine));
        let (neighbour, requests) = (dice::pick(&neighbours)?, Rc::clone(&self));
        let asker = Rc::clone(&neighbour);
        let asked = neighbour.call(async move { requests.ask(&asker, &topic).await }).await?;
        if plan.is_calm() && asked.is_err_and(|error| error.kind() == ErrorKind::NoResponders) {
            self.0.report(Promise::WorkerReady, format!("{neighbour} finds no worker at {member}"));
        }
        Some(())
    }
}

impl Workload for Requests {
    fn promise(&self) -> Promise {
        Promise::Requests
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        member.spawn(Rc::clone(&self).keep_asking(Rc::clone(member)));
        if !member.is_agent() {
            return;
        }
        let worker = serve(Rc::clone(member), topic_of(member.machine));
        member.spawn(async move { worker.await.expect("an agent may serve").await });
        if self.0.plan.features.new_workers {
            let start = self.start_worker(Rc::clone(member));
            member.spawn(async move { _ = start.await });
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            for machine in 0..self.0.plan.machines {
                let asked = self.ask(&member, &topic_of(machine)).await;
                let failure = |error| Failure::new(self.promise(), format!("a{machine}: {error}"));
                asked.map_err(failure)?;
            }
            Ok(())
        })
    }
}
