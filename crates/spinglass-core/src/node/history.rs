//! A node's part in histories: what the failure detector and the table say about them.

use alloc::vec::Vec;
use core::time::Duration;

use super::Node;
use crate::event::{Event, Gap, Reject};
use crate::id::{MemberId, TopicId};
use crate::members::detector::Contact;
use crate::multicast::history::{HistoryMessage, Sibling};
use crate::multicast::{Cx, HistoryKind, Multicast, SendProgress};
use crate::time::{Instant, Now};

/// The other members that subscribe to a topic, as the failure detector sees them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// The table shows no subscriber.
    None,
    /// No subscriber answers.
    Silent,
    /// At least one subscriber seems to be within reach.
    Answering,
}

impl Node {
    /// Hands the host the packets that this node publishes from now on, for a history that holds
    /// them for `age`, unless `bytes` is 0. The node also shows the host when to read other
    /// members' histories. By default it does neither, as in the paper.
    ///
    /// Its messages from others may then have the header `&n`, which orders them across topics.
    pub(crate) fn keep_history(&mut self, now: Now, bytes: usize, age: Duration) {
        let kind = if bytes > 0 { HistoryKind::Temporary } else { HistoryKind::None };
        self.input(now, |node| {
            node.multicast.keep_history(kind, age, &mut cx!(node, now.monotonic));
            node.table.announce_history();
        });
    }

    pub(super) fn offer_history(&mut self, now: Now, subscriber: MemberId, age: Duration) {
        self.input(now, |node| {
            Multicast::offer_history(subscriber, age, &mut cx!(node, now.monotonic));
        });
    }

    pub(super) fn announce_closing(&mut self, now: Now) {
        self.input(now, |node| node.multicast.announce_closing(now, &node.members));
    }

    pub(super) fn find_publishers(&mut self, now: Now, age: Duration) {
        self.input(now, |node| node.multicast.find_publishers(age, now.monotonic));
    }

    /// Whether a publisher has left in an orderly way, or has said that it is about to.
    #[doc(hidden)]
    #[must_use]
    pub fn has_closed(&self, publisher: MemberId) -> bool {
        self.multicast.has_closed(publisher)
    }

    /// Whether a member belongs to this node's region.
    #[doc(hidden)]
    #[must_use]
    pub fn is_near(&self, member: MemberId) -> bool {
        self.members.is_near(member)
    }

    /// For how long this member has been out of touch with its region, if it is.
    #[doc(hidden)]
    #[must_use]
    pub fn absence(&self, now: Instant) -> Option<Duration> {
        self.multicast.absent_since(now).map(|since| now.since(since))
    }

    /// Whether any subscriber of a topic is within reach.
    #[doc(hidden)]
    #[must_use]
    pub fn audience(&self, topic: TopicId) -> Audience {
        let doubted = self.doubted();
        if !self.members.is_taken_by(topic, &self.table, |_| true) {
            Audience::None
        } else if !self.is_isolated()
            && self.detector.contact() != Contact::Lost
            && self.members.is_taken_by(topic, &self.table, |key| !doubted.contains(&key))
        {
            Audience::Answering
        } else {
            Audience::Silent
        }
    }

    /// The age of the oldest message that waits to be sent, and may still overtake no other.
    #[doc(hidden)]
    #[must_use]
    pub fn unsent_age(&self, now: Instant) -> Duration {
        self.multicast.unsent_age(self.longest_rtt(), now)
    }

    /// The topics with messages that wait to be sent.
    #[doc(hidden)]
    pub fn unsent_topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.multicast.unsent_topics()
    }

    /// How far the sending of a topic's messages has come.
    #[doc(hidden)]
    #[must_use]
    pub fn send_progress(&self, topic: TopicId) -> SendProgress {
        self.multicast.send_progress(topic)
    }

    /// Counts a gap that the host has reported in place of reading a history.
    #[doc(hidden)]
    pub fn count_gap(&mut self, gap: &Gap) {
        self.stats.gaps += 1;
        self.stats.packets_lost = self.stats.packets_lost.saturating_add(gap.packets);
        self.multicast.count_lost(gap.stream.topic, gap.packets);
    }

    /// Whether the others of its region have removed this member, although they answer it.
    #[must_use]
    pub fn is_removed(&self) -> bool {
        self.detector.contact() == Contact::Removed
    }

    pub(super) fn on_history_round(&mut self, round: u32, now: Instant) {
        self.multicast.set_isolated(self.is_isolated());
        // Notices have no stamps, so they need no date.
        let now = Now { monotonic: now, wall_ms: 0 };
        let (contact, read) = (self.detector.contact(), self.multicast.reads_histories());
        if self.multicast.on_history_round(round, contact, now, &mut cx!(self, now.monotonic)) {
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
        self.multicast.watch_zones(siblings, period);
    }

    pub(super) fn on_zone_answer(&mut self, from: MemberId, now: Instant) {
        if let Some(record) = self.members.find(from) {
            self.multicast.on_zone_answer(&record.region, self.table.region(), now);
        }
    }

    /// Handles a notice to all publishers or to all subscribers.
    pub(super) fn on_history_event(&mut self, event: &Event, now: Instant) {
        let Event::Message(message) = event else { return };
        match HistoryMessage::parse(&message.payload) {
            Ok(notice) => self.on_history(message.stream.sender, notice, now),
            Err(_) => self.stats.reject(Reject::Malformed),
        }
    }

    pub(super) fn on_history(&mut self, from: MemberId, message: HistoryMessage, now: Instant) {
        self.multicast.on_history(from, message, self.table.region(), &mut cx!(self, now));
    }
}
