//! Converts between MQTT's messages and those of other Spinglass clients.

use std::sync::Arc;

use bytes::Bytes;
use spinglass::gateway::Forward;
use spinglass::rpc::Job;
use spinglass::{Draft, MemberId, Name, Row, Value};

use crate::protocol::topic;
use crate::protocol::wire::{self, AgentId, Cause, Envelope, Version};
use crate::{Message, Properties, USER_PROPERTIES_MAX};
use spinglass::internal::to_json;

/// The header that marks an MQTT message forwarded to non-MQTT subscribers, so that brokers do not
/// deliver it twice. Its value is tied to the topic and sender, so a copy republished elsewhere is
/// not skipped.
const FORWARDED: &str = "mqtt.forwarded";
/// The header that marks a queue-group job whose payload is an encoded `Envelope`.
const ENCODED: &str = "&mqtt";

pub(super) const fn agent_id(member: MemberId) -> AgentId {
    (u128::from_be_bytes(member.0) >> 64) as AgentId
}

fn mark(topic: &str, sender: AgentId) -> Value {
    Value::Int((wire::hash(&[topic.as_bytes(), &sender.to_le_bytes()]) >> 32) as i64)
}

fn row(name: &str, value: Value) -> Row {
    Name::new(name).map(|name| (name, value)).into_iter().collect()
}

/// An MQTT message to forward to native Spinglass subscribers, and the id of the forwarding agent.
pub(super) struct Outgoing(pub(super) Envelope, pub(super) AgentId);

impl Forward for Outgoing {
    fn topic(&self) -> &Arc<str> {
        &self.0.message.topic
    }

    fn plain(&self) -> Draft {
        let Message { topic, payload, properties, .. } = &*self.0.message;
        let headers = row(FORWARDED, mark(topic, self.1));
        let mut draft = Draft { headers, payload: payload.clone() };
        for (name, value) in properties.iter().flat_map(|it| &it.user) {
            if !is_internal(&name.to_ascii_lowercase())
                && let Ok(extended) = draft.clone().header(name, Value::of_text(value))
                && extended.check().is_ok()
            {
                draft = extended;
            }
        }
        draft
    }

    fn presumed_loss(&self) -> Option<u64> {
        let Version { cause: Cause::AgentLost(run), agent, .. } = self.0.version else {
            return None;
        };
        Some(wire::run_token((agent, run)))
    }

    fn encoded(&self) -> Draft {
        Draft { headers: row(ENCODED, Value::Bool(true)), payload: self.0.to_bytes().into() }
    }
}

fn is_internal(header: &str) -> bool {
    header == FORWARDED || header.starts_with('&')
}

fn text(value: &Value) -> String {
    match to_json(value) {
        serde_json::Value::String(text) => text,
        other => other.to_string(),
    }
}

/// Converts a native Spinglass message for MQTT subscribers. Returns `None` if it came from an MQTT
/// client or its topic is not allowed in MQTT.
pub(super) fn of_message(topic: Arc<str>, message: &spinglass::Message) -> Option<Message> {
    let sender = agent_id(message.stream.sender);
    if message.headers.get(FORWARDED).is_some_and(|it| *it == mark(&topic, sender)) {
        return None;
    }
    convert(topic, &message.headers, &message.payload)
}

pub(super) fn of_job(job: &Job, wall_ms: u64) -> Option<Envelope> {
    if job.headers.get(ENCODED).is_some() {
        return Envelope::parse(&job.payload).ok().filter(|it| it.message.topic == job.topic);
    }
    Some(Envelope::new(convert(Arc::clone(&job.topic), &job.headers, &job.payload)?, wall_ms))
}

fn convert(topic: Arc<str>, headers: &Row, payload: &Bytes) -> Option<Message> {
    let user = headers.iter().map(|(name, value)| (name.to_string(), text(value)));
    let user = user.filter(|(name, value)| !is_internal(name) && topic::is_text(value));
    let user: Vec<_> = user.take(USER_PROPERTIES_MAX).collect();
    let properties =
        (!user.is_empty()).then(|| Box::new(Properties { user, ..Properties::default() }));
    (topic::is_topic_name(&topic) && !topic::is_reserved(&topic)).then(|| Message {
        topic,
        // A copy, so that a queued message does not hold on to the node's buffers.
        payload: Bytes::copy_from_slice(payload),
        qos: 1,
        properties,
        ..Message::default()
    })
}
