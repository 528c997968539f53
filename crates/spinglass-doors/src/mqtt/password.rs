//! Password hashes in the formats of `mosquitto_passwd`: `$7$ITERATIONS$SALT$HASH` is
//! PBKDF2-HMAC-SHA-512, and the older `$6$SALT$HASH` is SHA-512 of the password and the salt.

use std::num::NonZeroU32;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{SHA512, SHA512_OUTPUT_LEN, digest};
use aws_lc_rs::pbkdf2::{self, PBKDF2_HMAC_SHA512};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

/// The PBKDF2 iteration count of new password hashes, the same as for SQL users. It is low because
/// all devices log in at once after a restart.
const ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).unwrap();
/// The highest PBKDF2 iteration count accepted in a stored password hash.
const ITERATIONS_MAX: u32 = 1_000_000;
const SALT_BYTES: usize = 12;

/// Hashes `password` with a random salt, for the `password` key in a file of
/// [`Users`](super::Users).
///
/// # Errors
/// The system has no randomness.
pub fn hash_password(password: &str) -> Result<String, getrandom::Error> {
    let (mut salt, mut hash) = ([0; SALT_BYTES], [0; SHA512_OUTPUT_LEN]);
    getrandom::fill(&mut salt)?;
    pbkdf2::derive(PBKDF2_HMAC_SHA512, ITERATIONS, &salt, password.as_bytes(), &mut hash);
    Ok(format!("$7${ITERATIONS}${}${}", BASE64.encode(salt), BASE64.encode(hash)))
}

/// A salted password hash in one of the formats of `mosquitto_passwd`.
#[derive(PartialEq, Eq)]
pub(super) struct PasswordHash {
    /// The PBKDF2 iteration count, or `None` for the older `$6$` format, which is plain SHA-512.
    iterations: Option<NonZeroU32>,
    salt: Vec<u8>,
    hash: [u8; SHA512_OUTPUT_LEN],
}

impl PasswordHash {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (iterations, salt, hash) = match text.split('$').collect::<Vec<_>>()[..] {
            ["", "6", salt, hash] => (None, salt, hash),
            ["", "7", count, salt, hash] => {
                let count = count.parse().ok().filter(|count| *count <= ITERATIONS_MAX)?;
                (Some(NonZeroU32::new(count)?), salt, hash)
            }
            _ => return None,
        };
        let hash = BASE64.decode(hash).ok()?.try_into().ok()?;
        Some(Self { iterations, salt: BASE64.decode(salt).ok()?, hash })
    }

    /// Hashes the password, and compares in constant time.
    pub(super) fn matches(&self, password: &[u8]) -> bool {
        let Self { iterations, salt, hash } = self;
        match *iterations {
            Some(count) => pbkdf2::verify(PBKDF2_HMAC_SHA512, count, salt, password, hash).is_ok(),
            None => {
                let computed = digest(&SHA512, &[password, salt].concat());
                verify_slices_are_equal(computed.as_ref(), hash).is_ok()
            }
        }
    }
}
