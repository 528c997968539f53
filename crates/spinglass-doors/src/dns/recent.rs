//! Answers that were given lately: to write one takes ten times as long as to find it again.
//!
//! The same question has several answers, since the order of machines is drawn. So a few are kept
//! for each, and every now and then a new one takes the place of the oldest: over time, clients get
//! each machine as often as its weight says.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::query::HEADER_BYTES;

/// The number of randomly ordered responses that are cached for each DNS question.
const DRAWS: usize = 32;
/// At most one in this many cache hits for a DNS question triggers a freshly computed response.
const NEW_EVERY: u32 = 16;
/// The minimum time between two refreshes of a DNS question's cached responses, which bounds their
/// cost under heavy load.
const NEW_AFTER: Duration = Duration::from_millis(2);
/// Maximum number of distinct DNS questions in the response cache. Exceeding it clears the cache.
const QUESTIONS_MAX: usize = 1024;
/// The size of the DNS transaction id, which differs per query and is therefore excluded from the
/// cache key.
const ID_BYTES: usize = 2;

/// A cache of DNS responses, keyed by the query without its transaction id. Entries are valid until
/// any service changes.
#[derive(Debug, Default)]
pub(super) struct Recent(BTreeMap<Vec<u8>, Drawn>);

#[derive(Debug, Default)]
struct Drawn {
    answers: Vec<Vec<u8>>,
    /// The index in `answers` of the oldest cached response, which is replaced next.
    next: usize,
    uses: u32,
    renewed: Option<Instant>,
}

impl Drawn {
    /// Counts a cache hit, and returns whether a fresh DNS response should be computed instead.
    fn renews(&mut self) -> bool {
        self.uses = self.uses.wrapping_add(1);
        let renews = self.uses.is_multiple_of(NEW_EVERY)
            && self.renewed.is_none_or(|at| at.elapsed() >= NEW_AFTER);
        if renews {
            self.renewed = Some(Instant::now());
        }
        renews
    }
}

impl Recent {
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns a random cached response to this DNS query, with its transaction id filled in, or
    /// `None` if a fresh one should be computed.
    pub(super) fn find(&mut self, request: &[u8], random: u64) -> Option<&[u8]> {
        if request.len() < HEADER_BYTES {
            return None;
        }
        let (id, question) = request.split_at(ID_BYTES);
        let drawn = self.0.get_mut(question)?;
        if drawn.answers.len() < DRAWS || drawn.renews() {
            return None;
        }
        let at = usize::try_from(random % DRAWS as u64).unwrap_or_default();
        let answer = drawn.answers.get_mut(at)?;
        answer.get_mut(..ID_BYTES)?.copy_from_slice(id);
        Some(answer)
    }

    /// Caches a DNS response, replacing the question's oldest one if it already has `DRAWS`.
    pub(super) fn keep(&mut self, request: &[u8], answer: &[u8]) {
        let Some(question) = request.get(ID_BYTES..) else { return };
        if self.0.len() >= QUESTIONS_MAX && !self.0.contains_key(question) {
            self.0.clear();
        }
        let drawn = self.0.entry(question.to_vec()).or_default();
        match drawn.answers.get_mut(drawn.next) {
            Some(old) => answer.clone_into(old),
            None => drawn.answers.push(answer.to_vec()),
        }
        drawn.next = (drawn.next + 1) % DRAWS;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dns_cache_reuses_and_refreshes_answers_and_is_bounded() {
        let mut recent = Recent::default();
        let request = |id: u8| [vec![id; 2], vec![7; 20]].concat();
        let (mut made, mut found) = (0_u8, 0);
        for number in 0..200_u8 {
            let request = request(number);
            if let Some(answer) = recent.find(&request, number.into()) {
                assert_eq!((answer[0], answer[1]), (number, number), "each has its own id");
                found += 1;
                continue;
            }
            made += 1;
            recent.keep(&request, &[number, number, made]);
        }
        assert!(found > 150 && usize::from(made) > DRAWS, "{found}");
        assert_eq!(recent.0.len(), 1);
        assert!(recent.find(&[1, 2, 3], 0).is_none(), "it is no question");
        for number in 0..QUESTIONS_MAX as u32 + 1 {
            recent.keep(&[vec![0; 2], number.to_be_bytes().to_vec()].concat(), &[0; 12]);
        }
        assert!(recent.0.len() <= QUESTIONS_MAX);
    }
}
