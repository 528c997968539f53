//! The agents present, as the table shows them to the membership and the failure detector.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Table;
use super::gossip::{GONE_MAX, REJOIN_ROUNDS};
use super::level::{Level, Line};
use crate::event::{DownReason, Event, Member};
use crate::id::{Incarnation, MemberId, TopicId};
use crate::interest;
use crate::interest::pattern::Matching;
use crate::interest::share::Rating;
use crate::wire::table::row::{Kind, RowKey, TableRow, Version};

/// The average number of attempts per [`REJOIN_ROUNDS`], across a whole region, to contact
/// unreachable agents. A few suffice to heal a partition. In a large region with many dead agents,
/// more would cause more traffic than the failure detector.
const ABSENT_CALLS: usize = 4;
/// The number of gossip rounds after an agent was dropped from the region before its address is
/// tried again. After a shorter absence, the failure detector readmits it.
const ABSENT_ROUNDS: u32 = 60;

impl Table {
    /// This agent's key and address.
    pub(crate) const fn own(&self) -> (RowKey, SocketAddr) {
        (self.own.key(), self.own.address())
    }

    /// Returns a counter that rises when the region's agents, the known zones' representatives, or
    /// the subscriptions of either change.
    pub(crate) const fn peers_revision(&self) -> u64 {
        self.changes.peers_revision()
    }

    /// For each ancestor of the region, root first, yields its child zones' rows in key order, and
    /// the key of the child that contains this agent.
    pub(crate) fn zones_above(
        &self,
    ) -> impl Iterator<Item = (impl Iterator<Item = Arc<TableRow>>, RowKey)> {
        let above = self.levels.iter().zip(self.zone_keys.iter().skip(1));
        above.map(|(level, own)| (level.children().map(|line| Arc::clone(&line.row)), *own))
    }

    /// Returns the number of agents in the fleet: those in this region, including this one, plus
    /// the member counts in other zones' summaries.
    #[must_use]
    pub(crate) fn agents_in_all(&self) -> usize {
        let near = 1 + self.agents().filter(|row| row.key() != self.own.key()).count();
        let beside = |(level, own): (&Level, &RowKey)| -> usize {
            let others = level.children().filter(|line| line.key() != *own);
            others.map(|line| line.row.members()).fold(0, usize::saturating_add)
        };
        let far = self.levels.iter().zip(self.zone_keys.iter().skip(1)).map(beside);
        far.fold(near, usize::saturating_add)
    }

    /// See [`crate::internal::subscribers`]. No pattern matches an internal topic.
    pub(crate) fn subscribers(&self, topic: TopicId) -> (Vec<MemberId>, usize) {
        let subscribes = |row: &&Arc<TableRow>| row.lists(topic);
        let near = self.agents().filter(|row| row.key() != self.own.key()).filter(subscribes);
        let far = (0..self.levels.len()).flat_map(|depth| self.child_zones(depth));
        let far = far.filter(subscribes).map(|row| row.members()).fold(0, usize::saturating_add);
        (near.map(|row| row.member()).collect(), far)
    }

    /// Whether this agent represents its zone below the one at `depth`, and that zone has
    /// subscribers of an internal topic.
    pub(crate) fn represents_subscribers(&self, depth: usize, topic: TopicId) -> bool {
        let own = self.levels.get(depth).zip(self.zone_keys.get(depth + 1));
        let row = own.and_then(|(level, key)| level.find(*key)).map(|line| &line.row);
        row.is_some_and(|row| self.rank(row.contacts()).is_some() && row.lists(topic))
    }

    /// Number of agents in the region, this one included.
    #[must_use]
    pub fn region_size(&self) -> usize {
        self.agents().count()
    }

    /// Drains the membership events about this region's agents that have accumulated since the last
    /// call.
    pub(crate) fn take_events(&mut self) -> Vec<Event> {
        self.changes.take_events()
    }

    /// Emits member up and down events for a changed table row, and updates `peers_revision`.
    /// `after` is `None` if the row was dropped.
    pub(super) fn note_change(&mut self, before: Option<&TableRow>, after: Option<&TableRow>) {
        let is_there = |row: &&TableRow| row.kind().is_child() && !row.is_removed();
        let reason = if after.is_some() { DownReason::Left } else { DownReason::Silent };
        let (before, after) = (before.filter(is_there), after.filter(is_there));
        let taken = |row: &TableRow| interest::said(row.attributes()).cloned();
        let takes_other = before.map(taken) != after.map(taken);
        if after.or(before).is_none_or(|row| row.key() == self.own.key()) {
            if takes_other {
                self.changes.on_peers_changed();
            }
            return;
        }
        let incarnation = |row: &TableRow| (row.version().incarnation, row.issuer().0);
        let is_same_incarnation = before.map(incarnation) == after.map(incarnation);
        let where_ =
            |row: &TableRow| (Vec::from(row.contacts()), row.attributes().get(super::VIA).cloned());
        if takes_other || before.map(where_) != after.map(where_) {
            self.changes.on_peers_changed();
        }
        if is_same_incarnation || after.or(before).is_none_or(|row| row.kind() != Kind::Agent) {
            return;
        }
        if let Some(row) = before {
            let reason = if after.is_some() { DownReason::Restarted } else { reason };
            let (id, incarnation) = (row.member(), row.version().incarnation);
            self.changes.push_event(Event::MemberDown { id, incarnation, reason });
        }
        if let Some(member) = after.and_then(member) {
            self.changes.push_event(Event::MemberUp(member));
        }
    }

    /// Iterates over the table rows of this region's agents, in ascending key order.
    pub(crate) fn agents(&self) -> impl Iterator<Item = &Arc<TableRow>> + Clone {
        let lines = self.levels.last().into_iter().flat_map(|level| level.lines());
        let rows = lines.map(|line| &line.row);
        rows.filter(|row| row.kind() == Kind::Agent && !row.is_removed())
    }

    /// The row of an agent of the region.
    pub(crate) fn agent(&self, key: RowKey) -> Option<&Arc<TableRow>> {
        let row = &self.levels.last()?.find(key)?.row;
        Some(row).filter(|row| row.kind() == Kind::Agent && !row.is_removed())
    }

    /// The address of an agent of the region.
    pub(crate) fn address_of(&self, key: RowKey) -> Option<SocketAddr> {
        self.agent(key)?.contacts().first().copied()
    }

    /// Removes an agent of the region: further rows of this incarnation are refused.
    pub(crate) fn condemn(&mut self, key: RowKey, incarnation: Incarnation) {
        let forget = self.round.saturating_add(self.config.gone_rounds);
        let last = Version { incarnation, counter: u64::MAX };
        let level = self.levels.last_mut();
        if let Some(line) = level.and_then(|level| level.remove(key, last, forget, GONE_MAX)) {
            self.note_gone(core::slice::from_ref(&line));
            self.remember(&line.row);
        }
    }

    /// Stops publishing this agent's table rows, because the region has removed its current
    /// incarnation from the membership.
    pub(crate) const fn suspend(&mut self) {
        self.own.suspend();
    }

    /// Whether the region has removed this agent, which has not returned yet.
    pub(crate) const fn is_suspended(&self) -> bool {
        self.own.is_suspended()
    }

    /// Increments this agent's incarnation number and resumes publishing its table row, after the
    /// region has removed the previous incarnation.
    pub(crate) fn begin_new_incarnation(&mut self) {
        self.own.reincarnate(self.own.incarnation());
    }

    /// Advances the table's revision for dropped rows, and records the resulting member departures.
    pub(super) fn note_gone(&mut self, dropped: &[Line]) {
        for line in dropped {
            self.changes.on_dropped(&line.row);
            self.note_change(Some(&line.row), None);
        }
    }

    /// Drains the list of departed agents whose tombstone rows have now been dropped from the
    /// table.
    pub(crate) fn take_departed(&mut self) -> Vec<(MemberId, Incarnation)> {
        self.changes.take_departed()
    }

    /// Remembers the addresses in a dropped table row, since their agents may only be unreachable,
    /// and no other agent may know of them. Agents that left gracefully are not remembered.
    pub(super) fn remember(&mut self, row: &TableRow) {
        let contacts = row.contacts();
        match row.kind() {
            Kind::Zone => self.addresses.on_zone_lost(contacts),
            Kind::Agent if !row.is_removed() => self.addresses.on_agent_lost(contacts, self.round),
            Kind::Agent | Kind::Function | Kind::Order => (),
        }
    }

    /// Whether all of a zone's representatives (`speakers`) are among the region's lost agents.
    /// `false` if there are none.
    pub(super) fn has_lost(&self, speakers: &[SocketAddr]) -> bool {
        let is_lost = |speaker: &SocketAddr| self.addresses.lost_agents().any(|it| it == *speaker);
        !speakers.is_empty() && speakers.iter().all(is_lost)
    }

    /// Occasionally picks a long-lost agent of the region to gossip with. If a network partition
    /// splits a region, no zone disappears, so these addresses are each side's only link to the
    /// other.
    pub(super) fn choose_absent(&mut self) -> Option<SocketAddr> {
        if !self.round.is_multiple_of(REJOIN_ROUNDS)
            || self.addresses.lost_agents().next().is_none()
        {
            return None;
        }
        let here = self.levels.last().map_or(0, |level| level.lines().len());
        if self.rng.index(here) >= ABSENT_CALLS {
            return None;
        }
        let rows = self.levels.last().into_iter().flat_map(Level::children);
        let back: BTreeSet<_> = rows.flat_map(|line| line.row.contacts()).collect();
        self.addresses.forget_lost_agents(|address| back.contains(address));
        self.addresses.draw_lost_agent(self.round.saturating_sub(ABSENT_ROUNDS), &mut self.rng)
    }
}

/// The member that an agent's row describes.
pub(crate) fn member(row: &TableRow) -> Option<Member> {
    let address = *row.contacts().first()?;
    let (id, incarnation) = (row.member(), row.version().incarnation);
    Some(Member { id, incarnation, address, region: String::from(row.zone().as_str()) })
}

impl TableRow {
    /// Whether the row states a subscription to an internal topic. It may state too much.
    pub(crate) fn lists(&self, topic: TopicId) -> bool {
        let said = interest::said(self.attributes()).map(AsRef::as_ref);
        interest::share_in(said, topic, &Matching::Tags(Vec::new())).rating > Rating::NONE
    }
}
