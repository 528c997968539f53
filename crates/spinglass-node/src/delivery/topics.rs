//! The names and counters of the topics that a member has seen.

use std::sync::Arc;

use spinglass_core::Node;
use spinglass_core::TopicId;
use spinglass_core::crypto::Domain;
use spinglass_core::multicast::TopicTally;

/// The id, name and traffic counters of a topic that this member has seen.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topic {
    /// The topic's id in packets, which is a hash of its name.
    pub id: TopicId,
    /// The topic's human-readable name, if this member knows it.
    pub text: Option<Arc<str>>,
    /// The counts of messages published and packets received on this topic at this member.
    pub tally: TopicTally,
}

/// Lists the topics that the core has seen, with the names that it knows.
#[must_use]
pub fn list(node: &Node) -> Vec<Topic> {
    let topic = |(id, tally)| Topic { id, text: node.topic_text(id).cloned(), tally };
    node.topics().into_iter().map(topic).collect()
}

/// Hashes a topic name to the id that identifies the topic in packets.
#[must_use]
pub fn id_of(text: &str) -> TopicId {
    TopicId::from_hash(spinglass_crypto::hash(Domain::Topic, text.as_bytes()))
}
