//! Packs: services of which one instance is the primary, such as a database and its standbys.
//!
//! The primary holds a [lease](super::lease) in the fleet's store; the revision with which it began
//! is its term. Hooks change the service itself: `promote`, `demote`, and `follow` at the others.
//!
//! Invariants:
//! - A primary that cannot renew its lease is demoted before another one is promoted: by its agent,
//!   or by the [watchdog](super::watchdog) if the agent is killed or frozen.
//! - An instance follows only the holder of the lease.
//! - An instance runs one hook at a time.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::process::Stdio;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass::env::{Instant, Scoped, sleep, timeout};
use spinglass::{
    Alarm, Instance, Instances, Node, OrderedError, Position, Services, Store, StoreError, StoreId,
    ZonePath,
};
use tokio::sync::watch;

use super::hook::{self, Failure};
use super::lease::{HOLDS_FOR, Holder, Lease, Rival};
use super::watchdog::{Slots, Watchdog};

/// The tag of the instance that is the primary.
pub(super) const PRIMARY: &str = "primary";
const ALARM: &str = "pack";
/// The timeout of the `promote` hook, which makes an instance primary. The `follow` hook gets much
/// longer, since it may have to copy a large database.
const PROMOTE_TIMEOUT: Duration = Duration::from_secs(120);
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(24 * 3600);
/// The delay before retrying a failed hook, and before a former primary campaigns again, so that
/// other instances get a chance.
const AGAIN: Duration = Duration::from_secs(3);
const RENEW_EVERY: Duration = Duration::from_secs(1);
const READ_EVERY: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The minimum number of voting replicas for the store's quorum to survive the loss of this agent.
const MAJORITY_OF: usize = 3;

/// The shell commands that change an instance's role in a failover group (pack), which has one
/// elected primary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pack {
    /// The shell command that makes the local instance the primary. If it fails, another instance
    /// gets to try.
    pub promote: String,
    /// Stops the local instance from being the primary: it must take no more writes.
    pub demote: String,
    /// Makes the local instance follow another primary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<String>,
}

/// Whether a service instance is currently eligible to be elected primary of its failover group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    Works,
    Fails,
    /// The instance is being withdrawn and leaves its failover group.
    Ends,
}

/// The configuration and channels with which one service instance takes part in its failover
/// group's elections.
pub(super) struct Player {
    pub(super) name: String,
    /// The name that identifies this service instance across the fleet.
    pub(super) own: String,
    /// The name of this agent.
    pub(super) agent: String,
    pub(super) pack: Pack,
    pub(super) node: Weak<Node>,
    pub(super) store: Store,
    pub(super) services: Services,
    pub(super) work: watch::Receiver<Work>,
    /// Whether the instance is the primary.
    pub(super) is_primary: watch::Sender<bool>,
}

impl Player {
    /// Takes part in primary elections until the instance leaves its failover group. A primary is
    /// demoted before this returns.
    pub(super) async fn play(self) {
        let variables = vec![("NAME", self.agent.clone())];
        let watchdog = Watchdog::new(&self.own, &self.pack.demote, Slots::Primary, variables);
        let key = LeaseKey {
            store: self.store.clone(),
            name: format!("&pack/{}", self.name),
            own: self.own.clone().into(),
            epoch: Instant::now(),
        };
        let (has_alarm, undemoted) = Default::default();
        Member { player: self, key, watchdog, undemoted, has_alarm }.run().await;
    }
}

/// The store key that holds a failover group's lease. Its value is the primary's name, or empty
/// after a release.
#[derive(Clone)]
struct LeaseKey {
    store: Store,
    name: String,
    own: Bytes,
    /// The instant from which the lease's timestamps are measured.
    epoch: Instant,
}

/// The state of this instance's term as primary: its lease, and whether it was revoked or the
/// instance demoted.
#[derive(Debug, Clone, Copy)]
struct Tenure {
    holder: Holder,
    /// Whether the store has refused to renew the primary's lease.
    is_revoked: bool,
    /// Whether the instance was demoted; `None` until that has succeeded or failed.
    is_demoted: Option<bool>,
}

/// Waits for a call to the store, but no longer than the lease's TTL.
async fn bounded<T>(call: impl Future<Output = Result<T, StoreError>>) -> Result<T, StoreError> {
    timeout(HOLDS_FOR, call).await.unwrap_or_else(|| Err(OrderedError::Unknown.into()))
}

impl LeaseKey {
    /// Reads the lease and its holder's name.
    async fn read(&self) -> Result<(Lease, Bytes), StoreError> {
        Ok(match bounded(self.store.get(&self.name)).await? {
            None => (Lease::Missing, Bytes::new()),
            Some(entry) if entry.value.is_empty() => (Lease::Released(entry.revision), entry.value),
            Some(entry) => (Lease::Held(entry.revision), entry.value),
        })
    }

    async fn write(&self, value: Bytes, expected: Position) -> Result<Holder, StoreError> {
        let asked = self.epoch.elapsed();
        let revision = bounded(self.store.set(&self.name, value, Some(expected))).await?;
        Ok(Holder { revision, asked })
    }

    /// Renews the primary's lease until its term ends, then releases the lease if demotion
    /// succeeded. Retries while the store has no quorum, so that the next election need not wait
    /// for the lease to expire.
    async fn keep(self, tenure: Arc<watch::Sender<Tenure>>) {
        let (mut expected, mut is_unsure) = (tenure.borrow().holder.revision, false);
        let mut changes = tenure.subscribe();
        loop {
            let _ = timeout(RENEW_EVERY, changes.wait_for(|it| it.is_demoted.is_some())).await;
            let is_demoted = tenure.borrow().is_demoted;
            let value = match is_demoted {
                None => self.own.clone(),
                Some(true) => Bytes::new(),
                Some(false) => return,
            };
            match self.write(value, expected).await {
                Ok(_) if is_demoted.is_some() => return,
                Ok(Holder { revision, asked }) => {
                    (expected, is_unsure) = (revision, false);
                    tenure.send_modify(|it| {
                        it.holder = Holder { revision, asked: asked.max(it.holder.asked) };
                    });
                }
                // The other write may be an own one whose outcome was unknown.
                Err(StoreError::Conflict(_)) if is_unsure => match self.read().await {
                    Ok((lease, holder)) if holder == self.own => expected = lease.revision(),
                    Ok(_) => break,
                    Err(_) => sleep(READ_EVERY).await,
                },
                Err(StoreError::Conflict(_) | StoreError::Replaced) => break,
                Err(_) => {
                    is_unsure = true;
                    sleep(READ_EVERY).await;
                }
            }
        }
        tenure.send_modify(|it| it.is_revoked = true);
    }
}

/// The state that a service instance keeps across its campaigns to become primary.
struct Candidate {
    rival: Rival,
    /// The id of the store from which the lease was last read, to detect that the store was
    /// replaced.
    store: Option<StoreId>,
    /// The earliest time at which this instance may try to become primary again.
    from: Instant,
    /// The task that [renews or releases](LeaseKey::keep) the lease of this instance's last term as
    /// primary.
    keeping: Vec<Scoped>,
}

/// The runtime state of a service instance in a failover group: its lease key, watchdog and alarm.
struct Member {
    player: Player,
    key: LeaseKey,
    watchdog: Watchdog,
    /// The term as primary from which this instance still has to step down, because its `demote`
    /// hook has not yet succeeded.
    undemoted: watch::Sender<Option<Position>>,
    has_alarm: watch::Sender<bool>,
}

impl Member {
    async fn run(&self) {
        let mut work = self.player.work.clone();
        let (rival, keeping) = (Rival::default(), Vec::new());
        let mut candidate = Candidate { rival, store: None, from: Instant::now(), keeping };
        tokio::select! {
            biased;
            () = self.recover() => (),
            _ = work.wait_for(|work| *work == Work::Ends) => return,
        }
        loop {
            let leader = watch::Sender::new(None);
            let holder = tokio::select! {
                biased;
                holder = self.campaign(&mut candidate, &leader) => holder,
                holder = self.stand_by(&leader) => match holder {},
                _ = work.wait_for(|work| *work == Work::Ends) => break,
            };
            candidate.rival.note_primary();
            let tenure = Tenure { holder, is_revoked: false, is_demoted: None };
            let tenure = Arc::new(watch::Sender::new(tenure));
            candidate.keeping.push(Scoped::spawn(self.key.clone().keep(Arc::clone(&tenure))));
            let is_demoted = self.lead(&tenure).await;
            tenure.send_modify(|it| it.is_demoted = Some(is_demoted));
            candidate.from = Instant::now() + AGAIN;
        }
        // If the release takes longer, the others wait until the lease is over.
        if let Some(keeping) = candidate.keeping.pop() {
            let _ = timeout(RENEW_EVERY, keeping.join()).await;
        }
        self.clear_alarm();
    }

    /// Demotes the instance if it held the primary's lease before the agent restarted. The watchdog
    /// that should have demoted it may have been killed along with the agent.
    async fn recover(&self) {
        loop {
            match self.key.read().await {
                Ok((lease, holder)) if holder == self.key.own => {
                    // The lease may be nearly over, and nobody must take it during the demotion.
                    let renewal = self.key.write(holder, lease.revision());
                    let _ = tokio::join!(renewal, self.demote(lease.revision()));
                    return;
                }
                Ok(_) => return,
                Err(_) => sleep(READ_EVERY).await,
            }
        }
    }

    /// Polls the lease until this instance acquires it. Meanwhile sends the name of any other
    /// holder to `leader`.
    async fn campaign(
        &self,
        Candidate { rival, store, from, keeping }: &mut Candidate,
        leader: &watch::Sender<Option<Bytes>>,
    ) -> Holder {
        let is_candidate = || *self.player.work.borrow() == Work::Works && Instant::now() >= *from;
        loop {
            let id = self.key.store.report().id;
            if let Ok((lease, name)) = self.key.read().await
                && id == self.key.store.report().id
            {
                let now = self.key.epoch.elapsed();
                if id.and_then(|id| store.replace(id)).is_some_and(|before| Some(before) != id) {
                    rival.note_new_store(now, lease);
                }
                leader.send_replace(Some(name).filter(|it| !it.is_empty() && *it != self.key.own));
                if lease == Lease::Missing
                    && self.instances().await.iter().any(|it| it.service.has_tag(PRIMARY))
                {
                    rival.note_primary();
                }
                if rival.may_take(now, lease) && is_candidate() {
                    // It would mistake the new lease for that of the last term.
                    for task in keeping.drain(..) {
                        task.cancel().await;
                    }
                    let taken = self.key.write(self.key.own.clone(), lease.revision()).await;
                    if let Some(holder) = taken.ok().filter(|it| it.holds(self.key.epoch.elapsed()))
                    {
                        return holder;
                    }
                }
            }
            sleep(READ_EVERY).await;
        }
    }

    /// Serves one term as primary: promotes the instance, waits for the term to end, and demotes
    /// it. Returns whether it is certainly no longer primary.
    async fn lead(&self, tenure: &watch::Sender<Tenure>) -> bool {
        let Player { name, pack, is_primary, .. } = &self.player;
        let Holder { revision: term, asked } = tenure.borrow().holder;
        let (mut work, mut ending) = (self.player.work.clone(), self.player.work.clone());
        if *work.borrow() != Work::Works {
            return self.undemoted.borrow().is_none();
        }
        self.watchdog.extend(self.key.epoch + asked + HOLDS_FOR);
        let serve = async {
            let variables = self.variables(term, None);
            let promote =
                self.watchdog.start(0, term.0, &pack.promote, &variables, PROMOTE_TIMEOUT);
            match self.logged(&pack.promote, promote.await) {
                Ok(()) => self.clear_alarm(),
                Err(failure @ Failure::Failed(_)) => {
                    self.report_failure("promote", &failure);
                    return None;
                }
                Err(Failure::Late(_)) => return Some("its promotion does not end"),
            }
            tracing::info!("{name} on this machine is the primary, term {term}");
            is_primary.send_replace(true);
            let _ = work.wait_for(|work| *work == Work::Fails).await.map(drop);
            Some("it fails or is drained")
        };
        let why = tokio::select! {
            // After a freeze, the lease comes first: the watchdog may have killed `promote`.
            biased;
            why = self.lost(tenure) => Some(why),
            _ = ending.wait_for(|work| *work == Work::Ends) => Some("it is withdrawn"),
            why = serve => why,
        };
        let Some(why) = why else {
            // A `promote` that fails leaves no primary.
            self.watchdog.deactivate(0);
            return self.undemoted.borrow().is_none();
        };
        is_primary.send_replace(false);
        tracing::warn!("{name} on this machine is no primary any more: {why}");
        self.demote(term).await
    }

    /// Waits until the lease is over, and returns the reason.
    async fn lost(&self, tenure: &watch::Sender<Tenure>) -> &'static str {
        let epoch = self.key.epoch;
        loop {
            let Tenure { holder, is_revoked, .. } = *tenure.borrow();
            if is_revoked {
                return "its lease is not in the store any more";
            }
            if !holder.holds(epoch.elapsed()) {
                return "this agent could not renew its lease";
            }
            if !self.watchdog.extend(epoch + holder.asked + HOLDS_FOR) {
                return "its watchdog has ended";
            }
            if self.store_needs_this_agent() {
                tenure.send_modify(|it| it.holder.asked = epoch.elapsed());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Whether the store is paused and cannot form a quorum without this agent. No other instance
    /// can then take the lease, so the primary keeps it.
    fn store_needs_this_agent(&self) -> bool {
        self.player.store.status().is_some_and(|status| {
            let (members, keepers) = (status.view.members.len(), status.view.keepers.len());
            let is_small = (1..MAJORITY_OF).contains(&members) && keepers == members;
            status.is_paused && is_small && !status.is_follower
        })
    }

    /// Runs `demote`. Returns whether it succeeded; if not, [`Self::stand_by`] tries again.
    async fn demote(&self, term: Position) -> bool {
        let Player { name, pack, .. } = &self.player;
        self.undemoted.send_replace(Some(term));
        let demoted = self.watchdog.stop(0, term.0, &self.variables(term, None)).await;
        let Err(failure) = self.logged(&pack.demote, demoted) else {
            self.clear_alarm();
            return true;
        };
        let text = format!("{name} may still be a primary: the hook `demote` {failure}");
        self.raise_alarm(text, "stop the service or fix the hook: the agent keeps trying");
        false
    }

    /// Raises the failover alarm for a failed hook. Does nothing while a failed demotion is
    /// outstanding, so that its more serious alarm is not replaced.
    fn report_failure(&self, hook: &str, failure: &Failure) {
        if self.undemoted.borrow().is_none() {
            let text = format!("{}: the hook `{hook}` {failure}", self.player.name);
            self.raise_alarm(text, "remove the cause: the agent keeps trying");
        }
    }

    fn raise_alarm(&self, text: String, advice: &str) {
        if let Some(node) = self.player.node.upgrade() {
            node.raise_alarm(Alarm::new(ALARM, text, advice));
            self.has_alarm.send_replace(true);
        }
    }

    /// Clears the failover alarm and any pending demotion, after a successful hook has put the
    /// instance in its proper role.
    fn clear_alarm(&self) {
        self.undemoted.send_replace(None);
        if self.has_alarm.send_replace(false)
            && let Some(node) = self.player.node.upgrade()
        {
            node.clear_alarm(ALARM);
        }
    }

    /// Makes the instance follow each new primary, and repeats a demotion that has failed.
    async fn stand_by(&self, leaders: &watch::Sender<Option<Bytes>>) -> Infallible {
        let mut followed = None;
        loop {
            sleep(READ_EVERY).await;
            let undemoted = *self.undemoted.borrow();
            let mut has_failed = match undemoted {
                Some(term) => !self.demote(term).await,
                None => false,
            };
            let leader = leaders.borrow().clone();
            if let (None, Some(name)) = (&self.player.pack.follow, &leader)
                && !has_failed
                && *self.has_alarm.borrow()
                && self.promoted(name).await.is_some()
            {
                self.clear_alarm();
            }
            if let (Some(follow), Some(name)) = (&self.player.pack.follow, &leader)
                && leader != followed
                && let Some(address) = self.promoted(name).await
            {
                let variables = self.variables(Position::default(), Some(address));
                let mut leaders = leaders.subscribe();
                let ran = tokio::select! {
                    biased;
                    ran = hook::run(follow, Stdio::null(), &variables, FOLLOW_TIMEOUT) => ran,
                    _ = leaders.wait_for(|new| new.is_some() && *new != leader) => continue,
                };
                let ran = self.logged(follow, ran);
                has_failed = ran.inspect_err(|it| self.report_failure("follow", it)).is_err();
                if !has_failed {
                    followed = leader;
                    self.watchdog.deactivate(0);
                    self.clear_alarm();
                }
            }
            if has_failed {
                sleep(AGAIN).await;
            }
        }
    }

    async fn instances(&self) -> Instances {
        let Player { services, name, .. } = &self.player;
        services.find_in(&ZonePath::root(), name).await.unwrap_or_default()
    }

    /// The address of the instance with this name, once it is the primary.
    async fn promoted(&self, name: &[u8]) -> Option<SocketAddr> {
        let all = self.instances().await;
        let serves = |it: &Instance| it.service.has_tag(PRIMARY) && it.service.health.is_usable();
        all.iter().find(|it| it.name().as_bytes() == name && serves(it)).map(|it| it.address)
    }

    fn variables(
        &self,
        term: Position,
        primary: Option<SocketAddr>,
    ) -> Vec<(&'static str, String)> {
        let mut variables = vec![("TERM", term.to_string()), ("NAME", self.player.agent.clone())];
        variables.extend(primary.map(|it| ("PRIMARY", it.ip().to_string())));
        variables.extend(primary.map(|it| ("PRIMARY_PORT", it.port().to_string())));
        variables
    }

    fn logged(&self, command: &str, result: Result<(), Failure>) -> Result<(), Failure> {
        result.inspect_err(|failure| {
            let name = &self.player.name;
            tracing::warn!(command, why = failure.to_string(), "a hook of {name} fails");
        })
    }
}
