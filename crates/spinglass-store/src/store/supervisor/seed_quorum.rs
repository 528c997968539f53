//! The quorum of seeds that a new store needs, unless `--store-expect` is set.
//!
//! Before there is a store, the list of seeds is all that agents have in common. So the seeds are
//! its electorate. A quorum is more than half of them, or half including the lowest, so any two
//! quorums share a seed. Each agent notes one store at most, and a store opens only once a quorum
//! has noted it. Thus agents with the same seeds never open two.
//!
//! A name with several addresses has one vote, which a quorum of these addresses casts.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::MemberId;

use super::facts::Facts;
use super::timing::FRESH;
use crate::store::beacon::{Beacon, Stage};
use spinglass_node::shared::seeds::ConfiguredSeed;

/// The maximum number of missing seeds that a beacon or a report names.
const NAMED_MAX: usize = 32;

/// Whether the votes of an electorate, with the lowest member's first, are a quorum. An empty
/// electorate needs no vote.
fn is_quorum(votes: &[bool]) -> bool {
    let ayes = votes.iter().filter(|vote| **vote).count();
    2 * ayes > votes.len() || 2 * ayes == votes.len() && votes.first() != Some(&false)
}

/// The outcome of a vote among seeds.
#[derive(Debug)]
struct Tally {
    is_quorum: bool,
    /// The addresses that have not voted, and the names that do not resolve.
    silent: Vec<String>,
}

impl Tally {
    fn count(seeds: &[&ConfiguredSeed], has_voted: impl Fn(SocketAddr) -> bool) -> Self {
        let (mut votes, mut silent) = (Vec::new(), Vec::new());
        for ConfiguredSeed { name, addresses } in seeds {
            let own_votes: Vec<_> = addresses.iter().map(|address| has_voted(*address)).collect();
            let vote = !addresses.is_empty() && is_quorum(&own_votes);
            votes.push(vote);
            if addresses.is_empty() {
                silent.push(name.clone());
            } else if !vote {
                let absent = addresses.iter().filter(|address| !has_voted(**address));
                silent.extend(absent.map(SocketAddr::to_string));
            }
        }
        silent.truncate(NAMED_MAX);
        Self { is_quorum: is_quorum(&votes), silent }
    }

    /// The silent seeds, unless the others are a quorum.
    fn missing(self) -> Vec<String> {
        if self.is_quorum { Vec::new() } else { self.silent }
    }
}

impl Facts {
    /// Whether this agent knows that the fleet's store has opened, or has the legacy format.
    pub(super) fn is_founded(&self) -> bool {
        match self.inside() {
            Some(member) => member.identity.as_ref().is_none_or(|identity| identity.is_open),
            None => self.known.is_some() && self.has_seen_service(),
        }
    }

    fn has_seen_service(&self) -> bool {
        let mut beacons = self.beacons(Duration::MAX);
        beacons.any(|(_, it)| it.store == self.known && it.stage == Stage::Serving)
    }

    /// The seeds for which this agent waits: for their answers while it knows of no store, and then
    /// until they have noted the new one. It is empty if they are a quorum.
    pub(super) fn missing_seeds(&self) -> Vec<String> {
        let is_closed = self.inside().is_some() && !self.is_founded();
        if self.known.is_none() {
            self.tally(self.beacons(FRESH)).missing()
        } else if is_closed {
            let noted = self.beacons(Duration::MAX).filter(|(_, it)| it.store == self.known);
            self.tally(noted).missing()
        } else {
            Vec::new()
        }
    }

    /// As [`missing_seeds`](Self::missing_seeds), but a seed that waits for its own seeds does not
    /// count, and those are named instead. Otherwise a program would found a store beside its
    /// agent, on the wrong side of a partition.
    pub(super) fn awaited_seeds(&self) -> Vec<String> {
        let missing = self.missing_seeds();
        if !missing.is_empty() || self.known.is_some() {
            return missing;
        }
        let waits = |(_, beacon): &(MemberId, &Beacon)| !beacon.missing_seeds.is_empty();
        if self.tally(self.beacons(FRESH).filter(|it| !waits(it))).is_quorum {
            return Vec::new();
        }
        let theirs = self.beacons(FRESH).flat_map(|(_, beacon)| &beacon.missing_seeds);
        theirs.collect::<BTreeSet<_>>().into_iter().take(NAMED_MAX).cloned().collect()
    }

    /// The seeds to name to the operator of an agent that reaches too few peers. The lowest of two
    /// seeds is a quorum, but founds no store while it is alone: it may have lost its disk.
    pub(super) fn seeds_to_report(&self) -> Vec<String> {
        let awaited = self.awaited_seeds();
        if awaited.is_empty() && self.fleet.size == 1 {
            return self.tally(std::iter::empty()).silent;
        }
        awaited
    }

    /// Whether the sender of this beacon waits for this agent as one of its seeds.
    pub(super) fn is_missed_by(&self, beacon: &Beacon) -> bool {
        let mut addresses = beacon.missing_seeds.iter().filter_map(|seed| seed.parse().ok());
        addresses.any(|address| self.fleet.own_addresses.contains(&address))
    }

    /// Counts the votes of this agent and of the senders of `voters`.
    fn tally<'a>(&self, voters: impl Iterator<Item = (MemberId, &'a Beacon)>) -> Tally {
        let voters: Vec<_> = voters.collect();
        let has_voted = |address| {
            // A member that does not run the store cannot answer, so its presence must suffice.
            let member = self.fleet.near_seeds.get(&address);
            self.fleet.own_addresses.contains(&address)
                || member.is_some_and(|id| self.fleet.near_others.contains(id))
                || voters.iter().any(|(id, beacon)| self.is_at(address, *id, beacon))
        };
        let seeds: Vec<_> = self.fleet.seeds.iter().filter(|it| self.is_elector(it)).collect();
        Tally::count(&seeds, has_voted)
    }

    /// Programs meet at a port on loopback, which the first of them borrows until it exits. So they
    /// do not wait for such a seed unless a member answers there.
    fn is_elector(&self, seed: &ConfiguredSeed) -> bool {
        let is_vacant = |address: &SocketAddr| {
            address.ip().is_loopback()
                && !self.beacons(FRESH).any(|(id, beacon)| self.is_at(*address, id, beacon))
        };
        let is_meeting_point = !seed.addresses.is_empty() && seed.addresses.iter().all(is_vacant);
        self.options.expect == 0 && (self.options.is_agent || !is_meeting_point)
    }

    /// Whether a member receives at this address. The beacons of version 0.1 do not say.
    fn is_at(&self, address: SocketAddr, member: MemberId, beacon: &Beacon) -> bool {
        beacon.addresses.contains(&address) || self.fleet.near_seeds.get(&address) == Some(&member)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_one_side_of_any_split_has_a_quorum() {
        for size in 1..8 {
            for split in 0..1_u32 << size {
                let side = |bit| (0..size).map(|at| (split >> at) & 1 == bit).collect::<Vec<_>>();
                assert_ne!(is_quorum(&side(0)), is_quorum(&side(1)), "{split:b} of {size}");
            }
        }
    }

    #[test]
    fn a_name_has_one_vote_and_counts_although_it_does_not_resolve() {
        let seed = |name: &str, ports: &[u16]| ConfiguredSeed {
            name: name.into(),
            addresses: ports.iter().map(|port| ([10, 0, 0, 1], *port).into()).collect(),
        };
        let seeds = [&seed("a", &[]), &seed("b", &[1, 2, 3]), &seed("c", &[4])];
        let missing = |ports: &[u16]| {
            Tally::count(&seeds, |address| ports.contains(&address.port())).missing()
        };
        assert_eq!(missing(&[1, 2, 3]), ["a", "10.0.0.1:4"]);
        assert_eq!(missing(&[1, 4]), ["a", "10.0.0.1:2", "10.0.0.1:3"]);
        assert!(missing(&[2, 3, 4]).is_empty());
    }
}
