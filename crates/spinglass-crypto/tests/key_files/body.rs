//! The assertions of the fuzz target `key_files`: any bytes can be read as a key file without a
//! panic, and a key is the same after it is written and read again.

use std::path::Path;

use spinglass_crypto::internal::Saved;
use spinglass_crypto::{GroupKeys, SigningKey};

/// Fuzz target: input that parses as an identity file or a group key file must round-trip.
pub fn key_files(bytes: &[u8]) {
    // With a valid checksum, the input reaches the parser of the file's fields.
    let line = format!("spinglass-directives v1 blake3={}\n", blake3::hash(bytes));
    for file in [bytes, &[line.as_bytes(), bytes].concat()] {
        let _ = Saved::parse(file);
    }
    let Ok(text) = str::from_utf8(bytes) else { return };
    let path = Path::new("a key file");
    if let Ok(key) = SigningKey::parse(text, path) {
        let again = SigningKey::parse(&key.text(), path).expect("the encoded key parses");
        assert_eq!(again.public_key(), key.public_key());
    }
    match GroupKeys::parse(text, path) {
        Ok(keys) => {
            let again = GroupKeys::parse(&keys.text(), path).expect("the encoded key parses");
            assert_eq!(*again.text(), *keys.text());
        }
        Err(error) => assert!(error.to_string().contains("keygen"), "an error says its cure"),
    }
}
