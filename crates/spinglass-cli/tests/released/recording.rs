//! Recordings that agents of the releases made.

use std::collections::BTreeMap;
use std::mem::discriminant;

use spinglass_core::record::Entry;

use super::{for_releases_since, released};

/// Checks that every entry of a protocol recording from an earlier release still decodes, and
/// re-encodes to the same bytes.
#[test]
fn a_recording_from_an_earlier_release_decodes_and_reencodes_unchanged() {
    reencode("stored/recording");
    for_releases_since("49de5fac", |release| reencode(&format!("{release}/stored/recording")));
}

fn reencode(name: &str) {
    let recording = std::fs::read(released(name)).expect("the file is read");
    let (mut rest, mut kinds, mut messages) = (&recording[..], BTreeMap::new(), Vec::new());
    while !rest.is_empty() {
        let at = recording.len() - rest.len();
        let (entry, length) =
            Entry::decode(rest).unwrap_or_else(|error| panic!("byte {at}: {error:?}"));
        if let Entry::Event { event: spinglass_core::Event::Message(message) } = &entry {
            messages.push(message.payload.clone());
        }
        *kinds.entry(format!("{:?}", discriminant(&entry))).or_insert(0_u32) += 1;
        // Each entry also encodes to the bytes that it was read from.
        let mut again = Vec::new();
        entry.encode(&mut again);
        assert_eq!(again, rest[..length], "byte {at}: {entry:?}");
        rest = &rest[length..];
    }
    assert!(kinds.len() >= 10, "{kinds:?}");
    assert!(messages.iter().any(|message| message == "one"), "{messages:?}");
}
