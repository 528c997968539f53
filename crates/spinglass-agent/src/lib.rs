//! The service layer of a Spinglass agent.
//!
//! Each operation that front ends share is a method of [`Agent`], in the module of its subject. A
//! front end (HTTP, SQL, DNS, the agent's socket) authenticates its client as a [`Caller`], decodes
//! the request, calls the method, and maps the [`ErrorKind`] to its own status codes.
//!
//! Every caller may read. An operation that changes something takes the caller, and begins with
//! `Caller::authorize`.

mod agent;
pub mod atomic_file;
mod attributes;
pub mod bans;
pub mod bookmark;
pub mod budget;
mod built_in;
mod caller;
pub mod child;
pub mod duration;
mod echoes;
mod error;
pub mod escape;
pub mod events;
pub mod history;
#[doc(hidden)]
pub mod internal;
pub mod items;
pub mod journals;
pub mod json;
pub mod kv;
pub mod lag;
pub mod machines;
pub mod ordered;
pub mod queues;
pub mod requests;
mod retained;
pub mod services;
pub mod status;
pub mod table;
pub mod topics;
pub mod types;
mod verdict;

pub use agent::Agent;
pub use caller::{Caller, Permission};
pub use error::{Error, ErrorKind, Result};
