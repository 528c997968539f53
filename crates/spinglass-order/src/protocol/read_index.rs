//! Linearizable reads without a log entry: Raft's read index, except that the reader collects the
//! confirmations itself. So a follower needs one round trip, like the leader.
//!
//! ```text
//!  reader ──request──▶ keepers
//!  reader ◀──term 7, view 3, committed 40── leader
//!  reader ◀──term 7──────────────────────── a quorum of view 3, with the leader and the reader
//!  reader delivers entry 40, and reads
//! ```
//!
//! The result has every entry that was committed before the read began:
//! - The leader has committed an entry of its own term, so its commit index covers all that was
//!   committed in this term and in earlier ones.
//! - The view is committed, and is the leader's latest. A later leader changes it only after a
//!   majority of its keepers holds an entry of the later term. Those never report the earlier term
//!   again, and one of them is in the reader's quorum. So no later term had committed anything.
//! - A keeper that lost its log has another incarnation or attempt, and does not count.
//!
//! No step changes the protocol's state, or depends on time.

use alloc::vec::Vec;
use core::task::Poll;

use super::Protocol;
use super::election::Role;
use crate::ids::{Generation, Index, MemberIncarnation, Term};
use crate::message::To;
use crate::quorum::majority;
use crate::roster::Member;

/// A member's reply to a read-index request: its term and view, and the commit index if it is the
/// leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadStatus {
    pub(crate) generation: Generation,
    pub(crate) term: Term,
    pub(crate) attempt: u32,
    pub(crate) view: u64,
    /// The commit index, from a leader that has committed an entry of its term.
    pub(crate) committed: Option<Index>,
}

/// One round of the read-index protocol, in which a quorum confirms the leader. It serves all
/// linearizable reads that began before it.
#[derive(Debug, Clone)]
pub struct ReadRound {
    /// This member's term and view when the read-index round began.
    begun: ReadStatus,
    leader: MemberIncarnation,
    /// The voters that have not yet replied to the read-index request.
    awaited: Vec<Member>,
    /// The number of further confirmations needed to reach the read quorum.
    missing: usize,
    /// The leader's commit index: pending until the leader replies, and `None` if its reply does
    /// not confirm the read.
    index: Poll<Option<Index>>,
}

impl Protocol {
    /// Builds this member's reply to a read-index request. `None` if it is not a member of the
    /// group.
    #[must_use]
    pub fn read_status(&self) -> Option<ReadStatus> {
        let committed = self.replica.committed();
        let leads = matches!(&self.role, Role::Sequencer(it) if committed >= it.opened);
        (self.is_inside() && !self.is_learner()).then_some(ReadStatus {
            generation: self.replica.latest().generation,
            term: self.ballot.term(),
            attempt: self.tenure.attempt(),
            view: self.replica.latest().view,
            committed: leads.then_some(committed),
        })
    }

    /// Starts a linearizable read, and returns its round and the members to ask for their
    /// [status](Self::read_status). `None` if reads must go through the log, as in an election or
    /// view change.
    #[must_use]
    pub fn begin_read(&self) -> Option<(ReadRound, Vec<To>)> {
        let begun = self.read_status().filter(|_| self.may_read())?;
        let (leader, keepers) =
            (self.replica.latest().opened.1, self.replica.latest().keepers().count());
        let awaited = self.replica.latest().keepers().copied().collect();
        let mut round =
            ReadRound { begun, leader, awaited, missing: majority(keepers), index: Poll::Pending };
        round.record(MemberIncarnation { incarnation: self.tenure.stream(), ..self.own }, begun);
        let asked = match round.missing {
            0 => Vec::new(),
            1 if leader != self.own => [To::One(leader)].into(),
            // One message costs one signature.
            _ if keepers == self.replica.latest().members.len() => [To::All].into(),
            _ => round.awaited.iter().map(|keeper| To::One(keeper.life)).collect(),
        };
        Some((round, asked))
    }

    /// Whether this member has a leader, a committed view and the application's state.
    fn may_read(&self) -> bool {
        let (term, leader) = self.replica.latest().opened;
        let is_led = self.watch.has_leader()
            && term == self.ballot.term()
            && self.replica.latest().is_keeper(leader);
        let has_state = !self.needs_state() && !self.is_witness() && !self.is_returning();
        is_led && has_state && self.replica.is_view_committed()
    }
}

impl ReadRound {
    /// Counts a voter's reply towards the read quorum, ignoring duplicates. `sender` must carry
    /// that voter's current incarnation.
    ///
    /// The host must pass only responses to this round's requests. An earlier one proves nothing.
    pub fn record(&mut self, sender: MemberIncarnation, status: ReadStatus) {
        let is_sender = |it: &Member| (it.sender(), it.attempt) == (sender, status.attempt);
        let Some(position) = self.awaited.iter().position(is_sender) else { return };
        let keeper = self.awaited.remove(position);
        let confirms = (status.generation, status.term) == (self.begun.generation, self.begun.term);
        self.missing = self.missing.saturating_sub(confirms.into());
        if keeper.life == self.leader {
            let is_current = confirms && status.view == self.begun.view;
            self.index = Poll::Ready(status.committed.filter(|_| is_current));
        }
    }

    /// `Ready(true)` if the read is linearizable once all deliveries so far are applied,
    /// `Ready(false)` if it must go through the log. Stays pending without a confirming quorum, so
    /// use a timeout.
    pub fn poll(&self, reader: &Protocol) -> Poll<bool> {
        // After a recovery or a new join, the index may be that of another log.
        let is_same =
            (reader.replica.latest().generation, reader.ballot.term(), reader.tenure.attempt())
                == (self.begun.generation, self.begun.term, self.begun.attempt);
        if !is_same || reader.needs_state() {
            return Poll::Ready(false);
        }
        let Some(index) = core::task::ready!(self.index) else { return Poll::Ready(false) };
        let is_applied =
            reader.replica.delivered().at.index >= index && reader.deliveries.is_empty();
        if self.missing == 0 && is_applied { Poll::Ready(true) } else { Poll::Pending }
    }
}
