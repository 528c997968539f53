//! `spinglass serve`: runs a command for each job.

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, value_parser};
use spinglass::MESSAGE_BYTES_MAX;
use spinglass::rpc::CAPACITY_MAX;
use spinglass_agent::child::{Child, Cleanup};
use spinglass_agent::escape::plain;
use tokio::process::Command;

use super::Work;
use crate::error::Code;
use crate::join::Join;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::protocol::Hex;
use crate::socket::requests::{JobInfo, Offer, Outcome};

/// How many trailing bytes of a failed command's standard error go into its failure report. With
/// the exit status, they fit into 1 KiB.
const STDERR_BYTES: usize = 900;
/// How long a job's command may run past the request's deadline, so that the requester sees its own
/// timeout first.
const GRACE: Duration = Duration::from_millis(100);

/// Command-line options of `spinglass serve`, which runs a command for each incoming request.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass serve upper -- tr a-z A-Z
  spinglass serve 'price/+' --concurrency 8 -- ./price
  spinglass serve orders --queue billing -- ./bill      for messages of `spinglass send orders`

The command reads the message from standard input, and its standard output is the reply. An exit
code other than 0 fails the job. Its environment has SPINGLASS_TOPIC, SPINGLASS_SENDER,
SPINGLASS_JOB_ID, SPINGLASS_AGAIN and SPINGLASS_HEADERS.

After SIGTERM or Ctrl-C, the worker withdraws and finishes its jobs. A second signal kills them.

It serves through this machine's agent. If no agent runs, or if an option from Membership onwards is
given, it joins as a member itself.")]
pub(crate) struct Serve {
    /// A topic or a pattern
    topic: String,
    /// The program to run for each job, and its arguments
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
    /// Instead of answering requests, share the topic's published messages with this queue group
    #[arg(long, value_name = "GROUP")]
    queue: Option<String>,
    /// Give a job to another worker up to N times, if one that has begun it is lost
    #[arg(long, value_name = "N", default_value_t, requires = "queue")]
    repeats: u32,
    /// The number of commands that run at a time
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u16).range(1..=CAPACITY_MAX as i64))]
    concurrency: u16,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    join: Join,
}

/// Runs `spinglass serve`: executes the user's command for each request or queue-group message,
/// until interrupted.
pub(crate) async fn serve(options: &Serve, format: Format) -> Result<Verdict> {
    let Serve { topic, command, queue, repeats, concurrency, client, join } = options;
    let (program, arguments) = command.split_first().context("the command is missing")?;
    // A worker with a misspelt command would take its share of the jobs, and fail them all.
    ensure!(
        is_executable(program),
        Code::NotFound.with(format!("there is no executable program {program:?}"))
    );
    let offer = Offer {
        topic: topic.clone(),
        queue: queue.clone(),
        capacity: (*concurrency).into(),
        repeats: *repeats,
    };
    let start = |job: JobInfo| {
        let mut command = Command::new(program);
        command.args(arguments);
        let may_repeat = *repeats > 0;
        Ok(async move {
            run(command, &job, may_repeat).await.unwrap_or_else(|error| {
                let reason = format!("{error:#}");
                log(&job, &reason);
                Outcome::Failed(reason)
            })
        })
    };
    Work { offer, jobs_left: u64::MAX, client, join, format, start }.run().await
}

fn is_executable(program: &OsStr) -> bool {
    let runs = |path: PathBuf| {
        path.metadata().is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
    };
    if program.as_encoded_bytes().contains(&b'/') {
        return runs(program.into());
    }
    env::var_os("PATH").is_none_or(|all| env::split_paths(&all).any(|it| runs(it.join(program))))
}

async fn run(mut command: Command, job: &JobInfo, may_repeat: bool) -> Result<Outcome> {
    command.stdin(Stdio::piped()).stderr(Stdio::piped());
    command.env("SPINGLASS_TOPIC", &job.topic).env("SPINGLASS_SENDER", &job.sender);
    command.env("SPINGLASS_JOB_ID", job.id.to_string());
    command.env("SPINGLASS_AGAIN", if job.again { "1" } else { "0" });
    command.env("SPINGLASS_HEADERS", serde_json::to_string(&job.headers)?);
    let (limit, bytes_max) = match job.time_left {
        Some(left) => (left + GRACE, MESSAGE_BYTES_MAX),
        None => (Duration::MAX, 0),
    };
    let child = Child::spawn(command, Cleanup::OnFailure).context("cannot start the command")?;
    let output =
        child.keep_stderr_end(STDERR_BYTES).finish(&job.payload.bytes()?, limit, bytes_max).await?;
    let Some(status) = output.status else {
        log(job, "the request timed out, and its command was killed");
        return Ok(Outcome::Abandoned);
    };
    if may_repeat && status.code().is_none() {
        log(job, &format!("its command was killed ({status}), and the job may be repeated"));
        return Ok(Outcome::Abandoned);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let separator = if stderr.trim().is_empty() { "" } else { ": " };
    ensure!(status.success(), "{status}{separator}{}", stderr.trim());
    ensure!(
        !output.is_truncated || job.time_left.is_none(),
        "the reply is larger than {MESSAGE_BYTES_MAX} bytes"
    );
    Ok(Outcome::Reply(Hex::of(&output.stdout)))
}

fn log(job: &JobInfo, text: &str) {
    // A closed standard error must not end the other jobs.
    let _ = writeln!(io::stderr(), "spinglass: a job on {:?} failed: {}", job.topic, plain(text));
}
