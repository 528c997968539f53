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
//!
//! The parts of the state, each with its own invariants, are in `state/`.

mod admission;
mod delivery;
mod election;
mod eligibility;
mod joining;
mod learner;
mod read_index;
mod replication;
mod sequencing;
mod state;
mod storing;
mod transfer;
mod views;

use alloc::collections::BTreeSet;

use self::election::Role;
use self::learner::Learner;
pub use self::read_index::{ReadRound, ReadStatus};
use self::replication::Following;
use self::state::{
    Ballot, CatchUp, Deliveries, Eligibility, Joining, LeaderWatch, PacketFetch, Replica, Tenure,
    Transfer,
};
use crate::event::{Input, Reject};
use crate::ids::{Generation, Index, MemberIncarnation, Signature};
use crate::journal::Journal;
use crate::message::{Body, Intent, Message};
use crate::outbox::{Outbox, Timer};
use crate::quorum::majority;
use crate::roster::Roster;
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
    settings: Settings,
    timeouts: Timeouts,
    tenure: Tenure,
    joining: Joining,
    /// The learner's state, while this node follows the log without being a member.
    learner: Option<Learner>,
    eligibility: Eligibility,

    ballot: Ballot,
    role: Role,
    following: Option<Following>,
    watch: LeaderWatch,
    /// The members that have answered the latest dry run of a forced recovery.
    surveyed: Option<BTreeSet<MemberIncarnation>>,

    replica: Replica,
    journal: Journal,
    catch_up: CatchUp,
    streams: Streams,
    fetch: PacketFetch,
    transfer: Transfer,
    deliveries: Deliveries,
    /// Whether this member, as the leader, orders only the packets that its host admits.
    requires_admission: bool,
}

impl Protocol {
    /// A member that is in no group yet.
    #[must_use]
    pub fn new(own: MemberIncarnation, settings: Settings) -> Self {
        Self {
            own,
            journal: Journal::new(settings.keep),
            timeouts: Timeouts::new(&settings, RoundTrips::default()),
            settings,
            tenure: Tenure::new(own.incarnation, 0),
            joining: Joining::default(),
            learner: None,
            eligibility: Eligibility::new(own.member),
            ballot: Ballot::default(),
            role: Role::Follower,
            following: None,
            watch: LeaderWatch::default(),
            surveyed: None,
            replica: Replica::default(),
            catch_up: CatchUp::default(),
            streams: Streams::default(),
            fetch: PacketFetch::default(),
            transfer: Transfer::default(),
            deliveries: Deliveries::default(),
            requires_admission: false,
        }
    }

    /// Sets how many times this incarnation has been in the group before.
    #[must_use]
    pub fn after(self, attempts: u32) -> Self {
        Self { tenure: Tenure::new(self.tenure.stream(), attempts), ..self }
    }

    /// Returns the number of times that this incarnation of the member has been in the group.
    #[must_use]
    pub const fn attempts(&self) -> u32 {
        self.tenure.attempt()
    }

    /// Applies one input to the state machine, and adds the resulting messages, timer changes,
    /// notices and log records to `out`.
    ///
    /// # Errors
    /// The input is of no use. Nothing changed, but this member may ask others for what it lacks.
    pub fn handle(&mut self, input: Input, out: &mut Outbox) -> Result<(), Reject> {
        match input {
            Input::Message { .. } | Input::Timer(_) if self.tenure.awaits_resume() => {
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
            Input::Healthy(is_healthy) => self.eligibility.set_healthy(is_healthy),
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
                self.catch_up.trust(Some(sequencer));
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
        let is_recovered = self.ballot.has_voted_for(from, Intent::Recover);
        let is_bound = self.replica.committed() > Index(0) && !is_recovered;
        if is_bound && generation != self.replica.latest().generation {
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
        let is_lost = self.is_learner() && !self.watch.has_leader();
        if is_founded && is_lost {
            // Its own group is gone, and it has nothing to lose.
            self.forget_group(out);
        } else if is_founded {
            self.watch.report_rival(from, generation, out);
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Outbox) {
        match timer {
            Timer::Trust => self.on_leader_lost(out),
            // The sequencer may be waiting for this member's own disk.
            Timer::Progress if self.journal.held() < self.replica.ready().at.index => {
                out.set(Timer::Progress, self.timeouts.patience);
            }
            Timer::Progress => {
                self.watch.set_stuck(self.is_waiting());
                self.on_leader_lost(out);
            }
            Timer::Claim => self.on_election_timeout(out),
            Timer::Pause if self.is_inside() => self.watch.pause(out),
            Timer::Pause => (),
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
        self.eligibility.mark_down(peer, self.replica.latest());
        self.note_change(out);
    }

    /// Whether this member is in a view, as far as it knows.
    #[must_use]
    pub const fn is_inside(&self) -> bool {
        self.replica.latest().view > 0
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
        self.replica.latest()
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
        !self.watch.has_leader()
            || self.catch_up.is_asking()
            || self.needs_state()
            || self.replica.log().uncommitted() > 0
    }

    pub(crate) fn set_round_trips(&mut self, round_trips: RoundTrips) {
        self.timeouts = Timeouts::new(&self.settings, round_trips);
    }

    /// Returns the membership and stream positions after the last delivered log entry. Packets
    /// before those positions may be dropped once their entries are compacted: see
    /// [`oldest`](Self::oldest).
    #[must_use]
    pub const fn delivered(&self) -> &Roster {
        self.replica.delivered()
    }

    /// The last entry that this member knows to be committed.
    #[must_use]
    pub const fn committed(&self) -> Index {
        self.replica.committed()
    }

    /// The index of the last entry that was compacted out of this member's log.
    #[must_use]
    pub const fn oldest(&self) -> Index {
        self.replica.log().start()
    }

    /// Whether deliveries are suspended until the application has loaded a snapshot.
    #[must_use]
    pub const fn needs_state(&self) -> bool {
        self.transfer.loading().is_some()
    }

    /// Whether this member has restarted from its log, and the group has not yet begun to order
    /// packets from its new stream.
    #[must_use]
    pub const fn is_returning(&self) -> bool {
        self.tenure.is_returning()
    }

    /// Whether this member is the sequencer.
    #[must_use]
    pub const fn is_sequencer(&self) -> bool {
        matches!(self.role, Role::Sequencer(_))
    }

    /// Whether this member is the leader, or has received a message from one recently.
    #[must_use]
    pub const fn has_leader(&self) -> bool {
        self.watch.has_leader()
    }

    /// Whether nothing new can be delivered, since no sequencer is reachable.
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.watch.is_paused()
    }

    /// Returns how many voters can fail without loss of quorum. A group of two tolerates none,
    /// unless it has a [witness](Join::is_lent). For recovery, see [`Input::Recall`].
    #[must_use]
    pub fn spare_keepers(&self) -> usize {
        let keepers = self.replica.latest().keepers().count();
        keepers.saturating_sub(majority(keepers))
    }

    /// Asserts that the delivered, committed and last log indices, and the current term, are
    /// consistent with each other.
    ///
    /// # Panics
    /// Something else is true: the program is wrong.
    pub fn check_invariants(&self) {
        self.replica.check_invariants();
        let log_term = self.replica.log().last().epoch;
        assert!(log_term <= self.ballot.term(), "the log is of a later term than the member");
    }
}
