//! The member's side: a connection to a relay, which is restored whenever it is lost, and the
//! queues between it and the member's loop.

use std::fmt;
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt as _, StreamExt as _};
use spinglass_core::identity::Chain;
use tokio::net::TcpStream;
use tokio::time::{interval, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;

use crate::error::RelayError;
use crate::limits::{HANDSHAKE_TIME, IDLE_TIME, WRITE_TIME};
use crate::message::{FromRelay, Incoming, Refusal, VERSION, outgoing};
use crate::proof::Credentials;
use crate::proxy::{self, Proxy};
use crate::queue::Queue;
use crate::tls::{ClientTls, binding};
use crate::url::RelayUrl;
use crate::web_socket;

/// The capacity of the send queue to the relay, in bytes. When it is full, the member's event loop
/// waits, as it would for a full socket.
const OUTGOING_BYTES_MAX: usize = 512 << 10;
/// The capacity of the receive queue from the relay, in bytes, equal to that of a member's UDP
/// socket buffer. Datagrams that do not fit are dropped.
const INCOMING_BYTES_MAX: usize = 4 << 20;
/// Time between pings. Pings keep firewalls open; without answers the connection counts as lost.
const PING_TIME: Duration = Duration::from_secs(15);
/// The first delay before a lost connection is restored. It doubles with each failure.
const AGAIN_MIN: Duration = Duration::from_millis(200);
/// The longest delay before reconnecting: long enough to spare a restarted relay a reconnect storm,
/// and short enough that members are back within a minute.
const AGAIN_MAX: Duration = Duration::from_secs(30);
/// A connection that lasted this long resets the reconnect backoff to its minimum.
const STEADY_TIME: Duration = Duration::from_secs(30);

/// How to reach a relay.
#[derive(Debug, Clone)]
pub struct Way {
    /// The relay's URL.
    pub url: RelayUrl,
    /// The roots that the relay's certificate is checked against.
    pub tls: ClientTls,
    /// The HTTP proxy to connect through, if any.
    pub proxy: Option<Proxy>,
    /// The keys and certificates with which the member authenticates to the relay.
    pub credentials: Credentials,
}

/// A tunnel's counters, which only grow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TunnelStats {
    /// The number of connections that the relay admitted.
    pub connections: u64,
    /// The number of failed attempts to connect to the relay.
    pub failures: u64,
    /// Outgoing batches of datagrams that were dropped because there was no connection to the
    /// relay.
    pub dropped_out: u64,
    /// Incoming batches of datagrams that were dropped because the member's event loop read them
    /// too slowly.
    pub dropped_in: u64,
}

/// A member's end of a tunnel through a relay.
#[derive(Debug, Clone)]
pub struct Tunnel(Arc<Shared>);

struct Shared {
    outgoing: Queue,
    incoming: Queue,
    state: Mutex<State>,
    /// A renewed chain of certificates, to present from the next connection on.
    renewed: Mutex<Option<Chain>>,
    failures: AtomicU64,
    connections: AtomicU64,
    dropped_out: AtomicU64,
    dropped_in: AtomicU64,
}

#[derive(Debug, Default)]
struct State {
    /// The address at which others reach the member; `None` without a connection.
    address: Option<SocketAddr>,
    /// Whether the member's relayed address has changed since the last call of
    /// [`Tunnel::take_change`].
    changed: bool,
    looker: Option<Waker>,
}

impl fmt::Debug for Shared {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Tunnel").field("state", &self.state).finish_non_exhaustive()
    }
}

type ClientSocket = WebSocketStream<TlsStream<TcpStream>>;

/// A member's connection to a relay, after successful authentication.
#[derive(Debug)]
pub struct Connection {
    socket: ClientSocket,
    address: SocketAddr,
}

impl Connection {
    /// The address at which others reach the member through this connection.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Default for Tunnel {
    fn default() -> Self {
        Self(Arc::new(Shared {
            outgoing: Queue::new(OUTGOING_BYTES_MAX),
            incoming: Queue::new(INCOMING_BYTES_MAX),
            state: Mutex::default(),
            renewed: Mutex::default(),
            failures: AtomicU64::default(),
            connections: AtomicU64::default(),
            dropped_out: AtomicU64::default(),
            dropped_in: AtomicU64::default(),
        }))
    }
}

impl Tunnel {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The address at which others reach the member through the relay, while there is a connection.
    #[must_use]
    pub fn address(&self) -> Option<SocketAddr> {
        self.state().address
    }

    /// The new address, if it has changed since the last call; `Some(None)` if the connection is
    /// lost.
    pub fn take_change(&self) -> Option<Option<SocketAddr>> {
        let mut state = self.state();
        std::mem::take(&mut state.changed).then_some(state.address)
    }

    /// Presents this chain of certificates from the next connection on.
    pub fn renew(&self, chain: Chain) {
        *self.renewed() = Some(chain);
    }

    fn renewed(&self) -> MutexGuard<'_, Option<Chain>> {
        self.0.renewed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The tunnel's counters.
    #[must_use]
    pub fn stats(&self) -> TunnelStats {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        TunnelStats {
            connections: read(&self.0.connections),
            failures: read(&self.0.failures),
            dropped_out: read(&self.0.dropped_out),
            dropped_in: read(&self.0.dropped_in),
        }
    }

    /// Queues a batch of datagrams for each of these addresses. Returns `Break` if the queue is
    /// full: wait with [`poll_room`](Self::poll_room). Without a connection the batch is dropped.
    pub fn send(&self, to: &[SocketAddr], segment_bytes: usize, bytes: &[u8]) -> ControlFlow<()> {
        if self.address().is_none() {
            self.0.dropped_out.fetch_add(1, Ordering::Relaxed);
            return ControlFlow::Continue(());
        }
        if self.0.outgoing.push(outgoing(to, segment_bytes, bytes)) {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    }

    /// Returns `Ready` when datagrams have arrived from the relay, or the member's relayed address
    /// has changed.
    pub fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<()> {
        let mut state = self.state();
        if state.changed {
            return Poll::Ready(());
        }
        state.looker = Some(cx.waker().clone());
        drop(state);
        self.0.incoming.poll_filled(cx)
    }

    /// Returns `Ready` when the outgoing queue has capacity for more datagrams.
    pub fn poll_room(&self, cx: &mut Context<'_>) -> Poll<()> {
        self.0.outgoing.poll_room(cx)
    }

    /// Removes and returns the next batch of datagrams received from the relay, if there is one.
    #[must_use]
    pub fn receive(&self) -> Option<Incoming> {
        // The queue holds valid messages only.
        self.0.incoming.pop().and_then(|message| Incoming::parse(message).ok())
    }

    /// Keeps the tunnel connected for ever: uses `first`, if given, and reconnects after each loss.
    /// Run it alongside the member's event loop, and drop it with that loop.
    pub async fn run(self, mut way: Way, first: Option<Connection>) {
        let mut next = first;
        let (mut again, mut port) = (AGAIN_MIN, 0);
        loop {
            let connected = match next.take() {
                Some(connection) => Ok(connection),
                None => {
                    way.credentials.chain = self.renewed().take().or(way.credentials.chain);
                    connect(&way, port).await
                }
            };
            match connected {
                Ok(connection) => {
                    port = connection.address.port();
                    let since = tokio::time::Instant::now();
                    self.0.connections.fetch_add(1, Ordering::Relaxed);
                    self.set_address(Some(connection.address));
                    let end = self.pump(connection.socket).await;
                    self.set_address(None);
                    self.0.outgoing.clear();
                    tracing::warn!(url = %way.url, end, "lost the relay; connecting again");
                    if since.elapsed() >= STEADY_TIME {
                        again = AGAIN_MIN;
                    }
                }
                Err(error) => {
                    if self.0.failures.fetch_add(1, Ordering::Relaxed) == 0 {
                        tracing::warn!(%error, "no relay; trying again");
                    }
                }
            }
            sleep(jittered(again)).await;
            again = AGAIN_MAX.min(again * 2);
        }
    }

    fn set_address(&self, address: Option<SocketAddr>) {
        let mut state = self.state();
        (state.address, state.changed) = (address, true);
        let looker = state.looker.take();
        drop(state);
        if let Some(waker) = looker {
            waker.wake();
        }
    }

    /// Exchanges datagrams with the relay until the connection is lost, and returns the reason for
    /// the loss.
    async fn pump(&self, socket: ClientSocket) -> &'static str {
        let (sink, stream) = socket.split();
        tokio::select! {
            end = self.write(sink) => end,
            end = self.read(stream) => end,
        }
    }

    async fn write(&self, mut sink: SplitSink<ClientSocket, Message>) -> &'static str {
        let mut pings = interval(PING_TIME);
        loop {
            let filled = std::future::poll_fn(|cx| self.0.outgoing.poll_filled(cx));
            let is_ping = tokio::select! {
                () = filled => false,
                _ = pings.tick() => true,
            };
            let written = async {
                if is_ping {
                    sink.feed(Message::Ping(Bytes::new())).await?;
                }
                while let Some(message) = self.0.outgoing.pop() {
                    sink.feed(Message::Binary(message)).await?;
                }
                sink.flush().await
            };
            match timeout(WRITE_TIME, written).await {
                Ok(Ok(())) => (),
                Ok(Err(_)) => return "the connection broke",
                Err(_) => return "nothing could be written",
            }
        }
    }

    async fn read(&self, mut stream: SplitStream<ClientSocket>) -> &'static str {
        loop {
            match timeout(IDLE_TIME, stream.next()).await {
                Ok(Some(Ok(Message::Binary(message)))) => {
                    if Incoming::check(&message).is_err() {
                        return "the relay sent a malformed message";
                    }
                    if !self.0.incoming.push(message) {
                        self.0.dropped_in.fetch_add(1, Ordering::Relaxed);
                    }
                }
                Ok(Some(Ok(Message::Ping(_) | Message::Pong(_)))) => (),
                Ok(Some(Ok(_)) | None) => return "the relay closed it",
                Ok(Some(Err(_))) => return "the connection broke",
                Err(_) => return "nothing came for too long",
            }
        }
    }
}

/// Connects to a relay once, and requests `port` there unless it is 0.
///
/// # Errors
/// The relay can't be reached, is not trusted, or refuses the member.
pub async fn connect(way: &Way, port: u16) -> Result<Connection, RelayError> {
    let url = || way.url.clone();
    let unreachable = |what: String| RelayError::Unreachable { url: url(), what };
    match timeout(HANDSHAKE_TIME, attempt(way, port)).await {
        Ok(Ok(connection)) => Ok(connection),
        Ok(Err(Failure::Unreachable(what))) => Err(unreachable(what)),
        Ok(Err(Failure::NoRelay(what))) => Err(RelayError::NoRelay { url: url(), what }),
        Ok(Err(Failure::Refused(refusal))) => Err(RelayError::Refused { url: url(), refusal }),
        Err(_) => Err(unreachable("it does not answer".into())),
    }
}

/// The reason for a failed connection.
enum Failure {
    /// The server or its proxy does not answer.
    Unreachable(String),
    /// The server answers, but is not a relay that this member trusts.
    NoRelay(String),
    /// The relay refuses this member.
    Refused(Refusal),
}

async fn attempt(way: &Way, port: u16) -> Result<Connection, Failure> {
    let no_relay = |what: &str| Failure::NoRelay(what.to_owned());
    let stream = proxy::reach(&way.url, way.proxy.as_ref()).await.map_err(Failure::Unreachable)?;
    // The connection also works without this option, but more slowly.
    let _ = stream.set_nodelay(true);
    let name = way.url.server_name();
    let name = name.ok_or_else(|| no_relay("no certificate can be issued for its name"))?;
    let connector = TlsConnector::from(Arc::clone(&way.tls.0));
    let stream = connector.connect(name, stream).await.map_err(|error| {
        let what = format!("TLS failed: {error}");
        // A connection that ends early can have any cause, not only a wrong server.
        let is_end = error.kind() == std::io::ErrorKind::UnexpectedEof;
        if is_end { Failure::Unreachable(what) } else { Failure::NoRelay(what) }
    })?;
    let mut socket = web_socket::begin(stream, &way.url).await.map_err(Failure::NoRelay)?;
    let nonce = match receive(&mut socket).await? {
        FromRelay::Challenge { version: VERSION, nonce } => nonce,
        FromRelay::Challenge { version, .. } => {
            return Err(no_relay(&format!("it speaks version {version}, and this is {VERSION}")));
        }
        FromRelay::Refusal(refusal) => return Err(Failure::Refused(refusal)),
        FromRelay::Welcome(_) => return Err(no_relay("it let this member in without a proof")),
    };
    let binding = binding(socket.get_ref().get_ref().1, &nonce);
    let binding = binding.ok_or_else(|| no_relay("TLS gives no secret"))?;
    let proof = way.credentials.prove(&binding, port).encode();
    let sent = socket.send(Message::Binary(proof)).await;
    sent.map_err(|error| Failure::Unreachable(error.to_string()))?;
    match receive(&mut socket).await? {
        FromRelay::Welcome(address) => Ok(Connection { socket, address }),
        FromRelay::Refusal(refusal) => Err(Failure::Refused(refusal)),
        FromRelay::Challenge { .. } => Err(no_relay("it asks for a second proof")),
    }
}

async fn receive(socket: &mut ClientSocket) -> Result<FromRelay, Failure> {
    let no_relay = || Failure::NoRelay("it does not speak as a relay does".into());
    match socket.next().await {
        Some(Ok(Message::Binary(message))) => FromRelay::parse(&message).map_err(|_| no_relay()),
        Some(Ok(_)) => Err(no_relay()),
        Some(Err(error)) => Err(Failure::Unreachable(error.to_string())),
        None => Err(Failure::Unreachable("it closed the connection".into())),
    }
}

/// A random delay between half of `wait` and all of it, so that members that lost a relay together
/// don't reconnect together.
fn jittered(wait: Duration) -> Duration {
    let share = f64::from(u32::from_le_bytes(spinglass_crypto::random())) / f64::from(u32::MAX);
    wait.mul_f64(0.5 + share / 2.0)
}
