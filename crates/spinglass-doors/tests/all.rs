//! All integration tests of this crate. They are one program, which is linked once.

mod http;
#[path = "services/main.rs"]
mod services;
mod shutdown;
#[path = "strange/main.rs"]
mod strange;
mod traces;
