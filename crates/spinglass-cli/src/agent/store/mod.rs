//! `spinglass kv`: the fleet's store, through this machine's agent.

mod backup;
mod client;
mod display;
mod kv;
mod recover;
mod server;
mod status;
mod watch;

pub(super) use self::client::next;
pub(crate) use self::kv::{KvCommand, kv};
pub(super) use self::server::{Session, answer};
pub(super) use self::status::StoreStatus;
