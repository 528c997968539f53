//! The subscriptions of all sessions: which of them a topic matches, and what the agent has to ask
//! the fleet for.
//!
//! Invariant: the patterns and the levels cover every subscription. They may cover more until they
//! are [narrowed](Routing::narrow).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass::Pattern;

use super::cover;
use super::index::{Index, Match};
use super::sessions::Session;
use crate::SubscribeOptions;
use crate::protocol::levels::Levels;
use crate::protocol::topic;
use crate::protocol::wire::ClientKey;

/// The sets of levels that a subscription has extended.
#[derive(Debug, Clone, Copy)]
pub(super) struct Widened {
    pub(super) levels: bool,
    pub(super) persistent_levels: bool,
}

#[derive(Debug, Default)]
pub(super) struct Routing {
    index: Index,
    /// The result of the last search.
    matches: Vec<Match>,
    /// The members of each shared subscription.
    shares: BTreeMap<Arc<str>, BTreeSet<ClientKey>>,
    /// The patterns by which the node gets other clients' messages.
    patterns: Vec<Pattern>,
    /// The levels of all filters, and of those of persistent sessions.
    levels: Levels,
    persistent_levels: Levels,
    may_be_too_wide: bool,
}

impl Routing {
    /// Adds a plain or shared subscription, or replaces its options.
    pub(super) fn add(
        &mut self,
        client: ClientKey,
        filter: &Arc<str>,
        options: SubscribeOptions,
        is_persistent: bool,
    ) -> Widened {
        if topic::split_share(filter).0.is_some() {
            self.shares.entry(Arc::clone(filter)).or_default().insert(client);
        } else {
            self.index.insert(filter, client, options);
        }
        self.cover(filter, is_persistent)
    }

    fn cover(&mut self, filter: &str, is_persistent: bool) -> Widened {
        if topic::split_share(filter).0.is_none() {
            cover::add(&mut self.patterns, filter);
        }
        Widened {
            levels: self.levels.add_filter(filter),
            persistent_levels: is_persistent && self.persistent_levels.add_filter(filter),
        }
    }

    pub(super) fn remove(&mut self, client: ClientKey, filter: &str) {
        if self.shares.get_mut(filter).is_some_and(|it| it.remove(&client) && it.is_empty()) {
            self.shares.remove(filter);
        }
        self.index.remove(filter, client);
        self.may_be_too_wide = true;
    }

    /// Reduces the patterns and the levels to the subscriptions of these sessions, which are all.
    pub(super) fn narrow<'a>(&mut self, sessions: impl Iterator<Item = &'a Session>) {
        if !std::mem::take(&mut self.may_be_too_wide) {
            return;
        }
        self.patterns.clear();
        self.levels = Levels::default();
        self.persistent_levels = Levels::default();
        for session in sessions {
            let shares = session.shares.iter().map(|share| &share.filter);
            for filter in session.filters.keys().chain(shares) {
                self.cover(filter, session.expiry > 0);
            }
        }
    }

    /// Returns the plain subscriptions that match a message of `publisher`, sorted by client.
    pub(super) fn find(&mut self, topic: &str, publisher: Option<ClientKey>) -> &[Match] {
        self.index.find(topic, &mut self.matches);
        self.matches.retain(|(client, options)| !(options.no_local && publisher == Some(*client)));
        &self.matches
    }

    /// The number of subscriptions that the last search has found.
    pub(super) const fn last_fan_out(&self) -> usize {
        self.matches.len()
    }

    pub(super) fn reset_fan_out(&mut self) {
        self.matches.clear();
    }

    /// The filters of the shared subscriptions.
    pub(super) fn shares(&self) -> impl ExactSizeIterator<Item = &Arc<str>> {
        self.shares.keys()
    }

    pub(super) fn members(&self, share: &str) -> Option<&BTreeSet<ClientKey>> {
        self.shares.get(share)
    }

    /// An estimate of the plain subscriptions' memory.
    pub(super) const fn index_bytes(&self) -> usize {
        self.index.bytes
    }

    pub(super) fn patterns(&self) -> &[Pattern] {
        &self.patterns
    }

    pub(super) const fn levels(&self) -> &Levels {
        &self.levels
    }

    pub(super) const fn persistent_levels(&self) -> &Levels {
        &self.persistent_levels
    }
}
