//! Recovery of a group after a permanent loss of quorum.

use std::time::Duration;

use spinglass_core::MemberId;

use super::task::Command;
use super::{Ordered, OrderedError, call};
use crate::env;

/// The time that members get to answer.
const ANSWER_TIME: Duration = Duration::from_secs(2);
/// The time in which the new group must work.
const WORKS_WITHIN: Duration = Duration::from_secs(10);

/// The members of a group that are left while most of its keepers do not answer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Survivors {
    /// The members, this one included.
    pub left: Vec<MemberId>,
    /// How many there were.
    pub members: usize,
    /// Whether they surely have everything that was ever delivered.
    pub is_complete: bool,
}

impl Ordered {
    /// Asks which members are left, if this one has not reached a quorum for a while. Nothing
    /// changes for those that can still continue.
    ///
    /// # Errors
    /// The group works, this member waits for its state, or the rules do not let it recover.
    pub async fn survivors(&self) -> Result<Survivors, OrderedError> {
        call(&self.urgent, Command::Recall).await??;
        env::sleep(ANSWER_TIME).await;
        self.status().survivors.ok_or(OrderedError::NotLost)
    }

    /// Continues with the [survivors](Self::survivors) alone. Lost members that return join again.
    ///
    /// That is for a person to decide: members that are only cut off may do the same, and then one
    /// of the two groups gives up what it did since.
    ///
    /// # Errors
    /// The survivors were not asked for, the group works again, or survivors do not answer.
    pub async fn recover(&self) -> Result<(), OrderedError> {
        call(&self.urgent, Command::Recover).await??;
        let mut status = self.status.clone();
        let works = status.wait_for(|status| status.is_member && !status.is_paused);
        match env::timeout(WORKS_WITHIN, works).await {
            Some(Ok(_)) => Ok(()),
            Some(Err(_)) => Err(OrderedError::Closed),
            None => Err(OrderedError::NotRecovered),
        }
    }
}
