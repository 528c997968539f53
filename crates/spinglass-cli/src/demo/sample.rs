//! The demo's default file: a few megabytes of data that can't be compressed.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

/// The file's size.
const BYTES: usize = 2_097_152;

/// A temporary file, removed when this is dropped.
#[derive(Debug)]
pub(super) struct Sample(PathBuf);

impl Sample {
    /// Writes the file to the system's temporary directory.
    ///
    /// # Errors
    /// The file can't be written.
    pub(super) fn make() -> Result<Self> {
        let name = format!("spinglass-demo-{}.bin", std::process::id());
        let sample = Self(std::env::temp_dir().join(name));
        let mut content = vec![0; BYTES];
        blake3::Hasher::new().update(b"spinglass demo").finalize_xof().fill(&mut content);
        std::fs::write(sample.path(), content).with_context(|| {
            format!("cannot write {}: name a file with --file", sample.path().display())
        })?;
        Ok(sample)
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Sample {
    fn drop(&mut self) {
        // If this fails, the system clears its temporary directory some day.
        let _ = std::fs::remove_file(&self.0);
    }
}
