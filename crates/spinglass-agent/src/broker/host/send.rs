//! The tasks that pass the state's output to the node and the disk.

use std::sync::Arc;
use std::time::Duration;

use spinglass::env::{Disk, Instant, sleep, timeout};
use spinglass::items::{ItemError, TTL_MAX};
use spinglass::{Keep, PublishError};
use tokio::task::{consume_budget, yield_now};

use super::history::History;
use super::{CLIENTS, Host, RETAINED, TICK};
use crate::broker::alarms::Problem;
use crate::broker::log::Log;
use crate::broker::native::Outgoing;
use crate::broker::state::State;

/// Changes that no acknowledgement waits for are saved after this time.
const SAVE_INTERVAL: Duration = Duration::from_millis(200);
/// The pause after a failed write.
const SAVE_BACKOFF: Duration = Duration::from_secs(2);
/// Signing a larger item takes so long that other tasks run afterwards.
const LARGE_ITEM_BYTES: usize = 16 << 10;

impl Host {
    pub(super) async fn send_batches(self: Arc<Self>) {
        let mut history = History::default();
        loop {
            self.has_batches.notified().await;
            while let Some(batch) = self.with(|state| state.outbox.pop()) {
                if let Some(count) = history.add(batch.len(), self.lock().agent_count()) {
                    self.topic.keep(Keep::Last(count));
                }
                let bytes = batch.len() as u64;
                match self.topic.publish(batch).await {
                    Ok(()) | Err(PublishError::Closed) => (),
                    Err(error) => self.report(Problem::Replication, error),
                }
                self.sent.send_modify(|position| *position += bytes);
            }
        }
    }

    pub(super) async fn send_presences(self: Arc<Self>) {
        loop {
            self.has_presences.notified().await;
            while let Some((client, (presence, ttl_ms))) = self.with(|it| it.presences.pop_first())
            {
                let (key, ttl) = (format!("{client:016x}"), Duration::from_millis(ttl_ms));
                self.write_item(CLIENTS, &key, Some(presence.to_bytes()), ttl).await;
            }
        }
    }

    pub(super) async fn send_retained(self: Arc<Self>) {
        loop {
            sleep(TICK).await;
            for (topic, envelope) in self.with(State::take_retained_writes) {
                self.write_item(RETAINED, &topic, envelope.map(|it| it.to_bytes()), TTL_MAX).await;
            }
        }
    }

    async fn write_item(&self, topic: &str, key: &str, value: Option<Vec<u8>>, ttl: Duration) {
        let is_large = value.as_ref().is_some_and(|it| it.len() > LARGE_ITEM_BYTES);
        let written = match value {
            Some(value) => self.gateway.items().put(topic, key, value, ttl).await,
            None => self.gateway.items().delete(topic, key).await.map(drop),
        };
        match written {
            Ok(()) | Err(ItemError::Closed) => (),
            Err(ItemError::Quota | ItemError::Full) => {
                self.report(Problem::Replication, "their index is full");
            }
            Err(error) => self.report(Problem::Replication, error),
        }
        if is_large {
            yield_now().await;
        }
    }

    pub(super) async fn forward_wills(self: Arc<Self>) {
        loop {
            self.has_forwards.notified().await;
            while let Some(will) = self.with(State::take_forward) {
                self.gateway.forward(&Outgoing(will, self.agent)).await;
                consume_budget().await;
            }
        }
    }

    /// All changes that arrive during one write share the next one.
    pub(super) async fn keep_saving(self: Arc<Self>, mut log: Option<Log>, disk: Disk) {
        let (mut requests, mut retry_at) = (self.save_requested.subscribe(), Instant::now());
        loop {
            let number = *requests.borrow_and_update();
            let may_write = retry_at <= Instant::now();
            let is_snapshot = may_write && log.as_ref().is_some_and(Log::needs_snapshot);
            let records = self.lock().take_unsaved(is_snapshot);
            if let Some(mut open) =
                log.take_if(|_| may_write && (is_snapshot || !records.is_empty()))
            {
                let write = disk.run(move || (open.write(&records), open));
                let Ok((written, open)) = write.await else { return };
                log = Some(open);
                if let Err(error) = written {
                    self.report(Problem::Disk, error);
                    retry_at = Instant::now() + SAVE_BACKOFF;
                }
            }
            self.saved.send_replace(number);
            let _ = timeout(SAVE_INTERVAL, requests.changed()).await;
        }
    }
}
