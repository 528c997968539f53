//! The agent's side of `spinglass lock`: holds a lock as long as the client's connection is open.

use std::time::Duration;

use anyhow::Result;
use spinglass::{Guard, Locked};
use spinglass_agent::{Agent, Caller};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::reply;
use crate::error::Failure;
use crate::socket::protocol::{Answer, Finished, LEASE_QUERY, LockOptions};

/// The maximum length in bytes of a request line from a client that holds a lock.
const LINE_BYTES_MAX: u64 = 4_096;

/// Acquires and holds a lock on behalf of `client`. Returns when the lock is refused, released or
/// lost, or the client disconnects.
pub(crate) async fn serve(
    agent: &Agent,
    options: &LockOptions,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let timeout = options.timeout_ms.map(Duration::from_millis);
    let LockOptions { name, waits, once, .. } = options;
    let owner = Caller::owner();
    let locked = tokio::select! {
        locked = agent.lock(&owner, name, *waits, once.as_deref(), timeout) => locked,
        // The client has given up.
        _ = client.read_u8() => return Ok(()),
    };
    let answer = match locked {
        Ok(Locked::Held(guard)) => {
            let granted = if options.lease { Answer::Leased } else { Answer::Locked };
            reply(&mut client, &granted(guard.fence().0)).await?;
            return hold(agent, guard, client).await;
        }
        Ok(Locked::Busy) => Answer::Busy,
        Ok(Locked::WasDone) => Answer::WasDone,
        // Released clients know neither leases nor error codes.
        Err(error) if options.lease => Answer::Failure(Failure::of(&error.into())),
        Err(error) => Answer::Error(error.to_string()),
    };
    reply(&mut client, &answer).await
}

async fn hold(agent: &Agent, guard: Guard, mut client: BufReader<UnixStream>) -> Result<()> {
    let Finished { is_done } = loop {
        let mut line = String::new();
        let mut limited = (&mut client).take(LINE_BYTES_MAX);
        let read = tokio::select! {
            biased;
            () = guard.lost() => return reply(&mut client, &Answer::LockLost).await,
            read = limited.read_line(&mut line) => read?,
        };
        if read == 0 {
            return Ok(());
        }
        if !serde_json::from_str::<&str>(&line).is_ok_and(|text| text == LEASE_QUERY) {
            break serde_json::from_str(&line)?;
        }
        let left_ms = guard.time_left().as_millis().try_into()?;
        reply(&mut client, &Answer::LeaseLeft(left_ms)).await?;
    };
    let released = agent.unlock(guard, is_done).await;
    let answer = released.map_or_else(|error| Answer::Error(error.to_string()), |()| Answer::Done);
    reply(&mut client, &answer).await
}
