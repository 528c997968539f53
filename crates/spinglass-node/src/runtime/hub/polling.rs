//! The subscriptions that need more of the core than its events: those that order topics, begin in
//! the past, or have a maximum age.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::internal::HistoryEvent;
use spinglass_core::{Driver, Instant, Now};

use super::Hub;
use crate::delivery::order::Wait;
use crate::delivery::past::{Reads, Topics};
use crate::delivery::subscription::SharedQueue;
use crate::member_names::{MemberNames, Source};
use crate::runtime::exchange::Exchange;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A message waits this long, and a round trip, for its predecessor before its publisher is asked.
const REORDER_TIME: Duration = Duration::from_millis(50);
/// A missing predecessor may be this much older than the last message in order was on arrival.
const TRANSIT_TIME: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Polled {
    queues: Vec<SharedQueue>,
    /// The maximum ages that the core knows, by topic or pattern.
    ages: BTreeMap<Arc<str>, Duration>,
    last: Instant,
    reads: Option<Reads>,
    member_names: Arc<MemberNames>,
}

impl Hub {
    pub(crate) fn with_history(self, reads: Reads, exchange: &Exchange) -> Self {
        let member_names = Arc::clone(&exchange.member_names);
        Self { polled: Polled { reads: Some(reads), member_names, ..self.polled }, ..self }
    }

    pub(crate) fn on_history(&mut self, event: HistoryEvent) {
        match event {
            HistoryEvent::Delayed(age) => self.delay = age,
            HistoryEvent::Named(id, name) => {
                self.polled.member_names.learn(id, &name, Source::Indirect);
            }
            HistoryEvent::Offered(id) => self.polled.queues.iter().for_each(|it| it.on_offer(id)),
        }
    }

    /// Follows the start of a subscription.
    pub(super) fn on_subscribed(&mut self, queue: SharedQueue, driver: &mut Driver, now: Now) {
        if queue.wanted().since.is_some() {
            driver.find_publishers(now, queue.reach());
            if queue.wants_own() {
                queue.on_offer(driver.node().id());
            }
        }
        self.polled.queues.extend(queue.needs_polling().then_some(queue));
        self.limit_ages(driver, now);
    }

    pub(super) fn is_poll_due(&self, now: Now) -> bool {
        !self.polled.queues.is_empty() && now.monotonic.since(self.polled.last) >= POLL_INTERVAL
    }

    pub(super) fn poll(&mut self, driver: &mut Driver, now: Now) {
        self.polled.last = now.monotonic;
        self.polled.queues.retain(|queue| !queue.is_closed());
        self.limit_ages(driver, now);
        for queue in &self.polled.queues {
            while let Some((reads, read)) = self.polled.reads.as_ref().zip(queue.next_read()) {
                // Only a node that stops has no reader.
                let _ = reads.send((Arc::clone(queue), read));
            }
            let mut released = 0;
            for Wait { publisher, held_for, stalled_for } in queue.waits() {
                let round_trip = driver.node().rtt(publisher).map(|rtt| rtt.smoothed());
                let ages = held_for..stalled_for + TRANSIT_TIME;
                let age = match queue.wanted().age_max.filter(|most| held_for >= *most) {
                    None if held_for < REORDER_TIME + round_trip.unwrap_or_default() => continue,
                    None => driver.confirm_delivery(now, publisher, ages),
                    most => most,
                };
                released += age.map_or(0, |age| queue.release(publisher, age));
            }
            self.dropped += released;
            self.gathered |= released > 0;
        }
    }

    /// Passes the core the highest maximum age of each topic or pattern on which any is set.
    fn limit_ages(&mut self, driver: &mut Driver, now: Now) {
        let impatient = self.polled.queues.iter().filter(|it| it.wanted().age_max.is_some());
        let limit = |queue: &SharedQueue| {
            let (text, readers): (Arc<str>, Vec<_>) = match queue.topics()? {
                Topics::One(id) => {
                    let readers = self.topics.get(id)?.readers.iter().map(|(reader, _)| reader);
                    (self.names.text(*id)?, readers.collect())
                }
                Topics::Matching(pattern) => {
                    let known = self.patterns.iter().find(|known| known.pattern == *pattern)?;
                    (pattern.as_str().into(), known.readers.iter().collect())
                }
            };
            let ages = readers.iter().map(|it| it.queue.wanted().age_max.unwrap_or(Duration::MAX));
            Some((text, ages.max()?))
        };
        let ages: BTreeMap<_, _> = impatient.filter_map(limit).collect();
        let known = &self.polled.ages;
        for text in known.keys().chain(ages.keys()).filter(|it| known.get(*it) != ages.get(*it)) {
            driver.limit_age(now, text, ages.get(text).copied());
        }
        self.polled.ages = ages;
    }
}
