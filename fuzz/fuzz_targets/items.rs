//! libFuzzer on the messages between item replicas.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    assert!(spinglass::items::reencode(bytes).is_none_or(|again| again == bytes));
});
