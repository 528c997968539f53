//! Query results as CSV (RFC 4180) for spreadsheets.
//!
//! Invariants: no text begins a cell with the sign of a formula, even if the reader splits at
//! semicolons or tabs instead of commas; an incomplete result is sent only on request.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::Value as Json;

use super::Problem;

/// The byte-order mark that starts a CSV response, so that spreadsheets read it as UTF-8 instead of
/// the system's code page.
const BYTE_ORDER_MARK: char = '\u{feff}';
/// Characters that make a spreadsheet treat a cell as a formula, including their full-width forms.
const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
/// Characters that a spreadsheet may treat as cell boundaries, despite quoting, if it does not
/// expect commas as separators.
const OTHER_SEPARATORS: [char; 4] = [';', '\t', '\r', '\n'];

/// The format of a query's result.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Format {
    #[default]
    Json,
    Csv,
}

/// Fails if a query result is truncated or has `missing` rows, because CSV cannot mark a result as
/// incomplete.
pub(super) fn require_complete(truncated: bool, missing: Option<&str>) -> Result<(), Problem> {
    let (status, reason) = match missing {
        _ if truncated => (StatusCode::BAD_REQUEST, "the result is too large: narrow the query"),
        Some(reason) => (StatusCode::SERVICE_UNAVAILABLE, reason),
        None => return Ok(()),
    };
    Err(Problem::new(status, format!("{reason}; partial=true accepts an incomplete result")))
}

/// Builds a CSV response with a header line of column names, and one line per row.
pub(super) fn response<'a>(
    columns: &[String],
    rows: impl Iterator<Item = impl Iterator<Item = &'a Json>>,
) -> Response {
    let mut body = String::from(BYTE_ORDER_MARK);
    body += &line(columns.iter().map(|name| quote(name)));
    body.extend(rows.map(|row| line(row.map(field))));
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8; header=present"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"spinglass.csv\""),
    ];
    (headers, body).into_response()
}

fn line(fields: impl Iterator<Item = String>) -> String {
    let line = fields.collect::<Vec<_>>().join(",");
    // Readers skip blank lines, which would lose a row of one NULL.
    if line.is_empty() { "\"\"\r\n".into() } else { line + "\r\n" }
}

fn field(value: &Json) -> String {
    match value {
        Json::Null => String::new(),
        Json::Bool(_) | Json::Number(_) => value.to_string(),
        Json::String(text) => quote(text),
        Json::Array(_) | Json::Object(_) => quote(&value.to_string()),
    }
}

/// Quotes a CSV field, and inserts an apostrophe before each character that could begin a
/// spreadsheet formula.
fn quote(text: &str) -> String {
    let (mut out, mut may_begin_cell) = (String::from('"'), true);
    for it in text.chars() {
        if it == '"' {
            out.push('"');
        } else if may_begin_cell && FORMULA_SIGNS.contains(&it) {
            out.push('\'');
        }
        out.push(it);
        let may_be_trimmed =
            it.is_whitespace() || it.is_control() || matches!(it, '"' | BYTE_ORDER_MARK);
        may_begin_cell = OTHER_SEPARATORS.contains(&it) || may_begin_cell && may_be_trimmed;
    }
    out + "\""
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_csv_export_with_missing_rows_fails_with_service_unavailable() {
        let problem = require_complete(false, Some("a zone is silent")).unwrap_err();
        assert_eq!(problem.into_response().status(), StatusCode::SERVICE_UNAVAILABLE);
    }

    proptest! {
        #[test]
        fn csv_quoting_neutralizes_formulas_by_adding_only_apostrophes(
            text in "[-=+@a,;\" \t\r\n\0]{0,12}"
        ) {
            let quoted = quote(&text);
            for cell in quoted.split([';', '\t', '\r', '\n']) {
                let cell = cell.trim_start_matches(['"', ' ', '\0']);
                prop_assert!(!cell.starts_with(['=', '+', '-', '@']), "{quoted:?}");
            }
            let plain = format!("\"{}\"", text.replace('"', "\"\""));
            prop_assert_eq!(quoted.replace('\'', ""), plain);
        }
    }
}
