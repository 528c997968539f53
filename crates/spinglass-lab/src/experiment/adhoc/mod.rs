//! Anonymous Gossip: what members of a mobile network miss with MAODV, with flooding and with
//! relays, without and with gossip. All run the real core, in the same air and on the same ways.

mod report;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::adhoc::{Config, Spread};
use spinglass_sim::adhoc::{Outcome, Trial, islands};

use super::{Experiment, Job, Measured, Results, SettingError, jobs, named, some, within};
use crate::report::Report;

const TREE: &str = "MAODV";
/// The label of the Anonymous Gossip paper's protocol: only group members retain packets, so losses
/// are repaired by random walks.
const PAPER: &str = "MAODV + gossip";
const FLOOD: &str = "flood";
const FLOOD_GOSSIP: &str = "flood + gossip";
/// The label of Spinglass's ad hoc protocol with its default settings.
const OURS: &str = "relays + gossip";
const COMPARED: [&str; 5] = [TREE, PAPER, FLOOD, FLOOD_GOSSIP, OURS];

/// The tuned interval between MAODV's hello messages, in milliseconds. `TUNINGS` lists the
/// alternatives it is compared with.
const HELLO_MS: u64 = 500;
const TUNINGS: [(&str, u64); 3] =
    [("MAODV 2000 ms", 2000), ("MAODV 1000 ms", 1000), ("MAODV 250 ms", 250)];
/// The label of the run with default settings in which 40 % of the nodes switch off midway.
const OUTAGE: &str = "40 % off";
const LOSSY: &str = "30 % loss";
const ISLANDS: &str = "islands";

/// The radio range, in metres, of all runs that do not vary it.
const RANGE: f64 = 65.0;

/// Settings of the experiment that measures message loss in a mobile ad hoc network, with and
/// without gossip repair.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Adhoc {
    /// The number of mobile nodes in the simulated network.
    pub nodes: usize,
    /// The radio ranges to simulate, in metres. Each is run at the first and the last of `speeds`.
    pub ranges: Vec<f64>,
    /// The nodes' highest speeds in metres a second.
    pub speeds: Vec<f64>,
    /// Additional network sizes to simulate at the same node density, using only the first two
    /// random seeds.
    pub more_nodes: Vec<usize>,
    /// The times of the first message, the last message and the end of a run, in seconds from its
    /// start.
    pub times: [u32; 3],
    /// The random seeds with which each configuration is run.
    pub seeds: Vec<u64>,
}

/// Returns the label, `protocol@speed`, of the runs of a protocol at a given node speed.
fn at(protocol: &str, speed: f64) -> String {
    format!("{protocol}@{speed}")
}

fn config(protocol: &str) -> Config {
    let usual = Config::default();
    let tree = |ms, repairs| {
        let hello = Duration::from_millis(ms);
        Config { spread: Spread::Tree, carries: false, repairs, hello, ..Config::default() }
    };
    match protocol {
        TREE | PAPER => tree(HELLO_MS, protocol == PAPER),
        FLOOD | FLOOD_GOSSIP => {
            Config { spread: Spread::Flood, repairs: protocol != FLOOD, ..usual }
        }
        _ => TUNINGS.iter().find(|it| it.0 == protocol).map_or(usual, |(_, ms)| tree(*ms, false)),
    }
}

fn measured(outcome: &Outcome) -> Measured {
    let received = outcome.received.iter().copied();
    named(&[
        ("sent", outcome.sent as f64),
        ("mean", outcome.mean),
        ("lost", outcome.sent as f64 - outcome.mean),
        ("least", received.clone().min().unwrap_or(0) as f64),
        ("most", received.max().unwrap_or(0) as f64),
        ("unasked", outcome.unasked),
        ("possible", outcome.possible),
        ("frames", outcome.frames_per_packet),
        ("repair_share", outcome.repair_share),
        ("useful", outcome.useful),
        ("bytes", outcome.bytes_per_second),
    ])
}

impl Adhoc {
    /// The first and last entries of `speeds`, which serve as the slow and the fast scenario.
    fn slow_and_fast(&self) -> [f64; 2] {
        [self.speeds.first(), self.speeds.last()].map(|it| it.copied().unwrap_or_default())
    }
}

impl Experiment for Adhoc {
    fn check(&self) -> Result<(), SettingError> {
        let [first, last, end] = self.times.map(f64::from);
        some("ranges", &self.ranges)?;
        some("speeds", &self.speeds)?;
        some("seeds", &self.seeds)?;
        within(
            "nodes",
            self.more_nodes.iter().chain([&self.nodes]).map(|it| *it as f64),
            6.0,
            1000.0,
        )?;
        within("ranges", self.ranges.iter().copied(), 1.0, 1000.0)?;
        within("speeds", self.speeds.iter().copied(), 0.0, 100.0)?;
        within("the end", [end], 1.0, 3600.0)?;
        within("the last message's time", [last], first, end - 1.0)
    }

    fn jobs(&self) -> Vec<Job> {
        let (mut all, [slow, fast]) = (Vec::new(), self.slow_and_fast());
        let mut add = |protocol: &str, speed, nodes: &[usize], ranges: &[f64], seeds: &[u64]| {
            let mut new = jobs(&[&at(protocol, speed)], nodes, ranges, seeds);
            new.retain(|job| !all.contains(job));
            all.extend(new);
        };
        let (nodes, few) = ([self.nodes], &self.seeds[..self.seeds.len().min(2)]);
        for protocol in COMPARED {
            for it in [slow, fast] {
                add(protocol, it, &nodes, &self.ranges, &self.seeds);
            }
            for it in &self.speeds {
                add(protocol, *it, &nodes, &[RANGE], &self.seeds);
            }
            add(protocol, fast, &self.more_nodes, &[RANGE], few);
        }
        for protocol in TUNINGS.map(|it| it.0).into_iter().chain([OUTAGE, LOSSY, ISLANDS]) {
            add(protocol, fast, &nodes, &[RANGE], &self.seeds);
        }
        all
    }

    fn run(&self, job: &Job) -> Measured {
        let (protocol, speed) = job.protocol.split_once('@').unwrap_or_default();
        if protocol == ISLANDS {
            return named(&[("seconds", islands(&Config::default(), job.seed))]);
        }
        let usual = Trial::new(job.members, job.x, speed.parse().unwrap_or_default(), job.seed);
        let loss = if protocol == LOSSY { 0.3 } else { usual.loss };
        let mut running =
            Trial { times: self.times, config: config(protocol), loss, ..usual }.start();
        let middle = f64::from(self.times[0].midpoint(self.times[1]));
        while running.step() {
            if protocol == OUTAGE && running.swarm.seconds() >= middle {
                for (at, it) in running.swarm.stations.iter_mut().enumerate() {
                    it.is_off = at % 5 >= 3;
                }
            }
        }
        measured(&running.outcome())
    }

    fn report(&self, results: &Results) -> Report {
        report::of(self, results)
    }
}
