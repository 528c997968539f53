//! Handing committed entries to the application, in their order.

use alloc::vec::Vec;

use super::{Outbox, Protocol};
use crate::entry::{Entry, Kind};
use crate::event::{LogEvent, View};
use crate::ids::MemberIncarnation;

impl Protocol {
    /// Returns the next event for the application, once its log entry is committed and its packets
    /// have arrived.
    ///
    /// A host whose application is slow may wait before it asks for more. If the log overruns it,
    /// the application gets a state instead.
    pub fn poll_delivery(&mut self, out: &mut Outbox) -> Option<LogEvent> {
        self.use_state(out);
        loop {
            if self.is_witness() {
                self.due.clear();
            }
            if let Some(delivery) = self.due.pop_front() {
                return Some(delivery);
            }
            let next = self.delivered.at.index.next();
            if self.loading.is_some() || next > self.log.committed().min(self.ready.at.index) {
                return None;
            }
            let entry = self.log.get(next)?.clone();
            self.deliver(&entry, out);
        }
    }

    pub(crate) fn salvage(&mut self) {
        self.log.commit(self.ready.at.index);
    }

    fn deliver(&mut self, entry: &Entry, out: &mut Outbox) {
        let packets = self.delivered.packets(entry);
        self.delivered.apply(entry);
        let at = self.delivered.at.index;
        if let Some((sender, packets)) = packets {
            self.streams.release(sender, packets.until);
            let is_run = matches!(entry.kind, Kind::Run { .. });
            self.due.push_back(if is_run {
                LogEvent::Run { at, sender, packets }
            } else {
                LogEvent::Skip { at, sender, packets }
            });
        }
        match &entry.kind {
            Kind::Opened(_) | Kind::Run { .. } | Kind::Skip { .. } => (),
            Kind::Resumed { .. } => self.note_stream(),
            Kind::View(change) => {
                self.deliver_view();
                let own = self.delivered.member(self.own).map(|member| member.seat);
                if self.is_learner() {
                    self.promote_learner(out);
                } else if own.is_none() {
                    self.forget_group(out);
                } else if change.provider == own {
                    let joined: Vec<MemberIncarnation> =
                        change.joined.iter().map(|it| it.life).collect();
                    self.provide(&joined, out);
                }
                self.forget_absent();
            }
        }
    }

    /// Queues the membership view at the last delivered log entry for the application, unless it
    /// has already received that view.
    pub(super) fn deliver_view(&mut self) {
        let roster = &self.delivered;
        if roster.view > self.delivered_view {
            self.delivered_view = roster.view;
            self.due.push_back(LogEvent::View(View::of(roster)));
        }
    }

    /// If the stream table has no room for `sender`, evicts the streams of all senders that are not
    /// members of this group.
    pub(super) fn evict_streams(&mut self, sender: MemberIncarnation) {
        if self.streams.has_capacity(sender) {
            return;
        }
        let (latest, delivered) = (&self.latest, &self.delivered);
        let is_member =
            |peer| latest.with_sender(peer).is_some() || delivered.with_sender(peer).is_some();
        self.streams.forget(|peer| !is_member(peer));
    }

    /// Drops the failure detector's verdicts on members that are no longer in the latest view.
    fn forget_absent(&mut self) {
        let latest = &self.latest;
        self.downs.retain(|sender| latest.with_sender(*sender).is_some());
    }
}
