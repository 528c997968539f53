//! Replaces a file so that readers, and a restart after a crash, find the old or the new content.

#[doc(inline)]
pub use spinglass::env::fs::replace_content as replace;
