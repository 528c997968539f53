//! Marks the sockets at which an agent has run.
//!
//! A command that became a member itself while such an agent is away would have another key or
//! region, and its messages would miss the fleet. So it waits for the agent instead.
//!
//! One mark lies beside the socket, where every client looks. A reboot removes that, so an agent
//! with state leaves another in its user's state directory.

use std::fs::File;
use std::path::{Path, PathBuf};

use spinglass::agent_socket::AgentSocket;
use spinglass::internal::{create_private_directory, machine_directory, state_home};

const SUFFIX: &str = ".used";
/// systemd creates this directory at the first start of the system service.
const SERVICE_STATE: &str = "/var/lib/spinglass";

/// Notes that an agent runs at `socket`. If a disk refuses a mark, the other one still counts.
pub(crate) fn leave(socket: &AgentSocket, outlasts_reboot: bool) {
    let _ = File::create_new(socket.with_suffix(SUFFIX).path());
    if let Some(mark) = lasting_mark(socket).filter(|_| outlasts_reboot) {
        let _ = create_private_directory(&mark);
    }
}

/// Whether an agent has run at `socket`.
pub(crate) fn is_set(socket: &AgentSocket) -> bool {
    let beside = socket.with_suffix(SUFFIX);
    socket.exists()
        || beside.path().exists() && !beside.is_foreign()
        || socket.is_of_service() && Path::new(SERVICE_STATE).exists()
        || lasting_mark(socket).is_some_and(|mark| mark.exists())
}

fn lasting_mark(socket: &AgentSocket) -> Option<PathBuf> {
    let (parent, name) = (state_home().ok()?.join("sockets"), socket.lasting_name());
    Some(machine_directory(&parent, name.as_encoded_bytes(), |_| false))
}
