//! The names and counters of the topics that a member has seen.

use std::sync::Arc;

use spinglass_core::TopicId;
use spinglass_core::crypto::Domain;
use spinglass_core::multicast::TopicTally;

/// A topic, as this member sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topic {
    /// The topic's name on the wire.
    pub id: TopicId,
    /// The topic's text, if it is known here.
    pub text: Option<Arc<str>>,
    /// The tally of its messages and packets.
    pub tally: TopicTally,
}

/// The name on the wire of a topic's text.
pub(crate) fn id_of(text: &str) -> TopicId {
    TopicId::from_hash(spinglass_crypto::hash(Domain::Topic, text.as_bytes()))
}
