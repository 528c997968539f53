//! Signs bursts, and verifies their packets one by one or in runs. `packet.rs` has the format.
//!
//! Invariant: a packet passes only if a member that knows nothing of its burst would accept it,
//! too. So all of its path is checked, since it is forwarded as it came.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use smallvec::SmallVec;

use super::packet::{BURST_PACKETS_MAX, HASH_BYTES, PacketRef, depth};
use crate::id::StreamId;
use crate::security::crypto::{Crypto, Domain, Hash, PublicKey, Signature};
use crate::wire::Put;

/// Keeps a burst's signature from being valid for anything else.
const SIGNING_DOMAIN: &[u8] = b"spinglass burst v1";
/// Verified bursts remembered. When full, the one used first is forgotten: its packets then cost
/// one more signature check.
const BURSTS_MAX: usize = 32;

/// Signs a burst: given each packet's leaf, appends to each its proof.
pub fn sign_burst(packets: &mut [Vec<u8>], crypto: &mut dyn Crypto) {
    let leaves: Vec<&[u8]> = packets.iter().map(Vec::as_slice).collect();
    let tree = SignedTree::new(&leaves, crypto);
    (0..).zip(packets).for_each(|(index, packet)| tree.put_proof(index, packet));
}

/// The hash tree of a new burst, and the signature of its root.
#[derive(Debug)]
pub(super) struct SignedTree {
    /// The leaves first, without the root.
    levels: Vec<Vec<Hash>>,
    signature: Signature,
    count: u8,
}

impl SignedTree {
    pub(super) fn new(leaves: &[&[u8]], crypto: &mut dyn Crypto) -> Self {
        let count = leaves.len().min(BURST_PACKETS_MAX);
        let mut level = Vec::with_capacity(count.next_power_of_two());
        crypto.hash_many(Domain::Leaf, leaves, &mut level);
        let mut levels = Vec::with_capacity(depth(count));
        level.resize(count.next_power_of_two(), Hash::default());
        while level.len() > 1 {
            levels.push(level.clone());
            hash_pairs(&mut level, crypto);
        }
        let root = level.first().copied().unwrap_or_default();
        let count = u8::try_from(count).unwrap_or(u8::MAX);
        Self { levels, signature: crypto.sign(&signed_bytes(root, count)), count }
    }

    /// Appends the proof of a leaf.
    pub(super) fn put_proof(&self, index: u8, buffer: &mut Vec<u8>) {
        for (above, level) in self.levels.iter().enumerate() {
            let sibling = usize::from(index) >> above ^ 1;
            buffer.put(&level.get(sibling).copied().unwrap_or_default().0);
        }
        buffer.put(&self.signature.0);
        buffer.put(&[index, self.count]);
    }
}

/// Replaces pairs of siblings by their parents.
fn hash_pairs(level: &mut Vec<Hash>, crypto: &mut dyn Crypto) {
    const PAIRS_MAX: usize = BURST_PACKETS_MAX / 2;
    let mut joined = SmallVec::<[_; PAIRS_MAX]>::new();
    joined.extend(level.as_chunks().0.iter().map(|[left, right]| join(*left, *right)));
    let mut inputs = SmallVec::<[&[u8]; PAIRS_MAX]>::new();
    inputs.extend(joined.iter().map(<[u8; 2 * HASH_BYTES]>::as_slice));
    level.clear();
    crypto.hash_many(Domain::Node, &inputs, level);
}

fn join(left: Hash, right: Hash) -> [u8; 2 * HASH_BYTES] {
    let mut joined = [0; 2 * HASH_BYTES];
    let (low, high) = joined.split_at_mut(HASH_BYTES);
    low.copy_from_slice(&left.0);
    high.copy_from_slice(&right.0);
    joined
}

fn signed_bytes(root: Hash, count: u8) -> Vec<u8> {
    let mut signed = Vec::with_capacity(SIGNING_DOMAIN.len() + HASH_BYTES + 1);
    signed.put(SIGNING_DOMAIN);
    signed.put_u8(count);
    signed.put(&root.0);
    signed
}

/// The verified parts of recent bursts' trees: a burst costs one signature check, and most of its
/// packets one or two node hashes.
#[derive(Debug, Default)]
pub struct VerifiedBursts {
    bursts: VecDeque<Burst>,
}

#[derive(Debug)]
struct Burst {
    stream: StreamId,
    signature: Signature,
    count: u8,
    /// Verified hashes as a heap: the root at 1, the children of k at 2k and 2k + 1. With each
    /// hash, its whole path is known.
    tree: Vec<Option<Hash>>,
}

impl VerifiedBursts {
    /// Whether a packet, whose leaf hashes to `leaf`, is its sender's. Counts a signature check in
    /// `checks` if it took one.
    pub fn verify(
        &mut self,
        packet: &PacketRef<'_>,
        leaf: Hash,
        key: &PublicKey,
        checks: &mut u64,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let at = self.position(packet);
        let known = |position| self.known(at, position);
        let mut position =
            usize::from(packet.count).next_power_of_two() + usize::from(packet.index);
        let mut hash = leaf;
        let mut found = Found::new();
        let mut siblings = packet.path.iter().copied().map(Hash);
        loop {
            match known(position) {
                Some(verified) if verified == hash => break,
                Some(_) => return false,
                None => found.push((position, hash)),
            }
            let Some(sibling) = siblings.next() else {
                if !is_signed(packet, hash, key, checks, crypto) {
                    return false;
                }
                break;
            };
            found.push((position ^ 1, sibling));
            let (left, right) = if position & 1 == 0 { (hash, sibling) } else { (sibling, hash) };
            hash = crypto.hash(Domain::Node, &join(left, right));
            position >>= 1;
        }
        if siblings.enumerate().any(|(up, sibling)| known(position >> up ^ 1) != Some(sibling)) {
            return false;
        }
        self.remember(at, packet, &found);
        true
    }

    /// The same for packets that [follow](PacketRef::follows) each other, in one pass over their
    /// tree. `false`: at least one of them is invalid.
    pub(super) fn verify_run<'a>(
        &mut self,
        packets: impl DoubleEndedIterator<Item = &'a PacketRef<'a>> + Clone,
        key: &PublicKey,
        checks: &mut u64,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let Some((first, last)) = packets.clone().next().zip(packets.clone().next_back()) else {
            return true;
        };
        let leaves: Vec<&[u8]> = packets.clone().map(|packet| packet.leaf).collect();
        let mut level = Vec::with_capacity(leaves.len() + 2);
        crypto.hash_many(Domain::Leaf, &leaves, &mut level);
        for (up, (before, after)) in first.path.iter().zip(last.path).enumerate() {
            let position = |packet: &PacketRef<'_>| usize::from(packet.index) >> up;
            // Siblings outside the run come from the paths at its ends.
            if position(first) & 1 == 1 {
                level.insert(0, Hash(*before));
            }
            if position(last) & 1 == 0 {
                level.push(Hash(*after));
            }
            let sibling = |packet| level.get((position(packet) ^ 1) - (position(first) & !1));
            if packets.clone().any(|it| it.path.get(up) != sibling(it).map(|hash| &hash.0)) {
                return false;
            }
            hash_pairs(&mut level, crypto);
        }
        let (at, root) = (self.position(first), level.first().copied().unwrap_or_default());
        if let Some(verified) = self.known(at, ROOT) {
            return verified == root;
        }
        let is_valid = is_signed(first, root, key, checks, crypto);
        if is_valid {
            self.remember(at, first, &[(ROOT, root)]);
        }
        is_valid
    }

    fn position(&self, packet: &PacketRef<'_>) -> Option<usize> {
        // The newest first: packets of one burst come together.
        self.bursts.iter().rposition(|burst| {
            burst.count == packet.count
                && burst.signature.0 == *packet.signature
                && burst.stream == packet.header.stream
        })
    }

    fn known(&self, burst: Option<usize>, position: usize) -> Option<Hash> {
        *self.bursts.get(burst?)?.tree.get(position)?
    }

    fn remember(&mut self, at: Option<usize>, packet: &PacketRef<'_>, found: &[(usize, Hash)]) {
        if packet.count == 1 {
            return;
        }
        if at.is_none() {
            if self.bursts.len() >= BURSTS_MAX {
                self.bursts.pop_front();
            }
            self.bursts.push_back(Burst {
                stream: packet.header.stream,
                signature: Signature(*packet.signature),
                count: packet.count,
                tree: Vec::new(),
            });
        }
        let last = self.bursts.len().saturating_sub(1);
        let Some(Burst { tree, .. }) = self.bursts.get_mut(at.unwrap_or(last)) else { return };
        for (position, hash) in found {
            tree.resize(tree.len().max((position + 1).next_power_of_two()), None);
            if let Some(slot) = tree.get_mut(*position) {
                *slot = Some(*hash);
            }
        }
    }
}

/// The position of a tree's root.
const ROOT: usize = 1;

/// The hashes that one verification has shown to belong to a tree, with their positions.
type Found = SmallVec<[(usize, Hash); 2 * depth(BURST_PACKETS_MAX) + 1]>;

fn is_signed(
    packet: &PacketRef<'_>,
    root: Hash,
    key: &PublicKey,
    checks: &mut u64,
    crypto: &mut dyn Crypto,
) -> bool {
    *checks += 1;
    crypto.verify(key, &signed_bytes(root, packet.count), &Signature(*packet.signature))
}
