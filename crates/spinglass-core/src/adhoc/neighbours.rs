//! This node's neighbours, and their neighbours. Nothing else is known about other nodes.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::config::Config;
use super::frame::{NEIGHBOURS_MAX, Tag};
use crate::{Instant, Prng};

/// The maximum hop count to a node that retains packets. It also means that no such node is known.
const FAR: u8 = 15;

#[derive(Debug)]
pub(super) struct Neighbour {
    pub(super) last_seen: Instant,
    /// The nodes that this neighbour receives from, sorted.
    pub(super) in_range: Vec<Tag>,
    /// Whether the link is assumed to be bidirectional: the neighbour's hello beacon lists this
    /// node, or has no space left to list it.
    is_mutual: bool,
    /// The hop count from the neighbour to the nearest node that retains packets.
    distance: u8,
}

#[derive(Debug)]
pub(super) struct Neighbours {
    own: Tag,
    /// The maximum number of tracked neighbours: as many as one hello beacon can list.
    most: usize,
    pub(super) all: BTreeMap<Tag, Neighbour>,
}

impl Neighbours {
    pub(super) fn new(own: Tag, config: &Config) -> Self {
        Self { own, most: (config.capacity() / 4 - 1).min(NEIGHBOURS_MAX), all: BTreeMap::new() }
    }

    /// Records that a datagram arrived from `from`. Returns whether the sender was added as a new
    /// neighbour.
    pub(super) fn on_received(&mut self, now: Instant, from: Tag) -> bool {
        if let Some(known) = self.all.get_mut(&from) {
            known.last_seen = now;
            return false;
        }
        let new =
            Neighbour { last_seen: now, in_range: Vec::new(), is_mutual: false, distance: FAR };
        self.all.len() < self.most && self.all.insert(from, new).is_none()
    }

    pub(super) fn on_hello(&mut self, from: Tag, distance: u8, mut in_range: Vec<Tag>) {
        let Some(known) = self.all.get_mut(&from) else { return };
        in_range.sort_unstable();
        known.is_mutual = in_range.contains(&self.own) || in_range.len() >= self.most;
        (known.in_range, known.distance) = (in_range, distance.min(FAR));
    }

    /// Removes the neighbours that have been silent for more than two hello intervals.
    pub(super) fn expire(&mut self, now: Instant, config: &Config) {
        self.all.retain(|_, it| now.since(it.last_seen) <= config.beat() * 9 / 4);
    }

    /// Whether the link to `tag` works in both directions, so that repair requests may use it.
    /// Assumed true for an unknown node if the neighbour table is full.
    pub(super) fn is_mutual(&self, tag: Tag) -> bool {
        self.all.get(&tag).map_or(self.all.len() >= self.most, |it| it.is_mutual)
    }

    /// The hop count to the nearest node that retains packets, according to the neighbours' hellos.
    pub(super) fn distance(&self) -> u8 {
        self.all.values().map(|it| it.distance + 1).fold(FAR, u8::min)
    }

    /// Picks the next hop of a random walk, other than `not`, favouring neighbours close to a node
    /// that retains packets.
    pub(super) fn step(&self, not: Option<Tag>, rng: &mut Prng) -> Option<Tag> {
        let open = self.all.iter().filter(|(tag, it)| it.is_mutual && Some(**tag) != not);
        let mut weights = open.map(|(tag, it)| (*tag, 256 / u64::from(it.distance + 1).pow(2)));
        let (drawn, mut sum) = (rng.below(weights.clone().map(|it| it.1).sum()), 0);
        weights.find_map(|(tag, weight)| {
            sum += weight;
            (drawn < sum).then_some(tag)
        })
    }
}
