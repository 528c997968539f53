//! Counts what was sent and received in one run of the scenario, for the checks and the page.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::c37::Frame;
use super::case39::{BRANCHES, BUSES};
use super::demo::Check;
use super::roles::{MARKET, RELAY, ROLES};

pub(super) type SharedTally = Arc<Mutex<Tally>>;

#[derive(Default)]
pub(super) struct Tally {
    /// Every sensor frame sent in this run, with its measurement time, for computing latency.
    pub(super) sent: HashMap<Frame, Instant>,
    pub(super) alarms: usize,
    pub(super) tripped: Option<u16>,
    pub(super) is_storm: bool,
    pub(super) roles: [Received; ROLES.len()],
    /// The voltage phase angles in radians, by Unix second and then bus number.
    angles: BTreeMap<u32, BTreeMap<u16, f32>>,
    seconds: u32,
    relay_limit: u64,
    /// The pass or fail results of the previous run of the demo scenario.
    checks: Vec<Check>,
}

#[derive(Default)]
pub(super) struct Received {
    pub(super) output: Option<SocketAddr>,
    /// The latest frequency of each bus.
    pub(super) hz: BTreeMap<u16, f32>,
    pub(super) alarms: usize,
    /// The number of packets reported as lost, over all topics.
    pub(super) gaps: u64,
    /// The delivery latency of each sensor frame that arrived unchanged.
    frames: HashMap<Frame, Duration>,
    hz_by_second: Vec<f32>,
    bytes_by_second: Vec<u64>,
}

impl Received {
    pub(super) fn end_second(&mut self, bytes: u64) {
        self.hz_by_second.push(self.hz.values().sum::<f32>() / self.hz.len() as f32);
        self.bytes_by_second.push(bytes);
    }
}

impl Tally {
    pub(super) fn shared(relay_limit: u64) -> SharedTally {
        Arc::new(Mutex::new(Self { relay_limit, ..Self::default() }))
    }

    /// Clears the counters for a new scenario run that lasts `seconds`.
    pub(super) fn reset(&mut self, seconds: u32) {
        let Self { roles, relay_limit, checks, .. } = std::mem::take(self);
        let roles = roles.map(|it| Received { output: it.output, ..Received::default() });
        *self = Self { roles, seconds, relay_limit, checks, ..Self::default() };
    }

    pub(super) fn on_frame(&mut self, role: usize, frame: &Frame) -> Result<()> {
        let role = &mut self.roles[role];
        role.hz.insert(frame.id(), frame.as_reading().context("not a data frame")?.hz);
        if let Some((sent, at)) = self.sent.get_key_value(frame) {
            role.frames.insert(sent.clone(), at.elapsed());
        }
        Ok(())
    }

    pub(super) fn on_angle(&mut self, frame: &Frame) -> Result<()> {
        let reading = frame.as_reading().context("not a data frame")?;
        self.angles.entry(frame.second()).or_default().insert(frame.id(), reading.radians);
        Ok(())
    }

    pub(super) fn has_all(&self) -> bool {
        let [control, relay, _] = &self.roles;
        control.frames.len() == self.sent.len() && relay.alarms == self.alarms
    }

    pub(super) fn conclude(&mut self) -> Vec<Check> {
        let Self { alarms, relay_limit: limit, roles: [control, relay, _], .. } = &*self;
        let (sent, got) = (self.sent.len(), control.frames.len());
        let percent = |frames: usize| 100.0 * frames as f64 / sent as f64;
        let prompt = percent(control.frames.values().filter(|it| it.as_millis() < 100).count());
        let share = |role: usize| {
            let (name, target) = (ROLES[role].0, 100.0 * ROLES[role].1);
            let got = percent(self.roles[role].frames.len());
            let text = format!("{name} got {got:.2} % of the frames (target: {target} ± 1 %)");
            Check::timed((got - target).abs() <= 1.0, text)
        };
        let peak = |role: &Received| role.bytes_by_second.iter().copied().max().unwrap_or(0);
        let [capped, allowed, full] = [peak(relay), *limit, peak(control)].map(|it| it >> 10);
        self.checks = vec![
            Check::exact(
                got == sent,
                format!("control got {got} of {sent} frames unchanged, {} in gaps", control.gaps),
            ),
            Check::timed(prompt >= 99.0, format!("{prompt:.2} % took under 100 ms (target: 99 %)")),
            share(RELAY),
            share(MARKET),
            Check::timed(
                peak(relay) <= *limit,
                format!("relay peaked at {capped} KiB/s (limit: {allowed}; control: {full})"),
            ),
            Check::exact(
                relay.alarms == *alarms,
                format!("relay got {} of {alarms} alarms", relay.alarms),
            ),
        ];
        self.checks.clone()
    }

    /// Returns the demo's state as JSON for its web page, whose source is console/demos/grid.tsx.
    pub(super) fn to_json(&self) -> Value {
        let roles = self.roles.iter().zip(ROLES).map(|(role, (name, share))| {
            json!({
                "name": name,
                "share": share,
                "frames": role.frames.len(),
                "alarms": role.alarms,
                "output": role.output,
                "hz": role.hz_by_second,
                "bytes": role.bytes_by_second,
            })
        });
        json!({
            "buses": BUSES[..],
            "branches": BRANCHES[..],
            "angles": self.angles.values().rfind(|angles| angles.len() == BUSES.len()),
            "seconds": self.seconds,
            "tripped": self.tripped,
            "isStorm": self.is_storm,
            "limit": self.relay_limit,
            "roles": roles.collect::<Value>(),
            "checks": self.checks,
        })
    }
}
