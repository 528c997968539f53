//! Reassembles runs from their fragments, in the buffers that then hold them.
//!
//! Fragments are not signed, so any member can send false ones, or fill this table. After any
//! failure this member stops inviting fragments, and again gets packets that it can verify alone.

use alloc::vec::Vec;

use smallvec::SmallVec;

use super::receive::Hop;
use crate::crypto::{Crypto, Domain, Hash, Signature};
use crate::packet::held::HeldRun;
use crate::packet::pool::Pool;
use crate::packet::proof::RunProof;
use crate::wire::Malformed;
use crate::wire::multicast::fragment::{Fragment, RunHeader};
use crate::wire::multicast::packet::{LEAF_HEADER_BYTES, PacketHeader};
use crate::wire::multicast::run::{RunRef, Shape};

/// Maximum number of partly reassembled packet batches, of up to 64 KiB each. When full, the oldest
/// is dropped.
const PARTIAL_MAX: usize = 64;
/// Rounds after its last fragment at which a partly reassembled packet batch is dropped.
const TIMEOUT_ROUNDS: u8 = 3;
/// Rounds after a failed reassembly in which this member does not advertise that it accepts
/// fragmented batches.
const REFUSAL_ROUNDS: u8 = 100;
/// Number of packets hashed in parallel: as many as there are SIMD lanes, which fit in the L1
/// cache.
const HASHED_AT_ONCE: usize = 16;

#[derive(Debug, Default)]
pub(in crate::multicast) struct Reassembly {
    /// The packet batches that still lack fragments, oldest first.
    partial: Vec<Partial>,
    refusal_rounds: u8,
}

#[derive(Debug)]
struct Partial {
    hop: Hop,
    header: RunHeader,
    wire_bytes: usize,
    /// A bit for each fragment that has arrived.
    received: u64,
    idle_rounds: u8,
    buffer: Vec<u8>,
}

/// A batch of well-formed packets reassembled from fragments. Its signature has not been checked.
#[derive(Debug)]
pub(crate) struct Reassembled {
    pub(crate) first: PacketHeader,
    pub(crate) packets: HeldRun,
    pub(in crate::multicast) proof: RunProof,
}

impl Reassembly {
    pub(in crate::multicast) const fn invites_fragments(&self) -> bool {
        self.refusal_rounds == 0
    }

    pub(in crate::multicast) const fn on_failure(&mut self) {
        self.refusal_rounds = REFUSAL_ROUNDS;
    }

    pub(in crate::multicast) fn on_round(&mut self) {
        self.refusal_rounds = self.refusal_rounds.saturating_sub(1);
        for run in &mut self.partial {
            run.idle_rounds += 1;
        }
        if self.partial.extract_if(.., |run| run.idle_rounds >= TIMEOUT_ROUNDS).count() > 0 {
            self.on_failure();
        }
        self.partial.shrink_to_fit();
    }

    /// Stores a fragment, and returns the reassembled packet batch if that is now complete.
    pub(in crate::multicast) fn add(
        &mut self,
        hop: &Hop,
        fragment: &Fragment<'_>,
        pool: &mut Pool,
        round: u32,
        crypto: &mut dyn Crypto,
    ) -> Result<Option<Reassembled>, Malformed> {
        let Fragment { run: header, number, bytes, .. } = *fragment;
        let known = self.partial.iter().rposition(|it| it.header == header && it.hop == *hop);
        let at = known.unwrap_or_else(|| self.begin(*hop, header, pool));
        let run = self.partial.get_mut(at).ok_or(Malformed)?;
        let room = run.buffer.get_mut(header.bytes_of(number, run.wire_bytes));
        let is_new = run.received >> number & 1 == 0;
        let Some(room) = room.filter(|room| is_new && room.len() == bytes.len()) else {
            self.on_failure();
            return Err(Malformed);
        };
        room.copy_from_slice(bytes);
        (run.received, run.idle_rounds) = (run.received | 1 << number, 0);
        if run.received.trailing_ones() as usize * usize::from(header.fragment_bytes)
            < run.wire_bytes
        {
            return Ok(None);
        }
        let run = parse(self.partial.remove(at).buffer, header.shape, round, crypto);
        run.map(Some).inspect_err(|_| self.on_failure())
    }

    /// Starts reassembling a new packet batch, evicting the oldest if necessary, and returns its
    /// index.
    fn begin(&mut self, hop: Hop, header: RunHeader, pool: &mut Pool) -> usize {
        if self.partial.len() >= PARTIAL_MAX {
            pool.recycle(self.partial.remove(0).buffer.into());
            self.on_failure();
        }
        let (wire_bytes, buffer) =
            (header.shape.wire_bytes(), pool.take(header.shape.stored_bytes()));
        self.partial.push(Partial { hop, header, wire_bytes, received: 0, idle_rounds: 0, buffer });
        self.partial.len() - 1
    }
}

/// Validates the packet headers of a reassembled batch, and computes the Merkle hashes that its
/// wire format omits.
fn parse(
    mut buffer: Vec<u8>,
    shape: Shape,
    round: u32,
    crypto: &mut dyn Crypto,
) -> Result<Reassembled, Malformed> {
    let run = RunRef { shape, bytes: &buffer };
    let first = PacketHeader::of_leaf(&run.header(0), shape.content_bytes(0))?;
    let mut edges = (0..).map(|position| Hash(*run.hash(position)));
    let (leaves, signature) = (hash_leaves(run, crypto)?, Signature(*run.signature()));
    let proof = RunProof::new(shape.span, leaves, |_, _| edges.next(), signature, crypto);
    let (stored, _) = buffer.split_at_mut(shape.hashes_at()).1.as_chunks_mut();
    for (slot, hash) in stored.iter_mut().zip(proof.hashes_of(shape.span)) {
        *slot = hash.0;
    }
    let packets = HeldRun::compact(first.sequence.0, buffer.into(), shape, round);
    Ok(Reassembled { first, packets, proof })
}

/// Computes the Merkle leaf hash of each packet in the batch. Fails if one would not parse as a
/// packet on its own.
fn hash_leaves(run: RunRef<'_>, crypto: &mut dyn Crypto) -> Result<Vec<Hash>, Malformed> {
    let (packets, size) = (run.shape.packets(), LEAF_HEADER_BYTES + usize::from(run.shape.stride));
    let mut hashes = Vec::with_capacity(packets + 2);
    let mut joined = Vec::with_capacity(HASHED_AT_ONCE.min(packets) * size);
    for start in (0..packets).step_by(HASHED_AT_ONCE) {
        joined.clear();
        for at in (start..packets).take(HASHED_AT_ONCE) {
            run.put_leaf(at, &mut joined);
        }
        let leaves: SmallVec<_, HASHED_AT_ONCE> = joined.chunks(size).collect();
        crypto.hash_many(Domain::Leaf, &leaves, &mut hashes);
        for (header, content) in leaves.iter().filter_map(|leaf| leaf.split_first_chunk()) {
            PacketHeader::of_leaf(header, content.len())?;
        }
    }
    Ok(hashes)
}
