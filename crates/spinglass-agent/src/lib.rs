//! The service layer of a Spinglass agent.

pub mod atomic_file;
pub mod child;
pub mod escape;
pub mod events;
pub mod history;
pub mod json;
pub mod kv;
pub mod machines;
pub mod ordered;
pub mod services;
pub mod status;
pub mod table;
pub mod types;
