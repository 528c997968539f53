//! A relay's certificate, and members' certificates, made for one test.

use std::fs;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use rcgen::{CertifiedKey, generate_simple_self_signed};
use spinglass::{Builder, Node, SigningKey};
use spinglass_core::identity::{SpiffeId, TrustDomain};
use spinglass_crypto::certificates::{Authority, Lifetime, Revocations, Verifier, load_chain};
use spinglass_relay::ServerTls;

/// A folder with a certificate for 127.0.0.1 and its key. It is removed when this is dropped.
pub(crate) struct Tls(PathBuf);

impl Tls {
    pub(crate) fn new(name: &str) -> Self {
        let name = format!("spinglass-relay-{name}-{}", std::process::id());
        let tls = Self(spinglass_testbed::scratch(name));
        fs::create_dir_all(&tls.0).expect("the directory is created");
        let names = ["127.0.0.1".to_owned(), "localhost".to_owned()];
        let CertifiedKey { cert, signing_key } =
            generate_simple_self_signed(names).expect("valid certificate");
        fs::write(tls.certificate(), cert.pem()).expect("file is writable");
        fs::write(tls.key(), signing_key.serialize_pem()).expect("file is writable");
        tls
    }

    pub(crate) fn certificate(&self) -> PathBuf {
        self.0.join("tls.crt")
    }

    pub(crate) fn key(&self) -> PathBuf {
        self.0.join("tls.key")
    }

    pub(crate) fn server(&self) -> ServerTls {
        ServerTls::load(&self.certificate(), &self.key()).expect("valid TLS files")
    }
}

impl Drop for Tls {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// A root certificate authority for a test, and a folder of the certificates that it issues, which
/// is removed on drop.
pub(crate) struct Papers {
    folder: PathBuf,
    root: Authority,
    domain: TrustDomain,
}

fn lifetime() -> Lifetime {
    let now =
        SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is past 1970").as_secs();
    Lifetime { now, seconds: 3600 }
}

impl Papers {
    pub(crate) fn new(name: &str) -> Self {
        let folder = spinglass_testbed::scratch(name);
        fs::create_dir_all(&folder).expect("the directory is created");
        let domain = TrustDomain::parse("example.org").expect("valid trust domain");
        let root =
            Authority::root(&domain, SigningKey::generate(), lifetime()).expect("valid root");
        fs::write(folder.join("root.crt"), root.certificate().pem()).expect("file is writable");
        Self { folder, root, domain }
    }

    pub(crate) fn verifier(&self) -> Verifier {
        let anchors = vec![self.root.certificate().clone()];
        Verifier::new(self.domain.clone(), anchors).expect("valid root")
    }

    pub(crate) fn certificate(&self, name: &str) -> PathBuf {
        self.folder.join(name.replace('/', "-"))
    }

    /// Returns a revocation list that revokes the named member's current certificate.
    pub(crate) fn revoke(&self, name: &str) -> Revocations {
        let chain = load_chain(&self.certificate(name)).expect("the certificate file loads");
        let serial = chain.first().expect("valid certificate").serial();
        self.root.revoke(None, &[serial], lifetime().now).expect("the root can revoke")
    }

    /// Returns a builder for a member with a new key and a certificate for `name`.
    pub(crate) fn member(&self, name: &str) -> Builder {
        self.member_with(name, &SigningKey::generate())
    }

    /// Issues a certificate for this name and key, overwriting the member's certificate file, and
    /// returns a builder that uses it.
    pub(crate) fn member_with(&self, name: &str, key: &SigningKey) -> Builder {
        let path = self.certificate(name);
        let name = SpiffeId::parse(&format!("spiffe://example.org{name}")).expect("valid name");
        let issued =
            self.root.issue(&name, &key.public_key(), lifetime()).expect("name is in scope");
        fs::write(&path, self.root.chain_pem(&issued)).expect("file is writable");
        Node::builder()
            .signing_key(key.clone())
            .certificate_file(path)
            .trust_file(self.folder.join("root.crt"))
    }
}

impl Drop for Papers {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}
