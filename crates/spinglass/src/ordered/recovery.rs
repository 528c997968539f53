//! Recovery of a group after a permanent loss of quorum.

use std::time::Duration;

use spinglass_core::MemberId;
use tokio::sync::oneshot;

use super::task::Command;
use super::{Ordered, OrderedError, call};
use crate::env;

/// The time that members get to answer.
const ANSWER_TIME: Duration = Duration::from_secs(2);
/// How often a survey asks within that time, since requests may be lost.
const SURVEY_ROUNDS: u32 = 8;
/// The time in which the new group must work.
const WORKS_WITHIN: Duration = Duration::from_secs(10);

/// The members of a group that are left while most of its keepers do not answer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Survivors {
    /// The surviving members, this one included.
    pub left: Vec<MemberId>,
    /// The number of members that the group had.
    pub members: usize,
    /// Whether the survivors are certain to have everything that was ever delivered.
    pub is_complete: bool,
}

impl Ordered {
    /// Asks which members are left, if this one has not reached a quorum for a while. This
    /// changes nothing: the group resumes by itself when a quorum is back.
    ///
    /// # Errors
    /// The group works, this member waits for its state, or the rules do not let it recover.
    pub async fn survivors(&self) -> Result<Survivors, OrderedError> {
        for round in 0..SURVEY_ROUNDS {
            call(&self.urgent, |answer| Command::Survey { is_new: round == 0, answer }).await??;
            env::sleep(ANSWER_TIME / SURVEY_ROUNDS).await;
        }
        self.status().survivors.ok_or(OrderedError::NotLost)
    }

    /// Continues with the [survivors](Self::survivors) alone. Lost members that return join again.
    ///
    /// That is for a person to decide: members that are only cut off may do the same, and then one
    /// of the two groups gives up what it did since.
    ///
    /// # Errors
    /// The group works again, or survivors do not answer.
    pub async fn recover(&self) -> Result<(), OrderedError> {
        // Members that have voted for a recovery elect no leader, so it goes on without its caller.
        let (urgent, (done, recovered)) = (self.urgent.clone(), oneshot::channel());
        let steps = async move {
            call(&urgent, Command::Recall).await??;
            env::sleep(ANSWER_TIME).await;
            call(&urgent, Command::Recover).await?
        };
        env::spawn(async move { drop(done.send(steps.await)) });
        recovered.await.map_err(|_| OrderedError::Closed)??;
        let mut status = self.status.clone();
        let works = status.wait_for(|status| status.is_member && !status.is_paused);
        match env::timeout(WORKS_WITHIN, works).await {
            Some(Ok(_)) => Ok(()),
            Some(Err(_)) => Err(OrderedError::Closed),
            None => Err(OrderedError::NotRecovered),
        }
    }
}
