//! The demo with a console. It streams messages without end, while the user sets how many members
//! sleep, for how long, and how many packets are lost. The controller is a member of the group
//! itself, so the console's other pages show the group, too.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::Serialize;
use spinglass::Node;
use spinglass_demo::internal::{BIN, Demo, MEMBERS_MAX, PROGRESS_MS, sleepers_of, with_regions};
use spinglass_doors::http;
use spinglass_doors::http::experiment::{Experiment, Knobs, Moment, Status as State};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::member::protocol::{Order, Progress, Setup};
use crate::member::{self, HEADER_BYTES};
use crate::network::Spread;
use crate::output::{Format, Verdict};
use crate::ports;
use crate::processes::Processes;
use crate::sleepers::Sleepers;
use crate::statistics::mean;

/// The demo's send rate in messages per second. The rate and the message size follow [Birman et al.
/// 1999, figure 3].
const RATE: f64 = 200.0;
const MESSAGE_BYTES: usize = 7_168;
/// The maximum number of samples in the console's throughput chart, which covers two minutes.
const MOMENTS_MAX: usize = 240;
/// The number of samples over which the delivery rate of periodically paused members is averaged,
/// since they deliver in bursts on resuming.
const BURST_BINS: usize = 10;
/// The name and SQL of a summary function that the demo installs, so that the console has one to
/// show.
const SUMMARY: (&str, &str) = ("load", "SELECT AVG(load) AS load, MAX(load) AS most FROM zone");

const _: () = assert!(MESSAGE_BYTES > HEADER_BYTES);

/// The startup output of `demo --console --json`: the console's URL and the number of members.
#[derive(Debug, Serialize)]
struct Begun {
    console: String,
    members: usize,
}

/// Runs the demo with the console until it is interrupted.
///
/// # Errors
/// The members can't be run, a member ends, or the listener can't be opened.
pub(crate) async fn run(options: &Demo, format: Format) -> Result<Verdict> {
    let knobs = Knobs { sleepers: options.sleepers, asleep: options.asleep, loss: options.loss };
    let knobs = knobs.check().map_err(anyhow::Error::msg)?;
    let spread = Spread::choose(options.mode)?;
    let count = usize::from(options.members.unwrap_or(MEMBERS_MAX));
    let listener = ports::HTTP.open(options.http, false, false).await?;
    let listener = listener.context("no port is free for the console")?;
    let at = format!("http://{}/#/experiment", listener.local_addr()?);
    format.say(&format!(
        "starting {count} members as processes on loopback; packets go by {}",
        spread.name()
    ));
    let setup = Setup {
        drop_probability: options.loss,
        progress_ms: PROGRESS_MS,
        finds_pace: true,
        ..with_regions(spread.setup(None))
    };
    let mut processes = Processes::start(count, &setup).await?;
    let node = Arc::new(join(&processes, &setup).await?);
    let mut lab = Lab::begin(&mut processes, knobs, options.seed).await?;
    let (state, states) = watch::channel(lab.state(&processes));
    let (turn, mut turned) = watch::channel(knobs);
    // These tasks end with the command.
    let mut tasks = JoinSet::new();
    tasks.spawn(http::serve(listener, Arc::downgrade(&node), settings(states, turn)));
    let begun = Begun { console: at, members: count };
    format.print(&begun, |begun| format!("look at {}\nCtrl-C ends it\n", begun.console))?;
    loop {
        processes.watch_until(Instant::now() + BIN).await?;
        if turned.has_changed().context("the console's server has ended")? {
            let knobs = *turned.borrow_and_update();
            lab.turn(&mut processes, knobs).await?;
        }
        lab.sample(&processes);
        state.send_replace(lab.state(&processes));
    }
}

/// Starts a node in this process that joins the demo's members, so that the console can show them.
async fn join(processes: &Processes, setup: &Setup) -> Result<Node> {
    let setup = Setup { seeds: processes.addresses(), drop_probability: 0.0, ..setup.clone() };
    Ok(member::builder(&setup).name("console").start().await?)
}

/// Builds the HTTP settings of the demo's console, which let any local user change the experiment's
/// parameters without a token.
fn settings(state: watch::Receiver<State>, knobs: watch::Sender<Knobs>) -> http::Settings {
    let (_, token) = watch::channel(None);
    let experiment = Some(Experiment { told: state, knobs });
    http::Settings {
        has_seeds: true,
        token,
        is_open: true,
        claims: Arc::new(|_| ()),
        experiment,
        store: None,
        keeper: None,
        dns: spinglass_doors::dns::Counts::default(),
    }
}

/// The state of the interactive console demo: its adjustable parameters, paused members and
/// throughput samples.
struct Lab {
    begun: Instant,
    knobs: Knobs,
    seed: u64,
    sleepers: Sleepers,
    sleeping: Vec<usize>,
    /// Each member's report at the last poll.
    before: Vec<Report>,
    /// Recent samples of the mean delivery rate of the periodically paused members, for a moving
    /// average.
    bursts: VecDeque<f64>,
    moments: VecDeque<Moment>,
}

/// A member's progress, and when it was reported.
struct Report {
    progress: Progress,
    at: Instant,
}

impl Lab {
    async fn begin(processes: &mut Processes, knobs: Knobs, seed: u64) -> Result<Self> {
        for member in 0..processes.count() {
            let load = 0.1 + (member * 7 % 32) as f64 / 100.0;
            processes.order(member, &Order::Load { load }).await?;
        }
        let (name, sql) = SUMMARY;
        processes.order(0, &Order::Install { name: name.into(), sql: sql.into() }).await?;
        processes.begin_step(BIN).await?;
        let count = u64::MAX;
        let emit = Order::Emit { count, bytes: MESSAGE_BYTES, rate: RATE, tick_us: 0 };
        processes.order(0, &emit).await?;
        let sleeping = sleepers_of(processes, knobs.sleepers);
        Ok(Self {
            begun: Instant::now(),
            knobs,
            seed,
            sleepers: put_to_sleep(processes, &sleeping, knobs, seed),
            sleeping,
            before: Vec::new(),
            bursts: VecDeque::new(),
            moments: VecDeque::new(),
        })
    }

    async fn turn(&mut self, processes: &mut Processes, knobs: Knobs) -> Result<()> {
        if knobs.loss != self.knobs.loss {
            processes.order_all(&Order::Drop { share: knobs.loss }).await?;
        }
        if (knobs.sleepers, knobs.asleep) != (self.knobs.sleepers, self.knobs.asleep) {
            self.sleeping = sleepers_of(processes, knobs.sleepers);
            self.seed += 1;
            // Wakes the old sleepers first: the new ones start before the old ones are dropped.
            self.sleepers.wake();
            self.sleepers = put_to_sleep(processes, &self.sleeping, knobs, self.seed);
        }
        self.knobs = knobs;
        Ok(())
    }

    /// Appends a sample of delivery, repair and gap rates, computed from the members' latest
    /// progress reports.
    fn sample(&mut self, processes: &Processes) {
        let reports = processes.progress_with_times();
        let now = reports.map(|(progress, at)| Report { progress: progress.clone(), at }).collect();
        let before = std::mem::replace(&mut self.before, now);
        if before.is_empty() {
            return;
        }
        let receivers = self.before.iter().zip(&before).enumerate().skip(1);
        let (sleepers, healthy): (Vec<_>, Vec<_>) =
            receivers.partition(|(member, _)| self.sleeping.contains(member));
        let grown = |of: fn(&Progress) -> u64| {
            let pairs = sleepers.iter().chain(&healthy);
            let grown = pairs
                .map(|(_, (now, before))| of(&now.progress).saturating_sub(of(&before.progress)));
            grown.sum::<u64>() as f64 / BIN.as_secs_f64()
        };
        let rates: Vec<f64> = healthy.iter().map(|(_, (now, before))| rate(now, before)).collect();
        let slept: u64 = sleepers.iter().map(|(_, (now, before))| delivered(now, before)).sum();
        let slept = slept as f64 / sleepers.len().max(1) as f64 / BIN.as_secs_f64();
        self.bursts.push_back(slept);
        if self.bursts.len() > BURST_BINS {
            self.bursts.pop_front();
        }
        if self.moments.len() == MOMENTS_MAX {
            self.moments.pop_front();
        }
        self.moments.push_back(Moment {
            at: self.begun.elapsed().as_secs_f64(),
            offered: RATE,
            healthy_least: rates.iter().copied().reduce(f64::min),
            healthy: (!rates.is_empty()).then(|| mean(&rates)),
            sleeping: (!sleepers.is_empty()).then(|| mean(self.bursts.make_contiguous())),
            repairs: grown(|progress| progress.repairs_received),
            gaps: grown(|progress| progress.gaps),
        });
    }

    fn state(&self, processes: &Processes) -> State {
        State {
            members: processes.count(),
            sleepers: self.sleeping.len(),
            knobs: self.knobs,
            most: Knobs::MOST,
            moments: self.moments.iter().copied().collect(),
        }
    }
}

fn put_to_sleep(processes: &Processes, sleeping: &[usize], knobs: Knobs, seed: u64) -> Sleepers {
    let pids = processes.pids();
    let pids = sleeping.iter().filter_map(|member| pids.get(*member).copied()).collect();
    Sleepers::start(pids, knobs.asleep, seed)
}

const fn delivered(now: &Report, before: &Report) -> u64 {
    now.progress.messages.saturating_sub(before.progress.messages)
}

/// Messages per second that a healthy member delivered between two reports.
fn rate(now: &Report, before: &Report) -> f64 {
    // Delayed reports arrive close together, but each still covers a whole interval.
    let least = Duration::from_millis(PROGRESS_MS);
    let time = now.at.duration_since(before.at).max(least);
    delivered(now, before) as f64 / time.as_secs_f64()
}
