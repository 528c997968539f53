//! The task of each copy: it follows a leader, campaigns when there is none, and leads.
//!
//! A candidate first asks the holders whether it could win, so that one which is cut off disturbs
//! nobody. It then takes the next epoch from the store, and *fences* a quorum with it. It wins if
//! none of their logs is later than its own.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use spinglass_node::env::{self, Instant};
use tokio::sync::{Notify, watch};

use super::alarms::Trouble;
use super::leader::Leader;
use super::peers::Peer;
use super::replica::{Replica, View};
use crate::descriptor::Descriptor;
use crate::entry::Id;
use crate::limits::election_quorum;
use crate::link::{DISK_PATIENCE, PATIENCE, lock};
use crate::log::Completeness;
use crate::wire::{CopyCall, Failure, Standing};

/// The pause between campaigns grows by this step, up to the maximum.
const PAUSE_STEP: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// A holder leaves the election to a better one only for this time, since that may be cut off.
const DEFERENCE: Duration = Duration::from_secs(3);
const ALARM_AFTER: Duration = Duration::from_secs(15);
/// A leader that resigns has a faulty disk or was replaced, so it lets the others go first.
const REST: Duration = Duration::from_secs(1);

#[derive(Debug)]
enum Role {
    /// With the epoch and the run of the leader that has fenced this copy last.
    Follower(Option<Fenced>),
    /// It is taking an epoch, or has one and prepares to lead.
    Candidate,
    Leader(Weak<Leader>),
}

#[derive(Debug)]
struct Fenced {
    epoch: u64,
    run: u64,
    peer: watch::Receiver<Peer>,
}

#[derive(Debug)]
pub(super) struct Duties {
    replica: Arc<Replica>,
    role: Mutex<Role>,
    role_changed: Notify,
}

impl Duties {
    pub(super) fn new(replica: Arc<Replica>) -> Self {
        Self { replica, role: Mutex::new(Role::Follower(None)), role_changed: Notify::new() }
    }

    pub(super) const fn replica(&self) -> &Arc<Replica> {
        &self.replica
    }

    pub(super) fn leader(&self) -> Option<Arc<Leader>> {
        match &*lock(&self.role) {
            Role::Leader(leader) => leader.upgrade(),
            _ => None,
        }
    }

    /// Whether the descriptor names this member as the leader, although it does not lead.
    pub(super) fn is_unled(&self) -> bool {
        matches!(*lock(&self.role), Role::Follower(_))
            && self.replica.watch().borrow().descriptor.leader == self.replica.link().own()
    }

    pub(super) fn standing(&self) -> Standing {
        let View { descriptor, completeness, shape, holes, .. } = self.replica.view();
        let has_leader = self.has_leader(&descriptor);
        Standing { descriptor, completeness, shape, holes, has_leader }
    }

    fn has_leader(&self, descriptor: &Descriptor) -> bool {
        let role = lock(&self.role);
        let Role::Follower(fenced) = &*role else { return true };
        let Some(fenced) = fenced.as_ref().filter(|it| it.epoch == descriptor.version.epoch) else {
            return false;
        };
        match &*fenced.peer.borrow() {
            Peer::Unknown => true,
            Peer::Answering(pong) => pong.run == fenced.run && !pong.unled.contains(&descriptor.id),
            Peer::Silent => false,
        }
    }

    /// Adopts a descriptor at the request of the leader that it names.
    pub(super) async fn fence(&self, descriptor: &Descriptor, run: u64) -> Result<(), Failure> {
        self.replica.adopt(descriptor).await.map_err(|_| Failure::Unavailable)?;
        let is_latest = self.replica.view().descriptor == *descriptor;
        if is_latest && descriptor.leader != self.replica.link().own() {
            let peer = self.replica.host().peers.watch(descriptor.leader);
            *lock(&self.role) =
                Role::Follower(Some(Fenced { epoch: descriptor.version.epoch, run, peer }));
            self.wake();
        }
        Ok(())
    }

    /// Ends the pause between two campaigns.
    pub(super) fn wake(&self) {
        self.role_changed.notify_one();
    }

    pub(super) async fn run(&self) {
        loop {
            self.follow().await;
            let elected = self.campaign().await;
            self.replica.set_trouble(Trouble::Quorum, None);
            if let Some(descriptor) = elected {
                self.lead(descriptor).await;
                self.step_down();
                env::sleep(REST).await;
            }
        }
    }

    fn step_down(&self) {
        let mut role = lock(&self.role);
        if !matches!(*role, Role::Follower(_)) {
            *role = Role::Follower(None);
        }
    }

    /// Returns once no leader is within reach.
    async fn follow(&self) {
        let mut view = self.replica.watch();
        loop {
            let mut peer = match &*lock(&self.role) {
                Role::Follower(Some(fenced)) => fenced.peer.clone(),
                _ => return,
            };
            peer.mark_unchanged();
            let descriptor = view.borrow_and_update().descriptor.clone();
            if !self.has_leader(&descriptor) {
                return;
            }
            tokio::select! {
                biased;
                () = self.role_changed.notified() => (),
                _ = view.changed() => (),
                _ = peer.changed() => (),
            }
        }
    }

    /// Returns the descriptor under which this member leads, or `None` once another does.
    async fn campaign(&self) -> Option<Descriptor> {
        let (began, mut pause) = (Instant::now(), Duration::ZERO);
        let mut outranked = None;
        loop {
            let own = self.standing();
            if own.has_leader {
                return None;
            }
            let peers = &self.replica.host().peers;
            let others = self.others(&own.descriptor);
            let _pings: Vec<_> = others.iter().map(|other| peers.watch(*other)).collect();
            let standings = self.canvass(&own.descriptor).await;
            if self.could_win(&own, &standings, &mut outranked) {
                if let Ok(Some(descriptor)) = self.take_epoch(&own).await {
                    return Some(descriptor);
                }
                self.step_down();
            }
            let is_led = standings.iter().any(|(_, standing)| standing.has_leader);
            let is_holder = own.descriptor.holders.contains(&self.replica.link().own());
            let says = || {
                let damage = if own.may_vote() {
                    ""
                } else {
                    ", and this agent's copy is damaged or incomplete"
                };
                format!("the journal {:?} has no leader{damage}", self.replica.level())
            };
            let is_stuck = is_holder && !is_led && began.elapsed() > ALARM_AFTER;
            self.replica.set_trouble(Trouble::Quorum, is_stuck.then(says));
            pause = (pause + PAUSE_STEP).min(PAUSE_MAX);
            env::timeout(pause, self.role_changed.notified()).await;
        }
    }

    fn others(&self, descriptor: &Descriptor) -> Vec<Id> {
        let own = self.replica.link().own();
        descriptor.holders.iter().copied().filter(|holder| *holder != own).collect()
    }

    /// Asks the other holders for their standings, and adopts any later descriptor of theirs.
    async fn canvass(&self, descriptor: &Descriptor) -> Vec<(Id, Standing)> {
        let (replica, request) = (&self.replica, self.replica.request(CopyCall::Standing));
        let mut others = self.others(descriptor);
        others.retain(|other| !replica.host().peers.is_silent(*other));
        let calls =
            others.iter().map(|it| replica.link().call::<Standing>(*it, &request, PATIENCE));
        let mut standings = Vec::new();
        for (other, answer) in others.iter().zip(join_all(calls).await) {
            let Ok(standing) = answer else { continue };
            if standing.descriptor.version > descriptor.version {
                // The replica raises an alarm, and this member then cannot win.
                let _ = replica.adopt(&standing.descriptor).await;
            }
            standings.push((*other, standing));
        }
        standings
    }

    /// `outranked` is the time since which this member could win, but another would be better.
    fn could_win(
        &self,
        own: &Standing,
        others: &[(Id, Standing)],
        outranked: &mut Option<Instant>,
    ) -> bool {
        let (id, descriptor) = (self.replica.link().own(), &own.descriptor);
        // A holder that still follows this member has not noticed its restart.
        let objects = |it: &Standing| {
            it.has_leader && it.descriptor.leader != id
                || it.descriptor.version > descriptor.version
        };
        let votes = 1 + others.iter().filter(|(_, it)| votes_for(it, own)).count();
        if !own.may_vote()
            || !descriptor.holders.contains(&id)
            || others.iter().any(|(_, standing)| objects(standing))
            || votes < election_quorum(descriptor.holders.len())
        {
            *outranked = None;
            return false;
        }
        // The longest log has least to read again, and the last leader spreads the work as before.
        let merit = |id: Id, it: &Standing| (it.shape.rank(), id == descriptor.leader, id);
        let is_best = others.iter().all(|(other, standing)| {
            !standing.may_vote() || merit(*other, standing) < merit(id, own)
        });
        let waited = outranked.get_or_insert_with(Instant::now).elapsed();
        match self.replica.had_room() {
            true => is_best || waited > DEFERENCE,
            false => waited > 2 * DEFERENCE,
        }
    }

    /// Takes the next epoch, and returns its descriptor if a quorum then votes for this member.
    async fn take_epoch(&self, own: &Standing) -> Result<Option<Descriptor>, Failure> {
        let (replica, link) = (&self.replica, self.replica.link());
        let stored = link.directory().get(replica.level()).await?;
        if stored.descriptor.as_ref() != Some(&own.descriptor) {
            // A journal's founder has yet to write the store.
            if stored.descriptor.is_some() || own.completeness != Completeness::Founded {
                replica.host().reconcile.notify_one();
            }
            return Ok(None);
        }
        if replica.view().descriptor != own.descriptor {
            return Ok(None);
        }
        *lock(&self.role) = Role::Candidate;
        let descriptor = own.descriptor.led_by(link.own());
        if !link.directory().swap(&stored, &descriptor).await? {
            return Ok(None);
        }
        replica.adopt(&descriptor).await.map_err(|_| Failure::Unavailable)?;
        // An earlier leader may have appended until now.
        let own = self.standing();
        if own.descriptor != descriptor || !own.may_vote() {
            return Ok(None);
        }
        let run = replica.host().run;
        let fence = CopyCall::Fence { descriptor: descriptor.clone(), run, is_founding: false };
        let request = replica.request(fence);
        let fence = |other: Id| link.call::<Standing>(other, &request, DISK_PATIENCE);
        let mut answers: FuturesUnordered<_> =
            self.others(&descriptor).into_iter().map(fence).collect();
        let mut votes = 1;
        while votes < election_quorum(descriptor.holders.len()) {
            match answers.next().await {
                Some(Ok(it)) if it.descriptor == descriptor && votes_for(&it, &own) => votes += 1,
                Some(_) => (),
                None => return Ok(None),
            }
        }
        Ok(Some(descriptor))
    }

    async fn lead(&self, descriptor: Descriptor) {
        let (journal, epoch) = (self.replica.level(), descriptor.version.epoch);
        let mut view = self.replica.watch();
        let leading = async {
            let leader = match Leader::take_over(Arc::clone(&self.replica), descriptor).await {
                Ok(leader) => leader,
                Err(reason) => return reason,
            };
            {
                let mut role = lock(&self.role);
                if matches!(*role, Role::Candidate) {
                    *role = Role::Leader(Arc::downgrade(&leader));
                }
            }
            tracing::info!(journal, epoch, "this agent leads a journal");
            leader.run().await
        };
        let reason = tokio::select! {
            biased;
            _ = view.wait_for(|view| view.descriptor.version.epoch != epoch) => "it was replaced",
            reason = leading => reason,
        };
        tracing::info!(journal, epoch, reason, "this agent has stopped leading a journal");
    }
}

fn votes_for(voter: &Standing, candidate: &Standing) -> bool {
    voter.may_vote() && voter.shape.rank() <= candidate.shape.rank()
}
