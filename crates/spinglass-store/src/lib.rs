//! Ordered groups and views on a member's topics, and the fleet's store on an ordered group.
//!
//! This crate is internal. Programs use the crate `spinglass`.

pub mod ordered;
pub mod store;
pub mod view_sync;
