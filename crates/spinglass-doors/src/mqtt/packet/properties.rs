//! Decodes the properties of MQTT 5.

use bytes::Bytes;
use spinglass_mqtt::{self as broker, Message, USER_PROPERTIES_MAX, is_topic_name};

use super::Reason::{Malformed, ProtocolError, QuotaExceeded};
use super::reader::Reader;
use super::{Fault, Version};

/// The largest size of a packet's properties. Unlike payloads, they are copied per subscriber.
const BYTES_MAX: usize = 256 << 10;

/// The identifiers of MQTT 5 properties.
pub(super) mod id {
    pub(crate) const PAYLOAD_FORMAT: u8 = 0x01;
    pub(crate) const MESSAGE_EXPIRY: u8 = 0x02;
    pub(crate) const CONTENT_TYPE: u8 = 0x03;
    pub(crate) const RESPONSE_TOPIC: u8 = 0x08;
    pub(crate) const CORRELATION_DATA: u8 = 0x09;
    pub(crate) const SUBSCRIPTION_ID: u8 = 0x0B;
    pub(crate) const SESSION_EXPIRY: u8 = 0x11;
    pub(crate) const ASSIGNED_CLIENT_ID: u8 = 0x12;
    pub(crate) const AUTH_METHOD: u8 = 0x15;
    pub(crate) const AUTH_DATA: u8 = 0x16;
    pub(crate) const REQUEST_PROBLEMS: u8 = 0x17;
    pub(crate) const WILL_DELAY: u8 = 0x18;
    pub(crate) const REQUEST_RESPONSE: u8 = 0x19;
    pub(crate) const SERVER_REFERENCE: u8 = 0x1C;
    pub(crate) const REASON_STRING: u8 = 0x1F;
    pub(crate) const RECEIVE_MAXIMUM: u8 = 0x21;
    pub(crate) const ALIAS_MAXIMUM: u8 = 0x22;
    pub(crate) const ALIAS: u8 = 0x23;
    pub(crate) const USER: u8 = 0x26;
    pub(crate) const PACKET_SIZE_MAXIMUM: u8 = 0x27;
}

/// The packet, or the will of a CONNECT, in which MQTT 5 properties appear. It determines which
/// properties are valid.
#[derive(Debug, Clone, Copy)]
pub(super) enum Place {
    Connect,
    Will,
    Publish,
    Ack,
    Subscribe,
    Unsubscribe,
    Disconnect,
}

/// The MQTT 5 properties of one packet or will.
#[derive(Debug, Default)]
pub(super) struct Properties {
    /// The properties read so far, one bit per identifier.
    seen: u64,
    forwarded: broker::Properties,
    message_expiry: Option<u32>,
    pub(super) subscription_id: Option<u32>,
    pub(super) session_expiry: Option<u32>,
    pub(super) wants_problems: Option<bool>,
    pub(super) will_delay: u32,
    pub(super) receive_maximum: Option<u16>,
    pub(super) alias: Option<u16>,
    pub(super) packet_size_maximum: Option<u32>,
}

impl Properties {
    /// Reads a length-prefixed block of properties. In MQTT 3.1.1, which has none, reads nothing
    /// and returns the defaults.
    pub(super) fn read(
        reader: &mut Reader<'_>,
        version: Version,
        place: Place,
    ) -> Result<Self, Fault> {
        let mut properties = Self::default();
        if version == Version::V311 {
            return Ok(properties);
        }
        let length = reader.varint()?;
        let mut reader = Reader(reader.take(length)?);
        if length > BYTES_MAX {
            return Err(QuotaExceeded.because(format!("properties may have {BYTES_MAX} bytes")));
        }
        while !reader.is_empty() {
            let id = reader.u8()?;
            properties.read_value(&mut reader, id, place)?;
            if id != id::USER && properties.has(id) {
                return Err(ProtocolError.because(format!("property {id:#04x} is repeated")));
            }
            properties.seen |= 1 << id;
        }
        Ok(properties)
    }

    /// Whether the property with this valid identifier is present.
    pub(super) const fn has(&self, id: u8) -> bool {
        self.seen & (1 << id) != 0
    }

    fn read_value(&mut self, reader: &mut Reader<'_>, id: u8, place: Place) -> Result<(), Fault> {
        use Place::{Ack, Connect, Disconnect, Publish, Subscribe, Will};
        let forwarded = &mut self.forwarded;
        match (id, place) {
            (id::PAYLOAD_FORMAT, Publish | Will) => forwarded.is_utf8 = Some(reader.flag()?),
            (id::MESSAGE_EXPIRY, Publish | Will) => self.message_expiry = Some(reader.u32()?),
            (id::CONTENT_TYPE, Publish | Will) => {
                forwarded.content_type = Some(reader.string()?.into());
            }
            (id::RESPONSE_TOPIC, Publish | Will) => {
                let topic = reader.string()?;
                ProtocolError
                    .unless(is_topic_name(topic), "the response topic is not a topic name")?;
                forwarded.response_topic = Some(topic.into());
            }
            (id::CORRELATION_DATA, Publish | Will) => {
                forwarded.correlation_data = Some(reader.binary()?.into());
            }
            (id::ALIAS, Publish) => self.alias = Some(reader.u16()?),
            (id::WILL_DELAY, Will) => self.will_delay = reader.u32()?,
            (id::SUBSCRIPTION_ID, Subscribe | Publish) => {
                self.subscription_id = Some(reader.varint()? as u32);
            }
            (id::SESSION_EXPIRY, Connect | Disconnect) => self.session_expiry = Some(reader.u32()?),
            (id::REQUEST_PROBLEMS, Connect) => self.wants_problems = Some(reader.flag()?),
            (id::RECEIVE_MAXIMUM, Connect) => self.receive_maximum = Some(reader.u16()?),
            (id::PACKET_SIZE_MAXIMUM, Connect) => self.packet_size_maximum = Some(reader.u32()?),
            (id::REQUEST_RESPONSE, Connect) => _ = reader.flag()?,
            (id::ALIAS_MAXIMUM, Connect) => _ = reader.u16()?,
            (id::AUTH_DATA, Connect) => _ = reader.binary()?,
            (id::AUTH_METHOD, Connect)
            | (id::REASON_STRING, Ack | Disconnect)
            | (id::SERVER_REFERENCE, Disconnect) => _ = reader.string()?,
            (id::USER, _) if forwarded.user.len() == USER_PROPERTIES_MAX => {
                let text = format!("a packet may have {USER_PROPERTIES_MAX} user properties");
                return Err(QuotaExceeded.because(text));
            }
            (id::USER, _) => {
                forwarded.user.push((reader.string()?.into(), reader.string()?.into()));
            }
            _ => return Err(Malformed.because(format!("property {id:#04x} is not valid here"))),
        }
        Ok(())
    }

    /// Builds a broker message with these properties. The payload is copied, so that a queued
    /// message never keeps a read buffer alive.
    pub(super) fn into_message(
        self,
        topic: &str,
        payload: &[u8],
        qos: u8,
        retain: bool,
    ) -> Message {
        let mut message = Message::default();
        message.topic = topic.into();
        message.payload = Bytes::copy_from_slice(payload);
        message.qos = qos;
        message.retain = retain;
        message.expiry = self.message_expiry;
        if self.seen != 0 && self.forwarded != broker::Properties::default() {
            message.properties = Some(Box::new(self.forwarded));
        }
        message
    }
}
