//! A virtually synchronous FIFO multicast, built like Ensemble's stack, with its parameters.
//! Member 0 sends, with a limited window of bytes not acknowledged by all members of the view,
//! and repairs gaps on request. All members suspect one that is silent for too long. A view changes
//! when all remaining members have flushed; nothing is sent until then.
//!
//! Members that go on to the next view first deliver all messages of the old one; a member that
//! lacks some requests them from one that has them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use spinglass_sim::queue::nanos;

use crate::stage::{Cx, Kind, Protocol};

/// The member that publishes.
const SENDER: usize = 0;
/// Bytes of a control message.
const CONTROL_BYTES: usize = 60;
/// The retry interval of a member's request for missing messages.
const NAK_EVERY: Duration = Duration::from_millis(50);
/// The interval at which an acknowledgement is repeated, up to `ACKS_AGAIN` times.
const ACK_EVERY: Duration = Duration::from_millis(50);
const ACKS_AGAIN: u32 = 10;
/// The retry interval of an excluded member's join request, and of the coordinator's flush request.
const AGAIN_EVERY: Duration = Duration::from_millis(500);
/// Most messages sent in answer to one request.
const REPAIRS_MAX: u64 = 32;

/// Flow control, stability and failure detection parameters of the virtual synchrony baseline.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Settings {
    /// The flow control window: the most bytes that the sender may have sent beyond the slowest
    /// member's acknowledgement.
    pub window_bytes: usize,
    /// Bytes received after which a receiver acknowledges.
    pub ack_bytes: usize,
    /// The overhead per message, in bytes, that flow control counts on top of the payload.
    pub overhead_bytes: usize,
    /// Most bytes that the sender's application may have queued.
    pub buffer_bytes: usize,
    /// Time between two stability reports of a member. They let others drop messages that all have,
    /// and reveal losses at the end of a stream.
    pub stability_every: Duration,
    /// Time between two pings of a member.
    pub ping_every: Duration,
    /// Number of missing pings after which a member is suspected.
    pub suspect_after: u32,
}

impl Settings {
    /// Returns the parameters that the Ensemble group communication system uses.
    #[must_use]
    pub const fn ensemble() -> Self {
        Self {
            window_bytes: 50_000,
            ack_bytes: 25_000,
            overhead_bytes: 100,
            buffer_bytes: 50_000,
            stability_every: Duration::from_secs(1),
            ping_every: Duration::from_secs(1),
            suspect_after: 15,
        }
    }
}

/// One numbered membership of the virtually synchronous group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct View {
    /// The view's sequence number, which rises by one with each membership change.
    pub number: u64,
    /// The members in order; the first one is the coordinator.
    pub members: Arc<[usize]>,
    /// Number of messages that all members have when the view begins.
    cut: u64,
    /// A member that has all messages from before this view, so that the others can request those
    /// they lack from it.
    holder: usize,
}

/// The wire messages of the virtual synchrony baseline.
#[derive(Debug, Clone)]
pub enum Message {
    /// A message of the sender's application.
    Data {
        /// The number of the view in which the message is sent.
        view: u64,
        /// The message's number, counted over all views.
        sequence: u64,
        /// The payload size in bytes.
        bytes: usize,
        /// Whether the message is a repair.
        again: bool,
    },
    /// A receiver's flow control acknowledgement, which advances the sender's window.
    Ack {
        /// The number of the acknowledging member's current view.
        view: u64,
        /// The number of bytes that the acknowledging member has consumed in the current membership
        /// view.
        bytes: u64,
    },
    /// Requests missing messages.
    Nak {
        /// The first missing message.
        from: u64,
        /// The exclusive end of the range of missing sequence numbers.
        until: u64,
    },
    /// A periodic stability report of the messages that a member has received, so that others can
    /// drop those that all have.
    Stable {
        /// The number of the reporting member's current view.
        view: u64,
        /// The member has all messages below this number.
        received: u64,
    },
    /// Shows that the member is alive.
    Ping {
        /// The number of the pinging member's current view.
        view: u64,
    },
    /// Reports suspected members.
    Suspect {
        /// The number of the view in which the members are suspected.
        view: u64,
        /// The indices of the members that are suspected of having failed.
        whom: Arc<[usize]>,
    },
    /// Asks all members to stop sending, because the view changes.
    Flush {
        /// The number of the view that this flush ends.
        view: u64,
    },
    /// A member's reply to `Flush`: it has stopped sending, and reports which messages it has.
    Flushed {
        /// The number of the view that the confirmed flush ends.
        view: u64,
        /// The member has all messages below this number.
        received: u64,
    },
    /// Installs the next view.
    Next(View),
    /// A member that was excluded from the view asks to rejoin.
    Join,
}

/// The timers of the virtual synchrony baseline.
#[derive(Debug, Clone, Copy)]
pub enum Timer {
    /// Send a ping, and check for silent members.
    Sweep,
    /// Send a stability report.
    Stability,
    /// Repeat a request for missing messages.
    Nak,
    /// Resend an acknowledgement, unless a newer one was sent. Holds the acknowledged byte count
    /// and the number of repeats left.
    Ack(u64, u32),
    /// Fires when the coordinator should repeat its flush request, or an excluded member its join
    /// request.
    Again,
}

/// One group member running the virtually synchronous FIFO multicast baseline, which is modelled on
/// Ensemble.
#[derive(Debug)]
pub struct VirtualSynchrony {
    own: usize,
    settings: Settings,
    view: View,
    is_outside: bool,
    /// When this member first saw a message from a newer view whose announcement it has not
    /// received.
    newer_since: Option<u64>,
    views: u64,
    last_seen: BTreeMap<usize, u64>,
    suspected: BTreeSet<usize>,
    joiners: BTreeSet<usize>,
    /// Whether sending is stopped until the view changes.
    is_blocked: bool,
    /// While this member coordinates a view change: the members that have confirmed the flush, and
    /// how many messages each has.
    flushed: Option<BTreeMap<usize, u64>>,
    /// The announced next view, whose installation waits until all messages of the current view
    /// have arrived.
    coming: Option<View>,
    /// The sizes of the messages that this member buffers, by sequence number.
    held: BTreeMap<u64, usize>,
    /// All messages below this number have arrived.
    received: u64,
    /// The number after the newest message known to exist.
    known: u64,
    is_asking: bool,
    consumed_bytes: u64,
    acked_bytes: u64,
    /// The sizes of the messages that are queued until the flow control window has room. Used only
    /// at the sender.
    waiting: VecDeque<usize>,
    sent_bytes: u64,
    acks: BTreeMap<usize, u64>,
    /// For each member, the sequence number below which it has all messages, according to its last
    /// stability report.
    stable: BTreeMap<usize, u64>,
}

impl VirtualSynchrony {
    /// Makes a member, in a first view with all members.
    #[must_use]
    pub fn new(own: usize, members: usize, settings: Settings) -> Self {
        let members: Arc<[usize]> = (0..members).collect();
        let mut member = Self {
            own,
            settings,
            view: View { number: 0, members: Arc::clone(&members), cut: 0, holder: SENDER },
            is_outside: false,
            newer_since: None,
            views: 0,
            last_seen: BTreeMap::new(),
            suspected: BTreeSet::new(),
            joiners: BTreeSet::new(),
            is_blocked: false,
            flushed: None,
            coming: None,
            held: BTreeMap::new(),
            received: 0,
            known: 0,
            is_asking: false,
            consumed_bytes: 0,
            acked_bytes: 0,
            waiting: VecDeque::new(),
            sent_bytes: 0,
            acks: BTreeMap::new(),
            stable: BTreeMap::new(),
        };
        member.last_seen = members.iter().map(|member| (*member, 0)).collect();
        member
    }

    /// The member's current view.
    #[must_use]
    pub const fn view(&self) -> &View {
        &self.view
    }

    /// Number of view changes.
    #[must_use]
    pub const fn views(&self) -> u64 {
        self.views
    }

    /// Whether this member has dropped out of the group's view and is trying to rejoin.
    #[must_use]
    pub(crate) const fn is_outside(&self) -> bool {
        self.is_outside
    }

    /// Number of messages held until all members have them.
    #[must_use]
    pub fn buffered(&self) -> usize {
        self.held.len()
    }

    fn others(&self) -> impl Iterator<Item = usize> + '_ {
        self.view.members.iter().copied().filter(|member| *member != self.own)
    }

    // --- sending

    /// Multicasts queued messages while every member's flow control window has room.
    fn pump(&mut self, cx: &mut Cx<'_, Self>) {
        while let Some(bytes) = self.waiting.front().copied() {
            let counted = (bytes + self.settings.overhead_bytes) as u64;
            let least = self.others().map(|member| self.acks.get(&member).copied().unwrap_or(0));
            let unacknowledged = self.sent_bytes - least.min().unwrap_or(self.sent_bytes);
            if self.is_blocked || unacknowledged + counted > self.settings.window_bytes as u64 {
                return;
            }
            self.waiting.pop_front();
            self.sent_bytes += counted;
            let sequence = self.received;
            (self.received, self.known) = (sequence + 1, sequence + 1);
            self.held.insert(sequence, bytes);
            let data = Message::Data { view: self.view.number, sequence, bytes, again: false };
            cx.multicast(CONTROL_BYTES + bytes, data);
        }
    }

    fn repair(&self, to: usize, from: u64, until: u64, cx: &mut Cx<'_, Self>) {
        for (sequence, bytes) in self.held.range(from..until.min(from + REPAIRS_MAX)) {
            let (sequence, bytes, view) = (*sequence, *bytes, self.view.number);
            let data = Message::Data { view, sequence, bytes, again: true };
            cx.send(to, CONTROL_BYTES + bytes, data);
        }
    }

    // --- receiving

    fn take_data(&mut self, sequence: u64, bytes: usize, cx: &mut Cx<'_, Self>) {
        if sequence < self.received || self.held.contains_key(&sequence) {
            return;
        }
        self.held.insert(sequence, bytes);
        self.known = self.known.max(sequence + 1);
        while let Some(bytes) = self.held.get(&self.received) {
            self.consumed_bytes += (bytes + self.settings.overhead_bytes) as u64;
            cx.deliver(SENDER, self.received);
            self.received += 1;
        }
        if self.consumed_bytes >= self.acked_bytes + self.settings.ack_bytes as u64 {
            self.acked_bytes = self.consumed_bytes;
            self.acknowledge(ACKS_AGAIN, cx);
        }
        self.ask_for_missing(cx);
        self.install_if_whole(cx);
    }

    /// Acknowledges the consumed bytes to the sender, and schedules up to `again` repeats, which a
    /// newer acknowledgement cancels.
    fn acknowledge(&self, again: u32, cx: &mut Cx<'_, Self>) {
        let (view, bytes) = (self.view.number, self.acked_bytes);
        cx.send(SENDER, CONTROL_BYTES, Message::Ack { view, bytes });
        if again > 0 {
            cx.set_timer(ACK_EVERY, Timer::Ack(bytes, again));
        }
    }

    /// Requests missing messages, unless a request is already running.
    fn ask_for_missing(&mut self, cx: &mut Cx<'_, Self>) {
        if self.received < self.known && !self.is_asking {
            self.is_asking = true;
            self.nak(cx);
        }
    }

    fn nak(&mut self, cx: &mut Cx<'_, Self>) {
        if self.received >= self.known || self.is_outside {
            self.is_asking = false;
            return;
        }
        let until = self.held.range(self.received..).next().map_or(self.known, |(at, _)| *at);
        let whom = self.coming.as_ref().map_or(SENDER, |view| view.holder);
        cx.send(whom, CONTROL_BYTES, Message::Nak { from: self.received, until });
        cx.set_timer(NAK_EVERY, Timer::Nak);
    }

    /// Drops messages that all members have.
    fn forget_stable(&mut self) {
        let has = |member| self.stable.get(&member).copied().unwrap_or(0);
        let least = self.others().map(has).min().unwrap_or(u64::MAX).min(self.received);
        self.held = self.held.split_off(&least);
    }

    // --- membership

    fn sweep(&mut self, cx: &mut Cx<'_, Self>) {
        cx.set_timer(self.settings.ping_every, Timer::Sweep);
        if self.is_outside {
            return;
        }
        cx.multicast(CONTROL_BYTES, Message::Ping { view: self.view.number });
        let patience = nanos(self.settings.ping_every) * u64::from(self.settings.suspect_after);
        let is_silent = |member: &usize| {
            self.last_seen
                .get(member)
                .is_none_or(|last_seen| cx.now.saturating_sub(*last_seen) > patience)
        };
        let silent: Vec<usize> = self.others().filter(is_silent).collect();
        let is_news = silent.iter().any(|member| !self.suspected.contains(member));
        self.suspected.extend(silent);
        if is_news {
            let whom = self.suspected.iter().copied().collect();
            cx.multicast(CONTROL_BYTES, Message::Suspect { view: self.view.number, whom });
        }
        self.change_view(cx);
    }

    /// Starts or continues a change of the view, if this member is the coordinator.
    fn change_view(&mut self, cx: &mut Cx<'_, Self>) {
        let is_due = !self.suspected.is_empty() || !self.joiners.is_empty();
        let first = self.view.members.iter().find(|member| !self.suspected.contains(member));
        if !is_due || self.is_outside || first != Some(&self.own) {
            return;
        }
        if self.flushed.is_none() {
            self.is_blocked = true;
            self.flushed = Some(BTreeMap::from([(self.own, self.received)]));
            cx.multicast(CONTROL_BYTES, Message::Flush { view: self.view.number });
            cx.set_timer(AGAIN_EVERY, Timer::Again);
        }
        self.finish_change(cx);
    }

    /// Installs the next view once all remaining members have flushed.
    fn finish_change(&mut self, cx: &mut Cx<'_, Self>) {
        let Some(flushed) = &self.flushed else { return };
        let stay = |member: &&usize| !self.suspected.contains(*member);
        let staying: Vec<usize> = self.view.members.iter().filter(stay).copied().collect();
        if !staying.iter().all(|member| flushed.contains_key(member)) {
            return;
        }
        let has = |member: &usize| flushed.get(member).copied().unwrap_or(0);
        let holder = staying.iter().copied().max_by_key(has).unwrap_or(self.own);
        let members: BTreeSet<usize> = staying.into_iter().chain(self.joiners.clone()).collect();
        let view = View {
            number: self.view.number + 1,
            members: members.into_iter().collect(),
            cut: has(&holder),
            holder,
        };
        self.flushed = None;
        cx.multicast(CONTROL_BYTES + 4 * view.members.len(), Message::Next(view.clone()));
        self.on_view(view, cx);
    }

    fn on_view(&mut self, view: View, cx: &mut Cx<'_, Self>) {
        if view.number <= self.view.number && !self.is_outside {
            return;
        }
        if !view.members.contains(&self.own) {
            self.leave(cx);
            return;
        }
        let was_in = !self.is_outside && self.view.number + 1 == view.number;
        if !was_in {
            // A joining member starts with the next message.
            (self.received, self.known) = (view.cut, view.cut);
            self.held.clear();
        }
        self.known = self.known.max(view.cut);
        self.coming = Some(view);
        self.ask_for_missing(cx);
        self.install_if_whole(cx);
    }

    fn install_if_whole(&mut self, cx: &mut Cx<'_, Self>) {
        let Some(view) = self.coming.take_if(|view| self.received >= view.cut) else { return };
        self.view = view;
        self.views += 1;
        (self.is_outside, self.is_blocked, self.flushed) = (false, false, None);
        self.newer_since = None;
        self.last_seen = self.view.members.iter().map(|member| (*member, cx.now)).collect();
        self.suspected.clear();
        self.joiners.clear();
        self.acks.clear();
        self.stable.clear();
        (self.sent_bytes, self.consumed_bytes, self.acked_bytes) = (0, 0, 0);
        self.pump(cx);
    }

    fn leave(&mut self, cx: &mut Cx<'_, Self>) {
        if !self.is_outside {
            (self.is_outside, self.is_blocked, self.flushed, self.coming) =
                (true, true, None, None);
            cx.multicast(CONTROL_BYTES, Message::Join);
            cx.set_timer(AGAIN_EVERY, Timer::Again);
        }
    }

    /// Whether a message belongs to this member's view. Rejoins after having missed a newer view.
    fn is_of_view(&mut self, view: u64, cx: &mut Cx<'_, Self>) -> bool {
        if view > self.view.number && self.coming.is_none() {
            // Messages of a new view may arrive before the view itself.
            let since = *self.newer_since.get_or_insert(cx.now);
            if cx.now - since > nanos(AGAIN_EVERY) {
                self.leave(cx);
            }
        }
        !self.is_outside && view == self.view.number
    }

    fn on_join(&mut self, from: usize, cx: &mut Cx<'_, Self>) {
        if self.is_outside {
            return;
        }
        if self.view.members.contains(&from) && self.view.members.first() == Some(&self.own) {
            // The member missed the current view.
            cx.send(from, CONTROL_BYTES, Message::Next(self.view.clone()));
        } else if !self.view.members.contains(&from) {
            self.joiners.insert(from);
            self.change_view(cx);
        }
    }
}

impl Protocol for VirtualSynchrony {
    type Message = Message;
    type Timer = Timer;

    fn start(&mut self, cx: &mut Cx<'_, Self>) {
        // Random phases, so that members do not all send at once.
        let sweep = cx.rng.below(nanos(self.settings.ping_every).max(1));
        let stability = cx.rng.below(nanos(self.settings.stability_every).max(1));
        cx.set_timer(Duration::from_nanos(sweep), Timer::Sweep);
        cx.set_timer(Duration::from_nanos(stability), Timer::Stability);
    }

    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
        let waiting: usize = self.waiting.iter().sum();
        if waiting + bytes > self.settings.buffer_bytes {
            return false;
        }
        self.waiting.push_back(bytes);
        self.pump(cx);
        true
    }

    fn hear(&mut self, from: usize, message: Message, cx: &mut Cx<'_, Self>) {
        self.last_seen.entry(from).and_modify(|last_seen| *last_seen = cx.now);
        match message {
            Message::Data { view, sequence, bytes, again } => {
                if self.is_of_view(view, cx) || again && self.coming.is_some() {
                    self.take_data(sequence, bytes, cx);
                }
            }
            Message::Ack { view, bytes } if view == self.view.number => {
                let acked = self.acks.entry(from).or_default();
                *acked = bytes.max(*acked);
                self.pump(cx);
            }
            Message::Nak { from: first, until } => self.repair(from, first, until, cx),
            Message::Stable { view, received } => {
                if self.is_of_view(view, cx) {
                    self.stable.insert(from, received);
                    if from == SENDER {
                        self.known = self.known.max(received);
                        self.ask_for_missing(cx);
                    }
                }
            }
            Message::Ping { view } => drop(self.is_of_view(view, cx)),
            Message::Suspect { view, whom } if view == self.view.number => {
                self.suspected.extend(whom.iter().filter(|member| **member != self.own));
                self.change_view(cx);
            }
            Message::Flush { view } if view == self.view.number && !self.is_outside => {
                self.is_blocked = true;
                let flushed = Message::Flushed { view, received: self.received };
                cx.send(from, CONTROL_BYTES, flushed);
            }
            Message::Flushed { view, received } if view == self.view.number => {
                if let Some(flushed) = &mut self.flushed {
                    flushed.insert(from, received);
                }
                self.finish_change(cx);
            }
            Message::Next(view) => self.on_view(view, cx),
            Message::Join => self.on_join(from, cx),
            Message::Ack { .. }
            | Message::Suspect { .. }
            | Message::Flush { .. }
            | Message::Flushed { .. } => (),
        }
    }

    fn wake(&mut self, timer: Timer, cx: &mut Cx<'_, Self>) {
        match timer {
            Timer::Sweep => self.sweep(cx),
            Timer::Nak => self.nak(cx),
            Timer::Ack(bytes, again) => {
                if self.acked_bytes == bytes && !self.is_outside {
                    self.acknowledge(again - 1, cx);
                }
            }
            Timer::Stability => {
                cx.set_timer(self.settings.stability_every, Timer::Stability);
                if !self.is_outside {
                    let (view, received) = (self.view.number, self.received);
                    cx.multicast(CONTROL_BYTES, Message::Stable { view, received });
                    self.forget_stable();
                }
            }
            Timer::Again if self.is_outside => {
                cx.multicast(CONTROL_BYTES, Message::Join);
                cx.set_timer(AGAIN_EVERY, Timer::Again);
            }
            Timer::Again if self.flushed.is_some() => {
                cx.multicast(CONTROL_BYTES, Message::Flush { view: self.view.number });
                cx.set_timer(AGAIN_EVERY, Timer::Again);
            }
            Timer::Again => (),
        }
    }

    fn kind(message: &Message) -> Kind {
        match message {
            Message::Data { again: false, .. } => Kind::Data,
            Message::Data { .. } => Kind::Repair,
            Message::Nak { .. } => Kind::Request,
            _ => Kind::Control,
        }
    }
}
