//! All integration tests of this crate. They are one program, which is linked once.

mod common;
mod docs;
mod hostile;
mod spelling;
#[path = "sql/main.rs"]
mod sql;
mod sqlite;
