//! Publish/subscribe: topic handles, subscriptions and their events.

mod buffer;
pub(crate) mod causal;
pub(crate) mod counter_header;
pub(crate) mod delivery;
pub(crate) mod dispatch;
pub(crate) mod event;
pub(crate) mod group;
pub(crate) mod groups;
pub(crate) mod loss;
pub(crate) mod names;
pub(crate) mod options;
pub(crate) mod order;
pub(crate) mod past;
pub(crate) mod sightings;
pub(crate) mod subscription;
pub(crate) mod topics;
