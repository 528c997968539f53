//! The formats of all messages, the sealing of datagrams, and the outbox.

pub(crate) mod envelope;
pub mod frame;
pub(crate) mod jumbo;
pub mod link;
pub(crate) mod members;
pub(crate) mod multicast;
pub(crate) mod origin;
pub(crate) mod outbox;
pub(crate) mod security;
pub(crate) mod table;
pub(crate) mod transport;
pub(crate) mod unicast;

pub(crate) use crate::codec::are_disjoint;
pub use crate::codec::{Malformed, Put, Reader, varint_bytes};
