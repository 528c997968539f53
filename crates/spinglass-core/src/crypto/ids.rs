//! The ids of members and topics, which are hashes of their keys and names.

use super::{Crypto, Domain, Hash, PublicKey};
use crate::id::{MemberId, TopicId};

impl MemberId {
    /// Creates a member id from the hash of the member's public key.
    #[must_use]
    pub const fn from_hash(hash: Hash) -> Self {
        Self(hash.0)
    }

    /// Derives a member id by hashing the member's public key.
    pub fn of_key(key: &PublicKey, crypto: &mut dyn Crypto) -> Self {
        Self::from_hash(crypto.hash(Domain::Member, &key.0))
    }
}

impl TopicId {
    /// Creates a topic id from the hash of the topic's name.
    #[must_use]
    pub fn from_hash(hash: Hash) -> Self {
        let [a, b, c, d, e, f, g, h, ..] = hash.0;
        Self([a, b, c, d, e, f, g, h]).plain()
    }

    /// Derives a topic id by hashing the topic's name.
    pub fn of_text(text: &str, crypto: &mut dyn Crypto) -> Self {
        Self::from_hash(crypto.hash(Domain::Topic, text.as_bytes()))
    }
}
