//! One client's connection: its admission, its limits, and its way to the router.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes, HttpBody};
use axum::http::{Request, StatusCode, header};
use axum::response::IntoResponse as _;
use futures_util::TryFutureExt as _;
use hyper::body::{Frame, Incoming, SizeHint};
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};

use super::auth::Peer;
use super::guard::{self, Origin};
use super::hangup::Hangup;
use super::problem::Problem;
use crate::account::Ends;
use crate::listener::{Activity, Admission, Busy, Full, accept, clients_max};

/// The most bytes of a request's line and headers. The longest URL that hyper takes has 64 KiB.
const HEAD_BYTES_MAX: usize = 80 << 10;

/// The HTTP server's limits on the number of connections, and on the time to send a request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    connections: usize,
    /// How long a client may take to send a request, after connecting and after each response.
    request_within: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        // The extra quarter serves short requests while all places for streams are taken.
        Self { connections: clients_max() / 4 * 5, request_within: Duration::from_secs(30) }
    }
}

pub(super) async fn serve_within(
    limits: Limits,
    listener: TcpListener,
    router: Router,
    proxied: Arc<[Origin]>,
) {
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(limits.request_within);
    server.max_buf_size(HEAD_BYTES_MAX);
    let serve_connection = |stream, admission| {
        let (server, router, proxied) = (server.clone(), router.clone(), Arc::clone(&proxied));
        async move {
            let served = match admission {
                Admission::Admitted(it) => serve(&server, stream, it, router, proxied).await,
                Admission::Refused(full) => refuse(&server, stream, full).await,
            };
            if let Err(error) = served {
                tracing::debug!(%error, "an HTTP connection failed");
            }
        }
    };
    accept(listener, limits.connections, serve_connection).await;
}

async fn serve(
    server: &http1::Builder,
    stream: TcpStream,
    activity: Activity,
    router: Router,
    proxied: Arc<[Origin]>,
) -> hyper::Result<()> {
    // Answers are small, and should not wait for more data to fill a packet.
    let _ = stream.set_nodelay(true);
    let routed = TowerToHyperService::new(router);
    let hangup = Hangup::of(&stream);
    let Ok(peer) = Ends::of(&stream).map(Peer::new) else { return Ok(()) };
    // Corrects the address before the router reads it.
    let service = service_fn(move |mut request: Request<Incoming>| {
        let busy = activity.busy();
        if let Some(address) = guard::own_address(request.uri(), &proxied) {
            *request.uri_mut() = address;
        }
        if let Some(hangup) = &hangup {
            request.extensions_mut().insert(hangup.clone());
        }
        request.extensions_mut().insert(peer.clone());
        routed.call(request).map_ok(|mut response| {
            guard::restrict_use(response.headers_mut());
            response.map(|body| Answer { body, _busy: busy })
        })
    });
    server.serve_connection(TokioIo::new(stream), service).with_upgrades().await
}

/// Answers the first request with 503, and closes the connection.
async fn refuse(server: &http1::Builder, stream: TcpStream, full: Full) -> hyper::Result<()> {
    let service = service_fn(move |_: Request<Incoming>| {
        let problem = Problem::new(StatusCode::SERVICE_UNAVAILABLE, full.to_string());
        let headers = [(header::CONNECTION, "close"), (header::RETRY_AFTER, "1")];
        std::future::ready(Ok::<_, Infallible>((headers, problem).into_response()))
    });
    server.serve_connection(TokioIo::new(stream), service).await
}

/// A response's body, during which its connection is not idle.
struct Answer {
    body: Body,
    _busy: Busy,
}

impl HttpBody for Answer {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};

    use axum::routing::get;
    use futures_util::stream;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::task::JoinSet;

    use super::super::sse;
    use super::*;

    async fn start(limits: Limits) -> (SocketAddr, JoinSet<()>) {
        let router = Router::new()
            .route("/", get(async || "here"))
            .route("/stream", get(async || sse::answer(stream::pending())));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let (address, mut task) = (listener.local_addr().unwrap(), JoinSet::new());
        task.spawn(serve_within(limits, listener, router, Arc::default()));
        (address, task)
    }

    async fn request(address: SocketAddr, path: &str) -> (String, TcpStream) {
        let mut client = TcpStream::connect(address).await.unwrap();
        let head = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
        client.write_all(head.as_bytes()).await.unwrap();
        let mut answer = [0; 12];
        client.read_exact(&mut answer).await.unwrap();
        (String::from_utf8_lossy(&answer[9..]).into(), client)
    }

    #[tokio::test]
    async fn silent_connections_time_out_and_all_end_with_the_server() {
        let limits = Limits { connections: 2, request_within: Duration::from_millis(300) };
        let (address, mut task) = start(limits).await;
        let mut silent = TcpStream::connect(address).await.unwrap();
        assert_eq!(silent.read(&mut [0; 1]).await.unwrap_or(0), 0);
        let (status, mut stream) = request(address, "/stream").await;
        assert_eq!(status, "200");
        task.shutdown().await;
        assert!(stream.read_to_end(&mut Vec::new()).await.is_ok());
    }

    #[tokio::test]
    async fn a_client_past_the_limit_gets_the_reason_and_displaces_no_stream() {
        let (address, _task) = start(Limits { connections: 1, ..Limits::default() }).await;
        let _stream = request(address, "/stream").await;
        tokio::time::sleep(crate::listener::IDLE_MIN).await;
        let (status, mut refused) = request(address, "/").await;
        let mut rest = String::new();
        refused.read_to_string(&mut rest).await.unwrap();
        assert!(status == "503" && rest.contains("serves 1 connections at most"), "{rest}");
    }
}
