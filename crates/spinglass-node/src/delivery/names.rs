//! The texts of the topics that a member uses.
//!
//! A text is known while a [`Name`] of it exists: in a handle, a subscription, or beside a queued
//! event. The last few thousand others are cached. The event loop passes to the core the texts that
//! the application has named, since rules and patterns need them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use spinglass_core::{DIRECTIVES_TOPIC, TopicId};

use crate::delivery::topics::id_of;

/// The default limit on topic names that stay cached after their last use.
const CACHED_MAX: usize = 4096;

/// A shared registry that maps topic ids to topic names. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Names(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    known: BTreeMap<TopicId, Entry>,
    /// The eviction queue of cached topic names whose last handle was dropped, oldest first.
    cached: VecDeque<TopicId>,
    cached_max: usize,
    /// The topic names added or released that the protocol core has yet to learn of. `None` once
    /// the event loop has ended.
    changes: Option<Changes>,
}

#[derive(Debug, Default)]
struct Changes {
    named: Vec<Arc<str>>,
    released: BTreeSet<TopicId>,
}

#[derive(Debug)]
struct Entry {
    text: Arc<str>,
    users: usize,
    /// Whether this topic name is registered with the protocol core on the application's behalf.
    is_named: bool,
    is_cached: bool,
}

/// A reference-counted topic name, which keeps its id-to-name mapping registered while it exists.
/// Cheap to clone.
#[derive(Clone)]
pub struct Name(Arc<Guard>);

struct Guard {
    topic: TopicId,
    text: Arc<str>,
    names: Names,
}

impl Default for Names {
    fn default() -> Self {
        Self::new(None)
    }
}

impl Names {
    /// Creates the topic name registry. `cached_max` overrides the default limit on cached unused
    /// names.
    pub(crate) fn new(cached_max: Option<usize>) -> Self {
        let directives =
            Entry { text: DIRECTIVES_TOPIC.into(), users: 1, is_named: false, is_cached: false };
        Self(Arc::new(Mutex::new(State {
            known: BTreeMap::from([(id_of(DIRECTIVES_TOPIC), directives)]),
            cached: VecDeque::new(),
            cached_max: cached_max.unwrap_or(CACHED_MAX),
            changes: Some(Changes::default()),
        })))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A topic's name, if it is known.
    pub fn text(&self, topic: TopicId) -> Option<Arc<str>> {
        self.lock().known.get(&topic.plain()).map(|entry| Arc::clone(&entry.text))
    }

    /// Registers a topic name that the application uses, and queues it for the protocol core.
    pub fn named(&self, text: &str) -> Name {
        let name = self.known(id_of(text), &text.into());
        let State { known, changes, .. } = &mut *self.lock();
        let entry = known.get_mut(&name.topic()).filter(|entry| !entry.is_named);
        if let Some((entry, changes)) = entry.zip(changes.as_mut()) {
            entry.is_named = true;
            changes.named.push(Arc::clone(&entry.text));
        }
        name
    }

    /// Registers a topic's name for local lookups only, without passing it to the protocol core.
    pub(crate) fn known(&self, topic: TopicId, text: &Arc<str>) -> Name {
        let new = || Entry { text: Arc::clone(text), users: 0, is_named: false, is_cached: false };
        let mut state = self.lock();
        let entry = state.known.entry(topic).or_insert_with(new);
        entry.users += 1;
        Name(Arc::new(Guard { topic, text: Arc::clone(&entry.text), names: self.clone() }))
    }

    /// Takes the topic names that the application has registered since the last call, to pass to
    /// the protocol core.
    pub(crate) fn take_named(&self) -> Vec<Arc<str>> {
        self.lock().changes.as_mut().map(|it| std::mem::take(&mut it.named)).unwrap_or_default()
    }

    /// Whether the application holds a handle to a topic, or has dropped the last one without the
    /// protocol core being notified yet.
    pub(crate) fn is_named(&self, topic: TopicId) -> bool {
        let State { known, changes, .. } = &*self.lock();
        known.get(&topic).is_some_and(|entry| entry.is_named)
            || changes.as_ref().is_some_and(|changes| changes.released.contains(&topic))
    }

    /// Takes the ids of the application's topics whose last handle was dropped since the previous
    /// call.
    pub(crate) fn take_released(&self) -> BTreeSet<TopicId> {
        self.lock().changes.as_mut().map(|it| std::mem::take(&mut it.released)).unwrap_or_default()
    }

    /// Stops recording added and released topic names, since no event loop remains to consume them.
    pub(crate) fn close(&self) {
        self.lock().changes = None;
    }
}

impl Name {
    /// The topic's id.
    pub fn topic(&self) -> TopicId {
        self.0.topic
    }

    pub(crate) fn text(&self) -> &Arc<str> {
        &self.0.text
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let State { known, cached, cached_max, changes } = &mut *self.names.lock();
        let Some(entry) = known.get_mut(&self.topic) else { return };
        entry.users -= 1;
        if entry.users > 0 {
            return;
        }
        if std::mem::take(&mut entry.is_named) {
            for changes in changes.iter_mut() {
                changes.released.extend([self.topic]);
            }
        }
        if !std::mem::replace(&mut entry.is_cached, true) {
            cached.push_back(self.topic);
        }
        for topic in cached.drain(..cached.len().saturating_sub(*cached_max)) {
            match known.get_mut(&topic) {
                Some(entry) if entry.users > 0 => entry.is_cached = false,
                _ => drop(known.remove(&topic)),
            }
        }
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.text.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topic_names_are_pinned_while_in_use_and_cached_afterwards() {
        let names = Names::new(Some(2));
        let used = names.named("used");
        for text in ["a", "b", "used", "c"] {
            drop(names.named(text));
        }
        let known = ["used", "a", "b", "c"].map(|text| names.text(id_of(text)).is_some());
        assert_eq!(known, [true, false, true, true]);
        assert_eq!(names.take_named(), ["used", "a", "b", "c"].map(Arc::from));
        assert_eq!(names.take_released(), ["a", "b", "c"].map(id_of).into());
        drop(used);
        assert_eq!(names.take_released(), [id_of("used")].into());
    }
}
