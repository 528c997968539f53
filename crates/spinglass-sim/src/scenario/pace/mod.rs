//! Pace: do senders find the rate that their group can take, and keep to it?
//!
//! Some members publish as much as they may. The *best fixed rate* is found by bisection: at that
//! pace most healthy members get everything in time. Then the same group runs again, with senders
//! that find their pace themselves.

mod course;
mod group;
mod meter;
mod play;

use serde::Serialize;
use spinglass_core::Load;

use course::Course;
use group::{Group, Pace};

/// Parameters of the flow control experiment, which tests whether senders find the rate that their
/// group can sustain. Fractions are from 0 to 1.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Number of members that publish.
    pub senders: usize,
    /// Seconds between the starts of two senders.
    pub stagger_seconds: f64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// Whether to use IP multicast instead of trees.
    pub multicast: bool,
    /// The number of simulated CPU cores that all members share. With 0, each member has its own
    /// core.
    pub cores: u32,
    /// The speed of the simulated CPUs, relative to the real CPU on which processing costs were
    /// measured.
    pub speed: f64,
    /// The size of each member's socket buffer, in bytes.
    pub socket_bytes: usize,
    /// The network's loss, latency and bandwidth, which are the same for all members.
    pub network: Conditions,
    /// The faults injected into some members, such as pauses, slow CPUs or disconnection.
    pub trouble: Trouble,
    /// An optional period during which all simulated CPUs are slowed down.
    pub fall: Option<Fall>,
    /// The offered loads to simulate, one run each, as multiples of the highest sustainable fixed
    /// rate. 0 means publishing as fast as the senders accept.
    pub offers: Vec<f64>,
    /// The duration of each run, in simulated seconds.
    pub seconds: u32,
    /// The baseline against which the throughput under flow control is compared.
    pub beside: Beside,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// The baseline against which the send rate found by flow control is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Beside {
    /// Compares with the highest fixed send rate that the same group sustains.
    Best,
    /// Compares with the rate that flow control finds in a group without loss or injected faults.
    Calm,
    /// Measures no baseline, and makes no comparison.
    Nothing,
}

/// The simulated network's loss, round-trip time and link bandwidth.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Conditions {
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// Whether datagram loss is concentrated in 50 ms bursts that cover a tenth of the time.
    pub bursts: bool,
    /// Milliseconds of a trip to another member and back.
    pub trip_ms: f64,
    /// Bytes per second that each member's link carries to it; 0: no limit.
    pub link_rate: u64,
}

/// The faults injected into some members. Senders get none, and each other member gets at most one.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Trouble {
    /// The fraction of members that pause during random 100 ms slots.
    pub asleep: f64,
    /// The probability that an intermittently paused member is paused during a given 100 ms slot.
    pub probability: f64,
    /// The share of members with slow processors of their own.
    pub slow: f64,
    /// The speed of the slow processors, as a share of the normal speed.
    pub slow_speed: f64,
    /// The share of hostile members.
    pub hostile: f64,
    /// The answer that hostile members give when a sender asks whether they keep up.
    pub claim: Claim,
    /// The share of members that are cut off for `CUT_SECONDS`, after `CUT_AFTER_SECONDS`.
    pub cut_off: f64,
}

impl Default for Trouble {
    fn default() -> Self {
        Self {
            asleep: 0.0,
            probability: 0.5,
            slow: 0.0,
            slow_speed: 0.1,
            hostile: 0.0,
            claim: Claim::Strained,
            cut_off: 0.0,
        }
    }
}

/// The false feedback that hostile members give when a sender's flow control asks whether they keep
/// up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Claim {
    /// Hostile members claim to be heavily overloaded.
    Strained,
    /// Hostile members claim to keep up.
    Calm,
    /// Hostile members send no flow control feedback.
    Nothing,
}

/// Seconds after which some members are cut off.
pub(crate) const CUT_AFTER_SECONDS: f64 = 5.0;
/// Seconds for which members stay cut off.
pub(crate) const CUT_SECONDS: f64 = 10.0;

/// A period during which all simulated CPUs are slowed down.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Fall {
    /// Seconds until the slowdown begins.
    pub after_seconds: f64,
    /// The duration of the slowdown, in seconds.
    pub seconds: f64,
    /// The CPU speed during the slowdown, as a fraction of the normal speed.
    pub to: f64,
}

/// The result of one run at a fixed send rate, in the search for the highest rate that the group
/// sustains.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Trial {
    /// The combined send rate of all senders, in bytes per second.
    pub rate: u64,
    /// Whether the group sustained the send rate: at least 95 % of the healthy members received
    /// every message, and 99 % of deliveries took at most a second.
    pub holds: bool,
    /// Bytes of messages per second that a healthy member got.
    pub got: f64,
}

/// Results of an experiment. Rates are bytes of messages per second at a healthy member.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// The baseline throughput, in bytes per second: that at the best fixed rate, or that of the
    /// group without faults. 0 if there is no baseline.
    pub reference: f64,
    /// The fixed-rate runs made while searching for the highest rate that the group sustains.
    pub trials: Vec<Trial>,
    /// The results for each offered load in `Parameters::offers`.
    pub runs: Vec<Found>,
}

/// Results of a run in which flow control sets the send rates. Times are in seconds, and `None`
/// means that the event did not happen.
#[derive(Debug, Clone, Serialize)]
pub struct Found {
    /// The offered load, as a multiple of the best fixed rate: see [`Parameters::offers`].
    pub offer: f64,
    /// Seconds until a healthy member's throughput first averaged 90 % of the baseline for one
    /// second.
    pub find_seconds: Option<f64>,
    /// A healthy member's mean throughput in bytes per second, after the first five seconds and
    /// before any CPU slowdown.
    pub rate: f64,
    /// The mean throughput divided by the baseline, or by the offered load if that is lower.
    pub share: Option<f64>,
    /// The fraction of datagrams dropped by full socket buffers and link queues in the first five
    /// seconds.
    pub early_loss: f64,
    /// The number of packets that healthy members lost permanently.
    pub gaps: u64,
    /// Messages that healthy members lost silently: neither delivered nor reported in a gap notice.
    pub untold: u64,
    /// The longest time, in seconds, for which a healthy member received no message.
    pub stall_seconds: f64,
    /// How evenly the senders shared the rate in the worst five seconds, from five seconds after
    /// the last of them began [Jain's index].
    pub fairness: f64,
    /// Seconds from the start of the CPU slowdown until the send rate had dropped to the remaining
    /// capacity.
    pub below_seconds: Option<f64>,
    /// Seconds from the end of the CPU slowdown until a healthy member's throughput again averaged
    /// 90 % of the baseline for one second.
    pub back_seconds: Option<f64>,
    /// The number of times that flow control lowered a sender's rate.
    pub brakes: u64,
    /// Descriptions of the flow control invariants that the run violated.
    pub violations: Vec<String>,
}

/// The duration, in seconds, of each run in the search for the best fixed send rate.
const TRIAL_SECONDS: u32 = 6;
/// The lowest send rate that flow control sets, in bytes per second. Also the lower bound of the
/// search for the best fixed rate.
const FLOOR: u64 = 64 << 10;
/// The highest fixed rate that is tried.
const FASTEST: u64 = 64 << 20;
/// The fraction of the baseline throughput at which flow control counts as having found the right
/// rate.
const FOUND: f64 = 0.9;
/// The number of initial 100 ms slots that are excluded from the mean throughput and from the
/// fairness among senders.
const EARLY: usize = 50;

/// Measures the baseline throughput, then runs the group under flow control at each offered load
/// and compares the results.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let mut trials = Vec::new();
    let reference = match parameters.beside {
        Beside::Best => best(parameters, &mut trials, &mut |part| progress(part / 2.0)),
        Beside::Calm => {
            let calm = Parameters {
                network: Conditions { loss: 0.0, bursts: false, ..parameters.network },
                trouble: Trouble::default(),
                ..parameters.clone()
            };
            let group = Group { parameters: &calm, pace: Pace::Found, offer: f64::INFINITY };
            group.run(parameters.seconds, &mut |part| progress(part / 2.0)).rate(EARLY..usize::MAX)
        }
        Beside::Nothing => 0.0,
    };
    let runs = parameters.offers.len().max(1) as f64;
    let found = parameters.offers.iter().enumerate().map(|(run, offer)| {
        let mut progress = |part| progress(0.5 + (run as f64 + part) / runs / 2.0);
        let rate = if *offer > 0.0 { offer * reference } else { f64::INFINITY };
        let group = Group { parameters, pace: Pace::Found, offer: rate };
        let course = group.run(parameters.seconds, &mut progress);
        parameters.judge(*offer, reference, &course)
    });
    let runs = found.collect();
    Report { parameters: parameters.clone(), reference, trials, runs }
}

/// Finds the highest fixed send rate that the group sustains, by bisection over the rates that
/// [`Load`] can represent. Returns the throughput at that rate.
fn best(parameters: &Parameters, trials: &mut Vec<Trial>, progress: &mut dyn FnMut(f64)) -> f64 {
    let (mut holds, mut fails) = (Load::of(FLOOR).0, Load::of(FASTEST).0 + 1);
    let steps = f64::from(fails - holds).log2();
    let mut best = 0.0;
    while fails - holds > 1 {
        let middle = holds.midpoint(fails);
        let rate = Load(middle).bytes_per_second();
        let group = Group { parameters, pace: Pace::Fixed(rate), offer: f64::INFINITY };
        let course = group.run(TRIAL_SECONDS, &mut |_| ());
        let trial =
            Trial { rate, holds: course.is_whole(), got: course.rate(EARLY / 5..usize::MAX) };
        if trial.holds {
            (holds, best) = (middle, trial.got);
        } else {
            fails = middle;
        }
        trials.push(trial);
        progress((trials.len() as f64 / steps).min(1.0));
    }
    best
}

impl Parameters {
    /// Computes a flow control run's results from its measurements, relative to the baseline
    /// throughput `reference`.
    fn judge(&self, offer: f64, reference: f64, course: &Course) -> Found {
        let is_known = reference > 0.0;
        let reach = if offer > 0.0 { offer.min(1.0) } else { 1.0 } * reference;
        let found = |from: usize| {
            let from = course.reaches(from, reach * FOUND).filter(|_| is_known)?;
            Some(from as f64 / 10.0)
        };
        let (from, until) = self.fall.map_or((usize::MAX, usize::MAX), |fall| {
            let tenth = |seconds: f64| (seconds * 10.0) as usize;
            (tenth(fall.after_seconds), tenth(fall.after_seconds + fall.seconds))
        });
        let rate = course.rate(EARLY..from);
        let below = self.fall.filter(|_| is_known).and_then(|fall| {
            // The pace counts packets, the reference messages only.
            let pace = course.pace(from.saturating_sub(10)..from) / rate * reference * fall.to;
            course.falls(from, pace)
        });
        let last_start = self.stagger_seconds * self.senders.saturating_sub(1) as f64;
        Found {
            offer,
            find_seconds: found(0),
            rate,
            share: is_known.then_some(rate / reach),
            early_loss: course.early_loss,
            gaps: course.gaps,
            untold: course.unreported,
            stall_seconds: course.stall_seconds,
            fairness: course.fairness((last_start * 10.0) as usize + EARLY),
            below_seconds: below.map(|at| (at - from) as f64 / 10.0),
            back_seconds: self.fall.and_then(|_| found(until)).map(|at| at - until as f64 / 10.0),
            brakes: course.brakes,
            violations: course.violations.clone(),
        }
    }
}
