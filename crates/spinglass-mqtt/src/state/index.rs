//! Finds the subscriptions that match a topic.
//!
//! It is a trie whose nodes are keyed 64-bit hashes of their paths, so a level costs one map entry.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};

use crate::SubscribeOptions;
use crate::protocol::wire::ClientKey;

type Node = u64;
pub(super) type Match = (ClientKey, SubscribeOptions);

const ROOT: Node = 0;

#[derive(Debug)]
pub(super) struct Index {
    hasher: RandomState,
    /// The precomputed hashes of the MQTT wildcard topic levels `+` and `#`.
    wildcards: [u64; 2],
    /// The number of subscriptions at or below each node of the topic trie.
    nodes: BTreeMap<Node, u32>,
    subscriptions: BTreeMap<(Node, ClientKey), SubscribeOptions>,
    /// An estimate of the subscriptions' memory.
    pub(super) bytes: usize,
}

impl Default for Index {
    fn default() -> Self {
        let (hasher, nodes, subscriptions): (RandomState, _, _) = Default::default();
        let wildcards = ["+", "#"].map(|level| hasher.hash_one(level));
        Self { hasher, wildcards, nodes, subscriptions, bytes: 0 }
    }
}

impl Index {
    fn path(&self, filter: &str) -> (Vec<Node>, Node) {
        let mut node = ROOT;
        let path = filter.split('/').map(|level| {
            node = child(node, self.hasher.hash_one(level));
            node
        });
        (path.collect(), node)
    }

    pub(super) fn insert(&mut self, filter: &str, client: ClientKey, options: SubscribeOptions) {
        let (path, leaf) = self.path(filter);
        if self.subscriptions.insert((leaf, client), options).is_none() {
            self.bytes += cost(filter, &path);
            for node in path {
                *self.nodes.entry(node).or_default() += 1;
            }
        }
    }

    pub(super) fn remove(&mut self, filter: &str, client: ClientKey) {
        let (path, leaf) = self.path(filter);
        if self.subscriptions.remove(&(leaf, client)).is_some() {
            self.bytes -= cost(filter, &path);
            for node in path {
                if *self.nodes.entry(node).and_modify(|count| *count -= 1).or_default() == 0 {
                    self.nodes.remove(&node);
                }
            }
        }
    }

    /// Replaces `found` with the matching subscriptions, sorted by client.
    pub(super) fn find(&self, topic: &str, found: &mut Vec<Match>) {
        found.clear();
        self.descend(ROOT, Some(topic), !topic.starts_with('$'), found);
        found.sort_by_key(|(client, _)| *client);
    }

    fn descend(&self, node: Node, rest: Option<&str>, wildcards: bool, found: &mut Vec<Match>) {
        let [any, all] = self.wildcards.map(|level| wildcards.then_some(child(node, level)));
        let exists = |node: &Node| self.nodes.contains_key(node);
        for leaf in [all.filter(exists), rest.is_none().then_some(node)].into_iter().flatten() {
            let subscriptions = self.subscriptions.range((leaf, 0)..=(leaf, ClientKey::MAX));
            found.extend(subscriptions.map(|((_, client), options)| (*client, *options)));
        }
        let Some(rest) = rest else { return };
        let (level, rest) = rest.split_once('/').map_or((rest, None), |it| (it.0, Some(it.1)));
        let named = child(node, self.hasher.hash_one(level));
        for next in [Some(named), any].into_iter().flatten().filter(exists) {
            self.descend(next, rest, true, found);
        }
    }
}

/// Derives a child trie node's id from its parent and a topic level's hash. Those hashes are
/// secret, so a quick mix suffices against chosen collisions.
const fn child(parent: Node, level: u64) -> Node {
    let product = (parent.rotate_left(23) ^ level) as u128 * 0x9e37_79b9_7f4a_7c15;
    (product >> 64) as u64 ^ product as u64
}

const fn cost(filter: &str, path: &[Node]) -> usize {
    96 + filter.len() + 20 * path.len()
}
