//! Subscriptions, and the delivery of a session's messages to its connection.

use std::sync::Arc;
use std::task::{Poll, Waker};

use spinglass::Pattern;
use spinglass::rpc::Worker;

use super::queue::Source;
use super::sessions::{Link, Session};
use super::shares::{SPREAD_MS, Share};
use super::{MEMORY_SHORT, Memory, Rules, State};
use crate::protocol::replica::Filters;
use crate::protocol::topic::{self, NAME_BYTES_MAX};
use crate::protocol::wire::ClientKey;
use crate::{OutgoingPublish, Refusal, RetainHandling, Rights, SubscribeOptions};

/// The memory limit for the subscription index. Beyond it, each session may still have
/// `SUBSCRIPTIONS_MIN` subscriptions.
const INDEX_BYTES_MAX: usize = 256 << 20;
const SUBSCRIPTIONS_MIN: usize = 8;

fn check(filter: &str, rights: &Rights, rules: &dyn Rules) -> Result<(), Refusal> {
    if filter.len() > NAME_BYTES_MAX || !topic::is_topic_filter(filter) {
        return Err(Refusal::TopicFilter);
    }
    let (group, topics) = topic::split_share(filter);
    // A member of a group takes messages away from the others, so it must be allowed all.
    let is_allowed = rights.may_receive_some(topics)
        && (group.is_none() || rights.may_receive(topics))
        && (Pattern::has_wildcards(topics) || rules.may_subscribe(topics));
    (is_allowed && !topics.starts_with('&')).then_some(()).ok_or(Refusal::NotAuthorized)
}

impl Session {
    fn has_subscription(&self, filter: &str) -> bool {
        self.options_of(filter).is_some()
    }

    fn options_of(&self, filter: &str) -> Option<SubscribeOptions> {
        let share = || self.shares.iter().find(|it| *it.filter == *filter).map(|it| it.options);
        self.filters.get(filter).copied().or_else(share)
    }

    /// Returns the plain and the shared subscriptions.
    pub(super) fn all_filters(&self) -> Filters {
        let shares = self.shares.iter().map(|it| (Arc::clone(&it.filter), it.options));
        self.filters.clone().into_iter().chain(shares).collect()
    }

    fn on_subscriptions_changed(&mut self) {
        self.charges.subscriptions.set(self.subscriptions());
        self.charges.shared_subscriptions.set(self.shares.len());
        self.changed.mark();
        self.wake();
    }
}

impl State {
    /// Adds or replaces a client's subscription. A new shared subscription needs a queue-group
    /// `worker`; without one, this changes nothing and returns `false`.
    pub(crate) fn subscribe(
        &mut self,
        link: &Link,
        filter: &str,
        options: SubscribeOptions,
        worker: Option<Worker>,
    ) -> Result<bool, Refusal> {
        let session = self.sessions.of(link)?;
        check(filter, &session.rights, &*self.rules)?;
        if !session.queue.has_room_for_replay() {
            return Err(Refusal::Quota("queued messages of a session (16 MiB)"));
        }
        let (is_new, is_shared) =
            (!session.has_subscription(filter), topic::split_share(filter).0.is_some());
        let (is_first, former) = (session.subscriptions() == 0, session.options_of(filter));
        if is_new && let Some(session) = self.sessions.get(link.client) {
            self.check_room_for_subscription(session, filter)?;
        }
        if is_new && is_shared && worker.is_none() {
            return Ok(false);
        }
        let filter = Arc::<str>::from(filter);
        self.add_subscription(link.client, Arc::clone(&filter), options, worker);
        let session = self.sessions.of(link)?;
        if former != session.options_of(&filter) {
            session.stamps.subscribed =
                self.clock.after(session.stamps.subscribed.max(session.epoch));
        }
        if is_first {
            session.owed_since_ms = self.clock.before(0);
        }
        if let (RetainHandling::Always, _, false) | (RetainHandling::IfNew, true, false) =
            (options.retain_handling, is_new, is_shared)
        {
            session.queue.push_replay(Arc::clone(&filter), options, self.retained.revision());
            self.replay_statistics(link.client, &filter, options);
        }
        self.bound_queues();
        Ok(true)
    }

    fn check_room_for_subscription(&self, session: &Session, filter: &str) -> Result<(), Refusal> {
        let (count, limits) = (session.subscriptions(), &session.rights.limits);
        if count >= self.limits.subscriptions {
            return Err(Refusal::Quota("subscriptions of a session (--mqtt-max-subscriptions)"));
        } else if count >= SUBSCRIPTIONS_MIN && self.routing.index_bytes() > INDEX_BYTES_MAX {
            return Err(Refusal::Quota("all subscriptions (256 MiB)"));
        } else if count > 0 && self.own.memory == Memory::Short {
            return Err(MEMORY_SHORT);
        } else if topic::split_share(filter).0.is_some() {
            self.check_room_for_share(filter)?;
            let name = "a user's shared subscriptions (max_shared_subscriptions)";
            let account = session.charges.shared_subscriptions.account();
            account.check(1, limits.shared_subscriptions, name)?;
        }
        let name = "a user's subscriptions (max_subscriptions)";
        session.charges.subscriptions.account().check(1, limits.subscriptions, name)
    }

    fn add_subscription(
        &mut self,
        client: ClientKey,
        filter: Arc<str>,
        options: SubscribeOptions,
        worker: Option<Worker>,
    ) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        // Saved and replicated options lack this one, and are compared with these.
        let options = SubscribeOptions { retain_handling: RetainHandling::default(), ..options };
        let widened = self.routing.add(client, &filter, options, session.expiry > 0);
        let mut needs_worker = false;
        if let Some(share) = session.shares.iter_mut().find(|it| it.filter == filter) {
            share.options = options;
        } else if topic::split_share(&filter).0.is_some() {
            // Only a subscription that is restored comes without one.
            needs_worker = worker.is_none();
            let owed_since_ms =
                if needs_worker { i64::MIN } else { self.clock.before(0) + SPREAD_MS };
            session.shares.push(Share { filter, options, owed_since_ms, worker });
        } else {
            session.filters.insert(filter, options);
        }
        session.on_subscriptions_changed();
        if needs_worker {
            self.sessions.note_arrival(client);
        }
        self.announce_levels(widened);
    }

    /// Restores the subscriptions that a session had before a restart or at another agent, without
    /// applying this agent's subscription limits.
    pub(super) fn restore_subscriptions(&mut self, client: ClientKey, mut filters: Filters) {
        let Some(session) = self.sessions.get(client) else { return };
        filters.retain(|it, _| {
            !session.has_subscription(it) && check(it, &session.rights, &*self.rules).is_ok()
        });
        for (filter, options) in filters {
            self.add_subscription(client, filter, options, None);
        }
    }

    /// Gives a connected client the changed rights of its user.
    pub(crate) fn set_rights(&mut self, link: &Link, rights: &Rights) {
        if let Ok(session) = self.sessions.of(link) {
            let user = session.info.user.as_deref().unwrap_or_default();
            let rights = rights.of_client(user, &link.id);
            self.apply_rights(link.client, rights);
            self.review(link.client);
        }
    }

    /// Updates each MQTT session's access rights to those that `of_user` returns for its user,
    /// skipping unknown users.
    pub(crate) fn update_rights(&mut self, of_user: impl Fn(&str) -> Option<Rights>) {
        let changed = self.sessions.iter().filter_map(|(client, session)| {
            let user = session.info.user.as_deref()?;
            let rights = of_user(user)?.of_client(user, &session.info.id);
            (rights != session.rights).then_some((client, rights))
        });
        for (client, rights) in changed.collect::<Vec<_>>() {
            self.apply_rights(client, rights);
            self.review(client);
        }
    }

    pub(crate) fn end_sessions_of(&mut self, is_removed: impl Fn(&str) -> bool) {
        let removed = self.sessions.iter();
        let removed = removed.filter(|(_, it)| it.info.user.as_deref().is_some_and(&is_removed));
        for client in removed.map(|(client, _)| client).collect::<Vec<_>>() {
            self.end_session(client, Refusal::NotAuthorized);
        }
        self.end_replicas_of(is_removed);
    }

    /// Ends the subscriptions, the queued messages and the will that new rights do not allow.
    pub(super) fn apply_rights(&mut self, client: ClientKey, rights: Rights) {
        let Some(session) = self.sessions.get_mut(client).filter(|it| it.rights != rights) else {
            return;
        };
        let filters = session.filters.keys().chain(session.shares.iter().map(|it| &it.filter));
        let denied: Vec<_> =
            filters.filter(|it| check(it, &rights, &*self.rules).is_err()).cloned().collect();
        self.reports.stats.dropped +=
            session.queue.retain(|it| rights.may_receive(&it.message.topic)) as u64;
        let keeps_will = session.will.iter().all(|it| rights.may_publish(&it.message.topic));
        session.rights = rights;
        session.wake();
        if !keeps_will {
            self.take_will(client);
        }
        for filter in &denied {
            self.remove_subscription(client, filter);
        }
    }

    /// Whether the client's session outlives its connection.
    pub(crate) fn is_persistent(&self, link: &Link) -> bool {
        self.sessions.get(link.client).is_some_and(|session| session.expiry > 0)
    }

    pub(crate) fn unsubscribe(&mut self, link: &Link, filter: &str) -> bool {
        link.ended.get().is_none() && self.remove_subscription(link.client, filter)
    }

    fn remove_subscription(&mut self, client: ClientKey, filter: &str) -> bool {
        let session = self.sessions.get_mut(client).filter(|it| it.has_subscription(filter));
        let Some(session) = session else { return false };
        session.shares.retain(|it| *it.filter != *filter);
        session.filters.remove(filter);
        session.stamps.unsubscribed =
            self.clock.after(session.stamps.subscribed.max(session.epoch));
        session.on_subscriptions_changed();
        self.routing.remove(client, filter);
        true
    }

    pub(super) fn unsubscribe_all(&mut self, client: ClientKey, session: &mut Session) {
        for filter in session.filters.keys() {
            self.routing.remove(client, filter);
        }
        for share in session.shares.drain(..) {
            self.routing.remove(client, &share.filter);
        }
    }

    /// Marks the `QoS` 2 delivery with this packet id as received by the client (PUBREC). Returns
    /// whether there is such a delivery.
    pub(crate) fn mark_received(&mut self, link: &Link, packet_id: u16) -> Result<bool, Refusal> {
        Ok(self.sessions.of(link)?.queue.mark_received(packet_id))
    }

    pub(crate) fn acknowledge(&mut self, link: &Link, packet_id: u16) {
        if let Ok(session) = self.sessions.of(link) {
            session.queue.acknowledge(packet_id);
            if session.queue.len() > 0 {
                session.wake();
            }
        }
    }

    pub(crate) fn skip(&mut self, link: &Link, packet_id: Option<u16>) {
        let Ok(session) = self.sessions.of(link) else { return };
        if let Some(job) = packet_id.and_then(|id| session.queue.acknowledge(id)?.take_job()) {
            job.abandon();
        } else {
            session.info.dropped += 1;
            self.reports.stats.dropped += 1;
        }
        session.wake();
    }

    /// Registers the connection's waker, unless it has been ended.
    pub(crate) fn register(&mut self, link: &Link, waker: &Waker) -> Result<(), Refusal> {
        self.sessions.of(link)?.waker = Some(waker.clone());
        Ok(())
    }

    pub(crate) fn poll_deliveries(
        &mut self,
        link: &Link,
        waker: &Waker,
        out: &mut Vec<OutgoingPublish>,
    ) -> Poll<Result<(), Refusal>> {
        if self.order.unchecked.contains_key(&link.client) {
            self.register(link, waker)?;
            return Poll::Pending;
        }
        let (session, wall_ms) = (self.sessions.of(link)?, self.clock.wall_ms());
        session.queue.writing = None;
        session.poll_shares(waker, wall_ms);
        let Session { queue, rights, .. } = session;
        let may_receive =
            &|topic: &str| rights.may_receive(topic) && self.rules.may_subscribe(topic);
        let source = Source { retained: &self.retained, may_receive, wall_ms };
        let (before, has_more) = (out.len(), queue.poll(&source, out));
        self.reports.stats.sent += (out.len() - before) as u64;
        if queue.next_chunk().is_some() {
            self.spool.want(link.client);
        }
        if out.len() > before {
            return Poll::Ready(Ok(()));
        } else if has_more {
            waker.wake_by_ref();
        }
        self.register(link, waker)?;
        Poll::Pending
    }
}
