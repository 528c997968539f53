//! The store that an agent knows, and its member of that store's group.

use std::sync::Arc;
use std::time::Duration;

use super::profiles::Profiles;
use super::{Member, Supervisor};
use crate::env::{self, Instant, Scoped};
use crate::ordered::{Founders, OrderedError, Position, Progress, Replicated};
use crate::store::beacon::{FRESH, Stage};
use crate::store::bootstrap::{self, Decision};
use crate::store::command::Extended;
use crate::store::copy::Copy;
use crate::store::expiry;
use crate::store::files::Record;
use crate::store::gate::StoreGate;
use crate::store::identity::{Absorbed, StoreId};
use crate::store::legacy::EVICTING;
use crate::store::placement::KEEPERS;
use crate::store::replica::Replica;
use crate::store::report::Availability;
use crate::store::server::Server;
use crate::store::signals::Signals;
use crate::store::state::{Lost, State};
use crate::store::{REPLICAS_MAX, VotingRole};

/// How long the leader of a superseded store stays, so that its followers learn that the store has
/// ended.
const LINGER: Duration = Duration::from_millis(400);
/// How long an agent's store must lack a leader before the agent moves to the store that an
/// operator recovered in its place.
const PRESUMED_DEAD_AFTER: Duration = Duration::from_secs(8);
/// How long a restarted seed waits for members of an existing store to contact it, before it may
/// create a new store.
const CONTACTED_WITHIN: Duration = Duration::from_secs(2);
/// The base delay before retrying to open the replica's log or to write the store's id file.
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// The timeout of the supervisor's background proposals. Its next pass proposes the command again
/// if it is still needed.
const CHORE_TIMEOUT: Duration = Duration::from_secs(5);

/// How this agent's replica starts: by joining a store, creating one, or recovering one.
#[derive(Clone, Copy)]
pub(super) enum Start {
    /// The replica resumes from its write-ahead log, or joins an existing store.
    Join,
    Found,
    /// The member creates a store in the legacy format, which agents of earlier releases can join.
    FoundLegacy,
    /// The member creates a store to replace the lost one, from the agent's saved copy of its
    /// state.
    Recover,
}

impl Member {
    /// Proposes a command in the background, unless another one is under way.
    pub(super) fn propose(&mut self, command: Extended) {
        let replica = self.replica.clone();
        self.begin_chore(async move { drop(replica.propose(&command.into()).await) });
    }

    /// Runs `chore` in the background, or drops it if another one is running.
    ///
    /// A proposal blocks while there is no quorum, which is when the supervisor must keep running
    /// to report the outage. No queue is needed: each turn derives its proposals from the current
    /// state, so one that was dropped is made again if it still applies.
    pub(super) fn begin_chore(&mut self, chore: impl Future<Output = ()> + Send + 'static) {
        if self.is_idle() {
            self.chore =
                Some(Scoped::spawn(async move { _ = env::timeout(CHORE_TIMEOUT, chore).await }));
        }
    }
}

impl Supervisor {
    /// Loads the store id and saved state that the agent left on disk, and completes any
    /// interrupted switch to a successor store.
    pub(super) async fn restore(&mut self) {
        let found = self.files.load().await;
        (self.known, self.recorded) = (found.record.store, found.record);
        (self.has_log, self.copy) = (found.has_log, found.copy);
        self.revision = Position::after_recoveries(found.record.recoveries);
        self.health.was_replicated = found.record.was_replicated;
        // The agent may have crashed while it switched to the successor.
        let copy = self.copy.as_ref().filter(|copy| Some(copy.id()) == self.known);
        if let Some(successor) = copy.and_then(Copy::successor) {
            self.give_way(successor).await;
        }
    }

    /// Refreshes the local replica's status, and reacts if it has joined or left the group, or its
    /// store has been superseded.
    pub(super) async fn follow_member(&mut self) {
        let traits = self.traits();
        let Some(member) = &mut self.member else { return };
        member.status = member.replica.group().status();
        let is_inside = member.status.is_member && !member.status.view.members.is_empty();
        let (outranked_by, leader_at) = {
            let mut observed = member.gate.observed();
            (observed.own, observed.is_inside) = (traits, is_inside);
            (observed.outranked_by.take(), observed.leader_at)
        };
        self.live_at = self.live_at.max(leader_at).max(member.is_live().then(Instant::now));
        if !is_inside {
            // Rejoining replaces the replica's state, perhaps with that of a store that was
            // recovered without some writes. Keep a copy to compare before serving again.
            member.reconciled_at = None;
            if member.is_inside {
                self.keep_copy(false).await;
            }
        } else {
            let (identity, revision) =
                member.replica.read(|it| (it.identity.clone(), it.highest()));
            // A replica that replays its log may not have reached the upgrade yet.
            self.known = identity.as_ref().map(|it| it.id).or(self.known).or(Some(StoreId::LEGACY));
            (member.is_inside, member.identity) = (true, identity);
            self.revision = self.revision.max(revision);
        }
        let Some(member) = &mut self.member else { return };
        if let Some(successor) = member.identity.as_ref().and_then(|it| it.successor) {
            // Followers learn from the leader that `GiveWay` has committed. If it left at once,
            // they would wait in a group that has ended until a beacon redirected them.
            let ended_at = *member.ended_at.get_or_insert_with(Instant::now);
            let has_followers = member.replica.is_leader() && member.status.view.members.len() > 1;
            if !has_followers || ended_at.elapsed() >= LINGER {
                self.give_way(successor).await;
            }
        } else if let Some((store, generation)) = outranked_by
            && let Some(known) = self.known
            && ([known, member.generation()].contains(&store)
                || known == StoreId::LEGACY && generation.number == EVICTING)
        {
            // The store was recovered without this member, or it is a legacy store that has met
            // an older one.
            self.switch(known).await;
        } else if self.handover.is_none()
            && (member.replica.group().has_ended() || member.incarnation != self.fleet.incarnation)
        {
            let is_shed = member.has_resigned && !member.status.view.members.contains(&self.own);
            self.keep_copy(false).await;
            self.stop_member().await;
            if is_shed {
                self.forget_replica().await;
            }
        } else if member.is_live() && member.is_inside && member.reconciled_at.is_none() {
            self.reconcile_copy().await;
        }
    }

    /// Saves the replica's state as this agent's recovery copy, and returns whether the copy is on
    /// disk. Never overwrites an unreconciled copy of a different store, since the current state
    /// also exists at other members.
    pub(super) async fn keep_copy(&mut self, is_displaced: bool) -> bool {
        let known = self.known.unwrap_or(StoreId::LEGACY);
        if let Some(member) = self.member.as_mut().filter(|member| member.is_inside) {
            member.is_inside = false;
            if !self.copy.as_ref().is_some_and(|copy| copy.is_foreign(known)) {
                let (state, generation) = (member.replica.read(State::copy), member.generation());
                self.copy = Some(Copy { state, generation, is_displaced });
            }
        }
        let Some(copy) = &mut self.copy else { return false };
        copy.is_displaced |= is_displaced;
        self.files.save_copy(copy).await
    }

    pub(super) async fn stop_member(&mut self) {
        if let Some(member) = self.member.take() {
            self.has_log = self.files.log.is_some();
            member.replica.group().stop().await;
            member.replica.signals.on_everything();
        }
    }

    /// Deletes the log and saved state of an agent with the client role, once the group has
    /// committed its removal.
    async fn forget_replica(&mut self) {
        self.files.discard_log(true).await;
        self.files.remove_copy().await;
        (self.has_log, self.copy, self.health.was_replicated) = (false, None, false);
    }

    /// Abandons this agent's replica in order to join a different store, or another consensus group
    /// of the same store. All its locks and watches end.
    ///
    /// The copy is saved before the log is discarded, so a crash in between leaves the data in at
    /// least one of them. If the copy cannot be saved, the log is renamed instead of deleted.
    pub(super) async fn switch(&mut self, store: StoreId) {
        tracing::warn!(%store, "this agent leaves its replica of the store for another");
        self.end_epoch();
        if let Some(member) = &mut self.member {
            // The log may hold acknowledged writes that are not applied, as after a restart. It may
            // also hold uncommitted ones, which no client must see.
            member.tasks.clear();
            member.replica.group().salvage().await;
            member.status = member.replica.group().status();
            member.is_inside |= !member.status.view.members.is_empty();
        }
        let is_copied = self.keep_copy(true).await;
        self.stop_member().await;
        self.files.discard_log(is_copied).await;
        (self.known, self.has_log, self.live_at) = (Some(store), false, None);
        self.health.was_replicated = false;
        self.router.disconnect();
    }

    /// Moves this agent from a superseded store to its successor. Backs up the old keys
    /// immediately, since the successor may admit this agent late or never.
    async fn give_way(&mut self, successor: StoreId) {
        self.switch(successor).await;
        if let Some(copy) = self.copy.as_ref().filter(|copy| copy.state.writes() > 0) {
            self.files.save_displaced(copy.id(), copy.keys()).await;
        }
    }

    /// Reconciles this agent's saved copy of earlier state with the current store, saving diverged
    /// writes aside, and then deletes the copy.
    ///
    /// Clients may hold revisions and fencing tokens from the store that the copy came from. If the
    /// present store issued lower ones, a stale lock holder would outrank the current one. `Absorb`
    /// therefore raises the revision above the copy's, and this replica does not serve until a
    /// later turn sees that applied. A legacy store has no such command, so there the former store
    /// is only remembered locally.
    ///
    /// Diverged writes are not merged, since both stores may have acknowledged conflicting ones.
    /// They are saved aside for the operator.
    async fn reconcile_copy(&mut self) {
        let Some(member) = self.member.as_mut().filter(|member| member.is_idle()) else { return };
        let generation = member.status.generation;
        if let Some(copy) = &self.copy
            && let Some(former) = member.replica.read(|state| copy.former(state, generation))
        {
            let floor = if copy.state.writes() > 0 { copy.state.highest() } else { Position(0) };
            let recorded = member.identity.as_ref().and_then(|it| it.find(former.id)).copied();
            if former.is_alarming && !self.formers.iter().any(|it| it.id == former.id) {
                self.files.save_displaced(former.id, copy.keys()).await;
            }
            let is_recorded = recorded.is_some_and(|it| {
                it.has_ended || !former.has_ended && (it.is_alarming || !former.is_alarming)
            });
            self.formers.retain(|it| it.id != former.id);
            let is_accounted = is_recorded && member.replica.read(|state| state.applied >= floor);
            if !is_accounted {
                self.formers.push(former);
            }
            if let Some(identity) = member.identity.as_ref().filter(|_| !is_accounted) {
                let earlier = copy.state.identity.iter().flat_map(|it| it.absorbed.iter().copied());
                let earlier = earlier.filter(|it: &Absorbed| it.id != identity.id);
                let stores = std::iter::once(former).chain(earlier).collect();
                return member.propose(Extended::Absorb { stores, floor: floor.0 });
            }
        }
        member.reconciled_at = Some(Instant::now());
        if self.copy.take().is_some() {
            self.files.remove_copy().await;
        }
    }

    /// Discovers from other agents' status announcements the id of the fleet's store, or of a store
    /// that has replaced the known one.
    pub(super) async fn learn_store(&mut self) {
        let live = || self.peers.within(FRESH).filter(|(_, it)| it.stage >= Stage::Live);
        let Some(known) = self.known else {
            let has_legacy = env::is_within(self.released.leads_at, FRESH)
                || self.released.members(FRESH).next().is_some();
            if self.member.is_none() {
                let best = live().max_by_key(|(_, it)| it.stage).and_then(|(_, it)| it.store);
                self.known = best.or_else(|| has_legacy.then_some(StoreId::LEGACY));
            }
            return;
        };
        if known == StoreId::LEGACY {
            self.live_at = self.live_at.max(self.released.leads_at);
            // The store was upgraded. A member finds that in its log.
            let is_gone = !env::is_within(self.live_at, FRESH) && self.member.is_none();
            let upgraded = live().filter_map(|(_, it)| it.store).find(|it| *it != known);
            if is_gone && upgraded.is_some() {
                self.known = upgraded;
            }
            return;
        }
        // A store that gave way has ended for certain, so its agents move at once. A recovery only
        // presumes it dead, and it may still work on this side of a partition. Then the agent moves
        // only if it sees no leader of its own store, and the successor is serving.
        let is_silent = self.live_at.unwrap_or(self.started).elapsed() > PRESUMED_DEAD_AFTER;
        let successor = self.peers.within(FRESH).find_map(|(_, beacon)| {
            let former = beacon.absorbed.iter().find(|former| former.id == known)?;
            let is_over = former.has_ended || is_silent && beacon.stage == Stage::Serving;
            beacon.store.filter(|store| is_over && *store != known).zip(Some(former.has_ended))
        });
        match successor {
            Some((successor, true)) => self.give_way(successor).await,
            Some((successor, false)) => self.switch(successor).await,
            None => (),
        }
    }

    /// Writes the known store's id, recovery count and replication flag to disk if they have
    /// changed.
    pub(super) async fn record(&mut self) {
        let (recoveries, was_replicated) = (self.revision.recoveries(), self.health.was_replicated);
        let record = Record { store: self.known, recoveries, was_replicated };
        if record != self.recorded && !env::is_within(self.record_failed_at, 5 * RETRY_AFTER) {
            let is_saved = self.files.save_record(record).await;
            self.record_failed_at = (!is_saved).then(Instant::now);
            if is_saved {
                self.recorded = record;
            }
        }
    }

    /// Starts a replica that joins the known store, or campaigns to create a store, if this agent
    /// should.
    pub(super) async fn enter(&mut self) {
        let has_failed = env::is_within(self.failure.as_ref().map(|(_, at)| *at), RETRY_AFTER);
        (self.is_candidate, self.founding) = (false, None);
        if self.member.is_some() || self.handover.is_some() || has_failed {
            return;
        }
        self.failure = None;
        match self.known {
            _ if self.has_log => self.start(Start::Join).await,
            Some(known) if self.should_join(known) => self.start(Start::Join).await,
            // An unreachable store may still be serving elsewhere. Founding another one would let
            // both grant the same lock, so only an operator may decide that.
            Some(_) => (),
            None => self.campaign().await,
        }
    }

    fn should_join(&self, known: StoreId) -> bool {
        let own = u128::from_le_bytes(self.own.0);
        let leader = self.peers.leader(known).filter(|(at, _)| at.elapsed() < FRESH);
        // A released leader invites no agent in particular: it calls while it has too few members.
        let is_called = self.is_small()
            || env::is_within(self.released.called_at, FRESH)
                && own.is_multiple_of(self.fleet.size.div_ceil(2 * KEEPERS) as u128);
        let is_server = self.options.role == VotingRole::Server && self.traits().may_keep;
        leader.is_some_and(|(_, leader)| leader.invited.contains(&own))
            || leader.is_some_and(|(_, leader)| is_server && leader.members < REPLICAS_MAX)
            || self.link.is_used() && self.wants_replica()
            || self.copy.as_ref().is_some_and(|copy| copy.is_foreign(known))
            || known == StoreId::LEGACY && is_called && self.traits().may_keep
    }

    /// Whether this agent may create a store, and sees no higher-priority agent that should do so
    /// instead.
    pub(super) fn may_found(&self) -> bool {
        let own = self.traits();
        own.may_keep && !bootstrap::sees_better_founder(&own, &self.peers)
    }

    async fn campaign(&mut self) {
        let is_asked = self.peers.within(FRESH).any(|(_, it)| it.needs_founder)
            || env::is_within(self.released.named_at, FRESH);
        let fleet = (&self.fleet, self.node.shared().seeds.has_others());
        if !(self.is_wanted() || is_asked) || !self.may_found() {
            let has_founder = self.peers.within(FRESH).any(|(_, it)| it.traits.may_keep);
            let state = if has_founder { Availability::Starting } else { Availability::NoServer };
            let obstacle = self.bootstrap.obstacle(fleet.0, fleet.1);
            let state =
                obstacle.filter(|_| self.options.role != VotingRole::Client).unwrap_or(state);
            self.founding = self.is_wanted().then_some(state);
            return self.bootstrap.withdraw();
        }
        let sees_released = env::is_within(self.released.last_seen_at, FRESH);
        // A seed that restarts without state looks like the first agent of a new fleet. Give the
        // members of an existing store time to contact it.
        let may_be_contacted = self.node.shared().seeds.has_any()
            && self.fleet.size == 1
            && self.started.elapsed() < CONTACTED_WITHIN;
        let decision = match may_be_contacted || env::is_within(self.released.founds_at, FRESH) {
            true => Decision::Wait(Availability::Starting),
            false => self.bootstrap.decide(fleet, (&self.traits(), &self.peers), sees_released),
        };
        self.is_candidate = !matches!(decision, Decision::Wait(_));
        self.founding = Some(match decision {
            Decision::Wait(state) | Decision::Campaign(state) => state,
            Decision::Found => Availability::Starting,
        });
        if decision == Decision::Found {
            // A log that a crash leaves now must not be taken for knowledge of a store.
            self.files.save_record(self.recorded).await;
            self.start(if sees_released { Start::FoundLegacy } else { Start::Found }).await;
        }
    }

    pub(super) async fn start(&mut self, start: Start) {
        match self.start_member(start).await {
            Ok(member) => self.member = Some(member),
            Err(error) => self.failure = Some((error, Instant::now())),
        }
        let is_restored = self.member.as_ref().is_some_and(|it| it.status.is_returning);
        if self.has_log && self.known.is_none() && self.member.is_some() && !is_restored {
            let set_aside =
                self.member.as_ref().and_then(|it| it.gate.observed().set_aside.clone());
            if set_aside.is_none() {
                // The agent crashed while it founded a store.
                self.stop_member().await;
                self.files.discard_log(true).await;
                self.has_log = false;
            }
        }
    }

    async fn start_member(&self, start: Start) -> Result<Member, OrderedError> {
        let changed = self.link.changed.clone();
        let signals = Arc::new(Signals::new(changed, self.known.unwrap_or(StoreId::LEGACY)));
        let gate = StoreGate::new(Arc::clone(&signals), self.traits(), Arc::clone(&self.link.wake));
        let gate = Arc::new(gate);
        let founded = |lost| State::founded(StoreId::random(), lost, Arc::clone(&signals));
        let legacy = || State::legacy(Arc::clone(&signals));
        let (state, builder) = match start {
            Start::Join => (legacy(), self.group.ordered(Founders::none())),
            Start::FoundLegacy => (legacy(), self.group.ordered(Founders::of(1))),
            Start::Found => (founded(None), self.group.ordered(Founders::of(1)).found_now()),
            Start::Recover => {
                let copy = self.copy.as_ref().map(|copy| &copy.state);
                let revision = self.revision.max(copy.map(State::highest).unwrap_or_default());
                let lost = Lost { id: self.known.unwrap_or(StoreId::LEGACY), revision, copy };
                (founded(Some(lost)), self.group.ordered(Founders::of(1)).found_now())
            }
        };
        let builder = builder.gate(Arc::clone(&gate) as _);
        let builder = self.files.log.iter().fold(builder, |builder, log| builder.on_disk(log));
        let state = Replicated::start(builder, state).await?;
        let (run, lease_terms) = ((env::random() >> 1).max(1), Default::default());
        let replica = Replica { own: self.own, run, state, signals, lease_terms };
        let server = Scoped::spawn(Server::new(&self.node, replica.clone()).run());
        Ok(Member {
            tasks: vec![server, Scoped::spawn(expiry::run(replica.clone()))],
            status: replica.group().status(),
            replica,
            gate,
            incarnation: self.fleet.incarnation,
            identity: None,
            is_inside: false,
            reconciled_at: None,
            has_role: false,
            view_since: None,
            is_unconfirmed: self.has_log,
            is_superseded: false,
            behind: None,
            lost_keepers: Vec::new(),
            profiles: Profiles::default(),
            progress: Progress::default(),
            has_resigned: false,
            ended_at: None,
            chore: None,
            leadership: None,
        })
    }
}
