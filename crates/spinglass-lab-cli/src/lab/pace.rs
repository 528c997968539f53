//! `spinglass lab pace`: do senders find the rate that their group can sustain?

use anyhow::Result;
use clap::builder::TypedValueParser;
use clap::{Args, ValueEnum};
use spinglass_sim::scenario::pace::{
    Beside, Claim, Conditions, Fall, Found, Parameters, Report, Trouble, run,
};

use crate::output::{Format, Verdict, table};
use crate::plan::{group_size, share};

/// The baseline against which `lab pace` compares the send rate that flow control settles on.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum Reference {
    /// The best fixed rate of the same group
    Best,
    /// The found pace of a group without loss and trouble
    Calm,
    /// Nothing
    Nothing,
}

/// The flow-control feedback that simulated hostile members give to senders.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum Said {
    /// Claim to be overloaded
    Strained,
    /// Claim to keep up
    Calm,
    /// Give no feedback
    Nothing,
}

/// Command-line options of `spinglass lab pace`, which simulates flow control.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab pace                                    32 members with a slow processor each
  spinglass lab pace --members 64 --cores 2 --speed 1   64 members on two processors
  spinglass lab pace --fall-to 0.25 --seconds 30
  spinglass lab pace --asleep 0.3 --beside calm")]
pub(crate) struct Pace {
    /// Group size
    #[arg(long, default_value_t = 32, value_parser = group_size)]
    members: usize,
    /// Members that publish
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    senders: u32,
    /// Seconds between the starts of two senders
    #[arg(long, default_value_t = 1.0)]
    stagger: f64,
    /// Bytes of a message
    #[arg(long, default_value_t = 1024, value_parser = message_size())]
    size: u32,
    /// Use IP multicast instead of trees
    #[arg(long)]
    multicast: bool,
    /// Processors that all members share; 0: each has one of its own
    #[arg(long, default_value_t = 0)]
    cores: u32,
    /// The processors' speed; 1 is a core of a server
    #[arg(long, default_value_t = 0.01, value_parser = positive_share)]
    speed: f64,
    /// Bytes that a socket holds
    #[arg(long, default_value_t = 212_992)]
    socket: usize,
    /// The share of datagrams that is lost
    #[arg(long, default_value = "0", value_parser = share)]
    loss: f64,
    /// Lose datagrams in bursts
    #[arg(long)]
    bursts: bool,
    /// Milliseconds to another member and back; 0: a local network
    #[arg(long, default_value_t = 0.0)]
    trip: f64,
    /// Bytes per second that each member's link carries in each direction; 0: no limit
    #[arg(long, default_value_t = 0)]
    link: u64,
    /// The share of members that sleep
    #[arg(long, default_value = "0", value_parser = share)]
    asleep: f64,
    /// The share of all slots of 100 ms in which they sleep
    #[arg(long, default_value = "0.5", value_parser = share)]
    probability: f64,
    /// The share of members with slower processors
    #[arg(long, default_value = "0", value_parser = share)]
    slow: f64,
    /// The speed of the slower processors, as a share of the others'
    #[arg(long, default_value = "0.1", value_parser = positive_share)]
    slow_speed: f64,
    /// The share of hostile members
    #[arg(long, default_value = "0", value_parser = share)]
    hostile: f64,
    /// The feedback that hostile members give to senders
    #[arg(long, value_enum, default_value_t = Said::Strained)]
    claim: Said,
    /// The share of members that are cut off for ten seconds
    #[arg(long, default_value = "0", value_parser = share)]
    cut_off: f64,
    /// The share of their speed that all processors keep from the 10th to the 15th second
    #[arg(long, value_parser = positive_share)]
    fall_to: Option<f64>,
    /// Offered rates, as multiples of the reference, in a run each; 0: all that senders accept
    #[arg(long, value_delimiter = ',', default_value = "0")]
    offers: Vec<f64>,
    /// Seconds of a run
    #[arg(long, default_value_t = 35, value_parser = clap::value_parser!(u32).range(1..=3600))]
    seconds: u32,
    /// The baseline with which the resulting rate is compared
    #[arg(long, value_enum, default_value_t = Reference::Best)]
    beside: Reference,
    /// The random seed
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Returns the parser for the `--size` option, which accepts message sizes from 20 bytes (room for
/// the numbers embedded in each test message) to 1 MiB.
fn message_size() -> impl TypedValueParser<Value = u32> {
    clap::value_parser!(u32).range(20..=1 << 20)
}

/// Parses a fraction that is greater than 0 and at most 1.
fn positive_share(text: &str) -> Result<f64, String> {
    let share = text.parse::<f64>().ok().filter(|share| *share > 0.0 && *share <= 1.0);
    share.ok_or_else(|| "it must be above 0, and 1 at most".to_owned())
}

/// The start time and duration, in seconds, of the simulated CPU slowdown that `--fall-to` enables.
const FALL: (f64, f64) = (10.0, 5.0);

impl Pace {
    fn parameters(&self) -> Parameters {
        let (after_seconds, seconds) = FALL;
        Parameters {
            members: self.members,
            senders: (self.senders as usize).min(self.members),
            stagger_seconds: self.stagger,
            bytes: self.size as usize,
            multicast: self.multicast,
            cores: self.cores,
            speed: self.speed,
            socket_bytes: self.socket,
            network: Conditions {
                loss: self.loss,
                bursts: self.bursts,
                trip_ms: self.trip,
                link_rate: self.link,
            },
            trouble: Trouble {
                asleep: self.asleep,
                probability: self.probability,
                slow: self.slow,
                slow_speed: self.slow_speed,
                hostile: self.hostile,
                claim: match self.claim {
                    Said::Strained => Claim::Strained,
                    Said::Calm => Claim::Calm,
                    Said::Nothing => Claim::Nothing,
                },
                cut_off: self.cut_off,
            },
            fall: self.fall_to.map(|to| Fall { after_seconds, seconds, to }),
            offers: self.offers.clone(),
            seconds: self.seconds,
            beside: match self.beside {
                Reference::Best => Beside::Best,
                Reference::Calm => Beside::Calm,
                Reference::Nothing => Beside::Nothing,
            },
            seed: self.seed,
        }
    }
}

/// Runs `lab pace`, which simulates flow control finding a group's sustainable rate. It passes if
/// no invariant was violated.
///
/// # Errors
/// Standard output can't be written.
pub(super) fn pace(options: &Pace, format: Format) -> Result<Verdict> {
    let bar = format.bar(100);
    let report = run(&options.parameters(), &mut |part| bar.set_position((part * 100.0) as u64));
    bar.finish_and_clear();
    format.print(&report, text)?;
    Ok(report.runs.iter().all(|found| found.violations.is_empty()).into())
}

fn text(report: &Report) -> String {
    let header = [
        "offered",
        "KB/s",
        "share",
        "found s",
        "early loss",
        "gaps",
        "stall s",
        "even",
        "below s",
        "back s",
        "brakes",
    ];
    let seconds =
        |value: Option<f64>| value.map_or_else(|| "-".to_owned(), |value| format!("{value:.1}"));
    let row = |found: &Found| {
        vec![
            if found.offer > 0.0 { format!("{} times", found.offer) } else { "all".to_owned() },
            format!("{:.0}", found.rate / 1e3),
            found.share.map_or_else(|| "-".to_owned(), |share| format!("{share:.3}")),
            seconds(found.find_seconds),
            format!("{:.2} %", found.early_loss * 100.0),
            (found.gaps + found.untold).to_string(),
            format!("{:.2}", found.stall_seconds),
            format!("{:.3}", found.fairness),
            seconds(found.below_seconds),
            seconds(found.back_seconds),
            found.brakes.to_string(),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    let violations = report.runs.iter().flat_map(|found| &found.violations);
    let violations: String =
        violations.map(|violation| format!("VIOLATED {violation}\n")).collect();
    let reference = match report.parameters.beside {
        Beside::Best => "best fixed rate",
        Beside::Calm => "found without trouble",
        Beside::Nothing => "reference",
    };
    let of_reference = format!("{reference}: {:.0} KB/s to each member\n", report.reference / 1e3);
    violations + &of_reference + &table(&header, &rows)
}
