//! The snapshots that this member offers to others. Each is the answer to one call.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut as _, Bytes, BytesMut};
use spinglass_core::crypto::Domain;
use spinglass_order::MemberIncarnation;
use spinglass_order::message::StateName;

use super::position::Position;

/// The maximum size in bytes of an ordered group's state snapshot.
pub const STATE_BYTES_MAX: usize = 256 << 20;
/// Snapshots up to this size are encoded without a background thread, and are exempt from the limit
/// on concurrent transfers.
pub(super) const SMALL_BYTES: usize = 64 << 10;
/// The number of recent snapshots retained for other members regardless of size. A member that asks
/// too late gets a newer one.
const MADE_MIN: usize = 2;
/// The maximum number of retained snapshots, within `MADE_BYTES_MAX`. Over a high-latency path, a
/// joiner retries several times before fetching the first, and each retry creates another.
const MADE_MAX: usize = 32;
const MADE_BYTES_MAX: usize = 8 << 20;
/// The maximum number of concurrent outgoing transfers of large snapshots. Further requesters must
/// retry.
pub(super) const SENT_MAX: usize = 8;
/// A snapshot transfer fails after this long without progress.
pub(super) const PATIENCE: Duration = Duration::from_secs(5);

/// A snapshot's id (hash and size) and its wire encoding, which begins with the position of its
/// last message.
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
    /// A token whose reference count tracks the large snapshot transfers in progress, each of which
    /// holds a clone.
    transfers: Arc<()>,
}

/// The bytes of an outgoing snapshot, which count against the limit on concurrent transfers until
/// fully sent and dropped.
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

    /// Returns the snapshot with hash `root` for sending; `None` if it is unknown or too many large
    /// transfers are in progress.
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
pub(super) const fn core_id(peer: MemberIncarnation) -> spinglass_core::MemberId {
    spinglass_core::MemberId(peer.member.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn older_snapshots_stay_available_up_to_the_count_and_byte_limits() {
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
