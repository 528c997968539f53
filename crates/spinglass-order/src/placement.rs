//! The choice of keepers (voters) among a group's members, and the failures that they tolerate.
//!
//! A host may describe each member by a [`Profile`]. The rules, in order of precedence:
//!
//! 1. An excluded member gets no vote, and a fallback member only if there is no other.
//! 2. If some members are preferred, only they get votes. Others keep the votes that they have for
//!    as long as the preferred members alone would tolerate fewer failures.
//! 3. If the remaining members are on three machines or more, each machine has one vote at most.
//! 4. Members that have caught up come first, then those with a disk, then a wide spread.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::ids::MemberIndex;
use crate::quorum::majority;
use crate::settings::Settings;

/// The fewest machines on which one can fail without taking a quorum with it.
const SPREAD_MACHINES: usize = 3;

/// The properties of a member that determine whether it is chosen as a voting replica (keeper).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Profile {
    /// The id of the member's machine. Members with the same id fail together.
    pub machine: u64,
    /// Whether the member has a disk.
    pub is_durable: bool,
    /// Whether the member was declared as a voter.
    pub is_preferred: bool,
    /// Whether the member should vote only if no other member can.
    pub is_fallback: bool,
    /// Whether the member must never be chosen as a voting replica.
    pub is_excluded: bool,
    /// Whether this member, as a voter, is expected to return from an outage. If so, it keeps its
    /// vote until it is replaced, and for at least [`Settings::absent_beats`] heartbeats.
    pub keeps_vote: bool,
}

/// The number of voting replicas (keepers) that a group with these member profiles should have once
/// all members have caught up.
#[must_use]
pub fn keeper_count(profiles: impl Iterator<Item = Profile>, settings: &Settings) -> usize {
    let members = profiles.map(|it| Eligible { profile: Some(it), ..Eligible::default() });
    let mut pool = allowed(&members.collect::<Vec<_>>());
    if pool.iter().any(Eligible::is_preferred) {
        pool.retain(Eligible::is_preferred);
    }
    size_for(pool.iter(), settings)
}

/// How many machines can fail in the worst case while a quorum of healthy voters remains. Each item
/// of `keepers` is a voter's machine id and whether it is healthy.
#[must_use]
pub fn tolerated_failures(keepers: impl Iterator<Item = (u64, bool)>) -> usize {
    let (mut count, mut machines) = (0, BTreeMap::<u64, usize>::new());
    for (machine, works) in keepers {
        count += 1;
        *machines.entry(machine).or_default() += usize::from(works);
    }
    let mut votes: Vec<usize> = machines.into_values().collect();
    votes.sort_unstable();
    let mut left: usize = votes.iter().sum();
    let leaves_quorum = |lost: &&usize| {
        left -= **lost;
        left >= majority(count)
    };
    votes.iter().rev().take_while(leaves_quorum).count()
}

/// A candidate for a place as voting replica (keeper), with the properties by which candidates are
/// ranked.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Eligible {
    pub(crate) index: MemberIndex,
    pub(crate) place: u32,
    pub(crate) is_keeper: bool,
    pub(crate) is_own: bool,
    pub(crate) is_lent: bool,
    pub(crate) is_active: bool,
    /// Whether the member lacks entries that were committed a while ago.
    pub(crate) is_behind: bool,
    /// Whether the member has no disk.
    pub(crate) is_volatile: bool,
    /// Whether this member, even as a healthy voter, may be replaced by one with a disk or in a
    /// better failure domain.
    pub(crate) is_movable: bool,
    /// Whether the member is a failed voter that may return. It is chosen only if no other member
    /// is available.
    pub(crate) is_lost: bool,
    /// Whether the member is a voter within its grace period, and so is not yet replaced for being
    /// absent or lagging.
    pub(crate) is_excused: bool,
    /// The member's placement profile. `None` in a group without profiles, where each member counts
    /// as a separate machine.
    pub(crate) profile: Option<Profile>,
}

impl Eligible {
    fn is_preferred(&self) -> bool {
        self.profile.is_some_and(|profile| profile.is_preferred)
    }

    pub(crate) fn machine(&self) -> u64 {
        self.profile.map_or_else(|| self.index.0.into(), |profile| profile.machine)
    }
}

/// The set of voting replicas (keepers) that the placement rules want the group to have.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) keepers: Vec<Eligible>,
    /// Whether the voters are spread so that no machine hosts more than one.
    pub(crate) is_spread: bool,
}

impl Target {
    /// How many machine failures and how many member failures these voters tolerate if all are
    /// healthy. `None` if there are no voters.
    fn resilience(&self) -> Option<(usize, usize)> {
        let machines = tolerated_failures(self.keepers.iter().map(|it| (it.machine(), true)));
        Some((machines, self.keepers.len().checked_sub(1)? / 2))
    }
}

/// Chooses the desired voters among `members` by this module's placement rules. `size` is the
/// current number of voters.
pub(crate) fn target(members: &[Eligible], size: usize, settings: &Settings) -> Target {
    let among = |pool: Vec<Eligible>, most: usize| {
        let live = size_for(pool.iter().filter(|it| !it.is_lost), settings);
        // A lost keeper keeps the group from shrinking, but does not make it grow.
        let wanted = live.max(size_for(pool.iter(), settings).min(size)).min(most);
        Target { is_spread: is_spread(&pool), keepers: choose(pool, wanted) }
    };
    let mut pool = allowed(members);
    if !pool.iter().any(Eligible::is_preferred) {
        return among(pool, usize::MAX);
    }
    let preferred =
        among(pool.iter().copied().filter(Eligible::is_preferred).collect(), usize::MAX);
    pool.retain(|it| it.is_preferred() || it.is_keeper);
    // A replacement passes through an even number, which must not become the next odd one.
    let mixed = among(pool, if size > 2 { (size - 1) | 1 } else { size });
    if mixed.resilience() > preferred.resilience() { mixed } else { preferred }
}

/// The members that may vote: never excluded ones, and fallback ones only if there are no others.
pub(crate) fn allowed(members: &[Eligible]) -> Vec<Eligible> {
    let is_fallback = |it: &Eligible| it.profile.is_some_and(|profile| profile.is_fallback);
    let mut pool = members.to_vec();
    pool.retain(|it| it.profile.is_none_or(|profile| !profile.is_excluded));
    if !pool.iter().all(is_fallback) {
        pool.retain(|it| !is_fallback(it));
    }
    pool
}

fn machines<'a>(members: impl Iterator<Item = &'a Eligible>) -> usize {
    members.map(Eligible::machine).collect::<BTreeSet<_>>().len()
}

fn is_spread(members: &[Eligible]) -> bool {
    machines(members.iter()) >= SPREAD_MACHINES
}

/// The desired number of voters for `members`, based on their machines if there are at least three,
/// and otherwise on their count.
fn size_for<'a>(members: impl Iterator<Item = &'a Eligible> + Clone, settings: &Settings) -> usize {
    let machines = machines(members.clone());
    settings.keepers_of(if machines >= SPREAD_MACHINES { machines } else { members.count() })
}

/// Chooses up to `wanted` voters: first healthy current ones, then other members that share the
/// fewest failure domains with those chosen, then unhealthy current ones.
///
/// A new one does not come to make their number even, unless to make it two: the group would
/// tolerate no more losses.
pub(crate) fn choose(mut eligible: Vec<Eligible>, wanted: usize) -> Vec<Eligible> {
    let (mut chosen, is_spread) = (Vec::<Eligible>::new(), is_spread(&eligible));
    while chosen.len() < wanted {
        let rank = |it: &Eligible| {
            let beside = chosen.iter().filter(|keeper| keeper.machine() == it.machine()).count();
            let near = chosen.iter().filter(|keeper| keeper.place == it.place).count();
            let is_able = it.is_own || it.is_excused || (it.is_active && !it.is_behind);
            let order = match (it.is_keeper, is_able) {
                _ if is_spread && beside > 0 => return None,
                (true, true) => u8::from(it.is_movable),
                (false, true) => 1,
                (true, false) => 2 + u8::from(it.is_lost),
                (false, false) => return None,
            };
            let near = if it.is_keeper && !it.is_movable { 0 } else { near };
            let fitness =
                (!it.is_preferred(), it.is_volatile, !it.is_own, it.is_lent, beside, near);
            Some((order, fitness, !it.is_keeper, !it.is_active, it.index))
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
        index: MemberIndex(0),
        place: 0,
        is_keeper: true,
        is_own: false,
        is_lent: false,
        is_active: true,
        is_behind: false,
        is_volatile: false,
        is_movable: false,
        is_lost: false,
        is_excused: false,
        profile: None,
    };
    const SPARE: Eligible = Eligible { is_keeper: false, ..ABLE };
    const SILENT: Eligible = Eligible { is_active: false, ..ABLE };

    /// Returns the indices of the voting replicas chosen among `members`.
    fn chosen(members: &[Eligible], wanted: usize) -> Vec<u32> {
        let indexed = members
            .iter()
            .zip(0..)
            .map(|(it, index)| Eligible { index: MemberIndex(index), ..*it });
        choose(indexed.collect(), wanted).iter().map(|keeper| keeper.index.0).collect()
    }

    #[test]
    fn silent_or_lagging_voters_are_replaced_if_a_spare_member_has_caught_up() {
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE], 3), [0, 1, 2]);
        assert_eq!(chosen(&[ABLE, SILENT, ABLE, SPARE], 3), [0, 2, 3]);
        assert_eq!(chosen(&[ABLE, SILENT, ABLE], 3), [0, 2, 1]);
        let behind = Eligible { is_behind: true, ..ABLE };
        assert_eq!(chosen(&[ABLE, behind, SILENT, SPARE], 3), [0, 3, 1]);
        let new = Eligible { is_behind: true, ..SPARE };
        assert_eq!(chosen(&[ABLE, ABLE, new], 3), [0, 1]);
    }

    #[test]
    fn voters_are_added_only_if_the_total_becomes_odd_or_two() {
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE], 5), [0, 1, 2]);
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, SPARE, SPARE], 5), [0, 1, 2, 3, 4]);
        assert_eq!(chosen(&[ABLE, SPARE], 2), [0, 1]);
    }

    #[test]
    fn new_voters_are_chosen_from_other_failure_domains_if_possible() {
        let elsewhere = Eligible { place: 1, ..SPARE };
        assert_eq!(chosen(&[ABLE, SPARE, elsewhere, SPARE], 3), [0, 2, 1]);
        let witness = Eligible { is_lent: true, ..elsewhere };
        assert_eq!(chosen(&[ABLE, witness, SPARE], 2), [0, 2]);
    }

    #[test]
    fn rebalancing_replaces_healthy_voters_to_gain_a_disk_or_a_failure_domain() {
        let (keeper, spare) =
            (Eligible { is_movable: true, ..ABLE }, Eligible { is_movable: true, ..SPARE });
        assert_eq!(chosen(&[spare, keeper, keeper, keeper], 3), [1, 2, 3]);
        let volatile = Eligible { is_volatile: true, is_own: true, ..keeper };
        assert_eq!(chosen(&[volatile, keeper, keeper, spare], 3), [1, 2, 3]);
        let elsewhere = Eligible { place: 1, ..spare };
        assert_eq!(chosen(&[keeper, keeper, keeper, elsewhere], 3), [0, 3, 1]);
    }

    #[test]
    fn the_leader_stays_a_voter_even_if_it_lags() {
        let own = Eligible { is_own: true, is_behind: true, ..ABLE };
        assert_eq!(chosen(&[ABLE, ABLE, ABLE, ABLE, own], 3), [4, 0, 1]);
    }

    fn on(machine: u64, member: Eligible) -> Eligible {
        let profile = Some(Profile { machine, ..Profile::default() });
        Eligible { profile, is_movable: true, ..member }
    }

    fn with(change: fn(&mut Profile), mut member: Eligible) -> Eligible {
        if let Some(profile) = &mut member.profile {
            change(profile);
        }
        member
    }

    fn preferred(member: Eligible) -> Eligible {
        with(|it| it.is_preferred = true, member)
    }

    /// Returns the sorted indices of the `members` that the placement rules want as voting
    /// replicas.
    fn placed(members: &[Eligible]) -> Vec<u32> {
        let indexed = members
            .iter()
            .zip(0..)
            .map(|(it, index)| Eligible { index: MemberIndex(index), ..*it });
        let size = members.iter().filter(|it| it.is_keeper).count();
        let target = target(&indexed.collect::<Vec<_>>(), size, &Settings::lan());
        let mut indexes: Vec<u32> = target.keepers.iter().map(|keeper| keeper.index.0).collect();
        indexes.sort_unstable();
        indexes
    }

    #[test]
    fn no_machine_gets_two_voters_if_three_machines_are_eligible() {
        let [a, b, c] = [1, 2, 3].map(|machine| on(machine, ABLE));
        assert_eq!(placed(&[a, a, a, b, c]), [0, 3, 4]);
        assert_eq!(placed(&[a, a, a, b, b]), [0, 1, 2, 3, 4]);
        let lost = Eligible { is_lost: true, ..on(3, SILENT) };
        assert_eq!(placed(&[a, on(1, SPARE), b, lost]), [0, 2, 3]);
        assert_eq!(placed(&[a, on(4, SPARE), b, lost]), [0, 1, 2]);
    }

    #[test]
    fn fallback_members_vote_only_as_a_last_resort_and_excluded_members_never_vote() {
        let fallback = |machine| with(|it| it.is_fallback = true, on(machine, ABLE));
        let excluded = with(|it| it.is_excluded = true, on(9, SPARE));
        assert_eq!(placed(&[fallback(1), fallback(2), fallback(3), on(4, SPARE)]), [3]);
        assert_eq!(placed(&[fallback(1), fallback(2), excluded]), [0, 1]);
    }

    #[test]
    fn non_preferred_voters_are_kept_only_while_they_improve_fault_tolerance() {
        let [a, b, c] = [1, 2, 3].map(|machine| on(machine, ABLE));
        let [x, y, z] = [4, 5, 6].map(|machine| preferred(on(machine, SPARE)));
        assert_eq!(placed(&[a, b, c, x]), [0, 1, 3]);
        assert_eq!(placed(&[a, b, c, x, y]), [0, 3, 4]);
        assert_eq!(placed(&[a, b, c, x, y, z]), [3, 4, 5]);
        assert_eq!(placed(&[a, b, c, x, y, Eligible { is_behind: true, ..z }]), [0, 3, 4]);
        assert_eq!(placed(&[a, b, c, x, x, x]), [0, 1, 3]);
        assert_eq!(placed(&[a, b, c, Eligible { is_keeper: true, ..x }, y]).len(), 3);
        assert_eq!(placed(&[preferred(a), on(2, SPARE), on(3, SPARE)]), [0]);
    }

    #[test]
    fn fault_tolerance_treats_voters_on_one_machine_as_failing_together() {
        let count = |machines: &[u64], failing: usize| {
            let keepers = machines.iter().zip(0..).map(|(machine, at)| (*machine, at >= failing));
            tolerated_failures(keepers)
        };
        assert_eq!([count(&[], 0), count(&[1], 0), count(&[1, 2], 0)], [0, 0, 0]);
        assert_eq!([count(&[1, 2, 3], 0), count(&[1, 2, 3], 1), count(&[1, 1, 2], 0)], [1, 0, 0]);
        assert_eq!([count(&[1, 2, 3, 4, 5], 0), count(&[1, 2, 3, 4, 5], 1)], [2, 1]);
        assert_eq!([count(&[1, 1, 1, 2, 3], 0), count(&[1, 1, 2, 3, 4], 0)], [0, 1]);
    }
}
