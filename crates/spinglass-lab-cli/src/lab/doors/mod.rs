//! `spinglass lab doors`: one real agent with all its listeners open, among many others. Measures
//! how fast it answers, what it costs, and whether misbehaving clients delay it.

mod abuse;
mod client;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use clap::Args;
use rustix::process::{Pid, Signal, set_parent_process_death_signal};
use serde::Serialize;
use serde_json::Value as Json;
use spinglass::{Config, GroupKeys, Node};
use spinglass_core::Prng;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::process::{Child, Command};
use tokio::time::timeout;

use super::fleet::allow_files;
use crate::agent_program;
use crate::measure::positive;
use crate::output::{Format, Verdict, table};
use crate::processes::{processor_seconds, resident};
use crate::scratch::scratch;
use client::Client;

/// Command-line options of `spinglass lab doors`, which benchmarks an agent's SQL and HTTP servers.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab doors                       1,000 agents in this process, and one of its own
  spinglass lab doors --agents 100 --seconds 5

The agent is a process of its own, as a user starts it, in a region of --zone; all others are in
this process. SQL queries ask for all hosts, and for zones in the agent's memory. Then the agent is
left alone, and then abused: by 1,000 silent connections, by clients that read nothing or send
endless queries, and by malformed messages. Meanwhile a probe asks at its socket again and again: an
answer is as late as the agent's own rounds are.")]
pub(crate) struct Doors {
    /// Number of agents
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(2..=5000))]
    agents: u32,
    /// Agents of the agent's own region
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(2..=256))]
    zone: u32,
    /// Seconds of each measurement
    #[arg(long, default_value_t = 20.0, value_parser = positive)]
    seconds: f64,
    /// The seed of the malformed messages
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// The number of seed addresses through which each agent joins the fleet.
const SEEDS: usize = 3;
/// The startup timeout of the agent under test, which runs as a separate process.
const START_TIME: Duration = Duration::from_secs(30);
/// How long the agents may take to discover each other and form one fleet.
const FORM_TIME: Duration = Duration::from_secs(600);
/// How many times the SQL query for all hosts is repeated to measure its latency.
const QUERIES: usize = 21;
/// The number of idle SQL connections that are opened to measure their memory cost.
const IDLE_CONNECTIONS: usize = 100;
/// The interval between the requests that measure the agent's response latency on its Unix socket.
const PROBE_INTERVAL: Duration = Duration::from_millis(20);
/// The pause between two timed queries for all hosts. `AFTER` is the wait for all abusive clients
/// to disconnect.
const BETWEEN_QUERIES: Duration = Duration::from_millis(200);
const AFTER: Duration = Duration::from_secs(3);
const HOSTS: &str = "SELECT zone, id, load FROM hosts";

/// Percentiles of the agent's response latency on its Unix socket, in milliseconds.
#[derive(Debug, Serialize)]
struct Late {
    p50_ms: f64,
    p99_ms: f64,
    most_ms: f64,
    probes: usize,
}

/// The results of `lab doors`: one agent's query performance, idle cost, and latency under abusive
/// clients.
#[derive(Debug, Serialize)]
struct Report {
    agents: usize,
    join_seconds: f64,
    #[serde(flatten)]
    answers: Answers,
    #[serde(flatten)]
    alone: Alone,
    #[serde(flatten)]
    abused: Abused,
    seed: u64,
}

/// The measured latency and throughput of the agent's SQL queries.
#[derive(Debug, Serialize)]
struct Answers {
    /// The number of rows returned by the benchmark's SQL query for all hosts.
    hosts: usize,
    hosts_p50_ms: f64,
    hosts_most_ms: f64,
    /// Queries per second that one client achieves on a zone answered from memory.
    /// `local_per_core_second` is per second of the agent's CPU time.
    local_per_second: f64,
    local_per_core_second: f64,
}

/// The memory, CPU use and response latency of the idle agent, with all its listeners open.
#[derive(Debug, Serialize)]
struct Alone {
    /// The number of idle SQL connections that were opened to measure their memory cost.
    connections: usize,
    connections_bytes: u64,
    resident_bytes: u64,
    private_bytes: u64,
    processor_percent: f64,
    quiet: Late,
}

/// The agent's measured response latency and memory use under abusive clients, with counts of each
/// kind of abuse.
#[derive(Debug, Serialize)]
struct Abused {
    abused: Late,
    half_open: usize,
    malformed: usize,
    endless: usize,
    slow: usize,
    abused_resident_bytes: u64,
    /// The agent's memory after all clients have gone.
    after_resident_bytes: u64,
}

/// Runs `lab doors`: measures one agent's SQL performance, idle cost, and latency while clients
/// abuse its listeners.
///
/// # Errors
/// The agents can't be run, or do not become one system.
pub(super) async fn run(options: &Doors, format: Format) -> Result<Verdict> {
    let agents = usize::try_from(options.agents)?;
    allow_files(u64::from(options.agents) + 4000).context("so many need more open files")?;
    let duration = Duration::from_secs_f64(options.seconds.clamp(1.0, 600.0));
    let begin = Instant::now();
    format.say(&format!("starting {} agents in this process, and one of its own", agents - 1));
    let key = spinglass_crypto::random();
    let nodes = start(options, key).await?;
    let mut agent = Agent::start(&nodes, key).await?;
    let mut client = Client::connect(agent.sql).await?;
    wait_for_all(&mut client, agents).await?;
    let join_seconds = begin.elapsed().as_secs_f64();
    format.say(&format!("one system after {join_seconds:.0} s; asking"));
    let answers = answers(&agent, client, duration).await?;
    format.say("leaving it alone");
    let alone = alone(&agent, duration).await?;
    format.say("abusing its doors");
    let abused = abused(&agent, options.seed, duration).await?;
    agent.process.kill().await?;
    let report = Report { agents, join_seconds, answers, alone, abused, seed: options.seed };
    format.print(&report, text)?;
    Ok(Verdict::Good)
}

async fn answers(agent: &Agent, mut client: Client, duration: Duration) -> Result<Answers> {
    let mut taken = Vec::new();
    let mut hosts = 0;
    for _ in 0..QUERIES {
        // A pause, since zones keep their answers for a while, and this measures answers that they
        // compute.
        tokio::time::sleep(BETWEEN_QUERIES).await;
        let asked = Instant::now();
        hosts = client.ask(HOSTS).await?;
        taken.push(asked.elapsed().as_secs_f64() * 1e3);
    }
    taken.sort_by(f64::total_cmp);
    let (local_per_second, local_per_core_second) = local(agent, &mut client, duration).await?;
    Ok(Answers {
        hosts,
        hosts_p50_ms: taken.get(taken.len() / 2).copied().unwrap_or(f64::NAN),
        hosts_most_ms: taken.last().copied().unwrap_or(f64::NAN),
        local_per_second,
        local_per_core_second,
    })
}

async fn alone(agent: &Agent, duration: Duration) -> Result<Alone> {
    let before = agent.resident()?.bytes;
    let mut idle = Vec::new();
    for _ in 0..IDLE_CONNECTIONS {
        idle.push(Client::connect(agent.sql).await?);
    }
    let connections_bytes = agent.resident()?.bytes.saturating_sub(before);
    drop(idle);
    let (used, begin) = (agent.processor_seconds()?, Instant::now());
    tokio::time::sleep(duration).await;
    let seconds = begin.elapsed().as_secs_f64();
    let processor_percent = (agent.processor_seconds()? - used) / seconds * 100.0;
    let resident = agent.resident()?;
    let (quiet, ()) = late(&agent.socket, tokio::time::sleep(duration)).await?;
    Ok(Alone {
        connections: IDLE_CONNECTIONS,
        connections_bytes,
        resident_bytes: resident.bytes,
        private_bytes: resident.private_bytes,
        processor_percent,
        quiet,
    })
}

async fn abused(agent: &Agent, seed: u64, duration: Duration) -> Result<Abused> {
    let mut most = 0;
    let during = async {
        let watch = async {
            loop {
                most = most.max(agent.resident().map_or(0, |resident| resident.bytes));
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        tokio::select! {
            done = abuse::abuse(agent.sql, agent.http, seed, duration) => done,
            () = watch => abuse::Done::default(),
        }
    };
    let (abused, done) = late(&agent.socket, during).await?;
    tokio::time::sleep(AFTER).await;
    let abuse::Done { half_open, malformed, endless, slow } = done;
    let after_resident_bytes = agent.resident()?.bytes;
    let abused_resident_bytes = most;
    Ok(Abused {
        abused,
        half_open,
        malformed,
        endless,
        slow,
        abused_resident_bytes,
        after_resident_bytes,
    })
}

/// Starts the in-process agents. The first ones fill the region of the agent under test, and the
/// rest form regions a quarter of that size.
async fn start(options: &Doors, key: [u8; 32]) -> Result<Vec<Node>> {
    let mut rng = Prng::new(options.seed).fork("seeds");
    let mut nodes: Vec<Node> = Vec::new();
    let others = (options.zone / 4).max(2);
    for agent in 1..options.agents {
        let region = match agent.checked_sub(options.zone) {
            None => "/here/region".to_owned(),
            Some(more) => format!("/there{}/region{}", more / (others * 8), more / others % 8),
        };
        let mut config = Config::lan();
        // No agent publishes, and a thousand agents in one thread have enough to do.
        config.multicast.round = Duration::from_secs(3600);
        let chosen: [usize; SEEDS] = std::array::from_fn(|_| rng.index(nodes.len()));
        let seeds = chosen.iter().filter_map(|seed| nodes.get(*seed)).map(Node::local_addr);
        let builder = Node::builder()
            .config(config)
            .group_key(GroupKeys::from_key(key))
            .region(region)
            .name(format!("n{agent:04}"))
            .seeds(seeds);
        let node = builder.start().await.with_context(|| format!("agent {agent}"))?;
        node.table().set("load", i64::from(agent % 7)).await?;
        nodes.push(node);
    }
    Ok(nodes)
}

async fn wait_for_all(client: &mut Client, agents: usize) -> Result<()> {
    let whole = async {
        while client.ask(HOSTS).await.unwrap_or(0) < agents {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    timeout(FORM_TIME, whole).await.context("the agents do not become one system")
}

/// Measures queries of the agent's own region, which it answers from memory.
async fn local(agent: &Agent, client: &mut Client, duration: Duration) -> Result<(f64, f64)> {
    let sql = "SELECT name, load FROM \"/here/region\" WHERE load > 3";
    let (used, begin) = (agent.processor_seconds()?, Instant::now());
    let mut asked = 0_u32;
    while begin.elapsed() < duration {
        client.ask(sql).await?;
        asked += 1;
    }
    let (seconds, used) = (begin.elapsed().as_secs_f64(), agent.processor_seconds()? - used);
    Ok((f64::from(asked) / seconds, f64::from(asked) / used))
}

/// Measures the agent's response latency on its Unix socket while `during` runs. One thread serves
/// that socket and the gossip rounds, so this shows their delay too.
async fn late<T>(socket: &PathBuf, during: impl Future<Output = T>) -> Result<(Late, T)> {
    let mut stream = BufReader::new(UnixStream::connect(socket).await?);
    let mut taken = Vec::new();
    // The time of the question that has no answer yet.
    let mut waits_since = None;
    let probe = async {
        loop {
            let asked = Instant::now();
            waits_since = Some(asked);
            stream.get_mut().write_all(b"{\"request\":\"epoch\"}\n").await?;
            let mut answer = String::new();
            (&mut stream).take(1 << 20).read_line(&mut answer).await?;
            taken.push(asked.elapsed().as_secs_f64() * 1e3);
            waits_since = None;
            tokio::time::sleep(PROBE_INTERVAL).await;
        }
    };
    let outcome = tokio::select! {
        outcome = during => outcome,
        ended = probe => {
            let ended: Result<T> = ended;
            ended?
        }
    };
    // An agent that no longer answers must not look faster than one that answers late.
    taken.extend(waits_since.map(|asked| asked.elapsed().as_secs_f64() * 1e3));
    taken.sort_by(f64::total_cmp);
    let at = |share: f64| {
        let index = (taken.len() as f64 * share) as usize;
        taken.get(index.min(taken.len().saturating_sub(1))).copied().unwrap_or(f64::NAN)
    };
    let (p50_ms, p99_ms, most_ms) = (at(0.5), at(0.99), at(1.0));
    Ok((Late { p50_ms, p99_ms, most_ms, probes: taken.len() }, outcome))
}

/// The agent under test, which runs as a separate process, and its listeners' addresses.
#[derive(Debug)]
struct Agent {
    process: Child,
    pid: Pid,
    sql: SocketAddr,
    http: SocketAddr,
    socket: PathBuf,
    /// The agent's temporary directory. It is dropped after `process`, which writes there.
    _folder: tempfile::TempDir,
}

impl Agent {
    async fn start(nodes: &[Node], key: [u8; 32]) -> Result<Self> {
        let folder = scratch("doors")?;
        let (socket, group) = (folder.path().join("agent.sock"), folder.path().join("group.key"));
        GroupKeys::from_key(key).store(&group, true)?;
        let seeds: Vec<String> =
            nodes.iter().take(SEEDS).map(|node| node.local_addr().to_string()).collect();
        let mut command = Command::new(agent_program()?);
        command.args(["agent", "--json", "--bind", "127.0.0.1:0", "--region", "/here/region"]);
        command.args(["--name", "here", "--sql", "127.0.0.1:0", "--http", "127.0.0.1:0"]);
        command.args(["--set", "load=5", "--seeds", &seeds.join(",")]);
        command.arg("--group-key").arg(&group).arg("--socket").arg(&socket);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
        end_with_this_process(&mut command);
        let mut process = command.spawn().context("cannot start the agent")?;
        let out = process.stdout.take().context("it is piped")?;
        let mut line = String::new();
        let mut out = BufReader::new(out);
        let read = timeout(START_TIME, out.read_line(&mut line)).await;
        read.context("the agent does not report that it has started")??;
        let started: Json = serde_json::from_str(&line).context("the agent did not start")?;
        let at = |door: &str| -> Result<SocketAddr> {
            Ok(started[door].as_str().context("the agent has no such listener")?.parse()?)
        };
        let pid = process.id().and_then(|pid| Pid::from_raw(i32::try_from(pid).ok()?));
        let pid = pid.context("the agent is gone")?;
        let (sql, http) = (at("sql")?, at("http")?);
        Ok(Self { process, pid, sql, http, socket, _folder: folder })
    }

    fn resident(&self) -> Result<crate::processes::Resident> {
        resident(self.pid).context("the agent cannot be inspected")
    }

    fn processor_seconds(&self) -> Result<f64> {
        processor_seconds(self.pid).context("the agent cannot be inspected")
    }
}

/// Configures `command` so that the kernel kills the child process when this process dies for any
/// reason.
#[expect(unsafe_code, reason = "only the child can ask for it, before it runs the program")]
fn end_with_this_process(command: &mut Command) {
    let ask = || set_parent_process_death_signal(Some(Signal::KILL)).map_err(Into::into);
    // SAFETY: `ask` runs between fork and exec. It makes one system call, and neither allocates nor
    // takes a lock.
    unsafe { command.pre_exec(ask) };
}

fn text(report: &Report) -> String {
    let megabytes = |bytes: u64| format!("{:.1} MB", bytes as f64 / 1e6);
    let late = |late: &Late| {
        format!("p50 {:.2} ms, p99 {:.2} ms, most {:.1} ms", late.p50_ms, late.p99_ms, late.most_ms)
    };
    let Report { answers, alone, abused, .. } = report;
    let abuse = format!(
        "{} silent, {} malformed, {} endless, {} slow",
        abused.half_open, abused.malformed, abused.endless, abused.slow
    );
    let rows = [
        ("agents", report.agents.to_string()),
        (
            "all hosts",
            format!(
                "{} rows, p50 {:.0} ms, most {:.0} ms",
                answers.hosts, answers.hosts_p50_ms, answers.hosts_most_ms
            ),
        ),
        (
            "a zone in memory",
            format!(
                "{:.0}/s, {:.0} per second of a core",
                answers.local_per_second, answers.local_per_core_second
            ),
        ),
        ("100 connections", megabytes(alone.connections_bytes)),
        ("memory, alone", megabytes(alone.resident_bytes)),
        ("processor, alone", format!("{:.2} % of a core", alone.processor_percent)),
        ("late, alone", late(&alone.quiet)),
        ("late, abused", late(&abused.abused)),
        ("abuse", abuse),
        ("memory, abused", megabytes(abused.abused_resident_bytes)),
        ("memory, after", megabytes(abused.after_resident_bytes)),
    ];
    let rows: Vec<Vec<String>> =
        rows.into_iter().map(|(name, value)| vec![name.to_owned(), value]).collect();
    table(&["doors", ""], &rows)
}
