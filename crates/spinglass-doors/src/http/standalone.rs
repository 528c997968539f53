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
use super::{Options, Origin, serve_agent, serve_health};
use crate::Claims;
use crate::dns::Counts;

/// Settings of the server.
pub struct Settings {
    /// Whether the agent has seeds: it is then ready only when it has met another agent.
    pub has_seeds: bool,
    /// The token that clients need to change something; it may change while the server runs.
    pub token: watch::Receiver<Option<String>>,
    /// Whether clients may change something if there is no token.
    pub is_open: bool,
    /// Called with the name of each attribute that a client sets.
    pub claims: Claims,
    /// An experiment for the console to show.
    pub experiment: Option<Experiment>,
    /// The fleet's store, if it is served.
    pub store: Option<Store>,
    /// The agent's own services, if it may offer any.
    pub keeper: Option<Registry>,
    /// The numbers of answers by DNS.
    pub dns: Counts,
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { has_seeds, is_open, .. } = self;
        let mut shown = formatter.debug_struct("Settings");
        shown.field("has_seeds", has_seeds).field("is_open", is_open).finish_non_exhaustive()
    }
}

/// Serves until the task ends.
pub async fn serve(listener: TcpListener, node: Weak<Node>, settings: Settings) {
    serve_behind(Vec::new(), listener, node, settings).await;
}

/// Serves until the task ends, and accepts requests from pages that a proxy serves at these
/// origins.
pub async fn serve_behind(
    proxied: Vec<Origin>,
    listener: TcpListener,
    node: Weak<Node>,
    settings: Settings,
) {
    serve_recorded(Recorder::default(), proxied, listener, node, settings).await;
}

/// Serves HTTP like [`serve_behind`], and records history in `recorder`, which the caller may also
/// read.
pub async fn serve_recorded(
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

/// Like [`serve_health`], for a program that has a node but no `Agent`.
pub async fn serve_metrics(listener: TcpListener, node: Weak<Node>, has_seeds: bool, dns: Counts) {
    serve_health(listener, Agent::new(node), has_seeds, dns).await;
}
