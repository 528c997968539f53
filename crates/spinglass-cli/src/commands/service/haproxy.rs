//! `spinglass service haproxy`: keeps the servers of a running HAProxy up to date.
//!
//! HAProxy's runtime socket takes a line, answers, and closes the connection. A backend has a fixed
//! number of server slots (`server-template`); each holds an instance, or is in maintenance.

mod plan;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use futures_util::future::join_all;
use serde::Serialize;
use spinglass::Service;
use spinglass_agent::services::InstanceInfo;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::UnixStream;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use self::plan::{Plan, Step, slots};
use super::proxy::Problems;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;

/// The interval at which each `HAProxy` backend is synchronized with its service's instances.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The time in which HAProxy must answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum size of a response from HAProxy.
const ANSWER_BYTES_MAX: u64 = 16 << 20;

/// Command-line options of `spinglass service haproxy`, which keeps `HAProxy` backends in sync with
/// service instances.
#[derive(Debug, Args)]
#[command(after_help = "\
HAProxy's settings need a socket, and server slots in each backend:

  global
      stats socket /run/haproxy/admin.sock mode 660 level admin
  backend web
      balance leastconn
      option redispatch
      server-template web 1-20 127.0.0.1:1 disabled weight 100

  spinglass service haproxy /run/haproxy/admin.sock web
  spinglass service haproxy /run/haproxy/admin.sock backend_name=web
  spinglass service haproxy /run/haproxy/admin.sock canary=v2.web      instances with the tag v2

The command runs until it is interrupted: run it as a service of its own, by a user who may write to
the socket. Without an agent, the servers stay as they are.")]
pub(crate) struct Haproxy {
    /// HAProxy's runtime socket
    socket_of_haproxy: PathBuf,
    /// Services whose backends have the same name, or BACKEND=SERVICE
    #[arg(required = true)]
    backends: Vec<String>,
    /// Update once and exit
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    client: Client,
}

/// The output of `haproxy --once`, in JSON.
#[derive(Debug, Serialize)]
struct Updated {
    changes: usize,
}

/// Runs `service haproxy`: synchronizes the servers of `HAProxy` backends with services' instances,
/// once or continuously.
///
/// # Errors
/// A backend's name is invalid; or, with `--once`, not every change could be made.
pub(super) async fn haproxy(options: &Haproxy, format: Format) -> Result<Verdict> {
    let Haproxy { socket_of_haproxy: socket, backends, once, client } = options;
    let turn = &Semaphore::new(1);
    let backends = backends.iter().map(|named| {
        let (name, service) = named.split_once('=').unwrap_or((named, named));
        let is_valid = name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_.:".contains(&it));
        ensure!(is_valid && !name.is_empty(), "{name:?} is not a valid name of a backend");
        Ok(Backend { name, service, socket, turn, client })
    });
    let backends = backends.collect::<Result<Vec<_>>>()?;
    if !once {
        // Each has its own loop, since a service in a silent region takes seconds to look up.
        join_all(backends.iter().map(|backend| backend.follow(format))).await;
    }
    let outcomes = join_all(backends.iter().map(async |it| it.update(&mut None).await)).await;
    let changes = outcomes.iter().map(|it| it.applied.len()).sum();
    let problems: Vec<_> = outcomes.into_iter().flat_map(|it| it.problems).collect();
    ensure!(problems.is_empty(), "{} ({changes} changes were made)", problems.join("; "));
    format.print(&Updated { changes }, |it| format!("{} changes\n", it.changes))?;
    Ok(Verdict::Good)
}

struct Backend<'a> {
    name: &'a str,
    service: &'a str,
    socket: &'a Path,
    /// Serializes the backends' use of the `HAProxy` runtime socket, which accepts few connections
    /// at a time.
    turn: &'a Semaphore,
    client: &'a Client,
}

#[derive(Default)]
struct Outcome {
    applied: Vec<String>,
    problems: Vec<String>,
}

impl Backend<'_> {
    /// Keeps this backend's servers in sync with the service, forever. The state of `HAProxy` is
    /// reread each time, so its reloads and restarts need no special care.
    async fn follow(&self, format: Format) {
        let (mut problems, mut last) = (Problems::default(), None);
        loop {
            let outcome = self.update(&mut last).await;
            for command in &outcome.applied {
                format.say(command);
            }
            problems.set(outcome.problems, self.client).await;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Fetches the service's instances and applies them to the backend once. `last` caches them for
    /// when the agent has no answer, since a reload of `HAProxy` empties the backend.
    async fn update(&self, last: &mut Option<Vec<InstanceInfo>>) -> Outcome {
        let mut outcome = Outcome::default();
        let fetched = self.fetch().await.map(|fresh| *last = fresh.or_else(|| last.take()));
        let applied = self.apply(last.as_deref(), &mut outcome).await;
        for error in [fetched, applied].into_iter().filter_map(Result::err) {
            outcome.problems.push(format!("backend {}: {error:#}", self.name));
        }
        outcome
    }

    async fn fetch(&self) -> Result<Option<Vec<InstanceInfo>>> {
        let name = self.service.split_once('.').map_or(self.service, |(_tag, name)| name);
        Service::new(name, 1).check().context("name its service, as in BACKEND=SERVICE")?;
        self.client.proxy_instances(self.service).await
    }

    async fn apply(
        &self,
        instances: Option<&[InstanceInfo]>,
        Outcome { applied, problems }: &mut Outcome,
    ) -> Result<()> {
        let _turn = self.turn.acquire().await?;
        let slots =
            slots(&execute(self.socket, &format!("show servers state {}", self.name)).await?)?;
        ensure!(!slots.is_empty(), "it has no server: see --help");
        let Some(instances) = instances else { return Ok(()) };
        let Plan { steps, shortage } = Plan::new(&slots, instances)?;
        problems.extend(shortage.map(|text| format!("backend {}: {text}", self.name)));
        let weights = instances.iter().filter(|it| it.used).map(|it| it.weight);
        let (weights_differ, mut is_static) = (weights.clone().min() != weights.max(), false);
        let mut refused = Vec::new();
        for (server, step) in steps {
            let is_weight = matches!(step, Step::Weight(_));
            if refused.contains(&server) || is_weight && is_static {
                continue;
            }
            let command = format!("set server {}/{server} {step}", self.name);
            // HAProxy confirms a new address in words, and other changes by silence.
            match execute(self.socket, &command).await?.trim() {
                "" => applied.push(command),
                answer if matches!(step, Step::Address(_)) && confirms_address(answer) => {
                    applied.push(command);
                }
                answer if is_weight && answer.contains("static LB algorithm") => is_static = true,
                answer => {
                    problems.push(format!("HAProxy refuses {command:?}: {answer}"));
                    // A server with the wrong weight is better than none.
                    if !is_weight {
                        refused.push(server);
                    }
                }
            }
        }
        let advice = "add `hash-type consistent`, or balance by roundrobin or leastconn";
        ensure!(!is_static || !weights_differ, "its static algorithm ignores weights: {advice}");
        Ok(())
    }
}

fn confirms_address(answer: &str) -> bool {
    let is_change = answer.starts_with("no need to change") || answer.contains("changed");
    is_change && !answer.contains("can't")
}

/// Sends one command to the `HAProxy` runtime socket, and returns the response.
async fn execute(socket: &Path, command: &str) -> Result<String> {
    let shown = || format!("HAProxy's socket {}", socket.display());
    let asked = async {
        let mut stream = UnixStream::connect(socket).await?;
        stream.write_all(format!("{command}\n").as_bytes()).await?;
        let mut answer = String::new();
        stream.take(ANSWER_BYTES_MAX).read_to_string(&mut answer).await?;
        Ok::<_, std::io::Error>(answer)
    };
    let answer = timeout(ANSWER_TIMEOUT, asked).await.with_context(shown)?;
    answer.with_context(shown)
}
