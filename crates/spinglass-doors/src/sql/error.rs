//! Errors, warnings and notices for PostgreSQL's clients.

use pgwire::api::Type;
use pgwire::error::{ErrorInfo, PgWireError};
use pgwire::messages::PgWireBackendMessage;
use pgwire::messages::response::NoticeResponse;
use rusqlite::ffi::ErrorCode;
use spinglass_agent::budget::OverBudget;
use spinglass_agent::{Error, ErrorKind};

use super::catalogue::type_name;

/// Maximum characters of a client's text that an error quotes.
const TEXT_LETTERS_MAX: usize = 100;
/// The error message prefix that marks a virtual table's data source as unavailable. It is needed
/// because SQLite passes on only an error's text.
const UNAVAILABLE: &str = "the table is unavailable: ";

/// Formats an agent error for a virtual table to return to SQLite. Outages and timeouts get the
/// `UNAVAILABLE` prefix.
pub(super) fn table_error(error: Error) -> String {
    match error.kind() {
        ErrorKind::Unavailable | ErrorKind::Timeout => format!("{UNAVAILABLE}{error}"),
        _ => error.to_string(),
    }
}

/// Maps substrings of error messages, most of them SQLite's, to SQLSTATE codes. The first match
/// wins.
const CODES: [(&str, &str); 68] = [
    ("no such column", "42703"),
    ("ambiguous column name", "42702"),
    ("cannot join using column", "42703"),
    ("no such table", "42P01"),
    ("relation \"", "42P01"),
    ("no such function", "42883"),
    ("operator does not exist", "42883"),
    ("wrong number of arguments to function", "42883"),
    ("too many arguments on function", "54023"),
    ("no such collation sequence", "42704"),
    ("unknown database", "3F000"),
    ("invalid input syntax for type t", "22007"),
    ("invalid input syntax for type date", "22007"),
    ("invalid input syntax for type interval", "22007"),
    ("invalid input syntax", "22P02"),
    ("out of range for type", "22003"),
    ("numeric field overflow", "22003"),
    ("smallint out of range", "22003"),
    ("integer out of range", "22003"),
    ("bigint out of range", "22003"),
    ("oid out of range", "22003"),
    ("cannot cast", "42846"),
    ("escape character", "22025"),
    ("escape string", "22025"),
    ("is not supported", "0A000"),
    ("malformed JSON", "22P02"),
    ("not recognized", "22023"),
    ("is not a valid identifier", "22023"),
    ("division by zero", "22012"),
    ("integer overflow", "22003"),
    ("BY term out of range", "42P10"),
    ("BY term does not match", "42P10"),
    ("out of range", "22008"),
    ("regex", "2201B"),
    ("ESCAPE expression must be a single character", "22025"),
    ("takes no NULL", "22004"),
    ("syntax error", "42601"),
    ("incomplete input", "42601"),
    ("unrecognized token", "42601"),
    ("sub-select returns", "42601"),
    ("do not have the same number of result columns", "42601"),
    ("VALUES must have the same number of terms", "42601"),
    ("no tables specified", "42601"),
    ("unknown join type", "42601"),
    ("clause is required before ON", "42601"),
    ("NATURAL join may not have", "42601"),
    ("should come", "42601"),
    ("clause is required before HAVING", "42803"),
    ("misuse of aggregate", "42803"),
    ("aggregate functions are not allowed", "42803"),
    ("HAVING clause on a non-aggregate query", "42803"),
    ("misuse of window function", "42P20"),
    ("no such window", "42704"),
    ("may not be used as a window function", "42809"),
    ("may only be used with aggregate", "42809"),
    ("row value misused", "0A000"),
    ("DISTINCT is not supported for window functions", "0A000"),
    ("duplicate WITH table name", "42712"),
    ("circular reference", "42P19"),
    ("values for", "42P10"),
    ("in a read-only transaction", "25006"),
    ("variable number must be", "54000"),
    ("MiB of rows", "54000"),
    ("at most", "54000"),
    ("too many", "54001"),
    ("too complex", "54001"),
    ("too large", "54001"),
    ("parser stack overflow", "54001"),
];

/// A warning or notice that is sent to the client along with a statement's result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Remark {
    /// A message of severity `WARNING`, for example about an incomplete result.
    Warning(String),
    /// An informational message of severity `NOTICE`.
    Notice(String),
}

impl From<OverBudget> for PgError {
    fn from(error: OverBudget) -> Self {
        Self::new("53200", &error.to_string())
    }
}

impl From<Remark> for PgWireBackendMessage {
    fn from(remark: Remark) -> Self {
        let (severity, code, text) = match remark {
            Remark::Warning(text) => ("WARNING", "01000", text),
            Remark::Notice(text) => ("NOTICE", "00000", text),
        };
        let fields = [(b'S', severity), (b'V', severity), (b'C', code), (b'M', &*text)];
        let fields = fields.map(|(kind, text)| (kind, text.to_owned())).into();
        Self::NoticeResponse(NoticeResponse::new(fields))
    }
}

/// An error for a SQL client, with a SQLSTATE code from appendix A of the PostgreSQL manual.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
pub(super) struct PgError {
    pub(super) code: &'static str,
    pub(super) message: String,
    pub(super) hint: Option<&'static str>,
}

impl PgError {
    pub(super) fn new(code: &'static str, message: &str) -> Self {
        Self { code, message: message.into(), hint: None }
    }

    pub(super) const fn with_hint(mut self, hint: &'static str) -> Self {
        self.hint = Some(hint);
        self
    }

    /// Creates the error (SQLSTATE 57P01) that reports that the agent is shutting down.
    pub(super) fn gone() -> Self {
        Self::new("57P01", "the agent is leaving")
    }

    /// Creates the error (SQLSTATE 57014) for a statement that the client cancelled.
    pub(super) fn cancelled() -> Self {
        Self::new("57014", "canceling statement due to user request")
    }

    /// Creates the error for a string that is compared with a timestamp but does not parse as one.
    pub(super) fn no_time(text: &str) -> Self {
        let text = format!("invalid input syntax for type timestamp with time zone: \"{text}\"");
        Self::new("22007", &text)
    }

    /// Creates the error for a string that does not parse as a value of type `of`.
    pub(super) fn no_value(text: &str, of: &Type) -> Self {
        let is_time = matches!(
            *of,
            Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::DATE | Type::TIME | Type::INTERVAL
        );
        let text: String = text.chars().take(TEXT_LETTERS_MAX).collect();
        let of = type_name(of.oid().into());
        let code = if is_time { "22007" } else { "22P02" };
        Self::new(code, &format!("invalid input syntax for type {of}: \"{text}\""))
    }

    /// Converts a SQLite error to a PostgreSQL error with the matching SQLSTATE code and, where
    /// useful, a hint.
    pub(super) fn of(error: &rusqlite::Error) -> Self {
        let text = match error {
            rusqlite::Error::SqliteFailure(_, Some(text)) => text.clone(),
            rusqlite::Error::SqlInputError { msg, .. } => msg.clone(),
            rusqlite::Error::ModuleError(text) => text.clone(),
            other => other.to_string(),
        };
        match error.sqlite_error_code() {
            Some(ErrorCode::OperationInterrupted) => {
                Self::new("57014", "the statement took too long")
                    .with_hint("SET statement_timeout = '20s', a narrower WHERE, or a summary")
            }
            Some(ErrorCode::AuthorizationForStatementDenied) => Self::new("42501", &text)
                .with_hint("what can be changed is: UPDATE self SET name = value"),
            Some(ErrorCode::TooBig) => Self::new("54000", &text),
            Some(ErrorCode::OutOfMemory) => {
                Self::new("53200", "the statement takes more memory than it may")
            }
            _ if text.starts_with(UNAVAILABLE) => Self::new("57P03", &text),
            _ if text.contains(super::READ_ONLY) => Self::new("42501", super::READ_ONLY),
            _ => {
                let known = CODES.iter().find(|(words, _)| text.contains(words));
                let fault = Self::new(known.map_or("22000", |(_, code)| code), &text);
                if text.starts_with("no such table") {
                    return fault.with_hint(
                        "\\dt lists the tables; a zone is a table, too: SELECT * FROM \"/usa\"",
                    );
                }
                fault
            }
        }
    }
}

impl From<Error> for PgError {
    fn from(error: Error) -> Self {
        let code = match error.kind() {
            ErrorKind::Invalid | ErrorKind::NotFound => "22023", // invalid_parameter_value
            ErrorKind::TooLarge => "22001",                      // string_data_right_truncation
            ErrorKind::Denied => "42501",                        // insufficient_privilege
            ErrorKind::Conflict => "40001",                      // serialization_failure
            ErrorKind::Exhausted => "53100",                     // disk_full
            ErrorKind::Unsupported => "0A000",                   // feature_not_supported
            ErrorKind::UnknownOutcome => "40003",                // statement_completion_unknown
            ErrorKind::Closed => "57P01",                        // admin_shutdown
            _ => "57P03",                                        // cannot_connect_now
        };
        Self::new(code, &error.to_string())
    }
}

impl From<rusqlite::Error> for PgError {
    fn from(error: rusqlite::Error) -> Self {
        Self::of(&error)
    }
}

impl From<PgError> for PgWireError {
    fn from(fault: PgError) -> Self {
        let PgError { code, message, hint } = fault;
        let mut info = ErrorInfo::new("ERROR".into(), code.into(), message);
        info.hint = hint.map(Into::into);
        Self::UserError(Box::new(info))
    }
}

#[cfg(test)]
mod tests {
    use rusqlite::Connection;

    use super::*;

    /// The mapping relies on the wording of the bundled SQLite's error messages, so an upgrade of
    /// SQLite may break this test.
    #[test]
    fn sqlites_errors_have_postgresqls_codes() {
        let connection = Connection::open_in_memory().unwrap();
        connection.execute_batch("CREATE TABLE t(a, b); CREATE TABLE u(a)").unwrap();
        for (sql, code) in [
            ("SELECT 1 +", "42601"),
            ("SELEC 1", "42601"),
            ("SELECT (SELECT 1, 2)", "42601"),
            ("SELECT 1 UNION SELECT 1, 2", "42601"),
            ("VALUES (1), (1, 2)", "42601"),
            ("SELECT *", "42601"),
            ("SELECT abs(1, 2)", "42883"),
            ("SELECT nosuch(1)", "42883"),
            ("SELECT c FROM t", "42703"),
            ("SELECT a FROM t, u", "42702"),
            ("SELECT * FROM t JOIN u USING (b)", "42703"),
            ("SELECT * FROM nosuch", "42P01"),
            ("SELECT a FROM t WHERE sum(a) > 1", "42803"),
            ("SELECT a FROM t GROUP BY sum(a)", "42803"),
            ("SELECT a FROM t HAVING a > 1", "42803"),
            ("SELECT a FROM t WHERE row_number() OVER () = 1", "42P20"),
            ("SELECT sum(a) OVER w FROM t", "42704"),
            ("SELECT a FROM t ORDER BY 3", "42P10"),
            ("WITH q(a, b) AS (SELECT 1) SELECT * FROM q", "42P10"),
            ("WITH q AS (SELECT 1), q AS (SELECT 2) SELECT * FROM q", "42712"),
            ("SELECT a FROM t ORDER BY a COLLATE nosuch", "42704"),
            ("SELECT 'a' LIKE 'b' ESCAPE 'cd'", "22025"),
            ("SELECT abs(-9223372036854775807 - 1)", "22003"),
            ("SELECT json_extract('{', '$.a')", "22P02"),
            ("SELECT ?1001", "54000"),
        ] {
            let limit = rusqlite::limits::Limit::SQLITE_LIMIT_VARIABLE_NUMBER;
            connection.set_limit(limit, 1000).unwrap();
            let run = connection.prepare(sql).and_then(|mut statement| {
                let mut rows = statement.query([])?;
                while rows.next()?.is_some() {}
                Ok(())
            });
            let fault = PgError::of(&run.expect_err(sql));
            assert_eq!(fault.code, code, "{sql}: {fault}");
        }
    }
}
