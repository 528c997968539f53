//! The program behind `cargo demo`: `spinglass demo` without the other commands, so that it builds
//! quickly.

use std::env;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::{self, ExitCode};

use anyhow::{Context as _, Error, Result};
use clap::{Parser, Subcommand};
use spinglass_cli_common::error::exit_with_usage;
use spinglass_cli_common::member;
use spinglass_cli_common::output::{Format, Verdict};
use spinglass_cli_common::running::{self, Manner};
use spinglass_demo::internal::{Demo, run};

/// Stream a file to local processes while some are paused and packets are lost
#[derive(Debug, Parser)]
#[command(version, bin_name = "cargo demo", disable_help_subcommand = true)]
struct Cli {
    #[command(flatten)]
    demo: Demo,
    /// Print results and errors as JSON
    #[arg(long)]
    json: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a member under the control of the demo
    #[command(hide = true)]
    Member {
        /// The address at which the other members reach it
        #[arg(long)]
        advertise: Option<SocketAddr>,
    },
}

/// Cargo's arguments that build `spinglass` without the laboratory, and run its demo.
const FULL_PROGRAM: &str =
    "run --release --package spinglass-cli --no-default-features --features small-pages -- demo";

fn main() -> ExitCode {
    let cli = Cli::try_parse().unwrap_or_else(|error| exit_with_usage(&error));
    let format = Format::new(cli.json);
    let command = async move {
        match cli.command {
            Some(Command::Member { advertise }) => {
                member::run(advertise).await.map(|()| Verdict::Good)
            }
            None if cli.demo.console => become_full_program("--console", format),
            None if cli.demo.journal => become_full_program("--journal", format),
            None => run(&cli.demo, format).await,
        }
    };
    running::run(command, Manner::Waits)
}

/// Replaces this process with the full program, which has the agent. Returns only if
/// that fails.
fn become_full_program(option: &str, format: Format) -> Result<Verdict> {
    let cargo = env::var_os("CARGO")
        .with_context(|| format!("this program has no agent: run `spinglass demo {option}`"))?;
    format.say("this option needs the full program, whose first build takes several times as long");
    let mut command = process::Command::new(cargo);
    command.args(FULL_PROGRAM.split(' ')).args(env::args_os().skip(1));
    // Cargo describes this package in the environment. Ring's build script watches those variables,
    // so a later `cargo build --release` would compile most crates again.
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    Err(Error::from(command.exec()).context("cannot run cargo"))
}
