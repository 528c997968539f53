//! Atomic file writes: after a full disk, a crash or a power failure a file is complete or absent.
//! Only [`overwrite`] is not atomic.

use std::ffi::OsString;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, ErrorKind, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::{Path, PathBuf};

use tempfile::Builder;

/// The maximum number of symbolic links followed when resolving a path, as in Linux.
const LINKS_MAX: usize = 40;

/// How [`write_file`] treats an existing file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Former {
    /// An existing file is kept, and the write fails.
    Stays,
    /// An existing file is replaced by the new one.
    IsReplaced,
}

/// Writes a file with the permissions `mode`, less the process's umask. The bytes go to a second
/// file, with `.new` after its name, which then takes the place of the first: the former file stays
/// until the new one is on the disk. The new file gets the former one's owner. An existing file is
/// overwritten in place if its folder accepts no new files; devices and pipes always are.
///
/// # Errors
/// The disk is full, the folder is missing or can't be written to, and so on; or the file exists
/// and is to stay ([`ErrorKind::AlreadyExists`]). The former file is unchanged, unless it had to be
/// overwritten in place.
pub fn write_file(path: &Path, bytes: &[u8], mode: u32, former: Former) -> io::Result<()> {
    // Resolves a link, so that it keeps pointing to its file.
    let path = &fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let found = fs::metadata(path).ok();
    if found.is_some() && former == Former::Stays {
        return Err(ErrorKind::AlreadyExists.into());
    }
    if found.as_ref().is_some_and(|found| !found.is_file()) {
        return OpenOptions::new().write(true).open(path)?.write_all(bytes);
    }
    // With a fixed name, the files that crashes leave do not pile up.
    let name = beside(path.file_name().unwrap_or_default().as_ref(), ".new");
    let _ = fs::remove_file(path.with_file_name(&name));
    let mut temporary = Builder::new();
    temporary.prefix(&name).rand_bytes(0);
    let keep_owner = |file: &File| {
        // Only root can change a file's owner. Other users own the new file already.
        let _ = found.as_ref().map(|found| fchown(file, Some(found.uid()), Some(found.gid())));
        Ok(())
    };
    match write_and_rename(path, &temporary, bytes, mode, former, keep_owner) {
        // The folder accepts no new files, or the file itself is a mount point, as in containers.
        Err(error) if found.is_some() && is_about_folder(&error) => {
            overwrite(path, bytes).map_err(|_| error)
        }
        result => result,
    }
}

/// Atomically replaces the content of a file that other programs may read. Its owner, group, mode
/// and ACL stay, and so do symbolic links to it. A new file gets `mode`, less the umask.
///
/// # Errors
/// The file cannot be written, or its owner cannot be kept; it is unchanged then.
pub fn replace_content(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let path = follow_links(path)?;
    let old = fs::metadata(&path).ok();
    if old.as_ref().is_some_and(|old| !old.is_file()) {
        return Err(io::Error::other("it is not a regular file"));
    }
    // The name is hidden, so that a pattern such as `include conf.d/*` does not match it.
    let mode = if old.is_some() { 0o600 } else { mode };
    let mut temporary = Builder::new();
    temporary.prefix(".spinglass-");
    write_and_rename(&path, &temporary, content, mode, Former::IsReplaced, |file| {
        let Some(old) = old else { return Ok(()) };
        #[cfg(target_os = "linux")]
        copy_acl(&path, file)?;
        copy_owner_and_mode(&old, file)
    })
}

/// Overwrites a file in place, which reuses the disk space that the file has. If a longer content
/// finds no room, the old one stays. A crash during the write may leave a mix of both.
///
/// # Errors
/// The file doesn't exist, or can't be written to.
pub fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).open(path)?;
    let former = file.metadata()?.len();
    let kept = usize::try_from(former).map_or(bytes.len(), |former| former.min(bytes.len()));
    let (begin, end) = bytes.split_at(kept);
    // The end needs new room, so it goes first.
    file.seek(SeekFrom::Start(kept as u64))?;
    if let Err(error) = file.write_all(end).and_then(|()| file.sync_all()) {
        file.set_len(former)?;
        return Err(error);
    }
    file.rewind()?;
    file.write_all(begin)?;
    file.set_len(bytes.len() as u64)?;
    file.sync_all()
}

/// `path` with `suffix` appended to its name.
#[must_use]
pub fn beside(path: &Path, suffix: &str) -> PathBuf {
    let mut name: OsString = path.as_os_str().to_owned();
    name.push(suffix);
    PathBuf::from(name)
}

/// Writes and syncs a temporary file, and then gives it the name `path`.
fn write_and_rename(
    path: &Path,
    temporary: &Builder<'_, '_>,
    bytes: &[u8],
    mode: u32,
    former: Former,
    set_metadata: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    // The errors of `tempfile_in` would name the temporary file, of which users know nothing.
    let create =
        |name: &Path| OpenOptions::new().write(true).create_new(true).mode(mode).open(name);
    let file = temporary.make_in(folder_of(path), create)?;
    file.as_file().write_all(bytes)?;
    set_metadata(file.as_file())?;
    file.as_file().sync_all()?;
    match former {
        Former::IsReplaced => file.persist(path)?,
        Former::Stays => file.persist_noclobber(path)?,
    };
    sync_folder(path)
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or_else(|| Path::new("."))
}

/// Copies a file's access control list, if it has one. The group bits of its mode are then only the
/// list's mask: copied alone, they would give the owning group the rights of the listed users.
#[cfg(target_os = "linux")]
fn copy_acl(from: &Path, to: &File) -> io::Result<()> {
    use rustix::fs::{XattrFlags, fsetxattr, getxattr};
    use rustix::io::Errno;

    const ACL: &str = "system.posix_acl_access";
    const XATTR_SIZE_MAX: usize = 64 << 10;
    let mut acl = vec![0; XATTR_SIZE_MAX];
    match getxattr(from, ACL, acl.as_mut_slice()) {
        Err(Errno::NODATA | Errno::NOTSUP) => return Ok(()),
        length => acl.truncate(length?),
    }
    Ok(fsetxattr(to, ACL, &acl, XattrFlags::empty())?)
}

fn copy_owner_and_mode(from: &Metadata, to: &File) -> io::Result<()> {
    let (user, group) = (from.uid(), from.gid());
    fchown(to, Some(user), Some(group)).map_err(|error| {
        let advice = "run as that user or as root, or change the owner";
        io::Error::other(format!("cannot keep its owner {user}:{group} ({error}): {advice}"))
    })?;
    to.set_permissions(from.permissions())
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

/// Syncs the folder of the file `path`, so that the file's name, or its removal, is on the disk.
///
/// # Errors
/// The disk has failed. A system that does not allow this is no error.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    let synced = File::open(folder_of(path)).and_then(|folder| folder.sync_all());
    match synced.as_ref().map_err(io::Error::kind) {
        Err(ErrorKind::PermissionDenied | ErrorKind::InvalidInput | ErrorKind::Unsupported) => {
            Ok(())
        }
        _ => synced,
    }
}

/// Whether an error means that the directory entry cannot be created or replaced (busy, forbidden
/// or read-only), rather than a disk failure.
fn is_about_folder(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::ResourceBusy | ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(name: &str) -> PathBuf {
        let path = spinglass_testbed::scratch(format!("files-{name}"));
        fs::create_dir_all(&path).unwrap();
        path
    }

    fn names(folder: &Path) -> Vec<OsString> {
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name()).collect()
    }

    #[test]
    fn an_atomic_write_sets_the_content_and_mode_and_leaves_no_temporary_file() {
        let folder = folder("whole");
        let path = folder.join("key");
        fs::write(beside(&path, ".new"), "left by a crash").unwrap();
        write_file(&path, b"one", 0o600, Former::Stays).unwrap();
        let refused = write_file(&path, b"two", 0o600, Former::Stays).unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&path).unwrap(), b"one");
        write_file(&path, b"two", 0o600, Former::IsReplaced).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        assert_eq!(names(&folder), ["key"]);
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn write_file_preserves_symlinks_and_writes_to_devices_in_place() {
        let folder = folder("link");
        let (file, link) = (folder.join("file"), folder.join("link"));
        fs::write(&file, "longer than before").unwrap();
        std::os::unix::fs::symlink(&file, &link).unwrap();
        write_file(&link, b"new", 0o644, Former::IsReplaced).unwrap();
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
        assert_eq!(fs::read(&file).unwrap(), b"new");
        write_file(Path::new("/dev/null"), b"gone", 0o644, Former::IsReplaced).unwrap();
        let full = write_file(Path::new("/dev/full"), b"x", 0o644, Former::IsReplaced);
        assert_eq!(full.unwrap_err().kind(), ErrorKind::StorageFull);
        fs::remove_dir_all(folder).unwrap();
    }
}
