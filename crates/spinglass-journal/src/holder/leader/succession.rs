//! Keeps a journal at three working holders.
//!
//! A new member first copies the log. The leader then commits only what a majority of the old and
//! of the new holders has, and changes the descriptor in the store. So the next leader finds all
//! committed frames, whichever set it reads there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_node::env::{self, Scoped};

use super::{Leader, Resignation, TICK};
use crate::descriptor::Descriptor;
use crate::entry::Id;
use crate::holder::placement::choose;
use crate::limits::HOLDERS;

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
        // Members that have failed as learners go last.
        let mut shunned = Vec::new();
        loop {
            env::sleep(SEARCH_EVERY).await;
            while let Some(mut holders) = self.vacancy() {
                let candidates =
                    self.replica.host().survey.candidates(self.replica.level(), SEARCH_EVERY);
                let excluded = [&shunned[..], &self.tail().descriptor().holders].concat();
                let Some(learner) = choose(&candidates.await, &holders, &excluded) else {
                    shunned.clear();
                    break;
                };
                self.tail().add_learner(learner);
                replications.insert(learner, self.spawn_replication(learner));
                holders.push(learner);
                if self.has_copied(learner).await {
                    if let Err(reason) = self.reconfigure(holders).await {
                        return reason;
                    }
                }
                let holders = self.tail().descriptor().holders.clone();
                replications.retain(|holder, _| holders.contains(holder));
                if !holders.contains(&learner) {
                    self.tail().remove_learner(learner);
                    shunned.push(learner);
                }
            }
        }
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

    async fn reconfigure(&self, holders: Vec<Id>) -> Result<(), Resignation> {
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
        tracing::info!(journal = self.replica.level(), holders = ?names, "a journal has new holders");
        self.append(|tail, _| tail.install(new));
        self.confirmed.send_replace(());
        Ok(())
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
