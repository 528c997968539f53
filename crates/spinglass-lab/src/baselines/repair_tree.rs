//! A reliable multicast with repair servers in a tree, after RMTP (Lin and Paul, INFOCOM 1996).
//! Data go to all by IP multicast. Each receiver regularly reports to its server, which sends it
//! the missing messages by unicast, or by multicast to all its receivers if several lack them.
//! Servers are receivers of the servers above. The sender stays within a window of what its own
//! receivers have.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::stage::{Cx, Kind, Protocol};

/// The size in bytes of a receiver's status report, and also of a data packet's header.
const CONTROL_BYTES: usize = 40;
/// Time between two status messages of a receiver.
pub(crate) const STATUS_EVERY: Duration = Duration::from_millis(100);
/// A repair server multicasts a repair if at least this many receivers lack the message, and
/// unicasts it otherwise.
const MULTICAST_FROM: usize = 3;
/// Most messages by which the sender may be ahead of its receivers.
const WINDOW: u64 = 256;
/// The maximum number of messages that a receiver's status report covers, with one bit for each.
const STATUS_SPAN: u64 = 256;

/// The wire messages of the repair tree baseline, which is modelled on RMTP.
#[derive(Debug, Clone)]
pub enum Message {
    /// A message of the sender's application.
    Data {
        /// The message's sequence number in the sender's stream.
        sequence: u64,
        /// The payload size in bytes.
        bytes: usize,
        /// Whether this is a retransmission by a repair server.
        again: bool,
    },
    /// A receiver's periodic report to its repair server of the messages that it has and lacks.
    Status {
        /// The receiver has all messages below this number.
        received: u64,
        /// Missing messages above the acknowledged prefix.
        missing: Arc<[u64]>,
    },
    /// The sender's periodic announcement of its next sequence number, which reveals losses at the
    /// end of the stream.
    Newest(u64),
}

/// The periodic timers of the repair tree baseline.
#[derive(Debug, Clone, Copy)]
pub enum Timer {
    /// Send a status report to the repair server or, at the sender, announce the next sequence
    /// number.
    Status,
    /// Fires when a repair server should retransmit the messages that its children reported
    /// missing.
    Repair,
}

/// One group member running the repair tree baseline, acting as repair server for its children.
/// Member 0 is the sender.
#[derive(Debug)]
pub(crate) struct RepairTree {
    own: usize,
    children: Arc<[usize]>,
    parent: usize,
    /// The sizes of the messages buffered for retransmission to this member's children, by sequence
    /// number.
    held: BTreeMap<u64, usize>,
    received: u64,
    known: u64,
    /// For each child, the sequence number below which it has acknowledged all messages.
    served: BTreeMap<usize, u64>,
    /// For each sequence number, the children that have reported it missing since repairs were last
    /// sent.
    asked: BTreeMap<u64, BTreeSet<usize>>,
}

impl RepairTree {
    /// Makes a member of a tree in which each server has `served_each` receivers.
    #[must_use]
    pub(crate) fn new(own: usize, members: usize, served_each: usize) -> Self {
        let first = own * served_each + 1;
        let children: Arc<[usize]> =
            (first.min(members)..(first + served_each).min(members)).collect();
        Self {
            own,
            parent: own.saturating_sub(1) / served_each,
            served: children.iter().map(|child| (*child, 0)).collect(),
            children,
            held: BTreeMap::new(),
            received: 0,
            known: 0,
            asked: BTreeMap::new(),
        }
    }

    /// The number of messages that this member has delivered in order.
    #[must_use]
    #[cfg(test)]
    pub(crate) const fn delivered(&self) -> u64 {
        self.received
    }

    /// The number of messages that this member buffers for retransmission to its children.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn buffered(&self) -> usize {
        self.held.len()
    }

    fn take(&mut self, sequence: u64, bytes: usize, cx: &mut Cx<'_, Self>) {
        self.known = self.known.max(sequence + 1);
        if sequence < self.received || self.held.contains_key(&sequence) {
            return;
        }
        self.held.insert(sequence, bytes);
        while self.held.contains_key(&self.received) {
            cx.deliver(0, self.received);
            self.received += 1;
        }
        self.forget();
    }

    /// Drops the buffered messages that this member has delivered and all of its children have
    /// acknowledged.
    fn forget(&mut self) {
        let least = self.served.values().min().copied().unwrap_or(u64::MAX).min(self.received);
        self.held = self.held.split_off(&least);
    }

    fn status(&self, cx: &mut Cx<'_, Self>) {
        let span = self.received..self.known.min(self.received + STATUS_SPAN);
        let missing = span.filter(|sequence| !self.held.contains_key(sequence)).collect();
        let status = Message::Status { received: self.received, missing };
        cx.send(self.parent, CONTROL_BYTES + STATUS_SPAN as usize / 8, status);
    }

    fn repair(&mut self, cx: &mut Cx<'_, Self>) {
        for (sequence, whom) in std::mem::take(&mut self.asked) {
            let Some(bytes) = self.held.get(&sequence).copied() else { continue };
            let data = Message::Data { sequence, bytes, again: true };
            if whom.len() >= MULTICAST_FROM {
                cx.multicast_among(Arc::clone(&self.children), CONTROL_BYTES + bytes, data);
                continue;
            }
            for to in &whom {
                cx.send(*to, CONTROL_BYTES + bytes, data.clone());
            }
        }
    }
}

impl Protocol for RepairTree {
    type Message = Message;
    type Timer = Timer;

    fn start(&mut self, cx: &mut Cx<'_, Self>) {
        let phase = cx.rng.below(STATUS_EVERY.as_nanos() as u64);
        cx.set_timer(Duration::from_nanos(phase), Timer::Status);
        if !self.children.is_empty() {
            cx.set_timer(Duration::from_nanos(phase), Timer::Repair);
        }
    }

    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
        let least = self.served.values().min().copied().unwrap_or(self.received);
        if self.received - least >= WINDOW {
            return false;
        }
        let sequence = self.received;
        (self.received, self.known) = (sequence + 1, sequence + 1);
        self.held.insert(sequence, bytes);
        cx.multicast(CONTROL_BYTES + bytes, Message::Data { sequence, bytes, again: false });
        true
    }

    fn hear(&mut self, from: usize, message: Message, cx: &mut Cx<'_, Self>) {
        match message {
            Message::Data { sequence, bytes, .. } => self.take(sequence, bytes, cx),
            Message::Newest(known) => self.known = self.known.max(known),
            Message::Status { received, missing } => {
                let Some(has) = self.served.get_mut(&from) else { return };
                *has = received.max(*has);
                for sequence in missing.iter() {
                    self.asked.entry(*sequence).or_default().insert(from);
                }
                self.forget();
            }
        }
    }

    fn wake(&mut self, timer: Timer, cx: &mut Cx<'_, Self>) {
        match timer {
            Timer::Status if self.own == 0 => {
                cx.multicast(CONTROL_BYTES, Message::Newest(self.known));
                cx.set_timer(STATUS_EVERY, timer);
            }
            Timer::Status => {
                self.status(cx);
                cx.set_timer(STATUS_EVERY, timer);
            }
            Timer::Repair => {
                self.repair(cx);
                cx.set_timer(STATUS_EVERY, timer);
            }
        }
    }

    fn kind(message: &Message) -> Kind {
        match message {
            Message::Data { again: false, .. } => Kind::Data,
            Message::Data { .. } => Kind::Repair,
            Message::Status { missing, .. } if !missing.is_empty() => Kind::Request,
            Message::Status { .. } | Message::Newest(_) => Kind::Control,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stage::{Costs, Nobody, Stage, Wires};

    const MEMBERS: usize = 40;

    fn stage(loss_ppm: u32) -> Stage<RepairTree> {
        let (least, most) = (Duration::from_micros(50), Duration::from_micros(250));
        let wires = Wires::Flat { least, most, loss_ppm };
        let members = (0..MEMBERS).map(|own| RepairTree::new(own, MEMBERS, 6)).collect();
        Stage::new(members, wires, Costs::default(), 8)
    }

    fn publish(stage: &mut Stage<RepairTree>, messages: u32) -> u64 {
        let mut taken = 0;
        for _ in 0..messages {
            taken += u64::from(stage.publish(0, 500, &mut Nobody));
            stage.run(Duration::from_millis(5), &mut Nobody);
        }
        taken
    }

    #[test]
    fn repair_servers_recover_all_lost_messages_for_their_children() {
        let mut stage = stage(50_000);
        let sent = publish(&mut stage, 1_000);
        stage.run(Duration::from_secs(5), &mut Nobody);
        assert_eq!(sent, 1_000);
        assert!((1..MEMBERS).all(|member| stage.member(member).delivered() == sent));
        // Only servers repair, and they drop messages that all their receivers have.
        assert!((7..MEMBERS).all(|leaf| stage.sent(leaf).repairs == 0));
        assert!((0..7).all(|server| stage.sent(server).repairs > 0));
        assert!((0..MEMBERS).all(|member| stage.member(member).buffered() == 0));
    }

    #[test]
    fn a_repair_server_receives_statuses_only_from_its_children() {
        let mut stage = stage(0);
        publish(&mut stage, 200);
        // Six statuses per 100 ms, for a second, and the sender's announcements.
        let counts = stage.received(1);
        assert!((66..=72).contains(&counts.control), "{counts:?}");
        assert_eq!((counts.requests, counts.repairs), (0, 0));
    }

    #[test]
    fn a_failed_repair_server_stalls_only_its_own_subtree() {
        let mut stage = stage(50_000);
        stage.set_sleep(1, 1_000_000);
        publish(&mut stage, 1_000);
        stage.run(Duration::from_secs(5), &mut Nobody);
        let below = RepairTree::new(1, MEMBERS, 6).children;
        assert!(below.iter().all(|member| stage.member(*member).delivered() < 200));
        assert_eq!(stage.member(8 + 6).delivered(), stage.member(0).delivered(), "another's");
    }
}
