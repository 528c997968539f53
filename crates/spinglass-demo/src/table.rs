//! The table's part of the demo, while the file streams. The members are agents of three regions.
//! One installs a summary, another one's load changes, and the table's root must follow, as the
//! memory of a member in another region shows it.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde::Serialize;
use spinglass_cli_common::member::protocol::{Order, Root, RootZone, Setup};
use spinglass_cli_common::processes::Processes;
use tokio::time::Instant;

/// The demo's regions, to which members are assigned round-robin.
const REGIONS: [&str; 3] = ["/ithaca", "/paris", "/tokyo"];
/// The gossip interval of the fleet-wide table in the demo, in milliseconds: a fifth of the
/// default, since the demo is short.
const ROUND_MS: u64 = 200;
/// The name and SQL of the summary function that the demo installs to aggregate load.
const SUMMARY: (&str, &str) = ("hot", "SELECT MAX(load) AS load FROM zone");
/// The scheduled changes of one member's load: when, as a fraction of the streaming time, and the
/// new value. All other loads stay below 0.5.
const CHANGES: [(f64, f64); 2] = [(0.4, 0.97), (0.7, 0.55)];
/// When the demo installs its summary function, as a fraction of the streaming time.
const INSTALL_AT: f64 = 0.1;
/// How long the root summary may take to reflect a change.
const PATIENCE: Duration = Duration::from_secs(60);

/// One change of a member's `load` attribute, and how long it took to reach the table's root.
#[derive(Debug, Clone, Serialize)]
struct Change {
    load: f64,
    /// Seconds until the load change appeared in the observing member's root zone; `None` if it has
    /// not yet.
    seconds: Option<f64>,
    rounds: Option<f64>,
}

/// The demo's measurements of how quickly load changes propagate to the root of the membership
/// table.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct TableReport {
    round_ms: u64,
    summary: &'static str,
    observer: String,
    machine: String,
    changes: Vec<Change>,
    zones: Vec<RootZone>,
}

/// Drives the part of the demo that installs a summary function and times how load changes reach
/// the table's root.
#[derive(Debug)]
pub(crate) struct TablePart {
    seconds: f64,
    installer: usize,
    machine: usize,
    installed: bool,
    /// When each of the demo's load changes was applied, on the machine's monotonic clock; `None`
    /// until the changing member has confirmed it.
    made: Vec<Option<u64>>,
}

/// Returns `setup` with the demo's regions and table gossip interval filled in.
pub fn with_regions(setup: Setup) -> Setup {
    let regions = REGIONS.map(str::to_owned).to_vec();
    Setup { regions, table_round_ms: ROUND_MS, ..setup }
}

/// The region of a member.
pub(crate) const fn region(member: usize) -> &'static str {
    REGIONS[member % REGIONS.len()]
}

impl TablePart {
    /// Sets the members' initial loads and assigns roles: the first watches the table's root, and
    /// two that are never paused will install the summary and change their load.
    ///
    /// # Errors
    /// A member has ended.
    pub(crate) async fn begin(
        processes: &mut Processes,
        sleeping: &[usize],
        seconds: f64,
    ) -> Result<Self> {
        let awake: Vec<usize> =
            (0..processes.count()).filter(|member| !sleeping.contains(member)).collect();
        let nth = |nth: usize| awake.get(nth % awake.len().max(1)).copied().unwrap_or(0);
        for member in 0..processes.count() {
            let load = 0.1 + (member * 7 % 32) as f64 / 100.0;
            processes.order(member, &Order::Load { load }).await?;
        }
        processes.order(0, &Order::WatchRoot).await?;
        let (installer, machine) = (nth(1), nth(2));
        Ok(Self { seconds, installer, machine, installed: false, made: Vec::new() })
    }

    /// Installs the summary function and applies the next load change, if they are due at
    /// `elapsed`.
    ///
    /// # Errors
    /// A member has ended.
    pub(crate) async fn advance(
        &mut self,
        processes: &mut Processes,
        elapsed: Duration,
    ) -> Result<()> {
        let share = elapsed.as_secs_f64() / self.seconds.max(0.1);
        if !self.installed && share >= INSTALL_AT {
            self.installed = true;
            let (name, sql) = SUMMARY;
            let order = Order::Install { name: name.into(), sql: sql.into() };
            processes.order(self.installer, &order).await?;
        }
        // The root can't show a load that has changed again before it gets there.
        let next = CHANGES.get(self.made.len()).filter(|_| self.report(processes).has_followed());
        if let Some((at, load)) = next.filter(|(at, _)| self.installed && share >= *at) {
            debug_assert!(*at > INSTALL_AT, "a change comes after the summary");
            processes.forget_changes();
            processes.order(self.machine, &Order::Load { load: *load }).await?;
            self.made.push(None);
        }
        if let (Some(made @ None), Some(at)) =
            (self.made.last_mut(), processes.change_of(self.machine))
        {
            *made = Some(at);
        }
        Ok(())
    }

    /// Formats each top-level zone's member count and load, as the observing member sees them, on
    /// one line.
    pub(crate) fn line(processes: &Processes) -> String {
        let zones = processes.roots().last().map_or(&[][..], |root| root.zones.as_slice());
        let zone = |zone: &RootZone| {
            let load = zone.load.map_or_else(|| "?".to_owned(), |load| format!("{load:.2}"));
            format!("{} {} up, load {load}", zone.name, zone.members)
        };
        let zones: Vec<String> = zones.iter().map(zone).collect();
        format!("/ as seen in {}: {}", region(0), zones.join("  "))
    }

    /// Applies the remaining load changes, waits until the table's root reflects them, and returns
    /// the timings.
    ///
    /// # Errors
    /// The root does not follow in time, or a member has ended.
    pub(crate) async fn finish(mut self, processes: &mut Processes) -> Result<TableReport> {
        let end = Instant::now() + PATIENCE;
        let all = Duration::from_secs_f64(self.seconds.max(0.1));
        loop {
            let report = self.report(processes);
            if report.has_followed() {
                if report.changes.len() == CHANGES.len() {
                    return Ok(report);
                }
                self.advance(processes, all).await?;
            }
            ensure!(
                Instant::now() < end,
                "the root did not follow a change within {PATIENCE:?}: {}",
                Self::line(processes)
            );
            processes.watch_until(Instant::now() + Duration::from_millis(ROUND_MS)).await?;
            self.advance(processes, Duration::ZERO).await?;
        }
    }

    fn report(&self, processes: &Processes) -> TableReport {
        let follow = |(made, (_, load)): (&Option<u64>, &(f64, f64))| {
            let after = |root: &&Root| made.is_some_and(|made| root.at_ns >= made);
            let hottest =
                |root: &Root| root.zones.iter().filter_map(|zone| zone.load).fold(0.0, f64::max);
            let root = processes.roots().iter().filter(after).find(|root| hottest(root) == *load);
            let seconds = root.zip(*made).map(|(root, made)| (root.at_ns - made) as f64 / 1e9);
            let rounds = seconds.map(|seconds| seconds * 1e3 / ROUND_MS as f64);
            Change { load: *load, seconds, rounds }
        };
        TableReport {
            round_ms: ROUND_MS,
            summary: SUMMARY.1,
            observer: format!("member 0 in {}", region(0)),
            machine: format!("member {} in {}", self.machine, region(self.machine)),
            changes: self.made.iter().zip(&CHANGES).map(follow).collect(),
            zones: processes.roots().last().map(|root| root.zones.clone()).unwrap_or_default(),
        }
    }
}

impl TableReport {
    /// Whether every load change made so far has appeared in the table's root zone.
    fn has_followed(&self) -> bool {
        self.changes.iter().all(|change| change.seconds.is_some())
    }

    /// Formats the propagation time of each load change as text.
    pub(crate) fn text(&self) -> String {
        let mut text = format!(
            "  table of {} regions, a round of {} ms; installed while it ran: {}\n",
            self.zones.len(),
            self.round_ms,
            self.summary
        );
        for change in &self.changes {
            let (seconds, rounds) = change.seconds.zip(change.rounds).unwrap_or_default();
            text += &format!(
                "  {}: load {:.2}; at the root, as {} sees it, after {seconds:.1} s ({rounds:.1} \
                 rounds)\n",
                self.machine, change.load, self.observer
            );
        }
        text
    }
}
