//! The file in which a certified member keeps its link key, revocations and directives.
//!
//! ```text
//! spinglass-directives v1 blake3=CHECKSUM    one line; the checksum covers all that follows
//! fields, each after its length as a varint:
//!   the hash of the configured key, or nothing
//!   the hashes of the trusted roots
//!   the epoch's byte and its key, or nothing if no rotation has happened
//!   the core's directives
//!   revocation lists in DER, to the end of the file
//! ```

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use spinglass_core::crypto::{Domain, Epoch, Hash};
use spinglass_core::wire::{Malformed, Put as _, Reader};
use zeroize::Zeroizing;

use crate::certificates::{Certificate, Verifier};
use crate::{GroupKeys, RealCrypto, hash};

const MAGIC: &str = "spinglass-directives v";
const VERSION: u32 = 1;
/// The most bytes of a field's length prefix.
const PREFIX_BYTES_MAX: usize = 10;

/// Bytes that contain a key, and are erased when dropped.
pub type Secret = Zeroizing<Vec<u8>>;

/// Why a file of directives cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SavedError {
    /// The file is cut short, changed, or of another kind.
    #[error("it is damaged")]
    Damaged,
    /// A later release has written the file.
    #[error("it has format version {0}, which only a later release can read")]
    Later(u32),
}

impl From<Malformed> for SavedError {
    fn from(_: Malformed) -> Self {
        Self::Damaged
    }
}

/// The content of a file of directives.
#[derive(Debug)]
pub struct Saved {
    /// The hash of the key that the member was last configured with.
    configured: Option<Hash>,
    roots: Vec<Hash>,
    /// The key that a rotation has brought.
    pub key: Option<GroupKeys>,
    /// The directives, as the core has encoded them.
    pub directives: Vec<u8>,
    /// The revocation lists that arrived while the member ran. They outlast their directives, which
    /// go when their issuer is locked out.
    pub lists: Vec<Vec<u8>>,
}

impl Saved {
    /// Parses a file of directives.
    ///
    /// # Errors
    /// It is damaged, or of a later version.
    pub fn parse(bytes: &[u8]) -> Result<Self, SavedError> {
        let mut parts = bytes.splitn(2, |byte| *byte == b'\n');
        let (line, body) = parts.next().zip(parts.next()).ok_or(Malformed)?;
        let line = str::from_utf8(line).map_err(|_| Malformed)?;
        let version =
            line.strip_prefix(MAGIC).and_then(|rest| rest.split(' ').next()?.parse().ok());
        if let Some(later) = version.filter(|version| *version > VERSION) {
            return Err(SavedError::Later(later));
        }
        if line != first_line(body) {
            return Err(SavedError::Damaged);
        }
        let reader = &mut Reader::new(body);
        let configured = hashes(field(reader)?)?.first().copied();
        let roots = hashes(field(reader)?)?;
        let key = match field(reader)? {
            [] => None,
            [epoch, key @ ..] => {
                Some(GroupKeys::of_epoch(Epoch(*epoch), key.try_into().map_err(|_| Malformed)?))
            }
        };
        let (directives, mut lists) = (field(reader)?.to_vec(), Vec::new());
        while !reader.is_empty() {
            lists.push(field(reader)?.to_vec());
        }
        Ok(Self { configured, roots, key, directives, lists })
    }

    /// Whether the operator has since configured another key, or replaced all trusted roots. Either
    /// starts the fleet afresh, so the saved key must not be used. `configured` is `None` for a
    /// member without a key file.
    #[must_use]
    pub fn is_key_replaced(&self, configured: Option<Hash>, verifier: &Verifier) -> bool {
        let is_trusted = |root: &Certificate| self.roots.contains(&root_hash(root));
        configured.is_some_and(|hash| Some(hash) != self.configured)
            || !verifier.anchors().iter().any(is_trusted)
    }

    /// The hash of the key that the member was last configured with.
    #[must_use]
    pub const fn configured(&self) -> Option<Hash> {
        self.configured
    }

    /// The hash by which a configured key is recognised.
    #[must_use]
    pub fn hash_of(keys: &GroupKeys, epoch: Epoch) -> Option<Hash> {
        keys.get(epoch).map(|key| hash(Domain::EpochKey, key))
    }
}

/// A copy of the keys, revocations and roots of a [`RealCrypto`]. The core owns that, and must not
/// see keys, so the host saves them from here.
#[derive(Clone)]
pub struct Mirror(Arc<Mutex<Mirrored>>);

struct Mirrored {
    keys: GroupKeys,
    roots: Vec<Hash>,
    lists: Vec<Vec<u8>>,
}

impl Mirror {
    /// Starts to mirror `crypto`. The revocation lists that it has already are left out.
    #[must_use]
    pub fn attach(crypto: &mut RealCrypto) -> Self {
        let mirrored = Mirrored { keys: crypto.group.clone(), roots: vec![], lists: vec![] };
        let mirror = Self(Arc::new(Mutex::new(mirrored)));
        crypto.mirror = Some(mirror.clone());
        crypto.update_mirror(None);
        mirror
    }

    pub(crate) fn update(&self, keys: &GroupKeys, verifier: &Verifier, new_list: Option<&[u8]>) {
        let mut mirrored = self.lock();
        mirrored.keys = keys.clone();
        mirrored.roots = verifier.anchors().iter().map(root_hash).collect();
        mirrored.lists.extend(new_list.map(Vec::from));
        mirrored.lists.retain(|list| verifier.holds(list));
    }

    /// Whether a revocation list has arrived.
    #[must_use]
    pub fn has_lists(&self) -> bool {
        !self.lock().lists.is_empty()
    }

    /// Encodes a file of directives, with the key of the epoch `rotated`.
    #[must_use]
    pub fn encode(
        &self,
        configured: Option<Hash>,
        rotated: Option<Epoch>,
        directives: &[u8],
    ) -> Secret {
        let mirrored = self.lock();
        let configured = configured.as_ref().map_or(&[][..], |hash| &hash.0);
        let roots: Vec<u8> = mirrored.roots.iter().flat_map(|root| root.0).collect();
        let key =
            rotated.and_then(|epoch| Some([&[epoch.0][..], mirrored.keys.get(epoch)?].concat()));
        let key = Secret::new(key.unwrap_or_default());
        let lists = mirrored.lists.iter().map(Vec::as_slice);
        let fields = [configured, &roots, &key, directives].into_iter().chain(lists);
        // A reallocation would leave a copy of the key in memory.
        let capacity = fields.clone().map(|field| field.len() + PREFIX_BYTES_MAX).sum();
        let mut body = Secret::new(Vec::with_capacity(capacity));
        for field in fields {
            body.put_varint(field.len() as u64);
            body.put(field);
        }
        Secret::new([first_line(&body).as_bytes(), b"\n", &body].concat())
    }

    fn lock(&self) -> MutexGuard<'_, Mirrored> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Mirror {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Mirror(..)")
    }
}

/// Identifies a root by its key, which stays the same if its certificate is renewed.
fn root_hash(root: &Certificate) -> Hash {
    hash(Domain::Member, &root.public_key().0)
}

fn first_line(body: &[u8]) -> String {
    format!("{MAGIC}{VERSION} blake3={}", blake3::hash(body))
}

fn field<'a>(reader: &mut Reader<'a>) -> Result<&'a [u8], Malformed> {
    let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
    reader.bytes(length)
}

fn hashes(bytes: &[u8]) -> Result<Vec<Hash>, Malformed> {
    let (hashes, []) = bytes.as_chunks() else { return Err(Malformed) };
    Ok(hashes.iter().copied().map(Hash).collect())
}
