//! Texts about services: the fuzz target's body on its corpus, with each byte cut off or replaced.

#[expect(unreachable_pub, reason = "the crate in fuzz/ includes the same file and exports it")]
mod body;

use std::fs;

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/services");

#[test]
fn the_services_fuzz_target_passes_on_its_mutated_corpus() {
    for entry in fs::read_dir(CORPUS).unwrap() {
        let text = fs::read(entry.unwrap().path()).unwrap();
        for at in 0..text.len() {
            body::services(&text[..at]);
            for byte in *b"019 -\"[,\xff" {
                body::services(&[&text[..at], &[byte], &text[at + 1..]].concat());
            }
        }
    }
}

#[test]
fn a_partition_assignment_stored_in_format_1_still_parses() {
    let stored = fs::read(format!("{CORPUS}/seed-assignment")).unwrap();
    let plan = spinglass::Assignment::parse(&stored, 7).unwrap();
    assert_eq!((plan.owner(0).unwrap().name.as_str(), plan.owner(1)), ("/b:2", None));
}
