//! Questions that an application asks, and their answers.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

use spinglass_summary::{Name, Row, SqlError};

use super::report::Reach;
use crate::table::{Excerpt, ZonePath};

/// Identifies a fleet query started by this agent, so that its answer can be matched to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QuestionId(pub u64);

/// An application's request for a zone's rows, or for a SQL query over the zone's hosts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    /// The zone whose rows or hosts are queried.
    pub zone: ZonePath,
    /// A query over all hosts in the zone, at any depth; `None`: the question is for the zone's own
    /// rows.
    pub sql: Option<String>,
    /// Time to wait for the answer, at most [`WITHIN_MAX`](super::WITHIN_MAX). The answer holds the
    /// results that have come by then.
    pub within: Duration,
}

/// The result of a fleet query, together with how complete and how fresh it is.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The rows that the query found, or the reason why it failed.
    pub outcome: Outcome,
    /// The zones that the answer covers, and its age.
    pub reach: Reach,
}

impl Answer {
    /// Summarizes the query result for recordings as three numbers: the kind of outcome, the row
    /// count and the rows' total bytes.
    #[must_use]
    pub fn fingerprint(&self) -> [u64; 3] {
        match &self.outcome {
            Outcome::Zone(Excerpt { rows, .. }) => {
                let bytes = rows.iter().map(|aged| aged.row.encoded().len() as u64).sum();
                [0, rows.len() as u64, bytes]
            }
            Outcome::Hosts { rows, .. } => {
                let bytes = rows.iter().map(|row| row.encoded_bytes() as u64).sum();
                [1, rows.len() as u64, bytes]
            }
            Outcome::NoSuchZone(_) => [2, 0, 0],
            Outcome::Silence => [3, 0, 0],
            Outcome::NotUnderstood => [4, 0, 0],
        }
    }
}

/// The result of a fleet query: a zone's table, the matching hosts, or the reason for a failure.
#[derive(Debug, Clone)]
pub enum Outcome {
    /// The requested zone's verified rows, its summary functions, and the summary that they
    /// compute.
    Zone(Excerpt),
    /// The result of a query over hosts.
    Hosts {
        /// The columns, in the query's order; for `*`, all columns of any row, by name.
        columns: Vec<Name>,
        /// The rows, in the query's order.
        rows: Vec<Row>,
    },
    /// The queried zone does not exist. The value is the shortest prefix of its path that is
    /// missing.
    NoSuchZone(ZonePath),
    /// No agent on the way to the zone answered in time.
    Silence,
    /// The queried agent could not parse the query, because it supports only an older SQL dialect.
    NotUnderstood,
}

/// Why a fleet query could not be started. Nothing has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AskError {
    /// The SQL is not a query.
    Sql(SqlError),
    /// The SQL does not fit a datagram.
    TooLong {
        /// The maximum length of the query's SQL, in bytes.
        limit: usize,
        /// The actual length of the query's SQL, in bytes.
        got: usize,
    },
    /// Too many fleet queries are already in progress.
    Busy {
        /// The maximum number of concurrent queries that this agent may start.
        limit: usize,
    },
    /// The member has left the group, or has no membership table.
    Closed,
}

impl fmt::Display for AskError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Sql(error) => error.fmt(formatter),
            Self::TooLong { limit, got } => {
                write!(formatter, "the query has {got} bytes, the limit is {limit}: shorten it")
            }
            Self::Busy { limit } => write!(
                formatter,
                "{limit} questions are under way already: wait for one of them to be answered"
            ),
            Self::Closed => formatter.write_str("the agent has left, or has no table"),
        }
    }
}

impl core::error::Error for AskError {}
