//! Interfaces of an agent for other programs: HTTP, with a console for people, SQL and DNS; the
//! services that it offers; and traces for a collector.
//!
//! A door uses only the library, and none of the protocols behind it. It does not keep the node
//! alive, and closes when the task that serves it ends.

mod accept;
pub mod atomic_file;
pub mod child;
pub mod dns;
pub mod events;
pub mod http;
pub mod json;
pub mod kv;
pub mod machines;
pub mod ordered;
pub mod plain;
pub mod recorder;
pub mod services;
pub mod sql;
pub mod stored;
pub mod told;
pub mod traces;

use std::sync::Arc;

/// Called with the name of each attribute that the user sets, so that the agent stops writing it.
pub type Claims = Arc<dyn Fn(&str) + Send + Sync>;
