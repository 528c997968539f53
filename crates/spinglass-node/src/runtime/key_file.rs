//! `STATE.key` of a member that has first started on a full disk.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use spinglass_crypto::{SigningKey, beside};

use crate::account::create_private_directory;
use crate::env;
use crate::storage::{Disk, SavedFile, Saver};

/// Writes the member's key, and its directory, as soon as the disk has room. Never returns.
pub(crate) async fn save(state: PathBuf, key: Arc<SigningKey>, disk: Disk) {
    let risk = "a restart would make a new member of this one";
    let saver =
        Saver::spawn(disk, SavedFile { path: beside(&state, ".key"), alarm: "state_key", risk });
    saver.save(0, Arc::new(move |path| write(path, &key)));
    std::future::pending::<()>().await;
}

fn write(path: &Path, key: &SigningKey) -> io::Result<()> {
    if let Some(directory) = path.parent() {
        create_private_directory(directory)?;
    }
    env::fs::replace(path, key.text().as_bytes())
}
