//! An agent writes a large value, and all members read it after the load. Those without a replica
//! need many segments of a connection for that.

use std::cell::Cell;
use std::rc::Rc;

use super::set;
use crate::findings::Promise;
use crate::member::Member;
use crate::workloads::{Failure, Probe, Workload};
use crate::world::World;

const KEY: &str = "large";

pub(crate) struct LargeValue {
    world: Rc<World>,
    bytes: usize,
    is_written: Cell<bool>,
}

impl LargeValue {
    pub(crate) const fn new(world: Rc<World>, bytes: usize) -> Self {
        Self { world, bytes, is_written: Cell::new(false) }
    }

    fn value(&self) -> Vec<u8> {
        (0..self.bytes).map(|index| (index % 251) as u8).collect()
    }

    async fn write(self: Rc<Self>, member: Rc<Member>) {
        if self.world.pause_client(0.1, 2.0).await && !self.is_written.get() {
            // The log and the history of changes hold it too.
            self.world.add_retained(3 * self.bytes);
            self.is_written.set(set(&member, KEY, self.value(), None).await.is_ok());
        }
    }
}

impl Workload for LargeValue {
    fn promise(&self) -> Promise {
        Promise::LargeValue
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() && member.machine == 0 {
            member.spawn(self.write(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if !self.is_written.get() {
                return Ok(());
            }
            let entry = member.agent().get_key(KEY).await;
            let entry = entry.map_err(|error| Failure::new(self.promise(), error))?;
            if entry.is_none_or(|entry| entry.value != self.value()) {
                self.world.report(Promise::Linearizable, format!("{member} reads another value"));
            }
            Ok(())
        })
    }
}
