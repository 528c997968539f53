//! The agent's side of `spinglass lock`: holds a lock as long as the client's connection is open.
//!
//! An agent that stops closes the connection of a resumable session without an answer, as one that
//! is killed does. The client then resumes its session at the next agent.

use std::pin::pin;
use std::time::Duration;

use anyhow::Result;
use spinglass::internal::{LockSession, is_stopping};
use spinglass::{Guard, Locked};
use spinglass_agent::{Agent, Caller};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::reply;
use crate::error::Failure;
use crate::socket::protocol::{Answer, Finished, LEASE_QUERY, LockOptions};

/// The maximum length in bytes of a request line from a client that holds a lock.
const LINE_BYTES_MAX: u64 = 4_096;
/// How often the agent checks whether a waiter's session has become resumable.
const SESSION_CHECK: Duration = Duration::from_millis(250);

struct Connection<'a> {
    agent: &'a Agent,
    client: BufReader<UnixStream>,
    /// The session as the client knows it.
    session: Option<LockSession>,
}

/// Acquires and holds a lock on behalf of `client`. Returns when the lock is refused, released or
/// lost, or the client disconnects.
pub(crate) async fn serve(
    agent: &Agent,
    request: &LockOptions,
    client: BufReader<UnixStream>,
) -> Result<()> {
    let mut connection = Connection { agent, client, session: request.session };
    if let Some(session) = request.session {
        reply(&mut connection.client, &Answer::LockSession(session)).await?;
    }
    let options = request.session.map(LockSession::options).unwrap_or_default();
    let options = options.wait(request.waits).once(request.once.as_deref());
    let options = options.lease(request.lease_ms.map(Duration::from_millis));
    let (owner, timeout) = (Caller::owner(), request.timeout_ms.map(Duration::from_millis));
    let mut locked = pin!(agent.lock_with(&owner, &request.name, &options, timeout));
    let locked = loop {
        connection.update_session().await?;
        tokio::select! {
            biased;
            // The client has given up.
            _ = connection.client.read_u8() => return Ok(()),
            locked = &mut locked => break locked,
            () = tokio::time::sleep(SESSION_CHECK) => (),
        }
    };
    let answer = match locked {
        Ok(Locked::Held(guard)) => {
            connection.update_session().await?;
            reply(&mut connection.client, &Answer::Leased(guard.fence().0)).await?;
            return connection.hold(guard).await;
        }
        Ok(Locked::Busy) => Answer::Busy,
        Ok(Locked::WasDone) => Answer::WasDone,
        Err(error) => Answer::Failure(Failure::of(&error.into())),
    };
    connection.finish(&answer).await
}

impl Connection<'_> {
    async fn hold(mut self, guard: Guard) -> Result<()> {
        let Finished { is_done } = loop {
            let mut line = String::new();
            let mut limited = (&mut self.client).take(LINE_BYTES_MAX);
            let read = tokio::select! {
                biased;
                () = guard.lost() => return self.finish(&Answer::LockLost).await,
                read = limited.read_line(&mut line) => read?,
            };
            if read == 0 {
                return Ok(());
            }
            if !serde_json::from_str::<&str>(&line).is_ok_and(|text| text == LEASE_QUERY) {
                break serde_json::from_str(&line)?;
            }
            self.update_session().await?;
            // If the lock has just been lost, the next turn reports that.
            let left = guard.time_left();
            if !left.is_zero() {
                reply(&mut self.client, &Answer::LeaseLeft(left.as_millis().try_into()?)).await?;
            }
        };
        let released = self.agent.unlock(guard, is_done).await;
        let answer =
            released.map_or_else(|error| Answer::Error(error.to_string()), |()| Answer::Done);
        self.finish(&answer).await
    }

    /// Notifies the client when its session becomes resumable, or ceases to be.
    async fn update_session(&mut self) -> Result<()> {
        let (Some(known), Ok(store)) = (self.session, self.agent.store()) else { return Ok(()) };
        let session = known.at(store);
        if session != known {
            self.session = Some(session);
            reply(&mut self.client, &Answer::LockSession(session)).await?;
        }
        Ok(())
    }

    /// Sends the last answer, unless it is a failure that the next agent may not have.
    async fn finish(&mut self, answer: &Answer) -> Result<()> {
        let is_failure = matches!(answer, Answer::LockLost | Answer::Error(_) | Answer::Failure(_));
        let is_resumable = self.session.is_some_and(LockSession::is_resumable);
        if is_failure && is_resumable && self.agent.store().is_ok_and(is_stopping) {
            return Ok(());
        }
        reply(&mut self.client, answer).await
    }
}
