//! Witnesses: nodes that vote and store the log, but deliver nothing. A group of two pauses when it
//! loses one member, since the other one can't distinguish a crash from a partition. With a third
//! keeper it continues.
//!
//! ```text
//!  member ──trades wants a keeper in /eu──▶ all agents     again, ever more seldom
//!  agent  ──trades gets one───────────────▶ all agents     after a random time: others stay out
//! ```
//!
//! The messages use the topic that agents subscribe to for the fleet's store, so rows do not grow.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::table::Value;
use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::Settings;
use tokio::sync::watch;

use super::{Founders, Ordered, OrderedBuilder, OrderedStatus, builder, rights};
use super::{Registry, WANTED};
use spinglass_node::delivery::counter_header::{count_of, with_count};
use spinglass_node::delivery::event::Event;
use spinglass_node::env::{Instant, Scoped, sleep, sleep_until, timeout};
use spinglass_node::handle::NodeHandle;
use spinglass_node::pubsub::topic::TopicHandle;
use spinglass_node::runtime::clock::random_part;

/// The header that carries the requester's region in a request for a witness (tie-breaking voter).
/// The payload is the group's topic; the headers `KEEPERS` and `WIDE` carry its voter limit and
/// whether it uses WAN timeouts.
const REGION: &str = "lend.region";
const KEEPERS: &str = "lend.keepers";
const WIDE: &str = "lend.wide";
/// The header by which an agent announces that it will serve as a group's witness, so that others
/// do not.
const COMES: &str = "lend.comes";

/// How long a group must have two members before the older one requests a witness, since a third
/// member may be joining.
const FIRST_CALL: Duration = Duration::from_secs(1);
/// The delay before the newer member of a two-member group also requests a witness (tie-breaking
/// voter), in case its own region has a spare agent.
const SECOND_CALL: Duration = Duration::from_secs(8);
/// The initial and maximum intervals between requests for a witness. The interval doubles after
/// each request.
const CALL_EVERY: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(600));
/// The maximum random delay before an agent volunteers as a witness, so that usually only one does.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// How long a witness (tie-breaking voter) waits to be admitted to a group, and how long it stays
/// once it is no longer needed.
const UNUSED_FOR: Duration = Duration::from_secs(10);
/// How long a witness stays in a group that has no leader, since the group may never resume without
/// its vote.
const PAUSED_FOR: Duration = Duration::from_secs(3600);
/// The maximum number of groups for which one agent is a witness or is about to volunteer.
const WITNESSED_GROUPS_MAX: usize = 16;
const TOPIC_BYTES_MAX: usize = 1_024;

/// A handle to a node that votes and stores an ordered group's log without being a member. Dropping
/// it leaves the group.
#[derive(Debug)]
pub struct Witness(pub(super) Ordered);

impl Witness {
    /// Returns the ordered group's current status as this witness sees it.
    #[must_use]
    pub fn status(&self) -> OrderedStatus {
        self.0.status()
    }
}

/// Requests a witness whenever the group has two members and no third voter. Runs until this member
/// stops.
pub(super) async fn recruit(
    group: TopicHandle,
    own: MemberId,
    region: String,
    settings: Settings,
    mut status: watch::Receiver<OrderedStatus>,
) {
    let lacks_one = |it: &OrderedStatus| it.view.members.len() == 2 && it.view.keepers.len() < 3;
    let is_wide = builder::is_wide(&settings);
    let call = with_count(Draft::from(group.name().to_owned()), KEEPERS, settings.keepers as u64);
    let call = call.header(REGION, Value::text(&region));
    let call = call.and_then(|call| call.header(WIDE, Value::Bool(is_wide)));
    let Ok(call) = call else { return };
    loop {
        let is_first = |it: watch::Ref<'_, OrderedStatus>| it.view.members.first() == Some(&own);
        let Ok(is_first) = status.wait_for(lacks_one).await.map(is_first) else { return };
        let (mut wait, mut next) = (if is_first { FIRST_CALL } else { SECOND_CALL }, CALL_EVERY.0);
        while timeout(wait, status.wait_for(|it| !lacks_one(it))).await.is_none() {
            let calls = group.named(WANTED);
            if calls.has_subscribers().await {
                // If the rules deny it, the group has no witness.
                drop(calls.try_publish(call.clone()));
            }
            (wait, next) = (next, (2 * next).min(CALL_EVERY.1));
        }
        if status.has_changed().is_err() {
            return;
        }
    }
}

/// Serves as a witness of the groups that ask for one, until the node stops.
pub fn serve_as_witness(
    node: &NodeHandle,
    registry: Registry,
) -> impl Future<Output = ()> + Send + use<> {
    serve(node.topic(WANTED), registry)
}

async fn serve(calls: TopicHandle, registry: Registry) {
    let see = |node: &spinglass_core::Node| node.table().region().to_string();
    let Some(region) = calls.shared().inspect(see).await else { return };
    let (region, mut subscription) = (Value::text(&region), calls.subscribe());
    let mut waiting: BTreeMap<Arc<str>, (Instant, OrderedBuilder)> = BTreeMap::new();
    let mut loans = Vec::<Scoped>::new();
    loop {
        let due = waiting.values().map(|(due, _)| *due).min();
        tokio::select! {
            biased;
            event = subscription.next() => {
                let Some(event) = event else { return };
                let Event::Message(message) = event else { continue };
                let Some(topic) = topic_of(&message) else { continue };
                loans.retain(|loan| !loan.is_finished());
                if message.headers.get(COMES).is_some() {
                    waiting.remove(topic);
                } else if message.headers.get(REGION) == Some(&region)
                    && waiting.len() + loans.len() < WITNESSED_GROUPS_MAX
                    && let Some(builder) = offer(&registry, &calls.named(topic), &message)
                {
                    let due = Instant::now() + random_part(ANSWER_WITHIN);
                    waiting.entry(topic.into()).or_insert((due, builder));
                }
            }
            () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                let first = waiting.iter().find(|(_, (at, _))| Some(*at) == due);
                let first = first.map(|(topic, _)| Arc::clone(topic));
                let first = first.and_then(|topic| waiting.remove_entry(&topic));
                if let Some((topic, (_, builder))) = first {
                    let answer = Draft::from(topic.to_string()).header(COMES, Value::Bool(true));
                    // Without it a second keeper may join, and leave again.
                    drop(answer.map(|answer| calls.try_publish(answer)));
                    loans.push(Scoped::spawn(witness(builder)));
                }
            }
        }
    }
}

fn topic_of(message: &Message) -> Option<&str> {
    let is_about_one = !message.headers.is_empty() && message.payload.len() <= TOPIC_BYTES_MAX;
    std::str::from_utf8(&message.payload).ok().filter(|_| is_about_one)
}

/// Returns a builder for joining the requesting group as a witness, if the access rules allow it
/// and this node is not already in the group.
fn offer(registry: &Registry, group: &TopicHandle, call: &Message) -> Option<OrderedBuilder> {
    let keepers = usize::try_from(count_of(call, KEEPERS)?).ok()?;
    let builder = registry.builder(group, Founders::none()).keepers(keepers);
    let is_wide = call.headers.get(WIDE) == Some(&Value::Bool(true));
    let may = builder.topics().is_ok() && rights::may_keep(group).is_ok();
    let is_free = !registry.is_in(group.topic());
    (may && is_free).then(|| if is_wide { builder.wide() } else { builder })
}

/// Joins a group as a witness, and stays until it is no longer needed or the group has been paused
/// for too long.
async fn witness(builder: OrderedBuilder) {
    let own = builder.group.shared().id();
    let Some(Ok(keeper)) = timeout(UNUSED_FOR, builder.witness()).await else { return };
    let (mut used, mut worked) = (Instant::now(), Instant::now());
    while used.elapsed() < UNUSED_FOR && worked.elapsed() < PAUSED_FOR && !keeper.0.has_ended() {
        sleep(FIRST_CALL).await;
        let OrderedStatus { view, is_paused, .. } = keeper.status();
        // A paused group can't replace a keeper.
        if view.keepers.contains(&own) && (is_paused || view.members.len() == 2) {
            used = Instant::now();
        }
        if !is_paused {
            worked = Instant::now();
        }
    }
}
