//! A member's subscriptions, and the positions at which its streams start.

pub(super) mod cap;
pub(super) mod patterns;
pub(super) mod start;
pub(super) mod subscribe;
