//! The SQL's fuzz target as an ordinary test: its body on the corpus, on mutations of it, and on
//! texts that the grammar writes.

#[expect(unreachable_pub, reason = "the crate in fuzz/ includes the same file and exports it")]
mod body;

use std::fs;
use std::path::Path;

use crate::common::Random;
use spinglass_summary::{Function, Query};

/// The number of random mutations tested for each seed file of the fuzz corpus.
const MUTATIONS: usize = 500;
/// The number of SQL statements generated from the grammar in one test run.
const TEXTS: usize = 20_000;
/// The SQL fragments that mutations insert into a statement.
const PIECES: [&str; 12] =
    ["(", ")", ",", "'", "NOT ", "9", "e", " a ", "MAX(", "[", "\u{e9}", " AND "];

#[test]
fn malformed_statements_cause_no_panic() {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus/sql");
    let mut random = Random(2026);
    let mut seeds = 0;
    for entry in fs::read_dir(corpus).expect("the target has a corpus") {
        let path = entry.expect("a readable entry").path();
        let file = fs::read(&path).expect("a readable file");
        body::sql(&file);
        // A fuzzer that ran here has left thousands of other files.
        let is_seed =
            path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"seed-"));
        if !is_seed {
            continue;
        }
        seeds += 1;
        for _ in 0..MUTATIONS {
            let mut bytes = file.clone();
            for _ in 0..=random.below(3) {
                let (at, other) = (random.below(bytes.len()), random.below(bytes.len()));
                match random.below(4) {
                    0 => bytes.swap(at, other),
                    1 => bytes[at] = random.next() as u8,
                    2 => drop(bytes.splice(at..at, random.pick(&PIECES).bytes())),
                    _ => drop(bytes.split_off(at.max(1))),
                }
            }
            body::sql(&bytes);
        }
    }
    assert!(seeds >= 10, "texts of every kind");
}

#[test]
fn statements_generated_from_the_grammar_parse() {
    let mut random = Random(7);
    let (mut functions, mut queries) = (0, 0);
    for _ in 0..TEXTS {
        let length = random.below(60);
        let choices: Vec<u8> = (0..length).map(|_| random.next() as u8).collect();
        let sql = body::written(&choices);
        functions += usize::from(Function::parse(&sql).is_ok());
        queries += usize::from(Query::parse(&sql).is_ok());
        body::check(&sql);
    }
    assert!(functions > TEXTS / 20 && queries > TEXTS / 20, "{functions} and {queries}");
}
