//! A node's part in histories: what the failure detector, the table and the rules say about them.

use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use super::Node;
use crate::event::{Event, Reject};
use crate::id::{MemberId, StreamId};
use crate::multicast::Cx;
use crate::multicast::history::{Contact, HistoryMessage, SentRun, Sibling, ago};
use crate::security::rules::Action;
use crate::security::trust::Trust;
use crate::time::{Instant, Now};
use crate::wire::origin::Peer;

/// Whether the rules let a member read the topic with this name.
fn may_read(trust: Option<&Trust>, member: MemberId, text: Option<&str>) -> bool {
    let Some(trust) = trust.filter(|trust| trust.rules().is_some()) else { return true };
    let reader = trust.holder(member).zip(text);
    reader.is_some_and(|(holder, text)| trust.decide(holder, &Action::Subscribe(text)).allowed)
}

impl Node {
    /// Keeps the packets that this node publishes from now on, up to `bytes` of memory and for at
    /// most `age`, for subscribers that have missed them. It also makes this node fetch what it has
    /// missed from other publishers, even if `bytes` is 0. By default it does neither, as in the
    /// paper.
    ///
    /// Its messages from others may then have the header `&n`, which orders them across topics.
    pub(crate) fn keep_history(&mut self, now: Now, bytes: usize, age: Duration) {
        self.input(now, |node| {
            node.multicast.keep_history(bytes, age, &mut cx!(node, now.monotonic));
            node.table.announce_history();
        });
    }

    /// The runs of this node's history that were sent at `from` or later, in that order.
    #[doc(hidden)]
    pub fn history(&self, from: Instant) -> impl Iterator<Item = SentRun<'_>> {
        self.multicast.sent_since(from)
    }

    /// Whether a member of this region has just left, and taken its history with it.
    #[doc(hidden)]
    #[must_use]
    pub fn has_just_left(&self, member: MemberId) -> bool {
        self.multicast.has_just_left(member)
    }

    /// Whether a stream is this node's, and the rules let a member read it.
    pub(super) fn may_read_own_history(&self, member: MemberId, stream: StreamId) -> bool {
        let text = || self.members.text(stream.topic).map(AsRef::as_ref);
        stream.sender == self.own.id() && may_read(self.trust.as_deref(), member, text())
    }

    pub(super) fn find_publishers(&mut self, now: Now, age: Duration) {
        self.input(now, |node| node.multicast.find_publishers(age, now.monotonic));
    }

    pub(super) fn confirm_delivery(
        &mut self,
        now: Now,
        publisher: MemberId,
        ages: Range<Duration>,
    ) -> Option<Duration> {
        self.input(now, |node| {
            let now = now.monotonic;
            let period = ago(now, ages.end)..ago(now, ages.start);
            let until = node.multicast.confirm(publisher, period, &mut cx!(node, now))?;
            Some(now.since(until))
        })
    }

    /// Whether the others of its region have removed this member, although they answer it.
    #[must_use]
    pub fn is_removed(&self) -> bool {
        self.detector.contact() == Contact::Removed
    }

    pub(super) fn on_history_round(&mut self, round: u32, now: Instant) {
        let (contact, read) = (self.detector.contact(), self.multicast.reads_histories());
        if self.multicast.on_history_round(round, contact, &mut cx!(self, now)) {
            self.on_interest_changed();
            if self.multicast.reads_histories() != read {
                self.table.set_subscriber(!read);
            }
        }
    }

    /// Finds the zones that this member watches for its own. It runs once per table round.
    pub(super) fn watch_zones(&mut self, now: Instant) {
        let Some([publishers, subscribers]) = self.multicast.history_topics() else { return };
        let (table, mut siblings) = (&self.table, Vec::new());
        for depth in 0..table.region().depth() {
            let is_represented = table.represents_subscribers(depth, subscribers);
            for row in table.child_zones(depth) {
                let zone = table.region().ancestor(depth).child(row.name());
                let (contacts, has_publishers) = (row.contacts(), row.lists(publishers));
                siblings.extend(zone.map(|zone| Sibling {
                    zone,
                    contacts,
                    has_publishers,
                    is_represented,
                }));
            }
        }
        let period = now..now + 2 * self.config.get().table.round;
        self.multicast.watch_zones(siblings, self.table.all_read_histories(), period);
    }

    pub(super) fn on_zone_answer(&mut self, from: MemberId, now: Instant) {
        if let Some(record) = self.members.find(from) {
            self.multicast.on_zone_answer(&record.region, self.table.region(), now);
        }
    }

    /// Handles a notice to all publishers or to all subscribers.
    pub(super) fn on_history_event(&mut self, event: &Event, now: Instant) {
        let Event::Message(message) = event else { return };
        let id = message.stream.sender;
        match (HistoryMessage::parse(&message.payload), self.members.address_of(id)) {
            (Ok(notice), Some(address)) => {
                self.on_history(&Peer { id, address, port: None }, notice, now);
            }
            (Ok(_), None) => self.stats.reject(Reject::UnknownSender),
            (Err(_), _) => self.stats.reject(Reject::Malformed),
        }
    }

    pub(super) fn on_history(&mut self, from: &Peer, message: HistoryMessage, now: Instant) {
        let (trust, own) = (self.trust.as_deref(), self.own.id());
        let they_may_read = |text: Option<&str>| may_read(trust, from.id, text);
        let it_may_read = |text: Option<&str>| may_read(trust, own, text);
        let cx = &mut cx!(self, now, Some(from));
        let rights = [&they_may_read as _, &it_may_read as _];
        let topics = self.multicast.on_history(from, message, &self.table, rights, cx);
        self.trust.iter_mut().filter(|_| !topics.is_empty()).for_each(|trust| trust.on_text());
        self.name_topics(topics.into_iter().map(|topic| (topic, Some(from.id))), now);
    }
}
