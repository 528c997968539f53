//! Ad hoc networks: nodes that move on a field and share one radio channel.

mod air;
mod field;
mod swarm;
mod trial;

pub use field::{Field, Place};
pub use swarm::{Station, Swarm};
pub use trial::{Outcome, Running, Trial, islands};
