//! libFuzzer on MQTT's packets and WebSocket frames.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| spinglass_doors::mqtt::fuzz(bytes));
