//! The leader's assessment of its keepers, and the number of failures that the store tolerates.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_order::Index;
use spinglass_order::placement::tolerated_failures;

use super::facts::{Facts, Member, number};
use super::leader::Leadership;
use super::timing::{FRESH, POLL, REPORT, SILENCE, TICK};
use crate::ordered::Progress;
use crate::store::beacon::{Leader, Traits};
use spinglass_node::env::Instant;

/// The index of a log entry whose confirmation is outstanding, and when the wait began.
type Awaited = Option<(Index, Instant)>;

/// Measures how long each voting replica takes to confirm log entries. The time runs only while an
/// entry is outstanding.
#[derive(Debug, Default)]
pub(super) struct Confirmations {
    keepers: BTreeMap<MemberId, Awaited>,
    /// The voting replicas that have confirmed no entry to this leader, and may have failed before
    /// its term. `None` before the first update.
    unproven: Option<BTreeSet<MemberId>>,
    quorum: Awaited,
    /// The time that the last measured entry took to commit.
    commit_time: Duration,
}

impl Confirmations {
    pub(super) fn update(
        &mut self,
        Progress { last, committed, confirmed }: &Progress,
        now: Instant,
    ) {
        let advance = |awaited: &mut Awaited, reached: Index| {
            let done = awaited.take_if(|(entry, _)| reached >= *entry);
            *awaited = awaited.or_else(|| (reached < *last).then_some((*last, now)));
            done.map(|(_, since)| now.since(since))
        };
        // Without a cap, one outage would delay the next alarm until requests have timed out.
        let measured = advance(&mut self.quorum, *committed).map(|it| it.min(POLL));
        self.commit_time = measured.unwrap_or(self.commit_time);
        self.keepers.retain(|id, _| confirmed.iter().any(|(keeper, _)| keeper == id));
        if confirmed.is_empty() {
            return;
        }
        let unproven =
            self.unproven.get_or_insert_with(|| confirmed.iter().map(|it| it.0).collect());
        unproven.retain(|id| confirmed.iter().any(|(keeper, _)| keeper == id));
        for (keeper, reached) in confirmed {
            let awaited = self.keepers.entry(*keeper).or_default();
            if advance(awaited, *reached).is_some() || awaited.is_none() {
                unproven.remove(keeper);
            }
        }
    }

    /// Whether a voting replica is overdue in acknowledging log entries, or has acknowledged none
    /// to this leader.
    ///
    /// Heartbeats are not enough: a keeper whose disk hangs still sends them, but adds nothing to a
    /// quorum. The limit grows with the commit time, so that uniformly slow disks or links do not
    /// make healthy keepers count as failing.
    fn is_overdue(&self, keeper: MemberId, now: Instant) -> bool {
        let awaited = self.keepers.get(&keeper).copied().flatten();
        awaited.is_some_and(|(_, since)| now.since(since) > REPORT + 2 * self.commit_time)
            || self.unproven.as_ref().is_none_or(|unproven| unproven.contains(&keeper))
    }
}

#[derive(Debug, Default)]
pub(super) struct Health {
    /// Since when the leader has reported too many silent keepers to commit writes.
    pub(super) stalled_since: Option<Instant>,
    /// Whether the store has ever had several keepers, so that a single one raises an alarm.
    pub(super) was_replicated: bool,
}

impl Facts {
    pub(super) fn update_health(&mut self) {
        let is_stalled = self.leader(SILENCE).is_some_and(|it| 2 * it.silent_keepers >= it.keepers);
        self.health.stalled_since =
            is_stalled.then_some(self.health.stalled_since.unwrap_or(self.now));
        self.health.was_replicated |= self.keeper().is_some_and(|it| is_replicated(it, &self.host));
    }

    /// Assesses the voting replicas for the leader's status announcement: which are failing or
    /// lost, and how many machine failures are tolerated.
    ///
    /// There are two thresholds. A *failing* keeper lowers the reported fault tolerance at the
    /// first doubt, since operators stop machines by that figure. A *lost* keeper is also left out
    /// when replacements are planned, so it must have been silent for all of `FRESH` under this
    /// leader.
    pub(super) fn assess(&self, member: &Member, leadership: &Leadership) -> Leader {
        let view = &member.status.view;
        let traits = |id: &MemberId| member.profiles.traits(*id).unwrap_or_default();
        let last_seen_at = |id: &MemberId| member.observed.last_seen_at.get(id).copied();
        // Keepers have acknowledged a new view just before it began.
        let view_since = member.view_since.max(leadership.since).unwrap_or(self.now);
        let lately = FRESH.min(self.now.since(view_since) + TICK);
        let is_silent = |id: &&MemberId| {
            let is_absent =
                !self.is_within(last_seen_at(id), lately) || member.profiles.is_restarting(**id);
            leadership.confirmations.is_overdue(**id, self.now) || **id != self.own && is_absent
        };
        let is_failing = |id: &&MemberId| traits(id).is_stalled || is_silent(id);
        let is_lost = |id: &&MemberId| {
            **id != self.own && !self.is_within(last_seen_at(id).max(leadership.since), FRESH)
        };
        let failing: Vec<u128> = view.keepers.iter().filter(is_failing).map(number).collect();
        // Agents take a silent half for a lost quorum. Keepers that only miss each other still
        // commit writes.
        let awaited_since = leadership.confirmations.quorum.map(|(_, since)| since);
        let commits = awaited_since.is_none() || self.is_within(awaited_since, REPORT);
        let minority = (view.keepers.len().saturating_sub(1) / 2).max(1);
        let silent = view.keepers.iter().filter(is_silent).count();
        // A leader that stops counts no more than any other keeper that does.
        let works = |id: &MemberId| {
            !failing.contains(&number(id)) && (*id != self.own || self.shutdown.is_none())
        };
        let keepers = || view.keepers.iter().map(|id| (traits(id).machine, works(id)));
        let machines = keepers().map(|(machine, _)| machine).collect::<BTreeSet<_>>().len();
        let working = keepers().filter_map(|(machine, works)| works.then_some(machine));
        Leader {
            members: view.members.len(),
            keepers: view.keepers.len(),
            durable_keepers: view.keepers.iter().filter(|id| traits(id).is_durable).count(),
            view: view.number,
            silent_keepers: if commits {
                failing.len().min(minority).max(silent)
            } else {
                failing.len()
            },
            machines,
            tolerated_failures: tolerated_failures(keepers()),
            voting_machines: working.filter(|_| machines >= 3).collect(),
            lost_keepers: view.keepers.iter().filter(is_lost).map(number).collect(),
            failing_keepers: failing.clone(),
            ..Leader::default()
        }
    }

    /// The number of voters' machines and how many may fail, before any leader has reported.
    pub(super) fn estimate_tolerance(&self) -> (usize, usize) {
        let Some(Member { status, profiles, .. }) = self.inside() else { return (0, 0) };
        let traits = status.view.keepers.iter().filter_map(|id| profiles.traits(*id));
        let machines: Vec<u64> = traits.map(|traits| traits.machine).collect();
        let tolerated = tolerated_failures(machines.iter().map(|machine| (*machine, true)));
        (machines.iter().collect::<BTreeSet<_>>().len(), tolerated)
    }
}

/// Whether the store has several long-lived voters, not counting a temporary overlap while votes
/// move to higher-priority nodes.
fn is_replicated(member: &Member, own: &Traits) -> bool {
    let keepers = member.status.view.keepers.iter().filter_map(|id| member.profiles.traits(*id));
    let lasting: Vec<Traits> = keepers.filter(|traits| !traits.is_transient).collect();
    let peers = lasting.iter().filter(|traits| traits.class() == own.class()).count();
    !own.is_transient && (peers >= 2 || lasting.len() >= 3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_leader_counts_a_voter_as_healthy_only_after_it_acknowledges_an_entry() {
        let (keeper, mut confirmations) = (MemberId([1; 16]), Confirmations::default());
        for (last, reached, is_overdue) in [(5, 4, true), (6, 4, true), (7, 5, false)] {
            let (last, confirmed) = (Index(last), vec![(keeper, Index(reached))]);
            confirmations.update(&Progress { last, committed: last, confirmed }, Instant::now());
            assert_eq!(confirmations.is_overdue(keeper, Instant::now()), is_overdue);
        }
    }
}
