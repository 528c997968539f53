//! Each member counts the members that run.

use std::rc::Rc;

use super::{Failure, Probe, Workload};
use crate::findings::Promise;
use crate::member::Member;
use crate::plan::TINY_LIMIT;
use crate::world::World;

pub(super) struct Membership(pub(super) Rc<World>);

impl Membership {
    /// Checks that a member of an overfull region has the `region_full` alarm. If all members that
    /// it lists also list it, the alarm at one of those is enough.
    async fn check_refusal(&self, member: &Member) -> Result<(), Failure> {
        let (plan, mut beside) = (&self.0.plan, self.0.running());
        beside.retain(|it| plan.region_of(it.machine) == plan.region_of(member.machine));
        if beside.len() <= TINY_LIMIT || member.has_alarm("region_full") {
            return Ok(());
        }
        let (mut is_listed, mut is_shown) = (true, false);
        for other in beside {
            if lists(member, &other).await {
                is_listed &= lists(&other, member).await;
                is_shown |= other.has_alarm("region_full");
            }
        }
        let detail =
            format!("it counts {} members, without an alarm", member.node().member_count());
        if is_listed && is_shown { Ok(()) } else { Err(Failure::new(Promise::LimitShown, detail)) }
    }
}

async fn lists(member: &Member, other: &Member) -> bool {
    let (own, other) = (member.node().id(), other.node().id());
    own == other || member.node().members().await.iter().any(|it| it.id == other)
}

impl Workload for Membership {
    fn promise(&self) -> Promise {
        Promise::Membership
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let (counted, running) = (member.node().member_count(), self.0.running().len());
            if self.0.plan.overflows() {
                return self.check_refusal(&member).await;
            }
            if counted == running {
                return Ok(());
            }
            Err(Failure::new(self.promise(), format!("it counts {counted} of {running} members")))
        })
    }
}
