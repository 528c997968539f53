//! The choice of observers: `K` rings over the agents of a region, each in an order of its own. An
//! agent is observed by its successor in every ring (Rapid, ATC 2018, section 4.1; Fireflies, TOCS
//! 2015).
//!
//! The order follows from the agents' keys alone, so an agent that knows the region's agents knows
//! the observers of each, and can distinguish a quorum of them from as many accomplices.

use alloc::vec::Vec;

use crate::table::RowKey;

/// The quorum for removing a failed agent, in tenths of the hash rings, each of which assigns it
/// one observer. It tolerates a quarter of the region being down without much delay. It also
/// tolerates a fifth sending false reports: only 1 agent in 1,000 then has 7 lying observers.
///
/// Rings count, not observers: the number of observers differs between agents that have learned of
/// different deaths, while a live observer keeps its rings when others go.
const QUORUM_TENTHS: usize = 7;

/// Returns the distinct agents among `agents` that monitor `subject` for failure, excluding
/// `subject` itself.
pub(crate) fn observers(
    subject: RowKey,
    agents: impl Iterator<Item = RowKey>,
    rings: u32,
) -> Vec<RowKey> {
    distinct(successors(subject, agents, rings))
}

/// Returns the distinct agents that `observer` monitors for failure.
pub(crate) fn subjects(
    observer: RowKey,
    agents: impl Iterator<Item = RowKey>,
    rings: u32,
) -> Vec<RowKey> {
    distinct(nearest(observer, agents, rings, |agent, observer| observer.wrapping_sub(agent)))
}

/// Whether the agents that report a failure form a quorum: there must be more than one, and they
/// must monitor the suspect in enough hash rings.
pub(crate) fn is_quorum(
    subject: RowKey,
    accusers: &[RowKey],
    agents: impl Iterator<Item = RowKey>,
    rings: u32,
) -> bool {
    // Most accusations are the first of their case: they need no rings.
    if accusers.len() < 2 {
        return false;
    }
    let successors = successors(subject, agents, rings);
    let accusing = successors.iter().filter(|observer| accusers.contains(observer));
    let rings_accusing = accusing.clone().count();
    let is_one = accusing.clone().min() == accusing.max();
    !is_one && rings_accusing * 10 >= rings as usize * QUORUM_TENTHS
}

/// Returns, for each hash ring, the agent assigned to monitor `subject`.
fn successors(subject: RowKey, agents: impl Iterator<Item = RowKey>, rings: u32) -> Vec<RowKey> {
    nearest(subject, agents, rings, |agent, subject| agent.wrapping_sub(subject))
}

/// Returns, for each hash ring, the other agent that is nearest to `from` according to `distance`.
fn nearest(
    from: RowKey,
    agents: impl Iterator<Item = RowKey>,
    rings: u32,
    distance: impl Fn(u64, u64) -> u64,
) -> Vec<RowKey> {
    // The agents are read once, since each is a lookup.
    let others: Vec<RowKey> = agents.filter(|agent| *agent != from).collect();
    let in_ring = |ring| {
        let own = position(from, ring);
        others.iter().copied().min_by_key(|agent| distance(position(*agent, ring), own))
    };
    // Kept for long, so it is no larger than necessary.
    let mut chosen = Vec::with_capacity(rings as usize);
    chosen.extend((0..rings).filter_map(in_ring));
    chosen
}

fn distinct(mut agents: Vec<RowKey>) -> Vec<RowKey> {
    agents.sort_unstable();
    agents.dedup();
    agents
}

/// An agent's position in a ring: the finaliser of `SplitMix64`, which spreads keys evenly.
const fn position(agent: RowKey, ring: u32) -> u64 {
    let mut mixed = agent.0.wrapping_add((ring as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    mixed = (mixed ^ mixed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ mixed >> 31
}

#[cfg(test)]
mod tests {
    use super::*;

    const RINGS: u32 = 10;

    fn agents(count: u64) -> Vec<RowKey> {
        (0..count).map(|agent| RowKey(agent.wrapping_mul(0x1234_5678_9abc_def1))).collect()
    }

    #[test]
    fn an_agent_probes_exactly_the_agents_that_count_it_as_an_observer() {
        let agents = agents(40);
        for subject in &agents {
            let observers = observers(*subject, agents.iter().copied(), RINGS);
            assert!(!observers.contains(subject) && observers.len() > 6);
            for observer in &agents {
                let watches = subjects(*observer, agents.iter().copied(), RINGS).contains(subject);
                assert_eq!(watches, observers.contains(observer));
            }
        }
    }

    #[test]
    fn a_single_failure_report_removes_no_member() {
        for count in 1..30 {
            let agents = agents(count);
            let subject = agents[0];
            let all = || agents.iter().copied();
            let observers = observers(subject, all(), RINGS);
            for observer in &observers {
                assert!(!is_quorum(subject, &[*observer], all(), RINGS));
            }
            let others: Vec<_> = all().filter(|agent| !observers.contains(agent)).collect();
            assert!(!is_quorum(subject, &others, all(), RINGS));
            assert_eq!(is_quorum(subject, &observers, all(), RINGS), observers.len() > 1);
        }
    }

    #[test]
    fn a_quorum_of_failure_reports_stays_valid_when_other_observers_leave() {
        let agents = agents(40);
        let subject = agents[7];
        let observers = observers(subject, agents.iter().copied(), RINGS);
        let (gone, accusers) = observers.split_at(2);
        let quorum =
            |agents: &[RowKey]| is_quorum(subject, accusers, agents.iter().copied(), RINGS);
        let left: Vec<_> = agents.iter().copied().filter(|agent| !gone.contains(agent)).collect();
        assert!(quorum(&agents) && quorum(&left));
    }
}
