//! The store's alarms.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::MemberId;

use super::Supervisor;
use super::facts::Facts;
use super::timing::{LIVE, SETTLE};
use crate::store::identity::{Absorbed, StoreId};
use crate::store::report::{Availability, StoreReport};
use crate::store::slow_calls::SLOW_AFTER;
use spinglass_node::alarms::Alarm;
use spinglass_node::env::{Instant, fs};

const DISPLACED: &str = "store_displaced";
const LOG: &str = "store_log";

#[derive(Debug, Default)]
pub(super) struct Conditions {
    /// Since when the condition of each kind of alarm has held.
    since: BTreeMap<&'static str, Instant>,
    /// The stores that the alarm `store_displaced` names.
    displaced: Vec<StoreId>,
}

impl Facts {
    /// Each alarm that follows a condition: whether that holds, and how long it must.
    fn conditions(&self, report: &StoreReport) -> [(bool, Duration, Alarm); 5] {
        let is_other = |store| self.known.is_some() && store != self.known;
        let sees_rival = self.beacons(LIVE).any(|it| it.1.leader.is_some() && is_other(it.1.store));
        let keeper = self.keeper();
        let name = |id: &MemberId| match keeper.and_then(|it| it.profiles.address(*id)) {
            Some(address) => format!("{id} at {address}"),
            None => id.to_string(),
        };
        let failing = report.failing_keepers.iter().map(name).collect::<Vec<_>>().join(", ");
        let no_quorum = Alarm::new(
            "store",
            "this agent reaches no quorum of the store's keepers",
            "if the store works at other agents, check this agent's network in both directions. \
             Otherwise start the keepers; if they are permanently lost, `spinglass kv recover` \
             continues without them",
        );
        let rival = Alarm::new(
            "store_rival",
            "other agents of this fleet use a different store than this one",
            "the two become one when each has a quorum; if this \
             agent's store is permanently lost, run `spinglass kv recover` here, or at a server if \
             this is a client",
        );
        let failing_keepers = Alarm::new(
            "store_keeper",
            format!("keepers of the store are silent, or do not confirm writes: {failing}"),
            "start them, or check their disks and their network; if they are gone for good, start \
             replacements. Until then the store tolerates fewer failures",
        );
        let single = Alarm::new(
            "store_single",
            "the store has shrunk to one keeper, this agent: it is lost with this machine",
            "start the other agents, or new ones; if one keeper is intended, run `spinglass kv \
             dismiss` here",
        );
        let slow = Alarm::new(
            "store_slow",
            format!(
                "the store has a leader, but a call of this agent had no answer for {} s",
                SLOW_AFTER.as_secs()
            ),
            "check the load and the loss on this agent's link to the keepers, and their disks",
        );
        let is_down =
            [Availability::NoQuorum, Availability::Unreachable].contains(&report.availability);
        [
            (is_down, SETTLE, no_quorum),
            (self.has_slow_calls, Duration::ZERO, slow),
            (sees_rival, 3 * SETTLE, rival),
            (keeper.is_some() && !failing.is_empty(), SETTLE, failing_keepers),
            (keeper.is_some() && report.keepers == 1 && self.health.was_replicated, SETTLE, single),
        ]
    }

    /// The stores whose diverged keys the operator has not dismissed; `None` if that is unknown.
    fn displaced_stores(&self) -> Option<Vec<StoreId>> {
        let recorded: &[Absorbed] = if self.member.is_some() {
            self.inside()?.identity.as_ref().map_or(&[], |it| &it.absorbed)
        } else {
            let mut leaders = self.beacons(LIVE).map(|it| it.1).filter(|it| it.leader.is_some());
            &leaders.find(|it| it.store == self.known)?.absorbed
        };
        let alarming = recorded.iter().chain(&self.formers).filter(|former| former.is_alarming);
        let mut stores: Vec<StoreId> = alarming.map(|former| former.id).collect();
        stores.dedup();
        Some(stores)
    }
}

impl Supervisor {
    pub(super) fn dismiss(&mut self) {
        for former in &mut self.facts.formers {
            former.is_alarming = false;
        }
        self.facts.health.was_replicated = false;
        self.node.shared().alarms.clear(LOG);
    }

    pub(super) fn raise_alarms(&mut self, report: &StoreReport) {
        let (alarms, now) = (&self.node.shared().alarms, self.facts.now);
        if let Some(says) =
            self.running.as_ref().and_then(|it| it.replica.gate.observed().set_aside.take())
        {
            let advice = "check the disk. This agent votes again once it has the store from the \
                          others. Without others, run `spinglass kv recover` and import a backup. \
                          Then `spinglass kv dismiss` ends this alarm";
            alarms.raise(Alarm::new(LOG, says, advice));
        }
        for (holds, delay, alarm) in self.facts.conditions(report) {
            if !holds {
                self.conditions.since.remove(alarm.kind);
                alarms.clear(alarm.kind);
            } else if now.since(*self.conditions.since.entry(alarm.kind).or_insert(now)) >= delay {
                alarms.raise(alarm);
            }
        }
        let stores = self.facts.displaced_stores().filter(|it| *it != self.conditions.displaced);
        let (Some(stores), files) = (stores, &self.link.files) else { return };
        let location = |store: &StoreId| match files.displaced_file(*store) {
            Some(file) if fs::exists(&file) => format!("in {}", file.display()),
            _ => format!(
                "at the agents that had it, in `state.store.displaced-{store}.json` or else for \
                 `spinglass kv export --displaced`"
            ),
        };
        let locations = stores.iter().map(location).collect::<Vec<_>>().join(", and ");
        self.conditions.displaced = stores;
        if locations.is_empty() {
            *files.displaced() = None;
            return alarms.clear(DISPLACED);
        }
        alarms.raise(Alarm::new(
            DISPLACED,
            format!("a second store met this one and gave way; its keys are {locations}"),
            "restore the keys that you need by `spinglass kv import`, and check the work that its \
             locks protected; then run `spinglass kv dismiss`",
        ));
    }
}
