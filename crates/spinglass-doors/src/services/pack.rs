//! Packs: services of which one instance is the primary, such as a database and its standbys.
//!
//! The primary holds a [lease](super::lease) in the fleet's store; the revision with which it began
//! is its term. Hooks change the service itself: `promote`, `demote`, and `follow` at the others.
//!
//! Invariants: a primary that loses touch with the store is demoted before another one is promoted;
//! an instance follows only the holder of the lease.

use std::net::SocketAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::{Instance, Position, Services, Store, StoreError, ZonePath};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::hook::{self, Failure};
use super::lease::{DEMOTE_WITHIN, Holder, Rival};

/// The tag of the instance that is the primary.
pub(super) const PRIMARY: &str = "primary";
/// The longest run of a hook that promotes or follows.
const HOOK_WITHIN: Duration = Duration::from_secs(120);
/// The pause after an election that came to nothing, so that others have their turn.
const AGAIN: Duration = Duration::from_secs(3);
const RENEW_EVERY: Duration = Duration::from_secs(1);
const READ_EVERY: Duration = Duration::from_millis(500);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Agents that keep the store from which on the others can elect a primary without this one.
const MAJORITY_OF: usize = 3;

/// The hooks of a pack: shell commands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pack {
    /// Makes the local instance the primary. If it fails, another instance has its turn.
    pub promote: String,
    /// Stops the local instance from being the primary: it must take no more writes.
    pub demote: String,
    /// Makes the local instance follow another primary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<String>,
}

/// Whether an instance may be elected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    Works,
    Fails,
    /// It leaves the pack.
    Ends,
}

/// The part that an instance plays in its pack.
pub(super) struct Player {
    pub(super) name: String,
    /// The instance's name in the fleet.
    pub(super) own: String,
    /// The name of this agent.
    pub(super) agent: String,
    pub(super) pack: Pack,
    pub(super) store: Store,
    pub(super) services: Services,
    pub(super) work: watch::Receiver<Work>,
    /// Whether it is the primary.
    pub(super) is_primary: watch::Sender<bool>,
}

impl Player {
    /// Plays until the instance leaves the pack. A primary is demoted before.
    pub(super) async fn play(self) {
        // It is true from before a promotion until after the demotion.
        let (reigns, reigned) = watch::channel(false);
        tokio::select! {
            () = self.lead(reigns) => (),
            () = self.follow(reigned) => (),
        }
    }

    fn key(&self) -> String {
        format!("&pack/{}", self.name)
    }

    async fn lead(&self, reigns: watch::Sender<bool>) {
        let (mut work, begun) = (self.work.clone(), Instant::now());
        loop {
            match work.wait_for(|work| *work != Work::Fails).await.map(|work| *work) {
                Ok(Work::Works) => (),
                Ok(_) | Err(_) => return,
            }
            let holder = tokio::select! {
                holder = self.take(begun) => watch::Sender::new(holder),
                _ = work.wait_for(|work| *work != Work::Works) => continue,
            };
            reigns.send_replace(true);
            let is_demoted = tokio::select! {
                is_demoted = self.reign(&holder, begun) => is_demoted,
                () = self.renew(&holder, begun) => false,
            };
            reigns.send_replace(false);
            if is_demoted {
                // If this fails, the others wait until the lease is over.
                let revision = holder.borrow().revision;
                let _ = timeout(RENEW_EVERY, self.store.delete(&self.key(), Some(revision))).await;
            }
            tokio::select! {
                () = sleep(AGAIN) => (),
                _ = work.wait_for(|work| *work == Work::Ends) => (),
            }
        }
    }

    /// Waits for the lease.
    async fn take(&self, begun: Instant) -> Holder {
        let mut rival = Rival::default();
        loop {
            if let Ok(entry) = self.store.get(&self.key()).await {
                let revision = entry.map_or(Position(0), |it| it.revision);
                if rival.may_take(begun.elapsed(), revision)
                    && let Ok(holder) = self.write(revision, begun).await
                    && holder.holds(begun.elapsed())
                {
                    return holder;
                }
            }
            sleep(READ_EVERY).await;
        }
    }

    async fn write(&self, expected: Position, begun: Instant) -> Result<Holder, StoreError> {
        let (asked, own) = (begun.elapsed(), self.own.clone());
        Ok(Holder { revision: self.store.set(&self.key(), own, Some(expected)).await?, asked })
    }

    /// Keeps writing the lease.
    async fn renew(&self, holder: &watch::Sender<Holder>, begun: Instant) {
        let (mut expected, mut is_unsure) = (holder.borrow().revision, false);
        loop {
            sleep(RENEW_EVERY).await;
            // A write without an answer may have happened.
            if is_unsure
                && let Ok(Some(entry)) = self.store.get(&self.key()).await
                && entry.value == self.own
            {
                expected = entry.revision;
            }
            match self.write(expected, begun).await {
                Ok(renewed) => {
                    (expected, is_unsure) = (renewed.revision, false);
                    holder.send_replace(renewed);
                }
                Err(error) => is_unsure |= !matches!(error, StoreError::Conflict(_)),
            }
        }
    }

    /// Promotes the instance, and demotes it in the end. Returns whether it surely is no primary.
    async fn reign(&self, holder: &watch::Sender<Holder>, begun: Instant) -> bool {
        let (term, mut work) = (holder.borrow().revision, self.work.clone());
        let serve = async {
            match self.run(&self.pack.promote, term, None, HOOK_WITHIN).await {
                Ok(()) => (),
                Err(Failure::Failed(_)) => return None,
                Err(Failure::Late(_)) => return Some("its promotion does not end"),
            }
            tracing::info!("{} on this machine is the primary, term {term}", self.name);
            self.is_primary.send_replace(true);
            let _ = work.wait_for(|work| *work == Work::Fails).await.map(drop);
            Some("it fails or is drained")
        };
        let mut ending = self.work.clone();
        let why = tokio::select! {
            why = serve => why,
            () = self.lost(holder, begun) => Some("this agent was out of touch with most others"),
            _ = ending.wait_for(|work| *work == Work::Ends) => Some("it is withdrawn"),
        };
        let Some(why) = why else { return true };
        self.is_primary.send_replace(false);
        tracing::warn!("{} on this machine is no primary any more: {why}", self.name);
        self.run(&self.pack.demote, term, None, DEMOTE_WITHIN).await.is_ok()
    }

    /// Waits until the lease is over. It goes on while the store waits for this very agent.
    async fn lost(&self, holder: &watch::Sender<Holder>, begun: Instant) {
        while holder.borrow().holds(begun.elapsed()) {
            let status = self.store.status();
            if status
                .is_some_and(|it| it.is_paused && (1..MAJORITY_OF).contains(&it.view.members.len()))
            {
                holder.send_modify(|holder| holder.asked = begun.elapsed());
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Makes the instance follow each new primary.
    async fn follow(&self, mut reigns: watch::Receiver<bool>) {
        let Some(follow) = &self.pack.follow else { return std::future::pending().await };
        let mut followed = None;
        loop {
            sleep(READ_EVERY).await;
            let Ok(Some(lease)) = self.store.get(&self.key()).await else { continue };
            let has_reigned = reigns.has_changed().unwrap_or(false);
            if *reigns.borrow_and_update() || has_reigned || lease.value == self.own {
                followed = None;
            } else if followed.as_ref() != Some(&lease.value)
                && let Some(address) = self.promoted(&lease.value).await
            {
                match self.run(follow, Position::default(), Some(address), HOOK_WITHIN).await {
                    Ok(()) => followed = Some(lease.value),
                    Err(_) => sleep(AGAIN).await,
                }
            }
        }
    }

    /// The address of the instance with this name, once it is the primary.
    async fn promoted(&self, name: &[u8]) -> Option<SocketAddr> {
        let all = self.services.find_in(&ZonePath::root(), &self.name).await.ok()?;
        let serves = |it: &Instance| it.service.has_tag(PRIMARY) && it.service.health.is_usable();
        all.iter().find(|it| it.name().as_bytes() == name && serves(it)).map(|it| it.address)
    }

    async fn run(
        &self,
        command: &str,
        term: Position,
        primary: Option<SocketAddr>,
        within: Duration,
    ) -> Result<(), Failure> {
        let mut variables = vec![("TERM", term.to_string()), ("NAME", self.agent.clone())];
        variables.extend(primary.map(|it| ("PRIMARY", it.ip().to_string())));
        variables.extend(primary.map(|it| ("PRIMARY_PORT", it.port().to_string())));
        hook::run(command, &variables, within).await.inspect_err(|failure| {
            tracing::warn!(command, why = failure.to_string(), "a hook of {} fails", self.name);
        })
    }
}
