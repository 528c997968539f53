//! A node's part in the hierarchical table.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use spinglass_summary::{Function, Name, Value};

use super::{Identity, Node};
use crate::config::Config;
use crate::crypto::{Crypto, Hash};
use crate::event::{Event, Reject};
use crate::id::{Incarnation, MemberId};
use crate::rng::Prng;
use crate::rules::Action;
use crate::table::{
    NEWS_WAIT_PARTS, NewFunction, Own, RowKey, RowPool, SetError, Table, TableCx, TableRow,
    UnverifiedRow, VIA, ZonePath,
};
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::wire::frame::types::Frame;
use crate::wire::origin::Peer;

/// With a failure detector, an agent republishes its unchanged table row this many times less
/// often, since that only repairs what gossip and the detector missed.
const WATCHED_REFRESHES: u32 = 6;

/// The factor by which a joining agent shortens its table gossip rounds, until it has found its
/// region.
const JOIN_HASTE: u32 = 10;

impl Node {
    /// Sets attributes of this agent's row, all or none; null removes one. Agents of the region see
    /// them within a few rounds, all others only what the summary functions make of them.
    ///
    /// # Errors
    /// The agent fills in one of them itself, the rules forbid one, or the row has no room for
    /// them; nothing changed.
    pub fn set_attributes(
        &mut self,
        now: Now,
        attributes: &[(Name, Value)],
    ) -> Result<(), SetError> {
        self.input(now, |node| {
            if node.has_left {
                return Err(SetError::Closed);
            }
            if let Some(trust) = &node.trust {
                for (name, _) in attributes.iter().filter(|(name, _)| name.as_str() != VIA) {
                    let zone = node.table.region().clone();
                    let write = Action::Write { attribute: name.as_str(), zone };
                    trust.decide_own(&write).map_err(SetError::Denied)?;
                }
            }
            node.table.set(attributes)
        })
    }

    /// Installs or replaces a summary function in a zone that contains this agent; `None` removes
    /// it. It applies in that zone and below. SQL too long for a table row travels as an object.
    ///
    /// # Errors
    /// The text is not a function, or the zone is not on the path; nothing changed.
    pub fn set_summary(
        &mut self,
        now: Now,
        zone: &ZonePath,
        name: &str,
        function: Option<NewFunction<'_>>,
    ) -> Result<(), SetError> {
        self.input(now, |node| {
            node.may_install(zone, name)?;
            let Some(new) = function else {
                return node.table.uninstall(zone, name, &mut table_cx!(node, now.wall_ms));
            };
            let policy =
                node.table.install_policy(zone, name, &new, &mut table_cx!(node, now.wall_ms));
            if let Some(installed) = policy {
                return installed;
            }
            Function::parse(new.sql).map_err(SetError::Sql)?;
            let fits = Table::fits_row(name, &new);
            let object = if fits { None } else { Some(node.hold_text(new.sql)?) };
            node.table.install(zone, name, &new, object, &mut table_cx!(node, now.wall_ms))
        })
    }

    /// Installs a summary function as a default, unless the zone has one of this name or had one
    /// that was removed. An explicitly installed function of this name supersedes it.
    ///
    /// A host repeats this now and then for as long as the function is wanted, and so may all
    /// others: one of them acts. Its text must fit a row.
    ///
    /// # Errors
    /// The rules forbid it, the name or the text is not valid, or the zone is not on the path;
    /// nothing changed.
    pub(crate) fn offer_summary(
        &mut self,
        now: Now,
        zone: &ZonePath,
        name: &str,
        sql: &str,
    ) -> Result<(), SetError> {
        self.input(now, |node| {
            node.may_install(zone, name)?;
            node.table.offer(zone, name, sql, &mut table_cx!(node, now.wall_ms))
        })
    }

    /// Removes a [lost zone](Table::lost_zones) at all agents that know it.
    ///
    /// # Errors
    /// The zone is not lost, or the rules do not let this member install functions above it.
    pub(crate) fn remove_lost_zone(&mut self, now: Now, zone: &ZonePath) -> Result<(), SetError> {
        self.input(now, |node| {
            let removal = node.table.removal_of(zone);
            let (parent, name) = removal.ok_or_else(|| SetError::NotOnPath(zone.clone()))?;
            node.may_install(&parent, &name)?;
            node.table.remove_lost(&parent, &name, &mut table_cx!(node, now.wall_ms))
        })
    }

    /// Checks that this agent may install or remove the summary function `name` in `zone`.
    fn may_install(&self, zone: &ZonePath, name: &str) -> Result<(), SetError> {
        if self.has_left {
            return Err(SetError::Closed);
        }
        let Some(trust) = &self.trust else { return Ok(()) };
        let install = Action::Install { function: name, zone: zone.clone() };
        trust.decide_own(&install).map_err(SetError::Denied)
    }

    /// Lets agents of one process share the memory of rows that they verified.
    pub fn share_rows(&mut self, pool: Box<dyn RowPool>) {
        self.table.share(pool);
    }

    /// Adds table rows that need no verification, such as a simulator's, and publishes this agent's
    /// row.
    pub fn adopt_rows(&mut self, now: Now, rows: &[Arc<TableRow>]) {
        self.table.adopt(rows, &mut table_cx!(self, now.wall_ms));
    }

    /// Publishes the summary rows of the zones that this agent represents, without waiting for its
    /// next round.
    pub fn issue_zones(&mut self, now: Now) {
        self.table.issue_zones(&mut table_cx!(self, now.wall_ms));
    }

    pub(super) fn leave_table(&mut self, now: Now) {
        let observers = self.detector.own_observers(&self.table);
        self.table.leave(&observers, &mut table_cx!(self, now.wall_ms));
    }

    pub(super) fn on_table_round(&mut self, at: Now) {
        let (now, wall_ms) = (at.monotonic, at.wall_ms);
        let interval = self.config.get().table.round;
        let next = self.table_rounds.next(interval, now);
        if let Some(it) = self.path_table.windows_mut() {
            it.drop_table_gossip();
        }
        let lost = self.detector.lost(self.config.get().table.silent_rounds, &self.table);
        if self.detector.has_suspects() {
            self.table.reset_timer();
        }
        self.table.on_round(&lost, &mut table_cx!(self, wall_ms));
        self.table.update_lost(&self.detector.unresponsive_zones());
        let soon = now + interval / JOIN_HASTE;
        self.timers.set(Timer::Table, if self.table.is_joining() { soon } else { next });
        self.forget_departed();
        self.update_clock(at);
        self.maintain_objects(at);
        self.maintain_directives(at);
        self.watch_zones(now);
        self.refuse_outdated();
    }

    /// Frees what is kept about members that have left, unless messages of theirs are retained.
    fn forget_departed(&mut self) {
        let is_last = |(id, incarnation): &(MemberId, Incarnation)| {
            self.members.key_of(*id).is_some_and(|(_, known)| known <= *incarnation)
        };
        let departed = self.table.take_departed().into_iter().filter(is_last);
        let mut departed: BTreeMap<MemberId, Incarnation> = departed.collect();
        if !departed.is_empty() {
            self.multicast.forget_senders(&mut departed);
            self.members.forget(departed.into_keys().collect());
        }
    }

    pub(super) fn on_table_news(&mut self, now: Now) {
        self.table.on_news(&mut table_cx!(self, now.wall_ms));
    }

    /// Schedules a batched send of recent table changes, and passes membership events on to the
    /// rest of the node and the application.
    pub(super) fn settle_table(&mut self, now: Instant) {
        if self.table.has_news() {
            let wait = self.config.get().table.round / NEWS_WAIT_PARTS;
            self.timers.set_earlier(Timer::News, now + wait);
        }
        for event in self.table.take_events() {
            match &event {
                Event::MemberDown { id, reason, .. } => {
                    self.multicast.on_member_down(*id, *reason);
                }
                Event::MemberUp(member) => self.members.forget_introductions(member.address),
                Event::Message(_)
                | Event::Gap(_)
                | Event::Kept { .. }
                | Event::Quarantined { .. }
                | Event::FalseSummary { .. } => (),
            }
            self.deliveries.emit(event);
        }
    }

    /// Dispatches a table gossip frame from another agent: a digest, a row listing or a request for
    /// rows.
    pub(super) fn on_table_frame(
        &mut self,
        frame: Frame<'_>,
        from: &Peer,
        now: Now,
    ) -> Result<(), Reject> {
        let inventory =
            if let Frame::Inventory(inventory) = &frame { Some(inventory) } else { None };
        self.remind(from, inventory, now.monotonic);
        let to = from.address;
        let record = self.members.find(from.id).ok_or(Reject::UnknownSender)?;
        let region = record.region.clone();
        if matches!(frame, Frame::Inventory(_) | Frame::Want(_) | Frame::Page(_)) {
            // These frames are answers.
            self.members.note_answer(to, now.monotonic);
        }
        let cx = &mut table_cx!(self, now.wall_ms, Some(from));
        if let Some(inventory) = inventory.filter(|_| region == *self.table.region()) {
            self.table.report_listed(RowKey::of_hash(Hash(from.id.0)), to, inventory, cx);
        }
        match frame {
            Frame::TableDigest(digest) => self.table.on_digest(to, &region, &digest, cx),
            Frame::Inventory(inventory) => {
                self.table.report_missing(RowKey::of_hash(Hash(from.id.0)), to, &inventory, cx);
                self.table.on_inventory(to, &region, &inventory, cx);
            }
            Frame::Want(want) => self.table.on_want(to, &region, &want, cx),
            Frame::List(cursor) => {
                let (asker, is_silent) =
                    (RowKey::of_hash(Hash(from.id.0)), |it| self.detector.is_unresponsive(it));
                self.table.on_list(to, &region, asker, cursor, is_silent, cx);
            }
            Frame::Page(page) => self.table.on_page(to, page, cx),
            Frame::LostRequest(request) => self.table.on_lost_request(to, &region, &request, cx),
            _ => (),
        }
        Ok(())
    }

    /// Verifies and keeps a row that reports a lost zone.
    pub(super) fn on_lost_row(
        &mut self,
        row: UnverifiedRow<'_>,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        self.check_row(&row, from, now)?;
        self.table.on_lost_row(row, &mut table_cx!(self, now.wall_ms))
    }

    /// Verifies a table row, from any sender, merges it into the table, and applies any directive
    /// in it.
    pub(super) fn on_table_row(
        &mut self,
        row: UnverifiedRow<'_>,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        self.check_row(&row, from, now)?;
        self.check_own_row(&row, now);
        let dated = self.check_row_date(&row, now);
        if let Some(sender) = self.members.find(from) {
            self.table.report_dropped(&row, sender, &mut table_cx!(self, now.wall_ms));
        }
        let (zone, region) = (row.zone(), self.table.region());
        let is_beside = !zone.is_within(region) && !region.is_within(zone);
        if is_beside && self.members.key_of(from).is_some_and(|(key, _)| key == *row.issuer()) {
            // A newcomer shows its row to its seed, whose region it does not know.
            return Ok(());
        }
        self.table.on_row(row, &mut table_cx!(self, now.wall_ms))?;
        self.note_date(dated, now);
        self.heed_directives(Some(from), now);
        Ok(())
    }
}

pub(super) fn new_table(
    config: &Config,
    identity: &Identity,
    id: MemberId,
    seeds: Vec<SocketAddr>,
    rng: &Prng,
    crypto: &mut dyn Crypto,
) -> Table {
    let Identity { incarnation, address, region, name, .. } = identity;
    // Eight digits distinguish the members of any region.
    let short = || format!("{id}").chars().take(8).collect::<String>();
    let own = Own {
        key: RowKey::of_hash(Hash(id.0)),
        incarnation: *incarnation,
        name: if name.is_empty() { short() } else { name.clone() },
        region: region.clone(),
        address: *address,
        is_capped: config.multicast.receive_rate_max > 0,
    };
    let has_detector = !config.detector.probe_timeout.is_zero();
    let agent_refreshes = if has_detector { WATCHED_REFRESHES } else { 1 };
    Table::new(config.table.clone(), agent_refreshes, own, seeds, rng.fork("table"), crypto)
}

/// Picks the start time of the membership table's first gossip round, at random within one round
/// from `now`.
pub(super) fn first_round(config: &Config, now: Instant, rng: &Prng) -> Instant {
    let nanos = u64::try_from(config.table.round.as_nanos()).unwrap_or(u64::MAX);
    now + Duration::from_nanos(rng.fork("table phase").below(nanos.max(1)))
}

/// The time at which a new agent first gossips its table, well before its first regular round.
pub(super) fn first_check(now: Instant, first_round: Instant) -> Instant {
    now + first_round.since(now) / JOIN_HASTE.pow(2)
}
