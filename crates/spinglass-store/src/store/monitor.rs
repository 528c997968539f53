//! The store's details for operators, beyond its [report](StoreReport): each keeper's state, the
//! measurements, and the size with its alarm. Nothing here affects the store's decisions.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::MemberId;
use tokio::sync::watch;

use super::beacon::Beacon;
use super::identity::StoreId;
use super::replica::{Replica, is_live};
use super::report::{Availability, StoreReport};
use super::route::Route;
use super::supervisor::timing::FRESH;
use super::{STORE_BYTES_MAX, Store, VotingRole};
use crate::ordered::Measurements;
use spinglass_node::alarms::{Alarm, Alarms};
use spinglass_node::env;
use spinglass_node::member_names::{MemberNames, Source};

const FULL_ALARM: &str = "store_full";
/// The size at which the alarm is raised, and the lower one at which it is cleared, so that it does
/// not flap.
const RAISE_AT_BYTES: usize = STORE_BYTES_MAX / 100 * 80;
const CLEAR_AT_BYTES: usize = STORE_BYTES_MAX / 100 * 75;
const SIZE_CHECK_EVERY: Duration = Duration::from_secs(1);
/// The maximum number of stores whose leader's last announcement is kept. There are several only
/// while rival stores meet.
const STORES_MAX: usize = 4;

/// A keeper's condition, as this agent observes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeeperState {
    /// The leader counts on it.
    Healthy,
    /// The leader reports that it is silent, or does not confirm writes.
    Failing,
    /// There is no leader, and this keeper receives its messages.
    Reachable,
    /// There is no leader, and this keeper receives nothing from it.
    Unreachable,
    /// This agent has no current information about it.
    Unknown,
}

impl KeeperState {
    /// Returns the state's name, such as `healthy`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Failing => "failing",
            Self::Reachable => "reachable",
            Self::Unreachable => "unreachable",
            Self::Unknown => "unknown",
        }
    }
}

/// The store's leader, keepers and size, as one agent sees them.
#[derive(Debug)]
pub struct StoreDetails {
    /// The report on which the other fields are based.
    pub report: StoreReport,
    /// The role that this agent was given.
    pub role: VotingRole,
    /// The id of this agent's machine; 0 if it is unknown.
    pub machine: u64,
    /// The current leader; `None` if this agent is in contact with none.
    pub leader: Option<MemberId>,
    /// The last known keepers. An agent without a replica learns them from the leader.
    pub keepers: Vec<(MemberId, KeeperState)>,
    /// The size that counts against [`STORE_BYTES_MAX`]; `None` without a replica.
    pub bytes: Option<usize>,
    /// The measurements of this agent's replicas since the agent started.
    pub measurements: Arc<Measurements>,
}

/// The last announcement of a store's leader. It is kept after that leader has failed.
#[derive(Debug, Clone)]
struct Announcement {
    store: Option<StoreId>,
    leader: MemberId,
    keepers: Vec<MemberId>,
}

#[derive(Debug, Default)]
pub(super) struct Monitor {
    pub(super) measurements: Arc<Measurements>,
    /// The latest first.
    announcements: Mutex<VecDeque<Announcement>>,
}

impl Monitor {
    /// Learns names from a beacon, and from a leader's also the keepers.
    pub(super) fn on_beacon(&self, from: MemberId, beacon: &Beacon, names: &MemberNames) {
        names.learn(from, &beacon.name, Source::Remote);
        let Some(leader) = &beacon.leader else { return };
        let learn = |(id, name): &(u128, String)| {
            let id = MemberId(id.to_le_bytes());
            names.learn(id, name, Source::Indirect);
            id
        };
        let announcement = Announcement {
            store: beacon.store.filter(|store| *store != StoreId::LEGACY),
            leader: from,
            keepers: leader.roster.iter().map(learn).collect(),
        };
        let mut announcements = self.announcements();
        announcements.retain(|it| it.store != announcement.store);
        announcements.push_front(announcement);
        announcements.truncate(STORES_MAX);
    }

    fn announcement(&self, store: Option<StoreId>) -> Option<Announcement> {
        self.announcements().iter().find(|it| it.store == store).cloned()
    }

    fn announcements(&self) -> MutexGuard<'_, VecDeque<Announcement>> {
        self.announcements.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Adds its sender's name to a beacon, and to a leader's also the keepers with theirs.
pub(super) fn add_names(
    beacon: &mut Beacon,
    own: MemberId,
    keepers: &[MemberId],
    names: &MemberNames,
) {
    let name = |id: MemberId| names.get(id).unwrap_or_default();
    beacon.name = name(own);
    if let Some(leader) = &mut beacon.leader {
        leader.roster = keepers.iter().map(|id| (u128::from_le_bytes(id.0), name(*id))).collect();
    }
}

/// Returns the store's leader, keepers and size, as this agent sees them.
#[must_use]
pub fn store_details(store: &Store) -> StoreDetails {
    let (report, monitor) = (store.report(), &store.0.link.monitor);
    let replica = store.0.route.borrow().replica.clone();
    let replica = replica.filter(|replica| !replica.group().status().voters.is_empty());
    let announcement = monitor.announcement(report.id);
    let (leader, keepers) = match (&replica, &announcement) {
        (Some(replica), _) => {
            let status = replica.group().status();
            (is_live(&status).then_some(status.sequencer), status.voters)
        }
        (None, Some(announcement)) => {
            let works =
                matches!(report.availability, Availability::Available | Availability::Starting);
            (works.then_some(announcement.leader), announcement.keepers.clone())
        }
        (None, None) => (None, Vec::new()),
    };
    let is_assessed =
        leader == Some(store.0.own) || announcement.is_some_and(|it| Some(it.leader) == leader);
    // In an election, only the keepers exchange messages.
    let voter = replica.as_ref().filter(|it| leader.is_none() && keepers.contains(&it.own));
    let state = |id: &MemberId| match voter {
        Some(voter) if hears(voter, *id) => KeeperState::Reachable,
        Some(_) => KeeperState::Unreachable,
        None if !is_assessed => KeeperState::Unknown,
        None if report.failing_keepers.contains(id) => KeeperState::Failing,
        None => KeeperState::Healthy,
    };
    StoreDetails {
        role: store.0.role,
        machine: store.0.machine,
        leader,
        keepers: keepers.iter().map(|id| (*id, state(id))).collect(),
        bytes: store.replica().as_ref().map(size),
        measurements: Arc::clone(&monitor.measurements),
        report,
    }
}

fn hears(replica: &Replica, keeper: MemberId) -> bool {
    let last_seen_at = replica.gate.observed().last_seen_at.get(&keeper).copied();
    keeper == replica.own || env::is_within(last_seen_at, FRESH)
}

fn size(replica: &Replica) -> usize {
    replica.read(|state| state.bytes)
}

/// Keeps an alarm raised while this agent's replica is nearly full. Ends with the supervisor.
pub(super) async fn watch_size(route: watch::Receiver<Route>, alarms: Arc<Alarms>) {
    while route.has_changed().is_ok() {
        let replica = route.borrow().replica.clone();
        match replica.map_or(0, |replica| size(&replica)) {
            RAISE_AT_BYTES.. => alarms.raise(Alarm::new(
                FULL_ALARM,
                format!(
                    "the store is nearly full: it refuses writes that would exceed its limit of \
                     {} MiB",
                    STORE_BYTES_MAX >> 20
                ),
                "delete keys that you no longer need; `spinglass kv status` shows the size",
            )),
            ..CLEAR_AT_BYTES => alarms.clear(FULL_ALARM),
            _ => (),
        }
        env::sleep(SIZE_CHECK_EVERY).await;
    }
    alarms.clear(FULL_ALARM);
}
