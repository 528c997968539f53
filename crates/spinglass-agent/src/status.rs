//! The agent's alarms, and the members, paths and topics that it knows.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use spinglass::env::{Instant, sleep};
use spinglass::{Alarm, Member, Node, PathStats, Topic, Traffic};

use crate::types::{AlarmInfo, MemberInfo, PathInfo, TopicInfo};
use crate::{Agent, Caller, Permission, Result};

/// The polling interval while waiting for the first round-trip measurements to other regions.
const PATHS_INTERVAL: Duration = Duration::from_millis(50);
/// A path that answered this recently counts as live: it is not probed again sooner.
const FRESH: Duration = Duration::from_secs(1);
/// The texts of a program's report are cut to this length.
const REPORT_CHARS_MAX: usize = 400;

impl Agent {
    /// Returns the faults that this agent currently reports as alarms.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn alarms(&self) -> Result<Vec<AlarmInfo>> {
        let mut alarms = alarms(&*self.node()?);
        // The node knows a lost site only by its path.
        for alarm in alarms.iter_mut().filter(|alarm| alarm.kind == "zone_lost") {
            for (zone, name) in self.history().lone_machines() {
                if alarm.says.split([' ', ',']).any(|word| word == zone.as_str()) {
                    alarm.says += &format!("; {name} is the only machine of {zone}");
                }
            }
        }
        Ok(alarms)
    }

    /// Ends the alarms about losses, and returns how many there were.
    ///
    /// # Errors
    /// The write is denied, or the agent is shutting down.
    pub fn dismiss_losses(&self, caller: &Caller) -> Result<usize> {
        caller.authorize(Permission::Write)?;
        Ok(spinglass::internal::dismiss_losses(&*self.node()?))
    }

    /// Raises an alarm about a loss in a program on this machine, which has no metrics of its own.
    ///
    /// # Errors
    /// The write is denied, or the agent is shutting down.
    pub fn report_loss(&self, caller: &Caller, says: &str, advice: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let cut = |text: &str| text.chars().take(REPORT_CHARS_MAX).collect::<String>();
        let says = format!("a program on this machine reports: {}", cut(says));
        self.node()?.raise_alarm(Alarm::new("program_loss", says, cut(advice)).loss());
        Ok(())
    }

    /// Lists the members that this agent knows, sorted by region and id.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn members(&self) -> Result<Vec<MemberInfo>> {
        Ok(members(&*self.node()?).await)
    }

    /// Returns statistics of the network paths to other regions, sorted by zone name. With a
    /// `timeout`, each must answer anew, or is returned without a round-trip time.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn paths(&self, timeout: Duration) -> Result<Vec<PathInfo>> {
        let started = Instant::now();
        loop {
            let mut paths = self.node()?.zone_paths().await;
            let is_live = |path: &PathStats| {
                timeout.is_zero()
                    || path.answered.is_some_and(|age| age <= started.elapsed() + FRESH)
            };
            // Zones are probed at this interval.
            let is_late = started.elapsed() >= timeout + PATHS_INTERVAL * paths.len() as u32;
            if is_late || paths.iter().all(|(_, path)| is_live(path)) {
                for (_, path) in paths.iter_mut().filter(|(_, path)| !is_live(path)) {
                    path.rtt = None;
                }
                paths.sort_by(|(a, _), (b, _)| a.as_str().cmp(b.as_str()));
                return Ok(paths.iter().map(|(zone, stats)| PathInfo::new(zone, stats)).collect());
            }
            sleep(PATHS_INTERVAL).await;
        }
    }

    /// Lists the known topics with their counters, sorted by name. Internal topics, which begin
    /// with `&`, are included only if `with_internal` is set.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn topics(&self, with_internal: bool) -> Result<Vec<TopicInfo>> {
        Ok(list_topics(&*self.node()?, with_internal).await)
    }
}

/// The agent's active alarms.
#[must_use]
pub fn alarms(node: &Node) -> Vec<AlarmInfo> {
    node.alarms().into_iter().map(AlarmInfo::from).collect()
}

/// Lists the members that `node` knows, with traffic counters, sorted by region and id.
pub async fn members(node: &Node) -> Vec<MemberInfo> {
    let traffic = node.traffic().await.into_iter();
    let traffic: BTreeMap<SocketAddr, Traffic> = traffic.map(|it| (it.address, it)).collect();
    let describe = |member: Member| {
        let traffic = traffic.get(&member.address);
        MemberInfo {
            id: member.id.to_string(),
            address: member.address.to_string(),
            region: member.region,
            sent_bytes: traffic.map_or(0, |it| it.sent_bytes),
            received_bytes: traffic.map_or(0, |it| it.received_bytes),
            heard: traffic.and_then(|it| it.heard).map(|age| age.as_secs_f64()),
        }
    };
    let mut members: Vec<_> = node.members().await.into_iter().map(describe).collect();
    members.sort_by(|a, b| (&a.region, &a.id).cmp(&(&b.region, &b.id)));
    members
}

/// Lists the non-internal topics that `node` knows, with their counters, sorted by name.
pub async fn topics(node: &Node) -> Vec<TopicInfo> {
    list_topics(node, false).await
}

async fn list_topics(node: &Node, with_internal: bool) -> Vec<TopicInfo> {
    let describe = |Topic { id, text, tally, .. }: Topic| TopicInfo {
        topic: text.map_or_else(|| id.to_string(), |text| text.to_string()),
        subscribed: tally.subscribed,
        rating: tally.rating.share(),
        senders: tally.streams,
        messages_published: tally.messages_published,
        bytes_published: tally.bytes_published,
        messages_delivered: tally.messages_delivered,
        bytes_delivered: tally.bytes_delivered,
        packets_received: tally.packets_received,
        bytes_received: tally.bytes_received,
        packets_lost: tally.packets_lost,
    };
    let is_internal = |topic: &Topic| topic.text.as_deref().is_some_and(|it| it.starts_with('&'));
    let topics =
        node.topics().await.into_iter().filter(|topic| with_internal || !is_internal(topic));
    let mut topics: Vec<_> = topics.map(describe).collect();
    topics.sort_by(|a, b| a.topic.cmp(&b.topic));
    topics
}
