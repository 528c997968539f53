//! All integration tests of this crate. They are one program, which is linked once.

mod backlog;
mod causal;
mod certified;
mod common;
mod demos;
mod discovery;
mod echo;
mod gathering;
mod hello;
mod items;
mod learners;
mod limits;
mod members;
mod ordered;
mod ordered_disk;
mod power_grid;
mod recipes;
#[path = "relay/main.rs"]
mod relay;
#[expect(dead_code, reason = "the tests of spinglass-cli use the rest")]
mod require;
mod rpc;
mod services;
mod store;
mod store_history;
mod table;
mod topics;
mod view_sync;
mod wait;
mod witness;
