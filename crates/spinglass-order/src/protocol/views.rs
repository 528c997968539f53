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
use crate::ids::{Index, Life, Seat};
use crate::message::Join;
use crate::outbox::Timer;
use crate::quorum::majority;
use crate::roster::{KEEPERS_MAX, MEMBERS_MAX, Member};

impl Protocol {
    /// Notes that the view may have to change, after others had the time to say the same.
    pub(super) fn note_change(&self, out: &mut Outbox) {
        if self.is_sequencer() {
            out.set_within(Timer::View, self.settings.view_batch);
        }
    }

    /// Whether there are fewer keepers than the group should have.
    pub(super) fn lacks_keepers(&self) -> bool {
        self.latest.keepers().count() < self.keepers_for(self.latest.members.iter())
    }

    /// Writes the next view, if it differs.
    pub(super) fn change_view(&mut self, out: &mut Outbox) {
        let Role::Sequencer(sequencer) = &self.role else { return };
        let committed = self.log.committed();
        if committed < sequencer.opened || committed < self.latest.since {
            // The commit of that entry leads here again.
            return;
        }
        let Some(change) = self.next_view(sequencer) else { return };
        self.write(Kind::View(change), out);
        let latest = &self.latest;
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        sequencer.providers = sequencer.providers.wrapping_add(1);
        // Entries that a member held before it joined again do not count.
        let has_joined = |life: &Life, attempt| {
            latest.member(*life).is_some_and(|member| member.attempt == attempt)
        };
        for (life, join) in &sequencer.joins {
            if has_joined(life, join.attempt) {
                sequencer.progress.remove(life);
            }
        }
        sequencer.joins.retain(|life, join| !has_joined(life, join.attempt));
        sequencer.leaving.retain(|seat| latest.seated(*seat).is_some());
        self.downs.retain(|life| latest.with_sender(*life).is_some());
        let is_left = |life: &Life| latest.member(*life).is_some();
        sequencer.progress.retain(|life, _| is_left(life) || latest.outgoing.contains(life));
        self.work(out);
    }

    fn next_view(&self, sequencer: &Sequencer) -> Option<Change> {
        let is_gone = |member: &&Member| self.is_gone(member, sequencer);
        let (gone, stay): (Vec<&Member>, Vec<&Member>) =
            self.latest.members.iter().partition(is_gone);
        let keepers: Vec<Seat> = self.latest.keepers().map(|keeper| keeper.seat).collect();
        let next_keepers = self.next_keepers(&stay, sequencer);
        let is_same = next_keepers.as_ref().is_none_or(|next| *next == keepers);
        let keepers = next_keepers.unwrap_or(keepers);
        let seats = gone.iter().map(|member| member.seat);
        let left: Vec<Seat> = seats.filter(|seat| !keepers.contains(seat)).collect();
        // One that forgot the group first gives up the seat that it had.
        let is_in_view = |life: Life| {
            self.latest.member(life).is_some_and(|member| !left.contains(&member.seat))
        };
        let joins = sequencer.joins.iter().filter(|(life, _)| !is_in_view(**life));
        let capacity = MEMBERS_MAX.saturating_sub(self.latest.members.len() - left.len());
        let joined = |(life, join): (&Life, &Join)| {
            // Packets must not be ordered twice.
            let sender = Life { incarnation: join.stream, ..*life };
            let ordered = self.latest.with_sender(sender).map_or(0, |member| member.next);
            Joined::new(*life, Join { next: join.next.max(ordered), ..*join })
        };
        let joined: Vec<Joined> = joins.take(capacity).map(joined).collect();
        if joined.is_empty() && left.is_empty() && is_same {
            return None;
        }
        let provider = (!joined.is_empty()).then(|| self.provider(sequencer, &left));
        Some(Change { founds: false, joined, left, keepers, provider })
    }

    /// Chooses the next keepers: the present ones, but for one that comes or goes. `None` if they
    /// stay, or if most of them are silent, so that the change would not commit.
    fn next_keepers(&self, stay: &[&Member], sequencer: &Sequencer) -> Option<Vec<Seat>> {
        let is_active = |member: &Member| {
            let is_own = member.life == self.own;
            is_own || (sequencer.is_active(member.life) && !self.is_lost(member, sequencer))
        };
        let mark = sequencer.mark.max(self.latest.since);
        let eligible = |member: &&Member| Eligible {
            seat: member.seat,
            place: member.place,
            is_keeper: member.is_keeper,
            is_own: member.life == self.own,
            is_lent: member.is_lent,
            is_active: is_active(member),
            is_behind: self.held_by(member, sequencer) < mark,
            is_volatile: self.volatile.as_ref().is_some_and(|it| it.contains(&member.life.member)),
            is_movable: self.volatile.is_some(),
        };
        let allowed = stay.iter().filter(|member| self.may_keep(member.life));
        let wanted = self.keepers_for(stay.iter().copied());
        let mut target = choose(allowed.map(eligible).collect(), wanted);
        if target.is_empty() {
            // No allowed member is able to keep the log. Any keeper is better than none.
            target = choose(stay.iter().map(eligible).collect(), self.latest.keepers().count());
        }
        let present: Vec<&Member> = self.latest.keepers().collect();
        let active = present.iter().filter(|keeper| is_active(keeper)).count();
        if active < majority(present.len()) {
            return None;
        }
        let is_target = |seat: Seat| target.iter().any(|keeper| keeper.seat == seat);
        let mut surplus = present.iter().filter(|keeper| !is_target(keeper.seat));
        let lost = surplus.clone().find(|keeper| self.is_lost(keeper, sequencer));
        let is_sole = present.len() == 3 && target.len() == 2 && surplus.clone().count() == 1;
        if self.retains_keepers && is_sole && lost.is_some_and(|it| self.may_return(it, sequencer))
        {
            return None;
        }
        let mut others = surplus.clone().filter(|keeper| keeper.life != self.own);
        // A keeper that stays must not go before one that leaves: it may be needed for a quorum.
        let gone = surplus.clone().filter(|keeper| self.is_gone(keeper, sequencer));
        let leaving = gone.max_by_key(|keeper| keeper.life != self.own);
        let leaver = lost
            .or(leaving)
            .or_else(|| others.next_back())
            .or_else(|| surplus.next_back())
            .copied();
        let new = target.iter().find(|keeper| !keeper.is_keeper).map(|keeper| keeper.seat);
        // A lost keeper goes first. Before one that leaves or lags goes, another one comes: the
        // group can lose as many as ever meanwhile.
        match (new, leaver) {
            (Some(new), _) if lost.is_none() => {
                // The new one may have died a moment ago: then the others must be enough.
                let is_safe = present.len() == 1 || active >= majority(present.len() + 1);
                let mut seats: Vec<Seat> = present.iter().map(|keeper| keeper.seat).collect();
                seats.push(new);
                seats.sort_unstable();
                is_safe.then_some(seats)
            }
            (_, Some(leaver)) => {
                let without = |gone: &Member| {
                    let rest = present.iter().filter(|keeper| keeper.seat != gone.seat);
                    let active = rest.clone().filter(|keeper| is_active(keeper)).count();
                    (active >= majority(present.len() - 1))
                        .then(|| rest.map(|it| it.seat).collect())
                };
                // A member that leaves can't wait until a silent keeper counts as lost.
                let is_leaving = self.is_gone(leaver, sequencer);
                let silent = present.iter().find(|it| is_leaving && sequencer.is_silent(it.life));
                without(leaver).or_else(|| without(silent?))
            }
            (_, None) => None,
        }
    }

    /// Whether a lost keeper may come back with its log: it has neither left nor asked for a new
    /// seat.
    fn may_return(&self, keeper: &Member, sequencer: &Sequencer) -> bool {
        self.may_keep(keeper.life)
            && !sequencer.leaving.contains(&keeper.seat)
            && sequencer.joins.keys().all(|life| life.member != keeper.life.member)
            && self.latest.members.iter().filter(|it| it.life.member == keeper.life.member).count()
                == 1
    }

    /// Whether a member leaves, or is lost.
    fn is_gone(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let is_own = member.life == self.own;
        (is_own && self.is_leaving)
            || sequencer.leaving.contains(&member.seat)
            || self.is_lost(member, sequencer)
    }

    /// Whether a member was silent for too long, was given up, or has a later incarnation.
    fn is_lost(&self, member: &Member, sequencer: &Sequencer) -> bool {
        let Life { member: name, incarnation } = member.life;
        let has_later = |life: &Life| life.member == name && life.incarnation > incarnation;
        let missed = sequencer.progress.get(&member.life).map_or(0, |progress| progress.missed);
        member.life != self.own
            && (missed > self.settings.absent_beats
                || self.downs.contains(&member.sender())
                || sequencer.joins.keys().any(has_later))
    }

    fn held_by(&self, member: &Member, sequencer: &Sequencer) -> Index {
        if member.life == self.own {
            return self.held();
        }
        sequencer.progress.get(&member.life).map_or(Index(0), |progress| progress.held)
    }

    /// Names a member that has the state: each time another one, and this one only if there is no
    /// other, since it has enough to do.
    fn provider(&self, sequencer: &Sequencer, without: &[Seat]) -> Seat {
        let is_fit = |member: &&Member| {
            member.life != self.own
                && !member.is_lent
                && self.held_by(member, sequencer) >= sequencer.mark.max(Index(1))
                && !without.contains(&member.seat)
                && !self.is_gone(member, sequencer)
        };
        let fit: Vec<&Member> = self.latest.members.iter().filter(is_fit).collect();
        let next = sequencer.providers.checked_rem(fit.len()).and_then(|next| fit.get(next));
        let others = self.latest.members.iter();
        let mut others = others.filter(|member| !member.is_lent && !without.contains(&member.seat));
        let own = self.latest.member(self.own).filter(|own| !own.is_lent);
        next.copied().or(own).or_else(|| others.next_back()).map_or(Seat(0), |member| member.seat)
    }

    /// The view of a new group: all founders, who keep it, too.
    pub(super) fn first_view(&self) -> Change {
        let founders = self.founders.iter().map(|(member, (incarnation, join))| {
            Joined::new(Life { member: *member, incarnation: *incarnation }, *join)
        });
        let joined: Vec<Joined> = founders.collect();
        let keepers = (0..).map(Seat).take(joined.len()).collect();
        Change { founds: true, joined, left: Vec::new(), keepers, provider: None }
    }

    /// Founds a new generation with some members, in which the log continues.
    pub(super) fn open_generation(&mut self, survivors: &[Life], out: &mut Outbox) {
        let is_left = |member: &&Member| survivors.contains(&member.life);
        let (stay, left): (Vec<&Member>, Vec<&Member>) =
            self.ready.members.iter().partition(is_left);
        // This member has the longest log, so it must be a keeper.
        let own = stay.iter().filter(|member| member.life == self.own);
        let others = stay.iter().filter(|it| it.life != self.own && self.may_keep(it.life));
        let keepers = own.chain(others).map(|member| member.seat);
        let keepers: Vec<Seat> = keepers.take(KEEPERS_MAX).collect();
        let left = left.into_iter().map(|member| member.seat).collect();
        let change = Change { founds: true, joined: Vec::new(), left, keepers, provider: None };
        self.open_with(Some(Kind::View(change)), out);
        self.work(out);
    }
}

/// A member that may keep the log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Eligible {
    seat: Seat,
    place: u32,
    is_keeper: bool,
    is_own: bool,
    is_lent: bool,
    is_active: bool,
    /// Whether it lacks entries that were committed a while ago.
    is_behind: bool,
    /// Whether it has no disk.
    is_volatile: bool,
    /// Whether, as a working keeper, it gives way to a better placed member.
    is_movable: bool,
}

/// Chooses up to `wanted` keepers: present ones that do their work; then others, each of which
/// fails together with as few of the chosen ones as possible; then what is left of the present
/// ones.
///
/// A new one does not come to make their number even, unless to make it two: the group would
/// tolerate no more losses.
fn choose(mut eligible: Vec<Eligible>, wanted: usize) -> Vec<Eligible> {
    let mut chosen: Vec<Eligible> = Vec::new();
    while chosen.len() < wanted {
        let rank = |it: &Eligible| {
            let near = chosen.iter().filter(|keeper| keeper.place == it.place).count();
            let is_able = it.is_own || (it.is_active && !it.is_behind);
            let order = match (it.is_keeper, is_able) {
                (true, true) => u8::from(it.is_movable),
                (false, true) => 1,
                (true, false) => 2,
                (false, false) => return None,
            };
            let near = if it.is_keeper && !it.is_movable { 0 } else { near };
            let fitness = (it.is_volatile, !it.is_own, it.is_lent, near);
            Some((order, fitness, !it.is_keeper, !it.is_active, it.seat))
        };
        let ranked = eligible.iter().enumerate();
        let ranked = ranked.filter_map(|(index, it)| Some((rank(it)?, index)));
        let Some((_, index)) = ranked.min() else { break };
        chosen.push(eligible.swap_remove(index));
    }
    if chosen.len() > 2 && chosen.len().is_multiple_of(2) {
        chosen.pop_if(|last| !last.is_keeper);
    }
    chosen
}

#[cfg(test)]
mod tests {
    use super::*;

    const ABLE: Eligible = Eligible {
        seat: Seat(0),
        place: 0,
        is_keeper: true,
        is_own: false,
        is_lent: false,
        is_active: true,
        is_behind: false,
        is_volatile: false,
        is_movable: false,
    };
    const SPARE: Eligible = Eligible { is_keeper: false, ..ABLE };
    const SILENT: Eligible = Eligible { is_active: false, ..ABLE };

    /// The seats chosen of members that sit in this order.
    fn chosen(members: &[Eligible], wanted: usize) -> Vec<u32> {
        let seated = members.iter().zip(0..).map(|(it, seat)| Eligible { seat: Seat(seat), ..*it });
        choose(seated.collect(), wanted).iter().map(|keeper| keeper.seat.0).collect()
    }

    #[test]
    fn keepers_that_fail_are_replaced_if_there_are_others() {
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE], 3), [0, 1, 2]);
        assert_eq!(chosen(&[ABLE, SILENT, ABLE, SPARE], 3), [0, 2, 3]);
        assert_eq!(chosen(&[ABLE, SILENT, ABLE], 3), [0, 2, 1]);
        let behind = Eligible { is_behind: true, ..ABLE };
        assert_eq!(chosen(&[ABLE, behind, SILENT, SPARE], 3), [0, 3, 1]);
        let new = Eligible { is_behind: true, ..SPARE };
        assert_eq!(chosen(&[ABLE, ABLE, new], 3), [0, 1]);
    }

    #[test]
    fn there_is_an_odd_number_of_keepers() {
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE], 5), [0, 1, 2]);
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE, SPARE], 5), [0, 1, 2, 3, 4]);
        assert_eq!(chosen(&[ABLE, SPARE], 2), [0, 1]);
    }

    #[test]
    fn new_keepers_run_elsewhere_if_possible() {
        let elsewhere = Eligible { place: 1, ..SPARE };
        assert_eq!(chosen(&[ABLE, SPARE, elsewhere, SPARE], 3), [0, 2, 1]);
        let witness = Eligible { is_lent: true, ..elsewhere };
        assert_eq!(chosen(&[ABLE, witness, SPARE], 2), [0, 2]);
    }

    #[test]
    fn movable_keepers_give_way_to_disks_and_to_other_places() {
        let (keeper, spare) =
            (Eligible { is_movable: true, ..ABLE }, Eligible { is_movable: true, ..SPARE });
        assert_eq!(chosen(&[spare, keeper, keeper, keeper], 3), [1, 2, 3]);
        let volatile = Eligible { is_volatile: true, is_own: true, ..keeper };
        assert_eq!(chosen(&[volatile, keeper, keeper, spare], 3), [1, 2, 3]);
        let elsewhere = Eligible { place: 1, ..spare };
        assert_eq!(chosen(&[keeper, keeper, keeper, elsewhere], 3), [0, 3, 1]);
    }

    #[test]
    fn the_sequencer_stays_a_keeper() {
        let own = Eligible { is_own: true, is_behind: true, ..ABLE };
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, ABLE, own], 3), [4, 0, 1]);
    }
}
