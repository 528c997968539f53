//! A member's subscriptions, and the positions at which its streams start.

pub(super) mod cap;
pub(super) mod named;
pub(super) mod patterns;
pub(crate) mod start;
pub(super) mod subscribe;
