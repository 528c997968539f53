//! The handles for publishing and subscribing.

pub(crate) mod causal;
pub(crate) mod groups;
pub(crate) mod sightings;
pub(crate) mod topic;
