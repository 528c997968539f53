//! The code of `spinglass demo` and `cargo demo`. It has no public API.

mod continents;
mod demo;
mod display;
mod plot;
mod report;
mod sample;
mod scale;
mod table;
mod temporary;

/// Items for the project's own crates, which may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::demo::{BIN, Demo, PROGRESS_MS, run, sleepers_of};
    pub use crate::scale::MEMBERS_MAX;
    pub use crate::table::with_regions;
}
