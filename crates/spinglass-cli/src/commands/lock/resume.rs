//! The supervisor's thread that reads the agent's answers, and resumes the lock's session after a
//! restart of the agent. It has no deadline of its own: the supervisor goes on watching the lease.

use std::ffi::OsString;
use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use rustix::net::{RecvFlags, SendAncillaryBuffer, SendAncillaryMessage, SendFlags, recv, sendmsg};
use serde::{Deserialize, Serialize};
use spinglass::internal::LockSession;

use super::acquire::connect;
use super::channel::Channel;
use crate::socket::client::Client;
use crate::socket::protocol::{Answer, LockOptions};

const RECONNECT_INTERVAL: Duration = Duration::from_millis(100);

/// A granted request, and the socket at which to repeat it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Holding {
    pub(super) socket: Option<OsString>,
    pub(super) request: LockOptions,
    pub(super) fence: u64,
}

#[derive(Debug)]
pub(super) enum FromAgent {
    Answer(Box<Answer>),
    /// The agent has ended, and the lock lasts until the next one resumes it or its lease runs out.
    Restarting,
    /// The lock is still held, over this connection.
    Resumed(UnixStream),
    /// The next agent has found that the session no longer holds the lock.
    NotHeld,
    /// The agent has ended, and the session cannot be resumed.
    Ended,
}

/// Keeps the latest connection open if the supervisor is killed, until the parent has stopped the
/// command. Its descriptor lies unread in a socket pair that the parent holds too.
#[derive(Debug, Clone)]
pub(super) struct Deposit(Arc<Mutex<Option<[UnixStream; 2]>>>);

impl Deposit {
    pub(super) fn new(pair: [UnixStream; 2]) -> Self {
        Self(Arc::new(Mutex::new(Some(pair))))
    }

    /// Drops the deposited connection.
    fn empty(&self) -> MutexGuard<'_, Option<[UnixStream; 2]>> {
        let pair = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some([_, receiver]) = &*pair {
            let _ = recv(receiver, &mut [0], RecvFlags::DONTWAIT);
        }
        pair
    }

    fn replace(&self, connection: &UnixStream) -> Result<()> {
        let (pair, descriptors) = (self.empty(), [connection.as_fd()]);
        let [sender, _] = pair.as_ref().context("the supervisor is exiting")?;
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut control = SendAncillaryBuffer::new(&mut space);
        control.push(SendAncillaryMessage::ScmRights(&descriptors));
        sendmsg(sender, &[IoSlice::new(&[0])], &mut control, SendFlags::DONTWAIT)?;
        Ok(())
    }

    /// Ends the deposit, so that a suspended parent keeps no lock once the command is gone.
    pub(super) fn close(&self) {
        self.empty().take();
    }
}

/// Starts the thread, which passes all that happens to `report`.
pub(super) fn follow(
    connection: UnixStream,
    mut holding: Holding,
    deposit: Deposit,
    report: impl Fn(FromAgent) + Send + 'static,
) -> io::Result<()> {
    // The agent would release the lock if the request timed out while the command runs.
    (holding.request.waits, holding.request.timeout_ms) = (false, Some(u64::MAX));
    let follow = move || {
        let mut agent = Channel::new(connection);
        loop {
            while let Some(answer) = agent.next() {
                if let Some(event) = holding.event_of(answer, agent.socket()) {
                    report(event);
                }
            }
            if !holding.request.session.is_some_and(LockSession::is_resumable) {
                return report(FromAgent::Ended);
            }
            report(FromAgent::Restarting);
            agent = holding.reconnect(&deposit);
        }
    };
    std::thread::Builder::new().spawn(follow).map(drop)
}

impl Holding {
    fn event_of(&mut self, answer: Answer, connection: &UnixStream) -> Option<FromAgent> {
        Some(match answer {
            Answer::LockSession(session) => {
                self.request.session = Some(session);
                return None;
            }
            Answer::Leased(fence) if fence == self.fence => {
                FromAgent::Resumed(connection.try_clone().ok()?)
            }
            Answer::Leased(_) | Answer::Busy | Answer::WasDone => FromAgent::NotHeld,
            other => FromAgent::Answer(Box::new(other)),
        })
    }

    fn reconnect(&self, deposit: &Deposit) -> Channel {
        let client = Client::at(self.socket.clone().map(Into::into));
        loop {
            std::thread::sleep(RECONNECT_INTERVAL);
            if let Ok(connection) = connect(&client, &self.request) {
                // Closing the connection would release the lock, so a failure must not do that.
                let _ = deposit.replace(&connection);
                return Channel::new(connection);
            }
        }
    }
}
