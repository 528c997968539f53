//! Each agent registers a service once, which must outlast its restarts and be found everywhere.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass_agent::Caller;
use spinglass_agent::services::{Check, Declaration, Kind};

use super::{Failure, Probe, Workload};
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

pub(super) struct Services {
    world: Rc<World>,
    /// The machines whose service registration was acknowledged.
    registered: RefCell<BTreeSet<usize>>,
}

/// Returns the name of a site's service. Each site has its own, so that other sites must look it up
/// remotely.
fn name_at(site: usize) -> String {
    format!("web{site}")
}

impl Services {
    pub(super) fn new(world: Rc<World>) -> Self {
        Self { world, registered: RefCell::default() }
    }

    async fn register(self: Rc<Self>, member: Rc<Member>) {
        let declaration =
            Declaration { check: Some(Check::new(Kind::None)), ..Declaration::new(80) };
        let (agent, name) = (member.agent(), name_at(self.world.plan.site_of(member.machine)));
        while agent.add_service(&Caller::owner(), &name, declaration.clone()).await.is_err() {
            env::sleep(Duration::from_secs(1)).await;
        }
        self.registered.borrow_mut().insert(member.machine);
    }
}

impl Workload for Services {
    fn promise(&self) -> Promise {
        Promise::Services
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() && !self.registered.borrow().contains(&member.machine) {
            member.spawn(self.register(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let (plan, agents) = (&self.world.plan, self.world.agents());
            for site in 0..plan.sites {
                let (agent, name) = (member.agent(), name_at(site));
                let failure = |error| Failure::new(self.promise(), error);
                let all = agent.instances(&name, Some("/")).await.map_err(failure)?;
                let near = agent.instances(&name, None).await.map_err(failure)?;
                let expected = agents.iter().filter(|it| plan.site_of(it.machine) == site).count();
                if all.len() != expected || !near.iter().any(|instance| instance.used) {
                    let (all, near) = (all.len(), near.len());
                    let detail =
                        format!("{name} has {expected} instances; found {all}, {near} near");
                    return Err(Failure::new(self.promise(), detail));
                }
            }
            Ok(())
        })
    }
}
