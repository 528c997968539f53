//! A path's part in backpressure: whether it is full, and the subscribers that lie behind it.

use super::{FLOWS_FULL, FULL_TIME, POLL_TIME, REQUEST_INTERVAL, Report, Window};
use crate::id::StreamId;
use crate::time::Instant;
use crate::transport::bbr::bytes_in;
use crate::transport::{FlowId, Subtree};
use crate::wire::frame::PacketKind;

impl Window {
    /// Whether this path should apply backpressure to a stream: its backlog exceeds `FULL_TIME` of
    /// sending, or too many flows are queued.
    pub(in crate::transport) fn is_full(&self, stream: StreamId, now: Instant) -> bool {
        let backlog = self.queue.backlog(&FlowId::new(stream, PacketKind::Spread));
        let is_crowded = self.queue.flows().len() >= FLOWS_FULL && !stream.topic.is_for_all();
        (backlog > bytes_in(FULL_TIME, self.bbr.bandwidth()) || is_crowded) && !self.is_silent(now)
    }

    /// Whether the path's link has had no room for all its data lately.
    pub(in crate::transport) fn is_saturated(&self, now: Instant) -> bool {
        self.is_congested(now)
            && (self.bbr.is_limiting(now) || !self.queue.is_empty())
            && !self.is_silent(now)
    }

    fn fresh_reports(&self, now: Instant) -> impl DoubleEndedIterator<Item = &Report> {
        let ttl = 2 * (REQUEST_INTERVAL + self.rtt());
        self.reports.iter().filter(move |report| now.since(report.at) < ttl)
    }

    pub(super) fn blocked_reports(&self, now: Instant) -> impl Iterator<Item = &Report> {
        let is_recent = now.since(self.flight.last_sent()) < POLL_TIME;
        self.fresh_reports(now).filter(move |report| is_recent && report.subtree.blocked > 0)
    }

    /// Estimates how many subscribers, at most `most`, get a stream through this path's receiver,
    /// and how many of them are blocked by congestion.
    ///
    /// Without a fresh report, the last one on a stream of the same sender stands in. But a stream
    /// that waits here may have more subscribers than that, and a request will soon ask for them.
    pub(in crate::transport) fn subtree(
        &self,
        stream: StreamId,
        most: u32,
        now: Instant,
    ) -> Subtree {
        let is_similar =
            |it: &&Report| it.stream.sender == stream.sender && !stream.topic.is_for_all();
        let is_waiting = self.queue.flow(&FlowId::new(stream, PacketKind::Spread)).is_some();
        // While other paths hold the stream back, this one carries nothing that renews its count.
        let own = self.reports.iter().find(|it| it.stream == stream);
        let own = own.filter(|it| !is_waiting || now.since(it.at) < POLL_TIME);
        let fresh = self.fresh_reports(now).find(|it| it.stream == stream);
        let fresh = fresh.or_else(|| self.fresh_reports(now).rfind(is_similar));
        let counted = own.or_else(|| fresh.filter(|_| !is_waiting && most > 1));
        let subscribers = counted.map_or(most, |it| it.subtree.subscribers.min(most));
        let blocked = match self.is_full(stream, now) {
            true => subscribers,
            false => fresh.map_or(0, |it| it.subtree.blocked_among(most).min(subscribers)),
        };
        Subtree { subscribers, blocked }
    }
}
