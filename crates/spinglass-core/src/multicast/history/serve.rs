//! The publisher's side: lists its history and sends packets from it, within a budget per round.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use super::log::{Index, Log};
use super::{ago, send};
use crate::budget::take_one;
use crate::id::{Incarnation, StreamId, TopicId};
use crate::interest::pattern::Matching;
use crate::interest::share::Rating;
use crate::interest::{has_patterns, share_in};
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::wire::multicast::history::{
    Body, Evicted, Listed, NAME_BYTES_MAX, Next, RANGE_PACKETS_MAX,
};
use crate::wire::origin::Peer;
use crate::wire::outbox::Way;

/// Bytes served per round with spare capacity, and without it.
const SPARE_BYTES: usize = 8 << 20;
const BUSY_BYTES: usize = 64 << 10;
/// Messages handled per round.
const REQUESTS: u32 = 512;
/// The cost of looking at one run, in bytes of the budget.
const VISIT_BYTES: usize = 32;
/// Bytes of entries in a page, so that it fits in a datagram beside a member record.
const PAGE_BYTES: usize = 760;
/// An answer ends after this many pages, or packets listed, or runs looked at.
const PAGES_MAX: usize = 8;
const LISTED_PACKETS_MAX: u64 = 8192;
const VISITED_MAX: usize = 8192;
/// Runs of a topic that were sent within this time make one entry. A new subscriber may get that
/// much from before its start.
const ENTRY_SPAN: Duration = Duration::from_millis(125);

/// The bytes and requests that are left in this round.
#[derive(Debug, Default)]
pub(super) struct Budget {
    bytes: usize,
    requests: u32,
}

impl Budget {
    pub(super) const fn new(has_spare_capacity: bool) -> Self {
        Self {
            bytes: if has_spare_capacity { SPARE_BYTES } else { BUSY_BYTES },
            requests: REQUESTS,
        }
    }

    pub(super) const fn admit(&mut self) -> bool {
        take_one(&mut self.requests)
    }

    /// Whether anything was left. The last item may exceed it.
    const fn spend(&mut self, bytes: usize) -> bool {
        let had_any = self.bytes > 0;
        self.bytes = self.bytes.saturating_sub(bytes);
        had_any
    }
}

/// Says whether the access rules let a subscriber read the topic with this name.
pub(crate) type MayRead<'a> = &'a dyn Fn(Option<&str>) -> bool;

/// Decides which topics a subscriber is shown.
struct Filter<'a> {
    /// Its encoded subscriptions; `None` for all topics.
    interest: Option<&'a [u8]>,
    may_read: MayRead<'a>,
    decided: BTreeMap<TopicId, bool>,
}

impl<'a> Filter<'a> {
    fn new(interest: &'a [u8], may_read: MayRead<'a>) -> Self {
        Self { interest: Some(interest).filter(|it| !it.is_empty()), may_read, decided: [].into() }
    }

    fn has_patterns(&self) -> bool {
        self.interest.is_none() || has_patterns(self.interest)
    }

    fn takes(&mut self, topic: TopicId, log: &Log) -> bool {
        let has_patterns = self.has_patterns();
        *self.decided.entry(topic).or_insert_with(|| {
            let text = log.text(topic).map(AsRef::as_ref);
            let matching = text.filter(|_| has_patterns).map_or(Matching::Any, Matching::of);
            share_in(self.interest, topic, &matching).rating > Rating::NONE && (self.may_read)(text)
        })
    }
}

/// Lists from `cursor` on. Each page comes with the cursor after it, or `None` at the end.
fn list(
    log: &Log,
    mut cursor: Index,
    filter: &mut Filter<'_>,
    budget: &mut Budget,
    now: Instant,
) -> Vec<(Vec<Listed>, Option<Index>)> {
    let (mut pages, mut page, mut page_bytes) = (Vec::new(), Vec::<Listed>::new(), 0);
    let (mut packets, mut first_age) = (0, Duration::ZERO);
    for _ in 0..VISITED_MAX {
        let Some((index, sent)) = log.first_from(cursor) else {
            pages.push((page, None));
            return pages;
        };
        if packets >= LISTED_PACKETS_MAX || !budget.spend(VISIT_BYTES) {
            break;
        }
        let (topic, age) = (sent.topic, now.since(Instant::from_nanos(index)));
        let continued = page.last_mut().filter(|last| {
            (last.topic, last.packets.end) == (topic, sent.packets.start)
                && first_age.saturating_sub(age) < ENTRY_SPAN
                && sent.packets.end - last.packets.start <= RANGE_PACKETS_MAX
        });
        if let Some(last) = continued {
            (last.packets.end, last.age, last.load) = (sent.packets.end, age, sent.load);
            packets += sent.packets.end - sent.packets.start;
        } else if filter.takes(topic, log) {
            let is_named = page.iter().any(|entry| entry.topic == topic);
            let text = log.text(topic).filter(|_| filter.has_patterns() && !is_named);
            let text = text.map_or_else(String::new, |text| text.as_ref().into());
            let entry = Listed { topic, packets: sent.packets.clone(), age, load: sent.load, text };
            if page_bytes + entry.bytes() > PAGE_BYTES && !page.is_empty() {
                if pages.len() + 1 >= PAGES_MAX {
                    break;
                }
                budget.spend(page_bytes);
                pages.push((core::mem::take(&mut page), Some(cursor)));
                page_bytes = 0;
                continue;
            }
            (page_bytes, first_age) = (page_bytes + entry.bytes(), age);
            packets += sent.packets.end - sent.packets.start;
            page.push(entry);
        }
        cursor = index + 1;
    }
    budget.spend(page_bytes);
    pages.push((page, Some(cursor)));
    pages
}

impl Multicast {
    /// Whether a subscriber should call. It should also if the budget does not suffice to find out.
    pub(super) fn has_sent_for(
        &mut self,
        (interest, since): (&[u8], Instant),
        may_read: MayRead<'_>,
    ) -> bool {
        let Some(history) = self.history.as_deref_mut() else { return false };
        let (mut filter, mut cursor) = (Filter::new(interest, may_read), since.as_nanos());
        while let Some((index, sent)) = history.log.first_from(cursor) {
            if !history.budget.spend(VISIT_BYTES) || filter.takes(sent.topic, &history.log) {
                return true;
            }
            cursor = index + 1;
        }
        false
    }

    pub(super) fn on_list(
        &mut self,
        from: &Peer,
        (call, age, mut cursor): (u32, Duration, Index),
        (interest, may_read): (&[u8], MayRead<'_>),
        cx: &mut Cx<'_>,
    ) {
        let Some(history) = self.history.as_deref_mut() else { return };
        // The age counts only at the start: the answers take time.
        let start = if cursor == 0 { ago(cx.now, age).as_nanos() } else { cursor };
        let filter = &mut Filter::new(interest, may_read);
        let pages = list(&history.log, start, filter, &mut history.budget, cx.now);
        let (incarnation, count) = (self.incarnation, pages.len());
        for (number, (entries, after)) in (1..).zip(pages) {
            let next = if number < count { Next::Sent } else { Next::Unsent };
            let next = after.map_or_else(|| Next::End(self.unsent_age(cx)), next);
            send(from.address, Body::Page { call, incarnation, cursor, next, entries }, cx);
            cursor = after.unwrap_or(cursor);
        }
    }

    pub(super) fn on_fetch(
        &mut self,
        from: &Peer,
        (incarnation, ranges): (Incarnation, Vec<(TopicId, Range<u64>)>),
        (may_read, name): (MayRead<'_>, &str),
        cx: &mut Cx<'_>,
    ) {
        let Some(history) = self.history.as_deref_mut() else { return };
        let (mut gone, mut sent) = (Vec::new(), 0);
        for (topic, packets) in ranges {
            let is_allowed = incarnation == self.incarnation
                && may_read(history.log.text(topic).map(AsRef::as_ref));
            let first = history.log.first_of(topic).filter(|_| is_allowed);
            let first = first.unwrap_or(packets.end);
            if packets.start < first {
                let packets = packets.start..packets.end.min(first);
                let messages = history.log.messages_in(topic, &packets).filter(|_| is_allowed);
                gone.push(Evicted { topic, further: first - packets.end, packets, messages });
            }
            let (start, mut until) = (first.max(packets.start), first.max(packets.start));
            while until < packets.end
                && let Some(packet) = history.log.run_of(topic, until).and_then(|it| it.get(until))
                && history.budget.spend(packet.len())
            {
                until += 1;
            }
            if start < until {
                let id = StreamId { topic, sender: self.own, incarnation };
                cx.outbox.packets(id, Way::Repair(from.address), start, until);
                sent += until - start;
            }
        }
        self.limit_stats_mut().history_packets_sent += sent;
        let name = if gone.is_empty() || name.len() > NAME_BYTES_MAX { "" } else { name }.into();
        send(from.address, Body::Gone { incarnation, name, ranges: gone }, cx);
    }
}
