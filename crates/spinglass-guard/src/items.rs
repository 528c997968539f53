//! Evidence and orders as items. They hold addresses and times, and no text from a log.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use spinglass::items::TTL_MAX;
use spinglass_agent::items::{ItemInfo, ItemWrite};
use spinglass_agent::types::ValueInfo;

use crate::address::Address;
use crate::protocol::{EVIDENCE_TOPIC, ORDERS_TOPIC};

/// The maximum number of login failure timestamps in one published report.
pub(crate) const TIMES_MAX: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OrderKind {
    Ban,
    Pardon,
}

impl OrderKind {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ban => "ban",
            Self::Pardon => "pardon",
        }
    }
}

/// A decoded record that a login guard has published: the login failures of an address, or a manual
/// ban or unban of it.
#[derive(Debug)]
#[non_exhaustive]
pub enum Content<'a> {
    Evidence { rule: &'a str, series: u64, times: Vec<u64> },
    Order { kind: OrderKind, given_ms: u64 },
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Payload {
    failures_ms: Vec<u64>,
    given_ms: Option<u64>,
}

/// Decodes a published item into an address and its failure report, ban or pardon. A malformed
/// report counts as empty, so that it still replaces earlier ones.
pub fn decode(item: &ItemInfo) -> Option<(Address, Content<'_>)> {
    let (word, text) = item.key.split_once(' ')?;
    let Payload { failures_ms: times, given_ms } = payload(item).unwrap_or_default();
    let given_ms = given_ms.unwrap_or(u64::MAX).min(item.updated_ms);
    let (address, content) = match (item.topic.as_str(), word) {
        (ORDERS_TOPIC, "ban") => (text, Content::Order { kind: OrderKind::Ban, given_ms }),
        (ORDERS_TOPIC, "pardon") => (text, Content::Order { kind: OrderKind::Pardon, given_ms }),
        (EVIDENCE_TOPIC, rule) => {
            let (address, series) = text.split_once(' ')?;
            (address, Content::Evidence { rule, series: canonical(series)?, times })
        }
        _ => return None,
    };
    Some((canonical(address)?, content))
}

/// Parses `text` only if it is in canonical form, so that a publisher cannot store one report twice
/// under differently spelled keys.
fn canonical<T: FromStr + ToString>(text: &str) -> Option<T> {
    text.parse().ok().filter(|it: &T| it.to_string() == text)
}

fn payload(item: &ItemInfo) -> Option<Payload> {
    let ValueInfo::Text(json) = &item.payload else { return None };
    serde_json::from_str(json).ok().filter(|it: &Payload| it.failures_ms.len() <= TIMES_MAX)
}

pub(crate) fn evidence(
    rule: &str,
    address: Address,
    series: u64,
    times: &[u64],
    ttl_ms: u64,
) -> ItemWrite {
    let json = serde_json::json!({ "failures_ms": times }).to_string();
    let key = format!("{rule} {address} {series}");
    ItemWrite::Put { topic: EVIDENCE_TOPIC.into(), key, json, ttl_ms }
}

/// Builds the write that publishes a manual ban or unban of `address`. It applies from `given_ms`
/// (by default the time of the write) until its TTL expires.
pub fn order(kind: OrderKind, address: Address, given_ms: Option<u64>, ttl_ms: u64) -> ItemWrite {
    let key = format!("{} {address}", kind.name());
    let json = serde_json::json!({ "given_ms": given_ms }).to_string();
    let ttl_ms = ttl_ms.min(TTL_MAX.as_millis() as u64);
    ItemWrite::Put { topic: ORDERS_TOPIC.into(), key, json, ttl_ms }
}
