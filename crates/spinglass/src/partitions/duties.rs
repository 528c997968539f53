//! The hooks that a server has to run for an assignment, and what it confirms afterwards. It has no
//! clock and does no I/O.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::assignment::{Assignment, Role};

/// How long a server may serve its assigned partitions, counted from its request to the store.
pub(super) const LEASE: Duration = Duration::from_secs(5);

/// A change of a server's role for a partition. Each may be asked for more than once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Fetch the data from the owner, which continues serving.
    Copy,
    /// Fetch what the former owner has accepted since, and serve.
    Own,
    /// Stop serving, and keep the data.
    Release,
    /// Delete the data.
    Drop,
}

/// A step that a server has to take.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Duty {
    /// The step.
    pub step: Step,
    /// The partition.
    pub partition: u16,
    /// The number of the assignment. It is greater than any with which an earlier owner began.
    pub number: u64,
    /// The server with the latest data, if that is another one.
    pub from: Option<SocketAddr>,
}

/// One server's knowledge of the partitions that it serves.
#[derive(Debug)]
pub(super) struct Duties {
    name: String,
    /// Partitions that it may be serving, and whether it surely does.
    served: BTreeMap<u16, bool>,
}

impl Duties {
    /// The duties of a server whose agent has just started: it may be serving whatever it holds.
    pub(super) fn new(name: String, plan: &Assignment) -> Self {
        let mut duties = Self { name, served: BTreeMap::new() };
        let held = (0..plan.layout.partitions).filter(|it| duties.role(plan, *it).is_some());
        duties.served = held.map(|partition| (partition, false)).collect();
        duties
    }

    fn role(&self, plan: &Assignment, partition: u16) -> Option<Role> {
        plan.roles(partition).find(|(server, _)| server.name == self.name).map(|(_, role)| role)
    }

    fn duty(&self, plan: &Assignment, partition: u16, step: Step) -> Duty {
        let latest = plan.roles(partition).find(|(_, role)| role.has_data());
        let from = latest.filter(|(it, _)| it.name != self.name).map(|(it, _)| it.address);
        Duty { step, partition, number: plan.number, from }
    }

    /// Whether `after` can have developed from `before`, and is not from a backup or another store.
    /// Only this server makes itself an owner, and while it has its lease, only it gives that up.
    pub(super) fn is_successor(
        &self,
        before: &Assignment,
        after: &Assignment,
        has_lease: bool,
    ) -> bool {
        let is_explained = |partition| {
            let role = self.role(after, partition);
            if self.is_to_serve(before, partition) {
                !has_lease || role.is_some_and(Role::may_serve)
            } else {
                role != Some(Role::Owner)
            }
        };
        after.number >= before.number && (0..after.layout.partitions).all(is_explained)
    }

    /// Notes that the lease has lapsed. Others may have owned the partitions meanwhile, so each has
    /// to be owned again, or released.
    pub(super) fn lapse(&mut self) {
        self.served.values_mut().for_each(|is_sure| *is_sure = false);
    }

    /// Whether the assignment lets this server serve a partition.
    pub(super) fn is_to_serve(&self, plan: &Assignment, partition: u16) -> bool {
        self.role(plan, partition).is_some_and(Role::is_to_serve)
    }

    /// The duties that release everything that this server may be serving.
    pub(super) fn release_all(&self, plan: &Assignment) -> Vec<Duty> {
        self.served.keys().map(|partition| self.duty(plan, *partition, Step::Release)).collect()
    }

    /// The next partition to release, or else to own. `is_due` leaves out those that failed lately.
    pub(super) fn urgent(
        &self,
        plan: &Assignment,
        may_serve: bool,
        is_due: impl Fn(&u16) -> bool,
    ) -> Option<Duty> {
        let is_to_serve = |it: &u16| may_serve && self.is_to_serve(plan, *it);
        if let Some(partition) = self.served.keys().find(|it| !is_to_serve(it) && is_due(it)) {
            return Some(self.duty(plan, *partition, Step::Release));
        }
        let mut unserved =
            (0..plan.layout.partitions).filter(|it| self.served.get(it) != Some(&true));
        unserved.find(|it| is_to_serve(it) && is_due(it)).map(|it| self.duty(plan, it, Step::Own))
    }

    /// The next partition to copy or to drop. Old data stays while the latest is out of reach.
    pub(super) fn slow(&self, plan: &Assignment, is_due: impl Fn(&u16) -> bool) -> Option<Duty> {
        let free = (0..plan.layout.partitions).filter(|it| !self.served.contains_key(it));
        free.filter(is_due).find_map(|partition| {
            let has_owner = plan.owner(partition).is_some();
            let is_empty =
                !plan.layout.has_data || !plan.roles(partition).any(|it| it.1.has_data());
            let step = match self.role(plan, partition)? {
                Role::Copying if has_owner => Step::Copy,
                Role::Dropping if has_owner || is_empty => Step::Drop,
                _ => return None,
            };
            Some(self.duty(plan, partition, step))
        })
    }

    /// Notes that an urgent hook begins. It may have its effect even if it fails.
    pub(super) fn begin(&mut self, duty: &Duty) {
        self.served.insert(duty.partition, false);
    }

    /// Notes that an urgent hook has succeeded.
    pub(super) fn end(&mut self, duty: &Duty) {
        if duty.step == Step::Own {
            self.served.insert(duty.partition, true);
        } else {
            self.served.remove(&duty.partition);
        }
    }

    /// Writes into an assignment what the server has owned and released.
    pub(super) fn confirm(&self, plan: &mut Assignment) {
        let Some(own) = plan.slot_of(&self.name) else { return };
        for (partition, parts) in (0..).zip(&mut plan.partitions) {
            let Some(at) = parts.iter().position(|(server, _)| *server == own) else { continue };
            match (parts[at].1, self.served.get(&partition)) {
                (Role::Taking, Some(true)) => {
                    parts[at].1 = Role::Owner;
                    parts[..=at].rotate_right(1);
                }
                (Role::Releasing, None) => parts[at].1 = Role::Copy,
                _ => (),
            }
        }
    }

    /// Writes into an assignment that a slow hook has succeeded, unless it is out of date.
    pub(super) fn confirm_slow(&self, plan: &mut Assignment, done: &Duty) {
        let due = self.slow(plan, |partition| *partition == done.partition);
        if due != Some(Duty { number: plan.number, ..*done }) {
            return;
        }
        let own = plan.slot_of(&self.name);
        plan.partitions[usize::from(done.partition)].retain_mut(|(server, role)| {
            if Some(*server) == own {
                *role = Role::Copy;
            }
            Some(*server) != own || done.step == Step::Copy
        });
    }
}
