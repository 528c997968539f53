//! Errors in SQL texts, and errors that end an evaluation.

use alloc::string::String;
use core::fmt;

/// The machine-readable category of an error in SQL source. The [`SqlError`]'s message is meant for
/// people.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum SqlErrorKind {
    /// More bytes, tokens, nesting, columns or list items than the limits allow.
    TooLarge,
    /// An unknown character, or a quote or comment without an end.
    Character,
    /// A malformed literal, such as a number with letters in it or an impossible date.
    Literal,
    /// An unexpected or missing word or symbol.
    Syntax,
    /// SQL that is not supported: joins, subqueries, set operations, windows.
    Unsupported,
    /// No function has this name.
    UnknownFunction,
    /// A function was given too many or too few arguments, or one out of range.
    Arguments,
    /// A type error: an operand can never have a type that its operator accepts, as in `'a' + 1`.
    Kind,
    /// An aggregate within an aggregate.
    NestedAggregate,
    /// An aggregate is used where rows are evaluated one at a time: in `WHERE`, in `GROUP BY`, or
    /// in a query.
    MisplacedAggregate,
    /// A column is used outside an aggregate, in a clause that summarizes many rows.
    BareColumn,
    /// An output column of `SELECT` has no name, and needs `AS`.
    MissingName,
    /// A column name is not a valid attribute name.
    InvalidName,
    /// Two output columns have the same name.
    DuplicateOutput,
}

/// An error in the text of a function, query or filter, with its position and its remedy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SqlError {
    /// The error's category, for programs to match on.
    pub kind: SqlErrorKind,
    /// The line of the SQL source on which the error occurs, counted from 1.
    pub line: u32,
    /// The error's column in its line of SQL source, in characters counted from 1.
    pub column: u32,
    message: String,
}

impl SqlError {
    /// Creates an error at byte offset `at` of `sql`, converting the offset to a line and column.
    pub(crate) fn new(kind: SqlErrorKind, sql: &str, at: usize, message: String) -> Self {
        let before = sql.get(..at).unwrap_or(sql);
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        let column = before.get(line_start..).unwrap_or_default().chars().count();
        let saturated = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        Self {
            kind,
            line: saturated(before.bytes().filter(|byte| *byte == b'\n').count() + 1),
            column: saturated(column + 1),
            message,
        }
    }

    /// The error and its remedy, without the position.
    #[must_use]
    pub fn message(&self) -> &str {
        &self.message
    }
}

impl fmt::Display for SqlError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "line {}, column {}: {}", self.line, self.column, self.message)
    }
}

impl core::error::Error for SqlError {}

/// The reason why an output column of a summary function could not be computed. The column then has
/// no value or, for `UNION`, an unknown one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum EvalError {
    /// The output column used up its share of the budget of evaluation steps.
    Steps,
    /// The output column used up its share of the evaluation's memory budget.
    Memory,
    /// The output column does not fit in the bytes that earlier columns left of the row's size
    /// limit.
    Output {
        /// The size in bytes of the output column that did not fit in the row.
        needed: usize,
        /// The bytes that remained of the output row's size limit.
        left: usize,
    },
    /// `GROUP BY` found more groups, or `MAP_..` more keys, than the most that a row may hold.
    Groups {
        /// The maximum number of groups or map keys allowed.
        max: usize,
    },
    /// `UNION` found more values than its limit: the column is `[NULL]`, which stands for any
    /// values.
    Union {
        /// The maximum number of distinct values that this `UNION` may hold.
        max: usize,
    },
    /// `COUNT(DISTINCT ..)` found more values than it can count.
    Distinct {
        /// The maximum number of distinct values that can be counted exactly.
        max: usize,
    },
    /// A list nested deeper than a value may be.
    Depth {
        /// The maximum nesting depth allowed for lists.
        max: usize,
    },
}

impl fmt::Display for EvalError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Steps => formatter.write_str("took more steps than its share of the budget"),
            Self::Memory => formatter.write_str("made more text or lists than its share of memory"),
            Self::Output { needed, left } => {
                write!(formatter, "needs {needed} bytes, but the row has {left} bytes left")
            }
            Self::Groups { max } => write!(formatter, "has more than {max} groups"),
            Self::Union { max } => {
                write!(formatter, "has more than {max} values: anything may match")
            }
            Self::Distinct { max } => {
                write!(formatter, "has more than {max} distinct values: use APPROX_DISTINCT")
            }
            Self::Depth { max } => write!(formatter, "nests lists more than {max} deep"),
        }
    }
}

impl core::error::Error for EvalError {}
