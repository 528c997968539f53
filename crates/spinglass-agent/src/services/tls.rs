//! The TLS client of HTTPS checks.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

use super::http_check::HttpOptions;

const CA_BYTES_MAX: u64 = 1 << 20;

static SYSTEM_ROOTS: LazyLock<Arc<RootCertStore>> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    Arc::new(roots)
});

/// Performs the client's TLS handshake for an HTTPS check. The CA file is reread each time, so it
/// can be replaced.
pub(super) async fn connect(
    stream: TcpStream,
    host: &str,
    options: &HttpOptions,
) -> Result<TlsStream<TcpStream>, String> {
    let builder = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into());
    let builder = builder.with_safe_default_protocol_versions().map_err(|it| it.to_string())?;
    let builder = match (&options.ca, options.verify) {
        (_, Some(false)) => {
            builder.dangerous().with_custom_certificate_verifier(Arc::new(AcceptAny))
        }
        (Some(file), _) => {
            let roots = read_roots(file).map_err(|it| format!("CA file: {it}: {}", file.display()));
            builder.with_root_certificates(roots?)
        }
        (None, _) => builder.with_root_certificates(Arc::clone(&SYSTEM_ROOTS)),
    };
    let name = ServerName::try_from(host.to_owned()).map_err(|it| format!("{host}: {it}"))?;
    let connector = TlsConnector::from(Arc::new(builder.with_no_client_auth()));
    connector.connect(name, stream).await.map_err(|error| match error.to_string() {
        // The verifier's error has no variant of its own in rustls.
        text if text.contains("CaUsedAsEndEntity") => {
            "TLS: a self-signed certificate needs `verify = false`".into()
        }
        text => format!("TLS: {text}"),
    })
}

fn read_roots(file: &Path) -> Result<RootCertStore, String> {
    let metadata = file.metadata().map_err(|error| error.to_string())?;
    if !metadata.is_file() || metadata.len() > CA_BYTES_MAX {
        return Err("not a regular file of at most 1 MiB".into());
    }
    let pem = spinglass::internal::read_pem(file).map_err(|error| error.to_string())?;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).map_while(Result::ok));
    if roots.is_empty() { Err("no certificate in PEM".into()) } else { Ok(roots) }
}

/// The TLS verifier for `verify = false`, which accepts any certificate. It skips signatures too,
/// since one by an unverified key proves nothing.
#[derive(Debug)]
struct AcceptAny;

impl ServerCertVerifier for AcceptAny {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        aws_lc_rs::default_provider().signature_verification_algorithms.supported_schemes()
    }
}
