//! A connection up to its CONNACK: transport, CONNECT, authentication, and admission by the broker.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_mqtt::Connect;
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep, timeout_at};

use super::access::{Credentials, Encryption, Grant};
use super::connection::Connection;
use super::handler::Handler;
use super::input::Input;
use super::packet::{
    Accepted, Encoder, Fault, Header, Login, Reason, Version, decode_connect, kind,
    protocol_version,
};
use super::transport::Transport;
use super::{End, Server, Subject};

/// The total timeout for an MQTT client's TLS handshake, WebSocket upgrade, CONNECT and
/// authentication.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum size of an MQTT CONNECT packet, in bytes: enough for the largest will message.
const CONNECT_BYTES_MAX: usize = 80 << 10;

/// Performs the handshake with a new MQTT client. If the client is refused, closes the socket and
/// returns `None`.
pub(super) async fn run(
    server: Arc<Server>,
    stream: TcpStream,
    address: SocketAddr,
    encryption: Encryption,
) -> Option<(Box<Connection>, Grant)> {
    let deadline = Instant::now() + TIMEOUT;
    // A client that has given up waiting may be connected elsewhere by now. Its old CONNECT would
    // end that connection, and publish a will.
    if server.broker.has_stalled() && is_closed(&stream).await {
        return None;
    }
    let tls =
        server.options.access.borrow().tls.clone().filter(|_| encryption != Encryption::Plain);
    let encoder = Encoder::new(Version::V311);
    let mut handshake =
        Handshake { server: &server, address, encryption, encoder, id: None, user: None };
    let transport = within(deadline, Transport::accept(stream, tls, &server.workers)).await;
    let mut transport = transport.inspect_err(|end| handshake.report(end)).ok()?;
    match within(deadline, handshake.admit(&mut transport)).await {
        Ok(Admitted { input, handler, keep_alive, slot, grant }) => {
            Some((Box::new(Connection::new(transport, input, handler, keep_alive, slot)), grant))
        }
        Err(end) => {
            handshake.report(&end);
            let mut connack = Vec::new();
            if let End::Fault(fault) = &end {
                handshake.encoder.refuse(&mut connack, fault);
            }
            transport.send(connack.into());
            transport.close(matches!(end, End::Fault(_))).await;
            None
        }
    }
}

/// Whether the client has closed a new socket, which may still have unread input.
async fn is_closed(stream: &TcpStream) -> bool {
    // The runtime learns of it when it next polls its sockets.
    sleep(Duration::from_millis(10)).await;
    stream.ready(Interest::READABLE | Interest::WRITABLE).await.is_ok_and(|it| it.is_read_closed())
}

async fn within<T>(
    deadline: Instant,
    step: impl Future<Output = Result<T, End>>,
) -> Result<T, End> {
    timeout_at(deadline, step).await.unwrap_or(Err(End::TimedOut))
}

/// The state produced by a successful MQTT handshake, from which the connection is built.
struct Admitted {
    input: Input,
    handler: Handler,
    keep_alive: u16,
    slot: OwnedSemaphorePermit,
    grant: Grant,
}

/// An MQTT handshake in progress, with the client details learned so far, which are needed to send
/// and log a refusal.
struct Handshake<'a> {
    server: &'a Arc<Server>,
    address: SocketAddr,
    encryption: Encryption,
    encoder: Encoder,
    id: Option<String>,
    user: Option<String>,
}

impl Handshake<'_> {
    async fn admit(&mut self, transport: &mut Transport) -> Result<Admitted, End> {
        let Server { broker, options, workers, budget, .. } = &**self.server;
        // A foreign page has no password, so only anonymous access depends on the origin.
        let has_users = options.access.borrow().users.is_some();
        let bytes = transport.upgrade(&options.origins, has_users).await?;
        let (login, mut rest) = self.read_connect(transport, bytes).await?;
        let Login { mut connect, user, password, keep_alive, is_bridge } = login;
        (self.id, self.user) = (Some(connect.id.clone()), user);

        // A full server refuses before it hashes, but only authenticated clients hold a slot.
        drop(self.server.take_slot()?);
        let credentials = Credentials {
            user: self.user.clone(),
            password,
            certified_name: transport.certified_name.take(),
            is_foreign_page: transport.is_foreign_page,
        };
        let (access, is_tls) = (options.access.clone(), transport.is_tls());
        let grant = Grant::request(access, self.encryption, is_tls, credentials, workers).await?;
        let slot = self.server.take_slot()?;
        (connect.user, connect.rights) = grant.identity();
        connect.address = Some(self.address);
        connect.transport = transport.name();
        tokio::select! {
            biased;
            fetched = broker.fetch_session(&mut connect) => fetched.map_err(Fault::from)?,
            // A client that has given up may be connected elsewhere by now.
            Err(end) = transport.read(&mut rest), if rest.is_empty() => return Err(end),
        }
        let handler = self.connect(connect, is_bridge)?;
        let input = Input::new(rest, broker.limits().packet_bytes, budget.account());
        Ok(Admitted { input, handler, keep_alive, slot, grant })
    }

    /// Reads and decodes the CONNECT packet, and returns it with any bytes that arrived after it.
    async fn read_connect(
        &mut self,
        transport: &mut Transport,
        mut bytes: Vec<u8>,
    ) -> Result<(Login, Vec<u8>), End> {
        loop {
            if let Some(header) = Header::parse(&bytes)? {
                let is_connect = header.kind == kind::CONNECT;
                Reason::ProtocolError.unless(is_connect, "the first packet is not CONNECT")?;
                if let Some(version) = protocol_version(&bytes[header.size..]) {
                    self.encoder.version = version;
                }
                if let Some(body) = header.body(&bytes, CONNECT_BYTES_MAX)? {
                    let login = decode_connect(header, body, &mut self.encoder)?;
                    return Ok((login, bytes.split_off(header.packet_size)));
                }
            }
            transport.read(&mut bytes).await?;
        }
    }

    /// Registers the client with the broker, and returns its packet handler with the CONNACK queued
    /// as the first reply.
    fn connect(&self, connect: Connect, is_bridge: bool) -> Result<Handler, Fault> {
        let (needs_id, requested_expiry) = (connect.id.is_empty(), connect.session_expiry);
        let client = self.server.broker.connect(connect)?;
        let mut handler =
            Handler::new(Arc::clone(self.server), client, self.encoder, self.address, is_bridge);
        let Handler { client, replies, .. } = &mut handler;
        let accepted = Accepted {
            session_present: client.session_present(),
            packet_bytes_max: self.server.broker.limits().packet_bytes,
            assigned_id: needs_id.then(|| client.id()),
            session_expiry: Some(client.session_expiry()).filter(|it| *it != requested_expiry),
        };
        if !self.encoder.accept(replies, &accepted) {
            client.discard_will();
            return Err(Reason::TooLarge.because("CONNACK exceeds the Maximum Packet Size"));
        }
        Ok(handler)
    }

    fn report(&self, end: &End) {
        let fault = match end {
            End::Closed | End::Reported(_) => return,
            End::TimedOut => &Reason::Unspecified.because("the handshake timed out"),
            End::Fault(fault) => fault,
        };
        let subject =
            Subject { client: self.id.as_deref(), user: self.user.as_deref(), topic: None };
        self.server.report(self.address, subject, fault);
    }
}
