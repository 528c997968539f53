//! The request for the rows of lost zones.

use alloc::vec::Vec;

use crate::wire::{Malformed, Put as _, Reader};

/// Maximum number of rows about lost zones that an agent keeps, and that a request lists.
pub(crate) const LOST_MAX: usize = 256;

/// Asks for the last rows of lost zones, and for the tombstones that have removed such zones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostRequest {
    /// Whether the asker wants the zones' rows. Otherwise it wants only the tombstones.
    pub(crate) is_newcomer: bool,
    /// The short hashes of the rows that the asker has.
    pub(crate) held: Vec<u16>,
}

impl LostRequest {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let is_newcomer = match reader.u8()? {
            0 => false,
            1 => true,
            _ => return Err(Malformed),
        };
        let mut held = Vec::new();
        while !reader.is_empty() {
            if held.len() == LOST_MAX {
                return Err(Malformed);
            }
            held.push(reader.u16()?);
        }
        Ok(Self { is_newcomer, held })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(self.is_newcomer.into());
        for hash in &self.held {
            buffer.put_u16(*hash);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;

    #[test]
    fn a_request_for_lost_zones_parses_only_to_what_encodes_back() {
        let (mut rng, mut accepted) = (Prng::new(1), 0);
        for _ in 0..2_000 {
            let length = rng.index(2 * LOST_MAX + 20);
            let bytes: Vec<u8> = (0..length).map(|_| rng.index(3) as u8).collect();
            let Ok(request) = LostRequest::parse(&bytes) else { continue };
            let mut again = Vec::new();
            request.encode(&mut again);
            assert!(again == bytes && request.held.len() <= LOST_MAX);
            accepted += 1;
        }
        assert!(accepted > 100);
    }
}
