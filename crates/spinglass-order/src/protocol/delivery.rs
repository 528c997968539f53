//! Handing committed entries to the application, in their order.

use alloc::vec::Vec;

use super::{Outbox, Protocol};
use crate::entry::{Entry, Kind};
use crate::event::LogEvent;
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
                self.deliveries.discard();
            }
            if let Some(delivery) = self.deliveries.pop() {
                return Some(delivery);
            }
            if self.needs_state() {
                return None;
            }
            let entry = self.replica.next_deliverable()?.clone();
            self.deliver(&entry, out);
        }
    }

    pub(crate) fn salvage(&mut self) {
        self.replica.commit(self.replica.ready().at.index);
    }

    fn deliver(&mut self, entry: &Entry, out: &mut Outbox) {
        let packets = self.replica.delivered().packets(entry);
        let at = self.replica.delivered().at.index.next();
        self.replica.deliver_through(at);
        if let Some((sender, packets)) = packets {
            self.streams.release(sender, packets.until);
            let is_run = matches!(entry.kind, Kind::Run { .. });
            self.deliveries.push(if is_run {
                LogEvent::Run { at, sender, packets }
            } else {
                LogEvent::Skip { at, sender, packets }
            });
        }
        match &entry.kind {
            Kind::Opened(_) | Kind::Run { .. } | Kind::Skip { .. } => (),
            Kind::Resumed { .. } => self.note_stream(),
            Kind::View(change) => {
                self.deliveries.push_view(self.replica.delivered());
                let own = self.replica.delivered().member(self.own).map(|member| member.seat);
                if self.is_learner() {
                    self.promote_learner(out);
                } else if own.is_none() {
                    self.forget_group(out);
                } else if change.provider == own {
                    let joined: Vec<MemberIncarnation> =
                        change.joined.iter().map(|it| it.life).collect();
                    self.provide(&joined, out);
                }
                self.eligibility.forget_absent(self.replica.latest());
            }
        }
    }

    /// If the stream table has no room for `sender`, evicts the streams of all senders that are not
    /// members of this group.
    pub(super) fn evict_streams(&mut self, sender: MemberIncarnation) {
        if self.streams.has_capacity(sender) {
            return;
        }
        let (latest, delivered) = (self.replica.latest(), self.replica.delivered());
        let is_member =
            |peer| latest.with_sender(peer).is_some() || delivered.with_sender(peer).is_some();
        self.streams.forget(|peer| !is_member(peer));
    }
}
