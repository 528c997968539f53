//! The group as of some entry of the log: members, keepers, and how far each sender's packets are
//! ordered.
//!
//! A roster is a fold over the log, so members with equal logs have equal rosters. It accepts every
//! entry: one that makes no sense changes nothing, at every member alike.

use alloc::vec::Vec;

use crate::entry::{Change, Entry, Joined, Kind};
use crate::ids::{Generation, Incarnation, Index, Life, Packets, Reach, Seat, Term};

/// Maximum number of members. Joins beyond it wait.
pub const MEMBERS_MAX: usize = 256;
/// Maximum number of keepers, and of founders.
pub const KEEPERS_MAX: usize = 7;

/// Maximum number of former members noted. The oldest are forgotten: messages are not that late.
pub const FORMER_MAX: usize = 256;

/// The group as of one entry of the log.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Roster {
    /// The entry.
    pub at: Reach,
    /// The group's generation.
    pub generation: Generation,
    /// The view's number; 0 before the group is founded.
    pub view: u64,
    /// The entry that began the view.
    pub since: Index,
    /// The last term that was opened, and its sequencer.
    pub opened: (Term, Life),
    /// The next free member index.
    pub next_seat: Seat,
    /// The members, sorted by member index.
    pub members: Vec<Member>,
    /// Members that left, the last one last, with the attempt by which they had joined. A late
    /// message must not bring them back.
    pub former: Vec<(Life, u32)>,
    /// The keepers before this view. The sequencer that wrote it commits its entry only once most
    /// of them hold it, too.
    pub outgoing: Vec<Life>,
}

/// A member of a view.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Member {
    /// The member's index in the group.
    pub seat: Seat,
    /// The member.
    pub life: Life,
    /// The member's failure domain: members with equal numbers may fail together.
    pub place: u32,
    /// Whether the member is a keeper.
    pub is_keeper: bool,
    /// The first of its packets that is not ordered yet.
    pub next: u64,
    /// Whether the member is a witness, which only keeps the log.
    pub is_lent: bool,
    /// How often the member joined before, in this incarnation.
    pub attempt: u32,
    /// The incarnation that its packets are of.
    pub stream: Incarnation,
}

impl Member {
    /// The sender of its packets: the same member, but after a restart perhaps in a later
    /// incarnation.
    #[must_use]
    pub const fn sender(&self) -> Life {
        Life { member: self.life.member, incarnation: self.stream }
    }
}

impl Roster {
    /// Follows the next entry of the log.
    pub(crate) fn apply(&mut self, entry: &Entry) {
        self.at = Reach { epoch: entry.epoch, index: self.at.index.next() };
        match &entry.kind {
            Kind::Opened(certificate) => self.opened = (entry.epoch, certificate.claimer),
            Kind::Run { seat, until } | Kind::Skip { seat, until } => {
                let member = self.position_of(*seat).and_then(|at| self.members.get_mut(at));
                if let Some(member) = member {
                    member.next = member.next.max(*until);
                }
            }
            Kind::Resumed { seat, stream, next } => {
                let member = self.position_of(*seat).and_then(|at| self.members.get_mut(at));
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
            let is_named = number == 1 && self.generation.founder != Life::default();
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
                let (seat, is_keeper) = (self.next_seat, false);
                let Joined { life, place, next, is_lent, attempt, stream } = *joined;
                let member =
                    Member { seat, life, place, is_keeper, next, is_lent, attempt, stream };
                self.members.push(member);
            }
            self.next_seat = Seat(self.next_seat.0.saturating_add(1));
        }
        for member in &mut self.members {
            member.is_keeper = change.keepers.contains(&member.seat);
        }
    }

    /// A member's entry.
    #[must_use]
    pub fn member(&self, life: Life) -> Option<&Member> {
        self.members.iter().find(|member| member.life == life)
    }

    /// The member whose packets are of this incarnation.
    pub(crate) fn with_sender(&self, sender: Life) -> Option<&Member> {
        self.members.iter().find(|member| member.sender() == sender)
    }

    /// Whether a member has been in the group by this attempt, and is out of it.
    pub(crate) fn is_former(&self, life: Life, attempt: u32) -> bool {
        self.former.iter().any(|(left, by)| *left == life && *by >= attempt)
    }

    /// The member with the given member index.
    #[must_use]
    pub fn seated(&self, seat: Seat) -> Option<&Member> {
        self.members.get(self.position_of(seat)?)
    }

    /// Members are sorted by member index, since each new one gets a higher index.
    fn position_of(&self, seat: Seat) -> Option<usize> {
        self.members.binary_search_by_key(&seat, |member| member.seat).ok()
    }

    /// The keepers, sorted by member index.
    pub fn keepers(&self) -> impl Iterator<Item = &Member> + Clone {
        self.members.iter().filter(|member| member.is_keeper)
    }

    /// Whether a member is a keeper.
    #[must_use]
    pub fn is_keeper(&self, life: Life) -> bool {
        self.member(life).is_some_and(|member| member.is_keeper)
    }

    /// The packets that an entry orders or leaves out, with their sender, if it comes next.
    pub(crate) fn packets(&self, entry: &Entry) -> Option<(Life, Packets)> {
        let (Kind::Run { seat, until } | Kind::Skip { seat, until }) = &entry.kind else {
            return None;
        };
        let member = self.seated(*seat)?;
        let packets = Packets { from: member.next, until: *until };
        (!packets.is_empty()).then_some((member.sender(), packets))
    }
}
