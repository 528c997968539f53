//! `spinglass demo`: streams a real file to dozens of processes, while some sleep and packets are
//! lost. Meanwhile a table of three regions follows changes in one of them.

use std::io::{self, BufRead as _, IsTerminal as _};
use std::mem::replace;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use spinglass_cli_common::member::protocol::{Order, Setup, Tally};
use spinglass_cli_common::network::{Mode, Spread};
use spinglass_cli_common::output::{Format, Verdict};
use spinglass_cli_common::plan::share;
use spinglass_cli_common::processes::Processes;
use spinglass_cli_common::sleepers::Sleepers;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::continents::{self, Continents};
use crate::display::Display;
use crate::report::Report;
use crate::sample::Sample;
use crate::scale::Capacity;
use crate::table::{self, TablePart};
use crate::{plot, temporary};

/// Command-line options of `spinglass demo`, which streams a file to many local processes.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass demo                               as many processes as the machine carries
  spinglass demo --file big.iso --members 16
  tail -f /var/log/syslog | spinglass demo     the file, then what comes in live
  spinglass demo --loss 0.2 --asleep 0.5       more loss and longer pauses
  spinglass demo --wan                         across three emulated continents
  spinglass demo --json | jq .verified
  spinglass demo --console                     a page with sliders, until Ctrl-C

The machine is measured for a second; it gets 32 members if it is idle and has two processors or
more, and 8 at least. One member sends; the others receive. A quarter of them are stopped and
continued (SIGSTOP, SIGCONT) in random slots of 100 ms; every member drops 5 % of the packets that
reach it. One sleeper also receives nothing at all for a third of the time. Healthy members must end
with the whole file, by its BLAKE3 hash; sleepers with the whole file, or a notice of every gap.

Meanwhile the members are agents of three regions. A summary is installed, one machine's load
changes, and the table's root must follow, as another region's member sees it.")]
pub struct Demo {
    /// How many members, each a process [default: 8 to 32, as many as the machine can run]
    #[arg(long, value_parser = clap::value_parser!(u16).range(2..=256))]
    pub members: Option<u16>,
    /// The file to stream [default: 2 MB of generated data]
    #[arg(long)]
    file: Option<PathBuf>,
    /// How long the file takes, in seconds: it is paced accordingly
    #[arg(long, default_value_t = 12.0, value_parser = seconds)]
    pub(crate) seconds: f64,
    /// The share of packets that each member drops
    #[arg(long, default_value_t = 0.05, value_parser = share)]
    pub loss: f64,
    /// The share of members that are stopped and continued
    #[arg(long, default_value_t = 0.25, value_parser = share)]
    pub sleepers: f64,
    /// The share of slots in which a sleeper is stopped
    #[arg(long, default_value_t = 0.5, value_parser = share)]
    pub asleep: f64,
    /// Stream without end, and serve a page with the results and sliders for sleepers and loss
    #[arg(long, conflicts_with_all = ["file", "seconds", "svg", "live_seconds"])]
    pub console: bool,
    /// Publish to a journal on three agents, kill its leader, and read all messages again
    #[arg(long, conflicts_with_all = ["console", "wan", "file", "members", "svg"])]
    pub journal: bool,
    /// Put the three regions on emulated continents, with long links of 20 Mbit/s between them
    #[arg(long, conflicts_with_all = ["console", "mode"])]
    wan: bool,
    /// The page's address, on this machine [default: 127.0.0.1:7780, or any port if that is taken]
    #[arg(long, value_name = "ADDRESS:PORT", requires = "console")]
    pub http: Option<SocketAddr>,
    /// How packets are spread
    #[arg(long, value_enum, default_value_t = Mode::Auto)]
    pub mode: Mode,
    /// The file for the drawing [default: spinglass-demo.svg among the temporary files]
    #[arg(long)]
    svg: Option<PathBuf>,
    /// Seconds for which to stream live lines from standard input after the file
    #[arg(long, default_value_t = 5.0, value_parser = seconds)]
    live_seconds: f64,
    /// The random seed of the times at which members sleep
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

fn seconds(text: &str) -> Result<f64, String> {
    let seconds: f64 = text.parse().map_err(|error| format!("{error}"))?;
    let ok = (0.0..=3600.0).contains(&seconds);
    if ok { Ok(seconds) } else { Err("seconds lie between 0 and 3600".into()) }
}

/// The time span of one data point in the throughput plot, as in the Bimodal Multicast papers.
pub const BIN: Duration = Duration::from_millis(500);
/// How often members report progress, in milliseconds.
pub const PROGRESS_MS: u64 = 200;
/// The maximum size of one message of the streamed file: four times the 7 KB used in the Bimodal
/// Multicast papers.
const PIECE_BYTES_MAX: u64 = 28_672;
/// How much longer than planned the sender may take before the demo gives up: on a busy machine it
/// waits for a processor.
const SENDER_GRACE: Duration = Duration::from_secs(60);
/// How long members may deliver nothing new, once the sender has finished, before the demo stops
/// waiting for more.
const SETTLE_TIME: Duration = Duration::from_secs(10);
/// The demo's multicast gossip interval, in milliseconds. Packets are retained for a number of
/// rounds, which must outlast scheduling delays on a busy machine.
const ROUND_MS: u64 = 250;
/// The part of the stream's time in which the last sleeper receives nothing.
pub(crate) const CUT: Range<f64> = 1.0 / 3.0..2.0 / 3.0;
/// How long the demo waits for the first line of piped standard input before treating it as empty.
const SILENT_INPUT: Duration = Duration::from_secs(1);

/// The demo's streaming plan: the file to send, the size and number of its chunks, and the send
/// rate.
#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) file: PathBuf,
    pub(crate) file_bytes: u64,
    piece_bytes: u64,
    pub(crate) pieces: u64,
    pub(crate) rate: f64,
}

impl Stream {
    fn plan(options: &Demo, file: PathBuf, pieces: u64) -> Result<Self> {
        let file_bytes = std::fs::metadata(&file)
            .with_context(|| format!("cannot read {}: name another with --file", file.display()))?
            .len();
        ensure!(file_bytes > 0, "{} is empty: name another with --file", file.display());
        let piece_bytes = (file_bytes / pieces).clamp(1, PIECE_BYTES_MAX);
        let pieces = file_bytes.div_ceil(piece_bytes);
        let rate = pieces as f64 / options.seconds.max(0.1);
        Ok(Self { file, file_bytes, piece_bytes, pieces, rate })
    }
}

/// Runs `spinglass demo`: streams a file to many local processes under packet loss and pauses, and
/// reports what each received. The caller handles `--console`.
///
/// # Errors
/// The demo can't be run. If members missed something, the verdict is bad, but there is no error.
pub async fn run(options: &Demo, format: Format) -> Result<Verdict> {
    let started = Instant::now();
    let sample = if options.file.is_none() { Some(Sample::make()?) } else { None };
    let file = options.file.clone().or_else(|| sample.as_ref().map(|sample| sample.path().into()));
    let file = file.context("there is no file to stream: name one with --file")?;
    // Reports a bad file before anything is measured.
    Stream::plan(options, file.clone(), 1)?;
    let capacity = Capacity::measure().await?;
    let scale = capacity.scale(options.seconds);
    if options.members.is_none() {
        format.say(&capacity.sentence(scale));
    }
    let stream = Stream::plan(options, file, scale.pieces)?;
    let spread = Spread::choose(if options.wan { Mode::Trees } else { options.mode })?;
    let count = usize::from(options.members.unwrap_or(scale.members));
    format.say(&format!(
        "starting {count} members as processes on loopback; packets go by {}",
        spread.name()
    ));
    let setup =
        Setup { drop_probability: options.loss, progress_ms: PROGRESS_MS, ..spread.setup(None) };
    let setup = Setup { round_ms: ROUND_MS, finds_pace: true, ..table::with_regions(setup) };
    let (continents, mut processes) = if options.wan {
        format.say(&Continents::sentence());
        Continents::start(count, &setup).await.map(|(links, processes)| (Some(links), processes))?
    } else {
        (None, Processes::start(count, &setup).await?)
    };
    let sleeping = sleepers_of(&processes, options.sleepers);
    format.say(&format!(
        "streaming {} ({:.1} MB) at {:.0} messages/s; {} members sleep in random 100 ms slots; \
         every member drops {:.0} % of its packets",
        stream.file.display(),
        stream.file_bytes as f64 / 1e6,
        stream.rate,
        sleeping.len(),
        options.loss * 100.0
    ));
    let step = processes.begin_step(BIN).await?;
    let sleepers = {
        let pids = processes.pids();
        let pids = sleeping.iter().filter_map(|index| pids.get(*index).copied()).collect();
        Sleepers::start(pids, options.asleep, options.seed)
    };
    let table = stream_file(&mut processes, &stream, &sleeping, options, format).await?;
    let table = table.finish(&mut processes).await?;
    let lines = stream_live(&mut processes, options, format).await?;
    drop(sleepers);
    let tallies = settle(&mut processes, &stream, lines).await?;
    processes.end().await;
    let bin_ns = step.bin_ns;
    let report = Report::new(&stream, options, &spread, &sleeping, &tallies, table, lines, bin_ns);
    let report = report.with_links(continents.iter().flat_map(Continents::report).collect());
    let drawing = plot::as_svg(&report.throughput());
    let svg = match &options.svg {
        Some(path) => std::fs::write(path, drawing)
            .map(|()| path.clone())
            .with_context(|| format!("cannot write {}", path.display()))?,
        None => temporary::write_named("spinglass-demo", "svg", drawing.as_bytes())
            .context("cannot write a temporary file: name another place with --svg")?,
    };
    report.print(&svg, started.elapsed(), format)?;
    Ok(report.is_good().into())
}

/// Returns the indices of the members to pause periodically: the last `share` of them, but never
/// the first, which is the sender.
pub fn sleepers_of(processes: &Processes, share: f64) -> Vec<usize> {
    let count = processes.count();
    // In range: a share of the count. One receiver stays awake, so that there is one to verify.
    let sleepers = ((count as f64 * share).round() as usize).min(count.saturating_sub(2));
    (count - sleepers..count).collect()
}

async fn stream_file(
    processes: &mut Processes,
    stream: &Stream,
    sleeping: &[usize],
    options: &Demo,
    format: Format,
) -> Result<TablePart> {
    let mut table = TablePart::begin(processes, sleeping, options.seconds).await?;
    let begun = Instant::now();
    let order = Order::Stream {
        file: stream.file.clone(),
        piece_bytes: stream.piece_bytes.try_into().unwrap_or(usize::MAX),
        rate: stream.rate,
    };
    processes.order(0, &order).await?;
    let mut display = Display::new(stream.pieces, processes.count(), sleeping, format);
    // The links hold the sender back if the file needs more than they carry.
    let on_links = u64::from(options.wan) * 4 * stream.file_bytes / continents::BYTES_PER_SECOND;
    let end = begun + Duration::from_secs_f64(options.seconds.max(on_links as f64)) + SENDER_GRACE;
    let mut loss = options.loss;
    loop {
        let tick = Instant::now() + Duration::from_millis(PROGRESS_MS);
        let published = processes.watch_until(tick).await?;
        let is_cut = !published && CUT.contains(&(begun.elapsed().as_secs_f64() / options.seconds));
        let share = if is_cut { 1.0 } else { options.loss };
        if let Some(member) = sleeping.last().filter(|_| replace(&mut loss, share) != share) {
            processes.order(*member, &Order::Drop { share }).await?;
        }
        table.advance(processes, begun.elapsed()).await?;
        display.show(processes.progress(), &TablePart::line(processes));
        if published {
            display.finish();
            return Ok(table);
        }
        ensure!(Instant::now() < end, "the sender did not finish in time");
    }
}

/// Publishes lines from standard input, unless that is a terminal. Returns their number.
async fn stream_live(processes: &mut Processes, options: &Demo, format: Format) -> Result<u64> {
    if io::stdin().is_terminal() {
        return Ok(0);
    }
    let (sender, mut lines) = mpsc::channel(64);
    thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            if sender.blocking_send(line).is_err() {
                return;
            }
        }
    });
    let end = Instant::now() + Duration::from_secs_f64(options.live_seconds);
    let mut count = 0;
    loop {
        let patience = if count == 0 { end.min(Instant::now() + SILENT_INPUT) } else { end };
        let line = tokio::select! {
            line = lines.recv() => line,
            // A member whose reports are not read for minutes stops: its pipe is full.
            watched = processes.watch_until(patience) => {
                watched?;
                None
            }
        };
        let Some(text) = line else { break };
        processes.order(0, &Order::Line { text }).await?;
        count += 1;
    }
    if count > 0 {
        format.say(&format!("streamed {count} live lines from standard input"));
    }
    Ok(count)
}

/// Waits until every receiver has each message, or a gap in its place.
async fn settle(processes: &mut Processes, stream: &Stream, lines: u64) -> Result<Vec<Tally>> {
    let mut end = Instant::now() + SETTLE_TIME;
    let mut delivered = 0;
    loop {
        let tallies = processes.tallies().await?;
        let now = tallies.iter().map(|tally| tally.next + tally.lines).sum();
        if replace(&mut delivered, now) != now {
            end = Instant::now() + SETTLE_TIME;
        }
        let settled = tallies.iter().skip(1).all(|tally| {
            tally.next >= stream.pieces && tally.announced.is_some() && tally.lines >= lines
        });
        if settled || Instant::now() > end {
            return Ok(tallies);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
