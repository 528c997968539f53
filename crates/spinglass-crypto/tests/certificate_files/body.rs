//! The assertions of the fuzz target `certificates`: any bytes can be read as certificates, lists
//! of revocations and files of them without a panic, and the results encode to the same bytes.

use std::path::Path;
use std::sync::LazyLock;

use spinglass_core::identity::{Certified, TrustDomain};
use spinglass_crypto::certificates::{Certificate, Revocations, Verifier, chain_of, parse_chain};

/// A Unix time, in seconds, at which the certificates in the fuzz corpus are valid.
pub const NOW: u64 = 1_800_000_000;

/// A chain verifier that trusts the root certificate of the fuzz corpus.
static VERIFIER: LazyLock<Verifier> = LazyLock::new(|| {
    let root = include_bytes!("../../../../fuzz/corpus/certificates/seed-root.der").to_vec();
    let root = Certificate::parse(root).expect("a valid root");
    let domain = TrustDomain::parse("example.org").expect("a valid domain");
    Verifier::new(domain, vec![root]).expect("the root is accepted")
});

/// Fuzz target: parses the input as a certificate, a revocation list and a PEM chain, and checks
/// whatever parses for consistency.
pub fn certificates(bytes: &[u8]) {
    if let Ok(certificate) = Certificate::parse(bytes.to_vec()) {
        assert_eq!(certificate.der(), bytes);
        let pem = certificate.pem();
        let again = parse_chain(pem.as_bytes(), Path::new("again")).expect("valid PEM");
        assert_eq!(again.first().map(Certificate::der), Some(bytes));
        let _ = (certificate.member(), certificate.scope(), certificate.check_time(NOW));
        let _ = (certificate.subject(), certificate.issuer(), format!("{certificate:?}"));
    }
    if let Ok(list) = Revocations::parse(bytes.to_vec()) {
        assert_eq!(list.der(), bytes);
        let again = Revocations::parse_pem(list.pem().as_bytes(), Path::new("again"));
        assert_eq!(again.expect("the encoded PEM parses").der(), bytes);
        assert!(list.revoked().all(|(serial, _)| serial.len() <= 21));
    }
    if let Ok(chain) = parse_chain(bytes, Path::new("a chain")) {
        let chain = chain_of(&chain).expect("a file holds no more than a chain may");
        if let Ok(certified) = Certified::verify(&chain, NOW, &*VERIFIER) {
            assert_eq!(certified.name().to_string(), "spiffe://example.org/usa/ithaca/n1");
        }
    }
}
