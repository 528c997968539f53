//! The options of the MQTT server, and the files that they name.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use clap::builder::RangedU64ValueParser;
use spinglass_crypto::read_text;
use spinglass_doors::http::Origin;
use spinglass_doors::mqtt::{Access, CONNECTIONS_MAX, Users};
use spinglass_relay::ServerTls;
use tokio_rustls::rustls::ServerConfig;

use crate::help::heading;
use crate::join::forms;

/// The registered port of MQTT.
const PORT: u16 = 1883;
/// The highest value of `--mqtt-max-connections`.
const CONNECTIONS_LIMIT_MAX: u64 = 1_000_000;

/// Options for MQTT.
#[derive(Debug, Args)]
pub(super) struct MqttOptions {
    /// Serve MQTT 3.1.1 and 5 on this address, by TCP and WebSocket; the port defaults to 1883;
    /// requires --mqtt-users or --mqtt-anonymous [default: no MQTT]
    #[arg(long, value_name = "ADDRESS[:PORT]", help_heading = heading::MQTT,
          value_parser = |text: &str| forms::socket_address(text, PORT))]
    pub(super) mqtt: Option<SocketAddr>,
    /// Let every MQTT client publish and subscribe without a password; on loopback only
    #[arg(long, help_heading = heading::MQTT)]
    mqtt_anonymous: bool,
    /// The file of MQTT users, their passwords and their topics, from `spinglass keygen
    /// --mqtt-password`
    #[arg(long, value_name = "FILE", requires = "mqtt", help_heading = heading::MQTT)]
    pub(super) mqtt_users: Option<PathBuf>,
    /// The certificate chain for MQTT over TLS, in PEM; clients must then use TLS
    #[arg(long, value_name = "FILE", requires_all = ["mqtt", "mqtt_tls_key"])]
    #[arg(help_heading = heading::MQTT)]
    mqtt_tls_cert: Option<PathBuf>,
    /// The private key of --mqtt-tls-cert, in PEM
    #[arg(long, value_name = "FILE", requires = "mqtt_tls_cert", help_heading = heading::MQTT)]
    mqtt_tls_key: Option<PathBuf>,
    /// Accept MQTT without TLS, even beyond loopback or beside TLS; passwords and messages can then
    /// be read on the network
    #[arg(long, help_heading = heading::MQTT)]
    mqtt_plain: bool,
    /// An origin whose pages may use --mqtt-anonymous by WebSocket, beside those of loopback; may
    /// be repeated
    #[arg(long, value_name = "https://HOST[:PORT]", value_delimiter = ',', requires = "mqtt")]
    #[arg(help_heading = heading::MQTT)]
    pub(super) mqtt_origin: Vec<Origin>,
    /// The most MQTT clients that may be connected to this agent
    #[arg(long, value_name = "N", default_value_t = CONNECTIONS_MAX, help_heading = heading::MQTT,
          value_parser = RangedU64ValueParser::<usize>::new().range(1..=CONNECTIONS_LIMIT_MAX))]
    pub(super) mqtt_max_connections: usize,
}

impl MqttOptions {
    /// Checks that the options fit together, without reading files.
    pub(super) fn check(&self) -> Result<()> {
        let Some(address) = self.mqtt else {
            ensure!(!self.mqtt_anonymous, "--mqtt-anonymous needs --mqtt ADDRESS");
            ensure!(!self.mqtt_plain, "--mqtt-plain needs --mqtt ADDRESS");
            return Ok(());
        };
        self.check_at(address)
    }

    fn check_at(&self, address: SocketAddr) -> Result<()> {
        ensure!(
            self.mqtt_anonymous != self.mqtt_users.is_some(),
            "--mqtt needs exactly one of --mqtt-users FILE and, on loopback, --mqtt-anonymous"
        );
        if !address.ip().is_loopback() {
            ensure!(
                !self.mqtt_anonymous,
                "--mqtt-anonymous is for loopback only: MQTT at {address} needs --mqtt-users"
            );
            ensure!(
                self.mqtt_tls_cert.is_some() || self.mqtt_plain,
                "other machines can reach MQTT at {address}: set --mqtt-tls-cert and \
                 --mqtt-tls-key, or accept unencrypted passwords with --mqtt-plain"
            );
        }
        Ok(())
    }

    /// Reads the users and the certificate for a server at `address`. At a reload, that is the
    /// address in use, which may differ from the setting.
    pub(super) fn load_access(&self, address: SocketAddr) -> Result<Access> {
        self.check_at(address)?;
        let files = self.mqtt_tls_cert.as_ref().zip(self.mqtt_tls_key.as_ref());
        let mut access = Access::default();
        access.users = self.mqtt_users.as_deref().map(load_users).transpose()?;
        access.tls = files.map(|(certificate, key)| load_tls(certificate, key)).transpose()?;
        access.allows_plain = self.mqtt_plain;
        Ok(access)
    }
}

fn load_users(path: &Path) -> Result<Users> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Users::parse(&text).with_context(|| path.display().to_string())
}

/// Unlike the agent's other servers, this one allows TLS 1.2, the latest that many devices have.
/// It ignores ALPN, since one port serves both MQTT and WebSocket.
fn load_tls(certificate: &Path, key: &Path) -> Result<Arc<ServerConfig>> {
    let acceptor = ServerTls::load(certificate, key)?.acceptor(b"mqtt");
    let loaded = acceptor.config();
    let config = ServerConfig::builder_with_provider(Arc::clone(loaded.crypto_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::clone(&loaded.cert_resolver));
    Ok(Arc::new(config))
}
