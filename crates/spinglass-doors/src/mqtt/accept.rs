//! Accepts sockets, and owns the tasks of their handshakes and connections.
//!
//! Handshakes have a limit of their own, so unauthenticated sockets take no client's slot. At that
//! limit new sockets wait in the listen backlog, and the oldest slow handshake makes room.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, sleep_until};

use super::packet::Reason;
use super::{Encryption, Server, Subject, handshake};
use crate::listener::keep_alive;

/// The age at which the oldest MQTT handshake is aborted while the limit on concurrent handshakes
/// is reached.
const CROWDED_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause after a socket could not be accepted.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// The start time, peer address and abort handle of an MQTT handshake task that may still be
/// running.
struct Started {
    at: Instant,
    address: SocketAddr,
    task: AbortHandle,
}

/// Accepts the next connection from any of the listeners, polling them round-robin, and returns it
/// with that listener's TLS setting.
async fn accept(
    listeners: &mut VecDeque<(TcpListener, Encryption)>,
) -> (io::Result<(TcpStream, SocketAddr)>, Encryption) {
    poll_fn(|cx| {
        for _ in 0..listeners.len() {
            listeners.rotate_left(1);
            if let Poll::Ready(accepted) = listeners[0].0.poll_accept(cx) {
                return Poll::Ready((accepted, listeners[0].1));
            }
        }
        Poll::Pending
    })
    .await
}

/// Runs the MQTT accept loop: performs each client's handshake, and spawns a task in `connections`
/// for each admitted client.
pub(super) async fn run(
    listeners: impl Future<Output = Vec<(TcpListener, Encryption)>>,
    server: &Arc<Server>,
    connections: &mut JoinSet<()>,
) -> Infallible {
    server.broker.loaded().await;
    let mut listeners = VecDeque::from(listeners.await);
    let mut handshakes = JoinSet::new();
    let mut started = VecDeque::<Started>::new();
    let mut access = server.options.access.clone();
    let mut users = access.borrow().users.clone();
    loop {
        started.retain(|it| !it.task.is_finished());
        let limit = server.options.handshakes_max;
        let crowded_until = started.front().map_or_else(Instant::now, |it| it.at + CROWDED_TIMEOUT);
        tokio::select! {
            (accepted, encryption) = accept(&mut listeners), if handshakes.len() < limit => {
                let Ok((stream, address)) = accepted else {
                    sleep(ACCEPT_BACKOFF).await;
                    continue;
                };
                if let Err(error) = stream.set_nodelay(true).and_then(|()| keep_alive(&stream)) {
                    tracing::debug!(%error, "cannot set the TCP options of an MQTT client");
                }
                // Boxed, since the task's own memory stays allocated while any of its wakers
                // exists.
                let handshake = handshake::run(Arc::clone(server), stream, address, encryption);
                let task = handshakes.spawn(Box::pin(handshake));
                started.push_back(Started { at: Instant::now(), address, task });
            }
            Some(finished) = handshakes.join_next() => {
                if let Ok(Some((connection, grant))) = finished {
                    connections.spawn(connection.run(grant));
                }
            }
            Some(_) = connections.join_next() => (),
            Ok(()) = access.changed() => {
                let former = std::mem::replace(&mut users, access.borrow().users.clone());
                // A session that was handed over may be of a user that this agent has never had.
                if let Some((former, users)) = former.zip(users.as_ref()) {
                    let is_removed = |it: &str| former.get(it).is_some() && users.get(it).is_none();
                    server.broker.end_sessions_of(is_removed);
                }
                server.broker.update_rights(|name| Some(users.as_ref()?.get(name)?.rights.clone()));
            }
            () = sleep_until(crowded_until), if started.len() >= limit => {
                if let Some(oldest) = started.pop_front() {
                    oldest.task.abort();
                    let fault = Reason::ServerBusy.because("too many unfinished handshakes");
                    server.report(oldest.address, Subject::default(), &fault);
                }
            }
        }
    }
}
