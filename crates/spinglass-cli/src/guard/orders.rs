//! This machine's orders. Agents hold items only in memory, so the guard puts lost ones again.

use std::collections::BTreeMap;

use super::address::Address;
use super::items::{self, OrderKind};
use crate::socket::items::ItemWrite;

/// Maximum number of orders: as many as an agent can publish on one topic.
const ORDERS_MAX: usize = 10_000;

pub(super) type Subject = (OrderKind, Address);

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Order {
    pub(super) given_ms: u64,
    pub(super) expires_ms: u64,
    /// The member id under which the agent holds the order, or `None` if it has to be put.
    pub(super) publisher: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Orders(BTreeMap<Subject, Order>);

impl Orders {
    /// Keeps an order, unless a later one is known.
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

    /// Treats each order as lost until the agent repeats it.
    pub(super) fn on_reconnect(&mut self) {
        self.0.values_mut().for_each(|order| order.publisher = None);
    }

    pub(super) fn expire(&mut self, now: u64) {
        self.0.retain(|_, order| order.expires_ms > now);
    }

    /// The orders that the agent lacks, with their original time and end.
    pub(super) fn missing(&self, now: u64) -> impl Iterator<Item = ItemWrite> {
        let missing =
            self.0.iter().filter(move |(_, it)| it.publisher.is_none() && it.expires_ms > now);
        missing.map(move |(&(kind, address), order)| {
            items::order(kind, address, Some(order.given_ms), order.expires_ms - now)
        })
    }
}
