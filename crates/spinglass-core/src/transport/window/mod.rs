//! The sending side of one path: what may leave now, what waits, and when to ask for an
//! acknowledgment.

mod backpressure;
mod fragments;
mod lag;
mod loss;
mod resend;

use alloc::vec::Vec;
use core::time::Duration;

use super::bbr::{ACK_ALLOWANCE, Bbr, MILLION, bytes_in, time_for};
use super::credit::{CommonLoss, Credit, Loss};
use super::direct_queue::{DirectQueue, Traffic};
use super::flight::{Flight, Sample};
use super::gossip_queue::GossipQueue;
use super::queue::{BURST_BYTES_MAX, FairQueue, FlowId, Limit, Queued};
use super::rtt::{RTT_INITIAL, RTT_LOCAL, RTT_MAX, RTT_WITHOUT_QUEUE};
use super::unconfirmed::Unconfirmed;
use crate::id::StreamId;
use crate::time::Instant;
use crate::wire::frame::{PacketKind, ReplyPort};
use crate::wire::outbox::Envelope;
use crate::wire::transport::{Answer, Subtree};

/// The pacer allows a burst of this much time's worth of data, and drains a queue in steps of
/// `STEP_TIME`.
const BURST_TIME: Duration = Duration::from_millis(10);
const STEP_TIME: Duration = Duration::from_millis(2);
/// The number of acknowledgment requests per congestion window of data. Light traffic sends at most
/// one per `REQUEST_INTERVAL`.
const REQUESTS_PER_WINDOW: u64 = 8;
const REQUESTS_PER_WINDOW_MIN: u64 = 3;
const REQUEST_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum timeout before an acknowledgment request is repeated. It doubles up to
/// [`REQUEST_INTERVAL`].
const RETRY_MIN: Duration = Duration::from_millis(5);
/// How long a path still counts as congested after packets had to queue for it.
const CONGESTION_TTL: Duration = Duration::from_secs(10);
/// The longest wait before a congested path's sent packets are listed in an acknowledgment request,
/// unless a quarter of the round trip is longer.
const LIST_INTERVAL: Duration = Duration::from_millis(100);
/// The fraction of unanswered acknowledgment requests above which a path is lossy. It means 14 %
/// loss each way, or a congested return path.
const LOSSY_PPM: u64 = 260_000;
/// The factor by which the refill of a path's send credit slows while an acknowledgment is overdue.
const OVERDUE_SLOWDOWN: u32 = 8;
/// The bytes of data for each byte of announcements on a saturated path.
const DATA_PER_GOSSIP: u64 = 16;
/// The time without an acknowledgment, on top of four round trips, after which a path counts as
/// unresponsive.
pub(crate) const SILENCE: Duration = Duration::from_secs(1);
/// A path counts as unresponsive only if the probability that ordinary loss explains its missing
/// acknowledgments is below this, in parts per million, or after `RETRIES_CERTAIN` failed requests.
const SILENCE_CHANCE_PPM: u64 = 100;
const RETRIES_CERTAIN: u32 = 12;
/// After this long without an acknowledgment, the peer is presumed absent, and its path no longer
/// counts as evidence about the shared link.
pub(super) const ABSENCE: Duration = RTT_MAX.saturating_mul(2);
/// How long packets stay queued for an unresponsive receiver, which may only be paused.
const SILENT_QUEUE_TIME: Duration = Duration::from_secs(10);
/// A flow whose backlog takes longer than this to send applies backpressure to its publisher.
const FULL_TIME: Duration = Duration::from_millis(25);
/// The number of unicast datagrams that may always be queued for a path, even if sending them takes
/// longer than `FULL_TIME`.
const DIRECT_DATAGRAMS: u64 = 2;
/// The number of datagrams in flight below which urgent packets may be sent without send credit.
const URGENT_DATAGRAMS: u64 = 2;
/// The number of datagrams that a unicast connection may have in flight even if the path's
/// estimated congestion window is smaller.
const CONNECTION_DATAGRAMS: u64 = 5;
/// The number of flows queued for one path at which it applies backpressure to all non-urgent
/// streams.
const FLOWS_FULL: usize = 64;
/// A flow is over its queue limit if its backlog takes longer than this to send, and also exceeds
/// `QUEUE_DATAGRAMS`.
const QUEUE_TIME: Duration = Duration::from_secs(2);
const QUEUE_DATAGRAMS: u64 = 32;
/// The grace period, on top of two round trips, for a publisher to react to backpressure before its
/// excess packets are dropped.
const STOP_TIME: Duration = Duration::from_millis(250);
/// The extra time for which a burst's backlog may grow without drops, since a publisher's send rate
/// ramps up slowly.
const BURST_TIME_MAX: Duration = Duration::from_secs(5);
/// How long, on top of one round trip, a retransmission may stay queued. After that, the receiver
/// asks another member for it.
const REPAIR_TIME: Duration = Duration::from_millis(200);
/// How long after the last data a receiver is still polled about subscribers blocked by congestion.
/// Its report then expires, so that no receiver can stall a publisher forever.
const POLL_TIME: Duration = Duration::from_secs(10);
/// A receiver with blocked subscribers is polled at an interval of the time that they have been
/// blocked, divided by this number.
const POLL_PART: u32 = 8;
/// The idle time after which the congestion state of a path that has carried data is discarded.
pub(super) const PATH_TTL: Duration = Duration::from_secs(60);
/// Maximum number of streams per path for which the receiver's subscriber counts are kept. When
/// full, the oldest report is dropped.
const REPORTS_MAX: usize = FLOWS_FULL;

/// Describes data that was just sent on a path, for congestion accounting.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sent {
    pub(crate) bytes: u64,
    /// The stream to which the sent data belongs, if it consists of forwarded multicast packets.
    pub(crate) stream: Option<StreamId>,
    /// Whether the sent data had to wait in the path's send queue.
    pub(crate) has_waited: bool,
}

/// The properties of a stream's publisher that determine how much of the stream a path may queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Publisher {
    pub(crate) rtt: Duration,
    /// Whether the stream's receivers request every dropped packet again, so that dropping saves no
    /// bandwidth.
    pub(crate) is_reliable: bool,
}

/// A receiver's report of how many subscribers get a stream through it, and how many of them are
/// blocked by congestion.
#[derive(Debug, Clone, Copy)]
struct Report {
    stream: StreamId,
    subtree: Subtree,
    at: Instant,
    /// The time since which every report from the receiver on this stream has shown blocked
    /// subscribers.
    blocked_since: Instant,
}

impl Report {
    /// Returns when to ask the receiver whether its subscribers are still blocked. The interval
    /// grows the longer they have been blocked.
    fn poll_at(&self) -> Instant {
        self.at + (self.at.since(self.blocked_since) / POLL_PART).min(REQUEST_INTERVAL)
    }
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Window {
    datagram: u64,
    bbr: Bbr,
    pub(super) flight: Flight,
    pub(super) credit: Credit,
    loss: Loss,
    /// The bytes of gossip that need no credit, since the member's other paths deliver theirs.
    gossip_advance: u64,
    /// The bytes of data that a saturated path sends before its next announcement.
    data_owed: u64,
    pub(super) gossip: GossipQueue,
    pub(super) queue: FairQueue,
    pub(super) directs: DirectQueue,
    unconfirmed: Unconfirmed,
    fragments: fragments::Record,
    congested_until: Instant,
    lag: lag::Record,
    /// Whether the path has carried data, not only gossip. Acknowledgments are fed to BBR only
    /// then.
    has_data: bool,
    /// Whether the loss across all of this member's non-local paths was high in the last round.
    is_loss_common: bool,
    /// The round trip of the last acknowledgment.
    latest_rtt: Option<Duration>,
    min_rtt: Duration,
    /// The time until which earlier sends have used up the pacing allowance.
    paced_until: Instant,
    /// Whether only pacing holds queued data back. Unused send time is then due to host scheduling,
    /// and may be made up.
    awaits_pacer: bool,
    /// Whether an acknowledgment request is due, but deferred until the paced data before it has
    /// been transmitted.
    owes_request: bool,
    /// The number of acknowledgment requests repeated since the last acknowledgment. `first_retry`
    /// is when the first repeat was sent.
    retries: u32,
    first_retry: Instant,
    /// The fraction of recent acknowledgment requests that went unanswered, in parts per million,
    /// excluding outages.
    unanswered_ppm: u64,
    /// The receiver's latest subscriber counts for each stream, oldest report first.
    reports: Vec<Report>,
    /// The stream whose packets were most recently sent on this path.
    stream: Option<StreamId>,
}

impl Window {
    pub(super) fn new(datagram: u64, common: &CommonLoss, now: Instant) -> Self {
        Self {
            datagram,
            bbr: Bbr::new(datagram, now),
            flight: Flight::new(now),
            credit: Credit::new(datagram, common),
            loss: Loss::default(),
            data_owed: 0,
            gossip_advance: common.gossip_advance(),
            gossip: GossipQueue::default(),
            queue: FairQueue::default(),
            directs: DirectQueue::default(),
            unconfirmed: Unconfirmed::new(datagram),
            fragments: fragments::Record::default(),
            congested_until: Instant::START,
            lag: lag::Record::default(),
            has_data: false,
            is_loss_common: false,
            latest_rtt: None,
            min_rtt: Duration::MAX,
            paced_until: Instant::START,
            awaits_pacer: false,
            owes_request: false,
            retries: 0,
            first_retry: now,
            unanswered_ppm: 0,
            reports: Vec::new(),
            stream: None,
        }
    }

    /// Resets BBR when the path first carries data, and treats the path as idle until then,
    /// regardless of earlier gossip.
    pub(super) fn begin_data(&mut self, now: Instant) {
        if !core::mem::replace(&mut self.has_data, true) {
            self.bbr = Bbr::new(self.datagram, now);
            self.flight.on_sent(0, true, Some(Duration::ZERO), now);
        }
    }

    pub(super) const fn has_data(&self) -> bool {
        self.has_data
    }

    pub(super) const fn controller(&self) -> &Bbr {
        &self.bbr
    }

    /// Sets the estimate of how long the next acknowledgment has waited in this member's own
    /// receive socket.
    pub(super) const fn set_socket_delay(&mut self, delay: Duration) {
        self.bbr.socket_delay = delay;
    }

    pub(super) const fn last_sent(&self) -> Instant {
        self.flight.last_sent()
    }

    pub(super) const fn last_ack(&self) -> Instant {
        self.flight.last_ack()
    }

    pub(super) fn awaits_ack(&self) -> bool {
        self.flight.has_open_request()
    }

    pub(super) fn is_measuring(&self, now: Instant) -> bool {
        self.awaits_ack() && now.since(self.flight.last_request()) < RTT_MAX
    }

    pub(super) fn is_new(&self) -> bool {
        self.bbr.smoothed_rtt().is_none() && !self.flight.has_open_request() && self.retries == 0
    }

    /// Whether the round trip is so short that both ends of the path are probably at the same site.
    pub(super) fn is_short(&self) -> bool {
        self.credit.is_local || self.bbr.min_rtt() <= RTT_WITHOUT_QUEUE
    }

    fn rtt(&self) -> Duration {
        self.bbr.smoothed_rtt().unwrap_or(RTT_INITIAL).min(RTT_MAX)
    }

    /// Returns how many bytes both the congestion window and the send credit allow now. A few
    /// urgent datagrams need no credit.
    fn room(&self) -> u64 {
        let credit = match self.available() {
            0 if self.flight.bytes() < URGENT_DATAGRAMS * self.datagram => {
                self.has_urgent_data().into()
            }
            credit => credit,
        };
        self.bbr.window().saturating_sub(self.flight.bytes()).min(credit)
    }

    fn has_urgent_data(&self) -> bool {
        self.queue.next().is_some_and(is_urgent) || self.directs.is_urgent()
    }

    /// Returns the multicast flow to send next, or `None` if none is queued or a unicast datagram
    /// goes first.
    pub(super) fn next_flow(&self) -> Option<FlowId> {
        self.queue.next().filter(|flow| !self.directs.precedes(is_urgent(*flow)))
    }

    /// Gossip needs credit, but is exempt from BBR's window and pacing. Announcements get no
    /// advance on a lossy path, and little of a saturated one.
    pub(super) fn admits_gossip(&self, gossip: &Envelope) -> bool {
        if !gossip.content.is_announcement() {
            return self.available() > 0;
        }
        let is_saturated = self.has_waiting_data() && self.bbr.is_limiting(self.last_sent());
        let credit = if self.has_loss() { self.credit.available() } else { self.available() };
        credit > 0 && !(is_saturated && self.data_owed > 0)
    }

    /// Dequeues the next gossip message, if the send credit allows it.
    pub(super) fn pop_gossip(&mut self) -> Option<Envelope> {
        self.admits_gossip(self.gossip.first()?).then(|| self.gossip.pop())?
    }

    /// Charges sent gossip to the path's send credit and bytes in flight. Returns whether to attach
    /// an acknowledgment request.
    pub(super) fn on_gossip(&mut self, bytes: u64, now: Instant) -> bool {
        self.flight.on_gossip(bytes);
        self.data_owed = DATA_PER_GOSSIP * bytes;
        self.credit.spend(bytes);
        self.is_request_due(self.credit.available(), REQUESTS_PER_WINDOW_MIN, now)
    }

    fn is_ack_overdue(&self, now: Instant) -> bool {
        let timeout = 2 * self.latest_rtt.unwrap_or(RTT_INITIAL) + RETRY_MIN;
        self.flight.bytes() > 0
            && self.flight.waiting_since().is_some_and(|it| now.since(it) > timeout)
    }

    /// Returns how many bytes the congestion window, send credit and pacing allow now. If positive,
    /// the last datagram may exceed it.
    pub(super) fn allowance(&self, now: Instant) -> u64 {
        let room = self.room();
        let Some(rate) = self.bbr.pacing_rate() else { return room };
        let time = now.since(self.paced_until).min(self.burst_time(rate));
        room.min(bytes_in(time, rate).max(u64::from(!time.is_zero())))
    }

    /// Returns how much unused time at the pacing `rate` may be spent in one burst.
    ///
    /// For a light stream they are a datagram at least, so that its small packets do not wait for
    /// each other. A backlog gets no such minimum, since the shortest queues lose the second of two
    /// datagrams at any rate. But it makes up for a host that has not run: else each sample would
    /// be below the pacing rate, and lower it.
    fn burst_time(&self, rate: u64) -> Duration {
        if self.awaits_pacer {
            ACK_ALLOWANCE
        } else if self.queue.is_empty() {
            BURST_TIME.max(time_for(self.datagram, rate))
        } else {
            BURST_TIME
        }
    }

    pub(super) fn has_waiting_data(&self) -> bool {
        !self.queue.is_empty() || !self.directs.is_empty()
    }

    /// Returns how many more unicast bytes a connection with `in_flight` bytes outstanding could
    /// send now or soon. The extra congestion window meant for bursts on a lightly used path is
    /// excluded, since a connection would fill it permanently.
    pub(super) fn direct_room(&self, traffic: Traffic, in_flight: u64, now: Instant) -> u64 {
        let soon = bytes_in(FULL_TIME, self.bbr.bandwidth()).max(DIRECT_DATAGRAMS * self.datagram);
        let waiting = self.directs.bytes_of(traffic);
        let room = self.allowance(now).saturating_add(soon).saturating_sub(waiting);
        let most = self.bbr.estimated_window().max(CONNECTION_DATAGRAMS * self.datagram);
        room.min(most.saturating_sub(in_flight))
    }

    /// Charges sent data to the path's pacer, congestion window and send credit. Returns whether an
    /// acknowledgment request must follow.
    pub(super) fn on_sent(
        &mut self,
        Sent { bytes, stream, has_waited }: Sent,
        now: Instant,
    ) -> bool {
        if let Some(rate) = self.bbr.pacing_rate() {
            let start = self.paced_until.max(now - self.burst_time(rate));
            self.paced_until = start + time_for(bytes, rate);
        }
        self.lag.on_sent(bytes, now.since(self.last_sent()), now);
        self.flight.on_sent(bytes, !has_waited, self.bbr.smoothed_rtt(), now);
        self.stream = stream.or(self.stream);
        self.data_owed = self.data_owed.saturating_sub(bytes);
        self.credit.spend(bytes);
        self.awaits_pacer &= self.has_waiting_data();
        // A path that keeps up needs fewer samples.
        let parts = if has_waited || self.loses_acks() {
            REQUESTS_PER_WINDOW
        } else {
            REQUESTS_PER_WINDOW_MIN
        };
        let is_due = self.is_request_due(self.available(), parts, now)
            || self.unconfirmed(now).is_some_and(Unconfirmed::fill_request);
        self.owes_request = is_due && self.link_free_at() > now + STEP_TIME && has_waited;
        is_due && !self.owes_request
    }

    pub(super) fn wants_request(&self, now: Instant) -> bool {
        self.owes_request
            || !self.has_waiting_data()
                && now.since(self.flight.last_request()) >= self.list_interval()
                && self.unconfirmed(now).is_some_and(Unconfirmed::has_unlisted)
    }

    fn list_interval(&self) -> Duration {
        LIST_INTERVAL.max(self.rtt() / 4)
    }

    /// Estimates when the data sent so far will have cleared the bottleneck link. An earlier
    /// acknowledgment request would queue behind it, or be dropped.
    fn link_free_at(&self) -> Instant {
        match self.credit.is_local {
            true => Instant::START,
            false => self.paced_until.min(self.flight.last_sent() + ACK_ALLOWANCE),
        }
    }

    /// Whether to request an acknowledgment: since the last request, 1/`parts` of the congestion
    /// window has been sent, or so much that the send credit may run out before the reply.
    fn is_request_due(&self, credit: u64, parts: u64, now: Instant) -> bool {
        let (unrequested, window) = (self.flight.unrequested(), self.bbr.window());
        let is_overdue = now.since(self.flight.last_request()) >= REQUEST_INTERVAL;
        unrequested >= credit.min(self.request_bytes_max())
            || unrequested >= (2 * self.datagram).min(window / 2)
                && (unrequested >= window / parts || is_overdue)
    }

    /// Records a sent acknowledgment request, and picks the stream that it asks about. If no data
    /// was sent since the last request, it prefers a stream with blocked subscribers. Otherwise it
    /// rotates through the queued streams and the last one sent.
    pub(super) fn on_request(&mut self, number: u64, now: Instant) -> Option<StreamId> {
        let is_poll = self.flight.unrequested() == 0;
        let blocked = self.blocked_reports(now).min_by_key(|it| it.poll_at()).filter(|_| is_poll);
        let forwarded = self.queue.flows().filter(|(id, _)| id.kind() == PacketKind::Spread);
        let waiting = forwarded.map(|(id, _)| id.stream).take(FLOWS_FULL).chain(self.stream);
        let reported = |id| self.reports.iter().position(|it| it.stream == id);
        let waiting = waiting.min_by_key(|id| (self.flight.last_naming(*id), reported(*id)));
        let stream = blocked.map(|report| report.stream).or(waiting);
        self.flight.on_request(number, stream, now);
        self.owes_request = false;
        stream
    }

    /// Updates the path's congestion state from an acknowledgment. Returns the sample, and the
    /// number of queued packets dropped as stale after an outage.
    pub(super) fn on_ack(
        &mut self,
        answer: Answer,
        common: &mut CommonLoss,
        now: Instant,
    ) -> Option<(Sample, u64)> {
        let Answer { number, received, subtree, is_busy } = answer;
        // Check for silence first: the acknowledgment resets the retries that show it.
        let (was_silent, last_ack) = (self.is_silent(now), self.last_ack());
        let sample = self.flight.on_ack(number, received, now)?;
        self.fragments.on_sample(&sample);
        self.note_stall(&sample, is_busy, now);
        self.retries = 0;
        self.unconfirmed.relist(|number| self.flight.is_open(number));
        if let Some(stream) = sample.stream {
            let last = self.blocked_reports(now).find(|report| report.stream == stream);
            let blocked_since = last.map_or(now, |report| report.blocked_since);
            self.reports.retain(|report| report.stream != stream);
            self.reports.drain(..self.reports.len().saturating_sub(REPORTS_MAX - 1));
            self.reports.push(Report { stream, subtree, at: now, blocked_since });
        }
        self.latest_rtt = Some(sample.rtt);
        self.min_rtt = self.min_rtt.min(sample.rtt);
        self.credit.is_local |= sample.rtt <= RTT_LOCAL;
        if was_silent {
            self.credit.restart(common);
        } else if self.credit.is_local || is_busy {
            // The loss of a busy host is left to the publishers' pace.
            self.credit.on_ack(&Sample { delivered: sample.acknowledged, ..sample }, common);
        } else {
            self.credit.on_ack(&sample, common);
            common.loss.add(&sample);
        }
        self.loss.fade(now.since(last_ack));
        if !was_silent {
            if !is_busy && !sample.is_uncertain {
                self.loss.add(&sample);
            }
            let outcomes = core::iter::repeat_n(MILLION, sample.unanswered).chain([0]);
            self.unanswered_ppm =
                outcomes.fold(self.unanswered_ppm, |mean, it| (15 * mean + it) / 16);
            // Gossip alone would only spoil the estimates for the next data.
            let is_recent = now.since(self.flight.last_sent()) < POLL_TIME;
            if self.has_data && (is_recent || self.has_waiting_data()) {
                self.bbr.is_loss_benign = self.is_loss_benign();
                self.bbr.on_sample(&sample, is_busy, now);
            }
            return Some((sample, 0));
        }
        // The estimates predate the silence, and the route or the receiver may have changed since.
        (self.bbr, self.paced_until) = (Bbr::new(self.datagram, now), Instant::START);
        // A receiver that was paused answers the old requests. After an outage or a restart it does
        // not, and would take old packets for new ones.
        let was_outage = sample.sent_at >= self.first_retry + SILENCE / 2;
        if was_outage {
            self.unconfirmed.expire(now);
        }
        Some((sample, if was_outage { self.queue.expire(now, now) } else { 0 }))
    }

    pub(super) const fn has_answered(&self) -> bool {
        self.latest_rtt.is_some()
    }

    /// Whether the receiver has acknowledged at least once, and has not since become unresponsive.
    pub(super) fn answers(&self, now: Instant) -> bool {
        self.has_answered() && !self.is_silent(now)
    }

    pub(super) fn is_congested(&self, now: Instant) -> bool {
        now < self.congested_until || self.fills_link(now)
    }

    pub(super) fn is_silent(&self, now: Instant) -> bool {
        self.retries > 0
            && now.since(self.first_retry) >= SILENCE + 4 * self.rtt()
            && !self.does_loss_explain_retries()
    }

    /// Whether packet loss, rather than an outage, could explain all missing acknowledgments.
    fn does_loss_explain_retries(&self) -> bool {
        let chance =
            || (0..=self.retries).fold(MILLION, |it, _| it * self.unanswered_ppm / MILLION);
        self.retries < RETRIES_CERTAIN && chance() >= SILENCE_CHANCE_PPM
    }

    /// Adds a packet to the path's send queue. Returns the number of packets dropped because of
    /// queue limits.
    pub(super) fn push(
        &mut self,
        id: FlowId,
        port: Option<ReplyPort>,
        queued: Queued,
        Publisher { rtt, is_reliable }: Publisher,
    ) -> u64 {
        if id.kind() == PacketKind::Repair && self.resends(id.stream, queued.sequence, queued.since)
        {
            return 0;
        }
        let rate = self.bbr.bandwidth();
        let bytes = if rate == 0 { u64::MAX } else { bytes_in(QUEUE_TIME, rate) };
        let bytes =
            bytes.max(if is_reliable { BURST_BYTES_MAX } else { QUEUE_DATAGRAMS * self.datagram });
        let burst_time = if self.credit.is_local { Duration::ZERO } else { BURST_TIME_MAX };
        if is_reliable && id.kind() == PacketKind::Spread {
            self.queue.expedite(id);
        }
        self.queue.push(id, port, queued, Limit { bytes, grace: STOP_TIME + 2 * rtt, burst_time })
    }

    /// Refills the send credit, updates the loss state and expires queued gossip, `time` after the
    /// last round. Returns whether the path's state is still needed.
    pub(super) fn on_round(&mut self, time: Duration, common: &CommonLoss, now: Instant) -> bool {
        let window = if self.has_data { self.bbr.window() } else { 0 };
        if self.is_starved() && self.shares_link(now) {
            self.credit.persist(time, common);
        }
        // An overdue acknowledgment may mean a full link. Credit that needs no acknowledgment then
        // returns more slowly, or many paths together would keep the link full.
        let time = if self.is_ack_overdue(now) { time / OVERDUE_SLOWDOWN } else { time };
        let has_rested = self.credit.on_round(time, window, common);
        self.is_loss_common = common.is_high();
        self.gossip_advance = common.gossip_advance();
        // A local path shares no link with the others.
        let drops =
            if self.credit.is_local { self.loss.suggests_policer() } else { common.is_notable() };
        if drops || self.queue.bytes() > bytes_in(FULL_TIME, self.bbr.bandwidth()) {
            self.congested_until = now + CONGESTION_TTL;
        }
        self.gossip.expire(now);
        !self.gossip.is_empty()
            || match self.has_data {
                true => now.since(self.last_sent()) < PATH_TTL,
                false => {
                    !has_rested
                        || self.is_measuring(now)
                        || self.has_answered() && now.since(self.last_ack()) < REQUEST_INTERVAL
                }
            }
    }

    /// Drops packets that have been in the path's send queue for too long, and returns their
    /// number.
    pub(super) fn expire(&mut self, now: Instant) -> u64 {
        let repairs = now - (REPAIR_TIME + self.rtt());
        let (forwarded, directs) = match self.is_silent(now) {
            true => (now - SILENT_QUEUE_TIME, repairs),
            false => (Instant::START, repairs - QUEUE_TIME),
        };
        self.directs.expire(directs);
        self.unconfirmed.expire(match self.is_congested(now) {
            true if self.has_answered() => forwarded,
            true => now - SILENT_QUEUE_TIME,
            false => now - (REQUEST_INTERVAL + 2 * self.rtt()),
        });
        self.queue.expire(forwarded, repairs)
    }

    /// Whether the path needs no attention: nothing is queued or awaiting confirmation, and no
    /// downstream subscriber is blocked.
    pub(super) fn is_clear(&self, now: Instant) -> bool {
        !self.has_waiting_data()
            && !self.owes_request
            && (!self.is_far_ahead() || self.is_silent(now))
            && self.unconfirmed(now).is_none()
            && self.gossip.is_empty()
            && self.blocked_reports(now).next().is_none()
    }

    /// Whether this non-local path loses many acknowledgments, or the loss across all paths is
    /// high.
    pub(super) const fn is_lossy(&self) -> bool {
        !self.credit.is_local && (self.is_loss_common || self.unanswered_ppm > LOSSY_PPM)
    }

    /// Whether this path may share a bottleneck link with the member's other non-local paths. Paths
    /// to dead members are excluded, so that they do not slow the others.
    pub(super) fn shares_link(&self, now: Instant) -> bool {
        !self.credit.is_local
            && self.flight.waiting_since().is_none_or(|it| now.since(it) < ABSENCE)
    }

    /// Whether data is queued while the path has no send credit left.
    pub(super) fn is_starved(&self) -> bool {
        self.has_waiting_data() && self.available() == 0
    }

    /// Decides whether a path with pending work should now send data, request an acknowledgment, or
    /// wait.
    pub(super) fn poll(&mut self, now: Instant) -> Step {
        if self.owes_request {
            let at = self.link_free_at();
            return if at <= now { Step::Request } else { Step::Wait(at) };
        }
        let mut ready = None;
        let mut lacks_credit = !self.has_waiting_data() && !self.gossip.is_empty();
        if self.has_waiting_data() {
            let (rate, bytes) = (self.bbr.pacing_rate(), self.queue.bytes() + self.directs.bytes());
            let step = rate.map(|rate| STEP_TIME.min(time_for(bytes, rate)));
            let at = step.map_or(now, |step| self.paced_until + step);
            // Report only a full window to BBR. A wait for credit is no reason to enlarge it.
            if self.flight.bytes() >= self.bbr.window() {
                self.bbr.on_window_full();
            } else if self.room() == 0 {
                lacks_credit = true;
            } else if at <= now {
                let flow = self.next_flow();
                return flow.map_or(Step::SendDirect, |flow| Step::Send(flow, self.allowance(now)));
            } else {
                ready = Some(at);
            }
        }
        self.awaits_pacer = ready.is_some();
        // No data can leave now, so decide when to request an acknowledgment. Only an answer
        // reopens the window, but on a narrow link each request competes with the data.
        let is_open = self.flight.has_open_request();
        let unconfirmed = self.unconfirmed(now);
        // A backlog has requests of its own, and a repeated request lists packets anyway.
        let lists = !self.has_waiting_data()
            && self.retries == 0
            && unconfirmed.is_some_and(|it| it.has_unlisted() || !is_open);
        let wait = match (is_open, self.has_waiting_data(), ready) {
            _ if lists => self.list_interval(),
            // Only the next rounds bring credit.
            _ if lacks_credit && self.flight.is_settled() => {
                return Step::Wait(now + REQUEST_INTERVAL);
            }
            // On a full link, requests must not take the place of what waits.
            _ if lacks_credit && !self.has_waiting_data() => REQUEST_INTERVAL,
            (true, ..) => {
                let rtt = self.bbr.smoothed_rtt().or(self.latest_rtt);
                let first = rtt.map_or(Duration::ZERO, |rtt| rtt + rtt / 2);
                let backoff = first.max(RETRY_MIN) * (1 << self.doublings(now));
                backoff.min(REQUEST_INTERVAL)
            }
            // The window is full, or the last request may have overtaken the data.
            (false, true, None) => Duration::ZERO,
            // The publisher learns from these answers when it may go on.
            (false, ..) => match self.blocked_reports(now).map(Report::poll_at).min() {
                Some(at) => at.since(self.flight.last_request()).max(FULL_TIME / 2),
                None => return Step::Wait(ready.unwrap_or(now + REQUEST_INTERVAL)),
            },
        };
        let due = (self.flight.last_request() + wait).max(self.link_free_at());
        if due <= now {
            self.first_retry = if self.retries == 0 { now } else { self.first_retry };
            self.retries += u32::from(is_open && !lists);
            return Step::Request;
        }
        Step::Wait(ready.map_or(due, |ready| ready.min(due)))
    }
}

fn is_urgent(flow: FlowId) -> bool {
    flow.stream.topic.is_for_all() && flow.kind() == PacketKind::Spread
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    /// The path should send about the given number of bytes from the given queued flow.
    Send(FlowId, u64),
    /// Send the unicast datagram at the front of the path's queue.
    SendDirect,
    /// The path should send an acknowledgment request.
    Request,
    Wait(Instant),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;

    const DATAGRAM: u64 = 1200;

    #[test]
    fn an_idle_path_remembers_the_subscriber_count_that_its_receiver_reported() {
        let (now, mut common, stream) =
            (Instant::START, CommonLoss::default(), StreamId::default());
        let mut window = Window::new(DATAGRAM, &common, now);
        window.on_sent(Sent { bytes: DATAGRAM, stream: Some(stream), has_waited: false }, now);
        window.on_request(0, now);
        let subtree = Subtree { subscribers: 1, blocked: 0 };
        let answer = Answer { number: 0, received: DATAGRAM, subtree, is_busy: false };
        window.on_ack(answer, &mut common, now);
        assert_eq!(window.subtree(stream, 5, now + 2 * POLL_TIME).subscribers, 1);
    }

    /// Simulates a receiver that acknowledges late, out of order or never, and reports arbitrary
    /// byte counts.
    #[test]
    fn arbitrary_acks_never_grow_the_window_by_more_than_was_sent() {
        for seed in 0..200 {
            let (mut rng, mut now) = (Prng::new(seed), Instant::START);
            let mut common = CommonLoss::default();
            let (mut window, mut open) = (Window::new(DATAGRAM, &common, now), Vec::new());
            window.begin_data(now);
            let (mut sent, mut count) = (0, 0_u64);
            for number in 0..2_000 {
                let longest = [10, 1_000, 100_000, 5_000_000][rng.index(4) * rng.index(4) / 3];
                now = now + Duration::from_micros(rng.below(longest));
                let bytes = window.allowance(now).min(50 * DATAGRAM);
                let data = Sent { bytes, stream: None, has_waited: rng.index(4) > 0 };
                sent += bytes;
                if bytes == 0 || window.on_sent(data, now) {
                    window.on_request(number, now);
                    open.push(number);
                }
                if !open.is_empty() && rng.index(3) > 0 {
                    let step = [0, bytes, bytes, rng.next_u64()][rng.index(4)];
                    count = count.wrapping_add(step);
                    let (number, is_busy) =
                        (open.swap_remove(rng.index(open.len())), rng.index(9) == 0);
                    let answer =
                        Answer { number, received: count, subtree: Subtree::default(), is_busy };
                    window.on_ack(answer, &mut common, now);
                }
                window.poll(now);
                let (least, most) = (2 * DATAGRAM, 12 * DATAGRAM + sent);
                assert!((least..=most).contains(&window.bbr.window()), "seed {seed}");
            }
        }
    }
}
