//! The holder's side of a transfer: it answers a call with a page of records. If several followers
//! call for a source at once, its pages go to all by multicast, as do those for unreachable ones.

use std::sync::Arc;

use spinglass_core::{MemberId, Pattern};

use super::fetch::REQUESTED_BYTES_MAX;
use super::queue::Queue;
use super::{Now, Replica, Source};
use crate::items::message::{Message, PageEnd, Request};
use crate::items::record::Record;

/// The maximum number of requesters within `CALLERS_MS` that get pages by unicast. With more, pages
/// are multicast to all.
const CALLERS_MAX: usize = 2;
const CALLERS_MS: u64 = 1_000;
/// The maximum number of pending page requests for one publisher's records on a topic. Requesters
/// beyond it must retry.
const REQUESTERS_MAX: usize = 256;
/// The maximum number of digests in the list sent to a new replica, chosen so that the list fits
/// the largest response.
const INVENTORY_MAX: usize = 8192;

impl Source {
    /// Records a page request from `caller`. Returns whether enough members have asked recently
    /// that pages should be multicast.
    fn is_in_demand(&mut self, caller: MemberId, now: Now) -> bool {
        self.callers.retain(|(member, at)| *member != caller && now.ms < at + CALLERS_MS);
        self.callers.truncate(CALLERS_MAX);
        self.callers.insert(0, (caller, now.ms));
        self.callers.len() > CALLERS_MAX
    }

    /// Selects the records for the requested page, and returns them with the end-of-page marker.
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
    /// Lists this replica's digests on topics matching `pattern`, for a new replica. A final
    /// `Hello` marks the list as complete: `knows_sources` is set and no publisher was left out.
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

    /// Builds the response to a page request. The response is empty if the page is multicast
    /// instead.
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
        for record in &records {
            queue.push(record);
        }
        let batches = std::iter::from_fn(|| source.batch(&id.0, queue.pop_batch(), id.1 == own));
        answer.extend(batches.map(Message::Batch).chain([Message::PageEnd(end)]));
        Some(answer)
    }

    /// Queues the requested page for multicast to all replicas of the topic, omitting records that
    /// were just sent.
    pub(super) fn multicast_page(&mut self, requester: MemberId, request: &Request, now: Now) {
        let id = (Arc::clone(&request.topic), request.publisher);
        let Some(source) = self.sources.get_mut(&id) else { return };
        let (records, end) = source.page(requester, request);
        if records.is_empty() {
            source.announce_at = now.ms;
        }
        let is_due = |record: &&Arc<Record>| self.repaired.insert(record.fingerprint);
        for record in records.iter().filter(is_due) {
            source.repairs.push(record);
        }
        source.page_ends.retain(|it| it.requester != requester);
        source.page_ends.truncate(REQUESTERS_MAX - 1);
        source.page_ends.push(end);
        self.repairing.insert(id);
    }
}
