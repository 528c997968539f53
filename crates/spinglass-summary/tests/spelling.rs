//! Texts that spell a value, in summaries and in queries.

use spinglass_summary::{Budget, Filter, Function, Name, Query, Row, RowBuilder, Value};

fn host(value: Value) -> Row {
    RowBuilder::default().with(Name::new("x").expect("a valid name"), value).build()
}

fn summary(function: &Function, hosts: &[Row]) -> Row {
    let names = ["a", "b", "c", "d"];
    let rows: Vec<_> = names.into_iter().zip(hosts).collect();
    function.evaluate(&rows, Budget::default()).row
}

#[test]
fn summaries_count_a_spelled_number_and_keep_its_characters() {
    let hosts = ["0.50", "08", "10", "2.5"].map(|text| host(Value::of_text(text)));
    for (output, expected) in [
        ("MIN(x)", Value::text("0.50")),
        ("MAX(x)", Value::Int(10)),
        ("SUM(x)", Value::float(21.0)),
        ("TOP(2, x BY x)", Value::list([Value::Int(10), Value::text("08")])),
    ] {
        let function = Function::parse(&format!("SELECT {output} AS y FROM zone")).unwrap();
        assert_eq!(summary(&function, &hosts).get("y"), Some(&expected), "{output}");
    }
    let versions = ["1.1", "1.10"].map(|text| host(Value::of_text(text)));
    let function = Function::parse("SELECT FIRST(3, x) AS y, UNION(x) AS z FROM zone").unwrap();
    let both = Value::list([Value::float(1.1), Value::text("1.10")]);
    assert!(summary(&function, &versions).iter().all(|(_, value)| *value == both));
}

#[test]
fn only_queries_follow_postgresql() {
    for (value, condition, in_filter, in_query) in [
        ("40", "x = '40'", false, true),
        ("Web", "x LIKE 'web'", true, false),
        ("2", "LEAST(x, NULL) = 2", false, true),
        ("2.75", "CAST(x AS INTEGER) = 3", false, true),
        ("01234", "x = 1234 AND x = '01234' AND x <> '1234'", true, true),
        ("1.1", "x <> '1.10' AND x = '1.1' AND x >= '1.10'", false, true),
        ("1.1", "x = '1.10'", false, false),
        ("True", "x = 'true'", false, true),
        ("True", "x AND x = TRUE", true, true),
    ] {
        let row = host(Value::of_text(value));
        assert_eq!(Filter::parse(condition).unwrap().matches(&row), in_filter, "{condition}");
        let query = Query::parse(&format!("SELECT x FROM hosts WHERE {condition}")).unwrap();
        assert_eq!(query.matches(&row), in_query, "{condition}");
    }
}

#[test]
fn no_summary_rules_out_a_zone_whose_host_matches() {
    let typed = ["0.50", "01234", "40", "9.5", "true", "False", "web", "!", "1", "+1"];
    let mut values = typed.map(Value::of_text).to_vec();
    values.extend([Value::text("40"), Value::text("1.9"), Value::list([Value::Int(40)])]);
    let mut queries = Vec::new();
    for literal in
        "40 '40' '9' '0.50' 0.5 1 1234 '01234' '2.10' TRUE 't' '0' '!' 'x' '040'".split(' ')
    {
        for test in ["x = L", "x <> L", "x < L", "x >= L", "NOT x <= L", "x NOT IN (L)"] {
            queries.push(test.replace('L', literal));
        }
    }
    queries.extend(
        ["x", "NOT x", "x LIKE '4%'", "x LIKE 'false'", "CONTAINS(x, 40)"].map(String::from),
    );
    let parse = |it: &String| Query::parse(&format!("SELECT x FROM hosts WHERE {it}")).unwrap();
    let queries: Vec<Query> = queries.iter().map(parse).collect();
    let mut ruled_out = 0;
    for aggregate in ["MIN", "MAX", "UNION", "BLOOM", "ANY", "ALL"] {
        let function = Function::parse(&format!("SELECT {aggregate}(x) AS x FROM zone")).unwrap();
        for (at, one) in values.iter().enumerate() {
            for other in &values[at..] {
                let hosts = [host(one.clone()), host(other.clone())];
                let zone = summary(&function, &hosts);
                for query in queries.iter().filter(|it| !it.may_match(&zone, &[&function], &[])) {
                    let matches = hosts.iter().any(|row| query.matches(row));
                    assert!(!matches, "{aggregate} of {one} and {other}: {}", query.sql());
                    ruled_out += 1;
                }
            }
        }
    }
    assert!(ruled_out > 5_000, "{ruled_out}");
}
