//! Everything that the programs `spinglass` and `spinglass-lab` share, and all of `spinglass`: the
//! demo, an agent and its table, a pipe into and out of a group, a relay, keys, certificates, rules
//! and plans.
//!
//! Only the laboratory's program, in `bin/spinglass-lab`, knows the simulator, older protocols and
//! hostile members. It uses the public modules, which exist for it alone.
//!
//! Exit codes: 0 all is well; 1 it failed, or what it checks does not hold; 2 wrong usage; 130
//! interrupted.

mod allocator;
pub mod clock;
mod commands;
mod daemon;
mod demo;
mod duration;
mod ending;
mod error;
mod harness;
mod help;
mod init;
mod join;
mod logs;
pub mod output;
pub mod plan;
mod ports;
pub mod programs;
pub mod running;
pub mod shell;
mod socket;
mod top;
mod values;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Result;
use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

pub use commands::adhoc::Demo as AdhocDemo;
use commands::{
    adhoc, ca, doctor, keygen, keys, kv, leave, lock, members, on, ordered, pipe, policy, query,
    relay, respond, service, summary, table,
};
use daemon::settings;
use error::Code;
#[doc(hidden)]
pub use error::exit_with_usage;
pub use harness::{member, network, processes, sleepers, statistics};
use output::{Format, Verdict};
use running::Manner;
use socket::client::Client;

/// Talks to very many machines at once, and stays steady where others melt
#[derive(Debug, Parser)]
#[command(name = "spinglass", version, propagate_version = true)]
#[command(after_help = "\
Start here:
  spinglass demo                         32 processes, a real file, loss and sleepers: 20 seconds
  spinglass recv logs                    in one terminal, and in another:
  tail -f log | spinglass send logs
  spinglass agent --region /usa/ithaca   an agent; `spinglass table` shows what it knows

Every command explains itself with --help and speaks JSON with --json.")]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Print one JSON object instead of text
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Stream a real file to 32 processes while some sleep and packets are lost
    Demo(demo::Demo),
    /// Send standard input to a topic, a message a line
    Send(pipe::Send),
    /// Print a topic's messages
    #[command(visible_alias = "sub")]
    Recv(pipe::Recv),
    /// Run an agent: take part in the table of all machines until Ctrl-C or `spinglass leave`
    #[command(visible_alias = "join")]
    Agent(Box<daemon::options::AgentOptions>),
    /// Show the table of all machines as this machine's agent holds it, and set attributes
    Table(table::TableCommand),
    /// Show the table in a terminal, live, a zone at a time
    Top(top::Top),
    /// Find hosts anywhere, by SQL
    Query(query::QueryCommand),
    /// Read and change the fleet's store: keys and values that all machines see alike
    #[command(subcommand)]
    Kv(kv::KvCommand),
    /// Run a command while no other machine runs it
    Lock(lock::LockCommand),
    /// Offer services of this machine, and find those of others
    #[command(subcommand)]
    Service(service::ServiceCommand),
    /// Run a program whenever a machine comes, goes or fails, or a message comes
    On(on::On),
    /// Exchange messages on a mobile wireless network, without seeds or addresses
    Adhoc(Box<adhoc::Adhoc>),
    /// List the groups that give messages one order, and who keeps them
    Ordered(Client),
    /// Install, list, remove and explain the functions that summarise zones
    #[command(subcommand)]
    Summary(summary::SummaryCommand),
    /// Find faults of this machine or its agent, and advise what to do
    Doctor(doctor::Doctor),
    /// List the members that this machine's agent knows
    Members(members::Members),
    /// Ask this machine's agent to say good-bye and stop
    Leave(Client),
    /// Give the group a new link key, or show the current one's epoch
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Answer an attack: revoke, rekey, quarantine, change the way that packets go
    #[command(subcommand)]
    Respond(respond::RespondCommand),
    /// Carry sealed datagrams for members that may only open TCP connections
    Relay(relay::Relay),
    /// Make a group key or an identity key
    Keygen(keygen::Keygen),
    /// Issue, revoke, show and verify certificates
    #[command(subcommand)]
    Ca(ca::Ca),
    /// Check which member may do what by a file of rules
    #[command(subcommand)]
    Policy(policy::PolicyCommand),
    /// Calculate what a reliability costs
    Plan(plan::PlanOptions),
    /// Run a recording through the same protocol code again, and compare
    Replay,
    /// Measure rates and costs with members as processes
    Bench,
    /// Repeat the papers' experiments, in the simulator or with real processes
    Lab,
    /// Print a shell's completions for these commands
    Completions(shell::Completions),
    /// Write the manual's pages
    Man(shell::Man),
    /// A member's process, conducted by another command
    #[command(hide = true)]
    Member,
}

/// Exit code for an invalid command line or invalid settings.
const WRONG_USAGE: u8 = 2;

/// Runs the program `spinglass`. Returns its exit code.
pub fn run() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    if lock::is_supervisor(&arguments) {
        return lock::supervise(&arguments);
    }
    if programs::is_for_laboratory(&arguments) {
        return programs::become_laboratory(&arguments);
    }
    let cli = match Cli::read() {
        Ok(cli) => cli,
        Err(error) => {
            Code::Usage.with(running::describe(&error)).print();
            return ExitCode::from(WRONG_USAGE);
        }
    };
    // The laboratory's program can describe the options of all commands.
    let describes = matches!(cli.command, Command::Completions(_) | Command::Man(_));
    let simulates = matches!(&cli.command, Command::Adhoc(adhoc) if adhoc.is_demo());
    if simulates || describes && programs::find(programs::LABORATORY).is_some() {
        return programs::become_laboratory(&arguments);
    }
    if matches!(cli.command, Command::Agent(_) | Command::On(_) | Command::Service(_))
        && let Some(code) = init::supervise(&arguments)
    {
        return code;
    }
    let format = Format::new(cli.json);
    if let Command::Lock(lock) = &cli.command
        && let Some(code) = lock.run(format)
    {
        return code;
    }
    let manner = match &cli.command {
        // An agent with a settings file reads it again at a hang-up.
        Command::Agent(agent) => Manner::Serves { ends_at_hang_up: !agent.has_file() },
        _ => Manner::Waits,
    };
    running::run(async move { perform(&cli.command, format).await }, manner)
}

/// The command line of `spinglass`, without the options of the laboratory's commands.
pub fn command_line() -> clap::Command {
    Cli::command()
}

impl Cli {
    /// Reads the command line, and for an agent also the environment and the settings file.
    fn read() -> Result<Self> {
        let arguments: Vec<OsString> = std::env::args_os().collect();
        if !settings::is_named_in(&arguments) {
            return Ok(
                Self::try_parse_from(arguments).unwrap_or_else(|error| exit_with_usage(&error))
            );
        }
        let command = settings::with_variables(Self::command());
        let settings::Completed { matches, attributes } = settings::complete(&command, &arguments)?;
        let mut cli = Self::from_arg_matches(&matches)?;
        if let Command::Agent(agent) = &mut cli.command {
            agent.complete(attributes, settings::given(&command, &matches));
        }
        Ok(cli)
    }
}

async fn perform(command: &Command, format: Format) -> Result<Verdict> {
    match command {
        Command::Demo(options) => demo::run(options, format).await,
        Command::Send(options) => pipe::send(options, format).await,
        Command::Recv(options) => pipe::recv(options, format).await,
        Command::Agent(options) => daemon::agent(options, format).await,
        Command::Table(command) => table::table(command, format).await,
        Command::Top(options) => top::top(options).await,
        Command::Doctor(options) => doctor::doctor(options, format).await,
        Command::Query(command) => query::query(command, format).await,
        Command::Kv(command) => kv::kv(command, format).await,
        Command::Lock(command) => lock::locks(command, format).await,
        Command::Service(command) => service::service(command, format).await,
        Command::Adhoc(options) => adhoc::adhoc(options, format).await,
        Command::On(options) => on::on(options, format).await,
        Command::Ordered(options) => ordered::groups(options, format).await,
        Command::Summary(command) => summary::summary(command, format).await,
        Command::Members(options) => members::members(options, format).await,
        Command::Leave(options) => leave::leave(options, format).await,
        Command::Keys(command) => keys::keys(command, format).await,
        Command::Respond(command) => respond::respond(command, format).await,
        Command::Relay(options) => relay::run(options, format).await,
        Command::Keygen(options) => keygen::run(options, format),
        Command::Ca(command) => ca::run(command, format),
        Command::Policy(command) => policy::run(command, format),
        Command::Plan(options) => plan::run(options, format),
        Command::Completions(options) => shell::completions(options, command_line()),
        Command::Man(options) => shell::man(options, command_line(), format),
        Command::Member => member::run().await.map(|()| Verdict::Good),
        Command::Replay | Command::Bench | Command::Lab => {
            unreachable!("the laboratory's program has replaced this one")
        }
    }
}
