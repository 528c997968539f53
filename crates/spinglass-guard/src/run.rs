//! The guard's main loop. While the agent is away, it goes on with the evidence that it has.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Error, Result};
use futures_util::future::OptionFuture;
use spinglass_agent::bans::BanInfo;
use spinglass_agent::items::ItemUpdate;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tracing::{info, warn};

use crate::Key;
use crate::address::Address;
use crate::config::Config;
use crate::detector::Detector;
use crate::firewall::Firewall;
use crate::pardons::PardonFile;
use crate::pattern::Skip;
use crate::protocol::{AgentLink, GuardAck, GuardReport, ORDERS_TOPIC, Reporter};
use crate::source::{Batch, Collector};

/// The minimum interval between two passes of the guard's main loop over its bans. Changes within
/// it are coalesced.
const STEP_MIN: Duration = Duration::from_millis(100);
const STEP_MAX: Duration = Duration::from_millis(500);
/// The delay before the guard retries a write that its agent has refused.
const RETRY_DELAY: Duration = Duration::from_secs(1);
const BATCHES_MAX: usize = 4;
/// The most failure reports, and the most bans and pardons, that the guard publishes at a time.
const WRITES_MAX: usize = 256;
/// The divergence between the fleet's clock and the monotonic clock, in milliseconds, above which
/// the clock is considered to have jumped.
const CLOCK_DRIFT_MAX_MS: i64 = 5_000;
const REPORT_BANS_MAX: usize = 1000;
/// How long the alarm stays raised after a line was skipped, or after a failure report or a ban was
/// dropped because of a capacity limit.
const LIMIT_ALARM_TIME: Duration = Duration::from_secs(600);
/// The least time between two counts of skipped lines. Each is logged, and clients can cause such
/// lines at will.
const SKIPPED_REPORT_INTERVAL: Duration = Duration::from_secs(5);
const AT_LIMIT: &str = "too many addresses: some evidence or bans were dropped";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Problem {
    Agent,
    Firewall,
    Write,
    Limit,
    DamagedFile,
    UnsavedPardons,
    Source(usize),
    Skipped(usize),
}

/// The lines that a rule has skipped since its alarm was raised.
#[derive(Debug)]
struct Skipped {
    lines: usize,
    /// Why the last one was skipped.
    reason: Skip,
    last_at: Instant,
    report_at: Instant,
}

/// A pardon that an operator gives while the agent is down.
#[derive(Debug)]
pub struct PardonRequest {
    pub address: Address,
    /// Signalled once the guard has taken the pardon, and tried to save it.
    pub done: oneshot::Sender<()>,
}

struct Guard<Link> {
    config: Arc<Config>,
    detector: Detector,
    firewall: Option<Firewall>,
    /// `None` beside an agent that runs in memory.
    pardon_file: Option<PardonFile>,
    link: Option<Link>,
    /// Whether the next report to the agent must list all bans, not only the changed ones.
    reports_all: bool,
    clock_offset_ms: i64,
    /// The last reading of the fleet's clock, and when it was taken.
    clock: Option<(u64, Instant)>,
    problems: BTreeMap<Problem, String>,
    write_at: Instant,
    /// The number of failure reports and bans dropped because of capacity limits, and when it last
    /// grew.
    dropped: (u64, Instant),
    skipped: BTreeMap<usize, Skipped>,
}

/// Runs the guard until its task is dropped. `reconnect` pauses and then tries to replace a broken
/// link, and `pardons` brings the addresses that an operator pardons while the agent is down.
///
/// The link must be open already: an agent admits one guard, and a second one must fail before it
/// replaces the first one's firewall table.
pub async fn run<Link: AgentLink, Attempt>(
    config: Arc<Config>,
    link: Link,
    ack: GuardAck,
    reconnect: impl Fn() -> Attempt,
    mut pardons: mpsc::Receiver<PardonRequest>,
) -> Result<Infallible>
where
    Attempt: Future<Output = Result<(Link, GuardAck)>> + Send + 'static,
{
    let mut guard = Guard {
        firewall: Firewall::start(Arc::clone(&config)).await?,
        detector: Detector::new(Arc::clone(&config), ack.own.clone()),
        config,
        pardon_file: None,
        link: Some(link),
        reports_all: false,
        clock_offset_ms: ack.clock_offset_ms,
        clock: None,
        problems: BTreeMap::new(),
        write_at: Instant::now(),
        dropped: (0, Instant::now()),
        skipped: BTreeMap::new(),
    };
    guard.open_pardon_file(ack.guard_file.as_deref()).await;
    let (sender, mut batches) = mpsc::channel(BATCHES_MAX);
    let (mut inputs, mut connecting) = (JoinSet::new(), JoinSet::new());
    for (index, rule) in guard.config.rules.iter().enumerate() {
        info!(rule = rule.name, enforce = rule.enforce, machine = ack.own.machine, "guarding");
        if let Some((source, pattern)) = rule.input.clone() {
            inputs.spawn(Collector::new(index, pattern, sender.clone()).run(source));
        }
    }
    let (mut stepped, mut pause) = (Instant::now(), STEP_MIN);
    loop {
        if guard.link.is_none() && connecting.is_empty() {
            connecting.spawn(reconnect());
        }
        tokio::select! {
            Some(batch) = batches.recv() => guard.on_batch(batch),
            Some(request) = pardons.recv() => guard.on_pardon(request).await,
            Some(update) = OptionFuture::from(guard.link.as_mut().map(Link::next)) => match update {
                Ok(update) => guard.on_update(update),
                Err(error) if Link::is_denied(&error) => return Err(error),
                Err(error) => guard.disconnect(&error),
            },
            Some(opened) = connecting.join_next() => match opened? {
                Ok((link, ack)) => guard.reconnect(link, ack).await,
                Err(error) => guard.disconnect(&error),
            },
            Some(ended) = inputs.join_next() => ended?,
            () = sleep_until(stepped + pause) => {
                guard.step().await;
                (stepped, pause) = (Instant::now(), STEP_MAX);
                continue;
            }
        }
        pause = STEP_MIN;
    }
}

impl<Link: AgentLink> Guard<Link> {
    /// Returns the fleet's corrected time in Unix milliseconds, and notifies the detector if the
    /// clock has jumped.
    fn now(&mut self) -> u64 {
        let now_ms = chrono::Utc::now().timestamp_millis() + self.clock_offset_ms;
        let now = now_ms.try_into().unwrap_or(0);
        if let Some((before, at)) = self.clock.replace((now, Instant::now())) {
            let step_ms = now.wrapping_sub(before + at.elapsed().as_millis() as u64).cast_signed();
            if step_ms.abs() > CLOCK_DRIFT_MAX_MS {
                warn!(step_ms, "the clock has stepped: bans keep their remaining time");
                self.detector.on_clock_step(step_ms);
            }
        }
        now
    }

    fn set_problem(&mut self, kind: Problem, text: Option<String>) {
        match (self.problems.remove(&kind), &text) {
            (old, Some(new)) if old != text => warn!("{new}"),
            (Some(old), None) => info!("resolved: {old}"),
            _ => (),
        }
        self.problems.extend(text.map(|text| (kind, text)));
    }

    fn disconnect(&mut self, error: &Error) {
        self.link = None;
        self.set_problem(Problem::Agent, Some(format!("no connection to the agent: {error:#}")));
    }

    async fn reconnect(&mut self, link: Link, ack: GuardAck) {
        (self.link, self.reports_all, self.clock_offset_ms) =
            (Some(link), true, ack.clock_offset_ms);
        self.detector.on_reconnect(ack.own);
        self.open_pardon_file(ack.guard_file.as_deref()).await;
        self.set_problem(Problem::Agent, None);
    }

    fn on_batch(&mut self, Batch { rule, lines, failures, skipped, problem }: Batch) {
        self.detector.counters.lines += lines as u64;
        let now = self.now();
        for (address, count) in failures {
            self.detector.on_failures(Key { rule, address }, count, now);
        }
        let problem = problem.map(|it| format!("rule {}: {it}", self.config.rules[rule].name));
        self.set_problem(Problem::Source(rule), problem);
        if let Some(&reason) = skipped.last() {
            self.on_skipped(rule, skipped.len(), reason);
        }
    }

    fn on_skipped(&mut self, rule: usize, lines: usize, reason: Skip) {
        let (now, before) = (Instant::now(), self.skipped.get(&rule));
        let lines = lines.saturating_add(before.map_or(0, |it| it.lines));
        let report_at = before.map_or(now, |it| it.report_at);
        self.skipped.insert(rule, Skipped { lines, reason, last_at: now, report_at });
    }

    fn report_skipped(&mut self) {
        for (rule, mut skipped) in std::mem::take(&mut self.skipped) {
            let Skipped { lines, reason, last_at, report_at } = skipped;
            if last_at.elapsed() > LIMIT_ALARM_TIME {
                self.set_problem(Problem::Skipped(rule), None);
                continue;
            }
            if Instant::now() >= report_at {
                skipped.report_at = Instant::now() + SKIPPED_REPORT_INTERVAL;
                let name = &self.config.rules[rule].name;
                let noun = if lines == 1 { "line" } else { "lines" };
                let text =
                    format!("rule {name}: skipped {lines} {noun}, the last because {reason}");
                self.set_problem(Problem::Skipped(rule), Some(text));
            }
            self.skipped.insert(rule, skipped);
        }
    }

    async fn on_pardon(&mut self, PardonRequest { address, done }: PardonRequest) {
        info!(%address, "pardoned without the agent");
        let now = self.now();
        self.detector.on_pardon(address, now);
        self.save_pardons().await;
        // The command may have given up.
        let _ = done.send(());
    }

    /// Loads the pardons beside `agent_file`, unless they are loaded. An agent may come back with
    /// another data directory.
    async fn open_pardon_file(&mut self, agent_file: Option<&Path>) {
        let file = agent_file.map(PardonFile::beside);
        if file.as_ref().map(PardonFile::path) == self.pardon_file.as_ref().map(PardonFile::path) {
            return;
        }
        self.pardon_file = file;
        self.set_problem(Problem::UnsavedPardons, None);
        let Some(file) = &mut self.pardon_file else { return };
        let loaded = file.load().await;
        for pardon in loaded.iter().flatten() {
            self.detector.add_pardon(pardon.clone());
        }
        file.set(self.detector.pardons());
        self.set_problem(Problem::DamagedFile, loaded.err());
    }

    async fn save_pardons(&mut self) {
        let Some(file) = &mut self.pardon_file else { return };
        if self.detector.take_pardons_changed() {
            file.set(self.detector.pardons());
        }
        let problem = file.save().await.err();
        self.set_problem(Problem::UnsavedPardons, problem);
    }

    fn on_update(&mut self, update: ItemUpdate) {
        let now = self.now();
        match update {
            ItemUpdate::Entered(item) | ItemUpdate::Changed(item) => {
                let by = Reporter::of(&item);
                if item.topic == ORDERS_TOPIC && !self.detector.obeys(&by) {
                    info!(order = item.key, machine = by.machine, "ignored: not in `operators`");
                }
                self.detector.on_item(&item, true, now);
            }
            ItemUpdate::Left(item) => self.detector.on_item(&item, false, now),
            _ if self.link.as_ref().is_some_and(Link::is_complete) => {
                self.detector.on_complete(now);
            }
            _ => (),
        }
    }

    async fn step(&mut self) {
        if let Err(error) = self.publish().await {
            self.disconnect(&error);
        }
        let now = self.now();
        let may_decide = self.link.as_ref().is_none_or(Link::has_orders);
        let changed = if may_decide { self.decide(now) } else { Vec::new() };
        self.enforce(&changed, now).await;
        self.save_pardons().await;
        if self.detector.counters.dropped > self.dropped.0 {
            self.dropped = (self.detector.counters.dropped, Instant::now());
            self.set_problem(Problem::Limit, Some(AT_LIMIT.into()));
        } else if self.dropped.1.elapsed() > LIMIT_ALARM_TIME {
            self.set_problem(Problem::Limit, None);
        }
        self.report_skipped();
        if let Err(error) = self.report(changed).await {
            self.disconnect(&error);
        }
    }

    async fn publish(&mut self) -> Result<()> {
        let (now, mut problem) = (self.now(), None);
        let Some(link) = &self.link else { return Ok(()) };
        if !link.has_orders() || !link.has_evidence() || Instant::now() < self.write_at {
            return Ok(());
        }
        // Pardons go out before the failures that they cancel.
        let orders: Vec<_> = self.detector.orders().missing(now).take(WRITES_MAX).collect();
        if let Some(error) = link.write(&orders).await?.into_iter().flatten().next() {
            self.write_at = Instant::now() + RETRY_DELAY;
            problem = Some(format!("cannot share orders: {error}"));
        }
        let (keys, writes): (Vec<_>, Vec<_>) =
            std::iter::from_fn(|| self.detector.next_write(now)).take(WRITES_MAX).unzip();
        for (key, refusal) in keys.into_iter().zip(link.write(&writes).await?) {
            if let Some(error) = refusal {
                self.detector.on_write_refused(key);
                self.write_at = Instant::now() + RETRY_DELAY;
                problem = Some(format!("cannot share evidence: {error}"));
            }
        }
        self.set_problem(Problem::Write, problem);
        Ok(())
    }

    fn decide(&mut self, now: u64) -> Vec<Key> {
        let changed = self.detector.update(now);
        for &(key, is_new) in &changed {
            let (settings, address) = (&self.config.rules[key.rule], key.address);
            let (rule, verb) = (&settings.name, if settings.enforce { "ban" } else { "would ban" });
            match self.detector.bans().get(&key) {
                Some(_) if !is_new => (),
                Some(ban) if ban.is_manual => info!(rule, %address, manual = true, "{verb}"),
                Some(ban) => {
                    let (failures, machines) = (ban.failures, ban.machines);
                    info!(rule, %address, failures, machines, "{verb}");
                }
                None => info!(rule, %address, "ban ended"),
            }
        }
        changed.into_iter().map(|(key, _)| key).collect()
    }

    async fn enforce(&mut self, changed: &[Key], now: u64) {
        let Some(firewall) = &mut self.firewall else { return };
        firewall.update(self.detector.bans(), changed, now).await;
        self.detector.counters.firewall_errors = firewall.errors;
        let error = firewall.error.clone();
        self.reports_all |= error.is_some() != self.problems.contains_key(&Problem::Firewall);
        self.set_problem(Problem::Firewall, error);
    }

    async fn report(&mut self, mut keys: Vec<Key>) -> Result<()> {
        if std::mem::take(&mut self.reports_all) {
            keys.extend(self.detector.bans().keys());
        }
        // Lifted bans come first, since they make room at the agent.
        keys.sort_by_key(|key| self.detector.bans().contains_key(key));
        for chunk in keys.chunks(REPORT_BANS_MAX).chain(keys.is_empty().then_some(&[][..])) {
            let report = self.describe(chunk);
            let Some(link) = &mut self.link else { break };
            self.clock_offset_ms = link.report(&report).await?.clock_offset_ms;
        }
        Ok(())
    }

    fn describe(&self, keys: &[Key]) -> GuardReport {
        let (counters, alarms) =
            (self.detector.counters, self.problems.values().cloned().collect());
        let mut report = GuardReport { counters, alarms, ..GuardReport::default() };
        for key in keys {
            let rule = &self.config.rules[key.rule];
            let names = (rule.name.clone(), key.address.to_string());
            let Some(ban) = self.detector.bans().get(key) else {
                report.lifted.push(names);
                continue;
            };
            let mut info = BanInfo::default();
            (info.rule, info.address) = names;
            (info.failures, info.machines, info.manual) =
                (ban.failures, ban.machines, ban.is_manual);
            info.until = ban.until_ms as f64 / 1e3;
            info.enforced = rule.enforce && !self.problems.contains_key(&Problem::Firewall);
            report.banned.push(info);
        }
        report
    }
}
