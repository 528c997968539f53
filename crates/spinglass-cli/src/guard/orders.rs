//! This machine's orders. Agents hold items only in memory, so the guard puts lost ones again.

use std::collections::BTreeMap;

use super::address::Address;
use super::items::{self, OrderKind};
use crate::socket::items::ItemWrite;

/// The maximum number of manual bans and pardons remembered: as many items as an agent can publish
/// on one topic.
const ORDERS_MAX: usize = 10_000;

pub(super) type Subject = (OrderKind, Address);

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Order {
    pub(super) given_ms: u64,
    pub(super) expires_ms: u64,
    /// The member id under which this ban or pardon is published, or `None` if it still has to be
    /// published.
    pub(super) publisher: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Orders(BTreeMap<Subject, Order>);

impl Orders {
    /// Stores a manual ban or pardon, unless a later one from another publisher is known or
    /// `ORDERS_MAX` is reached.
    pub(super) fn insert(&mut self, subject: Subject, order: Order) {
        let is_kept = self.0.get(&subject).map_or(self.0.len() < ORDERS_MAX, |old| {
            old.given_ms <= order.given_ms || old.publisher == order.publisher
        });
        if is_kept {
            self.0.insert(subject, order);
        }
    }

    pub(super) fn remove(&mut self, subject: Subject, order: &Order) {
        if self.0.get(&subject) == Some(order) {
            self.0.remove(&subject);
        }
    }

    /// Marks every manual ban and pardon as unpublished until the reconnected agent reports it
    /// again.
    pub(super) fn on_reconnect(&mut self) {
        self.0.values_mut().for_each(|order| order.publisher = None);
    }

    pub(super) fn expire(&mut self, now: u64) {
        self.0.retain(|_, order| order.expires_ms > now);
    }

    /// Returns the writes that republish the bans and pardons that the agent lacks, with their
    /// original issue and expiry times.
    pub(super) fn missing(&self, now: u64) -> impl Iterator<Item = ItemWrite> {
        let missing =
            self.0.iter().filter(move |(_, it)| it.publisher.is_none() && it.expires_ms > now);
        missing.map(move |(&(kind, address), order)| {
            items::order(kind, address, Some(order.given_ms), order.expires_ms - now)
        })
    }
}
