//! The options of the MQTT server, and the files that they name.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use clap::builder::RangedU64ValueParser;
use spinglass_crypto::read_text;
use spinglass_doors::http::Origin;
use spinglass_doors::mqtt::{Access, CONNECTIONS_MAX, Encryption, Users};
use spinglass_mqtt::Limits;
use spinglass_relay::ServerTls;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::server::WebPkiClientVerifier;

use crate::help::heading;
use crate::join::forms;

/// The IANA-registered port for MQTT without TLS.
const PORT: u16 = 1883;
const TLS_PORT: u16 = 8883;
/// The highest value of `--mqtt-max-connections`.
const CONNECTIONS_LIMIT_MAX: u64 = 1_000_000;

/// An MQTT listen address and its encryption mode, parsed from one `--mqtt` value.
#[derive(Debug, Clone, Copy)]
pub(super) struct Listener {
    pub(super) address: SocketAddr,
    pub(super) encryption: Encryption,
}

impl Listener {
    fn parse(text: &str) -> Result<Self> {
        let (address, encryption, port) = match text.trim().split_once("://") {
            Some(("mqtt", address)) => (address, Encryption::Plain, PORT),
            Some(("mqtts", address)) => (address, Encryption::Tls, TLS_PORT),
            _ => (text, Encryption::AsConfigured, PORT),
        };
        Ok(Self { address: forms::socket_address(address, port)?, encryption })
    }
}

fn packet_size(text: &str) -> Result<usize> {
    let (size, most) = (forms::length(text)?, Limits::PACKET_BYTES_CEILING);
    ensure!((1024..=most).contains(&size), "the size must be 1 KiB to {} MiB", most >> 20);
    Ok(size)
}

fn history_size(text: &str) -> Result<usize> {
    let size = forms::length(text)?;
    ensure!((1 << 20..=1 << 30).contains(&size), "the size must be 1 MiB to 1 GiB");
    Ok(size)
}

/// Options for MQTT.
#[derive(Debug, Args)]
pub(super) struct MqttOptions {
    /// Serve MQTT 3.1.1 and 5 on this address, by TCP and WebSocket; the port defaults to 1883; may
    /// be repeated, with mqtt:// for a plain listener or mqtts:// for TLS (8883); requires
    /// --mqtt-users or --mqtt-anonymous [default: no MQTT]
    #[arg(long, value_name = "ADDRESS[:PORT]", help_heading = heading::MQTT, value_delimiter = ',',
          value_parser = Listener::parse)]
    pub(super) mqtt: Vec<Listener>,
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
    /// The certificate authorities of MQTT clients, in PEM; a certificate's common name logs in as
    /// that user, if its entry has `certificate = true`
    #[arg(long, value_name = "FILE", requires_all = ["mqtt_tls_cert", "mqtt_users"])]
    #[arg(help_heading = heading::MQTT)]
    mqtt_tls_clients: Option<PathBuf>,
    /// Accept MQTT without TLS, even beyond loopback or beside TLS; passwords and messages can then
    /// be read on the network
    #[arg(long, help_heading = heading::MQTT)]
    mqtt_plain: bool,
    /// An origin whose pages may use MQTT by WebSocket without a password, beside those of
    /// loopback; may be repeated
    #[arg(long, value_name = "https://HOST[:PORT]", value_delimiter = ',', requires = "mqtt")]
    #[arg(help_heading = heading::MQTT)]
    pub(super) mqtt_origin: Vec<Origin>,
    /// The most MQTT clients that may be connected to this agent
    #[arg(long, value_name = "N", default_value_t = CONNECTIONS_MAX, help_heading = heading::MQTT,
          value_parser = RangedU64ValueParser::<usize>::new().range(1..=CONNECTIONS_LIMIT_MAX))]
    pub(super) mqtt_max_connections: usize,
    /// The largest packet of an MQTT client, up to 15 MiB
    #[arg(long, value_name = "BYTES", default_value = "8MiB", help_heading = heading::MQTT,
          value_parser = packet_size)]
    mqtt_max_packet: usize,
    /// The most subscriptions of one MQTT session
    #[arg(long, value_name = "N", default_value_t = Limits::DEFAULT.subscriptions)]
    #[arg(help_heading = heading::MQTT)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(1..=1_000_000))]
    mqtt_max_subscriptions: usize,
    /// The most distinct shared subscriptions at this agent; each takes 10 bytes of its row
    #[arg(long, value_name = "N", default_value_t = Limits::DEFAULT.shared_subscriptions)]
    #[arg(help_heading = heading::MQTT)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(0..=64))]
    mqtt_max_shared: usize,
    /// How much of the other agents' latest MQTT messages this agent keeps in memory, for when they
    /// are down
    #[arg(long, value_name = "BYTES", default_value = "32MiB", help_heading = heading::MQTT,
          value_parser = history_size)]
    mqtt_history: usize,
}

impl MqttOptions {
    /// Checks that the options fit together, without reading files.
    pub(super) fn check(&self) -> Result<()> {
        if self.mqtt.is_empty() {
            ensure!(!self.mqtt_anonymous, "--mqtt-anonymous needs --mqtt ADDRESS");
            ensure!(!self.mqtt_plain, "--mqtt-plain needs --mqtt ADDRESS");
        }
        self.mqtt.iter().try_for_each(|listener| self.check_at(*listener))
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        let tls = [&self.mqtt_tls_cert, &self.mqtt_tls_key, &self.mqtt_tls_clients];
        tls.into_iter().flatten().chain(&self.mqtt_users)
    }

    pub(super) const fn limits(&self) -> Limits {
        let mut limits = Limits::DEFAULT;
        limits.packet_bytes = self.mqtt_max_packet;
        limits.subscriptions = self.mqtt_max_subscriptions;
        limits.shared_subscriptions = self.mqtt_max_shared;
        limits.history_bytes = self.mqtt_history;
        limits
    }

    fn check_at(&self, Listener { address, encryption }: Listener) -> Result<()> {
        ensure!(
            encryption != Encryption::Tls || self.mqtt_tls_cert.is_some(),
            "mqtts://{address} needs --mqtt-tls-cert and --mqtt-tls-key"
        );
        ensure!(
            self.mqtt_anonymous != self.mqtt_users.is_some(),
            "--mqtt needs exactly one of --mqtt-users FILE and, on loopback, --mqtt-anonymous"
        );
        if !address.ip().is_loopback() {
            ensure!(
                !self.mqtt_anonymous,
                "--mqtt-anonymous is for loopback only: MQTT at {address} needs --mqtt-users, \
                 where one user can have `anonymous = true`"
            );
            ensure!(
                self.mqtt_tls_cert.is_some() || self.mqtt_plain || encryption == Encryption::Plain,
                "other machines can reach MQTT at {address}: set --mqtt-tls-cert and \
                 --mqtt-tls-key, or accept unencrypted passwords with --mqtt-plain"
            );
        }
        Ok(())
    }

    /// Loads the MQTT users and TLS certificate, and validates them for `listeners`. On a reload,
    /// pass the listeners in use, which may differ from the new settings.
    pub(super) fn load_access(&self, listeners: &[Listener]) -> Result<Access> {
        listeners.iter().try_for_each(|listener| self.check_at(*listener))?;
        let clients = self.mqtt_tls_clients.as_deref();
        let files = self.mqtt_tls_cert.as_ref().zip(self.mqtt_tls_key.as_ref());
        let mut access = Access::default();
        access.users = self.mqtt_users.as_deref().map(load_users).transpose()?;
        access.tls =
            files.map(|(certificate, key)| load_tls(certificate, key, clients)).transpose()?;
        access.allows_plain = self.mqtt_plain;
        Ok(access)
    }
}

fn load_users(path: &Path) -> Result<Users> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Users::parse(&text).with_context(|| path.display().to_string())
}

/// Loads the MQTT TLS configuration. Unlike the agent's other servers it allows TLS 1.2, the newest
/// on many devices. It ignores ALPN, since one port serves both MQTT and WebSocket.
fn load_tls(certificate: &Path, key: &Path, clients: Option<&Path>) -> Result<Arc<ServerConfig>> {
    let verifier = clients.map(ServerTls::client_verifier).transpose()?;
    let acceptor = ServerTls::load(certificate, key)?.acceptor(b"mqtt");
    let loaded = acceptor.config();
    let config = ServerConfig::builder_with_provider(Arc::clone(loaded.crypto_provider()))
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(verifier.unwrap_or_else(WebPkiClientVerifier::no_client_auth))
        .with_cert_resolver(Arc::clone(&loaded.cert_resolver));
    Ok(Arc::new(config))
}
