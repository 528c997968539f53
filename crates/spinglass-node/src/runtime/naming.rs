//! Keeps the core's texts of topics in step with the application's handles.

use std::collections::BTreeSet;

use spinglass_core::{Driver, Now, TopicId};

use super::exchange::Exchange;
use super::inbox::Mark;
use super::parked::Parked;

/// The topics whose last handle was dropped, but which stay registered until their queued messages
/// reach the protocol core.
#[derive(Debug, Default)]
pub(super) struct Releases(Option<(BTreeSet<TopicId>, Mark)>);

impl Releases {
    /// Unregisters topics that have no handles from the protocol core, once their queued messages
    /// and commands have reached it. The caller must first pass the core everything that it has
    /// dequeued, except messages of stalled topics.
    pub(super) fn apply(
        &mut self,
        exchange: &Exchange,
        parked: &Parked,
        driver: &mut Driver,
        now: Now,
    ) {
        let mut later = BTreeSet::new();
        if let Some((topics, _)) = self.0.take_if(|(_, mark)| exchange.inbox.has_passed(*mark)) {
            for topic in topics.into_iter().filter(|topic| !exchange.names.is_named(*topic)) {
                if parked.contains(topic.plain()) || parked.contains(topic.for_all()) {
                    later.insert(topic);
                } else {
                    driver.release_topic(now, topic);
                }
            }
        }
        if self.0.is_none() {
            let mut topics = exchange.names.take_released();
            topics.append(&mut later);
            self.0 = (!topics.is_empty()).then(|| (topics, exchange.inbox.mark()));
        }
    }
}
