//! Prepared statements, and portals: statements with their parameters, whose rows a client fetches
//! in parts. A cursor in SQL is a portal, too.

use std::collections::HashMap;
use std::mem::size_of;

use pgwire::api::Type;
use pgwire::api::portal::Format;
use rusqlite::types::Value as Cell;

use super::engine::{Outcome, RowsCharge};
use super::error::PgError;
use super::lexer::Token;
use super::quota::Reservation;
use super::statement::Parsed;

/// A statement prepared by `Parse` or `PREPARE`, with its parameter types and its memory
/// reservation.
#[derive(Debug)]
pub(super) struct Prepared {
    /// The parsed statement, or `None` if the query string was empty.
    pub(super) parsed: Option<Parsed>,
    /// The types of the statement's parameters. They stay as they were described to the client.
    pub(super) wanted: Vec<Wanted>,
    #[expect(dead_code, reason = "its quota is freed when it is dropped")]
    pub(super) held: Reservation,
}

/// The type that a prepared statement expects for one of its parameters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Wanted {
    /// The parameter's PostgreSQL type, or `UNKNOWN` if the client did not declare it and the
    /// statement does not imply it.
    pub(super) of: Type,
    /// Whether an `UPDATE` assigns the parameter to an attribute, which accepts a value of any
    /// type.
    pub(super) is_assigned: bool,
    /// Whether only that attribute's column gives it a type.
    pub(super) is_implied_by_column: bool,
}

/// The memory that a statement's tokens take, in bytes.
pub(super) fn bytes_of(tokens: &[Token]) -> usize {
    /// The minimum size of a string's heap allocation, in bytes, assumed for memory accounting.
    const TEXT_BYTES_LEAST: usize = 16;
    tokens.iter().map(|it| size_of::<Token>() + it.text.len().max(TEXT_BYTES_LEAST)).sum()
}

/// A PostgreSQL portal or cursor: a statement with its bound parameters and, once it has run, its
/// unfetched rows.
#[derive(Debug)]
pub(super) struct Portal {
    /// The statement. `None` if its text was empty.
    pub(super) parsed: Option<Parsed>,
    /// The statement's parameters, until it runs.
    pub(super) parameters: Option<Vec<Cell>>,
    pub(super) format: Format,
    /// The remaining rows, after the statement has run.
    pub(super) rows: Option<Rows>,
    /// Whether the portal outlives its transaction.
    pub(super) is_held: bool,
    #[expect(dead_code, reason = "its quota is freed when it is dropped")]
    pub(super) held: Option<Reservation>,
}

/// Rows that the client has not fetched yet.
#[derive(Debug)]
pub(super) struct Rows {
    pub(super) columns: Vec<(String, Type)>,
    pub(super) rows: std::vec::IntoIter<Vec<Cell>>,
    /// The command tag for the `CommandComplete` message, such as `SELECT`.
    pub(super) tag: &'static str,
    charge: Option<RowsCharge>,
}

impl Rows {
    pub(super) fn new(outcome: Outcome, tag: &'static str) -> Self {
        let Outcome { columns, rows, charge, .. } = outcome;
        Self { columns, rows: rows.into_iter(), tag, charge }
    }

    /// Rearranges the rows to match the columns described to the client earlier, since `*` may
    /// expand to different columns by now.
    pub(super) fn conform_to(&mut self, described: &[(String, Type)]) {
        let present = std::mem::replace(&mut self.columns, described.to_vec());
        let mut names: Vec<_> = present.iter().map(|(name, _)| Some(name)).collect();
        // A name that occurs twice takes its columns in order.
        let position = |(name, _): &(String, Type)| {
            names.iter_mut().position(|it| it.take_if(|it| *it == name).is_some())
        };
        let positions: Vec<_> = described.iter().map(position).collect();
        let is_in_place = |(at, found): (usize, &Option<usize>)| found.is_none_or(|it| it == at);
        if present.len() == described.len() && positions.iter().enumerate().all(is_in_place) {
            return;
        }
        for row in self.rows.as_mut_slice() {
            let mut take = |at: usize| std::mem::replace(&mut row[at], Cell::Null);
            *row = positions.iter().map(|at| at.map_or(Cell::Null, &mut take)).collect();
        }
    }

    /// Returns the next row. Once the rows run out, releases their part of the memory quota that
    /// all clients share.
    pub(super) fn next(&mut self) -> Option<Vec<Cell>> {
        let row = self.rows.next();
        if row.is_none() {
            (self.rows, self.charge) = (Vec::new().into_iter(), None);
        }
        row
    }
}

/// A session's portals by name. A new portal without a name replaces the last one without a name.
#[derive(Debug, Default)]
pub(super) struct Portals {
    by_name: HashMap<String, Numbered>,
    made: u64,
}

#[derive(Debug)]
struct Numbered {
    number: u64,
    /// Whether the transaction that created the portal is still open.
    is_new: bool,
    portal: Portal,
}

impl Portals {
    /// The sequence number that the next portal will get. A savepoint records it, so that a
    /// rollback can close later portals.
    pub(super) const fn next_number(&self) -> u64 {
        self.made
    }

    pub(super) fn add(&mut self, name: &str, portal: Portal) -> Result<(), PgError> {
        if !name.is_empty() && self.by_name.contains_key(name) {
            return Err(PgError::new("42P03", &format!("cursor \"{name}\" already exists")));
        }
        let number = self.made;
        self.made += 1;
        self.by_name.insert(name.into(), Numbered { number, is_new: true, portal });
        Ok(())
    }

    pub(super) fn get(&mut self, name: &str) -> Result<&mut Portal, PgError> {
        let found = self.by_name.get_mut(name).map(|it| &mut it.portal);
        found.ok_or_else(|| {
            PgError::new("34000", &format!("cursor \"{name}\" does not exist"))
                .with_hint("cursors end with their transaction, unless DECLAREd WITH HOLD")
        })
    }

    /// Closes a portal. Returns whether there was one.
    pub(super) fn close(&mut self, name: &str) -> bool {
        self.by_name.remove(name).is_some()
    }

    pub(super) fn close_all(&mut self) {
        self.by_name.clear();
    }

    /// Closes the portals created since a savepoint: those whose sequence number is at least
    /// `number`.
    pub(super) fn go_back(&mut self, number: u64) {
        self.by_name.retain(|_, it| it.number < number);
    }

    /// Ends a transaction. Only cursors WITH HOLD remain, and new ones only if the transaction
    /// commits.
    pub(super) fn end(&mut self, is_committed: bool) {
        self.by_name.retain(|_, it| it.portal.is_held && (is_committed || !it.is_new));
        for it in self.by_name.values_mut() {
            it.is_new = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn portal(is_held: bool) -> Portal {
        let format = Format::UnifiedText;
        Portal { parsed: None, parameters: None, format, rows: None, is_held, held: None }
    }

    #[test]
    fn sql_cursors_close_with_their_transaction_or_savepoint_unless_declared_with_hold() {
        let mut portals = Portals::default();
        portals.add("held", portal(true)).unwrap();
        portals.add("short", portal(false)).unwrap();
        assert_eq!(portals.add("short", portal(false)).unwrap_err().code, "42P03");
        portals.add("", portal(false)).unwrap();
        portals.add("", portal(false)).unwrap();
        portals.end(true);
        assert!(portals.get("held").is_ok() && portals.get("").is_err());
        let savepoint = portals.next_number();
        portals.add("late", portal(true)).unwrap();
        portals.go_back(savepoint);
        assert_eq!(portals.get("late").unwrap_err().code, "34000");
        portals.add("late", portal(true)).unwrap();
        portals.end(false);
        assert!(portals.get("late").is_err() && portals.close("held"));
    }
}
