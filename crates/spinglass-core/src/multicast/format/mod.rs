//! How messages become packets, runs and signed bursts, and back.

pub(super) mod fragment;
pub(super) mod framing;
#[cfg(test)]
mod run_tests;
