//! The one way to drive a node, shared by the simulator and the runtime, so that both empty it in
//! the same order and a recording of one replays in the other.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::{NonZeroU16, NonZeroU32};
use core::ops::ControlFlow;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Value};

use crate::config::{Keep, Security, Start};
use crate::error::DirectiveError;
use crate::error::{NodeError, PublishError};
use crate::event::{Datagram, Destinations, Event, Gap, Transmit};
use crate::id::{MemberId, TopicId};
use crate::interest::pattern::{Pattern, PatternError};
use crate::interest::share::Rating;
use crate::members::path::PathQuestion;
use crate::message::draft::Draft;
use crate::multicast::history::HistoryEvent;
use crate::multicast::{MatchChange, MessageBatch};
use crate::node::Node;
use crate::node::call::Call;
use crate::node::record::{Entry, Recorder, VERSION};
use crate::node::transmit::RUN_BYTES_MAX;
use crate::security::directives::NewDirective;
use crate::security::trust::Denied;
use crate::table::object::{ObjectError, ObjectName};
use crate::table::query::{Answer, AskError, Question, QuestionId};
use crate::table::{NewFunction, SetError, ZonePath};
use crate::time::{Instant, Now};
use crate::trace::Sighting;

/// The runtime or simulator that sends a node's datagrams and receives its events.
pub trait Host {
    /// Sends `segments` as a batch of datagrams of `transmit.segment_bytes` each. `Break` means
    /// that the socket is full: the batch is offered again at the next drain.
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()>;

    /// Hands one event to the application.
    fn deliver(&mut self, event: Event);

    /// Hands several messages to the application.
    fn deliver_batch(&mut self, batch: MessageBatch) {
        for message in batch {
            self.deliver(Event::Message(message));
        }
    }

    /// Called when a topic matches a wildcard subscription, before its first message: see
    /// `Node::poll_matched`. Recordings omit it.
    fn matched(&mut self, _topic: TopicId, _text: &Arc<str>) {}

    /// Notes that a matched topic has no stream left. Its last events may follow in the same drain,
    /// and it is [matched](Self::matched) again before any later one.
    fn match_idle(&mut self, _topic: TopicId) {}

    /// Called for packets lost before their topic was matched, with its name if known. It affects
    /// each pattern that may match; with [`Start::Buffered`], only those that want retained
    /// messages.
    fn missed(&mut self, _gap: Gap, _text: Option<&str>, _start: Start) {}

    /// Called between events, on a node that [keeps a history](Node::keep_history). Recordings omit
    /// it.
    #[doc(hidden)]
    fn history(&mut self, _event: HistoryEvent) {}

    /// Called with the result of a distributed query that the host started.
    fn answer(&mut self, _question: QuestionId, _answer: Answer) {}

    /// Called with a trace event of a sampled message: see [`Node::follow_messages`]. Recordings
    /// omit it.
    fn sight(&mut self, _sighting: Sighting) {}

    /// Maximum number of datagrams per transmit: as many as the socket's segmentation offload
    /// takes.
    fn segments_max(&self) -> usize;
}

/// Wraps a node to pass it inputs, drain its outputs in a fixed order, and optionally record both
/// for replay.
///
/// After every call, or every batch of calls made at one instant, empty it with
/// [`drain`](Self::drain).
#[derive(Debug)]
pub struct Driver {
    node: Node,
    /// The last batch of outgoing datagrams, kept while the host's socket is full.
    segments: Vec<u8>,
    refused: Option<Transmit>,
    /// The batch after `segments`, if it was polled and could not join them.
    ahead: Option<Box<(Transmit, Vec<u8>)>>,
    recorder: Option<Box<dyn Recorder>>,
}

impl Driver {
    /// Creates a driver for `node` that records nothing.
    #[must_use]
    pub fn new(node: Node) -> Self {
        Self { node, segments: Vec::new(), refused: None, ahead: None, recorder: None }
    }

    /// Drives `node` and records every call. The recording starts with the making of the node, so
    /// the node must not have been used before.
    #[must_use]
    pub fn recorded(node: Node, mut recorder: Box<dyn Recorder>) -> Self {
        recorder.record(&Entry::Version(VERSION.into()));
        recorder.record(&node.beginnings());
        Self { recorder: Some(recorder), ..Self::new(node) }
    }

    /// Returns the wrapped node for read-only access.
    #[must_use]
    pub const fn node(&self) -> &Node {
        &self.node
    }

    /// The node, to set up before its first input. Changes made here are not recorded.
    #[must_use]
    pub const fn node_mut(&mut self) -> &mut Node {
        &mut self.node
    }

    /// Passes received datagrams to the node in arrival order, recording them if a recorder is set.
    pub fn handle_datagrams(&mut self, now: Now, batch: &mut [Datagram<'_>]) {
        let now = self.node.date(now);
        if let Some(recorder) = &mut self.recorder {
            recorder.record(&Entry::datagrams(now, batch));
        }
        self.node.handle_datagrams(now, batch);
    }

    /// Reports that the host has read all that its sockets held. Call it before handing over the
    /// datagrams that were read last, and not more often than every 10 ms. A member whose host
    /// never calls it counts as one that keeps up.
    pub fn emptied(&mut self, now: Now) {
        self.call(now, Call::Emptied);
    }

    /// Runs the timers that are due.
    pub fn handle_timeout(&mut self, now: Now) {
        let now = self.node.date(now);
        self.record(&Entry::Timeout { now });
        self.node.handle_timeout(now);
    }

    /// Records and executes an API call on the node, discarding its result. Calls with a result
    /// also have their own methods.
    pub fn call(&mut self, now: Now, call: Call<'_>) {
        let now = self.note(now, || call.clone());
        call.make(&mut self.node, now);
    }

    /// Registers a topic name and returns its id: see [`Node::topic`].
    pub fn topic(&mut self, text: &str) -> TopicId {
        if self.recorder.is_some() {
            self.record(&Entry::Topic(text.into()));
        }
        self.node.topic(text)
    }

    /// Lets the node forget a topic name that the application no longer uses: see
    /// `Node::release_topic`.
    pub fn release_topic(&mut self, now: Now, topic: TopicId) {
        self.call(now, Call::ReleaseTopic { topic });
    }

    /// Ends a subscription: see `Node::unsubscribe`.
    pub fn unsubscribe(&mut self, now: Now, topic: TopicId) {
        self.call(now, Call::Unsubscribe { topic });
    }

    /// Publishes a message: see [`Node::publish`].
    ///
    /// # Errors
    /// As [`Node::publish`]; nothing changed.
    pub fn publish(&mut self, now: Now, topic: TopicId, draft: Draft) -> Result<(), PublishError> {
        let now = self.note(now, || Call::Publish { topic, draft: draft.clone() });
        self.node.publish(now, topic, draft)
    }

    /// Starts or stops tracing messages: see [`Node::follow_messages`]. It does not change the
    /// node's behaviour, so recordings leave it out.
    pub fn follow_messages(&mut self, one_in: Option<NonZeroU32>) {
        self.node.follow_messages(one_in);
    }

    /// Subscribes to a topic: see [`Node::subscribe`].
    ///
    /// # Errors
    /// As [`Node::subscribe`]; nothing changed.
    pub fn subscribe(&mut self, now: Now, topic: TopicId, start: Start) -> Result<(), Denied> {
        let now = self.note(now, || Call::Subscribe { topic, start });
        self.node.subscribe(now, topic, start)
    }

    /// Sets the fraction of a topic's messages that this member receives: see [`Node::rate`].
    pub fn rate(&mut self, now: Now, topic: TopicId, fraction: Rating) {
        self.call(now, Call::Rate { topic, rating: fraction });
    }

    /// Subscribes to all topics that a pattern matches: see `Node::subscribe_pattern`.
    ///
    /// # Errors
    /// As `Node::subscribe_pattern`; nothing changed.
    pub fn subscribe_pattern(
        &mut self,
        now: Now,
        pattern: &Pattern,
        start: Start,
        fraction: Rating,
    ) -> Result<(), PatternError> {
        let now = self.note(now, || Call::SubscribePattern {
            start,
            rating: fraction,
            pattern: pattern.as_str().into(),
        });
        self.node.subscribe_pattern(now, pattern, start, fraction)
    }

    /// Retains messages of a topic for later subscribers: see `Node::keep`.
    pub fn keep(&mut self, now: Now, topic: TopicId, keep: Keep) {
        self.call(now, Call::Keep { topic, keep });
    }

    /// Sends a busy topic in larger bursts: see `Node::stretch`.
    pub fn stretch(&mut self, now: Now, topic: TopicId, times: usize) {
        self.call(now, Call::Stretch { topic, times });
    }

    /// Notes that a publisher has got answers to its messages. The next burst then does not wait
    /// for further ones to share its signature.
    pub fn on_answered(&mut self, now: Now) {
        self.call(now, Call::Answered);
    }

    /// Sets attributes of this agent's row: see [`Node::set_attributes`].
    ///
    /// # Errors
    /// As [`Node::set_attributes`]; nothing changed.
    pub fn set_attributes(
        &mut self,
        now: Now,
        attributes: &[(Name, Value)],
    ) -> Result<(), SetError> {
        let now = self.note(now, || Call::SetAttributes { attributes: attributes.into() });
        self.node.set_attributes(now, attributes)
    }

    /// Puts an object under an attribute of this agent's row: see `Node::put_object`.
    ///
    /// # Errors
    /// As `Node::put_object`.
    pub fn put_object(
        &mut self,
        now: Now,
        name: Name,
        bytes: Bytes,
    ) -> Result<ObjectName, SetError> {
        let put = || Call::PutObject { name: name.clone(), bytes: bytes.clone() };
        let now = self.note(now, put);
        self.node.put_object(now, name, bytes)
    }

    /// Begins to fetch an object: see `Node::fetch_object`.
    ///
    /// # Errors
    /// As `Node::fetch_object`; nothing changed.
    pub fn fetch_object(&mut self, now: Now, object: ObjectName) -> Result<(), ObjectError> {
        let now = self.note(now, || Call::FetchObject { object });
        self.node.fetch_object(now, object)
    }

    /// Installs a summary function; `None` removes it: see [`Node::set_summary`].
    ///
    /// # Errors
    /// As [`Node::set_summary`]; nothing changed.
    pub fn set_summary(
        &mut self,
        now: Now,
        zone: &ZonePath,
        name: &str,
        function: Option<NewFunction<'_>>,
    ) -> Result<(), SetError> {
        let now = self.note(now, || Call::SetSummary {
            zone: zone.clone(),
            name: name.into(),
            lasts: function.and_then(|function| function.lasts),
            sql: function.map(|function| function.sql.into()),
        });
        self.node.set_summary(now, zone, name, function)
    }

    /// Installs a summary function as a default, unless the zone has or had one of this name: see
    /// `Node::offer_summary`.
    ///
    /// # Errors
    /// As `Node::offer_summary`; nothing changed.
    pub fn offer_summary(
        &mut self,
        now: Now,
        zone: &ZonePath,
        name: &str,
        sql: &str,
    ) -> Result<(), SetError> {
        let now = self.note(now, || Call::OfferSummary {
            zone: zone.clone(),
            name: name.into(),
            sql: sql.into(),
        });
        self.node.offer_summary(now, zone, name, sql)
    }

    /// Publishes a signed command (directive) to all members: see `Node::give_directive`.
    ///
    /// # Errors
    /// As `Node::give_directive`.
    pub fn give_directive(
        &mut self,
        now: Now,
        directive: NewDirective,
    ) -> Result<(), DirectiveError> {
        let now = self.note(now, || Call::Order { order: directive.clone() });
        self.node.give_directive(now, directive)
    }

    /// Replaces this member's certificate and rules: see `Node::renew_security`.
    ///
    /// # Errors
    /// As `Node::renew_security`; nothing changed.
    pub fn renew_security(&mut self, now: Now, security: &Security) -> Result<(), NodeError> {
        let now = self.note(now, || Call::Renew { security: security.clone() });
        self.node.renew_security(now, security)
    }

    /// Trusts these roots and no others: see `Node::trust_roots`.
    ///
    /// # Errors
    /// As `Node::trust_roots`; nothing changed.
    pub fn trust_roots(&mut self, now: Now, roots: &[Vec<u8>]) -> Result<(), NodeError> {
        let now = self.note(now, || Call::Roots { roots: roots.into() });
        self.node.trust_roots(now, roots)
    }

    /// Applies a list of revocations: see `Node::heed_revocations`.
    ///
    /// # Errors
    /// As `Node::heed_revocations`; nothing changed.
    pub fn heed_revocations(&mut self, now: Now, list: &[u8]) -> Result<(), DirectiveError> {
        let now = self.note(now, || Call::Heed { list: list.into() });
        self.node.heed_revocations(now, list)
    }

    /// Adds addresses to join by: see `Node::add_seeds`.
    pub fn add_seeds(&mut self, now: Now, seeds: &[SocketAddr]) {
        let now = self.note(now, || Call::AddSeeds { seeds: seeds.into() });
        self.node.add_seeds(now, seeds);
    }

    /// Keeps a history, and reads those of others: see `Node::keep_history`.
    pub fn keep_history(&mut self, now: Now, bytes: usize, age: Duration) {
        self.call(now, Call::KeepHistory { bytes, age });
    }

    /// Asks the publishers that have sent on a subscribed topic within `age` to make themselves
    /// known, by [`HistoryEvent::Offered`].
    #[doc(hidden)]
    pub fn find_publishers(&mut self, now: Now, age: Duration) {
        self.call(now, Call::FindPublishers { age });
    }

    /// Notes that the history outlives this process. `has_earlier` says that earlier processes have
    /// left messages in it, which are then offered to all subscribers.
    #[doc(hidden)]
    pub fn restore_history(&mut self, now: Now, has_earlier: bool) {
        self.call(now, Call::RestoreHistory { has_earlier });
    }

    /// Notes that the host has put messages into the history that were never multicast. Those of
    /// the last `offered` are offered to all subscribers.
    #[doc(hidden)]
    pub fn note_recorded(&mut self, now: Now, offered: Option<Duration>) {
        self.call(now, Call::NoteRecorded { offered });
    }

    /// Answers [`HistoryEvent::Asked`]: the history has messages for this subscriber.
    #[doc(hidden)]
    pub fn offer_history(&mut self, now: Now, subscriber: MemberId, age: Duration) {
        self.call(now, Call::OfferHistory { subscriber, age });
    }

    /// Asks this publisher's subscribers to read now what they still lack.
    #[doc(hidden)]
    pub fn announce_closing(&mut self, now: Now) {
        self.call(now, Call::AnnounceClosing);
    }

    /// Sets the age at which the subscription to a topic or pattern gives up a missing packet. The
    /// most patient subscription to a topic decides.
    #[doc(hidden)]
    pub fn limit_age(&mut self, now: Now, filter: &str, age: Option<Duration>) {
        self.call(now, Call::LimitAge { age, filter: filter.into() });
    }

    /// Removes a lost zone: see `Node::remove_lost_zone`.
    ///
    /// # Errors
    /// As there.
    pub fn remove_lost_zone(&mut self, now: Now, zone: &ZonePath) -> Result<(), SetError> {
        let now = self.note(now, || Call::RemoveLostZone { zone: zone.as_str().into() });
        self.node.remove_lost_zone(now, zone)
    }

    /// Turns fast rejoin on or off: see `Node::set_fast_rejoin`.
    pub fn set_fast_rejoin(&mut self, now: Now, is_on: bool) {
        self.call(now, Call::SetFastRejoin { is_on });
    }

    /// Probes the path to a member: see `Node::measure_path`.
    pub fn measure_path(&mut self, now: Now, member: MemberId) {
        self.call(now, Call::MeasurePath { member });
    }

    /// Probes the paths to other zones: see `Node::measure_zones`.
    pub fn measure_zones(&mut self, now: Now) {
        self.call(now, Call::MeasureZones);
    }

    /// Allows larger datagrams on network paths that can carry them: see
    /// `Node::allow_jumbo_datagrams`.
    pub fn allow_jumbo_datagrams(&mut self, now: Now) {
        self.call(now, Call::AllowJumboDatagrams);
    }

    /// Gives up a topic's stale packets early: see `Node::skip_stale`.
    pub fn skip_stale(&mut self, now: Now, topic: TopicId) {
        self.call(now, Call::SkipStale { topic });
    }

    /// Verifies and holds another member's certificate: see `Node::offer_certificate`.
    pub fn offer_certificate(&mut self, now: Now, chain: &[u8]) {
        self.call(now, Call::OfferCertificate { chain: chain.into() });
    }

    /// Sends a signed datagram to one member: see `Node::send_direct`.
    pub fn send_direct(&mut self, now: Now, to: MemberId, address: SocketAddr, payload: &[u8]) {
        self.call(now, Call::SendDirect { to, address, payload: payload.into() });
    }

    /// Sends an [unsigned](Node::send_unsigned) datagram in place of a signed one: it takes the
    /// [room](Node::direct_room) of those.
    #[doc(hidden)]
    pub fn send_tagged(&mut self, now: Now, to: SocketAddr, payload: &[u8]) {
        self.call(now, Call::SendTagged { address: to, payload: payload.into() });
    }

    /// Sends a datagram that the host authenticates: see `Node::send_unsigned`.
    pub fn send_unsigned(&mut self, now: Now, to: SocketAddr, is_urgent: bool, payload: &[u8]) {
        self.call(now, Call::SendUnsigned { address: to, is_urgent, payload: payload.into() });
    }

    /// Encrypts `payload` into a datagram that the host sends itself: see `Node::seal_signal`.
    pub fn seal_signal(&mut self, now: Now, payload: &[u8], bytes: usize) -> Vec<u8> {
        let now = self.note(now, || Call::SealSignal { bytes, payload: payload.into() });
        self.node.seal_signal(now, payload, bytes)
    }

    /// Returns a datagram with this member's certificate chain: see `Node::seal_certificate`.
    pub fn seal_certificate(&mut self, now: Now) -> Option<Vec<u8>> {
        let now = self.note(now, || Call::SealCertificate);
        self.node.seal_certificate(now)
    }

    /// Lowers the limit on cached topic names, so that a small test can reach it.
    #[doc(hidden)]
    pub fn limit_topic_names(&mut self, now: Now, limit: usize) {
        self.call(now, Call::LimitTopicNames { limit });
    }

    /// Delivers a topic's retained messages again: see `Node::replay`.
    pub fn replay(&mut self, now: Now, topic: TopicId) {
        self.call(now, Call::Replay { topic });
    }

    /// Changes the address at which others reach this member: see `Node::set_address`.
    pub fn set_address(&mut self, now: Now, address: SocketAddr) {
        self.call(now, Call::SetAddress { address });
    }

    /// Asks another member to report or test this member's external address: see
    /// `Node::ask_path`.
    pub fn ask_path(&mut self, now: Now, whom: SocketAddr, question: PathQuestion) {
        self.call(now, Call::AskPath { whom, question });
    }

    /// Sets the port at which this member wants answers: see `Node::set_reply_port`.
    pub fn set_reply_port(&mut self, now: Now, port: Option<NonZeroU16>) {
        self.call(now, Call::SetReplyPort { port });
    }

    /// Starts a distributed query of other agents: see `Node::ask`.
    ///
    /// # Errors
    /// As `Node::ask`; nothing changed.
    pub fn ask(&mut self, now: Now, question: &Question) -> Result<QuestionId, AskError> {
        let now = self.note(now, || Call::Ask { question: question.clone() });
        self.node.ask(now, question)
    }

    /// Leaves the group: see [`Node::leave`].
    pub fn leave(&mut self, now: Now) {
        self.call(now, Call::Leave);
    }

    /// Swaps `buffer` with the driver's datagram buffer, so that a host of many drivers can share
    /// one among them. Does nothing while a batch that the host refused is waiting.
    pub const fn exchange_buffer(&mut self, buffer: &mut Vec<u8>) {
        if !self.is_blocked() {
            core::mem::swap(&mut self.segments, buffer);
        }
    }

    /// Hands all of the node's outputs to the host. Returns the time of its next timeout.
    pub fn drain(&mut self, now: Now, host: &mut impl Host) -> Option<Instant> {
        let now = self.node.date(now);
        while let Some(transmit) = self.next_transmit(now, host.segments_max()) {
            if host.transmit(&transmit, &self.segments).is_break() {
                self.refused = Some(transmit);
                break;
            }
        }
        self.drain_events(host);
        while let Some((question, answer)) = self.next_answer() {
            host.answer(question, answer);
        }
        while let Some(sighting) = self.node.poll_sighting() {
            host.sight(sighting);
        }
        self.node.poll_timeout()
    }

    /// Hands the node's events to the host, and sends nothing.
    pub fn drain_events(&mut self, host: &mut impl Host) {
        while let Some(change) = self.node.poll_match_change() {
            match change {
                MatchChange::Matched(topic, text) => host.matched(topic, &text),
                MatchChange::Idle(topic) => host.match_idle(topic),
                MatchChange::Missed(gap, start) => {
                    let text = self.node.topic_text(gap.stream.topic);
                    host.missed(gap, text.map(AsRef::as_ref), start);
                }
            }
        }
        loop {
            if let Some(event) = self.node.deliveries.poll_history() {
                host.history(event);
            } else if self.recorder.is_none()
                // A recording has an entry for each message.
                && let Some(batch) = self.node.poll_batch()
            {
                host.deliver_batch(batch);
            } else if let Some(event) = self.next_event() {
                host.deliver(event);
            } else {
                return;
            }
        }
    }

    /// Whether a batch of datagrams is still waiting because the host's socket was full.
    #[must_use]
    pub const fn is_blocked(&self) -> bool {
        self.refused.is_some()
    }

    fn next_transmit(&mut self, now: Now, segments_max: usize) -> Option<Transmit> {
        if let Some(refused) = self.refused.take() {
            return Some(refused);
        }
        let mut segments = core::mem::take(&mut self.segments);
        let transmit = match self.ahead.take() {
            Some(ahead) => {
                segments = ahead.1;
                Some(ahead.0)
            }
            None => self.poll_transmit(now, segments_max, &mut segments),
        };
        if let Some(first) = transmit.as_ref().filter(|it| self.may_begin_run(it, segments.len())) {
            self.extend_run(first, now, segments_max, &mut segments);
        }
        self.segments = segments;
        transmit
    }

    /// Whether a batch is one full datagram for one member, as a connection's bulk data is.
    fn may_begin_run(&self, transmit: &Transmit, bytes: usize) -> bool {
        let full = self.node.config().link.datagram_bytes;
        matches!(&transmit.to, Destinations::Members(members) if members.len() == 1)
            && bytes == transmit.segment_bytes
            && (full - full / 8..=full).contains(&bytes)
    }

    /// Appends the following datagrams of the same size and destination, so that one system call
    /// sends them all.
    fn extend_run(&mut self, first: &Transmit, now: Now, segments_max: usize, run: &mut Vec<u8>) {
        let most = (segments_max * first.segment_bytes).min(RUN_BYTES_MAX);
        let mut next = Vec::new();
        while run.len() + first.segment_bytes <= most {
            let Some(transmit) = self.poll_transmit(now, segments_max, &mut next) else { return };
            if transmit != *first || next.len() != first.segment_bytes {
                self.ahead = Some(Box::new((transmit, next)));
                return;
            }
            run.extend_from_slice(&next);
        }
    }

    fn poll_transmit(
        &mut self,
        now: Now,
        segments_max: usize,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        buffer.clear();
        let transmit = self.node.poll_transmit(now, segments_max, buffer);
        if let Some(recorder) = &mut self.recorder {
            let (transmit, bytes) = (transmit.clone(), buffer.len());
            recorder.record(&Entry::Transmit { now, segments_max, transmit, bytes });
        }
        transmit
    }

    fn next_event(&mut self) -> Option<Event> {
        let event = self.node.poll_event();
        if let (Some(recorder), Some(event)) = (&mut self.recorder, &event) {
            recorder.record(&Entry::Event { event: event.clone().recorded() });
        }
        event
    }

    fn next_answer(&mut self) -> Option<(QuestionId, Answer)> {
        let (question, answer) = self.node.poll_answer()?;
        let (reach, found) = (answer.reach, answer.fingerprint());
        self.record(&Entry::Answered { question, reach, found });
        Some((question, answer))
    }

    /// Records a call that is about to be made, and returns the clock-corrected time to make it
    /// with.
    fn note<'a>(&mut self, now: Now, call: impl FnOnce() -> Call<'a>) -> Now {
        let now = self.node.date(now);
        if let Some(recorder) = &mut self.recorder {
            recorder.record(&Entry::Call { now, call: call() });
        }
        now
    }

    fn record(&mut self, entry: &Entry<'_>) {
        if let Some(recorder) = &mut self.recorder {
            recorder.record(entry);
        }
    }
}
