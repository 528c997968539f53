//! Following a sequencer: taking its entries, telling it what is held, getting what is missing.

use alloc::vec::Vec;
use core::time::Duration;

use super::election::Role;
use super::{Outbox, Protocol};
use crate::entry::{Entry, Kind, Slice, Warrant};
use crate::event::{Notice, Reject};
use crate::ids::{Epoch, Index, Life, Packets};
use crate::log::Fit;
use crate::message::{Append, Body, Held, Intent, Segment};
use crate::outbox::Timer;
use crate::quorum::majority;
use crate::roster::{Member, Roster};
use crate::settings::SLICE_MAX;
use crate::streams::Missing;

/// Requests for missing entries that go unanswered before the host is told.
const UNANSWERED_MAX: u8 = 30;

/// The sequencer that a member follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Following {
    life: Life,
    /// The log is the same as its log up to this entry.
    matched: Index,
    /// The entry up to which it was last told that this member holds the log.
    told: Index,
}

/// A round-robin choice among members.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Rotation(pub(super) usize);

impl Rotation {
    /// The next of these members other than `own`.
    pub(super) fn next(&mut self, mut lives: Vec<Life>, own: Life) -> Option<Life> {
        lives.retain(|life| *life != own);
        let next = self.0.checked_rem(lives.len())?;
        self.0 = next.wrapping_add(1);
        lives.get(next).copied()
    }
}

impl Protocol {
    /// Takes entries from a sequencer.
    pub(super) fn on_append(
        &mut self,
        from: Life,
        append: Append,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        self.quiet = 0;
        if append.epoch < self.epoch && !self.may_go_back(append.epoch) {
            // Its epoch is over, but the claimer that this member granted a later one may have
            // failed. It must then claim a later one itself. Or this member is a keeper no more.
            if self.latest.is_keeper(self.own) {
                self.tell_held(from, Index(0), out);
                self.want(out);
            }
            return Err(Reject::Stale);
        }
        let follows = self.following.is_some_and(|following| following.life == from);
        if !(follows && append.epoch == self.epoch) {
            self.follow(from, &append, out)?;
        }
        let was_outside = !self.is_inside();
        let before = (self.log.settled(), self.latest.at.index);
        let until = append.slice.last().index;
        let has_news = match self.log.fit(&append.slice) {
            Fit::Apart => {
                self.want(out);
                false
            }
            Fit::Contradicts => return Err(Reject::Contradicts),
            Fit::Joined { keep, new } => {
                self.note_answer();
                let following = self.following.iter_mut().next().ok_or(Reject::Unasked)?;
                following.matched = following.matched.max(until);
                self.replace_behind(keep, append.slice, new, out)
            }
        };
        self.note_ready(out);
        let matched = self.following.map_or(Index(0), |following| following.matched);
        self.settle(append.settled.min(matched), out);
        if was_outside && self.is_inside() {
            self.begin(None, out);
        }
        let is_progress = before != (self.log.settled(), self.latest.at.index);
        self.trust(is_progress, out);
        // A log message without news asks for a sign of life.
        self.report(!has_news, out);
        Ok(())
    }

    /// Goes back to an earlier epoch, if this member is no keeper for certain: the later one was
    /// claimed in a view whose keepers no longer count.
    fn may_go_back(&mut self, epoch: Epoch) -> bool {
        let is_settled = self.latest.since <= self.log.settled();
        let is_keeper = self.latest.is_keeper(self.own);
        if !self.is_inside() || is_keeper || !is_settled || epoch < self.log.last().epoch {
            return false;
        }
        self.epoch = epoch;
        self.granted = None;
        self.following = None;
        self.role = Role::Follower;
        true
    }

    /// Follows a sequencer, if its warrant is valid.
    fn follow(&mut self, from: Life, append: &Append, out: &mut Outbox) -> Result<(), Reject> {
        let is_known = self.latest.opened == (append.epoch, from);
        if !is_known && !self.is_warranted(from, append) {
            if self.is_inside() {
                self.want(out);
            }
            self.tell_estranged(from, out);
            return Err(Reject::Unwarranted);
        }
        self.enter(append.epoch);
        self.is_stuck = false;
        self.trusted = None;
        self.role = Role::Follower;
        self.following = Some(Following { life: from, matched: Index(0), told: Index(0) });
        Ok(())
    }

    /// Tells the host of a member that is further along, if no keeper that this one knows answers:
    /// all of them may have been replaced.
    pub(super) fn tell_estranged(&mut self, from: Life, out: &mut Outbox) {
        if self.unanswered == UNANSWERED_MAX {
            self.unanswered = 0;
            out.tell(Notice::Estranged { from });
        }
    }

    /// Moves on to an epoch that others are in.
    pub(super) fn enter(&mut self, epoch: Epoch) {
        if epoch > self.epoch {
            self.epoch = epoch;
            self.granted = None;
            self.following = None;
            self.role = Role::Follower;
        }
    }

    /// Whether a log message has a warrant that makes its sender the sequencer.
    fn is_warranted(&self, from: Life, append: &Append) -> bool {
        let opened = append.slice.entries.iter().enumerate().find_map(|(place, entry)| {
            let Kind::Opened(warrant) = &entry.kind else { return None };
            let is_meant = entry.epoch == append.epoch && warrant.claimer == from;
            is_meant.then_some((place, warrant))
        });
        let Some((place, warrant)) = opened else { return false };
        match warrant.intent {
            Intent::Ask => false,
            Intent::Recover => {
                self.epoch == append.epoch && self.granted == Some((from, Intent::Recover))
            }
            Intent::Lead => self.is_granted(warrant, &append.slice, place),
        }
    }

    /// Whether a majority granted a claim, and this member knows one of them.
    ///
    /// The majority is that of the keepers as of the warrant's place, which the slice itself may
    /// have changed. Keepers don't lie, so one that is known vouches for the others.
    fn is_granted(&self, warrant: &Warrant, slice: &Slice, place: usize) -> bool {
        let Some(mut roster) = self.roster_before(slice, place) else { return false };
        if (warrant.generation, warrant.view) != (roster.generation, roster.view) {
            return false;
        }
        if roster.view == 0 {
            // The founders are those of the first view, which follows.
            slice.entries.iter().skip(place).take(2).for_each(|entry| roster.apply(entry));
        }
        if !self.is_inside() && roster.member(self.own).is_none() {
            return false;
        }
        let has_granted = |life: Life| {
            life == warrant.claimer || warrant.grants.iter().any(|(granter, _)| *granter == life)
        };
        let granted = roster.keepers().filter(|keeper| has_granted(keeper.life)).count();
        granted >= majority(roster.keepers().count())
            && roster.is_keeper(warrant.claimer)
            && self.electors().into_iter().any(has_granted)
    }

    /// The group as of the entry before a position in a slice. `None` if this member lacks entries
    /// before the slice.
    fn roster_before(&self, slice: &Slice, place: usize) -> Option<Roster> {
        let mut roster = self.delivered.clone();
        let from = slice.before.index;
        if from > roster.at.index {
            for entry in self.log.between(roster.at.index, from) {
                roster.apply(entry);
            }
            if roster.at != slice.before {
                return None;
            }
        }
        let known = roster.at.index.since(from);
        slice.entries.get(known..place)?.iter().for_each(|entry| roster.apply(entry));
        Some(roster)
    }

    /// Takes the entries of a slice from the position `new` on, which follow the entry `keep`.
    /// Returns whether there are any.
    fn replace_behind(
        &mut self,
        keep: Index,
        mut slice: Slice,
        new: usize,
        out: &mut Outbox,
    ) -> bool {
        let entries = slice.entries.split_off(new);
        if entries.is_empty() {
            return false;
        }
        if keep < self.latest.at.index {
            self.log.truncate(keep);
            let mut roster = self.delivered.clone();
            let kept = self.log.between(roster.at.index, keep);
            kept.into_iter().for_each(|entry| roster.apply(entry));
            if self.ready.at.index > keep {
                self.ready = roster.clone();
            }
            self.latest = roster;
        }
        entries.into_iter().for_each(|entry| self.push(entry));
        self.record_behind(keep, out);
        self.note_ready(out);
        true
    }

    pub(super) fn push(&mut self, entry: Entry) {
        self.latest.apply(&entry);
        self.log.push(entry);
    }

    /// Finds how far the host has all packets of the log, and asks for the next ones if the
    /// multicast gave them up.
    pub(super) fn note_ready(&mut self, out: &mut Outbox) {
        let before = self.ready.at.index;
        self.pass_ready(out);
        if self.ready.at.index > before && self.loading.is_none() {
            self.journal.ready(self.ready.at.index, out);
        }
    }

    fn pass_ready(&mut self, out: &mut Outbox) {
        while let Some(entry) = self.log.get(self.ready.at.index.next()) {
            let packets = match entry.kind {
                Kind::Run { .. } => self.ready.packets(entry),
                Kind::Opened(_) | Kind::Skip { .. } | Kind::Resumed { .. } | Kind::View(_) => None,
            };
            let Some((sender, packets)) = packets else {
                self.ready.apply(entry);
                continue;
            };
            match self.streams.missing(sender, packets) {
                None => {
                    // Each entry gets the whole time: in a busy group, one nearly always waits.
                    out.stop(Timer::Fetch);
                    self.ready.apply(entry);
                }
                Some(Missing::Lost(_)) => return self.want_packets(sender, packets, out),
                Some(Missing::Late(_)) => {
                    let is_late = self.late >= Some(self.ready.at.index);
                    if is_late {
                        self.want_packets(sender, packets, out);
                    }
                    return out.set_within(Timer::Fetch, self.settings.patience);
                }
            }
        }
    }

    /// Asks for packets of the next entry, and for those of the same sender that later entries
    /// need: a member that was away lacks many.
    fn want_packets(&mut self, sender: Life, packets: Packets, out: &mut Outbox) {
        let last = self.latest.with_sender(sender).map(|member| member.next);
        let last = last.unwrap_or_else(|| self.last_ordered(sender));
        let all = Packets { until: packets.until.max(last), ..packets };
        let Some(Missing::Lost(packets) | Missing::Late(packets)) =
            self.streams.missing(sender, all)
        else {
            return;
        };
        let is_asked = self.wanted.is_some_and(|(asked, wanted)| {
            asked == sender && wanted.from <= packets.from && packets.until <= wanted.until
        });
        if !is_asked {
            self.wanted = Some((sender, packets));
            out.tell(Notice::PacketsWanted { sender, packets });
        }
    }

    /// The end of the ordered packets of a sender that has since left or restarted.
    fn last_ordered(&self, sender: Life) -> u64 {
        let Some(seat) = self.ready.with_sender(sender).map(|member| member.seat) else { return 0 };
        let entries =
            (1..=SLICE_MAX as u64).map_while(|n| self.log.get(self.ready.at.index.plus(n)));
        let own = entries.map(|entry| &entry.kind);
        let own =
            own.take_while(|it| !matches!(it, Kind::Resumed { seat: other, .. } if *other == seat));
        own.fold(0, |last, kind| match kind {
            Kind::Run { seat: other, until } if *other == seat => *until,
            _ => last,
        })
    }

    /// Asks for packets that the next entry has been waiting for since the last time.
    pub(super) fn on_fetch_timer(&mut self, out: &mut Outbox) {
        // A member that was away lacks packets of all senders, and must not wait for each in turn.
        let last_settled = Index(self.log.settled().0.saturating_sub(1));
        self.late = Some(self.ready.at.index.max(last_settled));
        self.note_ready(out);
    }

    /// Goes on without packets that no other member has.
    pub(super) fn on_unfetched(&mut self, sender: Life, packets: Packets, out: &mut Outbox) {
        if self.wanted != Some((sender, packets)) {
            return;
        }
        self.wanted = None;
        let first = match self.streams.missing(sender, packets) {
            Some(Missing::Lost(missing) | Missing::Late(missing)) => missing.from,
            None => packets.until,
        };
        if first > packets.from {
            // Some of them came. Others may have the rest.
            self.note_ready(out);
            return;
        }
        // An entry that is not settled may still be replaced. The next log message leads to another
        // request. A state that is on its way must not be asked for again: it would never arrive.
        if self.ready.at.index < self.log.settled() && self.loading.is_none() {
            self.need_state(out);
        }
    }

    /// Notes that entries are settled, and drops the oldest if there are too many.
    pub(super) fn settle(&mut self, index: Index, out: &mut Outbox) {
        if !self.log.settle(index) {
            return;
        }
        let mut is_overrun = false;
        while self.log.settled_held() > self.settings.log_entries_max {
            // A restored log may be longer than the limit, and no other member may have a state.
            let is_replaying = self.is_returning() && self.loading.is_none();
            if is_replaying && self.delivered.at.index == self.log.start() {
                break;
            }
            let Some(entry) = self.log.drop_first() else { break };
            for roster in [&mut self.delivered, &mut self.ready] {
                if roster.at.index < self.log.start() {
                    roster.apply(&entry);
                    is_overrun = true;
                }
            }
        }
        if is_overrun && self.loading.is_none() {
            self.need_state(out);
        }
    }

    /// Packets came, or will not come.
    pub(super) fn on_packets(&mut self, out: &mut Outbox) {
        self.note_ready(out);
        if self.is_sequencer() {
            self.work(out);
            return;
        }
        if self.is_trusting && self.is_waiting() {
            out.set_within(Timer::Trust, self.settings.silence);
            out.set_within(Timer::Progress, self.settings.patience);
        }
        self.report(false, out);
    }

    /// Whether packets wait for their place, or entries for a majority.
    pub(super) fn is_waiting(&self) -> bool {
        let waits = |member: &Member| self.streams.reaches_beyond(member.sender(), member.next);
        self.log.unsettled() > 0 || self.latest.members.iter().any(waits)
    }

    /// Notes that the sequencer was heard.
    fn trust(&mut self, is_progress: bool, out: &mut Outbox) {
        let has_left = !self.latest.is_keeper(self.latest.opened.1);
        if has_left && self.log.settled() >= self.latest.since {
            // That was its last message.
            self.lose_trust(out);
            return;
        }
        let is_waiting = self.is_waiting();
        self.is_stuck &= is_waiting && !is_progress;
        if self.is_stuck {
            return;
        }
        self.is_trusting = true;
        if !self.is_sequencer() {
            self.role = Role::Follower;
        }
        self.resume(out);
        let settings = &self.settings;
        if !is_waiting {
            out.set(Timer::Trust, settings.idle_silence);
            out.stop(Timer::Progress);
            return;
        }
        out.set(Timer::Trust, settings.silence);
        if is_progress {
            out.set(Timer::Progress, settings.patience);
        } else {
            out.set_within(Timer::Progress, settings.patience);
        }
    }

    /// Gives up the sequencer: this member claims its place after a while, and agrees if others do.
    pub(super) fn lose_trust(&mut self, out: &mut Outbox) {
        if !self.is_inside() || self.is_sequencer() {
            return;
        }
        self.is_trusting = false;
        out.set_within(Timer::Pause, self.settings.pause_after);
        let spread = self.settings.claim_spread;
        let is_able = self.is_healthy && !self.is_lent();
        let least = if is_able { Duration::ZERO } else { spread * 5 };
        out.set_about(Timer::Claim, least, spread);
    }

    pub(super) fn pause(&mut self, out: &mut Outbox) {
        if !self.is_paused && self.is_inside() {
            self.is_paused = true;
            out.tell(Notice::Paused);
        }
    }

    pub(super) fn resume(&mut self, out: &mut Outbox) {
        out.stop(Timer::Pause);
        if self.is_paused {
            self.is_paused = false;
            out.tell(Notice::Resumed);
        }
    }

    /// The last entry that this member holds with all packets and the state.
    ///
    /// An application that is far behind holds it back, so that a majority of keepers always has a
    /// state to give.
    pub(super) fn held(&self) -> Index {
        if self.loading.is_some() {
            return Index(0);
        }
        let behind_max = self.settings.log_entries_max / 2;
        let (settled, delivered) = (self.log.settled(), self.delivered.at.index);
        let is_behind = settled.since(delivered) > behind_max;
        let held = if is_behind { delivered.plus(behind_max as u64) } else { self.ready.at.index };
        held.min(self.journal.held())
    }

    /// Tells the sequencer what this member holds, if a keeper holds more than it last told, or if
    /// `must` is true.
    pub(super) fn report(&mut self, must: bool, out: &mut Outbox) {
        let held = self.held();
        // One that is to be replaced counts until it is, and others may become keepers.
        let is_keeper = self.latest.is_keeper(self.own)
            || self.delivered.is_keeper(self.own)
            || (self.may_keep(self.own) && self.lacks_keepers());
        let Some(following) = &mut self.following else { return };
        let held = held.min(following.matched);
        if is_keeper && (must || held > following.told) {
            following.told = held;
            let life = following.life;
            self.tell_held(life, held, out);
        }
    }

    pub(super) fn tell_held(&self, to: Life, index: Index, out: &mut Outbox) {
        if self.is_follower() {
            return;
        }
        let following = self.following.filter(|following| following.life == to);
        let matched = following.map_or(Index(0), |following| following.matched);
        let settled = self.log.settled().min(matched);
        let held = Held { epoch: self.epoch, attempt: self.attempt, index, settled };
        out.send(to, self.latest.generation, Body::Held(held));
    }

    /// Sends the sequencer a sign of life.
    pub(super) fn on_word(&mut self, out: &mut Outbox) {
        self.shown = None;
        if !self.is_inside() || self.is_follower() {
            return;
        }
        out.set(Timer::Word, self.settings.idle_beat);
        if let Some(following) = self.following {
            self.tell_held(following.life, self.held().min(following.matched), out);
        }
    }

    /// Asks a keeper for the entries behind the last settled one.
    pub(super) fn want(&mut self, out: &mut Outbox) {
        if !self.is_asking {
            self.is_asking = true;
            self.ask_next_keeper(out);
        }
    }

    pub(super) fn on_want_timer(&mut self, out: &mut Outbox) {
        if self.is_asking && self.is_inside() {
            self.unanswered = self.unanswered.saturating_add(1).min(UNANSWERED_MAX);
            self.ask_next_keeper(out);
        }
    }

    /// Notes that this member lacks no entries, or was given some.
    pub(super) fn note_answer(&mut self) {
        self.is_asking = false;
        self.unanswered = 0;
    }

    fn ask_next_keeper(&mut self, out: &mut Outbox) {
        out.set(Timer::Want, self.settings.want_every);
        if let Some(keeper) = self.next_keeper() {
            let body = Body::Want { after: self.log.settled() };
            out.send(keeper, self.latest.generation, body);
        }
    }

    /// The keeper to ask next: each time another one.
    fn next_keeper(&mut self) -> Option<Life> {
        let keepers = self.latest.keepers().map(|keeper| keeper.life);
        let sequencer = self.following.map(|following| following.life);
        let more = [sequencer, self.trusted].into_iter().flatten();
        let more = more.filter(|life| !self.latest.is_keeper(*life));
        let lives = keepers.chain(more).collect();
        self.entry_source.next(lives, self.own)
    }

    /// Gives a member the entries that it lacks.
    pub(super) fn on_want(
        &mut self,
        from: Life,
        after: Index,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_inside() {
            return Err(Reject::Unasked);
        }
        // A member that is further along asks somebody else next.
        if after <= self.latest.at.index {
            let slice = self.log.slice(after, SLICE_MAX);
            let settled = self.log.settled();
            let body = slice.map_or(Body::Gone, |slice| Body::Segment(Segment { settled, slice }));
            out.send(from, self.latest.generation, body);
        }
        Ok(())
    }

    /// Takes entries from a keeper.
    ///
    /// Settled ones are always taken. Others are only if the log then reaches further than before:
    /// such a log has every settled entry that this one has.
    pub(super) fn on_segment(
        &mut self,
        from: Life,
        segment: Segment,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let was_recalling = self.is_recalling();
        let may_tell = self.latest.is_keeper(from)
            || self.following.is_some_and(|following| following.life == from)
            || self.trusted == Some(from)
            || (was_recalling && self.latest.member(from).is_some());
        if !may_tell || self.is_sequencer() {
            return Err(Reject::Stranger);
        }
        let Segment { settled, mut slice } = segment;
        let (keep, new) = match self.log.fit(&slice) {
            Fit::Joined { keep, new } => (keep, new),
            Fit::Apart => {
                self.want(out);
                return Err(Reject::Unasked);
            }
            Fit::Contradicts => return Err(Reject::Contradicts),
        };
        self.note_answer();
        if slice.last() <= self.log.last() {
            slice.entries.truncate(new.saturating_add(settled.since(keep)));
        }
        let until = slice.last().index;
        self.replace_behind(keep, slice, new, out);
        self.enter(self.log.last().epoch);
        self.settle(settled.min(until), out);
        if was_recalling && !self.is_recalling() {
            self.claim(Intent::Recover, out);
        }
        self.report(false, out);
        Ok(())
    }
}
