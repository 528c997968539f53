//! The application: it hashes everything that is delivered to it, in order.

use std::collections::BTreeMap;

use spinglass_order::{Generation, Index, MemberIncarnation, MemberIndex, Packets, View};

use super::mix;

/// The state of the test application on one node: its view and a hash of everything delivered to
/// it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct App {
    /// The last entry delivered to the application.
    pub(crate) at: Index,
    pub(crate) generation: Generation,
    pub(crate) view: u64,
    pub(crate) members: Vec<(MemberIndex, MemberIncarnation, bool)>,
    /// A hash of all deliveries.
    pub(crate) hash: u64,
    /// The number of the next packet expected from each sender.
    pub(crate) next: BTreeMap<MemberIncarnation, u64>,
}

impl App {
    fn add(&mut self, word: u64) {
        self.hash = mix(self.hash ^ mix(word));
    }

    fn add_incarnation(&mut self, id: MemberIncarnation) {
        self.add(u64::from(id.member.0[0]) << 32 | id.incarnation.0);
    }

    /// Adds a sender's range of packets to the history hash, as delivered if `is_run` and otherwise
    /// as skipped.
    pub(crate) fn take(
        &mut self,
        at: Index,
        sender: MemberIncarnation,
        packets: Packets,
        is_run: bool,
    ) {
        self.at = at;
        self.add(at.0);
        self.add_incarnation(sender);
        self.add(packets.from);
        self.add(packets.until);
        self.add(is_run.into());
        self.next.insert(sender, packets.until);
    }

    /// Installs a new membership view and adds it to the history hash.
    pub(crate) fn install(&mut self, view: &View) {
        for member in &view.members {
            if !self.members.iter().any(|(index, ..)| *index == member.seat) {
                self.next.insert(member.sender(), member.next);
            }
        }
        self.at = view.at;
        self.generation = view.generation;
        self.view = view.number;
        self.members = members(view);
        self.add(view.at.0);
        self.add(view.number);
        for (index, id, is_keeper) in self.members.clone() {
            self.add(u64::from(index.0) << 1 | u64::from(is_keeper));
            self.add_incarnation(id);
        }
    }
}

/// Returns each member's index, incarnation and voting status, which stay constant during a view.
pub(crate) fn members(view: &View) -> Vec<(MemberIndex, MemberIncarnation, bool)> {
    view.members.iter().map(|member| (member.seat, member.life, member.is_keeper)).collect()
}
