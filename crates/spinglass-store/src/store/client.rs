//! The store's client for agents without a replica: each call goes to an agent that has one, over a
//! connection.

use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{MESSAGE_BYTES_MAX, MemberId};
use tokio::sync::Notify;

use super::codec;
use super::rpc::{ANSWERS, Answer, CALLS, Call, View};
use super::server::LONG_POLL;
use super::snapshot::Snapshot;
use super::state::State;
use super::topic_calls::TopicCalls;
use super::write_expiry::{EXTEND_EVERY, Reading};
use crate::ordered::{OrderedError, Position};
use spinglass_node::connection::{CallError, Priority, Request};
use spinglass_node::env::{self, Instant};
use spinglass_node::handle::NodeHandle;
use spinglass_node::pubsub::topic::TopicHandle;

/// The initial delay before a refused request is retried. It doubles each time, up to
/// `RETRY_AFTER_MAX`.
pub(super) const RETRY_AFTER: Duration = Duration::from_millis(500);
pub(super) const RETRY_AFTER_MAX: Duration = Duration::from_secs(2);
/// How long a store request may make no progress, plus a few network timeouts, before later
/// requests fail over to another server. A lock's lease outlasts several such failovers.
const SUSPECT_AFTER: Duration = Duration::from_millis(1_400);
/// The upper bound of the store client's failover timeout. That timeout grows while requests are
/// slow, since another server would wait for the same quorum.
const SUSPECT_AFTER_MAX: Duration = SUSPECT_AFTER.saturating_mul(4);
/// How long a write is retried at its original server. It must not be sent to any other server.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// The time limit for a retried store request, which must end before its server discards the cached
/// result after a minute.
const REPEAT_TIMEOUT: Duration = Duration::from_secs(40);

/// The inactivity timeouts of one request to a remote replica.
#[derive(Debug, Clone, Copy)]
pub(super) struct Patience {
    pub(super) started: Instant,
    /// How long a store request may make no progress before its server is suspected of having
    /// failed.
    pub(super) suspect: Duration,
    /// How long a store request may make no progress before it fails.
    pub(super) fail: Duration,
    /// Whether the request must not reach its server after the caller has given up.
    is_write: bool,
}

impl Patience {
    fn of(call: &Call, timeout: Duration) -> Self {
        let suspect = match call {
            Call::Wait(..) | Call::Watch(_) | Call::Changes { .. } => LONG_POLL + timeout,
            Call::Page { .. } | Call::See(View::Prefix(..)) => SUSPECT_AFTER_MAX,
            Call::Change(_)
            | Call::Write { .. }
            | Call::Extend { .. }
            | Call::See(_)
            | Call::Alive(_)
            | Call::Confirm(_) => timeout,
        };
        let is_change = call.is_change() || matches!(call, Call::Alive(_));
        let fail = if is_change { CHANGE_TIMEOUT } else { suspect };
        let is_write = call.is_change() || matches!(call, Call::Extend { .. });
        Self { started: Instant::now(), suspect, fail, is_write }
    }
}

/// The duration of the slowest recent store request, answered or not, in milliseconds.
#[derive(Debug, Default)]
struct CallTime(AtomicU64);

impl CallTime {
    /// Returns how long to wait for a store server before suspecting that it has failed: twice the
    /// slowest recent request, within fixed limits.
    fn timeout(&self) -> Duration {
        let time = Duration::from_millis(self.0.load(Ordering::Relaxed));
        (2 * time).clamp(SUSPECT_AFTER, SUSPECT_AFTER_MAX)
    }

    fn add(&self, time: Duration) {
        let faded = self.0.load(Ordering::Relaxed) / 4 * 3;
        let sample = time.min(SUSPECT_AFTER_MAX / 2).as_millis() as u64;
        self.0.store(sample.max(faded), Ordering::Relaxed);
    }
}

/// The store client of an agent without a replica: assigns request ids, and tracks response times
/// across servers.
#[derive(Debug)]
pub(super) struct Client {
    calls: TopicHandle,
    /// The name of this agent's reply topic, on which access rules must allow a server to publish.
    answers: Arc<str>,
    next: AtomicU64,
    call_time: CallTime,
    /// Notified when a store server is suspected of having failed, to trigger failover.
    suspicion: Arc<Notify>,
    topic_calls: Arc<TopicCalls>,
}

impl Client {
    pub(super) fn new(node: &NodeHandle, own: MemberId, suspicion: Arc<Notify>) -> Arc<Self> {
        let answers = node.topic(ANSWERS).for_member(own);
        Arc::new(Self {
            calls: node.topic(CALLS),
            answers: answers.name().into(),
            // Calls of this agent's earlier runs must not be taken for later ones.
            next: AtomicU64::new(env::random() >> 1),
            call_time: CallTime::default(),
            suspicion,
            topic_calls: TopicCalls::new(answers.subscribe()),
        })
    }

    /// Aborts all pending requests to a store server, leaving their outcomes unknown.
    pub(super) fn on_server_down(&self, server: MemberId) {
        self.topic_calls.on_server_down(server);
    }

    /// Returns a handle for requests to a server's replica. `run` identifies the replica's current
    /// start.
    pub(super) fn connect(self: &Arc<Self>, server: MemberId, run: u64) -> Remote {
        let (client, calls) = (Arc::clone(self), self.calls.for_member(server));
        Remote {
            client,
            server,
            run,
            calls,
            is_suspect: Arc::default(),
            expires_writes: false,
            reading: Arc::default(),
        }
    }
}

/// A client's connection to one remote replica of the store. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Remote {
    client: Arc<Client>,
    pub(super) server: MemberId,
    pub(super) run: u64,
    pub(super) calls: TopicHandle,
    is_suspect: Arc<AtomicBool>,
    expires_writes: bool,
    /// The latest reading of the server's clock.
    reading: Arc<Mutex<Option<Reading>>>,
}

impl Remote {
    /// Sets whether the server takes writes with an [expiry](super::write_expiry).
    pub(super) fn expiring_writes(self, expires_writes: bool) -> Self {
        Self { expires_writes, ..self }
    }

    pub(super) fn is_suspect(&self) -> bool {
        self.is_suspect.load(Ordering::Relaxed)
    }

    /// Marks the server as suspect, to trigger failover. Returns `Unknown`, since a pending write
    /// may still take effect.
    pub(super) fn suspect(&self) -> OrderedError {
        if !self.is_suspect.swap(true, Ordering::Relaxed) {
            self.client.suspicion.notify_one();
        }
        OrderedError::Unknown
    }

    /// Sends a change of keys, which expires soon after this future is dropped. Fails with
    /// [`OrderedError::LeftOut`] if it was not sent, so that another server may get it.
    pub(super) async fn write(&self, change: Bytes) -> Result<Answer, OrderedError> {
        if !self.expires_writes {
            return self.ask(Call::Change(change)).await;
        }
        let id = self.next_id();
        if self.expiry().is_none() {
            self.extend(id).await;
        }
        let expiry = self.expiry().ok_or(OrderedError::LeftOut)?;
        tokio::select! {
            biased;
            answer = self.ask_as(id, Call::Write { expiry, change }) => answer,
            never = self.keep_extending(id) => match never {},
        }
    }

    async fn keep_extending(&self, write: u64) -> Infallible {
        // An early first extension renews the reading for the writes that follow this one.
        let age = self.reading().map_or(Duration::ZERO, Reading::age);
        env::sleep(EXTEND_EVERY.saturating_sub(age)).await;
        loop {
            let next = env::sleep(EXTEND_EVERY);
            self.extend(write).await;
            next.await;
        }
    }

    /// Extends the expiry of a write whose caller still waits, and reads the server's clock.
    async fn extend(&self, write: u64) {
        let expiry = self.expiry().unwrap_or_default();
        match self.ask(Call::Extend { write, expiry }).await {
            Ok(Answer::Clock(clock)) => *self.reading() = Some(Reading::new(clock)),
            _ => drop(self.suspect()),
        }
    }

    fn reading(&self) -> MutexGuard<'_, Option<Reading>> {
        self.reading.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn expiry(&self) -> Option<u64> {
        self.reading().and_then(Reading::expiry)
    }

    fn next_id(&self) -> u64 {
        self.client.next.fetch_add(1, Ordering::Relaxed)
    }

    /// Sends a request to the server and waits for the reply. The server executes a write once,
    /// however often it is resent.
    pub(super) async fn ask(&self, call: Call) -> Result<Answer, OrderedError> {
        self.ask_as(self.next_id(), call).await
    }

    async fn ask_as(&self, id: u64, call: Call) -> Result<Answer, OrderedError> {
        let is_timed = call.is_change() || matches!(call, Call::See(_) | Call::Alive(_));
        let (patience, call) =
            (Patience::of(&call, self.client.call_time.timeout()), call.encode(id));
        if call.len() > MESSAGE_BYTES_MAX {
            return Err(OrderedError::TooLarge(call.len()));
        }
        let mut pending = self.client.topic_calls.register(id, self.server);
        let result = tokio::select! {
            biased;
            result = self.call(&call, patience) => result,
            () = pending.server_down() => Err(CallError::Reset),
        };
        let answer = match result {
            Ok(bytes) => Answer::read(&bytes).map(|(_, answer)| answer),
            Err(CallError::Unavailable) => pending.ask(self, call, patience).await,
            Err(_) => None,
        };
        if is_timed {
            self.client.call_time.add(patience.started.elapsed());
        }
        answer.filter(|answer| *answer != Answer::Failed).ok_or_else(|| self.suspect())
    }

    /// Sends a store request over the connection, and retries if the connection is reset or the
    /// server is not ready.
    async fn call(&self, call: &Bytes, patience: Patience) -> Result<Bytes, CallError> {
        let request = Request {
            to: self.server,
            service: self.calls.topic(),
            answer_topic: Arc::clone(&self.client.answers),
            priority: Priority::High,
            body: [&self.run.to_le_bytes()[..], call].concat().into(),
            answer_bytes_max: 2 * MESSAGE_BYTES_MAX,
        };
        let (mut result, mut wait) = (self.attempt(&request, patience).await, Duration::ZERO);
        while let Err(error @ (CallError::Reset | CallError::Refused)) = result {
            // Only a first reset needs no pause.
            wait = if error == CallError::Refused { wait.max(RETRY_AFTER) } else { wait };
            env::sleep(wait).await;
            wait = (2 * wait).clamp(RETRY_AFTER, RETRY_AFTER_MAX);
            let elapsed = patience.started.elapsed();
            if elapsed >= patience.fail {
                break;
            } else if elapsed >= patience.suspect {
                drop(self.suspect());
            }
            let repeated = env::timeout(
                REPEAT_TIMEOUT.saturating_sub(elapsed),
                self.attempt(&request, patience),
            );
            result = repeated.await.unwrap_or(Err(CallError::Timeout));
        }
        result
    }

    async fn attempt(&self, request: &Request, patience: Patience) -> Result<Bytes, CallError> {
        let mut call = self.calls.shared().connections.call(request).with_effect(patience.is_write);
        let result = call.answer(patience.suspect).await;
        if result != Err(CallError::Timeout) || patience.fail <= patience.suspect {
            return result;
        }
        drop(self.suspect());
        call.answer(patience.fail).await
    }

    /// Reads the part of the store that `view` selects from the server. Also returns whether more
    /// pages follow.
    pub(super) async fn read_view(&self, view: View) -> Result<(bool, State), OrderedError> {
        let Answer::Seen(more, part) = self.ask(Call::See(view)).await? else {
            return Err(self.suspect());
        };
        Ok((more, codec::read_state(&part).ok_or_else(|| self.suspect())?))
    }

    /// Reads the keys with a prefix page by page.
    pub(super) async fn snapshot(&self, prefix: &str) -> Result<Snapshot, OrderedError> {
        let (snapshot, mut all) = (env::random(), Snapshot::new(Position(0), Vec::new()));
        loop {
            let after = all.entries.last().map(|(key, _)| key.clone());
            let page = self.ask(Call::Page { prefix: prefix.into(), snapshot, after }).await?;
            let Answer::Page(revision, more, part) = page else { return Err(self.suspect()) };
            let part = codec::read_state(&part).ok_or_else(|| self.suspect())?;
            all.revision = revision;
            all.entries.extend(part.entries.iter().map(|(key, it)| (key.clone(), it.clone())));
            if !more || part.entries.is_empty() {
                return Ok(all.with_prefix(prefix));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_doubles_while_calls_time_out_and_falls_with_quick_answers() {
        let time = CallTime::default();
        let timeouts = [true, true, true, false, false, false, false, false].map(|times_out| {
            time.add(if times_out { time.timeout() } else { Duration::ZERO });
            time.timeout().as_millis()
        });
        assert_eq!(timeouts, [2_800, 5_600, 5_600, 4_200, 3_150, 2_358, 1_764, 1_400]);
    }
}
