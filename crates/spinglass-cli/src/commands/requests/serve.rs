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

use super::{GroupOptions, Work};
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
code other than 0 fails the job, and a queue group keeps it for `spinglass queues failed`. Its
environment has SPINGLASS_TOPIC, SPINGLASS_SENDER, SPINGLASS_JOB_ID, SPINGLASS_AGAIN and
SPINGLASS_HEADERS.

After SIGTERM or Ctrl-C, the worker withdraws and finishes its jobs. A second signal kills them.

It serves through this machine's agent. If no agent runs, or if an option from Membership onwards is
given, it joins as a member itself.")]
pub(crate) struct Serve {
    /// A topic or a pattern
    topic: String,
    /// The program to run for each job, and its arguments
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
    #[command(flatten)]
    group: GroupOptions,
    /// Try a job that has failed again up to N times, after 1 s, 2 s, 4 s and so on
    #[arg(long, value_name = "N", default_value_t, requires = "queue_group")]
    retries: u32,
    /// Kill a job's command after this time, and count the attempt as failed
    #[arg(long, value_name = "TIME", value_parser = time, requires = "queue_group")]
    deadline: Option<Duration>,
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
    let Serve { topic, command, group, retries, deadline, concurrency, client, join } = options;
    let (program, arguments) = command.split_first().context("the command is missing")?;
    // A worker with a misspelt command would take its share of the jobs, and fail them all.
    ensure!(
        is_executable(program),
        Code::NotFound.with(format!("there is no executable program {program:?}"))
    );
    let (concurrency, retries, deadline) = ((*concurrency).into(), *retries, *deadline);
    let offer = Offer { concurrency, retries, deadline, ..group.offer(topic) };
    let start = |job: JobInfo| {
        let mut command = Command::new(program);
        command.args(arguments);
        let terms = Terms { is_request: !group.is_given(), may_repeat: group.may_repeat() };
        Ok(async move {
            run(command, &job, terms).await.unwrap_or_else(|error| {
                let reason = format!("{error:#}");
                log(&job, &reason);
                Outcome::Failed(reason)
            })
        })
    };
    Work { offer, jobs_left: u64::MAX, client, join, format, start }
        .run_until(std::future::pending())
        .await
}

fn time(text: &str) -> Result<Duration> {
    spinglass_agent::duration::parse(text).context("give a time, such as 500ms, 30s or 5m")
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

#[derive(Debug, Clone, Copy)]
struct Terms {
    is_request: bool,
    may_repeat: bool,
}

async fn run(mut command: Command, job: &JobInfo, terms: Terms) -> Result<Outcome> {
    command.stdin(Stdio::piped()).stderr(Stdio::piped());
    command.env("SPINGLASS_TOPIC", &job.topic).env("SPINGLASS_SENDER", &job.sender);
    command.env("SPINGLASS_JOB_ID", job.id.to_string());
    command.env("SPINGLASS_AGAIN", if job.again { "1" } else { "0" });
    command.env("SPINGLASS_HEADERS", serde_json::to_string(&job.headers)?);
    let limit = job.time_left.map_or(Duration::MAX, |left| left + GRACE);
    let bytes_max = if terms.is_request { MESSAGE_BYTES_MAX } else { 0 };
    let child = Child::spawn(command, Cleanup::OnFailure).context("cannot start the command")?;
    let output =
        child.keep_stderr_end(STDERR_BYTES).finish(&job.payload.bytes()?, limit, bytes_max).await?;
    let Some(status) = output.status else {
        log(job, "it timed out, and its command was killed");
        return Ok(Outcome::Abandoned);
    };
    if terms.may_repeat && status.code().is_none() {
        log(job, &format!("its command was killed ({status}), and the job may be repeated"));
        return Ok(Outcome::Abandoned);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let separator = if stderr.trim().is_empty() { "" } else { ": " };
    ensure!(status.success(), "{status}{separator}{}", stderr.trim());
    ensure!(
        !output.is_truncated || !terms.is_request,
        "the reply is larger than {MESSAGE_BYTES_MAX} bytes"
    );
    Ok(Outcome::Reply(Hex::of(&output.stdout)))
}

fn log(job: &JobInfo, text: &str) {
    // A closed standard error must not end the other jobs.
    let _ = writeln!(io::stderr(), "spinglass: a job on {:?} failed: {}", job.topic, plain(text));
}
