//! `spinglass adhoc demo`: the same nodes and movements twice, without and with gossip.

mod map;

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::Subcommand;
use serde::Serialize;
use serde_json::json;
use spinglass_cli_common::adhoc::Demo as AdhocDemo;
use spinglass_sim::adhoc::{Running, Trial};

use crate::output::{Format, Verdict, table};

/// The HTML template of the demo's animation, built by `cargo xtask console`. The recorded frames
/// replace the word `FILM`.
const PAGE: &str = include_str!("page.html");
/// Simulated seconds before the first message is sent. `AFTER` is the time simulated after the last
/// one.
const BEFORE: u32 = 5;
const AFTER: u32 = 20;
/// The real time for which the terminal animation displays each simulated second.
const SHOWN: Duration = Duration::from_millis(125);
const TITLES: [&str; 2] = ["without gossip", "with gossip"];

#[derive(Debug, Subcommand)]
pub(crate) enum Adhoc {
    /// Simulate nodes that move, with and without gossip
    Demo(AdhocDemo),
}

/// One frame of the ad hoc network animation, covering a simulated second. Node 0 is the sender,
/// and the receiving members come next.
#[derive(Debug, Serialize)]
struct Picture {
    places: Vec<(f64, f64)>,
    sent: usize,
    /// The number of messages that each member has received, in the run without gossip and in the
    /// run with it.
    received: [Vec<usize>; 2],
}

impl Picture {
    fn of(runs: &[Running; 2]) -> Self {
        let ([without, with], swarm) = (runs.each_ref().map(Running::outcome), &runs[0].swarm);
        let round = |(x, y): (f64, f64)| ((x * 10.0).round() / 10.0, (y * 10.0).round() / 10.0);
        let places = swarm.field.places(swarm.seconds()).into_iter().map(round).collect();
        Self { places, sent: with.sent, received: [without.received, with.received] }
    }
}

/// The final result of one run, with or without gossip.
#[derive(Debug, Serialize)]
struct Ending {
    name: &'static str,
    sent: usize,
    mean: f64,
    least: usize,
    /// The mean number of messages per member that any chain of radio contacts could have
    /// delivered: the upper bound for `mean`.
    possible: f64,
    bytes_per_second: f64,
}

/// Simulates the same moving radio nodes without and with gossip, animates both runs, and prints
/// how many messages arrived.
///
/// # Errors
/// The page or the terminal can't be written.
pub(crate) async fn demo(options: &AdhocDemo, format: Format) -> Result<Verdict> {
    let AdhocDemo { nodes, range, speed, seconds, seed, .. } = *options;
    let mut trial = Trial::new(nodes.into(), range.into(), speed.into(), seed);
    (trial.times, trial.config.spread) =
        ([BEFORE, BEFORE + seconds, BEFORE + seconds + AFTER], options.spread());
    let mut runs = [false, true].map(|repairs| {
        trial.config.repairs = repairs;
        trial.clone().start()
    });
    let draws = format == Format::Text && options.page.is_none() && io::stdout().is_terminal();
    let (mut screen, mut pictures) = (draws.then(map::Screen::open).transpose()?, Vec::new());
    for second in 1..=trial.times[2] {
        for run in &mut runs {
            while run.swarm.seconds() < f64::from(second) && run.step() {}
        }
        let picture = Picture::of(&runs);
        if let Some(screen) = &mut screen {
            screen.draw(second, &picture, &runs[0].swarm.links, trial.movement.side)?;
        }
        tokio::time::sleep(if draws { SHOWN } else { Duration::ZERO }).await;
        pictures.push(picture);
    }
    drop(screen);
    if let Some(file) = &options.page {
        let side = trial.movement.side;
        let film = json!({ "side": side, "range": range, "speed": speed, "pictures": pictures });
        std::fs::write(file, PAGE.replacen("FILM", &film.to_string(), 1))
            .with_context(|| format!("cannot write {}", file.display()))?;
        format.say(&format!("open {} in a browser", file.display()));
    }
    let endings = [0, 1].map(|at| {
        let it = runs[at].outcome();
        let least = it.received.iter().copied().min().unwrap_or(0);
        Ending {
            name: TITLES[at],
            sent: it.sent,
            mean: it.mean,
            least,
            possible: it.possible,
            bytes_per_second: it.bytes_per_second,
        }
    });
    format.print(&json!({ "runs": endings }), |_| {
        let row = |it: &Ending| {
            let numbers =
                [it.sent as f64, it.possible, it.mean, it.least as f64, it.bytes_per_second];
            [it.name.into()]
                .into_iter()
                .chain(numbers.map(|number| format!("{number:.0}")))
                .collect()
        };
        let header =
            ["simulated", "sent", "within reach", "mean member got", "least member", "B/s a node"];
        table(&header, &endings.each_ref().map(row))
    })?;
    Ok(Verdict::Good)
}
