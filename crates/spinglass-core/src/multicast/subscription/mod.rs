//! What a member subscribes to, and where its streams start.

pub(super) mod cap;
pub(super) mod patterns;
pub(super) mod start;
pub(super) mod subscribe;
