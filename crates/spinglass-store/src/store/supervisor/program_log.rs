//! When a member uses the [logs of programs](crate::store::program_log).

use std::sync::Arc;

use super::Supervisor;
use super::facts::{Facts, Log, Phase};
use super::rules::Action;
use super::timing::POLL;
use crate::ordered::OrderedError;
use crate::store::program_log::{Directory, keep_writing};
use spinglass_node::env::{self, Scoped};
use spinglass_node::storage::Disk;

/// Whether this member logs the store's commands.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum ProgramLog {
    /// It is an agent or a client, has a state file, or is to write nothing.
    #[default]
    Never,
    Idle,
    /// Its copy comes from a log, which must stay until another disk has that state.
    HoldsFormer,
    Writing,
}

impl Facts {
    pub(super) fn keep_program_log(&self) -> Option<Action> {
        let member = self.inside().filter(|it| it.is_live() && it.identity.is_some())?;
        let keepers = || member.keepers().iter();
        let has_only_programs =
            keepers().all(|id| member.profiles.traits(*id).is_some_and(|it| it.is_transient));
        // A log ends only on the word of the keepers themselves.
        let reports = || keepers().map(|id| member.profiles.reported(*id));
        let is_on_disk = reports().all(|it| it.is_some_and(|it| !it.is_transient))
            && reports().flatten().any(|it| it.is_durable);
        match self.program_log {
            _ if self.phase == Phase::Ended => None,
            ProgramLog::Idle if has_only_programs => Some(Action::BeginProgramLog),
            ProgramLog::HoldsFormer if !is_on_disk => Some(Action::BeginProgramLog),
            ProgramLog::Writing if is_on_disk => Some(Action::EndProgramLog),
            _ => None,
        }
    }
}

impl Supervisor {
    /// Takes the latest abandoned log as the copy of a member that knows of no store.
    pub(super) async fn claim_program_log(&mut self) {
        let (facts, shared) = (&mut self.facts, self.node.shared());
        let has_disk = facts.host.is_durable || facts.host.is_transient;
        let Some(fleet) = shared.fleet_name.clone().filter(|_| has_disk && !facts.host.is_client)
        else {
            return;
        };
        let is_new = facts.known.is_none() && facts.log == Log::Absent && facts.copy.is_none();
        let disk = Disk::new(&shared.alarms);
        let claim = {
            let disk = disk.clone();
            move || {
                let directory = Directory::find(&fleet);
                let copy = if is_new { directory.claim(&disk) } else { None };
                (directory, copy)
            }
        };
        let Ok((directory, copy)) = disk.run(claim).await else { return };
        if facts.host.is_transient {
            facts.program_log = idle(&directory);
            self.link.files.save_displaced_beside(directory.store_path());
        }
        facts.copy = facts.copy.take().or(copy);
        self.program_logs = Some(directory);
    }

    pub(super) fn begin_program_log(&mut self) -> Option<()> {
        let (running, directory) = (self.running.as_mut()?, self.program_logs.clone()?);
        let (replica, alarms) = (running.replica.clone(), Arc::clone(&self.node.shared().alarms));
        replica.signals.recorder.start();
        running.log_writer = Some(Scoped::spawn(keep_writing(replica, directory, alarms)));
        self.facts.program_log = ProgramLog::Writing;
        Some(())
    }

    /// Removes the log, since a keeper has the store on its disk.
    pub(super) async fn end_program_log(&mut self) {
        self.stop_writing(None).await;
        if self.facts.copy.is_none() {
            self.remove_former_logs().await;
        }
    }

    /// Completes the log of a replica that is about to stop, and keeps it.
    pub(super) async fn close_program_log(&mut self) {
        self.stop_writing(Some(OrderedError::Unknown)).await;
    }

    async fn stop_writing(&mut self, error: Option<OrderedError>) {
        let (Some(running), Some(directory)) = (&mut self.running, &self.program_logs) else {
            return;
        };
        let Some(writer) = running.log_writer.take() else { return };
        let recorder = &running.replica.signals.recorder;
        // Commands that miss the disk now were not acknowledged here.
        let _ = env::timeout(POLL, recorder.flush()).await;
        drop(writer);
        recorder.stop(error);
        directory.retire_current();
        self.facts.program_log = idle(directory);
    }

    /// Removes the logs from which the copy came, once the store has accounted for it and is on a
    /// disk itself.
    pub(super) async fn remove_former_logs(&mut self) {
        let Some(directory) = self.program_logs.clone().filter(Directory::has_former) else {
            return;
        };
        if let Some(running) = &self.running
            && running.replica.signals.recorder.flush().await.is_err()
        {
            return;
        }
        let disk = Disk::new(&self.node.shared().alarms);
        let _ = disk.run(move || directory.remove_former()).await;
        if self.facts.program_log == ProgramLog::HoldsFormer {
            self.facts.program_log = ProgramLog::Idle;
        }
    }
}

fn idle(directory: &Directory) -> ProgramLog {
    if directory.has_former() { ProgramLog::HoldsFormer } else { ProgramLog::Idle }
}
