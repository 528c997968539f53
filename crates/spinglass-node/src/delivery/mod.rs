//! The way of messages from the event loop to subscribers: events, their queues, and their order.

mod buffer;
pub(crate) mod catch_up;
pub(crate) mod causes;
pub mod counter_header;
pub mod event;
pub(crate) mod item;
pub mod living;
pub mod loss;
pub mod names;
pub mod options;
pub(crate) mod order;
pub mod past;
pub(crate) mod queue;
pub mod repeats;
pub mod subscription;
pub(crate) mod temporary;
pub mod topics;
