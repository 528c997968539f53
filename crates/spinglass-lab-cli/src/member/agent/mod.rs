//! A member that starts an agent, and publishes and receives as its client: by `spinglass send` and
//! `recv`, or by HTTP. It needs a network namespace of its own, since agents use their usual ports.

mod http;
mod line;
mod outlet;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::BufRead as _;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, ValueEnum};
use spinglass::GroupKeys;
use spinglass_cli_common::member::adapter::{self, Client};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, Command};

use super::payload::{Header, Kind, first_number};
use super::protocol::{About, Report, Setup};
use super::{HEADER_BYTES, Orders, send_report};
pub(crate) use line::LINE_BYTES_MIN;
use outlet::{Outlet, Sink};

const TOPIC: &str = "measured";
/// The interval for polling the agent's member list at startup. The benchmark's controller process
/// limits the total wait.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The buffer size for reading messages from the agent, equal to a pipe's capacity.
const READ_BYTES: usize = 64 << 10;
/// Maximum length of a line: more than the largest message.
const LINE_BYTES_MAX: usize = 32 << 20;

/// The interface through which a benchmark member uses Spinglass: the library, the CLI commands or
/// the HTTP API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Through {
    /// A node in the program's own process
    Library,
    /// An agent for each member, with `spinglass send` and `spinglass recv`
    Commands,
    /// An agent for each member, with one POST after another and server-sent events
    Http,
}

impl Through {
    /// Returns this interface's name as it is written in the `--through` option.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Library => "library",
            Self::Commands => "commands",
            Self::Http => "http",
        }
    }
}

/// Command-line options of the `member` subcommand, which runs one process of a benchmark group.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Be the client of an agent, which this program runs
    #[arg(long)]
    pub(super) agent: Option<PathBuf>,
    /// Use HTTP instead of commands
    #[arg(long, requires = "agent")]
    http: bool,
    /// Both publish and receive; otherwise the first member publishes, and the others receive
    #[arg(long, requires = "agent")]
    all_send: bool,
}

/// Builds the command-line arguments that start a benchmark member as an agent's client; see
/// [`Options`].
pub(crate) fn arguments(agent: PathBuf, through: Through, all_send: bool) -> Vec<OsString> {
    let mut arguments = vec!["--agent".into(), agent.into()];
    if through == Through::Http {
        arguments.push("--http".into());
    }
    if all_send {
        arguments.push("--all-send".into());
    }
    arguments
}

struct AgentClient<'a> {
    program: &'a Path,
    options: &'a Options,
    index: usize,
    socket: PathBuf,
    /// The child processes: first the agent, then any `send` and `recv` commands that use it.
    children: Vec<Child>,
    /// The stream of received messages, one per line. `None` if this member does not subscribe.
    input: Option<Box<dyn AsyncRead + Send + Unpin>>,
    /// Input that is not a whole line yet.
    unread: Vec<u8>,
}

/// Starts an agent and acts as its client until the controller's commands end. `setup.state` is a
/// directory shared by all members' files.
///
/// # Errors
/// The agent or a command does not start, or ends.
pub(super) async fn run(
    program: &Path,
    options: &Options,
    setup: &Setup,
    orders: &mut Orders,
) -> Result<()> {
    let (index, address) = (setup.index, setup.bind.context("an agent needs an address")?);
    let folder = setup.state.as_ref().context("an agent needs a directory")?;
    let [socket, key, token, data] =
        ["sock", "key", "token", "data"].map(|end| folder.join(format!("{index}.{end}")));
    GroupKeys::from_key(setup.group_key).store(&key, false)?;
    let mut file =
        tokio::fs::File::options().write(true).create_new(true).mode(0o600).open(&token).await?;
    file.write_all(http::TOKEN.as_bytes()).await?;
    file.flush().await?;
    let (children, unread) = (Vec::new(), Vec::new());
    let mut client = AgentClient { program, options, index, socket, children, input: None, unread };
    let mut agent = client.command(&["agent", "--log-level", "error", "--http", http::ADDRESS]);
    agent.arg("--group-key").arg(key).arg("--http-token").arg(token).arg("--data-dir").arg(data);
    // The agent marks its socket there, and must leave nothing in the user's directory.
    agent.env("XDG_STATE_HOME", folder);
    agent.args([format!("--bind={address}"), format!("--name=n{index}")]);
    agent.args(setup.seeds.iter().map(|seed| format!("--seeds={seed}")));
    if let Some(group) = setup.multicast {
        agent.args([format!("--interface={}", address.ip()), format!("--multicast={group}")]);
    }
    client.spawn(&mut agent)?;
    client.await_members(1).await?;
    adapter::serve(client, index, address, orders).await
}

impl AgentClient<'_> {
    /// Builds a `spinglass` command that uses this member's agent socket. The kernel kills it when
    /// this process exits.
    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "KILL"]).arg(self.program).args(words);
        command.arg("--socket").arg(&self.socket);
        // Variables would override the defaults.
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command
    }

    /// Spawns a child process and reports its pid to the controller, so that its CPU time is
    /// included in the measurement.
    fn spawn(&mut self, command: &mut Command) -> Result<&mut Child> {
        let child = command.spawn().context("cannot run setpriv, of the package util-linux")?;
        let processes = child.id().map(u32::cast_signed).into_iter().collect();
        send_report(&Report::About(About { processes, ..About::default() }))?;
        self.children.push(child);
        self.children.last_mut().context("a process was just added")
    }

    /// Waits until the agent knows this many members, itself included.
    async fn await_members(&mut self, members: usize) -> Result<()> {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            ensure!(self.children[0].try_wait()?.is_none(), "the agent has ended");
            if !self.socket.exists() {
                continue;
            }
            let output = self.command(&["members", "--json"]).output().await?;
            let known = serde_json::from_slice::<Vec<serde_json::Value>>(&output.stdout);
            if known.is_ok_and(|known| known.len() >= members) {
                return Ok(());
            }
        }
    }

    async fn subscribe(&mut self) -> Result<()> {
        self.input = Some(if self.options.http {
            Box::new(http::subscribe().await?)
        } else {
            let mut recv = self.command(&["recv", TOPIC]);
            Box::new(self.spawn(recv.stdout(Stdio::piped()))?.stdout.take().context("no pipe")?)
        });
        Ok(())
    }

    async fn outlet(&mut self) -> Result<Outlet> {
        let sink = if self.options.http {
            Sink::Http(http::connect().await?)
        } else {
            let mut send = self.command(&["send", TOPIC]);
            Sink::Pipe(self.spawn(send.stdin(Stdio::piped()))?.stdin.take().context("no pipe")?)
        };
        let number = first_number(self.index);
        let probe = Header { kind: Kind::Line, step: 0, number, sent_ns: 0 };
        Ok(Outlet::start(sink, probe.with(&[0; HEADER_BYTES])))
    }
}

impl Client for AgentClient<'_> {
    type Publisher = Outlet;

    async fn join(&mut self, members: usize, _: &[SocketAddr]) -> Result<Outlet> {
        self.await_members(members).await?;
        let mut awaited: BTreeSet<usize> =
            (0..if self.options.all_send { members } else { 1 }).collect();
        let sends = awaited.remove(&self.index);
        let outlet = if sends { self.outlet().await? } else { Outlet::default() };
        if !awaited.is_empty() {
            self.subscribe().await?;
        }
        // A probe from each sender shows that the whole path works.
        while !awaited.is_empty() {
            self.hear(|probe| awaited.retain(|index| Some(*index) != sender(probe))).await?;
        }
        Ok(outlet)
    }

    async fn hear(&mut self, mut take: impl FnMut(&[u8])) -> Result<()> {
        let Some(input) = &mut self.input else { return std::future::pending().await };
        ensure!(self.unread.len() < LINE_BYTES_MAX, "a line does not end");
        self.unread.reserve(READ_BYTES);
        ensure!(input.read_buf(&mut self.unread).await? > 0, "the subscription has ended");
        let whole = self.unread.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        let mut lines = &self.unread[..whole];
        while !lines.is_empty() {
            if let Some(header) = line::decode(lines.strip_prefix(b"data: ").unwrap_or(lines))
                && sender(&header) != Some(self.index)
            {
                take(&header);
            }
            lines.skip_until(b'\n')?;
        }
        self.unread.drain(..whole);
        Ok(())
    }
}

fn sender(message: &[u8]) -> Option<usize> {
    Header::split(message).map(|(header, _)| header.sender())
}
