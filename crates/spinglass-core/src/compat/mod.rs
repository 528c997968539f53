//! The released types that cannot grow, and their conversion to and from the complete ones.
//!
//! [`Call`], [`Entry`] and [`Frame`] are exhaustive, so a new variant would break programs that
//! match on them. The core works with private types of the same names, which have every variant.
//! The types here are frozen: a new call or frame needs no change in this module.

mod call;
mod frame;
pub(crate) mod put_frame;

pub(crate) use self::call::CALLS;
pub use self::call::{Call, Entry};
pub use self::frame::Frame;
