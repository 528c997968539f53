//! The tables `journals` and `journal_readers`.

use rusqlite::types::Value as Cell;
use spinglass_agent::journals::{Extent, JournalInfo};

use super::count;
use crate::sql::types::Holds;

pub(super) fn journal_columns() -> Vec<(String, Holds)> {
    vec![
        ("level".into(), Holds::Text),
        ("available".into(), Holds::Bool),
        ("leader".into(), Holds::Text),
        ("holders".into(), Holds::Text),
        ("tolerated_failures".into(), Holds::Int),
        ("first_offset".into(), Holds::Int),
        ("next_offset".into(), Holds::Int),
        ("bytes".into(), Holds::Int),
        ("bytes_max".into(), Holds::Int),
        ("seconds".into(), Holds::Int),
        ("seconds_max".into(), Holds::Int),
    ]
}

pub(super) fn journal_row(journal: JournalInfo) -> Vec<Cell> {
    let leader = journal.holders.iter().find(|holder| holder.state == "leader");
    let holders: Vec<&str> = journal.holders.iter().map(|holder| holder.name.as_str()).collect();
    let of_extent =
        |field: fn(Extent) -> u64| journal.extent.map_or(Cell::Null, |it| count(field(it)));
    vec![
        journal.level.clone().into(),
        journal.available.into(),
        leader.map(|leader| leader.name.clone()).into(),
        holders.join(",").into(),
        count(journal.tolerated_failures as u64),
        of_extent(|it| it.first_offset),
        of_extent(|it| it.next_offset),
        of_extent(|it| it.bytes),
        of_extent(|it| it.bytes_max),
        of_extent(|it| it.seconds),
        of_extent(|it| it.seconds_max),
    ]
}

pub(super) fn reader_columns() -> Vec<(String, Holds)> {
    vec![
        ("level".into(), Holds::Text),
        ("name".into(), Holds::Text),
        ("topics".into(), Holds::Text),
        ("next_offset".into(), Holds::Int),
        ("lag".into(), Holds::Int),
        ("reading".into(), Holds::Bool),
    ]
}

pub(super) fn reader_rows(journal: JournalInfo) -> Vec<Vec<Cell>> {
    let mut rows = Vec::new();
    for reader in journal.readers {
        rows.push(vec![
            journal.level.clone().into(),
            reader.name.into(),
            reader.topics.into(),
            count(reader.next_offset),
            count(reader.lag),
            reader.reading.into(),
        ]);
    }
    rows
}
