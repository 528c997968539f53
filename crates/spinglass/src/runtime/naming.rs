//! Keeps the core's texts of topics in step with the application's handles.

use std::collections::BTreeSet;

use spinglass_core::{Driver, Now, TopicId};

use super::exchange::Exchange;
use super::inbox::Mark;
use super::parked::Parked;

/// Topics without a handle whose last messages may still wait in the inbox.
#[derive(Debug, Default)]
pub(super) struct Releases(Option<(BTreeSet<TopicId>, Mark)>);

impl Releases {
    /// Makes the core forget released topics whose queued messages and commands have all reached
    /// it. Everything taken from the inbox, except parked messages, must already be in the core.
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
