//! The leader's assessment of its keepers, and the alarms that follow from it.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::{repeat, repeat_n};
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_order::Index;
use spinglass_order::placement::tolerated_failures;

use super::profiles::host;
use super::routing::{ALARM_AFTER, has_lasted};
use super::{Member, Supervisor};
use crate::alarms::Alarm;
use crate::env::{self, Instant};
use crate::ordered::Progress;
use crate::store::beacon::{FRESH, Leader, Traits};
use crate::store::report::StoreReport;

/// The assumed maximum time from a voter's acknowledgement of a membership change to its commit. A
/// voter seen since the start of that window counts as present.
const VIEW_ACKNOWLEDGED_WITHIN: Duration = Duration::from_millis(100);
/// The time that a voting replica may take to confirm a log entry, beyond twice the time that a
/// quorum took.
const CONFIRM_MARGIN: Duration = Duration::from_secs(4);
/// The cap on the commit latency from which the timeout for slow voters is derived. Without it, one
/// outage would delay the next alarm until after requests had timed out.
const COMMIT_TIME_MAX: Duration = Duration::from_secs(2);

const KEEPER: &str = "store_keeper";
const SINGLE: &str = "store_single";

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
    pub(super) fn update(&mut self, Progress { last, committed, confirmed }: &Progress) {
        let advance = |awaited: &mut Awaited, reached: Index| {
            let done = awaited.take_if(|(entry, _)| reached >= *entry);
            *awaited = awaited.or_else(|| (reached < *last).then(|| (*last, Instant::now())));
            done.map(|(_, since)| since.elapsed())
        };
        let measured = advance(&mut self.quorum, *committed).map(|it| it.min(COMMIT_TIME_MAX));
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
    fn is_overdue(&self, keeper: MemberId) -> bool {
        let awaited = self.keepers.get(&keeper).copied().flatten();
        let limit = CONFIRM_MARGIN + 2 * self.commit_time;
        awaited.is_some_and(|(_, since)| since.elapsed() > limit)
            || self.unproven.as_ref().is_none_or(|unproven| unproven.contains(&keeper))
    }
}

/// The state behind the alarms about failing voters and a single remaining voter, including when
/// each condition began.
#[derive(Debug, Default)]
pub(super) struct Health {
    failing_since: Option<Instant>,
    single_since: Option<Instant>,
    /// The number of fleet members on each machine; kept only to estimate fault tolerance when the
    /// leader does not report it.
    pub(super) crowds: Vec<usize>,
    /// Whether the store has ever had several voting replicas, in which case having only one raises
    /// an alarm.
    pub(super) was_replicated: bool,
}

impl Supervisor {
    /// Assesses the voting replicas for the leader's status announcement: which are failing or
    /// lost, and how many machine failures are tolerated.
    ///
    /// There are two thresholds. A *failing* keeper lowers the reported fault tolerance at the
    /// first doubt, since operators stop machines by that figure. A *lost* keeper is also left out
    /// when replacements are planned, so it must have been silent for all of `FRESH` under this
    /// leader.
    pub(super) fn assess(
        &self,
        member: &Member,
        (leads_since, view_since): (Instant, Instant),
        confirmations: &Confirmations,
    ) -> Leader {
        let (view, observed) = (&member.status.view, member.gate.observed());
        let traits = |id: &MemberId| member.profiles.traits(*id).unwrap_or_default();
        let last_seen_at = |id: &MemberId| observed.last_seen_at.get(id).copied();
        // Keepers have just acknowledged a new view, and report once a second.
        let lately = FRESH.min(view_since.elapsed() + VIEW_ACKNOWLEDGED_WITHIN);
        let is_failing = |id: &&MemberId| {
            let is_absent =
                !env::is_within(last_seen_at(id), lately) || member.profiles.is_restarting(**id);
            traits(id).is_stalled || confirmations.is_overdue(**id) || **id != self.own && is_absent
        };
        let is_lost = |id: &&MemberId| {
            **id != self.own && !env::is_within(last_seen_at(id).max(Some(leads_since)), FRESH)
        };
        let number = |id: &MemberId| u128::from_le_bytes(id.0);
        let failing: Vec<u128> = view.keepers.iter().filter(is_failing).map(number).collect();
        // A leader that stops counts no more than any other keeper that does.
        let works = |id: &MemberId| {
            !failing.contains(&number(id)) && (*id != self.own || self.handover.is_none())
        };
        let keepers = || view.keepers.iter().map(|id| (traits(id).machine, works(id)));
        let machines = keepers().map(|(machine, _)| machine).collect::<BTreeSet<_>>().len();
        let working = keepers().filter_map(|(machine, works)| works.then_some(machine));
        Leader {
            members: view.members.len(),
            keepers: view.keepers.len(),
            durable_keepers: view.keepers.iter().filter(|id| traits(id).is_durable).count(),
            view: view.number,
            silent_keepers: failing.len(),
            machines,
            tolerated_failures: Some(tolerated_failures(keepers())),
            voting_machines: working.filter(|_| machines >= 3).collect(),
            lost_keepers: view.keepers.iter().filter(is_lost).map(number).collect(),
            failing_keepers: failing.clone(),
            ..Leader::default()
        }
    }

    /// Counts the other members on each machine, to estimate fault tolerance when a leader of an
    /// earlier release does not report it.
    pub(super) async fn count_crowds(&mut self) {
        let leader = self.known.and_then(|known| self.peers.leader(known));
        if self.member.is_some() || leader.is_none_or(|(_, it)| it.tolerated_failures.is_some()) {
            return self.health.crowds.clear();
        }
        let count = |node: &spinglass_core::Node| {
            let mut crowds = BTreeMap::<_, usize>::new();
            node.members().skip(1).for_each(|it| *crowds.entry(host(it.address)).or_default() += 1);
            crowds.into_values().collect()
        };
        self.health.crowds = self.node.shared().inspect(count).await.unwrap_or_default();
    }

    /// Estimates the number of voters' machines and how many may fail, under a leader of an earlier
    /// release, which at most reports how many voters are silent.
    pub(super) fn estimate_tolerance(&self, keepers: usize, silent: usize) -> (usize, usize) {
        let machines: Vec<u64> = match self.member.as_ref().filter(|member| member.is_inside) {
            Some(Member { status, profiles, .. }) => {
                let traits = status.view.keepers.iter().filter_map(|id| profiles.traits(*id));
                traits.map(|traits| traits.machine).collect()
            }
            None => worst_placement(&self.health.crowds, keepers),
        };
        let tolerated = tolerated_failures(machines.iter().map(|machine| (*machine, true)));
        (machines.iter().collect::<BTreeSet<_>>().len(), tolerated.saturating_sub(silent))
    }

    /// If this agent votes, raises or clears the alarms about failing voters and about being the
    /// only voter left.
    pub(super) fn raise_keeper_alarms(&mut self, report: &StoreReport) {
        let (alarms, own) = (&self.node.shared().alarms, self.traits());
        let is_keeper = |it: &&Member| it.is_inside && it.status.view.keepers.contains(&self.own);
        let member = self.member.as_ref().filter(is_keeper);
        let health = &mut self.health;
        let has_failing = member.is_some() && !report.failing_keepers.is_empty();
        if has_lasted(&mut health.failing_since, has_failing, ALARM_AFTER) {
            let name = |id: &MemberId| match member.and_then(|it| it.profiles.address(*id)) {
                Some(address) => format!("{id} at {address}"),
                None => id.to_string(),
            };
            let names = report.failing_keepers.iter().map(name).collect::<Vec<_>>().join(", ");
            alarms.raise(Alarm::new(
                KEEPER,
                format!("keepers of the store are silent, or do not confirm writes: {names}"),
                "start them, or check their disks and their network; if they are gone for good, \
                 start replacements. Until then the store tolerates fewer failures",
            ));
        } else {
            alarms.clear(KEEPER);
        }
        health.was_replicated |= member.is_some_and(|member| is_replicated(member, &own));
        let is_single = member.is_some() && report.keepers == 1 && health.was_replicated;
        if has_lasted(&mut health.single_since, is_single, ALARM_AFTER) {
            alarms.raise(Alarm::new(
                SINGLE,
                "the store has shrunk to one keeper, this agent: it is lost with this machine",
                "start the other agents, or new ones; if one keeper is intended, run `spinglass kv \
                 dismiss` here",
            ));
        } else {
            alarms.clear(SINGLE);
        }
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

/// Assigns voters whose machines are unknown to machines in the worst way for fault tolerance,
/// filling the most populated first. `crowds` gives each machine's member count.
fn worst_placement(crowds: &[usize], keepers: usize) -> Vec<u64> {
    let mut crowds = crowds.to_vec();
    crowds.sort_unstable();
    let machines = (0..).zip(crowds.into_iter().rev().chain(repeat(1)));
    machines.flat_map(|(machine, members)| repeat_n(machine, members)).take(keepers).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_tolerance_assumes_the_worst_placement_for_voters_whose_machine_is_unknown() {
        assert_eq!(worst_placement(&[1, 2], 3), [0, 0, 1]);
        assert_eq!(worst_placement(&[1, 1, 1, 1], 3), [0, 1, 2]);
        assert_eq!(worst_placement(&[2], 5), [0, 0, 1, 2, 3]);
    }

    #[test]
    fn a_new_leader_counts_a_voter_as_healthy_only_after_it_acknowledges_an_entry() {
        let (keeper, mut confirmations) = (MemberId([1; 16]), Confirmations::default());
        for (last, reached, is_overdue) in [(5, 4, true), (6, 4, true), (7, 5, false)] {
            let (last, confirmed) = (Index(last), vec![(keeper, Index(reached))]);
            confirmations.update(&Progress { last, committed: last, confirmed });
            assert_eq!(confirmations.is_overdue(keeper), is_overdue);
        }
    }
}
