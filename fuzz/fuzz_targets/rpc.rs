//! libFuzzer on the packets and messages of requests.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    assert!(spinglass::rpc::reencode(bytes).iter().all(|again| again == bytes));
});
