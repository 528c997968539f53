//! The subscribers of a topic and their shares, by the rows on this agent's path. Representatives
//! also carry what any member of their zone takes.
//!
//! A packet's number gives its rank, and members with a higher share take it. Packets whose ranks
//! lie between the same two existing shares go to the same members: they are of one *class*.

use alloc::vec::Vec;

use super::view::View;
use crate::id::TopicId;
use crate::interest;
use crate::interest::load::Load;
use crate::interest::pattern::Matching;
use crate::interest::share::{PacketKey, Rating, Share, too_small};
use crate::rng::mix;

/// Consecutive packets that use the same tree before the forwarding role rotates, so that they
/// share system calls.
pub(super) const TURN_PACKETS: u64 = 8;
/// Log2 of the data rate, in bytes per second, above which the forwarding role rotates less often,
/// so that most of a burst takes one route. The packets per rotation then double with the rate, up
/// to 256, if the whole region supports it.
const TURN_OCTAVE: u32 = 19;
const TURN_DOUBLINGS_MAX: u32 = 5;
/// The fixed-point denominator of the offset by which the forwarding role rotates among
/// subscribers.
const TURNS: u64 = 1 << 16;
/// The fractional part of the golden ratio in 64-bit fixed point. Its multiples form a Weyl
/// sequence, in which even a few consecutive values are evenly spread.
const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;

/// The agents and zones that subscribe to a topic, with the fraction of messages that each receives
/// at a given stream data rate.
#[derive(Debug)]
pub(super) struct Subscribers {
    /// The region's subscribers to the topic and their sampling fractions, sorted by position.
    /// `None`: every agent receives all messages.
    near: Option<Vec<(u32, Rating)>>,
    /// The sampling fraction of each child zone, by table depth and position. `None`: every zone
    /// receives all of the topic's messages.
    far: Option<Vec<Vec<Rating>>>,
    /// The distinct sampling fractions in use, ascending, each with the number of the region's
    /// agents that receive at least that much.
    fractions: Vec<(Rating, usize)>,
    /// The fraction of the topic that this agent must relay for the zones that it represents.
    carried: Share,
    /// The stream data rate for which the sampling fractions were computed.
    load: Load,
    /// The highest stream data rate that is within every subscriber's rate limit.
    borne: Load,
    has_long_turns: bool,
}

/// One of the two narrow trees, which carry the turns of a stream alternately.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    Even,
    Odd,
}

impl Lane {
    /// The tree of a packet; `None` if it takes the wide one.
    pub(crate) fn of(packet: &PacketKey) -> Option<Self> {
        let is_even = || (packet.sequence / long_turn(packet.load)).is_multiple_of(2);
        packet.load.is_narrow().then(|| if is_even() { Self::Even } else { Self::Odd })
    }

    /// The number of packets from this one to the end of its turn, if it takes a narrow tree.
    pub(crate) fn rest_of_turn(packet: &PacketKey) -> Option<u64> {
        let turn = long_turn(packet.load);
        packet.load.is_narrow().then(|| turn - packet.sequence % turn)
    }

    /// A packet of the same stream in the other narrow tree, if `packet` takes one.
    pub(crate) fn other(packet: &PacketKey) -> Option<PacketKey> {
        let sequence = packet.sequence ^ long_turn(packet.load);
        packet.load.is_narrow().then_some(PacketKey { sequence, ..*packet })
    }
}

fn long_turn(load: Load) -> u64 {
    TURN_PACKETS << load.octave().saturating_sub(TURN_OCTAVE).min(TURN_DOUBLINGS_MAX)
}

/// A routing class of packets: all packets with the same value go to the same subscribers in the
/// same forwarding order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Cut {
    topic: TopicId,
    load: Load,
    /// The index, among the sampling fractions in use, of the smallest that selects the packet.
    class: usize,
    /// The rotation of the forwarding role: the fraction of the region's subscribers that is
    /// skipped, out of `TURNS`.
    turn: u64,
    pub(super) lane: Option<Lane>,
}

impl Subscribers {
    pub(super) fn of(view: &View, topic: TopicId, load: Load, matching: &Matching) -> Self {
        let carriers = view.carriers(topic, matching);
        let speaks = |address| {
            let zones = carriers.iter().filter(|(row, _)| row.contacts().contains(&address));
            zones.map(|(_, share)| *share).fold(Share::NONE, Share::or)
        };
        let mut borne = Load::ANY;
        let mut left = |share: Share| {
            if share.rating > Rating::NONE {
                borne = borne.min(share.ceiling);
            }
            share.under(load)
        };
        let near = view.agents().map(|(address, said)| {
            let own = interest::share_in(said, topic, matching);
            left(if carriers.is_empty() { own } else { own.or(speaks(address)) })
        });
        let near: Vec<Rating> = near.collect();
        let far: Vec<Vec<Rating>> = view
            .zones()
            .map(|rows| {
                let said = rows.map(|row| interest::said(row.attributes()).map(AsRef::as_ref));
                said.map(|said| left(interest::share_in(said, topic, matching))).collect()
            })
            .collect();
        let mut fractions: Vec<_> = near.iter().chain(far.iter().flatten()).copied().collect();
        fractions.sort_unstable();
        fractions.dedup();
        fractions.retain(|fraction| *fraction > Rating::NONE);
        let is_all = |fraction: &Rating| *fraction == Rating::ALL;
        let subscribers =
            (0..).zip(near.iter().copied()).filter(|(_, fraction)| *fraction > Rating::NONE);
        Self {
            carried: view.address().map_or(Share::NONE, speaks),
            load,
            borne,
            has_long_turns: view.has_long_turns(),
            near: (!near.iter().all(is_all)).then(|| subscribers.collect()),
            far: (!far.iter().flatten().all(is_all)).then_some(far),
            fractions: fractions
                .into_iter()
                .map(|fraction| (fraction, near.iter().filter(|own| **own >= fraction).count()))
                .collect(),
        }
    }

    /// Creates a test subscriber set from the given positions in a region's agent list; the other
    /// agents do not subscribe.
    #[cfg(test)]
    pub(super) fn some(near: impl Iterator<Item = (u32, Rating)>) -> Self {
        let near: Vec<_> = near.collect();
        let fractions = alloc::vec![(Rating::ALL, near.len())];
        let (load, borne, carried) = (Load::NONE, Load::ANY, Share::NONE);
        Self { near: Some(near), far: None, fractions, carried, load, borne, has_long_turns: false }
    }

    /// Whether every member subscribes to everything.
    pub(super) const fn are_all(&self) -> bool {
        self.near.is_none() && self.far.is_none()
    }

    /// Whether every subscriber receives all of the topic's messages, rather than a sample.
    pub(super) fn have_one_fraction(&self) -> bool {
        self.least() == Some(Rating::ALL)
    }

    /// The smallest nonzero sampling fraction of any subscriber; `None` if the topic has no
    /// subscribers.
    pub(super) fn least(&self) -> Option<Rating> {
        self.fractions.first().map(|(fraction, _)| *fraction)
    }

    pub(super) const fn carried(&self) -> Share {
        self.carried
    }

    /// Whether this subscriber set is also valid for streams with the data rate `load`.
    pub(super) fn holds_under(&self, load: Load) -> bool {
        load == self.load || load.max(self.load) <= self.borne
    }

    /// How many consecutive packets at the data rate `load` use one tree before the forwarding role
    /// rotates.
    pub(super) fn turn_packets(&self, load: Load) -> u64 {
        if self.has_long_turns { long_turn(load) } else { TURN_PACKETS }
    }

    /// The routing class of `packet`: its receivers and forwarding order. `None` if every member
    /// receives the whole topic by the wide tree.
    pub(super) fn cut(&self, packet: &PacketKey, arity: usize) -> Option<Cut> {
        let lane = Lane::of(packet);
        if self.are_all() && lane.is_none() {
            return None;
        }
        let PacketKey { stream, sequence, .. } = packet;
        let rank = too_small(packet);
        let (class, count) = self.class(rank);
        let turns = if lane.is_some() { 1 } else { turns(count, arity) as u64 };
        let first = mix(u128::from_le_bytes(stream.sender.0), 0);
        let turn = sequence / self.turn_packets(packet.load);
        let drawn = first.wrapping_add(turn.wrapping_mul(GOLDEN)) >> 48;
        Some(Cut {
            topic: stream.topic,
            load: self.load,
            class,
            turn: (drawn * turns / TURNS * TURNS).div_ceil(turns),
            lane,
        })
    }

    /// The index of the smallest sampling fraction above the threshold `rank`, and how many agents
    /// of the region receive at least that fraction.
    fn class(&self, rank: Rating) -> (usize, usize) {
        let class = self.fractions.partition_point(|(fraction, _)| *fraction <= rank);
        (class, self.fractions.get(class).map_or(0, |(_, count)| *count))
    }

    /// The number of the region's agents whose sampling fraction exceeds the threshold `rank`.
    pub(super) fn count_above(&self, rank: Rating) -> usize {
        self.class(rank).1
    }

    /// The smallest sampling fraction that selects packets of the routing class `cut`; `None` if no
    /// subscriber's does.
    pub(super) fn floor(&self, cut: &Cut) -> Option<Rating> {
        self.fractions.get(cut.class).map(|(fraction, _)| *fraction)
    }

    /// The ascending positions of the region's agents with a sampling fraction of at least `floor`.
    /// `count` is the region's size.
    pub(super) fn near(
        &self,
        floor: Option<Rating>,
        count: usize,
    ) -> impl Iterator<Item = usize> + '_ {
        let all = if self.near.is_none() && floor.is_some() { 0..count } else { 0..0 };
        let subscribers = self.near.iter().flatten();
        let taking =
            subscribers.filter(move |(_, fraction)| floor.is_some_and(|floor| *fraction >= floor));
        all.chain(taking.map(|(position, _)| *position as usize))
    }

    /// The fraction of the topic's messages that the region's agent at `position` receives.
    pub(super) fn at(&self, position: usize) -> Rating {
        let Some(near) = &self.near else { return Rating::ALL };
        let found = near.binary_search_by_key(&position, |(position, _)| *position as usize);
        let subscriber = found.ok().and_then(|at| near.get(at));
        subscriber.map_or(Rating::NONE, |(_, fraction)| *fraction)
    }

    /// The fraction of the topic's messages that the zone `child` of the table at `depth` receives.
    pub(super) fn of_zone(&self, depth: usize, child: usize) -> Rating {
        let Some(far) = &self.far else { return Rating::ALL };
        let fraction = far.get(depth).and_then(|table| table.get(child));
        fraction.copied().unwrap_or(Rating::ALL)
    }
}

impl Cut {
    /// The routing class of `topic` that sorts first, as the lower bound of range lookups.
    pub(super) const fn first_of(topic: TopicId) -> Self {
        Self { topic, load: Load::NONE, class: 0, turn: 0, lane: None }
    }

    pub(super) const fn topic(&self) -> TopicId {
        self.topic
    }

    /// Returns the rotation offset of the multicast tree: how many of `members` subscribers precede
    /// the first forwarder.
    pub(super) const fn skips(&self, members: usize) -> usize {
        (members as u64 * self.turn / TURNS) as usize
    }
}

/// Number of tree rotations after which all members have forwarded equally often. It is capped in
/// large regions, so that a forwarder always sends to the same few.
fn turns(members: usize, arity: usize) -> usize {
    // The root sends to all members itself if they are few.
    if members <= arity { 1 } else { members.min(arity * arity).max(1) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Above the lowest rate ceiling of any subscriber, the receivers of a packet depend on the
    /// stream's data rate.
    #[test]
    fn a_cached_subscriber_set_is_reusable_until_a_stream_exceeds_a_subscribers_rate_limit() {
        let at = |load| Subscribers {
            load: Load(load),
            borne: Load(50),
            ..Subscribers::some(core::iter::once((0, Rating::ALL)))
        };
        let holds = |load: u8, other: u8| at(load).holds_under(Load(other));
        assert!(holds(0, 0) && holds(0, 50) && !holds(0, 51));
        assert!(holds(60, 60) && !holds(60, 61) && !holds(60, 55) && !holds(60, 50));
    }
}
