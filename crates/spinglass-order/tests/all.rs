//! All integration tests of this crate. They are one program, which is linked once.

mod codec;
mod faults;
mod model;
mod scenarios;
mod votes;
#[path = "world/main.rs"]
mod world;
