//! The demo's files in the temporary folder, where another user may have taken any name.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

/// Writes a new file whose name has a random part. Returns its path.
pub(crate) fn write(stem: &str, extension: &str, content: &[u8]) -> io::Result<PathBuf> {
    let unique = u64::from_le_bytes(spinglass_crypto::random());
    let path = std::env::temp_dir().join(format!("{stem}-{unique:016x}.{extension}"));
    let written = File::create_new(&path)?.write_all(content);
    written.inspect_err(|_| drop(fs::remove_file(&path)))?;
    Ok(path)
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
