//! The content of this agent's own row, and when the agent must issue it again.
//!
//! Invariants: the row's version never goes back; every change of its content makes it due; a
//! suspended agent issues nothing.

use alloc::boxed::Box;
use alloc::string::String;
use core::net::SocketAddr;

use spinglass_summary::{Name, Row, RowBuilder, Value};

use super::functions::{attribute_bytes, name_id};
use super::{CAPPED, Own, SetError, is_reserved};
use crate::id::Incarnation;
use crate::interest::{FEATURES_BYTES, Interest, TOPICS, with_features};
use crate::wire::table::row::{ATTRIBUTE_BYTES_MAX, RowKey, Version};

#[derive(Debug)]
pub(super) struct OwnRow {
    address: SocketAddr,
    /// The address before the last change, by which zones' rows may still name this agent.
    former_address: Option<Box<SocketAddr>>,
    name: String,
    key: RowKey,
    version: Version,
    /// Attributes that the user has set on this agent's row.
    attributes: Row,
    /// The topics to which this agent subscribes, and the fraction of each topic's messages that it
    /// wants. `None` until known.
    interest: Option<Interest>,
    /// Whether this agent caps its receive rate.
    is_capped: bool,
    /// Whether this agent keeps a history of its messages.
    has_history: bool,
    /// Whether this agent's row is out of date and must be issued.
    is_changed: bool,
    /// Whether the region has yet to be sent this agent's changed subscriptions.
    has_new_interest: bool,
    /// The multiplier for the refresh interval and expiry timeout of agents' rows. It exceeds 1 if
    /// a failure detector tracks liveness.
    refresh_factor: u32,
    /// Offset of this agent's refresh, so that agents don't all refresh in the same round.
    refresh_phase: u32,
    has_left: bool,
    /// Whether the region removed this agent in its current incarnation.
    is_suspended: bool,
}

impl OwnRow {
    pub(super) fn new(own: Own, refresh_factor: u32, refresh_phase: u32) -> Self {
        Self {
            address: own.address,
            former_address: None,
            name: own.name,
            key: own.key,
            version: Version { incarnation: own.incarnation, counter: 0 },
            attributes: Row::empty(),
            interest: None,
            is_capped: own.is_capped,
            has_history: false,
            is_changed: true,
            has_new_interest: false,
            refresh_factor,
            refresh_phase,
            has_left: false,
            is_suspended: false,
        }
    }

    pub(super) const fn key(&self) -> RowKey {
        self.key
    }

    pub(super) const fn address(&self) -> SocketAddr {
        self.address
    }

    pub(super) fn former_address(&self) -> Option<SocketAddr> {
        self.former_address.as_deref().copied()
    }

    pub(super) fn set_address(&mut self, address: SocketAddr) {
        self.former_address = Some(self.address.into());
        self.address = address;
        self.is_changed = true;
    }

    pub(super) const fn user_attributes(&self) -> &Row {
        &self.attributes
    }

    pub(super) fn set(&mut self, attributes: &[(Name, Value)]) -> Result<(), SetError> {
        if let Some((name, _)) = attributes.iter().find(|(name, _)| is_reserved(name.as_str())) {
            return Err(SetError::Reserved(name.clone()));
        }
        let mut builder = RowBuilder::default();
        for (name, value) in self.attributes.iter() {
            builder.set(name.clone(), value.clone());
        }
        for (name, value) in attributes {
            builder.set(name.clone(), value.clone());
        }
        let attributes = builder.build();
        let got = self.attributes_but_topics(&attributes).encoded_bytes();
        if got > ATTRIBUTE_BYTES_MAX {
            return Err(SetError::TooLarge { limit: ATTRIBUTE_BYTES_MAX, got });
        }
        self.is_changed |= attributes != self.attributes;
        self.attributes = attributes;
        Ok(())
    }

    /// `is_known`: the region may hold an earlier row of this agent.
    pub(super) fn set_interest(&mut self, interest: Interest, is_known: bool) {
        if self.interest.as_ref() != Some(&interest) {
            // An agent that has announced no subscriptions yet is sent everything.
            self.has_new_interest |= self.interest.is_some() || !is_known;
            self.interest = Some(interest);
            self.is_changed = true;
        }
    }

    /// Whether the region has yet to be sent changed subscriptions. It then counts as done.
    pub(super) const fn take_new_interest(&mut self) -> bool {
        core::mem::replace(&mut self.has_new_interest, false)
    }

    pub(super) const fn has_history(&self) -> bool {
        self.has_history
    }

    pub(super) const fn announce_history(&mut self) {
        self.has_history = true;
        self.is_changed |= self.interest.is_some();
    }

    pub(super) const fn refresh_factor(&self) -> u32 {
        self.refresh_factor
    }

    pub(super) const fn is_changed(&self) -> bool {
        self.is_changed
    }

    /// Makes the row due, although its content is the same.
    pub(super) const fn renew(&mut self) {
        self.is_changed = true;
    }

    /// The version under which to issue the row now, if it has changed or is due for a refresh.
    pub(super) const fn next_version(
        &mut self,
        round: u32,
        refresh_rounds: u32,
    ) -> Option<Version> {
        let refresh = refresh_rounds.saturating_mul(self.refresh_factor);
        let is_due = round.saturating_add(self.refresh_phase).is_multiple_of(refresh);
        if self.is_suspended || !self.is_changed && !is_due {
            return None;
        }
        self.is_changed = false;
        self.version.counter = self.version.counter.saturating_add(1);
        Some(self.version)
    }

    /// Makes the next row supersede a copy of it that has come from another agent.
    pub(super) fn outlive(&mut self, theirs: Version) {
        if theirs.incarnation == self.version.incarnation && theirs >= self.version {
            self.version.counter = theirs.counter;
            self.is_changed = true;
        }
    }

    pub(super) const fn incarnation(&self) -> Incarnation {
        self.version.incarnation
    }

    /// Ends a suspension, and begins the next incarnation, or `least` if that is later.
    pub(super) fn reincarnate(&mut self, least: Incarnation) {
        let next = Incarnation(self.version.incarnation.0.saturating_add(1));
        self.version = Version { incarnation: next.max(least), counter: 0 };
        self.is_suspended = false;
        self.is_changed = true;
    }

    pub(super) const fn suspend(&mut self) {
        self.is_suspended = true;
    }

    pub(super) const fn is_suspended(&self) -> bool {
        self.is_suspended
    }

    pub(super) const fn leave(&mut self) {
        self.has_left = true;
        self.is_changed = true;
    }

    pub(super) const fn has_left(&self) -> bool {
        self.has_left
    }

    /// Whether this agent is a member, and so may speak for zones.
    pub(super) const fn is_present(&self) -> bool {
        !self.has_left && !self.is_suspended
    }

    /// All attributes of this agent's row.
    pub(super) fn attributes(&self) -> Row {
        let row = self.attributes_but_topics(&self.attributes);
        let topics = Name::new(TOPICS).expect("the name is valid");
        let taken = row.encoded_bytes() + attribute_bytes(&topics, 0);
        let capacity = ATTRIBUTE_BYTES_MAX.saturating_sub(taken);
        // Without this attribute, others assume that the agent subscribes to every topic.
        let list_capacity = capacity.saturating_sub(FEATURES_BYTES);
        let Some(encoded) = self.interest.clone().and_then(|it| it.encode(list_capacity)) else {
            return row;
        };
        let mut builder = RowBuilder::default();
        for (name, value) in row.iter() {
            builder.set(name.clone(), value.clone());
        }
        builder.set(topics, with_features(encoded, self.has_history, capacity));
        builder.build()
    }

    fn attributes_but_topics(&self, set: &Row) -> Row {
        let mut builder = RowBuilder::default();
        for (name, value) in set.iter() {
            builder.set(name.clone(), value.clone());
        }
        let reserved = |name| Name::new(name).expect("the name is valid");
        builder.set(name_id(), Value::text(&self.name));
        let address = Value::text(&alloc::format!("{}", self.address));
        builder.set(reserved("contacts"), Value::list([address]));
        builder.set(reserved("nmembers"), Value::Int(1));
        builder.set(reserved("depth"), Value::Int(0));
        if self.is_capped {
            builder.set(reserved(CAPPED), Value::Int(1));
        }
        builder.build()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zone::ZonePath;

    const REFRESH_ROUNDS: u32 = 10;

    fn issued_row() -> OwnRow {
        let own = Own {
            key: RowKey::default(),
            incarnation: Incarnation(5),
            name: "a".into(),
            region: ZonePath::default(),
            address: ([127, 0, 0, 1], 1).into(),
            is_capped: false,
        };
        let mut row = OwnRow::new(own, 1, 0);
        assert!(row.next_version(1, REFRESH_ROUNDS).is_some());
        row
    }

    #[test]
    fn a_row_is_issued_only_after_a_change_or_for_a_refresh() {
        let mut row = issued_row();
        let load = [(Name::new("load").unwrap(), Value::Int(1))];
        row.set(&load).unwrap();
        assert!(row.next_version(2, REFRESH_ROUNDS).is_some());
        row.set(&load).unwrap();
        assert!(row.next_version(3, REFRESH_ROUNDS).is_none());
        assert!(row.next_version(REFRESH_ROUNDS, REFRESH_ROUNDS).is_some());
    }

    #[test]
    fn the_next_version_is_later_than_a_copy_and_than_a_suspended_incarnation() {
        let mut row = issued_row();
        let copy = Version { incarnation: Incarnation(5), counter: 40 };
        row.outlive(copy);
        assert!(row.next_version(2, REFRESH_ROUNDS) > Some(copy));
        row.suspend();
        assert!(row.next_version(REFRESH_ROUNDS, REFRESH_ROUNDS).is_none());
        row.reincarnate(Incarnation(1));
        assert_eq!(row.next_version(3, REFRESH_ROUNDS).unwrap().incarnation, Incarnation(6));
    }
}
