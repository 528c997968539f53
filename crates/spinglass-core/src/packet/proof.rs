//! Signs bursts, and verifies their packets one by one or in runs. The format is in `wire`.
//!
//! Invariant: a packet passes only if a member that knows nothing of its burst would accept it,
//! too. So all of its path is checked, since it is forwarded as it came.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use smallvec::SmallVec;

use crate::crypto::{Crypto, Domain, Hash, PublicKey, Signature};
use crate::id::StreamId;
use crate::wire::Put;
use crate::wire::multicast::packet::{BURST_PACKETS_MAX, HASH_BYTES, PacketRef, depth};
use crate::wire::multicast::run::{Span, pairs};

/// The domain separation tag that keeps a packet burst's signature from being valid for other data.
const SIGNING_DOMAIN: &[u8] = b"spinglass burst v1";
/// Maximum number of bursts whose verified signature is cached. When full, the oldest is evicted,
/// and its packets cost one more signature check.
const BURSTS_MAX: usize = 32;
/// A burst of this many packets shows that its sender has a backlog.
const BULK_PACKETS: u8 = 32;

/// Signs a burst of packets with one signature over their Merkle tree, and appends to each packet
/// its proof.
pub fn sign_burst(packets: &mut [Vec<u8>], crypto: &mut dyn Crypto) {
    let leaves: Vec<&[u8]> = packets.iter().map(Vec::as_slice).collect();
    let proof = RunProof::sign(&leaves, crypto);
    for (index, packet) in packets.iter_mut().enumerate().take(BURST_PACKETS_MAX) {
        for hash in proof.path(index) {
            packet.put(&hash.0);
        }
        packet.put(&proof.signature.0);
        packet.put(&[index as u8, proof.span.count]);
    }
}

/// The part of a burst's hash tree above some consecutive leaves, and the burst's signature.
#[derive(Debug)]
pub(crate) struct RunProof {
    pub(crate) span: Span,
    /// The Merkle tree hashes above the covered packets, level by level in the order of
    /// [`Span::locate`].
    hashes: Vec<Hash>,
    root: Hash,
    pub(crate) signature: Signature,
}

/// The side of a range of Merkle tree nodes on which a sibling hash is needed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Edge {
    Before,
    After,
}

impl RunProof {
    /// Computes the tree above the leaves' hashes. `sibling` supplies the [edges](Span::edges) of
    /// each level.
    pub(crate) fn new(
        span: Span,
        mut level: Vec<Hash>,
        mut sibling: impl FnMut(usize, Edge) -> Option<Hash>,
        signature: Signature,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let mut hashes = Vec::with_capacity(span.hash_count());
        for (height, nodes) in span.levels().enumerate() {
            if nodes.start % 2 == 1 {
                level.insert(0, sibling(height, Edge::Before).unwrap_or_default());
            }
            if nodes.end % 2 == 1 {
                level.push(sibling(height, Edge::After).unwrap_or_default());
            }
            hashes.extend_from_slice(&level);
            hash_pairs(&mut level, crypto);
        }
        Self { span, hashes, root: level.first().copied().unwrap_or_default(), signature }
    }

    /// Builds the Merkle tree over a new burst's packets and signs its root.
    pub(crate) fn sign(leaves: &[&[u8]], crypto: &mut dyn Crypto) -> Self {
        let count = leaves.len().min(BURST_PACKETS_MAX) as u8;
        let span = Span { index: 0, packets: count.next_power_of_two(), count };
        let mut level = Vec::with_capacity(span.packets.into());
        crypto.hash_many(Domain::Leaf, leaves, &mut level);
        level.resize(span.packets.into(), Hash::default());
        let tree = Self::new(span, level, |_, _| None, Signature([0; _]), crypto);
        Self { signature: crypto.sign(&signed_bytes(tree.root, count)), ..tree }
    }

    /// Merges the Merkle proofs of [consecutive](PacketRef::follows) packets, whose headers and
    /// contents are `leaves`. Returns `None` if the proofs contradict each other.
    pub(crate) fn of_packets<'a>(
        packets: impl DoubleEndedIterator<Item = &'a PacketRef<'a>> + Clone,
        leaves: &[&[u8]],
        crypto: &mut dyn Crypto,
    ) -> Option<Self> {
        let (first, last) = packets.clone().next().zip(packets.clone().next_back())?;
        let span = Span { index: first.index, packets: leaves.len() as u8, count: first.count };
        let mut level = Vec::with_capacity(leaves.len() + 2);
        crypto.hash_many(Domain::Leaf, leaves, &mut level);
        let sibling = |height: usize, edge| {
            let packet = if matches!(edge, Edge::Before) { first } else { last };
            packet.path.get(height).copied().map(Hash)
        };
        let proof = Self::new(span, level, sibling, Signature(*first.signature), crypto);
        let agrees = |(at, it): (_, &PacketRef<'_>)| proof.path(at).map(|hash| &hash.0).eq(it.path);
        packets.enumerate().all(agrees).then_some(proof)
    }

    /// The Merkle path of the packet at `position`: the sibling hashes from its leaf to the root.
    fn path(&self, position: usize) -> impl Iterator<Item = &Hash> {
        let nodes = self.span.locate(self.span.part(position..position + 1));
        nodes.filter_map(|node| self.hashes.get(node.start ^ 1))
    }

    /// The Merkle tree hashes needed to prove each packet in the subrange `part`.
    pub(crate) fn hashes_of(&self, part: Span) -> impl Iterator<Item = &Hash> {
        self.span.locate(part).filter_map(|nodes| self.hashes.get(pairs(nodes))).flatten()
    }
}

/// Replaces each pair of sibling hashes in a Merkle tree level by their parent's hash.
fn hash_pairs(level: &mut Vec<Hash>, crypto: &mut dyn Crypto) {
    const PAIRS_MAX: usize = BURST_PACKETS_MAX / 2;
    let mut joined = SmallVec::<_, PAIRS_MAX>::new();
    joined.extend(level.as_chunks().0.iter().map(|[left, right]| join(*left, *right)));
    let mut inputs = SmallVec::<&[u8], PAIRS_MAX>::new();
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

/// A cache of the verified parts of recent bursts' Merkle trees, so that a burst costs one
/// signature check, and most packets one or two hashes.
#[derive(Debug, Default)]
pub struct VerifiedBursts {
    bursts: VecDeque<Burst>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct BurstId {
    signature: Signature,
    stream: StreamId,
    count: u8,
}

#[derive(Debug)]
struct Burst {
    id: BurstId,
    /// Verified hashes as a heap: the root at 1, the children of k at 2k and 2k + 1. With each
    /// hash, its whole path is known.
    tree: Vec<Option<Hash>>,
}

impl VerifiedBursts {
    /// Verifies that `key` signed `packet`, whose header and content hash to `leaf`. Increments
    /// `checks` if that took a signature check.
    pub fn verify(
        &mut self,
        packet: &PacketRef<'_>,
        leaf: Hash,
        key: &PublicKey,
        checks: &mut u64,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let (signature, stream) = (Signature(*packet.signature), packet.header.stream);
        let burst = BurstId { signature, stream, count: packet.count };
        let at = self.position(&burst);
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
                if !is_signed(&burst, hash, key, checks, crypto) {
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
        self.remember(at, burst, &found);
        true
    }

    /// Verifies that a run of packets is its sender's. `false`: at least one of its packets is
    /// invalid.
    pub(crate) fn verify_run(
        &mut self,
        stream: StreamId,
        proof: &RunProof,
        key: &PublicKey,
        checks: &mut u64,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let burst = BurstId { signature: proof.signature, stream, count: proof.span.count };
        let at = self.position(&burst);
        if let Some(verified) = self.known(at, ROOT) {
            return verified == proof.root;
        }
        let is_valid = is_signed(&burst, proof.root, key, checks, crypto);
        if is_valid {
            self.remember(at, burst, &[(ROOT, proof.root)]);
        }
        if is_valid && burst.count >= BULK_PACKETS {
            crypto.expect_signatures(key);
        }
        is_valid
    }

    fn position(&self, id: &BurstId) -> Option<usize> {
        // The newest first: packets of one burst come together.
        self.bursts.iter().rposition(|burst| burst.id == *id)
    }

    fn known(&self, burst: Option<usize>, position: usize) -> Option<Hash> {
        *self.bursts.get(burst?)?.tree.get(position)?
    }

    fn remember(&mut self, at: Option<usize>, id: BurstId, found: &[(usize, Hash)]) {
        if id.count == 1 {
            return;
        }
        if at.is_none() {
            if self.bursts.len() >= BURSTS_MAX {
                self.bursts.pop_front();
            }
            self.bursts.push_back(Burst { id, tree: Vec::new() });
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

/// The index of the root in a Merkle tree stored in heap order.
const ROOT: usize = 1;

/// The hashes that one verification has shown to belong to a tree, with their positions.
type Found = SmallVec<(usize, Hash), { 2 * depth(BURST_PACKETS_MAX) + 1 }>;

fn is_signed(
    burst: &BurstId,
    root: Hash,
    key: &PublicKey,
    checks: &mut u64,
    crypto: &mut dyn Crypto,
) -> bool {
    *checks += 1;
    crypto.verify(key, &signed_bytes(root, burst.count), &burst.signature)
}
