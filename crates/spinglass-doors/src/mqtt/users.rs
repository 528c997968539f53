//! The file of MQTT users: their password hashes and their rights by topic.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;
use std::sync::Arc;

use serde::Deserialize;
use spinglass_agent::broker::Rights;
use toml::Spanned;

use super::password::PasswordHash;

/// The longest user name.
const NAME_BYTES_MAX: usize = 255;

/// A mistake in a file of users. It does not quote the line, which may hold a password.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct InvalidUsers {
    line: usize,
    message: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    /// Required, so that a reload of a truncated file does not disconnect every client.
    users: BTreeMap<String, Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with password, publish and subscribe")]
struct Entry {
    password: Spanned<String>,
    #[serde(default)]
    publish: Vec<Spanned<String>>,
    #[serde(default)]
    subscribe: Vec<Spanned<String>>,
}

#[derive(PartialEq, Eq)]
pub(super) struct User {
    pub(super) name: String,
    pub(super) rights: Rights,
    password: PasswordHash,
}

/// The users of MQTT. Cheap to clone.
#[derive(Clone)]
pub struct Users {
    /// Sorted by name.
    users: Arc<[Arc<User>]>,
    /// Chooses the user whose hash is computed for an unknown name.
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
    /// A missing list allows nothing.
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
        let mut users = Vec::new();
        for (name, Entry { password, publish, subscribe }) in file.users {
            if !Self::is_valid_name(&name) {
                let rule = format!("1 to {NAME_BYTES_MAX} bytes and no control characters");
                return Err(invalid(
                    password.span(),
                    format!("the name {name:?} must have {rule}"),
                ));
            }
            let password = PasswordHash::parse(password.get_ref()).ok_or_else(|| {
                let message = format!(
                    "the password of {name} must be a hash from `spinglass keygen \
                     --mqtt-password`, or a $7$ or $6$ hash from mosquitto_passwd"
                );
                invalid(password.span(), message)
            })?;
            let texts =
                |list: &[Spanned<String>]| list.iter().map(|it| it.get_ref().clone()).collect();
            let rights = Rights::new(texts(&publish), texts(&subscribe)).map_err(|filter| {
                let found = publish.iter().chain(&subscribe).find(|it| *it.get_ref() == filter);
                let message = format!(
                    "invalid topic filter {filter:?}: +, #, %u and %c are whole levels, and # is \
                     the last"
                );
                invalid(found.map(Spanned::span).unwrap_or_default(), message)
            })?;
            users.push(Arc::new(User { name, rights, password }));
        }
        Ok(Self { users: users.into(), decoys: RandomState::new() })
    }

    /// Whether a name has 1 to 255 bytes and no control characters.
    #[must_use]
    pub fn is_valid_name(name: &str) -> bool {
        (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
    }

    pub(super) fn get(&self, name: &str) -> Option<&Arc<User>> {
        self.users.get(self.users.binary_search_by_key(&name, |user| &user.name).ok()?)
    }

    /// Checks a password, which takes milliseconds. An unknown name takes as long as some user's,
    /// so the time does not reveal which names exist.
    pub(super) fn authenticate(&self, name: &str, password: &[u8]) -> Option<Arc<User>> {
        let decoy =
            &self.users[(self.decoys.hash_one(name) as usize).checked_rem(self.users.len())?];
        let user = self.get(name);
        let matches = user.unwrap_or(decoy).password.matches(password);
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
    fn a_mistake_is_reported_with_its_line_but_without_the_password() {
        let cases = [
            (format!("'{PBKDF2}'\npublsh = []"), "line 3: unknown field `publsh`"),
            (format!("'{PBKDF2}'\npublish = ['a',\n'#/b']"), "line 4: invalid topic filter"),
            ("'secret'".into(), "line 2: the password of lamp must be a hash"),
            ("secret".into(), "line 2: "),
        ];
        for (rest, expected) in cases {
            let error = Users::parse(&format!("[users.lamp]\npassword = {rest}")).unwrap_err();
            let error = error.to_string();
            assert!(error.starts_with(expected) && !error.contains("secret"), "{error}");
        }
    }
}
