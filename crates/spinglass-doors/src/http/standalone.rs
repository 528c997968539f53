//! Entry points for a program that has a node but no [`Agent`]. Their signatures are released, so
//! [`Settings`] must not gain fields: add to [`Options`].

use std::fmt;
use std::sync::Weak;

use spinglass::{Node, Store};
use spinglass_agent::Agent;
use spinglass_agent::history::Recorder;
use spinglass_agent::services::Registry;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::experiment::Experiment;
use super::{Options, Origin, serve_agent};
use crate::Claims;
use crate::dns::Counts;

/// The configuration of the HTTP API server, for programs that embed a node without an `Agent`.
pub struct Settings {
    /// Whether the agent has seed addresses. If so, it reports ready only after contact with
    /// another agent.
    pub has_seeds: bool,
    /// The API token that HTTP clients need for write requests. It may be replaced while the server
    /// runs.
    pub token: watch::Receiver<Option<String>>,
    /// Whether unauthenticated write requests are allowed when no token is configured.
    pub is_open: bool,
    /// A callback that receives the name of each attribute that an HTTP client sets in the agent's
    /// row.
    pub claims: Claims,
    /// The demo's fault-injection experiment that the web console displays and controls, if any.
    pub experiment: Option<Experiment>,
    /// The fleet's key-value store to expose over HTTP, if any.
    pub store: Option<Store>,
    /// The registry of this agent's own service instances, or `None` if it may not register any.
    pub keeper: Option<Registry>,
    /// The DNS server's response counters, which are exported at `/metrics`.
    pub dns: Counts,
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { has_seeds, is_open, .. } = self;
        let mut shown = formatter.debug_struct("Settings");
        shown.field("has_seeds", has_seeds).field("is_open", is_open).finish_non_exhaustive()
    }
}

/// Serves the HTTP API and the web console for `node`, until the returned future is dropped.
pub async fn serve(listener: TcpListener, node: Weak<Node>, settings: Settings) {
    serve_behind(Vec::new(), listener, node, settings).await;
}

/// Serves the HTTP API and the web console until dropped, also accepting requests from pages that a
/// reverse proxy serves at the `proxied` origins.
pub(crate) async fn serve_behind(
    proxied: Vec<Origin>,
    listener: TcpListener,
    node: Weak<Node>,
    settings: Settings,
) {
    serve_recorded(Recorder::default(), proxied, listener, node, settings).await;
}

/// Serves HTTP like [`serve_behind`], and records history in `recorder`, which the caller may also
/// read.
pub(crate) async fn serve_recorded(
    recorder: Recorder,
    proxied: Vec<Origin>,
    listener: TcpListener,
    node: Weak<Node>,
    settings: Settings,
) {
    let Settings { has_seeds, token, is_open, claims, experiment, store, keeper, dns } = settings;
    let agent = Agent::new(node)
        .with_store(store)
        .with_registry(keeper)
        .with_history(recorder)
        .with_attribute_observer(claims);
    let options = Options { has_seeds, token, is_open, proxied, dns, experiment, remote: None };
    tokio::join!(serve_agent(listener, agent.clone(), options), agent.record_history());
}
