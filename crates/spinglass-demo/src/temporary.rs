//! The demo's files in the temporary folder, where another user may have taken any name.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

/// Writes a new file whose name has a random part. Returns its path.
pub(crate) fn write(stem: &str, extension: &str, content: &[u8]) -> io::Result<PathBuf> {
    let (prefix, suffix) = (format!("{stem}-"), format!(".{extension}"));
    let mut file = tempfile::Builder::new().prefix(&prefix).suffix(&suffix).tempfile()?;
    file.write_all(content)?;
    Ok(file.keep()?.1)
}

/// Writes the temporary file `stem.extension`, or one with a random name if another user owns that
/// path. Returns the path used.
pub(crate) fn write_named(stem: &str, extension: &str, content: &[u8]) -> io::Result<PathBuf> {
    let path = write(stem, extension, content)?;
    let usual = path.with_file_name(format!("{stem}.{extension}"));
    let user = rustix::process::geteuid().as_raw();
    let is_taken = fs::symlink_metadata(&usual).is_ok_and(|found| found.uid() != user);
    Ok(if !is_taken && fs::rename(&path, &usual).is_ok() { usual } else { path })
}
