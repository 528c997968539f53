//! The leader's choice of the agents that should have a replica. The group then chooses its keepers
//! among its members by the same preferences: see [`spinglass_order::placement`].

use spinglass_core::MemberId;
use spinglass_order::Settings;
use spinglass_order::placement::{Profile, keeper_count};

use super::beacon::Traits;

/// The target number of voting replicas (keepers) in a fleet that is large enough.
pub(super) const KEEPERS: usize = 5;

pub(super) type Agent = (MemberId, Traits);

/// Returns how many of these agents should be voting replicas (keepers).
pub(super) fn keepers_among<'a>(agents: impl Iterator<Item = &'a Agent>) -> usize {
    let eligible = agents.filter(|(_, traits)| traits.may_keep);
    keeper_count(eligible.map(|(_, traits)| profile(traits)), &Settings::lan())
}

/// Returns the best priority class among the eligible agents; only agents of that class get votes.
pub(super) fn voting_class<'a>(agents: impl Iterator<Item = &'a Agent>) -> Option<u8> {
    agents.filter(|(_, traits)| traits.may_keep).map(|(_, traits)| traits.class()).min()
}

/// Converts an agent's properties to the profile by which the consensus group chooses voters. It
/// omits permissions, which the group reads from the access rules.
pub(super) fn profile(traits: &Traits) -> Profile {
    let mut profile = Profile::default();
    profile.machine = traits.machine;
    profile.is_durable = traits.is_durable;
    profile.is_preferred = traits.is_server;
    profile.is_fallback = traits.is_transient;
    profile.is_excluded = traits.is_client;
    profile
}

/// Returns the volunteers to invite as replicas: those among the five best voter candidates,
/// preferring distinct machines, then a disk, then distinct failure domains, then current members.
pub(super) fn invite(members: &[Agent], volunteers: &[Agent]) -> Vec<MemberId> {
    let class = voting_class(members.iter().chain(volunteers));
    let all = members.iter().map(|it| (false, it)).chain(volunteers.iter().map(|it| (true, it)));
    let may_vote = |traits: &Traits| traits.may_keep && Some(traits.class()) == class;
    let mut left: Vec<(bool, &Agent)> = all.filter(|(_, (_, traits))| may_vote(traits)).collect();
    let (mut chosen, mut invited) = (Vec::<Traits>::new(), Vec::new());
    while chosen.len() < KEEPERS {
        let best = left.iter().enumerate().min_by_key(|(_, (is_new, (id, traits)))| {
            let is_beside = chosen.iter().any(|it| it.machine == traits.machine);
            let near = chosen.iter().filter(|it| it.failure_domain == traits.failure_domain);
            (is_beside, !traits.is_durable, near.count(), *is_new, *id)
        });
        let Some((index, _)) = best else { break };
        let (is_new, (id, traits)) = left.swap_remove(index);
        chosen.push(*traits);
        if is_new {
            invited.push(*id);
        }
    }
    invited
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agents(first: u8, domains: &[u32], is_durable: bool) -> Vec<Agent> {
        let agent = |(id, failure_domain): (u8, &u32)| {
            let (machine, failure_domain) = (id.into(), *failure_domain);
            let traits = Traits { is_durable, failure_domain, machine, ..Traits::default() };
            (MemberId([id; 16]), Traits { may_keep: true, ..traits })
        };
        (first..).zip(domains).map(agent).collect()
    }

    fn invited(members: &[Agent], volunteers: &[Agent]) -> Vec<u8> {
        invite(members, volunteers).iter().map(|id| id.0[0]).collect()
    }

    #[test]
    fn replica_placement_picks_up_to_five_agents_preferring_disks_then_failure_domains() {
        assert_eq!(invited(&agents(9, &[0], true), &agents(1, &[0; 6], true)), [1, 2, 3, 4]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[0; 3], true)), [0; 0]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[0, 1, 1, 1], true)), [2, 3]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[1], false)), [0; 0]);
        assert_eq!(invited(&agents(9, &[0, 1, 2, 3, 4], false), &agents(1, &[0], true)), [1]);
        let barred = (MemberId([1; 16]), Traits::default());
        assert_eq!(invited(&agents(9, &[0], true), &[barred]), [0; 0]);
    }

    #[test]
    fn replica_placement_picks_only_the_most_preferred_role_and_favours_distinct_machines() {
        let changed = |mut agents: Vec<Agent>, change: fn(&mut Traits)| {
            for (_, traits) in agents.iter_mut() {
                change(traits);
            }
            agents
        };
        let (members, volunteer) = (agents(9, &[0; 5], true), agents(1, &[0], false));
        let crowded = changed(members.clone(), |it| it.machine = 9);
        assert_eq!(invited(&crowded, &volunteer), [1]);
        assert_eq!(invited(&members, &changed(volunteer.clone(), |it| it.is_server = true)), [1]);
        assert_eq!(
            invited(&members[..1], &changed(volunteer, |it| it.is_transient = true)),
            [0; 0]
        );
    }
}
