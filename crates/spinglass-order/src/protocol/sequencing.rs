//! The leader (sequencer): it appends entries, replicates them, and commits those that a quorum
//! holds.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::time::Duration;

use super::election::Role;
use super::{Outbox, Protocol};
use crate::entry::{Entry, Kind};
use crate::event::Reject;
use crate::ids::{Index, MemberIncarnation, MemberIndex, Packets};
use crate::message::{Append, Body, Held, Join};
use crate::outbox::Timer;
use crate::quorum::{majority, quorum_index};
use crate::settings::{SLICE_MAX, Settings, UNCOMMITTED_MAX};
use crate::streams::Next;

/// The state that only the leader (sequencer) has: replication progress, send pacing and pending
/// membership changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Sequencer {
    /// The index of the first entry of this leader's term. Older entries commit only together with
    /// it (Raft, section 5.4.2).
    pub(super) opened: Index,
    /// The index of the last entry that the leader has multicast.
    sent: Index,
    /// The commit index in the leader's last `Append` message.
    sent_commit: Index,
    /// The number of `Append` messages sent in the current pacing interval.
    in_a_row: u8,
    /// Whether unsent entries were waiting when the last pacing interval ended.
    is_busy: bool,
    /// The number of packets ordered since the last pacing interval ended.
    ordered: u64,
    /// How many times the pacing interval between `Append` messages is currently doubled because of
    /// load.
    doublings: u32,
    /// The replication progress of each member.
    pub(super) progress: BTreeMap<MemberIncarnation, Progress>,
    /// The commit index at the leader's last liveness check. A voter that has not reached it by the
    /// next check counts as lagging.
    pub(super) mark: Index,
    /// Members that want to join.
    pub(super) joins: BTreeMap<MemberIncarnation, Join>,
    /// The indices of the members that are waiting to be removed from the view.
    pub(super) leaving: BTreeSet<MemberIndex>,
    /// A counter that rotates the choice of the member that provides the snapshot to new members.
    pub(super) providers: usize,
    /// Each sender's packets that the host has admitted in this term, in ascending order.
    pub(super) admitted: BTreeMap<MemberIncarnation, VecDeque<Packets>>,
}

/// The leader's record of one member's replication progress and liveness.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Progress {
    /// The highest log index that the member has acknowledged, like Raft's match index.
    pub(super) held: Index,
    /// The highest commit index that the member has reported. Tracked only for voters.
    committed: Index,
    /// The number of the leader's periodic liveness checks since the member's last acknowledgment.
    pub(super) missed: u8,
    /// The number of consecutive liveness checks at which the member was silent or lagging, capped
    /// at `lagging_sweeps`.
    pub(super) lagged: u8,
}

/// The `Append` messages allowed per pacing interval under light load: enough to send the entry and
/// the commit of two consecutive application messages.
const IN_A_ROW: u8 = 4;
/// The number of members per `log_gap` of the leader's pacing interval. Larger groups get a longer
/// interval, because every `Append` message wakes all members.
const MEMBERS_PER_GAP: usize = 8;
/// The number of packets per `Append` at which the pacing interval is doubled. Waking a member
/// costs as much as a few dozen packets.
const PACKETS_PER_MESSAGE: u64 = 32;
/// The maximum number of times that the leader's pacing interval is doubled under load.
const DOUBLINGS_MAX: u32 = 3;
/// The divisor that limits how far load stretches the leader's pacing interval: to `heartbeat
/// interval / BEAT_PART`.
const BEAT_PART: u32 = 8;
/// The liveness checks that a voter may miss before it counts as silent. The leader steps down if
/// silent voters leave it without a quorum.
const MISSED_MAX: u8 = 2;
/// The count of missed liveness checks that a leader assigns to a member that has not responded
/// yet. A member with a higher count is considered inactive.
const MISSED_INITIALLY: u8 = 1;

impl Sequencer {
    /// Whether the member has responded since the leader's second-to-last liveness check.
    pub(super) fn is_active(&self, member: MemberIncarnation) -> bool {
        self.progress.get(&member).is_some_and(|progress| progress.missed <= MISSED_INITIALLY)
    }

    /// Whether the member has missed more than `MISSED_MAX` of the leader's liveness checks in a
    /// row.
    pub(super) fn is_silent(&self, member: MemberIncarnation) -> bool {
        self.progress.get(&member).is_some_and(|progress| progress.missed > MISSED_MAX)
    }

    /// The pacing interval between `Append` messages, which grows with the group's size and with
    /// the load.
    fn pause(&self, members: usize, settings: &Settings) -> Duration {
        let times = members.div_ceil(MEMBERS_PER_GAP).max(1);
        let usual = settings.log_gap * u32::try_from(times).unwrap_or(u32::MAX);
        usual.max((usual * (1 << self.doublings)).min(settings.beat / BEAT_PART))
    }

    /// Doubles the pacing interval if many packets were ordered in the last one, so that a busy
    /// group is woken less often, and halves it if few were.
    fn stretch(&mut self) {
        let ordered = core::mem::take(&mut self.ordered);
        let enough = PACKETS_PER_MESSAGE << self.doublings;
        if ordered >= enough {
            self.doublings = (self.doublings + 1).min(DOUBLINGS_MAX);
        } else if ordered < enough / 4 {
            self.doublings = self.doublings.saturating_sub(1);
        }
    }
}

impl Protocol {
    /// Becomes the leader (sequencer): a quorum has elected this member.
    pub(super) fn become_leader(&mut self, out: &mut Outbox) {
        let is_new = !self.is_inside();
        let founding = is_new.then(|| self.first_view());
        self.open_with(founding.map(Kind::View), out);
        if is_new {
            self.begin(None, out);
        }
        self.work(out);
    }

    /// Takes the leader role, and appends the election certificate as the term's first entry,
    /// followed by `next` if given.
    pub(super) fn open_with(&mut self, next: Option<Kind>, out: &mut Outbox) {
        let certificate = self.take_certificate();
        self.replica.truncate(self.replica.ready().at.index);
        let committed = self.replica.committed();
        let opened = self.replica.latest().at.index.next();
        let sequencer =
            Sequencer { opened, sent: committed, sent_commit: committed, ..Sequencer::default() };
        self.role = Role::Sequencer(sequencer);
        self.following = None;
        self.watch.on_elected();
        self.write(Kind::Opened(certificate), out);
        if let Some(kind) = next {
            self.write(kind, out);
        }
        out.stop_all([Timer::Trust, Timer::Progress, Timer::Claim]);
        out.set(Timer::Sweep, self.timeouts.sweep);
    }

    /// Appends an entry in the current term to the leader's log, and queues it for persistence.
    pub(super) fn write(&mut self, kind: Kind, out: &mut Outbox) {
        assert!(self.is_sequencer(), "only the sequencer writes");
        let before = self.replica.latest().at.index;
        self.replica.push(Entry { epoch: self.ballot.term(), kind });
        self.record_behind(before, out);
        self.note_ready(out);
    }

    /// As leader, orders new packets, commits what a quorum holds, and multicasts both. Packets
    /// that arrive in a pacing interval are ordered at its end, in one entry per sender.
    pub(super) fn work(&mut self, out: &mut Outbox) {
        // A sole member sends no log messages.
        if !self.pauses() || self.replica.latest().members.len() <= 1 {
            self.order(out);
        }
        self.advance_commit(out);
        let Role::Sequencer(sequencer) = &self.role else { return };
        if self.has_news(sequencer) && !self.pauses() {
            self.send_log(out);
        }
    }

    /// Whether the leader must hold back its next `Append` until the current pacing interval ends.
    fn pauses(&self) -> bool {
        let Role::Sequencer(sequencer) = &self.role else { return false };
        sequencer.in_a_row >= if sequencer.is_busy { 1 } else { IN_A_ROW }
    }

    /// Appends log entries that order each sender's newly arrived packets, and that skip its lost
    /// ones.
    fn order(&mut self, out: &mut Outbox) {
        if !self.is_sequencer() {
            return;
        }
        for position in 0..self.replica.latest().members.len() {
            while let Some(member) = self.replica.latest().members.get(position)
                && let Some(next) = self.next_entry(member)
                && self.replica.log().uncommitted() < UNCOMMITTED_MAX
            {
                let index = member.seat;
                let (Next::Run(until) | Next::Skip(until)) = next;
                let packets = until - member.next;
                let kind = match next {
                    Next::Run(until) => Kind::Run { seat: index, until },
                    Next::Skip(until) => Kind::Skip { seat: index, until },
                };
                if let Role::Sequencer(sequencer) = &mut self.role {
                    sequencer.ordered += packets;
                }
                self.write(kind, out);
            }
        }
    }

    /// The previous view's voters, if the latest view change is uncommitted and comes after index
    /// `entry`. Otherwise empty.
    pub(super) fn outgoing_behind(&self, entry: Index) -> &[MemberIncarnation] {
        if self.replica.latest().since > self.replica.committed().max(entry) {
            &self.replica.latest().outgoing
        } else {
            &[]
        }
    }

    /// Commits the entries that a majority of keepers holds.
    fn advance_commit(&mut self, out: &mut Outbox) {
        let own_held = self.held();
        let Role::Sequencer(sequencer) = &self.role else { return };
        let held = |member: MemberIncarnation| {
            let progress = sequencer.progress.get(&member);
            if member == self.own { own_held } else { progress.copied().unwrap_or_default().held }
        };
        let mut committed =
            quorum_index(self.replica.latest().keepers().map(|keeper| held(keeper.life)));
        // Most of the former keepers must know of a new one, to vote for it.
        let outgoing = self.outgoing_behind(sequencer.opened);
        if !outgoing.is_empty() {
            committed = committed.min(quorum_index(outgoing.iter().copied().map(held)));
        }
        if committed < sequencer.opened {
            // A keeper may know of more: this sequencer may have been restored from its disk.
            let known = sequencer.progress.values().map(|progress| progress.committed);
            committed = known.max().unwrap_or_default();
        }
        if committed <= self.replica.committed() {
            return;
        }
        // Only after these entries may the view change again.
        let last_change = self.replica.latest().since.max(sequencer.opened);
        let is_change = self.replica.committed() < last_change && committed >= last_change;
        self.commit(committed, out);
        self.watch.resume(out);
        if is_change {
            self.note_change(out);
            if !self.replica.latest().is_keeper(self.own) {
                self.retire(out);
            }
        }
    }

    /// Sends a final `Append` and steps down as leader, because this member is no longer a voter.
    fn retire(&mut self, out: &mut Outbox) {
        self.send_log(out);
        self.role = Role::Follower;
        out.stop_all([Timer::Beat, Timer::Pace, Timer::Sweep, Timer::View]);
        self.on_leader_lost(out);
    }

    /// Sends the entries that were not sent yet.
    fn send_log(&mut self, out: &mut Outbox) {
        let (term, committed) = (self.ballot.term(), self.replica.committed());
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        let after = sequencer.sent.max(self.replica.log().start());
        let Some(slice) = self.replica.log().slice(after, SLICE_MAX) else { return };
        sequencer.sent = slice.last().index;
        sequencer.sent_commit = committed;
        out.send_all(
            self.replica.latest().generation,
            Body::Append(Append { epoch: term, settled: committed, slice }),
        );
        if !self.settings.log_gap.is_zero() {
            if sequencer.in_a_row == 0 {
                out.set(
                    Timer::Pace,
                    sequencer.pause(self.replica.latest().members.len(), &self.settings),
                );
            }
            sequencer.in_a_row = sequencer.in_a_row.saturating_add(1);
        }
        let is_busy = self.replica.log().uncommitted() > 0;
        out.set(Timer::Beat, if is_busy { self.settings.beat } else { self.settings.idle_beat });
    }

    /// Whether the leader has entries or a commit index that it has not sent yet.
    fn has_news(&self, sequencer: &Sequencer) -> bool {
        sequencer.sent < self.replica.latest().at.index
            || sequencer.sent_commit < self.replica.committed()
    }

    pub(super) fn on_pace(&mut self, out: &mut Outbox) {
        self.order(out);
        let last = self.replica.latest().at.index;
        if let Role::Sequencer(sequencer) = &mut self.role {
            let is_busy = sequencer.sent < last;
            (sequencer.in_a_row, sequencer.is_busy) = (0, is_busy);
            sequencer.stretch();
        }
        self.work(out);
    }

    /// Sends a heartbeat, with all entries that are not committed.
    pub(super) fn send_heartbeat(&mut self, out: &mut Outbox) {
        let committed = self.replica.committed();
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        sequencer.sent = sequencer.sent.min(committed);
        self.send_log(out);
    }

    /// Processes an acknowledgment: records the member's liveness and progress, and commits what a
    /// quorum now holds. Steps down if a voter reports a higher term.
    pub(super) fn on_held(
        &mut self,
        from: MemberIncarnation,
        held: Held,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let last = self.replica.latest().at.index;
        if let Some(surveyed) = self.surveyed.as_mut().filter(|_| !self.watch.has_leader()) {
            surveyed.extend(self.replica.latest().member(from).map(|member| member.life));
        }
        if matches!(self.role, Role::Candidate(_)) && self.electors().contains(&from) {
            // A keeper has voted in a later term. The next election is for one after that.
            self.enter(held.epoch);
            return Ok(());
        }
        let Role::Sequencer(sequencer) = &mut self.role else { return Err(Reject::Unasked) };
        let member = self.replica.latest().member(from);
        if member.is_none() && !self.replica.latest().outgoing.contains(&from) {
            return Err(Reject::Stranger);
        }
        if member.is_some_and(|member| member.attempt != held.attempt) {
            return Err(Reject::Stale);
        }
        let progress = sequencer.progress.entry(from).or_default();
        progress.missed = 0;
        if let Some(member) = member {
            self.eligibility.mark_alive(member);
        }
        let may_rise = self.replica.latest().is_keeper(from);
        if held.epoch < self.ballot.term() || (held.epoch > self.ballot.term() && !may_rise) {
            return Err(Reject::Stale);
        }
        if held.epoch > self.ballot.term() {
            // A keeper has voted in a later term, and can't go back.
            self.ballot.enter(held.epoch);
            self.step_down(out);
            return Ok(());
        }
        progress.held = progress.held.max(held.index.min(last));
        if may_rise {
            progress.committed = progress.committed.max(held.settled.min(last));
        } else if self.lacks_keepers() {
            // It may become one.
            self.note_change(out);
        }
        self.work(out);
        Ok(())
    }

    /// Steps down as the leader. This member may start another election at once.
    pub(super) fn step_down(&mut self, out: &mut Outbox) {
        self.role = Role::Follower;
        self.ballot.forget_vote();
        out.stop_all([Timer::Beat, Timer::Pace, Timer::Sweep, Timer::View]);
        self.on_leader_lost(out);
        self.on_election_timeout(out);
    }

    /// Probes all members after this leader's process was suspended, since any of them may have
    /// failed in the meantime.
    pub(super) fn on_wake(&mut self, out: &mut Outbox) {
        self.probe_members(|_| true, out);
    }

    /// Probes the other two voters before one of three leaves or becomes ineligible. If one of them
    /// has just died, the remaining pair could never commit anything.
    pub(super) fn before_leave(&mut self, leaver: MemberIncarnation, out: &mut Outbox) {
        let keepers: Vec<MemberIncarnation> =
            self.replica.latest().keepers().map(|keeper| keeper.life).collect();
        if keepers.len() == 3 && keepers.contains(&leaver) {
            self.probe_members(|member| member != leaver && keepers.contains(&member), out);
        }
    }

    /// Marks the members that `is_meant` selects as inactive until they respond, and sends a
    /// heartbeat to prompt them.
    fn probe_members(&mut self, is_meant: impl Fn(MemberIncarnation) -> bool, out: &mut Outbox) {
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        for (_, progress) in sequencer.progress.iter_mut().filter(|(member, _)| is_meant(**member))
        {
            progress.missed = progress.missed.max(MISSED_INITIALLY + 1);
        }
        out.set(Timer::Sweep, self.timeouts.sweep);
        self.send_heartbeat(out);
    }

    /// Runs the leader's periodic liveness check: steps down if no quorum responds, and otherwise
    /// updates the membership.
    pub(super) fn on_sweep(&mut self, out: &mut Outbox) {
        let committed = self.replica.committed();
        let Role::Sequencer(sequencer) = &self.role else { return };
        // This sequencer needs the former keepers for its view. The next one will not.
        let outgoing = self.outgoing_behind(sequencer.opened).to_vec();
        let keepers: Vec<MemberIncarnation> =
            self.replica.latest().keepers().map(|keeper| keeper.life).collect();
        self.count_sweep(&outgoing);
        if self.are_most_silent(&keepers) || self.are_most_silent(&outgoing) {
            self.step_down(out);
            return;
        }
        self.change_view(out);
        if let Role::Sequencer(sequencer) = &mut self.role {
            sequencer.mark = committed;
        }
        out.set(Timer::Sweep, self.timeouts.sweep);
    }

    /// Updates the counts of missed and lagging liveness checks for every other member, and for the
    /// former voters in `outgoing`.
    fn count_sweep(&mut self, outgoing: &[MemberIncarnation]) {
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        let gone =
            outgoing.iter().copied().filter(|peer| self.replica.latest().member(*peer).is_none());
        let members = self.replica.latest().members.iter().map(|member| member.life);
        for peer in members.chain(gone).filter(|peer| *peer != self.own) {
            let initial = Progress { missed: MISSED_INITIALLY, ..Progress::default() };
            let progress = sequencer.progress.entry(peer).or_insert(initial);
            progress.missed = progress.missed.saturating_add(1);
            let lags = progress.missed > MISSED_INITIALLY || progress.held < sequencer.mark;
            let lagged = if lags { progress.lagged.saturating_add(1) } else { 0 };
            progress.lagged = lagged.min(self.timeouts.lagging_sweeps);
        }
    }

    /// Whether `keepers` is not empty and fewer than a majority of them respond to this leader.
    fn are_most_silent(&self, keepers: &[MemberIncarnation]) -> bool {
        let Role::Sequencer(sequencer) = &self.role else { return false };
        let is_active =
            |keeper: &&MemberIncarnation| **keeper == self.own || !sequencer.is_silent(**keeper);
        !keepers.is_empty() && keepers.iter().filter(is_active).count() < majority(keepers.len())
    }
}
