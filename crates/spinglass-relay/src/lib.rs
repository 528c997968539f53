//! Sealed datagrams over TLS WebSockets: for members whose firewall lets out nothing but TCP
//! connections to port 443.
//!
//! ```text
//!  member ══ TLS, WebSocket ══▶ relay ── UDP ──▶ other members, which know nothing of relays
//!         ◀══════════════════         ◀─ UDP ──  and reach the member at the relay's address
//! ```
//!
//! Members seal the datagrams for each other (`spinglass_core::link`); the relay has no key to
//! them. It is no open proxy: [`proof`] decides which members are let in, [`Limits`] bounds their
//! traffic, and `session` restricts the form and the destinations of datagrams.

#![forbid(unsafe_code)]
#![cfg_attr(
    not(test),
    deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, clippy::todo)
)]

mod client;
mod counters;
mod dial;
mod environment;
mod error;
mod limits;
pub mod message;
mod ports;
pub mod proof;
mod proxy;
mod queue;
mod server;
mod session;
mod tls;
mod url;
mod web_socket;

pub use client::{Connection, Tunnel, TunnelStats, Way, connect};
pub use counters::Counters;
pub use environment::proxy_for;
pub use error::RelayError;
pub use limits::Limits;
pub use message::{Incoming, Refusal};
pub use proof::{Credentials, Guard};
pub use proxy::Proxy;
pub use server::{Door, Doorkeeper, Relay, Settings, Watch};
pub use tls::{ClientTls, ServerTls};
pub use url::{RelayUrl, UrlError};
