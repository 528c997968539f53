//! Subscriptions, and the delivery of a session's messages to its connection.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use futures_util::StreamExt as _;
use spinglass::Pattern;
use spinglass::rpc::Worker;

use super::queue::{PLACE_BYTES, Queued, Source};
use super::sessions::{self, Link, Session};
use super::{State, cover};
use crate::broker::topic::{self, NAME_BYTES_MAX};
use crate::broker::wire::ClientKey;
use crate::broker::{Delivery, Refusal, RetainHandling, SubscribeOptions, native};

/// Subscriptions of one session.
const SUBSCRIPTIONS_MAX: usize = 4096;
/// The memory of all subscriptions. Beyond it, a session still gets a few.
const INDEX_BYTES_MAX: usize = 256 << 20;
const SUBSCRIPTIONS_MIN: usize = 8;
/// Distinct shared subscriptions, which leaves a third of the node's entries to other workers.
const SHARES_MAX: usize = 16;
const SHARE_MEMBERS_MAX: usize = 256;

/// A session's membership in a shared subscription.
#[derive(Debug)]
pub(super) struct Share {
    filter: Arc<str>,
    options: SubscribeOptions,
    worker: Worker,
}

impl State {
    /// Adds or replaces a subscription. Returns `false`, and changes nothing, if it is a new shared
    /// one and no worker is given.
    pub(crate) fn subscribe(
        &mut self,
        link: &Link,
        filter: &str,
        options: SubscribeOptions,
        worker: Option<Worker>,
    ) -> Result<bool, Refusal> {
        let session = sessions::of(&mut self.sessions, link)?;
        if filter.len() > NAME_BYTES_MAX || !topic::is_topic_filter(filter) {
            return Err(Refusal::TopicFilter);
        }
        let (group, topics) = topic::split_share(filter);
        // A member of a group takes messages away from the others, so it must be allowed all.
        let is_allowed = session.rights.may_receive_some(topics)
            && (group.is_none() || session.rights.may_receive(topics))
            && (Pattern::has_wildcards(topics) || self.rules.may_subscribe(topics));
        if !is_allowed || topics.starts_with('&') {
            return Err(Refusal::NotAuthorized);
        }
        if let Some(share) = session.shares.iter_mut().find(|it| *it.filter == *filter) {
            share.options = options;
            return Ok(true);
        }
        let (is_new, count) = (!session.filters.contains(filter), session.subscriptions());
        if is_new && count >= SUBSCRIPTIONS_MAX {
            return Err(Refusal::Quota("subscriptions of a session (4,096)"));
        } else if is_new && count >= SUBSCRIPTIONS_MIN && self.index.bytes > INDEX_BYTES_MAX {
            return Err(Refusal::Quota("all subscriptions (256 MiB)"));
        } else if !session.queue.has_room_for_replay() {
            return Err(Refusal::Quota("queued messages of a session (16 MiB)"));
        }
        let filter = Arc::<str>::from(filter);
        session.wake();
        if group.is_some() {
            let members = self.shares.get(&filter).copied().unwrap_or(0);
            if members >= SHARE_MEMBERS_MAX || members == 0 && self.shares.len() >= SHARES_MAX {
                return Err(Refusal::Quota("shared subscriptions (16 of 256 members at an agent)"));
            }
            let Some(worker) = worker else { return Ok(false) };
            self.shares.insert(Arc::clone(&filter), members + 1);
            session.shares.push(Share { filter, options, worker });
            return Ok(true);
        }
        self.index.insert(&filter, link.client, options);
        cover::add(&mut self.patterns, &filter);
        session.filters.insert(Arc::clone(&filter));
        if let (RetainHandling::Always, _) | (RetainHandling::IfNew, true) =
            (options.retain_handling, is_new)
        {
            session.queue.push_replay(filter, options, self.retained.revision, &self.account);
        }
        self.bound_queues();
        Ok(true)
    }

    pub(crate) fn has_share(&self, filter: &str) -> bool {
        self.shares.contains_key(filter)
    }

    pub(crate) fn unsubscribe(&mut self, link: &Link, filter: &str) -> bool {
        let Ok(session) = sessions::of(&mut self.sessions, link) else { return false };
        let shares = session.shares.extract_if(.., |it| *it.filter == *filter).count();
        let has_existed = session.filters.remove(filter) || shares > 0;
        if has_existed {
            self.forget_subscription(link.client, filter);
        }
        has_existed
    }

    pub(super) fn unsubscribe_all(&mut self, client: ClientKey, session: &mut Session) {
        session.filters.iter().for_each(|filter| self.forget_subscription(client, filter));
        session.shares.drain(..).for_each(|share| self.forget_subscription(client, &share.filter));
    }

    fn forget_subscription(&mut self, client: ClientKey, filter: &str) {
        if let Some((filter, members @ 2..)) = self.shares.remove_entry(filter) {
            self.shares.insert(filter, members - 1);
        }
        self.index.remove(filter, client);
        self.has_unsubscribed = true;
    }

    pub(crate) fn acknowledge(&mut self, link: &Link, packet_id: u16) {
        if let Ok(session) = sessions::of(&mut self.sessions, link) {
            session.queue.acknowledge(packet_id);
            if session.queue.len() > 0 {
                session.wake();
            }
        }
    }

    pub(crate) fn skip(&mut self, link: &Link, packet_id: Option<u16>) {
        let Ok(session) = sessions::of(&mut self.sessions, link) else { return };
        if let Some(job) = packet_id.and_then(|id| session.queue.acknowledge(id)?.job) {
            job.abandon();
        } else {
            session.info.dropped += 1;
            self.stats.dropped += 1;
        }
        session.wake();
    }

    /// Registers the connection's waker, unless it has been ended.
    pub(crate) fn register(&mut self, link: &Link, waker: &Waker) -> Result<(), Refusal> {
        sessions::of(&mut self.sessions, link)?.waker = Some(waker.clone());
        Ok(())
    }

    pub(crate) fn poll_deliveries(
        &mut self,
        link: &Link,
        waker: &Waker,
        out: &mut Vec<Delivery>,
    ) -> Poll<Result<(), Refusal>> {
        let Session { shares, queue, rights, .. } = sessions::of(&mut self.sessions, link)?;
        let wall_ms = self.clock.wall_ms();
        queue.writing = None;
        for Share { filter, options, worker } in shares {
            while queue.has_room(0, wall_ms)
                && let Poll::Ready(Some(job)) =
                    worker.poll_next_unpin(&mut Context::from_waker(waker))
            {
                // The worker's pattern may be wider than the filter.
                let is_match = topic::covers(topic::split_share(filter).1, &job.topic);
                if let Some(envelope) = native::of_job(&job, wall_ms).filter(|_| is_match) {
                    let held = self.account.hold(&envelope, envelope.message.bytes() + PLACE_BYTES);
                    let mut queued = Queued::new(held, [*options].into_iter());
                    queued.job = Some(Box::new(job));
                    queue.push(queued);
                }
            }
        }
        let may_receive =
            &|topic: &str| rights.may_receive(topic) && self.rules.may_subscribe(topic);
        let source =
            Source { retained: &self.retained, account: &self.account, may_receive, wall_ms };
        let (before, has_more) = (out.len(), queue.poll(&source, out));
        self.stats.sent += (out.len() - before) as u64;
        if out.len() > before {
            return Poll::Ready(Ok(()));
        } else if has_more {
            waker.wake_by_ref();
        }
        self.register(link, waker)?;
        Poll::Pending
    }
}
