//! Counters: everything a node did or refused, since its start. They only grow.

use crate::event::Reject;

/// Counters of everything that a node has sent, received or rejected since it started.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// Inputs that the node has handled: datagrams, timeouts and API calls.
    pub inputs: u64,
    /// Datagrams received, refused ones included.
    pub datagrams_received: u64,
    /// Total bytes of all received datagrams, including rejected ones.
    pub bytes_received: u64,
    /// Datagrams passed to the host for sending, counted once per destination. An IP multicast
    /// counts once.
    pub datagrams_sent: u64,
    /// Bytes passed to the host for sending, counted once per destination.
    pub bytes_sent: u64,
    /// The number of rejected inputs for each reason, indexed by [`Reject`] variant.
    pub rejected: [u64; Reject::COUNT],
    /// Frames of unknown types, skipped.
    pub frames_skipped: u64,
    /// The number of gossip rounds that this node has started.
    pub rounds: u64,
    /// Gossip digests (lists of held packets) sent, including those that announce an idle stream's
    /// newest packet.
    pub digests_sent: u64,
    /// Gossip digests (lists of held packets) received from other members.
    pub digests_received: u64,
    /// Tail announcements sent (digests of a stream that went quiet).
    pub tails_sent: u64,
    /// Retransmission requests (solicitations) sent for missing packets.
    pub solicits_sent: u64,
    /// Missing packets whose retransmission this node requested.
    pub packets_solicited: u64,
    /// Retransmission requests (solicitations) received from other members.
    pub solicits_received: u64,
    /// Retransmission requests refused because the gossip round that they refer to had ended.
    pub solicits_late: u64,
    /// Solicited packets refused because they were served to the same member in the same round.
    pub solicits_repeated: u64,
    /// Packets not served because the round's repair budget was spent.
    pub repairs_over_budget: u64,
    /// Packets sent as repairs.
    pub repairs_sent: u64,
    /// Total bytes of the packets retransmitted as repairs.
    pub repair_bytes_sent: u64,
    /// Repairs sent once to the whole region, by IP multicast.
    pub repairs_multicast: u64,
    /// Retransmitted packets that were still missing when they arrived.
    pub repairs_received: u64,
    /// Retransmitted packets that were redundant on arrival: already received, or already declared
    /// lost.
    pub repairs_surplus: u64,
    /// Packets that arrived by the initial multicast but were redundant: already received, or
    /// already declared lost.
    pub spread_surplus: u64,
    /// Packets received on topics to which neither this member nor any member that it forwards to
    /// subscribes.
    pub packets_untaken: u64,
    /// Bytes of received datagrams that carried multicast packets, including duplicates.
    pub packet_bytes_received: u64,
    /// New packets accepted, own ones not included.
    pub packets_received: u64,
    /// New packets made from published messages.
    pub packets_published: u64,
    /// The rate at which this member may publish now, in bytes per second (this number may fall).
    pub pace_bytes: u64,
    /// How often flow control lowered this member's publish rate because most receivers could not
    /// keep up.
    pub pace_brakes: u64,
    /// Flow-control polls sent, each asking a receiver whether it keeps up with this member's
    /// publish rate.
    pub pace_asks_sent: u64,
    /// Flow-control reports sent to publishers, stating whether this member keeps up with their
    /// rate.
    pub pace_tells_sent: u64,
    /// Overload reports from this member's receivers, counted by cause: receive socket never
    /// drained, send queue never drained, and buffer shortage.
    pub pace_strains: [u64; 3],
    /// The share of receivers that did not keep up when last asked, in parts per million (this
    /// number may fall).
    pub pace_strained_ppm: u32,
    /// Rounds in which this member itself did not keep up with what it received.
    pub strained_rounds: u64,
    /// Packets passed on along a tree, counted once per child.
    pub packets_forwarded: u64,
    /// Trace records of traced messages that were dropped because their buffer was full.
    pub sightings_missed: u64,
    /// Messages accepted from the application for publishing.
    pub messages_published: u64,
    /// Messages delivered to the application.
    pub messages_delivered: u64,
    /// Total bytes of the messages delivered to the application.
    pub bytes_delivered: u64,
    /// Missing packets that gossip has given up, most of which a history then supplies.
    pub packets_unrepaired: u64,
    /// Missing packets whose recovery was abandoned. Each is covered by a gap notice.
    pub packets_lost: u64,
    /// Missing packets deliberately not requested, because their stream exceeded this member's
    /// receive-rate cap. Each is covered by a gap notice.
    pub packets_thinned: u64,
    /// Gaps reported to the application.
    pub gaps: u64,
    /// Signed member records sent ahead of packets, to introduce the packets' sender.
    pub introductions: u64,
    /// Hash digests of the membership table received from gossip partners.
    pub table_digests_received: u64,
    /// Hash digests of the membership table sent to gossip partners.
    pub table_digests_sent: u64,
    /// Lists of row versions (inventories) sent because a peer's digest of a zone's table differed
    /// from the local one.
    pub table_inventories_sent: u64,
    /// Table rows and row-version lists not sent because the gossip round's byte budget was spent.
    pub table_over_budget: u64,
    /// Rows refused because their zone's table is full.
    pub table_full: u64,
    /// Table rows that this agent signed and published: its own, zone summaries and summary
    /// functions.
    pub rows_issued: u64,
    /// Membership table rows sent to other agents.
    pub rows_sent: u64,
    /// Membership table rows received from other agents, whether new or not.
    pub rows_received: u64,
    /// Rows received that were new.
    pub rows_merged: u64,
    /// Rows received that were known already, or older than the known ones.
    pub rows_surplus: u64,
    /// Probes sent by the failure detector.
    pub probes_sent: u64,
    /// Reports by this agent's failure detector that a peer is unresponsive, including repeats.
    pub accusations_made: u64,
    /// Agents removed from the region because a quorum of their observers accused them.
    pub agents_removed: u64,
    /// Discovery announcements sent to make this agent known to others.
    pub announcements_sent: u64,
    /// Discovery announcements received from other agents.
    pub announcements_received: u64,
    /// Fleet queries started by this agent's local application.
    pub questions_asked: u64,
    /// Fleet queries accepted from other agents.
    pub questions_taken: u64,
    /// Fleet queries from other agents that were refused, because there were too many or they
    /// reached the wrong agent.
    pub questions_refused: u64,
    /// Fleet queries sent to other agents, including retries.
    pub asks_sent: u64,
    /// Fragments of query responses sent to other agents.
    pub pieces_sent: u64,
    /// Fragments of query responses not sent, or not accepted, because their budget was spent.
    pub pieces_over_budget: u64,
    /// Requests sent to ask another agent whether it holds an object (a file that an attribute
    /// refers to).
    pub object_seeks_sent: u64,
    /// Pieces of objects requested, repetitions included.
    pub object_pieces_asked: u64,
    /// Pieces of objects received, verified and kept.
    pub object_pieces_received: u64,
    /// Pieces of objects received that were not expected.
    pub object_pieces_surplus: u64,
    /// Chunks of objects (files that attributes refer to) sent to other agents.
    pub object_pieces_sent: u64,
    /// Pieces of objects, and answers to searches, not sent because the round's budget was spent.
    pub objects_over_budget: u64,
    /// Objects (files that attributes refer to) downloaded completely from other agents.
    pub objects_fetched: u64,
    /// Chains of certificates accepted, of new members or renewed.
    pub certificates_taken: u64,
    /// Members whose certificates were requested, repetitions included.
    pub certificates_asked: u64,
    /// Chains of certificates sent.
    pub certificates_sent: u64,
    /// Members that were proven to equivocate.
    pub quarantined: u64,
    /// Zone summary rows reported as false, because they did not match the summary computed from
    /// the local copy of the zone's table.
    pub false_summaries: u64,
    /// Signed statements sent as evidence of equivocation. Two conflicting ones make a proof.
    pub exhibits_sent: u64,
    /// Signed statements received as evidence of equivocation. Two conflicting ones make a proof.
    pub exhibits_received: u64,
    /// Pieces of equivocation evidence not verified, or not sent, because the round's budget was
    /// spent.
    pub exhibits_over_budget: u64,
    /// The number of digital signatures that this node has created.
    pub signatures_made: u64,
    /// The number of signature verifications that this node has performed.
    pub signatures_checked: u64,
    /// Bytes of packets that are now buffered for repair (this number may fall).
    pub buffered_bytes: u64,
    /// Packets that are now buffered for repair (this number may fall).
    pub buffered_packets: u64,
    /// Signed fleet-wide commands (directives) issued by this member.
    pub orders_given: u64,
    /// Requests sent for a generation (epoch) of the group key that this member lacked.
    pub keys_asked: u64,
    /// Group keys sent to members that asked for a key generation (epoch).
    pub keys_given: u64,
    /// Join handshakes started because this member lacked the key to decrypt other members'
    /// datagrams.
    pub knocks_sent: u64,
    /// Joining members to which this member sent the group key after verifying their certificates.
    pub strangers_welcomed: u64,
    /// How often this member has switched to a newer generation (epoch) of the group key.
    pub epochs_entered: u64,
    /// Known members that are now ignored, since they were revoked, banned or proven to equivocate.
    pub members_shunned: u64,
    /// The smoothed fraction of packets that the initial multicast failed to deliver, in parts per
    /// million.
    pub loss_ppm: u32,
    /// The number of gossip rounds after which a missing packet is declared lost, as currently
    /// derived from the delivery target.
    pub give_up_rounds: u32,
}

/// The current sizes of a node's bounded data structures, and the evictions and drops that their
/// limits have caused since startup.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LimitStats {
    /// Streams (one sender on one topic) whose full state is kept, rather than only a position.
    pub streams: u64,
    /// Streams that are active, and therefore processed in every gossip round.
    pub active_streams: u64,
    /// Idle streams of which only the position is remembered.
    pub positions: u64,
    /// Topics that this node knows by name, not only by hash.
    pub topic_names: u64,
    /// Streams whose state was evicted early, leaving only their position, because
    /// `multicast.streams_max` was reached.
    pub streams_evicted: u64,
    /// Remembered positions of idle streams that were evicted because too many were held.
    pub positions_evicted: u64,
    /// Streams whose retained messages were dropped, since the buffers were full.
    pub retained_dropped: u64,
    /// Streams that ended before their topic's name was known, so that no wildcard subscription
    /// could match them.
    pub topics_unnamed: u64,
    /// The size of this node's history, in bytes.
    pub history_bytes: u64,
    /// Packets that this node has sent from its history.
    pub history_packets_sent: u64,
    /// How often a subscription of this node has turned to a publisher's history.
    pub history_calls: u64,
    /// Catch-ups that this node has given up, because their publisher did not answer.
    pub history_abandoned: u64,
    /// Member records evicted because the limit `members.records_max` was reached.
    pub records_evicted: u64,
    /// Peers' announcements of packets that this node lacks, dropped because too many were held.
    pub claims_dropped: u64,
    /// Packets and other datagrams dropped for lack of capacity on the network path, counted once
    /// per destination.
    pub packets_dropped: u64,
    /// Forwarded packets that were sent again, since a congested path had lost them.
    pub packets_resent: u64,
}

impl Stats {
    /// Increments the counter of inputs rejected for the given reason.
    pub(crate) fn reject(&mut self, reject: Reject) {
        if let Some(count) = self.rejected.get_mut(reject as usize) {
            *count += 1;
        }
    }

    /// Returns the number of inputs rejected for the given reason.
    #[must_use]
    pub fn rejected(&self, reject: Reject) -> u64 {
        self.rejected.get(reject as usize).copied().unwrap_or(0)
    }
}
