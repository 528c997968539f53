//! Reads by a read index at all nodes, and the check that none is stale.
//!
//! Any node may respond, and responses are delayed, reordered and duplicated. Reads change no
//! member and have their own random numbers, so they do not alter the history of a seed.

use std::collections::BTreeMap;
use std::task::Poll;

use spinglass_order::{Generation, Index, MemberIncarnation, Protocol, ReadRound, ReadStatus};

use super::{Rng, World};

/// The number of responses after which an unconfirmed read is abandoned.
const RESPONSES_MAX: usize = 24;

pub(crate) struct Reads {
    rng: Rng,
    /// The last entry that any node has delivered.
    delivered: BTreeMap<Generation, Index>,
    running: BTreeMap<MemberIncarnation, Read>,
    pub(crate) confirmed: usize,
}

struct Read {
    round: ReadRound,
    /// The last entry that any node had delivered when the read began.
    floor: Index,
    responses: Vec<(MemberIncarnation, ReadStatus)>,
}

impl Reads {
    pub(super) const fn new(seed: u64) -> Self {
        Self { rng: Rng(seed), delivered: BTreeMap::new(), running: BTreeMap::new(), confirmed: 0 }
    }

    pub(super) fn note_delivered(&mut self, protocol: &Protocol) {
        let last = self.delivered.entry(protocol.delivered().generation).or_default();
        *last = protocol.delivered().at.index.max(*last);
    }
}

impl World {
    /// Begins or advances the read of a random node.
    pub(super) fn advance_read(&mut self) {
        let Reads { rng, delivered, running, confirmed } = &mut self.reads;
        let [at, asked] = [(); 2].map(|()| rng.below(self.nodes.len() as u64) as usize);
        let (id, reader) = (self.nodes[at].id, self.nodes[at].member.protocol());
        if !self.nodes[at].is_up {
            return;
        }
        let Some(read) = running.get_mut(&id) else {
            let floor = delivered.get(&reader.latest().generation).copied().unwrap_or_default();
            let begin = |(round, _)| (id, Read { round, floor, responses: Vec::new() });
            return running.extend(reader.begin_read().map(begin));
        };
        // Partitions do not apply, so a deposed leader also gets responses from a later term.
        let asked = &self.nodes[asked];
        if let Some(status) = asked.member.protocol().read_status().filter(|_| asked.is_up) {
            assert_eq!(ReadStatus::parse(&status.encode()), Ok(status));
            read.responses.push((asked.id, status));
        }
        for (sender, status) in read.responses.iter().filter(|_| rng.percent(50)) {
            read.round.record(*sender, *status);
        }
        let outcome = read.round.poll(reader);
        if outcome == Poll::Ready(true) {
            let (seed, seen, floor) = (self.checks.seed, reader.delivered().at.index, read.floor);
            assert!(seen >= floor, "seed {seed}: {id:?} reads at {seen:?}, before {floor:?}");
            assert!(!reader.needs_state(), "seed {seed}: {id:?} reads without a state");
            *confirmed += 1;
        }
        if outcome.is_ready() || read.responses.len() >= RESPONSES_MAX {
            running.remove(&id);
        }
    }
}
