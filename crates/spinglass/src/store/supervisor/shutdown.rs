//! The handover before an agent stops, and recovery from outside the group.

use std::time::Duration;

use tokio::sync::oneshot;

use super::Supervisor;
use super::membership::Start;
use crate::env::{self, Instant};
use crate::ordered::{self, OrderedError, Survivors};
use crate::store::StoreError;
use crate::store::beacon::{FRESH, Stage};
use crate::store::placement::KEEPERS;

/// The time in which other agents say whether they stop too, or could take over.
const ANSWERS_WITHIN: Duration = Duration::from_millis(400);
/// The time for which a member waits for a leader, or for its replacement if others stay.
const PATIENCE: Duration = Duration::from_secs(3);
/// The longest handover.
const HANDOVER_MAX: Duration = Duration::from_secs(18);
/// The time in which agents say what they have, before a recovery.
const INQUIRY: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Handover {
    since: Instant,
    has_resigned: bool,
    /// The callers learn of the end when these are dropped.
    waiting: Vec<oneshot::Sender<()>>,
}

#[derive(Debug)]
pub(super) struct Inquiry {
    pub(super) since: Instant,
    pub(super) recovers: bool,
    pub(super) answer: oneshot::Sender<Result<Survivors, StoreError>>,
}

impl Supervisor {
    pub(super) fn begin_handover(&mut self, done: oneshot::Sender<()>) {
        let begin = || Handover { since: Instant::now(), has_resigned: false, waiting: Vec::new() };
        self.handover.get_or_insert_with(begin).waiting.push(done);
        self.publish_route();
        self.link.leases.lose_all();
    }

    /// Takes the next step of a handover. Returns true once it is over.
    ///
    /// A member leaves the view, so that the others keep their quorum without it. If all members
    /// stop together, none does: any majority of them can then start the store again.
    pub(super) async fn hand_over(&mut self) -> bool {
        let Some(Handover { since, has_resigned, .. }) = self.handover else { return false };
        let Some(member) = &self.member else { return true };
        let waited = since.elapsed();
        let (staying, has_volunteers) =
            (self.staying(member).len(), !self.volunteers(member).is_empty());
        let is_leaderless =
            !member.is_live() && !env::is_within(self.live_at.max(Some(since)), PATIENCE);
        let has_left = member.replica.group().has_ended();
        let has_answers = self.fleet.size == 1 || waited > ANSWERS_WITHIN;
        let is_last = staying == 0 && !has_volunteers && has_answers;
        let is_outside = !member.is_inside && !has_resigned;
        if has_left || is_last || is_leaderless || is_outside || waited > HANDOVER_MAX {
            if has_resigned && member.is_inside {
                self.keep_copy(false).await;
            }
            self.stop_member().await;
            return true;
        }
        let awaits_replacement = has_volunteers && staying < KEEPERS && waited < PATIENCE;
        if !has_resigned && has_answers && staying > 0 && !awaits_replacement && member.is_live() {
            member.replica.group().resign().await;
            self.handover.iter_mut().for_each(|handover| handover.has_resigned = true);
        }
        false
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

    /// Checks that no agent that answers is a better one to recover from.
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
