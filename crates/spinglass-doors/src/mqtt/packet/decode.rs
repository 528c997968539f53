//! Decodes fixed headers, and the packets that follow CONNECT.

use spinglass_mqtt::{RetainHandling, SubscribeOptions, is_topic_filter, is_topic_name};

use super::Reason::{InvalidAlias, Malformed, ProtocolError, QuotaExceeded, TooLarge};
use super::properties::{Place, Properties};
use super::reader::{Reader, check_minimal, varint};
use super::{ALIAS_MAX, Fault, Packet, Subscribe, Version, kind};

/// The most filters in one SUBSCRIBE or UNSUBSCRIBE.
const FILTERS_MAX: usize = 65_536;

/// The reason codes that MQTT 5 allows in PUBACK and PUBREC.
const PUBACK_CODES: &[u8] = &[0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99];
const PUBREL_CODES: &[u8] = &[0x00, 0x92];
const DISCONNECT_CODES: &[u8] =
    &[0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99];

/// The fixed header of an MQTT packet: its type, flags and length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) kind: u8,
    flags: u8,
    /// The size of the fixed header in bytes.
    pub(crate) size: usize,
    /// The size of the packet, with the header.
    pub(crate) packet_size: usize,
}

impl Header {
    /// The header at the start of `bytes`, or `None` if it is incomplete.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Option<Self>, Fault> {
        let Some((first, rest)) = bytes.split_first() else { return Ok(None) };
        Ok(varint(rest)?.map(|(remaining, size)| Self {
            kind: first >> 4,
            flags: first & 0x0F,
            size: 1 + size,
            packet_size: 1 + size + remaining,
        }))
    }

    /// The body of the packet at the start of `bytes`, or `None` if it is incomplete.
    pub(crate) fn body(self, bytes: &[u8], size_max: usize) -> Result<Option<&[u8]>, Fault> {
        let size = self.packet_size;
        if size > size_max {
            let text = format!("the packet has {size} bytes, and the limit is {size_max}");
            return Err(TooLarge.because(text));
        }
        Ok(bytes.get(self.size..size))
    }

    pub(super) fn check(self, version: Version) -> Result<(), Fault> {
        // Version 3.1.1 allows a padded length.
        if version == Version::V5 {
            check_minimal(self.packet_size - self.size, self.size - 1)?;
        }
        let expected = match self.kind {
            0 => return Err(Malformed.because("packet type 0 is reserved")),
            kind::PUBLISH => return Ok(()),
            kind::PUBREL | kind::SUBSCRIBE | kind::UNSUBSCRIBE => 0b0010,
            _ => 0,
        };
        Malformed.unless(self.flags == expected, "the header's reserved flags are wrong")
    }
}

/// Decodes a packet of a connected client.
pub(crate) fn decode(header: Header, body: &[u8], version: Version) -> Result<Packet, Fault> {
    header.check(version)?;
    let mut reader = Reader(body);
    let packet = match header.kind {
        kind::PUBLISH => return publish(reader, header.flags, version),
        kind::PUBACK => Packet::PubAck(ack(&mut reader, version, PUBACK_CODES)?.0),
        kind::PUBREC => match ack(&mut reader, version, PUBACK_CODES)? {
            (id, 0x80..) => Packet::PubAck(id),
            (id, _) => Packet::PubRec(id),
        },
        kind::PUBREL => Packet::PubRel(ack(&mut reader, version, PUBREL_CODES)?.0),
        kind::PUBCOMP => Packet::PubAck(ack(&mut reader, version, PUBREL_CODES)?.0),
        kind::SUBSCRIBE => Packet::Subscribe(subscribe(&mut reader, version)?),
        kind::UNSUBSCRIBE => {
            let id = reader.packet_id()?;
            Properties::read(&mut reader, version, Place::Unsubscribe)?;
            Packet::Unsubscribe { id, filters: filters(&mut reader, |_, it| Ok(it.into()))? }
        }
        kind::PINGREQ => Packet::PingReq,
        kind::DISCONNECT => {
            let (code, properties) =
                outcome(&mut reader, version, DISCONNECT_CODES, Place::Disconnect)?;
            Packet::Disconnect { keeps_will: code != 0, session_expiry: properties.session_expiry }
        }
        kind::CONNECT => return Err(ProtocolError.because("CONNECT may be sent only once")),
        // This includes AUTH: the server starts no such exchange.
        other => return Err(ProtocolError.because(format!("unexpected packet of type {other}"))),
    };
    reader.finish()?;
    Ok(packet)
}

fn publish(mut reader: Reader<'_>, flags: u8, version: Version) -> Result<Packet, Fault> {
    let (is_duplicate, qos, retain) = (flags & 0b1000 != 0, (flags >> 1) & 0b11, flags & 1 != 0);
    Malformed.unless(qos < 3, "the QoS is 3")?;
    Malformed.unless(qos > 0 || !is_duplicate, "DUP is set with QoS 0")?;
    let topic = reader.string()?;
    let id = (qos > 0).then(|| reader.packet_id()).transpose()?;
    let properties = Properties::read(&mut reader, version, Place::Publish)?;
    let has_identifier = properties.subscription_id.is_some();
    ProtocolError.unless(!has_identifier, "a client must not publish a subscription identifier")?;
    let alias = properties.alias;
    if alias.is_some_and(|alias| !(1..=ALIAS_MAX).contains(&alias)) {
        return Err(InvalidAlias.because(format!("topic aliases range from 1 to {ALIAS_MAX}")));
    }
    let is_valid = if topic.is_empty() { alias.is_some() } else { is_topic_name(topic) };
    ProtocolError.unless(is_valid, "the topic is empty or has a wildcard")?;
    Ok(Packet::Publish {
        message: properties.into_message(topic, reader.0, qos, retain),
        id,
        alias,
        is_duplicate,
    })
}

/// Reads a packet id and a reason code.
fn ack(reader: &mut Reader<'_>, version: Version, codes: &[u8]) -> Result<(u16, u8), Fault> {
    Ok((reader.packet_id()?, outcome(reader, version, codes, Place::Ack)?.0))
}

/// Reads the optional reason code and properties at the end of a packet.
fn outcome(
    reader: &mut Reader<'_>,
    version: Version,
    codes: &[u8],
    place: Place,
) -> Result<(u8, Properties), Fault> {
    let code = if version == Version::V311 || reader.is_empty() { 0 } else { reader.u8()? };
    ProtocolError.unless(codes.contains(&code), "the reason code is not valid in this packet")?;
    if reader.is_empty() {
        return Ok((code, Properties::default()));
    }
    Ok((code, Properties::read(reader, version, place)?))
}

fn subscribe(reader: &mut Reader<'_>, version: Version) -> Result<Subscribe, Fault> {
    let id = reader.packet_id()?;
    let identifier = Properties::read(reader, version, Place::Subscribe)?.subscription_id;
    ProtocolError.unless(identifier != Some(0), "the subscription identifier is 0")?;
    let filters = filters(reader, |reader, filter| {
        let mut options = subscribe_options(reader.u8()?, version)?;
        options.identifier = identifier;
        let conflicts = options.no_local && filter.starts_with("$share/");
        ProtocolError.unless(!conflicts, "a shared subscription cannot have No Local")?;
        Ok((filter.into(), options))
    })?;
    Ok(Subscribe { id, filters })
}

fn subscribe_options(byte: u8, version: Version) -> Result<SubscribeOptions, Fault> {
    let reserved = if version == Version::V5 { 0b1100_0000 } else { 0b1111_1100 };
    Malformed.unless(byte & reserved == 0, "reserved subscription options are set")?;
    let mut options = SubscribeOptions::default();
    options.qos = byte & 0b11;
    ProtocolError.unless(options.qos < 3, "the QoS is 3")?;
    options.no_local = byte & 0b0100 != 0;
    options.retain_as_published = byte & 0b1000 != 0;
    options.retain_handling = match byte >> 4 {
        0 => RetainHandling::Always,
        1 => RetainHandling::IfNew,
        2 => RetainHandling::Never,
        _ => return Err(ProtocolError.because("Retain Handling is 3")),
    };
    Ok(options)
}

/// Reads MQTT topic filters up to the end of the packet. The closure `entry` reads the fields that
/// follow each filter.
fn filters<T>(
    reader: &mut Reader<'_>,
    entry: impl Fn(&mut Reader<'_>, &str) -> Result<T, Fault>,
) -> Result<Vec<T>, Fault> {
    ProtocolError.unless(!reader.is_empty(), "the packet has no topic filter")?;
    let mut entries = Vec::new();
    while !reader.is_empty() {
        if entries.len() == FILTERS_MAX {
            return Err(QuotaExceeded.because(format!("a packet may have {FILTERS_MAX} filters")));
        }
        let filter = reader.string()?;
        let advice = "invalid topic filter: + and # are whole levels, and # is the last";
        ProtocolError.unless(is_topic_filter(filter), advice)?;
        entries.push(entry(reader, filter)?);
    }
    Ok(entries)
}
