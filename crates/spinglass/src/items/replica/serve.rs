//! The holder's side of a transfer: it answers a call with a page of records. If several followers
//! call for a source at once, its pages go to all by multicast, as do those for released agents.

use std::sync::Arc;

use spinglass_core::{MemberId, Pattern};

use super::fetch::REQUESTED_BYTES_MAX;
use super::queue::Queue;
use super::{Now, Replica, Source};
use crate::items::message::{Message, PageEnd, Request};
use crate::items::record::Record;

/// Followers that get copies of their own. If more call within the time, all share the pages.
const CALLERS_MAX: usize = 2;
const CALLERS_MS: u64 = 1_000;
/// Open requests for one source. Further requesters ask again.
const REQUESTERS_MAX: usize = 256;
/// The sources in an inventory. They fit the largest answer.
const INVENTORY_MAX: usize = 8192;

impl Source {
    /// Notes a call. Returns whether too many followers have called lately.
    fn is_in_demand(&mut self, caller: MemberId, now: Now) -> bool {
        self.callers.retain(|(member, at)| *member != caller && now.ms < at + CALLERS_MS);
        self.callers.truncate(CALLERS_MAX);
        self.callers.insert(0, (caller, now.ms));
        self.callers.len() > CALLERS_MAX
    }

    /// The records of a page, and the message that follows them.
    fn page(&self, requester: MemberId, request: &Request) -> (Vec<Arc<Record>>, PageEnd) {
        let differing = self.records.differing(&request.buckets);
        let mut records: Vec<_> = differing.filter(|it| it.key_hash >= request.start).collect();
        records.sort_unstable_by_key(|it| it.key_hash);
        let (mut page, mut bytes, mut next) = (Vec::new(), 0, 0);
        for records in records.chunk_by(|a, b| a.key_hash == b.key_hash) {
            if bytes >= request.bytes.clamp(1, REQUESTED_BYTES_MAX) {
                next = records[0].key_hash;
                break;
            }
            bytes += records.iter().map(|it| it.bytes().len() as u64).sum::<u64>();
            page.extend(records.iter().copied().cloned());
        }
        let Request { ref topic, publisher, start, .. } = *request;
        (page, PageEnd { topic: Arc::clone(topic), publisher, requester, start, next, bytes })
    }
}

impl Replica {
    /// The answer to a new follower's call. It ends with the call's hello if this replica
    /// `knows_sources` of all matching topics, and has listed them all.
    pub(in crate::items) fn inventory(
        &self,
        pattern: &Pattern,
        knows_sources: bool,
        now: Now,
    ) -> Vec<Message> {
        let held = self.sources.iter().filter(|((topic, _), source)| {
            now.wall_ms < source.records.digest.retain_ms && pattern.matches(topic)
        });
        let announcements = held.take(INVENTORY_MAX).map(|((topic, publisher), source)| {
            Message::Announce(Arc::clone(topic), vec![(*publisher, source.records.digest)])
        });
        let mut answer: Vec<_> = announcements.collect();
        if knows_sources && answer.len() < INVENTORY_MAX && self.is_complete(pattern, now) {
            answer.push(Message::Hello(pattern.clone()));
        }
        answer
    }

    /// The answer to a call. It is empty if the page goes by multicast.
    pub(in crate::items) fn serve(
        &mut self,
        requester: MemberId,
        request: &Request,
        now: Now,
    ) -> Option<Vec<Message>> {
        let (own, id) = (self.id(), (Arc::clone(&request.topic), request.publisher));
        let source = self.sources.get_mut(&id)?;
        let (records, end) = source.page(requester, request);
        let mut answer = Vec::new();
        if records.is_empty() {
            // The digest shows the requester that nothing is left to fetch.
            answer.push(Message::Announce(Arc::clone(&id.0), vec![(id.1, source.records.digest)]));
        } else if source.is_in_demand(requester, now) {
            self.multicast_page(requester, request, now);
            return Some(answer);
        }
        let mut queue = Queue::default();
        records.iter().for_each(|record| queue.push(record));
        let batches = std::iter::from_fn(|| source.batch(&id.0, queue.pop_batch(), id.1 == own));
        answer.extend(batches.map(Message::Batch).chain([Message::PageEnd(end)]));
        Some(answer)
    }

    /// Queues a page for all followers, without the records that have just been sent.
    pub(super) fn multicast_page(&mut self, requester: MemberId, request: &Request, now: Now) {
        let id = (Arc::clone(&request.topic), request.publisher);
        let Some(source) = self.sources.get_mut(&id) else { return };
        let (records, end) = source.page(requester, request);
        if records.is_empty() {
            source.announce_at = now.ms;
        }
        let is_due = |record: &&Arc<Record>| self.repaired.insert(record.fingerprint);
        records.iter().filter(is_due).for_each(|record| source.repairs.push(record));
        source.page_ends.retain(|it| it.requester != requester);
        source.page_ends.truncate(REQUESTERS_MAX - 1);
        source.page_ends.push(end);
        self.repairing.insert(id);
    }
}
