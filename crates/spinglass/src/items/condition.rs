//! A condition on items. It sees their fields, and the columns of the SQL table `items`.

use std::time::{SystemTime, UNIX_EPOCH};

use super::Item;
use crate::{Filter, Name, Time, Value};

/// A built-in column for item filters: its name, and a function that computes its value from an
/// item and the current time.
type Column = (&'static str, fn(&Item, SystemTime) -> Value);

const COLUMNS: [Column; 9] = [
    ("topic", |it, _| Value::text(it.topic())),
    ("key", |it, _| Value::text(it.key())),
    ("publisher", |it, _| Value::text(&it.publisher().name)),
    ("publisher_id", |it, _| Value::text(&it.publisher().id.to_string())),
    ("certified", |it, _| it.publisher().certified.as_deref().map_or(Value::Null, Value::text)),
    ("age", |it, now| {
        Value::float(now.duration_since(it.updated()).unwrap_or_default().as_secs_f64())
    }),
    ("updated", |it, _| time(it.updated())),
    ("expires", |it, _| time(it.expires())),
    ("payload", |it, _| text_or_hex(it.payload())),
];

fn time(at: SystemTime) -> Value {
    let micros = at.duration_since(UNIX_EPOCH).unwrap_or_default().as_micros();
    Value::Time(Time(i64::try_from(micros).unwrap_or(i64::MAX)))
}

fn text_or_hex(bytes: &[u8]) -> Value {
    match str::from_utf8(bytes) {
        Ok(text) => Value::text(text),
        Err(_) => Value::text(&format!("\\x{}", const_hex::display(bytes))),
    }
}

pub(super) struct Condition {
    filter: Filter,
    /// The built-in columns whose names occur in the filter's SQL. The others need not be computed.
    columns: Vec<Column>,
}

impl Condition {
    pub(super) fn new(filter: Filter) -> Self {
        let text = filter.sql().to_ascii_lowercase();
        Self { filter, columns: COLUMNS.into_iter().filter(|it| text.contains(it.0)).collect() }
    }

    /// Whether `item` satisfies the filter. An item field shadows a built-in column of the same
    /// name, because existing programs filter on such fields.
    pub(super) fn matches(&self, item: &Item, now: SystemTime) -> bool {
        let fields = item.fields();
        if self.columns.is_empty() {
            return self.filter.matches(&fields);
        }
        let columns = self.columns.iter().filter(|(name, _)| fields.get(name).is_none());
        let columns =
            columns.filter_map(|(name, value)| Some((Name::new(name)?, value(item, now))));
        let fields = fields.iter().map(|(name, value)| (name.clone(), value.clone()));
        self.filter.matches(&fields.chain(columns).collect())
    }
}
