//! Failure detection in a region: removes dead agents from its table before their rows fall silent.
//!
//! Up to ten others observe each agent: its successors in as many `rings`. An observer probes one
//! of its subjects a round. A subject that does not answer is watched: it is probed every half
//! round, together with an agent that is not under suspicion. Its silence counts only if another
//! agent answered, so an observer that is cut off, overloaded or was asleep notices its own trouble
//! and accuses nobody (the lesson of Lifeguard, DSN 2018), and loss that strikes all alike cancels
//! out. The weights of answers and silences depend on the loss. A probe is judged once the timeout
//! of its path has passed.
//!
//! ```text
//!  in order ── no answer ──▶ watched ── 2 silences ─▶ doubt: all observers watch
//!      ▲                       │  ▲                          │
//!      └────── answers ────────┘  └─── answers ── accused ◀──┘ 4 silences
//!                                                    │ in 7 of 10 rings at once
//!                                                    ▼
//!                                                 removed, in that incarnation
//! ```
//!
//! One accuser can't remove an agent: that takes a quorum of signed [`Accusation`]s, in 7 of 10
//! rings, that stand at the same time ([`Verdict`]; the cut detector of Rapid, ATC 2018, section
//! 4). An agent with a verdict shows it to those that still hold the row, and to the removed agent,
//! which returns in a new incarnation once it has been well for a while: one that flaps stays away.
//!
//! If no other observer is left to agree, an observer drops its subject by itself, after a longer
//! silence. `survey.rs` finds the dead when many fail at once. `outlook.rs` watches the zones
//! beside this agent's own.
//!
//! Invariants: an accusation counts only with the signature of one of the subject's observers,
//! according to this agent's own table; it names the subject's incarnation and the version of its
//! row that the observer held, so accusations of different times don't add up; the rings and
//! `VERDICTS_MAX` bound the memory.

mod health;
mod outlook;
mod rings;
mod survey;

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

pub(crate) use crate::wire::members::accusation::ACCUSATIONS_MAX;
pub use crate::wire::members::accusation::{Accusation, Verdict, accuse, is_genuine};

pub(crate) use self::health::Contact;
use crate::config::DetectorConfig;
use crate::crypto::Crypto;
use crate::event::Reject;
use crate::id::Incarnation;
use crate::rng::Prng;
use crate::stats::Stats;
use crate::table::{Inventory, RowKey, Table};
use crate::time::Instant;
use crate::transport::PathTable;
use crate::wire::frame::types::Frame;
use crate::wire::outbox::{Content, Post};
use health::{CUT_OFF_TICKS, Health};
use outlook::{Outlook, Silence};
use survey::Survey;

/// Detector ticks, each one probe timeout long, between two regular probes.
const REGULAR_TICKS: u32 = 2;
/// Detector ticks for which a late answer to a probe is still accepted.
const LATE_TICKS: u32 = 20;
/// Minimum number of detector ticks for which an agent stays under suspicion, so that its score can
/// settle.
const WATCH_TICKS: u32 = 8;
/// The suspicion score at which an agent's other observers are asked to probe it too: two missed
/// probes in a healthy network. At 5 % loss each way, that happens once in 100 times.
const SUSPICION_SCORE: i32 = 400;
/// The suspicion score at which an agent is reported as failed: four missed probes in a healthy
/// network. One observer's false positive rate is then 1 in exp(8.5) = 5,000, and a false removal
/// needs seven at once.
const ACCUSE_SCORE: i32 = 850;
/// The cap on the suspicion score, so that a few probe answers clear any suspect.
const SCORE_MAX: i32 = 1200;
/// Detector ticks between resends of a failure report (accusation) that is still valid.
const REPEAT_TICKS: u32 = 4;
/// Detector ticks after which a failure report (accusation) expires unless it is repeated.
const STAND_TICKS: u32 = 10;
/// Consecutive missed probes, while other agents answered, after which an observer removes a
/// suspect alone if no quorum is possible: three times as many as an accusation needs.
const ALONE_SILENCES: u32 = 12;
/// Consecutive missed probes after which a suspect's removal is overdue, which starts a check for
/// mass failure. `SURVEY_PAUSE_TICKS` separates such checks.
const OVERDUE_PROBES: u32 = 8;
const SURVEY_PAUSE_TICKS: u32 = 8;
/// The number of monitoring agents (observers) up to which removing a failed agent needs near
/// unanimity. So few cannot outvote each other's errors, so each reports a failure only after more
/// missed probes than packet loss explains.
const FEW_OBSERVERS: usize = 4;
/// The maximum difference between the versions of a failed agent's table row that a quorum's
/// failure reports cite. The reports are nearly simultaneous, but row updates reach the reporters
/// at different times.
const VERSIONS_APART: u64 = 2;
/// Minimum detector ticks, since the start or the last removal, before this agent accepts an
/// unverified notice of its own removal.
const TTL_TICKS: u32 = 20;
/// Number of agents to which a new removal verdict is forwarded.
const VERDICT_FANOUT: usize = 4;
/// Maximum number of removal verdicts kept for agents that missed them; the oldest is evicted
/// first.
const VERDICTS_MAX: usize = 256;

/// Context in which the detector handles one input.
pub(crate) struct DetectorCx<'a> {
    pub(crate) now: Instant,
    pub(crate) table: &'a mut Table,
    pub(crate) crypto: &'a mut dyn Crypto,
    pub(crate) outbox: Post<'a>,
    pub(crate) stats: &'a mut Stats,
    pub(crate) paths: &'a PathTable,
    /// The length of a detector tick: one probe timeout.
    pub(crate) interval: Duration,
}

impl DetectorCx<'_> {
    /// Extra detector ticks to wait for a probe answer from `to`: with the path's usual queueing
    /// delay, and without it.
    fn extra_ticks(&self, to: SocketAddr) -> (u32, u32) {
        let ticks = |time: Duration| {
            let ticks = time.as_nanos() / self.interval.as_nanos().max(1);
            u32::try_from(ticks).unwrap_or(u32::MAX).min(LATE_TICKS / 2)
        };
        self.paths.rtt(to).map_or((0, 0), |rtt| (ticks(rtt.timeout()), ticks(rtt.min() * 2)))
    }
}

/// The failure detector of one agent.
#[derive(Debug)]
pub(crate) struct Detector {
    config: DetectorConfig,
    own: RowKey,
    /// The number of detector ticks so far; each lasts one probe timeout.
    tick: u32,
    /// When the next detector tick is due. A late tick means that this process was paused.
    due: Instant,
    /// The detector tick in which this agent last learned that the region removed it.
    removed_at: u32,
    /// Checksum of the region's membership when the probe targets were last chosen.
    checksum: u64,
    /// The table's revision when the region's membership was last checked for changes.
    revision: u64,
    subjects: Vec<RowKey>,
    /// The round-robin index into `subjects`, the agents that this one probes.
    next: usize,
    probes: VecDeque<Probe>,
    watched: BTreeMap<RowKey, Watch>,
    /// The failure reports about each suspected agent, at most one per reporting agent.
    cases: BTreeMap<RowKey, Vec<Standing>>,
    verdicts: BTreeMap<RowKey, Removal>,
    health: Health,
    outlook: Outlook,
    survey: Option<Box<Survey>>,
    /// The earliest detector tick at which another check for mass failure (survey) may begin.
    next_survey: u32,
    rng: Prng,
}

/// A liveness probe that was sent recently, with its deadline and outcome.
#[derive(Debug)]
struct Probe {
    number: u64,
    to: RowKey,
    /// The detector tick at whose end the probe times out.
    tick: u32,
    /// An answer within this many ticks of the timeout counts as delayed by queueing.
    queued_ticks: u8,
    answered: bool,
    is_prompt: bool,
    /// Whether the probe's target was under suspicion when it was sent.
    under_suspicion: bool,
}

/// The evidence against a monitored agent that is suspected of having failed.
#[derive(Debug)]
struct Watch {
    since: u32,
    /// The log-likelihood ratio that the suspect is dead rather than alive: see
    /// [`Health::weights`].
    score: i32,
    silence: Silence,
    /// The number of consecutive probes that the suspect has missed, whether or not other agents
    /// answered theirs.
    unanswered: u32,
    suspicion_sent: bool,
    /// The detector tick in which this agent reported the suspect as failed, if it has.
    accused: Option<u32>,
}

/// The verdict that removed a failed agent, kept for agents that missed it.
#[derive(Debug)]
struct Removal {
    /// The detector tick in which the agent was removed.
    since: u32,
    verdict: Verdict,
    /// The removed agent's last address.
    address: Option<SocketAddr>,
}

/// An observer's failure report (accusation) that has not expired.
#[derive(Debug)]
struct Standing {
    /// The incarnation of the agent that is reported as failed.
    incarnation: Incarnation,
    accusation: Accusation,
    /// The detector tick in which the accusation was last made or received.
    last_seen: u32,
}

impl Detector {
    pub(crate) fn new(config: DetectorConfig, own: RowKey, first: Instant, rng: Prng) -> Self {
        Self {
            config,
            own,
            tick: 0,
            removed_at: 0,
            due: first,
            checksum: 0,
            revision: 0,
            subjects: Vec::new(),
            next: 0,
            probes: VecDeque::new(),
            watched: BTreeMap::new(),
            cases: BTreeMap::new(),
            verdicts: BTreeMap::new(),
            health: Health::default(),
            outlook: Outlook::new(rng.fork("outlook")),
            survey: None,
            next_survey: 0,
            rng,
        }
    }

    /// Lets this agent rejoin without further delay after being removed as failed, if its probes
    /// are answered again.
    pub(crate) fn rejoin_if_healthy(&mut self, table: &mut Table) {
        self.health.rejoin_if_healthy(table);
    }

    // --- half rounds

    /// Evaluates the previous tick's probes and sends new ones. Returns when the next tick is due.
    pub(crate) fn on_tick(&mut self, cx: &mut DetectorCx<'_>) -> Instant {
        let interval = self.config.probe_timeout;
        let late = cx.now.since(self.due) > interval / 2;
        self.due = if late { cx.now + interval } else { self.due + interval };
        self.choose_subjects(cx.table);
        if late {
            // An agent that was asleep can't know whether others were silent.
            self.probes.clear();
            self.outlook.on_slept();
            self.survey = None;
        } else {
            self.judge(cx.table);
            cx.table.note_loss(self.health.lost_ppm());
        }
        self.tick += 1;
        let tick = self.tick;
        self.cases.retain(|_, case| {
            case.retain(|standing| tick.saturating_sub(standing.last_seen) <= STAND_TICKS);
            !case.is_empty()
        });
        self.send_suspicions(cx);
        self.run_survey(cx);
        let has_witness = self.send_probes(cx);
        self.outlook.on_tick(!has_witness, cx);
        self.health.on_tick(cx.table, self.config.return_rounds);
        self.due
    }

    /// Recomputes which agents this one monitors, if the region's membership has changed.
    fn choose_subjects(&mut self, table: &Table) {
        if table.peers_revision() == self.revision {
            return;
        }
        self.revision = table.peers_revision();
        self.outlook.on_change();
        let checksum = table.agents().fold(0_u64, |sum, row| sum.wrapping_add(row.key().0 | 1));
        if checksum == self.checksum {
            return;
        }
        self.checksum = checksum;
        let others: Vec<RowKey> = keys(table).filter(|agent| *agent != self.own).collect();
        // In a small zone each agent observes all others: by rings alone, the only other live agent
        // might not be an observer.
        let is_small = others.len() <= FEW_OBSERVERS;
        let chosen = || rings::subjects(self.own, keys(table), self.config.observers);
        self.subjects = if is_small { others } else { chosen() };
        for last in (1..self.subjects.len()).rev() {
            self.subjects.swap(last, self.rng.index(last + 1));
        }
        let subjects = &self.subjects;
        self.watched.retain(|subject, _| subjects.contains(subject));
    }

    fn judge(&mut self, table: &Table) {
        let tick = self.tick;
        let of_this = |probe: &&Probe| probe.tick == tick;
        let sent = self.probes.iter().filter(of_this).count();
        let answered = self.probes.iter().filter(of_this).filter(|probe| probe.answered).count();
        let any_answered = answered > 0 || self.outlook.any_answered();
        let (lost, _) = self.health.weights();
        let lost_ppm = self.health.lost_ppm();
        self.outlook.judge(any_answered, lost_ppm, table);
        if let Some(survey) = &mut self.survey {
            survey.judge(any_answered, lost_ppm, table);
        }
        let mut silent = Vec::new();
        for probe in self.probes.iter().filter(of_this) {
            if any_answered && !probe.under_suspicion {
                self.health.weigh(probe.answered);
            }
            if !probe.answered && self.subjects.contains(&probe.to) {
                silent.push(probe.to);
            }
        }
        self.health.judge(sent, answered);
        self.health.judge_delay(sent, self.probes.iter().filter(of_this).any(|it| it.is_prompt));
        for subject in silent {
            let watch = self.watch(subject);
            watch.unanswered += 1;
            if any_answered {
                watch.score = (watch.score + lost).min(SCORE_MAX);
                watch.silence.note(lost_ppm);
            }
        }
        self.probes.retain(|probe| tick.saturating_sub(probe.tick) < LATE_TICKS);
        let is_open =
            |watch: &Watch| watch.score > 0 || (1..=OVERDUE_PROBES).contains(&watch.unanswered);
        self.watched.retain(|_, watch| is_open(watch) || tick < watch.since + WATCH_TICKS);
    }

    fn begin_survey(&mut self, table: &Table) {
        // A single silent agent is no mass failure.
        let is_large = keys(table).nth(2).is_some();
        let is_running = self.survey.as_ref().is_some_and(|survey| survey.is_wide());
        if !is_running && self.tick >= self.next_survey && is_large {
            self.survey
                .get_or_insert_with(|| Survey::new(&mut self.rng))
                .widen(table, &mut self.rng);
        }
    }

    fn run_survey(&mut self, cx: &mut DetectorCx<'_>) {
        if self.watched.values().any(|watch| watch.unanswered >= OVERDUE_PROBES) {
            self.begin_survey(cx.table);
        }
        let Some(survey) = &mut self.survey else { return };
        let was_wide = survey.is_wide();
        survey.on_tick(&mut self.rng, cx);
        if was_wide && !survey.is_wide() {
            self.next_survey = self.tick + SURVEY_PAUSE_TICKS;
        }
        self.survey.take_if(|survey| survey.is_over());
    }

    fn is_under_suspicion(&self, agent: RowKey) -> bool {
        self.watched.contains_key(&agent)
            || self.survey.as_ref().is_some_and(|it| it.suspects(agent))
    }

    /// Whether an agent or a zone has missed a probe, and is still watched.
    pub(crate) fn has_suspects(&self) -> bool {
        !self.watched.is_empty() || self.outlook.has_suspects()
    }

    /// Whether the running check for mass failure has found `agent` unresponsive.
    pub(crate) fn is_unresponsive(&self, agent: RowKey) -> bool {
        self.survey.as_ref().is_some_and(|survey| survey.is_unresponsive(agent))
    }

    /// Returns the membership rows to remove without a quorum of failure reports: agents reported
    /// for `rounds` rounds or with no other monitor left, and unresponsive zones.
    pub(crate) fn lost(&mut self, rounds: u32, table: &Table) -> Vec<RowKey> {
        let patience = rounds.saturating_mul(REGULAR_TICKS);
        let is_lost = |(subject, watch): &(&RowKey, &Watch)| {
            let Some(since) = watch.accused else { return false };
            let is_alone = || self.nobody_else_could_accuse(**subject, table);
            self.tick.saturating_sub(since) > patience
                || watch.silence.proves(ALONE_SILENCES) && is_alone()
        };
        let lost = self.watched.iter().filter(is_lost);
        let mut lost: Vec<RowKey> = lost.map(|(subject, _)| *subject).collect();
        lost.extend(self.outlook.lost(table));
        lost.extend(self.survey.iter().flat_map(|survey| survey.lost(table)));
        lost.sort_unstable();
        lost.dedup();
        let contacts = lost.iter().flat_map(|line| table.contacts_of(*line));
        self.outlook.miss(&contacts.copied().collect::<Vec<_>>());
        lost
    }

    /// The zones that answer no probe, but are not dropped again since their rows keep returning.
    pub(crate) fn unresponsive_zones(&self) -> Vec<RowKey> {
        self.outlook.unresponsive().collect()
    }

    /// Whether every other agent that monitors `subject` has already reported it as failed or is
    /// unresponsive itself, so that a quorum may never form.
    fn nobody_else_could_accuse(&self, subject: RowKey, table: &Table) -> bool {
        let accuses = |observer: &RowKey| {
            let case = self.cases.get(&subject).into_iter().flatten();
            case.into_iter().any(|standing| standing.accusation.observer == *observer)
        };
        let is_silent = |observer| {
            self.watched.get(observer).is_some_and(|watch: &Watch| watch.accused.is_some())
        };
        let observers = rings::observers(subject, keys(table), self.config.observers);
        let others = observers.iter().filter(|observer| **observer != self.own);
        others.into_iter().all(|observer| accuses(observer) || is_silent(observer))
    }

    /// Returns the agents that this one monitors and that are not answering its probes.
    pub(crate) fn doubted(&self) -> impl Iterator<Item = RowKey> {
        let is_suspected = |(_, watch): &(&RowKey, &Watch)| watch.score >= SUSPICION_SCORE;
        self.watched.iter().filter(is_suspected).map(|(subject, _)| *subject)
    }

    /// Returns the monitored agents that have missed more probes than packet loss can explain.
    pub(crate) fn silent(&self) -> impl Iterator<Item = RowKey> {
        let silent = self.watched.iter().filter(|(_, watch)| watch.silence.proves(0));
        silent.map(|(subject, _)| *subject)
    }

    /// Clears this agent's rejoin penalty after its address has changed.
    pub(crate) const fn on_moved(&mut self) {
        self.health.on_moved();
    }

    /// Notes that a datagram from another member has arrived.
    pub(crate) const fn on_received(&mut self) {
        self.outlook.on_received();
    }

    /// Whether this agent appears to be isolated: it knows other agents, but has received nothing
    /// from them for a long time.
    pub(crate) const fn is_cut_off(&self) -> bool {
        self.outlook.is_cut_off()
    }

    pub(crate) const fn contact(&self) -> Contact {
        self.health.contact()
    }

    pub(crate) const fn probes_time_out(&self) -> bool {
        self.health.probes_time_out()
    }

    fn watch(&mut self, subject: RowKey) -> &mut Watch {
        let since = self.tick;
        let silence = Silence::default();
        let fresh =
            Watch { since, score: 0, silence, unanswered: 0, suspicion_sent: false, accused: None };
        self.watched.entry(subject).or_insert(fresh)
    }

    /// Notifies the other observers of newly suspected agents, and sends accusations of those whose
    /// score is high enough.
    fn send_suspicions(&mut self, cx: &mut DetectorCx<'_>) {
        let watched: Vec<RowKey> = self.watched.keys().copied().collect();
        for subject in watched {
            let Some(watch) = self.watched.get(&subject) else { continue };
            let is_new =
                watch.accused.is_none() && watch.score >= ACCUSE_SCORE && self.is_sure(subject, cx);
            let Some(watch) = self.watched.get_mut(&subject) else { continue };
            watch.accused =
                watch.accused.or_else(|| is_new.then_some(self.tick)).filter(|_| watch.score > 0);
            let repeats = (self.tick - watch.since).is_multiple_of(REPEAT_TICKS);
            let sends_suspicion = watch.score >= SUSPICION_SCORE && !watch.suspicion_sent;
            watch.suspicion_sent |= sends_suspicion;
            if watch.accused.is_some() && (is_new || repeats) {
                self.accuse(subject, cx);
            } else if sends_suspicion {
                for to in self.other_observers(subject, cx.table) {
                    cx.outbox.send(to, &[Frame::Doubt(subject)]);
                }
            }
        }
    }

    /// Whether there is enough evidence to report a suspect as failed, given how many other agents
    /// monitor it.
    fn is_sure(&self, subject: RowKey, cx: &DetectorCx<'_>) -> bool {
        let is_run = self.watched.get(&subject).is_some_and(|watch| watch.silence.is_no_chance());
        let observers = || rings::observers(subject, keys(cx.table), self.config.observers);
        is_run || observers().len() > FEW_OBSERVERS
    }

    /// Sends this tick's probes. Returns `false` if there are suspects but no unsuspected agent to
    /// probe as a check of this agent's own network.
    fn send_probes(&mut self, cx: &mut DetectorCx<'_>) -> bool {
        let mut has_witness = true;
        let mut targets: Vec<RowKey> = self.watched.keys().copied().collect();
        let is_regular = self.tick.is_multiple_of(REGULAR_TICKS);
        if is_regular && !self.subjects.is_empty() {
            self.next = (self.next + 1) % self.subjects.len();
            targets.extend(self.subjects.get(self.next));
        }
        if !self.watched.is_empty() || self.survey.is_some() {
            let unsuspected =
                |agent: &RowKey| *agent != self.own && !self.is_under_suspicion(*agent);
            let others: Vec<RowKey> = keys(cx.table).filter(unsuspected).collect();
            targets.extend(others.get(self.rng.index(others.len())));
            has_witness = !others.is_empty();
        }
        targets.sort_unstable();
        targets.dedup();
        for target in targets {
            let Some(to) = cx.table.address_of(target) else { continue };
            let number = self.rng.next_u64();
            let under_suspicion = self.is_under_suspicion(target);
            let (awaited, prompt) = cx.extra_ticks(to);
            self.probes.push_back(Probe {
                number,
                to: target,
                tick: self.tick + awaited,
                queued_ticks: u8::try_from(awaited.saturating_sub(prompt)).unwrap_or(u8::MAX),
                answered: false,
                is_prompt: false,
                under_suspicion,
            });
            cx.stats.probes_sent += 1;
            cx.outbox.later(to, Content::Probe(number));
        }
        has_witness
    }

    // --- messages from others

    /// Returns the addresses of the agents that monitor this one for failure.
    pub(crate) fn own_observers(&self, table: &Table) -> Vec<SocketAddr> {
        if self.config.probe_timeout.is_zero() {
            return Vec::new();
        }
        self.other_observers(self.own, table)
    }

    /// Records a probe answer and returns whether it was expected. An answer from another agent
    /// that has taken over a dead agent's address does not count.
    pub(crate) fn on_answer(&mut self, number: u64, from: RowKey, table: &mut Table) -> bool {
        if self.survey.as_mut().is_some_and(|survey| survey.on_answer(number, from)) {
            return true;
        }
        let is_it = |probe: &&mut Probe| probe.number == number && probe.to == from;
        let found = self.probes.iter_mut().find(is_it);
        let Some(probe) = found else { return self.outlook.on_answer(number, table) };
        if probe.answered {
            return false;
        }
        probe.answered = true;
        probe.is_prompt = self.tick + u32::from(probe.queued_ticks) <= probe.tick;
        if let Some(watch) = self.watched.get_mut(&probe.to) {
            let (_, answered) = self.health.weights();
            watch.score = (watch.score - answered).max(0);
            (watch.silence, watch.unanswered) = (Silence::default(), 0);
        }
        true
    }

    /// Starts probing an agent or zone that another agent suspects, or checks for mass failure if
    /// this agent is not among its observers.
    pub(crate) fn on_suspicion(&mut self, subject: RowKey, from: SocketAddr, table: &Table) {
        if let Some(survey) = &mut self.survey {
            survey.on_suspicion(subject);
        }
        if self.subjects.contains(&subject) {
            self.watch(subject).suspicion_sent = true;
        } else if table.agent(subject).is_some() {
            self.begin_survey(table);
        } else {
            self.outlook.on_suspicion(subject, from, table);
        }
    }

    /// Verifies and stores received accusations of one agent, a single one or a quorum, and removes
    /// the agent once a quorum agrees.
    ///
    /// # Errors
    /// The observer that an accusation names did not sign it.
    pub(crate) fn on_accusations(
        &mut self,
        verdict: Verdict,
        cx: &mut DetectorCx<'_>,
    ) -> Result<(), Reject> {
        let Some(held) = cx.table.agent(verdict.subject).map(|row| row.version()) else {
            return Ok(());
        };
        let known = self.verdicts.get(&verdict.subject);
        let is_known = known.is_some_and(|it| it.verdict.incarnation >= verdict.incarnation);
        if verdict.zone != *cx.table.region() || held.incarnation != verdict.incarnation || is_known
        {
            return Ok(());
        }
        if verdict.subject == self.own {
            // Observers send single accusations only to each other, so this is the verdict that
            // removed this agent.
            self.on_own_verdict(cx.table);
            return Ok(());
        }
        if let Some(survey) = &mut self.survey {
            survey.on_suspicion(verdict.subject);
        }
        if self.subjects.contains(&verdict.subject) {
            self.watch(verdict.subject).suspicion_sent = true;
        }
        let observers = rings::observers(verdict.subject, keys(cx.table), self.config.observers);
        let mut standing = self.cases.remove(&verdict.subject).unwrap_or_default();
        standing.retain(|standing| standing.incarnation == verdict.incarnation);
        for accusation in &verdict.accusations {
            if !observers.contains(&accusation.observer) {
                continue;
            }
            let by = |standing: &Standing| standing.accusation.observer == accusation.observer;
            let stands = standing.iter().position(by);
            let is_same = |at: usize| standing.get(at).map(|it| &it.accusation) == Some(accusation);
            if !stands.is_some_and(is_same) {
                let Some(observer) = cx.table.agent(accusation.observer) else { continue };
                cx.stats.signatures_checked += 1;
                if !is_genuine(accusation, &verdict, observer.issuer(), cx.crypto) {
                    self.cases.insert(verdict.subject, standing);
                    return Err(Reject::Forged);
                }
            }
            stands.map(|at| standing.swap_remove(at));
            let (incarnation, last_seen) = (verdict.incarnation, self.tick);
            standing.push(Standing { incarnation, accusation: accusation.clone(), last_seen });
        }
        self.cases.insert(verdict.subject, standing);
        self.decide(verdict.subject, cx);
        Ok(())
    }

    /// Accepts, without verification, a notice that this agent was removed as failed. The sender
    /// rejects this agent's updates anyway, and different agents may have monitored it across a
    /// partition. A false notice costs only an occasional rejoin in a new incarnation.
    fn on_own_verdict(&mut self, table: &mut Table) {
        let is_early = self.tick.saturating_sub(self.removed_at) < TTL_TICKS;
        if !self.health.is_removed() && !is_early {
            self.removed_at = self.tick;
            self.health.on_removed();
            table.suspend();
        }
    }

    /// Whether the region has removed an agent that has not returned.
    pub(crate) fn has_removed(&self, agent: RowKey, table: &Table) -> bool {
        self.verdicts.contains_key(&agent) && table.agent(agent).is_none()
    }

    /// Notifies an agent that it was removed as failed, by sending it the signed failure reports,
    /// when it still acts as a member of the region.
    pub(crate) fn on_sign_of(&self, agent: RowKey, to: SocketAddr, cx: &mut DetectorCx<'_>) {
        if let Some(removal) = self.verdicts.get(&agent)
            && cx.table.agent(agent).is_none()
        {
            cx.outbox.send(to, &[Frame::Accusations(removal.verdict.clone())]);
        }
    }

    /// Sends proofs of removal to a peer that still lists failed agents as members. An agent still
    /// listed long after its removal was partitioned and may not make contact soon, so it is
    /// notified too. The delay lets it first detect its own connectivity problem.
    pub(crate) fn on_inventory(
        &mut self,
        to: SocketAddr,
        inventory: &Inventory,
        cx: &mut DetectorCx<'_>,
    ) {
        if let Some((key, dropped)) = inventory.as_report() {
            let is_held = cx.table.agent(key).is_some_and(|row| row.version() <= dropped);
            if is_held && key != self.own && !self.config.probe_timeout.is_zero() {
                self.survey.get_or_insert_with(|| Survey::new(&mut self.rng)).on_dropped(key, to);
            }
            return;
        }
        for line in &inventory.lines {
            if let Some(Removal { since, verdict, address }) = self.verdicts.get(&line.key)
                && verdict.incarnation == line.version.incarnation
            {
                let is_old = self.tick.saturating_sub(*since) > CUT_OFF_TICKS;
                let frame = [Frame::Accusations(verdict.clone())];
                for to in core::iter::once(to).chain(address.filter(|_| is_old)) {
                    cx.outbox.send(to, &frame);
                }
            }
        }
    }

    // --- accusing and removing

    fn accuse(&mut self, subject: RowKey, cx: &mut DetectorCx<'_>) {
        let Some(row) = cx.table.agent(subject) else { return };
        let (version, zone) = (row.version(), cx.table.region().clone());
        let (own, incarnation, last_seen) = (self.own, version.incarnation, self.tick);
        let case = self.cases.entry(subject).or_default();
        case.retain(|standing| standing.incarnation == incarnation);
        let made = case.iter().position(|standing| standing.accusation.observer == own);
        let made = made.map(|at| case.swap_remove(at).accusation);
        let accusation = made.filter(|made| made.counter == version.counter).unwrap_or_else(|| {
            cx.stats.signatures_made += 1;
            accuse(&zone, subject, version, own, cx.crypto)
        });
        case.push(Standing { incarnation, accusation: accusation.clone(), last_seen });
        cx.stats.accusations_made += 1;
        let accusations = alloc::vec![accusation];
        let verdict = Verdict { zone, subject, incarnation, accusations };
        let frame = [Frame::Accusations(verdict)];
        for to in self.other_observers(subject, cx.table) {
            cx.outbox.send(to, &frame);
        }
        self.decide(subject, cx);
    }

    /// The addresses of the agents, other than this one, that monitor `subject`.
    fn other_observers(&self, subject: RowKey, table: &Table) -> Vec<SocketAddr> {
        let observers = rings::observers(subject, keys(table), self.config.observers);
        let others = observers.into_iter().filter(|observer| *observer != self.own);
        others.filter_map(|observer| table.address_of(observer)).collect()
    }

    /// Removes an agent from the membership once a quorum of the agents that monitor it has
    /// reported it as failed.
    fn decide(&mut self, subject: RowKey, cx: &mut DetectorCx<'_>) {
        let Some(held) = cx.table.agent(subject).map(|row| row.version()) else { return };
        let Some(case) = self.cases.get(&subject) else { return };
        let words = case.iter().map(|standing| &standing.accusation);
        let newest = words.clone().map(|word| word.counter).max().unwrap_or(0);
        let together = |word: &&Accusation| word.counter.saturating_add(VERSIONS_APART) >= newest;
        let mut accusations: Vec<Accusation> = words.filter(together).cloned().collect();
        let accusers: Vec<RowKey> = accusations.iter().map(|word| word.observer).collect();
        if !rings::is_quorum(subject, &accusers, keys(cx.table), self.config.observers) {
            return;
        }
        accusations.sort_by_key(|accusation| accusation.observer);
        accusations.truncate(ACCUSATIONS_MAX);
        let (zone, incarnation) = (cx.table.region().clone(), held.incarnation);
        let verdict = Verdict { zone, subject, incarnation, accusations };
        self.cases.remove(&subject);
        self.watched.remove(&subject);
        cx.stats.agents_removed += 1;
        let address = cx.table.address_of(subject);
        cx.table.condemn(subject, held.incarnation);
        if self.verdicts.len() >= VERDICTS_MAX {
            let oldest = self.verdicts.iter().min_by_key(|(_, it)| it.since);
            if let Some(oldest) = oldest.map(|(key, _)| *key) {
                self.verdicts.remove(&oldest);
            }
        }
        let removal = Removal { since: self.tick, verdict: verdict.clone(), address };
        self.verdicts.insert(subject, removal);
        self.show(verdict, cx);
    }

    /// Gossips the proof of a failed agent's removal to the next agent in key order and a few
    /// random ones. Random choice alone would miss one agent in fifty, which would keep using the
    /// failed agent until its next gossip exchange.
    fn show(&mut self, verdict: Verdict, cx: &mut DetectorCx<'_>) {
        let frame = [Frame::Accusations(verdict)];
        let others: Vec<RowKey> = keys(cx.table).filter(|agent| *agent != self.own).collect();
        let mut next = others.iter().min_by_key(|agent| agent.0.wrapping_sub(self.own.0));
        for _ in 0..VERDICT_FANOUT.min(others.len()) {
            let to = next.take().or_else(|| others.get(self.rng.index(others.len())));
            if let Some(to) = to.and_then(|to| cx.table.address_of(*to)) {
                cx.outbox.send(to, &frame);
            }
        }
    }
}

fn keys(table: &Table) -> impl Iterator<Item = RowKey> + Clone {
    table.agents().map(|row| row.key())
}
