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
/// The paper's variant: only members keep packets, so walks do the repair.
const PAPER: &str = "MAODV + gossip";
const FLOOD: &str = "flood";
const FLOOD_GOSSIP: &str = "flood + gossip";
/// The default settings.
const OURS: &str = "relays + gossip";
const COMPARED: [&str; 5] = [TREE, PAPER, FLOOD, FLOOD_GOSSIP, OURS];

/// MAODV's hellos in milliseconds: the tuned one, and others beside it.
const HELLO_MS: u64 = 500;
const TUNINGS: [(&str, u64); 3] =
    [("MAODV 2000 ms", 2000), ("MAODV 1000 ms", 1000), ("MAODV 250 ms", 250)];
/// The default settings with troubles.
const OUTAGE: &str = "40 % off";
const LOSSY: &str = "30 % loss";
const ISLANDS: &str = "islands";

/// The range for all figures that are not drawn over it.
const RANGE: f64 = 65.0;

/// Settings of the experiment.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Adhoc {
    /// The number of nodes.
    pub nodes: usize,
    /// The radios' ranges in metres. Each runs at the first and at the last speed.
    pub ranges: Vec<f64>,
    /// The nodes' highest speeds in metres a second.
    pub speeds: Vec<f64>,
    /// Other numbers of nodes, at the same density; they run with the first two seeds.
    pub more_nodes: Vec<usize>,
    /// The seconds of the first and the last message, and of the end.
    pub times: [u32; 3],
    /// Seeds.
    pub seeds: Vec<u64>,
}

/// A job's name for a protocol at a speed.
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
    /// The first and the last speed.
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
            [slow, fast]
                .into_iter()
                .for_each(|it| add(protocol, it, &nodes, &self.ranges, &self.seeds));
            self.speeds.iter().for_each(|it| add(protocol, *it, &nodes, &[RANGE], &self.seeds));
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
                running
                    .swarm
                    .stations
                    .iter_mut()
                    .enumerate()
                    .for_each(|(at, it)| it.is_off = at % 5 >= 3);
            }
        }
        measured(&running.outcome())
    }

    fn report(&self, results: &Results) -> Report {
        report::of(self, results)
    }
}
