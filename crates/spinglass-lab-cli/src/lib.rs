//! The laboratory's program, `spinglass-lab`: experiments, benchmarks and replays. It has what does
//! not belong on production machines: the simulator, older protocols, a hostile member.
//!
//! `spinglass lab`, `spinglass bench` and `spinglass replay` start it with their own command line,
//! so its help and errors name `spinglass`.

mod adhoc;
mod bench;
mod credentials;
mod fabric;
mod lab;
mod measure;
mod member;
mod replay;
mod scratch;
mod search;
mod testbed;
mod tool;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::{CommandFactory as _, Parser, Subcommand};
use spinglass_cli_common::running::{self, Manner};
use spinglass_cli_common::{
    clock, network, output, plan, processes, programs, shell, sleepers, statistics,
};

use output::{Format, Verdict};

/// Experiments with Spinglass and older protocols, benchmarks, and replays of recordings
#[derive(Debug, Parser)]
#[command(name = "spinglass", version, propagate_version = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Print results and errors as JSON
    // After each command's own options, as in the help of `spinglass`.
    #[arg(long, global = true, display_order = 100)]
    json: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Replay a recording through the protocol code, and compare the outputs
    Replay(replay::Replay),
    /// Measure throughput and cost with members as local processes
    #[command(subcommand)]
    Bench(bench::Bench),
    /// Reproduce the papers' experiments, in the simulator or with real processes
    #[command(subcommand)]
    Lab(lab::Lab),
    /// Simulate an ad hoc network
    #[command(subcommand, hide = true)]
    Adhoc(adhoc::Adhoc),
    /// Print a shell's completions for the commands of both programs
    #[command(hide = true)]
    Completions(shell::Completions),
    /// Write the manual's pages for the commands of both programs
    #[command(hide = true)]
    Man(shell::Man),
    /// Run a member under the control of the demo or an experiment
    #[command(hide = true)]
    Member(member::agent::Options),
}

/// Runs the program `spinglass-lab`, and returns its exit code. `main_parser` builds the parser of
/// `spinglass`, since completions and man pages cover both programs.
pub fn run(main_parser: fn() -> clap::Command) -> ExitCode {
    let Cli { command, json } = Cli::try_parse()
        .unwrap_or_else(|error| spinglass_cli_common::error::exit_with_usage(&error));
    let manner = command.manner();
    running::run(async move { perform(&command, Format::new(json), main_parser).await }, manner)
}

impl Command {
    const fn manner(&self) -> Manner {
        match self {
            Self::Replay(_) => Manner::Computes,
            Self::Lab(lab) if !lab.is_real() => Manner::Computes,
            _ => Manner::Waits,
        }
    }
}

async fn perform(
    command: &Command,
    format: Format,
    main_parser: fn() -> clap::Command,
) -> Result<Verdict> {
    match command {
        Command::Replay(options) => replay::run(options, format),
        Command::Adhoc(adhoc::Adhoc::Demo(options)) => adhoc::demo(options, format).await,
        Command::Bench(bench) => bench::run(bench, format).await,
        Command::Lab(lab) => lab::run(lab, format).await,
        Command::Completions(options) => shell::completions(options, command_line(main_parser())),
        Command::Man(options) => shell::man(options, command_line(main_parser()), format),
        Command::Member(options) => member::run(options).await.map(|()| Verdict::Good),
    }
}

/// Returns the CLI definition of `spinglass` with this program's full subcommands merged in, for
/// completions and man pages.
fn command_line(main_parser: clap::Command) -> clap::Command {
    let ours = Cli::command();
    main_parser.mut_subcommands(|theirs| match ours.find_subcommand(theirs.get_name()) {
        Some(ours) if !ours.is_hide_set() => ours.clone().display_order(theirs.get_display_order()),
        _ => theirs,
    })
}

/// Locates the `spinglass` executable next to this program or in `PATH`, for experiments that start
/// agents.
///
/// # Errors
/// The program cannot be found.
fn agent_program() -> Result<PathBuf> {
    programs::find(programs::AGENT).with_context(|| {
        format!("there is no program {} beside this one or in PATH", programs::AGENT)
    })
}
