//! An agent's access to the store: its own replica, or that of another agent.
//!
//! `OrderedError::Unknown` from a read means that it may be repeated on the next backend.

use std::time::Duration;

use super::client::Remote;
use super::codec;
use super::command::{Change, Changed, Extended};
use super::lease_length::Renewal;
use super::replica::Replica;
use super::rpc::{Answer, Call, View};
use super::snapshot::Snapshot;
use super::state::State;
use crate::ordered::{OrderedError, Position};

#[derive(Debug, Clone)]
pub(super) enum Backend {
    Local(Replica),
    Remote(Remote),
}

impl Backend {
    pub(super) fn is_usable(&self) -> bool {
        match self {
            Self::Local(replica) => !replica.group().has_ended(),
            Self::Remote(remote) => !remote.is_suspect(),
        }
    }

    /// Whether both backends refer to the same replica, with no restart of it in between.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Local(one), Self::Local(other)) => one.run == other.run,
            (Self::Remote(one), Self::Remote(other)) => {
                (one.server, one.run, one.is_suspect())
                    == (other.server, other.run, other.is_suspect())
            }
            _ => false,
        }
    }

    pub(super) async fn propose(&self, change: &Change) -> Result<Changed, OrderedError> {
        let remote = match self {
            Self::Local(replica) => return replica.propose(change).await,
            Self::Remote(remote) => remote,
        };
        let answer = match change {
            Change::Keys(_) | Change::Extended(Extended::DeletePrefix(_)) => {
                remote.write(codec::change(change)).await?
            }
            // These replace no value if they come late. A lock then expires with its lease.
            _ => remote.ask(Call::Change(codec::change(change))).await?,
        };
        match answer {
            Answer::Changed(changed) => Ok(changed),
            _ => Err(remote.suspect()),
        }
    }

    /// The round trip to the replica; zero if it is unknown.
    pub(super) async fn round_trip(&self) -> Duration {
        let Self::Remote(remote) = self else { return Duration::ZERO };
        let server = remote.server;
        let rtt = remote.calls.shared().inspect(move |node| node.rtt(server)).await;
        // The average needs many seconds to follow a queue that has just filled.
        rtt.flatten().map_or(Duration::ZERO, |rtt| rtt.smoothed().max(rtt.latest()))
    }

    /// Renews the leases of lock sessions. Returns the sessions that are still alive, and the lease
    /// length granted.
    pub(super) async fn renew(&self, request: Renewal) -> Result<Renewal, OrderedError> {
        match self {
            Self::Local(replica) => replica.renew(request).await,
            Self::Remote(remote) => match remote.ask(Call::Alive(request.encode())).await? {
                Answer::Alive(numbers) => Ok(Renewal::decode(numbers)),
                _ => Err(remote.suspect()),
            },
        }
    }

    /// Performs a linearizable read of a key or the locks: it sees every change acknowledged before
    /// the call.
    pub(super) async fn read<T>(
        &self,
        view: &View,
        read: impl FnOnce(&State) -> T,
    ) -> Result<T, OrderedError> {
        match self {
            Self::Local(replica) => replica.read_current(read).await,
            Self::Remote(remote) => Ok(read(&remote.read_view(view.clone()).await?.1)),
        }
    }

    pub(super) async fn snapshot(&self, prefix: &str) -> Result<Snapshot, OrderedError> {
        match self {
            Self::Local(replica) => {
                // The copy is cheap, and lets commands go on while it is listed.
                let copy = |state: &State| (state.history.last(), state.entries.clone());
                let (revision, entries) = replica.read_current(copy).await?;
                Ok(Snapshot::of(revision, &entries, prefix))
            }
            Self::Remote(remote) => remote.snapshot(prefix).await,
        }
    }

    /// Waits until a session leaves a lock's wait queue. With a remote replica, returns after a few
    /// seconds at most.
    pub(super) async fn wait_in_queue(&self, name: &str, session: u64) {
        match self {
            Self::Local(replica) => replica.wait_in_queue(name, session).await,
            Self::Remote(remote) => drop(remote.ask(Call::Wait(name.into(), session)).await),
        }
    }

    /// Waits until the store applies any client command after revision `since`, and returns the new
    /// revision.
    pub(super) async fn changed(&self, since: Position) -> Result<Position, OrderedError> {
        match self {
            Self::Local(replica) => Ok(replica.changed(since).await),
            Self::Remote(remote) => loop {
                match remote.ask(Call::Watch(since)).await? {
                    Answer::Done(at) if at > since => return Ok(at),
                    _ => (),
                }
            },
        }
    }
}
