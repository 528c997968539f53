//! One subscription for several patterns, which gets each message once.

use std::sync::Arc;

use crate::{Pattern, Rating, Start, Subscription, Wanted};
use spinglass_node::delivery::subscription::{Queue, SharedQueue};
use spinglass_node::runtime::inbox::Command;
use spinglass_node::shared::Shared;

/// The patterns of a subscription from [`Gateway::subscribe`](super::Gateway::subscribe).
#[derive(Debug)]
pub struct PatternSet {
    shared: Arc<Shared>,
    queue: SharedQueue,
    patterns: Vec<Pattern>,
}

impl PatternSet {
    pub(super) fn new(shared: Arc<Shared>) -> (Self, Subscription) {
        let wanted = Wanted::live().with_own().without_lease().share(Rating::PASSIVE);
        let queue = Arc::new(Queue::new(shared.limits, wanted));
        let subscription = Subscription::new(Arc::clone(&queue));
        (Self { shared, queue, patterns: Vec::new() }, subscription)
    }

    /// Replaces the subscription's topic patterns. Delivery continues uninterrupted on topics that
    /// match both before and after.
    pub fn set(&mut self, patterns: &[Pattern]) {
        let (queue, start, share) = (|| Arc::clone(&self.queue), Start::Live, Rating::ALL);
        let added = patterns.iter().filter(|it| !self.patterns.contains(it)).cloned();
        let added = added.map(|pattern| Command::SubscribePattern {
            pattern,
            start,
            share,
            queue: queue(),
        });
        let removed = self.patterns.iter().filter(|it| !patterns.contains(it)).cloned();
        let removed =
            removed.map(|pattern| Command::UnsubscribePattern { pattern, queue: queue() });
        if added.chain(removed).any(|command| self.shared.inbox.command(command).is_err()) {
            self.queue.close();
        }
        patterns.clone_into(&mut self.patterns);
    }
}
