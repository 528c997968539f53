//! Multicast on mobile wireless networks, where no node knows who the members are: Anonymous Gossip
//! (Chandra, Ramasubramanian and Birman, ICDCS 2001).
//!
//! This is a second composition beside [`crate::Node`], without table, members or addresses. Every
//! datagram is a broadcast. A packet spreads unreliably; nodes keep it for a while, and those that
//! missed it ask a neighbour, or send a question on a random walk.
//!
//! ```text
//!  datagram ─▶ seal ─▶ frame ─▶ neighbours     spread, tree ─┐
//!                         └───▶ history ◀───── gossip ───────┴▶ transmit, within one budget
//!                                  └─────────▶ reader: messages and gaps, in order
//! ```
//!
//! Invariants: a packet is kept, passed on or delivered only after its origin's signature is
//! verified; a node repeats it at most once unasked; all bytes sent count against one budget; every
//! table is bounded; a gap is final; no clocks are compared.

mod config;
pub mod frame;
mod gossip;
mod history;
mod neighbours;
mod node;
mod reader;
mod seal;
mod spread;
mod stats;
mod transmit;
mod tree;

pub use config::{BadConfig, Config, Spread};
pub use node::{Node, NotPublished, check_topic};
pub use reader::{Event, Gap, Message, Reader, Source};
pub use seal::Boot;
pub use stats::Stats;

use core::time::Duration;

use crate::Prng;

/// Returns a random duration of up to `most`.
fn jitter(rng: &mut Prng, most: Duration) -> Duration {
    most * rng.below(1024) as u32 / 1024
}
