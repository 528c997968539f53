//! A member's network paths to other members: their round trips, from which every wait for a peer
//! derives, and their congestion windows, which limit the data and the gossip that it sends.

mod bbr;
mod credit;
mod direct_queue;
mod flight;
mod gossip_queue;
mod path_table;
mod queue;
mod rtt;
mod socket_delay;
#[cfg(test)]
mod tests;
mod unconfirmed;
mod window;
mod windows;

pub(crate) use crate::wire::transport::{Ack, AckRequest, Answer, Delay, Run, Subtree};
pub(crate) use bbr::WINDOW_INITIAL;
pub(crate) use direct_queue::{Traffic, Unicast, frame_cost};
pub use path_table::PathStats;
pub(crate) use path_table::PathTable;
pub(crate) use queue::{FlowId, Queued, cost};
pub(crate) use rtt::RTT_INITIAL;
pub use rtt::{RTT_MAX, Rtt};
pub(crate) use window::{Publisher, SILENCE, Sent};
pub(crate) use windows::Due;
