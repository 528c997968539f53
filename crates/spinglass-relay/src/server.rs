//! The relay gives each member that proves to belong to the group one of its UDP ports, as TURN
//! does (RFC 8656). Datagrams that arrive there go to the member, and the member's own leave from
//! there. So the member has the relay's address for all others, and they need not know about
//! relays.
//! A relay has no key to the datagrams that it carries: it can drop, delay and repeat them, as any
//! network can, but neither read nor alter them. Before a valid proof, a connection gets short
//! messages only.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use spinglass_core::crypto::PublicKey;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;

use crate::counters::{Counters, Tally, add};
use crate::error::RelayError;
use crate::limits::{Gate, HANDSHAKE_TIME, Limits, Permit};
use crate::message::{FromRelay, Proof, Refusal, VERSION};
use crate::ports::{Port, Ports};
use crate::proof::Guard;
use crate::session;
use crate::tls::{ServerTls, binding};
use crate::web_socket;

/// The longest delay before `accept` is retried after running out of file descriptors or memory.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);
/// The warning that is logged once when `accept` fails for lack of file descriptors or memory.
const SHORTAGE: &str = "new connections wait until others end: allow the relay more open files \
                        (`ulimit -n`, or LimitNOFILE= in its unit)";

/// A relay's settings.
#[derive(Debug)]
pub struct Settings {
    /// The address on which the relay accepts TLS connections.
    pub listen: SocketAddr,
    /// The address at which members are reached, if the relay listens on another one.
    pub public: Option<IpAddr>,
    /// The UDP ports for members; `None` for any.
    pub ports: Option<RangeInclusive<u16>>,
    /// The relay's certificate, and its rule for letting members in.
    pub door: Door,
    /// The limits on the number of members and on each member's bandwidth.
    pub limits: Limits,
}

/// A relay's TLS certificate and admission policy, which can be replaced while it runs.
#[derive(Debug)]
pub struct Door {
    /// The relay's certificate and key.
    pub tls: ServerTls,
    /// Decides which members are let in.
    pub guard: Guard,
}

/// Changes a relay's admission policy while it runs.
#[derive(Debug)]
pub struct Doorkeeper(watch::Sender<Arc<Door>>);

impl Doorkeeper {
    /// Replaces the admission policy. Members whose proof the new one refuses are disconnected; the
    /// others notice nothing.
    pub fn change(&self, door: Door) {
        self.0.send_replace(Arc::new(door));
    }
}

/// A relay server that is bound to its TCP address. Call `run` to serve members.
#[derive(Debug)]
pub struct Relay {
    listener: TcpListener,
    address: SocketAddr,
    shared: Arc<Shared>,
}

/// The state that all connections share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) door: watch::Receiver<Arc<Door>>,
    pub(crate) limits: Limits,
    pub(crate) ports: Ports,
    pub(crate) tally: Arc<Tally>,
    gate: Arc<Gate>,
}

/// Reads a relay's counters, also once it has stopped.
#[derive(Debug, Clone)]
pub struct Watch(Arc<Tally>);

impl Watch {
    /// Returns the current values of the relay's connection and traffic counters.
    #[must_use]
    pub fn counters(&self) -> Counters {
        self.0.read()
    }
}

pub(crate) type ServerSocket = WebSocketStream<TlsStream<TcpStream>>;

impl Relay {
    /// Binds the relay's TCP listener. Returns the relay, and a handle for changing its admission
    /// policy.
    ///
    /// # Errors
    /// The relay can't listen on this address, or has no specific address for its members.
    pub async fn bind(settings: Settings) -> Result<(Self, Doorkeeper), RelayError> {
        let Settings { listen, public, ports, door, limits } = settings;
        let public = public.unwrap_or_else(|| listen.ip());
        if public.is_unspecified() {
            return Err(RelayError::NoPublicAddress(listen));
        }
        let failed = |source| RelayError::Listen { address: listen, source };
        let listener = TcpListener::bind(listen).await.map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?;
        // The public address may be that of a router that forwards to this machine: don't bind to
        // it.
        let bind = if listen.is_ipv4() == public.is_ipv4() {
            listen.ip()
        } else if public.is_ipv4() {
            IpAddr::from([0; 4])
        } else {
            IpAddr::from([0_u16; 8])
        };
        let ports = Ports::new(bind, public, ports, limits.members_max);
        let (tally, gate) = <(Arc<Tally>, Arc<Gate>)>::default();
        let (keeper, door) = watch::channel(Arc::new(door));
        let shared = Arc::new(Shared { door, limits, ports, tally, gate });
        Ok((Self { listener, address, shared }, Doorkeeper(keeper)))
    }

    /// The address on which the relay listens.
    #[must_use]
    pub const fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// A view of the relay's counters.
    #[must_use]
    pub fn watch(&self) -> Watch {
        Watch(Arc::clone(&self.shared.tally))
    }

    /// Serves until it is dropped; then every connection ends.
    ///
    /// # Errors
    /// The system will not let it accept connections any more.
    pub async fn run(self) -> Result<(), RelayError> {
        let Self { listener, address, shared } = self;
        let mut connections = JoinSet::new();
        let mut sweep = tokio::time::interval(crate::limits::PORT_KEPT_TIME / 4);
        // Whether `accept` pauses for a shortage of files or memory, and whether the log says so.
        let (mut is_full, mut is_warned) = (false, false);
        loop {
            let (stream, from) = tokio::select! {
                accepted = listener.accept(), if !is_full => match accepted {
                    Ok(accepted) => accepted,
                    Err(source) if is_of_one(&source) => continue,
                    Err(source) if is_shortage(&source) => {
                        is_full = true;
                        if !is_warned {
                            tracing::warn!(error = %source, "{SHORTAGE}");
                        }
                        is_warned = true;
                        continue;
                    }
                    Err(source) => return Err(RelayError::Listen { address, source }),
                },
                () = tokio::time::sleep(ACCEPT_AGAIN), if is_full => {
                    is_full = false;
                    continue;
                }
                Some(_) = connections.join_next() => {
                    is_full = false;
                    continue;
                }
                _ = sweep.tick() => {
                    shared.ports.sweep();
                    continue;
                }
            };
            is_warned = false;
            add(&shared.tally.connections, 1);
            let Some(permit) = shared.gate.enter(from.ip()) else {
                add(&shared.tally.turned_away, 1);
                continue;
            };
            connections.spawn(serve(stream, Arc::clone(&shared), permit));
        }
    }
}

/// Whether an error of `accept` concerns only the connection that was about to be accepted.
fn is_of_one(error: &std::io::Error) -> bool {
    use std::io::ErrorKind;
    matches!(
        error.kind(),
        ErrorKind::ConnectionAborted
            | ErrorKind::ConnectionReset
            | ErrorKind::ConnectionRefused
            | ErrorKind::Interrupted
    )
}

/// Whether an error of `accept` is a shortage of files or memory in the process or the system. It
/// passes when connections end.
fn is_shortage(error: &std::io::Error) -> bool {
    matches!(error.raw_os_error(), Some(23 | 24 | 105 | 12))
}

/// Serves one connection until it ends.
async fn serve(stream: TcpStream, shared: Arc<Shared>, permit: Permit) {
    let from = stream.peer_addr();
    let admitted = timeout(HANDSHAKE_TIME, admit(stream, &shared)).await;
    drop(permit);
    match admitted {
        Ok(Some(Ok((socket, port, standing)))) => {
            add(&shared.tally.admitted, 1);
            tracing::debug!(?from, address = %port.address(), "a member is let in");
            let end = session::run(socket, &port, standing, &shared).await;
            tracing::debug!(?from, address = %port.address(), ?end, "a member's connection ended");
            add(&shared.tally.ended, 1);
        }
        Ok(Some(Err(refusal))) => {
            add(&shared.tally.refused, 1);
            tracing::debug!(?from, %refusal, "not let in");
        }
        Ok(None) | Err(_) => add(&shared.tally.failed, 1),
    }
}

type Admitted = (ServerSocket, Port, Standing);

/// The proof with which a member authenticated, and its expiry. Kept to check the member again when
/// the admission policy changes.
#[derive(Debug)]
pub(crate) struct Standing {
    /// Reports changes of the admission policy.
    door: watch::Receiver<Arc<Door>>,
    binding: [u8; 32],
    proof: Proof,
    /// When the member's admission expires, in seconds of the wall clock.
    pub(crate) until: u64,
}

impl Standing {
    /// Waits until the admission policy changes to one that refuses the member.
    pub(crate) async fn ended(&mut self) {
        while self.door.changed().await.is_ok() {
            let door = Arc::clone(&self.door.borrow_and_update());
            if door.guard.check(&self.binding, &self.proof).is_err() {
                return;
            }
        }
        // The admission policy can't change any more.
        std::future::pending::<()>().await;
    }
}

/// Sets up TLS and the WebSocket, and checks the member's proof. `None` if it fails before the
/// proof.
async fn admit(stream: TcpStream, shared: &Shared) -> Option<Result<Admitted, Refusal>> {
    stream.set_nodelay(true).ok()?;
    let mut door = shared.door.clone();
    let current = Arc::clone(&door.borrow_and_update());
    let stream = TlsAcceptor::from(Arc::clone(&current.tls.0)).accept(stream).await.ok()?;
    let nonce = spinglass_crypto::random();
    let binding = binding(stream.get_ref().1, &nonce)?;
    let mut socket = web_socket::accept(stream).await?;
    let challenge = FromRelay::Challenge { version: VERSION, nonce };
    say(&mut socket, &challenge).await?;
    let proof = match socket.next().await?.ok()? {
        Message::Binary(message) => Proof::parse(&message).map_err(|_| Refusal::Version),
        _ => Err(Refusal::Version),
    };
    let checked = proof.and_then(|proof| {
        let until = current.guard.check(&binding, &proof)?;
        let PublicKey(key) = proof.public_key;
        let port = shared.ports.open(key, proof.port).ok_or(Refusal::Full)?;
        Ok((port, Standing { door, binding, proof, until }))
    });
    match checked {
        Ok((port, standing)) => {
            say(&mut socket, &FromRelay::Welcome(port.address())).await?;
            Some(Ok((socket, port, standing)))
        }
        Err(refusal) => {
            say(&mut socket, &FromRelay::Refusal(refusal)).await?;
            let _ = socket.close(None).await;
            Some(Err(refusal))
        }
    }
}

async fn say(socket: &mut ServerSocket, said: &FromRelay) -> Option<()> {
    let message: Bytes = said.encode();
    socket.send(Message::Binary(message)).await.ok()
}
