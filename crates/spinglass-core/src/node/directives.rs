//! A node's part in directives and epochs: it gives directives, applies them, and exchanges keys.

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString as _};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::Row;

use super::Node;
use super::revocations::Lists;
use crate::crypto::{Crypto, Domain, Epoch, Hash};
use crate::error::DirectiveError;
use crate::event::{Event, Reject};
use crate::id::{MemberId, TopicId};
use crate::members::Members;
use crate::multicast::Multicast;
use crate::multicast::receiving::delivery::InternalConsumer;
use crate::rules::{NamePattern, Policy};
use crate::security::directives::{self, BODY_BYTES_MAX, Body, Directive, NewDirective};
use crate::security::epochs::{Asker, Epochs, KeyAsk, KeyGive, byte};
use crate::security::handshake::{Handshake, Rank};
use crate::table::object::{ObjectName, ObjectState};
use crate::table::{TableCx, TableRow, UnverifiedRow, row_name};
use crate::time::{Instant, Now};
use crate::wire::frame::types::Frame;
use crate::wire::link::Stranger;
use crate::wire::origin::Peer;
use crate::wire::outbox::{Content, Route};

/// The topic on which directives are published, in addition to the table. Only the signed directive
/// in a message counts, so every member may publish on it.
pub const DIRECTIVES_TOPIC: &str = "spinglass/orders";
/// Automatic group key rotations are delayed at random, by up to the rotation interval divided by
/// this.
const ROTATION_SPREAD: u64 = 8;
/// How long after a directive was issued members wait for a body that they have failed to fetch. If
/// it were lost with its issuer, no member could join or rotate the key without this bound.
const BODY_AWAITED_MS: u64 = 120_000;

/// A node's state for fleet-wide commands (directives) and group key rotation, apart from the
/// directives' table rows.
#[derive(Debug)]
pub(super) struct Directives {
    pub(super) epochs: Epochs,
    /// The id of [`DIRECTIVES_TOPIC`], the topic that carries fleet-wide commands.
    pub(super) topic: TopicId,
    /// The downloaded objects whose revocation lists or access rules have been applied; at most one
    /// per directive.
    objects_heeded: BTreeSet<ObjectName>,
    /// The objects of directives whose download has failed at least once.
    objects_failed: BTreeSet<ObjectName>,
    pub(super) lists: Lists,
    /// The address of a known member that has sent something under a key that this one lacks.
    behind: Option<SocketAddr>,
    /// The state of the join handshake, both for obtaining the group key and for giving it to
    /// newcomers.
    pub(super) handshake: Handshake,
    /// When this member next rotates the group key automatically; `None` if that is off or not
    /// scheduled yet.
    next_rotation: Option<Instant>,
    /// Counts the changes of directives, their objects and revocations.
    pub(super) revision: u64,
}

impl Directives {
    pub(super) fn new(
        own: MemberId,
        epoch: Epoch,
        handshake: Handshake,
        multicast: &mut Multicast,
        members: &mut Members,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let topic = TopicId::of_text(DIRECTIVES_TOPIC, crypto);
        multicast.expect(topic, InternalConsumer::Directives);
        members.name_text(topic, DIRECTIVES_TOPIC);
        Self {
            epochs: Epochs::new(own, epoch),
            topic,
            objects_heeded: BTreeSet::new(),
            objects_failed: BTreeSet::new(),
            lists: Lists::default(),
            behind: None,
            handshake,
            next_rotation: None,
            revision: 0,
        }
    }

    /// The precedence of this member's newest group key, by which it is compared with other
    /// members' keys.
    pub(super) fn rank(&self, crypto: &mut dyn Crypto) -> Rank {
        self.epochs.rank(self.handshake.is_shared(), crypto).unwrap_or_default()
    }
}

impl Node {
    pub(super) fn directives_topic(&self) -> Option<TopicId> {
        self.directives.as_ref().map(|directives| directives.topic)
    }

    // --- giving

    /// Signs a command (directive), such as a key rotation or a ban, and publishes it to the whole
    /// group.
    ///
    /// # Errors
    /// This member may not give it, or it makes no sense at this moment: see [`DirectiveError`].
    pub(crate) fn give_directive(
        &mut self,
        now: Now,
        directive: NewDirective,
    ) -> Result<(), DirectiveError> {
        self.input(now, |node| {
            node.give(directive, now)?;
            // A ban or a revocation may have taken a list's row with it.
            node.restore_lists(now);
            Ok(())
        })
    }

    fn give(&mut self, directive: NewDirective, now: Now) -> Result<(), DirectiveError> {
        if self.trust.is_none() {
            return Err(DirectiveError::NotCertified);
        }
        let (directive, tag, ttl) = match directive {
            NewDirective::Rotate => return self.rotate(now),
            NewDirective::Revoke(list) => return self.revoke(list, now),
            NewDirective::Quarantine { who, lasts: ttl } => {
                let tag = self.tag(&who);
                (Directive::Quarantine(who), tag, ttl)
            }
            NewDirective::Release(who) => {
                let id = directives::ban_name(&self.tag(&who));
                return self.lift(&id, now);
            }
            NewDirective::Trees(true) => (Directive::Trees, Hash::default(), None),
            NewDirective::Trees(false) => return self.lift(directives::PATH, now),
            NewDirective::Rules(Some(policy)) => return self.govern(&policy, now),
            NewDirective::Rules(None) => return self.lift(directives::RULES, now),
            NewDirective::Clear => (Directive::Clear, Hash::default(), None),
        };
        self.issue_directive(&directive, &tag, ttl, now)
    }

    fn tag(&mut self, who: &NamePattern) -> Hash {
        let who = who.to_string();
        self.crypto.hash(Domain::Line, who.as_bytes())
    }

    pub(super) fn check_right(&self, id: &str) -> Result<(), DirectiveError> {
        let trust = self.trust.as_ref().ok_or(DirectiveError::NotCertified)?;
        trust.decide_own(&directives::right(id)).map_err(DirectiveError::Denied)
    }

    pub(super) fn issue_directive(
        &mut self,
        directive: &Directive,
        tag: &Hash,
        ttl: Option<Duration>,
        now: Now,
    ) -> Result<(), DirectiveError> {
        let attributes = directive.attributes(tag, ttl);
        let id = String::from(row_name(&attributes));
        self.check_right(&id)?;
        self.put_directive(&id, Some(attributes), now)
    }

    fn lift(&mut self, id: &str, now: Now) -> Result<(), DirectiveError> {
        self.check_right(id)?;
        let is_it = |row: &&Arc<TableRow>| row.name() == id && !row.is_removed();
        if self.table.directives().find(is_it).is_none() {
            return Err(DirectiveError::NoSuchOrder);
        }
        self.put_directive(id, None, now)
    }

    fn put_directive(
        &mut self,
        id: &str,
        attributes: Option<Row>,
        now: Now,
    ) -> Result<(), DirectiveError> {
        let cx = &mut table_cx!(self, now.wall_ms);
        let row = self.table.issue_directive(id, attributes, cx).map_err(DirectiveError::Table)?;
        self.stats.orders_given += 1;
        if let Some(topic) = self.directives_topic() {
            let payload = Bytes::copy_from_slice(row.encoded());
            self.multicast.publish(topic, payload.into(), now, &self.members);
        }
        self.heed_directives(None, now);
        Ok(())
    }

    /// Generates a new group key and publishes a command for all members to switch to it.
    fn rotate(&mut self, now: Now) -> Result<(), DirectiveError> {
        let directives = self.directives.as_ref().ok_or(DirectiveError::NotCertified)?;
        let (epoch, is_moving) =
            (directives.epochs.newest().saturating_add(1), directives.epochs.is_moving());
        self.check_right(directives::KEY)?;
        if is_moving {
            return Err(DirectiveError::UnderWay);
        }
        // Members must receive the newest lists no later than the key.
        self.restore_lists(now);
        if self.awaits_bodies(now) {
            return Err(DirectiveError::ListMissing);
        }
        let hash = self.crypto.new_epoch(byte(epoch)).ok_or(DirectiveError::NoKey)?;
        self.issue_directive(&Directive::Rekey { epoch, hash }, &Hash::default(), None, now)
    }

    /// Publishes a command that replaces the group's access rules with `policy`.
    fn govern(&mut self, policy: &Policy, now: Now) -> Result<(), DirectiveError> {
        if !self.trust.as_ref().is_some_and(|trust| trust.has_rules()) {
            return Err(DirectiveError::NoRules);
        }
        self.check_right(directives::RULES)?;
        let mut bytes = Vec::new();
        policy.encode(&mut bytes);
        let rules = self.body(bytes.into())?;
        self.issue_directive(&Directive::Rules(rules), &Hash::default(), None, now)
    }

    /// Wraps a directive's payload: inline if it surely fits in a table row, or else as a
    /// separately fetched object.
    pub(super) fn body(&mut self, bytes: Bytes) -> Result<Body, DirectiveError> {
        if bytes.len() <= BODY_BYTES_MAX {
            return Ok(Body::Here(bytes));
        }
        let object = self.objects.put(bytes, &mut *self.crypto);
        Ok(Body::Object(object.map_err(|error| DirectiveError::Table(error.into()))?))
    }

    // --- heeding

    /// Merges a fleet-wide command (directive) that arrived by multicast into the table. Gaps are
    /// ignored, since table gossip brings lost ones.
    pub(super) fn on_directive_event(&mut self, event: &Event, now: Now) {
        let Event::Message(message) = event else { return };
        let from = message.stream.sender;
        let row = UnverifiedRow::parse(&message.payload).map_err(|_| Reject::Malformed);
        let taken = row.and_then(|row| {
            if row.is_directive() {
                self.on_table_row(row, from, now)
            } else {
                Err(Reject::Misplaced)
            }
        });
        if let Err(reject) = taken {
            self.stats.reject(reject);
        }
    }

    /// Applies the fleet-wide commands (directives) received since the last call. `from` is the
    /// member that sent them.
    pub(super) fn heed_directives(&mut self, from: Option<MemberId>, now: Now) {
        if self.trust.is_none() {
            return;
        }
        let mut is_standing = false;
        for row in self.table.take_directives() {
            self.note_directives_changed();
            match (Directive::of(row.attributes()), row.is_removed()) {
                (Some(Directive::Rekey { epoch, hash }), false) => {
                    self.heed_rekey(epoch, hash, from);
                }
                (Some(Directive::Revoke(Body::Here(list))), false) => {
                    self.on_list(row.name(), list, now);
                }
                (
                    Some(
                        Directive::Revoke(Body::Object(body))
                        | Directive::Rules(Body::Object(body)),
                    ),
                    false,
                ) => self.fetch_body(body, from, now),
                (Some(Directive::Clear), false) => self.table.clear(row.issued_ms()),
                _ => is_standing = true,
            }
        }
        if is_standing {
            self.heed_standing(now);
        }
    }

    pub(super) fn note_directives_changed(&mut self) {
        if let Some(directives) = &mut self.directives {
            directives.revision += 1;
        }
    }

    fn heed_rekey(&mut self, number: u32, hash: Hash, from: Option<MemberId>) {
        let agents = self.table.agents_in_all();
        let Some(directives) = &mut self.directives else { return };
        if directives.epochs.on_directive(number, hash, agents, &mut self.link, &mut *self.crypto) {
            let to = from.and_then(|from| self.members.address_of(from));
            let to = to.or_else(|| self.choose_partner());
            if let Some(to) = to {
                self.ask_for_key(to);
            }
        }
    }

    /// Stops applying the directives that have expired, and keeps the certificates of all issuers,
    /// without which no other member would accept their directives.
    pub(super) fn maintain_directives(&mut self, now: Now) {
        let Some(trust) = &mut self.trust else { return };
        for row in self.table.directives() {
            trust.touch(row.member());
        }
        if self.table.directives().any(|row| row.lapses_ms().is_some()) {
            self.heed_standing(now);
        }
    }

    /// Applies the lasting fleet-wide commands (directives) in force: bans, access rules, and
    /// whether to multicast by trees only.
    fn heed_standing(&mut self, now: Now) {
        let in_force = |row: &&Arc<TableRow>| !row.is_removed() && !row.has_lapsed(now.wall_ms);
        let directives = self.table.directives().filter(in_force);
        let directives: Vec<Directive> =
            directives.filter_map(|row| Directive::of(row.attributes())).collect();
        let trees_alone = directives.contains(&Directive::Trees);
        let rules = directives.iter().find_map(|directive| match directive {
            Directive::Rules(body) => Some(body),
            _ => None,
        });
        self.heed_rules(rules);
        let banned = directives.into_iter().filter_map(|directive| match directive {
            Directive::Quarantine(who) => Some(who),
            _ => None,
        });
        if let Some(trust) = &mut self.trust {
            let shunned = trust.ban(banned.collect());
            self.shun(&shunned);
        }
        self.multicast.use_trees_alone(trees_alone);
    }

    /// Applies the access rules of a fleet-wide command once they have been fetched, or the
    /// configured rules for `None`.
    fn heed_rules(&mut self, rules: Option<&Body>) {
        let bytes = match rules {
            None => None,
            Some(Body::Here(bytes)) => Some(bytes.clone()),
            Some(Body::Object(object)) => match self.objects.state(object) {
                ObjectState::Held(bytes) => Some(bytes),
                // Until they arrive, the previous rules stay in force.
                _ => return,
            },
        };
        let rules = bytes.and_then(|bytes| Policy::parse(&bytes).ok());
        let trust = self.trust.iter_mut();
        for trust in trust {
            trust.impose(rules.clone(), &mut *self.crypto);
        }
    }

    /// Forgets the keys and rows of members that are ignored from now on.
    pub(super) fn shun(&mut self, members: &[MemberId]) {
        for member in members {
            self.link.forget(*member, &mut *self.crypto);
            self.stats.members_shunned += 1;
        }
        if !members.is_empty() {
            self.table.shun(members);
            self.note_directives_changed();
        }
    }

    // --- keys

    /// Whether this member gives the key to nobody, since it may not know yet who is locked out.
    ///
    /// The member that has drawn the key had all that it knew of then. If it also waited for what
    /// others gave meanwhile, nobody could read its requests for that.
    pub(super) fn withholds_key(&self, now: Now) -> bool {
        let is_own =
            |row: &Arc<TableRow>| row.name() == directives::KEY && row.member() == self.id();
        self.directives.as_ref().is_some_and(|it| it.epochs.has_missed_rotation())
            || self.awaits_bodies(now) && !self.table.directives().any(is_own)
    }

    /// A random gossip partner.
    pub(super) fn choose_partner(&mut self) -> Option<SocketAddr> {
        self.members.follow_table(&self.table);
        self.members.choose_partner(None)
    }

    fn ask_for_key(&mut self, to: SocketAddr) {
        let Some(directives) = &mut self.directives else { return };
        let ask = directives.epochs.ask(&mut *self.crypto);
        self.stats.keys_asked += 1;
        self.outbox.post(None).send(to, &[Frame::KeyAsk(ask)]);
    }

    /// Answers a request for an epoch's key: with the key, if the request is genuine and this
    /// member has the key; with the directive, if the asker has not received it. The answer is
    /// sealed like the request, since the asker may lack newer keys.
    pub(super) fn on_key_ask(
        &mut self,
        from: &Peer,
        under: Epoch,
        ask: &KeyAsk,
        now: Now,
    ) -> Result<(), Reject> {
        let withholds_key = self.withholds_key(now);
        let (Some(trust), Some(directives)) = (&mut self.trust, &mut self.directives) else {
            return Ok(());
        };
        if !directives.epochs.may_give() {
            return Ok(());
        }
        if ask.epoch < directives.epochs.newest() {
            let in_force = self.table.directives().filter(|row| !row.is_removed());
            let (key, mut rows): (Vec<_>, Vec<_>) =
                in_force.cloned().partition(|row| row.name() == directives::KEY);
            if !key.is_empty() {
                // The asker must know who is locked out before it passes the key on.
                rows.extend(key);
                let route = Route { to: Some(from.address), port: from.port, epoch: Some(under) };
                self.outbox.add(route, Content::Rows(rows));
            }
            return Ok(());
        }
        if withholds_key {
            return Ok(());
        }
        let holder = trust.check(from.id, now.wall_s())?;
        self.stats.signatures_checked += 1;
        let key = *holder.certified.public_key();
        if !ask.is_of(from.id, &key, &mut *self.crypto) {
            return Err(Reject::Forged);
        }
        let asker = Asker { id: from.id, at: from.address, under };
        if let Some(give) = directives.epochs.on_ask(asker, ask, &mut *self.crypto) {
            self.give_key(asker, give);
        }
        Ok(())
    }

    fn give_key(&mut self, asker: Asker, give: KeyGive) {
        self.stats.keys_given += 1;
        let route = Route { to: Some(asker.at), port: None, epoch: Some(asker.under) };
        self.outbox.add(route, Content::of(&[Frame::KeyGive(give)], false));
    }

    /// Accepts a new generation of the group key from a peer, and passes it on to the members that
    /// waited for it.
    pub(super) fn on_key_give(&mut self, give: &KeyGive, now: Now) {
        let (agents, may_give) = (self.table.agents_in_all(), !self.withholds_key(now));
        let Some(directives) = &mut self.directives else { return };
        if !directives.epochs.on_give(give, agents, &mut self.link, &mut *self.crypto) {
            return;
        }
        for (asker, give) in directives.epochs.take_waiting(&mut *self.crypto) {
            let trust = self.trust.as_mut();
            if may_give && trust.is_some_and(|trust| trust.check(asker.id, now.wall_s()).is_ok()) {
                self.give_key(asker, give);
            }
        }
    }

    /// Records that a datagram could not be decrypted. If it uses a key that this member lacks, its
    /// sender may be asked for the key.
    pub(super) fn on_unopened(&mut self, from: SocketAddr, reject: Reject) {
        if !matches!(reject, Reject::Epoch | Reject::Unsealed) {
            return;
        }
        self.link.note_refused(from, self.multicast.round());
        if let Some(directives) = &mut self.directives
            && self.members.has_met(from)
        {
            directives.behind = Some(from);
        }
    }

    /// Members that have been sending under a key that this one does not have, for some seconds and
    /// within the last minute. They are of another group, or ahead or behind in a change of keys.
    /// At most 16; floods are not listed.
    pub fn strangers(&self) -> impl Iterator<Item = Stranger> + '_ {
        self.link.strangers(self.multicast.round())
    }

    /// Advances group key rotation each round: switches to the next key, requests a missing one,
    /// and schedules the next automatic rotation.
    pub(super) fn on_epoch_round(&mut self, round: u32, now: Instant) {
        let Some(directives) = &mut self.directives else {
            let is_alone = || self.table.agents_in_all() <= 1;
            let has_moved = self.link.follow(round, is_alone, &mut *self.crypto);
            self.stats.epochs_entered += u64::from(has_moved);
            return;
        };
        directives.handshake.on_round(round);
        let has_moved = directives.epochs.on_round(round, &mut self.link, &mut *self.crypto);
        self.stats.epochs_entered += u64::from(has_moved);
        let (is_wanting, behind) = (directives.epochs.is_wanting(), directives.behind.take());
        if has_moved || directives.next_rotation.is_none() {
            let next = self.draw_rotation(now);
            if let Some(directives) = &mut self.directives {
                directives.next_rotation = next;
            }
        }
        let partner = if is_wanting { self.choose_partner() } else { None };
        for to in partner.into_iter().chain(behind) {
            self.ask_for_key(to);
        }
        self.handshake_if_due(behind);
    }

    /// Picks a random time for the next automatic group key rotation, so that members do not all
    /// rotate at once.
    fn draw_rotation(&mut self, now: Instant) -> Option<Instant> {
        let every = self.config.get().link.rotate_every;
        let nanos = u64::try_from(every.as_nanos()).unwrap_or(u64::MAX);
        if nanos == 0 {
            return None;
        }
        let spread = self.rng.below(nanos / ROTATION_SPREAD + 1);
        Some(now + every + Duration::from_nanos(spread))
    }

    /// Rotates the group's encryption key, if that is due and no other member has done it.
    pub(super) fn rotate_if_due(&mut self, now: Now) {
        let due = self.directives.as_ref().and_then(|directives| directives.next_rotation);
        if due.is_some_and(|due| due <= now.monotonic) {
            let next = self.draw_rotation(now.monotonic);
            if let Some(directives) = &mut self.directives {
                directives.next_rotation = next;
            }
            // A member without the right leaves it to others.
            let _ = self.rotate(now);
        }
    }

    // --- bodies that are too long for a directive

    /// Starts to fetch the body of a new directive, first from the member that has sent the row.
    fn fetch_body(&mut self, body: ObjectName, from: Option<MemberId>, now: Now) {
        // The row may replace one with the same body, and must be judged anew.
        if let Some(own) = &mut self.directives {
            own.objects_heeded.retain(|it| *it != body);
        }
        self.maintain_objects(now);
        if let Some(holder) = from.and_then(|from| self.members.address_of(from)) {
            self.seek_object_at(body, holder, now.monotonic);
        }
    }

    /// Whether the list or the rules of a directive are still being fetched.
    pub(crate) fn awaits_bodies(&self, now: Now) -> bool {
        let Some(own) = &self.directives else { return false };
        self.table.directive_objects().any(|(row, object)| {
            !own.objects_heeded.contains(&object)
                && (!own.objects_failed.contains(&object)
                    || now.wall_ms.abs_diff(row.issued_ms()) < BODY_AWAITED_MS)
        })
    }

    /// Applies the revocation lists and access rules that directives refer to, once they are
    /// downloaded. Returns the objects still to be downloaded.
    pub(super) fn heed_objects(&mut self, now: Now) -> Vec<ObjectName> {
        let rows = self.table.directive_objects().map(|(row, object)| (Arc::clone(row), object));
        let directives: Vec<_> = rows.collect();
        let mut awaited = Vec::new();
        for (row, object) in &directives {
            let Some(own) = &mut self.directives else { break };
            match self.objects.state(object) {
                _ if own.objects_heeded.contains(object) => (),
                ObjectState::Held(bytes) => {
                    own.objects_heeded.insert(*object);
                    own.revision += 1;
                    match row.name() {
                        directives::RULES => self.heed_standing(now),
                        name => self.on_list(name, bytes, now),
                    }
                }
                ObjectState::Failed(_) => {
                    own.objects_failed.insert(*object);
                    own.lists.on_replaced(row.name());
                    awaited.push(*object);
                }
                _ => awaited.push(*object),
            }
        }
        let is_named = |object: &ObjectName| directives.iter().any(|(_, named)| named == object);
        if let Some(own) = &mut self.directives {
            own.objects_heeded.retain(is_named);
            own.objects_failed.retain(is_named);
        }
        awaited
    }
}
