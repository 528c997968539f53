//! Waits for members, and diagnoses why they are missing.

use std::fmt;
use std::time::Duration;

use spinglass_core::{Node as CoreNode, Reject};

use super::Node;
use spinglass_node::env;
use spinglass_node::error::Closed;
use spinglass_node::shared::Shared;
use spinglass_node::start::AGENT_KEY;

/// How long `wait_for_members` waits before it logs possible reasons why members are missing.
const DOUBT: Duration = Duration::from_secs(5);
/// The maximum number of unresponsive addresses listed when a wait for members times out.
const SILENT_MAX: usize = 4;

/// The reason why a wait for members has failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WaitError {
    /// The wait timed out. The error has the numbers of `known` and `wanted` members, this member's
    /// `region`, and possible `reasons`.
    #[error(transparent)]
    Absent(#[from] Absent),
    /// The node was closed or dropped.
    #[error(transparent)]
    Closed(#[from] Closed),
}

/// The error for a wait that timed out before enough members were known, with possible causes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Absent {
    /// The number of known members, this one included.
    pub known: usize,
    /// The number of members to wait for.
    pub wanted: usize,
    /// The region of this member, such as `/usa/ithaca`.
    pub region: String,
    /// Possible reasons why members are missing, each as a human-readable sentence.
    pub reasons: Vec<String>,
}

impl fmt::Display for Absent {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { known, wanted, region, reasons } = self;
        write!(formatter, "{known} of {wanted} members are known in the region {region}")?;
        reasons.iter().try_for_each(|reason| write!(formatter, "; {reason}"))
    }
}

impl std::error::Error for Absent {}

impl Node {
    /// Waits until at least `count` members are known, this one included. After some seconds, the
    /// log lists possible reasons why they are missing.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn wait_for_members(&self, count: usize) -> Result<(), Closed> {
        match self.wait_for_members_within(count, DOUBT).await {
            Ok(()) => return Ok(()),
            Err(WaitError::Closed(closed)) => return Err(closed),
            Err(WaitError::Absent(absent)) => tracing::warn!("waiting for members: {absent}"),
        }
        self.wait(count).await
    }

    /// Waits for members like [`wait_for_members`](Self::wait_for_members), with a time limit.
    ///
    /// # Errors
    /// Too few members arrived in time, for the reasons in the error; or the node is gone.
    pub async fn wait_for_members_within(
        &self,
        count: usize,
        time: Duration,
    ) -> Result<(), WaitError> {
        match env::timeout(time, self.wait(count)).await {
            Some(waited) => Ok(waited?),
            None => Err(self.absent(count).await?.into()),
        }
    }

    /// Waits until this new member, having [met another one](Self::wait_for_members), also knows
    /// its region's subscribers. That takes a round trip or two, or 0.6 s if the other members are
    /// also new. Messages published before then reach those subscribers
    /// only if they were sent within half a second of each other.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn wait_until_synchronized(&self) -> Result<(), Closed> {
        self.shared().wait_until_synchronized().await
    }

    /// Whether this member knows all live members of its region, and the region has capacity for
    /// it.
    pub async fn knows_members(&self) -> bool {
        self.shared().inspect(|node| node.table().knows_members()).await.unwrap_or(false)
    }

    async fn wait(&self, count: usize) -> Result<(), Closed> {
        let mut node_status = self.running.status.clone();
        node_status
            .wait_for(|node_status| node_status.members >= count)
            .await
            .map(|_| ())
            .map_err(|_| Closed)
    }

    async fn absent(&self, wanted: usize) -> Result<Absent, Closed> {
        let seen =
            self.shared().inspect(|node| (node.table().region().to_string(), in_the_way(node)));
        let (region, seen) = seen.await.ok_or(Closed)?;
        let known = self.member_count();
        let mut reasons: Vec<String> = seen.into_iter().collect();
        reasons.extend(agent_in_the_way(self.shared()));
        let traffic = self.traffic().await;
        let silent = traffic.iter().filter(|it| it.heard.is_none());
        let silent: Vec<String> =
            silent.map(|it| it.address.to_string()).take(SILENT_MAX).collect();
        if !silent.is_empty() {
            reasons.push(format!("nothing is received from {}", silent.join(", ")));
        }
        let stats = self.stats().await.protocol;
        if stats.rejected(Reject::Unsealed) + stats.rejected(Reject::Epoch) > 0 {
            let why = "received datagrams are encrypted with another group key: give all members \
                       the same";
            reasons.push(why.into());
        }
        if reasons.is_empty() {
            reasons.push("no other member has answered: give one's address with `seeds`".into());
        }
        Ok(Absent { known, wanted, region, reasons })
    }
}

fn in_the_way(node: &CoreNode) -> Option<String> {
    let region = node.region_in_the_way()?;
    Some(format!("a member that answers is in the region {region}: take that with `region`"))
}

fn agent_in_the_way(shared: &Shared) -> Option<String> {
    let active = shared.alarms.active();
    let alarm = active.into_iter().find(|alarm| alarm.kind == AGENT_KEY)?;
    Some(format!("{}: {}", alarm.says, alarm.advice))
}
