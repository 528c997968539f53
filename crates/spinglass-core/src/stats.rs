//! Counters: everything a node did or refused, since its start. They only grow.

use crate::event::Reject;

/// A node's counters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Stats {
    /// Inputs handled: datagrams, timeouts and verbs.
    pub inputs: u64,
    /// Datagrams received, refused ones included.
    pub datagrams_received: u64,
    /// Bytes of those datagrams.
    pub bytes_received: u64,
    /// Datagrams handed out, counted once per destination (IP multicast is one).
    pub datagrams_sent: u64,
    /// Bytes handed out, counted once per destination.
    pub bytes_sent: u64,
    /// Refused inputs, by [`Reject`] in its order.
    pub rejected: [u64; Reject::COUNT],
    /// Frames of unknown types, skipped.
    pub frames_skipped: u64,
    /// Rounds begun.
    pub rounds: u64,
    /// Digests sent, tail announcements included.
    pub digests_sent: u64,
    /// Digests received.
    pub digests_received: u64,
    /// Tail announcements sent (digests of a stream that went quiet).
    pub tails_sent: u64,
    /// Solicitation frames sent.
    pub solicits_sent: u64,
    /// Packets requested in solicitation frames.
    pub packets_solicited: u64,
    /// Solicitation frames received.
    pub solicits_received: u64,
    /// Solicitations refused because their round was over.
    pub solicits_late: u64,
    /// Solicited packets refused because they were served to the same member in the same round.
    pub solicits_repeated: u64,
    /// Packets not served because the round's repair budget was spent.
    pub repairs_over_budget: u64,
    /// Packets sent as repairs.
    pub repairs_sent: u64,
    /// Bytes of those repairs.
    pub repair_bytes_sent: u64,
    /// Repairs sent once to the whole region, by IP multicast.
    pub repairs_multicast: u64,
    /// Repairs received that filled a hole.
    pub repairs_received: u64,
    /// Packets received that were held or given up already, by repair.
    pub repairs_surplus: u64,
    /// Packets received that were held or given up already, by dissemination.
    pub spread_surplus: u64,
    /// Packets received of topics that neither this member takes nor any member to which it
    /// forwards them.
    pub packets_untaken: u64,
    /// Bytes of datagrams with packets, new or not.
    pub packet_bytes_received: u64,
    /// New packets accepted, own ones not included.
    pub packets_received: u64,
    /// New packets made from published messages.
    pub packets_published: u64,
    /// The rate at which this member may publish now, in bytes per second (this number may fall).
    pub pace_bytes: u64,
    /// How often this member has lowered that rate, since most receivers could not keep up.
    pub pace_brakes: u64,
    /// Members asked whether they keep up with this one.
    pub pace_asks_sent: u64,
    /// Reports to senders on whether this member keeps up.
    pub pace_tells_sent: u64,
    /// Answers of members that did not keep up with this one, by reason: their sockets are never
    /// empty, datagrams always wait to leave, buffers are short.
    pub pace_strains: [u64; 3],
    /// The share of receivers that did not keep up when last asked, in parts per million (this
    /// number may fall).
    pub pace_strained_ppm: u32,
    /// Rounds in which this member itself did not keep up with what it received.
    pub strained_rounds: u64,
    /// Packets passed on along a tree, counted once per child.
    pub packets_forwarded: u64,
    /// Sightings of traced messages that were dropped for lack of room.
    pub sightings_missed: u64,
    /// Messages taken from the application.
    pub messages_published: u64,
    /// Messages delivered to the application.
    pub messages_delivered: u64,
    /// Bytes of those messages.
    pub bytes_delivered: u64,
    /// Packets given up, each inside some gap.
    pub packets_lost: u64,
    /// Packets not requested, each inside some gap, since their stream's load was above this
    /// member's ceiling.
    pub packets_thinned: u64,
    /// Gaps reported to the application.
    pub gaps: u64,
    /// Introductions sent: records that go before packets.
    pub introductions: u64,
    /// Table digests received.
    pub table_digests_received: u64,
    /// Table digests sent.
    pub table_digests_sent: u64,
    /// Inventories of a table's level sent, since its digest differed.
    pub table_inventories_sent: u64,
    /// Inventories and rows not sent because the round's budget was spent.
    pub table_over_budget: u64,
    /// Rows refused because their zone's table is full.
    pub table_full: u64,
    /// Rows issued: own, and of zones and functions.
    pub rows_issued: u64,
    /// Rows sent.
    pub rows_sent: u64,
    /// Rows received.
    pub rows_received: u64,
    /// Rows received that were new.
    pub rows_merged: u64,
    /// Rows received that were known already, or older than the known ones.
    pub rows_surplus: u64,
    /// Probes sent by the failure detector.
    pub probes_sent: u64,
    /// Accusations made, repetitions included.
    pub accusations_made: u64,
    /// Agents removed from the region because a quorum of their observers accused them.
    pub agents_removed: u64,
    /// Announcements sent.
    pub announcements_sent: u64,
    /// Announcements received from others.
    pub announcements_received: u64,
    /// Questions asked by this agent's own user.
    pub questions_asked: u64,
    /// Questions of other agents accepted.
    pub questions_taken: u64,
    /// Questions of other agents refused: there were too many, or this is the wrong agent for them.
    pub questions_refused: u64,
    /// Questions sent to other agents, repetitions included.
    pub asks_sent: u64,
    /// Pieces of answers sent.
    pub pieces_sent: u64,
    /// Pieces of answers not sent, or not accepted, because the budget was spent.
    pub pieces_over_budget: u64,
    /// Agents asked whether they have an object.
    pub object_seeks_sent: u64,
    /// Pieces of objects requested, repetitions included.
    pub object_pieces_asked: u64,
    /// Pieces of objects received, verified and kept.
    pub object_pieces_received: u64,
    /// Pieces of objects received that were not expected.
    pub object_pieces_surplus: u64,
    /// Pieces of objects sent.
    pub object_pieces_sent: u64,
    /// Pieces of objects, and answers to searches, not sent because the round's budget was spent.
    pub objects_over_budget: u64,
    /// Objects fetched whole.
    pub objects_fetched: u64,
    /// Chains of certificates accepted, of new members or renewed.
    pub certificates_taken: u64,
    /// Members whose certificates were requested, repetitions included.
    pub certificates_asked: u64,
    /// Chains of certificates sent.
    pub certificates_sent: u64,
    /// Members that were proven to equivocate.
    pub quarantined: u64,
    /// Zones' rows reported as false, since they did not match the zone's table.
    pub false_summaries: u64,
    /// Halves of proofs against members sent.
    pub exhibits_sent: u64,
    /// Halves of proofs received.
    pub exhibits_received: u64,
    /// Halves of proofs not checked, or not sent, because the round's budget was spent.
    pub exhibits_over_budget: u64,
    /// Signatures made.
    pub signatures_made: u64,
    /// Signatures checked.
    pub signatures_checked: u64,
    /// Bytes of packets that are now buffered for repair (this number may fall).
    pub buffered_bytes: u64,
    /// Packets that are now buffered for repair (this number may fall).
    pub buffered_packets: u64,
    /// Directives given by this member.
    pub orders_given: u64,
    /// Requests for epochs' keys sent.
    pub keys_asked: u64,
    /// Epochs' keys given to others.
    pub keys_given: u64,
    /// Join handshakes started, since this member had no key to open others' datagrams.
    pub knocks_sent: u64,
    /// Strangers that got the link key by their certificates.
    pub strangers_welcomed: u64,
    /// Later epochs entered: link keys that this member has moved to.
    pub epochs_entered: u64,
    /// Known members that are now ignored, since they were revoked, banned or proven to equivocate.
    pub members_shunned: u64,
    /// The share of packets that did not arrive by dissemination, in parts per million, smoothed.
    pub loss_ppm: u32,
    /// Rounds after which a missing packet is given up, as currently computed from the target.
    pub give_up_rounds: u32,
}

/// The use of a node's bounded tables now, and what their limits have cost since its start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LimitStats {
    /// Streams that are tracked in full.
    pub streams: u64,
    /// Tracked streams that each round visits.
    pub active_streams: u64,
    /// Idle streams of which only the position is remembered.
    pub positions: u64,
    /// Topics whose texts are known.
    pub topic_names: u64,
    /// Streams that shrank to a position early, at `multicast.streams_max`.
    pub streams_evicted: u64,
    /// Positions that were forgotten at their limit.
    pub positions_evicted: u64,
    /// Streams whose retained messages were dropped, since the buffers were full.
    pub retained_dropped: u64,
    /// Streams that ended before their topic's text was known, so that no pattern could match them.
    pub topics_unnamed: u64,
    /// Records of members that were forgotten at `members.records_max`.
    pub records_evicted: u64,
    /// Announcements of missing packets that were forgotten at their limit.
    pub claims_dropped: u64,
    /// Packets and other datagrams that did not fit a path, counted once per destination.
    pub packets_dropped: u64,
    /// Forwarded packets that were sent again, since a congested path had lost them.
    pub packets_resent: u64,
}

impl Stats {
    /// Counts one refusal.
    pub(crate) fn reject(&mut self, reject: Reject) {
        if let Some(count) = self.rejected.get_mut(reject as usize) {
            *count += 1;
        }
    }

    /// How often `reject` happened.
    #[must_use]
    pub fn rejected(&self, reject: Reject) -> u64 {
        self.rejected.get(reject as usize).copied().unwrap_or(0)
    }
}
