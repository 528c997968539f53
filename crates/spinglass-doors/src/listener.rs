//! Accepts a server's clients: a limited number at a time, until the server stops.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustix::net::sockopt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// The pause after a connection could not be accepted, for example for lack of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_secs(1);
/// TCP keepalive: the silence before a client's machine is probed, the interval between probes, and
/// the number of unanswered probes after which the connection ends: two minutes in all. Otherwise a
/// client that vanishes would keep its place forever.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(60);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);
const KEEPALIVE_PROBES: u32 = 4;
/// The most bytes that wait unsent for a client, in the system and again in a stream's own buffer.
/// A subscription counts as paused while its client works through those, and the system would
/// allow megabytes. Bytes in flight are not limited, so a fast client loses no speed.
pub(crate) const UNSENT_BYTES_MAX: usize = 16 << 10;

/// Accepts TCP clients, and runs `serve_connection` for each. Dropping the returned future also
/// closes all connections.
pub(crate) async fn accept<F>(
    listener: TcpListener,
    connections_max: usize,
    serve_connection: impl Fn(TcpStream) -> F,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let permits = Arc::new(Semaphore::new(connections_max));
    let mut connections = JoinSet::new();
    loop {
        let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
        while connections.try_join_next().is_some() {}
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_BACKOFF).await;
            continue;
        };
        if let Err(error) = keep_alive(&stream) {
            tracing::debug!(%error, "can't set TCP keepalive for a client");
        }
        #[cfg(target_os = "linux")]
        if let Err(error) =
            socket2::SockRef::from(&stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX as u32)
        {
            tracing::debug!(%error, "can't limit the unsent bytes for a client");
        }
        let conversation = serve_connection(stream);
        connections.spawn(async move {
            conversation.await;
            drop(permit);
        });
    }
}

/// Makes the system end the connection when the client's machine is gone. With unacknowledged data
/// that takes about 15 minutes: a shorter `TCP_USER_TIMEOUT` would also end a slow reader's.
pub(crate) fn keep_alive(stream: &TcpStream) -> io::Result<()> {
    sockopt::set_tcp_keepidle(stream, KEEPALIVE_IDLE)?;
    sockopt::set_tcp_keepintvl(stream, KEEPALIVE_INTERVAL)?;
    sockopt::set_tcp_keepcnt(stream, KEEPALIVE_PROBES)?;
    Ok(sockopt::set_socket_keepalive(stream, true)?)
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;

    #[tokio::test]
    async fn accepted_connections_have_tcp_keepalive_and_few_unsent_bytes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, mut accepted) = mpsc::unbounded_channel();
        let server = tokio::spawn(accept(listener, 1, move |stream| {
            sender.send(stream).unwrap();
            std::future::ready(())
        }));
        let _client = TcpStream::connect(address).await.unwrap();
        let stream = accepted.recv().await.unwrap();
        assert!(sockopt::socket_keepalive(&stream).unwrap());
        assert_eq!(sockopt::tcp_keepidle(&stream).unwrap(), KEEPALIVE_IDLE);
        assert_eq!(sockopt::tcp_keepintvl(&stream).unwrap(), KEEPALIVE_INTERVAL);
        assert_eq!(sockopt::tcp_keepcnt(&stream).unwrap(), KEEPALIVE_PROBES);
        #[cfg(target_os = "linux")]
        assert_eq!(socket2::SockRef::from(&stream).tcp_notsent_lowat().unwrap(), 16 << 10);
        server.abort();
    }
}
