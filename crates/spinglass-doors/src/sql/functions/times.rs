//! Functions and operators for times and intervals.

use std::cmp::Ordering;
use std::sync::Arc;

use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Cell, ValueRef};
use rusqlite::{Connection, Error, Result};

use super::super::types::{Clock, Moment, Span, Zone};
use super::super::vtab::Desk;
use super::{text, user};

const MICROS: f64 = 1e6;
const DAY: i64 = 86_400_000_000;
/// Functions that return the current time.
const NOW: [&str; 4] = ["now", "statement_timestamp", "transaction_timestamp", "clock_timestamp"];

/// An operand of an arithmetic operator.
#[derive(Debug, Clone, Copy)]
enum Thing {
    Moment(Moment),
    Span(Span),
    Int(i64),
    Float(f64),
}

/// Registers the date and time functions, and the `times` collation, which compares strings
/// chronologically.
pub(super) fn load(connection: &Connection, desk: &Arc<Desk>) -> Result<()> {
    let at = Arc::clone(desk);
    connection.create_collation("times", move |one, other| compared(one, other, &at))?;
    let flags = FunctionFlags::SQLITE_UTF8;
    let function = |name: &str, arguments: i32, of: Of| {
        let desk = Arc::clone(desk);
        connection.create_scalar_function(name, arguments, flags, move |context| {
            let clock = desk.run().clock;
            if (0..context.len()).any(|at| context.get_raw(at) == ValueRef::Null) {
                return Ok(Cell::Null);
            }
            of(context, &clock)
        })
    };
    for name in NOW {
        function(name, 0, |_, clock| to_cell(Moment::At(clock.now)))?;
    }
    function("pg_today", 0, |_, clock| checked_cell(Moment::At(clock.now).to_date(clock)))?;
    function("pg_local", 0, |_, clock| checked_cell(Moment::At(clock.now).to_local(clock)))?;
    function("pg_clock", 0, |_, clock| of_day(Moment::At(clock.now), clock))?;
    casts(&function)?;
    function("pg_plus", 2, |context, clock| reckoned("+", context, clock))?;
    function("pg_minus", 2, |context, clock| reckoned("-", context, clock))?;
    function("pg_times", 2, |context, clock| reckoned("*", context, clock))?;
    function("pg_per", 2, |context, clock| reckoned("/", context, clock))?;
    function("date_trunc", 2, truncated)?;
    function("date_trunc", 3, |context, clock| {
        truncated(context, &Clock { zone: zone(context, 2)?, ..*clock })
    })?;
    function("date_part", 2, |context, clock| {
        let name = text(context, 0).unwrap_or_default().to_ascii_lowercase();
        let part = match thing(context, 1, clock)? {
            Thing::Moment(moment) => moment.part(&name, clock),
            Thing::Span(span) => span.part(&name),
            _ => return Err(wrong("timestamp with time zone", context, 1)),
        };
        part.map(Cell::Real).ok_or_else(|| no_unit(&name))
    })?;
    for (name, arguments) in [("date_bin", 3), ("time_bucket", 2)] {
        function(name, arguments, binned)?;
    }
    function("to_timestamp", 1, |context, _| {
        let seconds = context.get::<f64>(0)?;
        let micros = (seconds * MICROS).round();
        let is_near = seconds.is_infinite() || micros.abs() < 9.2e18;
        if is_near { to_cell(Moment::At(micros as i64)) } else { Err(out_of_range()) }
    })?;
    function("age", 1, |context, clock| {
        let today = Moment::At(clock.now).to_date(clock).ok_or_else(out_of_range)?;
        age(today, moment(context, 0, clock)?, clock)
    })?;
    function("age", 2, |context, clock| {
        age(moment(context, 0, clock)?, moment(context, 1, clock)?, clock)
    })?;
    function("timezone", 2, |context, clock| {
        let there = Clock { zone: zone(context, 0)?, ..*clock };
        let moment = moment(context, 1, clock)?;
        checked_cell(match moment {
            Moment::At(_) => moment.to_local(&there),
            _ => moment.at(&there).map(Moment::At),
        })
    })?;
    function("isfinite", 1, |context, clock| {
        Ok(Cell::Integer(moment(context, 0, clock)?.is_finite().into()))
    })?;
    function("to_char", 2, |context, clock| {
        let moment = moment(context, 0, clock)?;
        let form = text(context, 1).unwrap_or_default();
        let written = super::super::types::written(moment, &form, clock);
        written.map(Cell::Text).ok_or_else(out_of_range)
    })
}

/// The implementation of a SQL date or time function. It is called only if no argument is NULL.
type Of = fn(&Context<'_>, &Clock) -> Result<Cell>;

fn casts(function: &impl Fn(&str, i32, Of) -> Result<()>) -> Result<()> {
    function("pg_timestamptz", 1, |context, clock| {
        checked_cell(moment(context, 0, clock)?.at(clock).map(Moment::At))
    })?;
    function("pg_timestamp", 1, |context, clock| {
        checked_cell(moment(context, 0, clock)?.to_local(clock))
    })?;
    for name in ["pg_date", "date"] {
        function(name, 1, |context, clock| {
            checked_cell(moment(context, 0, clock)?.to_date(clock))
        })?;
    }
    function("pg_interval", 1, |context, clock| match thing(context, 0, clock) {
        _ if matches!(context.get_raw(0), ValueRef::Integer(_) | ValueRef::Real(_)) => {
            Err(user("cannot cast a number to interval: write x * interval '1 second'"))
        }
        Ok(Thing::Span(span)) => Ok(Cell::Text(span.to_string())),
        // A text without a unit counts seconds.
        Ok(Thing::Int(_) | Thing::Float(_)) => {
            let span = text(context, 0).and_then(|text| Span::parse(&text));
            span.map(|it| Cell::Text(it.to_string())).ok_or_else(|| wrong("interval", context, 0))
        }
        _ => Err(wrong("interval", context, 0)),
    })?;
    function("pg_time", 1, |context, clock| {
        let text = text(context, 0).unwrap_or_default();
        if let Some(moment) = Moment::parse(&text, clock) {
            return of_day(moment, clock);
        }
        match Span::parse(&text).filter(|_| text.contains(':')) {
            Some(Span { months: 0, days: 0, micros }) if (0..=DAY).contains(&micros) => {
                Ok(Cell::Text(Span { micros, ..Span::default() }.to_string()))
            }
            Some(Span { months: 0, days: 0, .. }) => {
                Err(user(format!("date/time field value out of range: \"{text}\"")))
            }
            // `8:00 PM` and `080000` are times next to a day.
            _ => match Moment::parse(&format!("2000-01-01 {text}"), clock) {
                Some(moment @ Moment::Local(_)) => of_day(moment, clock),
                _ => Err(wrong("time", context, 0)),
            },
        }
    })?;
    // The time of day after an interval from midnight.
    function("pg_of_day", 1, |context, _| {
        let span = text(context, 0).and_then(|text| Span::parse(&text));
        let micros = span.ok_or_else(|| wrong("interval", context, 0))?.micros.rem_euclid(DAY);
        Ok(Cell::Text(Span { micros, ..Span::default() }.to_string()))
    })?;
    function("pg_precise", 2, |context, clock| {
        let digits = u32::try_from(context.get::<i64>(1)?).unwrap_or(0);
        let unit = 10_i64.pow(6 - digits.min(6));
        let rounded = |micros: i64| Some(micros.checked_add(unit / 2)?.div_euclid(unit) * unit);
        match thing(context, 0, clock)? {
            Thing::Moment(Moment::At(micros)) => checked_cell(rounded(micros).map(Moment::At)),
            Thing::Moment(Moment::Local(micros)) => {
                checked_cell(rounded(micros).map(Moment::Local))
            }
            Thing::Span(span) => {
                let micros = rounded(span.micros).ok_or_else(out_of_range)?;
                Ok(Cell::Text(Span { micros, ..span }.to_string()))
            }
            _ => context.get::<Cell>(0),
        }
    })
}

/// Implements the `times` collation: compares two strings as timestamps or intervals. If only one
/// is a timestamp, records the other so that the statement fails.
fn compared(one: &str, other: &str, desk: &Desk) -> Ordering {
    if one == other {
        return Ordering::Equal;
    }
    let mut run = desk.run();
    let clock = run.clock;
    let read = |text: &str| {
        let moment = Moment::parse(text, &clock).map(Thing::Moment);
        moment.or_else(|| Span::parse(text).map(Thing::Span))
    };
    match (read(one), read(other)) {
        (Some(Thing::Moment(one)), Some(Thing::Moment(other))) => one.compare(other, &clock),
        (Some(Thing::Span(one)), Some(Thing::Span(other))) => one.compare(other),
        (None, None) => one.cmp(other),
        (Some(Thing::Moment(_)), _) => {
            run.no_time.get_or_insert_with(|| other.to_owned());
            Ordering::Less
        }
        (_, Some(Thing::Moment(_))) => {
            run.no_time.get_or_insert_with(|| one.to_owned());
            Ordering::Greater
        }
        (Some(_), _) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
    }
}

fn to_cell(moment: Moment) -> Result<Cell> {
    Ok(Cell::Text(moment.to_string()))
}

fn checked_cell(moment: Option<Moment>) -> Result<Cell> {
    moment.map(|it| Cell::Text(it.to_string())).ok_or_else(out_of_range)
}

fn out_of_range() -> Error {
    user("timestamp out of range")
}

fn no_unit(unit: &str) -> Error {
    user(format!("unit \"{unit}\" not recognized"))
}

fn wrong(of: &str, context: &Context<'_>, at: usize) -> Error {
    let text = text(context, at).unwrap_or_default();
    user(format!("invalid input syntax for type {of}: \"{text}\""))
}

fn moment(context: &Context<'_>, at: usize, clock: &Clock) -> Result<Moment> {
    let text = text(context, at).unwrap_or_default();
    let moment = Moment::parse(&text, clock);
    moment.ok_or_else(|| wrong("timestamp with time zone", context, at))
}

fn zone(context: &Context<'_>, at: usize) -> Result<Zone> {
    let name = text(context, at).unwrap_or_default();
    Zone::parse(&name).ok_or_else(|| user(format!("time zone \"{name}\" not recognized")))
}

fn thing(context: &Context<'_>, at: usize, clock: &Clock) -> Result<Thing> {
    Ok(match context.get_raw(at) {
        ValueRef::Integer(number) => Thing::Int(number),
        ValueRef::Real(number) => Thing::Float(number),
        _ => {
            let text = text(context, at).unwrap_or_default();
            let number = || text.trim().parse().map(Thing::Int).ok();
            let float = || text.trim().parse().map(Thing::Float).ok();
            let span = || Span::parse(&text).map(Thing::Span);
            let moment = Moment::parse(&text, clock).map(Thing::Moment);
            let thing = moment.or_else(number).or_else(float).or_else(span);
            thing.ok_or_else(|| wrong("timestamp with time zone", context, at))?
        }
    })
}

/// Reinterprets a numeric string as an interval in seconds, for addition or subtraction with a
/// timestamp or an interval.
fn seconds(thing: Thing, context: &Context<'_>, at: usize) -> Thing {
    let is_text = matches!(context.get_raw(at), ValueRef::Text(_));
    let span = text(context, at).filter(|_| is_text).and_then(|text| Span::parse(&text));
    span.map_or(thing, Thing::Span)
}

/// Applies `operator` (`+`, `-`, `*` or `/`) to two SQL arguments, which may be timestamps, dates,
/// intervals or numbers.
fn reckoned(operator: &str, context: &Context<'_>, clock: &Clock) -> Result<Cell> {
    use Thing::{Float, Int, Moment as At, Span as For};
    let (mut left, mut right) = (thing(context, 0, clock)?, thing(context, 1, clock)?);
    match (left, right) {
        (At(_) | For(_), Int(_) | Float(_)) if matches!(operator, "+" | "-") => {
            right = seconds(right, context, 1);
        }
        (Int(_) | Float(_), At(_) | For(_)) if matches!(operator, "+" | "-") => {
            left = seconds(left, context, 0);
        }
        _ => {}
    }
    let span = |span: Option<Span>| {
        span.map(|it| Cell::Text(it.to_string())).ok_or_else(|| user("interval out of range"))
    };
    let back = |span: Span| span.times(-1.0).ok_or_else(|| user("interval out of range"));
    match (left, operator, right) {
        (At(one), "-", At(other)) => match (one, other) {
            (Moment::Date(_), Moment::Date(_)) if one.is_finite() && other.is_finite() => {
                let days = one.since(other, clock).ok_or_else(out_of_range)?.days;
                Ok(Cell::Integer(days))
            }
            _ => span(one.since(other, clock)),
        },
        (At(moment), "+", For(by)) | (For(by), "+", At(moment)) => {
            checked_cell(moment.plus(by, clock))
        }
        (At(moment), "-", For(by)) => checked_cell(moment.plus(back(by)?, clock)),
        (At(date @ Moment::Date(_)), "+", Int(days))
        | (Int(days), "+", At(date @ Moment::Date(_))) => checked_cell(date.plus_days(days)),
        (At(date @ Moment::Date(_)), "-", Int(days)) => {
            checked_cell(days.checked_neg().and_then(|days| date.plus_days(days)))
        }
        (For(one), "+", For(other)) => span(one.plus(other)),
        (For(one), "-", For(other)) => span(one.plus(back(other)?)),
        (For(one), "*", Int(_) | Float(_)) => span(one.times(number(right))),
        (Int(_) | Float(_), "*", For(one)) => span(one.times(number(left))),
        (For(_), "/", Int(_) | Float(_)) if number(right) == 0.0 => Err(user("division by zero")),
        (For(one), "/", Int(_) | Float(_)) => span(one.times(1.0 / number(right))),
        (Int(_) | Float(_), _, Int(_) | Float(_)) => Ok(plainly(left, operator, right)),
        _ => Err(user(format!(
            "operator does not exist: {} {operator} {}",
            named(left),
            named(right)
        ))),
    }
}

const fn named(thing: Thing) -> &'static str {
    match thing {
        Thing::Moment(Moment::At(_)) => "timestamp with time zone",
        Thing::Moment(Moment::Local(_)) => "timestamp without time zone",
        Thing::Moment(Moment::Date(_)) => "date",
        Thing::Span(_) => "interval",
        Thing::Int(_) => "bigint",
        Thing::Float(_) => "double precision",
    }
}

const fn number(thing: Thing) -> f64 {
    match thing {
        Thing::Int(number) => number as f64,
        Thing::Float(number) => number,
        Thing::Moment(_) | Thing::Span(_) => f64::NAN,
    }
}

/// Applies an arithmetic operator to two numbers as SQLite does: integer overflow gives a float,
/// and division by zero gives NULL.
fn plainly(left: Thing, operator: &str, right: Thing) -> Cell {
    if let (Thing::Int(left), Thing::Int(right)) = (left, right) {
        let whole = match operator {
            "+" => left.checked_add(right),
            "-" => left.checked_sub(right),
            "*" => left.checked_mul(right),
            _ if right == 0 => return Cell::Null,
            _ => left.checked_div(right),
        };
        if let Some(whole) = whole {
            return Cell::Integer(whole);
        }
    }
    let (left, right) = (number(left), number(right));
    match operator {
        "+" => Cell::Real(left + right),
        "-" => Cell::Real(left - right),
        "*" => Cell::Real(left * right),
        _ if right == 0.0 => Cell::Null,
        _ => Cell::Real(left / right),
    }
}

fn truncated(context: &Context<'_>, clock: &Clock) -> Result<Cell> {
    let part = text(context, 0).unwrap_or_default().to_ascii_lowercase();
    let moment = moment(context, 1, clock)?;
    moment.truncated(&part, clock).map_or_else(|| Err(no_unit(&part)), to_cell)
}

/// `date_bin(stride, time, origin)`: the start of the stride that contains a time.
fn binned(context: &Context<'_>, clock: &Clock) -> Result<Cell> {
    let stride = text(context, 0).and_then(|text| Span::parse(&text));
    let stride = stride.ok_or_else(|| wrong("interval", context, 0))?;
    let length = stride.days.checked_mul(86_400_000_000);
    let length = length.and_then(|days| days.checked_add(stride.micros));
    let length = length.filter(|it| *it > 0 && stride.months == 0);
    let length =
        length.ok_or_else(|| user("the stride must be more than nothing, without months"))?;
    let moment = moment(context, 1, clock)?;
    let origin = match context.len() {
        3 => self::moment(context, 2, clock)?,
        // The default origin is a Monday, so that weeks start on Mondays.
        _ => Moment::At(946_857_600_000_000),
    };
    if !moment.is_finite() {
        return to_cell(moment);
    }
    let micros = moment.at(clock).zip(origin.at(clock)).and_then(|(at, origin)| {
        at.checked_sub(origin)?.div_euclid(length).checked_mul(length)?.checked_add(origin)
    });
    checked_cell(micros.map(Moment::At))
}

/// Returns the time of day of `moment` in the session's time zone, as text.
fn of_day(moment: Moment, clock: &Clock) -> Result<Cell> {
    let local = moment.to_local(clock).filter(|it| it.is_finite()).ok_or_else(out_of_range)?;
    let date = local.to_date(clock).ok_or_else(out_of_range)?;
    let span = local.since(date, clock).ok_or_else(out_of_range)?;
    Ok(Cell::Text(span.to_string()))
}

fn age(one: Moment, other: Moment, clock: &Clock) -> Result<Cell> {
    let span = one.age(other, clock).ok_or_else(out_of_range)?;
    Ok(Cell::Text(span.to_string()))
}
