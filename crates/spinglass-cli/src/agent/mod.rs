//! `spinglass agent`: an agent in the foreground. It answers commands such as `spinglass table` on
//! a local socket, and other programs by HTTP and SQL.

mod access;
mod adhoc;
mod beyond;
mod control;
mod directives;
mod doctor;
mod facts;
mod fleet;
mod handlers;
mod happened;
mod haproxy;
mod lifetime;
mod lock;
mod looks;
mod members;
mod object;
mod offers;
mod ordered;
mod partitions;
mod protocol;
mod proxy;
mod query;
mod reach;
mod reload;
mod render;
mod server;
mod service;
mod service_policy;
mod settings;
mod settle;
mod shutdown;
mod sources;
mod store;
mod streams;
mod summary;
mod table;
mod through;
mod tree;
mod values;

pub use adhoc::Demo as AdhocDemo;
pub(crate) use adhoc::{Adhoc, adhoc};
pub(crate) use directives::{KeysCommand, RespondCommand, keys, parse_rotation, respond};
pub(crate) use doctor::{Doctor, doctor};
pub(crate) use handlers::{On, on};
pub(crate) use lock::{LockCommand, is_supervisor, locks, supervise};
pub(crate) use looks::Look;
pub(crate) use members::{Members, members};
pub(crate) use ordered::{groups, read_ordered, write_ordered};
pub(crate) use protocol::Place;
pub(crate) use query::{QueryCommand, query};
pub(crate) use service::{ServiceCommand, service};
pub(crate) use settings::{Completed, complete, is_named_in, told, with_variables};
pub(crate) use store::{KvCommand, kv};
pub(crate) use streams::{Kept, Publication};
pub(crate) use summary::{SummaryCommand, summary};
pub(crate) use table::{TableCommand, table};
pub(crate) use through::{Hearing, Publishing, Reached, Said};
pub(crate) use values::{assignment, shown};

use std::net::SocketAddr;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::PathBuf;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use sd_notify::NotifyState;
use serde::Serialize;
use spinglass::{Node, Store, StoreOptions, Table, Value};
use spinglass_doors::dns::Counts;
use spinglass_doors::recorder::Recorder;
use spinglass_doors::services::Keeper;
use spinglass_doors::traces::{self, Collector};
use spinglass_doors::{Claims, events, http, sql};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::allocator;
use crate::ending;
use crate::join::{Join, forms};
use crate::logs::Logging;
use crate::output::{Format, Verdict};
use crate::ports;
use access::{Board, Keys};
use beyond::Beyond;
use control::Socket;
use facts::{Claimed, Machine};
use fleet::Fleet;
use handlers::Handler;
use offers::Offers;
use protocol::{Answer, Request, Started};
use reload::Reload;
use server::Server;
use settings::Told;

/// Options of `agent`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass agent --region /usa/ithaca --name web1          the first agent on this machine, and
  spinglass agent --region /usa/boston --name web2 --socket /tmp/web2.sock        a second one
  spinglass table                                           what the first one knows, and
  spinglass table --socket /tmp/web2.sock                   what the second one does
  spinglass agent --seeds agents.example.org --bind 10.0.0.5:7710 --group-key group.key
  spinglass agent --interface 10.0.0.5 --group-key group.key     no seeds: finds agents on this LAN
  spinglass agent --print-config > agent.toml               all settings, explained, to edit, and
  spinglass agent --config agent.toml                       an agent with these settings
  http://127.0.0.1:7780                                     its console, in a browser
  curl 'http://127.0.0.1:7780/v1/query?sql=SELECT+id,load+FROM+hosts'       also /metrics, /healthz
  psql -h 127.0.0.1 -p 7754 -c 'SELECT zone, count(*) FROM hosts GROUP BY zone'

The agent runs until Ctrl-C or `spinglass leave`, and says good-bye in either case. Other commands
find it by its socket: --socket, or else $SPINGLASS_SOCKET, or else one per user.

Each option is a key of --config's file, too (rotate_every), and a variable
(SPINGLASS_ROTATE_EVERY). The command line overrides the environment, which overrides the file.")]
pub(crate) struct Agent {
    /// A file of settings, in TOML
    #[arg(long, value_name = "FILE", env = "SPINGLASS_CONFIG", hide_env = true)]
    config: Option<PathBuf>,
    /// Print a file with all settings, explained, and stop
    #[arg(long)]
    print_config: bool,
    /// Check that the settings can be read, and stop; files that they name are not checked
    #[arg(long, conflicts_with = "print_config")]
    check_config: bool,
    /// Attributes to begin with, such as load=0.5
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = values::assignment)]
    attributes: Vec<(String, Value)>,
    /// Serve /healthz, /readyz, /metrics and /v1 by HTTP at this loopback address [default:
    /// 127.0.0.1:7780, or any port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_http",
          value_parser = |text: &str| forms::place(text, ports::HTTP.port()))]
    http: Option<SocketAddr>,
    /// Serve nothing by HTTP
    #[arg(long)]
    no_http: bool,
    /// A file whose first line is the token that HTTP clients need to change something [default:
    /// under the development key clients need none; else HTTP changes nothing]
    #[arg(long, value_name = "FILE", conflicts_with = "no_http")]
    http_token: Option<PathBuf>,
    #[command(flatten)]
    beyond: Beyond,
    #[command(flatten)]
    offers: Offers,
    /// A shell command to run when something happens: member-join, member-leave, member-failed, or
    /// topic:NAME for a message; several are separated by commas, and with `once` among them one
    /// machine of all runs it; may be given again
    #[arg(long, value_name = "EVENT=COMMAND")]
    on: Vec<Handler>,
    /// Serve SQL by PostgreSQL's protocol at this address: a loopback address, or any address with
    /// --sql-users and --sql-tls-cert [default: 127.0.0.1:7754, or any port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", conflicts_with = "no_sql",
          value_parser = |text: &str| forms::place(text, ports::SQL.port()))]
    sql: Option<SocketAddr>,
    /// Serve no SQL
    #[arg(long)]
    no_sql: bool,
    /// The users of SQL and their passwords, as `spinglass keygen --sql-password` writes them
    /// [default: everybody on this machine may read, and under the development key also change]
    #[arg(long, value_name = "FILE", conflicts_with = "no_sql")]
    sql_users: Option<PathBuf>,
    /// The certificate chain for SQL over TLS, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_key")]
    sql_tls_cert: Option<PathBuf>,
    /// That certificate's key, in PEM
    #[arg(long, value_name = "FILE", requires = "sql_tls_cert")]
    sql_tls_key: Option<PathBuf>,
    /// CA certificates for SQL clients, in PEM: a client with a certificate from one of them needs
    /// no password if the certificate names a user in --sql-users
    #[arg(long, value_name = "FILE", requires_all = ["sql_tls_cert", "sql_users"])]
    sql_tls_clients: Option<PathBuf>,
    /// How often to write the machine's load and memory to the agent's row
    #[arg(long, value_name = "TIME", default_value = "10s", conflicts_with = "no_facts",
          value_parser = lifetime::parse)]
    facts: Duration,
    /// Write no facts about the machine to the agent's row
    #[arg(long)]
    no_facts: bool,
    /// Create the fleet's store only once this many agents are seen, this one included; more than
    /// half of the fleet rules out two stores [default: at the first use, if the agent has no
    /// seeds or has met another agent]
    #[arg(long, value_name = "N")]
    store_expect: Option<NonZeroU16>,
    /// Keep the log for ordered groups of two in this region, so that they survive the loss of a
    /// member; this agent then receives their messages [default: under the development key]
    #[arg(long, conflicts_with = "no_lend_keeper")]
    lend_keeper: bool,
    /// Keep no log for groups that this agent is not in
    #[arg(long)]
    no_lend_keeper: bool,
    /// A folder of programs, which are run, and of .json files, which are read: each gives
    /// attributes as a JSON object
    #[arg(long, value_name = "FOLDER")]
    attributes_from: Option<PathBuf>,
    /// How often to read that folder
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = lifetime::parse)]
    attributes_every: Duration,
    /// Send traces of messages, from member to member, to this OpenTelemetry collector by OTLP over
    /// HTTP, such as http://127.0.0.1:4318 [default: no traces]
    #[arg(long, value_name = "URL")]
    otlp: Option<Collector>,
    /// Trace one in this many messages; use the same number at all agents
    #[arg(long, value_name = "N", default_value = "1", requires = "otlp")]
    otlp_one_in: NonZeroU32,
    #[command(flatten)]
    logging: Logging,
    #[command(flatten)]
    join: Join,
    #[command(flatten)]
    at: At,
    /// The values that all options were given.
    #[arg(skip)]
    told: Told,
}

/// The option that names the agent's socket.
#[derive(Debug, Clone, Args)]
pub(crate) struct At {
    /// The agent's socket [default: $SPINGLASS_SOCKET, or one per user]
    #[arg(long, value_name = "FILE", env = "SPINGLASS_SOCKET", hide_env = true)]
    socket: Option<PathBuf>,
}

/// Options of a command that has none but the agent's socket.
#[derive(Debug, Args)]
pub(crate) struct Ask {
    #[command(flatten)]
    at: At,
}

impl Agent {
    /// Whether the agent has a settings file, which it reads again at a signal.
    pub(crate) const fn has_file(&self) -> bool {
        self.config.is_some()
    }

    /// Adds the file's attributes, and the values that all options were given. An attribute from
    /// the command line replaces the file's.
    pub(crate) fn complete(&mut self, attributes: Vec<(String, Value)>, told: Told) {
        self.attributes.splice(..0, attributes);
        self.told = told;
        self.join.stand_alone();
        self.join.keep_identity_if_possible();
    }

    /// Starts the tasks that write to the agent's row (facts about the machine, attributes from the
    /// user's programs), send traces, and log events.
    async fn keep_telling(
        &self,
        node: &Arc<Node>,
        claimed: &Arc<Claimed>,
        recorder: Recorder,
        beside: &mut JoinSet<()>,
    ) {
        if !self.no_facts {
            // Done once before the agent reports that it has started, so that its row has these
            // facts.
            let mut machine = Machine::default();
            machine.tell(node, claimed).await;
            Machine::wait_until_shown(node).await;
            let (node, claimed) = (Arc::downgrade(node), Arc::clone(claimed));
            let told = (Weak::clone(&node), Arc::clone(&claimed));
            let fleet = Fleet::new(recorder);
            beside.spawn(machine.keep_telling(told.0, told.1, self.facts, fleet));
            beside.spawn(reach::keep_telling(node, claimed));
        }
        if let Some(folder) = self.attributes_from.clone() {
            let (node, claimed) = (Arc::downgrade(node), Arc::clone(claimed));
            beside.spawn(sources::keep_reading(node, claimed, folder, self.attributes_every));
        }
        if let Some(collector) = self.otlp.clone() {
            let settings = traces::Settings { collector, one_in: self.otlp_one_in };
            beside.spawn(traces::keep_telling(Arc::downgrade(node), settings));
        }
        beside.spawn(events::keep_logging_with_names(events::subscribe(node), node.table()));
        beside.spawn(allocator::keep_giving_back());
    }
}

/// The output of `agent --check-config --json`.
#[derive(Debug, Serialize)]
struct Checked {
    good: bool,
}

/// The output of `leave --json`.
#[derive(Debug, Serialize)]
struct Left {
    left: bool,
}

impl At {
    fn socket(&self) -> Result<Socket> {
        Socket::at(self.socket.clone())
    }

    async fn ask(&self, request: &Request) -> Result<Answer> {
        self.found().await?.ask(request).await
    }
}

/// Runs an agent until it is asked to leave, or interrupted.
///
/// # Errors
/// The node does not start, or its socket can't be made.
pub(crate) async fn agent(options: &Agent, format: Format) -> Result<Verdict> {
    if options.print_config {
        crate::output::write(settings::template(&crate::command_line()).as_bytes())?;
        return Ok(Verdict::Good);
    }
    if options.check_config {
        options.join.check()?;
        options.attributes.iter().try_for_each(|(name, _)| Table::check(name))?;
        format.print(&Checked { good: true }, |_| String::from("the settings can be read\n"))?;
        return Ok(Verdict::Good);
    }
    let mut interrupted = pin!(ending::interruption(!options.has_file()));
    let (server, parts) = tokio::select! {
        running = start(options, format) => running?,
        interrupted = &mut interrupted => return Ok(interrupted.map(|()| Verdict::Interrupted)?),
    };
    let verdict = tokio::select! {
        left = server.run() => left.map(|()| Verdict::Good),
        interrupted = interrupted => Ok(interrupted.map(|()| Verdict::Interrupted)?),
    };
    let was_signalled = matches!(verdict, Ok(Verdict::Interrupted));
    tokio::select! {
        stopped = parts.stop(was_signalled) => stopped?,
        never = server.refuse() => match never {},
        never = ending::keep_postponing() => match never {},
    }
    // A socket that is left behind means a crash.
    server.unlink();
    std::mem::forget(server);
    verdict
}

/// The longest time for which systemd is kept waiting while the store catches up.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// The time between two checks whether it has.
const READY_POLL: Duration = Duration::from_millis(100);

/// Reports to systemd that the agent is ready, if it waits for that, so that `systemctl restart`
/// returns only when the next machine may be restarted.
async fn notify_ready(store: Store) {
    let caught_up = async {
        while !store.is_ready() {
            tokio::time::sleep(READY_POLL).await;
        }
    };
    let _ = tokio::time::timeout(READY_TIMEOUT, caught_up).await;
    if let Err(error) = sd_notify::notify(&[NotifyState::Ready]) {
        tracing::warn!(%error, "cannot notify the service manager that the agent is ready");
    }
}

async fn start(options: &Agent, format: Format) -> Result<(Server, shutdown::Parts)> {
    options.logging.start();
    let socket = options.at.socket()?;
    let listener = socket.listen().await?;
    let keys = Keys::load(options)?;
    let is_strict = keys.are_strict();
    let door = ports::HTTP.open(options.http, options.no_http, false).await?;
    let metrics_door = options.beyond.open_metrics().await?;
    let dns_door = options.offers.open().await?;
    let sql_door = ports::SQL.open(options.sql, options.no_sql, is_strict).await?;
    let board = Board::new(keys);
    let node = Arc::new(options.join.start().await?);
    let table = node.table();
    let claimed = Arc::new(Claimed::default());
    options.attributes.iter().for_each(|(name, _)| claimed.add(name));
    table.set_all(options.attributes.iter().map(|(name, it)| (name.as_str(), it.clone()))).await?;
    let at = |door: &Option<TcpListener>| {
        let address = door.as_ref().and_then(|door| door.local_addr().ok());
        address.map(|address| address.to_string())
    };
    let started = Started {
        id: node.id().to_string(),
        address: node.local_addr().to_string(),
        region: table.region().await?.to_string(),
        socket: socket.path().display().to_string(),
        http: at(&door),
        sql: at(&sql_door),
        dns: dns_door.as_ref().and_then(|door| Some(door.tcp.local_addr().ok()?.to_string())),
    };
    // These tasks end with the command.
    let mut beside = JoinSet::new();
    let is_open = node.is_development();
    let claims: Claims = {
        let claimed = Arc::clone(&claimed);
        Arc::new(move |name: &str| claimed.add(name))
    };
    if options.lend_keeper || is_open && !options.no_lend_keeper {
        beside.spawn(node.lend_keepers());
    }
    let recorder = Recorder::default();
    let defaults = StoreOptions::default;
    let store_options =
        options.store_expect.map_or_else(defaults, |agents| defaults().expect(agents.get().into()));
    let (store, counts) = (Store::with_options(&node, store_options), Counts::default());
    let keeper = Keeper::new(&node, store.clone(), options.join.beside_state(".services"));
    if let Some(door) = door {
        let (has_seeds, claims) = (options.join.has_seeds(), Arc::clone(&claims));
        let token = board.token.subscribe();
        let (experiment, store) = (None, Some(store.clone()));
        let (keeper, dns) = (Some(keeper.clone()), counts.clone());
        let settings =
            http::Settings { has_seeds, token, is_open, claims, experiment, store, keeper, dns };
        let origins = options.beyond.origins();
        let (recorder, node) = (recorder.clone(), Arc::downgrade(&node));
        beside.spawn(http::serve_recorded(recorder, origins, door, node, settings));
    } else {
        // The door for HTTP fills the recorder, and commands read it, too.
        let (recorder, node) = (recorder.clone(), Arc::downgrade(&node));
        beside.spawn(async move { recorder.record(node).await });
    }
    if let Some(door) = metrics_door {
        let has_seeds = options.join.has_seeds();
        let (node, dns) = (Arc::downgrade(&node), counts.clone());
        beside.spawn(http::serve_metrics_with_store(door, node, has_seeds, dns, store.clone()));
    }
    if let Some(door) = sql_door {
        let access = board.access.subscribe();
        let settings = sql::Settings { access, is_open, claims, store: Some(store.clone()) };
        beside.spawn(sql::serve(door, Arc::downgrade(&node), settings));
    }
    options.keep_telling(&node, &claimed, recorder.clone(), &mut beside).await;
    service::restore(&keeper).await;
    options.offers.serve(dns_door, &node, (&keeper, &counts), &mut beside);
    handlers::serve(&options.on, &node, socket.path().to_owned(), &mut beside);
    if options.has_file() {
        let reload = Reload::new(options, &node, &claimed, board)?;
        beside.spawn(reload.whenever_told());
    }
    if let Err(error) = format.print(&started, Started::sentence) {
        // The log's disk may be full, or the reader gone. The agent works without them.
        tracing::warn!(%error, "the standard output can't be written");
    }
    beside.spawn(notify_ready(store.clone()));
    let served = (claimed, recorder, store.clone(), keeper.clone());
    let server = Server::new(Arc::clone(&node), served, listener);
    Ok((server, shutdown::Parts { node, store, keeper, tasks: beside }))
}

/// Asks an agent to leave.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn leave(options: &Ask, format: Format) -> Result<Verdict> {
    let socket = options.at.found().await?;
    let gone = socket.leave(ending::STOP_TIMEOUT).await?;
    format.print(&Left { left: gone }, |left| {
        String::from(if left.left { "it has left\n" } else { "it is still leaving\n" })
    })?;
    Ok(Verdict::from(gone))
}
