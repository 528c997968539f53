//! Paths for the temporary files of a test.

use std::cell::OnceCell;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tempfile::TempDir;

static SHARED: Mutex<Weak<TempDir>> = Mutex::new(Weak::new());

thread_local! {
    static HELD: OnceCell<Arc<TempDir>> = const { OnceCell::new() };
}

/// Returns the path `name` in a temporary directory of this process. The directory is removed once
/// all threads that have asked for it have ended.
pub fn scratch(name: impl AsRef<Path>) -> PathBuf {
    HELD.with(|held| held.get_or_init(directory).path().join(name))
}

fn directory() -> Arc<TempDir> {
    let mut shared = SHARED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(directory) = shared.upgrade() {
        return directory;
    }
    let directory = Arc::new(TempDir::with_prefix("sg-").expect("a temporary directory is made"));
    // Like the system's, since some tests run programs as other users.
    fs::set_permissions(directory.path(), Permissions::from_mode(0o1777)).expect("it is ours");
    *shared = Arc::downgrade(&directory);
    directory
}
