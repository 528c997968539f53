//! Decides how many batches the multicast keeps for released agents, which fetch no history.
//!
//! It keeps a number of messages, in buffers that all topics share. So that number follows the
//! size of the batches. A change drops those kept so far, and therefore comes in large steps.

use std::collections::VecDeque;

const BATCHES_MAX: usize = 4096;
const STEP: usize = 4;
/// The fleet-wide byte budget for MQTT message batches that the multicast layer keeps for agents of
/// older versions: a quarter of a member's buffer space.
const BYTES_MAX: usize = 8 << 20;
/// The estimated overhead in bytes of multicasting one message batch: its packet header and
/// signature.
const OVERHEAD_BYTES: usize = 160;

#[derive(Debug, Default)]
pub(super) struct KeptBatches {
    count: usize,
    sizes: VecDeque<usize>,
    bytes: usize,
}

impl KeptBatches {
    /// Records the size of an outgoing batch. Returns the new number of batches that the multicast
    /// should retain, if that changes.
    pub(super) fn add(&mut self, bytes: usize, agents: usize) -> Option<usize> {
        self.sizes.push_back(bytes + OVERHEAD_BYTES);
        self.bytes += bytes + OVERHEAD_BYTES;
        let (is_full, budget) = (self.sizes.len() > self.count, BYTES_MAX / agents.max(2));
        if is_full {
            self.bytes -= self.sizes.pop_front().unwrap_or(0);
        }
        let count = match self.count {
            0 => BATCHES_MAX,
            count if self.bytes > budget => (count / STEP).max(STEP),
            count if is_full && self.bytes < budget / (2 * STEP) => (count * STEP).min(BATCHES_MAX),
            count => count,
        };
        (count != self.count).then(|| {
            *self = Self { count, ..Self::default() };
            count
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_broker_retains_fewer_message_batches_when_they_are_large_and_more_when_small() {
        let mut kept = KeptBatches::default();
        for (bytes, expected) in
            [(50, &[4096][..]), (16_000, &[1024, 256, 64]), (50, &[256, 1024, 4096])]
        {
            assert!((0..20_000).filter_map(|_| kept.add(bytes, 3)).eq(expected.iter().copied()));
        }
    }
}
