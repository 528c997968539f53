//! A program's calls to this machine's agent, at its command socket.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};
use spinglass_crypto::GroupKeys;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::sync::mpsc::Receiver;
use tokio::time::{sleep, timeout};

use crate::agent_socket::AgentSocket;
use crate::alarms::Alarm;

/// The timeout for a response from the local agent's command socket.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
const REPORT_AGAIN_AFTER: Duration = Duration::from_secs(5);
/// The maximum size of a response from the local agent.
const ANSWER_BYTES_MAX: u64 = 64 << 10;

/// The region, address and key mode that this machine's agent reports over its command
/// socket.
#[derive(Debug)]
pub(super) struct Agent {
    pub(super) region: String,
    pub(super) address: SocketAddr,
    /// Whether the agent was given no group key.
    pub(super) development: bool,
    /// The key that such an agent uses instead.
    pub(super) user_key: Option<GroupKeys>,
    /// The path of the agent's command socket, for log and alarm messages.
    pub(super) socket: String,
}

/// A JSON response from the agent's command socket, reduced to the fields needed to join its fleet.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Answer {
    Place { region: String, address: SocketAddr, development: bool },
    UserKey(Option<String>),
}

/// The local agent's possible sockets: `$SPINGLASS_SOCKET` if set, or else this user's and the
/// system's default ones.
pub(super) fn sockets() -> Vec<AgentSocket> {
    AgentSocket::candidates(std::env::var_os("SPINGLASS_SOCKET").map(PathBuf::from))
}

/// Finds and queries the local agent.
pub(super) async fn find() -> Option<Agent> {
    for socket in sockets() {
        if let Some(agent) = ask(&socket).await {
            return Some(agent);
        }
    }
    None
}

async fn ask(socket: &AgentSocket) -> Option<Agent> {
    let (connected, socket) = (socket.connect().await, socket.path().display().to_string());
    if connected.as_ref().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        tracing::warn!(socket, "ignoring this machine's agent: it belongs to another user");
    }
    let stream = &mut BufReader::new(connected.ok()?);
    let Answer::Place { region, address, development } = exchange(stream, "place").await? else {
        return None;
    };
    let user_key = match exchange(stream, "user_key").await {
        Some(Answer::UserKey(Some(text))) => GroupKeys::parse(&text, socket.as_ref()).ok(),
        _ => None,
    };
    Some(Agent { region, address, development, user_key, socket })
}

/// Passes a program's losses on to its agent, where operators and their alerts look. While the
/// agent is away, the reports wait.
pub(super) async fn report_losses(socket: AgentSocket, mut losses: Receiver<Alarm>) {
    while let Some(Alarm { says, advice, .. }) = losses.recv().await {
        let request = json!({ "request": "report_loss", "says": says, "advice": advice });
        loop {
            if let Ok(stream) = socket.connect().await
                && call(&mut BufReader::new(stream), &request).await.is_some()
            {
                break;
            }
            sleep(REPORT_AGAIN_AFTER).await;
        }
    }
}

async fn exchange(stream: &mut BufReader<UnixStream>, request: &str) -> Option<Answer> {
    serde_json::from_str(&call(stream, &json!({ "request": request })).await?).ok()
}

/// Sends a request, and returns the line of its answer.
async fn call(stream: &mut BufReader<UnixStream>, request: &Value) -> Option<String> {
    let mut line = String::new();
    let answer = async {
        stream.write_all(format!("{request}\n").as_bytes()).await?;
        stream.take(ANSWER_BYTES_MAX).read_line(&mut line).await
    };
    let bytes = timeout(ANSWER_WITHIN, answer).await.ok()?.ok()?;
    (bytes > 0).then_some(line)
}
