//! The code that the programs `spinglass` and `spinglass-lab` share: running a command, its output
//! and errors, the allocator, and members as child processes.

pub mod adhoc;
#[doc(hidden)]
pub mod allocator;
pub mod clock;
#[doc(hidden)]
pub mod ending;
#[doc(hidden)]
pub mod error;
mod harness;
pub mod output;
pub mod plan;
pub mod programs;
pub mod running;
pub mod shell;

pub use harness::{member, network, processes, sleepers, statistics};
