//! The file `state.names`, which keeps members' names across a restart.
//!
//! It is only a cache: a damaged one is replaced, and no failure stops the node.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_crypto::beside;

use super::{MemberNames, NAME_BYTES_MAX, NAMES_MAX, Source, parse_id};
use crate::env::{self, fs};

const VERSION: u32 = 1;
/// Room for each entry's id, and for a name whose every byte needs an escape.
const FILE_BYTES_MAX: u64 = (NAMES_MAX * (64 + 2 * NAME_BYTES_MAX)) as u64;
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The pause after a write, for each name in it. It bounds the rate of writes in a large fleet.
const PAUSE_PER_NAME: Duration = Duration::from_millis(15);

#[derive(Debug, Deserialize)]
struct Header {
    version: u32,
}

#[derive(Debug, Serialize, Deserialize)]
struct Content {
    version: u32,
    /// Ids in hexadecimal with their names, the least recently used first.
    names: Vec<(String, String)>,
}

#[derive(Debug)]
pub(crate) struct NamesFile {
    path: PathBuf,
    names: Arc<MemberNames>,
}

impl NamesFile {
    /// Loads the names saved beside the state file. Returns `None` for a file of a later version,
    /// which must not be overwritten.
    pub(crate) fn open(state: &Path, names: &Arc<MemberNames>) -> Option<Self> {
        let path = beside(state, ".names");
        match read(&path) {
            Ok(saved) => {
                for (id, name) in saved.iter().filter_map(|(id, it)| Some((parse_id(id)?, it))) {
                    names.learn(id, name, Source::Indirect);
                }
            }
            Err(error) => {
                let path = path.display();
                tracing::warn!(%path, %error, "cannot read the names of members");
                if error.kind() == io::ErrorKind::Unsupported {
                    return None;
                }
            }
        }
        Some(Self { path, names: Arc::clone(names) })
    }

    /// Rewrites the file whenever a name has changed.
    pub(crate) async fn keep_saved(self) {
        let mut saved = self.names.lock().revision;
        loop {
            env::sleep(CHECK_EVERY).await;
            let revision = self.names.lock().revision;
            if revision == saved {
                continue;
            }
            let (path, content) = (self.path.clone(), self.content());
            let pause = PAUSE_PER_NAME * content.names.len() as u32;
            // The state file is on the same disk, and raises the alarm if that can't be written.
            if let Ok(Ok(())) = env::blocking(move || write(&path, &content)).await {
                saved = revision;
            }
            env::sleep(pause).await;
        }
    }

    fn content(&self) -> Content {
        let names = self.names.all().into_iter().map(|(id, name)| (id.to_string(), name));
        Content { version: VERSION, names: names.collect() }
    }
}

fn write(path: &Path, content: &Content) -> io::Result<()> {
    fs::replace(path, &serde_json::to_vec(content)?)
}

fn read(path: &Path) -> io::Result<Vec<(String, String)>> {
    let Some(bytes) = fs::read_start(path, FILE_BYTES_MAX)? else { return Ok(Vec::new()) };
    let Header { version } = serde_json::from_slice(&bytes)?;
    if version > VERSION {
        let advice = "upgrade this agent, or delete the file";
        let error = format!("its format version {version} is of a later release: {advice}");
        return Err(io::Error::new(io::ErrorKind::Unsupported, error));
    }
    Ok(serde_json::from_slice::<Content>(&bytes)?.names)
}

#[cfg(test)]
mod tests {
    use spinglass_core::MemberId;

    use super::*;

    #[test]
    fn names_saved_by_an_earlier_release_load() {
        let state = "../../tests/released/dff61fb9/stored/failures/f1/state";
        let names = Arc::<MemberNames>::default();
        NamesFile::open(&Path::new(env!("CARGO_MANIFEST_DIR")).join(state), &names).unwrap();
        let mut loaded: Vec<_> = names.all().into_iter().map(|(_, name)| name).collect();
        loaded.sort();
        assert_eq!(loaded, ["f1", "f2"]);
    }

    #[test]
    fn saved_names_load_a_damaged_file_is_replaced_and_a_later_one_is_kept() {
        let state = spinglass_testbed::scratch("names");
        let (member, names) = (MemberId([7; 16]), Arc::<MemberNames>::default());
        let file = NamesFile::open(&state, &names).unwrap();
        names.learn(member, "db\n1", Source::Table);
        write(&file.path, &file.content()).unwrap();
        let load = || {
            let loaded = Arc::default();
            NamesFile::open(&state, &loaded).map(|_| loaded.all())
        };
        assert_eq!(load(), Some(names.all()));

        let whole = std::fs::read(&file.path).unwrap();
        for length in 0..whole.len() {
            std::fs::write(&file.path, &whole[..length]).unwrap();
            assert_eq!(load(), Some(Vec::new()), "cut at {length}");
        }
        std::fs::write(&file.path, r#"{"version": 2, "names": {}}"#).unwrap();
        assert_eq!(load(), None);
        std::fs::remove_file(&file.path).unwrap();
    }
}
