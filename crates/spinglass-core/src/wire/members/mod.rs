//! The messages of membership and failure detection.

pub(crate) mod accusation;
pub(crate) mod path;
pub(crate) mod record;
