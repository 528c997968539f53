//! Converts what members saw of messages to spans.
//!
//! A message has the same trace at all members. Each member has one span in it, whose parent is the
//! span of the member from which the message came. The ids of traces and spans are computed from
//! the message's own, so messages carry no tracing data. A collector with the spans of all members
//! shows the tree along which the message travelled.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use opentelemetry::trace::{
    SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId, TraceState,
};
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks};
use spinglass::{MemberId, Seen, Sequence, Sighting, StreamId};

/// How long a span waits for further messages that start in the same packet.
const MORE_WITHIN: Duration = Duration::from_secs(2);
/// How long a span waits for the delivery of its message, which earlier losses may delay.
const DELIVERED_WITHIN: Duration = Duration::from_secs(15);
/// Maximum number of unfinished spans. Beyond it, the oldest is closed early and exported.
const OPEN_MAX: usize = 4096;

/// A traced message: its stream, and the packet in which it starts.
type Followed = (StreamId, Sequence);

/// Builds this member's trace spans from its observations of sampled messages, and holds them until
/// they are exported.
#[derive(Debug)]
pub(super) struct Paths {
    own: MemberId,
    scope: InstrumentationScope,
    open: BTreeMap<Followed, Stay>,
    ready: Vec<SpanData>,
}

/// The data collected for one traced message's span at this member: its timing, its source, and
/// whether it was delivered or lost.
#[derive(Debug)]
struct Stay {
    topic: Option<Arc<str>>,
    began: SystemTime,
    ended: SystemTime,
    from: Option<(MemberId, bool)>,
    /// The number of delivered messages that start in the traced packet. `bytes` is their total
    /// size.
    messages: i64,
    bytes: usize,
    is_lost: bool,
}

impl Paths {
    pub(super) fn new(own: MemberId) -> Self {
        let scope = InstrumentationScope::builder("spinglass")
            .with_version(env!("CARGO_PKG_VERSION"))
            .build();
        Self { own, scope, open: BTreeMap::new(), ready: Vec::new() }
    }

    /// Records that a traced message was sent, received, delivered or lost at this member.
    pub(super) fn note(&mut self, sighting: Sighting) {
        let Sighting { time, stream, first, topic, seen } = sighting;
        if let Seen::Made { waited } = seen {
            let span = self.sent((stream, first), topic.as_deref(), time, waited);
            self.ready.push(span);
            return;
        }
        if self.open.len() >= OPEN_MAX && !self.open.contains_key(&(stream, first)) {
            let oldest = self.open.iter().min_by_key(|(_, stay)| stay.began).map(|(it, _)| *it);
            if let Some(oldest) = oldest {
                self.close(oldest);
            }
        }
        let stay = self.open.entry((stream, first)).or_insert_with(|| Stay::new(time));
        stay.topic = topic;
        stay.ended = stay.ended.max(time);
        match seen {
            Seen::Made { .. } => (),
            Seen::Received { from, repaired } => stay.from = Some((from, repaired)),
            Seen::Delivered { bytes, .. } => {
                stay.messages += 1;
                stay.bytes += bytes;
            }
            Seen::Lost => stay.is_lost = true,
        }
    }

    /// Removes and returns the finished spans.
    pub(super) fn take_settled(&mut self, now: SystemTime) -> Vec<SpanData> {
        let settled = self.open.iter().filter(|(_, stay)| stay.is_settled(now));
        let settled: Vec<Followed> = settled.map(|(followed, _)| *followed).collect();
        for followed in settled {
            self.close(followed);
        }
        std::mem::take(&mut self.ready)
    }

    fn close(&mut self, followed: Followed) {
        let Some(stay) = self.open.remove(&followed) else { return };
        let span = self.came(followed, &stay);
        self.ready.push(span);
    }

    /// The sender's span: from a message's publication to its first packet on the wire.
    fn sent(
        &self,
        followed: Followed,
        topic: Option<&str>,
        left: SystemTime,
        waited: Duration,
    ) -> SpanData {
        let topic = topic_of(&followed, topic);
        let mut span = self.span(followed, "send", &topic, SpanKind::Producer);
        span.start_time = left.checked_sub(waited).unwrap_or(left);
        span.end_time = left;
        span
    }

    /// Builds this member's span for a message that it received, relayed, or gave up as lost.
    fn came(&self, followed: Followed, stay: &Stay) -> SpanData {
        let topic = topic_of(&followed, stay.topic.as_deref());
        let (what, kind) = match stay {
            Stay { is_lost: true, .. } => ("lose", SpanKind::Consumer),
            Stay { messages: 0, .. } => ("relay", SpanKind::Internal),
            _ => ("receive", SpanKind::Consumer),
        };
        let mut span = self.span(followed, what, &topic, kind);
        (span.start_time, span.end_time) = (stay.began, stay.ended);
        span.parent_span_is_remote = true;
        // For a lost message, only the sender is known to have had it.
        let from = stay.from.map_or(followed.0.sender, |(from, _)| from);
        span.parent_span_id = span_id(&followed, from);
        if let Some((from, repaired)) = stay.from {
            span.attributes.push(KeyValue::new("spinglass.from", from.to_string()));
            span.attributes.push(KeyValue::new("spinglass.repaired", repaired));
        }
        if stay.messages > 0 {
            let bytes = i64::try_from(stay.bytes).unwrap_or(i64::MAX);
            span.attributes.push(KeyValue::new("messaging.message.body.size", bytes));
            span.attributes.push(KeyValue::new("messaging.batch.message_count", stay.messages));
        }
        if stay.is_lost {
            let why = "it was given up and became a gap: no member that was asked still had it";
            span.status = Status::error(why);
        }
        span
    }

    /// Builds this member's span for a traced message, following OpenTelemetry's messaging
    /// conventions.
    fn span(
        &self,
        followed: Followed,
        what: &'static str,
        topic: &str,
        kind: SpanKind,
    ) -> SpanData {
        let (stream, first) = followed;
        let context = SpanContext::new(
            trace_id(&followed),
            span_id(&followed, self.own),
            TraceFlags::SAMPLED,
            false,
            TraceState::NONE,
        );
        let id = format!("{}@{}/{}", stream.sender, stream.incarnation.0, first.0);
        SpanData {
            span_context: context,
            parent_span_id: SpanId::INVALID,
            parent_span_is_remote: false,
            span_kind: kind,
            name: Cow::Owned(format!("{what} {topic}")),
            start_time: SystemTime::UNIX_EPOCH,
            end_time: SystemTime::UNIX_EPOCH,
            attributes: vec![
                KeyValue::new("messaging.system", "spinglass"),
                KeyValue::new("messaging.operation.name", what),
                KeyValue::new("messaging.destination.name", topic.to_owned()),
                KeyValue::new("messaging.message.id", id),
            ],
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links: SpanLinks::default(),
            status: Status::Unset,
            instrumentation_scope: self.scope.clone(),
        }
    }
}

impl Stay {
    const fn new(began: SystemTime) -> Self {
        Self { topic: None, began, ended: began, from: None, messages: 0, bytes: 0, is_lost: false }
    }

    fn is_settled(&self, now: SystemTime) -> bool {
        let has_outcome = self.is_lost || self.messages > 0;
        let wait = if has_outcome { MORE_WITHIN } else { DELIVERED_WITHIN };
        // If the clock was set back, the span must not wait forever.
        let age = now.duration_since(self.ended).unwrap_or_else(|ahead| ahead.duration());
        age >= wait
    }
}

/// The topic's name, or its id if the name is unknown.
fn topic_of<'a>((stream, _): &Followed, text: Option<&'a str>) -> Cow<'a, str> {
    text.map_or_else(|| Cow::Owned(stream.topic.to_string()), Cow::Borrowed)
}

fn trace_id(followed: &Followed) -> TraceId {
    let [bytes, _] = halves(hash(followed, b"trace"));
    TraceId::from_bytes(bytes)
}

/// The id of a member's span in a message's trace.
fn span_id(followed: &Followed, member: MemberId) -> SpanId {
    let [bytes, _] = halves(hash(followed, &member.0));
    let [a, b, c, d, e, f, g, h, ..] = bytes;
    SpanId::from_bytes([a, b, c, d, e, f, g, h])
}

fn hash((stream, first): &Followed, of: &[u8]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("spinglass 2026 traces of messages");
    hasher.update(&stream.topic.0).update(&stream.sender.0);
    hasher.update(&stream.incarnation.0.to_le_bytes()).update(&first.0.to_le_bytes());
    hasher.update(of);
    hasher.finalize().into()
}

fn halves(hash: [u8; 32]) -> [[u8; 16]; 2] {
    let (first, second) = hash.split_at(16);
    [first, second].map(|half| half.try_into().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use spinglass::{Incarnation, TopicId};

    use super::*;

    const SENDER: MemberId = MemberId([1; 16]);
    const RELAY: MemberId = MemberId([2; 16]);
    const OWN: MemberId = MemberId([3; 16]);

    fn at(ms: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000) + Duration::from_millis(ms)
    }

    fn sighting(first: u64, ms: u64, seen: Seen) -> Sighting {
        let (topic, incarnation) = (TopicId([7; 8]), Incarnation(9));
        let stream = StreamId { topic, sender: SENDER, incarnation };
        Sighting { time: at(ms), stream, first: Sequence(first), topic: None, seen }
    }

    fn spans(own: MemberId, seen: &[(u64, u64, Seen)], now_ms: u64) -> Vec<SpanData> {
        let mut paths = Paths::new(own);
        for (first, ms, seen) in seen {
            paths.note(sighting(*first, *ms, *seen));
        }
        paths.take_settled(at(now_ms))
    }

    const CAME: Seen = Seen::Received { from: RELAY, repaired: true };
    const DELIVERED: Seen = Seen::Delivered { last: Sequence(4), bytes: 10 };

    #[test]
    fn the_spans_of_a_message_are_linked_in_one_trace() {
        let sent =
            &spans(SENDER, &[(4, 50, Seen::Made { waited: Duration::from_millis(20) })], 50)[0];
        let relayed =
            &spans(RELAY, &[(4, 60, Seen::Received { from: SENDER, repaired: false })], 20_000)[0];
        let came = &spans(OWN, &[(4, 70, CAME), (4, 90, DELIVERED), (4, 90, DELIVERED)], 3_000)[0];
        let traces = [sent, relayed, came].map(|span| span.span_context.trace_id());
        assert!(traces.iter().all(|trace| *trace == traces[0] && *trace != TraceId::INVALID));
        assert_eq!(sent.parent_span_id, SpanId::INVALID);
        assert_eq!(relayed.parent_span_id, sent.span_context.span_id());
        assert_eq!(came.parent_span_id, relayed.span_context.span_id());
        assert_eq!((sent.start_time, sent.end_time), (at(30), at(50)));
        assert_eq!((came.start_time, came.end_time), (at(70), at(90)));
        let names =
            [sent, relayed, came].map(|span| span.name.split(' ').next().unwrap_or_default());
        assert_eq!(names, ["send", "relay", "receive"]);
        let has =
            |key: &'static str, value: i64| came.attributes.contains(&KeyValue::new(key, value));
        assert!(has("messaging.batch.message_count", 2) && has("messaging.message.body.size", 20));
        assert!(came.attributes.contains(&KeyValue::new("spinglass.repaired", true)));
        let other = &spans(OWN, &[(5, 70, CAME)], 20_000)[0];
        assert_ne!(other.span_context.trace_id(), traces[0]);
    }

    #[test]
    fn the_span_of_a_lost_message_has_an_error_status() {
        let lost = &spans(OWN, &[(4, 70, Seen::Lost)], 3_000)[0];
        assert!(matches!(lost.status, Status::Error { .. }) && lost.name.starts_with("lose "));
    }

    #[test]
    fn a_span_is_exported_after_delivery_or_a_timeout() {
        assert_eq!(spans(OWN, &[(4, 0, CAME)], 3_000).len(), 0, "it may wait for what was lost");
        assert_eq!(spans(OWN, &[(4, 0, CAME)], 16_000).len(), 1);
        assert_eq!(spans(OWN, &[(4, 0, CAME), (4, 10, DELIVERED)], 1_000).len(), 0);
        assert_eq!(spans(OWN, &[(4, 0, CAME), (4, 10, DELIVERED)], 3_000).len(), 1);
        assert_eq!(spans(OWN, &[(4, 60_000, CAME)], 0).len(), 1, "the clock was set back");
    }

    #[test]
    fn the_oldest_spans_are_exported_early_when_too_many_are_open() {
        let many = u64::try_from(OPEN_MAX).unwrap_or(0) + 5;
        let seen: Vec<_> = (0..many).map(|first| (first, first, CAME)).collect();
        assert_eq!(spans(OWN, &seen, 0).len(), 5, "the oldest are exported as they are");
    }
}
