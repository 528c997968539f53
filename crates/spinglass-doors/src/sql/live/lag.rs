//! The tables `message_history` and `lag`.

use rusqlite::types::Value as Cell;
use spinglass_agent::lag::{LagInfo, ReaderInfo};

use super::count;
use crate::sql::types::Holds;

pub(super) fn history_columns() -> Vec<(String, Holds)> {
    vec![
        ("durable".into(), Holds::Bool),
        ("bytes".into(), Holds::Int),
        ("bytes_max".into(), Holds::Int),
        ("seconds".into(), Holds::Float),
        ("seconds_max".into(), Holds::Int),
        ("undelivered_bytes".into(), Holds::Int),
        ("waits_for".into(), Holds::Text),
    ]
}

pub(super) fn history_row(history: LagInfo) -> Vec<Cell> {
    vec![
        history.durable.into(),
        count(history.bytes),
        count(history.bytes_max),
        history.seconds.into(),
        count(history.seconds_max),
        count(history.undelivered_bytes),
        history.waits_for.into(),
    ]
}

pub(super) fn reader_columns() -> Vec<(String, Holds)> {
    vec![
        ("id".into(), Holds::Text),
        ("name".into(), Holds::Text),
        ("topics".into(), Holds::Text),
        ("bytes".into(), Holds::Int),
        ("seconds".into(), Holds::Float),
        ("state".into(), Holds::Text),
    ]
}

pub(super) fn reader_row(reader: ReaderInfo) -> Vec<Cell> {
    vec![
        reader.id.into(),
        reader.name.into(),
        reader.topics.into(),
        count(reader.bytes),
        reader.seconds.into(),
        reader.state.into(),
    ]
}
