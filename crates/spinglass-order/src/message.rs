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
use alloc::vec::Vec;

use crate::entry::Slice;
use crate::ids::{Generation, Incarnation, Index, Life, Reach, Term};
use crate::roster::Roster;

/// A message.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Message {
    /// The sender's generation. Members of another one ignore most messages.
    pub generation: Generation,
    /// The message's content.
    pub body: Body,
}

/// The destination of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum To {
    /// Every member of the topic.
    All,
    /// One member.
    One(Life),
}

/// The content of a message.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Body {
    /// The sender wants to join.
    Join(Join),
    /// The sender's application needs a state to continue.
    NeedState,
    /// The receiver is not in the view: it must join again.
    LeftOut,
    /// The sender leaves.
    Leave,
    /// The sender was restarted, and continues as the member that it was.
    Resume {
        /// The incarnation that its packets are of now.
        stream: Incarnation,
        /// The first packet of the new incarnation to be ordered.
        next: u64,
    },
    /// Entries of the log, from the sequencer.
    Append(Append),
    /// The state as of an entry can be fetched from the sender.
    Offer {
        /// The entry.
        at: Index,
        /// The state.
        state: StateName,
    },
    /// The entries that the sender holds.
    Held(Held),
    /// A vote request: the sender wants to become the sequencer.
    Claim(VoteRequest),
    /// A vote for the receiver.
    Grant(Vote),
    /// The sender lacks the entries after this one.
    Want {
        /// The last entry that it has for certain.
        after: Index,
    },
    /// Entries of the log, from a keeper.
    Segment(Segment),
    /// The sender does not hold the entries wanted: the receiver needs the state.
    Gone,
    /// The group as of an entry, for a member that begins to follow there.
    Welcome(Box<Roster>),
    /// The sender is a learner, and asks for a welcome.
    Follow {
        /// If set, the learner also needs a state, as of this entry or a later one.
        state_from: Option<Index>,
    },
}

/// A request to join.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Join {
    /// How many members may found the group, if the sender is one of them; else 0.
    pub founders: u8,
    /// The sender's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// The first of its packets that is to be ordered.
    pub next: u64,
    /// Whether the member is a witness, which only keeps the log: for a group of two, which could
    /// not continue without one of them.
    pub is_lent: bool,
    /// How often the member joined before, in this incarnation. The protocol fills this in.
    pub attempt: u32,
    /// The incarnation that its packets are of. The protocol fills this in.
    pub stream: Incarnation,
}

/// The sequencer's log message.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Append {
    /// The sequencer's term.
    pub epoch: Term,
    /// The commit index.
    pub settled: Index,
    /// Entries of its log.
    pub slice: Slice,
}

/// Entries that a keeper sends to a member that lacks them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Segment {
    /// The last entry that the keeper knows to be committed.
    pub settled: Index,
    /// Entries of its log.
    pub slice: Slice,
}

/// An acknowledgement of the entries that a member holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Held {
    /// The term whose sequencer it follows, or a later one in which it voted.
    pub epoch: Term,
    /// How often the sender had joined before it joined this time.
    pub attempt: u32,
    /// The last entry that the sender holds, with the state and all packets, as in its sequencer's
    /// log. 0: it has no state yet, or follows no sequencer.
    pub index: Index,
    /// The last entry of that log that it knows to be committed.
    pub settled: Index,
}

/// The purpose of a vote request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Intent {
    /// A pre-vote: ask whether others would vote for this member. Changes nothing.
    #[default]
    Ask,
    /// Become the sequencer.
    Lead,
    /// Found a new generation with the members that are left, since most keepers are lost.
    Recover,
}

/// A candidate's request for votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VoteRequest {
    /// The term of the election.
    pub epoch: Term,
    /// The candidate's view, whose keepers it asks.
    pub view: u64,
    /// How far its log reaches.
    pub last: Reach,
    /// The purpose.
    pub intent: Intent,
}

/// A vote for a candidate. It goes out in the candidate's generation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Vote {
    /// The term of the election.
    pub epoch: Term,
    /// The candidate's view.
    pub view: u64,
    /// The candidate.
    pub claimer: Life,
    /// The vote request's purpose.
    pub intent: Intent,
}

/// Names the application's state as of an entry: an object that the host can fetch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StateName {
    /// The root of its hash tree.
    pub root: [u8; 16],
    /// The size of the state in bytes.
    pub bytes: u64,
}

/// Messages that the host has to send, by destination.
pub type Letters = Vec<(To, Message)>;

#[doc(hidden)]
#[deprecated(note = "renamed to `VoteRequest`")]
pub type Claim = VoteRequest;

#[doc(hidden)]
#[deprecated(note = "renamed to `Vote`")]
pub type Grant = Vote;
