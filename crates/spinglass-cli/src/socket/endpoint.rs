//! The Unix socket at which an agent takes commands: its path, and requests over it.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use serde::Serialize;
use spinglass::agent_socket::AgentSocket;
use spinglass_agent::kv;
use tokio::io::{
    AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::net::{UnixListener, UnixSocket, UnixStream};

use super::protocol::{Answer, Envelope, Request, StoreRequest};
use crate::error::{Code, NoAnswer};

/// The maximum length of a JSON line on the agent's socket. It fits a 16 MiB object in hex, or a
/// table of 9 levels with 1,024 rows of 900 bytes each.
pub(crate) const LINE_BYTES_MAX: u64 = 40 << 20;
/// How long an agent may take to answer, beyond the time that the request allows. It waits for
/// other members for eight seconds at most; everything else is in its memory.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// The time that a client waits beyond the agent's own store timeout, so that it receives the
/// agent's more specific error.
const STORE_MARGIN: Duration = Duration::from_secs(3);
/// The listen backlog of the agent's Unix socket, equal to the default limit of Linux.
const BACKLOG: u32 = 4096;

/// The Unix socket on which an agent accepts requests from CLI commands.
#[derive(Debug, Clone)]
pub(crate) struct Socket(pub(crate) AgentSocket);

impl Socket {
    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    /// Binds and listens on the Unix socket with owner-only permissions, replacing a stale socket
    /// file.
    pub(crate) async fn listen(&self) -> Result<UnixListener> {
        let path = self.path();
        if self.0.connect().await.is_ok() {
            bail!(Code::Conflict.with(format!(
                "an agent listens at {} already: `spinglass leave` ends it, and --socket gives \
                 this one another place",
                path.display()
            )));
        }
        // A path without a folder has an empty parent, the current folder.
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        if let Some(folder) = folder.filter(|folder| !folder.exists()) {
            let created = fs::DirBuilder::new().mode(0o700).create(folder);
            created.with_context(|| format!("cannot make {}", folder.display()))?;
        }
        ensure!(
            !self.0.is_foreign(),
            "another user owns {} or its folder: choose another place with --socket",
            path.display()
        );
        match fs::symlink_metadata(path) {
            Ok(found) if is_socket(&found) => fs::remove_file(path)?,
            Ok(_) => bail!("{} exists and is not a socket: it is left alone", path.display()),
            Err(error) if error.kind() == ErrorKind::NotFound => (),
            Err(error) => return Err(error).context(path.display().to_string()),
        }
        let socket = UnixSocket::new_stream()?;
        socket.bind(path).with_context(|| format!("cannot listen at {}", path.display()))?;
        // No client can connect before `listen`, whatever mode the umask gave the file.
        fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
        Ok(socket.listen(BACKLOG)?)
    }

    /// Sends `request` to the agent over a new connection, and waits for the response.
    pub(crate) async fn call(&self, request: &Request) -> Result<Answer> {
        self.call_on(&mut BufReader::new(self.connect().await?), request).await
    }

    async fn connect(&self) -> Result<UnixStream> {
        self.0.connect().await.with_context(|| {
            Code::NoAgent.with(format!(
                "no agent listens at {}: start one with `spinglass agent`, or say where it is with \
                 --socket",
                self.path().display()
            ))
        })
    }

    async fn call_on(
        &self,
        stream: &mut BufReader<UnixStream>,
        request: &Request,
    ) -> Result<Answer> {
        let within = match request {
            Request::Query { within_ms, .. } => {
                Duration::from_millis(*within_ms).saturating_add(ANSWER_TIMEOUT)
            }
            Request::Store(StoreRequest::Status) => ANSWER_TIMEOUT,
            Request::Store(_) | Request::Services(_) => kv::TIMEOUT + STORE_MARGIN,
            _ => ANSWER_TIMEOUT,
        };
        let answer = tokio::time::timeout(within, exchange(stream, request)).await;
        let silent =
            |_| NoAnswer::new(format!("the agent at {} does not answer", self.path().display()));
        match answer.map_err(silent)?? {
            Answer::Error(error) => bail!(error),
            Answer::Failure(failure) => bail!(failure),
            answer => Ok(answer),
        }
    }

    /// Asks the agent to leave the fleet and stop. Returns whether its process exited before the
    /// timeout `within`.
    pub(crate) async fn leave(&self, within: Duration) -> Result<bool> {
        let mut stream = BufReader::new(self.connect().await?);
        self.call_on(&mut stream, &Request::Leave).await?;
        let mut failure = String::new();
        let gone = async {
            // The connection closes with the process, after a line about any failure.
            let _ = stream.take(LINE_BYTES_MAX).read_to_string(&mut failure).await;
            while self.0.connect().await.is_ok() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        let is_gone = tokio::time::timeout(within, gone).await.is_ok();
        if let Ok(Answer::Error(error)) = serde_json::from_str(&failure) {
            bail!(Code::Unavailable.with(format!("the agent has stopped, but {error}")));
        }
        Ok(is_gone)
    }
}

fn is_socket(found: &fs::Metadata) -> bool {
    use std::os::unix::fs::FileTypeExt as _;
    found.file_type().is_socket()
}

async fn exchange(stream: &mut BufReader<UnixStream>, request: &Request) -> Result<Answer> {
    let line = serde_json::to_string(&Envelope { request, error_codes: true })? + "\n";
    // The agent may refuse a long request before it has read all, so its answer still counts.
    let _refused = stream.get_mut().write_all(line.as_bytes()).await;
    let mut answer = String::new();
    let read = stream.take(LINE_BYTES_MAX).read_line(&mut answer).await;
    if read.is_err() || answer.is_empty() {
        bail!(NoAnswer::new("the agent closed the connection: it is stopping, or has crashed"));
    }
    Answer::parse(answer.as_bytes()).context("the agent's response is invalid: check its version")
}

/// Returns the error for an agent response whose type does not match the request.
pub(crate) fn unexpected() -> anyhow::Error {
    anyhow!("the agent's response is unexpected: check its version")
}

/// Writes a message as a line of JSON.
pub(crate) async fn write_line(
    out: &mut (impl AsyncWrite + Unpin),
    message: &impl Serialize,
) -> Result<()> {
    let line = serde_json::to_string(message)? + "\n";
    Ok(out.write_all(line.as_bytes()).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_agent_socket_has_owner_only_permissions() {
        let folder = spinglass_testbed::scratch("socket");
        let path = folder.join("agent.sock");
        let _listener = Socket(AgentSocket::new(Some(path.clone()))).listen().await.unwrap();
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&folder), mode(&path)), (0o700, 0o600));
        fs::remove_dir_all(&folder).unwrap();
    }
}
