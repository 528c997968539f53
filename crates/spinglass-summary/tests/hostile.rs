//! A hundred hostile functions: each is refused with the cause, or stopped by its budget, and does
//! not affect the others.

use crate::common::{hostile, keyed, keys};
use spinglass_summary::{Budget, Evaluation, Function, Name, Query, Row, Value};

/// Parses and evaluates `sql`, and returns the name of the first error's kind, or `fine`.
fn outcome(sql: &str, evaluate: impl Fn(&Function) -> Evaluation) -> String {
    let function = match Function::parse(sql) {
        Err(error) => {
            assert!(!error.message().is_empty() && error.line > 0 && error.column > 0);
            assert!(error.message().len() < 200, "an error for people: {error}");
            return format!("{:?}", error.kind);
        }
        Ok(function) => function,
    };
    let evaluation = evaluate(&function);
    assert!(evaluation.steps <= Budget::default().steps);
    assert!(evaluation.row.encoded_bytes() <= Budget::default().output_bytes as usize);
    let first = evaluation.errors.first();
    let word = |debug: String| debug.split([' ', '{']).next().unwrap_or_default().to_owned();
    first.map_or_else(|| "fine".to_owned(), |(_, error)| word(format!("{error:?}")))
}

#[test]
fn each_hostile_statement_gives_its_expected_error_or_stays_within_budget() {
    let rows = hostile::zone();
    let keys = keys(rows.len());
    let zone = keyed(&keys, &rows);
    let statements = hostile::statements();
    assert!(statements.len() >= hostile::STATEMENTS_MIN);
    let mut wrong = Vec::new();
    for (expected, sql) in &statements {
        let seen = outcome(sql, |function| function.evaluate(&zone, Budget::default()));
        if seen != *expected {
            let shown: String = sql.chars().take(100).collect();
            wrong.push(format!("{shown}: {seen}, not {expected}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_failing_column_of_a_hostile_statement_does_not_affect_the_other_columns() {
    let rows = hostile::zone();
    let keys = keys(rows.len());
    let sql = "SELECT MAX(REPLACE(long, 'a', 'aaaaaaaaaaaaaaaa')) AS memory, \
               SUM(CASE WHEN long LIKE '%a%a%a%a%b' THEN 1 END) AS steps, \
               MAX(long) AS output, COUNT(*) AS n FROM zone";
    let function = Function::parse(sql).expect("valid SQL");
    let evaluation = function.evaluate(&keyed(&keys, &rows), Budget::default());
    assert_eq!(evaluation.errors.len(), 3, "{:?}", evaluation.errors);
    assert_eq!(evaluation.row.get("n"), Some(&Value::Int(rows.len() as i64)));
}

/// Deciding whether a query can skip a zone costs no more than evaluating a row. Covers nested
/// `OR`s, which once took exponential time, and long `LIKE` patterns on long strings.
#[test]
fn deciding_whether_a_query_can_skip_a_zone_takes_bounded_work() {
    let function = Function::parse("SELECT UNION(os) AS os FROM zone").expect("valid SQL");
    let nested = (0..26).fold("os = 'x'".to_owned(), |inner, _| format!("({inner} OR os = 'y')"));
    let pattern = format!("os LIKE '{}b'", "%a".repeat(15));
    let patterns = vec![pattern; 80].join(" OR ");
    let long = (0..64).map(|index: usize| Value::text(&"a".repeat(3000 + index)));
    let os = Name::new("os").expect("a legal name");
    let zone: Row = [(os, Value::list(long))].into_iter().collect();
    for (condition, may_match) in [(nested, false), (patterns, true)] {
        let query = Query::parse(&format!("SELECT * FROM hosts WHERE {condition}"));
        assert_eq!(query.expect("valid SQL").may_match(&zone, &[&function], &[]), may_match);
    }
}
