//! Draws the members that a sender asks whether they keep up.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Members;
use super::tree::Heap;
use crate::config::TreeShape;
use crate::interest::rating::PacketKey;
use crate::rng::Prng;
use crate::table::TableRow;

/// A member that takes a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Subscriber {
    pub(crate) address: SocketAddr,
    /// How many other members take the packet, according to the summaries.
    pub(crate) of: usize,
}

/// A member through which others get a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Feeder {
    pub(crate) address: SocketAddr,
    /// How many it hands the packet to: agents of this region, or those of its own.
    pub(crate) feeds: usize,
}

impl Members {
    /// The members that forward a packet of this one. Empty if subscribers take turns at that: then
    /// each of them stands for all. With `zones_only`, IP multicast serves this region.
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

    /// A random one of the other members that take a packet: an agent of this region, or a
    /// representative of another zone, which is drawn as often as the zone has members.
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
