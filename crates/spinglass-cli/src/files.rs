//! Replaces files that the user names and other programs read.

use std::io::{self, ErrorKind};
use std::path::Path;

use spinglass_crypto::{overwrite, replace_content};

/// Replaces a file's content, and keeps its owner, group and mode. That is atomic, unless no other
/// file can take its place: it is then overwritten. A new file gets `mode`.
///
/// # Errors
/// The file cannot be written. [`ErrorKind::Other`] means that only its owner is in the way.
pub(crate) fn replace(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let Err(error) = replace_content(path, bytes, mode) else { return Ok(()) };
    match error.kind() {
        _ if !path.is_file() => Err(error),
        // The folder accepts no new file, or the file is a mount point.
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem | ErrorKind::ResourceBusy => {
            overwrite(path, bytes)
        }
        // Only root can give a new file away.
        ErrorKind::Other => overwrite(path, bytes).map_err(|_| error),
        _ => Err(error),
    }
}
