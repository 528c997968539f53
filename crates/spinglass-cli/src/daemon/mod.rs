//! `spinglass agent`: an agent in the foreground. It answers commands such as `spinglass table` on
//! a local socket, and other programs by HTTP, SQL and MQTT.

mod access;
pub(crate) mod early_hang_up;
pub(crate) mod events;
pub(crate) mod facts;
pub(crate) mod fleet;
pub(crate) mod handlers;
mod http_options;
mod memory;
mod mqtt;
mod mqtt_options;
pub(crate) mod notify;
pub(crate) mod options;
mod positions;
pub(crate) mod reachability;
mod reload;
mod service_options;
pub(crate) mod settings;
mod shutdown;
mod sources;

use std::fs::File;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::OptionFuture;
use serde::Serialize;
use spinglass::{Node, StartError, Store, Table, Value};
use spinglass_agent::Agent;
use spinglass_agent::events::{keep_logging_with_names, subscribe};
use spinglass_agent::services::{Registry, RegistryError};
use spinglass_doors::dns::Counts;
use spinglass_doors::{http, sql, traces};
use spinglass_mqtt::Broker;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use self::access::{Keys, SharedKeys};
use self::facts::Machine;
use self::fleet::Fleet;
use self::options::AgentOptions;
use self::reload::Reload;
use self::settings::GivenValues;
use crate::error::Code;
use crate::output::{Format, Verdict};
use crate::socket::protocol::Started;
use crate::socket::server::Server;
use crate::{allocator, ending, ports};

impl AgentOptions {
    /// Whether the agent has a settings file or an MQTT users file to reload on SIGHUP.
    pub(crate) const fn reloads(&self) -> bool {
        self.config.is_some() || self.mqtt_options.mqtt_users.is_some()
    }

    /// Merges in the settings file's attributes, which those of the command line override, and
    /// records the raw option values for later reloads.
    pub(crate) fn complete(&mut self, attributes: Vec<(String, Value)>, given: GivenValues) {
        self.attributes.splice(..0, attributes);
        self.given = given;
        self.join.default_to_root_region();
        self.join.run_as_agent(self.attributes.clone());
    }

    /// The checks that need neither files nor sockets. Every start begins with them.
    fn check(&self) -> Result<()> {
        self.join.check()?;
        ports::HTTP.check(self.http, false)?;
        ports::SQL.check(self.sql, self.sql_users.is_some() && self.sql_tls_cert.is_some())?;
        self.service_options.check()?;
        self.mqtt_options.check()?;
        Ok(self.attributes.iter().try_for_each(|(name, _)| Table::check(name))?)
    }

    /// Loads the credentials as a start does. If one cannot be opened, returns it instead, since
    /// settings are also checked on other machines and by other users.
    fn check_files(&self) -> Result<Option<&PathBuf>> {
        let sql = [&self.sql_users, &self.sql_tls_cert, &self.sql_tls_key, &self.sql_tls_clients];
        let files = sql.into_iter().flatten().chain(&self.http_token).chain(self.join.files());
        let absent = files.chain(self.mqtt_options.files()).find(|it| File::open(it).is_err());
        if absent.is_none() {
            Keys::load(self)?;
            self.mqtt_options.load_access(&self.mqtt_options.mqtt)?;
            self.join.check_files()?;
        }
        Ok(absent)
    }

    /// Spawns the agent's reporting tasks, which publish machine facts and user-supplied attributes
    /// in its table row, export traces, and log events.
    async fn spawn_reporters(&self, node: &Arc<Node>, agent: &Agent, tasks: &mut JoinSet<()>) {
        if !self.no_facts {
            // Done once before the agent reports that it has started, so that its row has these
            // facts.
            let mut machine = Machine::default();
            machine.publish(agent).await;
            Machine::wait_until_shown(node).await;
            let fleet = Fleet::new(agent.history().clone());
            tasks.spawn(machine.run(agent.clone(), self.facts, fleet));
            tasks.spawn(reachability::run(agent.clone()));
        }
        if let Some(folder) = self.attributes_from.clone() {
            tasks.spawn(sources::run(agent.clone(), folder, self.attributes_every));
        }
        if let Some(collector) = self.otlp.clone() {
            let settings = traces::Settings { collector, one_in: self.otlp_one_in };
            tasks.spawn(traces::export_spans(Arc::downgrade(node), settings));
        }
        tasks.spawn(keep_logging_with_names(subscribe(node), node.table()));
        tasks.spawn(allocator::keep_giving_back());
        tasks.spawn(memory::watch(agent.clone()));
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
    options.check()?;
    if let Some(directory) = options.config.as_deref().and_then(settings::directory_of) {
        // Commands in the settings then mean the same wherever the agent was started.
        std::env::set_current_dir(&directory)
            .with_context(|| format!("cannot work in {}", directory.display()))?;
    }
    if options.check_config {
        if let Some(file) = options.check_files()? {
            eprintln!("spinglass: cannot open {}, so no file was checked", file.display());
        }
        format.print(&Checked { good: true }, |_| String::from("the settings are valid\n"))?;
        return Ok(Verdict::Good);
    }
    let mut interrupted = pin!(interruption(options));
    let (server, parts) = tokio::select! {
        running = start(options, format) => match running {
            // Another start would fail alike, and this status keeps systemd from trying.
            Err(error) if matches!(error.downcast_ref(), Some(StartError::ForeignLog { .. })) => {
                Code::Usage.with(crate::running::describe(&error)).print();
                return Ok(Verdict::Ended(crate::WRONG_USAGE));
            }
            running => running?,
        },
        interrupted = &mut interrupted => return Ok(interrupted.map(|()| Verdict::Good)?),
    };
    let (served, was_signalled) = tokio::select! {
        left = server.run() => (left, false),
        interrupted = interrupted => (Ok(interrupted?), true),
    };
    let stopped = tokio::select! {
        stopped = parts.stop(was_signalled) => stopped,
        never = server.refuse() => match never {},
        never = ending::keep_postponing() => match never {},
    };
    if let Err(error) = stopped {
        server.report_failed_stop(&error).await;
        return Err(error);
    }
    server.unlink();
    std::mem::forget(server);
    served.map(|()| Verdict::Good)
}

/// Waits for a signal that stops the agent. SIGHUP does so if there is nothing to reload.
async fn interruption(options: &AgentOptions) -> std::io::Result<()> {
    let ends_at_hang_up = !options.reloads();
    tokio::select! {
        biased;
        interrupted = ending::interruption(ends_at_hang_up) => interrupted,
        true = async { ends_at_hang_up && early_hang_up::has_arrived() } => Ok(()),
    }
}

/// The longest time for which systemd is kept waiting while the store and MQTT catch up.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// The interval between readiness checks.
const READY_POLL: Duration = Duration::from_millis(100);

/// Notifies systemd of readiness once the store and the MQTT broker have caught up, or after a
/// timeout. In a rolling restart, `systemctl restart` then blocks until the next machine may be
/// restarted.
async fn notify_ready(store: Store, broker: Option<Broker>) {
    let caught_up = async {
        while !store.is_ready() || broker.as_ref().is_some_and(|it| !it.is_ready()) {
            tokio::time::sleep(READY_POLL).await;
        }
    };
    let _ = tokio::time::timeout(READY_TIMEOUT, caught_up).await;
    if let Err(error) = notify::ready().await {
        tracing::warn!(%error, "cannot notify the service manager that the agent is ready");
    }
}

async fn start(options: &AgentOptions, format: Format) -> Result<(Server, shutdown::Parts)> {
    options.logging.start();
    let socket = options.client.socket();
    let listener = socket.listen().await?;
    let keys = Keys::load(options)?;
    let is_strict = keys.are_strict();
    mqtt::raise_file_limit(spinglass_doors::FILES_WANTED);
    let http_listener = ports::HTTP.open(options.http, options.no_http, false).await?;
    let remote_listener = options.http_options.open_remote().await?;
    let metrics_listener = options.http_options.open_metrics().await?;
    let dns_sockets = options.service_options.open().await?;
    let sql_listener = ports::SQL.open(options.sql, options.no_sql, is_strict).await?;
    let mqtt = mqtt::Bound::open(&options.mqtt_options)?;
    let mqtt_endpoint = mqtt.as_ref().map(|mqtt| mqtt.endpoint.clone());
    let shared_keys = SharedKeys::new(keys);
    let join = options.join.with_default_directory(&socket.0)?;
    let node = Arc::new(join.start().await?);
    join.mark_of(&node).await?.leave(&socket.0);
    let table = node.table();
    let agent = Agent::new(Arc::downgrade(&node));
    let attributes = options.attributes.iter().map(|(name, it)| (name.as_str(), it.clone()));
    agent.configure_attributes(attributes.collect()).await?;
    if let Some(file) = join.state_sibling(".attributes") {
        agent.keep_attributes(file).await?;
    }
    let at = |listener: &Option<TcpListener>| {
        let address = listener.as_ref().and_then(|listener| listener.local_addr().ok());
        address.map(|address| address.to_string())
    };
    let started = Started {
        id: node.id().to_string(),
        address: node.local_addr().to_string(),
        region: table.region().await?.to_string(),
        socket: socket.path().display().to_string(),
        http: at(&http_listener),
        sql: at(&sql_listener),
        dns: dns_sockets
            .as_ref()
            .and_then(|listener| Some(listener.tcp.local_addr().ok()?.to_string())),
        mqtt: mqtt_endpoint.as_ref().map(|endpoint| endpoint.listeners[0].address.to_string()),
    };
    // These tasks end with the command.
    let mut tasks = JoinSet::new();
    let is_open = node.is_development();
    if options.lend_keeper || is_open && !options.no_lend_keeper {
        tasks.spawn(node.serve_as_witness());
    }
    node.probe_absent_seeds();
    let (store, counts) = (Store::with_options(&node, options.store_options()), Counts::default());
    node.journals().hold();
    let registry = Registry::new(&node, store.clone(), join.state_sibling(".services"));
    let (file, limits) = (join.state_sibling(".mqtt"), options.mqtt_options.limits());
    let broker = match mqtt {
        Some(_) => Some(
            Broker::start_with(&node, file, limits).await.map_err(spinglass_agent::Error::from)?,
        ),
        None => None,
    };
    let agent = agent.with_store(store.clone()).with_registry(registry.clone()).with_broker(broker);
    // Before any item is published: items carry the host name, by which guards know each other.
    options.spawn_reporters(&node, &agent, &mut tasks).await;
    let agent = match join.state_sibling("") {
        Some(state) => agent.with_files(&node, &state).await,
        None => agent,
    };
    tasks.spawn(agent.clone().record_history());
    if let Some(file) = join.state_sibling(".failed") {
        tasks.spawn(spinglass_agent::internal::persist_failures(agent.clone(), file));
    }
    let (has_seeds, datagram) = (options.join.has_seeds(), options.join.datagram);
    if let Some(listener) = http_listener {
        let mut api = http::Options::default();
        api.has_seeds = has_seeds;
        api.token = shared_keys.token.subscribe();
        api.is_open = is_open;
        api.proxied = options.http_options.origins();
        api.dns = counts.clone();
        api.remote = remote_listener;
        tasks.spawn(http::serve_agent(listener, agent.clone(), api));
    }
    if let Some(listener) = metrics_listener {
        tasks.spawn(http::serve_health(listener, agent.clone(), has_seeds, counts.clone()));
    }
    if let Some(listener) = sql_listener {
        tasks.spawn(sql::serve_agent(
            listener,
            agent.clone(),
            shared_keys.access.subscribe(),
            is_open,
        ));
    }
    let mqtt = OptionFuture::from(mqtt.map(|mqtt| mqtt.serve(agent.clone()))).await;
    restore_services(&registry).await;
    options.service_options.serve(dns_sockets, &node, &agent, &registry, &counts, &mut tasks);
    let positions = join.state_sibling(".handlers");
    handlers::serve(&options.on, &node, &store, socket.path(), positions, &mut tasks);
    if options.reloads() {
        let reload = Reload::new(options, agent.clone(), shared_keys, mqtt_endpoint)?;
        tasks.spawn(reload.on_hang_up());
    }
    match mqtt.as_ref().map(mqtt::Running::opened) {
        // Programs connect as soon as they read that the agent has started.
        Some(opened) => drop(tasks.spawn(async move {
            let _ = tokio::time::timeout(READY_TIMEOUT, opened).await;
            print_started(&started, format);
        })),
        None => print_started(&started, format),
    }
    join.log_directory();
    tasks.spawn(notify_ready(store.clone(), agent.broker().cloned()));
    let server = Server::new(Arc::clone(&node), agent.clone(), listener, datagram);
    Ok((server, shutdown::Parts { node, store, registry, mqtt, agent, tasks }))
}

fn print_started(started: &Started, format: Format) {
    if let Err(error) = format.print(started, Started::sentence) {
        // The log's disk may be full, or the reader gone. The agent works without them.
        tracing::warn!(%error, "cannot write to standard output");
    }
}

/// Re-registers the services that had been added by command before the agent restarted.
async fn restore_services(registry: &Registry) {
    if let Err(error @ RegistryError::File(_)) = registry.restore().await {
        tracing::error!("services that commands declared are not offered: {error}");
    }
}
