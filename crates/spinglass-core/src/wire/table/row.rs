//! A signed row: attributes of an agent or a zone, a summary function, or a directive.
//!
//! ```text
//! kind u8 | zone text | public key 32 | incarnation varint | counter varint | issued ms u64 |
//! flags u8 | attributes | signature 64
//! ```
//!
//! A row is immutable once issued and is shared, never copied. Its key identifies its line in the
//! zone's table; its version decides which of two rows of one line is newer. Versions are counters:
//! no machine's clock is compared with another's.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use spinglass_summary::{Function, Row, Value};

use super::object_name::ObjectName;
use super::terms::{self, Terms};
use crate::crypto::{Crypto, Domain, Hash, PublicKey, Signature};
use crate::id::{Incarnation, MemberId};
use crate::wire::{Malformed, Put, Reader};
use crate::zone::ZonePath;

/// Maximum size of a signed table row, in bytes. With framing, encryption overhead and the sender's
/// member record, it fits in a 1,200-byte datagram.
pub(crate) const ROW_BYTES_MAX: usize = 900;
/// Maximum size of a table row's attributes, in bytes. It leaves room for the other fields at their
/// largest: kind 1, zone 65, key 32, version 20, time 8, flags 1, attribute count 2, signature 64.
pub const ATTRIBUTE_BYTES_MAX: usize = ROW_BYTES_MAX - 193;

/// Prefix of the signed bytes, so that a row's signature is valid for nothing else.
const SIGNING_DOMAIN: &[u8] = b"spinglass row v1";
const SIGNATURE_BYTES: usize = 64;
/// The flag that marks a table row as a tombstone: its agent left, or its function was removed.
const FLAG_REMOVED: u8 = 1;
/// The highest wire code of a row [`Kind`] that this build knows. Higher codes come from newer
/// protocol versions.
const LAST_KIND: u8 = 3;

/// The subject of a table row: an agent, a zone's summary, a summary function or a fleet-wide
/// directive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A row that describes one agent, which publishes it in its region's table.
    Agent,
    /// A row that summarizes a zone. One of the zone's representatives publishes it in the parent
    /// zone's table.
    Zone,
    /// A row that defines a summary function, stored in the table of the topmost zone that it
    /// applies to.
    Function,
    /// A row that holds a fleet-wide [`Directive`](crate::security::directives::Directive), stored
    /// in the root zone's table.
    Order,
}

impl Kind {
    /// Whether this is an agent or zone row. Only those feed into summaries, and expire unless
    /// refreshed.
    pub(crate) const fn is_child(self) -> bool {
        matches!(self, Self::Agent | Self::Zone)
    }
}

/// Identifies a table row across all its versions: 64 bits of a hash that the publisher cannot
/// choose.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RowKey(pub u64);

/// The version of a row: the newer row has the higher one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// The incarnation number of the agent that the row describes. It is 0 in zone, function and
    /// directive rows, which have several publishers.
    pub incarnation: Incarnation,
    /// The update counter. An agent increments its own; for rows with several publishers, it is the
    /// highest that the publisher had seen, plus one.
    pub counter: u64,
}

/// The content of a row before it is signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Draft {
    pub(crate) kind: Kind,
    pub(crate) zone: ZonePath,
    pub(crate) version: Version,
    pub(crate) issued_ms: u64,
    pub(crate) is_removed: bool,
    pub(crate) attributes: Row,
}

/// A row whose signature has been checked: only such rows are merged, relayed or shown.
#[derive(Debug, Clone)]
pub struct TableRow {
    draft: Draft,
    issuer: PublicKey,
    key: RowKey,
    /// The id of the member that signed this row.
    member: MemberId,
    /// The hash of the encoded row. It distinguishes rows of equal version, and contributes to the
    /// table's digest.
    hash: Hash,
    encoded: Arc<[u8]>,
    /// Addresses of the agent or the zone's representatives; parsed once, since they are read
    /// often.
    contacts: Box<[SocketAddr]>,
    members: usize,
    /// The SQL and expiry time parsed from a summary function's row, or only the expiry time from a
    /// directive's row.
    terms: Terms,
}

/// A row off the wire whose signature has not been checked.
#[derive(Debug, Clone)]
pub struct UnverifiedRow<'a> {
    draft: Draft,
    issuer: PublicKey,
    bytes: &'a [u8],
}

impl Draft {
    fn encode(&self, issuer: &PublicKey, buffer: &mut Vec<u8>) {
        buffer.put_u8(match self.kind {
            Kind::Agent => 0,
            Kind::Zone => 1,
            Kind::Function => 2,
            Kind::Order => LAST_KIND,
        });
        buffer.put_text(self.zone.as_str());
        buffer.put(&issuer.0);
        buffer.put_varint(self.version.incarnation.0);
        buffer.put_varint(self.version.counter);
        buffer.put_u64(self.issued_ms);
        buffer.put_u8(if self.is_removed { FLAG_REMOVED } else { 0 });
        self.attributes.encode(buffer);
    }

    /// Computes the row's table key: from the signer's public key for an agent row, otherwise from
    /// its kind, zone and name.
    fn key(&self, issuer: &PublicKey, crypto: &mut dyn Crypto) -> RowKey {
        match self.kind {
            Kind::Agent => RowKey::of_hash(crypto.hash(Domain::Member, &issuer.0)),
            Kind::Zone | Kind::Function | Kind::Order => {
                RowKey::of_name(self.kind, &self.zone, name_of(&self.attributes), crypto)
            }
        }
    }

    /// Signs the table row. Returns `None` if the result would exceed [`ROW_BYTES_MAX`].
    pub(crate) fn sign(self, crypto: &mut dyn Crypto) -> Option<TableRow> {
        let issuer = crypto.public_key();
        let mut encoded = Vec::with_capacity(ROW_BYTES_MAX);
        self.encode(&issuer, &mut encoded);
        if encoded.len() + SIGNATURE_BYTES > ROW_BYTES_MAX {
            return None;
        }
        let signature = crypto.sign(&signed_bytes(&encoded));
        encoded.put(&signature.0);
        let key = self.key(&issuer, crypto);
        Some(TableRow::new(self, issuer, key, &encoded, crypto))
    }
}

impl TableRow {
    fn new(
        draft: Draft,
        issuer: PublicKey,
        key: RowKey,
        encoded: &[u8],
        crypto: &mut dyn Crypto,
    ) -> Self {
        let hash = crypto.hash(Domain::Row, encoded);
        let terms = match draft.kind {
            Kind::Function => Terms::of(&draft.attributes, draft.issued_ms),
            Kind::Order => Terms::of_directive(&draft.attributes, draft.issued_ms),
            Kind::Agent | Kind::Zone => Terms::default(),
        };
        let contacts = contacts(&draft.attributes).collect();
        let member = MemberId::of_key(&issuer, crypto);
        let reported = draft.attributes.get("nmembers").and_then(Value::as_int);
        let members = reported.and_then(|agents| usize::try_from(agents).ok()).unwrap_or(1).max(1);
        let encoded = Arc::from(encoded);
        Self { draft, issuer, key, member, hash, encoded, contacts, members, terms }
    }

    /// Returns whether the row describes an agent, a zone, a summary function or a directive.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        self.draft.kind
    }

    /// Returns the path of the zone whose table contains this row.
    #[must_use]
    pub const fn zone(&self) -> &ZonePath {
        &self.draft.zone
    }

    /// Returns the key that identifies this row, across all its versions, in its zone's table.
    #[must_use]
    pub const fn key(&self) -> RowKey {
        self.key
    }

    /// Returns the incarnation and counter that order this row against others with the same key.
    #[must_use]
    pub const fn version(&self) -> Version {
        self.draft.version
    }

    /// Returns the public key of the member that signed this row.
    #[must_use]
    pub const fn issuer(&self) -> &PublicKey {
        &self.issuer
    }

    /// Returns the id of the member that signed this row.
    #[must_use]
    pub const fn member(&self) -> MemberId {
        self.member
    }

    /// Returns when the row was published, in Unix milliseconds by its publisher's clock. This is
    /// for display, not for comparison.
    #[must_use]
    pub const fn issued_ms(&self) -> u64 {
        self.draft.issued_ms
    }

    /// Whether this row is a tombstone, which marks its agent, zone, function or directive as
    /// removed.
    #[must_use]
    pub const fn is_removed(&self) -> bool {
        self.draft.is_removed
    }

    /// Returns the named attribute values that this table row holds.
    #[must_use]
    pub const fn attributes(&self) -> &Row {
        &self.draft.attributes
    }

    /// The agent's, zone's, function's or directive's name.
    #[must_use]
    pub fn name(&self) -> &str {
        name_of(self.attributes())
    }

    /// Addresses of the agent, or of the zone's representatives.
    #[must_use]
    pub const fn contacts(&self) -> &[SocketAddr] {
        &self.contacts
    }

    /// Number of agents in the row's zone. A zone counts as one agent if the user's functions do
    /// not count them.
    pub(crate) const fn members(&self) -> usize {
        self.members
    }

    /// Returns the parsed summary function, if the row holds its SQL inline and this build can
    /// parse it.
    #[must_use]
    pub const fn function(&self) -> Option<&Function> {
        self.terms.function.as_ref()
    }

    /// Returns the name of the object that stores the summary function's SQL, if that was too long
    /// for the row.
    #[must_use]
    pub const fn object(&self) -> Option<ObjectName> {
        self.terms.object
    }

    /// Time at which the function or directive lapses, in milliseconds since the Unix epoch.
    /// `None`: it holds until it is removed.
    #[must_use]
    pub const fn lapses_ms(&self) -> Option<u64> {
        self.terms.lapses_ms
    }

    /// Whether this row holds a summary function or directive whose TTL has expired.
    #[must_use]
    pub fn has_lapsed(&self, wall_ms: u64) -> bool {
        self.lapses_ms().is_some_and(|lapses| lapses <= wall_ms)
    }

    /// The hash of the row's bytes.
    #[must_use]
    pub const fn hash(&self) -> Hash {
        self.hash
    }

    /// Returns the first two bytes of the row's hash. They sort like the full hash, so gossip
    /// partners can use them to break ties between equal versions.
    #[must_use]
    pub fn short_hash(&self) -> u16 {
        let [first, second, ..] = self.hash.0;
        u16::from_be_bytes([first, second])
    }

    /// The row's encoded bytes.
    #[must_use]
    pub fn encoded(&self) -> &[u8] {
        &self.encoded
    }

    /// Whether this row replaces `other`, which has the same key. Equal versions, from a dishonest
    /// publisher or two concurrent representatives, are ordered by hash, so that the same row wins
    /// everywhere.
    #[must_use]
    pub fn supersedes(&self, other: &Self) -> bool {
        (self.version(), self.hash) > (other.version(), other.hash)
    }

    /// Whether this row has the same attributes, incarnation and tombstone flag as `other`, which
    /// has the same key.
    pub(crate) fn says_same(&self, other: &Self) -> bool {
        self.is_removed() == other.is_removed()
            && self.version().incarnation == other.version().incarnation
            && self.attributes() == other.attributes()
    }
}

impl<'a> UnverifiedRow<'a> {
    /// Whether the bytes are a row of a kind that this version does not know.
    pub(crate) fn is_of_later_kind(bytes: &[u8]) -> bool {
        bytes.first().is_some_and(|kind| *kind > LAST_KIND)
    }

    /// Parses a row that takes up all of `bytes`.
    ///
    /// # Errors
    /// The bytes are not a valid row.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, Malformed> {
        if bytes.len() > ROW_BYTES_MAX {
            return Err(Malformed);
        }
        let mut reader = Reader::new(bytes);
        let kind = match reader.u8()? {
            0 => Kind::Agent,
            1 => Kind::Zone,
            2 => Kind::Function,
            LAST_KIND => Kind::Order,
            _ => return Err(Malformed),
        };
        let zone = ZonePath::read(&mut reader)?;
        let issuer = PublicKey(reader.array()?);
        let version =
            Version { incarnation: Incarnation(reader.varint()?), counter: reader.varint()? };
        let issued_ms = reader.u64()?;
        let flags = reader.u8()?;
        let mut rest = reader.rest();
        let attributes = Row::decode(&mut rest).map_err(|_| Malformed)?;
        let is_named = !name_of(&attributes).is_empty();
        let has_incarnation = (kind == Kind::Agent) == (version.incarnation != Incarnation(0));
        let sound = flags & !FLAG_REMOVED == 0 && is_named && has_incarnation;
        if !sound || rest.len() != SIGNATURE_BYTES {
            return Err(Malformed);
        }
        let is_removed = flags & FLAG_REMOVED != 0;
        let draft = Draft { kind, zone, version, issued_ms, is_removed, attributes };
        Ok(Self { draft, issuer, bytes })
    }

    /// Returns the row's raw wire bytes, including the signature.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Re-encodes the table row from its parsed fields, and appends it to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.draft.encode(&self.issuer, buffer);
        let signature = self.bytes.last_chunk::<SIGNATURE_BYTES>();
        if let Some(signature) = signature {
            buffer.put(signature);
        }
    }

    /// Computes the table key under which this row would be stored, without verifying the row.
    pub fn key(&self, crypto: &mut dyn Crypto) -> RowKey {
        self.draft.key(&self.issuer, crypto)
    }

    /// The public key that the row claims to be signed by.
    pub(crate) const fn issuer(&self) -> &PublicKey {
        &self.issuer
    }

    pub(crate) fn name(&self) -> &str {
        name_of(&self.draft.attributes)
    }

    pub(crate) const fn attributes(&self) -> &Row {
        &self.draft.attributes
    }

    pub(crate) const fn kind(&self) -> Kind {
        self.draft.kind
    }

    pub(crate) fn is_directive(&self) -> bool {
        self.draft.kind == Kind::Order
    }

    pub(crate) const fn is_removed(&self) -> bool {
        self.draft.is_removed
    }

    pub(crate) const fn zone(&self) -> &ZonePath {
        &self.draft.zone
    }

    pub(crate) const fn version(&self) -> Version {
        self.draft.version
    }

    pub(crate) const fn issued_ms(&self) -> u64 {
        self.draft.issued_ms
    }

    /// Whether this row holds a summary function whose TTL has expired.
    pub(crate) fn has_lapsed(&self, wall_ms: u64) -> bool {
        let lapses = terms::lapses_ms(&self.draft.attributes, self.draft.issued_ms);
        self.draft.kind == Kind::Function && lapses.is_some_and(|lapses| lapses <= wall_ms)
    }

    /// Checks the publisher's signature, and returns the verified row with the table key `key`, or
    /// `None` if the signature is invalid.
    pub fn verify(self, key: RowKey, crypto: &mut dyn Crypto) -> Option<TableRow> {
        let (body, signature) = self.bytes.split_last_chunk::<SIGNATURE_BYTES>()?;
        let signed = signed_bytes(body);
        let genuine = crypto.verify(&self.issuer, &signed, &Signature(*signature));
        genuine.then(|| TableRow::new(self.draft, self.issuer, key, self.bytes, crypto))
    }
}

impl RowKey {
    pub(crate) fn of_hash(hash: Hash) -> Self {
        let (first, _) = hash.0.split_first_chunk::<8>().expect("a hash has 16 bytes");
        Self(u64::from_le_bytes(*first))
    }

    /// Derives the row key of the named child zone, summary function or directive in the table of
    /// `zone`.
    pub(crate) fn of_name(
        kind: Kind,
        zone: &ZonePath,
        name: &str,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let mut text = Vec::with_capacity(2 + zone.as_str().len() + name.len());
        text.put_u8(match kind {
            Kind::Agent | Kind::Zone => 0,
            Kind::Function => 1,
            Kind::Order => 2,
        });
        text.put_text(zone.as_str());
        text.put(name.as_bytes());
        Self::of_hash(crypto.hash(Domain::Line, &text))
    }
}

/// The addresses in a zone's or an agent's row.
pub(crate) fn contacts(attributes: &Row) -> impl Iterator<Item = SocketAddr> {
    addresses(attributes, "contacts")
}

/// The valid addresses in an attribute that is a list of them.
pub(crate) fn addresses<'a>(
    attributes: &'a Row,
    name: &str,
) -> impl Iterator<Item = SocketAddr> + use<'a> {
    let list = attributes.get(name).and_then(Value::as_list).unwrap_or(&[]);
    list.iter().filter_map(Value::as_text).filter_map(|text| text.parse().ok())
}

/// Returns a row's name, which is its `id` attribute, or an empty string if it has none.
pub(crate) fn name_of(attributes: &Row) -> &str {
    attributes.get("id").and_then(Value::as_text).unwrap_or("")
}

fn signed_bytes(body: &[u8]) -> Vec<u8> {
    let mut signed = Vec::with_capacity(SIGNING_DOMAIN.len() + body.len());
    signed.put(SIGNING_DOMAIN);
    signed.put(body);
    signed
}
