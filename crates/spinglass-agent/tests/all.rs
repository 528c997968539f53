//! All integration tests of this crate. They are one program, which is linked once.

mod operations;
