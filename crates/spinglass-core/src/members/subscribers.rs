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
use crate::interest::rating::{PacketKey, Rating, Share, too_small};
use crate::rng::mix;

/// Packets in a row that go the same way while members take turns at forwarding, so that they share
/// system calls.
pub(super) const TURN_PACKETS: u64 = 8;
/// If all agents of the region have announced it, turns double with each doubling of a stream's
/// load beyond 2^19 bytes a second, up to 256 packets. So most of a burst stays together.
const TURN_OCTAVE: u32 = 19;
const TURN_DOUBLINGS_MAX: u32 = 5;
/// Denominator of a turn.
const TURNS: u64 = 1 << 16;
/// The golden ratio's fraction, in 64 bits. Its multiples are spread evenly (Weyl), also any few of
/// them in a row.
const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;

/// The subscribers of a topic whose streams have a certain load.
#[derive(Debug)]
pub(super) struct Subscribers {
    /// The region's agents that subscribe to something, by rising position. `None`: all subscribe
    /// to everything.
    near: Option<Vec<(u32, Rating)>>,
    /// The shares of child zones, by the table above the region and their position in it. `None`:
    /// all subscribe to everything.
    far: Option<Vec<Vec<Rating>>>,
    /// The existing shares, rising, with the number of the region's agents that take as much or
    /// more.
    ratings: Vec<(Rating, usize)>,
    /// The share that this agent carries for zones that it represents.
    carried: Share,
    /// The load of the streams.
    load: Load,
    /// The highest load at which all subscribers still take their full share.
    borne: Load,
    has_long_turns: bool,
}

/// The members that packets go to, and their order: the same for all packets of one cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Cut {
    topic: TopicId,
    load: Load,
    /// The position, among the existing shares, of the smallest that takes the packet.
    class: usize,
    /// The turn of forwarding in the region: the part of its subscribers that is skipped.
    turn: u64,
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
        let mut ratings: Vec<_> = near.iter().chain(far.iter().flatten()).copied().collect();
        ratings.sort_unstable();
        ratings.dedup();
        ratings.retain(|rating| *rating > Rating::NONE);
        let is_all = |rating: &Rating| *rating == Rating::ALL;
        let subscribers =
            (0..).zip(near.iter().copied()).filter(|(_, rating)| *rating > Rating::NONE);
        Self {
            carried: view.address().map_or(Share::NONE, speaks),
            load,
            borne,
            has_long_turns: view.has_long_turns(),
            near: (!near.iter().all(is_all)).then(|| subscribers.collect()),
            far: (!far.iter().flatten().all(is_all)).then_some(far),
            ratings: ratings
                .into_iter()
                .map(|rating| (rating, near.iter().filter(|own| **own >= rating).count()))
                .collect(),
        }
    }

    /// Subscribers at these positions of a larger region.
    #[cfg(test)]
    pub(super) fn some(near: impl Iterator<Item = (u32, Rating)>) -> Self {
        let near: Vec<_> = near.collect();
        let ratings = alloc::vec![(Rating::ALL, near.len())];
        let (load, borne, carried) = (Load::NONE, Load::ANY, Share::NONE);
        Self { near: Some(near), far: None, ratings, carried, load, borne, has_long_turns: false }
    }

    /// Whether every member subscribes to everything.
    pub(super) const fn are_all(&self) -> bool {
        self.near.is_none() && self.far.is_none()
    }

    /// Whether no subscriber takes only a share.
    pub(super) fn have_one_rating(&self) -> bool {
        self.least() == Some(Rating::ALL)
    }

    /// The smallest share above zero; `None`: no member subscribes to anything.
    pub(super) fn least(&self) -> Option<Rating> {
        self.ratings.first().map(|(rating, _)| *rating)
    }

    pub(super) const fn carried(&self) -> Share {
        self.carried
    }

    /// Whether the subscribers are the same under another load.
    pub(super) fn holds_under(&self, load: Load) -> bool {
        load == self.load || load.max(self.load) <= self.borne
    }

    /// Packets with this load that make one turn.
    pub(super) fn turn_packets(&self, load: Load) -> u64 {
        let octave = if self.has_long_turns { load.octave() } else { 0 };
        TURN_PACKETS << octave.saturating_sub(TURN_OCTAVE).min(TURN_DOUBLINGS_MAX)
    }

    /// The cut of a packet; `None`: every member subscribes to everything.
    pub(super) fn cut(&self, packet: &PacketKey, arity: usize) -> Option<Cut> {
        if self.are_all() {
            return None;
        }
        let PacketKey { stream, sequence, .. } = packet;
        let rank = too_small(packet);
        let (class, count) = self.class(rank);
        let turns = turns(count, arity) as u64;
        let first = mix(u128::from_le_bytes(stream.sender.0), 0);
        let turn = sequence / self.turn_packets(packet.load);
        let drawn = first.wrapping_add(turn.wrapping_mul(GOLDEN)) >> 48;
        Some(Cut {
            topic: stream.topic,
            load: self.load,
            class,
            turn: (drawn * turns / TURNS * TURNS).div_ceil(turns),
        })
    }

    /// The position of the smallest share above `rank`, and how many agents of the region take at
    /// least that.
    fn class(&self, rank: Rating) -> (usize, usize) {
        let class = self.ratings.partition_point(|(rating, _)| *rating <= rank);
        (class, self.ratings.get(class).map_or(0, |(_, count)| *count))
    }

    /// Number of the region's agents with a share above `rank`.
    pub(super) fn count_above(&self, rank: Rating) -> usize {
        self.class(rank).1
    }

    /// The smallest share that takes a cut's packets; `None`: no subscriber's does.
    pub(super) fn floor(&self, cut: &Cut) -> Option<Rating> {
        self.ratings.get(cut.class).map(|(rating, _)| *rating)
    }

    /// Positions of the region's agents with a share of at least `floor`, rising; `count` is that
    /// of all.
    pub(super) fn near(
        &self,
        floor: Option<Rating>,
        count: usize,
    ) -> impl Iterator<Item = usize> + '_ {
        let all = if self.near.is_none() && floor.is_some() { 0..count } else { 0..0 };
        let subscribers = self.near.iter().flatten();
        let taking =
            subscribers.filter(move |(_, rating)| floor.is_some_and(|floor| *rating >= floor));
        all.chain(taking.map(|(position, _)| *position as usize))
    }

    /// The share of the agent at a position of the region.
    pub(super) fn at(&self, position: usize) -> Rating {
        let Some(near) = &self.near else { return Rating::ALL };
        let found = near.binary_search_by_key(&position, |(position, _)| *position as usize);
        let subscriber = found.ok().and_then(|at| near.get(at));
        subscriber.map_or(Rating::NONE, |(_, rating)| *rating)
    }

    /// The share of a child zone in the table at `depth`.
    pub(super) fn of_zone(&self, depth: usize, child: usize) -> Rating {
        let Some(far) = &self.far else { return Rating::ALL };
        let rating = far.get(depth).and_then(|table| table.get(child));
        rating.copied().unwrap_or(Rating::ALL)
    }
}

impl Cut {
    /// The lowest cut of a topic, for searches.
    pub(super) const fn first_of(topic: TopicId) -> Self {
        Self { topic, load: Load::NONE, class: 0, turn: 0 }
    }

    pub(super) const fn topic(&self) -> TopicId {
        self.topic
    }

    /// Number of members, out of `members`, that are skipped before the first that forwards.
    pub(super) const fn skips(&self, members: usize) -> usize {
        (members as u64 * self.turn / TURNS) as usize
    }
}

/// Number of turns after which all members have forwarded equally often. Large regions have fewer
/// turns than members, so that a member that forwards always sends to the same few.
fn turns(members: usize, arity: usize) -> usize {
    // The root sends to all members itself if they are few.
    if members <= arity { 1 } else { members.min(arity * arity).max(1) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Above the lowest load ceiling, the set of subscribers depends on the load.
    #[test]
    fn a_subscriber_set_is_valid_up_to_the_lowest_load_ceiling() {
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
