//! The handover before an agent stops, and recovery from outside the group.

use std::time::Duration;

use spinglass_core::Node;
use tokio::sync::oneshot;

use super::membership::Start;
use super::{Member, Supervisor};
use crate::env::{self, Instant};
use crate::ordered::{self, OrderedError, Survivors};
use crate::store::beacon::{FRESH, Stage};
use crate::store::placement::{Agent, KEEPERS};
use crate::store::{StoreError, VotingRole};

/// The time limit for handing over this agent's store role at shutdown. It is fixed, since service
/// managers kill an agent that takes too long.
const HANDOVER_MAX: Duration = Duration::from_secs(18);
/// How long to wait for other agents to report their store revisions before recovering from quorum
/// loss.
const INQUIRY: Duration = Duration::from_secs(2);

/// The timeouts for handing over an agent's store role at shutdown; they grow with the longest
/// round-trip time.
#[derive(Debug, Clone, Copy)]
struct Waits {
    /// How long a stopping agent waits for others to report whether they are stopping too, or could
    /// take over its store role.
    answers: Duration,
    /// How long a restarting voter that wants to keep its vote waits for a quorum of the other
    /// voters to respond.
    quorum: Duration,
    /// How long a stopping member waits for a leader, or for its replacement to join if other
    /// members stay.
    successor: Duration,
}

impl Waits {
    fn new(round_trip: Duration) -> Self {
        Self {
            // A poll and its answer, with one repair.
            answers: Duration::from_millis(400) + 2 * round_trip,
            quorum: Duration::from_millis(1_500) + 2 * round_trip,
            // The same, and an election or a join with its state.
            successor: Duration::from_secs(3) + 6 * round_trip,
        }
    }
}

#[derive(Debug)]
pub(super) struct Handover {
    since: Instant,
    /// Whether the agent is stopping only to restart, rather than leaving permanently.
    is_restart: bool,
    /// One sender per caller that waits for the handover; dropping it signals completion.
    waiting: Vec<oneshot::Sender<()>>,
}

#[derive(Debug)]
pub(super) struct Inquiry {
    pub(super) since: Instant,
    pub(super) recovers: bool,
    pub(super) answer: oneshot::Sender<Result<Survivors, StoreError>>,
}

impl Supervisor {
    pub(super) fn begin_handover(&mut self, is_restart: bool, done: oneshot::Sender<()>) {
        let begin = || Handover { since: Instant::now(), is_restart, waiting: Vec::new() };
        self.handover.get_or_insert_with(begin).waiting.push(done);
        self.publish_route();
        self.link.leases.lose_all();
    }

    /// Whether this agent stops for a restart, and could vote again from its log afterwards.
    pub(super) fn may_keep_vote(&self, member: &Member) -> bool {
        self.handover.as_ref().is_some_and(|handover| handover.is_restart)
            && self.files.log.is_some()
            && self.options.role != VotingRole::Client
            && member.status.view.keepers.contains(&self.own)
            && !member.has_resigned
            // In a legacy store, only a view without this agent frees its locks.
            && member.identity.is_some()
    }

    /// Whether enough other voters for a quorum have reported within `age` that they are healthy
    /// and not leaving.
    fn has_quorum_without_own(&self, member: &Member, age: Duration) -> bool {
        let (keepers, failing) = (&member.status.view.keepers, self.failing_keepers());
        let working = self.peers.within(age).filter(|(id, it)| {
            let works = it.stage >= Stage::Live && !it.traits.is_stalled && !failing.contains(id);
            works && !it.is_leaving && keepers.contains(id)
        });
        2 * working.count() > keepers.len()
    }

    /// Returns the number of store members that could take over from this agent, and whether any
    /// non-member has volunteered.
    fn successors(&self, member: &Member) -> (usize, bool) {
        // Programs would hold the only current copy in memory, and end with the machine.
        let spares_programs = self.may_keep_vote(member);
        let may_succeed = |(_, it): &Agent| !(it.is_client || it.is_transient && spares_programs);
        let staying = self.staying(member).into_iter().filter(may_succeed).count();
        (staying, self.volunteers(member).iter().any(may_succeed))
    }

    async fn waits(&self) -> Waits {
        Waits::new(self.node.shared().inspect(Node::longest_rtt).await.unwrap_or_default())
    }

    /// Advances the handover of this agent's store role at shutdown. Returns `true` once it is
    /// over.
    ///
    /// A member leaves the view, so that the others keep their quorum without it. It stays if it
    /// will restart from its log, and is a server or not needed for a quorum meanwhile. If all
    /// members stop together, none leaves: any majority of them can then start the store again.
    pub(super) async fn hand_over(&mut self) -> bool {
        let Some(Handover { since, .. }) = self.handover else { return false };
        let waits = self.waits().await;
        let Some(member) = &self.member else { return true };
        let (waited, has_resigned) = (since.elapsed(), member.has_resigned);
        let (staying, has_volunteers) = self.successors(member);
        let is_leaderless =
            !member.is_live() && !env::is_within(self.live_at.max(Some(since)), waits.successor);
        let has_left = member.replica.group().has_ended();
        // Wait for the others to report whether they stop too. Otherwise, when a whole fleet stops,
        // its members would resign one by one, and only the last could restart the store.
        let has_answers = self.fleet.size == 1 || waited > waits.answers;
        let is_last = staying == 0 && !has_volunteers && has_answers;
        let is_outside = !member.is_inside && !has_resigned;
        let may_stay = self.may_keep_vote(member);
        let is_server = self.options.role == VotingRole::Server;
        let stays =
            may_stay && has_answers && (is_server || self.has_quorum_without_own(member, waited));
        if stays || has_left || is_last || is_leaderless || is_outside || waited > HANDOVER_MAX {
            if has_resigned && member.is_inside {
                self.keep_copy(false).await;
            }
            self.stop_member().await;
            return true;
        }
        // With fewer than three keepers the others are no majority, so waiting cannot help.
        let awaits_quorum =
            may_stay && member.status.view.keepers.len() >= 3 && waited < waits.quorum;
        if has_answers && !awaits_quorum {
            self.resign(waited, waits).await;
        }
        false
    }

    /// Removes the replica of an agent with the client role. It may have one from an earlier role,
    /// or from reconciling its saved copy of the store.
    pub(super) async fn shed_replica(&mut self) {
        let is_client = self.options.role == VotingRole::Client && self.handover.is_none();
        let member = self.member.as_ref().filter(|member| is_client && !member.is_in_doubt());
        if let Some(since) = member.and_then(|member| member.reconciled_at) {
            self.resign(since.elapsed(), self.waits().await).await;
        }
    }

    /// Asks the group to remove the member, once its replacement has had the time to join.
    async fn resign(&mut self, waited: Duration, waits: Waits) {
        let Some(member) = &self.member else { return };
        let (staying, has_volunteers) = self.successors(member);
        let awaits_replacement = has_volunteers && staying < KEEPERS && waited < waits.successor;
        if !member.has_resigned && staying > 0 && !awaits_replacement && member.is_live() {
            member.replica.group().resign().await;
            self.member.iter_mut().for_each(|member| member.has_resigned = true);
        }
    }

    pub(super) async fn answer_inquiry(&mut self) {
        let Some(inquiry) = self.inquiry.take_if(|it| it.since.elapsed() >= INQUIRY) else {
            return;
        };
        let mut result = self.check_recovery();
        if inquiry.recovers && result.is_ok() {
            self.switch(self.known.unwrap_or(crate::store::StoreId::LEGACY)).await;
            self.start(Start::Recover).await;
            if let Some((error, _)) = &self.failure {
                result = Err(error.clone().into());
            }
        }
        let survivors = Survivors { left: vec![self.own], members: 0, is_complete: false };
        let _ = inquiry.answer.send(result.map(|()| survivors));
    }

    /// Checks that this agent may recover the store: no leader is active, and no reachable agent
    /// has a better copy of the state.
    ///
    /// Recovery founds a store from this agent's copy, without any later writes. So it is refused
    /// while the store has a leader, and referred to any agent that is still in the group or has a
    /// newer revision. Agents behind a partition cannot answer: the operator must rule them out.
    fn check_recovery(&self) -> Result<(), StoreError> {
        ordered::may_recover(&self.group)?;
        let own = self.copy.as_ref().map_or(0, |copy| copy.state.applied.0);
        let is_relevant =
            |store: Option<_>| store.is_some() && self.known.is_none_or(|it| Some(it) == store);
        let peers = self.peers.within(FRESH).filter(|(_, beacon)| is_relevant(beacon.store));
        let best = peers.max_by_key(|(_, beacon)| (beacon.stage, beacon.revision));
        let is_inside = self.member.as_ref().is_some_and(|member| member.is_inside);
        match best {
            _ if is_inside || env::is_within(self.live_at, INQUIRY) => {
                Err(OrderedError::NotLost.into())
            }
            Some((_, beacon)) if beacon.stage >= Stage::Live => Err(OrderedError::NotLost.into()),
            Some((id, it))
                if it.stage == Stage::Paused || it.revision > own || self.known.is_none() =>
            {
                Err(StoreError::RecoverElsewhere(id))
            }
            _ if self.known.is_none() => Err(OrderedError::NotLost.into()),
            _ => Ok(()),
        }
    }
}
