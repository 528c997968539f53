//! Runs members as child processes and measures them, for the demo and the laboratory.

pub mod member;
pub mod network;
pub mod processes;
pub mod sleepers;
pub mod statistics;
