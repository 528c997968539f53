//! Discovers this machine's agent through its command socket.

use std::net::SocketAddr;
use std::path::PathBuf;

/// The socket of an agent that runs as a system service.
const SERVICE_SOCKET: &str = "/run/spinglass/agent.sock";

/// An agent's answers about itself.
#[derive(Debug)]
pub(super) struct Agent {
    pub(super) region: String,
    /// Addresses to join by.
    pub(super) seeds: Vec<SocketAddr>,
    /// Whether its group uses the public development key; `None` if the agent is too old to report
    /// it.
    pub(super) development: Option<bool>,
    /// The path of its socket, for messages to people.
    pub(super) socket: String,
}

/// The socket of this user's agent: `$SPINGLASS_SOCKET`, or else one in the user's runtime folder.
/// `None` if the system has no Unix sockets.
fn agent_socket() -> Option<PathBuf> {
    std::env::var_os("SPINGLASS_SOCKET").map(PathBuf::from).or_else(own_socket)
}

#[cfg(not(unix))]
fn own_socket() -> Option<PathBuf> {
    None
}

#[cfg(unix)]
fn own_socket() -> Option<PathBuf> {
    let folder = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from);
    if let Some(folder) = folder.filter(|folder| folder.is_dir()) {
        return Some(folder.join("spinglass.sock"));
    }
    let user = rustix::process::getuid().as_raw();
    Some(std::env::temp_dir().join(format!("spinglass-{user}")).join("agent.sock"))
}

#[cfg(not(unix))]
pub(super) async fn find() -> Option<Agent> {
    None
}

#[cfg(unix)]
pub(super) use self::unix::find;

#[cfg(unix)]
mod unix {
    use std::io::{BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
    use std::net::SocketAddr;
    use std::os::unix::net::UnixStream;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use serde::Deserialize;

    use super::{Agent, SERVICE_SOCKET, agent_socket};

    /// How long an agent may take to answer.
    const ANSWER_WITHIN: Duration = Duration::from_secs(2);
    /// Maximum length of an answer: the table of a region, with its agents' attributes.
    const ANSWER_BYTES_MAX: u64 = 40 << 20;
    /// Maximum number of seeds taken from the members that an older agent knows.
    const SEEDS_MAX: usize = 8;

    /// The parts of the answers that are read.
    #[derive(Deserialize)]
    #[serde(rename_all = "snake_case")]
    enum Answer {
        Place {
            region: String,
            address: SocketAddr,
            development: bool,
        },
        Zones(Vec<Zone>),
        Members(Vec<Member>),
        Error(
            #[expect(dead_code, reason = "an older agent says that it does not understand")] String,
        ),
    }

    #[derive(Deserialize)]
    struct Zone {
        path: String,
        region: bool,
    }

    #[derive(Deserialize)]
    struct Member {
        address: SocketAddr,
    }

    /// The agent that listens at this user's socket, or at the machine's.
    pub(in super::super) async fn find() -> Option<Agent> {
        // The timeouts of the socket limit how long this thread waits.
        tokio::task::spawn_blocking(discover).await.ok().flatten()
    }

    fn discover() -> Option<Agent> {
        let service = std::env::var_os("SPINGLASS_SOCKET").is_none();
        let service = service.then(|| PathBuf::from(SERVICE_SOCKET));
        agent_socket().into_iter().chain(service).find_map(|path| ask(&path))
    }

    fn ask(path: &Path) -> Option<Agent> {
        let socket = path.display().to_string();
        let stream = match UnixStream::connect(path) {
            Ok(stream) => stream,
            Err(error) => {
                if error.kind() == ErrorKind::PermissionDenied {
                    tracing::warn!(
                        socket,
                        "ignoring this machine's agent: it belongs to another user"
                    );
                }
                return None;
            }
        };
        stream.set_read_timeout(Some(ANSWER_WITHIN)).ok()?;
        stream.set_write_timeout(Some(ANSWER_WITHIN)).ok()?;
        let mut stream = BufReader::new(stream);
        let mut exchange = |request: &str| {
            stream
                .get_mut()
                .write_all(format!("{{\"request\":\"{request}\"}}\n").as_bytes())
                .ok()?;
            let mut line = String::new();
            (&mut stream).take(ANSWER_BYTES_MAX).read_line(&mut line).ok()?;
            serde_json::from_str::<Answer>(&line).ok()
        };
        if let Answer::Place { region, address, development } = exchange("place")? {
            let seeds = vec![address];
            return Some(Agent { region, seeds, development: Some(development), socket });
        }
        // The agent is an older one, and does not know `place`.
        let Answer::Zones(zones) = exchange("zones")? else { return None };
        let region = zones.into_iter().find(|zone| zone.region)?.path;
        let Answer::Members(members) = exchange("members")? else { return None };
        let here = members.iter().map(|member| member.address).filter(|it| it.ip().is_loopback());
        let seeds: Vec<SocketAddr> = here.take(SEEDS_MAX).collect();
        // An agent without a group key is on loopback only.
        let development = seeds.is_empty().then_some(false);
        Some(Agent { region, seeds, development, socket })
    }
}
