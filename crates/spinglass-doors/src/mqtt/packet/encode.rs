//! Encodes the server's packets. None exceeds the client's Maximum Packet Size: the reason string
//! is left out first, and then the whole packet.

use spinglass_mqtt::{Message, OutgoingPublish, RECEIVE_MAX};

use super::properties::id;
use super::reader::varint_size;
use super::{ALIAS_MAX, Fault, Reason, Version, kind};

/// The largest Remaining Length that the protocol can express.
const REMAINING_MAX: usize = (1 << 28) - 1;
/// The code of UNSUBACK for a filter without a subscription.
const NO_SUBSCRIPTION: u8 = 0x11;

/// The content of a successful CONNACK.
pub(crate) struct Accepted<'a> {
    pub(crate) session_present: bool,
    pub(crate) packet_bytes_max: usize,
    pub(crate) assigned_id: Option<&'a str>,
    /// The granted session expiry, if it differs from the client's request.
    pub(crate) session_expiry: Option<u32>,
}

/// The content of a PUBLISH.
pub(crate) struct Outgoing<'a> {
    pub(crate) message: &'a Message,
    pub(crate) id: Option<u16>,
    pub(crate) qos: u8,
    pub(crate) is_duplicate: bool,
    pub(crate) retain: bool,
    pub(crate) expiry: Option<u32>,
    pub(crate) identifiers: &'a [u32],
}

impl<'a> From<&'a OutgoingPublish> for Outgoing<'a> {
    fn from(delivery: &'a OutgoingPublish) -> Self {
        let OutgoingPublish { packet_id: id, qos, is_duplicate, retain, expiry, .. } = *delivery;
        let OutgoingPublish { message, identifiers, .. } = delivery;
        Self { message, id, qos, is_duplicate, retain, expiry, identifiers }
    }
}

/// An encoder of MQTT packets that respects one client's protocol version and size limit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Encoder {
    pub(crate) version: Version,
    pub(super) size_max: u32,
    /// Whether acknowledgements may carry reason strings (the client's Request Problem
    /// Information).
    pub(super) wants_problems: bool,
}

impl Encoder {
    pub(crate) const fn new(version: Version) -> Self {
        Self { version, size_max: u32::MAX, wants_problems: true }
    }

    /// Appends a successful CONNACK to `out`. Returns `false` if it exceeds the client's Maximum
    /// Packet Size.
    pub(crate) fn accept(self, out: &mut Vec<u8>, accepted: &Accepted<'_>) -> bool {
        let mut properties = Vec::new();
        put_number(&mut properties, id::RECEIVE_MAXIMUM, RECEIVE_MAX.to_be_bytes());
        put_number(&mut properties, id::ALIAS_MAXIMUM, ALIAS_MAX.to_be_bytes());
        put_number(
            &mut properties,
            id::PACKET_SIZE_MAXIMUM,
            (accepted.packet_bytes_max as u32).to_be_bytes(),
        );
        if let Some(seconds) = accepted.session_expiry {
            put_number(&mut properties, id::SESSION_EXPIRY, seconds.to_be_bytes());
        }
        put_optional(&mut properties, id::ASSIGNED_CLIENT_ID, accepted.assigned_id);
        self.start(
            out,
            kind::CONNACK << 4,
            &[&[accepted.session_present.into(), 0]],
            &properties,
            0,
        )
    }

    /// Appends a CONNACK that refuses the client, or nothing if the client's MQTT version has no
    /// code for `fault`.
    pub(crate) fn refuse(self, out: &mut Vec<u8>, fault: &Fault) {
        let reason = match fault.reason {
            Reason::ShuttingDown => Reason::ServerUnavailable,
            reason => reason,
        };
        let code =
            if self.version == Version::V5 { Some(reason as u8) } else { reason.return_code() };
        if let Some(code) = code {
            self.reply(out, kind::CONNACK, &[0, code], Some(fault), &[]);
        }
    }

    /// Appends a DISCONNECT that reports `fault`. Does nothing in MQTT 3.1.1, where servers do not
    /// send DISCONNECT.
    pub(crate) fn disconnect(self, out: &mut Vec<u8>, fault: &Fault) {
        if self.version == Version::V5 {
            self.reply(out, kind::DISCONNECT, &[fault.reason as u8], Some(fault), &[]);
        }
    }

    /// Appends a PUBACK, PUBREC or PUBCOMP. Without a reason code it needs no size check, as it is
    /// no larger than the CONNACK already sent.
    pub(crate) fn ack(self, out: &mut Vec<u8>, kind: u8, id: u16, fault: Option<&Fault>) {
        let [high, low] = id.to_be_bytes();
        match fault.filter(|_| self.version == Version::V5) {
            Some(it) => self.reply(out, kind, &[high, low, it.reason as u8], fault, &[]),
            None => out.extend_from_slice(&[kind << 4, 2, high, low]),
        }
    }

    /// Appends a PUBREL. In MQTT 5, it reports an unknown packet id if `is_known` is false.
    pub(crate) fn release(self, out: &mut Vec<u8>, id: u16, is_known: bool) {
        let has_code = !is_known && self.version == Version::V5;
        out.extend_from_slice(&[kind::PUBREL << 4 | 0b0010, 2 + u8::from(has_code)]);
        out.extend_from_slice(&id.to_be_bytes());
        if has_code {
            out.push(Reason::UnknownPacketId as u8);
        }
    }

    /// Appends a SUBACK with one code per filter, and the reason string of the first refused
    /// filter.
    pub(crate) fn suback(self, out: &mut Vec<u8>, id: u16, results: &[Result<u8, Fault>]) {
        let code = |result: &Result<u8, Fault>| match result {
            Ok(qos) => *qos,
            Err(fault) if self.version == Version::V5 => fault.reason as u8,
            Err(_) => Reason::Unspecified as u8,
        };
        let codes: Vec<u8> = results.iter().map(code).collect();
        let fault = results.iter().find_map(|result| result.as_ref().err());
        self.reply(out, kind::SUBACK, &id.to_be_bytes(), fault, &codes);
    }

    /// Appends an UNSUBACK. In MQTT 5, it reports for each filter whether the subscription existed.
    pub(crate) fn unsuback(self, out: &mut Vec<u8>, id: u16, existed: &[bool]) {
        let existed = if self.version == Version::V5 { existed } else { &[] };
        let codes: Vec<u8> =
            existed.iter().map(|it| if *it { 0 } else { NO_SUBSCRIPTION }).collect();
        self.reply(out, kind::UNSUBACK, &id.to_be_bytes(), None, &codes);
    }

    pub(crate) fn pingresp(out: &mut Vec<u8>) {
        out.extend_from_slice(&[kind::PINGRESP << 4, 0]);
    }

    /// Appends a PUBLISH without its payload, which the caller appends. Returns `false` if the
    /// packet is too large for the client.
    pub(crate) fn publish(self, out: &mut Vec<u8>, outgoing: &Outgoing<'_>) -> bool {
        let Message { topic, payload, .. } = outgoing.message;
        let Ok(topic_length) = u16::try_from(topic.len()) else { return false };
        let properties =
            if self.version == Version::V5 { publish_properties(outgoing) } else { Vec::new() };
        let first = (kind::PUBLISH << 4)
            | (u8::from(outgoing.is_duplicate) << 3)
            | (outgoing.qos << 1)
            | u8::from(outgoing.retain);
        let id = outgoing.id.map(u16::to_be_bytes);
        let fields = [&topic_length.to_be_bytes(), topic.as_bytes(), id.as_slice().as_flattened()];
        self.start(out, first, &fields, &properties, payload.len())
    }

    fn reply(
        self,
        out: &mut Vec<u8>,
        kind: u8,
        fields: &[u8],
        fault: Option<&Fault>,
        payload: &[u8],
    ) {
        let mut properties = Vec::new();
        if self.wants_problems || matches!(kind, kind::CONNACK | kind::DISCONNECT) {
            put_optional(&mut properties, id::REASON_STRING, fault.map(|fault| &*fault.text));
        }
        let mut start =
            |properties| self.start(out, kind << 4, &[fields], properties, payload.len());
        if start(&properties) || start(&[]) {
            out.extend_from_slice(payload);
        }
    }

    /// Appends a packet's header, fields and properties, but not its payload. Returns `false` and
    /// appends nothing if the whole packet would be too large.
    fn start(
        self,
        out: &mut Vec<u8>,
        first: u8,
        fields: &[&[u8]],
        properties: &[u8],
        payload_size: usize,
    ) -> bool {
        let mut remaining = fields.iter().map(|field| field.len()).sum::<usize>() + payload_size;
        if self.version == Version::V5 {
            remaining += varint_size(properties.len()) + properties.len();
        }
        if remaining > REMAINING_MAX
            || 1 + varint_size(remaining) + remaining > self.size_max as usize
        {
            return false;
        }
        out.push(first);
        put_varint(out, remaining);
        for field in fields {
            out.extend_from_slice(field);
        }
        if self.version == Version::V5 {
            put_varint(out, properties.len());
            out.extend_from_slice(properties);
        }
        true
    }
}

fn publish_properties(outgoing: &Outgoing<'_>) -> Vec<u8> {
    let mut out = Vec::new();
    if let Some(seconds) = outgoing.expiry {
        put_number(&mut out, id::MESSAGE_EXPIRY, seconds.to_be_bytes());
    }
    for identifier in outgoing.identifiers {
        out.push(id::SUBSCRIPTION_ID);
        put_varint(&mut out, *identifier as usize);
    }
    let Some(properties) = &outgoing.message.properties else { return out };
    if let Some(is_utf8) = properties.is_utf8 {
        put_number(&mut out, id::PAYLOAD_FORMAT, [is_utf8.into()]);
    }
    put_optional(&mut out, id::CONTENT_TYPE, properties.content_type.as_ref());
    put_optional(&mut out, id::RESPONSE_TOPIC, properties.response_topic.as_ref());
    put_optional(&mut out, id::CORRELATION_DATA, properties.correlation_data.as_ref());
    for (name, value) in &properties.user {
        // Headers of native messages have not passed the decoder.
        if !name.contains('\0') && !value.contains('\0') {
            put_prefixed(&mut out, id::USER, &[name.as_bytes(), value.as_bytes()]);
        }
    }
    out
}

fn put_varint(out: &mut Vec<u8>, mut value: usize) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

fn put_number<const N: usize>(out: &mut Vec<u8>, id: u8, value: [u8; N]) {
    out.push(id);
    out.extend_from_slice(&value);
}

fn put_optional(out: &mut Vec<u8>, id: u8, value: Option<impl AsRef<[u8]>>) {
    if let Some(value) = value {
        put_prefixed(out, id, &[value.as_ref()]);
    }
}

/// Appends a property of length-prefixed values, unless one is too long for its prefix.
fn put_prefixed(out: &mut Vec<u8>, id: u8, values: &[&[u8]]) {
    if values.iter().all(|value| u16::try_from(value.len()).is_ok()) {
        out.push(id);
        for value in values {
            out.extend_from_slice(&(value.len() as u16).to_be_bytes());
            out.extend_from_slice(value);
        }
    }
}
