//! Accessors of a node.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::sync::Arc;
use core::net::SocketAddr;

use super::Node;
use crate::config::Config;
use crate::event::Member;
use crate::id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
use crate::members::MemberRecord;
use crate::multicast::TopicTally;
use crate::stats::{LimitStats, Stats};
use crate::table::object::Objects;
use crate::table::{RowKey, Table, ZonePath, member};

impl Node {
    /// Returns the id of a topic name, and remembers the name for access rules and patterns. Call
    /// it before publishing or subscribing, and release it after the last
    /// use.
    pub fn topic(&mut self, text: &str) -> TopicId {
        let topic = TopicId::of_text(text, &mut *self.crypto);
        if self.members.name_text(topic, text)
            && let Some(trust) = &mut self.trust
        {
            trust.on_text();
        }
        topic
    }

    /// A topic's name, if it was passed to [`topic`](Self::topic) or learned from other members.
    #[must_use]
    pub fn topic_text(&self, topic: TopicId) -> Option<&Arc<str>> {
        self.members.text(topic)
    }

    /// The current sizes of the node's bounded tables, and the evictions that their limits have
    /// caused.
    #[must_use]
    pub fn limit_stats(&self) -> LimitStats {
        LimitStats {
            topic_names: self.members.text_count() as u64,
            records_evicted: self.members.records_evicted(),
            ..self.multicast.limit_stats()
        }
    }

    /// This member's id.
    #[must_use]
    pub fn id(&self) -> MemberId {
        self.own.id()
    }

    /// The address at which other members reach this one.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.identity.address
    }

    /// The number of this member's current run (incarnation), which rises when it restarts or
    /// rejoins.
    #[must_use]
    pub fn incarnation(&self) -> Incarnation {
        self.own.incarnation
    }

    /// Returns the settings that the node was created with.
    #[must_use]
    pub fn config(&self) -> &Config {
        self.config.get()
    }

    /// The gossip round that this member is in, from 1.
    #[must_use]
    pub const fn round(&self) -> u32 {
        self.multicast.round()
    }

    /// The generation (epoch) of the group key with which this member encrypts. The settings give
    /// the first.
    #[must_use]
    pub fn epoch(&self) -> u32 {
        let first = self.link.epoch().0.into();
        self.directives.as_ref().map_or(first, |directives| directives.epochs.current())
    }

    /// The newest generation (epoch) of the group key that this member holds: it encrypts with this
    /// key, or soon will.
    #[must_use]
    pub fn newest_key(&self) -> u32 {
        let first = self.link.epoch().0.into();
        self.directives.as_ref().map_or(first, |directives| directives.epochs.held())
    }

    /// A snapshot of all counters.
    #[must_use]
    pub fn stats(&self) -> Stats {
        let mut stats = self.stats.clone();
        self.multicast.fill_gauges(&mut stats);
        stats.sightings_missed = self.tracer.missed();
        stats
    }

    /// The agents of the region, this one first. No agent has a list of the whole group.
    pub fn members(&self) -> impl Iterator<Item = Member> + '_ {
        let own = Member {
            id: self.id(),
            incarnation: self.own.incarnation,
            address: self.own.address,
            region: String::from(self.own.region.as_str()),
        };
        let others = self.table.agents().filter(|row| row.member() != self.own.id());
        core::iter::once(own).chain(others.filter_map(|row| member(row)))
    }

    /// The address of a member of any region, if this one holds its record.
    #[must_use]
    pub fn address_of(&self, member: MemberId) -> Option<SocketAddr> {
        self.members.address_of(member)
    }

    /// Returns a known member's region that is an ancestor or descendant of this member's region.
    /// Members of such nested regions cannot store each other's table rows, so they never see each
    /// other.
    #[must_use]
    pub fn region_in_the_way(&self) -> Option<&ZonePath> {
        let own = self.table.region();
        let is_in_the_way =
            |other: &&ZonePath| **other != *own && (other.is_within(own) || own.is_within(other));
        self.members.regions_met().find(is_in_the_way)
    }

    /// Number of agents in the whole group: those of the region, and the counts in the summaries of
    /// the sibling zones along its path.
    #[must_use]
    pub fn member_count(&self) -> usize {
        self.table.agents_in_all()
    }

    /// Whether congestion may delay messages to this member by seconds. That is so if all probes of
    /// the last table round timed out, most paths have a long queue, or a saturated incoming path
    /// has little bandwidth or drops packets.
    #[must_use]
    pub const fn is_link_congested(&self) -> bool {
        self.detector.probes_time_out() || self.multicast.is_link_full()
    }

    /// Whether this member knows of others, but has received nothing from them for about eight
    /// seconds: it is cut off, or all of them left without a leave message.
    #[must_use]
    pub const fn is_isolated(&self) -> bool {
        self.detector.is_cut_off()
    }

    /// The rows of agents of the region that do not answer this one just now. Each may be dead; the
    /// region removes it only once most of its observers say so.
    #[must_use]
    pub fn doubted(&self) -> BTreeSet<RowKey> {
        self.detector.doubted().collect()
    }

    /// Returns the [suspected](Self::doubted) agents that have missed more probes than packet loss
    /// explains.
    #[must_use]
    pub fn silent(&self) -> BTreeSet<RowKey> {
        self.detector.silent().collect()
    }

    /// Counters of each topic since this member started.
    #[must_use]
    pub fn topics(&self) -> BTreeMap<TopicId, TopicTally> {
        self.multicast.topics()
    }

    /// Bytes that were published but not sent yet.
    #[must_use]
    pub fn send_queue_bytes(&self) -> usize {
        self.multicast.waiting()
    }

    /// The unsent bytes that count against the limit of a topic that is not
    /// [stalled](Self::is_stalled).
    #[must_use]
    pub fn shared_queue_bytes(&self) -> usize {
        self.multicast.shared_waiting()
    }

    /// The send queue's limit in bytes: a few milliseconds at the current send rate, and never more
    /// than `multicast.send_queue_bytes`. An empty queue accepts any message. Each stalled topic
    /// has this limit to itself.
    #[must_use]
    pub fn queue_bytes_max(&self) -> usize {
        self.multicast.queue_bytes_max()
    }

    /// Bytes by which urgent messages, those [for all subscribers](TopicId::is_for_all), may exceed
    /// the send queue's limit.
    #[must_use]
    pub fn urgent_bytes_max(&self) -> usize {
        self.multicast.urgent_bytes_max()
    }

    /// Whether flow control has delayed this member's messages for most of the last round.
    #[must_use]
    pub fn is_held_back(&self) -> bool {
        self.multicast.pace.is_held_back()
    }

    /// The topic whose messages are being batched, and how many more bytes can be added before they
    /// are sent early. A host may hold back that much until its next call.
    #[must_use]
    pub fn gathering(&self) -> Option<(TopicId, usize)> {
        self.multicast.gathering()
    }

    /// Whether a packet is known to exist, but has not arrived. Intended for invariant checks.
    #[must_use]
    pub fn is_missing(&self, stream: &StreamId, sequence: Sequence) -> bool {
        self.multicast.is_missing(stream, sequence.0)
    }

    /// The hierarchical table, as this member holds it.
    #[must_use]
    pub const fn table(&self) -> &Table {
        &self.table
    }

    /// The objects (values too large for a table row) that this member holds or is fetching.
    #[must_use]
    pub const fn objects(&self) -> &Objects {
        &self.objects
    }

    /// This member's signed record.
    #[must_use]
    pub fn own_record(&self) -> Arc<MemberRecord> {
        Arc::clone(&self.own)
    }

    /// Checks the invariants. For tests and simulators.
    pub fn check_invariants(&self) {
        self.multicast.check_invariants();
        self.table.check_invariants();
        self.queries.check_invariants();
        self.objects.check_invariants();
        if let Some(trust) = &self.trust {
            trust.check_invariants();
        }
        if let Some(directives) = &self.directives {
            directives.epochs.check_invariants();
        }
        self.equivocators.check_invariants();
        self.members.check_invariants(&self.config.get().members);
    }
}
