//! Failures of agents that too few others observe, and of this agent's own network.
//!
//! In a region of one or two agents, no quorum can agree on a death, so others probe:
//!
//! - An agent alone with its subject probes agents beyond the region, to make sure that its own
//!   network works, and drops the subject by itself ([`Silence`]).
//! - The representatives of its neighbours watch each zone. If none of its contacts answers, they
//!   notify some other agents that hold the zone's row ([`Frame::Doubt`]). Those
//!   probe the zone themselves, and notify others. Each agent drops the row only
//!   after its own probes fail; another agent's suspicion only makes it sooner.
//!   If the zone has more agents than contacts, the others first get time to speak for it.
//! - An agent that was dropped this way is probed now and then, and met again when it answers.
//!
//! An agent that receives nothing can't know whether it is cut off or all others are gone. It says
//! so ([`Outlook::is_cut_off`]) and drops none, unless there was only one other agent.
//!
//! Invariants: [`WATCHED_MAX`] and [`MISSED_MAX`] bound the memory; a lie about a zone costs each
//! agent that receives it a few probes; a zone that others still reach returns with its next row,
//! and this agent drops it [`DROPS_MAX`] times at most.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::{DetectorCx, REGULAR_TICKS};
use crate::rng::Prng;
use crate::table::{RowKey, Table};
use crate::wire::frame::types::Frame;
use crate::wire::outbox::Content;

/// Detector ticks without any incoming datagram after which an agent reports that it is cut off.
const CUT_OFF_TICKS: u32 = 16;
/// Detector ticks without any incoming datagram after which an agent drops its only peer.
const ONLY_OTHER_TICKS: u32 = 20;
/// Detector ticks without any incoming datagram after which an arbitrary agent is probed to test
/// connectivity.
const QUIET_TICKS: u32 = 3;
const CALM_QUIET_TICKS: u32 = 10;
/// Detector ticks between probes of a zone, once nothing has changed for as long. The interval is
/// fixed, and leaves the time to prove within 30 s that a zone is lost.
const CALM_TICKS: u32 = 16;
/// Number of sibling zones that a zone's representative probes, at each level at which it
/// represents a zone.
const NEIGHBOURS: usize = 2;
/// Attempts to draw a witness that is not being probed already.
const WITNESS_DRAWS: usize = 8;
/// The number of unanswered probes to a zone after which other agents are notified that it is
/// suspected.
const SUSPICION_SILENCES: u32 = 2;
/// Unanswered probes after which a zone is dropped if another agent suspects it, too.
const DROP_SILENCES: u32 = 8;
/// Unanswered probes after which a suspected zone is dropped if its row lists contact addresses for
/// only some of its agents.
const LARGER_DROP_SILENCES: u32 = 25;
/// The number of gossip rounds without an update after which a suspected zone is removed even if no
/// other agent suspects it. A zone refreshes its row every ten rounds, and propagation takes a few
/// more.
const ALONE_ROUNDS: u32 = 12;
/// The maximum number of times that one zone may be removed as failed within [`DROPS_TICKS`],
/// unless it answers a probe in between.
const DROPS_MAX: u32 = 2;
/// Detector ticks after which the count of how often a zone was dropped is reset.
const DROPS_TICKS: u32 = 1200;
/// Maximum number of zones under suspicion.
const WATCHED_MAX: usize = 64;
/// The maximum number of peers that are remembered as also suspecting a zone of having failed.
const SUSPECTERS_MAX: usize = 4;
/// The maximum number of removed agents' addresses that are still probed in case they return.
const MISSED_MAX: usize = 64;
/// Detector ticks for which a dropped agent's address is still probed, in case it returns.
const MISSED_TICKS: u32 = 1200;
/// Detector ticks for which a late answer to a probe is still accepted.
const LATE_TICKS: u32 = 20;
/// The log-likelihood ratio, in hundredths, at which consecutive missed probes are attributed to
/// failure rather than packet loss: odds of exp(18), or 65 million to one.
const SILENCE_SCORE: u32 = 1800;
/// The log-likelihood score, in hundredths, that a run of missed probes needs when another agent
/// must confirm the failure: exp(10) is 22,000.
const RUN_SCORE: u32 = 1000;
/// The score that a missed probe adds at loss rates of 10 % to 70 %: 100 ln(1 / loss).
const SILENCE_WEIGHTS: [u32; 7] = [230, 161, 120, 92, 69, 51, 36];

/// Tracks the consecutive probes that one target missed while other targets answered.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Silence {
    /// The number of consecutive unanswered probes.
    pub(super) count: u32,
    /// The sum of the [`SILENCE_WEIGHTS`] of the missed probes; the higher, the less likely packet
    /// loss explains them.
    score: u32,
}

impl Silence {
    /// Counts one more missed probe, weighted by `lost_ppm`, the loss rate to healthy agents in
    /// parts per million.
    pub(super) fn note(&mut self, lost_ppm: u32) {
        let tenths = (lost_ppm as usize + 50_000) / 100_000;
        let row = tenths.clamp(1, SILENCE_WEIGHTS.len());
        self.count += 1;
        self.score += SILENCE_WEIGHTS.get(row - 1).copied().unwrap_or(0);
    }

    /// Whether packet loss is unlikely to explain the unanswered probes.
    pub(super) const fn is_no_chance(&self) -> bool {
        self.score >= RUN_SCORE
    }

    /// Whether at least `count` probes in a row were missed, and packet loss can be ruled out.
    pub(super) const fn proves(&self, count: u32) -> bool {
        self.count >= count && self.score >= SILENCE_SCORE
    }
}

/// The failure detector's state for a zone that is suspected of having failed.
#[derive(Debug, Default)]
struct Suspected {
    silence: Silence,
    /// The number of unanswered probes when others were last notified. Each notice goes to a few at
    /// random, so it is repeated whenever that number has doubled.
    notified_at: u32,
    /// The peers that also suspect the zone of having failed, each with whether it was notified of
    /// this agent's suspicion.
    suspecters: Vec<(SocketAddr, bool)>,
}

/// A liveness probe outside regular monitoring: to another zone, to a removed agent, or to any
/// agent as a connectivity test.
#[derive(Debug)]
struct Probe {
    number: u64,
    to: SocketAddr,
    zone: Option<RowKey>,
    /// The detector tick at whose end the probe times out.
    tick: u32,
    answered: bool,
}

#[derive(Debug)]
pub(super) struct Outlook {
    tick: u32,
    /// The last tick with a suspect, or a change of members.
    changed_at: u32,
    /// Whether a datagram from another member has arrived since the last detector tick.
    has_received: bool,
    /// Consecutive detector ticks without a datagram from another member.
    quiet: u32,
    is_cut_off: bool,
    probes: VecDeque<Probe>,
    watched: BTreeMap<RowKey, Suspected>,
    /// Addresses of agents that this agent dropped without a quorum, each with the tick of the
    /// drop.
    missed: VecDeque<(SocketAddr, u32)>,
    /// For each zone removed as failed, the time of its first removal and the number of removals.
    drops: BTreeMap<RowKey, (u32, u32)>,
    rng: Prng,
}

impl Outlook {
    pub(super) const fn new(rng: Prng) -> Self {
        Self {
            tick: 0,
            changed_at: 0,
            has_received: false,
            quiet: 0,
            is_cut_off: false,
            probes: VecDeque::new(),
            watched: BTreeMap::new(),
            missed: VecDeque::new(),
            drops: BTreeMap::new(),
            rng,
        }
    }

    /// Notes that a datagram from another member has arrived.
    pub(super) const fn on_received(&mut self) {
        (self.has_received, self.quiet, self.is_cut_off) = (true, 0, false);
    }

    /// Whether this agent appears to be isolated: it knows other agents, but has received nothing
    /// from them for a long time.
    pub(super) const fn is_cut_off(&self) -> bool {
        self.is_cut_off
    }

    pub(super) const fn on_change(&mut self) {
        self.changed_at = self.tick;
    }

    pub(super) fn has_suspects(&self) -> bool {
        !self.watched.is_empty()
    }

    /// Records a probe answer, which clears the suspicion of its zone or reconnects a dropped
    /// agent. Returns whether it was expected.
    pub(super) fn on_answer(&mut self, number: u64, table: &mut Table) -> bool {
        let found = self.probes.iter_mut().find(|probe| probe.number == number);
        let Some(probe) = found.filter(|probe| !probe.answered) else { return false };
        probe.answered = true;
        let to = probe.to;
        if let Some(zone) = probe.zone {
            self.watched.remove(&zone);
            self.drops.remove(&zone);
            // Probes that are still open must not renew the suspicion.
            for probe in &mut self.probes {
                probe.zone.take_if(|it| *it == zone);
            }
        }
        if self.missed.iter().any(|(missed, _)| *missed == to) {
            self.missed.retain(|(missed, _)| *missed != to);
            table.meet(to);
        }
        true
    }

    /// Notes that another agent suspects a zone.
    pub(super) fn on_suspicion(&mut self, zone: RowKey, from: SocketAddr, table: &Table) {
        if table.remote_zone(zone).is_none() {
            return;
        }
        if let Some(doubted) = self.watch(zone)
            && doubted.suspecters.len() < SUSPECTERS_MAX
            && !doubted.suspecters.iter().any(|(suspecter, _)| *suspecter == from)
        {
            doubted.suspecters.push((from, false));
        }
    }

    fn watch(&mut self, zone: RowKey) -> Option<&mut Suspected> {
        let has_capacity = self.watched.len() < WATCHED_MAX || self.watched.contains_key(&zone);
        has_capacity.then(|| self.watched.entry(zone).or_default())
    }

    /// Whether any probe that is due in the current detector tick was answered.
    pub(super) fn any_answered(&self) -> bool {
        self.probes.iter().any(|probe| probe.tick == self.tick && probe.answered)
    }

    /// Discards outstanding probes after this process was paused, since missing replies then say
    /// nothing about their targets.
    pub(super) fn on_slept(&mut self) {
        self.probes.clear();
    }

    /// Evaluates the last tick's probes of zones, and detects whether this agent is cut off.
    /// `any_answered`: whether any agent answered a probe.
    pub(super) fn judge(&mut self, any_answered: bool, lost_ppm: u32, table: &Table) {
        self.quiet = if self.has_received { 0 } else { self.quiet.saturating_add(1) };
        self.has_received = false;
        self.is_cut_off |= self.quiet >= CUT_OFF_TICKS && table.agents_in_all() > 1;
        let mut probed: Vec<(RowKey, bool)> = Vec::new();
        for probe in self.probes.iter().filter(|probe| probe.tick == self.tick) {
            let Some(zone) = probe.zone else { continue };
            match probed.iter_mut().find(|(probed, _)| *probed == zone) {
                Some((_, answered)) => *answered |= probe.answered,
                None => probed.push((zone, probe.answered)),
            }
        }
        for (zone, _) in probed.into_iter().filter(|(_, answered)| !answered) {
            if let Some(doubted) = self.watch(zone).filter(|_| any_answered) {
                doubted.silence.note(lost_ppm);
            }
        }
        let tick = self.tick;
        let lifetime = |probe: &Probe| if probe.answered { 0 } else { LATE_TICKS };
        self.probes.retain(|probe| tick < probe.tick + lifetime(probe));
        self.probes.shrink_to_fit();
        self.missed.retain(|(_, since)| tick.saturating_sub(*since) < MISSED_TICKS);
        self.drops.retain(|_, (since, _)| tick.saturating_sub(*since) < DROPS_TICKS);
        self.watched.retain(|zone, _| table.remote_zone(*zone).is_some());
    }

    /// Starts a detector tick: reports suspected zones and sends probes. `needs_witness`: the
    /// region has a suspect, but no other agent whose answer could show that the local network
    /// works.
    pub(super) fn on_tick(&mut self, needs_witness: bool, cx: &mut DetectorCx<'_>) {
        self.tick += 1;
        self.send_suspicions(cx);
        let mut targets: Vec<(SocketAddr, Option<RowKey>)> = Vec::new();
        for zone in self.watched.keys() {
            let row = cx.table.remote_zone(*zone);
            let contacts = row.into_iter().flat_map(|row| row.contacts());
            targets.extend(contacts.map(|contact| (*contact, Some(*zone))));
        }
        if self.has_suspects() || !cx.table.may_be_quiet() {
            self.on_change();
        }
        let is_calm = self.tick - self.changed_at > CALM_TICKS;
        if self.tick.is_multiple_of(if is_calm { CALM_TICKS } else { REGULAR_TICKS }) {
            let watched = &self.watched;
            let is_under_suspicion = |zone| watched.contains_key(&zone);
            for row in cx.table.neighbours(NEIGHBOURS, is_under_suspicion) {
                let contact = row.contacts().get(self.rng.index(row.contacts().len()));
                targets.extend(contact.map(|contact| (*contact, Some(row.key()))));
            }
        }
        if self.tick.is_multiple_of(REGULAR_TICKS) {
            let missed = self.missed.get(self.rng.index(self.missed.len()));
            let missed = missed.filter(|_| cx.table.searches_now(self.missed.len()));
            targets.extend(missed.map(|(missed, _)| (*missed, None)));
        }
        if self.tick.is_multiple_of(QUIET_TICKS) && is_calm {
            // Nothing reaches an agent whose NAT has changed its port until it sends.
            let forwarder = cx.table.own_row().and_then(|row| row.forwarders().next());
            targets.extend(forwarder.map(|to| (to, cx.table.zone_of(to))));
        }
        let is_silent = self.quiet >= if is_calm { CALM_QUIET_TICKS } else { QUIET_TICKS };
        if needs_witness || self.has_suspects() || is_silent {
            // A missed probe counts only if a witness answers, so a suspect is a poor one.
            let mut drawn = (0..WITNESS_DRAWS).filter_map(|_| cx.table.anybody());
            let witness = drawn.find(|it| targets.iter().all(|(to, _)| to != it));
            targets.extend(witness.map(|witness| (witness, None)));
        }
        for (to, zone) in targets {
            let (number, tick) = (self.rng.next_u64(), self.tick + cx.extra_ticks(to).0);
            self.probes.push_back(Probe { number, to, zone, tick, answered: false });
            cx.stats.probes_sent += 1;
            cx.outbox.later(to, Content::Probe(number));
        }
    }

    fn send_suspicions(&mut self, cx: &mut DetectorCx<'_>) {
        for (zone, doubted) in &mut self.watched {
            if doubted.silence.count < SUSPICION_SILENCES {
                continue;
            }
            let mut recipients = Vec::new();
            if doubted.silence.count >= 2 * doubted.notified_at {
                doubted.notified_at = doubted.silence.count;
                recipients = cx.table.sharers(*zone);
            }
            for (suspecter, is_notified) in
                doubted.suspecters.iter_mut().filter(|(_, is_notified)| !is_notified)
            {
                *is_notified = true;
                recipients.push(*suspecter);
            }
            recipients.sort_unstable();
            recipients.dedup();
            for to in recipients {
                cx.outbox.send(to, &[Frame::Doubt(*zone)]);
            }
        }
    }

    /// Returns the table rows to drop because this agent's own probes failed: silent zones, or its
    /// only peer.
    pub(super) fn lost(&mut self, table: &Table) -> Vec<RowKey> {
        let mut lost = Vec::new();
        for (zone, doubted) in &self.watched {
            let age = table.silent_rounds(*zone).unwrap_or(0);
            let is_confirmed = !doubted.suspecters.is_empty() || age >= ALONE_ROUNDS;
            let (since, drops) = self.drops.get(zone).copied().unwrap_or((self.tick, 0));
            let is_all = table.speaks_for_itself(*zone);
            let silences = if is_all { DROP_SILENCES } else { LARGER_DROP_SILENCES };
            if is_confirmed && doubted.silence.proves(silences) && drops < DROPS_MAX {
                self.drops.insert(*zone, (since, drops + 1));
                lost.push(*zone);
            }
        }
        if self.quiet >= ONLY_OTHER_TICKS {
            lost.extend(table.only_other());
        }
        lost
    }

    /// The suspected zones that are proven silent, and were dropped too often to be dropped again.
    pub(super) fn unresponsive(&self) -> impl Iterator<Item = RowKey> {
        let is_spent = |zone| self.drops.get(zone).is_some_and(|(_, drops)| *drops >= DROPS_MAX);
        let proven = self.watched.iter().filter(|(_, it)| it.silence.proves(DROP_SILENCES));
        proven.map(|(zone, _)| zone).filter(move |zone| is_spent(*zone)).copied()
    }

    /// Starts probing the addresses of removed agents, until they answer.
    pub(super) fn miss(&mut self, contacts: &[SocketAddr]) {
        self.missed.retain(|(missed, _)| !contacts.contains(missed));
        self.missed.extend(contacts.iter().map(|contact| (*contact, self.tick)));
        self.missed.drain(..self.missed.len().saturating_sub(MISSED_MAX));
    }
}
