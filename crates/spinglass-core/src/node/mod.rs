//! One member of the group: composes link, membership and multicast, and has none of their logic.
//!
//! Input: [`Node::handle_datagrams`], [`Node::handle_timeout`], and verbs ([`Node::publish`],
//! [`Node::subscribe`], [`Node::leave`]). Output, to poll after every input:
//! [`Node::poll_transmit`], then [`Node::poll_event`] and [`Node::poll_answer`], then
//! [`Node::poll_timeout`]. Hosts leave these calls to the [`Driver`](crate::Driver).

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZeroU32;

use smallvec::SmallVec;

use crate::clock::Clock;
use crate::config::{Checked, Config, ConfigError};
use crate::crypto::{Crypto, Epoch, Hash, Salt, TAG_BYTES};
use crate::error::{NodeError, PublishError};
use crate::event::{Datagram, Event, Reject};
use crate::id::{Incarnation, MemberId, TopicId};
use crate::interest::load::Load;
use crate::members::detector::Detector;
use crate::members::discovery::Discovery;
use crate::members::path::Paths;
use crate::members::{MemberRecord, Members};
use crate::message::draft::Draft;
use crate::multicast::receiving::delivery::{Deliveries, InternalConsumer};
use crate::multicast::{Candidate, Cx, Digest, MessageBatch, Multicast};
use crate::node::record::{Beginnings, Entry};
use crate::rng::Prng;
use crate::security::equivocation::Equivocators;
use crate::security::handshake::Handshake;
use crate::security::trust::Trust;
use crate::stats::Stats;
use crate::table::object::Objects;
use crate::table::query::Queries;
use crate::table::{RowKey, Table, ZonePath};
use crate::time::{Instant, Now};
use crate::timer::{Timer, Timers};
use crate::trace::{Sighting, Tracer};
use crate::transport::{PathTable, cost};
use crate::wire::frame::types::Frame;
use crate::wire::frame::{Data, PacketKind, Role};
use crate::wire::jumbo::JumboPaths;
use crate::wire::link::{Boot, Link, Opened, Sealer};
use crate::wire::origin::{Origin, Peer};
use crate::wire::outbox::Outbox;
use crate::wire::{Reader, frame};
use directives::Directives;
use rounds::Rounds;

/// Builds the multicast context by borrowing the node's fields individually. `$asker` is the member
/// whose frame is being handled, if it may get an answer.
macro_rules! cx {
    ($node:ident, $now:expr) => {
        cx!($node, $now, None)
    };
    ($node:ident, $now:expr, $asker:expr) => {{
        $node.members.follow_table(&$node.table);
        Cx {
            now: $now,
            members: &mut $node.members,
            crypto: &mut *$node.crypto,
            outbox: $node.outbox.post($asker),
            timers: &mut $node.timers,
            deliveries: &mut $node.deliveries,
            stats: &mut $node.stats,
            equivocators: &mut $node.equivocators,
            tracer: &mut $node.tracer,
            paths: &mut $node.path_table,
        }
    }};
}

/// Builds the membership table's context by borrowing the node's fields individually.
macro_rules! table_cx {
    ($node:ident, $wall_ms:expr) => {
        table_cx!($node, $wall_ms, None)
    };
    ($node:ident, $wall_ms:expr, $asker:expr) => {
        TableCx {
            wall_ms: $wall_ms,
            crypto: &mut *$node.crypto,
            outbox: $node.outbox.post($asker),
            stats: &mut $node.stats,
        }
    };
}

/// A node's congestion windows, created if necessary.
macro_rules! windows {
    ($node:ident) => {
        $node.path_table.open_windows($node.config.get().link.datagram_bytes)
    };
}

pub(crate) mod call;
mod clock;
mod detector;
mod direct;
mod directives;
mod discovery;
pub(crate) mod driver;
mod equivocation;
mod forgery_limiter;
mod getters;
mod handshake;
pub(crate) mod history;
mod incarnations;
mod jumbo;
mod member_records;
mod object;
mod outdated;
mod packets;
mod path;
mod query;
pub mod record;
mod reply;
mod revocations;
mod rounds;
pub(crate) mod saved;
pub(crate) mod saved_functions;
mod sealer;
mod signal;
mod table;
mod topics;
mod transmit;
mod transmit_packets;
mod transport;
mod trust;

pub use crate::id::NAME_BYTES_MAX;
pub use direct::Direct;
pub use directives::DIRECTIVES_TOPIC;
pub use reply::REPLY_PORT_TTL;
pub use signal::{Signal, Source};

/// Inline capacity of the per-batch lists of datagrams and packets; most batches fit without an
/// allocation.
const FEW: usize = 4;
/// Maximum number of requests for unknown members' records per round.
const WHO_IS_PER_ROUND: u32 = 16;

/// A member's identity, which the host knows before it starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The number of this incarnation: `max(persisted, wall-clock seconds) + 1`.
    pub incarnation: Incarnation,
    /// The salt for this run's encryption keys: 128 random bits from the operating system, drawn
    /// anew at every start.
    pub salt: Salt,
    /// The address at which other members reach this one.
    pub address: SocketAddr,
    /// The member's region, such as `/usa/ithaca`: the zone whose table contains its row.
    pub region: ZonePath,
    /// The member's human-readable name and its row's `id`, at most [`NAME_BYTES_MAX`] bytes. If
    /// empty, the name in its certificate, or else the start of its member id.
    pub name: String,
}

/// The complete protocol state machine of one member, without sockets or clocks: its host supplies
/// datagrams and the time.
#[derive(Debug)]
pub struct Node {
    config: Checked,
    identity: Identity,
    /// The seed of all the node's random numbers. `made` is the time of the node's creation.
    seed: u64,
    made: Now,
    crypto: Box<dyn Crypto>,
    link: Link,
    own: Arc<MemberRecord>,
    members: Members,
    multicast: Multicast,
    table: Table,
    detector: Detector,
    discovery: Discovery,
    queries: Queries,
    objects: Objects,
    /// For the node's own choices: of objects' holders, of givers of keys, and of rotations' times.
    rng: Prng,
    /// Members' certificates and the access rules; present only in certified mode.
    trust: Option<Box<Trust>>,
    /// The state of fleet-wide commands and key rotation; present only in certified mode.
    directives: Option<Box<Directives>>,
    equivocators: Equivocators,
    outbox: Outbox,
    timers: Timers,
    deliveries: Deliveries,
    tracer: Tracer,
    /// Leaf hashes of a batch; kept between batches only to reuse the memory.
    hashes: Vec<Hash>,
    stats: Stats,
    rounds: Rounds,
    table_rounds: Rounds,
    who_is_left: u32,
    paths: Paths,
    path_table: PathTable,
    direct: Option<Box<direct::Received>>,
    /// Tracks which paths carry jumbo datagrams; present only if the host allows them.
    jumbo: Option<Box<JumboPaths>>,
    reply_ports: reply::ReplyPorts,
    forgery_limiter: forgery_limiter::ForgeryLimiter,
    clock: Clock,
    incarnations: incarnations::Incarnations,
    outdated: outdated::Outdated,
    /// The per-stream rate ceiling last published in this member's table row; `None` if its
    /// subscriptions have changed since.
    published_ceiling: Option<Load>,
    has_left: bool,
}

impl Node {
    /// Creates a member that will join the group through `seeds`.
    ///
    /// # Errors
    /// The name is too long; `crypto` has no key for the epoch; or the member's own certificates do
    /// not let it take part.
    pub fn new(
        config: Checked,
        mut identity: Identity,
        mut crypto: Box<dyn Crypto>,
        seed: u64,
        seeds: Vec<SocketAddr>,
        now: Now,
    ) -> Result<Self, NodeError> {
        let settings = config.get();
        check_name(&identity.name)?;
        let sender = MemberId::of_key(&crypto.public_key(), &mut *crypto);
        let boot = Boot { sender, salt: identity.salt, generation: 0 };
        let epoch = settings.link.epoch;
        let link = new_link(epoch, boot, &mut *crypto)?;
        let trust = trust::new_trust(settings, &mut identity, sender, now, &mut *crypto)?;
        let (trust, certificate) = trust.unzip();
        let Identity { incarnation, address, ref region, .. } = identity;
        let own = MemberRecord::sign(
            &boot,
            incarnation,
            address,
            region.clone(),
            certificate,
            &mut *crypto,
        )
        .into();
        let rng = Prng::new(seed);
        let mut members = Members::new(&settings.members, &own, rng.fork("members"));
        let mut multicast = Multicast::new(
            settings,
            sender,
            incarnation,
            transmit::packet_capacity(settings),
            now.monotonic,
            rng.fork("multicast"),
        );
        let table = table::new_table(settings, &identity, sender, seeds, &rng, &mut *crypto);
        let (detector, first_probe) = detector::new_detector(settings, sender, now.monotonic, &rng);
        let queries = query::new_queries(settings, now.monotonic, &rng);
        let first_round = first_round(settings, now.monotonic, &mut rng.fork("phase"));
        let first_table_round = table::first_round(settings, now.monotonic, &rng);
        let discovery = Discovery::new(settings.discovery.clone(), rng.fork("discovery"));
        let mut timers = Timers::default();
        timers.set(Timer::Round, first_round);
        timers.set(Timer::Table, table::first_check(now.monotonic, first_table_round));
        timers.set_if(Timer::Probe, first_probe);
        timers.set_if(Timer::Announce, discovery::first_turn(&discovery, now.monotonic, &rng));
        let handshake = Handshake::new(settings.link.keyless, rng.fork("knocks"));
        let directives = || {
            Directives::new(sender, epoch, handshake, &mut multicast, &mut members, &mut *crypto)
        };
        let directives = trust.is_some().then(directives).map(Box::new);
        Ok(Self {
            identity,
            seed,
            made: now,
            link,
            own,
            members,
            multicast,
            table,
            detector,
            discovery,
            queries,
            objects: Objects::new(settings.objects.clone()),
            rng: rng.fork("objects"),
            crypto,
            trust: trust.map(Box::new),
            directives,
            equivocators: Equivocators::default(),
            outbox: Outbox::default(),
            timers,
            deliveries: Deliveries::default(),
            tracer: Tracer::default(),
            hashes: Vec::new(),
            stats: Stats { signatures_made: 1, ..Stats::default() },
            rounds: Rounds::new(first_round),
            table_rounds: Rounds::new(first_table_round),
            who_is_left: WHO_IS_PER_ROUND,
            paths: Paths::new(rng.fork("paths")),
            path_table: PathTable::default(),
            direct: None,
            jumbo: None,
            reply_ports: reply::ReplyPorts::default(),
            forgery_limiter: forgery_limiter::ForgeryLimiter::new(rng.fork("doubts")),
            clock: Clock::default(),
            incarnations: incarnations::Incarnations::new(now.monotonic),
            outdated: outdated::Outdated::default(),
            published_ceiling: None,
            has_left: false,
            config,
        })
    }

    /// The first entry of a recording: all that is needed to create this node again, keys excepted.
    #[must_use]
    pub(crate) fn beginnings(&self) -> Entry<'static> {
        Entry::Beginnings(Box::new(Beginnings {
            config: self.config.get().clone(),
            identity: self.identity.clone(),
            public_key: self.own.public_key,
            seed: self.seed,
            seeds: self.table.seeds_given().into(),
            now: self.made,
        }))
    }

    // --- inputs

    /// Decrypts received datagrams in place and processes them in arrival order. A rejected
    /// datagram is counted in [`Stats::rejected`] and changes nothing else.
    pub fn handle_datagrams(&mut self, now: Now, batch: &mut [Datagram<'_>]) {
        self.stats.inputs += batch.len() as u64;
        self.multicast.pace.overload.arrived(now.monotonic, self.timers.next());
        let mut opened = SmallVec::<_, FEW>::with_capacity(batch.len());
        for (index, datagram) in batch.iter_mut().enumerate() {
            self.stats.datagrams_received += 1;
            self.stats.bytes_received += datagram.bytes.len() as u64;
            if self.is_strange(datagram.bytes) {
                self.on_strange(datagram.from, datagram.bytes, now);
                continue;
            }
            let find = |name| self.members.boot_named(name).cloned();
            match self.link.open(datagram.bytes, find, &mut *self.crypto) {
                Ok(open) => opened.push((index, open)),
                Err(reject) => {
                    self.on_unopened(datagram.from, reject);
                    self.stats.reject(reject);
                }
            }
        }
        if !opened.is_empty() {
            self.on_opened();
        }
        let batch: &[Datagram<'_>] = batch;
        let mut candidates = SmallVec::new();
        // The sealer of the last datagram, if that passed all checks and changed nothing yet.
        let mut checked = None;
        for (index, open) in opened {
            let Some(Datagram { from, bytes }) = batch.get(index) else { continue };
            if !self.forgery_limiter.admits(*from) {
                self.stats.reject(Reject::Forged);
                continue;
            }
            let bytes = bytes.get(open.frames.clone()).unwrap_or(&[]);
            let result = if let Sealer::Known(member) = open.sealer
                && let Some(data) = frame::sole_data(bytes)
            {
                if checked == Some(member) {
                    self.on_data(data, member, *from, &mut candidates, now);
                    continue;
                }
                self.check_sealer(member, now).map(|()| {
                    self.on_data(data, member, *from, &mut candidates, now);
                    self.note_received(member);
                    self.note_source(member, *from, open.frames.end + TAG_BYTES);
                    Some(member)
                })
            } else {
                self.on_frames(&open, *from, bytes, &mut candidates, now).map(|()| None)
            };
            checked = result.unwrap_or_else(|reject| {
                self.forgery_limiter.note(*from, reject);
                self.stats.reject(reject);
                None
            });
            self.settle(now);
        }
        self.on_packets(&candidates, now);
        self.settle(now);
        self.act_on_proofs(now);
        self.ask_for_certificates();
    }

    /// Notes that the host has read all that its sockets held.
    pub(crate) const fn emptied(&mut self, now: Now) {
        self.multicast.pace.overload.emptied(now.monotonic);
    }

    /// Runs every timer that is due.
    pub fn handle_timeout(&mut self, now: Now) {
        self.stats.inputs += 1;
        let monotonic = now.monotonic;
        for timer in Timer::ALL {
            if !self.timers.take_due(timer, monotonic) {
                continue;
            }
            match timer {
                Timer::Round => {
                    self.on_round(monotonic);
                    self.restore_lists_if_due(now);
                    self.rotate_if_due(now);
                    self.on_twin_round(now);
                }
                Timer::Solicit => self.multicast.on_solicit_due(&mut cx!(self, monotonic)),
                Timer::Tail => self.multicast.on_tail_due(&mut cx!(self, monotonic)),
                // `poll_transmit` makes the next burst.
                Timer::Pace => (),
                Timer::Table => self.on_table_round(now),
                Timer::News => self.on_table_news(now),
                Timer::Probe => self.on_probe_due(monotonic),
                Timer::Announce => self.on_announce_due(monotonic),
                Timer::Query => self.on_query_due(now),
                Timer::Object => self.on_objects_due(monotonic),
            }
            self.settle(now);
        }
    }

    /// Queues a message, which is sent as soon as flow control allows: see
    /// [`queue_bytes_max`](Self::queue_bytes_max). The member itself does not receive it.
    ///
    /// # Errors
    /// The message is too large, the queue is full, the member has left, or the rules deny it;
    /// nothing changed.
    pub fn publish(&mut self, now: Now, topic: TopicId, draft: Draft) -> Result<(), PublishError> {
        self.input(now, |node| {
            if node.has_left {
                return Err(PublishError::Left);
            }
            draft.check().map_err(PublishError::TooLarge)?;
            if let Some(trust) = &mut node.trust {
                trust
                    .check_publish(topic, node.members.text(topic))
                    .map_err(PublishError::Denied)?;
            }
            node.multicast.begin_pace(node.members.count(), now.monotonic);
            let room = node.multicast.check_room(topic, draft.bytes());
            room.map_err(|limit| PublishError::Full { limit })?;
            node.stats.messages_published += 1;
            node.multicast.publish(topic, draft, now, &node.members);
            Ok(())
        })
    }

    /// Leaves the group. Published messages are still sent, and repairs answered, for as long as
    /// the host keeps driving the node.
    pub fn leave(&mut self, now: Now) {
        self.input(now, |node| {
            if !core::mem::replace(&mut node.has_left, true) {
                node.leave_table(now);
            }
        });
    }

    /// Runs an application call as one counted input, then processes its follow-up events. Every
    /// application call goes through here.
    fn input<T>(&mut self, now: Now, verb: impl FnOnce(&mut Self) -> T) -> T {
        self.stats.inputs += 1;
        let result = verb(self);
        self.settle(now);
        result
    }

    /// Finishes an input by dispatching internal deliveries and table changes, so that the code
    /// that caused them need not.
    fn settle(&mut self, now: Now) {
        self.hand_over(now);
        self.settle_table(now.monotonic);
    }

    /// Passes queued events of internal topics to the components of the node that consume them.
    fn hand_over(&mut self, now: Now) {
        while let Some((layer, event)) = self.deliveries.poll_inner() {
            match layer {
                InternalConsumer::Directives => self.on_directive_event(&event, now),
                InternalConsumer::History => self.on_history_event(&event, now.monotonic),
            }
        }
    }

    // --- outputs

    /// The next event for the application.
    pub fn poll_event(&mut self) -> Option<Event> {
        self.deliveries.poll()
    }

    /// Removes and returns the next events for the application, if they form a batch of messages.
    fn poll_batch(&mut self) -> Option<MessageBatch> {
        self.deliveries.poll_batch()
    }

    /// Traces one in `one_in` of the packets in which a message starts; `None` stops that. All
    /// members choose the same packets. See `poll_sighting`.
    pub fn follow_messages(&mut self, one_in: Option<NonZeroU32>) {
        self.tracer.follow(one_in);
    }

    /// Returns the next trace event of a sampled packet. At most a thousand are queued; further
    /// ones are counted as [`Stats::sightings_missed`].
    pub(crate) fn poll_sighting(&mut self) -> Option<Sighting> {
        self.tracer.poll()
    }

    /// The time at which the node next needs [`handle_timeout`](Self::handle_timeout).
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.timers.next()
    }

    // --- frames

    /// Dispatches the frames of a decrypted datagram, collecting its packets in `candidates` to be
    /// hashed together.
    fn on_frames<'a>(
        &mut self,
        opened: &Opened,
        source: SocketAddr,
        frames: &'a [u8],
        candidates: &mut SmallVec<Candidate<'a>, FEW>,
        now: Now,
    ) -> Result<(), Reject> {
        let mut reader = Reader::new(frames);
        let (member, boot) = match opened.sealer {
            Sealer::Known(member) => (member, None),
            Sealer::Claimed(boot) => (boot.sender, Some(boot)),
        };
        let (bytes, epoch) = (opened.frames.end + TAG_BYTES, opened.mark.0);
        let mut origin = Origin { member, address: None, source, bytes, epoch, port: None };
        match boot {
            None => self.check_sealer(member, now)?,
            Some(boot) => {
                if !self.on_first_frames(&mut reader, boot, opened, &origin, now)? {
                    return Ok(());
                }
            }
        }
        origin.address = self.members.address_of(member);
        let (mut is_gossip, mut tests_path, mut acknowledged) = (false, false, None);
        loop {
            let read = frames.len() - reader.rest().len();
            let frame = Frame::next(&mut reader).transpose()?;
            // The sender of gossip has counted the frames that precede its request.
            if matches!(frame, None | Some(Frame::AckRequest(_)))
                && core::mem::take(&mut is_gossip)
                && let Some(windows) = self.path_table.windows_mut()
            {
                windows.on_received(member, cost(read));
            }
            let Some(frame) = frame else { break };
            match &frame {
                Frame::AckRequest(request) => acknowledged = Some(request.number),
                // Agents of 0.1.4 add this probe, and take an answer to it for a missing `Ack`.
                Frame::Probe(number) if acknowledged == Some(*number) => continue,
                // These come from any port.
                Frame::Signal(_) | Frame::PathQuestion(_) | Frame::PathAnswer(_) => {
                    tests_path = true;
                }
                _ => (),
            }
            is_gossip |= frame.is_gossip();
            self.on_frame(frame, &mut origin, candidates, now)?;
        }
        self.note_received(member);
        if !tests_path {
            self.note_source(member, source, bytes);
        }
        Ok(())
    }

    fn note_received(&mut self, member: MemberId) {
        if member != self.own.id() {
            self.detector.on_received();
        }
    }

    fn on_frame<'a>(
        &mut self,
        frame: Frame<'a>,
        origin: &mut Origin,
        candidates: &mut SmallVec<Candidate<'a>, FEW>,
        now: Now,
    ) -> Result<(), Reject> {
        let Origin { member: from, source, epoch, .. } = *origin;
        let mut on_data = |data| self.on_data(data, from, source, candidates, now);
        let spread = |packet, role| Data::Packet(packet, PacketKind::Spread, role);
        match frame {
            Frame::Spread(packet) => on_data(spread(packet, Role::Forwarder)),
            Frame::SpreadToLeaf(packet) => on_data(spread(packet, Role::Leaf)),
            Frame::SpreadToSubstitute(packet) => on_data(spread(packet, Role::Substitute)),
            Frame::SpreadToAssistant(packet) => on_data(spread(packet, Role::Assistant)),
            Frame::Repair(packet) => on_data(Data::Packet(packet, PacketKind::Repair, Role::Leaf)),
            Frame::Fragment(fragment) => on_data(Data::Fragment(fragment)),
            Frame::Record(record) => {
                self.on_record(record, origin, now)?;
                // It may be the sender's own, with another address.
                origin.address = self.members.address_of(from);
            }
            Frame::Certificate(chain) => self.on_certificate(chain, now)?,
            Frame::Exhibit(exhibit) => self.on_exhibit(&exhibit, from, now)?,
            Frame::PathQuestion(question) => self.on_path_question(from, source, question),
            Frame::PathAnswer(answer) => self.on_path_answer(from, source, answer),
            Frame::Row(row) => self.on_table_row(row, from, now)?,
            Frame::Direct(direct) => self.on_direct(from, &direct)?,
            Frame::Unsigned(payload) => self.on_unsigned(from, payload),
            Frame::Signal(signal) => self.on_signal(*origin, &signal)?,
            Frame::Unknown => self.stats.frames_skipped += 1,
            Frame::AckRequest(request) => {
                let peer = origin.peer().ok_or(Reject::UnknownSender)?;
                self.on_ack_request(&peer, &request, candidates, now.monotonic);
            }
            frame => {
                // Answers go to the address that the member signed, not to the datagram's source.
                let from = &origin.peer().ok_or(Reject::UnknownSender)?;
                if let Frame::ReplyPort(port) = frame {
                    origin.port = Some(port);
                }
                return self.on_frame_of(from, epoch, frame, now);
            }
        }
        Ok(())
    }

    /// Dispatches a frame from a known member to the sub-protocol that it belongs to.
    fn on_frame_of(
        &mut self,
        from: &Peer,
        epoch: Epoch,
        frame: Frame<'_>,
        now: Now,
    ) -> Result<(), Reject> {
        let at = now.monotonic;
        match frame {
            Frame::Digest(digest) => self.on_digest(from, &digest, at),
            Frame::Tail(digest) => {
                self.multicast.on_tail(from, &digest, &mut cx!(self, at, Some(from)));
            }
            Frame::Solicit(solicit) => {
                self.multicast.on_solicit(from, &solicit, &mut cx!(self, at, Some(from)));
            }
            Frame::PaceAsk(ask) => {
                self.multicast.on_pace_ask(from, &ask, &mut cx!(self, at, Some(from)));
            }
            Frame::PaceTell(report) => {
                self.multicast.on_pace_report(from, &report, &mut cx!(self, at, Some(from)));
            }
            Frame::Position(position) => {
                self.multicast.on_position(from, position, &mut cx!(self, at, Some(from)));
            }
            Frame::History(message) => self.on_history(from.id, message, at),
            Frame::Ack(ack) => self.on_ack_frame(from, &ack, at),
            Frame::Mtu(frame) => self.on_mtu_frame(from, frame),
            Frame::WhoIs(members) => self.on_who_is(from, &members),
            Frame::WhatTopic(topics) => self.on_what_topic(from, &topics),
            Frame::Topic(text) => self.on_topic_text(text, at),
            Frame::Whose(members) => self.on_whose(from, &members),
            Frame::KeyAsk(ask) => return self.on_key_ask(from, epoch, &ask, now),
            Frame::KeyGive(give) => self.on_key_give(&give, now),
            Frame::Time(report) => {
                self.clock.on_answer(from.id, report.number, report.wall_ms, now);
            }
            Frame::ReplyPort(port) => self.on_reply_port(from.address, port, at),
            Frame::Proven(proven) => self.on_proven(from, &proven),
            Frame::Announce => self.on_announcement(from.id, from.address),
            Frame::Probe(_) | Frame::Answer(_) | Frame::Doubt(_) | Frame::Accusations(_) => {
                return self.on_detector_frame(frame, from, at);
            }
            Frame::Query(message) => return self.on_query(from, message, now),
            Frame::Seek(_) | Frame::Have(_) | Frame::Ask(_) | Frame::Piece(_) => {
                return self.on_object_frame(&frame, from, now);
            }
            Frame::TableDigest(_)
            | Frame::Inventory(_)
            | Frame::Want(_)
            | Frame::List(_)
            | Frame::Page(_)
            | Frame::LostRequest(_) => {
                return self.on_table_frame(frame, from, now);
            }
            Frame::LostRow(row) => return self.on_lost_row(row, from.id, now),
            // `on_frame` handles these, whether the sender is known or not.
            Frame::Spread(_)
            | Frame::SpreadToLeaf(_)
            | Frame::SpreadToSubstitute(_)
            | Frame::SpreadToAssistant(_)
            | Frame::Repair(_)
            | Frame::Fragment(_)
            | Frame::Record(_)
            | Frame::Certificate(_)
            | Frame::Exhibit(_)
            | Frame::PathQuestion(_)
            | Frame::PathAnswer(_)
            | Frame::Row(_)
            | Frame::Direct(_)
            | Frame::Unsigned(_)
            | Frame::AckRequest(_)
            | Frame::Signal(_)
            | Frame::Unknown => (),
        }
        Ok(())
    }

    // --- membership

    fn on_digest(&mut self, from: &Peer, digest: &Digest, now: Instant) {
        let senders = digest.entries.iter().map(|entry| entry.stream.sender);
        let mut unknown: Vec<_> = senders.filter(|id| self.members.find(*id).is_none()).collect();
        unknown.dedup();
        if !unknown.is_empty() {
            self.ask_who_is(Some(from), from.id, unknown);
        }
        let is_cut_off = self.detector.has_removed(RowKey::of_hash(Hash(from.id.0)), &self.table);
        self.multicast.on_digest(from, digest, is_cut_off, &mut cx!(self, now, Some(from)));
    }

    fn on_round(&mut self, now: Instant) {
        let interval = self.config.get().multicast.round;
        // Round 1 is the time before the first one begins.
        let round = self.rounds.begun(interval, now).saturating_add(1);
        self.timers.set(Timer::Round, self.rounds.next(interval, now));
        self.stats.rounds += 1;
        self.who_is_left = WHO_IS_PER_ROUND;
        self.paths.on_round();
        self.on_transport_round(now);
        if let Some(paths) = &mut self.jumbo {
            paths.on_round(round);
        }
        self.forgery_limiter.on_round();
        if self.link.is_spent_at(self.config.get().link.datagram_bytes) {
            self.link.renew(&mut *self.crypto);
            self.renew_record();
        }
        if let Some(trust) = &mut self.trust {
            trust.on_round(round);
        }
        self.on_epoch_round(round, now);
        self.equivocators.on_round();
        self.pass_proofs_on();
        self.members.on_round(round, self.table.agents_in_all());
        self.on_history_round(round, now);
        if !self.table.may_be_quiet() || self.detector.has_suspects() {
            self.multicast.alert();
        }
        self.multicast.on_round(round, self.reply_ports.has_own(), &mut cx!(self, now));
        self.multicast.shape_trees(self.table.may_be_quiet(), &mut cx!(self, now));
        if self.path_table.has_long_queue() {
            self.multicast.on_long_queue();
        }
        if self.table.is_suspended() {
            self.multicast.poll_senders(&mut cx!(self, now));
        }
        self.maintain_texts(now);
        self.maintain_interest(round);
    }
}

fn new_link(epoch: Epoch, boot: Boot, crypto: &mut dyn Crypto) -> Result<Link, ConfigError> {
    let no_key = ConfigError { setting: "link.epoch", value: epoch.0.into(), low: 0, high: 255 };
    Link::new(epoch, boot, crypto).ok_or(no_key)
}

fn check_name(name: &str) -> Result<(), ConfigError> {
    let (value, high) = (name.len() as u64, NAME_BYTES_MAX as u64);
    if value > high {
        return Err(ConfigError { setting: "name (bytes)", value, low: 0, high });
    }
    Ok(())
}

/// The start of the first round: at a random phase, unless rounds are aligned to the clock.
fn first_round(config: &Config, now: Instant, rng: &mut Prng) -> Instant {
    let interval = config.multicast.round;
    let nanos = u64::try_from(interval.as_nanos()).unwrap_or(u64::MAX);
    let phase = if config.multicast.rounds_aligned {
        nanos - now.as_nanos() % nanos
    } else {
        rng.below(nanos)
    };
    now + core::time::Duration::from_nanos(phase)
}
