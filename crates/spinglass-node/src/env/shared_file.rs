//! Files that several threads read and write by offset, and the folders that hold them. All
//! functions block.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

#[cfg(any(test, feature = "simulation"))]
use super::{
    fs::File as _,
    simulated::{disk::Handle, with_disk},
};

/// An open file whose writes are durable only after [`sync`](Self::sync).
#[derive(Debug)]
pub struct SharedFile(Kind);

#[derive(Debug)]
enum Kind {
    Real(File),
    #[cfg(any(test, feature = "simulation"))]
    Simulated(PathBuf),
    #[cfg(any(test, feature = "simulation"))]
    Unlinked(std::sync::Mutex<Vec<u8>>),
}

impl SharedFile {
    /// Opens a file, or creates it and its folder for their owner alone.
    pub fn create(path: &Path) -> io::Result<Self> {
        if_simulated!(
            with_disk(|disk| disk.create(path)).map(|()| Self(Kind::Simulated(path.into())))
        );
        let open = || {
            File::options()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(path)
        };
        let file = match open() {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                create_folder_of(path)?;
                open()?
            }
            result => result?,
        };
        Ok(Self(Kind::Real(file)))
    }

    /// Opens an existing file for reading and syncing.
    pub fn open(path: &Path) -> io::Result<Self> {
        if_simulated!(match super::fs::exists(path) {
            true => Ok(Self(Kind::Simulated(path.into()))),
            false => Err(ErrorKind::NotFound.into()),
        });
        Ok(Self(Kind::Real(File::open(path)?)))
    }

    /// Creates a file in the temporary folder that has no name, and ends with its handle.
    pub fn unlinked() -> io::Result<Self> {
        if_simulated!(Ok(Self(Kind::Unlinked(std::sync::Mutex::default()))));
        Ok(Self(Kind::Real(tempfile::tempfile()?)))
    }

    pub fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        match &self.0 {
            Kind::Real(file) => file.write_all_at(bytes, offset),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Simulated(path) => Handle(path.clone()).write_at(offset, bytes),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Unlinked(content) => {
                let mut content = content.lock().expect("a simulation has one thread");
                super::simulated::disk::write(&mut content, offset as usize, bytes);
                Ok(())
            }
        }
    }

    /// Reads `length` bytes. Those beyond the file's end are zero, as if it had a hole there.
    pub fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        match &self.0 {
            Kind::Real(file) => match file.read_exact_at(&mut bytes, offset) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => (),
                result => result?,
            },
            #[cfg(any(test, feature = "simulation"))]
            Kind::Simulated(path) => with_disk(|it| it.read_at(path, offset as usize, &mut bytes)),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Unlinked(content) => {
                let content = content.lock().expect("a simulation has one thread");
                bytes.copy_from_slice(&content[offset as usize..][..length]);
            }
        }
        Ok(bytes)
    }

    pub fn set_len(&self, length: u64) -> io::Result<()> {
        match &self.0 {
            Kind::Real(file) => file.set_len(length),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Simulated(path) => Handle(path.clone()).set_len(length),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Unlinked(_) => Ok(()),
        }
    }

    pub fn sync(&self) -> io::Result<()> {
        match &self.0 {
            Kind::Real(file) => file.sync_data(),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Simulated(path) => Handle(path.clone()).sync(),
            #[cfg(any(test, feature = "simulation"))]
            Kind::Unlinked(_) => Ok(()),
        }
    }
}

/// Creates the folder of this file durably and for its owner alone, if it is missing.
pub fn create_folder_of(path: &Path) -> io::Result<()> {
    if_simulated!(Ok(()));
    let Some(folder) = path.parent().filter(|folder| !folder.exists()) else { return Ok(()) };
    DirBuilder::new().mode(0o700).create(folder)?;
    spinglass_crypto::sync_folder(folder)
}

/// Makes the names in the folder of this file durable.
pub fn sync_folder_of(path: &Path) -> io::Result<()> {
    if_simulated!(Ok(()));
    spinglass_crypto::sync_folder(path)
}

/// Removes a file if it exists. A power failure may bring it back.
pub fn discard(path: &Path) -> io::Result<()> {
    if_simulated!(super::fs::remove(path));
    match fs::remove_file(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// The files of a folder with their sizes; none if there is no such folder.
pub fn list(folder: &Path) -> io::Result<Vec<(PathBuf, u64)>> {
    if_simulated!(Ok(with_disk(|disk| disk.list(folder))));
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut files = Vec::new();
    for entry in entries {
        let entry = entry?;
        files.push((entry.path(), entry.metadata()?.len()));
    }
    Ok(files)
}

/// The space that this user may still fill on the disk of a folder.
pub fn free_bytes(folder: &Path) -> io::Result<u64> {
    if_simulated!(Ok(with_disk(|disk| if disk.is_full { 0 } else { 1 << 40 })));
    let disk = rustix::fs::statvfs(folder)?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// A value that stays the same for as long as unsynced writes are safe; `None` on other systems
/// than Linux.
pub(crate) fn boot_id() -> Option<Vec<u8>> {
    if_simulated!(Some(with_disk(|disk| disk.power_failures()).to_le_bytes().into()));
    fs::read("/proc/sys/kernel/random/boot_id").ok()
}
