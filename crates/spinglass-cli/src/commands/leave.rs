//! `spinglass leave`: stops the local agent gracefully.

use anyhow::Result;
use serde::Serialize;

use crate::ending;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;

/// The output of `leave --json`.
#[derive(Debug, Serialize)]
struct Left {
    left: bool,
}

/// Runs `spinglass leave`: asks the local agent to leave the fleet gracefully, and waits for it to
/// stop.
///
/// # Errors
/// No agent runs, it does not answer, or it could not hand its vote or its jobs over.
pub(crate) async fn leave(client: &Client, format: Format) -> Result<Verdict> {
    let socket = client.find_socket().await?;
    let gone = socket.leave(ending::STOP_TIMEOUT).await?;
    format.print(&Left { left: gone }, |left| {
        String::from(if left.left { "it has left\n" } else { "it is still leaving\n" })
    })?;
    Ok(Verdict::from(gone))
}
