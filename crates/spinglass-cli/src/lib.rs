//! The program `spinglass`: the agent, the commands that use it, and the demo.
//!
//! Exit codes: 0 all is well; 1 it failed, or what it checks does not hold; 2 wrong usage; 130
//! interrupted.

mod commands;
mod daemon;
mod demo_console;
mod demo_journal;
mod duration;
mod files;
mod help;
mod init;
mod join;
mod logs;
mod ports;
mod socket;
mod top;
mod values;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Result;
use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
pub use spinglass_cli_common::adhoc::Demo as AdhocDemo;
use spinglass_cli_common::{allocator, ending, error};
pub use spinglass_cli_common::{
    clock, member, network, output, plan, processes, programs, running, shell, sleepers, statistics,
};
use spinglass_demo::internal as demo;

use commands::{
    adhoc, ca, doctor, keygen, keys, kv, lag, leave, lock, members, on, ordered, pipe, policy,
    query, queues, relay, requests, respond, service, status, summary, table, version,
};
use daemon::settings;
use error::Code;
#[doc(hidden)]
pub use error::exit_with_usage;
use output::{Format, Verdict};
use running::Manner;
use socket::client::Client;

/// Spinglass connects a fleet of machines without a central server: publish/subscribe messaging,
/// monitoring with SQL, service discovery, and a consistent key-value store with locks.
#[derive(Debug, Parser)]
#[command(name = "spinglass", version, propagate_version = true, verbatim_doc_comment)]
#[command(after_help = "\
Start here:
  spinglass demo                 watch a file reach local processes despite loss and pauses
  spinglass agent                run an agent on this machine; then, in other terminals:
  spinglass status
  spinglass recv news
  spinglass send news hello

Run `spinglass COMMAND --help` for a command's options and examples.")]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Print results and errors as JSON
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Stream a file to local processes while some are paused and packets are lost
    Demo(demo::Demo),
    /// Publish a message, or each line of standard input, to a topic
    #[command(visible_alias = "pub")]
    Send(pipe::Send),
    /// Subscribe to topics and print their messages
    #[command(visible_alias = "sub")]
    Recv(pipe::Recv),
    /// Send a request to one worker or to all, and print the reply
    Request(requests::RequestCommand),
    /// Run a command for each request, or for each message of a queue group
    Serve(requests::Serve),
    /// Put, list and watch items: keyed records that expire
    #[command(subcommand)]
    Item(commands::item::ItemCommand),
    /// Run this machine's agent in the foreground
    #[command(visible_alias = "join")]
    Agent(Box<daemon::options::AgentOptions>),
    /// Show whether the agent, its members, the store and the services are healthy
    Status(status::StatusCommand),
    /// Show the table of all machines, and set this machine's attributes
    Table(table::TableCommand),
    /// Browse the fleet in a live terminal view
    Top(top::Top),
    /// Find machines with an SQL query
    Query(query::QueryCommand),
    /// Read, write, back up and restore the replicated key-value store
    #[command(subcommand)]
    Kv(kv::KvCommand),
    /// Run a command while holding a fleet-wide lock, or list the locks
    Lock(lock::LockCommand),
    /// Register and discover services, and configure load balancers
    #[command(subcommand)]
    Service(service::ServiceCommand),
    /// Run a program when a machine joins, leaves or fails, or a message arrives
    On(on::On),
    /// Exchange messages on a mobile wireless network, without seeds or addresses
    Adhoc(Box<adhoc::Adhoc>),
    /// List the totally ordered groups, with their leaders and replicas
    Ordered(Client),
    /// List and manage journals: topics that are kept on three machines, and can be read again
    Journal(commands::journal::JournalCommand),
    /// Show this agent's history of messages, and the subscribers that are behind in it
    Lag(Client),
    /// List the fleet's queue groups, and retry or discard their failed jobs
    Queues(queues::Queues),
    /// Manage the SQL functions that aggregate each zone's rows
    #[command(subcommand)]
    Summary(summary::SummaryCommand),
    /// Diagnose problems of this machine and its agent, and suggest fixes
    Doctor(doctor::Doctor),
    /// List the members that this machine's agent knows
    Members(members::Members),
    /// Stop this machine's agent gracefully, and give up its vote in the store
    Leave(Client),
    /// Rotate the key that encrypts traffic, or show its epoch
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Respond to an attack: revoke certificates, quarantine members, replace rules
    #[command(subcommand)]
    Respond(respond::RespondCommand),
    /// Count failed logins over the whole fleet, and ban their addresses
    Guard(commands::guard::GuardCommand),
    /// Run a relay for members whose firewall blocks UDP
    Relay(relay::Relay),
    /// Generate group, identity and relay keys, and password entries for SQL and MQTT
    Keygen(keygen::Keygen),
    /// Issue, revoke, show and verify certificates
    #[command(subcommand)]
    Ca(ca::Ca),
    /// Show and test a file of access rules
    #[command(subcommand)]
    Policy(policy::PolicyCommand),
    /// Estimate the time, memory and traffic that a reliability target costs
    Plan(plan::PlanOptions),
    /// Replay a recording through the protocol code, and compare the outputs
    Replay,
    /// Measure throughput and cost with members as local processes
    Bench,
    /// Reproduce the papers' experiments, in the simulator or with real processes
    Lab,
    /// Print a shell completion script
    Completions(shell::Completions),
    /// Generate man pages
    Man(shell::Man),
    /// Print the version
    Version,
    /// Run a member under the control of the demo or an experiment
    #[command(hide = true)]
    Member {
        /// The address at which the other members reach it
        #[arg(long)]
        advertise: Option<std::net::SocketAddr>,
    },
}

/// Exit code for an invalid command line or invalid settings.
const WRONG_USAGE: u8 = 2;

/// Runs the program `spinglass`. Returns its exit code.
pub fn run() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    daemon::early_hang_up::catch(&arguments);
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
    if matches!(
        cli.command,
        Command::Agent(_) | Command::On(_) | Command::Serve(_) | Command::Service(_)
    ) && let Some(code) = init::supervise(&arguments)
    {
        return code;
    }
    if matches!(cli.command, Command::Agent(_)) {
        // SAFETY: the first threads start with the runtime, below.
        #[expect(unsafe_code, reason = "the environment is changed before any thread starts")]
        unsafe {
            daemon::notify::take_from_environment();
        }
    }
    let format = Format::new(cli.json);
    if let Command::Lock(lock) = &cli.command
        && let Some(code) = lock.run(format)
    {
        return code;
    }
    let manner = match &cli.command {
        // An agent with a settings file reads it again at a hang-up.
        Command::Agent(agent) => Manner::Serves { ends_at_hang_up: !agent.reloads() },
        Command::Guard(guard) if guard.is_service() => Manner::Service,
        Command::Relay(_) => Manner::Service,
        _ => Manner::Waits,
    };
    let ends_itself = match &cli.command {
        Command::Agent(_) | Command::Serve(_) => true,
        Command::Recv(recv) => recv.is_worker(),
        _ => false,
    };
    running::run_with(async move { perform(&cli.command, format).await }, manner, ends_itself)
}

/// Builds the command-line parser of `spinglass`, without the options of the subcommands that
/// `spinglass-lab` runs.
pub fn command_line() -> clap::Command {
    help::with_groups(Cli::command())
}

impl Cli {
    /// Reads the command line, and for an agent also the environment and the settings file.
    fn read() -> Result<Self> {
        let arguments: Vec<OsString> = std::env::args_os().collect();
        if !settings::is_named_in(&arguments) {
            let matches = command_line().try_get_matches_from(arguments);
            let matches = matches.unwrap_or_else(|error| exit_with_usage(&error));
            return Ok(Self::from_arg_matches(&matches)?);
        }
        let command = settings::with_variables(command_line());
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
        Command::Demo(options) if options.console => demo_console::run(options, format).await,
        Command::Demo(options) if options.journal => demo_journal::run(format).await,
        Command::Demo(options) => demo::run(options, format).await,
        Command::Send(options) => pipe::send(options, format).await,
        Command::Recv(options) => pipe::recv(options, format).await,
        Command::Request(options) => requests::request(options, format).await,
        Command::Serve(options) => requests::serve(options, format).await,
        Command::Item(command) => commands::item::run(command, format).await,
        Command::Agent(options) => daemon::agent(options, format).await,
        Command::Table(command) => table::table(command, format).await,
        Command::Status(command) => status::run(command, format).await,
        Command::Version => version::run(format),
        Command::Top(options) => top::top(options).await,
        Command::Doctor(options) => doctor::doctor(options, format).await,
        Command::Query(command) => query::query(command, format).await,
        Command::Kv(command) => kv::kv(command, format).await,
        Command::Lock(command) => lock::locks(command, format).await,
        Command::Service(command) => service::service(command, format).await,
        Command::Adhoc(options) => adhoc::adhoc(options, format).await,
        Command::On(options) => on::on(options, format).await,
        Command::Journal(command) => commands::journal::run(command, format).await,
        Command::Lag(options) => lag::lag(options, format).await,
        Command::Queues(options) => queues::run(options, format).await,
        Command::Ordered(options) => ordered::groups(options, format).await,
        Command::Summary(command) => summary::summary(command, format).await,
        Command::Members(options) => members::members(options, format).await,
        Command::Leave(options) => leave::leave(options, format).await,
        Command::Keys(command) => keys::keys(command, format).await,
        Command::Respond(command) => respond::respond(command, format).await,
        Command::Guard(command) => commands::guard::run(command, format).await,
        Command::Relay(options) => relay::run(options, format).await,
        Command::Keygen(options) => keygen::run(options, format),
        Command::Ca(command) => ca::run(command, format),
        Command::Policy(command) => policy::run(command, format),
        Command::Plan(options) => plan::run(options, format),
        Command::Completions(options) => shell::completions(options, command_line()),
        Command::Man(options) => shell::man(options, command_line(), format),
        Command::Member { advertise } => member::run(*advertise).await.map(|()| Verdict::Good),
        Command::Replay | Command::Bench | Command::Lab => {
            unreachable!("the laboratory's program has replaced this one")
        }
    }
}
