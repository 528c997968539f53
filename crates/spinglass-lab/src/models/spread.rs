//! The model of bimodal multicast's analysis, drawn: when a member first receives a message, it
//! gossips once, to each other member with probability `fanout / members` (TOCS 1999, section 4).
//! `spinglass_core::plan::gossip_once` computes the same.

use spinglass_core::Prng;

/// Parameters of the bimodal multicast model, in which each member gossips a message only once, on
/// first receiving it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct GossipOnce {
    /// The number of members in the group, including the sender.
    pub members: usize,
    /// Mean number of members to which one gossips.
    pub fanout: f64,
    /// The probability that a message is lost.
    pub loss: f64,
    /// The probability that a member has failed.
    pub failure: f64,
    /// The number of gossip rounds for which a message spreads.
    pub rounds: u32,
}

impl GossipOnce {
    /// Simulates `messages` messages and returns a histogram: entry k counts the messages that
    /// reached exactly k members.
    #[must_use]
    pub(crate) fn drawn(&self, messages: u64, seed: u64) -> Vec<u64> {
        let mut rng = Prng::new(seed).fork("gossip once");
        let mut counts = vec![0; self.members + 1];
        for _ in 0..messages {
            counts[self.message(&mut rng)] += 1;
        }
        counts
    }

    /// The number of members that one message reaches.
    fn message(&self, rng: &mut Prng) -> usize {
        let reach = self.fanout / self.members as f64 * (1.0 - self.loss) * (1.0 - self.failure);
        // A draw per pair would cost more than one per member, with the probability of any hit.
        let (mut fresh, mut untouched) = (1, self.members - 1);
        for _ in 0..self.rounds {
            if fresh == 0 {
                break;
            }
            let hit_ppb = ((1.0 - (1.0 - reach).powi(fresh as i32)) * 1e9) as u64;
            fresh = (0..untouched).filter(|_| rng.below(1_000_000_000) < hit_ppb).count();
            untouched -= fresh;
        }
        self.members - untouched
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_core::plan::gossip_once;

    #[test]
    fn the_simulated_number_of_members_reached_by_gossip_matches_the_computed_distribution() {
        let model = GossipOnce { members: 50, fanout: 3.0, loss: 0.05, failure: 0.001, rounds: 10 };
        let messages = 20_000;
        let drawn = model.drawn(messages, 4);
        let computed = gossip_once(50, 3.0, 0.05, 0.001, 10);
        for (count, probability) in computed.iter().enumerate() {
            let expected = probability * messages as f64;
            let error = (drawn[count] as f64 - expected).abs();
            assert!(error <= 4.5 * expected.sqrt() + 3.0, "{count}: {} {expected}", drawn[count]);
        }
    }
}
