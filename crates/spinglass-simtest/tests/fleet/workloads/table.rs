//! Agents change an attribute, and a query of the whole fleet finds the latest values.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use spinglass::Value;
use spinglass_agent::Caller;

use super::{Failure, Probe, Workload};
use crate::dice::seconds;
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

pub(super) struct Table {
    world: Rc<World>,
    /// The latest value that each member has set for the test attribute in its table row.
    values: RefCell<BTreeMap<usize, i64>>,
}

impl Table {
    pub(super) fn new(world: Rc<World>) -> Self {
        Self { world, values: RefCell::default() }
    }

    async fn change(self: Rc<Self>, member: Rc<Member>) {
        for value in member.number as i64 * 1_000_000.. {
            let attributes = vec![("version", Value::Int(value))];
            if member.agent().set_attributes(&Caller::owner(), attributes).await.is_ok() {
                self.values.borrow_mut().insert(member.number, value);
            }
            if !self.world.pause_in_load(seconds(0.2, 20.0)).await {
                return;
            }
        }
    }
}

impl Workload for Table {
    fn promise(&self) -> Promise {
        Promise::Queries
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() {
            member.spawn(self.change(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let (table, sql) =
                (member.node().table(), "SELECT version FROM hosts WHERE version >= 0");
            let hosts =
                table.query(sql).await.map_err(|error| Failure::new(self.promise(), error))?;
            for agent in self.world.agents() {
                let latest = self.values.borrow().get(&agent.number).copied().map(Value::Int);
                if hosts.rows.iter().all(|row| row.get("version") != latest.as_ref()) {
                    let detail = format!("a query lacks the value of {agent}: {:?}", hosts.reach);
                    return Err(Failure::new(self.promise(), detail));
                }
            }
            Ok(())
        })
    }
}
