//! The packets of MQTT 3.1.1 and 5: a decoder for those of clients and an encoder for the server's.
//!
//! The decoder gets complete packets only, and allocates nothing for lengths that they claim.

mod connect;
mod decode;
mod encode;
mod fault;
mod properties;
mod reader;

use spinglass_mqtt::{Message, SubscribeOptions};

pub(super) use connect::{Login, decode_connect, protocol_version};
pub(super) use decode::{Header, decode};
pub(super) use encode::{Accepted, Encoder, Outgoing};
pub(super) use fault::{Fault, Reason};

/// The highest topic alias that a client may use.
pub(super) const ALIAS_MAX: u16 = 64;

/// The MQTT packet type codes, which occupy the high four bits of a packet's first byte.
pub(super) mod kind {
    pub(crate) const CONNECT: u8 = 1;
    pub(crate) const CONNACK: u8 = 2;
    pub(crate) const PUBLISH: u8 = 3;
    pub(crate) const PUBACK: u8 = 4;
    pub(crate) const PUBREC: u8 = 5;
    pub(crate) const PUBREL: u8 = 6;
    pub(crate) const PUBCOMP: u8 = 7;
    pub(crate) const SUBSCRIBE: u8 = 8;
    pub(crate) const SUBACK: u8 = 9;
    pub(crate) const UNSUBSCRIBE: u8 = 10;
    pub(crate) const UNSUBACK: u8 = 11;
    pub(crate) const PINGREQ: u8 = 12;
    pub(crate) const PINGRESP: u8 = 13;
    pub(crate) const DISCONNECT: u8 = 14;
}

/// The MQTT version that a client speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Version {
    V311,
    V5,
}

impl Version {
    const fn name(self) -> &'static str {
        match self {
            Self::V311 => "3.1.1",
            Self::V5 => "5",
        }
    }
}

/// A decoded MQTT packet that a client sends after CONNECT.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Packet {
    /// A PUBLISH packet. The message's topic is empty if the topic alias replaces it.
    Publish {
        message: Message,
        id: Option<u16>,
        alias: Option<u16>,
        is_duplicate: bool,
    },
    /// Ends a delivery: PUBACK, PUBCOMP, or a PUBREC that refuses the message.
    PubAck(u16),
    PubRec(u16),
    PubRel(u16),
    Subscribe(Subscribe),
    Unsubscribe {
        id: u16,
        filters: Vec<String>,
    },
    PingReq,
    Disconnect {
        keeps_will: bool,
        session_expiry: Option<u32>,
    },
}

/// A SUBSCRIBE packet.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Subscribe {
    pub(super) id: u16,
    pub(super) filters: Vec<(String, SubscribeOptions)>,
}

#[cfg(test)]
mod tests;
