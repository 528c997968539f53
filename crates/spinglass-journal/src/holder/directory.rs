//! A holder's dealings with the store: it creates journals there, keeps its copies in step with it,
//! and recovers a journal for an operator.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use spinglass_node::env;

use super::Holder;
use super::alarms::Trouble;
use super::election::Duties;
use super::placement::{Candidate, choose};
use super::replica::{Replica, View};
use crate::descriptor::{Descriptor, Stored, Version};
use crate::entry::Id;
use crate::error::JournalError;
use crate::limits::{HOLDERS, JOURNALS_MAX};
use crate::link::{DISK_PATIENCE, lock};
use crate::log::{Completeness, Log};
use crate::wire::{CopyCall, Failure, Founding, Request, Standing};

const RECONCILE_EVERY: Duration = Duration::from_secs(30);
/// All journals may ask for a comparison at once, and again after each campaign.
const RECONCILE_PAUSE: Duration = Duration::from_millis(500);
/// A copy that the store does not name is kept for this time after its last append. Its leader may
/// be about to name it.
const UNNAMED_FOR: Duration = Duration::from_secs(60);
/// The candidates for a new journal are at most this old.
const SURVEY_AGE: Duration = Duration::from_secs(1);
const SURVEYS_MAX: u32 = 3;
const SURVEY_PAUSE: Duration = Duration::from_millis(50);

impl Holder {
    /// Compares the copies with the store. A member without any leaves the store alone.
    pub(super) async fn keep_reconciled(&self, mut is_due: bool) {
        loop {
            if is_due || !lock(&self.copies).is_empty() {
                is_due = self.reconcile().await.is_err();
                env::sleep(RECONCILE_PAUSE).await;
            }
            if !is_due {
                env::timeout(RECONCILE_EVERY, self.host.reconcile.notified()).await;
            }
        }
    }

    async fn reconcile(&self) -> Result<(), Failure> {
        let link = &self.host.link;
        // A copy may change during the read, and would then look later than the store.
        let copies: Vec<_> = self.all().into_iter().map(|it| (it.replica().view(), it)).collect();
        let levels = link.directory().list().await?;
        for (view, duties) in copies {
            let stored = levels.get(duties.replica().level()).cloned().unwrap_or_default();
            self.reconcile_copy(duties.replica(), &view, &stored).await?;
        }
        for descriptor in levels.values().filter_map(Stored::live) {
            if descriptor.holders.contains(&link.own()) {
                // The leader's next call shows the failure, and tries again.
                let _ = self.find_or_create(descriptor, Completeness::Partial).await;
            }
        }
        Ok(())
    }

    async fn reconcile_copy(
        &self,
        replica: &Replica,
        view: &View,
        stored: &Stored,
    ) -> Result<(), Failure> {
        let (link, own) = (&self.host.link, &view.descriptor);
        let is_stale = replica.idle_time() > UNNAMED_FOR;
        let is_empty = replica.view().completeness == Completeness::Founded;
        replica.set_trouble(Trouble::Orphan, None);
        match &stored.descriptor {
            Some(it) if it.supersedes(own) => self.remove(replica).await,
            Some(it) if it.id == own.id && it.version >= own.version => {
                if is_stale && !it.holders.contains(&link.own()) {
                    self.remove(replica).await;
                } else if it != own {
                    // The replica raises an alarm.
                    let _ = replica.adopt(it).await;
                }
            }
            // Its founder has lost a race, or has not finished yet.
            _ if is_empty && own.version.epoch == 0 => {
                if is_stale {
                    self.remove(replica).await;
                }
            }
            Some(it) if it.id != own.id && !it.is_deleted() && !own.supersedes(it) => {
                let (level, id) = (replica.level(), own.id);
                let says = format!(
                    "the store names another journal for {level:?} than the one in this agent's \
                     files state.journals/{id:016x}*"
                );
                replica.set_trouble(Trouble::Orphan, Some(says));
            }
            // The store was emptied, or restored from a backup.
            _ => {
                link.directory().swap(stored, own).await?;
            }
        }
        Ok(())
    }

    /// Begins a copy of an existing journal. This member may have had one, so it must not obey a
    /// leader that it had fenced then. The store knows the latest.
    pub(super) async fn join(&self, level: &str, id: u64) -> Result<Arc<Duties>, Failure> {
        if let Some(duties) = self.find(level, id) {
            return Ok(duties);
        }
        let stored = self.host.link.directory().get(level).await?;
        let descriptor = stored.live().filter(|it| it.id == id).ok_or(Failure::Unavailable)?;
        let duties = self.find_or_create(descriptor, Completeness::Partial).await;
        duties.map_err(|_| Failure::Unavailable)
    }

    /// Creates a journal that this member leads first. Unless it is forced to, it leaves that to
    /// members with better links.
    pub(super) async fn found(
        &self,
        level: &str,
        is_forced: bool,
        is_import: bool,
    ) -> Result<Founding, Failure> {
        let (link, _founding) = (&self.host.link, self.founding.lock().await);
        let mut levels = link.directory().list().await?;
        let stored = levels.remove(level).unwrap_or_default();
        if let Some(descriptor) = stored.live() {
            return Ok(Founding::Exists(descriptor.clone()));
        }
        if self.has_unlisted_copy(level, &stored) {
            self.host.reconcile.notify_one();
            return Err(Failure::Unavailable);
        }
        if levels.values().filter_map(Stored::live).count() >= JOURNALS_MAX {
            let text = format!("a fleet has at most {JOURNALS_MAX} journals: delete one first");
            return Err(JournalError::Full(text).into());
        }
        let Some((holders, candidates)) = self.choose_holders(level).await else {
            return Ok(Founding::Ineligible);
        };
        if !is_forced && holders.len() < candidates.len().min(HOLDERS) {
            let delay = candidates.iter().map(|it| it.round_trip).sum();
            return Ok(Founding::Narrow { holders: holders.len() as u64, delay });
        }
        let generation = stored.descriptor.as_ref().map_or(0, |it| it.version.generation) + 1;
        let id = env::random();
        let descriptor = Descriptor {
            level: level.into(),
            id,
            origin: stored.descriptor.as_ref().map_or(id, |it| it.origin),
            version: Version { generation, ..Version::default() },
            created_ms: link.date_ms().await,
            floor: stored.descriptor.as_ref().filter(|_| !is_import).map_or(0, |it| it.floor),
            leader: link.own(),
            holders,
        };
        self.register(&stored, descriptor).await.map(Founding::Created)
    }

    /// A new journal's holders and all candidates; `None` if this member is no candidate.
    async fn choose_holders(&self, level: &str) -> Option<(Vec<Id>, Vec<Candidate>)> {
        let (link, mut age) = (&self.host.link, SURVEY_AGE);
        let (wanted, mut surveys) = (link.candidates().await.len().min(HOLDERS), 1);
        loop {
            let mut candidates = self.host.survey.candidates(level, age).await;
            if candidates.iter().any(|it| it.profile.is_server) {
                candidates.retain(|it| it.profile.is_server);
            }
            let mut holders = vec![candidates.iter().find(|it| it.id == link.own())?.id];
            while let Some(next) =
                choose(&candidates, &holders, &[]).filter(|_| holders.len() < HOLDERS)
            {
                holders.push(next);
            }
            if holders.len() >= wanted || surveys == SURVEYS_MAX {
                return Some((holders, candidates));
            }
            // A busy member may have missed a call, or have looked narrow.
            env::sleep(SURVEY_PAUSE).await;
            (age, surveys) = (SURVEY_PAUSE, surveys + 1);
        }
    }

    /// Whether this member holds a journal of the level that the store has lost.
    fn has_unlisted_copy(&self, level: &str, stored: &Stored) -> bool {
        let mut descriptors =
            self.all().into_iter().map(|duties| duties.replica().view().descriptor);
        descriptors.any(|own| {
            let is_deleted = stored.descriptor.as_ref().is_some_and(|it| it.supersedes(&own));
            own.level == level && own.version.epoch > 0 && !is_deleted
        })
    }

    /// Gives each holder an empty copy that may vote, and then enters the journal in the store.
    async fn register(&self, stored: &Stored, mut new: Descriptor) -> Result<Descriptor, Failure> {
        let link = &self.host.link;
        let own = self.find_or_create(&new, Completeness::Founded).await;
        let own = own.map_err(|error| {
            JournalError::Io(format!("a journal's holder cannot write: {error}"))
        })?;
        let call =
            CopyCall::Fence { descriptor: new.clone(), run: self.host.run, is_founding: true };
        let request = own.replica().request(call);
        let calls =
            new.holders.iter().map(|it| link.call::<Standing>(*it, &request, DISK_PATIENCE));
        let answers = join_all(calls).await;
        let ready = new.holders.iter().zip(answers).filter(|(_, answer)| answer.is_ok());
        new = new.held_by(ready.map(|(holder, _)| *holder).collect());
        if !new.holders.contains(&link.own()) || !link.directory().swap(stored, &new).await? {
            return Err(Failure::Unavailable);
        }
        own.replica().adopt(&new).await.map_err(|_| Failure::Unavailable)?;
        own.wake();
        Ok(new)
    }

    /// Makes this member the only holder of a journal.
    pub(super) async fn recover(&self, duties: &Duties) -> Result<(), Failure> {
        let (link, replica) = (&self.host.link, duties.replica());
        let stored = link.directory().get(replica.level()).await?;
        let Some(old) = stored.live().filter(|it| it.id == replica.id()) else {
            return Err(JournalError::NotFound(replica.level().into()).into());
        };
        let last =
            replica.change(|log| Ok(log.segments().last().map_or(0, |it| it.first_offset))).await;
        let last = last.map_err(|error| JournalError::Io(error.to_string()))?;
        let new = old.led_by(link.own()).held_by(vec![link.own()]).leaping_from(last);
        if !link.directory().swap(&stored, &new).await? {
            return Err(Failure::Unavailable);
        }
        let forced =
            replica.change(move |log| log.adopt(&new).and_then(|()| Log::force_whole(log)));
        forced.await.map_err(|error| JournalError::Io(error.to_string()))?;
        duties.wake();
        for former in &old.holders {
            // Those that are away learn it from the store.
            let (link, former) = (Arc::clone(link), *former);
            self.host.link.spawn(async move {
                drop(link.call::<()>(former, &Request::Reconcile, DISK_PATIENCE).await);
            });
        }
        Ok(())
    }
}
