//! The handle for subscribing to all topics that match a pattern.

use std::fmt;
use std::sync::Arc;

use spinglass_core::{Pattern, Rating, Start};

use crate::delivery::options::Wanted;
use crate::delivery::subscription::{Queue, Subscription};
use crate::runtime::inbox::Command;
use crate::shared::Shared;

/// A handle to all current and future topics that match a wildcard pattern. It stops working once
/// its `Node` stops.
pub struct Groups {
    shared: Arc<Shared>,
    pattern: Pattern,
    share: Rating,
}

impl Groups {
    #[doc(hidden)]
    pub const fn new(shared: Arc<Shared>, pattern: Pattern) -> Self {
        Self { shared, pattern, share: Rating::ALL }
    }

    /// The wildcard pattern that selects this handle's topics.
    #[must_use]
    pub const fn pattern(&self) -> &Pattern {
        &self.pattern
    }

    /// Sets the fraction of each topic's messages that this member's subscriptions to this pattern
    /// receive from now on. See `Group::set_share`.
    pub fn set_share(&mut self, share: Rating) {
        self.share = share;
        let pattern = self.pattern.clone();
        // A stopped node has no subscriptions.
        let _ = self.shared.inbox.command(Command::SetPatternShare { pattern, share });
    }

    /// Subscribes to new messages on all topics that match the pattern and that the access rules
    /// allow. `Node::topic_text` returns a message's topic. Membership
    /// events start once the first topic matches. The subscription ends immediately if this member
    /// already has 64 patterns.
    ///
    /// A subscription to a whole first level, such as `orders/#`, gets each publisher's messages in
    /// the order of publishing across its topics. Other patterns keep only each topic's order.
    #[must_use]
    pub fn subscribe(&self) -> Subscription {
        self.subscribe_from(Start::Live)
    }

    /// Subscribes to the pattern from `start`, which can include the retained
    /// messages of topics that this member does not already subscribe to.
    #[must_use]
    pub fn subscribe_from(&self, start: Start) -> Subscription {
        self.subscribe_to(start.into())
    }

    /// Subscribes to the pattern with the options in `wanted`, such as a header filter. See
    /// `Group::subscribe_to`.
    #[must_use]
    pub fn subscribe_to(&self, wanted: Wanted) -> Subscription {
        let start = wanted.start;
        let (pattern, share) = (self.pattern.clone(), self.share);
        let queue =
            Arc::new(Queue::new(self.shared.limits, wanted).on_pattern(pattern.clone(), share));
        let taken = Arc::clone(&queue);
        let command = Command::SubscribePattern { pattern, start, share, queue: taken };
        if self.shared.inbox.command(command).is_err() {
            queue.close();
        }
        Subscription::new(queue)
    }
}

impl fmt::Debug for Groups {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Groups").field("pattern", &self.pattern).finish_non_exhaustive()
    }
}
