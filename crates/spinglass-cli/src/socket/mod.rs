//! The agent's Unix socket, through which commands reach it: protocol, server and client.

pub(crate) mod client;
pub(crate) mod delivery;
mod delivery_codec;
pub(crate) mod endpoint;
mod hex;
pub(crate) mod items;
pub(crate) mod journal;
pub(crate) mod ordered_client;
pub(crate) mod progress;
pub(crate) mod protocol;
pub(crate) mod reconnect;
pub(crate) mod requests;
pub(crate) mod server;
pub(crate) mod subscription;
