//! `spinglass lab`: the papers' experiments, in the simulator and with real processes.

mod churn;
mod doors;
mod figures;
mod fleet;
mod flood;
mod hostile;
mod insiders;
mod loss;
mod opponents;
mod pace;
mod partition;
mod perturb;
mod real;
mod rotation;
mod rounds;
mod scale;
mod seeds;
mod shares;
mod simulated;
mod storm;
mod suspicion;
mod table_sim;
mod unstable;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::measure::positive;
use crate::network::Mode;
use crate::output::{Format, Verdict};
use crate::plan::{group_size, share};

/// The subcommands of `spinglass lab`, each of which runs one experiment.
#[derive(Debug, Subcommand)]
pub(crate) enum Lab {
    /// Run a scenario: one of the papers' figures, with older protocols for comparison
    Run(figures::Run),
    /// Figure 1, loss and latency with processes in network namespaces, compared with other systems
    Real(real::Real),
    /// Rates, costs and a sleeping member, beside other systems in one run
    Opponents(opponents::Opponents),
    /// How steady are healthy members while others are stopped and continued?
    Perturb(Perturb),
    /// Does everything arrive when every receiver drops packets, and is every miss reported?
    Loss(Loss),
    /// Do the models give the printed tables, and does the real core behave as they say?
    Analysis(simulated::Analysis),
    /// Does a message reach almost all members or almost none?
    Bimodality(simulated::Bimodality),
    /// How soon does a broadcast over wide links reach the last member?
    Wan(simulated::Wan),
    /// Does a member's cost stay the same as the group grows?
    Flat(simulated::Flat),
    /// How soon does every agent receive an update of the hierarchical table?
    Rounds(rounds::Rounds),
    /// How much do agents that come and go cost the others?
    Churn(churn::Churn),
    /// How soon does a fleet converge after a network partition of ten minutes?
    Partition(partition::Partition),
    /// How soon does a fleet of real agents receive an update, what does each cost, does it heal?
    Fleet(fleet::Fleet),
    /// How soon does an agent answer by SQL, what do its listeners cost, do bad clients delay it?
    Doors(doors::Doors),
    /// Which agents are declared failed while others are in trouble, by us and by SWIM?
    Suspicion(suspicion::Suspicion),
    /// Which agents are removed while others crash, flap or lose most datagrams?
    Unstable(unstable::Unstable),
    /// Change link keys while traffic flows: are messages lost, what can an evicted member read?
    Rotation(rotation::Rotation),
    /// Do members get their shares of topics, and at what cost?
    Shares(shares::Shares),
    /// At fifty times the message rate, do receive limits hold, and what do members lose?
    Storm(storm::Storm),
    /// Do senders find the rate that most members can sustain?
    Pace(pace::Pace),
    /// How fast is the simulator?
    Speed(simulated::Speed),
    /// Check that a seed always produces the same run
    Determinism(simulated::Determinism),
    /// Inject every kind of fault at once, a run per seed, and check every invariant
    Sim(simulated::Sim),
    /// Inject every kind of fault into the table, and compare every agent's table with the truth
    TableSim(table_sim::TableSim),
    /// How does a group fare if some of its members are flooded?
    Flood(flood::Flood),
    /// Is any damaged datagram accepted, or answered?
    Hostile(hostile::Hostile),
    /// Do all honest messages arrive while certified members are hostile?
    Insiders(insiders::Insiders),
}

/// Command-line options of `spinglass lab perturb`, which measures throughput while some members
/// are paused.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab perturb --members 32 --real
  spinglass lab perturb --members 32 --real --samples 20 --asleep 0,0.5,0.9
  spinglass lab perturb --members 32,96,512,4096")]
pub(crate) struct Perturb {
    /// Group sizes
    #[arg(long, value_delimiter = ',', default_value = "32", value_parser = group_size)]
    members: Vec<usize>,
    /// Members are processes on loopback, stopped by SIGSTOP; otherwise simulated
    #[arg(long)]
    real: bool,
    /// Use total order, with a sequencer that is awake or asleep
    #[arg(long, value_enum, value_name = "SEQUENCER", requires = "real")]
    ordered: Option<perturb::Sequencer>,
    /// Shares of the 100 ms slots in which a sleeper is stopped
    #[arg(long, value_delimiter = ',', value_parser = share)]
    #[arg(default_value = "0,0.1,0.2,0.3,0.4,0.5,0.6,0.7,0.8,0.9")]
    asleep: Vec<f64>,
    /// Samples of 500 ms per run
    #[arg(long, default_value_t = 80)]
    samples: usize,
    /// Messages per second
    #[arg(long, default_value_t = 200.0, value_parser = positive)]
    rate: f64,
    /// Bytes per message
    #[arg(long, default_value_t = 7168)]
    size: usize,
    /// How packets are spread, with --real
    #[arg(long, value_enum, default_value_t = Mode::Auto)]
    mode: Mode,
    /// The seed of the sleepers' times
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Command-line options of `spinglass lab loss`, which measures delivery under packet loss.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab loss --real
  spinglass lab loss --real --loss 0.2 --seconds 10")]
pub(crate) struct Loss {
    /// Group size
    #[arg(long, default_value_t = 32, value_parser = group_size)]
    members: usize,
    /// Members are processes on loopback; otherwise simulated
    #[arg(long)]
    real: bool,
    /// Shares of packets that every receiver drops
    #[arg(long, value_delimiter = ',', default_value = "0.2,0.5", value_parser = share)]
    loss: Vec<f64>,
    /// Seconds of each run
    #[arg(long, default_value_t = 60.0, value_parser = positive)]
    seconds: f64,
    /// Messages per second
    #[arg(long, default_value_t = 1000.0, value_parser = positive)]
    rate: f64,
    /// Bytes per message
    #[arg(long, default_value_t = 1024)]
    size: usize,
    /// How packets are spread, with --real
    #[arg(long, value_enum, default_value_t = Mode::Auto)]
    mode: Mode,
    /// The seed, in the simulator
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

impl Lab {
    /// Whether the experiment uses real processes or sockets, rather than only simulation or
    /// computation.
    pub(crate) const fn is_real(&self) -> bool {
        match self {
            Self::Perturb(options) => options.real,
            Self::Loss(options) => options.real,
            Self::Insiders(options) => options.real,
            Self::Flood(options) => options.real,
            Self::Shares(options) => options.is_real(),
            Self::Real(_) | Self::Opponents(_) | Self::Fleet(_) | Self::Doors(_) => true,
            _ => false,
        }
    }
}

/// Dispatches a `spinglass lab` subcommand to its experiment, and returns whether it passed.
///
/// # Errors
/// The experiment can't be run.
pub(crate) async fn run(lab: &Lab, format: Format) -> Result<Verdict> {
    match lab {
        Lab::Perturb(options) => run_perturb(options, format).await,
        Lab::Loss(options) if !options.real => simulated::loss(options, format),
        Lab::Loss(options) => {
            let experiment = loss::Experiment {
                members: options.members,
                rate: options.rate,
                size: options.size,
                losses: options.loss.clone(),
                seconds: options.seconds,
                mode: options.mode,
            };
            loss::run(&experiment, format).await
        }
        Lab::Run(options) => figures::run_scenario(options, format),
        Lab::Real(options) => real::run(options, format).await,
        Lab::Opponents(options) => opponents::run(options, format).await,
        Lab::Analysis(options) => simulated::analysis(options, format),
        Lab::Bimodality(options) => simulated::bimodality(options, format),
        Lab::Wan(options) => simulated::wan(options, format),
        Lab::Flat(options) => simulated::flat(options, format),
        Lab::Partition(options) => partition::partition(options, format),
        Lab::Rounds(options) => rounds::rounds(options, format),
        Lab::Fleet(options) => fleet::run(options, format).await,
        Lab::Doors(options) => doors::run(options, format).await,
        Lab::Churn(options) => churn::churn(options, format),
        Lab::Unstable(options) => unstable::unstable(options, format),
        Lab::Rotation(options) => rotation::rotation(options, format),
        Lab::Insiders(options) => insiders::insiders(options, format).await,
        Lab::Suspicion(options) => suspicion::suspicion(options, format),
        Lab::Shares(options) => shares::shares(options, format).await,
        Lab::Storm(options) => storm::storm(options, format),
        Lab::Pace(options) => pace::pace(options, format),
        Lab::Speed(options) => simulated::speed(options, format),
        Lab::Determinism(options) => simulated::determinism(options, format),
        Lab::Sim(options) => simulated::sim(options, format),
        Lab::TableSim(options) => table_sim::table_sim(options, format),
        Lab::Flood(options) => flood::flood(options, format).await,
        Lab::Hostile(options) => hostile::run(options, format),
    }
}

/// Runs `lab perturb`, in which some members are repeatedly paused, for each group size. Returns
/// the worst verdict.
async fn run_perturb(options: &Perturb, format: Format) -> Result<Verdict> {
    let mut verdict = Verdict::Good;
    for members in &options.members {
        let group = if options.real {
            let experiment = perturb::Experiment {
                members: *members,
                rate: options.rate,
                size: options.size,
                samples: options.samples,
                asleep: options.asleep.clone(),
                mode: options.mode,
                seed: options.seed,
            };
            perturb::run(&experiment, options.ordered, format).await?
        } else {
            simulated::perturb(options, *members, format)?
        };
        if group == Verdict::Bad {
            verdict = Verdict::Bad;
        }
    }
    Ok(verdict)
}
