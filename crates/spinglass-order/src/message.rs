//! Messages between members.
//!
//! | message | from | to | when |
//! |---|---|---|---|
//! | [`Join`] | a member without a group | all | until it is answered |
//! | [`Body::NeedState`] | a member whose application lacks the state | all | until it gets one |
//! | [`Body::LeftOut`] | the sequencer | such a member | it is not in the view |
//! | [`Body::Leave`] | a member that leaves | all | until it is out of the view |
//! | [`Body::Resume`] | a restarted member | all | until its new packets are ordered |
//! | [`Append`] | the sequencer | all | new entries, news of committed ones, a heartbeat |
//! | [`Body::Offer`] | a provider | all | the state as of an entry can be fetched |
//! | [`Held`] | a member | the sequencer | it holds more entries, or a heartbeat |
//! | [`VoteRequest`] | a keeper | the keepers | it wants to become the sequencer |
//! | [`Vote`] | a keeper | the candidate | it agrees |
//! | [`Body::Want`] | a member | a keeper | it lacks entries |
//! | [`Segment`] | a keeper | the member | the entries |
//! | [`Body::Gone`] | a keeper | the member | it does not hold them any more |
//! | [`Body::Welcome`] | a provider | a new member | the group as of its first entry |
//! | [`Body::Follow`] | a learner | a member | until it has the group and its state |
//!
//! Those to all travel by the multicast, which signs them, and delivers each one once and in its
//! sender's order, or not at all. The others may be lost, repeated and late. Votes are also signed
//! one by one: see [`codec`](crate::codec).

use alloc::boxed::Box;

use crate::entry::Slice;
use crate::ids::{Generation, Incarnation, Index, MemberIncarnation, Reach, Term};
use crate::roster::Roster;

/// A control message between the members of an ordered group, tagged with the group's generation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Message {
    /// The generation of the sender's group, which acts as a cluster id. Members of another
    /// generation ignore most messages.
    pub generation: Generation,
    /// The kind of protocol message, with its fields.
    pub body: Body,
}

/// The destination of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum To {
    /// Every member of the topic.
    All,
    /// Only the given incarnation of one member.
    One(MemberIncarnation),
}

/// The kinds of control message that the members of an ordered group exchange.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Body {
    /// The sender requests to join the ordered group.
    Join(Join),
    /// The sender requests a snapshot of the application's state, without which it cannot continue.
    NeedState,
    /// Notifies the receiver that it is no longer a member of the group and must join again.
    LeftOut,
    /// The sender asks to be removed from the group.
    Leave,
    /// The sender has restarted from its log, keeps its membership, and asks the leader to order
    /// packets from its new stream.
    Resume {
        /// The sender's new incarnation, which identifies its packet stream from now on.
        stream: Incarnation,
        /// The sequence number from which the restarted member's new packets are included in the
        /// total order.
        next: u64,
    },
    /// Entries of the log, from the sequencer.
    Append(Append),
    /// Announces a snapshot of the application's state that can be fetched from the sender.
    Offer {
        /// The log index at which the snapshot was taken.
        at: Index,
        /// The hash and size that identify the offered snapshot.
        state: StateName,
    },
    /// Acknowledges to the leader how much of the log the sender holds. Also serves as a follower's
    /// heartbeat.
    Held(Held),
    /// A vote request: the sender wants to become the sequencer.
    Claim(VoteRequest),
    /// A vote for the receiver.
    Grant(Vote),
    /// Requests the log entries after index `after`, which the sender is missing.
    Want {
        /// The index of the last entry that the requester knows to be committed.
        after: Index,
    },
    /// Log entries that a voting replica (keeper) sends to a member that is missing them.
    Segment(Segment),
    /// The requested entries have been compacted at the sender, so the receiver needs a snapshot.
    Gone,
    /// The group's membership at the log index from which a new member or learner starts to follow
    /// the log.
    Welcome(Box<Roster>),
    /// A learner (non-member replica) asks for a `Welcome` with the group's membership, so that it
    /// can follow the log.
    Follow {
        /// If set, the learner also needs a snapshot taken at this log index or later.
        state_from: Option<Index>,
    },
}

/// A member's request to join an ordered group, or to create it together with the other founders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Join {
    /// The number of members that together create the group, if the sender is one of them;
    /// otherwise 0.
    pub founders: u8,
    /// The sender's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// The sequence number of the joiner's first packet to be included in the total order.
    pub next: u64,
    /// Whether the member joins as a witness, which stores the log but runs no application. It lets
    /// a group of two survive the loss of one.
    pub is_lent: bool,
    /// The number of times that this incarnation of the member has joined the group before. Set by
    /// the protocol, not the caller.
    pub attempt: u32,
    /// The incarnation that identifies the joiner's packet stream. The protocol fills this in.
    pub stream: Incarnation,
}

/// The leader's replication message and heartbeat, like Raft's `AppendEntries`, but multicast to
/// all members.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Append {
    /// The sequencer's term.
    pub epoch: Term,
    /// The commit index.
    pub settled: Index,
    /// The entries to append, with the position that precedes them in the leader's log.
    pub slice: Slice,
}

/// Log entries that a voting replica sends to help another member catch up.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Segment {
    /// The commit index of the voting replica that sends these entries.
    pub settled: Index,
    /// The missing entries, with the position that precedes them in the sender's log.
    pub slice: Slice,
}

/// An acknowledgement of the entries that a member holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Held {
    /// The sender's current term: that of the leader it follows, or a later one in which it has
    /// voted.
    pub epoch: Term,
    /// The sender's join attempt number: how many times it had joined the group before its current
    /// membership.
    pub attempt: u32,
    /// The highest index up to which the sender's log matches the leader's and it has all packets.
    /// 0 if it still needs a snapshot or follows no leader.
    pub index: Index,
    /// The highest index of the leader's log that the sender knows to be committed.
    pub settled: Index,
}

/// The purpose of a vote request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Intent {
    /// A pre-vote: ask whether others would vote for this member. Changes nothing.
    #[default]
    Ask,
    /// A binding election, in which the candidate asks to become the leader (sequencer).
    Lead,
    /// A forced recovery: start a new generation with the surviving members, because most voting
    /// replicas are lost.
    Recover,
}

/// A candidate's request for votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VoteRequest {
    /// The term of the election.
    pub epoch: Term,
    /// The number of the candidate's membership view, whose voting replicas it asks.
    pub view: u64,
    /// The term and index of the last entry that the candidate holds with all its packets.
    pub last: Reach,
    /// Whether this is a pre-vote, a binding election or a forced recovery.
    pub intent: Intent,
}

/// A vote or pre-vote for a candidate. Its message carries the candidate's group generation, not
/// the voter's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Vote {
    /// The term of the election.
    pub epoch: Term,
    /// The number of the candidate's membership view, copied from its request.
    pub view: u64,
    /// The candidate that receives this vote.
    pub claimer: MemberIncarnation,
    /// Whether this answers a pre-vote, a binding election or a forced recovery.
    pub intent: Intent,
}

/// Identifies a snapshot of the application's state by its hash and size, so that it can be fetched
/// from other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StateName {
    /// The root hash of the snapshot's Merkle tree.
    pub root: [u8; 16],
    /// The size of the state in bytes.
    pub bytes: u64,
}
