//! Recovery of a group after a permanent loss of quorum.

use std::time::Duration;

use spinglass_core::MemberId;
use tokio::sync::oneshot;

use super::commands::Command;
use super::{Ordered, OrderedError, call};
use spinglass_node::env;

/// How long surviving members have to answer a survey or a vote during recovery from a lost quorum.
const ANSWER_TIME: Duration = Duration::from_secs(2);
/// The number of times that the survey of surviving members is sent within `ANSWER_TIME`, since
/// requests may be lost.
const SURVEY_ROUNDS: u32 = 8;
/// How long a recovered group has to resume ordering messages before the recovery fails.
const WORKS_WITHIN: Duration = Duration::from_secs(10);

/// The members of an ordered group that still respond after it has lost its quorum of voting
/// replicas.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Survivors {
    /// The surviving members, this one included.
    pub left: Vec<MemberId>,
    /// The group's total member count, including the members that no longer respond.
    pub members: usize,
    /// Whether the survivors are certain to have everything that was ever delivered.
    pub is_complete: bool,
}

impl Ordered {
    /// Surveys which members still respond after the quorum has been unreachable for a while. It
    /// changes nothing: the group resumes by itself if the quorum returns.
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

    /// Re-creates the group from the [survivors](Self::survivors) alone, after a permanent loss of
    /// quorum. Lost members that return join again.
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
