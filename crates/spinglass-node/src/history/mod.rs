//! The calls by which a subscription that [begins in the past](crate::delivery::past) reads a
//! publisher's history.

mod client;
mod server;
mod wire;

pub(crate) use self::server::run;
pub use self::wire::reencode;

/// The service at which members read a history.
const SERVICE: &str = "&history";
