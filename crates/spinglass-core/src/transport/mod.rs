//! A member's network paths to other members: their round trips, from which every wait for a peer
//! derives, and their congestion windows, which limit all data that is sent.

mod bbr;
mod direct_queue;
mod flight;
mod frames;
mod gossip;
mod path_table;
mod queue;
mod rtt;
mod window;
mod windows;

pub(crate) use bbr::WINDOW_INITIAL;
pub(crate) use direct_queue::{Unicast, frame_cost};
pub(crate) use frames::{Ack, AckRequest, Answer, Delay, Subtree};
pub use path_table::PathStats;
pub(crate) use path_table::PathTable;
pub(crate) use queue::{FlowId, Queued, cost};
pub(crate) use rtt::RTT_INITIAL;
pub use rtt::{RTT_MAX, Rtt};
pub(crate) use window::{Publisher, Sent};
pub(crate) use windows::Due;
