//! The sans-IO flush protocol, which aligns view changes with unordered messages.
//!
//! A message names the last view that its sender knew, and is delivered only in that view. When the
//! log brings the next one, each member *reports* how many messages of each sender it has. The
//! highest counts are the *cut*: a member delivers up to it, and then the next view. Reports go
//! through the log, so all members find the same cut. Senders go on meanwhile, in the next view.
//!
//! Invariants:
//! - A member delivers nothing beyond its own report until it knows the cut.
//! - If it delivers other messages in a view than those of the cut, it reports
//!   [`Skipped`](SynchronousEvent::Skipped) before the next view.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use bytes::{Buf as _, BufMut as _, Bytes};
use spinglass_core::MemberId;

use super::{SynchronousEvent, SynchronousMessage};
use crate::ordered::OrderedView;

/// How long a view change waits for the remaining members' message counts after the first report.
/// Later reports are ignored.
const REPORT_WITHIN: Duration = Duration::from_millis(500);
/// The delay before a member resends a flush control message (note) that has not appeared in the
/// ordered log.
const REPEAT_AFTER: Duration = Duration::from_secs(2);
/// How long a member waits for missing messages of an ending view, once the set to deliver (the
/// cut) is agreed.
const FETCH_WITHIN: Duration = Duration::from_secs(5);
/// How long a message sent in a membership view that this member does not yet know is buffered
/// before it is dropped.
const EARLY_FOR: Duration = Duration::from_secs(30);
/// The maximum number of buffered messages; `BYTES_MAX` limits their size. Further messages are
/// dropped.
const EVENTS_MAX: usize = 65_536;
const BYTES_MAX: usize = 64 << 20;
/// The maximum number of views that may await agreement on their final set of messages (the cut).
const VIEWS_MAX: usize = 64;

/// The membership view in which a message was sent, and its sender's sequence number within that
/// view.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Tag {
    pub(super) view: u64,
    pub(super) number: u64,
}

#[derive(Debug)]
pub(super) struct Flush {
    own: MemberId,
    /// The state of the view in which messages are currently delivered, followed by that of later
    /// known views.
    stays: VecDeque<Stay>,
    /// Buffered messages from membership views that this member has not yet received, with their
    /// arrival times.
    early: VecDeque<(Duration, Tag, SynchronousMessage)>,
    /// The view and sequence number for this member's next message, unless a later view has begun.
    next: Tag,
    events: VecDeque<SynchronousEvent>,
    notes: VecDeque<Bytes>,
    /// The total number of messages buffered in all queues; `bytes` is their total size.
    count: usize,
    bytes: usize,
}

/// The delivery state of one membership view. Its message counts are indexed by the sender's
/// position in the view.
#[derive(Debug)]
struct Stay {
    view: OrderedView,
    arrived: Vec<u64>,
    delivered: Vec<u64>,
    /// Messages that are not delivered, in the order of arrival, with sender and number.
    held: VecDeque<(usize, u64, SynchronousMessage)>,
    ending: Option<Ending>,
}

#[derive(Debug)]
struct Ending {
    /// The number of messages from each sender that this member reported having when the view
    /// ended.
    reported: Vec<u64>,
    /// For each sender, the highest message count that any member has reported so far: the messages
    /// to deliver before the next view.
    cut: Vec<u64>,
    /// The members that have not yet reported their message counts. Once it is empty, `cut` is
    /// final.
    missing: BTreeSet<MemberId>,
    has_reports: bool,
    due: Duration,
}

/// The kind byte of a flush message that reports counts. Layout, little-endian: view as u64, kind
/// as u8, then for a report pairs of a sender index as u16 and a count as u64.
const REPORT: u8 = 0;
const CLOSE: u8 = 1;

fn note(view: u64, kind: u8, counts: &[u64]) -> Bytes {
    let mut note = Vec::new();
    note.put_u64_le(view);
    note.put_u8(kind);
    for (count, index) in counts.iter().zip(0..=u16::MAX).filter(|(count, _)| **count > 0) {
        note.put_u16_le(index);
        note.put_u64_le(*count);
    }
    note.into()
}

/// Pops the first element of a queue if it satisfies the predicate.
fn pop_if<T>(items: &mut VecDeque<T>, passes: impl FnOnce(&T) -> bool) -> Option<T> {
    items.front().is_some_and(passes).then(|| items.pop_front())?
}

impl Flush {
    pub(super) fn new(own: MemberId) -> Self {
        let (stays, early, events, notes) = Default::default();
        Self { own, stays, early, next: Tag::default(), events, notes, count: 0, bytes: 0 }
    }

    /// Returns the view and sequence number for this member's next message; `None` while it is in
    /// no view.
    pub(super) fn tag(&self) -> Option<Tag> {
        let view = self.stays.back()?.view.number;
        Some(if self.next.view == view { self.next } else { Tag { view, number: 0 } })
    }

    /// Records a message that this member has published with its [`tag`](Self::tag).
    pub(super) fn on_own(&mut self, now: Duration, tag: Tag, payload: Bytes) {
        self.next = Tag { number: tag.number + 1, ..tag };
        self.on_message(now, tag, SynchronousMessage { from: self.own, payload });
    }

    /// Delivers a received message, or buffers it until its view is current. Each sender's messages
    /// must be passed in the order sent.
    pub(super) fn on_message(&mut self, now: Duration, tag: Tag, message: SynchronousMessage) {
        let is_known = self.stays.back().is_some_and(|stay| tag.view <= stay.view.number);
        let has_capacity = self.count < EVENTS_MAX && self.bytes < BYTES_MAX;
        if is_known {
            self.hold(tag, message, has_capacity);
            self.advance(now);
        } else if has_capacity {
            (self.count, self.bytes) = (self.count + 1, self.bytes + message.payload.len());
            self.early.push_back((now, tag, message));
        }
    }

    fn hold(&mut self, tag: Tag, message: SynchronousMessage, has_capacity: bool) {
        let stay = self.stays.iter_mut().find(|stay| stay.view.number == tag.view);
        let Some(stay) = stay else { return };
        // A restarted member may be listed beside its former incarnation.
        let index = stay.view.members.iter().rposition(|member| *member == message.from);
        let arrived = index.and_then(|index| Some((index, stay.arrived.get_mut(index)?)));
        let Some((index, arrived)) = arrived.filter(|(_, next)| tag.number >= **next) else {
            return;
        };
        *arrived = tag.number.saturating_add(1);
        if has_capacity {
            (self.count, self.bytes) = (self.count + 1, self.bytes + message.payload.len());
            stay.held.push_back((index, tag.number, message));
        } else {
            self.emit(SynchronousEvent::Skipped);
        }
    }

    /// Takes the next view from the ordered log, and starts flushing the previous view by reporting
    /// this member's message counts.
    pub(super) fn on_view(&mut self, now: Duration, view: OrderedView) {
        let is_member = view.members.contains(&self.own);
        let is_next = |last: &Stay| last.view.number.checked_add(1) == Some(view.number);
        if !is_member || self.stays.len() >= VIEWS_MAX || !self.stays.back().is_some_and(is_next) {
            self.on_skip();
        }
        if !is_member {
            return;
        }
        if let Some(last) = self.stays.back_mut() {
            let stay = last.view.members.iter().filter(|member| view.members.contains(member));
            self.notes.push_back(note(last.view.number, REPORT, &last.arrived));
            last.ending = Some(Ending {
                reported: last.arrived.clone(),
                cut: vec![0; last.arrived.len()],
                missing: stay.copied().collect(),
                has_reports: false,
                due: now + REPEAT_AFTER,
            });
        } else {
            self.emit(SynchronousEvent::View(view.clone()));
        }
        let (counts, number) = (vec![0; view.members.len()], view.number);
        let (arrived, delivered, held) = (counts.clone(), counts, VecDeque::new());
        self.stays.push_back(Stay { view, arrived, delivered, held, ending: None });
        for (since, tag, message) in std::mem::take(&mut self.early) {
            if tag.view > number {
                self.early.push_back((since, tag, message));
            } else {
                self.forget(&message);
                self.hold(tag, message, true);
            }
        }
        self.advance(now);
    }

    /// Discards all pending membership views and their messages, and reports them as skipped, after
    /// this member has missed part of the ordered log.
    pub(super) fn on_skip(&mut self) {
        self.notes.clear();
        for stay in std::mem::take(&mut self.stays) {
            for (.., message) in &stay.held {
                self.forget(message);
            }
            self.emit(SynchronousEvent::Skipped);
        }
    }

    /// Applies a flush control message from the ordered log: a member's counts, or the end of
    /// reporting. All members ignore an invalid one alike.
    pub(super) fn on_note(&mut self, now: Duration, from: MemberId, mut note: &[u8]) {
        let (Ok(view), Ok(kind)) = (note.try_get_u64_le(), note.try_get_u8()) else { return };
        let stay = self.stays.iter_mut().find(|stay| stay.view.number == view);
        let ending = stay.and_then(|stay| stay.ending.as_mut());
        let Some(ending) = ending.filter(|ending| !ending.missing.is_empty()) else { return };
        if kind == CLOSE {
            ending.missing.clear();
        } else if kind == REPORT && ending.missing.remove(&from) {
            while let (Ok(index), Ok(count)) = (note.try_get_u16_le(), note.try_get_u64_le()) {
                let cut = ending.cut.get_mut(usize::from(index));
                if let Some(cut) = cut {
                    *cut = count.max(*cut);
                }
            }
            if !std::mem::replace(&mut ending.has_reports, true) {
                ending.due = now + REPORT_WITHIN;
            }
        }
        if ending.missing.is_empty() {
            ending.due = now + FETCH_WITHIN;
        }
        self.advance(now);
    }

    /// Resends or closes overdue flush reports, drops expired messages of unknown views, and
    /// delivers the events that are now ready.
    pub(super) fn on_timeout(&mut self, now: Duration) {
        for Stay { view, ending, .. } in &mut self.stays {
            let is_due = |it: &&mut Ending| !it.missing.is_empty() && it.due <= now;
            let Some(ending) = ending.as_mut().filter(is_due) else { continue };
            ending.due = now + REPEAT_AFTER;
            if self.notes.len() < VIEWS_MAX {
                let (kind, counts) =
                    if ending.has_reports { (CLOSE, &[][..]) } else { (REPORT, &*ending.reported) };
                self.notes.push_back(note(view.number, kind, counts));
            }
        }
        while let Some((.., message)) = pop_if(&mut self.early, |it| it.0 + EARLY_FOR <= now) {
            self.forget(&message);
        }
        self.advance(now);
    }

    /// Returns the next time at which `on_timeout` must be called.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        let endings = self.stays.iter().filter_map(|stay| stay.ending.as_ref()).enumerate();
        // A view whose cut is known waits for those before it.
        let endings = endings.filter(|(index, it)| *index == 0 || !it.missing.is_empty());
        let early = self.early.front().map(|(since, ..)| *since + EARLY_FOR);
        endings.map(|(_, ending)| ending.due).chain(early).min()
    }

    /// Takes the next flush control message that the caller must append to the ordered log.
    pub(super) fn poll_note(&mut self) -> Option<Bytes> {
        self.notes.pop_front()
    }

    /// Dequeues the next view-synchronous event to deliver to the application.
    pub(super) fn poll_event(&mut self) -> Option<SynchronousEvent> {
        let event = self.events.pop_front()?;
        if let SynchronousEvent::Message(message) = &event {
            self.forget(message);
        }
        Some(event)
    }

    /// Queues a view-synchronous event for delivery to the application.
    pub(super) fn emit(&mut self, event: SynchronousEvent) {
        if self.events.len() >= 2 * EVENTS_MAX {
            while self.poll_event().is_some() {}
            self.events.push_back(SynchronousEvent::Skipped);
        }
        if event != SynchronousEvent::Skipped || self.events.back() != Some(&event) {
            self.events.push_back(event);
        }
    }

    const fn forget(&mut self, message: &SynchronousMessage) {
        (self.count, self.bytes) = (self.count - 1, self.bytes - message.payload.len());
    }

    /// Delivers all deliverable messages, and moves on to the next view whenever a view's agreed
    /// messages are complete.
    fn advance(&mut self, now: Duration) {
        while let Some(mut stay) = self.stays.pop_front() {
            if !self.deliver(now, &mut stay) {
                return self.stays.push_front(stay);
            }
            let next = self.stays.front().map(|next| next.view.clone());
            if let Some(view) = next {
                self.emit(SynchronousEvent::View(view));
            }
        }
    }

    /// Delivers the buffered messages of the current membership view. Returns whether that view is
    /// complete.
    fn deliver(&mut self, now: Duration, stay: &mut Stay) -> bool {
        let Stay { view, arrived, delivered, held, ending } = stay;
        let is_cut = ending.as_ref().is_some_and(|ending| ending.missing.is_empty());
        let limits = ending.as_ref().map(|it| if is_cut { &it.cut } else { &it.reported });
        let is_within = |index, number| limits.is_none_or(|it| it.get(index) > Some(&number));
        // Messages within the report have arrived before all others.
        while let Some((index, number, message)) =
            pop_if(held, |(index, number, _)| is_cut || is_within(*index, *number))
        {
            let Some(next) = delivered.get_mut(index).filter(|_| is_within(index, number)) else {
                self.forget(&message);
                continue;
            };
            if std::mem::replace(next, number + 1) != number {
                self.emit(SynchronousEvent::Skipped);
            }
            self.emit(SynchronousEvent::Message(message));
        }
        let Some(Ending { reported, cut, due, .. }) = ending.as_ref().filter(|_| is_cut) else {
            return false;
        };
        if now < *due && arrived.iter().zip(cut).any(|(arrived, cut)| arrived < cut) {
            return false;
        }
        let own = view.members.iter().rposition(|member| *member == self.own);
        if delivered != cut || own.is_some_and(|own| reported.get(own) > cut.get(own)) {
            self.emit(SynchronousEvent::Skipped);
        }
        true
    }
}
