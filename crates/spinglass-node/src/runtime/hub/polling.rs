//! The subscriptions that need more of the core than its events: those that read histories, order
//! topics, or have a maximum age.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::internal::HistoryEvent;
use spinglass_core::rules::Action;
use spinglass_core::{Driver, Gap, Instant, Now, Rating};

use super::Hub;
use crate::delivery::catch_up::{Check, TRANSIT_TIME};
use crate::delivery::order::Wait;
use crate::delivery::past::Topics;
use crate::delivery::queue::{Backlog, Link, SharedQueue};
use crate::delivery::temporary::TemporaryStreams;
use crate::history_log::record::Source;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A message waits this long, and a round trip, for its predecessor before its publisher is asked.
const REORDER_TIME: Duration = Duration::from_millis(50);
/// If its publisher has no history, it waits for as long as gossip repairs a packet.
const REPAIR_TIME: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct Polled {
    queues: Vec<SharedQueue>,
    /// The maximum ages that the core knows, by topic or pattern.
    ages: BTreeMap<Arc<str>, Duration>,
    last: Instant,
    link: Option<Arc<Link>>,
    /// The subscriptions that read histories.
    reading: Vec<SharedQueue>,
    /// The core's events about this member's own history.
    own_events: Vec<HistoryEvent>,
}

impl Hub {
    pub(crate) fn with_histories(self, link: Link, temporary: TemporaryStreams) -> Self {
        Self { polled: Polled { link: Some(Arc::new(link)), ..self.polled }, temporary, ..self }
    }

    pub(crate) const fn temporary_streams(&mut self) -> &mut TemporaryStreams {
        &mut self.temporary
    }

    pub(crate) fn on_history(&mut self, event: HistoryEvent) {
        match event {
            HistoryEvent::Delayed(age) => self.delay = age,
            HistoryEvent::Offered { publisher, age } => {
                for queue in &self.polled.reading {
                    queue.with_catch_up(|catch_up, _| catch_up.on_offer(publisher, age));
                }
            }
            own => self.polled.own_events.push(own),
        }
    }

    pub(crate) fn take_own_history_events(&mut self) -> Vec<HistoryEvent> {
        std::mem::take(&mut self.polled.own_events)
    }

    /// The gaps that subscribers have got in place of messages of histories.
    pub(crate) fn take_unrecovered(&mut self) -> Vec<Gap> {
        let gaps = self.polled.link.as_ref().map(|link| link.take_gaps()).unwrap_or_default();
        self.gaps.extend(gaps.iter().map(|gap| gap.stream.topic.plain()));
        gaps
    }

    pub(crate) fn backlogs(&self, now_ms: u64) -> Vec<Backlog> {
        self.polled.reading.iter().filter_map(|queue| queue.backlog(now_ms)).collect()
    }

    /// Precedes the start of a subscription.
    pub(super) fn attach(&mut self, queue: &SharedQueue) {
        if self.polled.link.as_ref().is_some_and(|link| queue.attach(link)) {
            self.polled.reading.push(Arc::clone(queue));
        }
    }

    pub(super) fn detach_closed(&mut self) {
        self.polled.reading.retain(|queue| !queue.is_closed());
    }

    /// Shows a subscription's catch-up which topics and which share it has now.
    pub(super) fn update_catch_up(&self, queue: &SharedQueue) {
        let mut patterns = self
            .patterns
            .iter()
            .filter(|known| known.readers.iter().any(|reader| Arc::ptr_eq(&reader.queue, queue)));
        let share = match queue.topics() {
            Some(Topics::One(id)) => self.shares.get(id).copied(),
            _ => patterns.clone().next().map(|known| known.share),
        };
        queue.with_catch_up(|catch_up, _| {
            catch_up.set_partial(queue.share().or(share).unwrap_or_default() < Rating::PASSIVE);
            if queue.topics().is_none() {
                let patterns = patterns.by_ref().map(|it| it.pattern.clone()).collect();
                let new = match queue.share() {
                    Some(Rating::PASSIVE) => Topics::Passive(patterns),
                    _ => Topics::Matching(patterns),
                };
                let is_kept = |source: &Source| {
                    let name = self.names.text(source.topic);
                    name.is_some_and(|name| new.contains(source.topic, &name))
                };
                catch_up.set_topics(new.clone(), is_kept);
            }
        });
    }

    /// Follows a change of a default share.
    pub(super) fn update_shares(&self) {
        for queue in self.polled.reading.iter().filter(|queue| queue.share().is_none()) {
            self.update_catch_up(queue);
        }
    }

    /// Follows the start of a subscription.
    pub(super) fn on_subscribed(&mut self, queue: SharedQueue, driver: &mut Driver, now: Now) {
        self.update_catch_up(&queue);
        if queue.wanted().since.is_some() {
            driver.find_publishers(now, queue.reach());
            if queue.wants_own() {
                let own = driver.node().id();
                queue.with_catch_up(|catch_up, _| catch_up.on_offer(own, Some(Duration::MAX)));
            }
        }
        if queue.wanted().positions.is_some() {
            self.expect_temporary(&queue, driver, now);
        }
        if queue.needs_polling() {
            self.polled.queues.push(queue);
        }
        self.limit_ages(driver, now);
    }

    /// Shows a resumed subscription the streams whose publishers may have ended since.
    fn expect_temporary(&mut self, queue: &SharedQueue, driver: &Driver, now: Now) {
        let Some(topics) = queue.topics() else { return };
        let node = driver.node();
        self.temporary.save(|publisher| node.has_closed(publisher));
        let reach_ms = u64::try_from(queue.reach().as_millis()).unwrap_or(u64::MAX);
        let since_ms = node.date(now).wall_ms.saturating_sub(reach_ms);
        for end in self.temporary.matching(|end| topics.contains(end.stream.topic, &end.topic)) {
            if node.allows(node.id(), &Action::Subscribe(&end.topic)) != Some(false) {
                let name = self.names.known(end.stream.topic.plain(), &end.topic);
                queue.with_catch_up(|catch_up, _| catch_up.expect(end, name, since_ms));
            }
        }
    }

    pub(super) fn is_poll_due(&self, now: Now) -> bool {
        !self.polled.queues.is_empty() && now.monotonic.since(self.polled.last) >= POLL_INTERVAL
    }

    pub(super) fn poll(&mut self, driver: &mut Driver, now: Now) {
        self.polled.last = now.monotonic;
        self.polled.queues.retain(|queue| !queue.is_closed());
        self.limit_ages(driver, now);
        for queue in &self.polled.queues {
            let mut released = 0;
            for Wait { publisher, held_for, stalled_for } in queue.waits() {
                let round_trip = driver.node().rtt(publisher).map(|rtt| rtt.smoothed());
                if held_for < REORDER_TIME + round_trip.unwrap_or_default() {
                    continue;
                }
                // At first, predecessors may be older than the subscription, and their publisher
                // gone.
                let is_owed = queue.age().saturating_sub(held_for) > TRANSIT_TIME;
                let check = Check { age: Some(stalled_for + TRANSIT_TIME), is_owed };
                let is_checked = queue.with_catch_up(|catch_up, _| {
                    catch_up.has_history(publisher).then(|| catch_up.check(publisher, check))
                });
                if is_checked.flatten().is_none() {
                    let most = queue.wanted().age_max.unwrap_or(REPAIR_TIME);
                    released += queue.release(publisher, most.min(REPAIR_TIME));
                }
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
                Topics::Matching(patterns) | Topics::Passive(patterns) => {
                    let pattern = patterns.first()?;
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
