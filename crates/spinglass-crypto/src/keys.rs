//! Key files: a member's identity, and the group's link keys.
//!
//! Both are text files with one key per line and mode 0600. An identity may also be a PKCS#8 key in
//! PEM, as `openssl` and `spinglass ca` write it. If others can read a file, loading it fails, and
//! the error says what to do.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use aws_lc_rs::encoding::{AsBigEndian as _, Curve25519SeedBin};
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use rustls_pki_types::PrivatePkcs8KeyDer;
use rustls_pki_types::pem::PemObject as _;
use spinglass_core::MemberId;
use spinglass_core::crypto::{Domain, Epoch, PublicKey, Signature};
use zeroize::Zeroizing;

use crate::certificates::{pem, public_key_pem};
use crate::files::{Former, write_file};
use crate::hash;
use crate::relay_keys::RelayKeys;
use crate::text::read_text;

/// The format tag that starts each key line in a group key file.
const GROUP_TAG: &str = "spinglass-group-key v1";
/// The format tag that precedes a member's private key in its identity file.
const IDENTITY_TAG: &str = "spinglass-identity-key v1";
/// Bytes of a group key file's longest line: tag, epoch, 64 digits.
const FILE_LINE_BYTES: usize = 112;
/// The fixed DER prefix of an Ed25519 private key in PKCS#8, which the 32-byte seed follows [RFC
/// 8410 §7].
const PKCS8: [u8; 16] = *b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";
/// The permission bits of all users but the owner.
const OTHERS: u32 = 0o077;
/// The permission bit that lets the file's group read, or, if the file has an ACL, the users and
/// groups that the ACL names.
const GROUP_READS: u32 = 0o040;

/// An error from reading, writing or rotating a key file.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// The key file can't be read or written.
    #[error("cannot use {path}")]
    Io {
        /// The path of the key file that could not be read or written.
        path: PathBuf,
        /// The I/O error that the operating system returned.
        source: io::Error,
    },
    /// This process has no permission to read the file.
    #[error(
        "{path} can't be read by the user {user}: run `chown {user} {path}`, and see that its \
         folder lets that user in"
    )]
    Denied {
        /// The path of the key file that this process may not read.
        path: PathBuf,
        /// The user ID of the process.
        user: u32,
    },
    /// Other users can read the key file.
    #[error(
        "{path} can be read by others (mode {mode:o}): run `chmod 600 {path}`, and if \
         anybody else had access, make a new key"
    )]
    Exposed {
        /// The path of the key file whose permissions are too open.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The key file exists already.
    #[error("{0} exists: choose another name, or overwrite it with --force")]
    Exists(PathBuf),
    /// A line of the key file could not be parsed as a key.
    #[error("{path}, line {line}: {what}; `spinglass keygen` makes a good one")]
    Line {
        /// The path of the key file that contains the invalid line.
        path: PathBuf,
        /// The line's number, from 1.
        line: usize,
        /// A description of why the line is not a valid key.
        what: &'static str,
    },
    /// The file holds no key.
    #[error("{0} holds no key: make one with `spinglass keygen`")]
    Empty(PathBuf),
    /// The key file does not allow this step of a rotation.
    #[error("{path}: {what}")]
    Change {
        /// The path of the group key file that was to be rotated.
        path: PathBuf,
        /// Why this step of the key rotation is not possible, and what to do instead.
        what: &'static str,
    },
}

/// A member's private key.
pub struct SigningKey {
    seed: Zeroizing<[u8; 32]>,
    pair: Ed25519KeyPair,
}

impl SigningKey {
    /// Generates an Ed25519 signing key from the operating system's randomness.
    ///
    /// # Panics
    /// If the operating system provides no randomness: no key would be safe without it.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_seed(random())
    }

    /// Derives an Ed25519 signing key deterministically from a 32-byte seed.
    ///
    /// # Panics
    /// Never: every 32 bytes are a seed.
    #[must_use]
    pub fn from_seed(seed: [u8; 32]) -> Self {
        let pair = Ed25519KeyPair::from_seed_unchecked(&seed).expect("every seed makes a key");
        Self { seed: Zeroizing::new(seed), pair }
    }

    /// Reads an identity file.
    ///
    /// # Errors
    /// The file can't be read, others can read it, or it holds no identity.
    pub fn load(path: &Path) -> Result<Self, KeyError> {
        Self::parse(&read_private(path)?, path)
    }

    /// Parses a private signing key from the contents of an identity file. `path` is used only in
    /// error messages.
    ///
    /// # Errors
    /// The text holds no identity.
    pub fn parse(text: &str, path: &Path) -> Result<Self, KeyError> {
        let line = |what| KeyError::Line { path: path.into(), line: 1, what };
        if text.contains("-----BEGIN PRIVATE KEY-----") {
            return Self::parse_pem(text).ok_or_else(|| {
                line("not an Ed25519 key in PKCS#8, as `openssl genpkey -algorithm ed25519` makes")
            });
        }
        if text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") {
            return Err(line("the key is encrypted: `openssl pkey -in FILE -out NEW` decrypts it"));
        }
        let mut lines = text.lines().map(str::trim);
        let first = lines.find(|line| !line.is_empty() && !line.starts_with('#'));
        let first = first.ok_or_else(|| KeyError::Empty(path.into()))?;
        let hex = first.strip_prefix(IDENTITY_TAG).ok_or_else(|| line("not an identity key"))?;
        let seed = const_hex::decode_to_array(hex.trim())
            .map_err(|_| line("the key is not 64 hex digits"))?;
        Ok(Self::from_seed(seed))
    }

    fn parse_pem(text: &str) -> Option<Self> {
        let der = PrivatePkcs8KeyDer::from_pem_slice(text.as_bytes()).ok()?;
        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der.secret_pkcs8_der()).ok()?;
        let seed: Curve25519SeedBin<'_> = pair.seed().ok()?.as_be_bytes().ok()?;
        Some(Self::from_seed(seed.as_ref().try_into().ok()?))
    }

    /// The private key in PKCS#8 and PEM, as other programs read it.
    #[must_use]
    pub fn pem(&self) -> Zeroizing<String> {
        let der: Zeroizing<Vec<u8>> = Zeroizing::new([&PKCS8[..], &self.seed[..]].concat());
        Zeroizing::new(pem("PRIVATE KEY", &der))
    }

    /// The public key in PEM, as `openssl pkey -pubout` writes it.
    #[must_use]
    pub fn public_pem(&self) -> String {
        public_key_pem(&self.public_key())
    }

    /// Writes the private key in PKCS#8 and PEM to a file that only its owner can read.
    ///
    /// # Errors
    /// It can't be written, or exists and `overwrite` is false.
    pub fn store_pem(&self, path: &Path, overwrite: bool) -> Result<(), KeyError> {
        write_private(path, &self.pem(), overwrite)
    }

    /// Serializes the private key in the identity file format. The result is secret.
    #[must_use]
    pub fn text(&self) -> Zeroizing<String> {
        Zeroizing::new(format!("{IDENTITY_TAG} {}\n", *hex(&*self.seed)))
    }

    /// Writes an identity file that only its owner can read.
    ///
    /// # Errors
    /// It can't be written, or exists and `overwrite` is false.
    pub fn store(&self, path: &Path, overwrite: bool) -> Result<(), KeyError> {
        write_private(path, &self.text(), overwrite)
    }

    /// Returns the Ed25519 public key that verifies this key's signatures.
    #[must_use]
    pub fn public_key(&self) -> PublicKey {
        let mut key = [0; 32];
        for (to, from) in key.iter_mut().zip(self.pair.public_key().as_ref()) {
            *to = *from;
        }
        PublicKey(key)
    }

    /// Returns the member id that belongs to this key: a hash of its public key.
    #[must_use]
    pub fn member_id(&self) -> MemberId {
        MemberId::from_hash(hash(Domain::Member, &self.public_key().0))
    }

    /// Signs a message.
    #[must_use]
    pub fn sign(&self, message: &[u8]) -> Signature {
        let signed = self.pair.sign(message);
        let mut signature = [0; 64];
        for (to, from) in signature.iter_mut().zip(signed.as_ref()) {
            *to = *from;
        }
        Signature(signature)
    }
}

impl Clone for SigningKey {
    fn clone(&self) -> Self {
        Self::from_seed(*self.seed)
    }
}

impl fmt::Debug for SigningKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "SigningKey({})", self.member_id())
    }
}

/// The shared secret keys that encrypt a fleet's traffic, indexed by key generation (epoch).
#[derive(Clone)]
pub struct GroupKeys {
    keys: EpochKeys,
}

impl GroupKeys {
    /// Generates a group key for epoch 0 from the operating system's randomness.
    ///
    /// # Panics
    /// If the operating system provides no randomness.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_key(random())
    }

    /// Creates a key set that holds only `key`, as the first generation (epoch 0).
    #[must_use]
    pub fn from_key(key: [u8; 32]) -> Self {
        Self::of_epoch(Epoch(0), key)
    }

    pub(crate) fn of_epoch(epoch: Epoch, key: [u8; 32]) -> Self {
        Self { keys: BTreeMap::from([(epoch, Zeroizing::new(key))]) }
    }

    /// Reads a group key file: a line `spinglass-group-key v1 epoch=N HEX` for each epoch. It skips
    /// empty lines and lines that start with `#`.
    ///
    /// # Errors
    /// It can't be read, others can read it, or a line is wrong.
    pub fn load(path: &Path) -> Result<Self, KeyError> {
        Self::parse(&read_private(path)?, path)
    }

    /// Parses the contents of a group key file. `path` is used only in error messages.
    ///
    /// # Errors
    /// A line is wrong, or there is no key.
    pub fn parse(text: &str, path: &Path) -> Result<Self, KeyError> {
        let keys = parse_epoch_keys(text, path, GROUP_TAG, "not a group key")?;
        Ok(Self { keys })
    }

    /// Serializes the keys in the group key file format. The result is secret.
    #[must_use]
    pub fn text(&self) -> Zeroizing<String> {
        epoch_keys_text(&self.keys, GROUP_TAG)
    }

    /// Derives the keys with which relay servers authenticate members. They cannot decrypt the
    /// group's traffic.
    #[must_use]
    pub fn relay_keys(&self) -> RelayKeys {
        RelayKeys::of(self.keys.iter().map(|(epoch, key)| (*epoch, &**key)))
    }

    /// Returns the newest generation (epoch) for which a group key is held.
    #[must_use]
    pub fn latest(&self) -> Option<Epoch> {
        self.epochs().pop()
    }

    pub(crate) fn held(&self) -> impl Iterator<Item = Epoch> + '_ {
        self.keys.keys().copied()
    }

    /// Writes a group key file that only its owner can read.
    ///
    /// # Errors
    /// It can't be written, or exists and `overwrite` is false.
    pub fn store(&self, path: &Path, overwrite: bool) -> Result<(), KeyError> {
        write_private(path, &self.text(), overwrite)
    }

    pub(crate) fn insert(&mut self, epoch: Epoch, key: Zeroizing<[u8; 32]>) {
        self.keys.insert(epoch, key);
    }

    pub(crate) fn remove(&mut self, epoch: Epoch) {
        self.keys.remove(&epoch);
    }

    pub(crate) fn get(&self, epoch: Epoch) -> Option<&[u8; 32]> {
        self.keys.get(&epoch).map(|key| &**key)
    }
}

impl fmt::Debug for GroupKeys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.keys.keys()).finish()
    }
}

/// Random bytes from the operating system.
///
/// # Panics
/// If the operating system provides none.
#[must_use]
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    // Avoids aws-lc's generator, which tests itself for 40 ms when a process starts.
    getrandom::fill(&mut bytes).expect("the operating system gives randomness");
    bytes
}

fn hex(bytes: &[u8]) -> Zeroizing<String> {
    Zeroizing::new(const_hex::encode(bytes))
}

/// Secret 32-byte keys, indexed by key generation (epoch) and erased when dropped.
pub(crate) type EpochKeys = BTreeMap<Epoch, Zeroizing<[u8; 32]>>;

/// Reads lines `TAG epoch=N HEX`; skips empty lines and lines that start with `#`.
pub(crate) fn parse_epoch_keys(
    text: &str,
    path: &Path,
    tag: &str,
    not_one: &'static str,
) -> Result<EpochKeys, KeyError> {
    let mut keys = BTreeMap::new();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let bad = |what| KeyError::Line { path: path.into(), line: number, what };
        let rest = line.strip_prefix(tag).ok_or_else(|| bad(not_one))?;
        let mut words = rest.split_whitespace();
        let epoch = words.next().and_then(|word| word.strip_prefix("epoch="));
        let epoch = epoch.and_then(|number| number.parse().ok());
        let epoch = Epoch(epoch.ok_or_else(|| bad("no epoch=0..255"))?);
        let key = words.next().and_then(|digits| const_hex::decode_to_array(digits).ok());
        let key = key.ok_or_else(|| bad("the key is not 64 hex digits"))?;
        if words.next().is_some() {
            return Err(bad("something follows the key"));
        }
        if keys.insert(epoch, Zeroizing::new(key)).is_some() {
            return Err(bad("an epoch that has a key already"));
        }
    }
    if keys.is_empty() { Err(KeyError::Empty(path.into())) } else { Ok(keys) }
}

/// Serializes keys as `TAG epoch=N HEX` lines, the format that [`parse_epoch_keys`] reads.
pub(crate) fn epoch_keys_text(keys: &EpochKeys, tag: &str) -> Zeroizing<String> {
    let mut text = Zeroizing::new(String::with_capacity(FILE_LINE_BYTES * keys.len()));
    for (epoch, key) in keys {
        // Appends within the capacity: a reallocation would leave a copy of the keys in memory.
        text.push_str(tag);
        text.push_str(&format!(" epoch={} ", epoch.0));
        text.push_str(&hex(&**key));
        text.push('\n');
    }
    text
}

pub(crate) fn read_private(path: &Path) -> Result<Zeroizing<String>, KeyError> {
    let user = own_user();
    let bad = |source: io::Error| match user {
        Some(user) if source.kind() == io::ErrorKind::PermissionDenied => {
            KeyError::Denied { path: path.into(), user }
        }
        _ => KeyError::Io { path: path.into(), source },
    };
    let about = fs::metadata(path).map_err(bad)?;
    let mode = about.permissions().mode() & 0o777;
    // A service may read keys from files that root owns, by its group or by an ACL: systemd
    // provides credentials in this way.
    let is_given = about.uid() == 0 && user.is_some_and(|user| user != 0);
    let refused = if is_given { OTHERS & !GROUP_READS } else { OTHERS };
    if mode & refused != 0 {
        return Err(KeyError::Exposed { path: path.into(), mode });
    }
    read_text(path).map(Zeroizing::new).map_err(bad)
}

/// The user ID of this process: the owner of `/proc/self`. `None` on systems without that file.
fn own_user() -> Option<u32> {
    fs::metadata("/proc/self").ok().map(|about| about.uid())
}

pub(crate) fn write_private(path: &Path, text: &str, overwrite: bool) -> Result<(), KeyError> {
    let former = if overwrite { Former::IsReplaced } else { Former::Stays };
    write_file(path, text.as_bytes(), 0o600, former).map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists => KeyError::Exists(path.into()),
        _ => KeyError::Io { path: path.into(), source },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(name: &str) -> PathBuf {
        spinglass_testbed::scratch(format!("keys-{name}"))
    }

    #[test]
    fn stored_keys_load_unchanged_and_are_not_overwritten() {
        let (path, group) = (file("identity"), file("group"));
        let key = SigningKey::generate();
        key.store(&path, false).unwrap();
        assert_eq!(SigningKey::load(&path).unwrap().public_key(), key.public_key());
        assert!(matches!(key.store(&path, false), Err(KeyError::Exists(_))));
        let keys = GroupKeys::generate();
        keys.store(&group, false).unwrap();
        assert_eq!(GroupKeys::load(&group).unwrap().get(Epoch(0)), keys.get(Epoch(0)));
        fs::set_permissions(&group, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(matches!(GroupKeys::load(&group), Err(KeyError::Exposed { mode: 0o644, .. })));
        for path in &[path, group] {
            fs::remove_file(path).unwrap();
        }
    }

    #[test]
    fn standard_pkcs8_keys_are_parsed_and_encrypted_or_corrupt_ones_are_rejected() {
        // RFC 8410, 10.3: a key alone, and one with attributes and its public half.
        let alone = "-----BEGIN PRIVATE KEY-----\n\
            MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC\n\
            -----END PRIVATE KEY-----\n";
        let path = Path::new("me.key");
        let key = SigningKey::parse(alone, path).unwrap();
        assert_eq!(key.pem().as_str(), alone);
        let public = "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=";
        assert!(key.public_pem().contains(public));
        let encrypted = alone.replace("PRIVATE", "ENCRYPTED PRIVATE");
        let error = SigningKey::parse(&encrypted, path).unwrap_err().to_string();
        assert!(error.contains("encrypted"), "{error}");
        let broken = alone.replace("MC4C", "MC4D");
        assert!(SigningKey::parse(&broken, path).is_err());
        assert!(!format!("{key:?}").contains("d4ee"), "no key is shown");
    }

    #[test]
    fn a_key_file_error_names_the_invalid_line() {
        let path = file("bad");
        write_private(&path, "# ours\nspinglass-group-key v1 epoch=0 12\n", true).unwrap();
        let error = GroupKeys::load(&path).unwrap_err().to_string();
        assert!(error.contains("line 2") && error.contains("64 hex"), "{error}");
        fs::remove_file(&path).unwrap();
    }
}
