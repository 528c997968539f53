//! A publisher's choice between the wide tree and the two narrow ones.
//!
//! The wide tree has few hops, but its forwarders send many copies. If it fills their links, the
//! publisher tries the narrow trees, and keeps them while they carry more than the wide one could.
//! So a stream that turns light regains its latency. And a slow or lying member at the top of a
//! narrow tree, on which all others depend, cannot hold the stream below the wide tree's rate.

use alloc::vec::Vec;

use super::publish::TURNS_TRIED;
use crate::config::Dissemination;
use crate::id::TopicId;
use crate::multicast::{Cx, Multicast};
use crate::transport::Subtree;

/// The rounds over which a stream's rate is measured. Queues grow while the wide tree is full, and
/// the narrow trees need time to drain them.
const WIDE_ROUNDS: u32 = 3;
const NARROW_ROUNDS: u32 = 10;
/// The most periods of full links between two trials of the narrow trees.
const BACKOFF_MAX: u32 = 64;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Width {
    #[default]
    Wide,
    /// Holds the bytes per round that the wide tree carried in its last period.
    Narrow(u64),
}

#[derive(Debug, Default)]
pub(in crate::multicast) struct Shape {
    width: Width,
    /// The present period: its first round, its bytes, and its rounds with full links.
    since: u32,
    bytes: u64,
    full_rounds: u32,
    /// The bytes of repairs that this member had sent before the present period.
    repaired: u64,
    /// The periods of full links that remain before the next trial, and those after a failed one.
    wait: u32,
    backoff: u32,
}

impl Shape {
    pub(in crate::multicast) const fn is_narrow(&self) -> bool {
        matches!(self.width, Width::Narrow(_))
    }

    pub(in crate::multicast) const fn on_sent(&mut self, bytes: usize) {
        self.bytes += bytes as u64;
    }

    /// Ends the present period if it is over. `is_known`: all members can compute the narrow trees.
    /// `repaired` counts all bytes of repairs that this member has sent.
    pub(in crate::multicast) fn advance(&mut self, round: u32, repaired: u64, is_known: bool) {
        let rounds = round.saturating_sub(self.since);
        if rounds < if self.is_narrow() { NARROW_ROUNDS } else { WIDE_ROUNDS } {
            return;
        }
        let bytes = self.bytes / u64::from(rounds);
        // If the top of one tree forwards nothing, half of the stream is repaired from here.
        let repairs = repaired.saturating_sub(self.repaired) / u64::from(rounds);
        let was_full = 2 * self.full_rounds > rounds;
        match self.width {
            _ if !is_known => self.width = Width::Wide,
            Width::Wide if !was_full => (),
            Width::Wide if self.wait > 0 => self.wait -= 1,
            Width::Wide => self.width = Width::Narrow(bytes),
            Width::Narrow(wide) if bytes > wide + wide / 4 + 2 * repairs => self.backoff /= 2,
            Width::Narrow(_) => {
                (self.width, self.wait) = (Width::Wide, self.backoff);
                self.backoff = (2 * self.backoff).clamp(1, BACKOFF_MAX);
            }
        }
        (self.since, self.bytes, self.full_rounds, self.repaired) = (round, 0, 0, repaired);
    }
}

impl Multicast {
    /// Runs a round of the choice for each topic whose messages wait. `is_known`: all members can
    /// compute the narrow trees.
    pub(crate) fn shape_trees(&mut self, is_known: bool, cx: &mut Cx<'_>) {
        let Some(runs) = &mut self.runs else { return };
        runs.knows_narrow_trees =
            is_known && self.config.dissemination == Dissemination::Trees && !self.pace.is_fixed();
        let is_known = runs.knows_narrow_trees;
        for topic in self.senders.queue().topics().take(TURNS_TRIED).collect::<Vec<_>>() {
            let is_full = is_known && !self.is_awaited(topic) && self.fills_region(topic, cx);
            self.senders.change(topic, |sender| {
                sender.shape.advance(self.round, cx.stats.repair_bytes_sent, is_known);
                sender.shape.full_rounds += u32::from(is_full);
            });
        }
    }

    /// Whether most of the region's subscribers are behind full links. A region without any short
    /// path spans sites, whose links a deeper tree would cross more often.
    fn fills_region(&self, topic: TopicId, cx: &mut Cx<'_>) -> bool {
        let packet = self.next_key(topic);
        let tree = cx.members.tree(&packet, self.config.tree_shape());
        let near =
            self.subtrees(&packet, cx).into_iter().filter(|(to, _)| tree.agents.contains(to));
        let Subtree { subscribers, blocked } = near.map(|(_, subtree)| subtree).sum();
        let is_short = |to: &_| cx.paths.windows().is_some_and(|it| it.is_short(*to));
        subscribers > 1 && blocked > subscribers / 2 && tree.agents.iter().any(is_short)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a backlogged stream whose trees carry these bytes per round. Returns its narrow rounds.
    fn narrow_rounds(shape: &mut Shape, rounds: u32, [wide, narrow]: [usize; 2]) -> usize {
        let mut count = 0;
        for round in shape.since..shape.since + rounds {
            shape.advance(round, 0, true);
            shape.full_rounds += 1;
            shape.on_sent(if shape.is_narrow() { narrow } else { wide });
            count += usize::from(shape.is_narrow());
        }
        count
    }

    #[test]
    fn narrow_trees_that_gain_nothing_are_tried_less_and_less_often() {
        for narrow in [0, 110] {
            let mut shape = Shape::default();
            assert!(narrow_rounds(&mut shape, 500, [100, narrow]) < 100);
            assert!((30..60).contains(&narrow_rounds(&mut shape, 1_000, [100, narrow])));
            assert!(narrow_rounds(&mut shape, 1_000, [100, 700]) > 790, "they gain again");
        }
    }

    #[test]
    fn many_repairs_or_a_member_without_histories_end_the_narrow_trees() {
        for (repaired, is_known, stays) in
            [(1_000, true, true), (3_500, true, false), (0, false, false)]
        {
            let mut shape = Shape { width: Width::Narrow(100), bytes: 7_000, ..Shape::default() };
            shape.advance(NARROW_ROUNDS, repaired, is_known);
            assert_eq!(shape.is_narrow(), stays);
        }
    }
}
