//! Replicated state machines on an ordered group.

use std::sync::{Arc, PoisonError, RwLock};

use bytes::{BufMut as _, Bytes, BytesMut};
use spinglass_core::MemberId;

use super::application::{Answer, Application, OrderedMessage, OrderedView, Snapshot};
use super::position::Position;
use super::{Deadline, Ordered, OrderedBuilder, OrderedError};

/// The tag byte that precedes each state machine command. It distinguishes commands from empty
/// messages, which serve only as commit barriers.
const COMMAND: u8 = 0;

/// A state that changes by commands alone. Every member applies the same ones in the same order, so
/// it must use no clock, no randomness and nothing else that differs between machines.
pub trait StateMachine: Sized + Send + Sync + 'static {
    /// The result of applying a command, which is returned to the caller that submitted it.
    type Answer: Send + 'static;

    /// Applies a committed command, sent by `from` and ordered at position `at`, and returns its
    /// result.
    fn apply(&mut self, at: Position, from: MemberId, command: &[u8]) -> Self::Answer;

    /// Called when the group's membership changes, with the longest-standing member first. It may
    /// be called again with the same members.
    fn members(&mut self, _at: Position, _members: &[MemberId]) {}

    /// Serializes the state as a snapshot, which joining members load.
    fn save(&self) -> Bytes;

    /// Returns a copy of the state for another thread to serialize while this one keeps applying
    /// commands. Implement it if a large state is much quicker to copy than to serialize, as a
    /// persistent map is. With `None`, this member's calls wait for [`save`](Self::save).
    fn snapshot(&self) -> Option<Self> {
        None
    }

    /// Replaces this state with another member's snapshot.
    ///
    /// # Errors
    /// The snapshot is invalid. Then this one must not have changed.
    fn load(&mut self, bytes: &[u8]) -> Result<(), BadState>;
}

/// The snapshot is invalid for this state machine: a member runs another version of the program.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid snapshot for this group: does another member run a different program?")]
pub struct BadState;

/// A copy of a state that all members of an ordered group hold: cheap to clone.
#[derive(Debug)]
pub struct Replicated<T> {
    ordered: Ordered,
    state: Arc<RwLock<T>>,
}

impl<T> Clone for Replicated<T> {
    fn clone(&self) -> Self {
        Self { ordered: self.ordered.clone(), state: Arc::clone(&self.state) }
    }
}

impl<T: StateMachine> Replicated<T> {
    /// Attaches a local replica of the state machine; call it right after joining the group.
    /// `initial` must be equal at all founding members. Later ones receive the current state.
    ///
    /// # Errors
    /// The group was read or published to before, or has long gone on without a state here. Or this
    /// member has left it.
    pub async fn join(ordered: &Ordered, initial: T) -> Result<Self, OrderedError> {
        let state = Arc::new(RwLock::new(initial));
        ordered.attach(Box::new(Machine(Arc::clone(&state)))).await?;
        Ok(Self { ordered: ordered.clone(), state })
    }

    /// Starts a replica of the state machine with the state `initial`, without waiting for it to
    /// join its ordered group.
    pub(crate) async fn start(builder: OrderedBuilder, initial: T) -> Result<Self, OrderedError> {
        let state = Arc::new(RwLock::new(initial));
        let ordered = builder.start_member(Box::new(Machine(Arc::clone(&state)))).await?;
        Ok(Self { ordered, state })
    }

    /// Replicates a command to all members, and returns the result of applying it here. Waits while
    /// there is no quorum; see [`Ordered::publish`], also for errors.
    ///
    /// # Errors
    /// The command was not applied, or, if this member was left out, may be later.
    pub async fn call(&self, command: impl AsRef<[u8]>) -> Result<T::Answer, OrderedError> {
        self.call_until(command.as_ref(), None).await
    }

    /// Like [`call`](Self::call). In a group with a gate, a command that no leader has by the
    /// deadline is [left out](OrderedError::LeftOut).
    pub(crate) async fn call_until(
        &self,
        command: &[u8],
        deadline: Option<Deadline>,
    ) -> Result<T::Answer, OrderedError> {
        let mut bytes = BytesMut::with_capacity(1 + command.len());
        bytes.put_u8(COMMAND);
        bytes.put_slice(command);
        let (_, answer) = self.ordered.propose(bytes.freeze(), deadline).await?;
        let answer = answer.and_then(|answer| answer.downcast::<T::Answer>().ok());
        answer.map(|answer| *answer).ok_or(OrderedError::Unknown)
    }

    /// Runs `read` on the local replica. Reads are monotonic but may be stale; see
    /// [`sync`](Self::sync).
    pub fn read<R>(&self, read: impl FnOnce(&T) -> R) -> R {
        read(&self.state.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Waits until the local replica has applied every command that completed on any member before
    /// this call.
    ///
    /// # Errors
    /// As [`call`](Self::call).
    pub async fn sync(&self) -> Result<Position, OrderedError> {
        self.ordered.publish(Bytes::new()).await
    }

    /// The ordered group over which this state machine is replicated.
    #[must_use]
    pub const fn group(&self) -> &Ordered {
        &self.ordered
    }
}

/// Adapts a shared `StateMachine` to the `Application` callbacks of an ordered group's task.
struct Machine<T>(Arc<RwLock<T>>);

impl<T: StateMachine> Application for Machine<T> {
    fn message(&mut self, message: &OrderedMessage, is_own: bool) -> Option<Answer> {
        let (&COMMAND, command) = message.payload.split_first()? else { return None };
        let mut state = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let answer = state.apply(message.position, message.from, command);
        is_own.then(|| Box::new(answer) as Answer)
    }

    fn view(&mut self, view: &OrderedView) {
        let mut state = self.0.write().unwrap_or_else(PoisonError::into_inner);
        state.members(view.position, &view.members);
    }

    fn paused(&mut self, _: bool) {}

    fn save(&mut self) -> Bytes {
        self.0.read().unwrap_or_else(PoisonError::into_inner).save()
    }

    fn snapshot(&mut self) -> Option<Snapshot> {
        let copy = self.0.read().unwrap_or_else(PoisonError::into_inner).snapshot()?;
        Some(Box::new(move || copy.save()))
    }

    fn load(&mut self, _: Position, state: &Bytes) -> bool {
        self.0.write().unwrap_or_else(PoisonError::into_inner).load(state).is_ok()
    }
}
