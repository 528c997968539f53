//! A connection to this machine's agent, or to the same server on the command's own member.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use spinglass::Node;
use spinglass_agent::Agent;
use tokio::io::BufReader;
use tokio::net::UnixStream;

use crate::error::Code;
use crate::join::{Join, check_region_conflict, meet, synchronize};
use crate::socket::client::{Client, next};
use crate::socket::protocol::{Answer, Request};
use crate::socket::server::serve_in_process;

/// How long a command's embedded node waits to find other members, and how long it may take to
/// leave.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) type Link = BufReader<UnixStream>;

/// Sends a request to the local agent and returns the connection. `None` if no agent runs, or the
/// options configure an embedded node.
pub(super) async fn to_agent(
    client: &Client,
    join: &Join,
    request: &Request,
) -> Result<Option<Link>> {
    if join.configures_member() {
        return Ok(None);
    }
    match client.open_stream(request).await {
        Err(error) if Code::of(&error) == Code::NoAgent => Ok(None),
        result => result.map(Some),
    }
}

/// Reads the agent's first answer, turning a refusal into an error. Returns `None` if the agent has
/// disconnected.
pub(super) async fn first_answer(link: &mut Link) -> Result<Option<Answer>> {
    match next(link).await? {
        Some(Answer::Failure(failure)) => bail!(failure),
        Some(Answer::Error(error)) => bail!(error),
        answer => Ok(answer),
    }
}

/// A node that a CLI command runs in its own process when it uses no local agent.
pub(super) struct OwnMember(Arc<Node>);

impl OwnMember {
    pub(super) async fn start(join: &Join) -> Result<Self> {
        Ok(Self(Arc::new(join.start().await?)))
    }

    /// Waits a limited time to find other members and to receive their membership table rows.
    pub(super) async fn meet(&self) -> Result<()> {
        if !meet(&self.0, 2, MEMBER_TIMEOUT).await {
            return check_region_conflict(&self.0).await;
        }
        synchronize(&self.0).await;
        Ok(())
    }

    pub(super) fn link(&self, request: Request) -> Result<Link> {
        serve_in_process(&Agent::new(Arc::downgrade(&self.0)), request)
    }

    /// Flushes the embedded node's pending replies and leaves the fleet, within `MEMBER_TIMEOUT`.
    pub(super) async fn leave(self) {
        // The error is about published messages, and this member has none.
        let _ = self.0.leave(MEMBER_TIMEOUT).await;
    }
}
