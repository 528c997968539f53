//! Asks the agent for a lock. No signal is handled yet: one that ends the process closes the
//! connection, which withdraws the request. After a restart of the agent, the request is repeated.

use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use spinglass::internal::LockSession;
use spinglass_agent::kv::TIMEOUT;

use super::LockCommand;
use super::channel::{Channel, Received};
use super::resume::Holding;
use crate::error::Code;
use crate::output::Format;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, LockOptions, Request};
use crate::socket::reconnect::Outage;

/// The extra time that the CLI waits beyond the agent's lock timeout, so that the agent can report
/// why it failed.
const MARGIN: Duration = Duration::from_secs(1);

/// The outcome of a request for a lock.
#[derive(Debug)]
pub(super) enum Acquired {
    Held(Grant),
    Busy,
    WasDone,
}

/// A lock that is held as long as the connection is open.
#[derive(Debug)]
pub(super) struct Grant {
    pub(super) connection: UnixStream,
    pub(super) holding: Holding,
}

pub(super) fn acquire(name: &str, options: &LockCommand, format: Format) -> Result<Acquired> {
    // As with flock(1), a timeout of zero means not to wait for another holder.
    let waits = !options.tries && options.timeout != Some(Duration::ZERO);
    let timeout = options.timeout.filter(|timeout| !timeout.is_zero());
    let timeout = timeout.or_else(|| (!waits).then_some(TIMEOUT));
    let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
    let request = LockOptions {
        name: name.into(),
        waits,
        once: options.once.clone(),
        lease: true,
        timeout_ms: timeout.map(millis),
        lease_ms: options.lease.map(millis),
        session: (!options.end_with_agent).then(LockSession::random),
    };
    let mut waiter = Waiter { request, deadline, outage: Outage::default() };
    let mut connection = connect(&options.client, &waiter.request)?;
    let answer = loop {
        match waiter.answer(&connection)? {
            Some(answer) => break answer,
            None => connection = waiter.reconnect(&options.client, format)?,
        }
    };
    let fence = match answer {
        Answer::Leased(fence) => fence,
        Answer::Busy => return Ok(Acquired::Busy),
        Answer::WasDone => return Ok(Acquired::WasDone),
        Answer::Error(error) => bail!(error),
        Answer::Failure(failure) => bail!(failure),
        _ => return Err(unexpected()),
    };
    let socket = options.client.socket.clone().map(Into::into);
    let holding = Holding { socket, request: waiter.request, fence };
    Ok(Acquired::Held(Grant { connection, holding }))
}

fn millis(time: Duration) -> u64 {
    time.as_millis().try_into().unwrap_or(u64::MAX)
}

fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

/// Sends a request for a lock to the agent. Returns the connection, which blocks.
pub(super) fn connect(client: &Client, request: &LockOptions) -> Result<UnixStream> {
    let connection = block_on(async {
        Ok(client.open_stream(&Request::Lock(request.clone())).await?.into_inner().into_std()?)
    })?;
    connection.set_nonblocking(false)?;
    Ok(connection)
}

struct Waiter {
    request: LockOptions,
    deadline: Option<Instant>,
    outage: Outage,
}

impl Waiter {
    /// The time until the deadline, plus `margin`. It fails once that has passed.
    fn time_left(&self, margin: Duration) -> Result<Option<Duration>> {
        let deadline = self.deadline.and_then(|deadline| deadline.checked_add(margin));
        let left = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        ensure!(
            left != Some(Duration::ZERO),
            Code::Unavailable
                .with(format!("timed out waiting for the lock {:?}", self.request.name))
        );
        Ok(left)
    }

    /// Waits for the outcome of the request; `None` if the agent has ended.
    fn answer(&mut self, connection: &UnixStream) -> Result<Option<Answer>> {
        let mut agent = Channel::new(connection.try_clone()?);
        loop {
            match agent.receive(self.time_left(MARGIN)?) {
                Received::Message(Answer::LockSession(session)) => {
                    self.request.session = Some(session);
                    self.outage.end();
                }
                Received::Message(answer) => return Ok(Some(answer)),
                Received::Nothing => (),
                Received::Closed => return Ok(None),
            }
        }
    }

    /// Repeats the request at the next agent.
    fn reconnect(&mut self, client: &Client, format: Format) -> Result<UnixStream> {
        ensure!(
            self.request.session.is_some_and(LockSession::is_resumable),
            Code::Unavailable
                .with("the agent has ended, so the command was not run: try again once it is back")
        );
        loop {
            block_on(self.outage.wait(format))?;
            self.request.timeout_ms = self.time_left(Duration::ZERO)?.map(millis);
            if let Ok(connection) = connect(client, &self.request) {
                return Ok(connection);
            }
        }
    }
}
