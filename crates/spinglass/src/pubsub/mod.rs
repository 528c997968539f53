//! The handles for publishing and subscribing.

pub(crate) mod causal;
pub(crate) mod dispatch;
pub(crate) mod group;
pub(crate) mod groups;
pub(crate) mod sightings;
