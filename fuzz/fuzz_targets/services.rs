//! libFuzzer on the body `services`.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| spinglass_fuzz::services::services(bytes));
