//! Authentication, and the change or end of a client's access when the settings change.

use std::sync::Arc;

use spinglass_mqtt::Rights;
use tokio::sync::watch;
use tokio_rustls::rustls::ServerConfig;

use super::packet::Fault;
use super::packet::Reason::NotAuthorized;
use super::users::{Proof, User, Users};
use super::workers::Workers;

/// The MQTT server's access settings: its user accounts and TLS requirements.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Access {
    /// The MQTT user accounts and their rights. With `None`, every client that reaches the server
    /// has all rights.
    pub users: Option<Users>,
    /// The MQTT server's TLS configuration, or `None` if it offers no TLS.
    pub tls: Option<Arc<ServerConfig>>,
    /// Whether clients may connect without TLS although the server offers it.
    pub allows_plain: bool,
}

/// Whether an MQTT listener accepts plaintext connections, TLS connections, or both.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Encryption {
    /// The listener accepts plaintext, TLS or both, as the server's [`Access`] settings allow.
    #[default]
    AsConfigured,
    /// Only connections without TLS.
    Plain,
    /// Only connections with TLS.
    Tls,
}

/// The proofs of identity that a client has presented.
pub(super) struct Credentials {
    pub(super) user: Option<String>,
    pub(super) password: Option<Vec<u8>>,
    /// The common name in the client's verified TLS certificate, if it presented one.
    pub(super) certified_name: Option<String>,
    /// Whether the client is a web page of an origin that has no anonymous access.
    pub(super) is_foreign_page: bool,
}

impl Credentials {
    async fn authenticate(
        self,
        users: Users,
        workers: &Workers,
    ) -> Result<(Arc<User>, Proof), Fault> {
        let certified = self.certified_name.and_then(|name| users.get(&name));
        let certified = certified.filter(|it| it.accepts_certificate);
        let anonymous = users.anonymous().filter(|_| self.user.iter().all(String::is_empty));
        let found = certified.map(|it| (Arc::clone(it), Proof::Certificate));
        let found = found.or_else(|| anonymous.map(|it| (Arc::clone(it), Proof::None)));
        // A browser lends its network and its certificate to any page, but no password.
        if let Some(found) = found.filter(|_| !self.is_foreign_page) {
            return Ok(found);
        }
        let missing = || NotAuthorized.because("a user name and a password are required");
        let (name, password) = self.user.zip(self.password).ok_or_else(missing)?;
        let user = workers.run(move || users.authenticate(&name, &password)).await?;
        let wrong = || NotAuthorized.because("wrong user name or password");
        Ok((user.ok_or_else(wrong)?, Proof::Password))
    }
}

/// An MQTT client's authenticated user and transport, which are checked again whenever the access
/// settings change.
pub(super) struct Grant {
    access: watch::Receiver<Access>,
    user: Option<(Arc<User>, Proof)>,
    listener: Encryption,
    is_tls: bool,
}

impl Grant {
    /// Checks an MQTT client's transport and credentials against the current access settings, and
    /// returns its authorization.
    pub(super) async fn request(
        mut access: watch::Receiver<Access>,
        listener: Encryption,
        is_tls: bool,
        credentials: Credentials,
        workers: &Workers,
    ) -> Result<Self, Fault> {
        let current = access.borrow_and_update().clone();
        let mut grant = Self { access, user: None, listener, is_tls };
        grant.check_transport(&current)?;
        if let Some(users) = current.users {
            grant.user = Some(credentials.authenticate(users, workers).await?);
        }
        // The settings may have changed while the password was hashed.
        grant.refresh()?;
        Ok(grant)
    }

    /// Returns the MQTT client's user name and rights. A client without a user has all rights.
    pub(super) fn identity(&self) -> (Option<String>, Rights) {
        match &self.user {
            Some((user, _)) => (Some(user.name.clone()), user.rights.clone()),
            None => (None, Rights::all()),
        }
    }

    /// Resolves when new settings change the client's rights, or no longer admit it.
    pub(super) async fn changed(&mut self) -> Result<Rights, Fault> {
        while self.access.changed().await.is_ok() {
            if self.refresh()? {
                return Ok(self.identity().1);
            }
        }
        std::future::pending().await
    }

    fn check_transport(&self, access: &Access) -> Result<(), Fault> {
        let allows_plain = match self.listener {
            Encryption::AsConfigured => access.allows_plain || access.tls.is_none(),
            Encryption::Plain => true,
            Encryption::Tls => false,
        };
        NotAuthorized.unless(self.is_tls || allows_plain, "this server requires TLS")
    }

    /// Revalidates the client against the current access settings, and returns whether its rights
    /// have changed. Fails if it is no longer admitted.
    fn refresh(&mut self) -> Result<bool, Fault> {
        let access = self.access.borrow();
        self.check_transport(&access)?;
        let revoked = || NotAuthorized.because("the user was removed, or its login was changed");
        match (&access.users, &mut self.user) {
            (Some(users), Some((user, proof))) => {
                let present = users.get(&user.name).filter(|it| it.still_admits(user, *proof));
                let former = std::mem::replace(user, Arc::clone(present.ok_or_else(revoked)?));
                Ok(former.rights != user.rights)
            }
            (None, None) => Ok(false),
            _ => Err(revoked()),
        }
    }
}
