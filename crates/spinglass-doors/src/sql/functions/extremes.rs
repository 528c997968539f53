//! `greatest` and `least`, which ignore NULLs, unlike SQLite's `max` and `min` of several values.

use std::cmp::Ordering;
use std::sync::Arc;

use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Cell, ValueRef};
use rusqlite::{Connection, Result};

use super::super::types::{Clock, Moment};
use super::super::vtab::Desk;

pub(super) fn load(connection: &Connection, desk: &Arc<Desk>) -> Result<()> {
    for (name, wanted) in [("greatest", Ordering::Greater), ("least", Ordering::Less)] {
        let desk = Arc::clone(desk);
        connection.create_scalar_function(
            name,
            -1,
            FunctionFlags::SQLITE_UTF8,
            move |context| {
                let clock = desk.run().clock;
                let mut best = 0;
                for at in 1..context.len() {
                    if is_better(context, at, best, wanted, &clock) {
                        best = at;
                    }
                }
                if context.is_empty() { Ok(None) } else { context.get::<Cell>(best).map(Some) }
            },
        )?;
    }
    Ok(())
}

/// Whether argument `at` beats argument `best` as the result of `greatest` or `least`. NULL never
/// wins.
fn is_better(
    context: &Context<'_>,
    at: usize,
    best: usize,
    wanted: Ordering,
    clock: &Clock,
) -> bool {
    match (context.get_raw(at), context.get_raw(best)) {
        (ValueRef::Null, _) => false,
        (_, ValueRef::Null) => true,
        (one, other) => compared(one, other, clock) == wanted,
    }
}

/// Compares numbers as numbers, times as times, and all else by its bytes.
fn compared(one: ValueRef<'_>, other: ValueRef<'_>, clock: &Clock) -> Ordering {
    use ValueRef::{Blob, Integer, Null, Real, Text};
    let real = |value| match value {
        Integer(number) => number as f64,
        Real(number) => number,
        _ => f64::NAN,
    };
    match (one, other) {
        (Integer(one), Integer(other)) => one.cmp(&other),
        (Integer(_) | Real(_), Integer(_) | Real(_)) => real(one).total_cmp(&real(other)),
        (Null | Integer(_) | Real(_), _) => Ordering::Less,
        (_, Null | Integer(_) | Real(_)) => Ordering::Greater,
        (Text(one) | Blob(one), Text(other) | Blob(other)) => {
            let moment = |text| Moment::parse(std::str::from_utf8(text).ok()?, clock);
            match moment(one).zip(moment(other)) {
                Some((one, other)) => one.compare(other, clock),
                None => one.cmp(other),
            }
        }
    }
}
