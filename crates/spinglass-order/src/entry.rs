//! Entries of the log. They refer to packets, and never contain payload.

use alloc::vec::Vec;

use crate::ids::{Generation, Incarnation, Life, Reach, Seat, Signature, Term};
use crate::message::{Intent, Join};

/// An entry of the log.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Entry {
    /// The term of the sequencer that wrote it.
    pub epoch: Term,
    /// The entry's content.
    pub kind: Kind,
}

/// The content of an entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// The first entry of each term: the proof that its writer is the sequencer.
    Opened(ElectionCertificate),
    /// The messages that end in a member's next packets, up to this number, come next.
    Run {
        /// The sender.
        seat: Seat,
        /// The packet after the last one.
        until: u64,
    },
    /// A member's next packets, up to this number, are left out, with every message that has a part
    /// in them: the sequencer could not get them.
    Skip {
        /// The sender.
        seat: Seat,
        /// The packet after the last one.
        until: u64,
    },
    /// A restarted member's packets are those of another incarnation from here on.
    Resumed {
        /// The member.
        seat: Seat,
        /// The incarnation that its packets are of.
        stream: Incarnation,
        /// The first packet of the new incarnation to be ordered.
        next: u64,
    },
    /// The next view.
    View(Change),
}

/// The votes by which a candidate became the sequencer of a term.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ElectionCertificate {
    /// The generation in which it was elected.
    pub generation: Generation,
    /// The view whose keepers it asked.
    pub view: u64,
    /// Whether the candidate continues a generation or recovers the group in a new one.
    pub intent: Intent,
    /// The sequencer. Its own vote is implied.
    pub claimer: Life,
    /// The other members that voted for the candidate, and their signatures.
    pub grants: Vec<(Life, Signature)>,
}

/// The difference between a view and the one before it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Change {
    /// Whether the view begins a new generation.
    pub founds: bool,
    /// New members. They take the next free member indices, in this order.
    pub joined: Vec<Joined>,
    /// Members that are gone or left out.
    pub left: Vec<Seat>,
    /// All keepers from this entry on.
    pub keepers: Vec<Seat>,
    /// The member that gives the new ones the state. The first view has none.
    pub provider: Option<Seat>,
}

/// A new member of a view.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Joined {
    /// The member.
    pub life: Life,
    /// The member's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// The first of its packets that is ordered.
    pub next: u64,
    /// Whether the member is a witness, which only keeps the log.
    pub is_lent: bool,
    /// How often the member joined before, in this incarnation.
    pub attempt: u32,
    /// The incarnation that its packets are of.
    pub stream: Incarnation,
}

impl Joined {
    /// The member that a join request describes.
    #[must_use]
    pub const fn new(life: Life, join: Join) -> Self {
        let Join { place, next, is_lent, attempt, stream, .. } = join;
        Self { life, place, next, is_lent, attempt, stream }
    }
}

/// Consecutive entries of a log.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Slice {
    /// The entry before the first one. Logs that have it in common agree on all before it, too.
    pub before: Reach,
    /// The entries.
    pub entries: Vec<Entry>,
}

impl Slice {
    /// The last entry, or the one before the slice if that is empty.
    #[must_use]
    pub fn last(&self) -> Reach {
        let term = self.entries.last().map_or(self.before.epoch, |entry| entry.epoch);
        Reach { epoch: term, index: self.before.index.plus(self.entries.len() as u64) }
    }
}

#[doc(hidden)]
#[deprecated(note = "renamed to `ElectionCertificate`")]
pub type Warrant = ElectionCertificate;
