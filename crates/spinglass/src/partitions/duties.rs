//! The hooks that a server has to run for an assignment, and what it confirms afterwards. It has no
//! clock and does no I/O.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::assignment::{Assignment, Role};

/// How long a server may serve its assigned partitions, counted from its request to the store.
pub(super) const LEASE: Duration = Duration::from_secs(5);

/// An action that a server must perform to change its role for a partition. Each may be requested
/// more than once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Fetch the partition's data from its owner, which continues serving.
    Copy,
    /// Fetch the writes that the former owner accepted since the last copy, then start serving the
    /// partition.
    Own,
    /// Stop serving the partition, but keep its data.
    Release,
    /// Delete this server's copy of the partition's data.
    Drop,
}

/// An instruction for a server to copy, own, release or drop one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Duty {
    /// The action to perform on the partition: copy, own, release or drop.
    pub step: Step,
    /// The index of the partition (shard) to act on.
    pub partition: u16,
    /// The assignment's version, usable as a fencing token: it exceeds any with which an earlier
    /// owner started.
    pub number: u64,
    /// The address of the server with the partition's latest data, unless that is this server.
    pub from: Option<SocketAddr>,
}

/// Tracks which partitions one server is serving, and derives from an assignment the hooks that it
/// must run.
#[derive(Debug)]
pub(super) struct Duties {
    name: String,
    /// The partitions that this server may be serving, each mapped to `true` if it certainly is.
    served: BTreeMap<u16, bool>,
}

impl Duties {
    /// Creates the state for a server whose agent has just started, assuming that it may still be
    /// serving every partition that it holds.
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

    /// Whether the partition assignment `after` can be a later version of `before`, rather than one
    /// from a backup or another store. In a later version, this server cannot have gained
    /// ownership, or lost it during its lease, except by its own action.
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

    /// Marks all served partitions as uncertain after the lease expires. Others may have owned them
    /// meanwhile, so each must be owned again or released.
    pub(super) fn lapse(&mut self) {
        for is_sure in self.served.values_mut() {
            *is_sure = false;
        }
    }

    /// Whether the assignment lets this server serve a partition.
    pub(super) fn is_to_serve(&self, plan: &Assignment, partition: u16) -> bool {
        self.role(plan, partition).is_some_and(Role::is_to_serve)
    }

    /// Returns a release instruction for every partition that this server may be serving.
    pub(super) fn release_all(&self, plan: &Assignment) -> Vec<Duty> {
        self.served.keys().map(|partition| self.duty(plan, *partition, Step::Release)).collect()
    }

    /// Returns the next partition to release or, if there is none, to start serving. `is_due`
    /// excludes those whose hook failed recently.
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

    /// Returns the next partition to copy or drop. A stale copy is not dropped while the
    /// partition's latest data is unreachable.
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

    /// Marks a partition as possibly served when its own or release hook starts, since even a
    /// failed hook may take effect.
    pub(super) fn begin(&mut self, duty: &Duty) {
        self.served.insert(duty.partition, false);
    }

    /// Marks a partition as served or released after its own or release hook has succeeded.
    pub(super) fn end(&mut self, duty: &Duty) {
        if duty.step == Step::Own {
            self.served.insert(duty.partition, true);
        } else {
            self.served.remove(&duty.partition);
        }
    }

    /// Updates this server's roles in `plan` to confirm the partitions that it has started or
    /// stopped serving.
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

    /// Records a completed copy or drop in `plan`, unless the assignment no longer calls for it.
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
