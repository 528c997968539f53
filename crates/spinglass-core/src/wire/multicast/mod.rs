//! The messages of the multicast.

pub(crate) mod digest;
pub(crate) mod fragment;
pub(crate) mod history;
pub(crate) mod pace;
pub(crate) mod packet;
pub(crate) mod position;
pub(crate) mod run;
