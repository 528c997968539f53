//! How messages become packets, runs and signed bursts, and back.

pub(crate) mod draft;
pub(super) mod fragment;
pub(super) mod framing;
pub(super) mod proof;
#[cfg(test)]
mod run_tests;
pub(crate) mod stamp;
