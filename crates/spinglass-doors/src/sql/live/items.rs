//! The table `items`: fixed columns, then one for each field that a statement has fetched.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::try_join_all;
use rusqlite::types::Value as Cell;
use serde_json::Value as Json;
use spinglass::items::Item;
use spinglass::{Pattern, Row, Time, Value};
use spinglass_agent::items::Listing;
use spinglass_agent::json::row_to_json;
use spinglass_agent::{ErrorKind, Result};

use super::{ATTRIBUTES_MAX, Attributes, Live, Shape, Source, merge, named};
use crate::sql::fleet_tables::FleetTable;
use crate::sql::types::{Holds, cell};

pub(in crate::sql) const SOURCE: Source = Source::FleetTable(FleetTable::Items);
/// The index of the `topic` column in the SQL table `items`.
pub(in crate::sql) const TOPIC: usize = 0;
/// The wildcard pattern that matches all topics.
pub(in crate::sql) const ALL: &str = "#";
/// Maximum number of topics whose items one statement fetches separately. Beyond it, the statement
/// fetches all topics.
pub(in crate::sql) const TOPICS_MAX: usize = 32;

/// A fixed column of the `items` table: its name, its type, and a function that computes its value
/// from an item and the current time.
type Column = (&'static str, Holds, fn(&Item, SystemTime) -> Cell);

const COLUMNS: [Column; 10] = [
    ("topic", Holds::Text, |it, _| Cell::Text(it.topic().into())),
    ("key", Holds::Text, |it, _| Cell::Text(it.key().into())),
    ("publisher", Holds::Text, |it, _| Cell::Text(it.publisher().name.clone())),
    ("age", Holds::Float, |it, now| {
        Cell::Real(now.duration_since(it.updated()).unwrap_or_default().as_millis() as f64 / 1e3)
    }),
    ("updated", Holds::Time, |it, _| time(it.updated())),
    ("expires", Holds::Time, |it, _| time(it.expires())),
    ("publisher_id", Holds::Text, |it, _| Cell::Text(it.publisher().id.to_string())),
    ("certified", Holds::Text, |it, _| it.publisher().certified.clone().into()),
    ("fields", Holds::List, |it, _| Json::Object(row_to_json(&it.fields())).to_string().into()),
    ("payload", Holds::Text, |it, _| match str::from_utf8(it.payload()) {
        Ok(text) => Cell::Text(text.into()),
        Err(_) => Cell::Text(format!("\\x{}", const_hex::encode(it.payload()))),
    }),
];

fn time(at: SystemTime) -> Cell {
    let micros = at.duration_since(UNIX_EPOCH).unwrap_or_default().as_micros();
    cell(&Value::Time(Time(i64::try_from(micros).unwrap_or(i64::MAX))))
}

/// Builds the definition of the `items` table: the fixed columns, then one per field. A field never
/// replaces a fixed column, such as `publisher`.
pub(in crate::sql) fn shape(fields: &[(String, Holds)]) -> Shape {
    let fixed = COLUMNS.iter().map(|(name, holds, _)| ((*name).to_owned(), *holds));
    let fields = fields.iter().filter(|it| COLUMNS.iter().all(|own| own.0 != it.0));
    Shape { name: "items".into(), source: SOURCE, columns: fixed.chain(fields.cloned()).collect() }
}

/// Computes an item's value in `column`. Calls `fields` only if the column is one of the item's
/// fields, not a fixed column.
pub(in crate::sql) fn value<'a>(
    shape: &Shape,
    column: usize,
    item: &Item,
    now: SystemTime,
    fields: impl FnOnce() -> &'a Row,
) -> Cell {
    if let Some((_, _, value)) = COLUMNS.get(column) {
        return value(item, now);
    }
    shape.columns.get(column).and_then(|(name, _)| fields().get(name)).map_or(Cell::Null, cell)
}

/// Converts `topic = text` or `topic LIKE text` to a topic pattern that covers all matching topics.
/// `None` if no topic can match.
pub(in crate::sql) fn pattern(text: &str, is_like: bool) -> Option<String> {
    let wildcard = text.find(['%', '_', '\\']).filter(|_| is_like);
    let (literal, _) = text.split_at(wildcard.unwrap_or(text.len()));
    let (literal, rest) = match wildcard {
        Some(_) => (literal.trim_end_matches(|it| it != '/'), ALL),
        None => (literal, ""),
    };
    (!Pattern::has_wildcards(literal)).then(|| format!("{literal}{rest}"))
}

impl Live {
    /// Concurrently fetches the items that match each topic pattern, and adds columns for their
    /// fields. Skips invalid patterns.
    pub(in crate::sql) fn items(
        &self,
        patterns: &[String],
        within: Duration,
    ) -> Result<Vec<Listing>> {
        let queries = patterns.iter().map(async |pattern| {
            match self.agent.query_items(pattern, None, within).await {
                Err(error) if error.kind() == ErrorKind::Invalid => Ok(None),
                listing => listing.map(Some),
            }
        });
        let listings: Vec<_> = self.wait(try_join_all(queries))?.into_iter().flatten().collect();
        // Decoded outside the lock, which the node's thread takes too.
        let mut fields = Attributes::new();
        for item in listings.iter().flat_map(|listing| &listing.items) {
            merge(&mut fields, named(&item.fields()).map(|(name, value)| (name, Holds::of(value))));
        }
        self.change(|known| {
            for (name, holds) in fields {
                if let Some((_, before)) = known.item_fields.iter_mut().find(|it| it.0 == name) {
                    *before = before.or(holds);
                } else if known.item_fields.len() < ATTRIBUTES_MAX {
                    // At the end, so that the columns of a prepared `SELECT *` keep their places.
                    known.item_fields.push((name, holds));
                }
            }
            true
        });
        Ok(listings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equality_and_like_conditions_convert_to_a_covering_topic_pattern() {
        for (text, is_like, expected) in [
            ("a/b_c", false, Some("a/b_c")),
            ("a/#", false, None),
            ("a/b", true, Some("a/b")),
            ("a/b/%", true, Some("a/b/#")),
            ("a/b_c/d", true, Some("a/#")),
            ("a/b\\%/d", true, Some("a/#")),
            ("a%", true, Some("#")),
        ] {
            assert_eq!(pattern(text, is_like).as_deref(), expected, "{text}");
        }
    }
}
