//! Finds the busiest topics in bounded memory, by the summary of Misra and Gries (1982).

use std::collections::BTreeMap;

use spinglass_core::TopicId;

/// A topic's count is too low by at most this part of all bytes.
const COUNTERS: usize = 32;

#[derive(Debug, Default)]
pub(super) struct BusyTopics(BTreeMap<TopicId, u64>);

impl BusyTopics {
    pub(super) fn add(&mut self, topic: TopicId, bytes: u64) {
        *self.0.entry(topic).or_default() += bytes;
        if self.0.len() > COUNTERS {
            let least = self.0.values().copied().min().unwrap_or(0);
            self.0.retain(|_, count| {
                *count -= least;
                *count > 0
            });
        }
    }

    /// A lower bound of a topic's bytes.
    pub(super) fn bytes(&self, topic: TopicId) -> u64 {
        self.0.get(&topic).copied().unwrap_or(0)
    }
}
