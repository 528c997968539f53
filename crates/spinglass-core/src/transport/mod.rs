//! What a member knows of its network paths to other members. Every wait for a peer derives from it.

mod path_table;
mod rtt;

pub(crate) use path_table::PathTable;
pub(crate) use rtt::RTT_INITIAL;
pub use rtt::{RTT_MAX, Rtt};
