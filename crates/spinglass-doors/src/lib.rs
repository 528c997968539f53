//! The network front ends of an agent: HTTP with the web console, SQL, DNS and MQTT, and the
//! export of traces.
//!
//! A front end authenticates its client, decodes the request, calls `spinglass-agent` and maps the
//! error. It does not keep the node alive, and closes when the task that serves it ends.

mod account;
pub mod dns;
pub mod http;
mod listener;
pub mod mqtt;
pub mod sql;
pub mod traces;

use std::sync::Arc;

pub use listener::{FILES_WANTED, clients_max};

/// A callback that receives the name of each row attribute that a user sets, so that the agent
/// stops overwriting that attribute.
pub type Claims = Arc<dyn Fn(&str) + Send + Sync>;
