//! Attributes that [spell](Value::spelled) a number, such as `0.50` or `01234`.
//!
//! SQLite has no number that keeps its characters. So a column takes one of two forms:
//!
//! - Decimals among numbers are measurements. They are numbers in the statement, and get their
//!   characters back in the result, and where the statement reads them as texts.
//! - In any other column all numbers are texts, which a collation compares as numbers.

use std::cmp::Ordering;
use std::collections::HashMap;
use std::sync::Arc;

use rusqlite::functions::FunctionFlags;
use rusqlite::types::Value as Cell;
use rusqlite::{Connection, Result};
use spinglass::Value;

use super::live::Shape;
use super::types::{Holds, cell};
use super::vtab::Desk;

/// Orders numbers by value, and then by their characters, the usual ones first. Other texts follow.
pub(super) const COLUMN_COLLATION: &str = "numerals";
/// The same for a comparison with a number, which equals all of its spellings.
pub(super) const NUMBER_COLLATION: &str = "numbers";

/// The function that gives a number its characters back. It takes the cell and its column's name.
pub(super) const AS_TYPED: &str = "pg_as_typed";
/// The same for a number that is read as a text, where `2.0` keeps its fraction too.
pub(super) const AS_TYPED_TEXT: &str = "pg_as_typed_text";

pub(super) fn load(connection: &Connection, desk: &Arc<Desk>) -> Result<()> {
    for name in [AS_TYPED, AS_TYPED_TEXT] {
        let desk = Arc::clone(desk);
        connection.create_scalar_function(name, 2, FunctionFlags::SQLITE_UTF8, move |context| {
            let (mut cell, column): (Cell, String) = (context.get(0)?, context.get(1)?);
            let spellings = &desk.run().spellings;
            spellings.restore(&column, &mut cell);
            if name == AS_TYPED_TEXT && spellings.0.contains_key(&column) {
                to_text(&mut cell);
            }
            Ok(cell)
        })?;
    }
    connection.create_collation(NUMBER_COLLATION, by_value)?;
    connection.create_collation(COLUMN_COLLATION, |one, other| {
        // The usual spellings of a number, such as `2` and `2.0`, are equal.
        let spelling = |text: &str| is_spelled_number(text).then(|| text.to_owned());
        by_value(one, other).then_with(|| spelling(one).cmp(&spelling(other)))
    })
}

fn by_value(one: &str, other: &str) -> Ordering {
    match (number(one), number(other)) {
        (Some(Cell::Integer(one)), Some(Cell::Integer(other))) => one.cmp(&other),
        (Some(one), Some(other)) => {
            real(&one).partial_cmp(&real(&other)).unwrap_or(Ordering::Equal)
        }
        (Some(_), None) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
        (None, None) => one.cmp(other),
    }
}

/// Reads a number in any spelling.
pub(super) fn number(text: &str) -> Option<Cell> {
    let value = Value::of_text(text);
    let value = value.spelled().unwrap_or(value);
    matches!(value, Value::Int(_) | Value::Float(_)).then(|| cell(&value))
}

/// Whether a text would lose characters as a number.
pub(super) fn is_spelled_number(text: &str) -> bool {
    matches!(Value::text(text).spelled(), Some(Value::Int(_) | Value::Float(_)))
}

const fn real(cell: &Cell) -> Option<f64> {
    match cell {
        Cell::Integer(number) => Some(*number as f64),
        Cell::Real(number) => Some(*number),
        _ => None,
    }
}

/// Returns the type of a column that has only this attribute; `None` for NULL.
pub(super) fn holds(value: &Value) -> Option<Holds> {
    let (Some(text), Some(spelled)) = (value.as_text(), value.spelled()) else {
        return Holds::of(value);
    };
    let is_padded =
        text.trim_start_matches('-').strip_prefix('0').is_some_and(|it| !it.starts_with('.'));
    let has_fraction = text.contains('.') || text.contains("e-");
    Some(match spelled {
        Value::Bool(_) => Holds::Bool,
        _ if has_fraction && !is_padded && !text.starts_with('+') => Holds::Decimals,
        _ => Holds::Numerals,
    })
}

/// The characters of the numbers that a statement has read, by column and by the number's bits.
#[derive(Debug, Default)]
pub(super) struct Spellings(HashMap<String, HashMap<u64, Option<String>>>);

impl Spellings {
    /// Gives the cells of fetched rows the form of their columns. Returns the columns of numbers
    /// that must become texts, since they have one number in two spellings.
    pub(super) fn convert(&mut self, shape: &Shape, rows: &mut [Vec<Cell>]) -> Vec<String> {
        let mut ambiguous = Vec::new();
        for (at, (name, holds)) in shape.columns.iter().enumerate() {
            let cells = rows.iter_mut().filter_map(|row| row.get_mut(at));
            match holds {
                Holds::Decimals | Holds::Numerals => {
                    for cell in cells {
                        to_text(cell);
                    }
                }
                Holds::Bool => {
                    for cell in cells {
                        to_truth(cell);
                    }
                }
                Holds::Float if !self.read_numbers(name, cells) => ambiguous.push(name.clone()),
                _ => (),
            }
        }
        ambiguous
    }

    /// Turns texts into numbers. Returns whether each number has one spelling.
    fn read_numbers<'a>(&mut self, name: &str, cells: impl Iterator<Item = &'a mut Cell>) -> bool {
        let (spellings, mut is_unique) = (self.0.entry(name.to_owned()).or_default(), true);
        for cell in cells {
            let mut spelling = None;
            if let Cell::Text(text) = cell
                && let Some(number) = number(text)
            {
                spelling = Some(std::mem::take(text));
                *cell = number;
            }
            if let Some(number) = real(cell) {
                let known = spellings.entry(number.to_bits()).or_insert_with(|| spelling.clone());
                is_unique &= *known == spelling;
            }
        }
        is_unique
    }

    /// Gives a cell of the result its characters back. `name` is the column that it comes from.
    pub(super) fn restore(&self, name: &str, cell: &mut Cell) {
        let spelling = real(cell).and_then(|it| self.0.get(name)?.get(&it.to_bits())?.clone());
        if let Some(text) = spelling {
            *cell = Cell::Text(text);
        }
    }
}

fn to_text(cell: &mut Cell) {
    match *cell {
        Cell::Integer(number) => *cell = Cell::Text(number.to_string()),
        Cell::Real(number) => *cell = Cell::Text(Value::float(number).to_string()),
        _ => (),
    }
}

fn to_truth(own: &mut Cell) {
    if let Cell::Text(text) = own
        && let Some(truth @ Value::Bool(_)) = Value::text(text).spelled()
    {
        *own = cell(&truth);
    }
}
