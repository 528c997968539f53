//! The group as of some entry of the log: members, keepers, and how far each sender's packets are
//! ordered.
//!
//! A roster is a fold over the log, so members with equal logs have equal rosters. It accepts every
//! entry: one that makes no sense changes nothing, at every member alike.

use alloc::vec::Vec;

use crate::entry::{Change, Entry, Joined, Kind};
use crate::ids::{
    Generation, Incarnation, Index, MemberIncarnation, MemberIndex, Packets, Reach, Term,
};

/// Maximum number of members. Joins beyond it wait.
pub const MEMBERS_MAX: usize = 256;
/// Maximum number of voting replicas (keepers) in a group, and of members that create one together.
pub const KEEPERS_MAX: usize = 7;

/// Maximum number of former members remembered in order to reject their delayed messages. The
/// oldest are forgotten, as no message is delayed that long.
pub(crate) const FORMER_MAX: usize = 256;

/// The group's members, voters and per-sender packet positions that result from applying the log up
/// to one entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Roster {
    /// The term and index of the last log entry applied to this roster.
    pub at: Reach,
    /// Identifies the creation or forced recovery from which the group stems, like a cluster id.
    pub generation: Generation,
    /// The view's number; 0 before the group is founded.
    pub view: u64,
    /// The index of the log entry that started the current view.
    pub since: Index,
    /// The latest term that has an entry in the log, and that term's leader (sequencer).
    pub opened: (Term, MemberIncarnation),
    /// The next free member index.
    pub next_seat: MemberIndex,
    /// The members, sorted by member index.
    pub members: Vec<Member>,
    /// The members that have left, oldest first, each with its join attempt number, so that a
    /// delayed request cannot readmit them.
    pub former: Vec<(MemberIncarnation, u32)>,
    /// The voters of the previous view. The leader that appended the view change commits it only
    /// once a majority of them holds it, too.
    pub outgoing: Vec<MemberIncarnation>,
}

/// One member of an ordered group's view: its identity, its role, and how far its packets are
/// ordered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Member {
    /// The member's index in the group.
    pub seat: MemberIndex,
    /// The member's id, and the incarnation in which it joined.
    pub life: MemberIncarnation,
    /// The member's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// Whether the member is a voting replica (keeper).
    pub is_keeper: bool,
    /// The sequence number of the member's first packet that the log has not ordered yet.
    pub next: u64,
    /// Whether the member is a witness, which only keeps the log.
    pub is_lent: bool,
    /// The number of times that this incarnation of the member has joined the group before.
    pub attempt: u32,
    /// The incarnation that identifies the member's packet stream. It is later than that of `life`
    /// if the member resumed after a restart.
    pub stream: Incarnation,
}

impl Member {
    /// The identity under which this member's packets are sent: its id with the incarnation of its
    /// stream, which advances when it resumes after a restart.
    #[must_use]
    pub const fn sender(&self) -> MemberIncarnation {
        MemberIncarnation { member: self.life.member, incarnation: self.stream }
    }
}

impl Roster {
    /// Applies the next log entry, updating the leader, the membership or a sender's packet
    /// position.
    pub(crate) fn apply(&mut self, entry: &Entry) {
        self.at = Reach { epoch: entry.epoch, index: self.at.index.next() };
        match &entry.kind {
            Kind::Opened(certificate) => self.opened = (entry.epoch, certificate.claimer),
            Kind::Run { seat: member_index, until } | Kind::Skip { seat: member_index, until } => {
                let member =
                    self.position_of(*member_index).and_then(|at| self.members.get_mut(at));
                if let Some(member) = member {
                    member.next = member.next.max(*until);
                }
            }
            Kind::Resumed { seat: member_index, stream, next } => {
                let member =
                    self.position_of(*member_index).and_then(|at| self.members.get_mut(at));
                if let Some(member) = member.filter(|member| member.stream < *stream) {
                    (member.stream, member.next) = (*stream, *next);
                }
            }
            Kind::View(change) => self.change(change),
        }
    }

    fn change(&mut self, change: &Change) {
        self.outgoing = self.keepers().map(|keeper| keeper.life).collect();
        self.view = self.view.saturating_add(1);
        self.since = self.at.index;
        if change.founds {
            let number = self.generation.number.saturating_add(1);
            // A sole founder may have named its group already.
            let is_named = number == 1 && self.generation.founder != MemberIncarnation::default();
            let founder = if is_named { self.generation.founder } else { self.opened.1 };
            self.generation = Generation { number, founder };
            self.outgoing.clear();
        }
        let gone = self.members.extract_if(.., |member| change.left.contains(&member.seat));
        self.former.extend(gone.map(|member| (member.life, member.attempt)));
        let surplus = self.former.len().saturating_sub(FORMER_MAX);
        self.former.drain(..surplus);
        for joined in &change.joined {
            if self.members.len() < MEMBERS_MAX && self.member(joined.life).is_none() {
                let (index, is_keeper) = (self.next_seat, false);
                let Joined { life: incarnation, place, next, is_lent, attempt, stream } = *joined;
                let member = Member {
                    seat: index,
                    life: incarnation,
                    place,
                    is_keeper,
                    next,
                    is_lent,
                    attempt,
                    stream,
                };
                self.members.push(member);
            }
            self.next_seat = MemberIndex(self.next_seat.0.saturating_add(1));
        }
        for member in &mut self.members {
            member.is_keeper = change.keepers.contains(&member.seat);
        }
    }

    /// Looks up the member with this id and incarnation.
    #[must_use]
    pub fn member(&self, incarnation: MemberIncarnation) -> Option<&Member> {
        self.members.iter().find(|member| member.life == incarnation)
    }

    /// Looks up the member whose current packet stream has the id and incarnation of `sender`.
    pub(crate) fn with_sender(&self, sender: MemberIncarnation) -> Option<&Member> {
        self.members.iter().find(|member| member.sender() == sender)
    }

    /// Whether the member has left the group after joining with this attempt number or a later one.
    pub(crate) fn is_former(&self, member: MemberIncarnation, attempt: u32) -> bool {
        self.former.iter().any(|(left, by)| *left == member && *by >= attempt)
    }

    /// The member with the given member index.
    #[must_use]
    pub fn member_at(&self, index: MemberIndex) -> Option<&Member> {
        self.members.get(self.position_of(index)?)
    }

    /// The position in `members` of the member with this index. Binary search works because each
    /// new member gets a higher index.
    fn position_of(&self, index: MemberIndex) -> Option<usize> {
        self.members.binary_search_by_key(&index, |member| member.seat).ok()
    }

    /// The voting replicas (keepers), sorted by member index.
    pub fn keepers(&self) -> impl Iterator<Item = &Member> + Clone {
        self.members.iter().filter(|member| member.is_keeper)
    }

    /// Whether `incarnation` is a voting replica (keeper) in this view.
    #[must_use]
    pub fn is_keeper(&self, incarnation: MemberIncarnation) -> bool {
        self.member(incarnation).is_some_and(|member| member.is_keeper)
    }

    /// The sender and the range of packets that `entry` orders or skips, assuming that it is the
    /// next entry to be applied.
    pub(crate) fn packets(&self, entry: &Entry) -> Option<(MemberIncarnation, Packets)> {
        let (Kind::Run { seat: index, until } | Kind::Skip { seat: index, until }) = &entry.kind
        else {
            return None;
        };
        let member = self.member_at(*index)?;
        let packets = Packets { from: member.next, until: *until };
        (!packets.is_empty()).then_some((member.sender(), packets))
    }
}
