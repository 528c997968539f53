//! Anti-entropy: replicas announce digests, and request the buckets in which they differ.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::{MemberId, Pattern};

use super::fetch::{ATTEMPTS_FAST, Fetch, Paging, RETRY_MS, RETRY_SLOW_MS};
use super::{Author, Now, Replica, Source, SourceId};
use crate::items::message::{Batch, Digest, LIST_MAX, Message, Request};

/// A replica announces a digest once no other has sent a matching one for this long, plus a random
/// delay of up to the same length.
const ANNOUNCE_MS: u64 = 3_000;
/// How early a digest may be announced to share a message with others on its topic. Otherwise each
/// would keep its own schedule.
const EARLY_MS: u64 = 2_000;
/// The window over which replicas stagger their answers to a digest request, so that the first
/// answer suppresses the rest.
const ANSWER_MS: u64 = 400;
/// The maximum random delay before a first page request, so that one replica's request can suppress
/// those of others.
const JITTER_MS: u64 = 200;
/// A fetch is abandoned when its digest has not been announced for this long and the remote replica
/// is unreachable.
const FETCH_TIMEOUT_MS: u64 = 15_000;
/// The grace period for which a replica still reports complete results while a publisher's burst of
/// updates is arriving.
const BURST_MS: u64 = 500;
/// The number of its own recent digest hashes that a publisher remembers per topic, to recognize
/// replicas that merely lag.
const SENT_HASHES_MAX: usize = 1024;
/// The limit on bytes of item records that a replica resends by multicast per tick.
const REPAIR_BYTES: usize = 256 << 10;
/// A record is resent at most once in this interval, since the multicast reaches all requesters.
const REPAIR_ONCE_MS: u64 = 300;

impl Source {
    fn is_announced_by(&self, ms: u64, now: Now) -> bool {
        let is_catching_up = self.fetch.as_ref().is_some_and(|fetch| fetch.attempts < 2);
        let is_due = self.announce_at <= ms && now.wall_ms < self.records.digest.retain_ms;
        is_due && !is_catching_up && self.updates.is_empty()
    }
}

impl Replica {
    /// Applies another replica's message: merges records, compares digests or queues replies. A
    /// batch needs its verified `author` unless the publisher is already known.
    pub(in crate::items) fn receive(
        &mut self,
        from: MemberId,
        message: Message,
        author: Option<Author>,
        now: Now,
    ) {
        self.last_seen_at.insert(from, now.ms);
        match message {
            Message::Hello(pattern) => self.on_hello(&pattern, now),
            Message::Request(request) => self.on_request(from, request, now),
            Message::PageEnd(end) => self.on_page_end(from, end, now),
            Message::Announce(topic, digests) => {
                for (publisher, digest) in digests {
                    self.on_digest(from, &(Arc::clone(&topic), publisher), digest, 0, now);
                }
            }
            Message::Batch(batch) => self.on_batch(from, batch, author, now),
        }
    }

    fn on_hello(&mut self, pattern: &Pattern, now: Now) {
        let own = self.id();
        self.hello_at = now.ms;
        for (id, source) in self.sources.iter_mut().filter(|(id, _)| pattern.matches(&id.0)) {
            // The publisher comes first: its batches need no signature checks.
            let delay = if id.1 == own { 0 } else { ANSWER_MS * (1000 + self.turn) / 2000 };
            source.announce_at = source.announce_at.min(now.ms + delay);
        }
    }

    fn on_request(&mut self, requester: MemberId, request: Request, now: Now) {
        if request.to == self.id() {
            self.multicast_page(requester, &request, now);
        } else if let Some(source) = self.sources.get_mut(&(request.topic, request.publisher))
            && let Some(fetch) = source.fetch.as_mut().filter(|it| it.attempts == 0)
            && !fetch.paging.is_under_way
            && request.buckets.iter().fold(0, |all, it| all ^ it) == source.records.digest.hash
        {
            // The response reaches all followers, and this one needs the same records.
            (fetch.request_at, fetch.attempts) = (now.ms + RETRY_MS, 1);
        }
    }

    fn on_batch(&mut self, from: MemberId, batch: Batch, author: Option<Author>, now: Now) {
        let id = (batch.topic, batch.credentials.id());
        let mut is_refused = !self.admit(&id);
        let (mut has_progressed, mut grace_ms) = (false, 0);
        if let Some(source) = self.sources.get_mut(&id) {
            grace_ms = if batch.has_more && source.author.is_some() { BURST_MS } else { 0 };
            source.author = source.author.take().or(author);
            source.set_clock(&id.0, now.wall_ms, &mut self.changes);
            for record in batch.records {
                // The multicast has verified what the publisher itself has sent.
                let (key, signer) = (&batch.credentials.key, &*self.local.signer);
                if source.author.is_none() || !source.records.is_new(&record) {
                    continue;
                } else if from != id.1 && !record.is_signed_by(key, &id.0, signer) {
                    return;
                }
                let cost = source.records.cost();
                let room = self.limits.index_bytes.saturating_sub(self.bytes);
                let room = room.min(self.limits.source_bytes.saturating_sub(cost));
                if record.cost() > room + source.records.cost_replaced_by(&record) {
                    is_refused = true;
                    continue;
                }
                source.merge(&id.0, record, &mut self.changes);
                self.bytes = self.bytes + source.records.cost() - cost;
                has_progressed = true;
            }
        }
        self.on_digest(from, &id, batch.digest, grace_ms, now);
        if is_refused {
            self.full_until = now.ms + RETRY_SLOW_MS + ANNOUNCE_MS;
        }
        if let Some(fetch) = self.sources.get_mut(&id).and_then(|it| it.fetch.as_mut()) {
            fetch.paging.has_progressed |= has_progressed;
            if is_refused {
                fetch.attempts = ATTEMPTS_FAST;
            } else if has_progressed && batch.has_more && fetch.attempts < ATTEMPTS_FAST {
                (fetch.request_at, fetch.attempts) = (now.ms + RETRY_MS, 1);
            }
        }
    }

    fn on_digest(
        &mut self,
        from: MemberId,
        id: &SourceId,
        theirs: Digest,
        grace_ms: u64,
        now: Now,
    ) {
        let has_expired = theirs.retain_ms <= now.wall_ms;
        if has_expired && !self.sources.contains_key(id) {
            return;
        } else if !self.admit(id) {
            self.full_until = now.ms + FETCH_TIMEOUT_MS;
        }
        let (is_own, next_announcement) = (id.1 == self.id(), self.next_announcement(now));
        let Some(source) = self.sources.get_mut(id) else { return };
        let ours = source.records.digest;
        let is_equal = theirs.hash == ours.hash;
        let is_known = is_equal || has_expired || source.sent_hashes.contains(&theirs.hash);
        let is_done = |it: &mut Fetch| it.theirs.hash == ours.hash || is_known && it.from == from;
        if source.fetch.take_if(is_done).is_some() {
            self.freed_at = Some(now.ms);
        }
        if is_equal {
            source.announce_at = next_announcement;
        }
        // A replica that is behind catches up first, and then announces what only it has. A busy
        // publisher is always ahead, but may lack the records of its earlier runs.
        if is_known || theirs.head < ours.head && (!is_own || self.local.is_ephemeral) {
            return;
        }
        let fetch = source.fetch.get_or_insert_with(|| Fetch {
            from,
            theirs,
            last_seen_at: now.ms,
            overdue_at: now.ms + grace_ms,
            request_at: now.ms + self.rng.below(JITTER_MS),
            attempts: 0,
            paging: Paging::default(),
        });
        // A busy publisher's batches must not displace a replica that has yet to be asked.
        if fetch.from == from || fetch.attempts > 0 && !fetch.paging.is_under_way {
            (fetch.from, fetch.theirs, fetch.last_seen_at) = (from, theirs, now.ms);
            fetch.on_holder_seen();
        }
    }

    const fn next_announcement(&self, now: Now) -> u64 {
        now.ms + ANNOUNCE_MS + ANNOUNCE_MS * self.turn / 1000
    }

    pub(super) fn run_timers(&mut self, now: Now) {
        self.repair_budget = REPAIR_BYTES;
        if now.ms >= self.repaired_since + REPAIR_ONCE_MS {
            self.repaired.clear();
            self.repaired_since = now.ms;
        }
        self.last_seen_at.retain(|_, at| now.ms <= *at + FETCH_TIMEOUT_MS);
        if !self.control.is_empty() {
            return;
        }
        let next_announcement = self.next_announcement(now);
        self.request_pages(now.ms);
        let mut announcements: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut due_topics = BTreeSet::new();
        for (id @ (topic, _), source) in &mut self.sources {
            // A full link may lose all announcements of one source.
            let is_reachable = |it: &Fetch| {
                self.open_calls.contains_key(id)
                    || self.last_seen_at.contains_key(&it.from) && !it.is_fruitless()
            };
            source
                .fetch
                .take_if(|it| now.ms > it.last_seen_at + FETCH_TIMEOUT_MS && !is_reachable(it));
            let is_due = source.is_announced_by(now.ms, now);
            if is_due {
                due_topics.insert(Arc::clone(topic));
            }
        }
        for ((topic, publisher), source) in &mut self.sources {
            // An answer to a new follower waits for its publisher's.
            let early = if now.ms > self.hello_at + ANSWER_MS { EARLY_MS } else { 0 };
            if due_topics.contains(topic) && source.is_announced_by(now.ms + early, now) {
                source.announce_at = next_announcement;
                announcements.entry(topic).or_default().push((*publisher, source.records.digest));
            }
        }
        for (topic, digests) in announcements {
            let message = |digests: &[_]| Message::Announce(Arc::clone(topic), digests.into());
            self.control.extend(digests.chunks(LIST_MAX).map(message));
        }
    }

    /// Whether any local item writes are waiting to be sent to other replicas.
    pub(in crate::items) fn has_updates(&self) -> bool {
        !self.updated.is_empty()
    }

    /// Whether a response has freed capacity for more page requests.
    pub(in crate::items) const fn may_request(&self) -> bool {
        self.freed_at.is_some()
    }

    /// Dequeues the next message for other item replicas: a control message, or else a batch of new
    /// or resent records.
    pub(in crate::items) fn poll_transmit(&mut self) -> Option<Message> {
        loop {
            if let Some(message) = self.control.pop_front() {
                return Some(message);
            }
            // Chance shares a congested link between updates and repairs.
            let may_repair = self.repair_budget > 0 && !self.repairing.is_empty();
            let is_repair = may_repair && (self.updated.is_empty() || self.rng.below(4) == 0);
            let id = match is_repair {
                true => self.repairing.iter().nth(self.rng.index(self.repairing.len()))?.clone(),
                false => self.updated.pop_front()?,
            };
            if let Some(batch) = self.next_batch(id, is_repair) {
                return Some(Message::Batch(batch));
            }
        }
    }

    fn next_batch(&mut self, id: SourceId, is_repair: bool) -> Option<Batch> {
        let is_own = id.1 == self.id();
        self.repairing.remove(&id);
        let source = self.sources.get_mut(&id)?;
        let records = if is_repair { &mut source.repairs } else { &mut source.updates }.pop_batch();
        if is_repair {
            let bytes = records.iter().map(|record| record.bytes().len()).sum();
            self.repair_budget = self.repair_budget.saturating_sub(bytes);
        } else if source.updates.is_empty() {
            source.sent_hashes.truncate(SENT_HASHES_MAX - 1);
            source.sent_hashes.push_front(source.records.digest.hash);
        } else {
            self.updated.push_back(id.clone());
        }
        if source.repairs.is_empty() {
            self.control.extend(source.page_ends.drain(..).map(Message::PageEnd));
        } else {
            self.repairing.insert(id.clone());
        }
        source.batch(&id.0, records, is_own)
    }
}
