//! A temporary directory for the files of an experiment.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use anyhow::{Context as _, Result};
use tempfile::{Builder, TempDir};

/// Creates a directory that only its owner can read, and whose name contains `purpose`.
pub(crate) fn scratch(purpose: &str) -> Result<TempDir> {
    let (prefix, private) = (format!("spinglass-{purpose}-"), Permissions::from_mode(0o700));
    let created = Builder::new().prefix(&prefix).permissions(private).tempdir();
    created.context("cannot create a temporary directory")
}
