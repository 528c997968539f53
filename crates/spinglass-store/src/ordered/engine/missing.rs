//! Fetches the payloads that the log refers to and the multicast has lost, and serves them.
//!
//! The answer to a call is a list of `number u64, length u32, payload`, little-endian.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use spinglass_core::MESSAGE_BYTES_MAX;
use spinglass_order::message::To;
use spinglass_order::{Input, MemberId, MemberIncarnation, Packets};

use super::{Engine, Fetch, SLOW_BYTE_TIME, holders, sent_by};
use crate::ordered::control::ControlMessage;
use crate::ordered::over_topics::{LARGE_ANSWER_BYTES, Request};
use crate::ordered::payloads::Run;
use crate::ordered::snapshot_transfer::core_id;
use spinglass_node::connection::CallError;

/// The least time that a member gets to send payloads before another one is asked.
const ANSWER_TIME: Duration = Duration::from_millis(300);
/// The maximum number of times that an unresponsive member is asked for missing payloads.
const QUESTIONS_MAX: u8 = 3;
/// The maximum number of superseded payload requests whose responses are still accepted.
const SUPERSEDED_MAX: usize = 8;
/// The size limit of one response with missing payloads, which only a single payload may exceed.
/// The requester asks again for the rest.
pub(super) const ANSWER_BYTES: usize = 1 << 20;
const ENTRY_HEADER_BYTES: usize = 12;

#[derive(Debug, Default)]
pub(super) struct Missing {
    lacking: Option<Lacking>,
    /// Earlier payload requests whose responses are still accepted. A response's first message
    /// often triggers a request for another sender's payloads while the rest is still needed.
    superseded: VecDeque<(MemberIncarnation, Packets)>,
    /// The payload fetches in flight, each identified by the publisher and the first requested
    /// message number.
    calls: Vec<(MemberIncarnation, u64)>,
    /// The member that last sent missing payloads.
    supplier: Option<MemberId>,
}

/// The state of fetching one sender's range of payloads that the log refers to and this member
/// lacks.
#[derive(Debug)]
struct Lacking {
    sender: MemberIncarnation,
    packets: Packets,
    /// A stack of members to ask for the missing payloads, each with the number of times that it
    /// was already asked.
    others: Vec<(MemberIncarnation, u8)>,
    /// The member most recently asked for the missing payloads, and how many times it has been
    /// asked.
    asked: Option<(MemberIncarnation, u8)>,
    /// The first payload that was requested from the member in `asked`.
    first: u64,
    deadline: Duration,
}

impl Missing {
    /// When to request the missing payloads again. `None` if none are missing or a call is in
    /// flight, since calls have their own timeout.
    pub(super) fn deadline(&self) -> Option<Duration> {
        let is_called = |it: &&Lacking| self.calls.contains(&(it.sender, it.first));
        self.lacking.as_ref().filter(|it| !is_called(it)).map(|it| it.deadline)
    }

    fn current(&mut self, sender: MemberIncarnation, first: u64) -> Option<&mut Lacking> {
        self.lacking.as_mut().filter(|it| (it.sender, it.first) == (sender, first))
    }
}

impl Engine {
    pub(super) fn want_payloads(
        &mut self,
        now: Duration,
        sender: MemberIncarnation,
        packets: Packets,
    ) {
        let (protocol, missing) = (self.member.protocol(), &mut self.missing);
        let (own, latest) = (protocol.own(), protocol.latest());
        // Only its former keepers may have what precedes a view that is not committed.
        let outgoing = latest.outgoing.iter().filter(|_| latest.since > protocol.committed());
        let outgoing = outgoing.copied().filter(|peer| holders(latest).all(|it| it.life != *peer));
        let others = outgoing.chain(holders(latest).map(|member| member.life));
        let mut others: Vec<(MemberIncarnation, u8)> =
            others.filter(|it| *it != own).map(|it| (it, 0)).collect();
        // Keepers have them for certain, so they are asked first. Some may be down.
        others.sort_by_key(|(it, _)| (latest.is_keeper(*it), Some(it.member) == missing.supplier));
        let (asked, first, deadline) = (None, packets.from, now);
        let lacking = Lacking { sender, packets, others, asked, first, deadline };
        if let Some(earlier) = missing.lacking.replace(lacking) {
            missing.superseded.push_front((earlier.sender, earlier.packets));
            missing.superseded.truncate(SUPERSEDED_MAX);
        }
        self.ask_next(now);
    }

    pub(super) fn is_lacking(&self, sender: MemberIncarnation, packets: Packets) -> bool {
        let is_it = |it: &Lacking| it.sender == sender && it.packets.overlaps(packets);
        let was_requested =
            |it: &(MemberIncarnation, Packets)| it.0 == sender && it.1.overlaps(packets);
        let delivered = sent_by(self.member.protocol().delivered(), sender).map_or(0, |it| it.next);
        self.missing.lacking.as_ref().is_some_and(is_it)
            || packets.from >= delivered && self.missing.superseded.iter().any(was_requested)
    }

    /// Whether `sender`'s payload `number` was requested. If so, remembers `from` as the preferred
    /// source for later requests.
    pub(super) fn accepts(
        &mut self,
        from: MemberIncarnation,
        sender: MemberIncarnation,
        number: u64,
    ) -> bool {
        let packets = Packets { from: number, until: number.saturating_add(1) };
        let is_lacking = self.is_lacking(sender, packets);
        if is_lacking {
            self.missing.supplier = Some(from.member);
        }
        is_lacking
    }

    pub(super) fn on_fetched_payloads(
        &mut self,
        now: Duration,
        from: MemberIncarnation,
        sender: MemberIncarnation,
        packets: Packets,
        result: Result<Bytes, CallError>,
    ) {
        // It counts as open while its payloads are taken, so that none is asked for again.
        let mut answer = result.clone().unwrap_or_default();
        let mut runs = Vec::new();
        while let Some((number, payload)) = next_entry(&mut answer) {
            if self.accepts(from, sender, number) {
                Run::add(&mut runs, sender, number, payload);
            }
        }
        if !runs.is_empty() {
            self.take_payloads(now, runs, true);
        }
        self.missing.calls.retain(|it| *it != (sender, packets.from));
        let deadline = now + ANSWER_TIME.max(self.response_timeout());
        match (result, self.missing.current(sender, packets.from)) {
            (Ok(_), _) => self.on_end(now, from, sender, packets),
            (Err(CallError::Unavailable), Some(lacking)) => {
                lacking.deadline = deadline;
                self.controls.push_back((To::One(from), ControlMessage::Lacks(sender, packets)));
            }
            (Err(_), _) => (),
        }
    }

    /// Requests the payloads still missing after a response ends: from the same member if it
    /// supplied some, otherwise from the next one.
    pub(super) fn on_end(
        &mut self,
        now: Duration,
        from: MemberIncarnation,
        sender: MemberIncarnation,
        packets: Packets,
    ) {
        self.missing.superseded.retain(|it| (it.0, it.1.until) != (sender, packets.until));
        let Some(lacking) = self.missing.current(sender, packets.from) else { return };
        lacking.others.extend(lacking.asked.take());
        lacking.others.retain(|(peer, _)| peer.member != from.member);
        if self.payloads.first_missing(sender, packets) > packets.from {
            lacking.others.push((from, 0));
        }
        self.ask_next(now);
    }

    /// Requests the missing payloads from the next member, or reports them unavailable if none is
    /// left. An unresponsive member is retried after the others.
    pub(super) fn ask_next(&mut self, now: Duration) {
        let deadline = now + ANSWER_TIME.max(self.response_timeout());
        let Missing { lacking: Some(lacking), calls, .. } = &mut self.missing else { return };
        let (sender, packets) = (lacking.sender, lacking.packets);
        // Only some of them fit into one response.
        let mut rest = Packets { from: self.payloads.first_missing(sender, packets), ..packets };
        if rest.from > packets.from {
            // The protocol merges gaps when there are many, and so may want payloads that are here.
            let packets = Packets { until: rest.from, ..packets };
            let _ = self.member.handle(now, Input::Fetched { sender, packets });
        }
        if rest.is_empty() {
            self.missing.lacking = None;
            return;
        }
        (lacking.first, lacking.deadline) = (rest.from, deadline);
        // Copies would only take the link from the originals. Only a later message shows a loss.
        if self.paths.arriving.contains(&core_id(sender)) {
            let later = self.payloads.some(sender, Packets { until: u64::MAX, ..rest }).next();
            let Some((later, _)) = later else { return };
            rest.until = rest.until.min(later);
        }
        let is_called = calls.contains(&(sender, rest.from)) || calls.len() > SUPERSEDED_MAX;
        if is_called || self.responses.is_announced(now, (sender, rest.from)) {
            return;
        }
        let silent = lacking.asked.take().filter(|(_, times)| *times < QUESTIONS_MAX);
        if let Some(silent) = silent {
            lacking.others.insert(0, silent);
        }
        if let Some((to, times)) = lacking.others.pop() {
            lacking.asked = Some((to, times + 1));
            calls.push((sender, rest.from));
            self.fetches.push_back(Fetch {
                to,
                request: ControlMessage::Lacks(sender, rest),
                answer_bytes_max: MESSAGE_BYTES_MAX + ENTRY_HEADER_BYTES,
                patience: ANSWER_TIME,
            });
            return;
        }
        self.missing.lacking = None;
        self.handle_inputs(now, [Input::Unfetched { sender, packets }]);
    }

    /// Returns the locally held payloads of `sender` in the range `packets`, in order, up to the
    /// size limit of one response.
    fn first_payloads(&self, sender: MemberIncarnation, packets: Packets) -> Vec<(u64, Bytes)> {
        let mut total = 0;
        let fits = |(_, bytes): &(u64, Bytes)| {
            let is_first = total == 0;
            total += ENTRY_HEADER_BYTES + bytes.len();
            is_first || total <= ANSWER_BYTES
        };
        self.payloads.some(sender, packets).take_while(fits).collect()
    }

    /// Whether the first payload of the requested range is held locally. Later ones are useless to
    /// the requester without it.
    fn has_first(&self, sender: MemberIncarnation, packets: Packets) -> bool {
        self.payloads.some(sender, packets).next().is_some_and(|(it, _)| it == packets.from)
    }

    pub(super) fn serve_payloads(&self, sender: MemberIncarnation, packets: Packets) -> Bytes {
        let mut answer = BytesMut::new();
        if self.has_first(sender, packets) {
            for (number, payload) in self.first_payloads(sender, packets) {
                answer.put_u64_le(number);
                answer.put_u32_le(payload.len() as u32);
                answer.put_slice(&payload);
            }
        }
        answer.freeze()
    }

    /// Answers a request for missing payloads that arrived as a topic control message instead of
    /// over a connection.
    pub(super) fn respond(
        &mut self,
        now: Duration,
        to: MemberIncarnation,
        sender: MemberIncarnation,
        packets: Packets,
    ) {
        let request = Request { from: to, first: (sender, packets.from) };
        let start = self.controls.len();
        if !self.responses.admit(now, request) {
            return;
        }
        let has_first = self.has_first(sender, packets);
        let bytes = if has_first { self.send_payloads(to, sender, packets) } else { 0 };
        if bytes > LARGE_ANSWER_BYTES {
            self.responses.on_large_sent(now, request);
            let ms = (SLOW_BYTE_TIME * bytes.min(ANSWER_BYTES) as u32).as_millis() as u32;
            self.controls.insert(start, (To::One(to), ControlMessage::Wait(sender, packets, ms)));
        }
        self.controls.push_back((To::One(to), ControlMessage::End(sender, packets)));
    }

    /// Queues up to one response's worth of the requested payloads as control messages to `to`.
    /// Returns their total bytes.
    pub(super) fn send_payloads(
        &mut self,
        to: MemberIncarnation,
        sender: MemberIncarnation,
        packets: Packets,
    ) -> usize {
        let mut total = 0;
        for (number, bytes) in self.first_payloads(sender, packets) {
            total += bytes.len();
            self.controls.push_back((To::One(to), ControlMessage::Payload(sender, number, bytes)));
        }
        total
    }
}

fn next_entry(answer: &mut Bytes) -> Option<(u64, Bytes)> {
    let (number, length) = (answer.try_get_u64_le().ok()?, answer.try_get_u32_le().ok()? as usize);
    // A copy, so that one payload that is held does not keep the whole answer in memory.
    let payload = Bytes::copy_from_slice(answer.get(..length)?);
    answer.advance(length);
    Some((number, payload))
}
