//! Carries out the rules' actions on the replica and on the store's files.

use std::sync::Arc;

use super::Supervisor;
use super::facts::{Log, Member, Phase, member_ids, number};
use super::rules::{Action, Start};
use super::timing::SETTLE;
use crate::ordered::{Founders, OrderedError, Position, Replicated, Survivors};
use crate::store::command::Extended;
use crate::store::copy::{Copy, Origin};
use crate::store::files::{self, Record};
use crate::store::gate::StoreGate;
use crate::store::identity::{Absorbed, StoreId};
use crate::store::replica::Replica;
use crate::store::server::Server;
use crate::store::signals::Signals;
use crate::store::state::{Lost, State};
use crate::store::{StoreError, expiry};
use spinglass_node::env::{self, Instant, Scoped};

/// The handles of a replica that runs. The facts about it are in [`Member`].
pub(super) struct Running {
    pub(super) replica: Replica,
    pub(super) proposal: Option<Scoped>,
    pub(super) log_writer: Option<Scoped>,
    /// The tasks that serve other agents' requests, and expire keys and locks.
    tasks: Vec<Scoped>,
}

impl Supervisor {
    /// Returns `None` if the supervisor should stop.
    pub(super) async fn execute(&mut self, action: Action) -> Option<()> {
        let (facts, files) = (&mut self.facts, &self.link.files);
        match action {
            Action::Enter(phase) => facts.enter(phase),
            Action::Learn(store) => facts.known = Some(store),
            Action::Start(start) => self.start(start).await,
            Action::SaveCopy => _ = self.save_copy(false).await,
            Action::Stop(log) => {
                self.save_copy(false).await;
                self.stop(log.clone()).await;
                if log == Log::Absent {
                    self.discard_log(true).await;
                    self.remove_copy().await;
                }
            }
            Action::Switch(store) => self.switch(store).await,
            Action::GiveWay(successor) => self.give_way(successor).await,
            Action::SetAside(former) => {
                if let Some(copy) = facts.copy.as_ref().filter(|_| former.is_alarming) {
                    files.save_displaced(former.id, copy.keys()).await;
                }
                facts.formers.push(former);
            }
            Action::Activate => {
                let identity = facts.member.as_ref().and_then(|member| member.identity.as_ref());
                facts.formers.retain(|former| !identity.is_some_and(|it| it.has_recorded(former)));
                facts.enter(Phase::Active);
                self.remove_copy().await;
            }
            Action::BeginProgramLog => self.begin_program_log()?,
            Action::EndProgramLog => self.end_program_log().await,
            Action::Resign => {
                self.running.as_ref()?.replica.group().resign().await;
                facts.member.as_mut()?.has_resigned = true;
            }
            Action::Exit => {
                if facts.shutdown.is_some_and(|it| !it.is_restart) && facts.abandons_others() {
                    tracing::warn!(
                        "this member leaves without having handed its vote in the store over"
                    );
                    self.handover = Err(StoreError::NotHandedOver);
                }
                if facts.inside().is_some_and(|member| member.has_resigned) {
                    self.save_copy(false).await;
                }
                self.stop(Log::Current).await;
                return None;
            }
            Action::Recover(check) => self.answer_recovery(check).await,
            Action::Propose(command) => self.propose(command),
            Action::Freeze(rivals, keepers) => {
                facts.member.as_mut()?.leadership.as_mut()?.frozen_for.extend(rivals);
                self.propose(Extended::Freeze(keepers));
            }
        }
        Some(())
    }

    /// Loads what the agent left on disk.
    pub(super) async fn restore(&mut self) {
        let (found, facts) = (self.link.files.load().await, &mut self.facts);
        (facts.known, facts.copy) = (found.record.store, found.copy);
        facts.revision = Position::after_recoveries(found.record.recoveries);
        facts.health.was_replicated = found.record.was_replicated;
        facts.log = match &found.record.stale_log_keepers {
            _ if !found.has_log => Log::Absent,
            Some(keepers) => Log::Stale(member_ids(keepers)),
            None => Log::Unconfirmed,
        };
        self.recorded = found.record;
        // The agent may have crashed while it switched to the successor.
        let copy = facts.copy.as_ref().filter(|copy| Some(copy.id()) == facts.known);
        if let Some(successor) = copy.and_then(Copy::successor) {
            self.give_way(successor).await;
        }
    }

    /// Writes the facts that must outlast a restart, if they have changed.
    pub(super) async fn record(&mut self) {
        let facts = &self.facts;
        let record = Record {
            store: facts.known,
            recoveries: facts.revision.recoveries(),
            was_replicated: facts.health.was_replicated,
            stale_log_keepers: match &facts.log {
                Log::Stale(keepers) => Some(keepers.iter().map(number).collect()),
                _ => None,
            },
        };
        if record != self.recorded {
            self.link.files.save_record(&record).await;
            self.recorded = record;
        }
    }

    /// Repeats the writes that the disk has refused, and keeps an alarm raised until they succeed.
    pub(super) async fn retry_writes(&mut self) {
        if !self.facts.is_within(self.retried_at, SETTLE) {
            self.link.files.retry().await;
            self.retried_at = Some(Instant::now());
        }
        let alarms = &self.node.shared().alarms;
        match self.link.files.alarm() {
            Some(alarm) => alarms.raise(alarm),
            None => alarms.clear(files::ALARM),
        }
    }

    /// A proposal blocks while there is no quorum, which is when the supervisor must keep running
    /// to report the outage. No queue is needed: the rules ask again for one that still applies.
    fn propose(&mut self, command: Extended) {
        let (Some(running), Some(member)) = (&mut self.running, &mut self.facts.member) else {
            return;
        };
        let replica = running.replica.clone();
        let proposal = env::timeout(SETTLE, async move { replica.propose(&command.into()).await });
        running.proposal = Some(Scoped::spawn(async move { _ = proposal.await }));
        member.is_proposing = true;
    }

    async fn answer_recovery(&mut self, mut result: Result<(), StoreError>) {
        let view = self.facts.inside().map(|member| member.status.view.members.clone());
        if self.facts.recovery.take().is_some_and(|it| it.is_confirmed) && result.is_ok() {
            if view.is_some() {
                self.propose(Extended::Absorb { stores: vec![Absorbed::UNKNOWN], floor: 0 });
            } else {
                self.switch(self.facts.known.unwrap_or(StoreId::LEGACY)).await;
                self.start(Start::Recover).await;
            }
            if let Phase::Failed(error) = &self.facts.phase {
                result = Err(error.clone().into());
            }
        }
        let (members, is_complete) = (view.as_ref().map_or(0, Vec::len), view.is_some());
        let left = view.unwrap_or_else(|| vec![self.facts.own]);
        if let Some(answer) = self.awaiting_recovery.take() {
            let _ = answer.send(result.map(|()| Survivors { left, members, is_complete }));
        }
    }

    /// Saves the replica's state as the copy, and returns whether the copy is on disk. A copy of
    /// another store stays, since the present state also exists at other members.
    async fn save_copy(&mut self, is_displaced: bool) -> bool {
        let facts = &mut self.facts;
        if let Some((running, member)) = self.running.as_ref().zip(facts.inside()) {
            if !facts.has_foreign_copy() {
                let (state, generation) = (running.replica.read(State::copy), member.generation());
                facts.copy =
                    Some(Copy { state, generation, is_displaced, origin: Origin::Replica });
            }
            facts.enter(Phase::Joining);
        }
        let Some(copy) = &mut facts.copy else { return false };
        copy.is_displaced |= is_displaced;
        self.link.files.save_copy(copy).await
    }

    async fn remove_copy(&mut self) {
        if self.facts.copy.take().is_some() {
            self.link.files.remove_copy().await;
        }
        self.remove_former_logs().await;
    }

    /// Deletes the log if its state is saved elsewhere, and otherwise renames it.
    async fn discard_log(&mut self, is_saved: bool) {
        debug_assert!(self.running.is_none(), "the log is in use");
        self.link.files.discard_log(is_saved).await;
        (self.facts.log, self.facts.health.was_replicated) = (Log::Absent, false);
    }

    async fn stop(&mut self, log: Log) {
        self.close_program_log().await;
        self.facts.member = None;
        self.facts.enter(Phase::Outside);
        if let Some(Running { replica, .. }) = self.running.take() {
            self.facts.log = if self.facts.host.is_durable { log } else { Log::Absent };
            replica.group().stop().await;
            replica.signals.on_everything();
        }
    }

    /// Ends all locks and watches. The copy is saved before the log is discarded, so a crash in
    /// between leaves the data in at least one of them.
    async fn switch(&mut self, store: StoreId) {
        tracing::warn!(%store, "this agent leaves its replica of the store for another");
        self.end_epoch();
        if let (Some(running), Some(member)) = (&mut self.running, &mut self.facts.member) {
            // The log may hold acknowledged writes that are not applied, as after a restart. It may
            // also hold uncommitted ones, which no client must see.
            running.tasks.clear();
            running.replica.group().salvage().await;
            member.status = running.replica.group().status();
            if !member.status.view.members.is_empty() && self.facts.phase == Phase::Joining {
                self.facts.enter(Phase::Reconciling);
            }
        }
        let is_saved = self.save_copy(true).await;
        self.stop(Log::Current).await;
        self.discard_log(is_saved).await;
        (self.facts.known, self.facts.live_at) = (Some(store), None);
        self.router.disconnect();
    }

    async fn give_way(&mut self, successor: StoreId) {
        self.switch(successor).await;
        if let Some(copy) = self.facts.copy.as_ref().filter(|copy| copy.state.writes() > 0) {
            self.link.files.save_displaced(copy.id(), copy.keys()).await;
        }
    }

    async fn start(&mut self, start: Start) {
        match start {
            Start::Found => {
                debug_assert!(self.facts.known.is_none(), "only an operator replaces a store");
                // A log that a crash leaves now must not be taken for knowledge of a store.
                self.link.files.save_record(&self.recorded).await;
            }
            Start::Rejoin => self.discard_log(self.facts.copy.is_some()).await,
            Start::Join if matches!(self.facts.log, Log::Stale(_)) => self.facts.log = Log::Current,
            Start::Join | Start::Recover => (),
        }
        let running = match self.start_replica(start).await {
            Ok(running) => running,
            Err(error) => return self.facts.enter(Phase::Failed(error)),
        };
        let (run, status) = (running.replica.run, running.replica.group().status());
        let has_history =
            status.is_returning || running.replica.gate.observed().set_aside.is_some();
        let incarnation = self.facts.fleet.incarnation;
        self.facts.member = Some(Member { run, incarnation, status, ..Member::default() });
        self.facts.enter(Phase::Joining);
        self.running = Some(running);
        if self.facts.log != Log::Absent && self.facts.known.is_none() && !has_history {
            // The agent crashed while it founded a store.
            self.stop(Log::Current).await;
            self.discard_log(true).await;
        }
    }

    async fn start_replica(&self, start: Start) -> Result<Running, OrderedError> {
        let (facts, link) = (&self.facts, &self.link);
        let known = facts.known.unwrap_or(StoreId::LEGACY);
        let signals = Arc::new(Signals::new(link.changed.clone(), known));
        let gate = Arc::new(StoreGate::new(Arc::clone(&signals), facts.traits(), link));
        let founded = |lost| State::founded(StoreId::random(), lost, Arc::clone(&signals));
        let (state, builder) = match start {
            Start::Join | Start::Rejoin => (
                State::legacy(Arc::clone(&signals)),
                self.registry.builder(&self.group, Founders::none()),
            ),
            Start::Found => {
                let state = match &facts.copy {
                    Some(copy) => copy.resume(StoreId::random(), Arc::clone(&signals)),
                    None => founded(None),
                };
                (state, self.registry.builder(&self.group, Founders::of(1)).found_now())
            }
            Start::Recover => {
                let copy = facts.copy.as_ref().map(|copy| &copy.state);
                let revision = facts.revision.max(copy.map(State::highest).unwrap_or_default());
                let lost = Lost { id: known, revision, copy };
                (
                    founded(Some(lost)),
                    self.registry.builder(&self.group, Founders::of(1)).found_now(),
                )
            }
        };
        let builder = builder.gate(Arc::clone(&gate) as _);
        let builder = link.files.log.iter().fold(builder, |builder, log| builder.on_disk(log));
        let state = Replicated::start(builder, state).await?;
        let (run, lease_terms) = ((env::random() >> 1).max(1), Default::default());
        let replica = Replica { own: facts.own, run, state, signals, gate, lease_terms };
        let server = Scoped::spawn(Server::new(&self.node, replica.clone()).run());
        let tasks = vec![server, Scoped::spawn(expiry::run(replica.clone()))];
        Ok(Running { replica, proposal: None, log_writer: None, tasks })
    }
}
