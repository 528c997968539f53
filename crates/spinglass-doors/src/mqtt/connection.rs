//! The task of a connected client.
//!
//! It works in turns: one read, one bounded batch of packets, one batch of output; then it yields.
//! Deliveries stay in the broker's queue until the previous batch is written, and a client that
//! does not read its replies is not read from.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, Sleep, sleep, timeout};

use super::End;
use super::access::Grant;
use super::handler::Handler;
use super::input::Input;
use super::packet::{Fault, Reason, Subscribe};
use super::transport::{Batch, Transport};

/// Maximum number of MQTT packets that a connection handles before it yields to other tasks.
const TURN_PACKETS_MAX: usize = 256;
/// How long a connection may spend handling a batch of MQTT packets before it yields to other
/// tasks.
const TURN_TIME_MAX: Duration = Duration::from_millis(1);
/// The bytes of unsent replies at which an MQTT connection stops handling input.
const REPLY_BYTES_MAX: usize = 8 << 10;
/// How long a closing connection waits for the broker in order to send its last acknowledgements.
const LAST_COMMIT_TIMEOUT: Duration = Duration::from_millis(500);

/// An established MQTT client connection, whose CONNECT has been accepted.
pub(super) struct Connection {
    transport: Transport,
    input: Input,
    handler: Handler,
    /// The pending broker commit that must complete before the latest replies are sent and more
    /// input is handled.
    commit: Option<BoxFuture<'static, ()>>,
    /// The number of leading bytes in `handler.replies` whose effects the broker has committed, so
    /// that they may be sent.
    committed: usize,
    /// A SUBSCRIBE packet that ended the last batch of input, and awaits asynchronous handling.
    subscribe: Option<Subscribe>,
    last_seen: Instant,
    /// How long the client may be silent before it is disconnected: 1.5 times its MQTT keep-alive,
    /// or `None` if that is disabled.
    silence_max: Option<Duration>,
    _slot: OwnedSemaphorePermit,
}

impl Connection {
    pub(super) fn new(
        transport: Transport,
        input: Input,
        handler: Handler,
        keep_alive: u16,
        slot: OwnedSemaphorePermit,
    ) -> Self {
        Self {
            transport,
            input,
            committed: handler.replies.len(),
            handler,
            commit: None,
            subscribe: None,
            last_seen: Instant::now(),
            silence_max: (keep_alive > 0).then(|| Duration::from_secs(keep_alive.into()) * 3 / 2),
            _slot: slot,
        }
    }

    /// Serves the MQTT client until its connection ends. Rarely used futures are boxed, to keep an
    /// idle connection's task small.
    pub(super) async fn run(mut self: Box<Self>, mut grant: Grant) {
        let Err(end) = self.serve(&mut grant).await;
        Box::pin(self.close(end)).await;
    }

    async fn serve(&mut self, grant: &mut Grant) -> Result<std::convert::Infallible, End> {
        let mut timer = pin!(sleep(self.silence_max.unwrap_or_default()));
        loop {
            tokio::select! {
                biased;
                rights = grant.changed() => self.handler.client.set_rights(&rights?),
                subscribe = self.take_turns(timer.as_mut()) => {
                    Box::pin(self.handler.subscribe(subscribe?)).await?;
                    self.committed = self.handler.replies.len();
                    self.last_seen = Instant::now();
                }
            }
        }
    }

    /// Processes input and output in bounded batches, yielding between them, until a SUBSCRIBE
    /// needs handling. This is cancellation safe.
    async fn take_turns(&mut self, mut timer: Pin<&mut Sleep>) -> Result<Subscribe, End> {
        loop {
            poll_fn(|cx| self.poll_turn(cx, timer.as_mut())).await?;
            if let Some(subscribe) = self.subscribe.take_if(|_| self.commit.is_none()) {
                return Ok(subscribe);
            }
            tokio::task::yield_now().await;
        }
    }

    /// Handles one bounded batch of input and one of output, and checks the keep-alive. Returns
    /// `Ready` if it made progress.
    fn poll_turn(&mut self, cx: &mut Context<'_>, timer: Pin<&mut Sleep>) -> Poll<Result<(), End>> {
        let now = Instant::now();
        // Time that the server makes the client wait is not the client's silence.
        if self.commit.is_some() || self.input.is_paused() {
            self.last_seen = now;
        }
        let has_received = self.receive(cx, now)?;
        self.input.settle(cx, now)?;
        let has_committed = self.commit.take_if(|it| it.as_mut().poll(cx).is_ready()).is_some();
        if self.commit.is_none() {
            self.committed = self.handler.replies.len();
        }
        let has_sent = self.send(cx)?;
        self.check_keep_alive(cx, timer, now)?;
        if has_received || has_committed || has_sent { Poll::Ready(Ok(())) } else { Poll::Pending }
    }

    fn receive(&mut self, cx: &mut Context<'_>, now: Instant) -> Result<bool, End> {
        if self.commit.is_some()
            || self.handler.replies.len() >= REPLY_BYTES_MAX
            || self.input.poll_fill(cx, &mut self.transport, now)?.is_pending()
        {
            return Ok(false);
        }
        // A client cannot ping in the middle of a large packet.
        if self.input.is_large() {
            self.last_seen = now;
        }
        let result = self.handle_batch(now);
        self.commit = self.handler.client.commit();
        result.map(|()| true)
    }

    fn handle_batch(&mut self, now: Instant) -> Result<(), End> {
        let deadline = now + TURN_TIME_MAX;
        for count in 1..=TURN_PACKETS_MAX {
            let Some(packet) = self.input.next_packet(self.handler.encoder.version)? else { break };
            self.last_seen = now;
            self.subscribe = self.handler.handle(packet)?;
            // Reading the clock after every packet would be a noticeable part of its cost.
            let checks_clock = count.is_power_of_two() || count.is_multiple_of(16);
            if self.subscribe.is_some()
                || self.handler.client.is_batch_full()
                || checks_clock && Instant::now() >= deadline
            {
                break;
            }
        }
        Ok(())
    }

    fn send(&mut self, cx: &mut Context<'_>) -> Result<bool, Fault> {
        let is_drained = self.transport.poll_write(cx).is_ready();
        let mut deliveries = Vec::new();
        if is_drained && !self.transport.is_broken() {
            let _ = self.handler.client.poll_deliveries(cx, &mut deliveries)?;
        } else if let Poll::Ready(refusal) = self.handler.client.poll_ended(cx) {
            return Err(refusal.into());
        }
        if !is_drained || deliveries.is_empty() && self.committed == 0 {
            return Ok(false);
        }
        let Handler { client, encoder, replies, .. } = &mut self.handler;
        let uncommitted = replies.split_off(std::mem::take(&mut self.committed));
        let mut batch = Batch::from(std::mem::replace(replies, uncommitted));
        for delivery in &deliveries {
            if let Some(id) = delivery.packet_id.filter(|_| delivery.is_release) {
                encoder.release(&mut batch.tail, id, true);
            } else if encoder.publish(&mut batch.tail, &delivery.into()) {
                batch.push_payload(&delivery.message.payload);
            } else {
                client.skip(delivery);
            }
        }
        self.transport.send(batch);
        let _ = self.transport.poll_write(cx);
        Ok(true)
    }

    /// Fails if the client's keep-alive has expired. The timer is reset only when it fires, not for
    /// each packet.
    fn check_keep_alive(
        &self,
        cx: &mut Context<'_>,
        mut timer: Pin<&mut Sleep>,
        now: Instant,
    ) -> Result<(), End> {
        let Some(silence_max) = self.silence_max else { return Ok(()) };
        if timer.as_mut().poll(cx).is_ready() {
            let deadline = self.last_seen + silence_max;
            if deadline <= now {
                return Err(End::TimedOut);
            }
            timer.reset(deadline);
            cx.waker().wake_by_ref();
        }
        Ok(())
    }

    async fn close(mut self, end: End) {
        if let End::Fault(fault) = &end {
            self.handler.report(fault, None);
        }
        drop(self.input);
        let Handler { client, encoder, mut replies, .. } = self.handler;
        if end == End::TimedOut {
            client.time_out(self.last_seen.elapsed());
        } else {
            drop(client);
        }
        if let Some(commit) = self.commit.filter(|_| replies.len() > self.committed)
            && timeout(LAST_COMMIT_TIMEOUT, commit).await.is_err()
        {
            replies.truncate(self.committed);
        }
        let fault = match end {
            End::Closed => None,
            End::TimedOut => Some(Reason::KeepAliveTimeout.because("the keep-alive has expired")),
            End::Fault(fault) | End::Reported(fault) => Some(fault),
        };
        if let Some(fault) = &fault {
            encoder.disconnect(&mut replies, fault);
        }
        self.transport.send(replies.into());
        self.transport.close(fault.is_some()).await;
    }
}
