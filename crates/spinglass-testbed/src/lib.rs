//! Fixtures that the project's tests share: seeds, waits, processes and agents, and on Linux
//! networks of namespaces. This crate is not published.
//!
//! A fixture panics if it cannot be set up, unless its function returns a `Result`.
//! `tests/testbed/fixtures.py` has the same fixtures for Python.

mod agent;
#[cfg(target_os = "linux")]
mod link;
#[cfg(target_os = "linux")]
mod network;
mod process;
mod scratch;
mod seeds;
mod wait;

pub use agent::Agent;
#[cfg(target_os = "linux")]
pub use link::{Link, Shape};
#[cfg(target_os = "linux")]
pub use network::{Interface, Namespace, connect};
pub use process::{Process, raise_priority};
pub use rustix::process::Signal;
pub use scratch::scratch;
pub use seeds::{chosen_seeds, sample_or_full, seeds, sweep};
pub use wait::{HANG_LIMIT, SHELL_WAITS, observe, wait_for};
#[cfg(feature = "tokio")]
pub use wait::{patiently, wait_until};
