//! A node's part in its paths: acknowledgments, and measurements for the layers above it.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::Node;
use crate::id::MemberId;
use crate::multicast::{Candidate, Cx};
use crate::table::{TableRow, ZonePath};
use crate::time::{Instant, Now};
use crate::transport::{Ack, AckRequest, Answer, PathStats, Rtt, Subtree, cost};
use crate::wire::frame::PacketKind;
use crate::wire::frame::types::Frame;
use crate::wire::origin::Peer;
use crate::wire::outbox::Content;

impl Node {
    /// Probes the path to a member, if its address is known and it was not measured in the last
    /// second. [`rtt`](Self::rtt) has the result once the member has answered.
    pub(crate) fn measure_path(&mut self, now: Now, member: MemberId) {
        self.input(now, |node| {
            if let Some(to) = node.members.address_of(member).filter(|_| member != node.id()) {
                node.path_table.measure(to, now.monotonic, &mut node.outbox.post(None));
            }
        });
    }

    /// The round-trip time to a member, if it has been measured lately.
    #[must_use]
    pub fn rtt(&self, member: MemberId) -> Option<Rtt> {
        self.path_table.rtt(self.members.address_of(member)?)
    }

    /// The round-trip time of the slowest path in use; zero if none has been measured.
    #[must_use]
    pub fn longest_rtt(&self) -> Duration {
        self.path_table.longest()
    }

    /// Whether many paths beyond the local network lose over a quarter of their round trips.
    #[must_use]
    pub fn has_lossy_link(&self) -> bool {
        self.path_table.windows().is_some_and(|windows| windows.has_lossy_link())
    }

    /// Probes a representative of each zone in [`zone_paths`](Self::zone_paths), as far as the
    /// limit of 20 probes a second allows. Those that were measured longest ago come first.
    pub(crate) fn measure_zones(&mut self, now: Now) {
        self.input(now, |node| {
            let silent = node.path_table.unresponsive(now.monotonic);
            let contact = |row: Arc<TableRow>| {
                row.contacts().iter().copied().min_by_key(|contact| silent.contains(contact))
            };
            let mut contacts: Vec<_> = node.other_zones().filter_map(contact).collect();
            contacts.sort_by_key(|to| node.path_table.last_used(*to));
            for to in contacts {
                node.path_table.measure(to, now.monotonic, &mut node.outbox.post(None));
            }
        });
    }

    /// Network statistics of the paths to the other zones in this member's tables: its sibling
    /// regions, and the larger zones that contain the rest.
    #[must_use]
    pub fn zone_paths(&self, now: Now) -> Vec<(ZonePath, PathStats)> {
        let path = |row: Arc<TableRow>| {
            let stats = self.path_table.stats(row.contacts(), now.monotonic);
            Some((row.zone().child(row.name()).ok()?, stats))
        };
        self.other_zones().filter_map(path).collect()
    }

    pub(super) fn other_zones(&self) -> impl Iterator<Item = Arc<TableRow>> {
        let tables = self.table.zones_above();
        tables.flat_map(|(children, own)| children.filter(move |row| row.key() != own))
    }

    /// Runs the per-round upkeep of path measurements and congestion windows, and counts dropped
    /// packets.
    pub(super) fn on_transport_round(&mut self, now: Instant) {
        let dropped = self.path_table.windows_mut().map_or(0, |windows| windows.take_dropped());
        if dropped > 0 {
            self.multicast.limit_stats_mut().packets_dropped += dropped;
        }
        self.note_socket_state();
        let pace = &self.multicast.pace;
        let is_overloaded = pace.is_recovering() || pace.overload.is_busy();
        self.path_table.on_round(self.multicast.has_any_part(), is_overloaded, now);
    }

    /// Returns how many copies of this member's packets are queued on congested paths or await an
    /// acknowledgment there.
    #[must_use]
    pub fn queued_packets(&self) -> usize {
        let Some(windows) = self.path_table.windows() else { return 0 };
        let waiting = windows.flows().filter(|(_, id, _)| id.stream.sender == self.id());
        waiting.map(|(.., flow)| flow.packets.len()).sum::<usize>()
            + windows.unconfirmed_streams().filter(|it| it.sender == self.id()).count()
    }

    /// The largest backlog in bytes of this member's packets for any one responsive peer. Topics
    /// whose subscribers fetch what they miss do not count.
    #[must_use]
    pub fn queued_bytes(&self, now: Instant) -> usize {
        let Some(windows) = self.path_table.windows() else { return 0 };
        let mut bytes = BTreeMap::<SocketAddr, usize>::new();
        for (to, id, flow) in windows.flows() {
            let is_own = id.stream.sender == self.id() && id.kind() == PacketKind::Spread;
            if is_own && !self.multicast.skips_stale(id.stream.topic) && windows.answers(to, now) {
                *bytes.entry(to).or_default() += flow.bytes() as usize;
            }
        }
        bytes.into_values().max().unwrap_or(0)
    }

    /// Adds a request for an acknowledgment to the frames in `buffer`. If they would exceed
    /// `limit`, returns it as a message of its own.
    pub(super) fn attach_ack_request(
        &mut self,
        to: SocketAddr,
        limit: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Content> {
        let end = buffer.len();
        self.write_ack_request(to, true, now, buffer);
        (buffer.len() > limit).then(|| Content::Frames { bytes: buffer.split_off(end), asks: true })
    }

    pub(super) fn write_ack_request(
        &mut self,
        to: SocketAddr,
        is_attached: bool,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) {
        let request = windows!(self).on_request(to, is_attached, now);
        self.path_table.find_local(to);
        let cx = &cx!(self, now);
        let stream = request.stream.map(|id| (id, self.multicast.delay(id, to, cx)));
        Frame::AckRequest(AckRequest { number: request.number, stream, runs: request.runs })
            .encode(buffer);
    }

    /// Replies to an acknowledgment request with the bytes received and the packets missing.
    /// `pending`: packets that came before it and are not counted yet.
    pub(super) fn on_ack_request(
        &mut self,
        from: &Peer,
        request: &AckRequest,
        pending: &[Candidate<'_>],
        now: Instant,
    ) {
        let pending = pending.iter().filter(|candidate| candidate.hop.from == from.id);
        let received = windows!(self).received(from.id, now) + total_cost(pending.clone());
        let is_uplink_full = windows!(self).is_uplink_full(now);
        let cx = &mut cx!(self, now, Some(from));
        let subtree = request.stream.map(|(id, delay)| {
            self.multicast.on_delay(id, from.id, delay);
            self.multicast.subtree(id, cx)
        });
        let (subtree, is_busy) =
            (subtree.unwrap_or_default(), self.multicast.pace.overload.is_busy());
        let delay = request.stream.map(|(_, delay)| delay).unwrap_or_default();
        let invites_fragments = self.multicast.invites_fragments();
        let missing = request.runs.iter().map(|run| {
            let headers = pending.clone().map(|candidate| &candidate.packet.header);
            let arrived = headers
                .filter(|it| run.sequences().contains(&it.sequence.0) && it.stream == run.stream);
            let missing = self.multicast.on_forwarded_run(*run, from.id, delay, cx);
            arrived.fold(missing, |missing, it| missing & !(1 << (it.sequence.0 - run.first)))
        });
        let ack = Ack {
            number: request.number,
            received,
            subtree,
            is_busy,
            invites_fragments,
            is_uplink_full,
            missing: missing.collect(),
        };
        cx.outbox.send(from.address, &[Frame::Ack(ack)]);
    }

    pub(super) fn on_ack_frame(&mut self, from: &Peer, ack: &Ack, now: Instant) {
        let Ack { number, received, subtree, is_busy, .. } = *ack;
        self.members.note_answer(from.address, now);
        if let Some(windows) = self.path_table.windows_mut() {
            let named = windows.named_stream(from.address, number);
            if let Some(stream) = named.filter(|_| subtree != Subtree::UNKNOWN) {
                self.members.confirm_introduction(from.address, stream.sender, now);
            }
            windows.on_invitation(from.address, number, ack.invites_fragments);
            windows.on_link_report(from.address, number, ack.is_uplink_full, now);
            windows.resend(from.address, number, &ack.missing, now);
        }
        let is_busy = is_busy || self.multicast.pace.overload.is_busy();
        let answer = Answer { number, received, subtree, is_busy };
        self.note_socket_state();
        self.path_table.on_ack(from.address, answer, now);
    }

    /// Informs congestion control whether this member's own socket has a backlog, which may delay
    /// acknowledgments.
    pub(super) fn note_socket_state(&mut self) {
        if let Some(windows) = self.path_table.windows_mut() {
            windows.set_busy_since(self.multicast.pace.overload.busy_since());
        }
    }

    /// Adds a batch of packets to the per-peer received byte counts that acknowledgments report.
    pub(super) fn count_received(&mut self, candidates: &[Candidate<'_>]) {
        let Some(windows) = self.path_table.windows_mut() else { return };
        for run in candidates.chunk_by(|a, b| a.hop.from == b.hop.from) {
            if let Some(it) = run.first() {
                windows.on_received(it.hop.from, total_cost(run.iter()));
            }
        }
    }
}

fn total_cost<'a>(candidates: impl Iterator<Item = &'a Candidate<'a>>) -> u64 {
    candidates.map(|candidate| cost(candidate.packet.bytes.len())).sum()
}
