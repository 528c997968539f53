//! A node's incarnations, and its reaction when others know of a later one than its own.
//!
//! A host whose clock was set back, and that has lost its state file, may start with an earlier
//! incarnation than before. Others refuse it, and send back the record of the later one, which only
//! the member itself can have signed:
//!
//! ```text
//!  a, incarnation 17 ── record ─────────────────────────▶ b   which has met incarnation 42
//!  a ◀── b's record, and a's record of incarnation 42 ─── b
//!  a, incarnation 43 ── record ─────────────────────────▶ b
//! ```
//!
//! If two hosts have one key, the one that others no longer accept probes the other one with its
//! record, so that both can report it ([`Node::twin`]). When the answers stop, it takes over.
//!
//! Invariants: a member moves to a later incarnation once after a start, and otherwise only while
//! the other host is silent, so that two hosts with one key don't keep displacing each other; it
//! keeps its salt and begins a new generation, so no key is used with the same counter twice; its
//! streams are named by its incarnation, so they begin anew.

use alloc::boxed::Box;
use alloc::sync::Arc;
use core::net::SocketAddr;
use core::time::Duration;

use super::Node;
use crate::budget::take_one;
use crate::event::Reject;
use crate::id::{Incarnation, MemberId};
use crate::members::UnverifiedRecord;
use crate::multicast::Cx;
use crate::table::{Kind, TableCx, UnverifiedRow};
use crate::time::{Instant, Now};
use crate::wire::outbox::Content;

/// For this long after the start, a report of a higher incarnation is attributed to this host's
/// previous run, even if peers have answered already: not all of them know that run.
const YOUNG: Duration = Duration::from_secs(60);

/// Rounds for which another host with this member's key counts as present after its last record:
/// two minutes.
const TWIN_ROUNDS: u32 = 1200;

/// Rounds between probes of another host with this member's key, and between answers to them.
const PROBE_ROUNDS: u32 = 5;
/// The number of unanswered probes after which a displaced member first takes over: 3 s.
const UNANSWERED_MAX: u16 = 6;
/// How often that number doubles, once for each takeover: to 13 minutes. The other host may be
/// running but unreachable from here, and then takes over in turn.
const DOUBLINGS_MAX: u8 = 8;

/// A member's knowledge of its own later incarnations, and of another host with its key.
#[derive(Debug)]
pub(super) struct Incarnations {
    started: Instant,
    later: Later,
    twin: Option<Box<Twin>>,
    /// The probes by which a displaced member finds out whether its twin still runs.
    unanswered: u16,
    doublings: u8,
    is_answer_due: bool,
}

/// A member's reaction to its twin in one round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TwinAction {
    /// Sends its own record, as a probe or an answer.
    SendRecord(SocketAddr),
    /// Moves past this incarnation, whose host is silent.
    TakeOver(Incarnation),
}

/// Another running host that has this member's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Twin {
    address: SocketAddr,
    round: u32,
}

/// Whether peers know a higher incarnation number of this member than the one it started with, and
/// why.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Later {
    /// Others know of no later incarnation.
    Unknown,
    /// There was a later incarnation, and this member has moved to one beyond it.
    Outlived,
    /// Another host uses the later incarnation: it has this member's key.
    Elsewhere(Incarnation),
}

impl Incarnations {
    pub(super) const fn new(started: Instant) -> Self {
        Self {
            started,
            later: Later::Unknown,
            twin: None,
            unanswered: 0,
            doublings: 0,
            is_answer_due: false,
        }
    }

    const fn displaced_by(&self) -> Option<Incarnation> {
        match self.later {
            Later::Elsewhere(incarnation) => Some(incarnation),
            Later::Unknown | Later::Outlived => None,
        }
    }

    fn twin(&self, round: u32) -> Option<SocketAddr> {
        let twin = self.twin.as_deref()?;
        let is_recent = round.saturating_sub(twin.round) < TWIN_ROUNDS;
        (is_recent || self.displaced_by().is_some()).then_some(twin.address)
    }

    /// Notes signed evidence of a higher incarnation. Returns whether that was this host's previous
    /// run, which the member now moves past. `was_answered` is whether any peer has accepted it.
    fn on_later(&mut self, incarnation: Incarnation, was_answered: bool, now: Instant) -> bool {
        let is_former = now.since(self.started) < YOUNG || !was_answered;
        if self.later == Later::Unknown && is_former {
            self.later = Later::Outlived;
            return true;
        }
        let known = self.displaced_by().unwrap_or(incarnation);
        self.later = Later::Elsewhere(known.max(incarnation));
        false
    }

    /// Notes the record of another host with this member's key. `is_direct`: that host sent it.
    fn on_twin_record(&mut self, address: SocketAddr, is_direct: bool, round: u32) {
        if is_direct || self.displaced_by().is_some() {
            self.twin = Some(Box::new(Twin { address, round }));
        }
        if is_direct {
            self.unanswered = 0;
            self.is_answer_due = true;
        }
    }

    /// A probe and its answer are the same message, so an immediate answer would echo for ever.
    fn on_round(&mut self, round: u32) -> Option<TwinAction> {
        if !round.is_multiple_of(PROBE_ROUNDS) {
            return None;
        }
        let is_answer_due = core::mem::take(&mut self.is_answer_due);
        match self.displaced_by() {
            Some(incarnation) if self.unanswered >= UNANSWERED_MAX << self.doublings => {
                self.unanswered = 0;
                self.doublings = DOUBLINGS_MAX.min(self.doublings + 1);
                self.later = Later::Outlived;
                return Some(TwinAction::TakeOver(incarnation));
            }
            Some(_) => self.unanswered += 1,
            None if is_answer_due => (),
            None => return None,
        }
        self.twin.as_deref().map(|twin| TwinAction::SendRecord(twin.address))
    }
}

impl Node {
    /// The incarnation of another host that uses this member's key, if others accept that one and
    /// not this one.
    #[must_use]
    pub const fn duplicate_incarnation(&self) -> Option<Incarnation> {
        self.incarnations.displaced_by()
    }

    /// The address of another host that uses this member's key, if it has displaced this one or
    /// was detected in the last two minutes.
    #[must_use]
    pub fn twin(&self) -> Option<SocketAddr> {
        self.incarnations.twin(self.multicast.round())
    }

    /// Sends the record of a member's later incarnation to a host that still uses an earlier one.
    pub(super) fn send_later_incarnation(&mut self, id: MemberId, to: SocketAddr, now: Now) {
        let Some(record) = self.members.find(id).map(Arc::clone) else { return };
        if !take_one(&mut self.who_is_left) || !self.members.should_introduce(to, id, now.monotonic)
        {
            return;
        }
        if self.trust.is_some() {
            // The other host needs the certificate to believe this member's record.
            self.outbox.post(None).later(to, Content::Certificate(self.own.id()));
        }
        self.outbox.post(None).later(to, Content::LaterIncarnation(record));
    }

    /// Checks a record with this member's own id for a higher incarnation or a second host with the
    /// same key. If `from` is that id, the second host sent it.
    pub(super) fn on_own_record(
        &mut self,
        record: UnverifiedRecord,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        let (incarnation, salt) = record.incarnation();
        let is_twins = salt != self.own.salt;
        // An earlier boot may have chosen the same number.
        let is_later = incarnation >= self.own.incarnation && is_twins;
        let speaks = from == self.own.id() && is_twins;
        if !(is_later || speaks) || !take_one(&mut self.who_is_left) {
            return Ok(());
        }
        self.stats.signatures_checked += 1;
        let record = record.verify(&mut *self.crypto).ok_or(Reject::Forged)?;
        if is_later {
            self.on_later_incarnation(incarnation, now);
        }
        self.incarnations.on_twin_record(record.address, speaks, self.multicast.round());
        Ok(())
    }

    /// Probes or answers another host with this member's key, and takes over from a silent one.
    pub(super) fn on_twin_round(&mut self, now: Now) {
        if self.has_left {
            return;
        }
        match self.incarnations.on_round(self.multicast.round()) {
            Some(TwinAction::TakeOver(incarnation)) => self.move_past(incarnation, now),
            Some(TwinAction::SendRecord(to)) if to != self.own.address => {
                let record = Arc::clone(&self.own);
                self.outbox.post(None).later(to, Content::LaterIncarnation(record));
            }
            Some(TwinAction::SendRecord(_)) | None => (),
        }
    }

    /// Checks whether a received table row is this member's own from a higher incarnation, and
    /// reacts if its signature is valid.
    pub(super) fn check_own_row(&mut self, row: &UnverifiedRow<'_>, now: Now) {
        let incarnation = row.version().incarnation;
        let is_own = row.kind() == Kind::Agent && *row.issuer() == self.own.public_key;
        if !is_own || incarnation <= self.table.incarnation() || !take_one(&mut self.who_is_left) {
            return;
        }
        let cx = &mut table_cx!(self, now.wall_ms);
        if self.table.verify(row.clone(), cx).is_ok() {
            self.on_later_incarnation(incarnation, now);
        }
    }

    /// Reacts to signed evidence of a higher incarnation of this member: moves past it once after a
    /// start, and otherwise concludes that another host uses the key.
    pub(super) fn on_later_incarnation(&mut self, incarnation: Incarnation, now: Now) {
        if self.incarnations.on_later(incarnation, self.members.was_answered(), now.monotonic) {
            self.move_past(incarnation, now);
        }
    }

    /// Switches this member to the incarnation after `other`, renewing its encryption key, record,
    /// streams and table row.
    fn move_past(&mut self, other: Incarnation, now: Now) {
        let incarnation = Incarnation(other.0.saturating_add(1));
        self.identity.incarnation = incarnation;
        self.link.renew(&mut *self.crypto);
        self.renew_record();
        self.multicast.begin_incarnation(incarnation, now, &mut cx!(self, now.monotonic));
        self.table.live_on(incarnation);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWIN: SocketAddr =
        SocketAddr::new(core::net::IpAddr::V4(core::net::Ipv4Addr::LOCALHOST), 1);

    /// The rounds of probing until the member takes over.
    fn probes_until_takeover(incarnations: &mut Incarnations) -> usize {
        let probe = Some(TwinAction::SendRecord(TWIN));
        (0..100).take_while(|_| incarnations.on_round(PROBE_ROUNDS) == probe).count()
    }

    #[test]
    fn a_member_moves_past_a_later_incarnation_only_once_after_its_start() {
        let mut incarnations = Incarnations::new(Instant::START);
        assert!(incarnations.on_later(Incarnation(5), true, Instant::START));
        assert!(!incarnations.on_later(Incarnation(9), true, Instant::START));
        assert!(!incarnations.on_later(Incarnation(7), true, Instant::START));
        assert_eq!(incarnations.displaced_by(), Some(Incarnation(9)));
    }

    #[test]
    fn each_takeover_from_a_silent_twin_doubles_the_wait_for_the_next() {
        let mut incarnations = Incarnations::new(Instant::START);
        for probes in [6, 12, 24] {
            assert!(!incarnations.on_later(Incarnation(5), true, Instant::START + YOUNG));
            incarnations.on_twin_record(TWIN, false, 0);
            assert_eq!(probes_until_takeover(&mut incarnations), probes);
            assert_eq!(incarnations.displaced_by(), None);
        }
    }
}
