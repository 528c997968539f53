//! libFuzzer on the body `adhoc`.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| spinglass_fuzz::adhoc::adhoc(bytes));
