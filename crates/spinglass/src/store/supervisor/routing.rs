//! The supervisor's results for callers and operators: the route of calls, the report and the
//! alarms.

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::MemberId;

use super::announcements::LEADER_EVERY;
use super::leader::KEEPERS_WITHIN;
use super::{Member, Supervisor};
use crate::alarms::Alarm;
use crate::env::{self, Instant, fs};
use crate::ordered::OrderedError;
use crate::store::Route;
use crate::store::backend::Backend;
use crate::store::beacon::{FRESH, Leader, Stage};
use crate::store::client::{Client, Remote};
use crate::store::identity::{Absorbed, StoreId};
use crate::store::report::{Availability, StoreReport, StoreRole};

/// The time after the last sign of a leader for which a store counts as working.
pub(super) const WORKS_FOR: Duration = LEADER_EVERY.saturating_add(Duration::from_secs(2));
/// The age up to which the leader's report on its voters is trusted; long enough for one
/// announcement to be lost.
const REPORT_COUNTS_FOR: Duration = WORKS_FOR.saturating_add(LEADER_EVERY);
/// How long a problem with the store must persist before it raises an alarm.
pub(super) const ALARM_AFTER: Duration = Duration::from_secs(5);
const RIVAL_ALARM_AFTER: Duration = Duration::from_secs(15);

const NO_QUORUM: &str = "store";
const DISPLACED: &str = "store_displaced";
const LOG: &str = "store_log";
const RIVAL: &str = "store_rival";

#[derive(Debug, Default)]
pub(super) struct Router {
    client: Option<Arc<Client>>,
    remote: Option<Remote>,
    unavailable_since: Option<Instant>,
    /// Since when the leader has reported too many failing voters to commit writes.
    stalled_since: Option<Instant>,
    rival_since: Option<Instant>,
    /// The ids of the superseded stores that the `store_displaced` alarm currently names.
    displaced: Vec<StoreId>,
}

impl Router {
    pub(super) fn disconnect(&mut self) {
        self.remote = None;
    }

    /// Stops routing store requests to a server that has gone down.
    pub(super) fn forget(&mut self, server: MemberId) {
        self.remote.take_if(|remote| remote.server == server);
    }
}

/// Tracks in `since` when a condition became true, and returns whether it has held continuously for
/// `time`.
pub(super) fn has_lasted(since: &mut Option<Instant>, holds: bool, time: Duration) -> bool {
    *since = holds.then(|| since.unwrap_or_else(Instant::now));
    since.is_some_and(|since| since.elapsed() >= time)
}

impl Supervisor {
    pub(super) fn client(&mut self) -> Arc<Client> {
        let make = || Client::new(&self.node, self.own, Arc::clone(&self.link.wake));
        Arc::clone(self.router.client.get_or_insert_with(make))
    }

    /// Chooses the remote replica to which store requests go, keeping the current one if it is
    /// still usable.
    fn connect(&mut self) {
        let is_local = self.member.as_ref().is_some_and(|member| member.is_serving());
        let is_foreign =
            self.copy.as_ref().zip(self.known).is_some_and(|(it, known)| it.is_foreign(known));
        let is_remote = !self.wants_replica() && self.link.is_used() && self.known.is_some();
        if is_local || is_foreign || !is_remote {
            return self.router.disconnect();
        }
        // Only a server's own region sees its failure, but all get the leader's report.
        let (client, failing) = (self.client(), self.failing_keepers());
        let lost = self.reported(|leader| &leader.lost_keepers);
        lost.iter().for_each(|server| client.on_server_down(*server));
        if let Some(remote) = &self.router.remote {
            let has_failed = lost.contains(&remote.server)
                || failing.contains(&remote.server) && self.link.leases.are_late();
            let beacon = self.peers.get(remote.server);
            if remote.is_suspect() || has_failed {
                self.peers.forget(remote.server);
                self.released.forget(remote.server);
            } else if beacon.is_none_or(|it| it.stage == Stage::Serving && it.run == remote.run) {
                return;
            }
        }
        let serving = self
            .peers
            .within(FRESH)
            .filter(|(_, it)| it.stage == Stage::Serving && it.store == self.known);
        let mut servers: Vec<(MemberId, u64)> = serving.map(|(id, it)| (id, it.run)).collect();
        if servers.is_empty() && self.known == Some(StoreId::LEGACY) {
            servers.extend(self.released.members(FRESH).map(|id| (id, 0)));
        }
        let has_healthy = servers.iter().any(|(id, _)| !failing.contains(id));
        let avoided = if has_healthy { failing } else { lost };
        servers.retain(|(id, _)| !avoided.contains(id));
        let chosen =
            (env::random() as usize).checked_rem(servers.len()).map(|index| servers[index]);
        self.router.remote = chosen.map(|(server, run)| client.connect(server, run));
    }

    /// Returns a direct route to the leader if lease renewals are late. `None` in a legacy store,
    /// where only a session's own agent can renew it.
    fn lease_server(&mut self) -> Option<Backend> {
        let member = self.member.as_ref().filter(|_| self.link.leases.are_late())?;
        let (store, leader) = (member.identity.as_ref()?.id, member.status.sequencer);
        let run = self.peers.get(leader).filter(|beacon| beacon.store == Some(store))?.run;
        (leader != self.own && run != 0)
            .then(|| Backend::Remote(self.client().connect(leader, run)))
    }

    fn availability(&self, is_serving: bool) -> Availability {
        let member = self.member.as_ref();
        let works = env::is_within(self.live_at, WORKS_FOR);
        let is_leaderless = member.is_some_and(|it| it.is_inside && it.status.is_paused);
        let is_stalled = self.router.stalled_since.is_some_and(|it| it.elapsed() >= ALARM_AFTER);
        let is_closed = member.is_some_and(|it| it.identity.as_ref().is_some_and(|it| !it.is_open));
        let obstacle = self.bootstrap.obstacle(&self.fleet, self.node.shared().seeds.has_others());
        match self.known {
            _ if self.handover.is_some() => Availability::Stopped,
            _ if is_leaderless || is_stalled => Availability::NoQuorum,
            _ if member.is_some_and(Member::is_lagging) => Availability::Starting,
            Some(_) if is_serving && (works || member.is_some()) => Availability::Available,
            Some(_) if is_closed => obstacle.unwrap_or(Availability::Starting),
            Some(_) if works && member.is_none() && !self.is_wanted() => Availability::Available,
            Some(_) if works || member.is_some_and(|it| it.is_inside) => Availability::Starting,
            Some(_) => Availability::Unreachable,
            None if member.is_some() => Availability::Starting,
            None => self.founding.or(obstacle).unwrap_or(Availability::Unused),
        }
    }

    /// The last report of the store's leader, which may be this agent, with its age.
    fn leader(&self) -> Option<(Duration, &Leader)> {
        let member = self.member.as_ref().filter(|member| member.is_inside);
        let own = member.and_then(|it| it.leadership.as_ref());
        let other = || self.peers.leader(self.known?).map(|(at, leader)| (at.elapsed(), leader));
        own.map(|it| (Duration::ZERO, &it.announced)).or_else(other)
    }

    fn current_leader(&self) -> Option<&Leader> {
        self.leader().filter(|(age, _)| *age < REPORT_COUNTS_FOR).map(|(_, leader)| leader)
    }

    pub(super) fn failing_keepers(&self) -> Vec<MemberId> {
        self.reported(|leader| &leader.failing_keepers)
    }

    /// Returns the member ids in the list that `list` selects from the leader's current report;
    /// none if the report is stale.
    fn reported(&self, list: fn(&Leader) -> &[u128]) -> Vec<MemberId> {
        let ids = self.current_leader().into_iter().flat_map(list);
        ids.map(|id| MemberId(id.to_le_bytes())).collect()
    }

    fn report(&self, is_serving: bool) -> StoreReport {
        let member = self.member.as_ref().filter(|member| member.is_inside);
        let leader = self.leader().map(|(_, leader)| leader);
        let (members, keepers) = match member.map(|member| &member.status.view) {
            Some(view) => (view.members.len(), view.keepers.len()),
            None => leader.map_or((0, 0), |leader| (leader.members, leader.keepers)),
        };
        let role = match member {
            Some(it) if it.status.view.keepers.contains(&self.own) => StoreRole::Keeper,
            Some(_) => StoreRole::Replica,
            None if self.router.remote.is_some() || self.traits().is_client => StoreRole::Client,
            None => StoreRole::None,
        };
        let availability = self.availability(is_serving);
        let has_quorum = matches!(availability, Availability::Available | Availability::Starting);
        let copy = self.copy.as_ref().map(|copy| copy.state.applied).unwrap_or_default();
        let id = self.known.filter(|known| *known != StoreId::LEGACY);
        let presumed = if self.files.log.is_some() { keepers } else { 0 };
        let silent = leader.map_or(0, |leader| leader.silent_keepers);
        let assessed = leader.and_then(|it| Some((it.machines, it.tolerated_failures?)));
        let (machines, spare) =
            assessed.unwrap_or_else(|| self.estimate_tolerance(keepers, silent));
        // The leader of a legacy store may send no beacon. Otherwise, no news is bad news.
        let is_current =
            id.is_none() || self.current_leader().is_some_and(|it| it.keepers == keepers);
        StoreReport {
            id,
            availability,
            role,
            file: self.files.log.clone(),
            members,
            keepers,
            durable_keepers: leader.map_or(presumed, |it| it.durable_keepers.min(keepers)),
            machines,
            failing_keepers: self.failing_keepers(),
            tolerated_failures: if has_quorum && is_current { spare } else { 0 },
            is_upgraded: id.is_some(),
            revision: member.map_or(copy, |member| member.replica.read(|state| state.applied)),
        }
    }

    pub(super) fn publish_route(&mut self) {
        self.update_readiness();
        self.connect();
        let is_stalled =
            self.current_leader().is_some_and(|it| 2 * it.silent_keepers >= it.keepers);
        has_lasted(&mut self.router.stalled_since, is_stalled, ALARM_AFTER);
        let lease_server = self.lease_server();
        let member = self.member.as_ref();
        let replica = member.map(|member| member.replica.clone());
        let remote = self.router.remote.clone();
        // Released agents make their first call wait for the keepers, too.
        let lacks_keepers = member.is_some_and(|it| {
            let is_young =
                env::is_within(it.reconciled_at, KEEPERS_WITHIN) && it.status.view.number < 8;
            it.identity.is_none()
                && is_young
                && it.status.view.keepers.len() < self.fleet.size.min(3)
        });
        let is_serving =
            remote.is_some() || member.is_some_and(|it| it.is_serving() && !lacks_keepers);
        let failure = self.failure.as_ref().map(|(error, _)| error.clone());
        let route = Route {
            backend: remote.map(Backend::Remote).or_else(|| replica.clone().map(Backend::Local)),
            replica,
            lease_server,
            is_serving,
            epoch: self.route.borrow().epoch,
            error: self.handover.as_ref().map(|_| OrderedError::Closed).or(failure),
            is_ready: self.is_ready(),
            report: self.report(is_serving),
        };
        self.raise_alarms(route.report.availability);
        self.raise_keeper_alarms(&route.report);
        self.route.send_if_modified(|present| {
            let wakes = !present.routes_like(&route);
            *present = route;
            wakes
        });
    }

    /// Ends all of this agent's locks and watches, because it is abandoning the store that they
    /// belong to.
    pub(super) fn end_epoch(&self) {
        self.route.send_modify(|route| {
            (route.epoch, route.is_serving, route.backend) = (route.epoch + 1, false, None);
        });
        self.link.leases.lose_all();
    }

    pub(super) fn close(&self, error: OrderedError) {
        self.route.send_modify(|route| {
            let is_denied = matches!(error, OrderedError::Denied { .. });
            let availability = if is_denied { Availability::Denied } else { Availability::Stopped };
            let report = StoreReport { availability, ..route.report.clone() };
            let is_ready = error != OrderedError::Closed;
            *route = Route {
                epoch: route.epoch,
                error: Some(error),
                is_ready,
                report,
                ..Route::default()
            };
        });
        self.link.leases.lose_all();
    }

    pub(super) fn dismiss(&mut self) {
        self.formers.iter_mut().for_each(|former| former.is_alarming = false);
        self.node.shared().alarms.clear(LOG);
        self.health.was_replicated = false;
    }

    fn raise_alarms(&mut self, availability: Availability) {
        let alarms = Arc::clone(&self.node.shared().alarms);
        let member = self.member.as_ref();
        if let Some(says) = member.and_then(|member| member.gate.observed().set_aside.take()) {
            let advice = "check the disk. This agent votes again once it has the store from the \
                          others; then `spinglass kv dismiss` ends this alarm";
            alarms.raise(Alarm::new(LOG, says, advice));
        }
        let is_down = matches!(availability, Availability::NoQuorum | Availability::Unreachable);
        if has_lasted(&mut self.router.unavailable_since, is_down, ALARM_AFTER) {
            alarms.raise(Alarm::new(
                NO_QUORUM,
                "the fleet's store is paused: this agent reaches no quorum of its keepers",
                "start them again, or fix the network; if they are permanently lost, `spinglass \
                 kv recover` continues without them",
            ));
        } else {
            alarms.clear(NO_QUORUM);
        }
        let is_other = |store| self.known.is_some() && store != self.known;
        let sees_rival =
            self.peers.within(WORKS_FOR).any(|(_, it)| it.leader.is_some() && is_other(it.store))
                || env::is_within(self.released.leads_at, WORKS_FOR)
                    && is_other(Some(StoreId::LEGACY));
        if has_lasted(&mut self.router.rival_since, sees_rival, RIVAL_ALARM_AFTER) {
            alarms.raise(Alarm::new(
                RIVAL,
                "other agents of this fleet use a different store than this one",
                "the two become one when each has a quorum and runs on upgraded agents; if this \
                 agent's store is permanently lost, run `spinglass kv recover` here",
            ));
        } else {
            alarms.clear(RIVAL);
        }
        self.raise_displaced();
    }

    fn raise_displaced(&mut self) {
        let member = self.member.as_ref().filter(|member| member.is_inside);
        let recorded: &[Absorbed] = match (member, self.known) {
            (Some(member), _) => member.identity.as_ref().map_or(&[], |it| &it.absorbed),
            (None, _) if self.member.is_some() => return,
            (None, known) => {
                let leaders = self.peers.within(WORKS_FOR).filter(|(_, it)| it.leader.is_some());
                let Some((_, beacon)) = leaders.into_iter().find(|(_, it)| it.store == known)
                else {
                    return;
                };
                &beacon.absorbed
            }
        };
        let alarming = recorded.iter().chain(&self.formers).filter(|former| former.is_alarming);
        let mut stores: Vec<StoreId> = alarming.map(|former| former.id).collect();
        stores.dedup();
        if stores == self.router.displaced {
            return;
        }
        let alarms = &self.node.shared().alarms;
        self.router.displaced.clone_from(&stores);
        if stores.is_empty() {
            *self.files.displaced() = None;
            return alarms.clear(DISPLACED);
        }
        let location = |store: &StoreId| match self.files.displaced_file(*store) {
            Some(file) if fs::exists(&file) => format!("in {}", file.display()),
            _ => format!(
                "at the agents that had it, in `state.store.displaced-{store}.json` or else for \
                 `spinglass kv export --displaced`"
            ),
        };
        let locations = stores.iter().map(location).collect::<Vec<_>>().join(", and ");
        alarms.raise(Alarm::new(
            DISPLACED,
            format!("a second store met this one and gave way; its keys are {locations}"),
            "restore the keys that you need by `spinglass kv import`, and check the work that its \
             locks protected; then run `spinglass kv dismiss`",
        ));
    }
}
