//! Entries of the log. They refer to packets, and never contain payload.

use alloc::vec::Vec;

use crate::ids::{Generation, Incarnation, MemberIncarnation, MemberIndex, Reach, Signature, Term};
use crate::message::{Intent, Join};

/// An entry of the replicated log. It may refer to multicast packets, but never contains their
/// payload.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Entry {
    /// The election term of the leader (sequencer) that created this entry.
    pub epoch: Term,
    /// The event that the entry records, such as a range of packets to deliver or a membership
    /// change.
    pub kind: Kind,
}

/// The event that a log entry records: a new term, packets to deliver or skip, a member's restart,
/// or a membership change.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// The first log entry of each term, with the votes that prove that its author was elected
    /// leader.
    Opened(ElectionCertificate),
    /// Appends to the total order the messages that end in one sender's next packets, up to but
    /// excluding `until`.
    Run {
        /// The member index of the sender whose packets are ordered.
        seat: MemberIndex,
        /// The exclusive end of the range of packet sequence numbers to deliver.
        until: u64,
    },
    /// Drops one sender's next packets below `until` from the order, with every message that has a
    /// part in them, because the leader could not get them.
    Skip {
        /// The member index of the sender whose packets are skipped.
        seat: MemberIndex,
        /// The exclusive end of the range of packet sequence numbers to skip.
        until: u64,
    },
    /// A member has restarted: from this entry on, its packets come from the stream of its new
    /// incarnation.
    Resumed {
        /// The index of the member that restarted.
        seat: MemberIndex,
        /// The member's new incarnation, which identifies its packet stream from now on.
        stream: Incarnation,
        /// The first packet of the new incarnation to be ordered.
        next: u64,
    },
    /// A membership change, which starts the group's next view.
    View(Change),
}

/// The votes by which a candidate became the sequencer of a term.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ElectionCertificate {
    /// The group's generation at the time of the election. A forced recovery starts a new
    /// generation.
    pub generation: Generation,
    /// The number of the view whose voting replicas (keepers) the candidate asked for votes.
    pub view: u64,
    /// Whether the candidate continues a generation or recovers the group in a new one.
    pub intent: Intent,
    /// The candidate that was elected leader (sequencer). Its vote for itself is implied.
    pub claimer: MemberIncarnation,
    /// The other members that voted for the candidate, and their signatures.
    pub grants: Vec<(MemberIncarnation, Signature)>,
}

/// The difference between a view and the one before it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Change {
    /// Whether this view starts a new generation of the group, by creating it or by a forced
    /// recovery.
    pub founds: bool,
    /// New members. They take the next free member indices, in this order.
    pub joined: Vec<Joined>,
    /// The indices of the members that this change removes, because they are gone or were excluded.
    pub left: Vec<MemberIndex>,
    /// The member indices of all voting replicas (keepers) from this entry on.
    pub keepers: Vec<MemberIndex>,
    /// The member that sends the application's snapshot to the new members. `None` in the first
    /// view.
    pub provider: Option<MemberIndex>,
}

/// A new member of a view.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Joined {
    /// The id and incarnation of the joining member.
    pub life: MemberIncarnation,
    /// The member's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// The sequence number of the member's first packet to be included in the total order.
    pub next: u64,
    /// Whether the member is a witness, which only keeps the log.
    pub is_lent: bool,
    /// The number of times that this incarnation of the member has joined the group before.
    pub attempt: u32,
    /// The incarnation that identifies the member's packet stream.
    pub stream: Incarnation,
}

impl Joined {
    /// Builds the record of a new member from its identity and its join request.
    #[must_use]
    pub const fn new(member: MemberIncarnation, join: Join) -> Self {
        let Join { place, next, is_lent, attempt, stream, .. } = join;
        Self { life: member, place, next, is_lent, attempt, stream }
    }
}

/// Consecutive entries of a log.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Slice {
    /// The term and index of the entry that precedes `entries`. Two logs that share it also agree
    /// on all earlier entries.
    pub before: Reach,
    /// The log entries that directly follow `before`, in order.
    pub entries: Vec<Entry>,
}

impl Slice {
    /// The term and index of the slice's last entry, or `before` if the slice is empty.
    #[must_use]
    pub fn last(&self) -> Reach {
        let term = self.entries.last().map_or(self.before.epoch, |entry| entry.epoch);
        Reach { epoch: term, index: self.before.index.plus(self.entries.len() as u64) }
    }
}
