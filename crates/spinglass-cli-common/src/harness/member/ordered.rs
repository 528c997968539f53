//! A member of an ordered group, for measurements.

use anyhow::Result;
use spinglass::{Founders, Group, Ordered, OrderedEvent, OrderedEvents};

use super::load::Publisher;
use super::tally::Counting;
use crate::clock::monotonic_ns;

/// A benchmark member's handle and subscription for a totally ordered group.
pub(super) struct Part {
    pub(super) group: Ordered,
    subscription: OrderedEvents,
    events: Vec<OrderedEvent>,
}

impl Part {
    /// Joins the ordered group of `topic`, or creates it if `founds` is set, and waits until it has
    /// `members` members.
    pub(super) async fn join(topic: &Group, founds: bool, members: usize) -> Result<Self> {
        let founders = if founds { Founders::of(1) } else { Founders::none() };
        let group = topic.ordered(founders).join().await?;
        let mut subscription = group.subscribe().await?;
        while group.status().view.members.len() < members {
            subscription.next().await;
        }
        Ok(Self { group, subscription, events: Vec::new() })
    }

    /// Waits for the ordered group's next batch of events and records it in `counting`. Never
    /// completes if `part` is `None`. Cancel-safe.
    pub(super) async fn count(part: Option<&mut Self>, counting: &mut Counting) {
        let Some(Self { subscription, events, .. }) = part else {
            return std::future::pending().await;
        };
        if subscription.next_batch(events).await == 0 {
            return std::future::pending().await;
        }
        let now = monotonic_ns();
        for event in events.drain(..) {
            match event {
                OrderedEvent::Message(message) => counting.on_message(&message.payload, now),
                OrderedEvent::Overrun | OrderedEvent::Skipped { .. } => counting.on_gap(1),
                _ => (),
            }
        }
    }
}

impl Publisher for Ordered {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        // The position is assigned later.
        self.send(message).await?;
        Ok(())
    }
}
