//! The members that hold a packet for late repairs. All versions must choose the same ones.

use core::net::SocketAddr;

use smallvec::SmallVec;

use super::Members;
use crate::interest::load::Load;
use crate::interest::share::{PacketKey, Rating, too_small};
use crate::rng::mix;

/// Maximum number of members chosen to buffer one packet for late repairs: more than any useful
/// setting.
const DISTINCT_MAX: usize = 32;
/// Inline capacity of a list of the members that buffer a packet; longer lists allocate.
const BUFFERERS_FEW: usize = 8;
/// Minimum number of members per region that buffer a packet for late repairs in a multi-region
/// group, since one may be paused.
const BUFFERERS_MIN: u16 = 2;

impl Members {
    /// Returns the members of this region that buffer `packet` for late repairs (its bufferers),
    /// chosen by consistent hashing [Ozkasap et al. 1999]. The packet hashes to several points on
    /// the ring of member keys, and each point selects the next member not yet chosen. A membership
    /// change thus moves few packets, and the number of bufferers is exact.
    ///
    /// A group of one region has `count` of them. In a larger group each region has its own, and
    /// needs fewer the more copies there are in all: every doubling of the group takes half a
    /// bufferer away. Only members that take a packet keep it. If not all do, its sender keeps it
    /// too, since a few subscribers may all have missed it.
    pub(crate) fn bufferers(
        &mut self,
        packet: &PacketKey,
        count: u16,
    ) -> SmallVec<SocketAddr, BUFFERERS_FEW> {
        let subscribers = self.subscribers_of(packet);
        let rank = (!subscribers.are_all()).then(|| too_small(packet));
        let takes = |position| rank.is_none_or(|rank| subscribers.at(position) > rank);
        let points = points(packet, count, self.view.doublings);
        let positions = select(&self.view.agents, |agent| agent.key.0, takes, points);
        let mut keepers: SmallVec<_, _> =
            positions.iter().filter_map(|at| self.view.at(*at)).collect();
        if let Some(sender) = self.find(packet.stream.sender).filter(|_| rank.is_some())
            && !keepers.contains(&sender.address)
        {
            keepers.push(sender.address);
        }
        keepers
    }

    /// Returns the hash ring ranges whose packets this member buffers for late repairs. `None` if
    /// the ranges may differ between the stream's packets at this data rate.
    fn own_arcs(&mut self, packet: &PacketKey, count: u16) -> Option<Arcs> {
        let subscribers = self.subscribers_of(packet);
        let (agents, own) = (&self.view.agents, self.view.own());
        let takes = |position: &usize| subscribers.at(*position) > Rating::NONE;
        let sender = self.find(packet.stream.sender).map(|sender| sender.address);
        let is_special = !subscribers.are_all() && sender == self.view.address();
        if !subscribers.have_one_fraction() || !takes(&own) || is_special {
            return None;
        }
        let before = (own + 1..agents.len()).chain(0..own).rev().filter(takes);
        let keys = before.filter_map(|position| Some(agents.get(position)?.key.0));
        Arcs::new(agents.get(own)?.key.0, keys, count)
    }
}

/// A cache for deciding which packets of one stream this member buffers for late repairs,
/// consistent with [`Members::bufferers`]. It must be discarded when the membership changes.
#[derive(Debug)]
pub(crate) struct BufferingDuty {
    count: u16,
    load: Option<Load>,
    arcs: Option<Arcs>,
}

impl BufferingDuty {
    pub(crate) const fn new(count: u16) -> Self {
        Self { count, load: None, arcs: None }
    }

    /// Whether this member is among those chosen to buffer `packet` for late repairs.
    pub(crate) fn covers(&mut self, packet: &PacketKey, members: &mut Members) -> bool {
        if self.count == 0 {
            return true;
        }
        if self.load.replace(packet.load) != Some(packet.load) {
            self.arcs = members.own_arcs(packet, self.count);
        }
        let own = members.view.address();
        match &self.arcs {
            Some(arcs) => arcs.are_selected(points(packet, self.count, members.view.doublings)),
            None => members.bufferers(packet, self.count).iter().any(|it| Some(*it) == own),
        }
    }
}

/// The nested hash ring ranges (arcs) that determine which packets a member buffers for late
/// repairs. All end at the member's key, and the k-th covers k members.
#[derive(Debug)]
struct Arcs {
    end: u64,
    /// The length of each hash ring range.
    spans: [u64; BUFFERERS_FEW],
}

impl Arcs {
    /// Computes the hash ring ranges that end at the key `end`. `before` yields the other members'
    /// keys, backwards. `None` if `count` exceeds `BUFFERERS_FEW`.
    fn new(end: u64, mut before: impl Iterator<Item = u64>, count: u16) -> Option<Self> {
        let span = |_| end.wrapping_sub(before.next().unwrap_or(end)).wrapping_sub(1);
        let spans = core::array::from_fn(span);
        (usize::from(count) <= BUFFERERS_FEW).then_some(Self { end, spans })
    }

    /// Whether a packet's hash ring `points` select this member to buffer it: one of its ranges
    /// must contain at least as many points as members.
    fn are_selected(&self, points: impl Iterator<Item = u64>) -> bool {
        let mut hits = [0; BUFFERERS_FEW];
        for distance in points.map(|point| self.end.wrapping_sub(point)) {
            for (hits, span) in hits.iter_mut().zip(self.spans) {
                *hits = usize::from(distance <= span).wrapping_add(*hits);
            }
        }
        hits.iter().enumerate().fold(false, |any, (others, hits)| any | (*hits > others))
    }
}

/// Hashes a packet to points on the ring of member keys, one for each member that is to buffer it.
fn points(packet: &PacketKey, count: u16, doublings: u16) -> impl Iterator<Item = u64> + use<> {
    let PacketKey { stream, sequence, .. } = *packet;
    let stream = mix(u128::from_le_bytes(stream.sender.0), stream.incarnation.0)
        ^ u64::from_le_bytes(stream.topic.0);
    let wanted = (bufferers_of(sequence, count, doublings) as usize).min(DISTINCT_MAX);
    (0..wanted as u64).map(move |point| mix(u128::from(stream) << 64 | u128::from(sequence), point))
}

/// For each point on the hash ring, selects the next eligible member that is not yet selected.
/// Returns their positions.
fn select<T>(
    ring: &[T],
    key: impl Fn(&T) -> u64,
    is_eligible: impl Fn(usize) -> bool,
    points: impl Iterator<Item = u64>,
) -> SmallVec<usize, BUFFERERS_FEW> {
    let mut positions = SmallVec::new();
    for point in points {
        let first = ring.partition_point(|member| key(member) < point);
        let is_free = |position: &usize| is_eligible(*position) && !positions.contains(position);
        let Some(position) = (first..ring.len()).chain(0..first).find(is_free) else { break };
        positions.push(position);
    }
    positions
}

/// How many members per region buffer a packet long-term, given `count` for a single-region group.
/// `doublings` is log2 of the group's size over the region's.
fn bufferers_of(sequence: u64, count: u16, doublings: u16) -> u32 {
    let whole = u32::from(count) * 2;
    let halves = whole.saturating_sub(doublings.into());
    let halves = halves.max(u32::from(BUFFERERS_MIN) * 2).min(whole);
    // Half a bufferer is one for every other packet.
    (halves + u32::from(sequence.is_multiple_of(2))) / 2
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::rng::Prng;

    #[test]
    fn a_members_local_decision_to_buffer_a_packet_matches_the_full_hash_ring_selection() {
        let mut rng = Prng::new(1);
        for case in 0..20_000 {
            // Few distinct values, so that points also hit keys.
            let mut draw = |count| (0..count).map(|_| rng.below(64) << 58).collect::<Vec<_>>();
            let (mut ring, points) = (draw(1 + case % 23), draw(1 + case % BUFFERERS_FEW));
            ring.sort_unstable();
            ring.dedup();
            let selected = select(&ring, |key| *key, |_| true, points.iter().copied());
            for (own, key) in ring.iter().enumerate() {
                let before = ring.iter().skip(own + 1).chain(ring.iter().take(own)).rev().copied();
                let arcs = Arcs::new(*key, before, 8).expect("the count is within the limit");
                let is_selected = arcs.are_selected(points.iter().copied());
                assert_eq!(is_selected, selected.contains(&own), "{own} of {ring:?}, {points:?}");
            }
        }
    }

    #[test]
    fn a_region_buffers_one_less_packet_copy_per_fourfold_group_growth_but_at_least_two() {
        let in_two_packets =
            |count, doublings| (0..2).map(|packet| bufferers_of(packet, count, doublings)).sum();
        let all: Vec<u32> = (0..12).map(|doublings| in_two_packets(6, doublings)).collect();
        assert_eq!(all, [12, 11, 10, 9, 8, 7, 6, 5, 4, 4, 4, 4]);
        assert_eq!([in_two_packets(1, 9), in_two_packets(0, 9)], [2, 0], "never more than asked");
    }
}
