//! The tasks that pass other members' messages and items to the state.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use spinglass::env;
use spinglass::items::{Item, ItemEvent, ItemWatch};
use spinglass::{Event, Gap, Lagged};
use tokio::task::{consume_budget, yield_now};

use super::{File, Host, MESSAGES, RETAINED, feed_topic};
use crate::alarms::Problem;
use crate::native::{self, agent_id};
use crate::protocol::limits::FAN_OUT_MAX;
use crate::protocol::topic;
use crate::protocol::wire::{ClientKey, Envelope, Heartbeat, Presence};

/// The delay before retrying after the node has refused the broker's wildcard subscription.
const RESUBSCRIBE_DELAY: Duration = Duration::from_secs(5);
/// The number of message bytes after which a receiving task yields, so that client connections can
/// run.
const TURN_BYTES_MAX: usize = 96 << 10;

/// The bytes and deliveries that a task has processed since it last yielded. It must yield to
/// subscribers regularly, or their queues grow.
#[derive(Default)]
pub(super) struct Turn {
    bytes: usize,
    fan_out: usize,
}

impl Turn {
    async fn spend(&mut self, host: &Arc<Host>, bytes: usize, fan_out: usize) {
        (self.bytes, self.fan_out) = (self.bytes + bytes, self.fan_out + fan_out);
        if self.bytes >= TURN_BYTES_MAX || self.fan_out >= FAN_OUT_MAX {
            *self = Self::default();
            yield_now().await;
            if host.lock().is_spool_congested() {
                host.save(File::Sessions).await;
            }
        }
    }
}

impl Host {
    /// Receives other brokers' heartbeats, also while batches wait for the disk.
    pub(super) async fn receive_heartbeats(self: Arc<Self>) {
        let mut subscription = self.gateway.internal_topic(MESSAGES).subscribe();
        while let Some(event) = subscription.next().await {
            let Event::Message(message) = event else { continue };
            let (member, agent) = (message.stream.sender, agent_id(message.stream.sender));
            let Ok(heartbeat) = Heartbeat::from_message(&message.payload) else {
                let detail = format!("the broker of member {agent:016x} has another version");
                self.report(Problem::OtherVersion, detail);
                continue;
            };
            let is_new = self.with(|state| {
                let agents = state.agent_count();
                state.receive_heartbeat(agent, heartbeat);
                state.agent_count() > agents
            });
            self.remember_member(member);
            if is_new {
                self.update_living();
            }
        }
    }

    /// Receives the batches for this agent's region. Multicast loss notices are ignored, since the
    /// next batch header reveals which messages to fetch.
    pub(super) async fn receive_batches(self: Arc<Self>) {
        let topic = self.gateway.internal_topic(&feed_topic(self.lock().own.region));
        let (mut subscription, mut turn) = (topic.subscribe(), Turn::default());
        while let Some(event) = subscription.next().await {
            let Event::Message(batch) = event else { continue };
            let agent = agent_id(batch.stream.sender);
            let name = self.gateway.certified_name(batch.stream.sender).await;
            let may_publish = self.gateway.publish_check(name.as_deref());
            self.with(|state| state.receive_batch(agent, &batch.payload, &may_publish));
            self.deliver(&mut turn).await;
        }
    }

    /// Delivers to local subscribers all messages from other agents that are ready in sequence
    /// order, yielding to other tasks regularly.
    pub(super) async fn deliver(self: &Arc<Self>, turn: &mut Turn) {
        while let Some((bytes, fan_out)) =
            self.with(|state| Some((state.deliver_next()?, state.last_fan_out())))
        {
            turn.spend(self, bytes, fan_out).await;
        }
    }

    pub(super) async fn receive_native(self: Arc<Self>) {
        let mut turn = Turn::default();
        loop {
            let (patterns, mut subscription) = self.gateway.subscribe();
            *self.patterns.lock().unwrap_or_else(PoisonError::into_inner) = Some(patterns);
            while let Some(event) = subscription.next().await {
                let (stream, message) = match event {
                    Event::Message(message) => (message.stream, Some(message)),
                    Event::Gap(Gap { stream, .. }) | Event::Lagged(Lagged { stream, .. }) => {
                        (stream, None)
                    }
                    _ => continue,
                };
                let Some((topic, message)) = self.gateway.topic_name(stream.topic).zip(message)
                else {
                    self.with(|state| state.report_gap(agent_id(stream.sender), None));
                    continue;
                };
                let Some(message) = native::of_message(topic, &message) else { continue };
                let bytes = message.bytes();
                let fan_out = self.with(|state| {
                    state.receive_native(message);
                    state.last_fan_out()
                });
                turn.spend(&self, bytes, fan_out).await;
            }
            // The subscription also ends with the node, and then nobody needs an alarm.
            env::sleep(RESUBSCRIBE_DELAY).await;
            self.report(Problem::NoPatterns, "");
        }
    }

    pub(super) async fn receive_items(self: Arc<Self>, mut watch: ItemWatch, topic: &'static str) {
        while let Ok(event) = watch.next().await {
            match event {
                ItemEvent::Entered(item) | ItemEvent::Changed(item) => self.on_item(&item, true),
                ItemEvent::Left(item) => self.on_item(&item, false),
                ItemEvent::Synced { complete } => {
                    self.is_complete
                        .send_modify(|it| it[usize::from(topic != RETAINED)] = Some(complete));
                }
                _ => (),
            }
            consume_budget().await;
        }
    }

    fn on_item(&self, item: &Item, is_live: bool) {
        let (agent, payload) = (agent_id(item.publisher().id), is_live.then(|| item.payload()));
        let may_publish = self.gateway.publish_check(item.publisher().certified.as_deref());
        if item.topic() == RETAINED {
            let envelope = payload.and_then(|it| Envelope::parse(it).ok());
            let topic = &*topic::from_wire(item.key());
            let envelope = envelope.filter(|it| *it.message.topic == *topic && may_publish(topic));
            self.with(|state| state.receive_retained(agent, topic, envelope.as_ref()));
        } else if let Ok(client) = ClientKey::from_str_radix(item.key(), 16) {
            let presence = payload.and_then(|it| Presence::parse(it).ok());
            let presence =
                presence.filter(|it| it.will.iter().all(|it| may_publish(&it.message.topic)));
            self.with(|state| state.receive_presence(agent, client, presence));
        }
    }
}
