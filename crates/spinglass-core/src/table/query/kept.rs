//! Answers that others may still fetch pieces of.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use crate::id::MemberId;
use crate::time::Instant;
use crate::wire::table::query::{PIECES_MAX, Piece};

/// How long an unacknowledged query response stays cached: twenty times the retry timeout for a
/// lost fragment.
const KEPT_FOR: Duration = Duration::from_secs(8);
/// Maximum number and total bytes of cached query responses. When full, the oldest is dropped, and
/// its requester must repeat the query.
const KEPT_MAX: usize = 256;
const KEPT_BYTES_MAX: usize = 4 << 20;

/// A bounded cache of query responses whose fragments the requesters may still fetch.
#[derive(Debug, Default)]
pub(super) struct Kept {
    answers: VecDeque<Answer>,
    bytes: usize,
}

#[derive(Debug)]
struct Answer {
    asker: MemberId,
    number: u64,
    to: SocketAddr,
    until: Instant,
    bytes: Vec<u8>,
}

impl Kept {
    pub(super) fn keep(
        &mut self,
        asker: MemberId,
        to: SocketAddr,
        number: u64,
        bytes: Vec<u8>,
        now: Instant,
    ) {
        self.bytes += bytes.len();
        let until = now + KEPT_FOR;
        self.answers.push_back(Answer { asker, number, to, until, bytes });
        let is_over = |answer: &Answer| answer.until <= now;
        while self.answers.len() > KEPT_MAX
            || self.bytes > KEPT_BYTES_MAX
            || self.answers.front().is_some_and(is_over)
        {
            let Some(oldest) = self.answers.pop_front() else { break };
            self.bytes -= oldest.bytes.len();
        }
    }

    /// Returns the number of unexpired query responses cached for one requester.
    pub(super) fn count(&self, asker: MemberId, now: Instant) -> usize {
        let is_its = |answer: &&Answer| answer.asker == asker && answer.until > now;
        self.answers.iter().filter(is_its).count()
    }

    /// Removes a cached query response once its requester no longer needs it.
    pub(super) fn forget(&mut self, asker: MemberId, number: u64) {
        if let Some(at) = self.position(asker, number)
            && let Some(answer) = self.answers.remove(at)
        {
            self.bytes -= answer.bytes.len();
        }
    }

    /// Returns the requester's address and the selected fragments, of `piece_bytes` each, of a
    /// cached query response. Returns `None` if it is not cached.
    pub(super) fn pieces(
        &self,
        asker: MemberId,
        number: u64,
        indices: impl IntoIterator<Item = u16>,
        piece_bytes: usize,
    ) -> Option<(SocketAddr, Vec<Piece>)> {
        let answer = self.answers.get(self.position(asker, number)?)?;
        let count = pieces_of(answer.bytes.len(), piece_bytes);
        let piece = |index: u16| {
            let bytes = answer.bytes.chunks(piece_bytes).nth(index.into())?.to_vec();
            Some(Piece { number, index, count, bytes })
        };
        Some((answer.to, indices.into_iter().filter_map(piece).collect()))
    }

    fn position(&self, asker: MemberId, number: u64) -> Option<usize> {
        self.answers.iter().position(|answer| (answer.asker, answer.number) == (asker, number))
    }
}

fn pieces_of(bytes: usize, piece_bytes: usize) -> u16 {
    u16::try_from(bytes.div_ceil(piece_bytes)).unwrap_or(PIECES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ASKER: MemberId = MemberId([1; 16]);

    fn keep(kept: &mut Kept, number: u64, bytes: usize, now: Instant) {
        let to = SocketAddr::from(([127, 0, 0, 1], 1));
        kept.keep(ASKER, to, number, alloc::vec![0; bytes], now);
    }

    #[test]
    fn a_full_query_response_cache_evicts_its_oldest_entry() {
        let mut kept = Kept::default();
        for number in 0..20 {
            keep(&mut kept, number, KEPT_BYTES_MAX / 8, Instant::START);
        }
        assert_eq!((kept.count(ASKER, Instant::START), kept.bytes), (8, KEPT_BYTES_MAX));
        assert!(kept.pieces(ASKER, 11, [0], 900).is_none());
        for number in 0..300 {
            keep(&mut kept, 100 + number, 1, Instant::START);
        }
        assert_eq!(kept.count(ASKER, Instant::START), KEPT_MAX);
    }

    #[test]
    fn delivered_or_expired_query_responses_leave_the_cache() {
        let mut kept = Kept::default();
        keep(&mut kept, 1, 10, Instant::START);
        keep(&mut kept, 2, 10, Instant::START);
        kept.forget(ASKER, 1);
        assert_eq!((kept.count(ASKER, Instant::START), kept.bytes), (1, 10));
        let later = Instant::START + KEPT_FOR;
        assert_eq!(kept.count(ASKER, later), 0);
        keep(&mut kept, 3, 10, later);
        assert!(kept.pieces(ASKER, 2, [0], 900).is_none());
    }

    #[test]
    fn query_responses_are_split_into_equal_fragments_with_a_shorter_last_one() {
        let mut kept = Kept::default();
        keep(&mut kept, 1, 2000, Instant::START);
        let (_, pieces) = kept.pieces(ASKER, 1, 0..8, 900).unwrap();
        let sizes: Vec<_> = pieces.iter().map(|piece| (piece.count, piece.bytes.len())).collect();
        assert_eq!(sizes, [(3, 900), (3, 900), (3, 200)]);
    }
}
