//! Draws the members that a sender asks whether they keep up.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Members;
use super::tree::Heap;
use crate::config::TreeShape;
use crate::interest::share::PacketKey;
use crate::rng::Prng;
use crate::table::TableRow;

/// A randomly chosen receiver of a packet, which the sender asks for flow control feedback.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Subscriber {
    pub(crate) address: SocketAddr,
    /// The number of other members that receive the packet, estimated from the zone summaries.
    pub(crate) of: usize,
}

/// A member that forwards a packet to others in the multicast tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Feeder {
    pub(crate) address: SocketAddr,
    /// How many members the forwarder serves: its children in this region, or all agents of the
    /// zone that it represents.
    pub(crate) feeds: usize,
}

impl Members {
    /// Returns the members that forward a locally published packet in its multicast tree. Those in
    /// this region are omitted if the forwarding role rotates, which makes all subscribers alike,
    /// or if IP multicast serves the region (`zones_only`).
    pub(crate) fn feeders(
        &mut self,
        packet: &PacketKey,
        shape: TreeShape,
        zones_only: bool,
    ) -> Vec<Feeder> {
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, shape.arity).map(|cut| (&*subscribers, cut));
        let (view, cut) = (&self.view, cut.as_ref());
        let mut feeders = Vec::new();
        if cut.is_none() && !zones_only {
            let heap = Heap::new(view.own(), view.near_subscribers(None), shape.arity, None);
            let near = heap.forwarders().filter_map(|(position, feeds)| {
                Some(Feeder { address: view.at(position)?, feeds })
            });
            feeders.extend(near);
        }
        for (depth, table) in view.zone_tables().iter().enumerate() {
            let others = view.far_subscribers(cut, depth).filter(|child| Some(*child) != table.own);
            feeders.extend(others.filter_map(|child| {
                let address = table.deputy(child, packet.stream.sender, 0)?;
                Some(Feeder { address, feeds: table.child(child)?.members() })
            }));
        }
        feeders
    }

    /// Picks a random receiver of `packet`: another agent of this region, or a representative of
    /// another zone, weighted by the zone's size.
    pub(crate) fn choose_subscriber(
        &mut self,
        packet: &PacketKey,
        rng: &mut Prng,
    ) -> Option<Subscriber> {
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, 1).map(|cut| (&*subscribers, cut));
        let (view, cut) = (&self.view, cut.as_ref());
        let near = || view.near_subscribers(cut).filter(|position| *position != view.own());
        let far = || {
            let tables = view.zone_tables().iter().enumerate();
            tables.flat_map(move |(depth, table)| {
                let others = view.far_subscribers(cut, depth);
                let others = others.filter(move |child| Some(*child) != table.own);
                others.filter_map(move |child| table.child(child))
            })
        };
        let near_count = near().count();
        let of = far().map(TableRow::members).fold(near_count, usize::saturating_add);
        let mut drawn = rng.index(of);
        if drawn < near_count {
            return Some(Subscriber { address: view.at(near().nth(drawn)?)?, of });
        }
        drawn -= near_count;
        let zone = far().find(|zone| {
            let is_drawn = drawn < zone.members();
            drawn = drawn.saturating_sub(zone.members());
            is_drawn
        })?;
        let contacts = zone.contacts();
        Some(Subscriber { address: *contacts.get(rng.index(contacts.len()))?, of })
    }
}
