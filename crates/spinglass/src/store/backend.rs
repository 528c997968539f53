//! An agent's way to the store: its own copy, or an agent that has one.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use tokio::sync::watch;
use tokio::time::timeout;

use super::client::Away;
use super::rpc::{Answer, Call, View};
use super::state::{Changed, Holder, State};
use crate::ordered::{OrderedError, Position, Replicated};

/// The time that the first call waits for enough agents to hold the store.
const KEEPERS_WITHIN: Duration = Duration::from_secs(5);
/// Keepers without which the store does not survive the loss of one.
const KEEPERS_MIN: usize = 3;

/// The agent's own copy.
#[derive(Debug, Clone)]
pub(super) struct Replica {
    pub(super) own: MemberId,
    pub(super) state: Replicated<State>,
    pub(super) changed: watch::Receiver<Position>,
}

#[derive(Debug, Clone)]
pub(super) enum Part {
    Here(Replica),
    Away(Arc<Away>),
}

impl Replica {
    /// Waits until the store would survive the loss of an agent. In a fleet of one or two this time
    /// passes in vain.
    pub(super) async fn wait_for_keepers(&self) {
        let _ = timeout(KEEPERS_WITHIN, self.state.group().keepers(KEEPERS_MIN)).await;
    }

    /// Waits until the copy has everything that any caller was answered before.
    pub(super) async fn sync(&self) -> Result<(), OrderedError> {
        loop {
            match self.state.sync().await {
                Ok(_) => return Ok(()),
                // Nothing was changed, so it may be asked again.
                Err(OrderedError::LeftOut | OrderedError::Unknown) => (),
                Err(error) => return Err(error),
            }
        }
    }

    fn holder(&self, session: u64) -> Holder {
        Holder { member: self.own, session }
    }

    /// Waits while a session is in a lock's queue.
    pub(super) async fn wait(&self, name: &str, session: u64) -> Result<(), OrderedError> {
        let mut changed = self.changed.clone();
        let holder = self.holder(session);
        let waits = |state: &State| {
            state.locks.get(name).is_some_and(|lock| lock.waiting.contains(&holder))
        };
        while self.state.read(waits) {
            changed.changed().await.map_err(|_| OrderedError::Closed)?;
        }
        Ok(())
    }

    /// Waits for a change after a place.
    pub(super) async fn watch(&self, since: Position) -> Result<Position, OrderedError> {
        let mut changed = self.changed.clone();
        let at = changed.wait_for(|at| *at > since).await;
        at.map(|at| *at).map_err(|_| OrderedError::Closed)
    }

    pub(super) fn holds(&self, name: &str, session: u64) -> bool {
        let holder = self.holder(session);
        let holds = |state: &State| state.locks.get(name).is_some_and(|it| it.holder == holder);
        self.state.group().status().is_member && self.state.read(holds)
    }
}

impl Part {
    /// Whether the agent that has the store does not answer any more.
    pub(super) fn is_lost(&self) -> bool {
        matches!(self, Self::Away(away) if away.is_lost())
    }

    pub(super) async fn change(&self, change: Bytes) -> Result<Changed, OrderedError> {
        match self {
            Self::Here(copy) => copy.state.call(change).await,
            Self::Away(away) => match away.ask(Call::Change(change)).await? {
                Answer::Changed(changed) => Ok(changed),
                _ => Err(away.give_up()),
            },
        }
    }

    /// Reads a part of the state, with every change that any caller was answered before.
    pub(super) async fn see<T>(
        &self,
        view: &View,
        read: impl FnOnce(&State) -> T,
    ) -> Result<T, OrderedError> {
        match self {
            Self::Here(copy) => {
                copy.sync().await?;
                Ok(copy.state.read(read))
            }
            Self::Away(away) => Ok(read(&away.see(view.clone()).await?)),
        }
    }

    /// Waits while a session is in a lock's queue.
    pub(super) async fn wait(&self, name: &str, session: u64) -> Result<(), OrderedError> {
        match self {
            Self::Here(copy) => copy.wait(name, session).await,
            // The next request for the lock tells whether it is this session's turn.
            Self::Away(away) => away.ask(Call::Wait(name.into(), session)).await.map(drop),
        }
    }

    /// Waits for a change after a place.
    pub(super) async fn watch(&self, since: Position) -> Result<Position, OrderedError> {
        match self {
            Self::Here(copy) => copy.watch(since).await,
            Self::Away(away) => loop {
                match away.ask(Call::Watch(since)).await? {
                    Answer::Done(at) if at > since => return Ok(at),
                    _ => (),
                }
            },
        }
    }

    /// Begins to hold a lock, or to want it.
    pub(super) fn begin(&self, session: u64) {
        if let Self::Away(away) = self {
            away.begin(session);
        }
    }

    pub(super) fn holds(&self, name: &str, session: u64) -> bool {
        match self {
            Self::Here(copy) => copy.holds(name, session),
            Self::Away(away) => away.holds(session),
        }
    }

    /// Ends a session.
    pub(super) fn end(&self, session: u64) {
        if let Self::Away(away) = self {
            away.end(session);
        }
    }
}
