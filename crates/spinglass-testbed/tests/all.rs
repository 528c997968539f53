//! All integration tests of this crate. They are one program, which is linked once.

#![cfg(target_os = "linux")]

mod link;
#[path = "../../spinglass/tests/require.rs"]
#[expect(dead_code, reason = "other crates have other needs")]
mod require;
mod wait;
