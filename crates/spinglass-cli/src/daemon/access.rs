//! Access to the agent's HTTP and SQL servers: the files that grant it, and the current keys, which
//! change while the servers run when the files are read again.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use spinglass_crypto::read_text;
use spinglass_doors::sql::{Access, Users};
use spinglass_relay::ServerTls;
use tokio::sync::watch;

use super::options::AgentOptions;

/// Minimum length of a token, so that it can't be guessed.
const TOKEN_BYTES_MIN: usize = 16;
/// The ALPN protocol identifier that the SQL server offers in the TLS handshake.
const ALPN: &[u8] = b"postgresql";

/// The credentials of the HTTP and SQL servers (token, users and TLS keys), loaded from the
/// configured files.
#[derive(Debug)]
pub(super) struct Keys {
    token: Option<String>,
    access: Access,
}

impl Keys {
    /// Loads the HTTP token, the SQL users and the SQL TLS certificates from the files named in
    /// `settings`.
    ///
    /// # Errors
    /// A file can't be read or is malformed.
    pub(super) fn load(settings: &AgentOptions) -> Result<Self> {
        let users = settings.sql_users.as_deref().map(users).transpose()?;
        let files = settings.sql_tls_cert.as_ref().zip(settings.sql_tls_key.as_ref());
        let tls = files.map(|(certificate, key)| match &settings.sql_tls_clients {
            Some(certifiers) => ServerTls::load_asking(certificate, key, certifiers),
            None => ServerTls::load(certificate, key),
        });
        let tls = tls.transpose()?.map(|tls| tls.acceptor(ALPN));
        Ok(Self { token: token(settings)?, access: Access { users, tls } })
    }

    /// Whether the SQL server requires both TLS and client authentication, by password or
    /// certificate.
    pub(super) const fn are_strict(&self) -> bool {
        self.access.users.is_some() && self.access.tls.is_some()
    }
}

fn users(path: &Path) -> Result<Users> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(Users::parse(&text, path)?)
}

/// The token that HTTP clients must send to change something, if the settings name one.
fn token(settings: &AgentOptions) -> Result<Option<String>> {
    let Some(path) = &settings.http_token else { return Ok(None) };
    let shown = path.display();
    let text = read_text(path).with_context(|| format!("cannot read {shown}"))?;
    let token = text.lines().next().unwrap_or_default().trim();
    let is_token = token.len() >= TOKEN_BYTES_MIN && token.bytes().all(|it| it.is_ascii_graphic());
    ensure!(
        is_token,
        "{shown} must have a token of {TOKEN_BYTES_MIN} characters or more in its first line, \
         such as `openssl rand -hex 16` makes"
    );
    Ok(Some(token.to_owned()))
}

/// Watch channels through which the running HTTP and SQL servers receive their current credentials.
#[derive(Debug)]
pub(super) struct SharedKeys {
    pub(super) token: watch::Sender<Option<String>>,
    pub(super) access: watch::Sender<Access>,
}

impl SharedKeys {
    pub(super) fn new(keys: Keys) -> Self {
        let Keys { token, access } = keys;
        Self { token: watch::Sender::new(token), access: watch::Sender::new(access) }
    }

    /// Replaces the HTTP and SQL credentials for all clients that connect from now on.
    pub(super) fn put(&self, keys: Keys) {
        let Keys { token, access } = keys;
        self.token.send_replace(token);
        self.access.send_replace(access);
    }
}
