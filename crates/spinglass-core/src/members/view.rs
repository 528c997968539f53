//! The membership as multicast needs it: partners, trees, subscribers.
//!
//! Everything here is computed from the tables of this agent's path, with the same result at every
//! agent that holds the same tables. So trees and bufferers need no messages and change with the
//! membership by themselves. A member that does not take a packet is not in the packet's tree, is
//! not notified of it, and does not hold it for others.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::OnceCell;
use core::net::SocketAddr;

use super::subscribers::{Cut, Subscribers};
use super::tree::Tree;
use super::{MemberRecord, Members};
use crate::config::TreeShape;
use crate::id::{MemberId, TopicId};
use crate::interest;
use crate::interest::load::Load;
use crate::interest::pattern::Matching;
use crate::interest::share::{PacketKey, Rating, Share, too_small};
use crate::rng::{Prng, mix};
use crate::table::{RowKey, Table, TableRow, ZonePath};

/// Keeps gossip mostly local: at most one in this many digests goes to another zone, if this region
/// has gossip partners too.
const FAR_ONE_IN: usize = 4;
/// The total number of gossip digests that a region sends to other zones per round: one for each
/// representative of a zone. It is fixed, so that WAN traffic does not grow with the region's size.
const FAR_PER_ROUND: usize = 3;
/// Maximum number of cached multicast trees, one per sender and routing class. When full, each new
/// one evicts another.
const TREES_MAX: usize = 16_384;
/// The maximum number of topics whose subscriber lists are cached. The limit is lower in large
/// regions, since each list may contain every agent.
const TOPICS_MAX: usize = 16_384;
const LISTED_AGENTS_MAX: usize = 1 << 20;
/// Number of distinct peers to which a member may announce packets in one attempt. They are few, so
/// that announcements of many streams share datagrams.
const DISTANCES: u64 = 16;

/// A cached snapshot of the agents and zones in the membership table.
#[derive(Debug, Default)]
pub(super) struct View {
    /// The membership table's revision from which this view was built.
    revision: u64,
    region: ZonePath,
    address: Option<SocketAddr>,
    /// The region's agents, this one included, by key.
    pub(super) agents: Vec<Agent>,
    /// This agent's position among the region's agents.
    own: usize,
    /// The child zone tables of the region's ancestor zones, root first.
    zones: Vec<ZoneTable>,
    /// The base-2 logarithm of the ratio of the group's size to this region's size.
    pub(super) doublings: u16,
    /// Whether any known agent or zone has a wildcard subscription.
    has_patterns: bool,
    has_long_turns: OnceCell<bool>,
    trees: BTreeMap<(Option<Cut>, MemberId), Arc<Tree>>,
    topics: BTreeMap<(TopicId, Load), Arc<Subscribers>>,
    /// A lazily built index from an agent's address to its position in the region's agent list.
    by_address: OnceCell<Vec<(SocketAddr, u32)>>,
}

#[derive(Debug)]
pub(super) struct Agent {
    pub(super) key: RowKey,
    address: SocketAddr,
    /// The agent's encoded subscriptions, from its table row.
    interest: Option<Arc<[u8]>>,
}

/// A zone's child zones, sorted by key, and the position of the child that contains this agent.
#[derive(Debug)]
pub(super) struct ZoneTable {
    children: Vec<Arc<TableRow>>,
    pub(super) own: Option<usize>,
    /// Whether all agents of these zones put edge zones at the leaves. Released ones do not.
    knows_edges: bool,
}

impl View {
    pub(super) const fn is_older_than(&self, table: &Table) -> bool {
        self.revision != table.peers_revision()
    }

    pub(super) fn of(table: &Table) -> Self {
        let (own_key, address) = table.own();
        let agent = |row: &Arc<TableRow>| {
            let (key, address) = (row.key(), *row.contacts().first()?);
            Some(Agent { key, address, interest: interest::said(row.attributes()).cloned() })
        };
        // Exactly as much room as is needed: a flat region has thousands.
        let mut agents = Vec::with_capacity(table.agents().count() + 1);
        agents.extend(table.agents().filter(|row| row.key() != own_key).filter_map(agent));
        let own = agents.partition_point(|agent| agent.key < own_key);
        let own_row = table.agent(own_key);
        let interest = own_row.and_then(|row| interest::said(row.attributes())).cloned();
        agents.insert(own, Agent { key: own_key, address, interest });
        let zones = table.zones_above().map(|(children, own_key)| {
            let children: Vec<_> = children.collect();
            let own = children.binary_search_by_key(&own_key, |row| row.key()).ok();
            let knows_edges = !children.iter().any(|row| interest::lacks_history(row.attributes()));
            ZoneTable { children, own, knows_edges }
        });
        let zones: Vec<ZoneTable> = zones.collect();
        let of_agents = agents.iter().map(|agent| agent.interest.as_deref());
        let rows = zones.iter().flat_map(|table| &table.children);
        let of_zones = rows.map(|row| interest::said(row.attributes()).map(AsRef::as_ref));
        let has_patterns = of_agents.chain(of_zones).any(interest::has_patterns);
        let regions = table.agents_in_all().saturating_add(agents.len() / 2) / agents.len().max(1);
        Self {
            revision: table.peers_revision(),
            region: table.region().clone(),
            address: Some(address),
            agents,
            own,
            zones,
            has_patterns,
            doublings: regions.checked_ilog2().unwrap_or(0) as u16,
            ..Self::default()
        }
    }

    pub(super) const fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) const fn has_patterns(&self) -> bool {
        self.has_patterns
    }

    /// Whether all agents of the region support rotating the forwarding role less often for fast
    /// streams.
    pub(super) fn has_long_turns(&self) -> bool {
        *self
            .has_long_turns
            .get_or_init(|| self.agents().all(|(_, said)| interest::has_long_turns(said)))
    }

    /// Drops a topic's cached subscribers and multicast trees.
    pub(super) fn forget_topic(&mut self, topic: TopicId) {
        for topic in [topic.plain(), topic.for_all()] {
            remove_while(&mut self.topics, (topic, Load::NONE), |(it, _)| *it == topic);
            let first = (Some(Cut::first_of(topic)), MemberId::default());
            remove_while(&mut self.trees, first, |(cut, _)| {
                cut.is_some_and(|it| it.topic() == topic)
            });
        }
    }

    pub(super) const fn own(&self) -> usize {
        self.own
    }

    pub(super) const fn address(&self) -> Option<SocketAddr> {
        self.address
    }

    pub(super) const fn region(&self) -> &ZonePath {
        &self.region
    }

    /// The address of each of the region's agents, and the topics that it subscribes to, by
    /// position.
    pub(super) fn agents(&self) -> impl ExactSizeIterator<Item = (SocketAddr, Option<&[u8]>)> + '_ {
        self.agents.iter().map(|agent| (agent.address, agent.interest.as_deref()))
    }

    /// The table row keys of the region's agents, in order of position.
    pub(super) fn keys(&self) -> impl Iterator<Item = RowKey> + '_ {
        self.agents.iter().map(|agent| agent.key)
    }

    pub(super) fn zone_tables(&self) -> &[ZoneTable] {
        &self.zones
    }

    /// Returns, for each ancestor zone of this region, the table rows of its child zones.
    pub(super) fn zones(&self) -> impl Iterator<Item = impl Iterator<Item = &TableRow>> {
        self.zones.iter().map(|table| table.children.iter().map(AsRef::as_ref))
    }

    /// The rows of the zones that contain this agent and subscribe to `topic`, each with the
    /// fraction that it receives.
    pub(super) fn carriers(&self, topic: TopicId, matching: &Matching) -> Vec<(&TableRow, Share)> {
        let own = self.zones.iter().filter_map(|table| table.children.get(table.own?));
        let with_shares = own.map(|row| {
            let said = interest::said(row.attributes()).map(AsRef::as_ref);
            (row.as_ref(), interest::share_in(said, topic, matching))
        });
        with_shares.filter(|(_, share)| share.rating > Rating::NONE).collect()
    }

    pub(super) fn position(&self, key: RowKey) -> Option<usize> {
        self.agents.binary_search_by_key(&key, |agent| agent.key).ok()
    }

    /// Returns the address of the agent at the given position in the region's agent list.
    pub(super) fn at(&self, position: usize) -> Option<SocketAddr> {
        self.agents.get(position).map(|agent| agent.address)
    }

    pub(super) fn is_near(&self, member: &MemberRecord) -> bool {
        member.region == self.region
    }

    pub(super) fn is_own(&self, member: &MemberRecord) -> bool {
        self.is_near(member) && self.position(member.key()) == Some(self.own)
    }

    /// The ascending positions of the region's agents that receive packets of the routing class
    /// `cut`.
    pub(super) fn near_subscribers<'a>(
        &self,
        cut: Option<&(&'a Subscribers, Cut)>,
    ) -> impl Iterator<Item = usize> + use<'a> {
        let count = self.agents.len();
        let all = if cut.is_none() { 0..count } else { 0..0 };
        let some = cut.map(|(subscribers, cut)| subscribers.near(subscribers.floor(cut), count));
        all.chain(some.into_iter().flatten())
    }

    /// The positions of the child zones that receive packets of the routing class `cut`, in the
    /// table at `depth`.
    pub(super) fn far_subscribers<'a>(
        &self,
        cut: Option<&(&'a Subscribers, Cut)>,
        depth: usize,
    ) -> impl Iterator<Item = usize> + use<'a> {
        let count = self.zones.get(depth).map_or(0, |table| table.children.len());
        let cut = cut.copied();
        (0..count).filter(move |child| {
            let takes = |(subscribers, cut): (&Subscribers, Cut)| {
                subscribers
                    .floor(&cut)
                    .is_some_and(|floor| subscribers.of_zone(depth, *child) >= floor)
            };
            cut.is_none_or(takes)
        })
    }

    /// Returns the position, in the region's agent list, of the agent with the given address.
    pub(super) fn position_at(&self, address: SocketAddr) -> Option<usize> {
        let by_address = self.by_address.get_or_init(|| {
            let mut positions: Vec<_> = (0..)
                .zip(&self.agents)
                .map(|(position, agent)| (agent.address, position))
                .collect();
            positions.sort_unstable();
            positions
        });
        let at = by_address.binary_search_by_key(&address, |(own, _)| *own).ok()?;
        by_address.get(at).map(|(_, position)| *position as usize)
    }

    /// The address of the agent `distance` positions after this one in the region, wrapping around.
    fn at_distance(&self, distance: usize) -> Option<SocketAddr> {
        self.at((self.own + distance) % self.agents.len().max(1))
    }

    /// Picks a representative of a random other zone, among those that subscribe to the topic if
    /// one is given.
    fn choose_far(&self, topic: Option<&Subscribers>, rng: &mut Prng) -> Option<SocketAddr> {
        let takes = |depth, child| topic.is_none_or(|it| it.of_zone(depth, child) > Rating::NONE);
        let others = self.zones.iter().enumerate().map(|(depth, table)| {
            let all = 0..table.children.len();
            let others = all.filter(|child| Some(*child) != table.own && takes(depth, *child));
            (table, others.collect::<Vec<usize>>())
        });
        let tables: Vec<_> = others.filter(|(_, others)| !others.is_empty()).collect();
        let (table, others) = tables.get(rng.index(tables.len()))?;
        let child = table.children.get(*others.get(rng.index(others.len()))?)?;
        child.contacts().get(rng.index(child.contacts().len())).copied()
    }
}

/// Inserts an entry into a cache. If the cache is full, evicts the next entry in key order, which
/// is effectively random since keys are hashes.
fn insert_bounded<K: Ord + Copy, V>(cache: &mut BTreeMap<K, V>, key: K, value: V, most: usize) {
    if cache.len() >= most
        && let Some((&next, _)) = cache.range(key..).next().or_else(|| cache.first_key_value())
    {
        cache.remove(&next);
    }
    cache.insert(key, value);
}

/// Removes consecutive cache entries, starting at the key `first`, while the predicate `is_it` is
/// true.
fn remove_while<K: Ord + Copy, V>(map: &mut BTreeMap<K, V>, first: K, is_it: impl Fn(&K) -> bool) {
    while let Some((&key, _)) = map.range(first..).next().filter(|(key, _)| is_it(key)) {
        map.remove(&key);
    }
}

impl ZoneTable {
    /// The row of a child zone.
    pub(super) fn child(&self, at: usize) -> Option<&TableRow> {
        self.children.get(at).map(AsRef::as_ref)
    }

    pub(super) fn is_edge(&self, child: usize) -> bool {
        self.knows_edges && self.child(child).is_some_and(TableRow::is_edge)
    }

    /// The child zone that the agent at this address represents.
    pub(super) fn child_of(&self, head: SocketAddr) -> Option<usize> {
        self.children.iter().position(|row| row.contacts().contains(&head))
    }

    pub(super) fn child_named(&self, name: &str) -> Option<usize> {
        self.children.iter().position(|row| row.name() == name)
    }

    /// The representative that receives `sender`'s packets for a child zone: the primary one for
    /// `turn` 0, the next ones in rotation after that.
    pub(super) fn deputy(&self, child: usize, sender: MemberId, turn: u64) -> Option<SocketAddr> {
        let row = self.children.get(child)?;
        let spread = mix(u128::from_le_bytes(sender.0), row.key().0);
        let contacts = row.contacts();
        let count = contacts.len().max(1) as u64;
        contacts.get(((spread % count + turn % count) % count) as usize).copied()
    }
}

impl Members {
    /// Number of agents in the group, according to the summaries.
    pub(crate) const fn count(&self) -> usize {
        self.count
    }

    /// Number of agents in the region.
    pub(crate) fn near_count(&self) -> u32 {
        u32::try_from(self.view.agents.len()).unwrap_or(u32::MAX)
    }

    /// Picks a random gossip partner, usually in the region. With `topic`, picks one that receives
    /// at least that fraction of it, or else any subscriber.
    pub(crate) fn choose_partner(
        &mut self,
        topic: Option<(TopicId, Rating)>,
    ) -> Option<SocketAddr> {
        let subscribers =
            topic.map(|(topic, _)| self.subscribers(topic, Load::NONE)).filter(|it| !it.are_all());
        let subscribers = subscribers.as_deref();
        let (own, agents) = (self.view.own, self.view.agents.len());
        let near = subscribers.map(|subscribers| {
            let at_least = |floor: Option<Rating>| -> Vec<usize> {
                subscribers.near(floor, agents).filter(|position| *position != own).collect()
            };
            let wanted = topic.map(|(_, fraction)| fraction).filter(|it| *it > Rating::NONE);
            let as_much = wanted.map_or_else(Vec::new, |fraction| at_least(Some(fraction)));
            if as_much.is_empty() { at_least(subscribers.least()) } else { as_much }
        });
        let all = self.view.agents.len().saturating_sub(1);
        let count = near.as_ref().map_or(all, Vec::len);
        let one_in = FAR_ONE_IN.max((count + 1) / FAR_PER_ROUND);
        let is_far = count == 0 || self.rng.index(one_in) == 0;
        let far = if is_far { self.view.choose_far(subscribers, &mut self.rng) } else { None };
        far.or_else(|| {
            let drawn = if count > 0 { self.rng.index(count) } else { return None };
            match near {
                None => self.view.at_distance(1 + drawn),
                Some(near) => self.view.at(*near.get(drawn)?),
            }
        })
    }

    /// The subscriber in the region to announce `packet` to in attempt `turn`. All members use the
    /// same ring offset, so each gets exactly one announcement.
    pub(crate) fn rotation(
        &mut self,
        packet: &PacketKey,
        turn: u64,
        shape: TreeShape,
    ) -> Option<SocketAddr> {
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, shape.arity);
        let cut = cut.map(|cut| (&*subscribers, cut));
        let view = &self.view;
        let others = view.near_subscribers(cut.as_ref()).filter(|position| *position != view.own);
        let others: Vec<usize> = others.collect();
        let packet = mix(u128::from_le_bytes(packet.stream.sender.0), packet.sequence) % DISTANCES;
        let count = u64::try_from(others.len()).ok().filter(|count| *count > 0)?;
        let distance = (mix(u128::from(packet), turn) % count) as usize;
        let after = others.partition_point(|position| *position < view.own);
        view.at(*others.get((after + distance) % others.len())?)
    }

    /// Returns the members of other zones to notify that `packet` exists, one per zone level at
    /// which this agent forwards it. Attempt 0 picks the other zone's forwarder, on which that
    /// whole zone depends. Later attempts pick other representatives, in case the forwarder has
    /// failed or is malicious. With `spares_source`, the zone that it came from is not notified.
    pub(crate) fn far_rotation(
        &mut self,
        packet: &PacketKey,
        turn: u64,
        shape: TreeShape,
        spares_source: bool,
    ) -> Vec<SocketAddr> {
        let tree = self.tree(packet, shape);
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, shape.arity);
        let cut = cut.map(|cut| (&*subscribers, cut));
        let sender = packet.stream.sender;
        let drawn = mix(u128::from_le_bytes(sender.0), packet.sequence) % DISTANCES;
        let spread = mix(u128::from(drawn), turn);
        let headed = tree.headed.iter().filter_map(|depth| {
            let table = self.view.zones.get(*depth)?;
            let others = self.view.far_subscribers(cut.as_ref(), *depth);
            let source = self
                .find(sender)
                .filter(|it| spares_source && it.region.common_depth(&self.view.region) == *depth);
            let source = source.and_then(|it| table.child_named(it.region.names().nth(*depth)?));
            let others: Vec<usize> =
                others.filter(|child| ![table.own, source].contains(&Some(*child))).collect();
            let count = u64::try_from(others.len()).ok().filter(|count| *count > 0)?;
            let after = others.partition_point(|child| Some(*child) < table.own);
            let at = (after + (spread % count) as usize) % others.len();
            table.deputy(*others.get(at)?, sender, turn)
        });
        headed.collect()
    }

    /// All representatives of the zone that the agent at an address represents.
    pub(crate) fn representatives_with(&self, one: SocketAddr) -> &[SocketAddr] {
        let row = self.view.zones.iter().find_map(|table| table.child(table.child_of(one)?));
        row.map_or(&[], TableRow::contacts)
    }

    /// Returns a replacement representative for each zone whose usual receiver of `packet` from
    /// this member is `unresponsive`.
    pub(crate) fn substitutes(
        &mut self,
        packet: &PacketKey,
        shape: TreeShape,
        unresponsive: &[SocketAddr],
    ) -> Vec<SocketAddr> {
        let tree = self.tree(packet, shape);
        let substitute =
            |head| self.representatives_with(head).iter().find(|it| !unresponsive.contains(it));
        let heads = tree.heads().filter(|head| unresponsive.contains(head));
        heads.filter_map(substitute).copied().collect()
    }

    /// Whether the group extends beyond this region, judged by having about twice as many members
    /// or more.
    pub(crate) const fn has_other_regions(&self) -> bool {
        self.view.doublings > 0
    }

    /// The addresses of the other members of this region that subscribe to `packet`.
    pub(crate) fn near_subscribers(&mut self, packet: &PacketKey) -> Vec<SocketAddr> {
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, 1).map(|cut| (&*subscribers, cut));
        let others = self.view.near_subscribers(cut.as_ref()).filter(|it| *it != self.view.own);
        others.filter_map(|position| self.view.at(position)).collect()
    }

    /// Whether this member represents its region to other zones. Always true if there is only one
    /// region.
    pub(crate) fn is_representative(&self) -> bool {
        let region = self.view.zones.last().and_then(|table| table.child(table.own?));
        region.is_none_or(|row| row.contacts().contains(&self.own_address()))
    }

    /// Whether a member is of this member's region.
    pub(crate) fn is_near(&self, id: MemberId) -> bool {
        self.find(id).is_some_and(|record| record.region == self.view.region)
    }

    /// Whether the partner at an address is in this member's region.
    pub(crate) fn is_near_at(&self, address: SocketAddr) -> bool {
        !self.has_other_regions() || self.is_in_region_at(address)
    }

    /// Whether the table of this member's region lists an address.
    pub(crate) fn is_in_region_at(&self, address: SocketAddr) -> bool {
        self.view.position_at(address).is_some()
    }

    /// Whether a member was in this region, and has left or failed.
    pub(crate) fn has_left(&self, id: MemberId) -> bool {
        self.is_near(id) && !self.is_in_region(id)
    }

    /// Whether a member is this one, or has a row in the table of its region.
    pub(crate) fn is_in_region(&self, id: MemberId) -> bool {
        let has_row = |it: &Arc<MemberRecord>| self.view.position(it.key()).is_some();
        self.is_near(id) && self.find(id).is_some_and(has_row)
    }

    /// Returns this member's parents and children in a packet's multicast tree; none if the sender
    /// is unknown.
    ///
    /// The tree is a k-ary heap over each zone's child zones, represented by their heads, and one
    /// over the region's agents. The root of each is the sender, or else the zone's head [GCAST].
    pub(crate) fn tree(&mut self, packet: &PacketKey, shape: TreeShape) -> Arc<Tree> {
        let subscribers = self.subscribers_of(packet);
        let cut = subscribers.cut(packet, shape.arity);
        let key = (cut, packet.stream.sender);
        if let Some(tree) = self.view.trees.get(&key) {
            return Arc::clone(tree);
        }
        let Some(sender) = self.find(packet.stream.sender) else { return Arc::default() };
        let tree = self.view.make_tree((sender, cut.map(|cut| (&*subscribers, cut))), shape);
        let tree = Arc::new(tree);
        insert_bounded(&mut self.view.trees, key, Arc::clone(&tree), TREES_MAX);
        tree
    }

    // --- subscribers

    /// Returns the subscribers of `topic` for streams with the data rate `load`, computing and
    /// caching them if needed.
    fn subscribers(&mut self, topic: TopicId, load: Load) -> Arc<Subscribers> {
        let load = load.plain();
        let borne = self.view.topics.range((topic, Load::NONE)..=(topic, load)).next_back();
        if let Some((_, subscribers)) =
            borne.filter(|(_, subscribers)| subscribers.holds_under(load))
        {
            return Arc::clone(subscribers);
        }
        let subscribers = Arc::new(Subscribers::of(&self.view, topic, load, &self.matching(topic)));
        let most = TOPICS_MAX.min(LISTED_AGENTS_MAX / self.view.agents.len().max(1));
        insert_bounded(&mut self.view.topics, (topic, load), Arc::clone(&subscribers), most);
        subscribers
    }

    /// Returns the wildcard patterns that match a topic, if any member has wildcard subscriptions.
    fn matching(&self, topic: TopicId) -> Matching {
        let text = self.text(topic).filter(|_| self.view.has_patterns);
        text.map_or(Matching::Any, |text| Matching::of(text))
    }

    pub(super) fn subscribers_of(&mut self, packet: &PacketKey) -> Arc<Subscribers> {
        self.subscribers(packet.stream.topic, packet.load)
    }

    /// The sequence number of the first of `packets` that has other receivers or another forwarding
    /// order than `first`.
    pub(crate) fn first_of_other_cut(
        &mut self,
        first: &PacketKey,
        mut packets: impl Iterator<Item = PacketKey>,
        arity: usize,
    ) -> Option<u64> {
        let subscribers = self.subscribers_of(first);
        let cut = subscribers.cut(first, arity);
        if cut.is_none() {
            // If every member subscribes to everything, there is only one wide tree.
            return packets.find(|it| it.load.is_narrow()).map(|it| it.sequence);
        }
        let turn = subscribers.turn_packets(first.load);
        let is_same_turn = |packet: &PacketKey| !packet.sequence.is_multiple_of(turn);
        let differs = |packet: &PacketKey| match packet.load == first.load {
            true if subscribers.have_one_fraction() && is_same_turn(packet) => false,
            true => subscribers.cut(packet, arity) != cut,
            false => self.subscribers_of(packet).cut(packet, arity) != cut,
        };
        packets.find(differs).map(|packet| packet.sequence)
    }

    /// Whether each member receives either all or none of a topic's packets at the data rate
    /// `load`.
    pub(crate) fn have_one_fraction(&mut self, topic: TopicId, load: Load) -> bool {
        self.subscribers(topic, load).have_one_fraction()
    }

    /// The fraction of `topic` that this member must relay for the zones that it represents.
    pub(crate) fn carried(&mut self, topic: TopicId) -> Share {
        self.subscribers(topic, Load::NONE).carried()
    }

    /// Whether at least half of the region subscribes to a packet, which makes IP multicast
    /// worthwhile.
    pub(crate) fn is_widely_taken(&mut self, packet: &PacketKey) -> bool {
        let subscribers = self.subscribers_of(packet);
        subscribers.are_all()
            || subscribers.count_above(too_small(packet)) * 2 >= self.view.agents.len()
    }

    /// Returns a hash of a topic's subscribers and their sampling fractions, for detecting changes.
    pub(crate) fn subscribers_hash(&mut self, topic: TopicId) -> u64 {
        let subscribers = &*self.subscribers(topic, Load::NONE);
        let near =
            self.view.keys().enumerate().map(|(position, key)| (key, subscribers.at(position)));
        let far = self.view.zones().enumerate().flat_map(|(depth, rows)| {
            let rows = rows.map(TableRow::key).enumerate();
            rows.map(move |(child, key)| (key, subscribers.of_zone(depth, child)))
        });
        let taking = near.chain(far).filter(|(_, fraction)| *fraction > Rating::NONE);
        let prints = taking.map(|(key, fraction)| mix(key.0.into(), fraction.millionths().into()));
        prints.fold(0, u64::wrapping_add)
    }

    /// The number of the region's subscribers to `topic`, or the group's size if all subscribe: the
    /// members that may lack the same packet.
    pub(crate) fn subscriber_count(&mut self, topic: TopicId) -> usize {
        let subscribers = self.subscribers(topic, Load::NONE);
        if subscribers.are_all() { self.count } else { subscribers.count_above(Rating::NONE) }
    }

    /// Whether any other member subscribes to at least part of a topic, according to the membership
    /// table.
    pub(crate) fn is_taken_by_others(&self, topic: TopicId, table: &Table) -> bool {
        self.is_taken_by(topic, table, |_| true)
    }

    /// The same, but of this region's agents only those count whose key `counts` accepts.
    pub(crate) fn is_taken_by(
        &self,
        topic: TopicId,
        table: &Table,
        counts: impl Fn(RowKey) -> bool,
    ) -> bool {
        let newer = self.view.is_older_than(table).then(|| View::of(table));
        let view = newer.as_ref().unwrap_or(&self.view);
        let matching = self.text(topic).map_or(Matching::Any, |text| Matching::of(text));
        let takes = |said| interest::share_in(said, topic, &matching).rating > Rating::NONE;
        let mut near = view.keys().zip(view.agents()).enumerate();
        let tables = view.zones.iter();
        let mut far = tables.flat_map(|table| {
            let others = table.children.iter().enumerate();
            others.filter(|(child, _)| Some(*child) != table.own).map(|(_, row)| row)
        });
        near.any(|(position, (key, (_, said)))| position != view.own && takes(said) && counts(key))
            || far.any(|row| takes(interest::said(row.attributes()).map(AsRef::as_ref)))
    }

    /// Whether every known agent and zone receives all of `topic`'s packets at the data rate
    /// `load`.
    pub(crate) fn all_take_all(&mut self, topic: TopicId, load: Load) -> bool {
        self.subscribers(topic, load).are_all()
    }

    /// Whether the member at this address subscribes to at least part of a topic, according to the
    /// membership table.
    pub(crate) fn may_take(&mut self, address: SocketAddr, topic: TopicId) -> bool {
        let subscribers = self.subscribers(topic, Load::NONE);
        self.fraction_at(address, &subscribers) > Rating::NONE
    }

    /// Whether the subscription of the member at this address includes a packet, according to the
    /// membership table.
    pub(crate) fn may_take_packet(&mut self, address: SocketAddr, packet: &PacketKey) -> bool {
        let subscribers = self.subscribers_of(packet);
        self.fraction_at(address, &subscribers) > too_small(packet)
    }

    fn fraction_at(&self, address: SocketAddr, subscribers: &Subscribers) -> Rating {
        if subscribers.are_all() {
            return Rating::ALL;
        }
        if let Some(position) = self.view.position_at(address) {
            return subscribers.at(position);
        }
        let tables = self.view.zones.iter().enumerate();
        let spoken_for =
            tables.filter_map(|(depth, table)| Some((depth, table.child_of(address)?)));
        let fractions = spoken_for.map(|(depth, child)| subscribers.of_zone(depth, child));
        fractions.max().unwrap_or(Rating::ALL)
    }
}
