//! The inputs of a protocol, and its outputs for the application and the host.

use alloc::vec::Vec;

use crate::ids::{Generation, Index, MemberId, MemberIncarnation, Packets, Signature};
use crate::message::{Join, Message, StateName};
use crate::outbox::Timer;
use crate::roster::{Member, Roster};

/// An event or command that drives the ordering protocol's state machine.
///
/// Inputs are values, so that a recording or a simulator can hold them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// A message arrived. The host has verified its sender, its signature and those of all votes in
    /// it, and that rules allow the sender to take part.
    Message {
        /// The id and incarnation of the member that sent the message.
        from: MemberIncarnation,
        /// The decoded protocol message, already authenticated by the caller.
        message: Message,
        /// The sender's signature, for messages that are signed individually, such as votes.
        signature: Signature,
    },
    /// A timer is due.
    Timer(Timer),
    /// This member's process has resumed after being suspended for longer than
    /// [`Settings::silence`](crate::Settings). [`Member`](crate::Member) generates this input
    /// automatically.
    Woke,
    /// All of a sender's packets below `until` have arrived, except those reported lost, and so
    /// have the messages that end in them. May be reported repeatedly.
    Arrived {
        /// The member that published the packets, which may be this one.
        sender: MemberIncarnation,
        /// The exclusive end of the packet sequence numbers that have arrived.
        until: u64,
    },
    /// The multicast layer has stopped trying to recover these packets, which are the next ones in
    /// the sender's stream.
    Lost {
        /// The member that published the lost packets.
        sender: MemberIncarnation,
        /// The range of lost packets in the sender's stream.
        packets: Packets,
    },
    /// Packets that the multicast layer had lost have been fetched from another member.
    Fetched {
        /// The member that originally published the fetched packets.
        sender: MemberIncarnation,
        /// The range of fetched packets in the sender's stream.
        packets: Packets,
    },
    /// The packets requested by [`Notice::PacketsWanted`] could not be fetched, because no
    /// reachable member has them.
    Unfetched {
        /// The member that originally published the unavailable packets.
        sender: MemberIncarnation,
        /// The range of packets that could not be fetched.
        packets: Packets,
    },
    /// The application has fallen too far behind on deliveries, so it gets a newer snapshot
    /// instead.
    Overrun,
    /// The failure detector has declared the member whose packet stream has this incarnation
    /// permanently failed.
    Down(MemberIncarnation),
    /// Whether the access rules forbid a member, possibly this one, to be a voting replica.
    /// Reported before that member's first message, and whenever the rules change.
    Barred(MemberId, bool),
    /// Whether this member is healthy. An unhealthy one starts an election later than others.
    Healthy(bool),
    /// Join the ordered group or, as one of its founders, create it.
    ///
    /// A restarted founder may have voted for another founder, or founded the group. So it may name
    /// itself a founder again only if the host [keeps](crate::Keep) that on disk.
    Join(Join),
    /// Become a learner: get the group's state and all deliveries, without being in its views. A
    /// later [`Join`](Self::Join) asks for membership, and deliveries continue meanwhile.
    Follow,
    /// Resume this member's place in the group after a restart, once its log has been
    /// [restored](crate::Member::restore).
    ///
    /// The host first reports all packets that the file has, of every sender, and of those that it
    /// lacks between them: others rely on this member having what it had.
    Resume {
        /// The sequence number from which the restarted member's new packets are included in the
        /// total order.
        next: u64,
    },
    /// The write-ahead log records up to this sequence number have been synced to disk.
    Stored(u64),
    /// The log file has grown long: start a new one from a snapshot of the application's current
    /// state.
    Checkpoint,
    /// Leave the group.
    Leave,
    /// The application's snapshot that [`LogEvent::StateWanted`] requested has been taken, or has
    /// failed.
    StateMade {
        /// The log index at which the snapshot was taken.
        at: Index,
        /// The snapshot's hash and size, or `None` if it could not be taken, in which case another
        /// member is asked.
        state: Option<StateName>,
    },
    /// The application has loaded the snapshot that [`Notice::StateOffered`] offered.
    StateLoaded {
        /// The log index at which the loaded snapshot was taken.
        at: Index,
    },
    /// The offered snapshot of the application's state could not be fetched.
    StateFailed,
    /// Begin a forced recovery: an administrator has written off the lost voting replicas, so ask
    /// which members survive.
    ///
    /// That is for a person to decide, since members that are only cut off may do the same: two
    /// groups are then one too many, and the later one [yields](Generation::yields_to), with all
    /// that it delivered since.
    Recall,
    /// Complete a forced recovery: start a new generation with the members in the last
    /// [`Notice::Survivors`]. Deliveries continue where they stopped, and lost members rejoin if
    /// they return.
    Recover,
    /// Accept log entries and snapshots from this unverified member, in answer to
    /// [`Notice::Estranged`].
    Trust(MemberIncarnation),
    /// Abandon this group, because a rival group on the same topic replaces it.
    Dissolve,
}

/// An event delivered to the application in the group's total order. Every member gets the same
/// sequence.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum LogEvent {
    /// Deliver the messages that end in these packets, except those that have a part in skipped
    /// packets.
    Run {
        /// The index of the log entry that orders these packets.
        at: Index,
        /// The member that published the messages.
        sender: MemberIncarnation,
        /// The range of packets to deliver from the sender's stream.
        packets: Packets,
    },
    /// A range of packets is left out of the order. If the sender is this member, it learns that
    /// the messages in them will never be delivered.
    Skip {
        /// The index of the log entry that skips these packets.
        at: Index,
        /// The member that published the skipped packets.
        sender: MemberIncarnation,
        /// The range of skipped packets in the sender's stream.
        packets: Packets,
    },
    /// A new view. If this member is not in it, it is out of the group: messages of its own that
    /// were not delivered never will be.
    View(View),
    /// Asks the application for a snapshot that reflects exactly the deliveries so far. Answer with
    /// [`Input::StateMade`].
    StateWanted {
        /// The log index at which the snapshot must be taken.
        at: Index,
    },
}

/// The agreed membership of an ordered group, from one membership change to the next.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct View {
    /// The index of the log entry that started this view.
    pub at: Index,
    /// The generation of the group that the view belongs to. A forced recovery starts a new
    /// generation.
    pub generation: Generation,
    /// The view's number, which rises by one from view to view.
    pub number: u64,
    /// The view's members, oldest first. Excludes witnesses, which only store the log.
    pub members: Vec<Member>,
    /// The view's voting replicas (keepers), including witnesses.
    pub keepers: Vec<MemberIncarnation>,
}

impl View {
    /// Builds the application's view from `roster`, the protocol's record of the membership.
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

/// Status changes and requests from the ordering protocol to the runtime that hosts it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Notice {
    /// This member has no contact with a sequencer, so nothing new is delivered.
    Paused,
    /// This member is in contact with a leader (sequencer) again after `Paused`, so deliveries
    /// continue.
    Resumed,
    /// This member has begun to follow the log. For each listed sender, the runtime must report
    /// which packets it has, starting at the given sequence number.
    Following(Vec<(MemberIncarnation, u64)>),
    /// The next log entry needs packets that the multicast layer lost or that are overdue. They can
    /// be requested from any voting replica (keeper).
    PacketsWanted {
        /// The member that published the missing packets.
        sender: MemberIncarnation,
        /// The range of packets to fetch from the sender's stream.
        packets: Packets,
    },
    /// The application must load this snapshot. It can be fetched from `provider`, or from members
    /// that already have it.
    StateOffered {
        /// The log index at which the snapshot was taken.
        at: Index,
        /// The hash and size that identify the snapshot to fetch.
        state: StateName,
        /// The member that took the snapshot.
        provider: MemberIncarnation,
    },
    /// This member has left the group, or was removed for being silent. If the last delivery was a
    /// view without it, its undelivered messages never will be delivered; otherwise they may or may
    /// not be.
    Out,
    /// The founding members disagree on their number, or there are more than configured. No group
    /// is created, since that could result in two.
    OtherFounders {
        /// The founder count that the other founder expects, or the actual number of founders.
        theirs: u8,
    },
    /// A rival group exists on the same topic. The caller must [dissolve](Input::Dissolve) the
    /// local group if it trusts the rival's leader and [`Generation::yields_to`] returns true.
    Rival {
        /// The generation of the rival group.
        generation: Generation,
        /// The sequencer of the rival group.
        from: MemberIncarnation,
    },
    /// This member was away so long that no voter it knows answers, so it cannot verify a leader or
    /// candidate. The caller decides whether to [trust](Input::Trust) that peer.
    Estranged {
        /// The sequencer or candidate that could not be verified.
        from: MemberIncarnation,
    },
    /// No group has answered this member's join requests for a while. If all members restarted
    /// without a log, the group is lost: an administrator deletes each founder's stored state so
    /// that they create a new one.
    Unanswered,
    /// Reports the members that remain for a forced recovery. This member's log holds the longest
    /// history among them.
    Survivors {
        /// The surviving members, including this one.
        lives: Vec<MemberIncarnation>,
        /// The number of members in the last view that was delivered.
        members: usize,
        /// Whether the survivors certainly have everything that any member ever delivered.
        /// Otherwise the lost members may have delivered more.
        is_complete: bool,
    },
}

/// The reason why the ordering protocol ignored an input.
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
    /// The message carries log entries that conflict with committed ones.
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
