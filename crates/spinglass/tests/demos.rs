//! Runs the tests inside the live demos: their parsers, and short forms of their scenarios.

#![expect(clippy::duplicate_mod, reason = "each example is a program, with its own copy")]
#![expect(dead_code, reason = "the tests call no entry point")]

#[path = "../examples/harbour/main.rs"]
mod harbour;
#[path = "../examples/power_grid/phasors/mod.rs"]
mod phasors;
