//! The demo's default file: a few megabytes of data that can't be compressed.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::temporary;

/// The size in bytes of the generated file that the demo streams by default.
const BYTES: usize = 2_097_152;

/// A temporary file, removed when this is dropped.
#[derive(Debug)]
pub(crate) struct Sample(PathBuf);

impl Sample {
    /// Writes a file of pseudo-random data, for the demo to stream, to the system's temporary
    /// directory.
    ///
    /// # Errors
    /// The file can't be written.
    pub(crate) fn make() -> Result<Self> {
        let mut content = vec![0; BYTES];
        blake3::Hasher::new().update(b"spinglass demo").finalize_xof().fill(&mut content);
        let written = temporary::write("spinglass-demo", "bin", &content);
        written.map(Self).context("cannot write a temporary file: name a file with --file")
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Sample {
    fn drop(&mut self) {
        // If this fails, the system clears its temporary directory some day.
        let _ = std::fs::remove_file(&self.0);
    }
}
