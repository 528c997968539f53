//! Keeps a journal at three working holders.
//!
//! A new member first copies the log. The leader then commits only what a majority of the old and
//! of the new holders has, and changes the descriptor in the store. So the next leader finds all
//! committed frames, whichever set it reads there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_node::env::{self, Scoped};

use super::tail::Tail;
use super::{Leader, Resignation, TICK};
use crate::descriptor::Descriptor;
use crate::entry::Id;
use crate::error::JournalError;
use crate::holder::placement::choose;
use crate::limits::HOLDERS;
use crate::link::lock;

/// A holder that restarts, or whose machine does, is back within this time.
const REPLACE_AFTER: Duration = Duration::from_secs(60);
const SEARCH_EVERY: Duration = Duration::from_secs(10);
/// A new member is given up if it fails for this time.
const LEARNER_PATIENCE: Duration = Duration::from_secs(20);

impl Leader {
    /// Replicates the log to the other holders, and replaces them.
    pub(super) async fn manage_holders(self: &Arc<Self>) -> Resignation {
        let (own, mut replications) = (self.link().own(), BTreeMap::new());
        let holders = self.tail().descriptor().holders.clone();
        for holder in holders.into_iter().filter(|holder| *holder != own) {
            replications.insert(holder, self.spawn_replication(holder));
        }
        // Members that have failed as learners, or have left.
        let mut shunned = Vec::new();
        loop {
            env::timeout(SEARCH_EVERY, self.has_leaver.notified()).await;
            if let Err(reason) = self.change_holders(&mut replications, &mut shunned).await {
                return reason;
            }
        }
    }

    async fn change_holders(
        self: &Arc<Self>,
        replications: &mut BTreeMap<Id, Scoped>,
        shunned: &mut Vec<Id>,
    ) -> Result<(), Resignation> {
        let leavers = std::mem::take(&mut *lock(&self.leavers));
        for leaver in &leavers {
            if let Some(holders) = self.remaining(*leaver) {
                self.reconfigure(holders, replications).await?;
                shunned.push(*leaver);
            }
        }
        while let Some(mut holders) = self.vacancy().filter(|_| leavers.is_empty()) {
            let survey = &self.replica.host().survey;
            let candidates = survey.candidates(self.replica.level(), SEARCH_EVERY).await;
            let excluded = [&shunned[..], &self.tail().descriptor().holders].concat();
            let Some(learner) = choose(&candidates, &holders, &excluded) else {
                shunned.clear();
                break;
            };
            self.tail().add_learner(learner);
            replications.insert(learner, self.spawn_replication(learner));
            holders.push(learner);
            if self.has_copied(learner).await {
                self.reconfigure(holders, replications).await?;
            }
            if !self.tail().descriptor().holders.contains(&learner) {
                replications.remove(&learner);
                self.tail().remove_learner(learner);
                shunned.push(learner);
            }
        }
        Ok(())
    }

    /// The holders besides one that wants to leave, if they can do without it.
    fn remaining(&self, leaver: Id) -> Option<Vec<Id>> {
        let tail = self.tail();
        let mut holders = tail.descriptor().holders.clone();
        let count = holders.len();
        holders.retain(|holder| *holder != leaver);
        let are_sound = holders.iter().all(|holder| !tail.is_failing(*holder));
        (are_sound && (1..count).contains(&holders.len())).then_some(holders)
    }

    /// Returns once a member is no holder any more.
    pub(super) async fn release(&self, leaver: Id) -> Result<(), JournalError> {
        let has_left =
            |tail: &mut Tail| (!tail.descriptor().holders.contains(&leaver)).then_some(());
        if has_left(&mut self.tail()).is_none() && self.remaining(leaver).is_none() {
            return Err(JournalError::Conflict(format!(
                "the journal {:?} cannot do without this agent, since another holder is failing",
                self.replica.level()
            )));
        }
        lock(&self.leavers).insert(leaver);
        self.has_leaver.notify_one();
        self.until(has_left).await;
        Ok(())
    }

    fn spawn_replication(self: &Arc<Self>, holder: Id) -> Scoped {
        let leader = Arc::clone(self);
        Scoped::spawn(async move { leader.replicate_to(holder).await })
    }

    /// The holders that stay, if the journal needs another. One that has no quorum is left to its
    /// operator, since it may have a later leader.
    fn vacancy(&self) -> Option<Vec<Id>> {
        let tail = self.tail();
        let (lost, mut holders) =
            (tail.failing_for(REPLACE_AFTER), tail.descriptor().holders.clone());
        holders.retain(|holder| Some(*holder) != lost);
        (holders.len() < HOLDERS && tail.is_serving()).then_some(holders)
    }

    async fn has_copied(&self, learner: Id) -> bool {
        loop {
            let outcome = self.until(|tail| tail.learner_outcome(learner, LEARNER_PATIENCE));
            if let Some(has_copied) = env::timeout(TICK, outcome).await {
                return has_copied;
            }
        }
    }

    async fn reconfigure(
        &self,
        holders: Vec<Id>,
        replications: &mut BTreeMap<Id, Scoped>,
    ) -> Result<(), Resignation> {
        let old = self.tail().descriptor().clone();
        self.tail().propose(Some(holders.clone()));
        let is_safe = self.until(|tail| tail.is_proposal_safe().then_some(()));
        if env::timeout(LEARNER_PATIENCE, is_safe).await.is_none() {
            self.tail().propose(None);
            self.confirmed.send_replace(());
            return Ok(());
        }
        let new = old.held_by(holders);
        // A write without an answer may still take effect, so there is no way back.
        while !self.register(&old, &new).await? {
            env::sleep(TICK).await;
        }
        let names: Vec<_> = new.holders.iter().map(|it| self.link().name_of(*it)).collect();
        tracing::info!(journal = new.level, holders = ?names, "a journal has new holders");
        let is_holder = new.holders.contains(&self.link().own());
        replications.retain(|holder, _| new.holders.contains(holder));
        self.append(|tail, _| tail.install(new));
        self.confirmed.send_replace(());
        if is_holder { Ok(()) } else { Err("it leaves the fleet") }
    }

    /// Tries to replace the descriptor. Returns whether the store has the new one.
    async fn register(&self, old: &Descriptor, new: &Descriptor) -> Result<bool, Resignation> {
        let directory = self.link().directory();
        let Ok(stored) = directory.get(&old.level).await else { return Ok(false) };
        match &stored.descriptor {
            Some(descriptor) if descriptor == new => Ok(true),
            Some(descriptor) if descriptor == old => {
                Ok(directory.swap(&stored, new).await.unwrap_or(false))
            }
            _ => Err("the store names another leader"),
        }
    }
}
