//! The network: what is lost, repeated, delayed and cut.

use std::time::Duration;

use super::Rng;

pub(crate) struct Network {
    /// The network partition that each node is in. Nodes in different partitions can't reach each
    /// other.
    pub(crate) parts: Vec<u8>,
    /// Nodes that receive messages, but whose own messages are lost.
    pub(crate) mute: Vec<bool>,
    /// The percentage of messages that are lost.
    pub(crate) loss: u64,
    /// The percentage of unicast messages that arrive twice, and also the percentage of messages
    /// that get a long delay.
    pub(crate) repeats: u64,
    /// The percentage of a node's missing packets that are lost for good in a round.
    pub(crate) gaps: u64,
}

impl Network {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { parts: vec![0; nodes], mute: vec![false; nodes], loss: 0, repeats: 0, gaps: 0 }
    }

    pub(crate) fn heal(&mut self) {
        *self = Self::new(self.parts.len());
    }

    /// Whether nothing gets from one node to the other.
    pub(crate) fn is_cut(&self, to: usize, from: usize) -> bool {
        self.parts[from] != self.parts[to] || self.mute[from]
    }

    pub(crate) fn is_lost(&self, from: usize, to: usize, rng: &mut Rng) -> bool {
        self.is_cut(to, from) || rng.percent(self.loss)
    }

    /// How many copies of a message to one member arrive.
    pub(crate) fn copies(&self, from: usize, to: usize, rng: &mut Rng) -> usize {
        if self.is_lost(from, to, rng) {
            return 0;
        }
        if rng.percent(self.repeats) { 2 } else { 1 }
    }

    /// Draws a network delay: usually up to 2 ms, and sometimes up to 200 ms, which reorders
    /// messages.
    pub(crate) fn delay(&self, rng: &mut Rng) -> Duration {
        let most = if rng.percent(self.repeats) { 200_000 } else { 2_000 };
        Duration::from_micros(100 + rng.below(most))
    }
}
