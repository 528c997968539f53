//! A temporary directory for the files of an experiment.

use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

/// A directory that only its owner can read; removed on drop.
#[derive(Debug)]
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    /// Creates a directory whose name contains `purpose`.
    pub(crate) fn new(purpose: &str) -> Result<Self> {
        let unique = u64::from_le_bytes(spinglass_crypto::random());
        let path = std::env::temp_dir().join(format!("spinglass-{purpose}-{unique:016x}"));
        let created = fs::DirBuilder::new().mode(0o700).create(&path);
        created.with_context(|| format!("cannot create {}", path.display()))?;
        Ok(Self(path))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Files that are left do no harm: keys are worthless once the members have ended.
        let _ = fs::remove_dir_all(&self.0);
    }
}
