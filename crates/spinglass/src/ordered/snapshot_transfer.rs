//! The snapshots that this member offers to others. Each is the answer to one call.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut as _, Bytes, BytesMut};
use spinglass_core::crypto::Domain;
use spinglass_order::Life;
use spinglass_order::message::StateName;

use super::position::Position;

/// The largest state.
pub const STATE_BYTES_MAX: usize = 256 << 20;
/// A snapshot of this size needs no thread, and its transfers are not counted.
pub(super) const SMALL_BYTES: usize = 64 << 10;
/// Snapshots retained for other members. A member that asks later gets a newer one.
const MADE_MIN: usize = 2;
/// More are retained within these bounds. On a long path, a joiner repeats its request several
/// times before it can fetch the first snapshot, and each request makes another one.
const MADE_MAX: usize = 32;
const MADE_BYTES_MAX: usize = 8 << 20;
/// Maximum concurrent outgoing transfers, apart from small ones. Further members retry.
pub(super) const SENT_MAX: usize = 8;
/// A transfer fails after this long without progress.
pub(super) const PATIENCE: Duration = Duration::from_secs(5);

/// A snapshot's name and its wire form, which begins with the position of its last message.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct EncodedSnapshot(StateName, Bytes);

impl EncodedSnapshot {
    /// Copies and hashes a snapshot. `None` if it is too large.
    pub(super) fn new(position: Position, state: &[u8]) -> Option<Self> {
        let size = Some(size_of::<u64>() + state.len()).filter(|size| *size <= STATE_BYTES_MAX)?;
        let mut bytes = BytesMut::with_capacity(size);
        bytes.put_u64_le(position.0);
        bytes.put_slice(state);
        Some(Self(StateName { root: root_of(&bytes), bytes: size as u64 }, bytes.freeze()))
    }
}

#[derive(Debug, Default)]
pub(super) struct Snapshots {
    made: VecDeque<(StateName, Bytes)>,
    /// Each large transfer holds a clone.
    transfers: Arc<()>,
}

/// A snapshot that counts as a transfer until its last part has left.
struct Transfer {
    state: Bytes,
    _counted: Arc<()>,
}

impl AsRef<[u8]> for Transfer {
    fn as_ref(&self) -> &[u8] {
        &self.state
    }
}

impl Snapshots {
    pub(super) fn keep(&mut self, EncodedSnapshot(name, state): EncodedSnapshot) -> StateName {
        self.made.retain(|(other, _)| *other != name);
        self.made.push_front((name, state));
        let mut bytes = 0;
        let fitting = self.made.iter().take_while(|(_, state)| {
            bytes += state.len();
            bytes <= MADE_BYTES_MAX
        });
        self.made.truncate(fitting.count().clamp(MADE_MIN, MADE_MAX));
        name
    }

    pub(super) fn get(&self, root: [u8; 16]) -> Option<&Bytes> {
        self.made.iter().find(|(name, _)| name.root == root).map(|(_, state)| state)
    }

    /// A snapshot for another member, unless too many are on their way.
    pub(super) fn serve(&self, root: [u8; 16]) -> Option<Bytes> {
        let state = self.get(root)?.clone();
        if state.len() <= SMALL_BYTES {
            return Some(state);
        }
        let transfer = || Transfer { state, _counted: Arc::clone(&self.transfers) };
        (Arc::strong_count(&self.transfers) <= SENT_MAX).then(transfer).map(Bytes::from_owner)
    }
}

/// The hash that names a snapshot.
pub(super) fn root_of(state: &[u8]) -> [u8; 16] {
    spinglass_crypto::hash(Domain::Piece, state).0
}

/// Converts the ordering protocol's member id to the core's.
pub(super) const fn core_id(life: Life) -> spinglass_core::MemberId {
    spinglass_core::MemberId(life.member.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offered_snapshots_outlast_later_ones_within_bounds() {
        for (bytes, retained) in [(1, 32), (2 << 20, 3), (5 << 20, 2)] {
            let (mut made, state) = (Snapshots::default(), vec![7; bytes]);
            let keep = |at| made.keep(EncodedSnapshot::new(Position(at), &state).unwrap());
            let names: Vec<_> = (0..=retained).map(keep).collect();
            assert!(made.serve(names[0].root).is_none(), "{bytes} bytes");
            assert!(names[1..].iter().all(|it| made.serve(it.root).is_some()), "{bytes} bytes");
        }
    }

    #[test]
    fn concurrent_transfers_of_large_snapshots_are_limited() {
        let mut made = Snapshots::default();
        let mut keep =
            |bytes| made.keep(EncodedSnapshot::new(Position(0), &vec![7; bytes]).unwrap());
        let (small, large) = (keep(1).root, keep(SMALL_BYTES).root);
        let mut transfers: Vec<_> = (0..2 * SENT_MAX).filter_map(|_| made.serve(large)).collect();
        assert_eq!(transfers.len(), SENT_MAX);
        assert!(made.serve(small).is_some());
        transfers.pop();
        assert_eq!(made.serve(large).as_ref(), made.get(large));
    }
}
