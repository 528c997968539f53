//! Items: keyed records that expire, which any member can query or watch.
//!
//! Only its publisher changes an item, so writes need no quorum and go on during a partition.
//!
//! ```
//! use std::time::Duration;
//!
//! use spinglass::{Draft, Filter, Node};
//!
//! # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let node = Node::builder().start().await?;
//! let ship = Draft::from("").header("speed", 17)?;
//! node.items().put("harbour/ships", "244670316", ship, Duration::from_secs(600)).await?;
//!
//! let fast = Filter::parse("speed > 15")?;
//! let answer = node.items().query("harbour/#", Some(&fast), Duration::from_secs(10)).await?;
//! assert!(answer.complete);
//! assert_eq!(answer.items[0].key(), "244670316");
//! # Ok(()) }
//! ```

mod access;
mod condition;
mod discovery;
mod error;
mod follow;
mod item;
mod message;
mod record;
mod replica;
mod saved;
mod service;
#[cfg(test)]
mod simulation;
mod space;
mod watch;

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass_core::table::Filter;
use spinglass_core::{Draft, Pattern};
use tokio::sync::OnceCell;

pub use self::error::ItemError;
pub use self::item::{Item, Publisher};
use self::service::Service;
#[doc(hidden)]
pub use self::space::ItemSpace;
pub use self::watch::{ItemEvent, ItemWatch};
use spinglass_node::env;
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared;

/// Maximum number of live items of one publisher on one topic.
pub const ITEMS_MAX: usize = 10_000;
/// The maximum total bytes of the keys, fields and payloads of one publisher's live items on one
/// topic.
pub const PUBLISHER_BYTES_MAX: usize = 4 << 20;
/// Maximum bytes of one item's fields and payload.
pub const ITEM_BYTES_MAX: usize = 64 << 10;
/// The maximum length of an item key in bytes.
pub const KEY_BYTES_MAX: usize = 255;
/// The longest TTL: seven days.
pub const TTL_MAX: Duration = Duration::from_secs(7 * 24 * 3600);
/// The memory limit for all items that a node holds.
const INDEX_BYTES_MAX: usize = 64 << 20;
/// The maximum number of item topics and patterns that a node replicates. At most `PATTERNS_MAX`
/// may have wildcards.
const FOLLOWS_MAX: usize = 256;
const PATTERNS_MAX: usize = 16;

/// The items that match a query, and whether that result is known to be complete.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Answer {
    /// The matching items, sorted by topic, key and publisher.
    pub items: Vec<Item>,
    /// Whether this node held every item announced by reachable members when it answered the query.
    /// It is `false` while the node is still fetching items, is isolated, or has a full item index.
    pub complete: bool,
}

/// The item count, memory use and replicated topics of a node's item index.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct ItemStats {
    /// The number of items held that are neither expired nor deleted.
    pub items: usize,
    /// Memory that counts against the index's limit.
    pub bytes: usize,
    /// The topics and patterns whose items the node currently replicates.
    pub followed: Vec<String>,
}

/// A node's handle to the fleet's items, from [`Node::items`](crate::Node::items). It is cheap to
/// clone, and does not keep the node running. Nothing is started until it is used.
#[derive(Clone)]
pub struct Items {
    shared: Arc<Shared>,
    status: tokio::sync::watch::Receiver<NodeStatus>,
    is_ephemeral: bool,
    space: ItemSpace,
    service: Arc<OnceCell<Arc<Service>>>,
    /// The file that keeps this member's items over a restart.
    file: Arc<OnceLock<PathBuf>>,
}

impl Items {
    pub(crate) fn new(
        shared: Arc<Shared>,
        status: tokio::sync::watch::Receiver<NodeStatus>,
        is_ephemeral: bool,
    ) -> Self {
        Self {
            shared,
            status,
            is_ephemeral,
            space: ItemSpace::APPLICATION,
            service: Arc::default(),
            file: Arc::default(),
        }
    }

    /// Returns a handle to a new, separate item index with the topic prefix and limits of `space`,
    /// for a gateway.
    pub(crate) fn in_space(&self, space: ItemSpace) -> Self {
        Self { space, service: Arc::default(), file: Arc::default(), ..self.clone() }
    }

    /// Restores this member's items from a file, and saves them there. Call it before all else.
    #[doc(hidden)]
    pub async fn keep_in(&self, path: PathBuf) -> Result<(), ItemError> {
        if env::fs::exists(self.file.get_or_init(|| path)) {
            self.service().await?;
        }
        Ok(())
    }

    /// Waits until the writes so far are synced to that file. The error is a text for the operator.
    #[doc(hidden)]
    pub async fn confirm(&self) -> Result<(), String> {
        match self.service.get() {
            Some(service) => service.confirm().await,
            None => Ok(()),
        }
    }

    fn parse(&self, topics: &str) -> Result<Pattern, ItemError> {
        if !self.space.contains(topics) {
            return Err(ItemError::Invalid(format!("{topics:?} is reserved: use another topic")));
        }
        follow::parse(topics)
    }

    async fn service(&self) -> Result<&Arc<Service>, ItemError> {
        // A caller's loop of writes must let the sending task run.
        tokio::task::consume_budget().await;
        let Self { shared, status, is_ephemeral, space, file, .. } = self;
        let start = || Service::start(shared, status, *is_ephemeral, *space, file.get());
        self.service.get_or_try_init(start).await
    }

    /// Creates or replaces this member's item under a key. The draft's headers become its fields.
    ///
    /// Returns when this node has the item. Of rapid writes to one key, other members may see only
    /// the last. The node then follows the topic, for up to seven days after its last write.
    ///
    /// # Errors
    /// An argument is invalid, a limit is reached, the rules deny it, or the node has stopped.
    pub async fn put(
        &self,
        topic: &str,
        key: &str,
        value: impl Into<Draft>,
        ttl: Duration,
    ) -> Result<(), ItemError> {
        let value = value.into();
        let bytes = value.headers.encoded_bytes() + value.payload.len();
        if bytes > self.space.limits.item_bytes {
            return Err(ItemError::TooLarge(bytes));
        } else if !(Duration::from_millis(1)..=TTL_MAX).contains(&ttl) {
            return Err(ItemError::Invalid("the TTL must be between 1 ms and 7 days".into()));
        }
        let (pattern, ttl_ms) = (self.check_write(topic, key)?, ttl.as_millis() as u64);
        self.service().await?.write(&pattern, |it, now| it.put(topic, key, &value, ttl_ms, now))
    }

    /// Deletes this member's item, and returns whether this node held it. An item written before a
    /// restart is deleted even if the node has not fetched it yet.
    ///
    /// # Errors
    /// As [`put`](Self::put).
    pub async fn delete(&self, topic: &str, key: &str) -> Result<bool, ItemError> {
        let pattern = self.check_write(topic, key)?;
        self.service().await?.write(&pattern, |replica, now| replica.delete(topic, key, now))
    }

    fn check_write(&self, topic: &str, key: &str) -> Result<Pattern, ItemError> {
        if Pattern::has_wildcards(topic) {
            return Err(ItemError::Invalid(format!("{topic:?} is a pattern: name a single topic")));
        } else if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(ItemError::Invalid(format!("a key must have 1 to {KEY_BYTES_MAX} bytes")));
        }
        let pattern = self.parse(topic)?;
        access::check_write(&self.shared, topic)?;
        Ok(pattern)
    }

    /// Returns the items on a topic or pattern that match `condition`, which can refer to item
    /// fields and to columns such as `key`, `topic`, `publisher` and `age`.
    ///
    /// A node that does not follow the topic yet fetches it first, for at most `timeout`. It then
    /// follows it for ten minutes, and answers from memory.
    ///
    /// # Errors
    /// The pattern is invalid, a limit is reached, the rules deny it, or the node has stopped.
    pub async fn query(
        &self,
        topics: &str,
        condition: Option<&Filter>,
        timeout: Duration,
    ) -> Result<Answer, ItemError> {
        let reader = self.reader(topics, condition.cloned()).await?;
        let _ = env::timeout(timeout, reader.fetched()).await;
        Ok(reader.snapshot()?.0)
    }

    /// Watches matching items: yields the current ones, then [`ItemEvent::Synced`], then each
    /// change. Topics that are not yet replicated here are first fetched, for at most 10 s.
    ///
    /// # Errors
    /// As [`query`](Self::query).
    pub async fn watch(
        &self,
        topics: &str,
        condition: Option<Filter>,
    ) -> Result<ItemWatch, ItemError> {
        Ok(ItemWatch::new(self.reader(topics, condition).await?))
    }

    async fn reader(
        &self,
        topics: &str,
        condition: Option<Filter>,
    ) -> Result<watch::Reader, ItemError> {
        let pattern = self.parse(topics)?;
        access::check_read(&self.shared, topics)?;
        watch::Reader::new(self.service().await?, pattern, condition)
    }

    /// The current time on the node's skew-corrected wall clock, against which item expiry is
    /// checked.
    #[must_use]
    pub fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.status.borrow().wall()
    }

    /// Returns the item count, memory use and replicated topics of this node's item index.
    #[must_use]
    pub fn stats(&self) -> ItemStats {
        self.service.get().map(|service| service.stats()).unwrap_or_default()
    }

    /// Waits until all writes are in the node's send queue, for at most `limit`. Returns the time
    /// that is left.
    pub(crate) async fn flush(&self, limit: Duration) -> Duration {
        let Some(service) = self.service.get() else { return limit };
        let started = env::Instant::now();
        let _ = env::timeout(limit, service.flush()).await;
        limit.saturating_sub(started.elapsed())
    }
}

// `Node` has these traits. A panic leaves the cell empty, and the state is behind a mutex.
impl std::panic::UnwindSafe for Items {}
impl std::panic::RefUnwindSafe for Items {}

impl fmt::Debug for Items {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Items").finish_non_exhaustive()
    }
}

/// Parses a message between replicas and encodes it again, for the fuzzer.
#[doc(hidden)]
#[must_use]
pub fn reencode(bytes: &[u8]) -> Option<Vec<u8>> {
    message::Message::parse(bytes, &replica::Limits::DEFAULT).ok().map(|message| message.encode())
}
