//! Checks the other members once a second, and raises an alarm if none is reachable, if another
//! host has this member's identity, if another agent has the same name, if a zone is lost, or if a
//! limit is reached.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::table::{Kind, LostZone};
use spinglass_core::{MemberId, Node as CoreNode};

use crate::alarms::Alarm;
use crate::alarms::limits::{LimitAlarms, Usage};
use crate::alarms::link::LinkAlarm;
use crate::env::sleep;
use crate::shared::Shared;

/// The interval between checks for peer-related alarms, such as lost contact or a duplicate
/// identity.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Maximum number of agents with the same name that an alarm lists.
const NAMESAKES_LISTED_MAX: usize = 3;
/// Digits of a member's id that messages show: enough to be unambiguous.
const ID_DIGITS: usize = 8;
/// The alarm kind raised when this member has lost contact with all others.
const CUT_OFF: &str = "cut_off";
const REMOVED: &str = "removed";
const IDENTITY: &str = "identity";
const NAME: &str = "name";
const CLOCKS: &str = "clocks";
const REGION: &str = "region";
const ZONE_LOST: &str = "zone_lost";
/// Maximum number of lost zones that the alarm lists.
const ZONES_LISTED_MAX: usize = 8;

/// A snapshot of the node's view of its peers, from which connectivity, identity, clock and limit
/// alarms are derived.
#[derive(Debug)]
struct PeerStatus {
    is_isolated: bool,
    is_removed: bool,
    is_clock_disputed: bool,
    has_lossy_link: bool,
    usage: Usage,
    lost_zones: Vec<LostZone>,
    /// The region of another member, if it contains this one's or lies in it.
    nested_region: Option<String>,
    address: SocketAddr,
    /// The address of another host with this member's identity, and whether others accept that host
    /// instead.
    twin: Option<(SocketAddr, bool)>,
    /// How many other members are known.
    others: usize,
    /// The membership table's revision, used to skip the search for duplicate names while the table
    /// is unchanged.
    revision: u64,
    /// This agent's name, and other agents of its region with the same name; `None` if the table
    /// has not changed.
    namesakes: Option<(String, Vec<(MemberId, SocketAddr)>)>,
}

/// Updates the connectivity, identity, name, clock and limit alarms once a second, until the node
/// stops.
pub(crate) async fn watch(shared: Arc<Shared>) {
    let (mut revision, mut limits) = (None, LimitAlarms::default());
    let mut link = LinkAlarm::default();
    loop {
        sleep(CHECK_EVERY).await;
        let known = revision;
        let Some(status) = shared.inspect(move |node| observe(node, known)).await else { return };
        revision = Some(status.revision);
        status.update_alarms(&shared);
        limits.update(&status.usage, &shared.alarms);
        link.update(status.has_lossy_link, &shared.alarms);
    }
}

fn observe(node: &CoreNode, known: Option<u64>) -> PeerStatus {
    let revision = node.table().revision();
    PeerStatus {
        is_isolated: node.is_isolated(),
        is_removed: node.is_removed(),
        is_clock_disputed: node.is_clock_disputed(),
        has_lossy_link: node.has_lossy_link(),
        usage: Usage::of(node),
        lost_zones: node.table().lost_zones(),
        nested_region: node.region_in_the_way().map(ToString::to_string),
        address: node.address(),
        twin: node.twin().map(|address| (address, node.duplicate_incarnation().is_some())),
        others: node.member_count().saturating_sub(1),
        revision,
        namesakes: (known != Some(revision)).then(|| namesakes(node)),
    }
}

/// The agent's name, and other agents of its region with the same name.
fn namesakes(node: &CoreNode) -> (String, Vec<(MemberId, SocketAddr)>) {
    let (id, table) = (node.id(), node.table());
    let Some(own) = table.own_row() else { return Default::default() };
    let same = table.held().filter(|row| {
        row.kind() == Kind::Agent
            && !row.is_removed()
            && row.member() != id
            && row.name() == own.name()
    });
    let listed = same.filter_map(|row| Some((row.member(), *row.contacts().first()?)));
    (own.name().to_owned(), listed.collect())
}

impl PeerStatus {
    fn update_alarms(&self, shared: &Shared) {
        if self.is_clock_disputed {
            let says = "the clocks of this member and its neighbours are over a minute apart, \
                        and too few of them agree to correct the others, so some members do not \
                        see each other";
            shared.alarms.raise(Alarm::new(CLOCKS, says, "synchronize all clocks by NTP"));
        } else {
            shared.alarms.clear(CLOCKS);
        }
        if self.is_isolated {
            let others = self.others;
            let says = if others > 0 {
                format!("this agent has lost contact with all {others} other members that it knows")
            } else {
                "this agent has lost contact with all members, and none announced its departure"
                    .into()
            };
            let advice = "check this machine's link, address and firewall; the agent's data \
                          about others is as old as this alarm. If all others are permanently \
                          gone, restart it";
            shared.alarms.raise(Alarm::new(CUT_OFF, says, advice).severe());
        } else {
            shared.alarms.clear(CUT_OFF);
        }
        if self.is_removed && !self.is_isolated && self.twin.is_none() {
            let says = "the other members have removed this agent, which did not answer them";
            let advice = "it rejoins by itself once it answers steadily; if this recurs, check \
                          this machine's link and load";
            shared.alarms.raise(Alarm::new(REMOVED, says, advice));
        } else {
            shared.alarms.clear(REMOVED);
        }
        self.update_duplicate_identity_alarm(shared);
        self.update_lost_zone_alarm(shared);
        self.update_region_alarm(shared);
        let Some((name, namesakes)) = &self.namesakes else { return };
        if namesakes.is_empty() {
            return shared.alarms.clear(NAME);
        }
        let listed = namesakes.iter().take(NAMESAKES_LISTED_MAX).map(|(id, address)| {
            let id: String = id.to_string().chars().take(ID_DIGITS).collect();
            format!("{address} ({id})")
        });
        let listed = listed.collect::<Vec<_>>().join(", ");
        let more = namesakes.len().saturating_sub(NAMESAKES_LISTED_MAX);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        let says =
            format!("another agent of this region has the same name {name:?}: {listed}{more}");
        let advice = "give each a --name of its own; until then commands take the beginning of an \
                      agent's id instead, as `--of` does";
        shared.alarms.raise(Alarm::new(NAME, says, advice));
    }

    fn update_region_alarm(&self, shared: &Shared) {
        let Some(region) = self.nested_region.as_ref().filter(|_| self.others == 0) else {
            return shared.alarms.clear(REGION);
        };
        let says = format!(
            "another member is in the region {region}, which contains this one's or lies in it, \
             so no message passes between them"
        );
        let advice = "give both the same region; a program that has started before its machine's \
                      first agent takes that agent's region when it restarts";
        shared.alarms.raise(Alarm::new(REGION, says, advice));
    }

    fn update_lost_zone_alarm(&self, shared: &Shared) {
        let Some(first) = self.lost_zones.first() else { return shared.alarms.clear(ZONE_LOST) };
        let listed = self.lost_zones.iter().take(ZONES_LISTED_MAX).map(|it| it.path.as_str());
        let mut names = listed.collect::<Vec<_>>().join(", ");
        if self.lost_zones.len() > ZONES_LISTED_MAX {
            names += &format!(" and {} more", self.lost_zones.len() - ZONES_LISTED_MAX);
        }
        let says =
            format!("contact with {names} is lost: no agent there answers, and none has left");
        let advice = format!(
            "check the links at both ends, and the site's power. Only if it is gone for good, run \
             `spinglass members --forget {}`; this alarm also ends after 24 hours",
            first.path
        );
        shared.alarms.raise(Alarm::new(ZONE_LOST, says, advice));
    }

    fn update_duplicate_identity_alarm(&self, shared: &Shared) {
        let Some((address, is_accepted)) = self.twin else { return shared.alarms.clear(IDENTITY) };
        let which =
            if is_accepted { "that one, and not this one" } else { "this one, and not that one" };
        let says = format!(
            "another machine has this agent's identity, as after a disk was cloned: that one is at \
             {address}, and this one at {}; others accept {which}",
            self.address
        );
        let advice = "stop the agent on the copy, and the original resumes by itself. Before the \
                      copy starts again, empty its state directory, and replace any --identity: \
                      `spinglass keygen --identity FILE`";
        let alarm = Alarm::new(IDENTITY, says, advice);
        shared.alarms.raise(if is_accepted { alarm.severe() } else { alarm });
    }
}
