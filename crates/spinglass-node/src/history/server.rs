//! Answers the calls that read this member's history, as far as the access rules allow.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::{MemberId, StreamId};

use super::Service;
use super::wire::{Call, Clock, Cursor, Hold, Page, Read, encode_answer};
use crate::connection::CALL_TIMEOUTS;
use crate::delivery::past::{Topics, stream_key};
use crate::history_log::record::{Record, Source};
use crate::history_log::{Lease, Wants, is_direct};

/// A lease ends after this time without a renewal, and a few of its path's timeouts.
const LEASE_TIME: Duration = Duration::from_secs(3);

/// Says whether the access rules let a member subscribe to the topic with this name.
pub(super) type MayRead = Arc<dyn Fn(&str) -> bool + Send + Sync>;

fn is_direct_run(body: &Bytes) -> bool {
    matches!(Record::parse(body), Ok(Record::Run { source, .. }) if is_direct(source.incarnation))
}

impl Service {
    /// Returns `None` if the call is refused.
    pub(super) async fn answer(&self, caller: MemberId, call: &Call) -> Option<Bytes> {
        let history = &self.shared.history;
        if history.limits().bytes() == 0 {
            return None;
        }
        match call {
            Call::Hold(hold) => self.hold(caller, hold).await,
            Call::Release { reader } => {
                history.release_lease(&(caller, *reader));
                Some(Bytes::new())
            }
            Call::List { from, topics, positions } => {
                let wants = self.wants(caller, topics).await?;
                // The turn of the event loop also appends all that the caller may have seen live.
                let (clock, _) = self.clock(caller).await?;
                let (sender, positions) =
                    (self.shared.id(), BTreeMap::from_iter(positions.clone()));
                let is_passive = matches!(topics, Topics::Passive(_));
                let position = move |Source { incarnation, topic }| {
                    let key = || stream_key(&StreamId { topic, sender, incarnation });
                    if is_passive && is_direct(incarnation) {
                        u64::MAX
                    } else if positions.is_empty() {
                        0
                    } else {
                        positions.get(&key()).copied().unwrap_or(0)
                    }
                };
                let _turn = self.reads.acquire().await.ok()?;
                let listing = history.list(*from, &*wants, &position).await.ok()?;
                Some(encode_answer(&clock, Some(&listing)))
            }
            Call::Read(read) => Some(self.page(caller, read).await?.encode()),
            Call::Relay { .. } => None,
        }
    }

    async fn hold(&self, caller: MemberId, hold: &Hold) -> Option<Bytes> {
        let history = &self.shared.history;
        let wants = self.wants(caller, &hold.topics).await?;
        let (clock, timeout) = self.clock(caller).await?;
        let topics = match &hold.topics {
            Topics::One(topic) => history.name_of(*topic).unwrap_or_default().to_string(),
            Topics::Matching(patterns) | Topics::Passive(patterns) => {
                patterns.iter().map(|pattern| pattern.as_str()).collect::<Vec<_>>().join(" ")
            }
        };
        let cursor = match hold.cursor {
            Cursor::Ago(nanos) => history.ago(Duration::from_nanos(nanos)),
            Cursor::At(index) => index,
        };
        let ttl = LEASE_TIME + timeout * CALL_TIMEOUTS;
        let lease = Lease { topics, wants, cursor, state: hold.state, ttl };
        history.renew_lease((caller, hold.reader), lease);
        Some(encode_answer(&clock, None))
    }

    /// This member's state, and the timeout of its path to the caller.
    async fn clock(&self, caller: MemberId) -> Option<(Clock, Duration)> {
        let history = Arc::clone(&self.shared.history);
        let look = self.shared.act(move |driver, now| {
            let node = driver.node();
            let clock = Clock {
                now: history.now(),
                incarnation: node.incarnation(),
                is_durable: history.is_durable(),
                unsent: node.unsent_age(now.monotonic),
                name: node.table().own_row().map_or("", |row| row.name()).into(),
            };
            (clock, node.rtt(caller).map(|rtt| rtt.timeout()).unwrap_or_default())
        });
        look.await
    }

    /// Returns `None` if there are rules, and the member's certificate is not held or not valid.
    pub(super) async fn may_read(&self, member: MemberId) -> Option<MayRead> {
        if self.shared.rules.revision() == 0 {
            return Some(Arc::new(|_| true));
        }
        let name = self.shared.act(move |driver, now| {
            let certificate = driver.node().certificate_of(member, now).ok()?;
            Some(certificate.map(|(name, _)| name.clone()))
        });
        let (name, exchange) = (name.await??, Arc::clone(&self.shared.exchange));
        Some(Arc::new(move |text| exchange.rules.allows(name.as_ref(), &Action::Subscribe(text))))
    }

    async fn wants(&self, caller: MemberId, topics: &Topics) -> Option<Arc<Wants>> {
        let (may_read, topics) = (self.may_read(caller).await?, topics.clone());
        Some(Arc::new(move |topic, name| topics.contains(topic, name) && may_read(name)))
    }

    async fn page(&self, caller: MemberId, read: &Read) -> Option<Page> {
        let (history, may_read) = (&self.shared.history, self.may_read(caller).await?);
        let topics = read.topics.clone();
        let wants = move |topic, name: &str| topics.contains(topic, name);
        let turn = self.reads.acquire().await.ok()?;
        let mut bodies = history.read(read.page.clone(), &wants).await.ok()?;
        drop(turn);
        if matches!(read.topics, Topics::Passive(_)) {
            bodies.retain(|body| !is_direct_run(body));
        }
        let (all, mut packets) = (bodies.len(), 0);
        bodies.retain(|body| {
            let Ok(record) = Record::parse(body) else { return false };
            let is_allowed = record.topic().is_none_or(|(_, name)| may_read(name));
            if let (Record::Run { run, .. }, true) = (&record, is_allowed) {
                packets += run.end() - run.first;
            }
            is_allowed
        });
        history.counters.packets_served.fetch_add(packets, Ordering::Relaxed);
        let mut page = Page::new(&bodies, bodies.len() < all);
        if read.is_signed {
            page.sign(read, &self.shared.signer);
        }
        Some(page)
    }
}
