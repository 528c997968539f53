//! The vectors of the wire are those of the release.
//!
//! The test `wire_vectors` holds today's vectors, in docs/reference/wire.md, against today's code:
//! it makes each one and reads it.

use std::collections::BTreeMap;

use super::released;

/// Extracts the wire-format test vectors from a Markdown document, as hexadecimal strings keyed by
/// name.
fn vectors(text: &str) -> BTreeMap<&str, String> {
    let blocks = text.split("```vector ").skip(1).filter_map(|block| block.split("```").next());
    let parts = blocks.filter_map(|block| block.split_once('\n'));
    parts.map(|(name, digits)| (name, digits.split_whitespace().collect())).collect()
}

#[test]
fn the_wire_test_vectors_of_an_earlier_release_are_unchanged() {
    let then = std::fs::read_to_string(released("vectors.md")).unwrap();
    let now = std::fs::read_to_string(released("../../docs/reference/wire.md")).unwrap();
    let (then, now) = (vectors(&then), vectors(&now));
    assert!(then.len() > 30, "{}", then.len());
    for (name, digits) in then {
        assert_eq!(now.get(name), Some(&digits), "vector {name}");
    }
}
