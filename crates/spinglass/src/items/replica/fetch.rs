//! The requester's side of a transfer: it asks for one page after another, within a window.
//!
//! The multicast does not slow down for one follower of many, so the requester sets the rate.

use std::sync::Arc;

use spinglass_core::MemberId;

use super::{Now, Replica};
use crate::items::message::{Digest, LIST_MAX, Message, PageEnd, Request};

/// The time for the response to a request. It doubles with each attempt.
pub(super) const RETRY_MS: u64 = 1_000;
const RETRY_DOUBLINGS_MAX: u32 = 2;
/// After this many attempts without progress, or a refusal for lack of memory, requests are rare.
pub(super) const ATTEMPTS_FAST: u32 = 8;
pub(super) const RETRY_SLOW_MS: u64 = 20_000;
/// Bounds of the bytes that are requested and have not arrived, over all sources.
const WINDOW_MIN: u64 = 2 << 10;
pub(super) const WINDOW_MAX: u64 = 1 << 20;
/// Bytes that a response has beside its records.
const OVERHEAD_BYTES: u64 = 256;
/// The window grows while pages take at most this much longer than the fastest one, and shrinks if
/// they take twice as much longer.
const QUEUE_MS: u64 = 120;
/// A longer round trip is taken for a queue.
const TRIP_MAX_MS: u64 = 400;

/// The attempt to get what another replica has announced.
#[derive(Debug)]
pub(super) struct Fetch {
    pub(super) from: MemberId,
    /// The digest that it has announced, and when.
    pub(super) theirs: Digest,
    pub(super) heard_at: u64,
    pub(super) overdue_at: u64,
    pub(super) request_at: u64,
    pub(super) attempts: u32,
    pub(super) paging: Paging,
}

/// The progress of one pass over a source's keys.
#[derive(Debug, Default)]
pub(super) struct Paging {
    start: u64,
    /// The time of the open request, and the estimated size of its response.
    open: Option<(u64, u64)>,
    /// Whether the holder has answered the last request, and has further pages.
    pub(super) is_under_way: bool,
    /// Whether new records have arrived since the last page.
    pub(super) has_progressed: bool,
}

impl Fetch {
    /// Whether the other replica probably just lacks records itself.
    pub(super) const fn is_fruitless(&self) -> bool {
        self.attempts >= ATTEMPTS_FAST
    }

    /// Notes that a holder was heard. A request that a partition has lost is then repeated soon.
    pub(super) fn on_holder_heard(&mut self) {
        if let Some((at, _)) = self.paging.open.filter(|_| self.attempts > ATTEMPTS_FAST) {
            self.request_at = self.request_at.min(at + (RETRY_MS << RETRY_DOUBLINGS_MAX));
        }
    }

    pub(super) const fn is_overdue(&self, now: Now) -> bool {
        now.ms >= self.overdue_at
    }
}

/// Limits the requested bytes by the delay of the responses.
#[derive(Debug)]
pub(super) struct Window {
    bytes: u64,
    shortest_ms: u64,
    last_ms: u64,
    /// The time at which a response has made room, until requests are made again.
    pub(super) freed_at: Option<u64>,
}

impl Window {
    pub(super) const NEW: Self =
        Self { bytes: 2 * WINDOW_MIN, shortest_ms: TRIP_MAX_MS, last_ms: 0, freed_at: None };

    fn on_page(&mut self, bytes: u64, took_ms: u64) {
        self.shortest_ms = self.shortest_ms.min(took_ms);
        self.last_ms = took_ms.min(2 * RETRY_MS);
        if took_ms <= self.shortest_ms + QUEUE_MS {
            self.bytes = WINDOW_MAX.min(self.bytes + bytes);
        } else if took_ms > self.shortest_ms + 2 * QUEUE_MS {
            self.shrink(bytes / 2);
        }
    }

    /// Frees the part of a fetch that has become unnecessary.
    pub(super) fn release(&mut self, fetch: &Fetch, now: Now) {
        if let Some((at, bytes)) = fetch.paging.open {
            self.on_page(bytes.min(WINDOW_MIN), now.ms - at);
            self.freed_at = Some(now.ms);
        }
    }

    fn shrink(&mut self, bytes: u64) {
        self.bytes = WINDOW_MIN.max(self.bytes.saturating_sub(bytes));
    }
}

impl Replica {
    /// Makes the requests that are due and fit the window, the longest due first.
    pub(super) fn request_pages(&mut self, now_ms: u64) {
        let (mut due, mut open_bytes, mut is_idle) = (Vec::new(), 0, true);
        let slack_ms = 2 * self.window.last_ms;
        for (id, source) in &mut self.sources {
            let Some(fetch) = &mut source.fetch else { continue };
            is_idle = false;
            if fetch.request_at <= now_ms {
                due.push((id, &source.records, fetch));
            } else if let Some((at, bytes)) = fetch.paging.open
                && now_ms < at + RETRY_MS + slack_ms
            {
                open_bytes += bytes;
            }
        }
        if is_idle {
            self.window = Window::NEW;
        }
        due.sort_by_key(|(.., fetch)| fetch.request_at);
        for ((topic, publisher), records, fetch) in due {
            if let Some((_, bytes)) = fetch.paging.open.take() {
                fetch.paging.is_under_way = false;
                self.window.shrink(bytes);
            }
            let room = self.window.bytes.saturating_sub(open_bytes);
            let bytes = room.min(fetch.theirs.bytes.saturating_add(OVERHEAD_BYTES));
            if bytes == room && room < WINDOW_MIN / 2 {
                break;
            }
            let wait_ms = match fetch.attempts {
                ..ATTEMPTS_FAST => RETRY_MS << fetch.attempts.min(RETRY_DOUBLINGS_MAX),
                _ => RETRY_SLOW_MS,
            };
            (fetch.request_at, fetch.attempts) = (now_ms + wait_ms + slack_ms, fetch.attempts + 1);
            fetch.paging.open = Some((now_ms, bytes));
            open_bytes += bytes;
            let count = ((records.live.count + records.dead.count) / 2).clamp(1, LIST_MAX);
            self.control.push_back(Message::Request(Request {
                topic: Arc::clone(topic),
                publisher: *publisher,
                to: fetch.from,
                start: fetch.paging.start,
                bytes,
                buckets: records.buckets(count),
            }));
        }
    }

    pub(super) fn on_page_end(&mut self, from: MemberId, end: PageEnd, now: Now) {
        let (is_own, is_full) = (end.requester == self.id(), self.is_full(now));
        let source = self.sources.get_mut(&(end.topic, end.publisher));
        let fetch = source.and_then(|it| it.fetch.as_mut());
        let Some(fetch) = fetch.filter(|it| is_own && it.paging.start == end.start) else { return };
        let Some((at, bytes)) = fetch.paging.open else { return };
        self.window.on_page(end.bytes.min(bytes), now.ms - at);
        self.window.freed_at = Some(now.ms);
        let is_under_way = end.next > end.start;
        if is_under_way {
            // A pass is one attempt, however many pages it has.
            let most = if fetch.paging.has_progressed && !is_full { 1 } else { u32::MAX };
            fetch.attempts = fetch.attempts.saturating_sub(1).min(most);
            (fetch.from, fetch.heard_at, fetch.request_at) = (from, now.ms, now.ms);
        }
        fetch.paging = Paging { start: end.next, is_under_way, ..Paging::default() };
    }
}
