//! All that the supervisor's decisions depend on. Nothing here reads a clock or does I/O.
//!
//! ```text
//!  Campaigning ◀──▶ Outside ──▶ Joining ◀──▶ Reconciling ──▶ Active ──▶ Ended
//!                    ▲ │ ▲         ▲                           │          │
//!                   Failed└────────┴───────────────────────────┴──────────┘
//! ```

use std::time::Duration;

use spinglass_core::{Incarnation, MemberId};

use super::founding::Census;
use super::health::Health;
use super::leader::Leadership;
use super::links::Links;
use super::profiles::Profiles;
use super::program_log::ProgramLog;
use super::readiness::Readiness;
use super::timing::{FRESH, POLL, SETTLE, SILENCE};
use crate::ordered::fleet::Fleet;
use crate::ordered::{OrderedError, OrderedStatus, Position, Progress};
use crate::store::beacon::{Beacon, Leader, Peers, Stage, Traits};
use crate::store::copy::Copy;
use crate::store::gate::Observed;
use crate::store::identity::{Absorbed, Identity, StoreId};
use crate::store::replica::is_live;
use crate::store::{StoreOptions, VotingRole};
use spinglass_node::env::Instant;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Phase {
    /// The agent has no replica.
    #[default]
    Outside,
    /// It polls the others before it founds a store.
    Campaigning,
    /// Its replica could not be started.
    Failed(OrderedError),
    /// Its replica has no state yet, or was removed from the group.
    Joining,
    /// The store has not yet accounted for the agent's saved copy.
    Reconciling,
    /// The replica serves whenever it has a leader.
    Active,
    /// The store has given way to another.
    Ended,
}

/// The log on disk, as of the replica's last start or stop.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Log {
    #[default]
    Absent,
    /// It was found at the agent's start, and the store may have been recovered without it.
    Unconfirmed,
    Current,
    /// Another host has run with this agent's identity, and may have confirmed writes that the log
    /// lacks. These were the keepers.
    Stale(Vec<MemberId>),
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Shutdown {
    pub(super) since: Instant,
    pub(super) is_restart: bool,
}

/// An operator's request to recover the store. Unless it is confirmed, it is only checked.
#[derive(Debug, Clone, Copy)]
pub(super) struct Recovery {
    pub(super) since: Instant,
    pub(super) is_confirmed: bool,
}

/// This agent's replica as a member of the store's group.
#[derive(Debug, Default)]
pub(super) struct Member {
    pub(super) run: u64,
    pub(super) incarnation: Incarnation,
    pub(super) status: OrderedStatus,
    pub(super) view_since: Option<Instant>,
    pub(super) has_ended: bool,
    pub(super) has_resigned: bool,
    /// Whether the supervisor's one background proposal is in flight.
    pub(super) is_proposing: bool,
    pub(super) identity: Option<Identity>,
    pub(super) applied: Position,
    pub(super) writes: u64,
    /// A revision that others have applied and this replica has not, and since when.
    pub(super) behind: Option<(Position, Instant)>,
    pub(super) observed: Observed,
    pub(super) progress: Progress,
    pub(super) profiles: Profiles,
    pub(super) links: Links,
    pub(super) leadership: Option<Leadership>,
}

impl Member {
    pub(super) const fn is_live(&self) -> bool {
        is_live(&self.status)
    }

    pub(super) const fn is_in_view(&self) -> bool {
        self.status.is_member && !self.status.view.members.is_empty()
    }

    pub(super) fn keepers(&self) -> &[MemberId] {
        &self.status.view.keepers
    }

    pub(super) fn generation(&self) -> StoreId {
        StoreId::of(self.status.generation)
    }
}

#[derive(Debug)]
pub(super) struct Facts {
    pub(super) now: Instant,
    pub(super) started: Instant,
    pub(super) own: MemberId,
    pub(super) options: StoreOptions,
    /// This agent's traits, apart from what its replica adds: see [`Facts::traits`].
    pub(super) host: Traits,
    pub(super) fleet: Fleet,
    /// When the fleet last grew, or this agent regained contact with it.
    pub(super) grown_at: Option<Instant>,
    pub(super) census: Census,
    pub(super) peers: Peers,
    /// Whether any caller has ever used the store, and when one last waited for it.
    pub(super) is_used: bool,
    pub(super) wanted_at: Option<Instant>,
    pub(super) has_slow_calls: bool,

    pub(super) known: Option<StoreId>,
    /// The highest revision seen of the known store.
    pub(super) revision: Position,
    /// When the known store last showed that it has a leader.
    pub(super) live_at: Option<Instant>,
    pub(super) health: Health,
    pub(super) log: Log,
    pub(super) program_log: ProgramLog,
    pub(super) copy: Option<Copy>,
    /// Replaced stores that the known store has not recorded, which a legacy store never does.
    pub(super) formers: Vec<Absorbed>,

    pub(super) phase: Phase,
    pub(super) phase_since: Instant,
    pub(super) member: Option<Member>,
    pub(super) readiness: Readiness,
    pub(super) shutdown: Option<Shutdown>,
    pub(super) recovery: Option<Recovery>,
}

impl Facts {
    pub(super) fn enter(&mut self, phase: Phase) {
        use Phase::{Active, Campaigning, Ended, Failed, Joining, Outside, Reconciling};
        debug_assert!(
            matches!(
                (&self.phase, &phase),
                (_, Outside)
                    | (Outside, Campaigning)
                    | (Outside | Campaigning, Failed(_) | Joining)
                    | (Joining, Reconciling)
                    | (Reconciling, Active)
                    | (Reconciling | Active, Ended)
                    | (Reconciling | Active | Ended, Joining)
            ),
            "{:?} cannot become {phase:?}",
            self.phase
        );
        (self.phase, self.phase_since) = (phase, self.now);
    }

    /// Updates the facts that follow from the observed ones and from the passing of time.
    pub(super) fn advance(&mut self) {
        if let Some(member) = &self.member {
            let is_live = member.is_live().then_some(self.now);
            self.live_at = self.live_at.max(member.observed.leader_at).max(is_live);
            let identity = member.identity.as_ref().map(|it| (it.id, it.successor));
            if member.is_in_view() {
                // A replica that replays its log may not have reached the upgrade yet.
                self.known = identity.map(|it| it.0).or(self.known).or(Some(StoreId::LEGACY));
                if self.phase == Phase::Joining {
                    self.enter(Phase::Reconciling);
                }
                if identity.is_some_and(|it| it.1.is_some()) && self.phase != Phase::Ended {
                    self.enter(Phase::Ended);
                }
            }
        }
        self.update_census();
        self.measure_lag();
        self.update_leadership();
        self.update_links();
        self.update_health();
        self.update_readiness();
    }

    /// Under load a follower always trails the newest revision. So lag is the time to reach one
    /// fixed revision, and the next target is set only after that.
    fn measure_lag(&mut self) {
        let (latest, now) = (self.revision_ahead(), self.now);
        let Some(member) = &mut self.member else { return };
        member.behind.take_if(|it| it.0 <= member.applied || member.leadership.is_some());
        member.behind = member.behind.or_else(|| Some((latest?, now)));
    }

    /// The highest revision that another member has lately applied, if this replica has not.
    fn revision_ahead(&self) -> Option<Position> {
        let members = self.live_beacons().filter(|it| it.store == self.known);
        let (latest, own) = (members.map(|it| Position(it.revision)).max()?, self.member.as_ref()?);
        (latest > own.applied && self.known != Some(StoreId::LEGACY)).then_some(latest)
    }

    /// Checks the facts at the end of a turn. `is_serving` is from the published route.
    pub(super) fn check_invariants(&self, is_serving: bool) {
        let has_replica = self.phase == Phase::Joining || self.inside().is_some();
        assert_eq!(self.member.is_some(), has_replica, "a replica exists in its phases only");
        assert!(self.inside().is_none() || self.known.is_some(), "a member knows its store");
        assert!(!(has_replica && matches!(self.log, Log::Stale(_))), "a stale log does not vote");
        assert!(self.phase != Phase::Active || self.copy.is_none(), "the copy is accounted for");
        assert!(!(is_serving && self.has_foreign_copy()), "calls wait for a foreign copy");
        let may_campaign = self.known.is_none() && self.log == Log::Absent && self.host.may_keep;
        assert!(self.phase != Phase::Campaigning || may_campaign, "a fleet has one store");
    }

    /// Forgets what a member has said, since it is gone.
    pub(super) fn forget(&mut self, member: MemberId) {
        self.peers.forget(member);
        self.fleet.near_stores.retain(|id| *id != member);
    }

    pub(super) fn is_within(&self, event: Option<Instant>, period: Duration) -> bool {
        event.is_some_and(|at| self.now.since(at) < period)
    }

    pub(super) fn time_in_phase(&self) -> Duration {
        self.now.since(self.phase_since)
    }

    pub(super) fn beacons(&self, age: Duration) -> impl Iterator<Item = (MemberId, &Beacon)> {
        self.peers.within(self.now, age)
    }

    /// The fresh beacons of replicas that have a leader, of any store.
    pub(super) fn live_beacons(&self) -> impl Iterator<Item = &Beacon> {
        self.beacons(FRESH).map(|(_, it)| it).filter(|it| it.stage >= Stage::Live)
    }

    /// The last report of another agent that leads the known store, and when it arrived.
    pub(super) fn remote_leader(&self) -> Option<(Instant, &Leader)> {
        self.peers.leader(self.known?)
    }

    /// The report of the known store's leader, which may be this agent, if it is newer than `age`.
    pub(super) fn leader(&self, age: Duration) -> Option<&Leader> {
        let remote = || self.remote_leader().filter(|(at, _)| self.is_within(Some(*at), age));
        self.leadership().map(|it| &it.report).or_else(|| Some(remote()?.1))
    }

    pub(super) fn failing_keepers(&self) -> Vec<MemberId> {
        member_ids(self.leader(SILENCE).map_or(&[], |it| &it.failing_keepers))
    }

    pub(super) fn leadership(&self) -> Option<&Leadership> {
        self.inside()?.leadership.as_ref()
    }

    /// The member, if it has the store's state.
    pub(super) fn inside(&self) -> Option<&Member> {
        let has_state = matches!(self.phase, Phase::Reconciling | Phase::Active | Phase::Ended);
        self.member.as_ref().filter(|_| has_state)
    }

    pub(super) fn keeper(&self) -> Option<&Member> {
        self.inside().filter(|member| member.keepers().contains(&self.own))
    }

    /// Whether the replica is active, and the store was not recovered without it.
    pub(super) fn is_current(&self) -> bool {
        let Some(member) = self.inside().filter(|_| self.phase == Phase::Active) else {
            return false;
        };
        let others = self.live_beacons().filter(|it| it.store != self.known);
        let is_replaced = others.flat_map(|it| &it.absorbed).any(|it| Some(it.id) == self.known);
        let recoveries = self.revision_ahead().unwrap_or_default().recoveries();
        self.log != Log::Unconfirmed && !is_replaced && recoveries <= member.applied.recoveries()
    }

    pub(super) fn is_serving(&self) -> bool {
        let is_open = |it: &Member| it.identity.as_ref().is_none_or(|it| it.is_open);
        self.inside().is_some_and(|it| it.is_live() && is_open(it)) && self.is_current()
    }

    pub(super) fn is_lagging(&self) -> bool {
        let behind = self.member.as_ref().and_then(|it| it.behind);
        behind.is_some_and(|(_, since)| self.now.since(since) > POLL)
    }

    pub(super) fn has_foreign_copy(&self) -> bool {
        self.copy.as_ref().zip(self.known).is_some_and(|(copy, known)| copy.is_foreign(known))
    }

    pub(super) fn copied_revision(&self) -> Position {
        self.copy.as_ref().map(|copy| copy.state.applied).unwrap_or_default()
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.is_within(self.wanted_at, SETTLE)
    }

    /// Whether the fleet is small enough for every agent that uses the store to have a replica.
    pub(super) const fn is_small(&self) -> bool {
        self.fleet.size <= self.options.replicas_max
    }

    pub(super) fn wants_replica(&self) -> bool {
        self.is_small() && self.options.role != VotingRole::Client
    }

    pub(super) fn traits(&self) -> Traits {
        let is_stalled = |it: &Member| it.status.is_paused || it.links.is_broken;
        let has_trouble = |it| self.host.is_stalled || self.is_lagging() || is_stalled(it);
        Traits { is_stalled: self.member.as_ref().is_some_and(has_trouble), ..self.host }
    }
}

/// Beacons and files carry member ids as numbers.
pub(super) const fn number(member: &MemberId) -> u128 {
    u128::from_le_bytes(member.0)
}

pub(super) fn member_ids(numbers: &[u128]) -> Vec<MemberId> {
    numbers.iter().map(|number| MemberId(number.to_le_bytes())).collect()
}
