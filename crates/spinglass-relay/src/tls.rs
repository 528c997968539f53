//! TLS 1.3, and no older version, for both sides, and the secret that binds a proof to a
//! connection.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use spinglass_crypto::read_pem;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::server::danger::ClientCertVerifier;
use tokio_rustls::rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{ClientConfig, ConnectionCommon, RootCertStore, ServerConfig};

use crate::error::RelayError;
use crate::message::Nonce;

/// The label for the TLS keying material exporter, which makes the exported secret specific to
/// relay authentication (RFC 5705, section 4).
const EXPORTER_LABEL: &[u8] = b"EXPORTER-spinglass-relay-v1";
/// The protocol inside TLS: WebSockets begin as HTTP/1.1.
const ALPN: &[u8] = b"http/1.1";

/// A relay's TLS server configuration, with its certificate and key.
#[derive(Debug, Clone)]
pub struct ServerTls(pub(crate) Arc<ServerConfig>);

impl ServerTls {
    /// Creates a TLS acceptor that uses the relay's certificate for another protocol, whose ALPN
    /// name is `protocol`.
    #[must_use]
    pub fn acceptor(&self, protocol: &[u8]) -> TlsAcceptor {
        let mut config = ServerConfig::clone(&self.0);
        config.alpn_protocols = vec![protocol.to_vec()];
        TlsAcceptor::from(Arc::new(config))
    }

    /// Loads a file with certificates, the server's first, and another with its key, in PEM.
    ///
    /// # Errors
    /// A file can't be read or lacks its content, or the key does not belong to the certificate.
    pub fn load(certificate: &Path, key: &Path) -> Result<Self, RelayError> {
        Self::with_clients(certificate, key, WebPkiClientVerifier::no_client_auth())
    }

    /// Like [`load`](Self::load), but asks clients for a certificate that one of the `certifiers`,
    /// a file in PEM, has issued. Clients without a certificate are let in, too; those with any
    /// other certificate are refused.
    ///
    /// # Errors
    /// As [`load`](Self::load).
    pub fn load_asking(
        certificate: &Path,
        key: &Path,
        certifiers: &Path,
    ) -> Result<Self, RelayError> {
        Self::with_clients(certificate, key, Self::client_verifier(certifiers)?)
    }

    /// Builds the verifier of client certificates that [`load_asking`](Self::load_asking) uses,
    /// from a PEM file of trusted issuers.
    ///
    /// # Errors
    /// The file can't be read, or has no valid certificate.
    pub fn client_verifier(certifiers: &Path) -> Result<Arc<dyn ClientCertVerifier>, RelayError> {
        let bad = |what: String| RelayError::File { path: certifiers.into(), what };
        let provider = Arc::new(aws_lc_rs::default_provider());
        let roots = Arc::new(roots(&[certifiers.into()])?);
        WebPkiClientVerifier::builder_with_provider(roots, provider)
            .allow_unauthenticated()
            .build()
            .map_err(|error| bad(error.to_string()))
    }

    fn with_clients(
        certificate: &Path,
        key: &Path,
        clients: Arc<dyn ClientCertVerifier>,
    ) -> Result<Self, RelayError> {
        let chain = certificates(certificate)?;
        // rustls wraps this error of its parser, whose type it does not export.
        let error = chain.first().and_then(|it| ParsedCertificate::try_from(it).err());
        if error.is_some_and(|it| it.to_string().contains("UnsupportedCertVersion")) {
            let what = "the certificate has X.509 version 1. Issue it again with an extension: add \
                        `-extfile <(echo subjectAltName=DNS:NAME)` to `openssl x509 -req`";
            return Err(RelayError::File { path: certificate.into(), what: what.into() });
        }
        let bad = |what: String| RelayError::File { path: key.into(), what };
        let pem = read_pem(key).map_err(|error| bad(error.to_string()))?;
        let key = PrivateKeyDer::from_pem_slice(&pem);
        let key = key.map_err(|error| bad(error.to_string()))?;
        let config = ServerConfig::builder_with_provider(aws_lc_rs::default_provider().into())
            .with_protocol_versions(&[&TLS13])
            .and_then(|builder| {
                builder.with_client_cert_verifier(clients).with_single_cert(chain, key)
            });
        let mut config = config.map_err(|error| bad(error.to_string()))?;
        config.alpn_protocols = vec![ALPN.to_vec()];
        Ok(Self(Arc::new(config)))
    }
}

/// A member's TLS client configuration for connecting to relays, with the root certificates that it
/// trusts.
#[derive(Debug, Clone)]
pub struct ClientTls(pub(crate) Arc<ClientConfig>);

impl ClientTls {
    /// Trusts the roots in these files, in PEM; without files, the system's roots.
    ///
    /// # Errors
    /// A file can't be read or holds no root, or the system has none.
    pub fn load(roots: &[PathBuf]) -> Result<Self, RelayError> {
        let mut store = self::roots(roots)?;
        if roots.is_empty() {
            store.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        }
        if store.is_empty() {
            return Err(RelayError::NoRoots);
        }
        let config = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| RelayError::Tls(error.to_string()))?;
        let mut config = config.with_root_certificates(store).with_no_client_auth();
        config.alpn_protocols = vec![ALPN.to_vec()];
        Ok(Self(Arc::new(config)))
    }
}

fn roots(files: &[PathBuf]) -> Result<RootCertStore, RelayError> {
    let mut store = RootCertStore::empty();
    for path in files {
        let bad = |what: String| RelayError::File { path: path.clone(), what };
        for root in certificates(path)? {
            store.add(root).map_err(|error| bad(error.to_string()))?;
        }
    }
    Ok(store)
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, RelayError> {
    let bad = |what: String| RelayError::File { path: path.into(), what };
    let pem = read_pem(path).map_err(|error| bad(error.to_string()))?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let found: Vec<_> = found.map_err(|error| bad(error.to_string()))?;
    if found.is_empty() { Err(bad("it holds no certificate".into())) } else { Ok(found) }
}

/// A secret that only the two ends of this connection know. A proof that covers it is invalid on
/// any other connection, so an attacker in between can't pass it on.
pub(crate) fn binding<Data>(
    connection: &ConnectionCommon<Data>,
    nonce: &Nonce,
) -> Option<[u8; 32]> {
    connection.export_keying_material([0; 32], EXPORTER_LABEL, Some(nonce)).ok()
}
