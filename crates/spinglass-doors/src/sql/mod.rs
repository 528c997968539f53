//! The live table by PostgreSQL's protocol. Any PostgreSQL client or driver can read it with
//! ordinary SQL, change the agent's own row and the fleet's store, publish and subscribe.
//!
//! ```text
//!  psql ─▶ connection ─▶ session ─▶ engine ─▶ SQLite ─▶ vtab ─▶ live ─▶ spinglass::Table
//!           bounds,       verbs,     threads,  joins,     what     this region from memory,
//!           login,        cursors,   time,     grouping,  it       hosts elsewhere by a
//!           notices       changes    limits    ordering   needs    question down the tree
//! ```
//!
//! `conversation` and `extended` handle the protocol's messages between `connection` and `session`.
//!
//! `lexer` splits a statement's text into tokens; `statement` finds out what it asks for, and
//! `translate` rewrites SQL for SQLite.
//!
//! Invariants: no client can delay the node's task, which never waits for one; every queue, list,
//! text and time has a named limit; statements can only reach the tables that `live` lists.

mod bounded;
mod catalogue;
mod changes;
mod connection;
mod conversation;
mod copy;
mod engine;
mod error;
mod extended;
mod fleet_tables;
mod form;
mod functions;
mod hangup;
mod infer;
mod keys;
mod lexer;
mod listen;
mod live;
pub(crate) mod login;
mod numerals;
mod portals;
mod quota;
mod read_set;
pub(crate) mod reader;
mod session;
mod settings;
mod statement;
mod translate;
mod types;
mod vtab;

use std::fmt;
use std::sync::{Arc, Weak};

use spinglass::{Node, Store};
use spinglass_agent::Agent;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use crate::Claims;
use crate::listener::{accept, clients_max};
use engine::Engine;
use live::Live;
use login::Sessions;
pub use login::{Users, verifier};

/// Maximum number of a statement's parameters.
const PARAMETERS_MAX: usize = 1000;
/// The error for a user who tries to change something but may only read.
const READ_ONLY: &str = "permission denied: this login may read only (see --sql-users)";

/// The SQL server's authentication settings: its user accounts and its TLS certificate.
#[derive(Clone, Default)]
pub struct Access {
    /// The users who may log in; `None` lets every client that reaches the server read.
    pub users: Option<Users>,
    /// The certificate for TLS; `None` if the server has no TLS. If it asks for clients'
    /// certificates, a client may log in by one, without a password.
    pub tls: Option<TlsAcceptor>,
}

impl fmt::Debug for Access {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Access").field("users", &self.users).finish_non_exhaustive()
    }
}

/// The SQL server's settings, for [`serve`]. Callers use a struct literal, so adding a field would
/// be a breaking change.
pub struct Settings {
    /// The SQL server's user accounts and TLS certificate. Changes at run time apply to later
    /// logins.
    pub access: watch::Receiver<Access>,
    /// Whether clients have write access when no users file is configured.
    pub is_open: bool,
    /// A callback that receives the name of each attribute that a SQL client sets in the agent's
    /// row.
    pub claims: Claims,
    /// The fleet's key-value store to expose through SQL, if any.
    pub store: Option<Store>,
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Settings").field("is_open", &self.is_open).finish_non_exhaustive()
    }
}

/// The state shared by all connections of the SQL server.
struct Server {
    agent: Agent,
    live: Arc<Live>,
    engine: Engine,
    access: watch::Receiver<Access>,
    is_open: bool,
    sessions: Sessions,
}

impl fmt::Debug for Server {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Door").field("engine", &self.engine).finish_non_exhaustive()
    }
}

/// Serves SQL clients like [`serve_agent`], for a program that has a node but no [`Agent`].
pub async fn serve(listener: TcpListener, node: Weak<Node>, settings: Settings) {
    let Settings { access, is_open, claims, store } = settings;
    let agent = Agent::new(node).with_store(store).with_attribute_observer(claims);
    serve_agent(listener, agent, access, is_open).await;
}

/// Serves PostgreSQL clients until the returned future is dropped, which also closes their
/// connections. Changes to `access` apply to later logins. Without a users file, clients may write
/// only if `is_open`.
pub async fn serve_agent(
    listener: TcpListener,
    agent: Agent,
    access: watch::Receiver<Access>,
    is_open: bool,
) {
    let live = Arc::new(Live::new(agent.clone(), Handle::current()));
    let engine = Engine::new(Arc::clone(&live), agent.budget().clone());
    let seen_by = Arc::clone(&live);
    // Loads the tables early, so that even the first client gets all columns and their types.
    let first = Arc::clone(&live);
    let _preload = tokio::task::spawn_blocking(move || first.shapes());
    let server = Server { agent, live, engine, access, is_open, sessions: Sessions::default() };
    let server = Arc::new(server);
    // This task ends with the server.
    let mut tasks = JoinSet::new();
    tasks.spawn(seen_by.record_events());
    accept(listener, clients_max(), |stream, admission| {
        let server = Arc::clone(&server);
        async move {
            if let Err(error) = connection::serve_connection(stream, admission, server).await {
                tracing::debug!(%error, "an SQL connection failed");
            }
        }
    })
    .await;
}
