//! One member's part in an ordered group, as a state machine without a clock.
//!
//! ```text
//!  sender    ──payload──▶ all                         the multicast
//!  sequencer ──run: S up to 812; committed 40──▶ all  Append
//!  keepers   ──held 41──▶ sequencer                   once entries AND packets are there
//!  sequencer ──committed 41, and new runs──▶ all      who deliver
//! ```
//!
//! The log's rules are Raft's (Ongaro, Ousterhout, USENIX ATC 2014), with these differences:
//! - Entries refer to packets that travel by themselves, and count as held once those are there.
//! - The sequencer sends one message to all. A member that lacks entries asks any keeper for them.
//! - An entry that changes the keepers needs a majority of the former ones, too, as long as its
//!   writer is the sequencer. So some former keeper that is left can inform the others of a new
//!   one.
//! - Members vote only for keepers that they know, and follow a sequencer only by its election
//!   certificate, so other members can't take its place.
//!
//! Invariants:
//! - A term has at most one sequencer, and its log contains all committed entries.
//! - Logs that have an entry in common agree on all before it.
//! - `delivered` ≤ `ready` ≤ `latest`, and `delivered` ≤ committed, as log indexes.

mod admission;
mod delivery;
mod election;
mod eligibility;
mod joining;
mod learner;
mod read_index;
mod replication;
mod sequencing;
mod storing;
mod transfer;
mod views;

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};

use self::election::Role;
use self::eligibility::Profiles;
use self::learner::{Learner, LearnerSnapshot};
pub use self::read_index::{ReadRound, ReadStatus};
use self::replication::{Following, Rotation};
use self::transfer::Loading;
use crate::event::{Input, LogEvent, Notice, Reject};
use crate::ids::{
    Generation, Incarnation, Index, MemberId, MemberIncarnation, Packets, Signature, Term,
};
use crate::journal::Journal;
use crate::log::Log;
use crate::message::{Body, Intent, Join, Message};
use crate::outbox::{Outbox, Timer};
use crate::quorum::majority;
use crate::roster::{MEMBERS_MAX, Roster};
use crate::settings::Settings;
use crate::streams::Streams;
use crate::timeouts::{RoundTrips, Timeouts};

/// The Raft-like consensus state machine of one member of an ordered group. It has no clock and
/// does no I/O.
///
/// A host gives it [`Input`]s and then empties the [`Outbox`] and
/// [`poll_delivery`](Self::poll_delivery). [`Member`](crate::Member) adds the timers.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Protocol {
    own: MemberIncarnation,
    /// The incarnation that identifies this member's packet stream. After a restore from disk, it
    /// is later than the one in `own`.
    stream: Incarnation,
    settings: Settings,
    timeouts: Timeouts,
    is_healthy: bool,
    /// The members that the access rules forbid to be voting replicas.
    ineligible: BTreeSet<MemberId>,
    /// The members known to have no disk. If this is `Some`, the leader also replaces healthy
    /// voters to improve their placement.
    volatile: Option<BTreeSet<MemberId>>,
    /// Whether, in a group with three voters, a failed one stays a voter until another member can
    /// replace it.
    retains_keepers: bool,
    /// The members' profiles for choosing voters, if `set_profiles` was called.
    profiles: Option<Profiles>,
    /// The members that have answered the latest dry run of a forced recovery.
    surveyed: Option<BTreeSet<MemberIncarnation>>,

    /// The term in which this member last voted, or whose sequencer it followed.
    term: Term,
    /// The highest term from which this member, as a non-voter, reverted to an earlier term. It may
    /// have voted in that term, so it votes only in later ones and, once a voter, acknowledges no
    /// leader of an earlier one.
    abandoned_term: Term,
    /// The candidate that this member voted for in `term`.
    voted_for: Option<(MemberIncarnation, Intent)>,
    /// An outgoing vote and its recipient, held back until the vote has been synced to disk.
    withheld: Option<(MemberIncarnation, Message)>,
    journal: Journal,
    role: Role,
    following: Option<Following>,
    /// Whether a message from a sequencer has arrived recently.
    has_leader: bool,
    /// Whether the leader has made no progress for too long. If so, its heartbeats alone no longer
    /// prevent an election.
    is_stuck: bool,
    is_paused: bool,

    log: Log,
    /// The membership and stream positions after the last log entry, which may be uncommitted.
    latest: Roster,
    /// The membership and stream positions after the last log entry up to which all packets have
    /// arrived.
    ready: Roster,
    /// The membership and stream positions after the last entry delivered to the application.
    delivered: Roster,
    streams: Streams,
    /// The progress of a pending snapshot transfer. Nothing is delivered while this is `Some`.
    loading: Option<Loading>,
    /// The log index of the last snapshot that the application loaded. It must never load an older
    /// one.
    given: Index,
    /// The membership at the snapshot that the application is currently taking for other members,
    /// if any.
    making: Option<Roster>,
    /// The snapshot shared among learners, cached until this member's next heartbeat.
    learner_snapshot: Option<Box<LearnerSnapshot>>,
    /// Deliveries that are queued for `poll_delivery`, since one log entry can produce several.
    due: VecDeque<LogEvent>,
    /// The number of the last view that the application got.
    delivered_view: u64,
    /// The sender and range of the missing packets that the protocol last asked its caller to
    /// fetch.
    wanted: Option<(MemberIncarnation, Packets)>,
    /// The log index that marks missing packets as overdue: those of all entries up to this index
    /// plus one are fetched without further waiting.
    late: Option<Index>,

    /// The number of times that this incarnation of the member has been in the group before.
    attempt: u32,
    /// The join request that this member repeats until it is admitted to the group.
    pending_join: Option<Join>,
    /// The learner's state, while this node follows the log without being a member.
    learner: Option<Learner>,
    /// The founding members discovered so far, with their join requests, while this member takes
    /// part in creating the group.
    founders: BTreeMap<MemberId, (Incarnation, Join)>,
    /// Whether this member was restored, and has not [resumed](Input::Resume) yet.
    is_waiting_to_resume: bool,
    /// After a restart, the first packet of this member's new stream to be ordered. Cleared once
    /// the delivered log names that stream.
    resumed: Option<u64>,
    /// The number of join retries since a message from an existing group's leader last arrived.
    quiet: u8,
    is_leaving: bool,
    /// The members that the failure detector has declared dead.
    downs: BTreeSet<MemberIncarnation>,
    /// The round-robin position for choosing the member to ask for missing log entries.
    entry_source: Rotation,
    /// The round-robin position for choosing the member to ask for a snapshot. If shared with
    /// `entry_source`, alternating requests could always pick the same stale member.
    state_source: Rotation,
    is_asking: bool,
    /// The number of consecutive requests for missing log entries that have gone unanswered.
    unanswered: u8,
    /// A leader whose election this member cannot verify, but which the caller has chosen to trust.
    trusted: Option<MemberIncarnation>,
    /// The last rival group on the same topic that was reported to the caller, kept to avoid
    /// repeating the report.
    rival: Option<Generation>,
    /// Whether this member, as the leader, orders only the packets that its host admits.
    requires_admission: bool,
}

impl Protocol {
    /// A member that is in no group yet.
    #[must_use]
    pub fn new(own: MemberIncarnation, settings: Settings) -> Self {
        Self {
            own,
            stream: own.incarnation,
            journal: Journal::new(settings.keep),
            timeouts: Timeouts::new(&settings, RoundTrips::default()),
            settings,
            withheld: None,
            is_waiting_to_resume: false,
            resumed: None,
            is_healthy: true,
            ineligible: BTreeSet::new(),
            volatile: None,
            retains_keepers: false,
            profiles: None,
            surveyed: None,
            term: Term(0),
            abandoned_term: Term(0),
            voted_for: None,
            role: Role::Follower,
            following: None,
            has_leader: false,
            is_stuck: false,
            is_paused: false,
            log: Log::default(),
            latest: Roster::default(),
            ready: Roster::default(),
            delivered: Roster::default(),
            streams: Streams::default(),
            loading: None,
            given: Index(0),
            making: None,
            learner_snapshot: None,
            due: VecDeque::new(),
            delivered_view: 0,
            wanted: None,
            late: None,
            attempt: 0,
            pending_join: None,
            learner: None,
            founders: BTreeMap::new(),
            quiet: 0,
            is_leaving: false,
            downs: BTreeSet::new(),
            entry_source: Rotation::default(),
            state_source: Rotation::default(),
            is_asking: false,
            unanswered: 0,
            trusted: None,
            rival: None,
            requires_admission: false,
        }
    }

    /// Sets how many times this incarnation has been in the group before.
    #[must_use]
    pub fn after(self, attempts: u32) -> Self {
        Self { attempt: attempts, ..self }
    }

    /// Returns the number of times that this incarnation of the member has been in the group.
    #[must_use]
    pub const fn attempts(&self) -> u32 {
        self.attempt
    }

    /// Applies one input to the state machine, and adds the resulting messages, timer changes,
    /// notices and log records to `out`.
    ///
    /// # Errors
    /// The input is of no use. Nothing changed, but this member may ask others for what it lacks.
    pub fn handle(&mut self, input: Input, out: &mut Outbox) -> Result<(), Reject> {
        match input {
            Input::Message { .. } | Input::Timer(_) if self.is_waiting_to_resume => {
                return Err(Reject::Unasked);
            }
            Input::Message { from, message, signature } => {
                return self.on_message(from, message, signature, out);
            }
            Input::Timer(timer) => self.on_timer(timer, out),
            Input::Woke => self.on_wake(out),
            Input::Arrived { sender, until } => {
                self.evict_streams(sender);
                self.streams.arrived(sender, until);
                self.on_packets(out);
            }
            Input::Lost { sender, packets } => {
                self.evict_streams(sender);
                self.streams.lost(sender, packets);
                self.on_packets(out);
            }
            Input::Fetched { sender, packets } => {
                self.streams.fetched(sender, packets);
                self.on_packets(out);
            }
            Input::Unfetched { sender, packets } => self.on_unfetched(sender, packets, out),
            Input::Overrun => self.need_state(out),
            Input::Down(peer) => self.on_down(peer, out),
            Input::Barred(member, is_ineligible) => self.on_eligibility(member, is_ineligible, out),
            Input::Healthy(is_healthy) => self.is_healthy = is_healthy,
            Input::Join(join) => return self.join(join, out),
            Input::Follow => return self.become_learner(),
            Input::Resume { next } => return self.on_resume(next, out),
            Input::Stored(number) => self.on_stored(number, out),
            Input::Checkpoint => return self.checkpoint(out),
            Input::Leave => self.leave(out),
            Input::StateMade { at, state } => self.on_state_made(at, state, out),
            Input::StateLoaded { at } => return self.on_state(at, out),
            Input::StateFailed => self.need_state(out),
            Input::Recall => return self.recall(out),
            Input::Recover => return self.recover(out),
            Input::Trust(sequencer) => {
                self.trusted = Some(sequencer);
                self.want(out);
            }
            Input::Dissolve => self.forget_group(out),
        }
        Ok(())
    }

    fn on_message(
        &mut self,
        from: MemberIncarnation,
        message: Message,
        signature: Signature,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if from == self.own {
            return Err(Reject::Unasked);
        }
        let Message { generation, body } = message;
        if self.is_unauthorized(from, &body) {
            return Err(Reject::Stranger);
        }
        // Members without a group send these, and those on their way into a new generation.
        match body {
            Body::Join(join) => return self.on_join(from, join, out),
            Body::Want { after } => return self.on_want(from, after, out),
            Body::Follow { state_from } => return self.on_follow(from, state_from, out),
            Body::Append(append) if self.is_learner() && !self.is_inside() => {
                if append.settled > Index(0) {
                    self.note_sequencer(from, out);
                }
                return Ok(());
            }
            // The log may still name a member index that this learner once had.
            Body::Claim(_) if self.is_learner() => return Err(Reject::Unasked),
            _ => (),
        }
        // A candidate that recovers the group takes the members that voted for it to the next one.
        // And of several attempts to found a group, the one that is committed counts.
        let is_recovered = self.voted_for == Some((from, Intent::Recover));
        let is_bound = self.log.committed() > Index(0) && !is_recovered;
        if is_bound && generation != self.latest.generation {
            self.note_rival(from, generation, &body, out);
            return Err(Reject::Rival);
        }
        match body {
            Body::Join(_) | Body::Want { .. } | Body::Follow { .. } => Ok(()),
            Body::NeedState => self.on_need_state(from, out),
            Body::LeftOut => self.on_left_out(from, out),
            Body::Leave => self.on_leave(from, out),
            Body::Resume { stream, next } => self.on_stream(from, stream, next, out),
            Body::Append(append) => self.on_append(from, append, out),
            Body::Offer { at, state } => self.on_offer(from, at, state, out),
            Body::Held(held) => self.on_held(from, held, out),
            Body::Claim(request) => self.on_vote_request(from, generation, request, out),
            Body::Grant(vote) => self.on_vote(from, vote, signature, out),
            Body::Segment(segment) => self.on_segment(from, segment, out),
            Body::Gone => self.on_gone(from, generation, out),
            Body::Welcome(roster) => self.on_welcome(from, *roster, out),
        }
    }

    /// Reports, once, a rival group on the same topic whose leader sent `body`. A group that has
    /// committed nothing yet does not count.
    fn note_rival(
        &mut self,
        from: MemberIncarnation,
        generation: Generation,
        body: &Body,
        out: &mut Outbox,
    ) {
        let is_founded = matches!(body, Body::Append(append) if append.settled > Index(0));
        let is_lost = self.is_learner() && !self.has_leader;
        if is_founded && is_lost {
            // Its own group is gone, and it has nothing to lose.
            self.forget_group(out);
        } else if is_founded && self.rival != Some(generation) {
            self.rival = Some(generation);
            out.notify(Notice::Rival { generation, from });
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Outbox) {
        match timer {
            Timer::Trust => self.on_leader_lost(out),
            // The sequencer may be waiting for this member's own disk.
            Timer::Progress if self.journal.held() < self.ready.at.index => {
                out.set(Timer::Progress, self.timeouts.patience);
            }
            Timer::Progress => {
                self.is_stuck = self.is_waiting();
                self.on_leader_lost(out);
            }
            Timer::Claim => self.on_election_timeout(out),
            Timer::Pause => self.pause(out),
            Timer::Pace => self.on_pace(out),
            Timer::Beat => self.send_heartbeat(out),
            Timer::Sweep => self.on_sweep(out),
            Timer::View => self.change_view(out),
            Timer::Word => self.send_follower_heartbeat(out),
            Timer::Join => self.on_join_timer(out),
            Timer::Want => self.on_want_timer(out),
            Timer::Fetch => self.on_fetch_timer(out),
        }
    }

    fn on_down(&mut self, peer: MemberIncarnation, out: &mut Outbox) {
        if self.downs.len() < MEMBERS_MAX && self.latest.with_sender(peer).is_some() {
            self.downs.insert(peer);
        }
        self.note_change(out);
    }

    /// Whether this member is in a view, as far as it knows.
    #[must_use]
    pub const fn is_inside(&self) -> bool {
        self.latest.view > 0
    }

    /// The id and incarnation under which this member takes part in the group.
    #[must_use]
    pub const fn own(&self) -> MemberIncarnation {
        self.own
    }

    /// The membership after the last entry of this member's log. Entries that are not
    /// [committed](Self::committed) may still be replaced.
    #[must_use]
    pub const fn latest(&self) -> &Roster {
        &self.latest
    }

    /// The timeouts and limits with which this member was configured.
    #[must_use]
    pub const fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The round-trip times from which the current timeouts are derived.
    #[must_use]
    pub const fn round_trips(&self) -> RoundTrips {
        self.timeouts.round_trips
    }

    pub(crate) const fn timeouts(&self) -> &Timeouts {
        &self.timeouts
    }

    /// Whether this member waits for a leader, a commit or an answer.
    pub(crate) fn awaits_others(&self) -> bool {
        !self.has_leader || self.is_asking || self.needs_state() || self.log.uncommitted() > 0
    }

    pub(crate) fn set_round_trips(&mut self, round_trips: RoundTrips) {
        self.timeouts = Timeouts::new(&self.settings, round_trips);
    }

    /// Returns the membership and stream positions after the last delivered log entry. Packets
    /// before those positions may be dropped once their entries are compacted: see
    /// [`oldest`](Self::oldest).
    #[must_use]
    pub const fn delivered(&self) -> &Roster {
        &self.delivered
    }

    /// The last entry that this member knows to be committed.
    #[must_use]
    pub const fn committed(&self) -> Index {
        self.log.committed()
    }

    /// The index of the last entry that was compacted out of this member's log.
    #[must_use]
    pub const fn oldest(&self) -> Index {
        self.log.start()
    }

    /// Whether deliveries are suspended until the application has loaded a snapshot.
    #[must_use]
    pub const fn needs_state(&self) -> bool {
        self.loading.is_some()
    }

    /// Whether this member has restarted from its log, and the group has not yet begun to order
    /// packets from its new stream.
    #[must_use]
    pub const fn is_returning(&self) -> bool {
        self.is_waiting_to_resume || self.resumed.is_some()
    }

    /// Whether this member is the sequencer.
    #[must_use]
    pub const fn is_sequencer(&self) -> bool {
        matches!(self.role, Role::Sequencer(_))
    }

    /// Whether this member is the leader, or has received a message from one recently.
    #[must_use]
    pub const fn has_leader(&self) -> bool {
        self.has_leader
    }

    /// Whether nothing new can be delivered, since no sequencer is reachable.
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Returns how many voters can fail without loss of quorum. A group of two tolerates none,
    /// unless it has a [witness](Join::is_lent). For recovery, see [`Input::Recall`].
    #[must_use]
    pub fn spare_keepers(&self) -> usize {
        let keepers = self.latest.keepers().count();
        keepers.saturating_sub(majority(keepers))
    }

    /// Asserts that the delivered, committed and last log indices, and the current term, are
    /// consistent with each other.
    ///
    /// # Panics
    /// Something else is true: the program is wrong.
    pub fn check_invariants(&self) {
        let [delivered, ready, latest] =
            [&self.delivered, &self.ready, &self.latest].map(|roster| roster.at.index);
        assert!(delivered <= ready, "an entry was delivered without its packets");
        assert!(ready <= latest, "packets are ready of an entry that is not there");
        assert!(
            delivered <= self.log.committed(),
            "an entry was delivered before it was committed"
        );
        assert!(self.log.start() <= delivered, "an entry was dropped before it was delivered");
        assert_eq!(latest, self.log.last().index, "the roster is not that of the log");
        assert!(latest_term(self) <= self.term, "the log is of a later term than the member");
    }
}

fn latest_term(protocol: &Protocol) -> Term {
    protocol.log.last().epoch
}
