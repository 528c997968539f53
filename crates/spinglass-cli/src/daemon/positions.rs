//! The file `state.handlers`: the last message that each handler has run for.
//!
//! It is a JSON object. A key is an event and a command, as in `topic:deploy=COMMAND`, and its
//! value is a [`Bookmark`]. So a handler whose command changes begins with the messages of that
//! moment. For a handler with `once`, a space and the id of its last completed run may follow.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use spinglass::storage::{Disk, SavedFile, Saver};
use spinglass_agent::atomic_file;
use spinglass_agent::bookmark::{Bookmark, now_ms};

/// Commands may hold secrets.
const FILE_MODE: u32 = 0o600;

/// How far a handler has come in a topic.
#[derive(Debug)]
pub(super) struct Position {
    pub(super) bookmark: Bookmark,
    /// The last run of a handler with `once` that the store has recorded.
    pub(super) last_run: Option<String>,
}

/// The positions of an agent's handlers.
#[derive(Debug)]
pub(super) struct Positions {
    saver: Saver,
    content: Mutex<Content>,
}

#[derive(Debug)]
struct Content {
    revision: u64,
    bookmarks: BTreeMap<String, String>,
}

impl Positions {
    /// Reads the file, and forgets the handlers that are not among `keys`. This blocks.
    pub(super) fn open(path: PathBuf, disk: Disk, keys: &[String]) -> Self {
        let risk = "after a restart, handlers may run again for old messages";
        let file = SavedFile { path, alarm: "handlers_file", risk };
        let decode = |bytes: &[u8]| serde_json::from_slice(bytes).ok();
        let saved: BTreeMap<String, String> = file.read(&disk, decode).unwrap_or_default();
        let mut content = Content { revision: 0, bookmarks: BTreeMap::new() };
        for key in keys {
            let bookmark = saved.get(key).cloned();
            let bookmark = bookmark.unwrap_or_else(|| Bookmark::new(now_ms()).to_string());
            content.bookmarks.insert(key.clone(), bookmark);
        }
        let saver = Saver::spawn(disk, file);
        if content.bookmarks != saved {
            content.save(&saver);
        }
        Self { saver, content: Mutex::new(content) }
    }

    pub(super) fn get(&self, key: &str) -> Option<Position> {
        let content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        let mut parts = content.bookmarks.get(key)?.splitn(2, ' ');
        let bookmark = Bookmark::parse_saved(parts.next()?)?;
        Some(Position { bookmark, last_run: parts.next().map(String::from) })
    }

    /// Moves a handler's position, and waits until that is saved.
    pub(super) async fn set(&self, key: String, position: Position) {
        let text = match position.last_run {
            Some(run) => format!("{} {run}", position.bookmark),
            None => position.bookmark.to_string(),
        };
        let revision = {
            let mut content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
            content.bookmarks.insert(key, text);
            content.save(&self.saver);
            content.revision
        };
        // An alarm reports a failure, and the handler goes on.
        let _ = self.saver.progress().wait(revision).await;
    }
}

impl Content {
    fn save(&mut self, saver: &Saver) {
        self.revision += 1;
        let bookmarks = self.bookmarks.clone();
        let write = move |path: &Path| {
            atomic_file::replace(path, &serde_json::to_vec(&bookmarks)?, FILE_MODE)
        };
        saver.save(self.revision, Arc::new(write));
    }
}
