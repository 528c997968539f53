//! The data directory, and where an agent has it if no option names one.
//!
//! It follows the machine, the socket's path and whether a key was given. So the agents of one user
//! never share one, and an agent that moves from loopback to a fleet with a key brings no store
//! along. It does not follow the key's content or the address, which change in an agent's life.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow};
use spinglass::Node;
use spinglass::agent_socket::AgentSocket;
use spinglass::internal::{
    AgentMark, create_private_directory, is_state_in_use, machine_directory, note_hardware,
    state_home,
};

use super::Join;

/// The name of the state file in a data directory.
pub(super) const STATE_FILE: &str = "state";

impl Join {
    /// Returns these options with the default data directory of the agent at `socket`, unless they
    /// say where the state is.
    ///
    /// # Errors
    /// The user has no home directory, or may not write there.
    pub(crate) fn with_default_directory(&self, socket: &AgentSocket) -> Result<Self> {
        if self.in_memory || self.state_path().is_some() {
            return Ok(self.clone());
        }
        let parent =
            state_directory().map_err(|error| unusable("find a data directory", &error))?;
        let kind = if self.has_key() { "with a key at " } else { "without a key at " };
        let purpose = [kind.as_bytes(), socket.lasting_name().as_encoded_bytes()].concat();
        let is_abandoned = |directory: &Path| {
            let state = directory.join(STATE_FILE);
            // An agent writes this file once it holds the lock.
            state.exists() && !is_state_in_use(&state)
        };
        let directory = machine_directory(&parent.join("agents"), &purpose, is_abandoned);
        let join = Self { data_dir: Some(directory.clone()), ..self.clone() };
        join.create_directory()?;
        note_hardware(&directory);
        Ok(join)
    }

    pub(crate) fn log_directory(&self) {
        if let Some(directory) = &self.data_dir {
            tracing::info!("the data directory is {}", directory.display());
        }
    }

    /// Describes the agent that has started with these options, for its machine's programs.
    pub(crate) async fn mark_of(&self, node: &Node) -> Result<AgentMark> {
        Ok(AgentMark {
            region: node.table().region().await?.to_string(),
            port: node.local_addr().port(),
            has_key: self.has_key(),
            state: self.state_path().map(std::path::absolute).transpose()?,
        })
    }

    /// Creates the directory of the state file. On a full disk, the member does that later.
    pub(super) fn create_directory(&self) -> Result<()> {
        let Some(state) = self.state_path() else { return Ok(()) };
        let state = std::path::absolute(state)?;
        let Some(directory) = state.parent() else { return Ok(()) };
        if let Err(error) = create_private_directory(directory)
            && !is_disk_full(&error)
        {
            let what = format!("create the data directory {}", directory.display());
            return Err(unusable(&what, &error));
        }
        if fs::metadata(directory).is_ok_and(|found| found.mode() & 0o002 != 0) {
            tracing::warn!(
                "every local user can write to {}, and so read or replace this member's state: \
                 give it a directory of its own",
                directory.display()
            );
        }
        Ok(())
    }
}

/// The directory that systemd has made for this service, or else the user's.
fn state_directory() -> io::Result<PathBuf> {
    let of_service = std::env::var_os("STATE_DIRECTORY").unwrap_or_default();
    match std::env::split_paths(&of_service).find(|path| path.is_absolute()) {
        Some(directory) => Ok(directory),
        None => state_home(),
    }
}

pub(super) fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

/// The error for a member that cannot `what`, and so would have no state.
pub(super) fn unusable(what: &str, error: &io::Error) -> anyhow::Error {
    anyhow!(
        "cannot {what}: {error}; name a writable one with --data-dir, or keep nothing over a \
         restart with --in-memory"
    )
}
