//! Logins by SQL, and what their users may do.
//!
//! Without a file of users, root, the agent's user and its group may read. The first two may also
//! change something if the agent was given no group key. With such a file, a user logs in
//! by a password, for which the file has a verifier (SCRAM-SHA-256, RFC 7677), or by a certificate
//! with the user's name from a certifier in the agent's settings.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::hash::{BuildHasher as _, RandomState};
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures_util::Sink;
use pgwire::api::auth::sasl::SASLAuthStartupHandler;
use pgwire::api::auth::sasl::scram::{ScramAuth, ScramSecret, gen_salted_password};
use pgwire::api::auth::{
    AuthSource, DefaultServerParameterProvider, LoginInfo, Password, ServerParameterProvider,
    StartupHandler, finish_authentication, protocol_negotiation,
    save_startup_parameters_to_metadata,
};
use pgwire::api::{
    ClientInfo, ConnectionGuard, ConnectionHandle, ConnectionManager, METADATA_USER,
    PidSecretKeyGenerator, RandomPidSecretKeyGenerator,
};
use pgwire::error::{PgWireError, PgWireResult};
use pgwire::messages::{PgWireBackendMessage, PgWireFrontendMessage};
use serde::Deserialize;
use x509_cert::Certificate;
use x509_cert::der::Decode as _;
use x509_cert::der::oid::ObjectIdentifier;

use super::error::PgError;
use super::functions::SERVER_VERSION;
use super::settings::Settings;

/// Rounds of hashing for a password, as in PostgreSQL.
const ITERATIONS: usize = 4096;
const SALT_BYTES: usize = 16;
/// The size of SHA-256's output.
const KEY_BYTES: usize = 32;
/// The object identifier of a subject's common name (X.520).
const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");
/// Maximum number of accounts in the SQL users file.
const USERS_MAX: usize = 1000;

/// An error from reading or parsing the file of SQL users.
#[derive(Debug, thiserror::Error)]
pub enum UsersError {
    /// The users file can't be read.
    #[error("cannot read {0}")]
    Unreadable(String, #[source] std::io::Error),
    /// The users file is malformed.
    #[error("{0}: {1}")]
    Malformed(String, String),
}

/// The accounts that may log in to the SQL server, with their password verifiers and write
/// permissions.
#[derive(Debug, Clone, Default)]
pub struct Users {
    named: BTreeMap<String, User>,
    /// The random key from which mock SCRAM verifiers are derived for unknown user names.
    strangers: RandomState,
}

#[derive(Debug, Clone)]
struct User {
    /// The SCRAM verifier of the user's password, or `None` if the user can log in only with a
    /// certificate.
    verifier: Option<Verifier>,
    may_change: bool,
}

/// A SCRAM-SHA-256 verifier: enough to check a password, but not to log in with.
#[derive(Debug, Clone)]
struct Verifier {
    iterations: usize,
    salt: Vec<u8>,
    stored_key: Vec<u8>,
    server_key: Vec<u8>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    users: BTreeMap<String, Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    password: Option<String>,
    #[serde(default)]
    changes: bool,
}

impl Users {
    /// Reads a file of users. Each has a table `[users.NAME]` with `password`, the result of
    /// [`verifier`], and `changes = true` if the user may change something. A user without
    /// `password` needs a certificate.
    ///
    /// # Errors
    /// The file can't be read, or is malformed; the error names the line.
    pub fn load(path: &Path) -> Result<Self, UsersError> {
        let shown = path.display().to_string();
        let text = spinglass::internal::read_text(path)
            .map_err(|error| UsersError::Unreadable(shown, error))?;
        Self::parse(&text, path)
    }

    /// Parses the text of a file of users. Errors name the file by `path`.
    ///
    /// # Errors
    /// The text is malformed: the error names the line.
    pub fn parse(text: &str, path: &Path) -> Result<Self, UsersError> {
        let wrong = |what: String| UsersError::Malformed(path.display().to_string(), what);
        let file: File = toml::from_str(text).map_err(|error| wrong(error.to_string()))?;
        if file.users.len() > USERS_MAX {
            return Err(wrong(format!("more than {USERS_MAX} users")));
        }
        let user = |(name, entry): (String, Entry)| {
            let read = |password: &String| {
                Verifier::parse(password).ok_or_else(|| {
                    wrong(format!(
                        "the password of {name} is not as `spinglass keygen --sql-password` \
                         writes it"
                    ))
                })
            };
            let verifier = entry.password.as_ref().map(read).transpose()?;
            Ok((name, User { verifier, may_change: entry.changes }))
        };
        let named = file.users.into_iter().map(user).collect::<Result<_, _>>()?;
        Ok(Self { named, strangers: RandomState::new() })
    }

    pub(super) fn may_change(&self, name: &str) -> bool {
        self.named.get(name).is_some_and(|user| user.may_change)
    }

    fn verifier(&self, name: &str) -> Verifier {
        let known = self.named.get(name).and_then(|user| user.verifier.clone());
        known.unwrap_or_else(|| self.made_up(name))
    }

    /// A verifier that no password fits, always the same for a name, so that a login does not
    /// reveal whether a user exists [RFC 5802, section 9; PostgreSQL's mock authentication].
    fn made_up(&self, name: &str) -> Verifier {
        let words = (0_u64..).map(|place| self.strangers.hash_one((name, place)).to_be_bytes());
        let mut bytes = words.flatten();
        let mut take = |count| bytes.by_ref().take(count).collect();
        Verifier {
            iterations: ITERATIONS,
            salt: take(SALT_BYTES),
            stored_key: take(KEY_BYTES),
            server_key: take(KEY_BYTES),
        }
    }
}

/// Computes a password's entry in a file of users: `SCRAM-SHA-256$4096:salt$stored:server`, as in
/// PostgreSQL's `pg_authid`.
///
/// # Errors
/// The system has no randomness.
pub fn verifier(password: &str) -> Result<String, getrandom::Error> {
    let mut salt = [0; SALT_BYTES];
    getrandom::fill(&mut salt)?;
    Ok(salted(password, salt))
}

fn salted(password: &str, salt: [u8; SALT_BYTES]) -> String {
    let salted = gen_salted_password(password, &salt, ITERATIONS).expect("the count is in range");
    let secret = ScramSecret::verifier_from_salted_password(salt.to_vec(), salted, ITERATIONS);
    match secret {
        ScramSecret::Verifier { salt, iterations, stored_key, server_key } => format!(
            "SCRAM-SHA-256${iterations}:{}${}:{}",
            BASE64.encode(&salt),
            BASE64.encode(&stored_key),
            BASE64.encode(&server_key)
        ),
        ScramSecret::SaltedPassword { .. } => String::new(),
    }
}

impl Verifier {
    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.strip_prefix("SCRAM-SHA-256$")?.split('$');
        let (iterations, salt) = parts.next()?.split_once(':')?;
        let (stored, server) = parts.next()?.split_once(':')?;
        let (stored_key, server_key) = (BASE64.decode(stored).ok()?, BASE64.decode(server).ok()?);
        let iterations = iterations.parse().ok().filter(|count| (1..=1_000_000).contains(count))?;
        let sized = stored_key.len() == KEY_BYTES
            && server_key.len() == KEY_BYTES
            && parts.next().is_none();
        sized.then_some(Self {
            iterations,
            salt: BASE64.decode(salt).ok()?,
            stored_key,
            server_key,
        })
    }
}

#[async_trait]
#[expect(elided_lifetimes_in_paths, reason = "the trait's methods are declared so")]
impl AuthSource for Users {
    async fn get_password(&self, login: &LoginInfo) -> PgWireResult<Password> {
        Err(PgWireError::InvalidPassword(login.user().unwrap_or_default().to_owned()))
    }

    async fn get_scram_secret(&self, login: &LoginInfo) -> PgWireResult<(ScramSecret, Option<()>)> {
        let verifier = self.verifier(login.user().unwrap_or_default());
        let Verifier { iterations, salt, stored_key, server_key } = verifier;
        Ok((ScramSecret::Verifier { salt, iterations, stored_key, server_key }, None))
    }
}

/// The open sessions. Each has a process ID and a secret. A client that knows both can cancel the
/// session's statement.
#[derive(Debug, Clone, Default)]
pub(super) struct Sessions {
    numbers: Arc<RandomPidSecretKeyGenerator>,
    pub(super) connections: Arc<ConnectionManager>,
}

impl Sessions {
    /// Assigns a client its process ID and secret key, and registers them so that its statements
    /// can be cancelled.
    fn register<C: ClientInfo>(&self, client: &mut C) {
        let (pid, secret) = self.numbers.generate(client);
        client.set_pid_and_secret_key(pid, secret.clone());
        let (handle, guard) = self.connections.register(pid, secret);
        client.session_extensions().insert::<Arc<ConnectionHandle>>(handle);
        client.session_extensions().insert::<ConnectionGuard>(guard);
    }
}

/// The way in which a client logs in.
pub(super) enum Login {
    /// The client logs in without authentication, under any user name.
    Open { sessions: Sessions },
    /// The client logs in with a certificate that names this user.
    Certified { name: String, sessions: Sessions },
    /// The client logs in with a password.
    Password(Box<SASLAuthStartupHandler<Parameters>>),
}

impl Login {
    /// Chooses the authentication method: none without `users`, the TLS-verified `certificate` if
    /// it names a known user, and otherwise a password.
    pub(super) fn new(
        users: Option<&Users>,
        certificate: Option<&[u8]>,
        sessions: &Sessions,
    ) -> Self {
        let sessions = sessions.clone();
        let Some(users) = users else { return Self::Open { sessions } };
        let named = certificate.and_then(common_name).filter(|name| users.named.contains_key(name));
        if let Some(name) = named {
            return Self::Certified { name, sessions };
        }
        let mut scram = ScramAuth::new(Arc::new(users.clone()));
        scram.set_iterations(ITERATIONS);
        let handler = SASLAuthStartupHandler::new(Arc::new(Parameters)).with_scram(scram);
        let numbers: Arc<dyn PidSecretKeyGenerator> = sessions.numbers;
        let handler = handler.with_pid_secret_key_generator(numbers);
        Self::Password(Box::new(handler.with_connection_manager(sessions.connections)))
    }
}

/// Parameters sent to the client at login.
pub(super) struct Parameters;

impl ServerParameterProvider for Parameters {
    fn server_parameters<C: ClientInfo>(&self, client: &C) -> Option<HashMap<String, String>> {
        let mut parameters = DefaultServerParameterProvider::default();
        parameters.server_version = SERVER_VERSION.into();
        parameters.is_superuser = false;
        let (settings, _) = Settings::of(client.metadata());
        parameters.time_zone = settings.zone.to_string();
        parameters.default_transaction_read_only = settings.reads_only;
        parameters.server_parameters(client)
    }
}

#[async_trait]
impl StartupHandler for Login {
    async fn on_startup<C>(
        &self,
        client: &mut C,
        message: PgWireFrontendMessage,
    ) -> PgWireResult<()>
    where
        C: ClientInfo + Sink<PgWireBackendMessage> + Unpin + Send + Sync,
        C::Error: Debug,
        PgWireError: From<<C as Sink<PgWireBackendMessage>>::Error>,
    {
        let (named, sessions) = match self {
            Self::Password(handler) => return handler.on_startup(client, message).await,
            Self::Open { sessions } => (None, sessions),
            Self::Certified { name, sessions } => (Some(name), sessions),
        };
        if let PgWireFrontendMessage::Startup(startup) = &message {
            protocol_negotiation(client, startup).await?;
            save_startup_parameters_to_metadata(client, startup);
            if let Some(named) = named.filter(|named| *named != name(client)) {
                let text = format!("the certificate is of {named}, not of {}", name(client));
                return Err(PgError::new("28000", &text).into());
            }
            sessions.register(client);
            finish_authentication(client, &Parameters).await?;
        }
        Ok(())
    }
}

/// The common name of a certificate's subject.
pub(crate) fn common_name(certificate: &[u8]) -> Option<String> {
    let certificate = Certificate::from_der(certificate).ok()?;
    let subject = certificate.tbs_certificate().subject();
    let names = subject.iter().filter(|named| named.oid == COMMON_NAME);
    names.last().and_then(|named| {
        let value = &named.value;
        std::str::from_utf8(value.value()).ok().map(str::to_owned)
    })
}

/// The user name from the client's startup message, or an empty string.
pub(super) fn name<C: ClientInfo>(client: &C) -> &str {
    client.metadata().get(METADATA_USER).map_or("", String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_scram_verifier_parses_and_malformed_ones_do_not() {
        let text = salted("pencil", [7; SALT_BYTES]);
        let read = Verifier::parse(&text).unwrap();
        assert_eq!((read.iterations, read.salt.len(), read.server_key.len()), (4096, 16, 32));
        assert!(Verifier::parse("pencil").is_none());
        assert!(Verifier::parse(&text.replace("4096", "0")).is_none());
    }

    #[test]
    fn an_unknown_user_gets_a_stable_mock_scram_verifier() {
        let users = Users::default();
        let (once, again) = (users.verifier("eve"), users.verifier("eve"));
        assert_eq!((once.iterations, once.salt.len()), (ITERATIONS, SALT_BYTES));
        assert_eq!((&once.salt, &once.stored_key), (&again.salt, &again.stored_key));
        assert_ne!(once.salt, users.verifier("mallory").salt);
        assert_ne!(once.stored_key, once.server_key);
    }
}
