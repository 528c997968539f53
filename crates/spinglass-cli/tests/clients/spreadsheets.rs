//! The SQL that the drivers of spreadsheets need, and CSV over HTTP. `with_libreoffice.py` runs
//! Calc itself, outside CI.

use std::process::Command;

use spinglass_testbed::Agent;

use super::{answer, fleet, start, wait_for_answer};

#[test]
fn sql_names_may_be_qualified_with_the_database() {
    let agent = start("qualified", "/eu", None, &[]);
    for sql in [
        "SELECT id FROM spinglass.public.hosts",
        r#"SELECT "fleet"."public"."hosts"."id" FROM "fleet"."public"."hosts""#,
        "SELECT id FROM (SELECT spinglass.public.hosts.* FROM spinglass.public.hosts) h",
        "SELECT spinglass.id FROM hosts spinglass",
        r#"COPY spinglass.public."/eu" (name) TO STDOUT"#,
    ] {
        assert_eq!(answer(&agent, sql), "qualified", "{sql}");
    }
    assert!(answer(&agent, "SELECT id FROM spinglass.other.hosts").contains("ERROR"));
}

#[test]
fn the_sql_catalogue_answers_the_metadata_queries_of_libreoffice_and_npgsql() {
    let agent = start("catalogue", "/", None, &[]);
    for (sql, expected) in [
        (
            "SELECT DISTINCT ON (n.nspname, relname) n.nspname, relname, relkind \
             FROM pg_namespace n, pg_class WHERE n.oid = relnamespace AND relname LIKE 'ho%'",
            "public|hosts|r",
        ),
        (
            "SELECT typname FROM pg_type t \
             WHERE (SELECT count(*) FROM pg_proc p WHERE p.oid = t.typreceive) <> 1",
            "",
        ),
        (
            "SELECT typname, proname, typelem FROM pg_type JOIN pg_proc p ON p.oid = typreceive \
             WHERE typname LIKE '%int8' ORDER BY 3",
            "int8|int8recv|0\n_int8|array_recv|20",
        ),
        ("SELECT character_set_name FROM INFORMATION_SCHEMA.character_sets", "UTF8"),
        (
            "SELECT udt_name, character_set_catalog, collation_catalog \
             FROM information_schema.columns WHERE table_name = 'hosts' AND column_name = 'id'",
            "text||",
        ),
        ("\\df", ""),
    ] {
        assert_eq!(answer(&agent, sql), expected, "{sql}");
    }
}

/// Compares the results of `DISTINCT ON` queries with those that PostgreSQL 15 returns.
#[test]
fn distinct_on_keeps_the_first_row_of_each_key() {
    let agent = start("distinct", "/", None, &[]);
    let with = "WITH t(k, v) AS (VALUES (1, 5), (1, 7), (2, 3), (2, NULL), (NULL, 9), (NULL, 8))";
    for (query, expected) in [
        ("DISTINCT ON (k) k, v FROM t ORDER BY k, v", "1|5 2|3 |8"),
        ("DISTINCT ON (1) k, v FROM t ORDER BY 1 DESC, 2 DESC", "|9 2| 1|7"),
        ("DISTINCT ON (k) v FROM t ORDER BY k, v DESC NULLS LAST LIMIT 1 OFFSET 1", "3"),
        ("DISTINCT ON (k) 0 - v FROM t ORDER BY k, v", "-5 -3 -8"),
        ("DISTINCT ON (k) 0 - v AS v FROM t ORDER BY k, v", "-7 -3 -9"),
        ("DISTINCT ON (big) v > 6 big, v FROM t WHERE v > 0 ORDER BY big, v", "f|3 t|7"),
        ("DISTINCT ON (count(v)) count(v), k FROM t GROUP BY k ORDER BY 1, k", "1|2 2|1"),
        ("DISTINCT ON (k) count(*) OVER () FROM t", "6 6 6"),
        ("sum(v) FROM (SELECT DISTINCT ON (k) t.v FROM t ORDER BY k, v) s", "16"),
        ("4 AS n UNION ALL SELECT DISTINCT ON (k) k FROM t WHERE k > 0 ORDER BY n", "1 2 4"),
    ] {
        let rows = answer(&agent, &format!("{with} SELECT {query}"));
        assert_eq!(rows.replace('\n', " "), expected, "{query}");
    }
    let star = answer(&agent, "SELECT DISTINCT ON (zone) * FROM hosts");
    assert!(star.contains("list the columns"), "{star}");
}

/// Sends `sql` to the agent's HTTP endpoint `path` by GET. Returns the response body, followed by
/// the status and the content type.
fn get(agent: &Agent, path: &str, sql: &str) -> String {
    let mut curl = Command::new("curl");
    curl.args(["-sG", "--noproxy", "*", "-w", "%{http_code} %{content_type}", "--data-urlencode"]);
    curl.arg(format!("sql={sql}")).arg(format!("http://{}{path}", agent.at("http")));
    String::from_utf8(curl.output().expect("curl is installed").stdout).expect("valid UTF-8")
}

#[test]
fn csv_output_escapes_formulas_and_is_partial_only_on_request() {
    const OK: &str = "200 text/csv; charset=utf-8; header=present";
    let [first, _second, third] = fleet();
    answer(&third, "UPDATE self SET note = '=\"é\";@a', n = -2");
    wait_for_answer(&first, "SELECT count(note) FROM hosts WHERE n = -2", "1");
    let sql = "SELECT note, n, up FROM hosts ORDER BY id DESC LIMIT 2";
    let csv = "\u{feff}\"note\",\"n\",\"up\"\r\n\"'=\"\"é\"\";'@a\",-2,true\r\n,,true\r\n";
    for path in ["/v1/query", "/v1/sql"] {
        assert_eq!(get(&first, &format!("{path}?format=csv"), sql), format!("{csv}{OK}"));
        assert!(get(&first, &format!("{path}?format=xls"), sql).contains("}400 "));
    }
    let header = get(&first, "/v1/sql?format=csv", "SELECT NULL AS \"=a\"");
    assert_eq!(header, format!("\u{feff}\"'=a\"\r\n\"\"\r\n{OK}"));
    let long = "SELECT n FROM generate_series(1, 10001) AS s(n)";
    assert!(get(&first, "/v1/sql?format=csv", long).contains("too large"));
    assert!(get(&first, "/v1/sql?format=csv&partial=true", long).ends_with(OK));
    drop(third);
    let silent = get(&first, "/v1/query?format=csv&within_ms=100", sql);
    assert!(silent.contains("partial=true") && silent.contains("}503 "), "{silent}");
    assert!(get(&first, "/v1/query?format=csv&within_ms=100&partial=true", sql).ends_with(OK));
}
