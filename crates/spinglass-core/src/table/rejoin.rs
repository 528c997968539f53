//! Fast rejoin after a partition: see [`Node::set_fast_rejoin`](crate::Node::set_fast_rejoin).

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::level::Level;
use super::{Inventory, RowKey, Table, TableCx};
use crate::wire::frame::types::Frame;

/// How many of the most recently lost agents, and of lost zone representatives, fast rejoin
/// contacts in every round. Older addresses more likely belong to retired machines, so only one is
/// tried per round.
const RECENT: usize = 2;

/// The reasons for which an agent rejoins fast.
#[derive(Debug, Default)]
pub(super) struct Rejoin {
    is_fast: bool,
    is_subscriber: bool,
}

impl Table {
    pub(crate) const fn set_fast_rejoin(&mut self, is_on: bool) {
        self.rejoin.is_fast = is_on;
    }

    /// A member that reads histories always rejoins fast: no penalty delays its messages.
    pub(crate) const fn set_subscriber(&mut self, is_subscriber: bool) {
        self.rejoin.is_subscriber = is_subscriber;
    }

    pub(crate) const fn rejoins_fast(&self) -> bool {
        self.rejoin.is_fast || self.rejoin.is_subscriber
    }

    /// With fast rejoin, picks known addresses that are missing from the membership table as gossip
    /// partners for this round.
    pub(super) fn choose_missing(&mut self, tries_seeds: bool) -> Vec<SocketAddr> {
        if !self.rejoins_fast() {
            return Vec::new();
        }
        let rows = self.levels.iter().flat_map(Level::children);
        let present: BTreeSet<_> = rows.flat_map(|line| line.row.contacts()).collect();
        let is_missing = |it: &SocketAddr| *it != self.own.address() && !present.contains(it);
        let mut agents = self.addresses.lost_agents().rev().filter(is_missing);
        let mut zones = self.addresses.lost_zones().rev().filter(is_missing);
        let mut chosen: Vec<_> =
            agents.by_ref().take(RECENT).chain(zones.by_ref().take(RECENT)).collect();
        let seeds =
            self.addresses.seeds().iter().filter(is_missing).filter(|seed| !chosen.contains(seed));
        // A seed in another zone looks missing for good, unless it is a representative.
        let seeds = seeds.filter(|_| tries_seeds);
        let others: Vec<_> = agents.chain(zones).chain(seeds).collect();
        chosen.extend(others.get(self.rng.index(others.len())));
        let lost = chosen.len();
        chosen.retain(|_| self.searches_now(lost));
        chosen
    }

    /// With fast rejoin, notifies a peer that its own row is missing here, if it advertises a
    /// version that was already dropped.
    pub(crate) fn report_missing(
        &mut self,
        agent: RowKey,
        address: SocketAddr,
        theirs: &Inventory,
        cx: &mut TableCx<'_>,
    ) {
        let Some(level) = self.levels.last().filter(|_| self.rejoins_fast()) else { return };
        let offered = theirs.lines.iter().find(|line| line.key == agent);
        let is_refused = offered.is_some_and(|line| Some(line.version) <= level.highest(agent));
        if is_refused && level.find(agent).is_none() {
            let empty =
                Inventory { depth: theirs.depth, from: agent, to: agent, lines: Vec::new() };
            if self.budget.take_report(&empty) {
                cx.outbox.ask(address, &[Frame::Inventory(empty)]);
            }
        }
    }

    /// With fast rejoin, republishes this agent's row, at most once per round, if a peer's
    /// row-version list omits it. The peer may have dropped the row, and then accepts only a higher
    /// version.
    pub(super) fn reissue_if_missing(&mut self, theirs: &Inventory, cx: &mut TableCx<'_>) {
        if self.rejoins_fast()
            && usize::from(theirs.depth) + 1 == self.levels.len()
            && (theirs.from..=theirs.to).contains(&self.own.key())
            && theirs.lines.iter().all(|line| line.key != self.own.key())
            && self.silent_rounds(self.own.key()) != Some(0)
        {
            self.own.renew();
            self.issue_own(cx);
        }
    }
}
