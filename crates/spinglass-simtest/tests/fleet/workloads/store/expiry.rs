//! Members set keys with a time to live, read them, and delete some.

use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass_agent::{Caller, Result};

use super::set;
use crate::dice::{self, chance};
use crate::findings::Promise;
use crate::member::Member;
use crate::workloads::{Failure, Probe, Workload};
use crate::world::World;

const PREFIX: &str = "expiring/";

pub(crate) struct Expiry(pub(crate) Rc<World>);

impl Expiry {
    async fn keep_setting(self: Rc<Self>, member: Rc<Member>) {
        let mut number = 0;
        while self.0.pause_client(1.0, 20.0).await {
            // A new key each time, since a write that has timed out may still take effect.
            number += 1;
            let _ = self.use_key(&member, &format!("{PREFIX}{}/{number}", member.number)).await;
        }
    }

    async fn use_key(&self, member: &Member, key: &str) -> Result<()> {
        let (agent, ttl) = (member.agent(), Duration::from_secs(dice::count(2, 12) as u64));
        let (is_deleted, pause) = (chance(0.3), ttl.mul_f64(dice::unit()));
        // The machines' clocks do not run at quite the same rate.
        let kept_until = time() + ttl.mul_f64(0.99);
        set(member, key, vec![0], Some(ttl)).await?;
        if is_deleted {
            agent.delete_key(&Caller::owner(), key, None).await?;
        }
        self.0.pause_in_load(pause).await;
        let problem = match agent.get_key(key).await? {
            Some(_) if is_deleted => "still exists after its deletion",
            None if !is_deleted && time() < kept_until => "has expired early",
            _ => return Ok(()),
        };
        self.0.report(Promise::KeyLifetime, format!("{key} of {member} {problem}"));
        Ok(())
    }
}

impl Workload for Expiry {
    fn promise(&self) -> Promise {
        Promise::KeysExpire
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if chance(0.5) {
            member.spawn(self.keep_setting(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if !self.0.is_first(&member) {
                return Ok(());
            }
            let snapshot = member.agent().snapshot(PREFIX).await;
            let left = snapshot.map_err(|error| Failure::new(Promise::Store, error))?.entries;
            let failure = |key| Failure::new(self.promise(), format!("{key} still exists"));
            left.first().map_or(Ok(()), |(key, _)| Err(failure(key)))
        })
    }
}
