//! A node's part in reachability: its address, its questions about that, and answers to others'.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::event::{Destinations, Transmit};
use crate::id::MemberId;
use crate::members::path::{PathAnswer, PathQuestion, Task};
use crate::time::Now;
use crate::wire::frame;
use crate::wire::frame::types::Frame;
use crate::wire::members::path::Intent;
use crate::wire::outbox::Content;

impl Node {
    /// Changes the address at which other members reach this one.
    ///
    /// The member moves to a new sealing key, so that its record is newer than the previous one,
    /// introduces itself to all members again, and issues its row. Others send to the previous
    /// address until they learn of the new one.
    pub(crate) fn set_address(&mut self, now: Now, address: SocketAddr) {
        self.input(now, |node| {
            if !node.has_left && node.identity.address != address {
                node.identity.address = address;
                node.link.renew(&mut *node.crypto);
                node.renew_record();
                node.table.set_address(address);
                // Others may have moved as well, and then the table has no address that works.
                if let Some(responder) = &node.paths.responder {
                    node.table.meet(**responder);
                }
                node.detector.on_moved();
            }
        });
    }

    /// Asks the member at `whom` to report this member's external address, or to test it through a
    /// third member. The request is sent from the host's own socket;
    /// [`path_answer`](Self::path_answer) returns the reply.
    pub(crate) fn ask_path(&mut self, now: Now, whom: SocketAddr, question: PathQuestion) {
        self.input(now, |node| {
            node.paths.ask(question, whom);
            node.outbox.post(None).later(whom, Content::Path(Intent::Ask(question)));
        });
    }

    /// Returns the reply to the last reachability request (`ask_path`), if it has
    /// arrived.
    #[must_use]
    pub const fn path_answer(&self) -> Option<PathAnswer> {
        self.paths.received()
    }

    /// The source address of the last request in which another member asked this one for its
    /// external address.
    #[must_use]
    pub fn path_asker(&self) -> Option<SocketAddr> {
        self.paths.asker.as_deref().copied()
    }

    /// The forwarders of the edge members that this one knows, by those members' addresses.
    pub(crate) fn edges(&self) -> BTreeMap<SocketAddr, Vec<SocketAddr>> {
        self.table.edges(self.members.records())
    }

    pub(super) fn on_path_question(
        &mut self,
        from: MemberId,
        source: SocketAddr,
        question: PathQuestion,
    ) {
        if self.has_left || !self.paths.may_answer() {
            return;
        }
        let number = question.number;
        match question.task {
            Task::Look => {
                self.paths.asker = Some(source.into());
                let answer = PathAnswer { number, is_try: false, address: source };
                self.outbox.post(None).later(source, Content::Path(Intent::Answer(answer)));
            }
            Task::Try => {
                let own = self.own.id();
                let others = self.members().filter(|member| ![own, from].contains(&member.id));
                let others: Vec<_> = others.map(|member| member.address).collect();
                let question = PathQuestion { number, task: Task::Pass(source) };
                if let Some(to) = self.paths.choose(&others) {
                    self.outbox.post(None).later(to, Content::Path(Intent::Ask(question)));
                }
            }
            Task::Pass(address) => {
                let answer = PathAnswer { number, is_try: true, address };
                self.outbox.post(None).later(address, Content::Path(Intent::Answer(answer)));
            }
        }
    }

    pub(super) fn on_path_answer(
        &mut self,
        from: MemberId,
        source: SocketAddr,
        answer: PathAnswer,
    ) {
        if !answer.is_try {
            // A member on two networks may have been asked at an address it does not advertise.
            self.paths.on_answer(answer, Some(source));
            let has_moved = self.table.acquaintances().into_iter().all(|known| known != source);
            if has_moved && self.paths.received() == Some(answer) {
                // If this member has moved too, each would gossip to the other's old address.
                self.table.meet(source);
            }
        }
        let by = self.members.address_of(from);
        self.paths.on_answer(answer, by);
    }

    /// Writes a reachability request or reply with this member's record. Certificates are omitted,
    /// since a reply must not exceed its request; members that lack them ask.
    pub(super) fn write_path(
        &mut self,
        to: SocketAddr,
        intent: Intent,
        buffer: &mut Vec<u8>,
    ) -> Transmit {
        let begun = self.link.begin(true, buffer);
        frame::put_record(|buffer| self.own.encode(buffer), buffer);
        let to = match intent {
            Intent::Ask(question) => {
                Frame::PathQuestion(question).encode(buffer);
                // A question passed on for another member is sent like any datagram.
                match question.task {
                    Task::Look | Task::Try => Destinations::Own(to),
                    Task::Pass(_) => Destinations::Members(alloc::vec![to]),
                }
            }
            Intent::Answer(answer) => {
                Frame::PathAnswer(answer).encode(buffer);
                if answer.is_try {
                    Destinations::Fresh(to)
                } else {
                    Destinations::Members(alloc::vec![to])
                }
            }
        };
        self.link.seal(&begun, buffer, &mut *self.crypto);
        Transmit { to, segment_bytes: buffer.len() }
    }
}
