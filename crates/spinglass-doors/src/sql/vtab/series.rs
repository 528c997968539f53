//! `generate_series(start, stop [, step])`: numbers, or times with an interval between them.
//!
//! The version in `rusqlite` only supports numbers, and panics where a series passes the largest
//! one.

use std::borrow::Cow;
use std::ffi::{CStr, c_int};
use std::sync::Arc;

use rusqlite::types::{FromSql as _, Value as Cell};
use rusqlite::vtab::{
    Context, Filters, IndexConstraintOp, IndexInfo, Module, VTab, VTabConnection, VTabCursor,
    sqlite3_vtab, sqlite3_vtab_cursor,
};
use rusqlite::{Connection, Result};

use super::{Desk, failed};
use crate::sql::types::{Clock, Moment, Span};

/// The default upper bound of an integer `generate_series` that has no `stop` argument.
const STOP: i64 = 0xffff_ffff;
/// The cost reported to SQLite's query planner for a `generate_series` scan whose bounds are
/// unknown.
const COST_UNKNOWN: f64 = 1e12;

/// Registers the table-valued function `generate_series`.
pub(super) fn load(connection: &Connection, desk: Arc<Desk>) -> Result<()> {
    const MODULE: Module<Series> = Module::eponymous_only_module();
    connection.create_module(c"generate_series", &MODULE, Some(desk))
}

#[repr(C)]
#[derive(Debug)]
struct Series {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab,
    desk: Arc<Desk>,
}

// SAFETY: only SQLite uses the pointers in `base`, from the thread that holds the connection.
unsafe impl Send for Series {}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTab for Series {
    type Aux = Arc<Desk>;
    type Cursor<'vtab> = Cursor;

    fn connect(
        _: &mut VTabConnection,
        desk: Option<&Arc<Desk>>,
        _: &str,
        _: &str,
        _: &str,
        _: &[&str],
    ) -> Result<(Cow<'static, CStr>, Self)> {
        let desk = desk.ok_or_else(|| failed("a table without an agent"))?;
        let series = Self { base: sqlite3_vtab::default(), desk: Arc::clone(desk) };
        let columns = c"CREATE TABLE x(value, start HIDDEN, stop HIDDEN, step HIDDEN)";
        Ok((Cow::Borrowed(columns), series))
    }

    /// Plans a scan of `generate_series`: passes its arguments, which SQLite presents as
    /// constraints on hidden columns, to the cursor. The index number has a bit for each one given.
    fn best_index(&self, info: &mut IndexInfo) -> Result<bool> {
        let mut found = [None; 3];
        for (at, constraint) in info.constraints().enumerate() {
            let argument = usize::try_from(constraint.column() - 1).ok();
            let Some(argument) = argument.and_then(|it| found.get_mut(it)) else { continue };
            if constraint.operator() != IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_EQ {
                continue;
            }
            if !constraint.is_usable() {
                return Ok(false);
            }
            *argument = Some(at);
        }
        let (mut plan, mut count) = (0, 0);
        for (argument, at) in found.into_iter().enumerate() {
            let Some(at) = at else { continue };
            (plan, count) = (plan | 1 << argument, count + 1);
            let mut usage = info.constraint_usage(at);
            usage.set_argv_index(count);
            usage.set_omit(true);
        }
        info.set_estimated_cost(if count < 2 { COST_UNKNOWN } else { 2.0 });
        info.set_idx_num(plan);
        Ok(true)
    }

    fn open(&self) -> Result<Cursor> {
        Ok(Cursor {
            base: sqlite3_vtab_cursor::default(),
            desk: Arc::clone(&self.desk),
            steps: Steps::Over,
            row: 0,
        })
    }
}

#[repr(C)]
#[derive(Debug)]
struct Cursor {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab_cursor,
    desk: Arc<Desk>,
    steps: Steps,
    row: i64,
}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTabCursor for Cursor {
    fn filter(&mut self, plan: c_int, _: Option<&CStr>, values: &Filters<'_>) -> Result<()> {
        let mut arguments = [None, None, None];
        let given = arguments.iter_mut().enumerate().filter(|(at, _)| plan & (1 << at) != 0);
        for ((_, argument), value) in given.zip(values.iter()) {
            *argument = Some(Cell::column_result(value)?);
        }
        let clock = self.desk.run().clock;
        (self.steps, self.row) = (Steps::new(arguments, clock).map_err(failed)?, 1);
        Ok(())
    }

    fn next(&mut self) -> Result<()> {
        self.steps = self.steps.next();
        self.row = self.row.saturating_add(1);
        Ok(())
    }

    fn eof(&self) -> bool {
        matches!(self.steps, Steps::Over)
    }

    fn column(&self, context: &mut Context, column: c_int) -> Result<()> {
        match self.steps {
            Steps::Numbers { at, .. } if column == 0 => context.set_result(at),
            Steps::Times { at, .. } if column == 0 => context.set_result(at.to_string()),
            _ => context.set_result(Cell::Null),
        }
    }

    fn rowid(&self) -> Result<i64> {
        Ok(self.row)
    }
}

/// The iteration state of a `generate_series` scan: its current value, end and step.
#[derive(Debug, Clone, Copy)]
enum Steps {
    Numbers { at: i64, stop: i64, step: i64 },
    Times { at: Moment, stop: Moment, step: Span, clock: Clock },
    Over,
}

impl Steps {
    fn new(arguments: [Option<Cell>; 3], clock: Clock) -> Result<Self, &'static str> {
        if arguments.contains(&Some(Cell::Null)) {
            return Ok(Self::Over);
        }
        let numbers = arguments.each_ref().map(|argument| match argument {
            None => Some(None),
            Some(Cell::Integer(number)) => Some(Some(*number)),
            Some(Cell::Text(text)) => text.trim().parse().ok().map(Some),
            Some(Cell::Real(number)) if number.fract() == 0.0 => Some(Some(*number as i64)),
            Some(_) => None,
        });
        let series = if let [Some(start), Some(stop), Some(step)] = numbers {
            let (start, stop) = (start.unwrap_or(0), stop.unwrap_or(STOP));
            Self::Numbers { at: start, stop, step: step.unwrap_or(1) }
        } else {
            let [Some(Cell::Text(start)), Some(Cell::Text(stop)), Some(Cell::Text(step))] =
                &arguments
            else {
                return Err("generate_series takes whole numbers, or two times and an interval");
            };
            let time = |text: &str| Moment::parse(text, &clock)?.at(&clock).map(Moment::At);
            let ends = time(start).zip(time(stop)).filter(|(start, _)| start.is_finite());
            let ((at, stop), step) = ends
                .zip(Span::parse(step))
                .ok_or("generate_series takes whole numbers, or two times and an interval")?;
            Self::Times { at, stop, step, clock }
        };
        let stands = match series {
            Self::Numbers { step, .. } => step == 0,
            Self::Times { step, .. } => step.compare(Span::default()).is_eq(),
            Self::Over => false,
        };
        if stands { Err("step size cannot equal zero") } else { Ok(series.unless_over()) }
    }

    /// Returns this `generate_series` state unchanged, or `Over` if its current value has passed
    /// the end.
    fn unless_over(self) -> Self {
        let is_over = match self {
            Self::Numbers { at, stop, step } => {
                if step > 0 {
                    at > stop
                } else {
                    at < stop
                }
            }
            Self::Times { at, stop, step, clock } => {
                let order = at.compare(stop, &clock);
                if step.compare(Span::default()).is_gt() { order.is_gt() } else { order.is_lt() }
            }
            Self::Over => true,
        };
        if is_over { Self::Over } else { self }
    }

    fn next(self) -> Self {
        let next = match self {
            Self::Numbers { at, stop, step } => {
                at.checked_add(step).map(|at| Self::Numbers { at, stop, step })
            }
            Self::Times { at, stop, step, clock } => {
                at.plus(step, &clock).map(|at| Self::Times { at, stop, step, clock })
            }
            Self::Over => None,
        };
        next.map_or(Self::Over, Self::unless_over)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sql::types::Zone;

    fn series(arguments: [Option<Cell>; 3]) -> Result<Vec<String>, &'static str> {
        let clock = Clock { now: 0, zone: Zone::UTC };
        let mut steps = Steps::new(arguments, clock)?;
        let next = std::iter::from_fn(|| {
            let text = match steps {
                Steps::Numbers { at, .. } => at.to_string(),
                Steps::Times { at, .. } => at.to_string(),
                Steps::Over => return None,
            };
            steps = steps.next();
            Some(text)
        });
        Ok(next.take(5).collect())
    }

    #[test]
    fn an_integer_series_stops_at_its_bound_without_overflow() {
        let numbers = |start, stop, step: Option<i64>| {
            series([Some(Cell::Integer(start)), Some(Cell::Integer(stop)), step.map(Cell::Integer)])
        };
        assert_eq!(numbers(1, 3, None).unwrap(), ["1", "2", "3"]);
        assert_eq!(numbers(3, 1, Some(-2)).unwrap(), ["3", "1"]);
        assert_eq!(numbers(i64::MAX, i64::MAX, None).unwrap().len(), 1);
        assert_eq!(numbers(i64::MIN, i64::MIN, Some(i64::MIN)).unwrap().len(), 1);
        assert!(numbers(2, 1, None).unwrap().is_empty() && numbers(1, 2, Some(0)).is_err());
        assert!(series([Some(Cell::Null), None, None]).unwrap().is_empty());
        assert_eq!(series([None, None, None]).unwrap().len(), 5);
    }

    #[test]
    fn a_timestamp_series_advances_by_its_interval() {
        let texts = |start: &str, stop: &str, step: &str| {
            series([start, stop, step].map(|text| Some(Cell::Text(text.into()))))
        };
        let days = texts("2026-01-31", "2026-03-31T00:00:00Z", "1 month").unwrap();
        assert_eq!(days.len(), 3);
        assert_eq!(days[1], "2026-02-28 00:00:00+00");
        assert_eq!(texts("2026-01-01", "infinity", "1 hour").unwrap().len(), 5);
        assert_eq!(texts("262142-12-31", "infinity", "1 day").unwrap().len(), 1);
        assert!(texts("2026-01-01", "2026-01-02", "0").is_err());
        assert!(texts("a", "b", "c").is_err());
    }
}
