//! Handles the core's outputs: datagrams go to the sockets, events to the subscribers.

use std::borrow::Cow;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_core::internal::{Envelope, HistoryEvent};
use spinglass_core::link::JUMBO_DATAGRAM_BYTES;
use spinglass_core::query::{Answer, QuestionId};
use spinglass_core::{
    Destinations, Event, Gap, Host, MessageBatch, Now, Sighting, Start, TopicId, Transmit,
};

use spinglass_relay::Tunnel;
use tokio::sync::mpsc;
use tokio::sync::mpsc::error::TrySendError;

use crate::net::reply_ports::ReplySockets;
use crate::net::routes::{Hop, Routes};
use crate::net::socket::BatchedSocket;
use crate::net::traffic::Ledger;
use crate::runtime::hub::Hub;
use crate::runtime::task::Ready;
use crate::stats::{RuntimeStats, SocketError};

/// The maximum size of one offloaded send: what UDP's length field allows, headers aside.
const RUN_BYTES_MAX: usize = 65_000;

/// The I/O side of a member: the sockets, relay tunnel and subscriber queues that receive the
/// protocol core's outputs.
#[derive(Debug)]
pub(crate) struct RuntimeHost {
    pub(crate) own: BatchedSocket,
    pub(crate) multicast: Option<BatchedSocket>,
    pub(crate) group: Option<SocketAddr>,
    /// The tunnel through a relay, if there is one.
    pub(crate) tunnel: Option<Tunnel>,
    /// Whether datagrams to members go through the relay.
    pub(crate) by_relay: bool,
    /// Whether datagrams should go through the relay as soon as it is connected.
    pub(crate) wants_relay: bool,
    pub(crate) replies: ReplySockets,
    pub(crate) hub: Hub,
    /// Answers to remote table queries, waiting to be passed to their callers.
    pub(crate) answers: Vec<(QuestionId, Answer)>,
    pub(crate) stats: RuntimeStats,
    pub(crate) traffic: Ledger,
    pub(crate) routes: Routes,
    /// The number of datagrams received directly from the local network addresses of nearby
    /// members.
    pub(crate) local_datagrams: u64,
    /// The channel for trace events (sightings) of sampled messages, if tracing is on.
    pub(crate) tracer: Option<mpsc::Sender<Sighting>>,
    /// The number of destinations that the last transmit reached before it blocked; the retry skips
    /// them.
    reached: usize,
}

impl RuntimeHost {
    pub(crate) fn new(
        own: BatchedSocket,
        multicast: Option<(BatchedSocket, SocketAddr)>,
        replies: ReplySockets,
    ) -> Self {
        let (multicast, group) = multicast.unzip();
        Self {
            own,
            multicast,
            group,
            tunnel: None,
            by_relay: false,
            wants_relay: false,
            replies,
            hub: Hub::default(),
            answers: Vec::new(),
            stats: RuntimeStats::default(),
            traffic: Ledger::default(),
            routes: Routes::default(),
            local_datagrams: 0,
            tracer: None,
            reached: 0,
        }
    }

    /// Switches traffic to the `direct` address, or to the relay if that is `None`, and returns the
    /// address to advertise. If the relay is not connected yet, returns `None` and switches once it
    /// is.
    pub(crate) fn use_path(&mut self, direct: Option<SocketAddr>) -> Option<SocketAddr> {
        self.wants_relay = direct.is_none();
        let address = direct.or_else(|| self.tunnel.as_ref()?.address())?;
        self.by_relay = direct.is_none();
        Some(address)
    }

    /// Replaces the socket that receives IP multicast, and sends multicast through `interface` from
    /// now on.
    pub(crate) fn move_multicast(&mut self, socket: BatchedSocket, interface: Ipv4Addr) {
        match self.own.send_multicast_by(interface) {
            Ok(()) => self.multicast = Some(socket),
            Err(error) => self.stats.count(SocketError::classify(&error), &error),
        }
    }

    /// Reads the sockets that have datagrams, each up to a limit.
    pub(crate) fn read(&mut self, ready: Ready, now: Now) {
        let replies = self.replies.sockets.iter_mut().flatten().filter(|_| ready.replies);
        let own = ready.own.then_some(&mut self.own);
        let multicast = self.multicast.as_mut().filter(|_| ready.multicast);
        for socket in replies.chain(own).chain(multicast) {
            self.stats.receives += 1;
            if let Err(error) = socket.receive() {
                self.stats.count(SocketError::classify(&error), &error);
            }
            if let Some(wait) = socket.wait(Duration::from_millis(now.wall_ms)) {
                self.stats.note_queue_wait(wait);
            }
        }
    }

    /// Whether the last read drained all sockets.
    pub(crate) fn is_emptied(&self) -> bool {
        let replies = self.replies.sockets.iter().flatten();
        replies.chain([&self.own]).chain(&self.multicast).all(BatchedSocket::is_emptied)
    }

    /// Whether the last blocked transmit may be tried again.
    pub(crate) fn poll_writable(&self, cx: &mut Context<'_>) -> Poll<()> {
        let own = self.own.poll_writable(cx).map(drop);
        // Some datagrams are sent from the member's own socket even if it uses the relay.
        match self.tunnel.as_ref().filter(|_| self.by_relay) {
            Some(tunnel) if own.is_ready() => tunnel.poll_room(cx),
            _ => own,
        }
    }

    /// Sends a datagram that does not come from the protocol core to a member's advertised address.
    /// Drops it if the socket or the relay tunnel is full.
    pub(crate) fn send_routed(&mut self, to: SocketAddr, datagram: &[u8]) {
        let reached = std::mem::take(&mut self.reached);
        let _ = self.send_to_members(&[to], datagram.len(), datagram);
        self.reached = reached;
    }

    /// Sends datagrams that do not come from the protocol core by one hop. Drops them likewise.
    pub(crate) fn send_over(
        &mut self,
        hop: Hop,
        target: SocketAddr,
        segment_bytes: usize,
        segments: &[u8],
    ) {
        let _ = self.send_hop(hop, target, segment_bytes, segments);
    }

    /// Sends a datagram from a new port.
    pub(crate) fn send_fresh(&mut self, to: SocketAddr, datagram: &[u8]) {
        self.traffic.sent_to_host(to.ip());
        self.stats.sends += 1;
        if let Err(error) = self.own.send_from_fresh(to, datagram) {
            self.stats.count(SocketError::classify(&error), &error);
        }
    }

    /// Sends a batch of datagrams to `members`: by their routes, or else to their addresses. After
    /// `Break`, the next call resumes where this one stopped.
    fn send_to_members(
        &mut self,
        members: &[SocketAddr],
        segment_bytes: usize,
        segments: &[u8],
    ) -> ControlFlow<()> {
        let is_relayed = self.by_relay && self.tunnel.is_some();
        // The relay makes the copies for these.
        let is_plain = |routes: &Routes, to: SocketAddr| {
            routes.hops(to).is_none_or(|hops| hops == [Hop { to, is_local: false, token: None }])
        };
        for to in members.iter().copied().skip(self.reached) {
            if !is_plain(&self.routes, to) {
                for hop in self.routes.hops(to).unwrap_or_default().to_vec() {
                    self.send_hop(hop, to, segment_bytes, segments)?;
                }
            } else if !is_relayed {
                self.send(to, segment_bytes, segments)?;
            }
            self.reached += 1;
        }
        if is_relayed {
            let plain = members.iter().copied().filter(|to| is_plain(&self.routes, *to));
            self.send_relayed(&plain.collect::<Vec<_>>(), segment_bytes, segments)?;
        }
        self.reached = 0;
        ControlFlow::Continue(())
    }

    /// Sends a batch of datagrams for the member at `target`, in envelopes if `hop` forwards them.
    fn send_hop(
        &mut self,
        hop: Hop,
        target: SocketAddr,
        mut segment_bytes: usize,
        segments: &[u8],
    ) -> ControlFlow<()> {
        let mut segments = Cow::Borrowed(segments);
        if let Some(token) = hop.token {
            let mut envelope = Vec::new();
            Envelope::Request { token, target }.encode(&mut envelope);
            let parts = segments.chunks(segment_bytes.max(1)).flat_map(|it| [&envelope[..], it]);
            segments = parts.collect::<Vec<_>>().concat().into();
            segment_bytes += envelope.len();
        }
        let most = (RUN_BYTES_MAX / segment_bytes.max(1) * segment_bytes).max(segment_bytes).max(1);
        segments.chunks(most).try_for_each(|run| match self.by_relay && !hop.is_local {
            true => self.send_relayed(&[hop.to], segment_bytes, run),
            false => self.send(hop.to, segment_bytes, run),
        })
    }

    fn send_relayed(
        &mut self,
        to: &[SocketAddr],
        segment_bytes: usize,
        segments: &[u8],
    ) -> ControlFlow<()> {
        let Some(tunnel) = self.tunnel.as_ref().filter(|_| !to.is_empty()) else {
            return ControlFlow::Continue(());
        };
        let sent = tunnel.send(to, segment_bytes, segments);
        self.stats.sends += 1;
        self.stats.sends_blocked += u64::from(sent.is_break());
        sent
    }

    /// Sends a batch of datagrams to one address; returns `Break` if the socket is full. Other
    /// errors are only counted: gossip treats them as packet loss.
    fn send(&mut self, to: SocketAddr, segment_bytes: usize, segments: &[u8]) -> ControlFlow<()> {
        // A member's record may claim any address, but the socket can't send to these.
        if to.port() == 0 || to.ip().is_unspecified() {
            self.stats.count(SocketError::Unreachable, &"no address to send to");
            return ControlFlow::Continue(());
        }
        self.traffic.sent_to_host(to.ip());
        // The run fits this limit, unless the system has just refused to offload.
        let most = segment_bytes.saturating_mul(self.own.segments_max()).max(1);
        for part in segments.chunks(most) {
            self.stats.sends += 1;
            match self.own.send(to, segment_bytes, part) {
                Ok(()) => (),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    self.stats.sends_blocked += 1;
                    return ControlFlow::Break(());
                }
                Err(error) => match SocketError::classify(&error) {
                    // A probe has found that the interface has no jumbo frames.
                    SocketError::TooLarge if part.len() == JUMBO_DATAGRAM_BYTES => (),
                    kind => self.stats.count(kind, &error),
                },
            }
        }
        ControlFlow::Continue(())
    }
}

impl AsMut<Hub> for RuntimeHost {
    fn as_mut(&mut self) -> &mut Hub {
        &mut self.hub
    }
}

impl Host for RuntimeHost {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        let bytes = transmit.segment_bytes;
        match &transmit.to {
            Destinations::Members(members) => {
                self.send_to_members(members, bytes, segments)?;
                for to in members {
                    self.traffic.sent(*to, segments.len(), bytes);
                }
                ControlFlow::Continue(())
            }
            Destinations::Own(to) => self.send(*to, bytes, segments),
            Destinations::Fresh(to) => {
                self.send_fresh(*to, segments);
                ControlFlow::Continue(())
            }
            // Even with a relay: members behind the same firewall may receive it.
            Destinations::Multicast => match self.group {
                Some(group) => self.send(group, bytes, segments),
                None => ControlFlow::Continue(()),
            },
        }
    }

    fn deliver(&mut self, event: Event) {
        self.hub.gather(event);
    }

    fn deliver_batch(&mut self, batch: MessageBatch) {
        self.hub.gather_batch(batch);
    }

    fn matched(&mut self, topic: TopicId, text: &Arc<str>) {
        self.hub.meet(topic, text);
    }

    fn match_idle(&mut self, topic: TopicId) {
        self.hub.on_idle(topic);
    }

    fn missed(&mut self, gap: Gap, text: Option<&str>, start: Start) {
        self.hub.on_missed(gap, text, start);
    }

    fn history(&mut self, event: HistoryEvent) {
        self.hub.on_history(event);
    }

    fn answer(&mut self, question: QuestionId, answer: Answer) {
        self.answers.push((question, answer));
    }

    fn sight(&mut self, sighting: Sighting) {
        let queued = self.tracer.as_ref().map(|tracer| tracer.try_send(sighting));
        if let Some(Err(TrySendError::Full(_))) = queued {
            self.stats.sightings_missed += 1;
        }
    }

    fn segments_max(&self) -> usize {
        self.own.segments_max()
    }
}
