//! Detects changed files, so that keys and certificates can be reloaded while they are in use.

use std::path::Path;
use std::time::{Duration, SystemTime};

/// The modification times and lengths of some files. If they differ from the last ones, the files
/// have changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marks(Vec<Option<(SystemTime, u64)>>);

impl Marks {
    /// How often key and certificate files are polled for changes. Certificates are renewed hours
    /// before they expire, but a new revocation list should take effect soon.
    pub const LOOK_EVERY: Duration = Duration::from_secs(2);

    /// Records the modification time and length of each file, in order. A missing file is recorded
    /// as absent.
    pub fn of<'a>(files: impl IntoIterator<Item = &'a Path>) -> Self {
        let mark = |path: &Path| {
            let metadata = path.metadata().ok()?;
            Some((metadata.modified().ok()?, metadata.len()))
        };
        Self(files.into_iter().map(mark).collect())
    }
}
