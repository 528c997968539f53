//! The file with the pardons that this guard obeys, `state.guard.pardons` beside the agent's state.
//!
//! Agents save the orders that they publish. This file covers the rest: a pardon that was given
//! while the agent was down, and one from a machine that comes back later than the failures do.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::env::fs;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::timeout;

use crate::address::Address;

const FORMAT: u32 = 1;
/// How long the guard's main loop waits for the disk. A slower write goes on beside it.
const WRITE_WAIT: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Pardon {
    pub(crate) address: Address,
    /// The machine that has given it.
    pub(crate) machine: String,
    pub(crate) given_ms: u64,
    pub(crate) expires_ms: u64,
}

#[derive(Debug, Serialize, Deserialize)]
struct Content {
    format: u32,
    pardons: Vec<Pardon>,
}

#[derive(Debug)]
pub(crate) struct PardonFile {
    path: PathBuf,
    /// The content that no write has yet saved.
    unsaved: Option<Arc<Content>>,
    writing: Option<Write>,
}

#[derive(Debug)]
struct Write {
    content: Arc<Content>,
    task: JoinHandle<io::Result<()>>,
}

impl PardonFile {
    pub(crate) fn beside(agent_file: &Path) -> Self {
        Self { path: fs::beside(agent_file, ".pardons"), unsaved: None, writing: None }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Reads the file. One that cannot be read is set aside, where no write replaces it, and the
    /// error is a text for the operator.
    pub(crate) async fn load(&self) -> Result<Vec<Pardon>, String> {
        let path = self.path.clone();
        let load = move || {
            read(&path).map_err(|error| {
                let aside = fs::beside(&path, ".damaged");
                let kept = if fs::rename(&path, &aside).is_ok() { &aside } else { &path };
                format!(
                    "cannot read {} ({error}): give its pardons again, and restart the guard",
                    kept.display()
                )
            })
        };
        spawn_blocking(load).await.map_err(|error| error.to_string())?
    }

    pub(crate) fn set(&mut self, pardons: Vec<Pardon>) {
        self.unsaved = Some(Arc::new(Content { format: FORMAT, pardons }));
    }

    /// Writes the pardons if they have changed. After an error, the next call tries again.
    pub(crate) async fn save(&mut self) -> Result<(), String> {
        let cause = match timeout(WRITE_WAIT, self.write_latest()).await {
            Ok(Ok(())) => return Ok(()),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "the disk is slow".into(),
        };
        Err(format!("a restart may forget pardons: cannot write {}: {cause}", self.path.display()))
    }

    /// Cancel-safe, and never runs two writes at once.
    async fn write_latest(&mut self) -> io::Result<()> {
        while let Some(latest) = &self.unsaved {
            let write = self.writing.get_or_insert_with(|| {
                let (path, content) = (self.path.clone(), Arc::clone(latest));
                let write = move || fs::replace(&path, &serde_json::to_vec(&*content)?);
                Write { content: Arc::clone(latest), task: spawn_blocking(write) }
            });
            let result = (&mut write.task).await;
            let is_latest = Arc::ptr_eq(&write.content, latest);
            self.writing = None;
            result??;
            if is_latest {
                self.unsaved = None;
            }
        }
        Ok(())
    }
}

fn read(path: &Path) -> io::Result<Vec<Pardon>> {
    let Some(bytes) = fs::read(path)? else { return Ok(Vec::new()) };
    let content: Content = serde_json::from_slice(&bytes)?;
    if content.format != FORMAT {
        return Err(io::Error::other("it is of a later version"));
    }
    Ok(content.pardons)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pardon() -> Pardon {
        let address = "2001:db8::7".parse().unwrap();
        Pardon { address, machine: "ops".into(), given_ms: 1, expires_ms: 2 }
    }

    #[tokio::test]
    async fn a_refused_write_of_pardons_is_tried_again() {
        let parent = tempfile::tempdir().unwrap();
        let directory = parent.path().join("missing");
        let mut file = PardonFile::beside(&directory.join("state.guard"));
        file.set(vec![pardon()]);
        file.write_latest().await.unwrap_err();
        std::fs::create_dir(&directory).unwrap();
        file.write_latest().await.unwrap();
        assert_eq!(file.load().await.unwrap(), [pardon()]);
    }

    #[tokio::test]
    async fn a_damaged_file_of_pardons_is_reported_and_kept() {
        let directory = tempfile::tempdir().unwrap();
        let mut file = PardonFile::beside(&directory.path().join("state.guard"));
        std::fs::write(file.path(), "{").unwrap();
        assert!(file.load().await.unwrap_err().contains("state.guard.pardons.damaged"));
        file.set(vec![pardon()]);
        file.write_latest().await.unwrap();
        assert_eq!(std::fs::read(fs::beside(file.path(), ".damaged")).unwrap(), b"{");
    }
}
