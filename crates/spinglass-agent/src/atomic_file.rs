//! Replaces a file so that readers, and a restart after a crash, find the old or the new content.

use std::fs::{self, File, Metadata};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::{Path, PathBuf};

/// The maximum number of symbolic links followed when resolving a path, as in Linux.
const LINKS_MAX: usize = 40;

/// Replaces a file's content. Its owner, group and mode stay, and so do symbolic links to it. A new
/// file gets `mode`, less the umask.
///
/// # Errors
/// The file cannot be written, or its owner cannot be kept; it is unchanged then.
pub fn replace(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let path = follow_links(path)?;
    let old = fs::metadata(&path).ok();
    if old.as_ref().is_some_and(|old| !old.is_file()) {
        return Err(io::Error::other("it is not a regular file"));
    }
    // The name is hidden, so that a pattern such as `include conf.d/*` does not match it.
    let random = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
    let temporary = path.with_file_name(format!(".spinglass-{random:016x}"));
    let mode = if old.is_some() { 0o600 } else { mode };
    let file = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
    let replaced = fill(file, content, old).and_then(|()| fs::rename(&temporary, &path));
    replaced.inspect_err(|_| drop(fs::remove_file(&temporary)))?;
    path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
}

fn fill(mut file: File, content: &[u8], old: Option<Metadata>) -> io::Result<()> {
    file.write_all(content)?;
    if let Some(old) = old {
        let (user, group) = (old.uid(), old.gid());
        fchown(&file, Some(user), Some(group)).map_err(|error| {
            let advice = "run as that user or as root, or change the owner";
            io::Error::other(format!("cannot keep its owner {user}:{group} ({error}): {advice}"))
        })?;
        file.set_permissions(old.permissions())?;
    }
    file.sync_all()
}

/// The file that a path leads to, even if it does not exist yet.
fn follow_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = std::path::absolute(path)?;
    for _ in 0..LINKS_MAX {
        let Ok(target) = fs::read_link(&path) else { return Ok(path) };
        path.pop();
        path.push(target);
    }
    Err(io::Error::other("too many levels of symbolic links"))
}
