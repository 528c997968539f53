//! Flow control: a publisher's rate, and backpressure from full paths.

pub(super) mod backpressure;
pub(crate) mod pace;
