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
mod record;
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

pub use record::{MemberRecord, RECORD_BYTES_MAX, UnverifiedRecord};

pub(crate) use directory::Learned;

pub(crate) use self::bufferers::BufferingDuty;
use crate::compact::make_room;
use crate::config::MembersConfig;
use crate::event::{Destinations, Reject};
use crate::id::{Incarnation, MemberId, TopicId};
use crate::rng::Prng;
use crate::security::crypto::PublicKey;
use crate::table::{Table, ZonePath};
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::link::BootName;
use directory::Directory;
use introductions::{BACKOFF_DOUBLINGS, BACKOFF_GROUP_DOUBLINGS, Backoff};
use texts::Texts;
use view::View;

/// Maximum number of records sent in one datagram on request: they fit 1,200 bytes.
pub(crate) const RECORDS_PER_DATAGRAM: usize = 5;
/// Introductions remembered, without those of this member to known ones. When full, one is
/// forgotten, and made again if it is needed.
const INTRODUCTIONS_MAX: usize = 32_768;

/// Whether a datagram must come with its sender's record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Introduction {
    /// No: the destination has the record.
    Needless,
    /// Yes, since the record may have been lost, or may be overtaken.
    Again,
    /// Yes, for the first time.
    First,
}

/// Records to send before a run of packets.
#[derive(Debug)]
pub(crate) struct Introductions {
    /// The destinations that must get records first.
    pub(crate) unintroduced: Option<Destinations>,
    /// Whether some got records just now, so that the packets may overtake them.
    pub(crate) just_now: bool,
}

/// Destination of a datagram; `None` is the IP multicast group.
type To = Option<SocketAddr>;

/// Records that several agents of one process share, as they share the table's rows.
pub trait RecordPool: Send {
    /// The shared copy of a verified record.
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
    /// Texts of topics, once one is named or asked for.
    texts: Option<Box<Texts>>,
    /// Records sent so far, sorted by (destination, member). The directory notes when known members
    /// got this member's own record.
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
    /// A membership of this member alone.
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

    /// Replaces this member's record. Its key is new, so all other members must get it.
    pub(crate) fn renew_own(&mut self, record: &Arc<MemberRecord>) {
        self.own = Arc::clone(record);
        self.introductions.clear();
        self.directory.forget_introductions(None);
    }

    /// Shares records with other agents from now on. Returns the shared copy of this member's own.
    pub(crate) fn share_with(&mut self, pool: Box<dyn RecordPool>) -> Arc<MemberRecord> {
        self.pool = Some(pool);
        self.own = self.shared(Arc::clone(&self.own));
        Arc::clone(&self.own)
    }

    /// The copy to keep of a verified record.
    pub(crate) fn shared(&mut self, record: Arc<MemberRecord>) -> Arc<MemberRecord> {
        match &mut self.pool {
            Some(pool) => pool.share(record),
            None => record,
        }
    }

    /// Begins a round. `count` is the number of agents in the group.
    pub(crate) const fn on_round(&mut self, round: u32, count: usize) {
        (self.round, self.count) = (round, count);
    }

    // --- records

    /// Takes in a record whose signature has been checked.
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

    /// Forgets the records sent to this address and to the group: a newcomer there has none yet.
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
        departed.into_iter().for_each(|id| self.directory.forget(id));
    }

    /// Records that were evicted at their limit.
    pub(crate) const fn records_evicted(&self) -> u64 {
        self.directory.evicted
    }

    /// A member's record.
    pub(crate) fn find(&self, id: MemberId) -> Option<&Arc<MemberRecord>> {
        if id == self.own.id() { Some(&self.own) } else { self.directory.find(id) }
    }

    /// The address of a member.
    pub(crate) fn address_of(&self, id: MemberId) -> Option<SocketAddr> {
        self.find(id).map(|record| record.address)
    }

    /// The member whose boot has this name, or rarely another one by mistake.
    pub(crate) fn boot_named(&self, name: BootName) -> Option<&Arc<MemberRecord>> {
        self.directory.named(name)
    }

    /// A member's key and latest known incarnation. Also of a member that is gone, whose last
    /// packets may still be under repair.
    pub(crate) fn key_of(&self, id: MemberId) -> Option<(PublicKey, Incarnation)> {
        self.find(id).map(|record| (record.public_key, record.incarnation))
    }

    /// The key for packets of a member's incarnation, which must be the latest known one, or one
    /// that a restart has ended just now.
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

    /// Whether `to` must get this member's record now, before or with other data. It then counts as
    /// sent. An address from which no member has introduced itself gets it each time.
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

    /// Notes that the member at this address has answered: it could open what this member sealed,
    /// so it has this member's record.
    pub(crate) fn note_answer(&mut self, from: SocketAddr) {
        self.was_answered = true;
        if let Some(backoff) = self.directory.backoff_mut(from) {
            backoff.confirm();
        }
    }

    /// Notes that the member at an address has verified packets of a sender, and so has its record.
    pub(crate) fn confirm_introduction(&mut self, to: SocketAddr, sender: MemberId) {
        let position = self.introduction_position(Some(to), sender).ok();
        if let Some((_, backoff)) = position.and_then(|it| self.introductions.get_mut(it)) {
            backoff.confirm();
        }
    }

    /// Whether any other member has answered this one since it started.
    pub(crate) const fn was_answered(&self) -> bool {
        self.was_answered
    }

    /// Whether the record of `id` must be sent to `to` now. It then counts as sent.
    pub(crate) fn should_introduce(&mut self, to: SocketAddr, id: MemberId, now: Instant) -> bool {
        let (is_due, _) = self.note_send(Some(to), id, now);
        is_due
    }

    /// Whether a member at this address is known.
    pub(crate) fn has_met(&self, address: SocketAddr) -> bool {
        self.directory.backoff(address).is_some()
    }

    /// Whether the record of `id` was sent to `to` at this moment, for the first time.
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

    /// The destinations of a run that must first get the records of this member and of the packets'
    /// sender. These then count as sent. A path that `resends` the packets if they are of no use
    /// needs the records once, and again only with those.
    pub(crate) fn introduces(
        &mut self,
        to: &Destinations,
        sender: MemberId,
        now: Instant,
        resends: impl Fn(SocketAddr) -> bool,
    ) -> Introductions {
        let own = self.own.id();
        let mut just_now = false;
        let mut should_introduce = |to: To| {
            let was_sent = |id| self.introduction(to, id).is_some_and(|it| it.was_sent());
            if to.is_some_and(&resends) && was_sent(own) && was_sent(sender) {
                return false;
            }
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

    /// Whether the record of `id` must be sent to `to` now, and the note about it. It then counts
    /// as sent.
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

    /// The index of an introduction's note, or (the error) the one at which to insert it.
    fn introduction_position(&self, to: To, id: MemberId) -> Result<usize, usize> {
        self.introductions.binary_search_by_key(&(to, id), |(whom, _)| *whom)
    }

    // --- members present

    /// Updates the view if the table has changed.
    pub(crate) fn follow_table(&mut self, table: &Table) {
        if self.view.is_older_than(table) {
            self.view = View::of(table);
        }
    }

    /// A number that changes with the members present, and with the topics that they take.
    pub(crate) const fn revision(&self) -> u64 {
        self.view.revision()
    }

    // --- topics' texts

    pub(crate) fn limit_texts(&mut self, limit: usize) {
        self.texts.get_or_insert_default().limit = Some(limit);
    }

    /// The regions of all known members, in no order.
    pub(crate) fn regions_met(&self) -> impl Iterator<Item = &ZonePath> {
        self.directory.records().map(|record| &record.region)
    }

    /// A topic's text, if it is known.
    pub(crate) fn text(&self, topic: TopicId) -> Option<&Arc<str>> {
        self.texts.as_ref()?.of(topic.plain())
    }

    /// A topic's text, if it is known and may be sent in this round.
    pub(crate) fn text_to_send(&mut self, topic: TopicId) -> Option<Arc<str>> {
        let texts = self.texts.as_mut()?;
        let text = Arc::clone(texts.of(topic.plain())?);
        texts.may_send(self.round, text.len() + FRAME_HEADER_BYTES).then_some(text)
    }

    /// Learns the text of a topic that the application names. Returns whether it is new.
    pub(crate) fn name_text(&mut self, topic: TopicId, text: &str) -> bool {
        let is_new = self.texts.get_or_insert_default().name(topic, text);
        self.note_text(topic, is_new)
    }

    /// Learns the text of a topic from another member. Returns whether it is new.
    pub(crate) fn learn_text(&mut self, topic: TopicId, text: &str) -> bool {
        let is_new = self.texts.get_or_insert_default().learn(topic, text);
        self.note_text(topic, is_new)
    }

    /// Notes that the application no longer names a topic.
    pub(crate) fn release_text(&mut self, topic: TopicId) {
        self.texts.iter_mut().for_each(|texts| texts.release(topic.plain()));
    }

    /// Notes that a topic's last stream or its subscription has ended.
    pub(crate) fn on_topic_unused(&mut self, topic: TopicId) {
        self.texts.iter_mut().for_each(|texts| texts.on_unused(topic));
        self.view.forget_topic(topic);
    }

    /// Forgets the oldest texts that are not in use.
    pub(crate) fn trim_texts(&mut self, is_used: impl Fn(TopicId) -> bool) {
        self.texts.iter_mut().for_each(|texts| texts.trim(&is_used));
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

    /// Whether to ask for a topic's text now, and how often that was done before. It then counts as
    /// asked for.
    pub(crate) fn asks_text(&mut self, topic: TopicId) -> Option<u32> {
        self.texts.get_or_insert_default().ask(topic.plain(), self.round)
    }

    /// Whether a topic's text was asked for and is not known yet.
    pub(crate) fn is_text_asked(&self, topic: TopicId) -> bool {
        self.texts.as_ref().is_some_and(|texts| texts.is_asked(topic))
    }

    /// Whether any row on the path shows that topics are subscribed to by patterns.
    pub(crate) const fn know_patterns(&self) -> bool {
        self.view.has_patterns()
    }

    pub(crate) fn check_invariants(&self, config: &MembersConfig) {
        self.texts.iter().for_each(|texts| texts.check_invariants());
        self.directory.check_invariants(config.records_max);
        assert!(self.introductions.len() <= INTRODUCTIONS_MAX);
    }
}
