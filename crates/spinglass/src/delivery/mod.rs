//! The way of messages from the event loop to subscribers: events, their queues, and their order.

mod buffer;
pub(crate) mod causes;
pub(crate) mod counter_header;
pub(crate) mod event;
pub(crate) mod item;
pub(crate) mod loss;
pub(crate) mod names;
pub(crate) mod options;
pub(crate) mod order;
pub(crate) mod past;
pub(crate) mod subscription;
pub(crate) mod topics;
