//! One member of a Spinglass fleet: the event loop around its core, and its topics.
//!
//! This crate is internal. Programs use the crate `spinglass`, which adds the store, requests,
//! items and services to it. Each module depends only on those in earlier lines:
//!
//! ```text
//!  env, defaults                 the machine, or its simulation
//!  budget                        the memory of an agent's clients
//!  member_names, alarms          messages for people
//!  storage, account, security    files
//!  history_log                   the messages that this member has published, on disk
//!  net, delivery                 sockets; the queues of subscribers
//!  runtime                       the event loop
//!  connection                    reliable streams between two members
//!  shared                        the state that all handles share
//!  pubsub, history, monitors     handles of topics, and tasks beside the loop
//!  handle, start                 a whole member
//! ```

#[expect(missing_docs, reason = "internal")]
pub mod account;
pub mod agent_mark;
pub mod agent_socket;
pub mod alarms;
pub mod budget;
#[expect(missing_docs, reason = "internal")]
pub mod connection;
pub mod defaults;
pub mod delivery;
#[expect(missing_docs, reason = "internal")]
pub mod env;
pub mod error;
#[expect(missing_docs, reason = "internal")]
pub mod handle;
pub mod history;
#[expect(missing_docs, reason = "internal")]
pub mod history_log;
#[expect(missing_docs, reason = "internal")]
pub mod member_names;
mod monitors;
pub mod net;
pub mod pubsub;
#[expect(missing_docs, reason = "internal")]
pub mod runtime;
pub mod security;
#[expect(missing_docs, reason = "internal")]
pub mod shared;
#[expect(missing_docs, reason = "internal")]
pub mod start;
pub mod stats;
#[expect(missing_docs, reason = "internal")]
pub mod storage;
