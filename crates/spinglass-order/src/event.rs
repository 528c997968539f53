//! The inputs of a protocol, and its outputs for the application and the host.

use alloc::vec::Vec;

use crate::ids::{Generation, Index, Life, MemberId, Packets, Signature};
use crate::message::{Join, Message, StateName};
use crate::outbox::Timer;
use crate::roster::{Member, Roster};

/// An input of a protocol.
///
/// Inputs are values, so that a recording or a simulator can hold them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// A message arrived. The host has verified its sender, its signature and those of all votes in
    /// it, and that rules allow the sender to take part.
    Message {
        /// The sender.
        from: Life,
        /// The message.
        message: Message,
        /// The message's signature, if it has one of its own.
        signature: Signature,
    },
    /// A timer is due.
    Timer(Timer),
    /// This member's process was stopped for longer than [`Settings::silence`](crate::Settings).
    /// [`Member`](crate::Member) finds that out by itself.
    Woke,
    /// The host has all of a sender's packets below this one that are not in a gap, so every
    /// message that ends there. May be repeated.
    Arrived {
        /// The sender; it may be this member.
        sender: Life,
        /// The packet after the last one.
        until: u64,
    },
    /// The multicast has given up these packets, which come next in their stream.
    Lost {
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// The host got packets of a gap from another member.
    Fetched {
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// No member that the host reaches has the packets that [`Notice::PacketsWanted`] named.
    Unfetched {
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// The application is too far behind: it gets a later state instead.
    Overrun,
    /// The failure detector's verdict: the member whose packets are of this incarnation is gone for
    /// good.
    Down(Life),
    /// Whether the rules exclude a member, perhaps this one, from keeping the log. The host says so
    /// before that member's first message, and again when the rules change.
    Barred(MemberId, bool),
    /// Whether this member is healthy. An unhealthy one starts an election later than others.
    Healthy(bool),
    /// Join the group, or found it.
    ///
    /// A restarted founder may have voted for another founder, or founded the group. So it may name
    /// itself a founder again only if the host [keeps](crate::Keep) that on disk.
    Join(Join),
    /// Become a learner: get the group's state and all deliveries, without being in its views. A
    /// later [`Join`](Self::Join) asks for membership, and deliveries continue meanwhile.
    Follow,
    /// Continue in the group of a former incarnation, whose log was
    /// [restored](crate::Member::restore).
    ///
    /// The host first reports all packets that the file has, of every sender, and of those that it
    /// lacks between them: others rely on this member having what it had.
    Resume {
        /// The first packet of this incarnation that is to be ordered.
        next: u64,
    },
    /// Records up to this number are on disk.
    Stored(u64),
    /// The file of records has become long: begin a new one, with the application's present state.
    Checkpoint,
    /// Leave the group.
    Leave,
    /// The host made the application's state as of an entry, as [`Delivery::StateWanted`] asked.
    StateMade {
        /// The entry.
        at: Index,
        /// The state. `None` if it could not be made: then another member is asked.
        state: Option<StateName>,
    },
    /// The application has the state as of an entry, as [`Notice::StateOffered`] suggested.
    StateLoaded {
        /// The entry.
        at: Index,
    },
    /// The state could not be fetched.
    StateFailed,
    /// An administrator gives up the lost keepers: ask which members are left.
    ///
    /// That is for a person to decide, since members that are only cut off may do the same: two
    /// groups are then one too many, and the later one [yields](Generation::yields_to), with all
    /// that it delivered since.
    Recall,
    /// Found a new generation with the members that [`Notice::Survivors`] named last. Deliveries
    /// continue after the last one, and lost members join again if they return.
    Recover,
    /// Take entries and states from this member, as [`Notice::Estranged`] asked.
    Trust(Life),
    /// Give up the group, since another one replaces it.
    Dissolve,
}

/// The next thing in the group's order, for the application. Every member gets the same ones.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Delivery {
    /// The messages that end in these packets, but for those with a part in packets that were left
    /// out.
    Run {
        /// The entry.
        at: Index,
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// A range of packets is left out of the order. If the sender is this member, it learns that
    /// the messages in them will never be delivered.
    Skip {
        /// The entry.
        at: Index,
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// A new view. If this member is not in it, it is out of the group: messages of its own that
    /// were not delivered never will be.
    View(View),
    /// The application's state is needed as of this entry: after everything delivered so far, and
    /// nothing else. The answer is [`Input::StateMade`].
    StateWanted {
        /// The entry.
        at: Index,
    },
}

/// A view.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct View {
    /// The entry that began it.
    pub at: Index,
    /// The view's generation.
    pub generation: Generation,
    /// The view's number, which rises by one from view to view.
    pub number: u64,
    /// The view's members, without those that only keep the log. The first one is the oldest.
    pub members: Vec<Member>,
    /// The view's keepers, witnesses included.
    pub keepers: Vec<Life>,
}

impl View {
    /// The view that a roster is in.
    #[must_use]
    pub fn of(roster: &Roster) -> Self {
        Self {
            at: roster.since,
            generation: roster.generation,
            number: roster.view,
            members: roster.members.iter().filter(|it| !it.is_lent).copied().collect(),
            keepers: roster.keepers().map(|keeper| keeper.life).collect(),
        }
    }
}

/// Notifications for the host.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Notice {
    /// This member has no contact with a sequencer, so nothing new is delivered.
    Paused,
    /// There is one again.
    Resumed,
    /// This member follows the log from here on. The host must report, from each member's given
    /// packet on, which packets it has.
    Following(Vec<(Life, u64)>),
    /// The next entry needs packets that the multicast gave up, or that have not come for too long.
    /// Any keeper may have them.
    PacketsWanted {
        /// The sender.
        sender: Life,
        /// The packets.
        packets: Packets,
    },
    /// The application needs this state. It can be fetched from `provider`, and from members that
    /// have fetched it.
    StateOffered {
        /// The entry that the state is as of.
        at: Index,
        /// The state.
        state: StateName,
        /// The member that made it.
        provider: Life,
    },
    /// This member is out of the group, at its own request or since it was silent for too long. If
    /// the last delivery was a view without it, its messages that were not delivered never will be.
    /// Else their fate is open.
    Out,
    /// Another founder counts a different number of founders, or there are more than that: no group
    /// is founded, since it might not be the only one.
    OtherFounders {
        /// The founder count that the other founder expects, or the actual number of founders.
        theirs: u8,
    },
    /// Another group has the same topic. If the host trusts the sender, and
    /// [`Generation::yields_to`] says so, this one must [dissolve](Input::Dissolve).
    Rival {
        /// The generation of the rival group.
        generation: Generation,
        /// The sequencer of the rival group.
        from: Life,
    },
    /// This member can't verify a sequencer or candidate, since no known keeper answers: it was
    /// away for too long. The host decides whether to [trust](Input::Trust) it.
    Estranged {
        /// The sequencer or candidate that could not be verified.
        from: Life,
    },
    /// No group has answered this member's requests to join for a while. If all its members were
    /// restarted and kept no log, it is gone: an administrator then has the host delete what it
    /// stored for each founder, and they found a new one.
    Unanswered,
    /// Members that are left, of how many. Their longest history is in this member's log.
    Survivors {
        /// The members, this one included.
        lives: Vec<Life>,
        /// How many there were in the last view that was delivered.
        members: usize,
        /// Whether the survivors certainly have everything that any member ever delivered.
        /// Otherwise the lost members may have delivered more.
        is_complete: bool,
    },
}

/// Why an input changed nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reject {
    /// The message is from a term that is over.
    Stale,
    /// The message is from a sequencer whose election certificate is missing or invalid.
    Unwarranted,
    /// The sender has no role that permits this message, as far as this member knows.
    Stranger,
    /// The message is from another group of the same topic.
    Rival,
    /// Entries that contradict committed ones.
    Contradicts,
    /// An answer to something that was not asked, or is obsolete.
    Unasked,
}

impl core::fmt::Display for Reject {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str(match self {
            Self::Stale => "from an earlier term",
            Self::Unwarranted => "from a sequencer without a valid election certificate",
            Self::Stranger => "from a member that has no part in this",
            Self::Rival => "from another group of the same topic",
            Self::Contradicts => "contradicts committed entries",
            Self::Unasked => "answers nothing that was asked",
        })
    }
}

impl core::error::Error for Reject {}
