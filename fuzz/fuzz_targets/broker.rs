//! libFuzzer on the MQTT broker's state, and on what it reads from other agents and its disk.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| spinglass_mqtt::exercise(bytes));
