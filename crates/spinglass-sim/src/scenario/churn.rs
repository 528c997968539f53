//! The cost of agents that come and go: traffic, the time of an update, and false removals.
//!
//! Some agents are absent from the start. At even intervals one of them joins its region by a seed,
//! and another agent leaves or crashes for good. The same system runs first without that.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::table::Value;
use spinglass_core::{DownReason, Event, Instant, MemberId, Prng};

use super::rounds;
use crate::world::{Blind, Observer, World};

/// The branching factor of the zone tree.
const BRANCHING: usize = 64;
/// How many times per second the scenario checks which agents an update has reached.
const POLLS: u64 = 4;
/// Seconds between two attribute updates. `CALM_SECONDS` is the length of the baseline period
/// without churn.
const UPDATE_SECONDS: u64 = 15;
const CALM_SECONDS: u64 = 60;
/// The warm-up time in seconds, which lets the table rows of the initially stopped agents expire.
const WARM_UP_SECONDS: u64 = 60;
/// The number of agents, from index 0, that serve as seeds for joining and are never replaced.
const SEEDS: usize = 2;

/// Parameters of the churn scenario, in which agents are continually replaced by new ones.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// Agents that run at any time.
    pub agents: usize,
    /// The share of agents that is replaced each minute.
    pub replaced: f64,
    /// The duration of the churn.
    pub seconds: u64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Traffic, update latency and false removals, measured over one period with or without churn.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Period {
    /// Bytes sent per agent and second.
    pub bytes_per_second: f64,
    /// Seconds until an update has reached all agents that ran throughout, on average.
    pub update_seconds: f64,
    /// How often an agent declared another agent dead although it was still running.
    pub false_removals: usize,
}

/// Results of the churn scenario: the same measurements without and with churn.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// The baseline results, measured before the churn begins.
    pub calm: Period,
    /// The results with churn.
    pub churn: Period,
}

/// Tracks the running agents, and counts how often one was falsely removed from the membership.
struct Running {
    agents: BTreeMap<MemberId, usize>,
    false_removals: usize,
}

impl Observer for Running {
    fn event(&mut self, _at: Instant, _member: usize, _incarnation: u64, event: &Event) {
        if let Event::MemberDown { id, reason: DownReason::Silent, .. } = event {
            self.false_removals += usize::from(self.agents.contains_key(id));
        }
    }
}

struct Run {
    world: World,
    running: Running,
    /// The agents that are still to join, each with the one that it replaces.
    replacements: Vec<(usize, usize)>,
    /// The indices of the agents that are never replaced, and so run for the whole simulation.
    stable: Vec<usize>,
    updates: i64,
    rng: Prng,
}

/// Simulates a fleet without and then with churn, and measures traffic, update latency and false
/// removals.
///
/// # Panics
/// If more agents would be replaced than there are.
#[must_use]
pub fn run(parameters: &Parameters) -> Report {
    let Parameters { agents, replaced, seconds, seed } = *parameters;
    let count = (agents as f64 * replaced * seconds as f64 / 60.0) as usize;
    let (representatives, loss, crash, updates) = (3, 0.0, 0.0, 0);
    let mut world = rounds::fabric(&rounds::Parameters {
        agents: agents + count,
        branching: BRANCHING,
        representatives,
        loss,
        crash,
        updates,
        seed,
    });
    let (mut rng, mut stable) = (Prng::new(seed).fork("churn"), Vec::from_iter(SEEDS..world.len()));
    let mut draw = || stable.swap_remove(rng.index(stable.len()));
    let replacements: Vec<(usize, usize)> = (0..count).map(|_| (draw(), draw())).collect();
    for (absent, _) in &replacements {
        world.leave(*absent, &mut Blind);
        world.crash(*absent);
    }
    world.run(Duration::from_secs(WARM_UP_SECONDS), &mut Blind);
    let running = (0..world.len()).filter_map(|it| Some((world.node(it)?.id(), it))).collect();
    let running = Running { agents: running, false_removals: 0 };
    let mut run = Run { world, running, replacements, stable, updates: 0, rng };
    let (calm, churn) = (run.period(CALM_SECONDS, 0), run.period(seconds, count as u64));
    Report { parameters: parameters.clone(), calm, churn }
}

impl Run {
    fn period(&mut self, seconds: u64, replacements: u64) -> Period {
        let sent = |world: &World| (0..world.len()).map(|it| world.stats(it).bytes_sent).sum();
        let (before, updates): (u64, _) = (sent(&self.world), seconds.div_ceil(UPDATE_SECONDS));
        let (polls, mut waited) = (updates * UPDATE_SECONDS * POLLS, 0);
        for update in 0..updates {
            let source = self.stable[self.rng.index(self.stable.len())];
            self.updates += 1;
            let news = Value::Int(self.updates);
            self.world.set_attribute(source, "news", news).expect("the source is running");
            let (region, name) = (self.world.setup().region(source), crate::world::name(source));
            let mut waiting = self.stable.clone();
            for poll in update * UPDATE_SECONDS * POLLS..(update + 1) * UPDATE_SECONDS * POLLS {
                let due = (poll + 1) * replacements / polls - poll * replacements / polls;
                for _ in 0..due {
                    self.replace();
                }
                self.world.run(Duration::from_secs(1) / POLLS as u32, &mut self.running);
                waited += u64::from(!waiting.is_empty());
                waiting.retain(|it| {
                    !rounds::has_received(&self.world, *it, &region, &name, self.updates)
                });
            }
        }
        let agent_seconds = (self.running.agents.len() as u64 * polls / POLLS) as f64;
        Period {
            bytes_per_second: (sent(&self.world) - before) as f64 / agent_seconds,
            update_seconds: waited as f64 / (POLLS * updates) as f64,
            false_removals: std::mem::take(&mut self.running.false_removals),
        }
    }

    fn replace(&mut self) {
        let Some((new, old)) = self.replacements.pop() else { return };
        self.running.agents.remove(&self.world.node(old).expect("the agent is running").id());
        if self.rng.index(2) == 0 {
            self.world.leave(old, &mut self.running);
        }
        self.world.crash(old);
        self.world.restart(new);
        self.running.agents.extend(self.world.node(new).map(|node| (node.id(), new)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn churn_removes_no_running_agent_and_adds_under_50_percent_to_traffic_and_latency() {
        let parameters = Parameters { agents: 256, replaced: 0.02, seconds: 120, seed: 1 };
        let report @ Report { calm, churn, .. } = &run(&parameters);
        assert_eq!((calm.false_removals, churn.false_removals), (0, 0), "{report:?}");
        assert!(churn.bytes_per_second < 1.5 * calm.bytes_per_second, "{report:?}");
        assert!(churn.update_seconds < 1.5 * calm.update_seconds, "{report:?}");
    }
}
