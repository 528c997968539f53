//! Plain push gossip: a member that receives a message for the first time sends it once to a fixed
//! number of random others ("infect and die"; Demers and others, PODC 1987; Kermarrec and others,
//! TPDS 2003). There are no requests and no repairs.

use std::collections::BTreeSet;

use crate::stage::{Cx, Kind, Protocol};

/// The size of a gossip message's header, in bytes.
const HEADER_BYTES: usize = 24;

/// One group member running the push gossip baseline: it forwards each new message once to `fanout`
/// random peers.
#[derive(Debug)]
pub(crate) struct PushGossip {
    members: usize,
    fanout: usize,
    /// The sequence number below which all messages have been received. Later ones are recorded in
    /// `received`.
    before: u64,
    received: BTreeSet<u64>,
    sent: u64,
}

impl PushGossip {
    /// Makes a member of a group of `members` that sends each message to `fanout` others.
    #[must_use]
    pub(crate) const fn new(members: usize, fanout: usize) -> Self {
        Self { members, fanout, before: 0, received: BTreeSet::new(), sent: 0 }
    }

    /// The fanout at which a message reaches all members with probability e^(-e^-c) at any group
    /// size: ln n + c (Kermarrec and others), scaled up to offset the datagram loss rate `loss`.
    #[must_use]
    pub(crate) fn fanout(members: usize, c: f64, loss: f64) -> usize {
        (((members as f64).ln() + c) / (1.0 - loss)).ceil() as usize
    }

    /// Number of messages received.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn delivered(&self) -> u64 {
        self.before + self.received.len() as u64
    }

    fn spread(&self, sequence: u64, bytes: usize, cx: &mut Cx<'_, Self>) {
        let mut whom = BTreeSet::new();
        while whom.len() < self.fanout.min(self.members - 1) {
            let member = cx.rng.index(self.members);
            if member != cx.own && whom.insert(member) {
                cx.send(member, HEADER_BYTES + bytes, (sequence, bytes));
            }
        }
    }

    /// Records a message; returns whether it was new.
    fn note(&mut self, sequence: u64) -> bool {
        let is_new = sequence >= self.before && self.received.insert(sequence);
        while self.received.remove(&self.before) {
            self.before += 1;
        }
        is_new
    }
}

impl Protocol for PushGossip {
    /// A message's number and size.
    type Message = (u64, usize);
    type Timer = ();

    fn start(&mut self, _cx: &mut Cx<'_, Self>) {}

    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
        let sequence = self.sent;
        self.sent += 1;
        self.note(sequence);
        self.spread(sequence, bytes, cx);
        true
    }

    fn hear(&mut self, from: usize, (sequence, bytes): Self::Message, cx: &mut Cx<'_, Self>) {
        if self.note(sequence) {
            cx.deliver(from, sequence);
            self.spread(sequence, bytes, cx);
        }
    }

    fn wake(&mut self, (): (), _cx: &mut Cx<'_, Self>) {}

    fn kind(_message: &Self::Message) -> Kind {
        Kind::Data
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::stage::{Costs, Nobody, Stage, Wires};

    fn reached(members: usize, fanout: usize, messages: u64) -> Vec<u64> {
        let (least, most) = (Duration::from_micros(50), Duration::from_micros(250));
        let wires = Wires::Flat { least, most, loss_ppm: 0 };
        let all = (0..members).map(|_| PushGossip::new(members, fanout)).collect();
        let mut stage = Stage::new(all, wires, Costs::default(), 5);
        for _ in 0..messages {
            stage.publish(0, 100, &mut Nobody);
            stage.run(Duration::from_millis(10), &mut Nobody);
        }
        (0..members).map(|member| stage.member(member).delivered()).collect()
    }

    #[test]
    fn the_fraction_of_members_missed_by_push_gossip_matches_the_epidemic_model() {
        // The share not reached is the solution of s = e^(-f (1 - s)): 6 % at 3, 2 % at 4.
        for (fanout, left) in [(3, 0.0595), (4, 0.0198)] {
            let (members, messages) = (1_000, 100);
            let received: u64 = reached(members, fanout, messages).iter().sum();
            let missed = 1.0 - received as f64 / (members as u64 * messages) as f64;
            assert!((missed - left).abs() < 0.01, "{fanout}: {missed}");
        }
    }

    #[test]
    fn a_logarithmic_fanout_reaches_all_members_as_often_as_predicted() {
        let (members, c) = (200, 1.0_f64);
        let fanout = PushGossip::fanout(members, c, 0.0);
        let all = 200;
        let received = reached(members, fanout, all);
        // The expected number of messages that miss a member; rounding the fan-out up lowers it.
        let missed: u64 = received.iter().map(|it| all - it).sum();
        let expected = all as f64 * (1.0 - (-(-c).exp()).exp());
        assert!((missed as f64) < expected * 1.5, "{missed} of {expected}");
    }
}
