//! The file of MQTT users: how they log in, their rights by topic, and their limits.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;
use std::sync::Arc;

use serde::Deserialize;
use spinglass_mqtt::{Rights, UserLimits};
use toml::Spanned;

use super::password::PasswordHash;

/// Maximum length of an MQTT user name, in bytes.
const NAME_BYTES_MAX: usize = 255;

/// An error in the MQTT users file. It does not quote the offending line, which may hold a
/// password.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct InvalidUsers {
    line: usize,
    message: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    /// The entries by user name. The table is required, so that reloading a truncated file fails
    /// instead of disconnecting every client.
    users: BTreeMap<Spanned<String>, Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with password, publish and subscribe")]
struct Entry {
    password: Option<Spanned<String>>,
    #[serde(default)]
    certificate: bool,
    #[serde(default)]
    anonymous: bool,
    #[serde(default)]
    publish: Vec<Spanned<String>>,
    #[serde(default)]
    subscribe: Vec<Spanned<String>>,
    max_connections: Option<usize>,
    max_sessions: Option<usize>,
    max_subscriptions: Option<usize>,
    max_shared_subscriptions: Option<usize>,
    max_queued_bytes: Option<usize>,
    max_retained_bytes: Option<usize>,
}

/// The byte range and description of an error in the MQTT users file.
type Mistake = (Range<usize>, String);

impl Entry {
    fn into_user(self, key: &Spanned<String>) -> Result<User, Mistake> {
        let name = key.get_ref();
        if !Users::is_valid_name(name) {
            let rule = format!("1 to {NAME_BYTES_MAX} bytes and no control characters");
            return Err((key.span(), format!("the name {name:?} must have {rule}")));
        } else if self.anonymous == (self.password.is_some() || self.certificate) {
            let ways = "a password or `certificate = true`, or else `anonymous = true`";
            return Err((key.span(), format!("{name} needs {ways}")));
        }
        let parse = |password: &Spanned<String>| {
            PasswordHash::parse(password.get_ref()).ok_or_else(|| {
                let message = format!(
                    "the password of {name} must be a hash from `spinglass keygen \
                     --mqtt-password`, or a $7$ or $6$ hash from mosquitto_passwd"
                );
                (password.span(), message)
            })
        };
        Ok(User {
            name: name.clone(),
            password: self.password.as_ref().map(parse).transpose()?,
            rights: self.rights()?,
            accepts_certificate: self.certificate,
            is_anonymous: self.anonymous,
        })
    }

    fn rights(&self) -> Result<Rights, Mistake> {
        let Self { publish, subscribe, .. } = self;
        let texts = |list: &[Spanned<String>]| list.iter().map(|it| it.get_ref().clone()).collect();
        let rights = Rights::new(texts(publish), texts(subscribe)).map_err(|filter| {
            let found = publish.iter().chain(subscribe).find(|it| *it.get_ref() == filter);
            let message = format!(
                "invalid topic filter {filter:?}: +, #, %u and %c are whole levels, and # is \
                 the last"
            );
            (found.map(Spanned::span).unwrap_or_default(), message)
        })?;
        let mut limits = UserLimits::default();
        limits.connections = self.max_connections;
        limits.sessions = self.max_sessions;
        limits.subscriptions = self.max_subscriptions;
        limits.shared_subscriptions = self.max_shared_subscriptions;
        limits.queued_bytes = self.max_queued_bytes;
        limits.retained_bytes = self.max_retained_bytes;
        Ok(rights.with_limits(limits))
    }
}

/// The method by which a client authenticated.
#[derive(Clone, Copy)]
pub(super) enum Proof {
    Password,
    Certificate,
    None,
}

pub(super) struct User {
    pub(super) name: String,
    pub(super) rights: Rights,
    password: Option<PasswordHash>,
    pub(super) accepts_certificate: bool,
    is_anonymous: bool,
}

impl User {
    /// Whether a client that authenticated with `proof` against the `earlier` version of this user
    /// is still admitted after a reload.
    pub(super) fn still_admits(&self, earlier: &Self, proof: Proof) -> bool {
        match proof {
            Proof::Password => self.password == earlier.password,
            Proof::Certificate => self.accepts_certificate,
            Proof::None => self.is_anonymous,
        }
    }
}

/// The MQTT user accounts, with their credentials, topic rights and limits. Cheap to clone.
#[derive(Clone)]
pub struct Users {
    /// All users, sorted by name.
    users: Arc<[Arc<User>]>,
    anonymous: Option<Arc<User>>,
    /// The users that have a password.
    hashed: Arc<[Arc<User>]>,
    /// Maps an unknown user name to a real user whose hash is checked instead, so that timing does
    /// not reveal which names exist.
    decoys: RandomState,
}

impl fmt::Debug for Users {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.users.iter().map(|user| &user.name)).finish()
    }
}

impl Users {
    /// Parses tables `[users.NAME]`, each with a `password` from
    /// [`hash_password`](super::hash_password), and the topic filters `publish` and `subscribe`.
    /// A missing list allows nothing. `docs/reference/mqtt.md` has the other keys.
    ///
    /// # Errors
    /// The text is malformed, or has an unknown key, an invalid hash or an invalid filter.
    pub fn parse(text: &str) -> Result<Self, InvalidUsers> {
        let invalid = |span: Range<usize>, message: String| {
            let line = 1 + text.bytes().take(span.start).filter(|byte| *byte == b'\n').count();
            InvalidUsers { line, message }
        };
        let file: File = toml::from_str(text)
            .map_err(|error| invalid(error.span().unwrap_or_default(), error.message().into()))?;
        let (mut users, mut anonymous) = (Vec::new(), None);
        for (name, entry) in file.users {
            let user = entry.into_user(&name).map_err(|(span, message)| invalid(span, message))?;
            let user = Arc::new(user);
            if user.is_anonymous && anonymous.replace(Arc::clone(&user)).is_some() {
                return Err(invalid(name.span(), "only one user can be anonymous".into()));
            }
            users.push(user);
        }
        let hashed = users.iter().filter(|it| it.password.is_some()).cloned().collect();
        Ok(Self { users: users.into(), anonymous, hashed, decoys: RandomState::new() })
    }

    /// Whether a name has 1 to 255 bytes and no control characters.
    #[must_use]
    pub fn is_valid_name(name: &str) -> bool {
        (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
    }

    /// The account used for clients that connect without a user name, if one is configured.
    pub(super) const fn anonymous(&self) -> Option<&Arc<User>> {
        self.anonymous.as_ref()
    }

    pub(super) fn get(&self, name: &str) -> Option<&Arc<User>> {
        self.users.get(self.users.binary_search_by_key(&name, |user| &user.name).ok()?)
    }

    /// Checks a password, which takes milliseconds. An unknown name takes as long as some user's,
    /// so the time does not reveal which names exist.
    pub(super) fn authenticate(&self, name: &str, password: &[u8]) -> Option<Arc<User>> {
        let decoy = (self.decoys.hash_one(name) as usize).checked_rem(self.hashed.len())?;
        let user = self.get(name).filter(|it| it.password.is_some());
        let matches = user.unwrap_or(&self.hashed[decoy]).password.as_ref()?.matches(password);
        user.filter(|_| matches).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mqtt::hash_password;

    /// The output of `mosquitto_passwd` for the password `secret`, in both formats.
    const SHA512: &str = "$6$ZLLAMcRHepsBMuD7$9eA38LGzZVvmU4+KNNZvuu+TlyQ2c3wtULUmG02ZHc+2/NETvD49\
                          Wv+DdMfSYj7LLxa1lejIJYfAuuljvbBvig==";
    const PBKDF2: &str = "$7$101$l3PxR7kf8ma1lQ8X$tOwJ0AtaWigjr/XT5MKRRZSuNXrdykJCIPTqPWrX+9+RXCCv\
                          el+ZLBZszNaib0+cqubJzGwRqH0ONVLX2CxdAA==";

    #[test]
    fn only_the_right_name_and_password_log_in() {
        for hash in [SHA512, PBKDF2, &hash_password("secret").unwrap()] {
            let users = Users::parse(&format!("users.lamp.password = '{hash}'")).unwrap();
            assert!(users.authenticate("lamp", b"secret").unwrap().rights == Rights::default());
            assert!(users.authenticate("lamp", b"Secret").is_none());
            assert!(users.authenticate("unknown", b"secret").is_none());
        }
        assert!(Users::parse("").is_err());
        assert!(Users::parse("[users]").unwrap().authenticate("lamp", b"").is_none());
    }

    #[test]
    fn an_error_in_the_users_file_names_its_line_but_not_the_password() {
        let cases = [
            (format!("'{PBKDF2}'\npublsh = []"), "line 3: unknown field `publsh`"),
            (format!("'{PBKDF2}'\npublish = ['a',\n'#/b']"), "line 4: invalid topic filter"),
            ("'secret'".into(), "line 2: the password of lamp must be a hash"),
            ("secret".into(), "line 2: "),
            (format!("'{PBKDF2}'\nanonymous = true"), "line 1: lamp needs a password or"),
            (format!("'{PBKDF2}'\nmax_sessions = -1"), "line 3: "),
        ];
        for (rest, expected) in cases {
            let error = Users::parse(&format!("[users.lamp]\npassword = {rest}")).unwrap_err();
            let error = error.to_string();
            assert!(error.starts_with(expected) && !error.contains("secret"), "{error}");
        }
    }
}
