//! Reads the settings again while the agent runs, at a hang-up signal (`systemctl reload`).
//!
//! Invariants: all files are read and checked before any setting changes, so that a mistake in one
//! changes nothing; settings that need a restart are named in the log.

use anyhow::{Result, bail, ensure};
use spinglass::Value;
use spinglass_agent::Agent;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::access::{Keys, SharedKeys};
use super::mqtt::Endpoint;
use super::options::AgentOptions;
use crate::logs::Logging;
use crate::{Cli, Command};

/// The keys of the settings that a reload applies without a restart.
const AT_ONCE: [&str; 12] = [
    "http_token",
    "log_level",
    "mqtt_anonymous",
    "mqtt_plain",
    "mqtt_tls_cert",
    "mqtt_tls_clients",
    "mqtt_tls_key",
    "mqtt_users",
    "sql_tls_cert",
    "sql_tls_clients",
    "sql_tls_key",
    "sql_users",
];

/// State for reloading settings on SIGHUP: the current values, and handles to the parts of the
/// agent that a reload updates.
#[derive(Debug)]
pub(super) struct Reload {
    agent: Agent,
    shared_keys: SharedKeys,
    mqtt: Option<Endpoint>,
    /// Whether other machines can reach the SQL server.
    is_sql_exposed: bool,
    attributes: Vec<(String, Value)>,
    given: super::GivenValues,
    hang_up: Signal,
}

impl Reload {
    /// Installs the SIGHUP listener and records the agent's startup settings, against which reloads
    /// are compared.
    ///
    /// # Errors
    /// The signal can't be listened to.
    pub(super) fn new(
        settings: &AgentOptions,
        agent: Agent,
        shared_keys: SharedKeys,
        mqtt: Option<Endpoint>,
    ) -> Result<Self> {
        Ok(Self {
            agent,
            shared_keys,
            mqtt,
            is_sql_exposed: settings.sql.is_some_and(|address| !address.ip().is_loopback()),
            attributes: settings.attributes.clone(),
            given: settings.given.clone(),
            hang_up: signal(SignalKind::hangup())?,
        })
    }

    /// Reloads the settings on each SIGHUP, and logs the outcome.
    pub(super) async fn on_hang_up(mut self) {
        let mut is_pending = super::early_hang_up::has_arrived();
        while std::mem::take(&mut is_pending) || self.hang_up.recv().await.is_some() {
            match self.reload().await {
                Ok(()) => tracing::info!("the settings were read again"),
                Err(error) => tracing::error!("the settings stay as they were: {error:#}"),
            }
        }
    }

    async fn reload(&mut self) -> Result<()> {
        let Command::Agent(new) = Cli::read()?.command else {
            bail!("these are not an agent's settings")
        };
        let keys = Keys::load(&new)?;
        ensure!(
            keys.are_strict() || !self.is_sql_exposed,
            "the SQL server is open to other machines: it needs sql_users and sql_tls_cert"
        );
        new.mqtt_options.check()?;
        // Turning MQTT off needs a restart. Until then the server keeps its users.
        let mqtt = self.mqtt.as_ref().filter(|_| !new.mqtt_options.mqtt.is_empty());
        let mqtt_access = mqtt.map(|it| new.mqtt_options.load_access(&it.listeners)).transpose()?;
        let differences = self.given.differences(&new.given);
        let late: Vec<String> =
            differences.into_iter().filter(|key| !AT_ONCE.contains(&key.as_str())).collect();
        if !late.is_empty() {
            tracing::warn!(settings = late.join(", "), "these settings need a restart");
        }
        self.set(&new.attributes).await?;
        self.shared_keys.put(keys);
        if let Some((mqtt, access)) = mqtt.zip(mqtt_access) {
            mqtt.access.send_replace(access);
        }
        Logging::apply_level(&new.logging);
        // `given` stays as it was, so that each reload names the settings that still need a
        // restart.
        self.attributes = new.attributes;
        Ok(())
    }

    /// Applies the reloaded attributes to the agent's row: sets those that changed, and removes
    /// those missing from `new`.
    async fn set(&self, new: &[(String, Value)]) -> Result<()> {
        let is_new = |one: &&(String, Value)| !self.attributes.contains(one);
        let changed = new.iter().filter(is_new).map(|(name, value)| (name.as_str(), value.clone()));
        let is_gone = |name: &String| !new.iter().any(|(kept, _)| kept == name);
        let gone = self.attributes.iter().filter(|(name, _)| is_gone(name));
        let gone = gone.map(|(name, _)| (name.as_str(), Value::Null));
        Ok(self.agent.configure_attributes(gone.chain(changed).collect()).await?)
    }
}
