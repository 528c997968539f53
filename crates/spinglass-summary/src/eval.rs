//! Evaluates expressions, one row at a time.
//!
//! Values are borrowed from the row or the expression if possible, so that an evaluation that makes
//! no texts allocates nothing. Each node costs a step, and more for the values that it reads or
//! makes.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;
use core::cmp::Ordering;

use crate::apply;
use crate::arithmetic::{calculate, cast, cast_strictly, cast_to_text, negate, to_text, truth};
use crate::dialect::{Dialect, Operand};
use crate::error::EvalError;
use crate::expr::{Cast, Comparison, Expr, Is, Operator};
use crate::like;
use crate::meter::Meter;
use crate::order;
use crate::value::{LIST_DEPTH_MAX, Value};

/// The values against which an expression is evaluated: one row's columns or the aggregate results,
/// each addressed by index.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Frame<'a> {
    pub(crate) columns: &'a [Option<&'a Value>],
    pub(crate) aggregates: &'a [Value],
    pub(crate) dialect: Dialect,
}

impl<'a> Frame<'a> {
    pub(crate) const fn of_row(columns: &'a [Option<&'a Value>], dialect: Dialect) -> Self {
        Self { columns, aggregates: &[], dialect }
    }
}

/// A value, or the error that ended the evaluation.
pub(crate) type Evaluated<'a> = Result<Cow<'a, Value>, EvalError>;

const fn made<'a>(value: Value) -> Evaluated<'a> {
    Ok(Cow::Owned(value))
}

fn known<'a>(truth: Option<bool>) -> Evaluated<'a> {
    made(truth.map_or(Value::Null, Value::Bool))
}

/// The value of a missing column.
static NULL: Value = Value::Null;

impl Expr {
    /// Evaluates the expression against the columns or aggregate results in `frame`, charging the
    /// work to `meter`.
    #[inline]
    pub(crate) fn evaluate<'a>(&'a self, frame: Frame<'a>, meter: &mut Meter) -> Evaluated<'a> {
        match self.leaf(frame) {
            Some(value) => {
                meter.step(1)?;
                Ok(Cow::Borrowed(value))
            }
            None => self.evaluate_node(frame, meter),
        }
    }

    /// Evaluates the expression and passes the value to `take` by reference. This avoids moving
    /// columns and literals, which are most operands.
    #[inline]
    pub(crate) fn with<T>(
        &self,
        frame: Frame<'_>,
        meter: &mut Meter,
        take: impl FnOnce(&Value, &mut Meter) -> Result<T, EvalError>,
    ) -> Result<T, EvalError> {
        match self.leaf(frame) {
            Some(value) => {
                meter.step(1)?;
                take(value, meter)
            }
            None => {
                let value = self.evaluate_node(frame, meter)?;
                take(&value, meter)
            }
        }
    }

    /// The value of a column, an aggregate or a literal, which need no evaluation.
    #[inline]
    fn leaf<'a>(&'a self, frame: Frame<'a>) -> Option<&'a Value> {
        match self {
            Self::Column(slot) => {
                Some(frame.columns.get(*slot).copied().flatten().unwrap_or(&NULL))
            }
            Self::Aggregate(index) => Some(frame.aggregates.get(*index).unwrap_or(&NULL)),
            Self::Literal(value) => Some(value),
            _ => None,
        }
    }

    fn evaluate_node<'a>(&'a self, frame: Frame<'a>, meter: &mut Meter) -> Evaluated<'a> {
        match self {
            Self::Column(_) | Self::Aggregate(_) | Self::Literal(_) => self.evaluate(frame, meter),
            Self::Not(_)
            | Self::And(_)
            | Self::Or(_)
            | Self::Is { .. }
            | Self::In { .. }
            | Self::Between { .. }
            | Self::Like { .. } => known(self.truth(frame, meter)?),
            _ => {
                meter.step(1)?;
                self.compute(frame, meter)
            }
        }
    }

    /// Evaluates a compound expression that is not a predicate, such as arithmetic, `CASE`, `CAST`
    /// or a function call.
    fn compute<'a>(&'a self, frame: Frame<'a>, meter: &mut Meter) -> Evaluated<'a> {
        match self {
            Self::Negate(operand) => operand.with(frame, meter, |value, _| made(negate(value))),
            Self::Chain(first, rest) => made(chain(first, rest, frame, meter)?),
            Self::Case { operand, arms, otherwise } => {
                case(operand.as_deref(), arms, otherwise.as_deref(), frame, meter)
            }
            Self::Call(scalar, arguments) => apply::call(*scalar, arguments, frame, meter),
            Self::Cast(operand, to) => operand.with(frame, meter, |value, meter| {
                meter.read(value)?;
                if *to != Cast::Text {
                    return made(match frame.dialect {
                        Dialect::Sqlite => cast(value, *to),
                        Dialect::Postgres => cast_strictly(value, *to),
                    });
                }
                let text = cast_to_text(&frame.dialect.as_text(Some(operand), value));
                let Some(text) = text else { return made(Value::Null) };
                meter.compose(text.len())?;
                made(Value::text(&text))
            }),
            Self::Extract(part, operand) => operand.with(frame, meter, |value, _| match value {
                Value::Time(time) => made(time.part(*part)),
                _ => made(Value::Null),
            }),
            Self::List(items) => list(items, frame, meter),
            _ => made(Value::Null),
        }
    }

    /// Whether the expression is true; `None` if that is unknown.
    pub(crate) fn truth(
        &self,
        frame: Frame<'_>,
        meter: &mut Meter,
    ) -> Result<Option<bool>, EvalError> {
        let (truth, is_negated) = match self {
            Self::Not(operand) => {
                meter.step(1)?;
                (operand.truth(frame, meter)?, true)
            }
            Self::And(parts) => (until(parts, false, frame, meter)?, false),
            Self::Or(parts) => (until(parts, true, frame, meter)?, false),
            Self::Chain(left, rest) => match &**rest {
                [(Operator::Compare(comparison), right)] => {
                    meter.step(1)?;
                    let holds = left.with(frame, meter, |value, meter| {
                        holds(Operand::new(left, value), *comparison, right, frame, meter)
                    })?;
                    (holds, false)
                }
                _ => (self.with(frame, meter, |value, _| Ok(truth(value)))?, false),
            },
            Self::Is { operand, what, negated } => {
                meter.step(1)?;
                let is = operand.with(frame, meter, |value, _| {
                    Ok(match what {
                        Is::Null => *value == Value::Null,
                        Is::True => truth(value) == Some(true),
                        Is::False => truth(value) == Some(false),
                    })
                })?;
                (Some(is), *negated)
            }
            Self::In { operand, items, negated } => {
                (is_in(operand, items, frame, meter)?, *negated)
            }
            Self::Between { parts, negated } => (is_between(parts, frame, meter)?, *negated),
            Self::Like { parts, escape, negated } => {
                (is_like(parts, *escape, frame, meter)?, *negated)
            }
            _ => (self.with(frame, meter, |value, _| Ok(truth(value)))?, false),
        };
        Ok(truth.map(|truth| truth != is_negated))
    }
}

/// `AND` and `OR`: ends at the first part that settles the result.
fn until(
    parts: &[Expr],
    decides: bool,
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Option<bool>, EvalError> {
    meter.step(1)?;
    let mut result = Some(!decides);
    for part in parts {
        match part.truth(frame, meter)? {
            Some(truth) if truth == decides => return Ok(Some(decides)),
            Some(_) => (),
            None => result = None,
        }
    }
    Ok(result)
}

/// Evaluates a chain of binary operators of equal precedence, such as `a + b - c`, from left to
/// right.
fn chain(
    first: &Expr,
    rest: &[(Operator, Expr)],
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Value, EvalError> {
    let Some(((operator, second), rest)) = rest.split_first() else {
        return first.with(frame, meter, |value, _| Ok(value.clone()));
    };
    let mut left = first.with(frame, meter, |left, meter| {
        binary(Operand::new(first, left), *operator, second, frame, meter)
    })?;
    for (operator, next) in rest {
        left = binary(Operand::calculated(&left), *operator, next, frame, meter)?;
    }
    Ok(left)
}

fn binary(
    left: Operand<'_>,
    operator: Operator,
    right: &Expr,
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Value, EvalError> {
    match operator {
        Operator::Compare(comparison) => {
            Ok(holds(left, comparison, right, frame, meter)?.map_or(Value::Null, Value::Bool))
        }
        Operator::Join => right.with(frame, meter, |value, meter| {
            let left = frame.dialect.as_text(left.expr, left.value);
            join(&left, &frame.dialect.as_text(Some(right), value), meter)
        }),
        _ => right.with(frame, meter, |right, _| Ok(calculate(operator, left.value, right))),
    }
}

/// Compares two values by SQL's rules, and charges `meter` for reading the left one. Returns `None`
/// if the result is unknown.
#[inline]
pub(crate) fn compare(
    left: &Value,
    right: &Value,
    meter: &mut Meter,
) -> Result<Option<Ordering>, EvalError> {
    meter.read(left)?;
    Ok(order::sql(left, right))
}

/// Whether a comparison holds; `None` if that is unknown.
#[inline]
fn holds(
    left: Operand<'_>,
    comparison: Comparison,
    right: &Expr,
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Option<bool>, EvalError> {
    right.with(frame, meter, |value, meter| {
        meter.read(left.value)?;
        Ok(frame.dialect.holds(left, comparison, Operand::new(right, value)))
    })
}

fn join(left: &Value, right: &Value, meter: &mut Meter) -> Result<Value, EvalError> {
    let (Some(left), Some(right)) = (to_text(left), to_text(right)) else {
        return Ok(Value::Null);
    };
    meter.compose(left.len() + right.len())?;
    let mut text = String::with_capacity(left.len() + right.len());
    text.push_str(&left);
    text.push_str(&right);
    Ok(Value::text(&text))
}

fn is_in(
    operand: &Expr,
    items: &[Expr],
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Option<bool>, EvalError> {
    meter.step(1)?;
    operand.with(frame, meter, |value, meter| {
        let mut result = Some(false);
        for item in items {
            match holds(Operand::new(operand, value), Comparison::Equal, item, frame, meter)? {
                Some(true) => return Ok(Some(true)),
                Some(false) => (),
                None => result = None,
            }
        }
        Ok(result)
    })
}

fn is_between(
    parts: &[Expr; 3],
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Option<bool>, EvalError> {
    let [operand, low, high] = parts;
    meter.step(1)?;
    let (low, high) = operand.with(frame, meter, |value, meter| {
        let value = Operand::new(operand, value);
        let low = holds(value, Comparison::GreaterOrEqual, low, frame, meter)?;
        Ok((low, holds(value, Comparison::LessOrEqual, high, frame, meter)?))
    })?;
    Ok(match (low, high) {
        (Some(false), _) | (_, Some(false)) => Some(false),
        (Some(true), Some(true)) => Some(true),
        _ => None,
    })
}

fn is_like(
    parts: &[Expr; 2],
    escape: Option<char>,
    frame: Frame<'_>,
    meter: &mut Meter,
) -> Result<Option<bool>, EvalError> {
    let [text, pattern] = parts;
    meter.step(1)?;
    text.with(frame, meter, |value, meter| {
        let text = frame.dialect.as_text(Some(text), value);
        pattern.with(frame, meter, |pattern, meter| match (&*text, pattern) {
            (Value::Text(text), Value::Text(pattern)) => {
                like::matches(text, pattern, escape, frame.dialect, meter).map(Some)
            }
            _ => Ok(None),
        })
    })
}

fn case<'a>(
    operand: Option<&'a Expr>,
    arms: &'a [(Expr, Expr)],
    otherwise: Option<&'a Expr>,
    frame: Frame<'a>,
    meter: &mut Meter,
) -> Evaluated<'a> {
    let value = operand.map(|operand| operand.evaluate(frame, meter)).transpose()?;
    for (when, then) in arms {
        let is_met = match operand.zip(value.as_deref()) {
            None => when.truth(frame, meter)?,
            Some((operand, value)) => {
                holds(Operand::new(operand, value), Comparison::Equal, when, frame, meter)?
            }
        };
        if is_met == Some(true) {
            return then.evaluate(frame, meter);
        }
    }
    otherwise.map_or_else(|| made(Value::Null), |otherwise| otherwise.evaluate(frame, meter))
}

fn list<'a>(items: &'a [Expr], frame: Frame<'a>, meter: &mut Meter) -> Evaluated<'a> {
    meter.allocate(items.len() * size_of::<Value>())?;
    let mut values = Vec::with_capacity(items.len());
    for item in items {
        let value = item.evaluate(frame, meter)?;
        meter.read(&value)?;
        if value.depth() >= LIST_DEPTH_MAX {
            return Err(EvalError::Depth { max: LIST_DEPTH_MAX });
        }
        values.push(value.into_owned());
    }
    made(Value::list(values))
}
