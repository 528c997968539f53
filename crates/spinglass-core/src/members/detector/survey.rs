//! Finds the dead when so many agents fail at once that their observers have no quorum.
//!
//! An agent whose subject stays silent without a verdict probes a sample of the region. If much of
//! that is silent too, it probes all agents, and asks some that answer to do the same. Each drops
//! the silent ones by its own probes, so no agent can have another one removed this way.
//!
//! Silence counts only while this agent's network is seen to work, or if the silent agent is on the
//! same machine. And a second agent must miss some of them too, unless none is left: this one's own
//! links may be broken.
//!
//! A narrow survey probes only agents that others have dropped. This agent may have missed the
//! verdict, or be unable to check it, since the observers that signed it are gone too.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Bound;

use super::outlook::Silence;
use super::{ALONE_SILENCES, DetectorCx, keys};
use crate::rng::{Prng, mix};
use crate::table::{RowKey, Table};
use crate::wire::frame::types::Frame;
use crate::wire::outbox::Content;

/// Number of agents probed at random to detect a mass failure. They have `SAMPLE_TICKS` detector
/// ticks to answer.
const SAMPLE: usize = 32;
const SAMPLE_TICKS: u32 = 3;
/// A mass failure is assumed if one in this many sampled agents is silent. Fewer failures are left
/// to removal by quorum.
const SILENT_ONE_IN: usize = 5;
/// Maximum probes per detector tick in a check for mass failure. After `FAST_TICKS` ticks without a
/// result, the limit is `SLOW_PROBES_MAX`.
const PROBES_MAX: usize = 2048;
const SLOW_PROBES_MAX: usize = 8;
const FAST_TICKS: u32 = 40;
/// Detector ticks after which a check for mass failure probes all agents again.
const EXTEND_TICKS: u32 = 8;
/// Number of responsive agents that are asked in each round to check for mass failure too.
const NOTIFIED: usize = 3;
/// The number of missed probes after which an agent counts as unresponsive, and is no longer listed
/// to joining members.
const UNRESPONSIVE_PROBES: u32 = 6;
/// The number of missed probes after which a failed agent is removed again if it reappears. Gossip
/// may reintroduce it through an update that it published just before failing.
const RETURN_PROBES: u32 = 4;
/// The number of peers that must have removed a suspect before this agent does too, outside a mass
/// failure. With only one or two, the cause may be broken links to the suspect.
const REPORTERS: usize = 3;

#[derive(Debug)]
pub(super) struct Survey {
    /// The agents that have not answered the probes of the check for mass failure.
    suspects: BTreeMap<RowKey, Suspect>,
    /// Whether the whole region is checked for mass failure, rather than only agents that others
    /// have dropped.
    is_wide: bool,
    /// The number of agents in the initial random sample; `None` once its result has been
    /// evaluated.
    sample: Option<usize>,
    /// Detector ticks since the check for mass failure began, or since the network came back.
    ticks: u32,
    /// Consecutive detector ticks in which no probe was answered.
    unanswered_ticks: u32,
    /// The suspect that was probed last.
    cursor: RowKey,
    has_answer: bool,
    /// Whether another agent has reported that it cannot reach one of the suspects either.
    is_confirmed: bool,
    /// A random value from which each target's probe number is derived, so that a late answer still
    /// matches.
    secret: u64,
}

#[derive(Debug, Default)]
struct Suspect {
    probes: u32,
    is_awaited: bool,
    silence: Silence,
    /// Probes that the suspect must still miss before it is dropped again, if gossip brings its
    /// table row back.
    grace: u32,
    /// Other agents that have dropped this suspect, up to [`REPORTERS`].
    reporters: Vec<SocketAddr>,
}

impl Survey {
    /// Creates an empty check for failed agents. It probes only agents that peers have removed,
    /// until it is extended to the whole region.
    pub(super) fn new(rng: &mut Prng) -> Box<Self> {
        Box::new(Self {
            suspects: BTreeMap::new(),
            is_wide: false,
            sample: None,
            ticks: FAST_TICKS,
            unanswered_ticks: 0,
            cursor: RowKey(0),
            has_answer: false,
            is_confirmed: false,
            secret: rng.next_u64(),
        })
    }

    /// Starts probing a random sample of the region's agents to detect a mass failure.
    pub(super) fn widen(&mut self, table: &Table, rng: &mut Prng) {
        let mut others: Vec<RowKey> = keys(table).filter(|key| *key != table.own().0).collect();
        for _ in 0..SAMPLE.min(others.len()) {
            self.suspects.entry(others.swap_remove(rng.index(others.len()))).or_default();
        }
        (self.is_wide, self.sample, self.ticks) = (true, Some(self.suspects.len()), 0);
    }

    fn narrow(&mut self) {
        self.suspects.retain(|_, suspect| !suspect.reporters.is_empty());
        (self.is_wide, self.is_confirmed, self.sample) = (false, false, None);
        self.ticks = FAST_TICKS;
    }

    pub(super) const fn is_wide(&self) -> bool {
        self.is_wide
    }

    pub(super) fn is_over(&self) -> bool {
        self.suspects.is_empty()
    }

    /// Records that `reporter` has dropped `agent`, and makes `agent` a suspect to probe.
    pub(super) fn on_dropped(&mut self, agent: RowKey, reporter: SocketAddr) {
        if self.suspects(agent) || self.suspects.len() < SLOW_PROBES_MAX {
            let reporters = &mut self.suspects.entry(agent).or_default().reporters;
            if reporters.len() < REPORTERS && !reporters.contains(&reporter) {
                reporters.push(reporter);
            }
        }
    }

    pub(super) fn suspects(&self, agent: RowKey) -> bool {
        self.suspects.contains_key(&agent)
    }

    pub(super) fn is_unresponsive(&self, agent: RowKey) -> bool {
        self.suspects
            .get(&agent)
            .is_some_and(|it| it.probes >= UNRESPONSIVE_PROBES && it.grace == 0)
    }

    /// Clears the suspicion of an agent that answered a probe. Returns whether it was a suspect and
    /// the probe belonged to this check.
    pub(super) fn on_answer(&mut self, number: u64, from: RowKey) -> bool {
        let is_expected = number == mix(from.0.into(), self.secret);
        self.has_answer |= is_expected;
        is_expected && self.suspects.remove(&from).is_some()
    }

    /// Records that another agent cannot reach `subject`, which confirms the mass failure if it is
    /// a suspect here too.
    pub(super) fn on_suspicion(&mut self, subject: RowKey) {
        self.is_confirmed |= self.is_wide && self.suspects(subject);
    }

    /// Counts the last tick's missed probes against the suspects. `any_answered`: whether a probe
    /// outside this check was answered.
    pub(super) fn judge(&mut self, any_answered: bool, lost_ppm: u32, table: &Table) {
        let any_answered = core::mem::take(&mut self.has_answer) || any_answered;
        if self.is_wide && any_answered && self.unanswered_ticks >= ALONE_SILENCES {
            self.ticks = self.ticks.min(SAMPLE_TICKS);
        }
        self.unanswered_ticks = if any_answered { 0 } else { self.unanswered_ticks + 1 };
        let own_host = table.own().1.ip();
        self.suspects.retain(|key, suspect| {
            let Some(address) = table.address_of(*key) else {
                (suspect.grace, suspect.is_awaited) = (RETURN_PROBES, false);
                return self.is_wide && self.sample.is_none() && self.ticks <= FAST_TICKS;
            };
            if core::mem::take(&mut suspect.is_awaited)
                && (any_answered || address.ip() == own_host)
            {
                suspect.silence.note(lost_ppm);
                suspect.grace = suspect.grace.saturating_sub(1);
            }
            true
        });
    }

    /// Sends one detector tick's probes to the suspects, widening or ending the check for mass
    /// failure as needed.
    pub(super) fn on_tick(&mut self, rng: &mut Prng, cx: &mut DetectorCx<'_>) {
        if self.is_over() || self.ticks > 2 * FAST_TICKS && self.unanswered_ticks == 0 {
            self.suspects.clear();
            return self.narrow();
        }
        if let Some(sample) = self.sample.take_if(|_| self.ticks >= SAMPLE_TICKS) {
            if self.suspects.len() < sample.div_ceil(SILENT_ONE_IN).max(2) {
                self.narrow();
            } else {
                // The others may be beyond a partition, and drop this agent in turn.
                cx.table.renew_own();
            }
        }
        self.ticks += 1;
        // More agents may fail meanwhile.
        if self.ticks % EXTEND_TICKS == SAMPLE_TICKS + 1 && self.ticks <= FAST_TICKS {
            let others = keys(cx.table).filter(|key| *key != cx.table.own().0);
            for key in others {
                self.suspects.entry(key).or_default();
            }
        }
        let is_slow = self.ticks > FAST_TICKS || self.is_backing_off(cx.table);
        let most = if is_slow { SLOW_PROBES_MAX } else { PROBES_MAX };
        let later = self.suspects.range((Bound::Excluded(self.cursor), Bound::Unbounded));
        let targets = later.chain(self.suspects.range(..=self.cursor)).take(most);
        for key in targets.map(|(key, _)| *key).collect::<Vec<_>>() {
            let Some((to, suspect)) = cx.table.address_of(key).zip(self.suspects.get_mut(&key))
            else {
                continue;
            };
            self.cursor = key;
            (suspect.probes, suspect.is_awaited) = (suspect.probes + 1, true);
            cx.stats.probes_sent += 1;
            cx.outbox.later(to, Content::Probe(mix(key.0.into(), self.secret)));
        }
        if self.sample.is_none() && self.ticks <= FAST_TICKS && self.ticks.is_multiple_of(2) {
            self.notify(rng, cx);
        }
    }

    /// Whether to limit probing in this tick because no agent answers. Silence then proves nothing,
    /// so all suspects are probed only at doubling intervals, to find a live one.
    fn is_backing_off(&self, table: &Table) -> bool {
        let own_host = table.own().1.ip();
        let is_local = |key: &RowKey| table.address_of(*key).is_some_and(|it| it.ip() == own_host);
        self.unanswered_ticks > SAMPLE_TICKS
            && !self.unanswered_ticks.is_power_of_two()
            && !self.suspects.keys().any(is_local)
    }

    fn notify(&self, rng: &mut Prng, cx: &mut DetectorCx<'_>) {
        let answering: Vec<RowKey> = self.answering(cx.table).collect();
        let silent =
            self.suspects.iter().filter(|(_, it)| it.probes > SAMPLE_TICKS && it.grace == 0);
        let silent: Vec<RowKey> = silent.map(|(key, _)| *key).collect();
        for _ in 0..NOTIFIED.min(answering.len()) {
            let to =
                answering.get(rng.index(answering.len())).and_then(|it| cx.table.address_of(*it));
            if let Some((to, subject)) = to.zip(silent.get(rng.index(silent.len()))) {
                cx.outbox.send(to, &[Frame::Doubt(*subject)]);
            }
        }
    }

    fn answering<'a>(&'a self, table: &'a Table) -> impl Iterator<Item = RowKey> + 'a {
        let may_answer =
            |key: &RowKey| self.suspects.get(key).is_none_or(|it| it.probes <= SAMPLE_TICKS);
        keys(table).filter(move |key| *key != table.own().0 && may_answer(key))
    }

    /// The suspects to remove from the table now: they missed enough probes, and other agents
    /// confirm it or none is left.
    pub(super) fn lost(&self, table: &Table) -> Vec<RowKey> {
        let is_last = || self.answering(table).next().is_none();
        let may_drop = self.is_wide && (self.is_confirmed || is_last());
        // In a small region, all but this agent and the suspect are enough.
        let needed = keys(table).skip(2).take(REPORTERS).count().max(1);
        let lost = self.suspects.iter().filter(|(_, it)| {
            (may_drop || it.reporters.len() >= needed)
                && it.grace == 0
                && it.silence.proves(ALONE_SILENCES)
        });
        lost.map(|(key, _)| *key).collect()
    }
}
