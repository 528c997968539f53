//! A client's byte stream: TCP or TLS, with or without WebSocket. The first bytes show which.

mod frames;
mod output;
mod upgrade;

use std::future::poll_fn;
use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _, ReadBuf};
use tokio::net::TcpStream;
use tokio::task::yield_now;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::server::Acceptor;
use tokio_rustls::server::TlsStream;

pub(super) use self::frames::Frames;
pub(super) use self::output::Batch;
use self::output::Output;
use super::End;
use super::budget::FREE_BYTES;
use super::packet::Reason;
use super::workers::Workers;
use crate::http::Origin;
use crate::sql::login::common_name;

/// Maximum number of bytes read from an MQTT client's socket in one call.
pub(super) const READ_BYTES_MAX: usize = 64 << 10;
/// How long a closing connection waits for the client to read the last packet and close its side.
const LINGER: Duration = Duration::from_secs(2);
/// The first byte of a TLS handshake. No valid MQTT packet starts with it.
const TLS_HANDSHAKE: u8 = 0x16;

trait Socket: AsyncRead + AsyncWrite + Send {}
impl<T: AsyncRead + AsyncWrite + Send> Socket for T {}

/// The byte stream of one MQTT connection: TCP or TLS, with or without WebSocket framing.
pub(super) struct Transport {
    socket: Pin<Box<dyn Socket>>,
    is_tls: bool,
    /// The common name of the client's verified certificate.
    pub(super) certified_name: Option<String>,
    pub(super) is_foreign_page: bool,
    frames: Option<Box<Frames>>,
    output: Output,
    /// A WebSocket close or framing error, held until the next read so that the data before it is
    /// delivered first.
    read_end: Option<End>,
    /// The error of a failed write. It is reported only when the input ends, as unread input may
    /// still hold packets.
    write_error: Option<io::ErrorKind>,
}

impl Transport {
    /// Completes a TLS handshake if the client starts one.
    pub(super) async fn accept(
        stream: TcpStream,
        tls: Option<Arc<ServerConfig>>,
        workers: &Workers,
    ) -> Result<Self, End> {
        let mut first = [0];
        stream.peek(&mut first).await?;
        let is_tls = first == [TLS_HANDSHAKE];
        let mut certified_name = None;
        let socket: Pin<Box<dyn Socket>> = if is_tls {
            let missing = "the client uses TLS, but this port has no --mqtt-tls-cert";
            let config = tls.ok_or_else(|| Reason::ProtocolError.because(missing))?;
            let stream = Box::pin(accept_tls(stream, config, workers)).await?;
            let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
            certified_name = chain.first().and_then(|certificate| common_name(certificate));
            Box::pin(stream)
        } else {
            Box::pin(stream)
        };
        let output = Output::default();
        Ok(Self {
            socket,
            is_tls,
            certified_name,
            is_foreign_page: false,
            frames: None,
            output,
            read_end: None,
            write_error: None,
        })
    }

    /// Completes a WebSocket handshake if the client starts one. Returns the first bytes of MQTT.
    pub(super) async fn upgrade(
        &mut self,
        origins: &[Origin],
        admits_foreign_pages: bool,
    ) -> Result<Vec<u8>, End> {
        let mut bytes = Vec::new();
        self.read(&mut bytes).await?;
        if !bytes.starts_with(b"G") {
            return Ok(bytes);
        }
        let upgrade::Upgrade { request_size: size, response, is_foreign_page } = loop {
            match upgrade::answer(&bytes, origins, admits_foreign_pages) {
                Ok(Some(answer)) => break answer,
                Ok(None) => self.read(&mut bytes).await?,
                Err(rejection) => {
                    self.output.push(rejection.response());
                    return Err(Reason::ProtocolError.because(rejection.1).into());
                }
            }
        };
        self.is_foreign_page = is_foreign_page;
        self.output.push(response);
        let mut data = Vec::new();
        self.read_end = self.frames.insert(Box::default()).read(&bytes[size..], &mut data).err();
        Ok(data)
    }

    pub(super) const fn is_tls(&self) -> bool {
        self.is_tls
    }

    pub(super) const fn name(&self) -> &'static str {
        match (self.frames.is_some(), self.is_tls) {
            (false, false) => "tcp",
            (false, true) => "tls",
            (true, false) => "ws",
            (true, true) => "wss",
        }
    }

    /// Flushes the pending output, then reads a small amount of input into `out`, as one step of a
    /// connection's handshake.
    pub(super) async fn read(&mut self, out: &mut Vec<u8>) -> Result<(), End> {
        yield_now().await;
        poll_fn(|cx| {
            ready!(self.poll_write(cx));
            self.poll_read(cx, out, FREE_BYTES)
        })
        .await
    }

    /// Reads once, and appends up to `limit` bytes of MQTT to `out`.
    pub(super) fn poll_read(
        &mut self,
        cx: &mut Context<'_>,
        out: &mut Vec<u8>,
        limit: usize,
    ) -> Poll<Result<(), End>> {
        if let Some(end) = self.read_end.take() {
            return Poll::Ready(Err(end));
        }
        let mut space = [const { MaybeUninit::uninit() }; READ_BYTES_MAX];
        let mut buffer = ReadBuf::uninit(&mut space[..limit]);
        let result = ready!(self.socket.as_mut().poll_read(cx, &mut buffer));
        match (buffer.filled(), &mut self.frames) {
            ([], _) => {
                let error = self.write_error.map(io::Error::from).or_else(|| result.err());
                return Poll::Ready(Err(error.map_or(End::Closed, End::from)));
            }
            (bytes, Some(frames)) => self.read_end = frames.read(bytes, out).err(),
            (bytes, None) => out.extend_from_slice(bytes),
        }
        Poll::Ready(Ok(()))
    }

    /// Whether a write has failed. Output is discarded from then on.
    pub(super) const fn is_broken(&self) -> bool {
        self.write_error.is_some()
    }

    /// Queues a batch of encoded MQTT packets, which [`Self::poll_write`] then writes to the
    /// socket.
    pub(super) fn send(&mut self, batch: Batch) {
        let size = batch.size();
        if size == 0 {
            return;
        }
        if self.frames.is_some() {
            self.output.push(frames::binary_header(size));
        }
        self.output.push(batch);
    }

    /// Writes the queued output and any pending WebSocket pong. Ready when all is written or a
    /// write has failed.
    pub(super) fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        while !self.is_broken() {
            let result = ready!(self.output.poll_write(cx, self.socket.as_mut()));
            self.write_error = result.err().map(|error| error.kind());
            let Some(pong) = self.frames.as_mut().and_then(|it| it.take_pong()) else { break };
            self.output.push(pong);
        }
        self.output = Output::default();
        Poll::Ready(())
    }

    /// Writes the remaining output and closes the connection.
    ///
    /// Closing a socket with unread input resets it, which can destroy the last packet before the
    /// client reads it. So with `linger`, input is discarded until the client closes, too.
    pub(super) async fn close(mut self, linger: bool) {
        if let Some(mut frames) = self.frames.take() {
            self.output.push(frames.take_pong().unwrap_or_default());
            self.output.push(frames.close_frame());
        }
        self.read_end = None;
        let closing = async {
            poll_fn(|cx| self.poll_write(cx)).await;
            if self.socket.shutdown().await.is_ok() && linger {
                while poll_fn(|cx| self.poll_read(cx, &mut Vec::new(), READ_BYTES_MAX))
                    .await
                    .is_ok()
                {
                    yield_now().await;
                }
            }
        };
        let _ = tokio::time::timeout(LINGER, closing).await;
    }
}

async fn accept_tls(
    stream: TcpStream,
    config: Arc<ServerConfig>,
    workers: &Workers,
) -> Result<TlsStream<TcpStream>, End> {
    let failed = |error: io::Error| {
        let mut text = format!("TLS handshake failed: {error}");
        // rustls wraps this error of its verifier, whose type it does not export.
        if text.contains("UnsupportedCertVersion") {
            text = "TLS handshake failed: the client's certificate has X.509 version 1. Issue it \
                    again with an extension: add `-extfile <(echo extendedKeyUsage=clientAuth)` to \
                    `openssl x509 -req`"
                .into();
        }
        Reason::ProtocolError.because(text)
    };
    let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await.map_err(failed)?;
    // This step computes the signature, the expensive part of the handshake.
    let handshake = workers.run(move || hello.into_stream(config)).await?;
    Ok(handshake.await.map_err(failed)?)
}
