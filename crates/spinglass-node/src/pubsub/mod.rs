//! The handles for publishing and subscribing.

pub mod causal;
pub mod groups;
pub mod sightings;
pub mod topic;
