//! Marks the sockets at which an agent has run.
//!
//! A command or program that went ahead alone while such an agent is away would have another key,
//! region or store, and would miss the fleet. So a command waits for the agent, and a program takes
//! the agent's region from the mark, and founds no store.
//!
//! One mark lies beside the socket, where every client looks. A reboot removes that, so an agent
//! with state leaves another in its user's state directory.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use spinglass_crypto::beside;

use crate::account::{create_private_directory, machine_directory, state_home};
use crate::agent_socket::AgentSocket;
use crate::defaults::PORT;
use crate::env;

const SUFFIX: &str = ".used";
/// systemd creates this directory at the first start of the system service.
const SERVICE_STATE: &str = "/var/lib/spinglass";

/// The place of the last agent at a socket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AgentMark {
    /// Its region; empty if that is unknown.
    pub region: String,
    /// The UDP port at which it receives.
    pub port: u16,
    /// Whether it was given a group key or a certificate.
    pub has_key: bool,
    /// The absolute path of its state file, if it has one.
    pub state: Option<PathBuf>,
}

impl AgentMark {
    /// Notes that this agent runs at `socket`. If a disk refuses a mark, the other one still
    /// counts.
    pub fn leave(&self, socket: &AgentSocket) {
        let Ok(json) = serde_json::to_vec(self) else { return };
        // The socket's folder decides who may read this one.
        let _ = fs::write(socket.with_suffix(SUFFIX).path(), &json);
        if let Some(directory) = lasting_directory(socket).filter(|_| self.state.is_some()) {
            let _ = create_private_directory(&directory);
            let _ = env::fs::replace(&directory.join("mark"), &json);
        }
    }

    /// Whether an agent has run at `socket`.
    #[must_use]
    pub fn is_set(socket: &AgentSocket) -> bool {
        let beside = socket.with_suffix(SUFFIX);
        socket.exists()
            || beside.path().exists() && !beside.is_foreign()
            || is_of_installed_service(socket)
            || lasting_directory(socket).is_some_and(|directory| directory.exists())
    }

    /// Reads the mark of `socket`.
    pub(crate) fn read(socket: &AgentSocket) -> Option<Self> {
        let beside = socket.with_suffix(SUFFIX);
        let trusted = (!beside.is_foreign()).then(|| beside.path().to_owned());
        let lasting = lasting_directory(socket).map(|directory| directory.join("mark"));
        for path in trusted.into_iter().chain(lasting) {
            if let Ok(mark) = serde_json::from_slice(&fs::read(path).unwrap_or_default()) {
                return Some(mark);
            }
        }
        // After a reboot, only the service's user can see more of it.
        is_of_installed_service(socket).then(|| Self {
            region: String::new(),
            port: PORT,
            has_key: true,
            state: Some(Path::new(SERVICE_STATE).join("state")),
        })
    }

    /// Whether the agent may come back with a store. It may if its directory cannot be read.
    pub(crate) fn may_have_store(&self) -> bool {
        let Some(state) = &self.state else { return false };
        let record = fs::metadata(beside(state, ".store.id"));
        !record.is_err_and(|error| error.kind() == ErrorKind::NotFound)
    }
}

fn is_of_installed_service(socket: &AgentSocket) -> bool {
    socket.is_of_service() && Path::new(SERVICE_STATE).exists()
}

fn lasting_directory(socket: &AgentSocket) -> Option<PathBuf> {
    let (parent, name) = (state_home().ok()?.join("sockets"), socket.lasting_name());
    Some(machine_directory(&parent, name.as_encoded_bytes(), |_| false))
}
