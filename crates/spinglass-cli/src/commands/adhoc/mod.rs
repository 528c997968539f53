//! `spinglass adhoc`: a node of a mobile wireless network. Its commands reach it as they reach an
//! agent, by a socket beside the agent's.

mod bridge;
mod commands;

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::{Args, Subcommand, value_parser};
use serde_json::json;
use spinglass::adhoc::{AdHoc, Config, PORT};
use spinglass::{GroupKeys, Pattern, SigningKey};
use spinglass_cli_common::adhoc::{Demo, Spreading};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::duration;
use crate::join::forms;
use crate::logs::Logging;
use crate::output::{Format, Verdict, while_read};
use crate::socket::client::Client;
use crate::socket::protocol::Request;
use crate::socket::server;

/// Command-line options of `spinglass adhoc`, which runs or controls an ad hoc network node.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Examples:
  spinglass adhoc demo                                 a moving map, with and without gossip
  spinglass keygen --group team.key                    once; copy the file to each machine
  spinglass adhoc --interface wlan0 --key team.key     runs this machine's node
  spinglass adhoc pub positions < fixes
  spinglass adhoc sub positions"
)]
pub(crate) struct Adhoc {
    #[command(subcommand)]
    command: Option<Command>,
    /// An interface with neighbours, such as wlan0; may be repeated
    #[arg(long, value_name = "NAME")]
    interface: Vec<String>,
    /// The address of a modem program that exchanges frames as UDP datagrams; may be repeated
    #[arg(long, value_name = "ADDRESS:PORT")]
    modem: Vec<SocketAddr>,
    /// The team's key, from `spinglass keygen --group`; do not reuse a fleet's key, since devices
    /// get lost
    #[arg(long, visible_alias = "group-key", value_name = "FILE")]
    key: Option<PathBuf>,
    /// This node's own key [default: a new one at each start]
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    /// A multicast group for the interfaces, such as ff02::7712 [default: IPv4 broadcast]
    #[arg(long, value_name = "GROUP", requires = "interface")]
    multicast: Option<IpAddr>,
    /// The UDP port on the interfaces
    #[arg(long, default_value_t = PORT, value_parser = value_parser!(u16).range(1..))]
    port: u16,
    /// The limit on all traffic that this node sends, in bytes per second
    #[arg(long, value_name = "BYTES", default_value = "50000", value_parser = forms::size)]
    air: u64,
    /// The largest datagram, from 200 to 1400; the same at all nodes
    #[arg(long, value_name = "BYTES", default_value = "1200", value_parser = forms::length)]
    frame: usize,
    /// How new messages spread; the same at all nodes
    #[arg(long, value_enum, default_value = "relays")]
    spread: Spreading,
    /// How long messages are kept for nodes that come back
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = duration::parse)]
    keep: Duration,
    /// The memory limit for kept messages
    #[arg(long, value_name = "BYTES", default_value = "4MiB", value_parser = forms::length)]
    keep_bytes: usize,
    /// How long a missing message holds back later ones before it is a gap
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = duration::parse)]
    wait: Duration,
    /// Keep and fetch only the topics that are read here
    #[arg(long)]
    no_carry: bool,
    /// Pass these topics to the fleet of this machine's agent, and back; may be repeated
    #[arg(long, value_name = "PATTERN", value_parser = Pattern::new)]
    bridge: Vec<Pattern>,
    /// Serve /metrics for Prometheus at this address
    #[arg(long, value_name = "ADDRESS:PORT")]
    metrics: Option<SocketAddr>,
    #[command(flatten)]
    logging: Logging,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Publish each line of standard input as a message
    #[command(visible_alias = "send")]
    Pub(commands::Publish),
    /// Print a topic's messages, from the oldest that is kept; gaps go to standard error
    #[command(visible_alias = "recv")]
    Sub(commands::Subscribe),
    /// Show neighbours, repairs, losses, bandwidth use and alarms
    Status(Client),
    /// Simulate nodes that move, with and without gossip
    Demo(Demo),
}

impl Adhoc {
    pub(crate) const fn is_demo(&self) -> bool {
        matches!(self.command, Some(Command::Demo(_)))
    }

    fn start(&self) -> Result<AdHoc> {
        if self.interface.is_empty() && self.modem.is_empty() {
            bail!(
                "a node needs --interface wlan0, or --modem; `spinglass adhoc demo` needs neither"
            );
        }
        let key = self
            .key
            .as_ref()
            .context("a node needs --key: `spinglass keygen --group FILE` makes one")?;
        let config = Config {
            spread: self.spread.into(),
            air_bytes_per_second: self.air.try_into().context("--air is at most 4GB")?,
            frame_bytes: self.frame,
            keep: self.keep,
            keep_bytes: self.keep_bytes,
            wait: self.wait,
            carries: !self.no_carry,
            ..Config::default()
        };
        let mut builder = AdHoc::builder(GroupKeys::load(key)?).config(config).port(self.port);
        builder = self.interface.iter().fold(builder, |builder, name| builder.interface(name));
        builder = self.modem.iter().fold(builder, |builder, address| builder.modem(*address));
        if let Some(group) = self.multicast {
            builder = builder.multicast(group);
        }
        if let Some(file) = &self.identity {
            builder = builder.signing_key(SigningKey::load(file)?);
        }
        Ok(builder.start()?)
    }
}

/// Runs `spinglass adhoc`: starts this machine's ad hoc network node, or sends a subcommand to the
/// running one.
///
/// # Errors
/// The node does not start, or a command finds none.
pub(crate) async fn adhoc(options: &Adhoc, format: Format) -> Result<Verdict> {
    match &options.command {
        Some(Command::Pub(options)) => commands::publish(options, format).await,
        Some(Command::Sub(options)) => while_read(commands::subscribe(options, format)).await,
        Some(Command::Status(client)) => commands::status(client, format).await,
        Some(Command::Demo(_)) => bail!("the laboratory's program runs the demo"),
        None => run_node(options, format).await,
    }
}

async fn run_node(options: &Adhoc, format: Format) -> Result<Verdict> {
    options.logging.start();
    let (node, socket) = (options.start()?, options.client.of_adhoc().socket());
    if socket.call(&Request::Counters).await.is_ok() {
        bail!("an ad hoc node runs here already: end it, or give this one another --socket");
    }
    let (listener, mut tasks) = (socket.listen().await?, JoinSet::new());
    if let Some(address) = options.metrics {
        let metrics = TcpListener::bind(address)
            .await
            .with_context(|| format!("cannot bind --metrics to {address}"))?;
        tasks.spawn(spinglass_doors::http::serve_adhoc(metrics, node.clone()));
    }
    bridge::start(&node, &options.bridge, &options.client, &mut tasks)?;
    let (id, path) = (node.id().to_string(), socket.path().display().to_string());
    format.print(&json!({ "id": id, "socket": path }), |_| {
        format!("ad hoc node {id}; commands at {path}\n")
    })?;
    server::adhoc::run(node, listener).await;
    Ok(Verdict::Good)
}
