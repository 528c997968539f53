//! Recognises the old lines in a file that was rewritten, if they have no timestamps.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

const BYTES: usize = 128 << 10;

/// A Bloom filter of the log lines already read. It may mistake a new line for an old one, but
/// never the reverse.
#[derive(Debug, Clone)]
pub(crate) struct SeenLines(Vec<u8>);

impl SeenLines {
    pub(crate) fn none() -> Self {
        Self(vec![0; BYTES])
    }

    pub(crate) fn all() -> Self {
        Self(vec![u8::MAX; BYTES])
    }

    pub(crate) fn insert(&mut self, line: &str) {
        let (index, mask) = bit(line);
        self.0[index] |= mask;
    }

    pub(crate) fn contains(&self, line: &str) -> bool {
        let (index, mask) = bit(line);
        self.0[index] & mask != 0
    }
}

fn bit(line: &str) -> (usize, u8) {
    let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(line) as usize;
    (hash / 8 % BYTES, 1 << (hash % 8))
}
