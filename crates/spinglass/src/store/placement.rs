//! The leader's choice of the agents that should have a replica. The group then chooses its keepers
//! among its members by the same preferences.

use spinglass_core::MemberId;

use super::beacon::Traits;

/// The number of keepers in a fleet that is large enough.
pub(super) const KEEPERS: usize = 5;

pub(super) type Agent = (MemberId, Traits);

/// The keepers that this many eligible agents should have.
pub(super) const fn keepers_for(agents: usize) -> usize {
    match agents {
        0..=3 => agents,
        4 => 3,
        _ => KEEPERS,
    }
}

/// The volunteers among the best five agents: those with a disk first, then spread over failure
/// domains, then present members.
pub(super) fn invite(members: &[Agent], volunteers: &[Agent]) -> Vec<MemberId> {
    let all = members.iter().map(|it| (false, it)).chain(volunteers.iter().map(|it| (true, it)));
    let mut left: Vec<(bool, &Agent)> = all.filter(|(_, (_, traits))| traits.may_keep).collect();
    let (mut domains, mut invited) = (Vec::new(), Vec::new());
    while domains.len() < KEEPERS {
        let best = left.iter().enumerate().min_by_key(|(_, (is_new, (id, traits)))| {
            let neighbours = domains
                .iter()
                .filter(|failure_domain| **failure_domain == traits.failure_domain)
                .count();
            (!traits.is_durable, neighbours, *is_new, *id)
        });
        let Some((index, _)) = best else { break };
        let (is_new, (id, traits)) = left.swap_remove(index);
        domains.push(traits.failure_domain);
        invited.extend(is_new.then_some(*id));
    }
    invited
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agents(first: u8, domains: &[u32], is_durable: bool) -> Vec<Agent> {
        let traits = |failure_domain: &u32| Traits {
            may_keep: true,
            is_durable,
            is_stalled: false,
            failure_domain: *failure_domain,
        };
        (first..)
            .zip(domains)
            .map(|(id, failure_domain)| (MemberId([id; 16]), traits(failure_domain)))
            .collect()
    }

    fn invited(members: &[Agent], volunteers: &[Agent]) -> Vec<u8> {
        invite(members, volunteers).iter().map(|id| id.0[0]).collect()
    }

    #[test]
    fn five_agents_are_chosen_with_disks_first_and_spread_over_places() {
        assert_eq!(invited(&agents(9, &[0], true), &agents(1, &[0; 6], true)), [1, 2, 3, 4]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[0; 3], true)), [0; 0]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[0, 1, 1, 1], true)), [2, 3]);
        assert_eq!(invited(&agents(9, &[0; 5], true), &agents(1, &[1], false)), [0; 0]);
        assert_eq!(invited(&agents(9, &[0, 1, 2, 3, 4], false), &agents(1, &[0], true)), [1]);
        let barred = (MemberId([1; 16]), Traits::default());
        assert_eq!(invited(&agents(9, &[0], true), &[barred]), [0; 0]);
    }
}
