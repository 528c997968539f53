//! libFuzzer on the formats of journals.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| spinglass_journal::parse_all(bytes));
