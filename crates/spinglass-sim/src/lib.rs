//! Simulates thousands of Spinglass members in one process, deterministically.
//!
//! The members run `spinglass-core`, the same code that runs on sockets. The world gives them
//! virtual time, a network that loses, delays, reorders, duplicates, damages and replays datagrams,
//! and hosts that sleep, crash and restart. A seed determines the whole run.

pub mod adhoc;
pub mod badboy;
pub mod check;
pub mod crypto;
mod host;
pub mod network;
pub mod papers;
mod pool;
pub mod queue;
pub mod replay;
pub mod scenario;
mod settle;
mod setup;
pub mod swarm;
pub mod swim;
pub mod table_check;
pub mod table_swarm;
pub mod table_truth;
pub mod topology;
pub mod world;

pub use check::Checker;
pub use network::{Burst, Door, LetsIn, Lossy, Network, Pipe, Thin};
pub use setup::Setup;
pub use topology::{Link, Topology};
pub use world::{Blind, Costs, Machine, Observer, World};

/// Items that only this project's tests need. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::scenario::partition::knobs::Knobs as PartitionKnobs;
}
