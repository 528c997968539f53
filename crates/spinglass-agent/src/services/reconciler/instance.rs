//! One declared instance: when it is checked, and which state its results amount to.

use std::time::Duration;

use spinglass::{Health, Service};

use crate::services::check::{Finding, Kind};
use crate::services::definition::{Declaration, Span};
use crate::services::registry::Origin;

const REASON_CHARS_MAX: usize = 4096;

/// An instance's drain flag and latest TTL report, set by operators and by the service itself. They
/// survive changes of the declaration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Marks {
    pub(crate) is_drained: bool,
    pub(crate) report: Option<Report>,
}

/// A health status that a service has reported about itself for its TTL check, and when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Report {
    pub(crate) at: Duration,
    pub(crate) health: Health,
    pub(crate) reason: String,
}

impl Report {
    pub(crate) fn new(at: Duration, health: Health, reason: &str) -> Self {
        Self { at, health, reason: reason.chars().take(REASON_CHARS_MAX).collect() }
    }
}

/// The desired published state of a service instance: its declaration and current health.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) declaration: Declaration,
    pub(crate) health: Health,
    pub(crate) reason: String,
}

impl Target {
    pub(crate) fn service(&self, name: &str) -> Service {
        Service {
            health: self.health,
            reason: self.reason.clone(),
            ..self.declaration.service(name)
        }
    }
}

#[derive(Debug)]
pub(crate) struct Instance {
    pub(crate) declaration: Declaration,
    pub(crate) origin: Origin,
    pub(super) marks: Marks,
    verdict: Finding,
    /// Whether `verdict` comes from the currently configured health check. If not, that check's
    /// first result replaces it at once.
    pub(crate) is_checked: bool,
    /// The number of consecutive probe results that disagree with the current health `verdict`.
    streak: u8,
    /// The id of the health probe in progress, if any.
    running: Option<u64>,
    due: Option<Duration>,
    has_changed: bool,
}

impl Instance {
    pub(super) fn new(declaration: Declaration, origin: Origin, marks: Marks) -> Self {
        let verdict = Finding::failing(Service::NOT_CHECKED);
        let due = Some(Duration::ZERO);
        Self {
            declaration,
            origin,
            marks,
            verdict,
            is_checked: false,
            streak: 0,
            running: None,
            due,
            has_changed: true,
        }
    }

    pub(super) fn change(&mut self, declaration: Declaration, origin: Origin) {
        let (old, new) = (self.declaration.check(), declaration.check());
        let has_moved = self.declaration.address != declaration.address;
        if has_moved || old != new {
            (self.running, self.due) = (None, Some(Duration::ZERO));
            self.is_checked &= !has_moved && old.kind == new.kind;
        }
        self.has_changed |= self.declaration != declaration;
        (self.declaration, self.origin) = (declaration, origin);
    }

    pub(super) fn mark(&mut self, change: impl FnOnce(&mut Marks)) {
        let before = self.marks.clone();
        change(&mut self.marks);
        self.has_changed |= before.is_drained != self.marks.is_drained;
        // An instance that is undrained has usually just restarted, so its verdict is old.
        if before.is_drained && !self.marks.is_drained || before.report != self.marks.report {
            (self.running, self.due, self.is_checked) = (None, Some(Duration::ZERO), false);
        }
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.due.filter(|_| self.running.is_none())
    }

    /// Evaluates a due TTL or empty check directly. For any other check, returns `true`: the caller
    /// must start a probe with this `id`.
    pub(super) fn on_deadline(&mut self, id: u64, now: Duration) -> bool {
        let check = self.declaration.check();
        self.due = None;
        let verdict = match (&check.kind, &self.marks.report) {
            (Kind::None, _) => Finding::passing(),
            (Kind::Ttl(_), None) => Finding::failing("no report yet"),
            (Kind::Ttl(Span(ttl)), Some(report)) if now < report.at + *ttl => {
                self.due = Some(report.at + *ttl);
                Finding::new(report.health, &report.reason)
            }
            (Kind::Ttl(ttl), Some(_)) => Finding::failing(format!("no report for {ttl}")),
            _ => {
                (self.running, self.due) = (Some(id), Some(now + check.every()));
                return true;
            }
        };
        self.decide(verdict);
        false
    }

    pub(super) fn on_result(&mut self, id: u64, finding: Finding) {
        if self.running.take_if(|running| *running == id).is_none() {
            return;
        }
        self.streak = self.streak.saturating_add(1);
        if !self.is_checked
            || finding.is_certain
            || finding.health == self.verdict.health
            || self.streak >= self.declaration.check().needed(finding.health)
        {
            self.decide(finding);
        }
    }

    fn decide(&mut self, verdict: Finding) {
        self.has_changed |= self.verdict != verdict;
        (self.verdict, self.is_checked, self.streak) = (verdict, true, 0);
    }

    /// Returns the state to publish for this instance. A drained instance is reported as `Draining`
    /// unless its check fails.
    pub(crate) fn target(&self) -> Target {
        let (health, reason) = match self.marks.is_drained && self.verdict.health.is_usable() {
            true => (Health::Draining, String::new()),
            false => (self.verdict.health, self.verdict.reason.clone()),
        };
        Target { declaration: self.declaration.clone(), health, reason }
    }

    pub(super) fn take_change(&mut self) -> Option<Target> {
        std::mem::take(&mut self.has_changed).then(|| self.target())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::services::{Check, Kind};

    #[test]
    fn service_health_changes_only_after_repeated_check_results_or_a_definitive_failure() {
        let check = Some(Check { fall: Some(3), ..Check::new(Kind::Tcp) });
        let declaration = Declaration { check, ..Declaration::new(80) };
        let mut instance = Instance::new(declaration, Origin::Command, Marks::default());
        let (good, bad) = (Finding::passing(), Finding::failing(""));
        let mut state_after = |finding: &Finding| {
            assert!(instance.on_deadline(0, Duration::ZERO));
            instance.on_result(0, finding.clone());
            instance.target().health.word().chars().next().unwrap()
        };
        let results = [&good, &bad, &bad, &good, &bad, &bad, &bad, &good, &bad, &good, &good];
        assert_eq!(String::from_iter(results.map(&mut state_after)), "ppppppffffp");
        assert_eq!(state_after(&Finding { is_certain: true, ..bad }), 'f');
    }
}
