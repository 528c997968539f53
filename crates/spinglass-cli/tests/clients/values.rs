//! Values in SQL: times in all spellings, names in quotes, the catalogue that Grafana reads, and
//! the manual's examples.

use std::path::Path;
use std::process::Command;

use spinglass_testbed::Agent;

use super::{answer, fleet, run, run_python, start, wait_for_answer};
use crate::agents::PATIENT_SQL;
use crate::machines::require::{Need, require};

#[test]
fn sql_timestamp_comparisons_work_with_every_literal_format() {
    let [first, ..] = &fleet();
    let all = answer(first, "SELECT count(*) FROM events");
    for (condition, finds) in [
        ("at > now() - interval '1 hour'", true),
        ("at > current_timestamp - '1 hour'::interval", true),
        ("now() - at < interval '1 hour'", true),
        ("at < now() - interval '1' hour", false),
        ("at > '-infinity' AND at < 'infinity'", true),
        ("at >= current_date - 1 AND at < current_date + 2", true),
        ("date_trunc('hour', at) <= at", true),
        ("extract(epoch FROM at) > 1700000000", true),
        ("at::date IN (current_date, current_date - 1)", true),
        ("at IN (SELECT at FROM events)", true),
        ("at >= (SELECT avg(now() - at) FROM events) + 'epoch'::timestamptz", true),
        ("at IN (SELECT a.at FROM events a JOIN events b USING (at))", true),
        ("(SELECT max(at) FROM events) < '2020-01-01T00:00:00Z'", false),
        ("to_char(at, 'YYYY') >= '2026'", true),
    ] {
        let found = answer(first, &format!("SELECT count(*) FROM events WHERE {condition}"));
        assert_eq!(found, if finds { &all } else { "0" }, "{condition}");
    }
    // Times an hour before and an hour after the events, in each spelling that clients send.
    for (zone, form) in [
        ("UTC", "YYYY-MM-DD\"T\"HH24:MI:SS\"Z\""),
        ("UTC", "YYYY-MM-DD\"T\"HH24:MI:SS.MS\"+00:00\""),
        ("Asia/Tokyo", "YYYY-MM-DD HH24:MI:SS\"+09\""),
        ("Asia/Kolkata", "YYYY-MM-DD HH24:MI:SS.US+05:30"),
        ("UTC", "Mon DD, YYYY HH24:MI \"UTC\""),
    ] {
        let formatted = |hours: &str| {
            let sql = format!(
                "SELECT to_char((now() + '{hours} hours') AT TIME ZONE '{zone}', '{form}')"
            );
            answer(first, &sql)
        };
        let (before, after) = (formatted("-1"), formatted("1"));
        for (condition, finds) in [
            (format!("at > '{before}'"), true),
            (format!("at BETWEEN '{before}' AND '{after}'"), true),
            (format!("at > '{after}' OR at < '{before}'"), false),
        ] {
            let found = answer(first, &format!("SELECT count(*) FROM events WHERE {condition}"));
            assert_eq!(found, if finds { &all } else { "0" }, "{condition}");
        }
    }
    let sql = "SET TimeZone = 'Asia/Tokyo'; SELECT '2026-11-28 17:00'::timestamptz";
    assert!(answer(first, sql).ends_with("2026-11-28 08:00:00+00"));
    for wrong in ["at > 'yesterday evening'", "at = ''", "at IN ('2026-02-30')", "at > 5"] {
        let said = answer(first, &format!("SELECT count(*) FROM events WHERE {wrong}"));
        assert!(said.contains("invalid input syntax for type timestamp"), "{wrong}: {said}");
    }
}

#[test]
fn string_literals_are_coerced_to_the_compared_type() {
    let [first, ..] = &fleet();
    for (sql, expected) in [
        ("SELECT own::text, CAST(own AS text), 'own: ' || own FROM self", "true|true|own: true"),
        ("SELECT id FROM self WHERE own = 'true' AND own IN ('t') AND cpus * 2 >= '2'", "web1"),
        ("SELECT ARRAY[own, false], ARRAY[[1, 2], [3, 4]] FROM self", "[true,false]|[[1,2],[3,4]]"),
        ("SELECT length(id) = '4', count(*) > '1' FROM hosts GROUP BY 1", "t|t"),
        ("SELECT count(*) > 0 FROM events WHERE now() - interval '1 day' < at", "t"),
        ("SELECT count(*) FROM events WHERE now() - interval '1 day' > at", "0"),
    ] {
        assert_eq!(answer(first, sql), expected, "{sql}");
    }
    assert!(answer(first, "SELECT count(*) > 'x' FROM hosts").contains("invalid input syntax"));
}

#[test]
fn sql_function_results_match_postgresql() {
    let [first, ..] = &fleet();
    for (expression, expected) in [
        ("greatest(2, NULL, 10, 9.5)", "10"),
        ("least(NULL, 'b', 'a')", "a"),
        ("greatest(NULL, NULL) IS NULL", "t"),
        ("least('2026-01-01 01:00+02'::timestamptz, '2026-01-01')", "2025-12-31 23:00:00+00"),
        ("mod(-7, 3)", "-1"),
        ("mod(7.5, 2)", "1.5"),
    ] {
        assert_eq!(answer(first, &format!("SELECT {expression}")), expected, "{expression}");
    }
    assert!(answer(first, "SELECT mod(1, 0)").contains("division by zero"));
}

#[test]
fn sql_statement_results_match_postgresql() {
    let [first, ..] = &fleet();
    for (sql, expected) in [
        ("SELECT unnest(ARRAY[1, 2, 3])", "1\n2\n3"),
        ("SELECT unnest(ARRAY['a', 'b']) x, unnest(ARRAY[1]) ORDER BY x DESC", "b|\na|1"),
        ("SELECT sum(n) FROM (SELECT generate_series(1, 3) AS n) q", "6"),
        ("SELECT x, count(*) FROM (SELECT unnest('{a,b,a}'::text[]) x) q GROUP BY 1", "a|2\nb|1"),
        ("SELECT id, unnest(ARRAY[id, zone]) FROM hosts WHERE id = 'web1' LIMIT 1", "web1|web1"),
        (r"SELECT 'a_b' LIKE 'a\_b', 'axb' ILIKE 'A\_B', 'a' ~~* 'A'", "t|f|t"),
        ("SELECT 'a_b' ILIKE 'A!_b' ESCAPE '!'", "t"),
        ("SELECT 1.5::int, 12.345::numeric(4,1), CAST('abc' AS varchar(2))", "2|12.3|ab"),
        ("SELECT NULL::int, (1 = 1)::text, ' yes '::bool", "|true|t"),
        ("SELECT - interval '1 day', interval '3 4:05:06'", "-1 days|3 days 04:05:06"),
        ("SELECT time '12:00' + interval '13 hours'", "01:00:00"),
        ("SELECT x FROM (VALUES (1), (NULL), (2)) t(x) ORDER BY x", "1\n2"),
        ("SELECT x FROM (VALUES (1), (NULL), (2)) t(x) ORDER BY 1 DESC OFFSET 1", "2\n1"),
        ("SELECT n FROM generate_series(1, 3) n LIMIT ALL OFFSET 1", "2\n3"),
        ("SELECT pg_size_pretty(12345678)", "12 MB"),
    ] {
        assert_eq!(answer(first, sql), expected, "{sql}");
    }
    for (sql, fault) in [
        ("SELECT 'x'::int", "invalid input syntax for type integer"),
        ("SELECT 'maybe'::bool", "invalid input syntax for type boolean"),
        ("SELECT 99999::smallint", "smallint out of range"),
        ("SELECT 5::interval", "cannot cast"),
        ("SELECT count(*), unnest(ARRAY[1, 2])", "unnest is not supported here"),
    ] {
        assert!(answer(first, sql).contains(fault), "{sql}: {}", answer(first, sql));
    }
}

#[test]
fn drivers_get_correct_timestamps_in_every_time_zone() {
    let [first, ..] = &fleet();
    run_python("with_times.py", &[first.port("sql")]);
    if !require(&[Need::Clients, Need::Program("java")]) {
        return;
    }
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/WithTimes.java");
    for zone in ["UTC", "Asia/Tokyo", "America/New_York", "GMT+03:00"] {
        let mut java = Command::new("java");
        java.args(["-cp", "/usr/share/java/postgresql.jar", &format!("-Duser.timezone={zone}")]);
        run({
            java.arg(&program).arg(first.port("sql"));
            java
        });
    }
}

#[test]
fn quoted_identifiers_are_never_treated_as_strings() {
    let [first, _, third] = &fleet();
    assert_eq!(answer(third, "UPDATE self SET rack = 'r7', \"disk.free\" = 5"), "UPDATE 1");
    let rows = |sql: &str| {
        let said = answer(first, sql);
        let lines = said.lines().filter(|it| !it.starts_with("NOTICE"));
        lines.collect::<Vec<_>>().join(" ")
    };
    wait_for_answer(third, "SELECT count(rack) FROM hosts", "1");
    for (sql, expected) in [
        ("SELECT id FROM hosts WHERE \"rack\" = 'r7'", "web3"),
        ("SELECT id FROM hosts WHERE rack = 'r7'", "web3"),
        (
            "SELECT h.id FROM hosts AS h JOIN zones z ON z.own WHERE h.\"Rack\" = 'r7' LIMIT 1",
            "web3",
        ),
        ("SELECT \"disk.free\" FROM hosts WHERE \"disk.free\" > 4", "5"),
        ("SELECT id FROM hosts WHERE \"nosuch\" > 4", ""),
        ("SELECT id FROM hosts WHERE nosuch > 4", ""),
        ("SELECT count(*) FROM hosts GROUP BY \"nosuch2\"", "3"),
        ("SELECT id FROM hosts ORDER BY \"nosuch3\", id", "web1 web2 web3"),
        ("SELECT id FROM hosts WHERE id IN (SELECT \"nosuch4\" FROM hosts)", ""),
    ] {
        assert_eq!(rows(sql), expected, "{sql}");
    }
    for sql in [
        "SELECT nosuch FROM events",
        "SELECT \"nosuch\" FROM members",
        "SELECT m.\"nosuch\" FROM members m JOIN hosts h ON h.id = m.id",
        "SELECT kind FROM events ORDER BY \"nosuch\"",
    ] {
        assert!(rows(sql).contains("no such column"), "{sql}: {}", rows(sql));
    }
}

#[test]
fn selecting_unknown_columns_does_not_add_them_to_the_schema() {
    let agent = start("web1", "/usa/ithaca", None, &[]);
    let shows = |column: &str| answer(&agent, "\\d self").contains(column);
    for statement in 0..70 {
        let names: Vec<String> = (0..8).map(|at| format!("t{statement}_{at}")).collect();
        let said = answer(&agent, &format!("SELECT {} FROM self", names.join(", ")));
        assert!(said.contains("|||||||"), "{said}");
    }
    assert!(shows("own|boolean") && !shows("t1_1"), "names belong to their statements");
    let said = answer(&agent, "BEGIN; UPDATE self SET slot = 7; SELECT slot FROM self");
    assert!(said.ends_with("\n7"), "{said}");
    assert!(!shows("slot"), "what is rolled back is no column");
    assert_eq!(answer(&agent, "UPDATE self SET slot = 7"), "UPDATE 1");
    assert_eq!(answer(&agent, "SELECT slot FROM self"), "7");
    assert!(shows("slot|bigint"));
}

/// Runs `statements` in one psql session with `options` as `PGOPTIONS`. Returns the errors with
/// their SQLSTATE codes, or the output if there are none.
fn last_answer(agent: &Agent, options: &str, statements: &[&str]) -> String {
    let mut psql = Command::new("psql");
    psql.args(["-X", "-At", "-v", "VERBOSITY=verbose", "-h", "127.0.0.1", "-p", agent.port("sql")]);
    psql.args(["-U", "me", "-d", "spinglass"])
        .env("PGOPTIONS", format!("{} {options}", PATIENT_SQL.1));
    for statement in statements {
        psql.args(["-c", statement]);
    }
    let output = psql.output().expect("psql is installed");
    let said = if output.stderr.is_empty() { output.stdout } else { output.stderr };
    String::from_utf8_lossy(&said).trim().to_owned()
}

#[test]
fn session_settings_apply_and_errors_have_sqlstate_codes() {
    let agent = start("web1", "/usa/ithaca", None, &[]);
    let change = "UPDATE self SET ro = 1";
    let only = "-c default_transaction_read_only=on";
    for (options, statements, expected) in [
        (only, &[change][..], "25006"),
        (only, &["BEGIN READ WRITE", change, "SHOW transaction_read_only"], "off"),
        ("", &["SET default_transaction_read_only = on", change], "25006"),
        ("", &["SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", change], "25006"),
        ("", &["BEGIN", "SET TRANSACTION READ ONLY", change], "25006"),
        ("", &["BEGIN", "SET transaction_read_only = on", change], "25006"),
        ("", &["SELECT set_config('default_transaction_read_only', 'on', false)", change], "25006"),
        (only, &["SELECT summary_remove('/', 'a')"], "25006"),
        ("-c client_encoding=LATIN1", &["SELECT 1"], "invalid value for parameter"),
        ("", &["SET NAMES 'LATIN1'"], "22023"),
        ("", &["SET statement_timeout = 5000", "SHOW statement_timeout"], "5s"),
        ("", &["SHOW nosuch"], "42704"),
        ("", &["UPDATE self SET zone = '/x'"], "22023"),
        ("", &["SELECT $1"], "42P02"),
        ("", &["SELECT 1 +"], "42601"),
        ("", &["SELECT abs(1, 2)"], "42883"),
        ("", &["SELECT 'nosuch'::regclass"], "42P01"),
        ("", &["PREPARE p(int) AS SELECT $1 + 1", "EXECUTE p('2')"], "3"),
        ("", &["PREPARE p AS SELECT id FROM hosts WHERE id = $1", "EXECUTE p('web1')"], "web1"),
        ("", &["PREPARE p AS SELECT $1::text", "EXECUTE p(1, 2)"], "42601"),
        ("", &["EXECUTE p"], "26000"),
    ] {
        let said = last_answer(&agent, options, statements);
        assert!(said.contains(expected), "{statements:?}: {said}");
    }
}

/// The SQL condition with which Grafana's PostgreSQL data source tests whether a table's schema is
/// in the search path.
const IN_PATH: &str = "quote_ident(table_schema) IN (SELECT CASE WHEN trim(s[i]) = \
    '\"$user\"' THEN user ELSE trim(s[i]) END FROM generate_series(\
    array_lower(string_to_array(current_setting('search_path'),','),1), \
    array_upper(string_to_array(current_setting('search_path'),','),1)) as i, \
    string_to_array(current_setting('search_path'),',') s)";

#[test]
fn grafana_finds_tables_and_columns() {
    let agent = start("web1", "/usa/ithaca", None, &[]);
    let hidden = "('information_schema', 'pg_catalog', '_timescaledb_cache')";
    let tables = [
        format!(
            "SELECT CASE WHEN {IN_PATH} THEN quote_ident(table_name) ELSE \
             quote_ident(table_schema) || '.' || quote_ident(table_name) END AS \"table\" FROM \
             information_schema.tables WHERE quote_ident(table_schema) NOT IN \
             {hidden} ORDER BY CASE WHEN {IN_PATH} THEN 0 ELSE 1 END, 1"
        ),
        format!(
            "select quote_ident(table_name) as \"table\" from information_schema.tables where \
             quote_ident(table_schema) not in {hidden} and {IN_PATH}"
        ),
        "SELECT quote_ident(table_name) AS \"table\" FROM information_schema.tables WHERE \
         quote_ident(table_schema) = 'public' ORDER BY 1"
            .into(),
    ];
    for sql in tables {
        let found = answer(&agent, &sql);
        assert!(found.lines().any(|line| line == "events"), "{sql}: {found}");
        assert!(found.lines().any(|line| line == "\"/usa/ithaca\""), "{sql}: {found}");
    }
    for (table, column) in
        [("events", "at|timestamp with time zone"), ("\"/usa/ithaca\"", "name|text")]
    {
        let sql = format!(
            "SELECT quote_ident(column_name) AS \"column\", data_type AS \"type\" FROM \
             information_schema.columns WHERE CASE WHEN array_length(parse_ident('{table}'),1) = 2 \
             THEN quote_ident(table_schema) = (parse_ident('{table}'))[1] AND \
             quote_ident(table_name) = (parse_ident('{table}'))[2] ELSE quote_ident(table_name) = \
             '{table}' AND {IN_PATH} END"
        );
        let found = answer(&agent, &sql);
        assert!(found.lines().any(|line| line == column), "{sql}: {found}");
    }
    let schemas = "SELECT schema_name AS \"name\" FROM information_schema.schemata WHERE \
                   schema_name NOT IN ('information_schema', 'pg_catalog') ORDER BY schema_name";
    assert_eq!(answer(&agent, schemas), "public");
    let version = "SELECT current_setting('server_version_num')::int/100 as version";
    assert_eq!(answer(&agent, version), "1600");
    let extension = "SELECT extversion FROM pg_extension WHERE extname = 'timescaledb'";
    assert_eq!(answer(&agent, extension), "");
    // Grafana's expansion of its macros `$__timeGroup(at, '5m')` and `$__timeFilter(at)`.
    let series = "SELECT floor(extract(epoch from at)/300)*300 AS \"time\", count(*) FROM events \
                  WHERE at BETWEEN '2026-01-01T00:00:00Z' AND '2126-01-01T00:00:00.123456789Z' \
                  GROUP BY 1 ORDER BY 1";
    assert!(!answer(&agent, series).contains("ERROR"), "{}", answer(&agent, series));
    let unknown = answer(&agent, "SELECT nosuch FROM pg_catalog.pg_class");
    assert!(unknown.starts_with("NOTICE") && unknown.contains("nosuch"), "{unknown}");
}

#[test]
fn the_examples_in_the_sql_clients_guide_run_without_errors() {
    let agent = start("web1", "/usa/ithaca", None, &[]);
    let manual = include_str!("../../../../docs/guides/sql-clients.md");
    let mut statements = 0;
    for block in manual.split("```sql\n").skip(1) {
        let block = block.split("```").next().expect("a split has a first part");
        for statement in block.lines().filter(|line| !line.trim().is_empty()) {
            statements += 1;
            let said = answer(&agent, statement);
            let is_answered =
                !said.is_empty() && !said.contains("ERROR") && !said.contains("NOTICE");
            assert!(is_answered, "{statement}\n{said}");
        }
    }
    assert!(statements >= 8, "{statements}");
}
