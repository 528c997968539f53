//! The agent's HTTP server: health, metrics, the table, topics, and the console, which is a page
//! that uses nothing else.
//!
//! The server listens on loopback. It answers programs on this machine, and requests that come
//! through a proxy that the operator has configured (`guard`). The rules for which accounts may
//! read and write are in `auth`.
//! Beyond loopback every request needs the token ([`Options::remote`]), except for health and
//! metrics ([`serve_health`]).
//!
//! Invariants: `connection` bounds the number of clients, and `memory` what they hold. A connection
//! that sends no complete request in time is closed. All connections end with the server.

mod adhoc;
mod auth;
mod bans;
mod connection;
mod csv;
mod discovery;
pub mod experiment;
mod guard;
mod hangup;
mod items;
mod journal_metrics;
mod journals;
mod locks;
mod memory;
mod metrics;
mod mqtt;
mod ordered;
mod pages;
mod problem;
mod queues;
mod read;
mod refusals;
mod requests;
mod services;
mod shared_streams;
mod sql;
mod sse;
mod standalone;
mod store;
mod store_browse;
mod store_metrics;
mod store_watch;
mod streams;
mod web_socket;
mod web_socket_input;
mod write;

use std::fmt;
use std::sync::Arc;

use axum::extract::DefaultBodyLimit;
use axum::http::StatusCode;
use axum::routing::{get, patch, post, put};
use axum::{Router, middleware};
use spinglass_agent::Agent;
use tokio::net::TcpListener;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

pub use self::adhoc::serve_adhoc;
pub use self::standalone::{Settings, serve};
use crate::dns::Counts;
use crate::listener::clients_max;
use crate::sql::reader::Reader;
use auth::{Admitted, HasToken};
use connection::{Limits, serve_within};
use experiment::Experiment;
pub use guard::Origin;
pub use metrics::counters;
use problem::Problem;
use shared_streams::SharedStreams;

/// Maximum size of a request's body, such as a message for a topic.
const BODY_BYTES_MAX: usize = 1 << 20;

/// Options of the HTTP API server, for [`serve_agent`]. By default, clients may only read.
#[non_exhaustive]
pub struct Options {
    /// Whether the agent has seed addresses. If so, it reports ready only after contact with
    /// another agent.
    pub has_seeds: bool,
    /// The API token that HTTP clients need for write requests. It may be replaced while the server
    /// runs.
    pub token: watch::Receiver<Option<String>>,
    /// Whether root and the agent's user may write when no token is configured.
    pub is_open: bool,
    /// The origins at which proxies serve the console.
    pub proxied: Vec<Origin>,
    /// The DNS server's counters, for `/metrics`.
    pub dns: Counts,
    /// The demo's fault-injection experiment that the web console displays and controls, if any.
    pub experiment: Option<Experiment>,
    /// An additional HTTP listener for other machines and containers, on which every request needs
    /// the API token.
    pub remote: Option<TcpListener>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            has_seeds: false,
            token: watch::channel(None).1,
            is_open: false,
            proxied: Vec::new(),
            dns: Counts::default(),
            experiment: None,
            remote: None,
        }
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Options").field("is_open", &self.is_open).finish_non_exhaustive()
    }
}

/// The state that the server's handlers share.
#[derive(Debug, Clone)]
struct Api {
    agent: Agent,
    options: Arc<Options>,
    /// The places of streams and of other requests that may wait long. There are fewer than
    /// connections, so that short requests always find one.
    places: Arc<Semaphore>,
    shared: Arc<SharedStreams>,
    /// A shutdown signal: the channel's sender is dropped when the HTTP server stops.
    closed: watch::Receiver<()>,
}

/// Serves the HTTP API and the web console until the returned future is dropped.
pub async fn serve_agent(listener: TcpListener, agent: Agent, mut options: Options) {
    let (_open, closed) = watch::channel(());
    let remote = options.remote.take();
    let reader = Arc::new(Reader::new(agent.clone()));
    let proxied: Arc<[Origin]> = options.proxied.as_slice().into();
    let api = Api::new(agent, options, closed);
    let summaries = get(read::summaries).put(write::install).delete(write::remove);
    let subscription = put(shared_streams::subscribe).delete(shared_streams::unsubscribe);
    let router = health()
        .route("/", get(pages::page))
        .route("/console.css", get(pages::style))
        .route("/console.js", get(pages::script))
        .route("/console-worker.js", get(pages::worker))
        .route("/openapi.json", get(pages::openapi))
        .route("/v1/agent", get(read::agent))
        .route("/v1/status", get(read::status))
        .route("/v1/alarms", get(read::alarms))
        .route("/v1/stats", get(read::stats))
        .route("/v1/paths", get(read::paths))
        .route("/v1/members", get(read::members))
        .route("/v1/zones", get(read::own_zones))
        .route("/v1/zones/", get(read::root))
        .route("/v1/zones/{*path}", get(read::zone))
        .route("/v1/query", get(read::query))
        .route("/v1/sql", get(sql::query).with_state(Arc::clone(&reader)))
        .route("/v1/explain", post(read::explain))
        .route("/v1/summaries", summaries)
        .route("/v1/self", patch(write::own))
        .route("/v1/topics", get(read::topics))
        .route("/v1/topics/{topic}", get(streams::topic).post(write::publish))
        .route("/v1/topics/{topic}/request", post(requests::request))
        .route("/v1/topics/{topic}/ws", get(web_socket::web_socket))
        .route("/v1/items", get(items::list).put(items::put).delete(items::delete))
        .route("/v1/items/status", get(items::status))
        .route("/v1/queues", get(queues::list))
        .route("/v1/queues/{group}", axum::routing::delete(queues::remove))
        .route("/v1/queues/{group}/failed", get(queues::failed).delete(queues::discard))
        .route("/v1/queues/{group}/retry", post(queues::retry))
        .route("/v1/journals", get(journals::list))
        .route("/v1/journals/{level}", patch(journals::set_limits))
        .route("/v1/journals/{level}/cursors/{name}", post(journals::ack).delete(journals::forget))
        .route("/v1/lag", get(read::lag))
        .route("/v1/bans", get(bans::list))
        .route("/v1/mqtt/clients", get(mqtt::clients))
        .route("/v1/store", get(store_browse::status))
        .route("/v1/store/keys", get(store_browse::keys))
        .route("/v1/store/value", get(store_browse::value))
        .route("/v1/kv", get(store::list).delete(store::delete_prefix))
        .route("/v1/kv/{*key}", get(store::get).put(store::put).delete(store::delete))
        .route("/v1/locks", get(locks::list))
        .route("/v1/locks/{*name}", post(locks::acquire))
        .route("/v1/ordered", get(ordered::list))
        .route("/v1/ordered/{topic}", get(ordered::events).post(ordered::publish))
        .route("/v1/services", get(services::list))
        .route("/v1/services/{name}", get(services::show))
        .route("/v1/services/{name}/route", get(services::route))
        .route("/v1/services/{name}/partitions", get(services::partitions))
        .route("/v1/self/services", get(services::own))
        .route("/v1/self/services/{name}", put(services::put).delete(services::delete))
        .route("/v1/self/services/{name}/{verb}", post(services::change))
        .route("/v1/discovery/prometheus", get(discovery::prometheus))
        .route("/v1/discovery/traefik", get(discovery::traefik))
        .route("/v3/discovery:endpoints", post(discovery::endpoints))
        .route("/v1/events", get(streams::changes))
        .route("/v1/events/{stream}/{subscription}", subscription)
        .route("/v1/history", get(read::history))
        .route("/v1/charts", get(read::charts))
        .route("/v1/down", get(read::down))
        .merge(experiment::routes())
        .fallback(nothing)
        .method_not_allowed_fallback(wrong_method)
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(middleware::from_fn_with_state(api.agent.budget().clone(), memory::within_budget));
    let finish = |router: Router<Api>| {
        router.layer(middleware::map_response(refusals::in_one_form)).with_state(api.clone())
    };
    let serve_remote = async {
        let Some(listener) = remote else { return };
        let with_token = middleware::from_extractor_with_state::<HasToken, _>(api.clone());
        let router = finish(router.clone().layer(with_token));
        serve_within(Limits::default(), listener, router, Arc::default()).await;
    };
    let local = middleware::from_fn_with_state(Arc::clone(&proxied), guard::only_known_callers);
    let admitted = middleware::from_extractor_with_state::<Admitted, _>(api.clone());
    let local = finish(router.clone().layer(admitted).layer(local));
    let serve_local = serve_within(Limits::default(), listener, local, proxied);
    tokio::join!(serve_local, serve_remote, reader.record_events());
}

/// Serves only health and metrics, to any client, until the task ends: for a Prometheus on another
/// machine.
pub async fn serve_health(listener: TcpListener, agent: Agent, has_seeds: bool, dns: Counts) {
    let (_open, closed) = watch::channel(());
    let api = Api::new(agent, Options { has_seeds, dns, ..Options::default() }, closed);
    let router = health()
        .fallback(no_more)
        .method_not_allowed_fallback(wrong_method)
        .layer(middleware::map_response(refusals::in_one_form))
        .with_state(api);
    serve_within(Limits::default(), listener, router, Arc::default()).await;
}

/// Builds the router for `/healthz`, `/readyz` and `/metrics`, which process supervisors and
/// Prometheus poll.
fn health() -> Router<Api> {
    Router::new()
        .route("/healthz", get(read::health))
        .route("/readyz", get(read::readiness))
        .route("/metrics", get(read::metrics))
}

impl Api {
    fn new(agent: Agent, options: Options, closed: watch::Receiver<()>) -> Self {
        let places = Arc::new(Semaphore::new(clients_max()));
        let (options, shared) = (Arc::new(options), Arc::new(SharedStreams::new()));
        Self { agent, options, places, shared, closed }
    }

    /// Reserves a place for a stream, or for a request that may wait long.
    fn place(&self) -> Result<OwnedSemaphorePermit, Problem> {
        Arc::clone(&self.places).try_acquire_owned().map_err(|_| {
            let text = format!(
                "{} streams and waiting requests are open: close some, or try again later",
                clients_max()
            );
            Problem::new(StatusCode::TOO_MANY_REQUESTS, text)
        })
    }

    /// Runs a task that outlives its request, until the server stops.
    fn until_closed<T: Future<Output = ()>>(&self, task: T) -> impl Future<Output = ()> + use<T> {
        let mut closed = self.closed.clone();
        async move {
            tokio::select! {
                () = task => (),
                _ = closed.changed() => (),
            }
        }
    }
}

async fn nothing() -> Problem {
    let there = "there are the console at /, /healthz, /readyz, /metrics, and /v1/zones, \
                 /v1/query?sql=SELECT and more: see /openapi.json";
    Problem::new(StatusCode::NOT_FOUND, there)
}

async fn no_more() -> Problem {
    let there = "here are /metrics, /healthz and /readyz; the agent's --http has the rest";
    Problem::new(StatusCode::NOT_FOUND, there)
}

async fn wrong_method() -> Problem {
    Problem::new(StatusCode::METHOD_NOT_ALLOWED, "/openapi.json lists each path's methods")
}
