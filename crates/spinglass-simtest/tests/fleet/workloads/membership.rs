//! Each member counts the members that run.

use std::rc::Rc;

use super::{Failure, Probe, Workload};
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

pub(super) struct Membership(pub(super) Rc<World>);

impl Workload for Membership {
    fn promise(&self) -> Promise {
        Promise::Membership
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let (counted, running) = (member.node().member_count(), self.0.running().len());
            if counted == running {
                return Ok(());
            }
            Err(Failure::new(self.promise(), format!("it counts {counted} of {running} members")))
        })
    }
}
