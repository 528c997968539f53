//! The names and counters of the topics that a member has seen.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use spinglass_core::crypto::Domain;
use spinglass_core::multicast::TopicTally;
use spinglass_core::{DIRECTIVES_TOPIC, TopicId};

/// Topics whose texts are remembered; of others only names on the wire are known.
const TEXTS_MAX: usize = 4096;

/// A topic, as this member sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topic {
    /// Its name on the wire.
    pub id: TopicId,
    /// Its text, if it is known here.
    pub text: Option<Arc<str>>,
    /// The tally of its messages and packets.
    pub tally: TopicTally,
}

/// The name on the wire of a topic's text.
pub(crate) fn id_of(text: &str) -> TopicId {
    TopicId::from_hash(spinglass_crypto::hash(Domain::Topic, text.as_bytes()))
}

/// The texts of topics that were named here.
#[derive(Debug)]
pub(crate) struct Texts {
    known: Mutex<BTreeMap<TopicId, Arc<str>>>,
    limit: usize,
}

impl Texts {
    /// Begins with the topics that members use themselves. `limit` replaces the default one.
    pub(crate) fn new(limit: Option<usize>) -> Self {
        let known = BTreeMap::from([(id_of(DIRECTIVES_TOPIC), DIRECTIVES_TOPIC.into())]);
        Self { known: Mutex::new(known), limit: limit.unwrap_or(TEXTS_MAX) }
    }

    pub(crate) fn note(&self, topic: TopicId, text: &Arc<str>) {
        let mut texts = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if texts.len() < self.limit {
            texts.entry(topic).or_insert_with(|| Arc::clone(text));
        }
    }

    pub(crate) fn of(&self, topic: TopicId) -> Option<Arc<str>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).get(&topic.plain()).cloned()
    }
}
