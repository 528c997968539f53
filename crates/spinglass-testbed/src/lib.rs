//! Fixtures that the project's tests share. This crate is not published.

mod seeds;

pub use seeds::{chosen_seeds, seeds};
