//! All integration tests of this crate. They are one program, which is linked once.

mod http;
#[path = "services/main.rs"]
mod services;
#[path = "strange/main.rs"]
mod strange;
mod traces;
