//! The requester's side of a transfer: it calls a holder for one page of records after another.

use std::collections::BTreeMap;
use std::sync::Arc;

use spinglass_core::MemberId;

use super::{Now, Replica, SourceId};
use crate::items::message::{Digest, LIST_MAX, Message, PageEnd, Request};
use spinglass_node::connection::CallError;

/// The initial delay before requesting item records that are still missing again. It doubles with
/// each attempt.
pub(super) const RETRY_MS: u64 = 1_000;
const RETRY_DOUBLINGS_MAX: u32 = 2;
/// After this many fetch attempts without progress, or a refusal for lack of memory, retries slow
/// to one per `RETRY_SLOW_MS`.
pub(super) const ATTEMPTS_FAST: u32 = 8;
pub(super) const RETRY_SLOW_MS: u64 = 20_000;
/// The size of a requested page of item records. `REQUESTED_BYTES_MAX` limits the outstanding bytes
/// per remote replica.
const PAGE_BYTES: u64 = 256 << 10;
pub(in crate::items) const REQUESTED_BYTES_MAX: u64 = 1 << 20;
/// The limit on outstanding requested bytes across all remote replicas. It exceeds the per-replica
/// limit, so that a few slow ones do not block the rest.
const ALL_REQUESTED_BYTES_MAX: u64 = 16 << 20;
/// The minimum size that a page request counts for against the limits on outstanding bytes.
const CALL_BYTES_MIN: u64 = 2 << 10;
/// The size of a fetch's first page, kept small because the sender cannot yet know whether others
/// want it too. It also limits requests by multicast, where a page must arrive before the retry.
const SMALL_PAGE_BYTES: u64 = 16 << 10;
/// The estimated overhead in bytes of a response with a page of item records.
const OVERHEAD_BYTES: u64 = 256;

/// The state of fetching item records that another replica has announced and this one lacks.
#[derive(Debug)]
pub(super) struct Fetch {
    pub(super) from: MemberId,
    /// The digest that the other replica has announced, and when.
    pub(super) theirs: Digest,
    pub(super) last_seen_at: u64,
    pub(super) overdue_at: u64,
    pub(super) request_at: u64,
    pub(super) attempts: u32,
    pub(super) paging: Paging,
}

/// The progress of one paginated pass over a publisher's item keys on a topic.
#[derive(Debug, Default)]
pub(super) struct Paging {
    start: u64,
    /// When the outstanding page request was sent; `None` once its page has arrived.
    open: Option<u64>,
    /// Whether the remote replica accepts no connections, so that the next page request must be
    /// multicast instead.
    uses_topics: bool,
    /// The estimated size of the outstanding page that was requested by multicast instead of over a
    /// connection.
    topic_bytes: u64,
    /// Whether the remote replica has answered the last request and has more pages to send.
    pub(super) is_under_way: bool,
    /// Whether new records have arrived since the last page.
    pub(super) has_progressed: bool,
}

impl Fetch {
    /// Whether so many fetch attempts made no progress that the digests probably differ only
    /// because the other replica is behind.
    pub(super) const fn is_fruitless(&self) -> bool {
        self.attempts >= ATTEMPTS_FAST
    }

    /// Shortens a long retry delay when the remote replica is seen, so that a request lost in
    /// a partition is repeated soon.
    pub(super) fn on_holder_seen(&mut self) {
        if let Some(at) = self.paging.open.filter(|_| self.attempts > ATTEMPTS_FAST) {
            self.request_at = self.request_at.min(at + (RETRY_MS << RETRY_DOUBLINGS_MAX));
        }
    }

    pub(super) const fn is_overdue(&self, now: Now) -> bool {
        now.ms >= self.overdue_at
    }

    fn retry_ms(&self) -> u64 {
        match self.attempts {
            ..=ATTEMPTS_FAST => {
                RETRY_MS << self.attempts.saturating_sub(1).min(RETRY_DOUBLINGS_MAX)
            }
            _ => RETRY_SLOW_MS,
        }
    }
}

impl Replica {
    /// Queues the page requests that are due, most overdue first, within the limits on outstanding
    /// bytes.
    pub(super) fn request_pages(&mut self, now_ms: u64) {
        let (mut due, mut topic_bytes) = (Vec::new(), 0);
        for (id, source) in &mut self.sources {
            let Some(fetch) = &mut source.fetch else { continue };
            if fetch.request_at <= now_ms && !self.open_calls.contains_key(id) {
                due.push((id, &source.records, fetch));
            } else if fetch.paging.open.is_some_and(|at| now_ms < at + 2 * RETRY_MS) {
                topic_bytes += fetch.paging.topic_bytes;
            }
        }
        due.sort_by_key(|(.., fetch)| fetch.request_at);
        let (mut of_holders, mut of_all) = (BTreeMap::<MemberId, u64>::new(), 0);
        for (holder, bytes) in self.open_calls.values() {
            *of_holders.entry(*holder).or_default() += bytes;
            of_all += bytes;
        }
        for (id @ (topic, publisher), records, fetch) in due {
            let paging = &mut fetch.paging;
            if paging.open.take().is_some() {
                (paging.is_under_way, paging.uses_topics, paging.topic_bytes) = (false, false, 0);
            }
            let of_holder = of_holders.entry(fetch.from).or_default();
            let has_room = match paging.uses_topics {
                true => topic_bytes < SMALL_PAGE_BYTES,
                false => *of_holder < REQUESTED_BYTES_MAX && of_all < ALL_REQUESTED_BYTES_MAX,
            };
            if !has_room {
                continue;
            }
            let is_small = paging.uses_topics || paging.start == 0;
            let page = if is_small { SMALL_PAGE_BYTES } else { PAGE_BYTES };
            let bytes = page.min(fetch.theirs.bytes.saturating_add(OVERHEAD_BYTES));
            let count = ((records.live.count + records.dead.count) / 2).clamp(1, LIST_MAX);
            let request = Request {
                topic: Arc::clone(topic),
                publisher: *publisher,
                to: fetch.from,
                start: paging.start,
                bytes,
                buckets: records.buckets(count),
            };
            if paging.uses_topics {
                (paging.topic_bytes, topic_bytes) = (bytes, topic_bytes + bytes);
                self.control.push_back(Message::Request(request));
            } else {
                let bytes = bytes.max(CALL_BYTES_MIN);
                (*of_holder, of_all) = (*of_holder + bytes, of_all + bytes);
                self.open_calls.insert(id.clone(), (fetch.from, bytes));
                self.calls.push_back(request);
            }
            (paging.open, fetch.attempts) = (Some(now_ms), fetch.attempts + 1);
            fetch.request_at = now_ms + fetch.retry_ms();
        }
    }

    /// Returns the next page request to send as a remote call. The caller must pass the response's
    /// messages to [`receive`](Self::receive), and then report [the call's end](Self::on_call_end).
    pub(in crate::items) fn poll_call(&mut self) -> Option<Request> {
        if let Some(now_ms) = self.freed_at.take() {
            self.request_pages(now_ms);
        }
        self.calls.pop_front()
    }

    pub(in crate::items) fn on_call_end(
        &mut self,
        id: &SourceId,
        result: Result<(), CallError>,
        now: Now,
    ) {
        self.open_calls.remove(id);
        self.freed_at = Some(now.ms);
        let fetch = self.sources.get_mut(id).and_then(|it| it.fetch.as_mut());
        let Some(fetch) = fetch.filter(|it| it.paging.open.is_some()) else { return };
        match result {
            // The page comes by multicast.
            Ok(()) => fetch.request_at = now.ms + fetch.retry_ms(),
            Err(CallError::Unavailable) => {
                (fetch.paging.open, fetch.paging.uses_topics) = (None, true);
                (fetch.request_at, fetch.attempts) = (now.ms, fetch.attempts.saturating_sub(1));
            }
            Err(_) => (),
        }
    }

    pub(super) fn on_page_end(&mut self, from: MemberId, end: PageEnd, now: Now) {
        let (is_own, is_full) = (end.requester == self.id(), self.is_full(now));
        let source = self.sources.get_mut(&(end.topic, end.publisher));
        let fetch = source.and_then(|it| it.fetch.as_mut());
        let is_awaited = |it: &&mut Fetch| it.paging.start == end.start && it.paging.open.is_some();
        let Some(fetch) = fetch.filter(|it| is_own && is_awaited(it)) else { return };
        self.freed_at = Some(now.ms);
        let is_under_way = end.next > end.start;
        if is_under_way {
            // A pass is one attempt, however many pages it has.
            let most = if fetch.paging.has_progressed && !is_full { 1 } else { u32::MAX };
            fetch.attempts = fetch.attempts.saturating_sub(1).min(most);
            (fetch.from, fetch.last_seen_at, fetch.request_at) = (from, now.ms, now.ms);
        }
        let uses_topics = is_under_way && fetch.paging.uses_topics;
        fetch.paging = Paging { start: end.next, uses_topics, is_under_way, ..Paging::default() };
    }
}
