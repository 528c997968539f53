//! Keeps a group with a gate from ordering a message whose caller has given up.
//!
//! A message that has left cannot be recalled: the multicast repairs it after a partition, and any
//! member that holds it may become the leader. So the leader orders a message only if its sender
//! *confirms* that the caller still waited when the leader had it, and skips it otherwise. A caller
//! that still waits then proposes its message again.
//!
//! A confirmation covers the messages that the leader has by its *expiry*: a time of the leader's
//! clock, which senders read from its control messages. The first one is a header of the message,
//! so a message that arrives promptly costs no round trip. More follow while it is unordered.
//!
//! A confirmation that is itself delayed lapses. So a message is ordered within 4.25 s of a moment
//! at which its caller waited, by the leader's clock, or never.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use spinglass_order::message::To;
use spinglass_order::{MEMBERS_MAX, MemberId, MemberIncarnation, Packets, internal};

use super::{Engine, sent_by};
use crate::ordered::control::ControlMessage;

/// How long a message may take to reach the leader, beyond the timeout of its path, before its
/// header no longer confirms it.
const PROMPT: Duration = Duration::from_millis(250);
const PATH_TIMEOUT_MAX: Duration = Duration::from_secs(3);
/// How long after its expiry the leader may still act on a confirmation.
const GRACE: Duration = Duration::from_secs(1);
const CONFIRM_EVERY: Duration = Duration::from_millis(150);
/// The least time that the leader waits for a confirmation. Followers replace a leader that leaves
/// a message undecided for twice its wait.
const WAIT: Duration = Duration::from_millis(500);
/// How long a reading of the leader's clock is used: four heartbeats of an idle group.
const READING_AGE_MAX: Duration = Duration::from_secs(4);
/// An expiry that is further ahead is a time of another leader's clock.
const AHEAD_MAX: Duration = Duration::from_secs(10);
/// The maximum number of headers that are kept of one sender. The oldest are dropped.
const HEADERS_MAX: usize = 64;
/// The maximum number of senders that are tracked. At the limit, all are forgotten.
const SENDERS_MAX: usize = 2 * MEMBERS_MAX;

#[derive(Debug, Default)]
pub(super) struct Confirmations {
    /// The random start of this member's clock, which distinguishes it from other leaders' clocks.
    origin_ms: u64,
    /// The leader, the latest reading of its clock, and when that arrived.
    reading: Option<(MemberId, u64, Duration)>,
    /// When this member next confirms its unordered messages.
    due: Option<Duration>,
    senders: BTreeMap<MemberIncarnation, Sender>,
    /// For each sender, the first messages that await a confirmation, since and until when.
    waiting: BTreeMap<MemberIncarnation, (Packets, Duration, Duration)>,
}

/// A sender's confirmations, each with its expiry.
#[derive(Debug, Default)]
struct Sender {
    /// The numbers of its latest messages with a header. Later messages have left later, so a
    /// header confirms them too.
    headers: VecDeque<(u64, u64)>,
    /// Its first unordered messages whose callers still wait.
    awaited: Option<(Packets, u64)>,
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

impl Confirmations {
    pub(super) fn new(seed: u64) -> Self {
        Self { origin_ms: (seed >> 16) + 1, ..Self::default() }
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.waiting.values().map(|(.., until)| *until).chain(self.due).min()
    }

    fn clock(&self, now: Duration) -> u64 {
        self.origin_ms + millis(now)
    }

    /// Whether a confirmation with this expiry covers a message that the leader had at `time`.
    fn covers(&self, expiry: u64, time: Duration) -> bool {
        expiry.checked_sub(self.clock(time)).is_some_and(|ahead| ahead <= millis(AHEAD_MAX))
    }

    fn sender(&mut self, sender: MemberIncarnation) -> &mut Sender {
        if self.senders.len() >= SENDERS_MAX && !self.senders.contains_key(&sender) {
            self.senders.clear();
        }
        self.senders.entry(sender).or_default()
    }

    pub(super) fn on_awaited(&mut self, sender: MemberIncarnation, packets: Packets, expiry: u64) {
        self.sender(sender).awaited = Some((packets, expiry));
    }

    /// The first confirmed ones of these messages, which the leader has had `since` that time. It
    /// is empty if their callers have given up, and `None` if that is not known yet.
    fn confirmed(
        &self,
        sender: MemberIncarnation,
        of: Packets,
        since: Duration,
        now: Duration,
    ) -> Option<Packets> {
        let is_valid = |expiry: u64| {
            self.covers(expiry, since) && self.clock(now) <= expiry.saturating_add(millis(GRACE))
        };
        let Sender { headers, awaited } = self.senders.get(&sender)?;
        let is_prompt = |(number, expiry): &(u64, u64)| *number <= of.from && is_valid(*expiry);
        if headers.iter().rev().any(is_prompt) {
            return Some(of);
        }
        let (awaited, _) =
            awaited.filter(|(it, expiry)| it.until > of.from && is_valid(*expiry))?;
        let from = awaited.from.clamp(of.from, of.until);
        Some(Packets { from, until: awaited.until.clamp(from, of.until) })
    }
}

impl Engine {
    /// The reading of this member's clock for its control messages; `None` unless others need it.
    pub(in crate::ordered) fn clock(&self, now: Duration) -> Option<u64> {
        let leads = self.gate.is_some() && self.member.protocol().is_sequencer();
        leads.then(|| self.confirmations.clock(now))
    }

    pub(in crate::ordered) fn on_clock(&mut self, now: Duration, from: MemberId, clock: u64) {
        if from == self.member.protocol().latest().opened.1.member {
            self.confirmations.reading = Some((from, clock, now));
        }
    }

    /// The expiry in the header of a message that leaves now; 0 if the leader's clock is unknown.
    pub(in crate::ordered) fn header_expiry(&self, now: Duration) -> u64 {
        self.arrival(now).map_or(0, |arrival| arrival.saturating_add(millis(PROMPT)))
    }

    /// The longest time from now in which the leader may order a message that is confirmed now.
    pub(in crate::ordered) fn confirmation_lifetime(&self) -> Duration {
        if self.member.protocol().is_sequencer() {
            return Duration::ZERO;
        }
        self.path_timeout() + PROMPT + GRACE
    }

    fn path_timeout(&self) -> Duration {
        self.paths.round_trips.leader.min(PATH_TIMEOUT_MAX)
    }

    /// When a datagram that leaves now should have arrived, by the leader's clock.
    fn arrival(&self, now: Duration) -> Option<u64> {
        let (leader, clock, read_at) = self.confirmations.reading?;
        let age = now.saturating_sub(read_at);
        let is_usable =
            leader == self.member.protocol().latest().opened.1.member && age <= READING_AGE_MAX;
        let path = self.path_timeout();
        // This member's clock may be a tenth faster than the leader's.
        is_usable.then(|| clock.saturating_add(millis(age / 10 * 9 + path)))
    }

    /// Records the header of a sender's message. That of an older sender has no `expiry`.
    pub(in crate::ordered) fn on_header(
        &mut self,
        now: Duration,
        sender: MemberIncarnation,
        number: u64,
        expiry: Option<u64>,
    ) {
        match expiry {
            Some(expiry) if self.confirmations.covers(expiry, now) => {
                let headers = &mut self.confirmations.sender(sender).headers;
                if headers.len() >= HEADERS_MAX {
                    headers.pop_front();
                }
                headers.push_back((number, expiry));
            }
            _ => (),
        }
    }

    /// Confirms this member's unordered messages if that is due, and as the leader decides on those
    /// that have arrived. `awaited` selects the first of its own messages whose callers still wait.
    pub(in crate::ordered) fn confirm(
        &mut self,
        now: Duration,
        awaited: impl Fn(Packets) -> Packets,
    ) {
        if self.gate.is_some() {
            self.send_confirmation(now, &awaited);
            while self.decide(now, &awaited) {
                self.process_outputs(now);
            }
        }
    }

    fn send_confirmation(&mut self, now: Duration, awaited: impl Fn(Packets) -> Packets) {
        let protocol = self.member.protocol();
        let own = sent_by(protocol.latest(), self.own).filter(|_| !protocol.is_sequencer());
        let Some(from) = own.map(|own| own.next).filter(|from| *from < self.next) else {
            self.confirmations.due = None;
            return;
        };
        if now < *self.confirmations.due.get_or_insert(now + CONFIRM_EVERY) {
            return;
        }
        self.confirmations.due = Some(now + CONFIRM_EVERY);
        let Some(expiry) = self.arrival(now) else { return };
        let Packets { from, until } = awaited(Packets { from, until: self.next });
        // Later messages leave only while their callers wait.
        let packets = Packets { from, until: if until == self.next { u64::MAX } else { until } };
        let leader = To::One(protocol.latest().opened.1);
        self.controls.push_back((leader, ControlMessage::Confirm(packets, expiry)));
    }

    /// Admits or skips the next messages of each sender. Returns whether it decided on any.
    fn decide(&mut self, now: Duration, awaited: impl Fn(Packets) -> Packets) -> bool {
        let (waited, mut has_decided) = (std::mem::take(&mut self.confirmations.waiting), false);
        for (sender, arrived) in internal::undecided(&self.member) {
            // Messages that have arrived meanwhile need a later confirmation.
            let waited = waited.get(&sender).filter(|(packets, ..)| packets.from == arrived.from);
            let wait = WAIT.max(self.response_timeout());
            let (packets, since, until) = waited.copied().unwrap_or((arrived, now, now + wait));
            let none = Packets { from: packets.until, ..packets };
            let admitted = if sender == self.own {
                Some(awaited(packets))
            } else {
                let confirmed = self.confirmations.confirmed(sender, packets, since, now);
                confirmed.or_else(|| (now >= until).then_some(none))
            };
            if let Some(admitted) = admitted {
                internal::admit(&mut self.member, now, sender, admitted);
                has_decided = true;
            } else {
                self.confirmations.waiting.insert(sender, (packets, since, until));
            }
        }
        has_decided
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn packets(from: u64, until: u64) -> Packets {
        Packets { from, until }
    }

    #[test]
    fn a_confirmation_covers_only_messages_that_the_leader_had_by_its_expiry() {
        let (mut leader, sender) = (Confirmations::new(1 << 40), MemberIncarnation::default());
        let (expiry, other_clock) = (leader.clock(WAIT), Confirmations::new(1 << 50).origin_ms);
        leader.sender(sender).headers = [(0, other_clock), (6, expiry)].into();
        leader.on_awaited(sender, packets(2, 4), expiry);
        let confirmed = |of, since| leader.confirmed(sender, of, since, since);
        assert_eq!(confirmed(packets(0, 9), WAIT), Some(packets(2, 4)));
        assert_eq!(confirmed(packets(0, 1), WAIT), Some(packets(1, 1)));
        assert_eq!(confirmed(packets(4, 9), WAIT), None);
        assert_eq!(confirmed(packets(6, 9), WAIT), Some(packets(6, 9)));
        assert_eq!([0, 6].map(|from| confirmed(packets(from, 9), 2 * WAIT)), [None; 2]);
        let decided_at = |now| leader.confirmed(sender, packets(0, 9), WAIT, now);
        assert_eq!(decided_at(WAIT + GRACE), Some(packets(2, 4)));
        assert_eq!(decided_at(2 * WAIT + GRACE), None, "the confirmation has lapsed");
    }
}
