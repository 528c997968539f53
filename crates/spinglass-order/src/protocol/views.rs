//! Membership changes: the leader adds and removes members, and chooses the keepers (voters).
//!
//! Invariants:
//! - There is at most one view entry that is not committed, and none before the first entry of its
//!   writer's term is committed.
//! - An entry adds or removes one keeper at most, so majorities before and after it overlap. Only
//!   the first view of a generation names all of them at once.

use alloc::vec::Vec;

use super::election::Role;
use super::sequencing::Sequencer;
use super::{Outbox, Protocol};
use crate::entry::{Change, Joined, Kind};
use crate::ids::{Index, MemberIncarnation, MemberIndex};
use crate::message::Join;
use crate::outbox::Timer;
use crate::placement::{self, Eligible, Target};
use crate::quorum::majority;
use crate::roster::{KEEPERS_MAX, MEMBERS_MAX, Member};

impl Protocol {
    /// As leader, schedules a check for a membership change within `view_batch`, so that concurrent
    /// changes are batched.
    pub(super) fn note_change(&self, out: &mut Outbox) {
        if self.is_sequencer() {
            out.set_within(Timer::View, self.settings.view_batch);
        }
    }

    /// Whether the group has fewer voting replicas than it should.
    pub(super) fn lacks_keepers(&self) -> bool {
        let latest = self.replica.latest();
        latest.keepers().count() < self.eligibility.keepers_wanted(latest, &self.settings)
    }

    /// As leader, appends a membership change if one is needed and the previous one has committed.
    pub(super) fn change_view(&mut self, out: &mut Outbox) {
        let Role::Sequencer(sequencer) = &self.role else { return };
        let committed = self.replica.committed();
        if committed < sequencer.opened || committed < self.replica.latest().since {
            // The commit of that entry leads here again.
            return;
        }
        let Some(change) = self.next_view(sequencer) else { return };
        self.write(Kind::View(change), out);
        let latest = self.replica.latest();
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        sequencer.providers = sequencer.providers.wrapping_add(1);
        // Entries that a member held before it joined again do not count.
        let has_joined = |joiner: &MemberIncarnation, attempt| {
            latest.member(*joiner).is_some_and(|member| member.attempt == attempt)
        };
        for (joiner, join) in &sequencer.joins {
            if has_joined(joiner, join.attempt) {
                sequencer.progress.remove(joiner);
            }
        }
        sequencer.joins.retain(|joiner, join| !has_joined(joiner, join.attempt));
        sequencer.leaving.retain(|index| latest.member_at(*index).is_some());
        self.eligibility.forget_absent(latest);
        let is_left = |peer: &MemberIncarnation| latest.member(*peer).is_some();
        sequencer.progress.retain(|peer, _| is_left(peer) || latest.outgoing.contains(peer));
        self.work(out);
    }

    fn next_view(&self, sequencer: &Sequencer) -> Option<Change> {
        let is_gone = |member: &&Member| self.is_gone(member, sequencer);
        let (gone, stay): (Vec<&Member>, Vec<&Member>) =
            self.replica.latest().members.iter().partition(is_gone);
        let keepers: Vec<MemberIndex> =
            self.replica.latest().keepers().map(|keeper| keeper.seat).collect();
        let next_keepers = self.next_keepers(&stay, sequencer);
        let is_same = next_keepers.as_ref().is_none_or(|next| *next == keepers);
        let keepers = next_keepers.unwrap_or(keepers);
        let indexes = gone.iter().map(|member| member.seat);
        let left: Vec<MemberIndex> = indexes.filter(|index| !keepers.contains(index)).collect();
        // A member that forgot the group first gives up its former member index.
        let is_in_view = |joiner: MemberIncarnation| {
            self.replica.latest().member(joiner).is_some_and(|member| !left.contains(&member.seat))
        };
        let joins = sequencer.joins.iter().filter(|(joiner, _)| !is_in_view(**joiner));
        let capacity = MEMBERS_MAX.saturating_sub(self.replica.latest().members.len() - left.len());
        let joined = |(joiner, join): (&MemberIncarnation, &Join)| {
            // Packets must not be ordered twice.
            let sender = MemberIncarnation { incarnation: join.stream, ..*joiner };
            let ordered = self.replica.latest().with_sender(sender).map_or(0, |member| member.next);
            Joined::new(*joiner, Join { next: join.next.max(ordered), ..*join })
        };
        let joined: Vec<Joined> = joins.take(capacity).map(joined).collect();
        if joined.is_empty() && left.is_empty() && is_same {
            return None;
        }
        let provider = (!joined.is_empty()).then(|| self.provider(sequencer, &left));
        Some(Change { founds: false, joined, left, keepers, provider })
    }

    /// The voters that the placement rules choose for the group. `None` while profiles are in use
    /// and a current voter has none.
    fn target(&self, stay: &[&Member], sequencer: &Sequencer) -> Option<Target> {
        let present = || self.replica.latest().keepers();
        if self.eligibility.has_profiles()
            && present().any(|keeper| self.eligibility.profile(keeper).is_none())
        {
            return None;
        }
        let lost = || present().filter(|keeper| self.is_lost(keeper, sequencer));
        // Two keepers would tolerate no more than three with a lost one, whose return helps.
        let retains =
            self.eligibility.retains_keepers() && present().count() == 3 && lost().count() == 1;
        let retained = lost().filter(|it| {
            (retains || self.eligibility.keeps_vote(it)) && self.may_return(it, sequencer)
        });
        let allowed = stay.iter().copied().filter(|member| self.eligibility.may_keep(member.life));
        let eligible = |member: &Member| self.eligible(member, sequencer);
        let members: Vec<Eligible> = allowed.chain(retained).filter_map(eligible).collect();
        // Between the two steps of a replacement the number is even.
        let is_changing = present().count().is_multiple_of(2);
        let size =
            if is_changing { self.replica.latest().outgoing.len() } else { present().count() };
        let mut target = placement::target(&members, size, &self.settings);
        if target.keepers.is_empty() {
            // No allowed member is able to keep the log. Any keeper is better than none.
            let mut members: Vec<Eligible> = stay.iter().copied().filter_map(eligible).collect();
            let allowed = placement::allowed(&members);
            members.retain(|it| it.is_keeper || allowed.contains(it));
            target.keepers = placement::choose(members, present().count());
        }
        Some(target)
    }

    /// Collects the properties by which `member` is ranked as a voter. `None` if profiles are in
    /// use and it has none yet.
    fn eligible(&self, member: &Member, sequencer: &Sequencer) -> Option<Eligible> {
        let profile = if self.eligibility.has_profiles() {
            Some(self.eligibility.profile(member)?)
        } else {
            None
        };
        let is_active = self.is_active(member, sequencer);
        let is_expected = !is_active
            && self.eligibility.keeps_vote(member)
            && !self.is_overdue(member, sequencer);
        let lagged = sequencer.progress.get(&member.life).map_or(0, |progress| progress.lagged);
        let is_in_time = lagged < self.timeouts.lagging_sweeps && !self.is_lost(member, sequencer);
        let is_excused = member.is_keeper && (is_expected || is_in_time);
        let is_volatile = self.eligibility.is_volatile(member);
        let is_listed = is_volatile == Some(true);
        Some(Eligible {
            index: member.seat,
            place: member.place,
            is_keeper: member.is_keeper,
            is_own: member.life == self.own,
            is_lent: member.is_lent,
            is_active,
            is_behind: self.held_by(member, sequencer)
                < sequencer.mark.max(self.replica.latest().since),
            is_volatile: profile.map_or(is_listed, |profile| !profile.is_durable),
            is_movable: profile.is_some() || is_volatile.is_some(),
            is_lost: self.is_lost(member, sequencer),
            is_excused,
            profile,
        })
    }

    /// The voters of the next view: the current ones with one added or removed. `None` if no change
    /// is needed, or if too many are silent for it to commit.
    fn next_keepers(&self, stay: &[&Member], sequencer: &Sequencer) -> Option<Vec<MemberIndex>> {
        let is_active = |member: &Member| self.is_active(member, sequencer);
        let Target { keepers: target, is_spread } = self.target(stay, sequencer)?;
        let present: Vec<&Member> = self.replica.latest().keepers().collect();
        let active = present.iter().filter(|keeper| is_active(keeper)).count();
        if active < majority(present.len()) {
            return None;
        }
        let is_target = |index: MemberIndex| target.iter().any(|keeper| keeper.index == index);
        let mut surplus = present.iter().filter(|keeper| !is_target(keeper.seat));
        let lost = surplus.clone().find(|keeper| self.is_lost(keeper, sequencer));
        let mut others = surplus.clone().filter(|keeper| keeper.life != self.own);
        // A keeper that stays must not go before one that leaves: it may be needed for a quorum.
        let gone = surplus.clone().filter(|keeper| self.is_gone(keeper, sequencer));
        let leaving = gone.max_by_key(|keeper| keeper.life != self.own);
        let leaver = lost
            .or(leaving)
            .or_else(|| others.next_back())
            .or_else(|| surplus.next_back())
            .copied();
        // A machine's vote moves between its members by way of none, not of two.
        let has_vote = |machine| {
            present
                .iter()
                .filter_map(|it| self.eligibility.profile(it))
                .any(|it| it.machine == machine)
        };
        let must_wait = |it: &Eligible| is_spread && present.len() >= 3 && has_vote(it.machine());
        let new = target.iter().find(|it| !it.is_keeper && !must_wait(it)).map(|it| it.index);
        let without = |gone: &Member| {
            let rest = present.iter().filter(|keeper| keeper.seat != gone.seat);
            let active = rest.clone().filter(|keeper| is_active(keeper)).count();
            (active >= majority(present.len() - 1)).then(|| rest.map(|it| it.seat).collect())
        };
        // One replacement ends before the next begins, or the larger number would seem intended.
        if present.len() > 2
            && present.len().is_multiple_of(2)
            && present.len() > target.len()
            && let Some(indexes) = leaver.and_then(without)
        {
            return Some(indexes);
        }
        // A lost keeper goes first. Before one that leaves or lags goes, another one comes: the
        // group can lose as many as ever meanwhile.
        match (new, leaver) {
            (Some(new), _) if lost.is_none() => {
                // The new one may have died a moment ago: then the others must be enough.
                let is_safe = present.len() == 1 || active >= majority(present.len() + 1);
                let mut indexes: Vec<MemberIndex> =
                    present.iter().map(|keeper| keeper.seat).collect();
                indexes.push(new);
                indexes.sort_unstable();
                // A member that leaves can't wait for the return of a retained keeper.
                let retained = present.iter().find(|it| self.is_lost(it, sequencer));
                if is_safe {
                    Some(indexes)
                } else {
                    without(retained.filter(|_| leaving.is_some())?)
                }
            }
            (_, Some(leaver)) => {
                // A member that leaves can't wait until a silent keeper counts as lost.
                let is_leaving = self.is_gone(leaver, sequencer);
                let is_silent =
                    |it: &Member| self.is_lost(it, sequencer) || sequencer.is_silent(it.life);
                let silent = present.iter().find(|it| is_leaving && is_silent(it));
                without(leaver).or_else(|| without(silent?))
            }
            (_, None) => None,
        }
    }

    fn is_active(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let is_own = member.life == self.own;
        is_own || (sequencer.is_active(member.life) && !self.is_lost(member, sequencer))
    }

    /// Whether a failed voter may still return with its log, having neither left the group nor
    /// asked to join it anew.
    fn may_return(&self, keeper: &Member, sequencer: &Sequencer) -> bool {
        self.eligibility.may_keep(keeper.life)
            && !sequencer.leaving.contains(&keeper.seat)
            && sequencer.joins.keys().all(|joiner| joiner.member != keeper.life.member)
            && self
                .replica
                .latest()
                .members
                .iter()
                .filter(|it| it.life.member == keeper.life.member)
                .count()
                == 1
    }

    /// Whether a member should be removed from the view, because it asked to leave or is considered
    /// failed.
    fn is_gone(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let is_own = member.life == self.own;
        (is_own && self.tenure.is_leaving())
            || sequencer.leaving.contains(&member.seat)
            || self.is_lost(member, sequencer)
    }

    /// Whether a member is considered failed: it was silent for too long, the failure detector
    /// declared it dead, or a later incarnation asks to join.
    fn is_lost(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let MemberIncarnation { member: name, incarnation } = member.life;
        let has_later =
            |other: &MemberIncarnation| other.member == name && other.incarnation > incarnation;
        member.life != self.own
            && (self.is_overdue(member, sequencer)
                || self.eligibility.is_down(member)
                || sequencer.joins.keys().any(has_later))
    }

    /// Whether a member has missed more than `absent_beats` heartbeats in a row.
    fn is_overdue(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let progress = sequencer.progress.get(&member.life);
        progress.is_some_and(|progress| progress.missed > self.settings.absent_beats)
    }

    /// Returns the highest log index that each voter has acknowledged. Empty unless this member is
    /// the leader.
    #[must_use]
    pub fn confirmed(&self) -> Vec<(MemberIncarnation, Index)> {
        let Role::Sequencer(sequencer) = &self.role else { return Vec::new() };
        self.replica
            .latest()
            .keepers()
            .map(|keeper| (keeper.life, self.held_by(keeper, sequencer)))
            .collect()
    }

    fn held_by(&self, member: &Member, sequencer: &Sequencer) -> Index {
        if member.life == self.own {
            return self.held();
        }
        sequencer.progress.get(&member.life).map_or(Index(0), |progress| progress.held)
    }

    /// Chooses, in rotation, an up-to-date member to provide the snapshot to new members. The
    /// leader is the last resort, since it is busy already.
    fn provider(&self, sequencer: &Sequencer, without: &[MemberIndex]) -> MemberIndex {
        let is_fit = |member: &&Member| {
            member.life != self.own
                && !member.is_lent
                && self.held_by(member, sequencer) >= sequencer.mark.max(Index(1))
                && !without.contains(&member.seat)
                && !self.is_gone(member, sequencer)
        };
        let fit: Vec<&Member> = self.replica.latest().members.iter().filter(is_fit).collect();
        let next = sequencer.providers.checked_rem(fit.len()).and_then(|next| fit.get(next));
        let others = self.replica.latest().members.iter();
        let mut others = others.filter(|member| !member.is_lent && !without.contains(&member.seat));
        let own = self.replica.latest().member(self.own).filter(|own| !own.is_lent);
        next.copied()
            .or(own)
            .or_else(|| others.next_back())
            .map_or(MemberIndex(0), |member| member.seat)
    }

    /// Builds the first view of a new group, in which all founders are members and voters.
    pub(super) fn first_view(&self) -> Change {
        let founders = self.joining.founders();
        let joined: Vec<Joined> = founders.map(|(life, join)| Joined::new(life, join)).collect();
        let keepers = (0..).map(MemberIndex).take(joined.len()).collect();
        Change { founds: true, joined, left: Vec::new(), keepers, provider: None }
    }

    /// Becomes leader of a new generation that has only the `survivors` as members and continues
    /// the existing log.
    pub(super) fn open_generation(&mut self, survivors: &[MemberIncarnation], out: &mut Outbox) {
        let is_left = |member: &&Member| survivors.contains(&member.life);
        let (stay, left): (Vec<&Member>, Vec<&Member>) =
            self.replica.ready().members.iter().partition(is_left);
        // This member has the longest log, so it must be a keeper.
        let own = stay.iter().filter(|member| member.life == self.own);
        let may_vote = |it: &Member| self.eligibility.may_keep(it.life) && self.ranks_like_own(it);
        let others = stay.iter().filter(|it| it.life != self.own && may_vote(it));
        let keepers = own.chain(others).map(|member| member.seat);
        let keepers: Vec<MemberIndex> = keepers.take(KEEPERS_MAX).collect();
        let left = left.into_iter().map(|member| member.seat).collect();
        let change = Change { founds: true, joined: Vec::new(), left, keepers, provider: None };
        self.open_with(Some(Kind::View(change)), out);
        self.work(out);
    }
}
