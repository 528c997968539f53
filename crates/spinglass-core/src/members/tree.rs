//! This agent's part in the trees along which packets are forwarded.
//!
//! ```text
//!   /              sender's zone ──▶ head of eu ──▶ head of asia       a tree over child zones
//!   /eu                                │ head of paris ──▶ head of rome        in each zone
//!   /eu/paris                          │      │ agents, a tree again
//! ```
//!
//! One representative of each zone is the zone's *head*, another one for each sender. It hands
//! packets to other zones' heads, and begins the tree inside its own zone. A second one, the *spare
//! head*, may do the same by a tree of its own ([`TreeShape::has_spares`]). Zones and agents that
//! do not subscribe to a packet's class are not in its tree. Edge zones are leaves.
//!
//! Within a region, a stream that fills its links takes two *narrow* trees by turns. They are
//! binary, and the forwarders of each are the leaves of the other, so no member sends more than it
//! receives (Sanders, Speck and Träff, 2009).

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::subscribers::{Cut, Lane, Subscribers};
use super::view::{View, ZoneTable};
use super::{MemberRecord, Members};
use crate::config::TreeShape;
use crate::interest::share::PacketKey;
use crate::table::TableRow;

/// The inputs that select a multicast tree: the sender's record and, unless all members receive
/// everything, the subscribers and routing class.
pub(super) type Whose<'a> = (&'a MemberRecord, Option<(&'a Subscribers, Cut)>);

/// This agent's parents and children in one sender's multicast tree.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    /// The entry agents (heads) of other zones to which this agent forwards packets, as the head of
    /// its own zone.
    heads: Vec<SocketAddr>,
    /// This agent's children in the multicast tree within its own region.
    pub(crate) agents: Vec<SocketAddr>,
    /// The subtree size, in members, of each child in `heads` and then in `agents`.
    sizes: Vec<u32>,
    /// The levels of the zone hierarchy at which this agent receives and forwards packets for its
    /// zone.
    pub(super) headed: Vec<usize>,
    /// The position, among the region's agents, of the root of the region's tree.
    root: usize,
    /// Whether this agent is the root of the tree within its region.
    pub(crate) is_region_head: bool,
    /// This agent's parents in the multicast tree, which forward packets to it.
    pub(crate) parents: Vec<SocketAddr>,
    /// The root of the region's tree and its direct children, except this agent.
    pub(crate) crown: Vec<SocketAddr>,
    /// Extra destinations if this agent is its zone's backup forwarder: other zones' backup
    /// forwarders, and the top two levels of its region's tree.
    pub(crate) spares: Vec<SocketAddr>,
}

impl Tree {
    /// Returns the members to which this one forwards packets. With `zones_only`, those in its own
    /// region are omitted, since IP multicast reaches them.
    pub(crate) fn children(&self, zones_only: bool) -> Vec<SocketAddr> {
        let (agents, spares) =
            if zones_only { (&[][..], &[][..]) } else { (&self.agents[..], &self.spares[..]) };
        self.heads.iter().chain(agents).chain(spares).copied().collect()
    }

    /// This member's children in the tree, each with its subtree size in members. Redundant (spare)
    /// routes are left out.
    pub(crate) fn subtrees(&self) -> impl Iterator<Item = (SocketAddr, u32)> + '_ {
        self.heads.iter().chain(&self.agents).copied().zip(self.sizes.iter().copied())
    }

    pub(super) fn heads(&self) -> impl Iterator<Item = SocketAddr> {
        self.heads.iter().copied()
    }

    /// Whether this agent forwards packets to any other in the multicast tree.
    pub(crate) const fn hands_on(&self) -> bool {
        !self.heads.is_empty() || !self.agents.is_empty() || !self.spares.is_empty()
    }
}

/// The route of a sender's packets through the zone hierarchy to this agent's region.
#[derive(Debug, Default)]
struct Chain {
    /// The agent at which packets enter the region; `None` if the sender is in the region.
    head: Option<SocketAddr>,
    heads: Vec<SocketAddr>,
    sizes: Vec<u32>,
    headed: Vec<usize>,
    parents: Vec<SocketAddr>,
}

/// A multicast tree stored as a k-ary heap, with the root first.
pub(super) struct Heap {
    nodes: Vec<usize>,
    /// The maximum number of children of the root.
    first: usize,
    /// The maximum number of children of each node other than the root.
    arity: usize,
    /// Whether each tree level's nodes are assigned to parents round-robin. Otherwise a partly
    /// filled last level could depend on a single parent, which may miss a packet.
    is_dealt: bool,
}

impl Heap {
    /// Builds a multicast tree from `root` and the ascending `nodes`, which need not include it.
    /// With `cut`, the forwarding role rotates, and the root gets the smallest fan-out that adds no
    /// depth, which shifts work to the subscribers. In a narrow tree it has one child.
    pub(super) fn new(
        root: usize,
        nodes: impl Iterator<Item = usize>,
        arity: usize,
        cut: Option<&Cut>,
    ) -> Self {
        let mut others: Vec<usize> = nodes.filter(|node| *node != root).collect();
        let after = others.partition_point(|node| *node < root);
        let skipped = cut.map_or(0, |cut| cut.skips(others.len()));
        let start = (after + skipped) % others.len().max(1);
        others.rotate_left(start);
        let (first, arity) = match cut.map(|cut| cut.lane) {
            None => (arity, arity),
            Some(None) => (fewest(others.len(), arity), arity),
            Some(Some(lane)) => {
                // The wide tree's forwarders go to the bottom, since they still have a backlog.
                let half = others.len() / 2;
                others.rotate_left(half);
                if lane == Lane::Odd {
                    others.reverse();
                }
                (1, 2)
            }
        };
        others.insert(0, root);
        Self { nodes: others, first, arity, is_dealt: cut.is_some_and(|it| it.lane.is_none()) }
    }

    fn position(&self, node: usize) -> Option<usize> {
        self.nodes.iter().position(|own| *own == node)
    }

    /// The start index and full size of the tree level that contains `position`.
    fn level(&self, position: usize) -> (usize, usize) {
        let (mut start, mut count) = (0, 1);
        while position >= start + count {
            let below = if start == 0 { self.first } else { count.saturating_mul(self.arity) };
            (start, count) = (start + count, below.max(1));
        }
        (start, count)
    }

    fn below(&self, node: usize) -> impl Iterator<Item = usize> + '_ {
        let position = self.position(node).unwrap_or(self.nodes.len());
        self.positions_below(position).filter_map(|position| self.nodes.get(position).copied())
    }

    /// The children of a node, each with the total `weight` of its subtree.
    fn subtrees(&self, node: usize, weight: impl Fn(usize) -> usize) -> Vec<(usize, u32)> {
        let total = |top: usize| {
            let (mut open, mut sum) = (alloc::vec![top], 0_usize);
            while let Some(position) = open.pop() {
                sum = sum.saturating_add(self.nodes.get(position).map_or(0, |node| weight(*node)));
                open.extend(self.positions_below(position));
            }
            Some((*self.nodes.get(top)?, u32::try_from(sum).unwrap_or(u32::MAX)))
        };
        self.positions_below(self.position(node).unwrap_or(self.nodes.len()))
            .filter_map(total)
            .collect()
    }

    fn positions_below(&self, position: usize) -> impl Iterator<Item = usize> + use<> {
        let (start, count) = self.level(position);
        let children = if position == 0 { self.first } else { self.arity };
        let (first, apart) = if self.is_dealt {
            (start + count + (position - start), count)
        } else {
            let before = if position == 0 { 0 } else { self.first + (position - 1) * self.arity };
            (before + 1, 1)
        };
        (first..self.nodes.len()).step_by(apart).take(children)
    }

    /// The inner nodes other than the root, each with its number of children. Valid only if
    /// children are not assigned round-robin.
    pub(super) fn forwarders(&self) -> impl Iterator<Item = (usize, usize)> + '_ {
        let others = self.nodes.iter().skip(1);
        others.map(|node| (*node, self.below(*node).count())).take_while(|(_, below)| *below > 0)
    }

    /// The parent of a node; the root has none.
    fn above(&self, node: usize) -> Option<usize> {
        let position = self.position(node)?.checked_sub(1)? + 1;
        let (start, _) = self.level(position);
        let (above, count) = self.level(start - 1);
        let above = if self.is_dealt {
            above + (position - start) % count
        } else {
            match position.checked_sub(self.first + 1) {
                None => 0,
                Some(beyond) => 1 + beyond / self.arity.max(1),
            }
        };
        self.nodes.get(above).copied()
    }
}

/// The tree over a zone's children: a heap of those that all reach, with the edge zones as leaves.
struct ZoneTree {
    heap: Heap,
    /// Each edge zone with its parent.
    edges: Vec<(usize, usize)>,
}

impl ZoneTree {
    fn new(
        table: &ZoneTable,
        root: usize,
        zones: impl Iterator<Item = usize>,
        arity: usize,
    ) -> Self {
        let (edges, inner): (Vec<_>, Vec<_>) = zones.partition(|zone| table.is_edge(*zone));
        let heap = Heap::new(root, inner.into_iter(), arity, None);
        let hubs: Vec<_> = heap.nodes.iter().copied().filter(|it| !table.is_edge(*it)).collect();
        let parent = |edge: usize| {
            // Its forwarders' zone is the one that it is known to reach.
            let forwarders = table.child(edge).into_iter().flat_map(TableRow::forwarders);
            let near = forwarders.filter_map(|it| table.child_of(it)).find(|it| hubs.contains(it));
            near.or_else(|| hubs.get(edge.checked_rem(hubs.len())?).copied()).unwrap_or(root)
        };
        let edges = edges.into_iter().filter(|edge| *edge != root);
        Self { edges: edges.map(|edge| (edge, parent(edge))).collect(), heap }
    }

    fn edges_below(&self, zone: usize) -> impl Iterator<Item = usize> {
        self.edges.iter().filter(move |(_, parent)| *parent == zone).map(|(edge, _)| *edge)
    }

    fn subtrees(&self, zone: usize, weight: impl Fn(usize) -> usize) -> Vec<(usize, u32)> {
        let with_edges =
            |zone| self.edges_below(zone).map(&weight).fold(weight(zone), usize::saturating_add);
        let leaf = |edge| (edge, u32::try_from(weight(edge)).unwrap_or(u32::MAX));
        let inner = self.heap.subtrees(zone, with_edges).into_iter();
        inner.chain(self.edges_below(zone).map(leaf)).collect()
    }

    fn above(&self, zone: usize) -> Option<usize> {
        let as_edge = self.edges.iter().find(|(edge, _)| *edge == zone);
        as_edge.map(|(_, parent)| *parent).or_else(|| self.heap.above(zone))
    }
}

/// The minimum fan-out of a multicast tree's root. With fewer children, all copies of a packet
/// would too often be lost, so that no member gets it.
const FIRST_MIN: usize = 3;

/// The smallest root fan-out that reaches `nodes` nodes in a tree no deeper than with a root
/// fan-out of `arity`.
fn fewest(nodes: usize, arity: usize) -> usize {
    let mut below_each: usize = 1;
    while below_each.saturating_mul(arity) < nodes {
        below_each = below_each.saturating_mul(arity).saturating_add(1);
    }
    nodes.div_ceil(below_each).max(FIRST_MIN.min(nodes))
}

impl Members {
    /// Returns the children of `parent` in this region's multicast tree for `packet`.
    pub(crate) fn children_of(
        &mut self,
        parent: SocketAddr,
        packet: &PacketKey,
        shape: TreeShape,
    ) -> Vec<SocketAddr> {
        let heap = self.region_heap(packet, shape);
        self.view.others_below(&heap, self.view.position_at(parent))
    }

    /// Returns this agent's siblings in its region's multicast tree.
    pub(crate) fn siblings(&mut self, packet: &PacketKey, shape: TreeShape) -> Vec<SocketAddr> {
        let heap = self.region_heap(packet, shape);
        self.view.others_below(&heap, heap.above(self.view.own()))
    }

    /// Returns the siblings that come after this agent in the multicast tree.
    pub(crate) fn later_siblings(
        &mut self,
        packet: &PacketKey,
        shape: TreeShape,
    ) -> Vec<SocketAddr> {
        let (heap, own) = (self.region_heap(packet, shape), self.view.own());
        let all = heap.above(own).into_iter().flat_map(|parent| heap.below(parent));
        all.skip_while(|node| *node != own).skip(1).filter_map(|node| self.view.at(node)).collect()
    }

    fn region_heap(&mut self, packet: &PacketKey, shape: TreeShape) -> Heap {
        let (root, subscribers) = (self.tree(packet, shape).root, self.subscribers_of(packet));
        let cut = subscribers.cut(packet, shape.arity).map(|cut| (&*subscribers, cut));
        self.view.heap(root, cut.as_ref(), shape)
    }
}

impl View {
    fn heap(&self, root: usize, cut: Option<&(&Subscribers, Cut)>, shape: TreeShape) -> Heap {
        Heap::new(root, self.near_subscribers(cut), shape.arity, cut.map(|(_, cut)| cut))
    }

    fn others_below(&self, heap: &Heap, parent: Option<usize>) -> Vec<SocketAddr> {
        let children = parent.into_iter().flat_map(|parent| heap.below(parent));
        children.filter(|node| *node != self.own()).filter_map(|node| self.at(node)).collect()
    }

    pub(super) fn make_tree(&self, whose: Whose<'_>, shape: TreeShape) -> Tree {
        let (sender, cut) = whose;
        let mut tree = Tree::default();
        let chain = self.chain(whose, shape.arity, 0);
        let head = chain.head;
        (tree.heads, tree.headed, tree.parents) = (chain.heads, chain.headed, chain.parents);
        tree.sizes = chain.sizes;
        let node = match head {
            Some(head) => self.agents().position(|(address, _)| address == head),
            None => self.position(sender.key()).filter(|_| self.is_near(sender)),
        };
        let root = node.unwrap_or_else(|| self.own());
        (tree.root, tree.is_region_head) = (root, root == self.own());
        let heap = self.heap(root, cut.as_ref(), shape);
        let above = heap.above(self.own());
        tree.parents.extend(above.and_then(|node| self.at(node)));
        let below = heap.subtrees(self.own(), |_| 1).into_iter();
        for (agent, size) in below.filter_map(|(node, size)| Some((self.at(node)?, size))) {
            tree.agents.push(agent);
            tree.sizes.push(size);
        }
        let crown = core::iter::once(root).chain(heap.below(root));
        let crown = crown.filter(|node| *node != self.own());
        tree.crown.extend(crown.filter_map(|node| self.at(node)));
        if shape.has_spares {
            let is_crowned = root == self.own() || above == Some(root);
            self.add_spare(&mut tree, self.chain(whose, shape.arity, 1), head, is_crowned);
        }
        tree
    }

    /// Adds this agent's links in the redundant route through each zone's backup forwarder to
    /// `tree`, skipping existing destinations.
    fn add_spare(&self, tree: &mut Tree, chain: Chain, head: Option<SocketAddr>, is_crowned: bool) {
        let spare = chain.head.filter(|spare| Some(*spare) != head);
        let others = chain.heads.into_iter().filter(|other| !tree.heads.contains(other));
        tree.spares = others.collect();
        tree.parents.extend(chain.parents);
        if spare.is_some() && spare == self.address() {
            tree.spares.extend(tree.crown.iter().filter(|node| !tree.agents.contains(node)));
        } else if is_crowned {
            tree.parents.extend(spare);
        }
    }

    /// Computes the route of a sender's packets down the zones to this region. `turn` selects each
    /// zone's representative: 0 the primary, 1 the backup.
    fn chain(&self, (sender, cut): Whose<'_>, arity: usize, turn: u64) -> Chain {
        let mut chain = Chain::default();
        let common = self.region().common_depth(&sender.region);
        let is_sender = self.is_own(sender);
        for (depth, table) in self.zone_tables().iter().enumerate() {
            let root = match chain.head {
                Some(head) => table.child_of(head),
                None => sender.region.names().nth(depth).and_then(|name| table.child_named(name)),
            };
            let Some(own) = table.own else { continue };
            let root = root.unwrap_or(own);
            // The member that has the packets where this table's tree begins.
            let handed = chain.head.or_else(|| (depth == common).then_some(sender.address));
            if root != own || depth == common {
                chain.head = table.deputy(own, sender.id(), turn);
            }
            if chain.head == self.address() || (chain.head.is_none() && is_sender) {
                chain.headed.push(depth);
                let tree =
                    ZoneTree::new(table, root, self.far_subscribers(cut.as_ref(), depth), arity);
                let members = |child| table.child(child).map_or(0, TableRow::members);
                for (child, size) in tree.subtrees(own, members) {
                    let head = table.deputy(child, sender.id(), turn);
                    if let Some(head) = head.filter(|head| Some(*head) != self.address()) {
                        chain.heads.push(head);
                        chain.sizes.push(size);
                    }
                }
                chain.parents.extend(tree.above(own).and_then(|above| match above == root {
                    true => handed.or_else(|| table.deputy(root, sender.id(), turn)),
                    false => table.deputy(above, sender.id(), turn),
                }));
            }
        }
        chain
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::StreamId;
    use crate::interest::load::Load;
    use crate::interest::share::{PacketKey, Rating};
    use crate::members::subscribers::TURN_PACKETS;

    /// The routing classes of `packets` successive tree rotations, when `members` agents of a
    /// larger region subscribe in full.
    fn cuts(members: u32, packets: u64, arity: usize) -> Vec<Cut> {
        let subscribers = Subscribers::some((0..members).map(|node| (node, Rating::ALL)));
        let key = |packet| PacketKey {
            stream: StreamId::default(),
            sequence: packet * TURN_PACKETS,
            load: Load::NONE,
        };
        let cut = |packet| subscribers.cut(&key(packet), arity).unwrap();
        (0..packets).map(cut).collect()
    }

    #[test]
    fn the_multicast_tree_reaches_every_member_exactly_once() {
        for (length, root, arity) in [(1, 0, 2), (7, 3, 2), (32, 31, 8), (100, 5, 3), (9, 2, 1)] {
            for cut in cuts(length as u32, 3, arity).iter().map(Some).chain([None]) {
                let heap = Heap::new(root, 0..length, arity, cut);
                let mut parents = alloc::vec![0; length];
                for own in 0..length {
                    for child in heap.below(own) {
                        parents[child] += 1;
                        assert_eq!(heap.above(child), Some(own));
                    }
                }
                assert_eq!(heap.above(root), None);
                assert_eq!(parents.remove(root), 0, "the root has no parent");
                assert!(parents.iter().all(|count| *count == 1));
            }
        }
    }

    #[test]
    fn each_narrow_tree_reaches_all_and_no_member_sends_more_than_two_copies_in_both() {
        for members in 2..70 {
            let subscribers = Subscribers::some((0..members as u32).map(|it| (it, Rating::ALL)));
            let load = Load::of(1 << 21).marked(true);
            let even = PacketKey { stream: StreamId::default(), sequence: 0, load };
            let mut copies = alloc::vec![0; members];
            for packet in [even, Lane::other(&even).unwrap()] {
                let heap = Heap::new(1, 0..members, 8, subscribers.cut(&packet, 8).as_ref());
                assert!(
                    matches!(heap.subtrees(1, |_| 1)[..], [(_, all)] if all == members as u32 - 1)
                );
                for (member, count) in copies.iter_mut().enumerate() {
                    *count += heap.below(member).count();
                }
            }
            assert!(copies.iter().all(|count| *count <= 2), "{copies:?}");
        }
    }

    #[test]
    fn forwarders_are_the_inner_nodes_of_the_multicast_tree() {
        let heap = Heap::new(2, 0..32, 8, None);
        assert_eq!(heap.forwarders().collect::<Vec<_>>(), [(3, 8), (4, 8), (5, 7)]);
        assert_eq!(Heap::new(2, 0..9, 8, None).forwarders().count(), 0);
    }

    #[test]
    fn the_multicast_tree_includes_its_root_even_if_the_root_does_not_subscribe() {
        let heap = Heap::new(4, [1, 3, 6, 9].into_iter(), 2, None);
        assert_eq!(heap.nodes, [4, 6, 9, 1, 3]);
        assert_eq!(heap.below(2).count(), 0, "nobody's who takes nothing");
    }

    #[test]
    fn the_multicast_root_reduces_its_fanout_without_deepening_the_tree() {
        let few: Vec<_> = [0, 1, 8, 9, 14, 72, 73, 100, 584].map(|it| fewest(it, 8)).into();
        assert_eq!(few, [0, 1, 8, 3, 3, 8, 3, 3, 8]);
        assert_eq!([fewest(2, 1), fewest(5, 1), fewest(500, 5)], [2, 3, 4]);
    }

    #[test]
    fn the_subtrees_of_the_multicast_root_are_balanced() {
        let cut = &cuts(88, 1, 8)[0];
        let heap = Heap::new(88, 0..88, 8, Some(cut));
        let mut below: Vec<usize> = heap.below(88).collect();
        for node in &mut below {
            let second: Vec<usize> = heap.below(*node).collect();
            *node = second.len() + second.iter().map(|it| heap.below(*it).count()).sum::<usize>();
        }
        assert_eq!(below, [29, 28, 28]);
    }

    #[test]
    fn rotating_trees_spread_the_forwarding_load_evenly() {
        for members in [14, 60, 800] {
            let mut handed = alloc::vec![0; members + 1];
            let packets = 4_000;
            for cut in cuts(members as u32, packets, 8) {
                let heap = Heap::new(members, 0..members, 8, Some(&cut));
                for (position, node) in heap.nodes.iter().enumerate() {
                    handed[*node] += heap.positions_below(position).count();
                }
            }
            handed.pop();
            let per_packet = |count: usize| count as f64 / packets as f64;
            // In large regions, the last few positions that forward have the fewest below them.
            let off = handed.iter().filter(|count| !(0.7..1.2).contains(&per_packet(**count)));
            assert!(off.count() * 50 <= members, "of {members}: {handed:?}");
        }
    }
}
