//! The store's status, its keys in pages of bounded size, and a value. No request founds a store.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::response::Response;
use serde::{Deserialize, Serialize};
use spinglass::internal::store_details;
use spinglass::{Entry, STORE_BYTES_MAX, StoreRole};
use spinglass_agent::internal::{KeeperInfo, keepers};
use spinglass_agent::types::EntryInfo;

use super::store::{NoParameters, value_response};
use super::{Api, Problem};

/// Maximum number of keys in one page of a key-value store listing.
const PAGE_KEYS: usize = 200;
/// Maximum number of bytes shown of each value in a paged listing of the key-value store.
const PREVIEW_BYTES: usize = 128;

/// The response body of `/v1/store`: the key-value store's availability and fault tolerance.
#[derive(Debug, Serialize)]
pub(super) struct Status {
    availability: &'static str,
    detail: String,
    /// Whether this agent holds a replica of the key-value store, and so can list keys without
    /// fetching them from other agents.
    replica: bool,
    keepers: usize,
    tolerated_failures: usize,
    keeper_list: Vec<KeeperInfo>,
    #[serde(skip_serializing_if = "Option::is_none")]
    size_bytes: Option<usize>,
    limit_bytes: usize,
}

pub(super) async fn status(
    State(api): State<Api>,
    query: Result<Query<NoParameters>, QueryRejection>,
) -> Result<Json<Status>, Problem> {
    let (details, _) = (store_details(api.agent.store()?), query?);
    let (node, report) = (api.agent.node()?, &details.report);
    Ok(Json(Status {
        availability: report.availability.name(),
        detail: report.reason(),
        replica: matches!(report.role, StoreRole::Keeper | StoreRole::Replica),
        keepers: report.keepers,
        tolerated_failures: report.tolerated_failures,
        keeper_list: keepers(&node, &details).await,
        size_bytes: details.bytes,
        limit_bytes: STORE_BYTES_MAX,
    }))
}

/// Query parameters that select one page of the key-value store's keys.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Selection {
    prefix: String,
    /// The last key of the previous page.
    after: String,
    /// Whether to include internal keys, which begin with `&`. A `prefix` that begins with `&`
    /// implies this.
    internal: bool,
}

/// The response body of `/v1/store/keys`: one page of keys, with previews of their values.
#[derive(Debug, Default, Serialize)]
pub(super) struct Page {
    keys: Vec<Preview>,
    /// The total number of matching keys, across all pages of the listing.
    total: usize,
    more: bool,
}

/// An entry of the key-value store, with its value truncated for a listing.
#[derive(Debug, Serialize)]
struct Preview {
    #[serde(flatten)]
    entry: EntryInfo,
    /// The size of the key's value before truncation, in bytes.
    bytes: usize,
}

impl Preview {
    fn new(key: String, mut entry: Entry) -> Self {
        let bytes = entry.value.len();
        entry.value.truncate(PREVIEW_BYTES);
        // A text that is cut inside a character must not look binary.
        if let Some(error) = std::str::from_utf8(&entry.value).err()
            && bytes > PREVIEW_BYTES
            && error.error_len().is_none()
        {
            entry.value.truncate(error.valid_up_to());
        }
        Self { entry: EntryInfo::new(key, &entry), bytes }
    }
}

pub(super) async fn keys(
    State(api): State<Api>,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<Page>, Problem> {
    let Query(Selection { prefix, after, internal }) = selection?;
    if !api.agent.store_exists()? {
        return Ok(Json(Page::default()));
    }
    let mut entries = api.agent.snapshot(&prefix).await?.entries;
    if !internal && prefix.is_empty() {
        entries.retain(|(key, _)| !key.starts_with('&'));
    }
    let (total, start) = (entries.len(), entries.partition_point(|(key, _)| *key <= after));
    let page = entries.into_iter().skip(start).take(PAGE_KEYS);
    let keys = page.map(|(key, entry)| Preview::new(key, entry)).collect();
    Ok(Json(Page { keys, total, more: total - start > PAGE_KEYS }))
}

/// A key in the query. In a path, browsers and proxies would rewrite `..` or `a//b`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Key {
    key: String,
}

pub(super) async fn value(
    State(api): State<Api>,
    key: Result<Query<Key>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(Key { key }) = key?;
    let entry = if api.agent.store_exists()? { api.agent.get_key(&key).await? } else { None };
    value_response(&key, entry)
}
