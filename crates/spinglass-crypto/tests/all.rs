//! All integration tests of this crate. They are one program, which is linked once.

#[path = "adhoc/main.rs"]
mod adhoc;
#[path = "certificate_files/main.rs"]
mod certificate_files;
mod certificates;
mod epochs;
#[path = "key_files/main.rs"]
mod key_files;
mod wire_vectors;
