//! This machine's orders. An agent may come back without them, so the guard puts lost ones again.

use std::collections::BTreeMap;

use spinglass_agent::items::ItemWrite;

use crate::address::Address;
use crate::items::{self, OrderKind};

/// The maximum number of manual bans and pardons remembered: as many items as an agent can publish
/// on one topic.
const ORDERS_MAX: usize = 10_000;

pub(crate) type Subject = (OrderKind, Address);

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Order {
    pub(crate) given_ms: u64,
    pub(crate) expires_ms: u64,
    /// The member id under which this ban or pardon is published, or `None` if it still has to be
    /// published.
    pub(crate) publisher: Option<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Orders(BTreeMap<Subject, Order>);

impl Orders {
    /// Stores a manual ban or pardon, unless a later one from another publisher is known or
    /// `ORDERS_MAX` is reached.
    pub(crate) fn insert(&mut self, subject: Subject, order: Order) {
        let is_kept = self.0.get(&subject).map_or(self.0.len() < ORDERS_MAX, |old| {
            old.given_ms <= order.given_ms || old.publisher == order.publisher
        });
        if is_kept {
            self.0.insert(subject, order);
        }
    }

    pub(crate) fn remove(&mut self, subject: Subject, order: &Order) {
        if self.0.get(&subject) == Some(order) {
            self.0.remove(&subject);
        }
    }

    /// Marks every manual ban and pardon as unpublished until the reconnected agent reports it
    /// again.
    pub(crate) fn on_reconnect(&mut self) {
        for order in self.0.values_mut() {
            order.publisher = None;
        }
    }

    pub(crate) fn expire(&mut self, now: u64) {
        self.0.retain(|_, order| order.expires_ms > now);
    }

    /// Returns the writes that republish the bans and pardons that the agent lacks, with their
    /// original issue and expiry times.
    pub(crate) fn missing(&self, now: u64) -> impl Iterator<Item = ItemWrite> {
        let missing =
            self.0.iter().filter(move |(_, it)| it.publisher.is_none() && it.expires_ms > now);
        missing.map(move |(&(kind, address), order)| {
            items::order(kind, address, Some(order.given_ms), order.expires_ms - now)
        })
    }
}
