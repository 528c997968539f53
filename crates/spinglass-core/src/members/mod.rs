//! The membership: members present, and their records.
//!
//! The table shows which members are present. `View` computes what multicast needs to know
//! (partners, trees, bufferers) from the tables of this agent's path. So no agent holds a list of
//! all members: each knows those of its region, and the representatives of the zones beside its
//! path.
//!
//! Records identify members. Each member signs one per incarnation, with its key, incarnation,
//! salt, address and region. Records travel where they are needed, once: a member that sends to an
//! address for the first time in a while introduces itself there; one that passes packets on
//! introduces their sender too; one that meets an unknown name asks the member that it came from.
//!
//! ```text
//!  a ── own record, sender's record ──▶ b        before the first packet, and now and then
//!  a ◀── who is(sender) ─────────────── b        if that was lost
//!  a ── sender's record ──────────────▶ b
//! ```
//!
//! Invariants: only a record signed by its own key is kept; an incarnation that is over never
//! returns; every list is bounded by a named constant.

mod bufferers;
pub mod detector;
mod directory;
pub(crate) mod discovery;
mod introductions;
pub mod path;
pub(crate) mod sampling;
mod subscribers;
mod texts;
mod tree;
mod view;

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

pub(crate) use crate::wire::members::record::RECORD_BYTES_MAX;
pub use crate::wire::members::record::{MemberRecord, UnverifiedRecord};

pub(crate) use directory::Learned;

pub(crate) use self::bufferers::BufferingDuty;
pub(crate) use self::subscribers::Lane;
use crate::compact::make_room;
use crate::config::MembersConfig;
use crate::crypto::PublicKey;
use crate::event::{Destinations, Reject};
use crate::id::{Incarnation, MemberId, TopicId};
use crate::rng::Prng;
use crate::table::{Table, ZonePath};
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::link::BootName;
use directory::Directory;
use introductions::{BACKOFF_DOUBLINGS, BACKOFF_GROUP_DOUBLINGS, Backoff};
use texts::Texts;
use view::View;

/// Maximum number of entries that track which member records were sent where, excluding this
/// member's record to known peers. An evicted entry only causes a resend.
const INTRODUCTIONS_MAX: usize = 32_768;

/// Whether an outgoing datagram must include this member's signed record, which the receiver needs
/// to decrypt it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Introduction {
    /// The sender's record can be omitted: the destination already has it.
    Needless,
    /// The sender's record must be sent again, since the earlier copy may be lost or overtaken.
    Again,
    /// The sender's record must be sent to this destination for the first time.
    First,
}

/// The destinations that need member records before they can verify a batch of packets.
#[derive(Debug)]
pub(crate) struct Introductions {
    /// The destinations that must be sent member records before the packets.
    pub(crate) unintroduced: Option<Destinations>,
    /// Whether some destinations were sent member records so recently that the packets may overtake
    /// them.
    pub(crate) just_now: bool,
}

/// Destination of a datagram; `None` is the IP multicast group.
type To = Option<SocketAddr>;

/// Deduplicates member records among several agents in one process, as is done for table rows.
pub trait RecordPool: Send {
    /// Returns the deduplicated, shared copy of a verified member record.
    fn share(&mut self, record: Arc<MemberRecord>) -> Arc<MemberRecord>;
}

impl fmt::Debug for dyn RecordPool {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("RecordPool")
    }
}

/// The membership as one member sees it.
#[derive(Debug)]
pub(crate) struct Members {
    own: Arc<MemberRecord>,
    directory: Directory,
    view: View,
    /// The map from topic ids to topic names, allocated on first use.
    texts: Option<Box<Texts>>,
    /// The backoff state of each member record sent, sorted by (destination, member). `directory`
    /// holds that of this member's own record to known peers.
    introductions: Vec<((To, MemberId), Backoff)>,
    round: u32,
    /// Number of agents in the group.
    count: usize,
    pool: Option<Box<dyn RecordPool>>,
    /// Whether any other member has answered this one.
    was_answered: bool,
    rng: Prng,
}

impl Members {
    /// Creates a membership view that contains only the local member.
    pub(crate) fn new(config: &MembersConfig, own: &Arc<MemberRecord>, rng: Prng) -> Self {
        Self {
            own: Arc::clone(own),
            directory: Directory::new(config.records_max),
            view: View::default(),
            texts: None,
            introductions: Vec::new(),
            round: 1,
            count: 1,
            pool: None,
            was_answered: false,
            rng,
        }
    }

    /// Replaces this member's signed record after a key change, and schedules it to be resent to
    /// all peers.
    pub(crate) fn renew_own(&mut self, record: &Arc<MemberRecord>) {
        self.own = Arc::clone(record);
        self.introductions.clear();
        self.directory.forget_introductions(None);
    }

    /// Starts deduplicating member records with other agents in this process. Returns the pooled
    /// copy of this member's own record.
    pub(crate) fn share_with(&mut self, pool: Box<dyn RecordPool>) -> Arc<MemberRecord> {
        self.pool = Some(pool);
        self.own = self.shared(Arc::clone(&self.own));
        Arc::clone(&self.own)
    }

    /// Returns the pooled copy of a verified member record, or the record itself if there is no
    /// pool.
    pub(crate) fn shared(&mut self, record: Arc<MemberRecord>) -> Arc<MemberRecord> {
        match &mut self.pool {
            Some(pool) => pool.share(record),
            None => record,
        }
    }

    /// Records the number of the new gossip round, and `count`, the number of agents in the group.
    pub(crate) const fn on_round(&mut self, round: u32, count: usize) {
        (self.round, self.count) = (round, count);
    }

    // --- records

    /// Stores a verified member record, and returns whether it is new, newer, known or stale.
    pub(crate) fn on_record(&mut self, record: &Arc<MemberRecord>, boot: BootName) -> Learned {
        let learned = self.directory.learn(record, boot, self.round);
        if matches!(learned, Learned::New | Learned::Newer) {
            self.directory.forget_introductions(Some(record.address));
            self.introductions.retain(|((to, _), _)| *to != Some(record.address));
            // The directory has the note from now on.
            self.introductions.shrink_to_fit();
        }
        learned
    }

    /// Resets the backoff of member records sent to `address` and to the IP multicast group, since
    /// a newcomer there has none of them.
    pub(crate) fn forget_introductions(&mut self, address: SocketAddr) {
        self.directory.forget_introductions(Some(address));
        self.introductions.retain(|((to, _), _)| *to != Some(address) && to.is_some());
    }

    /// Forgets members that have left.
    pub(crate) fn forget(&mut self, departed: BTreeSet<MemberId>) {
        let addresses: BTreeSet<_> =
            departed.iter().filter_map(|id| self.address_of(*id)).collect();
        self.introductions.retain(|((to, id), _)| {
            !departed.contains(id) && to.is_none_or(|to| !addresses.contains(&to))
        });
        for id in departed {
            self.directory.forget(id);
        }
    }

    /// The number of member records evicted because the directory was full.
    pub(crate) const fn records_evicted(&self) -> u64 {
        self.directory.evicted
    }

    /// Looks up a member's signed record of key, address and region, including this member's own.
    pub(crate) fn find(&self, id: MemberId) -> Option<&Arc<MemberRecord>> {
        if id == self.own.id() { Some(&self.own) } else { self.directory.find(id) }
    }

    /// The address of a member.
    pub(crate) fn address_of(&self, id: MemberId) -> Option<SocketAddr> {
        self.find(id).map(|record| record.address)
    }

    /// Finds a member's record by the id of its process start (boot). A false match is possible but
    /// rare.
    pub(crate) fn boot_named(&self, name: BootName) -> Option<&Arc<MemberRecord>> {
        self.directory.named(name)
    }

    /// Returns a member's public key and latest known incarnation. Departed members are included,
    /// since their last packets may still be retransmitted.
    pub(crate) fn key_of(&self, id: MemberId) -> Option<(PublicKey, Incarnation)> {
        self.find(id).map(|record| (record.public_key, record.incarnation))
    }

    /// Returns the public key that verifies packets from the given incarnation of a member. The
    /// incarnation must be the latest known one, or have just ended in a restart.
    ///
    /// # Errors
    /// The member or this incarnation is unknown, or the incarnation is over.
    pub(crate) fn key_in_incarnation(
        &self,
        id: MemberId,
        incarnation: Incarnation,
    ) -> Result<PublicKey, Reject> {
        let (key, latest) = self.key_of(id).ok_or(Reject::UnknownSender)?;
        if incarnation > latest {
            return Err(Reject::UnknownSender);
        }
        if incarnation == latest || self.directory.is_past_incarnation(id, incarnation, self.round)
        {
            Ok(key)
        } else {
            Err(Reject::StaleIncarnation)
        }
    }

    /// The address of this member.
    pub(crate) fn own_address(&self) -> SocketAddr {
        self.own.address
    }

    // --- introductions

    /// Decides whether this member's signed record must accompany the data for `to`, and if so
    /// marks it as sent. An address with no known member gets the record every time.
    pub(crate) fn introduces_itself(&mut self, to: SocketAddr, now: Instant) -> Introduction {
        let is_stranger = !self.has_met(to);
        let (is_due, backoff) = self.note_send(Some(to), self.own.id(), now);
        if is_due && backoff.is_first(now) {
            Introduction::First
        } else if is_due || is_stranger || backoff.is_fresh(now) {
            // Of several datagrams sent at once, the last may arrive first.
            Introduction::Again
        } else {
            Introduction::Needless
        }
    }

    /// Records that the member at `from` has replied. It could decrypt this member's datagram, so
    /// it already has this member's record.
    pub(crate) fn note_answer(&mut self, from: SocketAddr, now: Instant) {
        self.was_answered = true;
        // Within a region the record is still repeated: a host that another one with its key has
        // displaced learns that from the refusal.
        let is_near = self.is_in_region_at(from);
        if let Some(backoff) = self.directory.backoff_mut(from) {
            backoff.confirm(if is_near { backoff.at() } else { now });
        }
    }

    /// Notes that the member at an address has verified packets of a sender, and so has its record.
    pub(crate) fn confirm_introduction(&mut self, to: SocketAddr, sender: MemberId, now: Instant) {
        let position = self.introduction_position(Some(to), sender).ok();
        if let Some((_, backoff)) = position.and_then(|it| self.introductions.get_mut(it)) {
            backoff.confirm(now);
        }
    }

    /// Whether any other member has answered this one since it started.
    pub(crate) const fn was_answered(&self) -> bool {
        self.was_answered
    }

    /// Returns whether the signed record of member `id` is due to be sent to `to`, and if so marks
    /// it as sent.
    pub(crate) fn should_introduce(&mut self, to: SocketAddr, id: MemberId, now: Instant) -> bool {
        let (is_due, _) = self.note_send(Some(to), id, now);
        is_due
    }

    /// Whether a member at this address is known.
    pub(crate) fn has_met(&self, address: SocketAddr) -> bool {
        self.directory.backoff(address).is_some()
    }

    /// Whether the signed record of member `id` was first sent to `to` at exactly `now`.
    pub(crate) fn is_first_introduction(&self, to: To, id: MemberId, now: Instant) -> bool {
        self.introduction(to, id).is_some_and(|backoff| backoff.is_first(now))
    }

    fn introduction(&self, to: To, id: MemberId) -> Option<&Backoff> {
        let of_met = to.filter(|_| id == self.own.id()).and_then(|to| self.directory.backoff(to));
        let of_others = || {
            self.introductions
                .get(self.introduction_position(to, id).ok()?)
                .map(|(_, backoff)| backoff)
        };
        of_met.or_else(of_others)
    }

    /// Returns the destinations that need the signed records of this member and of `sender` to
    /// verify a batch of packets, and marks them as sent.
    pub(crate) fn introduces(
        &mut self,
        to: &Destinations,
        sender: MemberId,
        now: Instant,
    ) -> Introductions {
        let own = self.own.id();
        let mut just_now = false;
        let mut should_introduce = |to: To| {
            let sends = [self.note_send(to, own, now), self.note_send(to, sender, now)];
            just_now |= sends.iter().any(|(_, backoff)| backoff.is_fresh(now));
            sends.iter().any(|(is_due, _)| *is_due)
        };
        let unintroduced = match to {
            // Packets are never sent to these destinations.
            Destinations::Own(_) | Destinations::Fresh(_) => None,
            Destinations::Multicast => should_introduce(None).then_some(Destinations::Multicast),
            Destinations::Members(members) => {
                let unintroduced: Vec<_> =
                    members.iter().copied().filter(|to| should_introduce(Some(*to))).collect();
                (!unintroduced.is_empty()).then_some(Destinations::Members(unintroduced))
            }
        };
        Introductions { unintroduced, just_now }
    }

    /// Returns whether the member record of `id` is due to be sent to `to`, and its backoff state.
    /// A due record is marked as sent.
    fn note_send(&mut self, to: To, id: MemberId, now: Instant) -> (bool, Backoff) {
        let doublings_max = if to.is_some() { BACKOFF_DOUBLINGS } else { BACKOFF_GROUP_DOUBLINGS };
        let of_met = to.filter(|_| id == self.own.id());
        if let Some(backoff) = of_met.and_then(|to| self.directory.backoff_mut(to)) {
            return (backoff.note_send(now, doublings_max), *backoff);
        }
        let mut position = self.introduction_position(to, id);
        if position.is_err() && self.introductions.len() >= INTRODUCTIONS_MAX {
            self.introductions.remove(self.rng.index(INTRODUCTIONS_MAX));
            position = self.introduction_position(to, id);
        }
        let position = position.unwrap_or_else(|position| {
            make_room(&mut self.introductions);
            self.introductions.insert(position, ((to, id), Backoff::default()));
            position
        });
        let note = self.introductions.get_mut(position);
        note.map_or_else(Default::default, |(_, backoff)| {
            (backoff.note_send(now, doublings_max), *backoff)
        })
    }

    /// Finds the backoff entry for sending the record of `id` to `to`: its index, or `Err` with the
    /// index at which to insert it.
    fn introduction_position(&self, to: To, id: MemberId) -> Result<usize, usize> {
        self.introductions.binary_search_by_key(&(to, id), |(whom, _)| *whom)
    }

    // --- members present

    /// Rebuilds the cached view of the membership if the table has changed.
    pub(crate) fn follow_table(&mut self, table: &Table) {
        if self.view.is_older_than(table) {
            self.view = View::of(table);
        }
    }

    /// A revision number that changes whenever the members or their subscriptions change.
    pub(crate) const fn revision(&self) -> u64 {
        self.view.revision()
    }

    // --- topics' texts

    pub(crate) fn limit_texts(&mut self, limit: usize) {
        self.texts.get_or_insert_default().limit = Some(limit);
    }

    /// The records of all known members, in no order.
    pub(crate) fn records(&self) -> impl Iterator<Item = &Arc<MemberRecord>> {
        self.directory.records()
    }

    /// The regions of all known members, in no order.
    pub(crate) fn regions_met(&self) -> impl Iterator<Item = &ZonePath> {
        self.directory.records().map(|record| &record.region)
    }

    /// The name of the topic with this id, if it is known.
    pub(crate) fn text(&self, topic: TopicId) -> Option<&Arc<str>> {
        self.texts.as_ref()?.of(topic.plain())
    }

    /// Returns a topic's name for a reply, if it is known and fits in this round's byte budget,
    /// which it is charged to.
    pub(crate) fn text_to_send(&mut self, topic: TopicId) -> Option<Arc<str>> {
        let texts = self.texts.as_mut()?;
        let text = Arc::clone(texts.of(topic.plain())?);
        texts.may_send(self.round, text.len() + FRAME_HEADER_BYTES).then_some(text)
    }

    /// Stores the name of a topic that the local application uses. Returns whether it is new.
    pub(crate) fn name_text(&mut self, topic: TopicId, text: &str) -> bool {
        let is_new = self.texts.get_or_insert_default().name(topic, text);
        self.note_text(topic, is_new)
    }

    /// Caches a topic name received from another member. Returns whether it is new.
    pub(crate) fn learn_text(&mut self, topic: TopicId, text: &str) -> bool {
        let is_new = self.texts.get_or_insert_default().learn(topic, text);
        self.note_text(topic, is_new)
    }

    /// Marks a topic's name as no longer used by the application, so that it may be evicted.
    pub(crate) fn release_text(&mut self, topic: TopicId) {
        if let Some(texts) = &mut self.texts {
            texts.release(topic.plain());
        }
    }

    /// Lets a topic's cached name be evicted and drops its cached subscribers, after its last
    /// stream or its subscription has ended.
    pub(crate) fn on_topic_unused(&mut self, topic: TopicId) {
        if let Some(texts) = &mut self.texts {
            texts.on_unused(topic);
        }
        self.view.forget_topic(topic);
    }

    /// Evicts the oldest unused topic names beyond the cache's limit.
    pub(crate) fn trim_texts(&mut self, is_used: impl Fn(TopicId) -> bool) {
        if let Some(texts) = &mut self.texts {
            texts.trim(&is_used);
        }
    }

    pub(crate) fn text_count(&self) -> usize {
        self.texts.as_ref().map_or(0, |texts| texts.len())
    }

    fn note_text(&mut self, topic: TopicId, is_new: bool) -> bool {
        if is_new {
            self.view.forget_topic(topic);
        }
        is_new
    }

    /// If a request for a topic's name is due, records it and returns the number of earlier
    /// requests.
    pub(crate) fn asks_text(&mut self, topic: TopicId) -> Option<u32> {
        self.texts.get_or_insert_default().ask(topic.plain(), self.round)
    }

    /// Whether a topic's name was requested from a peer and has not arrived yet.
    pub(crate) fn is_text_asked(&self, topic: TopicId) -> bool {
        self.texts.as_ref().is_some_and(|texts| texts.is_asked(topic))
    }

    /// Whether any known agent or zone has a wildcard subscription.
    pub(crate) const fn know_patterns(&self) -> bool {
        self.view.has_patterns()
    }

    pub(crate) fn check_invariants(&self, config: &MembersConfig) {
        if let Some(texts) = &self.texts {
            texts.check_invariants();
        }
        self.directory.check_invariants(config.records_max);
        assert!(self.introductions.len() <= INTRODUCTIONS_MAX);
    }
}
