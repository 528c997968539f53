//! Keeps this machine's bans, pardons and evidence over a restart, in the file `state.guard`.
//!
//! They are items, which live in memory, so the agent saves those that it has put and puts them
//! again when it starts. The guard could not: an operator's machine gives orders without one.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::env::{self, fs};
use spinglass::items::{Items, TTL_MAX};
use spinglass::storage::{SavedFile, Saver};
use spinglass::{Draft, Node};
use tokio::sync::Notify;

use crate::Result;
use crate::attributes::unsaved;
use crate::bans::{EVIDENCE_TOPIC, ORDERS_TOPIC};
use crate::items::parse_object;

const FORMAT: u32 = 1;
/// The pause after a write of evidence, for each item in the file. It bounds the bytes written per
/// second during an attack.
const PAUSE_PER_ITEM: Duration = Duration::from_millis(1);
/// The member of an order's payload that says from when it applies.
const GIVEN: &str = "given_ms";

#[derive(Serialize, Deserialize)]
struct Content<R> {
    format: u32,
    items: Vec<R>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Record {
    topic: String,
    key: String,
    payload: Map<String, Json>,
    expires_ms: u64,
}

/// The saved items by topic and key. The quota of items bounds their number.
#[derive(Debug, Default)]
struct Records {
    by_key: BTreeMap<(String, String), Arc<Record>>,
    /// Counts the requests for a write.
    revision: u64,
}

/// The items that this agent has put on the guard's topics, and their file.
#[derive(Debug)]
pub struct GuardItems {
    items: Items,
    path: PathBuf,
    saver: Saver,
    records: Mutex<Records>,
    has_new_evidence: Notify,
}

impl GuardItems {
    /// Reads the file, and puts its items again for the rest of their time.
    pub async fn restore(node: &Node, path: PathBuf) -> Arc<Self> {
        let risk = "a restart of the whole fleet may forget bans and pardons";
        let file = SavedFile { path: path.clone(), alarm: "guard_file", risk };
        let mut records = file.read(&node.disk(), decode).unwrap_or_default();
        let this = Self {
            items: node.items(),
            path,
            saver: Saver::spawn(node.disk(), file),
            records: Mutex::default(),
            has_new_evidence: Notify::new(),
        };
        // Pardons go out before the failures that they cancel.
        records.sort_by_key(|record| record.topic != ORDERS_TOPIC);
        let mut refusal = None;
        for record in records {
            let ttl = Duration::from_millis(record.expires_ms.saturating_sub(this.now_ms()));
            if ttl.is_zero() {
                continue;
            }
            if let Err(error) = this.publish(&record, ttl.min(TTL_MAX)).await {
                refusal = Some(error);
            }
            // A refused item stays in the file, since the next start may have the right to put it.
            this.insert(record);
        }
        if let Some(error) = refusal {
            tracing::error!(%error, "cannot publish the saved bans, pardons and evidence");
        }
        Arc::new(this)
    }

    pub(crate) fn covers(topic: &str) -> bool {
        topic == ORDERS_TOPIC || topic == EVIDENCE_TOPIC
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Puts an item on one of the guard's topics. An order is on the disk when this succeeds.
    pub(crate) async fn put(
        &self,
        topic: &str,
        key: &str,
        value: Draft,
        ttl: Duration,
    ) -> Result<()> {
        let now_ms = self.now_ms();
        // A guard reads any other payload as an empty object.
        let payload = serde_json::from_slice(&value.payload).unwrap_or_default();
        let expires_ms = now_ms + ttl.min(TTL_MAX).as_millis() as u64;
        let mut record = Record { topic: topic.into(), key: key.into(), payload, expires_ms };
        if topic == EVIDENCE_TOPIC {
            self.items.put(topic, key, value, ttl).await?;
            self.insert(record);
            self.has_new_evidence.notify_one();
            return Ok(());
        }
        // Without a date, a pardon that is put again would also cancel all failures since.
        let given_ms = record.payload.get(GIVEN).and_then(Json::as_u64).unwrap_or(now_ms);
        record.payload.insert(GIVEN.into(), given_ms.min(now_ms).into());
        self.publish(&record, ttl).await?;
        self.insert(record);
        self.save().await
    }

    /// Deletes an item on one of the guard's topics, also from the disk.
    pub(crate) async fn delete(&self, topic: &str, key: &str) -> Result<bool> {
        let was_held = self.items.delete(topic, key).await?;
        self.records().by_key.remove(&(topic.into(), key.into()));
        self.save().await?;
        Ok(was_held)
    }

    /// Saves new evidence, for as long as it runs.
    pub async fn keep_saved(self: Arc<Self>) {
        loop {
            self.has_new_evidence.notified().await;
            self.flush().await;
            let count = self.records().by_key.len();
            env::sleep(PAUSE_PER_ITEM * count as u32).await;
        }
    }

    /// Saves the evidence that has arrived since the last write.
    pub async fn flush(&self) {
        let has_records = !self.records().by_key.is_empty();
        if has_records {
            // After a failure the saver has raised its alarm, and tries again.
            let _ = self.save().await;
        }
    }

    async fn publish(&self, record: &Record, ttl: Duration) -> Result<()> {
        let json = Json::from(record.payload.clone()).to_string();
        let (value, _) = parse_object(json.as_bytes())?;
        Ok(self.items.put(&record.topic, &record.key, value, ttl).await?)
    }

    async fn save(&self) -> Result<()> {
        let revision = self.request_write();
        self.saver.progress().wait(revision).await.map_err(unsaved)
    }

    fn request_write(&self) -> u64 {
        let now_ms = self.now_ms();
        let mut records = self.records();
        records.by_key.retain(|_, record| record.expires_ms > now_ms);
        records.revision += 1;
        let snapshot: Vec<Arc<Record>> = records.by_key.values().cloned().collect();
        let write = move |path: &Path| {
            let items: Vec<&Record> = snapshot.iter().map(Arc::as_ref).collect();
            fs::replace(path, &serde_json::to_vec(&Content { format: FORMAT, items })?)
        };
        self.saver.save(records.revision, Arc::new(write));
        records.revision
    }

    fn insert(&self, record: Record) {
        let key = (record.topic.clone(), record.key.clone());
        self.records().by_key.insert(key, Arc::new(record));
    }

    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now_ms(&self) -> u64 {
        self.items.now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
    }
}

fn decode(bytes: &[u8]) -> Option<Vec<Record>> {
    let content: Content<Record> = serde_json::from_slice(bytes).ok()?;
    (content.format == FORMAT).then_some(content.items)
}
