//! The two meanings of this crate's SQL.
//!
//! A query for hosts can also be sent by an SQL client, and must find the same rows. So it follows
//! PostgreSQL. All else is stored or runs for long, and keeps SQLite's meaning.

use alloc::borrow::Cow;
use alloc::format;

use crate::expr::{Comparison, Expr};
use crate::order;
use crate::spelling;
use crate::value::{Time, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Sqlite,
    Postgres,
}

/// One side of a comparison.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Operand<'a> {
    pub(crate) value: &'a Value,
    /// The expression that has the value, if it is a single one.
    pub(crate) expr: Option<&'a Expr>,
    pub(crate) is_literal: bool,
}

impl<'a> Operand<'a> {
    pub(crate) const fn new(expr: &'a Expr, value: &'a Value) -> Self {
        Self { value, expr: Some(expr), is_literal: matches!(expr, Expr::Literal(_)) }
    }

    pub(crate) const fn calculated(value: &'a Value) -> Self {
        Self { value, expr: None, is_literal: false }
    }

    /// Whether this is a literal such as `'1.10'` beside a number. It asks for its characters,
    /// which no number has: version 1.1 is another one.
    fn is_other_spelling(self, other: &Value) -> bool {
        self.is_literal
            && matches!(other, Value::Int(_) | Value::Float(_))
            && self.value.spells_number()
    }

    fn beside(self, other: &Value, comparison: Comparison) -> Cow<'a, Value> {
        let adapted = self.is_literal.then(|| adapted(self.value, other, comparison)).flatten();
        adapted.map_or(Cow::Borrowed(self.value), Cow::Owned)
    }
}

impl Dialect {
    /// Whether a comparison holds; `None` if that is unknown.
    #[inline]
    pub(crate) fn holds(
        self,
        left: Operand<'_>,
        comparison: Comparison,
        right: Operand<'_>,
    ) -> Option<bool> {
        if comparison.is_equality()
            && (left.is_other_spelling(right.value) || right.is_other_spelling(left.value))
        {
            return Some(comparison == Comparison::NotEqual);
        }
        if self == Self::Sqlite {
            return order::sql(left.value, right.value).map(|it| comparison.holds(it));
        }
        let (left, right) =
            (left.beside(right.value, comparison), right.beside(left.value, comparison));
        match order::sql(&left, &right) {
            Some(ordering) => Some(comparison.holds(ordering)),
            None if !comparison.is_equality() || *left == Value::Null || *right == Value::Null => {
                None
            }
            None => Some(comparison == Comparison::NotEqual),
        }
    }

    /// Returns the value of `expr` as functions of texts see it. Without `expr`, it is the result
    /// of a calculation.
    pub(crate) fn as_text<'a>(self, expr: Option<&Expr>, value: &'a Value) -> Cow<'a, Value> {
        if self == Self::Sqlite {
            return Cow::Borrowed(value);
        }
        let is_attribute = matches!(expr, Some(Expr::Column(_)));
        let text = match (value, value.spelled()) {
            (Value::Int(int), _) => format!("{int}"),
            (Value::Bool(truth), _) => format!("{truth}"),
            // An SQL client gets an attribute such as `True` as a boolean.
            (_, Some(Value::Bool(truth))) if is_attribute => format!("{truth}"),
            // An attribute keeps the characters that were typed, such as those of `2.0`.
            (Value::Float(_), _) if is_attribute => format!("{value}"),
            (Value::Float(float), _) => format!("{}", float.get()),
            _ => return Cow::Borrowed(value),
        };
        Cow::Owned(Value::text(&text))
    }
}

/// Gives a literal the type of the value that it is compared with, if that is another one.
pub(crate) fn adapted(literal: &Value, other: &Value, comparison: Comparison) -> Option<Value> {
    match (literal, other) {
        (Value::Text(text), Value::Int(_) | Value::Float(_)) => spelling::number(text.trim()),
        (Value::Text(text), Value::Bool(_)) => truth(text.trim()).map(Value::Bool),
        (Value::Text(text), Value::Time(_)) => Time::parse(text).map(Value::Time),
        // '1.10' is no other text, but lies below '9.5'.
        (Value::Text(text), Value::Text(_)) if !comparison.is_equality() => {
            spelling::number(text).filter(|_| other.spells_number())
        }
        (Value::Text(text), Value::Text(_)) if matches!(other.spelled(), Some(Value::Bool(_))) => {
            truth(text.trim()).map(Value::Bool)
        }
        (Value::Int(int @ (0 | 1)), Value::Bool(_)) => Some(Value::Bool(*int == 1)),
        (Value::Int(_) | Value::Float(_), Value::Text(_)) => {
            let is_text = comparison.is_equality() && other.spelled().is_none();
            is_text.then(|| Value::text(&format!("{literal}")))
        }
        _ => None,
    }
}

/// Reads one of PostgreSQL's words for a truth value, or a beginning that only it has.
fn truth(text: &str) -> Option<bool> {
    const WORDS: [(&str, bool); 8] = [
        ("true", true),
        ("yes", true),
        ("on", true),
        ("1", true),
        ("false", false),
        ("no", false),
        ("off", false),
        ("0", false),
    ];
    let text = text.to_ascii_lowercase();
    let mut found = WORDS.iter().filter(|(word, _)| word.starts_with(&text));
    let (_, truth) = found.next()?;
    found.next().is_none().then_some(*truth)
}
