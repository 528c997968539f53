//! `spinglass bench`: measures the multicast on this machine, and raw UDP for comparison.

mod multicast;
mod udp;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};

use crate::fabric::DATAGRAM_BYTES_MAX;
use crate::measure::positive;
use crate::network::Mode;
use crate::output::{Format, Verdict};
use crate::plan::group_size;
use crate::search::Sender;
use crate::testbed::Network;

/// The subcommands of `spinglass bench`, which benchmark multicast and raw UDP.
#[derive(Debug, Subcommand)]
pub(crate) enum Bench {
    /// Throughput, latency, processor time and bytes of the multicast, compared with raw UDP
    Multicast(Options),
    /// Raw UDP fan-out alone: no protocol, nothing signed, nothing repaired
    Udp(Options),
}

/// Options of every benchmark.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass bench multicast --members 32 --network bridge --sender eager
  spinglass bench multicast --members 32 --size 1024
  spinglass bench multicast --members 8,16,32,64 --size 100,1024,7168 --datagram 1200
  spinglass bench multicast --members 32 --sender eager,steady
  spinglass bench multicast --members 32 --certified
  spinglass bench multicast --members 8,16,32 --sender eager --ordered
  spinglass bench udp --members 32 --size 1024 --json

Members are local processes; the first one sends, everything signed and encrypted. The rate is
the highest one, found by a search of steps of 2 s and confirmed by a longer run, at which every
member has every message within 0.25 s of its publication. An eager sender finds it by itself.
Processor time is of all processes.

Eager and steady senders have the default pace, as in any program; 'queued' is how long messages
waited for it (p50), 'held' the longest time for which publishing was held back.")]
pub(crate) struct Options {
    /// Members, one of which sends
    #[arg(long, value_delimiter = ',', default_value = "32", value_parser = group_size)]
    members: Vec<usize>,
    /// Bytes per message
    #[arg(long, value_delimiter = ',', default_value = "1024")]
    size: Vec<usize>,
    /// The largest datagram in bytes, or `largest`: a member's default on this network
    #[arg(long, value_delimiter = ',', default_value = "largest", value_parser = datagram)]
    datagram: Vec<Datagram>,
    /// The network between the members
    #[arg(long, value_enum, default_value_t = Network::Loopback)]
    network: Network,
    /// How packets are spread
    #[arg(long, value_enum, default_value_t = Mode::Auto)]
    mode: Mode,
    /// How the sender publishes
    #[arg(long, value_enum, value_delimiter = ',', default_value = "batches")]
    sender: Vec<Sender>,
    /// Seconds of a step of the search; the confirming run takes twice as long
    #[arg(long, default_value_t = 2.0, value_parser = positive)]
    seconds: f64,
    /// Milliseconds between batches, whose messages share a signature. The latency run sends each
    /// message at its own time
    #[arg(long, default_value_t = 10)]
    tick_ms: u64,
    /// Messages of the latency run, at 200 a second; 0 leaves it out
    #[arg(long, default_value_t = 2000)]
    latency_messages: u64,
    /// Members have certificates and rules, and get the link key by them, instead of a common key
    #[arg(long)]
    certified: bool,
    /// Deliver all messages in total order, through an ordered group
    #[arg(long)]
    ordered: bool,
    /// Only measure the latency
    #[arg(long)]
    latency_only: bool,
}

/// The value of `--datagram`: the maximum datagram size in bytes, or `None` for the network's
/// default.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Datagram(Option<usize>);

fn datagram(text: &str) -> Result<Datagram, String> {
    if text == "largest" {
        return Ok(Datagram(None));
    }
    let (low, high) = (spinglass_core::DATAGRAM_BYTES_MIN, spinglass_core::DATAGRAM_BYTES_MAX);
    let bytes = text.parse().map_err(|_| "give a number of bytes, or `largest`".to_owned())?;
    let ok = (low..=high).contains(&bytes);
    if ok { Ok(Datagram(Some(bytes))) } else { Err(format!("bytes lie between {low} and {high}")) }
}

/// Runs the selected benchmark, multicast or raw UDP, and prints its results.
///
/// # Errors
/// The processes can't be run.
pub(crate) async fn run(bench: &Bench, format: Format) -> Result<Verdict> {
    let (Bench::Multicast(options) | Bench::Udp(options)) = bench;
    let fits = |datagram: &Datagram| datagram.0.is_none_or(|bytes| bytes <= DATAGRAM_BYTES_MAX);
    ensure!(
        options.network == Network::Loopback || options.datagram.iter().all(fits),
        "--datagram: the bridge carries at most {DATAGRAM_BYTES_MAX} bytes"
    );
    match bench {
        Bench::Multicast(options) => multicast::run(options, format).await,
        Bench::Udp(options) => udp::run(options, format).await,
    }
}
