//! Authentication, and the end of a client's access when the settings change.

use std::sync::Arc;

use spinglass_agent::broker::Rights;
use tokio::sync::watch;
use tokio_rustls::rustls::ServerConfig;

use super::packet::Fault;
use super::packet::Reason::NotAuthorized;
use super::users::{User, Users};
use super::workers::Workers;

/// The conditions under which clients may connect.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Access {
    /// The users. With `None`, every client that reaches the server has all rights.
    pub users: Option<Users>,
    /// The server's side of TLS.
    pub tls: Option<Arc<ServerConfig>>,
    /// Whether clients may connect without TLS although the server offers it.
    pub allows_plain: bool,
}

impl Access {
    fn check_transport(&self, is_tls: bool) -> Result<(), Fault> {
        let is_allowed = is_tls || self.allows_plain || self.tls.is_none();
        NotAuthorized.unless(is_allowed, "this server requires TLS")
    }
}

/// The access that one client was given.
pub(super) struct Grant {
    access: watch::Receiver<Access>,
    user: Option<Arc<User>>,
    is_tls: bool,
}

impl Grant {
    /// Authenticates a client by its user name and password.
    pub(super) async fn request(
        mut access: watch::Receiver<Access>,
        is_tls: bool,
        credentials: Option<(String, Vec<u8>)>,
        workers: &Workers,
    ) -> Result<Self, Fault> {
        let current = access.borrow_and_update().clone();
        current.check_transport(is_tls)?;
        let Some(users) = current.users else { return Ok(Self { access, user: None, is_tls }) };
        let missing = || NotAuthorized.because("a user name and a password are required");
        let (name, password) = credentials.ok_or_else(missing)?;
        let user = workers.run(move || users.authenticate(&name, &password)).await?;
        NotAuthorized.unless(user.is_some(), "wrong user name or password")?;
        let grant = Self { access, user, is_tls };
        // The settings may have changed while the password was hashed.
        grant.check()?;
        Ok(grant)
    }

    /// The user's name and rights.
    pub(super) fn identity(&self) -> (Option<String>, Rights) {
        match &self.user {
            Some(user) => (Some(user.name.clone()), user.rights.clone()),
            None => (None, Rights::all()),
        }
    }

    /// Resolves when new settings no longer give this access.
    pub(super) async fn revoked(&mut self) -> Fault {
        while self.access.changed().await.is_ok() {
            if let Err(fault) = self.check() {
                return fault;
            }
        }
        std::future::pending().await
    }

    fn check(&self) -> Result<(), Fault> {
        let access = self.access.borrow();
        access.check_transport(self.is_tls)?;
        let is_unchanged = match (&access.users, &self.user) {
            (Some(users), Some(user)) => users.get(&user.name) == Some(user),
            (users, user) => users.is_none() && user.is_none(),
        };
        NotAuthorized.unless(is_unchanged, "the user was changed or removed")
    }
}
