//! The client's side of the agent's [streams](super::server::streams), by which `send` and `recv`
//! go through this machine's agent.

use super::protocol::Envelope;
use super::requests::Jobs;
use std::collections::VecDeque;
use std::io::{self, Cursor, ErrorKind};
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use bytes::{Bytes, BytesMut};
use clap::Args;
use spinglass::MESSAGE_BYTES_MAX;
use spinglass::agent_socket::AgentSocket;
use spinglass::internal::AgentMark;
use tokio::io::{
    AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, BufWriter, Chain,
};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

use super::delivery::Delivery;
use super::delivery_codec::{Decoder, LINE_BYTES_MAX};
use super::endpoint::{Socket, unexpected};
use super::progress::Progress;
use super::protocol::{AgentInfo, Answer, Request};
use super::server::streams::{BATCH_BYTES, Publication};
use super::subscription::SubscribeOptions;
use crate::error::Code;

/// The size in bytes of the buffer for reading from the agent's socket.
const READ_BYTES: usize = 64 << 10;
/// How long to wait for the agent to accept a subscribe or publish stream.
const BEGIN_WITHIN: Duration = Duration::from_secs(10);
/// The maximum number of published messages that may await the agent's acknowledgement.
const UNTAKEN_MAX: usize = 1024;
const UNTAKEN_BYTES_MAX: usize = 4 << 20;

/// The outcome of trying to open a subscribe or publish stream through the local agent.
#[derive(Debug)]
pub(crate) enum Connected<T> {
    Agent(T),
    /// No agent is listening on the local socket.
    NoAgent,
}

/// An open connection to an agent, and the socket path at which it was found.
type Connection = (BufReader<UnixStream>, AgentSocket);

/// A stream that an agent has accepted.
struct Accepted {
    stream: BufReader<UnixStream>,
    socket: AgentSocket,
    awaits_progress: bool,
}

impl Client {
    /// The sockets at which this user's agent may listen: the one that was given, or else the
    /// user's own and the system service's.
    pub(crate) fn places(&self) -> Vec<AgentSocket> {
        match self.suffix {
            Some(_) => vec![self.socket().0],
            None => AgentSocket::candidates(self.socket.clone()),
        }
    }

    /// Returns the first candidate socket at which an agent is listening, or else the configured or
    /// default one.
    pub(crate) async fn find_socket(&self) -> Result<Socket> {
        Ok(self.connect().await?.map_or_else(|| self.socket(), |(_, socket)| Socket(socket)))
    }

    /// Returns the socket at which an agent has run, if any. The command must then not become a
    /// member itself.
    pub(crate) fn used_socket(&self) -> Option<PathBuf> {
        let used = self.places().into_iter().find(AgentMark::is_set);
        used.map(|socket| socket.path().into())
    }

    /// Connects to the agent, if there is one.
    async fn connect(&self) -> Result<Option<Connection>> {
        for socket in self.places() {
            let path = socket.path();
            match socket.connect().await {
                Ok(stream) => {
                    return Ok(Some((BufReader::with_capacity(READ_BYTES, stream), socket)));
                }
                Err(error) if is_nobody(&error) => (),
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    bail!(Code::Denied.with(format!(
                    "the agent at {} is another user's, and this one may not open its socket: use \
                     `sudo`, or start an agent of your own with `spinglass agent`, or take part \
                     without one by an option such as --region /",
                    path.display()
                )))
                }
                Err(error) => {
                    let what = || format!("cannot ask the agent at {}", path.display());
                    return Err(error).with_context(what);
                }
            }
        }
        Ok(None)
    }

    /// Connects to the agent and sends `request`. Returns the connection, from which the caller
    /// reads the responses.
    pub(crate) async fn open_stream(&self, request: &Request) -> Result<BufReader<UnixStream>> {
        let Some((mut stream, _)) = self.connect().await? else {
            bail!(Code::NoAgent.with("no agent runs here: start one with `spinglass agent`"));
        };
        let line = serde_json::to_string(request)? + "\n";
        // If the agent has closed the connection, the caller's next read reports that.
        let _ = stream.get_mut().write_all(line.as_bytes()).await;
        Ok(stream)
    }

    /// Connects to the agent, sends a subscribe or publish request, and waits until the agent
    /// accepts the stream.
    async fn begin(&self, request: &Request) -> Result<Connected<Accepted>> {
        let Some((mut stream, socket)) = self.connect().await? else {
            return Ok(Connected::NoAgent);
        };
        let path = socket.path();
        let begun = tokio::time::timeout(BEGIN_WITHIN, exchange(&mut stream, request)).await;
        match begun.map_err(|_| {
            Code::Unavailable.with(format!("the agent at {} does not answer", path.display()))
        })? {
            Ok(answer @ (Answer::Begun | Answer::AwaitsProgress)) => {
                let awaits_progress = matches!(answer, Answer::AwaitsProgress);
                Ok(Connected::Agent(Accepted { stream, socket, awaits_progress }))
            }
            Ok(Answer::Error(error)) => bail!(error),
            Ok(Answer::Failure(failure)) => bail!(failure),
            Ok(_) => Err(unexpected()),
            // The agent has just ended.
            Err(_) => Ok(Connected::NoAgent),
        }
    }

    /// Opens a subscription to the topics in `choice` over the local agent's socket.
    ///
    /// # Errors
    /// The agent refuses, or its socket can't be opened.
    pub(crate) async fn subscribe(
        &self,
        choice: &SubscribeOptions,
    ) -> Result<Connected<Subscription>> {
        let is_plain = choice.since.is_none() && choice.max_age.is_none();
        let request = if is_plain { Request::Subscribe } else { Request::SubscribeFrom };
        Ok(match self.begin(&request(choice.clone())).await? {
            Connected::Agent(Accepted { stream, socket, awaits_progress }) => {
                let (input, decoder) = (BytesMut::new(), Some(Decoder::default()));
                Connected::Agent(Subscription {
                    stream,
                    input,
                    decoder,
                    path: socket.path().into(),
                    awaits_progress,
                })
            }
            Connected::NoAgent => Connected::NoAgent,
        })
    }

    /// Opens a stream for publishing messages over the local agent's socket.
    ///
    /// # Errors
    /// As [`subscribe`](Self::subscribe).
    pub(crate) async fn publish(&self, publication: &Publication) -> Result<Connected<Publisher>> {
        Ok(match self.begin(&Request::Publish(publication.clone())).await? {
            Connected::Agent(accepted) => Connected::Agent(Publisher::new(accepted.stream)),
            Connected::NoAgent => Connected::NoAgent,
        })
    }

    /// Fetches the agent's region, address, member count and number of open client streams. Returns
    /// `None` if no agent answers.
    pub(crate) async fn agent_info(&self) -> Result<Option<AgentInfo>> {
        let Some((mut stream, _)) = self.connect().await? else { return Ok(None) };
        match exchange(&mut stream, &Request::Place).await {
            Ok(Answer::Place(place)) => Ok(Some(place)),
            _ => Ok(None),
        }
    }
}

/// Whether an error says that no agent listens there. A connection is reset if the agent dies
/// before it accepts it.
fn is_nobody(error: &io::Error) -> bool {
    use ErrorKind::{ConnectionRefused, ConnectionReset, NotFound};
    matches!(error.kind(), NotFound | ConnectionRefused | ConnectionReset)
}

async fn exchange(stream: &mut BufReader<UnixStream>, request: &Request) -> Result<Answer> {
    let line = serde_json::to_string(&Envelope { request, error_codes: true })? + "\n";
    stream.get_mut().write_all(line.as_bytes()).await?;
    let mut answer = String::new();
    stream.take(LINE_BYTES_MAX as u64).read_line(&mut answer).await?;
    Ok(Answer::parse(answer.as_bytes())?)
}

/// The client end of a topic subscription, whose events arrive over the agent's socket.
#[derive(Debug)]
pub(crate) struct Subscription {
    stream: BufReader<UnixStream>,
    input: BytesMut,
    /// The event decoder; `None` after invalid input.
    decoder: Option<Decoder>,
    path: PathBuf,
    awaits_progress: bool,
}

impl Subscription {
    /// Reads a journal's events from a connection on which the agent has accepted that.
    pub(super) fn of_journal(stream: BufReader<UnixStream>) -> Self {
        let (input, decoder) = (BytesMut::new(), Some(Decoder::default()));
        Self { stream, input, decoder, path: PathBuf::new(), awaits_progress: false }
    }

    /// Acknowledges a journal's events up to an offset.
    pub(crate) async fn ack(&mut self, offset: u64) {
        // The reading side notices if the agent is gone.
        let _ = self.stream.get_mut().write_u64(offset).await;
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// # Errors
    /// The process has no file descriptor left.
    pub(crate) fn progress(&self) -> io::Result<Progress> {
        if !self.awaits_progress {
            return Ok(Progress::Unwanted);
        }
        let socket = self.stream.get_ref().as_fd().try_clone_to_owned()?.into();
        Ok(Progress::Agent { socket, reported: None })
    }

    /// The next event, or `None` if the agent is gone. Cancel-safe.
    pub(crate) async fn next(&mut self) -> Option<Delivery> {
        loop {
            if let Some(delivery) = self.try_next() {
                return Some(delivery);
            }
            self.decoder.as_ref()?;
            if self.input.capacity() - self.input.len() < READ_BYTES {
                self.input.reserve(BATCH_BYTES);
            }
            self.stream.read_buf(&mut self.input).await.ok().filter(|bytes| *bytes > 0)?;
        }
    }

    /// Returns the next event if it is already buffered, without reading from the socket.
    pub(crate) fn try_next(&mut self) -> Option<Delivery> {
        let decoded = self.decoder.as_mut()?.decode(&mut self.input);
        decoded.inspect_err(|_| self.decoder = None).ok()?
    }
}

/// A connection for publishing messages through an agent. It keeps unacknowledged messages, so that
/// they can be resent after a disconnection.
#[derive(Debug)]
pub(crate) struct Publisher {
    answers: BufReader<Chain<Cursor<Vec<u8>>, OwnedReadHalf>>,
    out: BufWriter<OwnedWriteHalf>,
    line: Vec<u8>,
    untaken: VecDeque<Bytes>,
    bytes: usize,
    taken: u64,
    /// The number of messages that the agent has confirmed as sent to the network; `None` if it
    /// sends no confirmations.
    flushed: Option<u64>,
}

/// The agent's feedback on a publish stream: an acknowledgement, completion or disconnection.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Ack {
    /// The agent has acknowledged more of the published messages.
    Accepted,
    /// The publish stream has finished: the agent has accepted every message for sending.
    Done,
    /// The connection to the agent was closed or has failed.
    Gone,
}

impl Publisher {
    fn new(stream: BufReader<UnixStream>) -> Self {
        // The first confirmation may have been read together with the start of the stream.
        let buffered = Cursor::new(stream.buffer().to_vec());
        let (answers, out) = stream.into_inner().into_split();
        let (answers, out) =
            (BufReader::new(buffered.chain(answers)), BufWriter::with_capacity(BATCH_BYTES, out));
        let (line, untaken) = (Vec::new(), VecDeque::new());
        Self { answers, out, line, untaken, bytes: 0, taken: 0, flushed: None }
    }

    /// Whether another message may be sent before the agent acknowledges more.
    pub(crate) fn has_capacity(&self) -> bool {
        self.untaken.len() < UNTAKEN_MAX && self.bytes < UNTAKEN_BYTES_MAX
    }

    /// Sends a message. If the agent is gone, only [`listen`](Self::listen) reports it.
    pub(crate) async fn send(&mut self, message: Bytes) -> Result<()> {
        self.feed(message).await?;
        self.flush().await;
        Ok(())
    }

    /// Flushes buffered messages to the agent's socket, ignoring write errors.
    pub(crate) async fn flush(&mut self) {
        let _ = self.out.flush().await;
    }

    /// Like [`send`](Self::send), but the message may wait for a [`flush`](Self::flush).
    pub(crate) async fn feed(&mut self, message: Bytes) -> Result<()> {
        ensure!(
            message.len() <= MESSAGE_BYTES_MAX,
            "a message has at most {MESSAGE_BYTES_MAX} bytes, and this one more"
        );
        self.bytes += message.len();
        self.untaken.push_back(message.clone());
        let length = u32::try_from(message.len())?;
        let written = async {
            self.out.write_u32(length).await?;
            self.out.write_all(&message).await
        };
        let _ = written.await;
        Ok(())
    }

    /// Signals to the agent that no more messages come.
    pub(crate) async fn finish(&mut self) {
        let _ = self.out.shutdown().await;
    }

    /// Waits for the agent's next acknowledgement, and drops the acknowledged messages from the
    /// resend queue. Cancel-safe.
    ///
    /// # Errors
    /// The agent refuses a message.
    pub(crate) async fn listen(&mut self) -> Result<Ack> {
        let read = self.answers.read_until(b'\n', &mut self.line).await;
        if !matches!(read, Ok(bytes) if bytes > 0) {
            return Ok(Ack::Gone);
        }
        let line = std::mem::take(&mut self.line);
        match serde_json::from_slice(&line) {
            Ok(Answer::Taken(taken)) => {
                while self.taken < taken
                    && let Some(message) = self.untaken.pop_front()
                {
                    self.taken += 1;
                    self.bytes -= message.len();
                }
                Ok(Ack::Accepted)
            }
            Ok(Answer::Flushed(count)) => {
                self.flushed = Some(count);
                Ok(Ack::Accepted)
            }
            Ok(Answer::Done) => {
                self.untaken.clear();
                Ok(Ack::Done)
            }
            Ok(Answer::Error(error)) => bail!("the agent refuses it: {error}"),
            Ok(_) => Err(unexpected()),
            // The answer was cut off.
            Err(_) => Ok(Ack::Gone),
        }
    }

    /// Waits for the outcomes of this stream's jobs, after [`Ack::Done`]. `None` from an agent that
    /// counts jobs only by topic.
    ///
    /// # Errors
    /// The agent stops first.
    pub(crate) async fn outcomes(&mut self) -> Result<Option<Jobs>> {
        let mut has_begun = false;
        while matches!(self.answers.read_until(b'\n', &mut self.line).await, Ok(1..)) {
            match serde_json::from_slice(&std::mem::take(&mut self.line)) {
                Ok(Answer::Jobs(jobs)) => return Ok(Some(jobs)),
                _ => has_begun = true,
            }
        }
        let text = "the agent stopped before all jobs were done: with --data-dir it resumes them";
        ensure!(!has_begun, Code::Unavailable.with(text));
        Ok(None)
    }

    /// The number of accepted messages that the agent may not have sent yet.
    pub(crate) fn unconfirmed(&self) -> u64 {
        self.flushed.map_or(0, |flushed| self.taken.saturating_sub(flushed))
    }

    /// The messages that the agent has not acknowledged.
    pub(crate) fn into_unacknowledged(self) -> VecDeque<Bytes> {
        self.untaken
    }
}

/// The option that names the agent's socket.
#[derive(Debug, Clone, Args)]
pub(crate) struct Client {
    /// The agent's socket [default: $SPINGLASS_SOCKET, or one per user]
    #[arg(long, value_name = "FILE", env = "SPINGLASS_SOCKET", hide_env = true)]
    pub(crate) socket: Option<PathBuf>,
    /// A suffix appended to the agent's socket path to reach another local process instead, such as
    /// the ad hoc node.
    #[arg(skip)]
    suffix: Option<&'static str>,
}

impl Client {
    /// The client that this value of `--socket` gives.
    pub(crate) const fn at(socket: Option<PathBuf>) -> Self {
        Self { socket, suffix: None }
    }

    /// Returns the socket given by `--socket`, or else the default socket of this user's agent.
    pub(crate) fn socket(&self) -> Socket {
        Socket(AgentSocket::new(self.socket.clone()).with_suffix(self.suffix.unwrap_or_default()))
    }

    /// Returns a client for the local ad hoc (wireless mesh) node, whose socket path is the agent's
    /// plus `.adhoc`.
    pub(crate) fn of_adhoc(&self) -> Self {
        Self { suffix: Some(".adhoc"), ..self.clone() }
    }

    pub(crate) async fn call(&self, request: &Request) -> Result<Answer> {
        self.find_socket().await?.call(request).await
    }
}

/// The maximum length of a response line. JSON escaping can expand each byte of the store to six.
const ANSWER_BYTES_MAX: u64 = 8 * spinglass::STORE_BYTES_MAX as u64;

/// Reads and parses the agent's next response line. Returns `None` if the connection closes, even
/// in the middle of a line.
pub(crate) async fn next(agent: &mut BufReader<UnixStream>) -> Result<Option<Answer>> {
    let mut line = Vec::new();
    let read = agent.take(ANSWER_BYTES_MAX).read_until(b'\n', &mut line).await;
    if read.is_err() || !line.ends_with(b"\n") {
        return Ok(None);
    }
    Ok(Some(Answer::parse(&line)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_socket_publisher_does_not_lose_a_flush_ack_read_together_with_the_handshake() {
        let (client, mut agent) = UnixStream::pair().unwrap();
        agent.write_all(b"\"begun\"\n{\"flushed\":0}\n").await.unwrap();
        let mut client = BufReader::new(client);
        client.read_line(&mut String::new()).await.unwrap();
        let mut publishing = Publisher::new(client);
        publishing.send(Bytes::from_static(b"one")).await.unwrap();
        agent.write_all(b"{\"taken\":1}\n").await.unwrap();
        agent.shutdown().await.unwrap();
        while matches!(publishing.listen().await.unwrap(), Ack::Accepted) {}
        assert_eq!(publishing.unconfirmed(), 1);
    }
}
