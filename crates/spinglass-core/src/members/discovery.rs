//! How agents find each other without configuration: announcements on the local network, and the
//! addresses to try.
//!
//! If IP multicast works, an agent announces itself to the group's address with its signed record
//! and an empty frame. Others do not answer. An agent that does not know the announced one may try
//! its address at the next round of the table, as it tries a seed; the digest that it then sends
//! joins separate parts of a system ("Catastrophe" in van Renesse et al., Middleware 1998;
//! Astrolabe, section 4.2).
//!
//! ```text
//!  a      ── Announce + own record ──▶ group      (by chance, likelier the longer all were silent)
//!  b, c       know a: their own turns come later
//!  d      ── table digest ───────────▶ a          (did not know a: one of about three that try)
//! ```
//!
//! The probability that an agent announces itself rises with the time `t` since the last
//! announcement that it received: `(t / 20)^e` in each second. `e` grows with the logarithm of the
//! system's size, so that one agent announces itself about every 10 s in a system of any size.
//!
//! Departure: the exponent is a whole number, from the agent's own view of the system's size, so
//! that the decision is made in integers; the paper computes a real one from a size that is given.
//!
//! Invariants: announcements are not answered; each agent makes at most one a second; of the agents
//! that discover an unknown one, about [`EAGER`] try it, each once; every list has a named bound.

use crate::config::DiscoveryConfig;
use crate::rng::Prng;

/// The number of discovery intervals without any announcement after which an agent always announces
/// itself: 20 seconds, as in van Renesse et al., Middleware 1998.
const TURNS_MAX: u64 = 20;
/// The initial count of silent discovery intervals, so that a new agent announces itself within
/// some three seconds, unless it receives an announcement first.
const TURNS_AT_START: u64 = 12;
/// The exponent `e` of the announcement probability `(t / 20)^e` in a system of one agent.
const EXPONENT_MIN: u32 = 2;
/// The largest exponent of the announcement probability, reached at some 16,000 agents: 20 to this
/// power still fits in 64 bits.
const EXPONENT_MAX: u32 = 14;
/// How many agents, on average, contact an unknown agent that announces itself. In one case in
/// twenty none does, and the next announcement is 10 s away.
const EAGER: u64 = 3;

/// Decides when this agent announces itself on the local network, and whether it contacts an agent
/// that it discovered.
#[derive(Debug)]
pub(crate) struct Discovery {
    config: DiscoveryConfig,
    /// Discovery intervals since an announcement was last received or sent.
    silent_turns: u64,
    rng: Prng,
}

impl Discovery {
    pub(crate) const fn new(config: DiscoveryConfig, rng: Prng) -> Self {
        Self { config, silent_turns: TURNS_AT_START, rng }
    }

    /// Advances by one discovery interval and decides at random whether to announce this agent, in
    /// a system of about `population` agents.
    pub(crate) fn on_turn(&mut self, population: u64) -> bool {
        self.silent_turns = (self.silent_turns + 1).min(TURNS_MAX);
        let exponent = exponent(population);
        let speaks = self.rng.below(TURNS_MAX.pow(exponent)) < self.silent_turns.pow(exponent);
        if speaks {
            self.silent_turns = 0;
        }
        speaks
    }

    /// Resets the silence count when an announcement arrives. Returns whether to contact its
    /// sender, which happens only if it is unknown.
    pub(crate) fn on_announcement(&mut self, population: u64, is_known: bool) -> bool {
        self.silent_turns = 0;
        !is_known && self.rng.below(population.max(1)) < EAGER
    }

    /// The interval between chances to announce this agent; `None` if announcements are off.
    pub(crate) fn turn(&self) -> Option<core::time::Duration> {
        Some(self.config.turn).filter(|turn| !turn.is_zero())
    }
}

/// Returns the exponent of the announcement probability that makes `population` agents send one
/// announcement every 10 s on average. It is a linear fit to values computed as in van Renesse et
/// al.: 4.8 for 10 agents, 7.5 for 100, 10.4 for 1,000 and 13.4 for 10,000.
fn exponent(population: u64) -> u32 {
    let doublings = population.max(1).ilog2();
    (EXPONENT_MIN + doublings * 17 / 20).min(EXPONENT_MAX)
}

const _: () = assert!(TURNS_MAX.checked_pow(EXPONENT_MAX).is_some());

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;
    use core::time::Duration;

    use super::*;

    /// Mean number of discovery intervals between two announcements in the system, over a hundred
    /// announcements.
    fn mean_turns(agents: u64, seed: u64) -> f64 {
        let config = DiscoveryConfig { turn: Duration::from_secs(1) };
        let rng = Prng::new(seed);
        let agent = |index| Discovery::new(config.clone(), rng.fork(&alloc::format!("{index}")));
        let mut all: Vec<Discovery> = (0..agents).map(agent).collect();
        let (mut turns, mut spoken) = (0, 0);
        while spoken < 100 {
            turns += 1;
            // Turns of different agents do not coincide: the others receive the announcement before
            // their own turns.
            let speaker = all.iter_mut().position(|agent| agent.on_turn(agents));
            if let Some(speaker) = speaker {
                spoken += 1;
                for (_, agent) in all.iter_mut().enumerate().filter(|(index, _)| *index != speaker)
                {
                    assert!(!agent.on_announcement(agents, true), "a known agent is never tried");
                }
            }
        }
        f64::from(turns) / f64::from(spoken)
    }

    #[test]
    fn discovery_announcements_occur_about_every_ten_seconds_at_any_group_size() {
        for agents in [1, 10, 100, 1000] {
            let mean = mean_turns(agents, agents);
            assert!((5.0..14.0).contains(&mean), "{agents} agents: every {mean} turns");
        }
    }

    #[test]
    fn about_three_agents_respond_to_a_discovery_announcement_from_an_unknown_agent() {
        let config = DiscoveryConfig { turn: Duration::from_secs(1) };
        let mut agent = Discovery::new(config, Prng::new(1));
        let tries = (0..10_000).filter(|_| agent.on_announcement(100, false)).count();
        assert!((200..400).contains(&tries), "{tries} of 10,000 where 300 are expected");
        assert!((0..100).all(|_| !agent.on_announcement(1, true)), "a known agent is never tried");
        assert!((0..100).all(|_| agent.on_announcement(1, false)), "an agent alone tries all");
    }
}
