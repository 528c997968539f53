//! Evidence and orders as items. They hold addresses and times, and no text from a log.

use serde::{Deserialize, Serialize};
use spinglass_agent::items::ItemInfo;
use spinglass_agent::types::ValueInfo;

use super::address::Address;
use crate::socket::guard::{EVIDENCE_TOPIC, ORDERS_TOPIC};
use crate::socket::items::ItemWrite;

/// The most failure times in one item.
pub(super) const TIMES_MAX: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OrderKind {
    Ban,
    Pardon,
}

impl OrderKind {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Ban => "ban",
            Self::Pardon => "pardon",
        }
    }
}

/// The statement of an item about an address.
#[derive(Debug)]
pub(crate) enum Content<'a> {
    Evidence { rule: &'a str, times: Vec<u64> },
    Order(OrderKind),
}

#[derive(Deserialize)]
struct Payload {
    failures_ms: Vec<u64>,
}

/// Decodes an item. A malformed payload has no failures, so that it still replaces earlier ones.
pub(crate) fn decode(item: &ItemInfo) -> Option<(Address, Content<'_>)> {
    let (word, text) = item.key.split_once(' ')?;
    // With a second spelling, a publisher would have two items for one address.
    let address = text.parse().ok().filter(|it: &Address| it.to_string() == text)?;
    let content = match (item.topic.as_str(), word) {
        (ORDERS_TOPIC, "ban") => Content::Order(OrderKind::Ban),
        (ORDERS_TOPIC, "pardon") => Content::Order(OrderKind::Pardon),
        (EVIDENCE_TOPIC, rule) => {
            Content::Evidence { rule, times: times(item).unwrap_or_default() }
        }
        _ => return None,
    };
    Some((address, content))
}

fn times(item: &ItemInfo) -> Option<Vec<u64>> {
    let ValueInfo::Text(json) = &item.payload else { return None };
    let Payload { failures_ms } = serde_json::from_str(json).ok()?;
    (failures_ms.len() <= TIMES_MAX).then_some(failures_ms)
}

pub(super) fn evidence(rule: &str, address: Address, times: &[u64], ttl_ms: u64) -> ItemWrite {
    let json = serde_json::json!({ "failures_ms": times }).to_string();
    ItemWrite::Put { topic: EVIDENCE_TOPIC.into(), key: format!("{rule} {address}"), json, ttl_ms }
}

/// An order dates from the time of its item, and ends with it.
pub(crate) fn order(kind: OrderKind, address: Address, ttl_ms: u64) -> ItemWrite {
    let key = format!("{} {address}", kind.name());
    ItemWrite::Put { topic: ORDERS_TOPIC.into(), key, json: "{}".into(), ttl_ms }
}
