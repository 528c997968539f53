//! A message before it is sent: its payload, its headers and its stamp.

pub(crate) mod draft;
pub(crate) mod stamp;
