//! `spinglass agent`: an agent in the foreground. It answers commands such as `spinglass table` on
//! a local socket, and other programs by HTTP and SQL.

mod access;
pub(crate) mod events;
pub(crate) mod facts;
pub(crate) mod fleet;
pub(crate) mod handlers;
mod http_options;
pub(crate) mod options;
pub(crate) mod reachability;
mod reload;
mod service_options;
pub(crate) mod settings;
mod shutdown;
mod sources;

use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use anyhow::Result;
use sd_notify::NotifyState;
use serde::Serialize;
use spinglass::{Node, Store, StoreOptions, Table, Value};
use spinglass_doors::dns::Counts;
use spinglass_doors::events::{keep_logging_with_names, subscribe};
use spinglass_doors::recorder::Recorder;
use spinglass_doors::services::{Keeper, NotKept};
use spinglass_doors::{Claims, http, sql, traces};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use self::access::{Board, Keys};
use self::facts::{Claimed, Machine};
use self::fleet::Fleet;
use self::options::AgentOptions;
use self::reload::Reload;
use self::settings::GivenValues;
use crate::output::{Format, Verdict};
use crate::socket::protocol::Started;
use crate::socket::server::Server;
use crate::{allocator, ending, ports};

impl AgentOptions {
    /// Whether the agent has a settings file, which it reads again at a signal.
    pub(crate) const fn has_file(&self) -> bool {
        self.config.is_some()
    }

    /// Adds the file's attributes, and the values that all options were given. An attribute from
    /// the command line replaces the file's.
    pub(crate) fn complete(&mut self, attributes: Vec<(String, Value)>, given: GivenValues) {
        self.attributes.splice(..0, attributes);
        self.given = given;
        self.join.default_to_root_region();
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
            beside.spawn(reachability::keep_telling(node, claimed));
        }
        if let Some(folder) = self.attributes_from.clone() {
            let (node, claimed) = (Arc::downgrade(node), Arc::clone(claimed));
            beside.spawn(sources::keep_reading(node, claimed, folder, self.attributes_every));
        }
        if let Some(collector) = self.otlp.clone() {
            let settings = traces::Settings { collector, one_in: self.otlp_one_in };
            beside.spawn(traces::keep_telling(Arc::downgrade(node), settings));
        }
        beside.spawn(keep_logging_with_names(subscribe(node), node.table()));
        beside.spawn(allocator::keep_giving_back());
    }
}

/// The output of `agent --check-config --json`.
#[derive(Debug, Serialize)]
struct Checked {
    good: bool,
}

/// Runs an agent until it is asked to leave, or interrupted.
///
/// # Errors
/// The node does not start, or its socket can't be made.
pub(crate) async fn agent(options: &AgentOptions, format: Format) -> Result<Verdict> {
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

async fn start(options: &AgentOptions, format: Format) -> Result<(Server, shutdown::Parts)> {
    options.logging.start();
    let socket = options.client.socket()?;
    let listener = socket.listen().await?;
    let keys = Keys::load(options)?;
    let is_strict = keys.are_strict();
    let door = ports::HTTP.open(options.http, options.no_http, false).await?;
    let metrics_door = options.http_options.open_metrics().await?;
    let dns_door = options.service_options.open().await?;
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
    let keeper = Keeper::new(&node, store.clone(), options.join.state_sibling(".services"));
    if let Some(door) = door {
        let (has_seeds, claims) = (options.join.has_seeds(), Arc::clone(&claims));
        let token = board.token.subscribe();
        let (experiment, store) = (None, Some(store.clone()));
        let (keeper, dns) = (Some(keeper.clone()), counts.clone());
        let settings =
            http::Settings { has_seeds, token, is_open, claims, experiment, store, keeper, dns };
        let origins = options.http_options.origins();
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
    restore_services(&keeper).await;
    options.service_options.serve(dns_door, &node, (&keeper, &counts), &mut beside);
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

/// Offers again what commands had declared before the agent's restart.
async fn restore_services(keeper: &Keeper) {
    if let Err(error @ NotKept::File(_)) = keeper.restore().await {
        tracing::error!("services that commands declared are not offered: {error}");
    }
}
