//! Moves partitions towards their target servers, a step at a time. It has no clock and does no
//! I/O.
//!
//! Invariants:
//! - A partition gets a new owner only after the former one has released it, or its lease is over.
//! - Only a server that has a partition's data gets to own it. If none is up, the partition waits.
//! - A copy is dropped only when all that replace it are there.
//! - A move begins only while less than a twentieth of the partitions move, and neither of its
//!   servers copies. Changes of owner after a failure do not wait.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::assignment::{Assignment, Layout, Parts, Role, SERVERS_MAX, Server};
use super::placement::{Candidate, targets};
use crate::services::{Health, Instance};

/// The time after which a server that fails, or is not seen, counts as down.
const DOWN_AFTER: Duration = Duration::from_secs(2);
/// How long a server that is down has to release a partition before it is assumed to have done so:
/// twice its lease.
pub(super) const RELEASE_WITHIN: Duration = super::duties::LEASE.saturating_mul(2);
/// The grace period for an absent server to return, after which its partitions are copied to other
/// servers.
const RETURN_WITHIN: Duration = Duration::from_secs(30);
/// How long a server without partition data must be absent before it is removed from the
/// assignment.
const FORGET_AFTER: Duration = Duration::from_secs(3600);
/// Limits rebalancing: at most one in this many partitions may be moving at a time.
const MOVING_PART: usize = 20;

/// The in-memory state of the instance that plans partition moves and failover. A newly elected
/// planner restarts all timeouts.
#[derive(Debug, Default)]
pub(super) struct Planner {
    /// For each server name, when it was last seen up, and its weight and drain state then (`None`
    /// if this planner never saw it up).
    seen: BTreeMap<String, (Duration, Option<Candidate>)>,
    /// When the planner first saw each partition in the `Releasing` state, for timing out the
    /// release.
    releasing: BTreeMap<usize, Duration>,
    /// A cache of each partition's target servers, with the layout and candidates that produced
    /// them, since they are costly to compute.
    placement: Option<(Layout, Vec<Candidate>, Vec<Vec<usize>>)>,
}

impl Planner {
    /// Advances a freshly read assignment by one step: fails over the partitions of dead servers,
    /// and moves others towards their target servers.
    pub(super) fn plan(&mut self, now: Duration, plan: &mut Assignment, all: &[Arc<Instance>]) {
        self.update_servers(now, plan, all);
        let absent: Vec<Duration> = plan.servers.iter().map(|it| self.absence(now, it)).collect();
        let targets = self.targets(plan, &absent);
        let mut round = Round::new(plan, &absent);
        for (partition, (parts, target)) in plan.partitions.iter_mut().zip(&targets).enumerate() {
            match parts.iter_mut().find(|(_, role)| *role == Role::Releasing) {
                Some((server, role)) => {
                    let since = *self.releasing.entry(partition).or_insert(now);
                    // A server that was slow to release still has its whole lease when it is cut
                    // off.
                    if absent[*server].min(now - since) >= RELEASE_WITHIN {
                        *role = Role::Copy;
                    }
                }
                None => drop(self.releasing.remove(&partition)),
            }
            round.fail_over(parts, target);
            round.advance(parts, target);
        }
    }

    fn absence(&self, now: Duration, server: &Server) -> Duration {
        self.seen.get(&server.name).map_or(Duration::MAX, |(at, _)| now - *at)
    }

    /// Records which servers are up, adds new ones to the assignment, and removes long-absent ones
    /// that hold no data.
    fn update_servers(&mut self, now: Duration, plan: &mut Assignment, all: &[Arc<Instance>]) {
        for instance in all.iter().filter(|it| it.service.health != Health::Failing) {
            if instance.service.partitions != Some(plan.layout.partitions) {
                continue;
            }
            let server = Server { name: instance.name(), address: instance.address };
            match plan.slot_of(&server.name) {
                Some(slot) => plan.servers[slot] = server,
                None if plan.servers.len() < SERVERS_MAX => plan.servers.push(server),
                None => continue,
            }
            self.seen.insert(instance.name(), (now, Some(Candidate::of(instance))));
        }
        for slot in (0..plan.servers.len()).rev() {
            let (at, _) = self.seen.entry(plan.servers[slot].name.clone()).or_insert((now, None));
            let holds = |(server, role): &(usize, Role)| *server == slot && role.has_data();
            if now - *at >= FORGET_AFTER && !plan.partitions.iter().flatten().any(holds) {
                plan.forget(slot);
            }
        }
        let names: BTreeSet<&String> = plan.servers.iter().map(|it| &it.name).collect();
        self.seen.retain(|name, _| names.contains(name));
    }

    /// Computes the target servers of each partition. Partitions stay on a briefly absent server
    /// whose weight this planner does not know.
    fn targets(&mut self, plan: &Assignment, absent: &[Duration]) -> Vec<Vec<usize>> {
        let patience = if plan.layout.has_data { RETURN_WITHIN } else { DOWN_AFTER };
        let (mut slots, mut all, mut unknown) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (slot, server) in plan.servers.iter().enumerate().filter(|it| absent[it.0] < patience) {
            match self.seen.get(&server.name).and_then(|(_, it)| it.clone()) {
                Some(candidate) => {
                    slots.push(slot);
                    all.push(candidate);
                }
                None => drop(unknown.insert(slot)),
            }
        }
        self.placement.take_if(|(layout, before, _)| *layout != plan.layout || *before != all);
        let compute = || (plan.layout, all.clone(), targets(plan.layout, &all));
        let (.., placement) = self.placement.get_or_insert_with(compute);
        let target = |(placement, parts): (&Vec<usize>, &Parts)| {
            let holders = parts.iter().filter(|it| it.1 != Role::Dropping).map(|it| it.0);
            if holders.clone().any(|server| unknown.contains(&server)) {
                return holders.collect();
            }
            placement.iter().map(|it| slots[*it]).collect()
        };
        placement.iter().zip(&plan.partitions).map(target).collect()
    }
}

/// The server liveness and remaining move budget for one planning pass over all partitions.
struct Round<'a> {
    has_data: bool,
    /// The time since each server was last up.
    absent: &'a [Duration],
    /// The number of further partition moves that may start in this planning pass.
    moves_left: usize,
    /// The indices of the servers that are the source or destination of a partition copy in
    /// progress.
    busy: BTreeSet<usize>,
}

fn role_of(parts: &Parts, server: usize) -> Option<Role> {
    parts.iter().find(|part| part.0 == server).map(|part| part.1)
}

fn set(parts: &mut Parts, server: usize, role: Role) {
    match parts.iter_mut().find(|part| part.0 == server) {
        Some(part) => part.1 = role,
        None => parts.push((server, role)),
    }
}

impl<'a> Round<'a> {
    fn new(plan: &Assignment, absent: &'a [Duration]) -> Self {
        let moves_left = (plan.partitions.len() / MOVING_PART).max(1);
        let mut round =
            Self { has_data: plan.layout.has_data, absent, moves_left, busy: BTreeSet::new() };
        for parts in &plan.partitions {
            let head = parts.iter().find(|it| it.1.may_serve() && round.is_up(it.0));
            let Some(&(head, role)) = head else { continue };
            let copiers: Vec<usize> = round.copiers(parts).collect();
            if role != Role::Owner || !copiers.is_empty() {
                round.moves_left = round.moves_left.saturating_sub(1);
            }
            round.busy.extend(copiers.into_iter().flat_map(|copier| [copier, head]));
        }
        round
    }

    fn is_up(&self, server: usize) -> bool {
        self.absent[server] < DOWN_AFTER
    }

    fn copiers(&self, parts: &Parts) -> impl Iterator<Item = usize> {
        parts.iter().filter(|it| it.1 == Role::Copying && self.is_up(it.0)).map(|it| it.0)
    }

    /// Revokes a partition from an owner that is down, or assigns an ownerless partition to the
    /// best eligible server.
    fn fail_over(&self, parts: &mut Parts, target: &[usize]) {
        if let Some((server, role)) = parts.iter_mut().find(|(_, role)| role.may_serve()) {
            if !self.is_up(*server) {
                *role = Role::Releasing;
            }
            return;
        }
        let needs_data = self.has_data && parts.iter().any(|(_, role)| role.has_data());
        let may_own = |server: &usize| match role_of(parts, *server) {
            _ if !self.absent[*server].is_zero() => false,
            Some(Role::Copy) => true,
            Some(Role::Dropping) => false,
            _ => !needs_data,
        };
        let next = target.iter().copied().chain(parts.iter().map(|part| part.0)).find(may_own);
        if let Some(server) = next {
            set(parts, server, Role::Taking);
        }
    }

    /// Moves one partition a step towards its `target` servers: starts a copy, begins an ownership
    /// transfer, or drops surplus copies.
    fn advance(&mut self, parts: &mut Parts, target: &[usize]) {
        let Some(&(owner, role)) = parts.iter().find(|(_, role)| role.is_to_serve()) else {
            return;
        };
        for (server, role) in parts.iter_mut() {
            // A copy that is down misses the owner's writes.
            if self.has_data && *role == Role::Copy && !self.is_up(*server) {
                *role = Role::Copying;
            }
            if *role == Role::Copying && !target.contains(server) {
                *role = Role::Dropping;
            }
        }
        if role != Role::Owner || self.copiers(parts).next().is_some() {
            return;
        }
        let up: Vec<usize> = target.iter().copied().filter(|it| self.is_up(*it)).collect();
        let has_it = |server: &usize| role_of(parts, *server).is_some_and(Role::has_data);
        if let Some(&new) = up.iter().find(|server| role_of(parts, **server).is_none()) {
            self.copy(parts, owner, new);
        } else if up.first().is_some_and(|first| *first != owner && has_it(first)) {
            if self.moves_left > 0 {
                self.moves_left -= 1;
                set(parts, owner, Role::Releasing);
            }
        } else if target.first() == Some(&owner) && target.iter().all(has_it) {
            let surplus = parts.iter_mut().filter(|(server, _)| !target.contains(server));
            for (_, role) in surplus {
                *role = Role::Dropping;
            }
        }
    }

    fn copy(&mut self, parts: &mut Parts, from: usize, to: usize) {
        if !self.has_data {
            set(parts, to, Role::Copy);
        } else if self.moves_left > 0 && !self.busy.contains(&from) && !self.busy.contains(&to) {
            self.moves_left -= 1;
            self.busy.extend([from, to]);
            set(parts, to, Role::Copying);
        }
    }
}
