//! The verdict on an agent and its fleet, which `status`, `doctor`, HTTP and the console all show.
//!
//! [`Verdict::of`] is a pure function, so that commands can apply it to an agent's report.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Serialize;
use serde_json::{Map, Value as Json};
use spinglass::env::timeout;
use spinglass::{Availability, SERVICES_ATTRIBUTE, Service};

use crate::history::FailedMachineInfo;
use crate::machines::Machine;
use crate::services::ServiceInfo;
use crate::types::{AlarmInfo, ZoneInfo};
use crate::{Agent, Result};

/// How long to wait for each observation, since listing services may wait for a lost region.
pub const OBSERVATION_TIMEOUT: Duration = Duration::from_secs(5);
const NAMES_MAX: usize = 5;

/// How well the fleet works, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// Nothing is wrong.
    Ok,
    /// Something has failed or is unknown, and the fleet still does its work.
    Degraded,
    /// The store, a service or the agent does not work.
    Failing,
}

impl Level {
    /// The level's name, as in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Degraded => "degraded",
            Self::Failing => "failing",
        }
    }
}

/// One reason why the verdict is not `ok`.
#[derive(Debug, Clone, Serialize)]
pub struct Reason {
    /// The verdict that this reason alone would give.
    pub status: Level,
    /// `members`, `store`, `services`, `alarm`, or `agent` for a missing observation.
    pub subject: &'static str,
    /// The service's name, the alarm's kind or the store's availability.
    pub name: Option<String>,
    /// The fault.
    pub text: String,
    /// The remedy.
    pub advice: String,
}

impl Reason {
    fn degraded(subject: &'static str, text: String, advice: &str) -> Self {
        Self { status: Level::Degraded, subject, name: None, text, advice: advice.into() }
    }
}

impl From<&AlarmInfo> for Reason {
    fn from(AlarmInfo { kind, says, advice, severe, .. }: &AlarmInfo) -> Self {
        let status = if *severe { Level::Failing } else { Level::Degraded };
        Self { status, name: Some(kind.clone()), ..Self::degraded("alarm", says.clone(), advice) }
    }
}

/// An agent's view of its fleet. A part is `None` if the agent did not report it.
#[derive(Debug, Clone, Copy)]
pub struct Observations<'a> {
    /// The zones from the root to the agent's region.
    pub zones: &'a [ZoneInfo],
    /// The failed machines of the agent's region.
    pub failed: Option<&'a [FailedMachineInfo]>,
    /// The name and the description of the store's [`Availability`].
    pub store: Option<(&'a str, &'a str)>,
    /// The services of all regions.
    pub services: Option<&'a [ServiceInfo]>,
    /// The agent's own alarms.
    pub alarms: Option<&'a [AlarmInfo]>,
}

/// The state of the fleet as one agent sees it.
#[derive(Debug, Clone, Serialize)]
pub struct Verdict {
    /// The worst level among the reasons.
    pub status: Level,
    /// The worst come first.
    pub reasons: Vec<Reason>,
}

impl Verdict {
    /// Judges the observations.
    #[must_use]
    pub fn of(Observations { zones, failed, store, services, alarms }: Observations<'_>) -> Self {
        let mut reasons = Vec::from_iter(failed.and_then(failed_members));
        if let Some((availability, description)) = store {
            reasons.extend(store_outage(availability, description));
        }
        reasons.extend(services.into_iter().flatten().filter_map(unhealthy_service));
        if let (Some(services), Some(failed)) = (services, failed) {
            reasons.extend(lost_services(services, failed));
        }
        reasons.extend(alarms.into_iter().flatten().map(Reason::from));
        reasons.extend(faults_elsewhere(zones, failed.map_or(0, <[_]>::len)).into_iter().flatten());
        if let Some((availability, description)) = store {
            reasons.extend(store_obstacle(availability, description));
        }
        let parts = [
            ("failed members", failed.is_none()),
            ("the store", store.is_none()),
            ("services", services.is_none()),
            ("alarms", alarms.is_none()),
        ];
        reasons.extend(parts.iter().filter(|(_, is_missing)| *is_missing).map(|(part, _)| {
            let text = format!("the agent did not report on {part}");
            Reason::degraded("agent", text, "try again, or upgrade the agent if it is old")
        }));
        reasons.sort_by_key(|reason| std::cmp::Reverse(reason.status));
        Self { status: reasons.first().map_or(Level::Ok, |worst| worst.status), reasons }
    }
}

/// Returns the verdict of a running agent. This neither creates the store nor waits for a quorum.
///
/// # Errors
/// The agent is shutting down.
pub async fn verdict(agent: &Agent) -> Result<Verdict> {
    let services = timeout(OBSERVATION_TIMEOUT, agent.services(Some("/"))).await;
    let store = agent.store().map(spinglass::Store::report).unwrap_or_default();
    Ok(Verdict::of(Observations {
        zones: &agent.zones(None).await?,
        failed: Some(&agent.history().lost()),
        store: Some((store.availability.name(), &store.reason())),
        services: services.and_then(Result::ok).as_deref(),
        alarms: Some(&agent.alarms()?),
    }))
}

fn are_down(machines: &[String]) -> String {
    let names = machines[..machines.len().min(NAMES_MAX)].join(", ");
    match machines.len() {
        ..=1 => format!("{names} is down"),
        2..=NAMES_MAX => format!("{names} are down"),
        count => format!("{names} and {} more are down", count - NAMES_MAX),
    }
}

fn failed_members(failed: &[FailedMachineInfo]) -> Option<Reason> {
    let text = are_down(&Vec::from_iter(failed.iter().map(|it| Machine::from(it.clone()).name)));
    let advice = format!(
        "start the agent there, or allow UDP 7710 to it if it runs; after a machine was removed \
         or replaced, run `spinglass members --forget {}`",
        failed.first()?.zone
    );
    Some(Reason::degraded("members", text, &advice))
}

/// The services that only failed machines have offered. The catalogue no longer lists them.
fn lost_services(services: &[ServiceInfo], failed: &[FailedMachineInfo]) -> Vec<Reason> {
    let mut lost = BTreeMap::<_, BTreeSet<_>>::new();
    for machine in failed {
        let list = machine.attributes.get(SERVICES_ATTRIBUTE).and_then(Json::as_str);
        let offered = list.unwrap_or_default().split(", ").filter_map(Service::parse);
        let name = Machine::from(machine.clone()).name;
        for service in offered {
            lost.entry(service.name).or_default().insert(name.clone());
        }
    }
    for it in services {
        lost.remove(&it.name);
    }
    let reason = |(name, machines): (String, BTreeSet<String>)| {
        let machines = are_down(&Vec::from_iter(machines));
        let text = format!("service {name} has no healthy instance: {machines}");
        let reason = Reason::degraded("services", text, "start that machine, or another instance");
        Reason { status: Level::Failing, name: Some(name), ..reason }
    };
    lost.into_iter().map(reason).collect()
}

/// The states of an agent that has no store, and sees too few others to create one. It reports
/// them even if nothing has ever asked for a store.
const NOT_CREATED: [Availability; 2] =
    [Availability::NoPeers, Availability::TooFewAgents { seen: 0, expected: 0 }];

fn store_obstacle(availability: &str, description: &str) -> Option<Reason> {
    NOT_CREATED.iter().any(|it| it.name() == availability).then(|| Reason {
        name: Some(availability.into()),
        ..Reason::degraded("store", "no store can be created now".into(), description)
    })
}

fn store_outage(availability: &str, description: &str) -> Option<Reason> {
    let harmless = [Availability::Available, Availability::Unused, Availability::Denied];
    harmless.iter().chain(&NOT_CREATED).all(|it| it.name() != availability).then(|| Reason {
        status: Level::Failing,
        name: Some(availability.into()),
        ..Reason::degraded("store", "the store is unavailable".into(), description)
    })
}

fn unhealthy_service(ServiceInfo { name, instances, usable, .. }: &ServiceInfo) -> Option<Reason> {
    let (status, text) = match instances.saturating_sub(*usable) {
        _ if *usable == 0 => (Level::Failing, format!("service {name} has no healthy instance")),
        0 => return None,
        _ => (
            Level::Degraded,
            format!("service {name} has {usable} of {instances} instances healthy"),
        ),
    };
    let advice = format!("`spinglass service show {name} --zone /` shows the cause");
    Some(Reason { status, name: Some(name.clone()), ..Reason::degraded("services", text, &advice) })
}

/// The faults that the summary `fleet` counts, less this agent's alarms and `known` failures.
fn faults_elsewhere(zones: &[ZoneInfo], known: usize) -> Option<Vec<Reason>> {
    let count = |row: &Map<String, Json>, name| row.get(name).and_then(Json::as_u64).unwrap_or(0);
    let (root, region) = (&zones.first()?.summary, zones.last()?);
    let has_alarms = region.rows.iter().any(|row| row.own && count(&row.attributes, "alarms") > 0);
    let faults = [
        (
            count(&region.summary, "fleet_down").saturating_sub(known as u64),
            "machines that other agents of this region report as down",
            "`spinglass status` names them at an agent that was running when they failed",
        ),
        (
            count(root, "fleet_down").saturating_sub(count(&region.summary, "fleet_down")),
            "machines that are down in other regions",
            "`spinglass status` in their regions names them; `spinglass top` shows the regions",
        ),
        (
            count(root, "fleet_alarms").saturating_sub(has_alarms.into()),
            "other agents with an alarm",
            "run `spinglass doctor` there; `spinglass top` marks them",
        ),
    ];
    let faults = faults.into_iter().filter(|(count, ..)| *count > 0);
    let reason =
        |(count, what, advice)| Reason::degraded("members", format!("{what}: {count}"), advice);
    Some(faults.map(reason).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const HEALTHY: Observations<'static> = Observations {
        zones: &[],
        failed: Some(&[]),
        store: Some(("unused", "")),
        services: Some(&[]),
        alarms: Some(&[]),
    };

    #[test]
    fn the_worst_reason_decides_and_a_missing_part_degrades() {
        assert_eq!(Verdict::of(HEALTHY).status, Level::Ok);
        let unknown = Observations { alarms: None, ..HEALTHY };
        assert_eq!(Verdict::of(unknown).status, Level::Degraded);
        let with_store = |name| Verdict::of(Observations { store: Some((name, "")), ..unknown });
        assert_eq!(with_store("no_peers").status, Level::Degraded, "it may never have been used");
        assert_eq!(with_store("denied").status, Level::Degraded);
        let Verdict { status, reasons } = with_store("no_quorum");
        assert_eq!((status, reasons[0].subject, reasons.len()), (Level::Failing, "store", 2));
    }

    #[test]
    fn faults_that_only_other_agents_know_count_once() {
        let texts = |fleet: u64| {
            let zone = |count: u64| {
                let own = json!({"name": "a", "own": true, "age": 0, "attributes": {"alarms": 3}});
                json!({"path": "/", "region": true, "rows": [own], "errors": [], "whole": true,
                       "summary": {"fleet_down": count, "fleet_alarms": count}})
            };
            let zones: Vec<_> = serde_json::from_value(json!([zone(fleet), zone(1)])).unwrap();
            let reasons = Verdict::of(Observations { zones: &zones, ..HEALTHY }).reasons;
            Vec::from_iter(reasons.into_iter().map(|reason| reason.text))
        };
        let unseen = "machines that other agents of this region report as down: 1";
        assert_eq!(texts(1), [unseen]);
        let expected =
            [unseen, "machines that are down in other regions: 2", "other agents with an alarm: 2"];
        assert_eq!(texts(3), expected);
    }
}
