//! The leader's assessment of its keepers, and the alarms that follow from it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_order::Index;
use spinglass_order::placement::tolerated_failures;

use super::routing::{ALARM_AFTER, has_lasted};
use super::{Member, Supervisor};
use crate::alarms::Alarm;
use crate::env::{self, Instant};
use crate::ordered::Progress;
use crate::store::beacon::{FRESH, Leader, Traits};
use crate::store::report::StoreReport;

/// The time before a view's commit in which its keepers acknowledged it.
const VIEW_ACKNOWLEDGED_WITHIN: Duration = Duration::from_millis(100);
/// The time that a keeper may take to confirm an entry, beyond twice the time that a quorum took.
const CONFIRM_MARGIN: Duration = Duration::from_secs(4);

const KEEPER: &str = "store_keeper";
const SINGLE: &str = "store_single";

/// An entry that is awaited, and since when.
type Awaited = Option<(Index, Instant)>;

/// Measures how long the keepers take to confirm entries. An idle keeper owes nothing.
#[derive(Debug, Default)]
pub(super) struct Confirmations {
    keepers: BTreeMap<MemberId, Awaited>,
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
        // A wait beyond the margin is an outage, which must not excuse the next one.
        let measured = advance(&mut self.quorum, *committed).map(|it| it.min(CONFIRM_MARGIN));
        self.commit_time = measured.unwrap_or(self.commit_time);
        self.keepers.retain(|id, _| confirmed.iter().any(|(keeper, _)| keeper == id));
        for (keeper, reached) in confirmed {
            advance(self.keepers.entry(*keeper).or_default(), *reached);
        }
    }

    fn is_overdue(&self, keeper: MemberId) -> bool {
        let awaited = self.keepers.get(&keeper).copied().flatten();
        awaited.is_some_and(|(_, since)| since.elapsed() > CONFIRM_MARGIN + 2 * self.commit_time)
    }
}

/// When the conditions of the alarms began.
#[derive(Debug, Default)]
pub(super) struct Health {
    failing_since: Option<Instant>,
    single_since: Option<Instant>,
    /// Whether the store has had several keepers.
    pub(super) was_replicated: bool,
}

impl Supervisor {
    /// The part of the leader's beacon that describes its keepers.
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

    /// The machines of the keepers and how many may fail, under a released leader. That reports
    /// only how many keepers are silent, or nothing.
    pub(super) fn estimate_tolerance(&self, keepers: usize, silent: usize) -> (usize, usize) {
        let Some(member) = self.member.as_ref().filter(|member| member.is_inside) else {
            return (keepers, (keepers.saturating_sub(1) / 2).saturating_sub(silent));
        };
        let traits = member.status.view.keepers.iter().filter_map(|id| member.profiles.traits(*id));
        let machines: Vec<u64> = traits.map(|traits| traits.machine).collect();
        let tolerated = tolerated_failures(machines.iter().map(|machine| (*machine, true)));
        (machines.iter().collect::<BTreeSet<_>>().len(), tolerated.saturating_sub(silent))
    }

    /// Raises the alarms about failing keepers, and about a single one, at the keepers.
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

/// Whether the store has several keepers, other than for a handover to a better class.
fn is_replicated(member: &Member, own: &Traits) -> bool {
    let keepers = member.status.view.keepers.iter().filter_map(|id| member.profiles.traits(*id));
    let lasting: Vec<Traits> = keepers.filter(|traits| !traits.is_transient).collect();
    let peers = lasting.iter().filter(|traits| traits.class() == own.class()).count();
    !own.is_transient && (peers >= 2 || lasting.len() >= 3)
}
