//! Items: put, delete, query and watch, and their forms in JSON.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::items::{
    Answer, ITEM_BYTES_MAX, Item, ItemError, ItemEvent, ItemStats, ItemWatch, Items,
};
use spinglass::{Draft, Filter, Name, Row};

use crate::attributes::unsaved;
use crate::budget::Charge;
use crate::json::{Members, of_raw_json, row_to_json};
use crate::types::ValueInfo;
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// How long an item query waits by default to fetch a topic that the agent does not replicate yet.
pub const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// The upper limit on how long a query for replicated items may wait for them to be fetched.
pub const QUERY_TIMEOUT_MAX: Duration = Duration::from_secs(60);
/// The warning shown with the result of an item query that may be missing items.
pub const INCOMPLETE: &str = "items may be missing: the agent is still fetching them, is cut off \
    from the other members, or has a full index";

/// A put or delete of one of the agent's items (keyed records that expire).
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[doc(hidden)]
#[non_exhaustive]
pub enum ItemWrite {
    /// Create or replace an item. The JSON object in `json` becomes its payload, and the object's
    /// scalar members its fields.
    Put {
        topic: String,
        key: String,
        json: String,
        ttl_ms: u64,
    },
    Delete {
        topic: String,
        key: String,
    },
}

impl Agent {
    /// Applies puts and deletes in order, and saves them together. A refused write does not stop
    /// the others. Its result is `false` for the deletion of an item that does not exist.
    #[doc(hidden)]
    pub async fn write_items(
        &self,
        caller: &Caller,
        writes: Vec<ItemWrite>,
    ) -> Result<Vec<Result<bool>>> {
        caller.authorize(Permission::Write)?;
        let (items, mut results) = (self.items()?, Vec::new());
        for write in writes {
            match apply(&items, write).await {
                Err(error) if error.kind() == ErrorKind::Closed => return Err(error),
                result => results.push(result),
            }
        }
        if let Err(reason) = items.confirm().await {
            for result in results.iter_mut().filter(|result| result.is_ok()) {
                *result = Err(unsaved(reason.clone()));
            }
        }
        Ok(results)
    }

    /// Creates or replaces this agent's item (a replicated record that expires after `ttl`) under
    /// `topic` and `key`.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, a limit is reached, or the disk has failed.
    pub async fn put_item(
        &self,
        caller: &Caller,
        topic: &str,
        key: &str,
        value: Draft,
        ttl: Duration,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let items = self.items()?;
        items.put(topic, key, value, ttl).await?;
        items.confirm().await.map_err(unsaved)
    }

    /// Deletes the item that this agent has published under `topic` and `key`. Returns whether the
    /// agent held it.
    ///
    /// # Errors
    /// As [`put_item`](Self::put_item).
    pub async fn delete_item(&self, caller: &Caller, topic: &str, key: &str) -> Result<bool> {
        caller.authorize(Permission::Write)?;
        let items = self.items()?;
        let was_held = items.delete(topic, key).await?;
        items.confirm().await.map_err(unsaved)?;
        Ok(was_held)
    }

    /// Returns the replicated items on `topics` that match `condition`. If a topic must first be
    /// fetched, waits up to `timeout`, capped at [`QUERY_TIMEOUT_MAX`].
    ///
    /// # Errors
    /// The rules deny it, an argument is invalid, the agent follows too many topics, or its
    /// budget has no room.
    pub async fn query_items(
        &self,
        topics: &str,
        condition: Option<&str>,
        timeout: Duration,
    ) -> Result<Listing> {
        let (handle, condition) = (self.items()?, parse_condition(condition)?);
        let Answer { items, complete, .. } =
            handle.query(topics, condition.as_ref(), timeout.min(QUERY_TIMEOUT_MAX)).await?;
        let charge = self.budget().charge(items.capacity() * size_of::<Item>())?;
        Ok(Listing { items, complete, now: handle.now(), charge })
    }

    /// Watches the items on `topics` that match `condition`. The feed reports the current matches,
    /// then [`ItemUpdate::Synced`], then each change.
    ///
    /// # Errors
    /// As [`query_items`](Self::query_items).
    pub async fn watch_items(&self, topics: &str, condition: Option<&str>) -> Result<ItemFeed> {
        let items = self.items()?;
        let watch = items.watch(topics, parse_condition(condition)?).await?;
        Ok(ItemFeed { watch, items, charge: self.budget().account() })
    }

    /// Returns the size of the agent's item index, and the topics whose items it replicates.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn item_stats(&self) -> Result<ItemStats> {
        Ok(self.items()?.stats())
    }

    fn items(&self) -> Result<Items> {
        Ok(self.node()?.items())
    }
}

async fn apply(items: &Items, write: ItemWrite) -> Result<bool> {
    match write {
        ItemWrite::Put { topic, key, json, ttl_ms } => {
            let (value, _) = parse_object(json.as_bytes())?;
            items.put(&topic, &key, value, Duration::from_millis(ttl_ms)).await?;
            Ok(true)
        }
        ItemWrite::Delete { topic, key } => Ok(items.delete(&topic, &key).await?),
    }
}

fn parse_condition(text: Option<&str>) -> Result<Option<Filter>> {
    let invalid = |error| Error::invalid(format!("invalid condition: {error}"));
    text.map(Filter::parse).transpose().map_err(invalid)
}

/// Parses a JSON object into an item's value: the text becomes the payload, and its scalar
/// properties with valid names become fields. Also returns the parsed object.
///
/// # Errors
/// The text is not a JSON object, or the item would be too large.
pub fn parse_object(text: &[u8]) -> Result<(Draft, Members)> {
    let not_text = || Error::invalid("invalid JSON: it must be text in UTF-8");
    let text = spinglass::internal::text_of(text).map_err(|_| not_text())?;
    let text = text.as_bytes().trim_ascii();
    if text.len() > ITEM_BYTES_MAX {
        return Err(ItemError::TooLarge(text.len()).into());
    }
    if text.contains(&0) {
        return Err(not_text());
    }
    let members: Members = match serde_json::from_slice(text) {
        Ok(members) => members,
        Err(error) if error.is_data() => {
            return Err(Error::invalid("an item must be a JSON object"));
        }
        Err(error) => return Err(Error::invalid(format!("invalid JSON: {error}"))),
    };
    let scalars = members.iter().filter(|(_, value)| !value.get().starts_with('['));
    let headers: Row =
        scalars.filter_map(|(name, value)| Name::new(name).zip(of_raw_json(value).ok())).collect();
    let bytes = headers.encoded_bytes() + text.len();
    if bytes > ITEM_BYTES_MAX {
        return Err(ItemError::TooLarge(bytes).into());
    }
    Ok((Draft { headers, payload: text.to_vec().into() }, members))
}

/// The items that match a query, and whether that result is known to be complete.
#[derive(Debug)]
#[non_exhaustive]
pub struct Listing {
    /// The matches, sorted by topic and key.
    pub items: Vec<Item>,
    /// Whether the agent had received all items announced by reachable members, so that none of
    /// theirs is missing from the result.
    pub complete: bool,
    /// The time at which the query was answered, on the same clock as the items' expiry times.
    pub now: SystemTime,
    /// The memory of `items`. Keep it for as long as those.
    pub charge: Charge,
}

/// The JSON form of one version of an item, which is a keyed record that expires.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ItemInfo {
    /// The name of the topic on which the item was published.
    pub topic: String,
    /// The key that identifies the item among its publisher's items on the topic.
    pub key: String,
    /// The publisher's name. Without certificates, any member can claim any name.
    pub publisher: String,
    /// The publisher's member id.
    pub publisher_id: String,
    /// The SPIFFE ID in the publisher's certificate, if the fleet uses certificates.
    pub certified: Option<String>,
    /// When the item was put, in milliseconds since 1970.
    pub updated_ms: u64,
    /// When the item expires, in milliseconds since 1970.
    pub expires_ms: u64,
    /// Seconds since the item was put, by the agent's corrected clock.
    pub age: f64,
    /// Seconds until the item expires, by the agent's corrected clock.
    pub expires_in: f64,
    /// The item's named fields, on which query conditions can filter.
    pub fields: Map<String, Json>,
    /// The item's payload: as text if it is valid UTF-8, otherwise as hexadecimal.
    #[serde(flatten)]
    pub payload: ValueInfo,
}

impl ItemInfo {
    /// Converts an item to its JSON form, with its age and remaining lifetime measured at `now`.
    #[must_use]
    pub fn new(item: &Item, now: SystemTime) -> Self {
        let [updated_ms, expires_ms, now_ms] = [item.updated(), item.expires(), now]
            .map(|time| time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64);
        let publisher = item.publisher();
        Self {
            topic: item.topic().into(),
            key: item.key().into(),
            publisher: publisher.name.clone(),
            publisher_id: publisher.id.to_string(),
            certified: publisher.certified.clone(),
            updated_ms,
            expires_ms,
            age: now_ms.saturating_sub(updated_ms) as f64 / 1e3,
            expires_in: expires_ms.saturating_sub(now_ms) as f64 / 1e3,
            fields: row_to_json(&item.fields()),
            payload: ValueInfo::new(item.payload()),
        }
    }
}

/// An event from an `ItemFeed`: a change in the set of items that match the watch, or a sync
/// marker.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "event")]
#[non_exhaustive]
pub enum ItemUpdate {
    /// An item has started to match the watch's topics and condition.
    Entered(ItemInfo),
    /// A matching item was put again, and still matches.
    Changed(ItemInfo),
    /// An item was deleted, has expired or no longer matches. This is its last reported version.
    Left(ItemInfo),
    /// Marks that the watch has reported all currently matching items. It is sent again whenever
    /// its `complete` flag changes.
    Synced {
        /// Whether the agent has received all items announced by reachable members; see
        /// [`Listing::complete`].
        complete: bool,
    },
}

impl ItemUpdate {
    /// Returns the variant's name as it appears in the JSON `event` field, such as `entered`.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Entered(_) => "entered",
            Self::Changed(_) => "changed",
            Self::Left(_) => "left",
            Self::Synced { .. } => "synced",
        }
    }
}

/// A stream of changes to the items that match a watch's topics and condition. It does not keep the
/// node alive.
#[derive(Debug)]
pub struct ItemFeed {
    watch: ItemWatch,
    items: Items,
    charge: Charge,
}

impl ItemFeed {
    /// Waits for the next update about the watched items. Cancel-safe.
    ///
    /// # Errors
    /// The watch has ended: the agent is shutting down, or has no room for the pattern or its
    /// items.
    pub async fn next(&mut self) -> Result<ItemUpdate> {
        loop {
            let event = self.watch.next().await?;
            self.charge.resize(self.watch.memory())?;
            let info = |item| ItemInfo::new(&item, self.items.now());
            return Ok(match event {
                ItemEvent::Entered(item) => ItemUpdate::Entered(info(item)),
                ItemEvent::Changed(item) => ItemUpdate::Changed(info(item)),
                ItemEvent::Left(item) => ItemUpdate::Left(info(item)),
                ItemEvent::Synced { complete } => ItemUpdate::Synced { complete },
                _ => continue,
            });
        }
    }
}
