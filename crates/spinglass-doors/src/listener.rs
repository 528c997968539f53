//! Accepts a server's clients until the server stops.
//!
//! Invariant: no client waits for another to leave. Past the limit, a new one replaces the one that
//! has been idle longest, or is refused at once in its protocol's way.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustix::net::sockopt;
use rustix::process::{Resource, getrlimit};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, Id, JoinError, JoinSet};
use tokio::time::Instant;

/// The clients of one listener, if the process may open [`FILES_WANTED`] files.
const CLIENTS_MAX: usize = 1024;
/// The clients that fit the usual soft limit of 1,024 files.
const CLIENTS_MIN: usize = 128;
/// The file descriptors for one client at each listener. HTTP and SQL take two.
const FILES_PER_CLIENT: usize = 8;
/// The limit on open files at which all listeners can be full.
pub const FILES_WANTED: usize = CLIENTS_MAX * FILES_PER_CLIENT;
/// The most clients that are being told of their refusal. The oldest then gets no reason.
const REFUSED_MAX: usize = 64;
/// A client that was active more recently may be about to send, and keeps its place.
pub(crate) const IDLE_MIN: Duration = Duration::from_secs(1);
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

/// How many clients each listener serves at a time, within the process's limit on open files.
#[must_use]
pub fn clients_max() -> usize {
    let files = getrlimit(Resource::Nofile).current.and_then(|it| usize::try_from(it).ok());
    (files.unwrap_or(usize::MAX) / FILES_PER_CLIENT).clamp(CLIENTS_MIN, CLIENTS_MAX)
}

/// Whether a new client has a place.
#[derive(Debug)]
pub(crate) enum Admission {
    Admitted(Activity),
    /// The server should say so, and close the connection.
    Refused(Full),
}

/// All places of a listener are taken by clients that are not idle.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error("this port serves {0} connections at most: close some, or try again later")]
pub(crate) struct Full(usize);

/// Records since when a connection has had no request in progress. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Activity(Arc<Mutex<Requests>>);

#[derive(Debug)]
struct Requests {
    open: usize,
    last_ended: Instant,
}

/// Keeps a connection from being replaced, until it is dropped.
#[derive(Debug)]
pub(crate) struct Busy(Activity);

impl Activity {
    fn new() -> Self {
        Self(Arc::new(Mutex::new(Requests { open: 0, last_ended: Instant::now() })))
    }

    pub(crate) fn busy(&self) -> Busy {
        self.lock().open += 1;
        Busy(self.clone())
    }

    fn idle_since(&self) -> Option<Instant> {
        let requests = self.lock();
        (requests.open == 0).then_some(requests.last_ended)
    }

    fn lock(&self) -> MutexGuard<'_, Requests> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        let mut requests = self.0.lock();
        requests.open -= 1;
        requests.last_ended = Instant::now();
    }
}

/// The tasks of a listener's connections. Dropping it ends them.
#[derive(Debug)]
struct Connections {
    limit: usize,
    tasks: JoinSet<()>,
    admitted: HashMap<Id, (Activity, AbortHandle)>,
    refused: VecDeque<AbortHandle>,
}

impl Connections {
    fn add<F>(&mut self, serve: impl FnOnce(Admission) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        while let Some(ended) = self.tasks.try_join_next_with_id() {
            self.admitted.remove(&ended.as_ref().map_or_else(JoinError::id, |(id, ())| *id));
        }
        if self.admitted.len() >= self.limit {
            self.close_longest_idle();
        }
        if self.admitted.len() < self.limit {
            let activity = Activity::new();
            let task = self.tasks.spawn(serve(Admission::Admitted(activity.clone())));
            self.admitted.insert(task.id(), (activity, task));
            return;
        }
        self.refused.push_back(self.tasks.spawn(serve(Admission::Refused(Full(self.limit)))));
        if self.refused.len() > REFUSED_MAX
            && let Some(oldest) = self.refused.pop_front()
        {
            oldest.abort();
        }
    }

    fn close_longest_idle(&mut self) {
        let idle = self.admitted.iter().filter_map(|(id, (it, _))| Some((it.idle_since()?, *id)));
        if let Some((since, id)) = idle.min_by_key(|(since, _)| *since)
            && since.elapsed() >= IDLE_MIN
            && let Some((_, task)) = self.admitted.remove(&id)
        {
            task.abort();
        }
    }
}

/// Accepts TCP clients, and runs `serve_connection` for each. Dropping the returned future also
/// closes all connections.
pub(crate) async fn accept<F>(
    listener: TcpListener,
    limit: usize,
    serve_connection: impl Fn(TcpStream, Admission) -> F,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let (tasks, admitted, refused) = Default::default();
    let mut connections = Connections { limit, tasks, admitted, refused };
    // With the usual backlog of 128, a burst of clients would wait a second for TCP to try again.
    if let Err(error) =
        rustix::net::listen(&listener, i32::try_from(limit).unwrap_or(i32::MAX).max(128))
    {
        tracing::debug!(%error, "can't lengthen the backlog of a listener");
    }
    loop {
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
        let is_full = connections.admitted.len() >= limit;
        connections.add(|admission| serve_connection(stream, admission));
        if is_full {
            // In a burst, each refusal must be sent before later ones displace it.
            tokio::task::yield_now().await;
        }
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
    async fn a_full_listener_replaces_its_longest_idle_client_and_otherwise_refuses() {
        let (tasks, admitted, refused) = Default::default();
        let mut connections = Connections { limit: 3, tasks, admitted, refused };
        let mut connect = || {
            let (open, closed) = tokio::sync::oneshot::channel::<()>();
            let mut activity = None;
            connections.add(|admission| {
                if let Admission::Admitted(it) = admission {
                    activity = Some(it);
                }
                async move { drop((std::future::pending::<()>().await, open)) }
            });
            activity.map(|activity| (activity, closed))
        };
        let [busy, mut recent, oldest] = [(); 3].map(|()| connect().unwrap());
        let _request = busy.0.busy();
        let ended = |times: u32| Instant::now() - IDLE_MIN * times;
        for (client, last_ended) in [(&busy, ended(3)), (&oldest, ended(2)), (&recent, ended(1))] {
            client.0.lock().last_ended = last_ended;
        }
        let newcomer = connect().unwrap();
        assert!(oldest.1.await.is_err());
        assert_eq!(recent.1.try_recv(), Err(tokio::sync::oneshot::error::TryRecvError::Empty));
        let _request = recent.0.busy();
        // However slowly this test runs, the newcomer has only just been active.
        newcomer.0.lock().last_ended = Instant::now() + Duration::from_secs(3600);
        assert!(connect().is_none());
    }

    #[tokio::test]
    async fn accepted_connections_have_tcp_keepalive_and_few_unsent_bytes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, mut accepted) = mpsc::unbounded_channel();
        let server = tokio::spawn(accept(listener, 1, move |stream, _| {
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
