//! Serializes snapshots for other members on threads, so that the group's task is not blocked.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use spinglass_order::Index;
use tokio::sync::oneshot;

use super::application::{Application, Snapshot};
use super::position::Position;
use super::snapshot_transfer::{EncodedSnapshot, SMALL_BYTES};
use spinglass_node::env;

/// The maximum number of snapshots serialized concurrently on background threads. The group's task
/// serializes further ones inline.
const THREADS_MAX: usize = 2;

/// A log index and the encoded snapshot taken at it, or `None` if no snapshot could be made.
pub(super) type Saved = (Index, Option<EncodedSnapshot>);

/// The queue of snapshots being serialized on background threads, oldest first.
#[derive(Debug, Default)]
pub(super) struct SnapshotWriter(VecDeque<(Index, oneshot::Receiver<Option<EncodedSnapshot>>)>);

impl SnapshotWriter {
    /// Starts serializing the application's state. Returns the snapshot if that was done inline, or
    /// `None` if a background thread does it.
    pub(super) fn begin(
        &mut self,
        at: Index,
        position: Position,
        application: &mut dyn Application,
    ) -> Option<Saved> {
        let has_capacity = self.0.len() < THREADS_MAX;
        let snapshot: Snapshot = match has_capacity.then(|| application.snapshot()).flatten() {
            Some(snapshot) => snapshot,
            None => {
                let state = application.save();
                if !has_capacity || state.len() <= SMALL_BYTES {
                    return Some((at, EncodedSnapshot::new(position, &state)));
                }
                Box::new(move || state)
            }
        };
        self.0.push_back((at, env::blocking(move || EncodedSnapshot::new(position, &snapshot()))));
        None
    }

    /// Polls the oldest background serialization, and returns its snapshot if it has finished.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Option<Saved> {
        let (at, thread) = self.0.front_mut()?;
        let Poll::Ready(made) = Pin::new(thread).poll(cx) else { return None };
        let saved = (*at, made.ok().flatten());
        self.0.pop_front();
        Some(saved)
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::sync::mpsc::{Receiver, channel};

    use bytes::Bytes;

    use super::super::application::{Answer, OrderedMessage, OrderedView};
    use super::*;

    /// A test application whose snapshot serialization blocks until the test releases it.
    struct Slow(Vec<Receiver<()>>);

    impl Application for Slow {
        fn message(&mut self, _: &OrderedMessage, _: bool) -> Option<Answer> {
            None
        }

        fn view(&mut self, _: &OrderedView) {}

        fn paused(&mut self, _: bool) {}

        fn save(&mut self) -> Bytes {
            Bytes::from_static(b"state")
        }

        fn snapshot(&mut self) -> Option<Snapshot> {
            let go = self.0.pop()?;
            Some(Box::new(move || go.recv().map(|()| "state".into()).unwrap()))
        }

        fn load(&mut self, _: Position, _: &Bytes) -> bool {
            false
        }
    }

    #[tokio::test]
    async fn snapshots_are_saved_in_the_background_up_to_the_thread_limit() {
        let (goes, waits): (Vec<_>, Vec<_>) = (0..=THREADS_MAX).map(|_| channel()).unzip();
        let (mut saving, mut slow) = (SnapshotWriter::default(), Slow(waits));
        let mut begin = |at| saving.begin(Index(at), Position(at), &mut slow);
        let saved = |at| (Index(at), EncodedSnapshot::new(Position(at), b"state"));
        assert_eq!([begin(1), begin(2), begin(3)], [None, None, Some(saved(3))]);
        for go in goes.iter() {
            go.send(()).unwrap();
        }
        for at in [1, 2] {
            let next = poll_fn(|cx| saving.poll(cx).map_or(Poll::Pending, Poll::Ready));
            assert_eq!(next.await, saved(at));
        }
    }
}
