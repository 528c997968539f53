//! The store's condition, as it follows from the facts.

use std::time::Duration;

use super::facts::{Facts, Phase};
use super::timing::{FRESH, LIVE, SETTLE, SILENCE};
use crate::store::identity::StoreId;
use crate::store::report::{Availability, StoreReport, StoreRole};

impl Facts {
    /// Whether callers are sent to the replica.
    pub(super) fn takes_calls(&self) -> bool {
        // A young store without an id first waits for its keepers.
        let lacks_keepers = self.inside().is_some_and(|it| {
            let is_young = self.time_in_phase() < FRESH && it.status.view.number < 8;
            it.identity.is_none() && is_young && it.keepers().len() < self.fleet.size.min(3)
        });
        self.is_serving() && !lacks_keepers
    }

    fn availability(&self, is_serving: bool) -> Availability {
        let (member, works) = (self.member.as_ref(), self.is_within(self.live_at, LIVE));
        let is_leaderless = self.inside().is_some_and(|it| it.status.is_paused);
        let is_stalled = self.health.stalled_since.is_some_and(|it| self.now.since(it) >= SETTLE);
        let is_closed = member.is_some_and(|it| it.identity.as_ref().is_some_and(|it| !it.is_open));
        let has_waited_for_seeds =
            || self.time_in_phase() >= FRESH && !self.missing_seeds().is_empty();
        match self.known {
            _ if self.shutdown.is_some() => Availability::Stopped,
            _ if is_leaderless || is_stalled => Availability::NoQuorum,
            _ if works && self.is_lagging() => Availability::Starting,
            Some(_) if is_serving && (works || member.is_some()) => Availability::Available,
            Some(_) if is_closed && has_waited_for_seeds() => Availability::NoPeers,
            Some(_) if is_closed => self.obstacle().unwrap_or(Availability::Starting),
            Some(_) if works && member.is_none() && !self.is_wanted() => Availability::Available,
            Some(_) if works || self.inside().is_some() => Availability::Starting,
            Some(_) => Availability::Unreachable,
            None if self.phase == Phase::Joining => Availability::Starting,
            None => self.availability_without_store(),
        }
    }

    /// `has_server` says whether calls go to another agent.
    pub(super) fn report(&self, has_server: bool) -> StoreReport {
        let (member, leader) = (self.inside(), self.leader(Duration::MAX));
        // After a restart, the view is an old one until there is a leader again.
        let voters = self.member.as_ref().filter(|it| !it.is_live()).map(|it| &it.status.voters);
        let voters =
            voters.filter(|it| !it.is_empty()).or_else(|| Some(&member?.status.view.keepers));
        let (members, keepers) = match voters.map(Vec::len) {
            Some(count) => (member.map_or(0, |it| it.status.view.members.len()).max(count), count),
            None => leader.map_or((0, 0), |leader| (leader.members, leader.keepers)),
        };
        let role = match voters {
            Some(voters) if voters.contains(&self.own) => StoreRole::Keeper,
            Some(_) => StoreRole::Replica,
            None if has_server || self.host.is_client => StoreRole::Client,
            None => StoreRole::None,
        };
        let availability = self.availability(has_server || self.takes_calls());
        let has_quorum = matches!(availability, Availability::Available | Availability::Starting);
        let id = self.known.filter(|known| *known != StoreId::LEGACY);
        let presumed = if self.host.is_durable { keepers } else { 0 };
        let assessed = leader.map(|it| (it.machines, it.tolerated_failures));
        let (machines, spare) = assessed.unwrap_or_else(|| self.estimate_tolerance());
        // No news is bad news.
        let is_current = self.leader(SILENCE).is_some_and(|it| it.keepers == keepers);
        StoreReport {
            id,
            availability,
            missing_seeds: match availability {
                Availability::NoPeers => self.seeds_to_report(),
                _ => Vec::new(),
            },
            role,
            file: None,
            members,
            keepers,
            durable_keepers: leader.map_or(presumed, |it| it.durable_keepers.min(keepers)),
            machines,
            failing_keepers: self.failing_keepers(),
            tolerated_failures: if has_quorum && is_current { spare } else { 0 },
            is_upgraded: id.is_some(),
            revision: member.map_or_else(|| self.copied_revision(), |member| member.applied),
        }
    }
}
