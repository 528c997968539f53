//! Decodes CONNECT.

use spinglass_mqtt::{Connect, is_topic_name};

use super::Reason::{
    BadAuthenticationMethod, InvalidClientId, Malformed, ProtocolError, UnsupportedVersion,
};
use super::properties::{Place, Properties, id};
use super::reader::Reader;
use super::{Encoder, Fault, Header, Version};

/// The protocol level of a mosquitto bridge that speaks 3.1.1.
const BRIDGE_LEVEL: u8 = 0x84;

const RESERVED: u8 = 0x01;
const CLEAN_START: u8 = 0x02;
const WILL: u8 = 0x04;
const WILL_QOS: u8 = 0x18;
const WILL_RETAIN: u8 = 0x20;
const PASSWORD: u8 = 0x40;
const USER_NAME: u8 = 0x80;

/// A CONNECT packet, not yet authenticated.
pub(crate) struct Login {
    /// The connection request to pass to the broker. The user and its rights are not filled in yet.
    pub(crate) connect: Connect,
    pub(crate) user: Option<String>,
    pub(crate) password: Option<Vec<u8>>,
    /// The keep-alive interval in seconds; 0 turns it off.
    pub(crate) keep_alive: u16,
    pub(crate) is_bridge: bool,
}

/// Reads the MQTT protocol version from the body of a CONNECT packet, which may be incomplete.
pub(crate) fn protocol_version(body: &[u8]) -> Option<Version> {
    read_version(&mut Reader(body)).ok().map(|(version, _)| version)
}

/// Reads the protocol version. Also returns whether the client is a bridge.
fn read_version(reader: &mut Reader<'_>) -> Result<(Version, bool), Fault> {
    match (reader.binary()?, reader.u8()?) {
        (b"MQTT", level @ (4 | BRIDGE_LEVEL)) => Ok((Version::V311, level == BRIDGE_LEVEL)),
        (b"MQTT", 5) => Ok((Version::V5, false)),
        (b"MQTT" | b"MQIsdp", _) => Err(UnsupportedVersion.because("use MQTT 3.1.1 or 5")),
        _ => Err(Malformed.because("the protocol name is not MQTT")),
    }
}

/// Decodes an MQTT CONNECT packet. Configures `encoder` for the client along the way, so that even
/// an invalid packet is refused in a form that the client accepts.
pub(crate) fn decode_connect(
    header: Header,
    body: &[u8],
    encoder: &mut Encoder,
) -> Result<Login, Fault> {
    let mut reader = Reader(body);
    let (version, is_bridge) = read_version(&mut reader)?;
    encoder.version = version;
    header.check(version)?;
    let flags = reader.u8()?;
    let has = |flag: u8| flags & flag != 0;
    Malformed.unless(!has(RESERVED), "the reserved connect flag is set")?;
    Malformed.unless(flags & WILL_QOS != WILL_QOS, "the will's QoS is 3")?;
    Malformed.unless(has(WILL) || !has(WILL_QOS | WILL_RETAIN), "will flags need a will")?;
    let keep_alive = reader.u16()?;

    let properties = Properties::read(&mut reader, version, Place::Connect)?;
    ProtocolError.unless(properties.packet_size_maximum != Some(0), "Maximum Packet Size is 0")?;
    encoder.size_max = properties.packet_size_maximum.unwrap_or(u32::MAX);
    encoder.wants_problems = properties.wants_problems.unwrap_or(true);
    ProtocolError.unless(properties.receive_maximum != Some(0), "Receive Maximum is 0")?;

    let mut connect = Connect::default();
    connect.id = reader.string()?.into();
    connect.version = version.name();
    connect.supports_qos_2 = true;
    connect.clean_start = has(CLEAN_START);
    connect.receive_maximum =
        properties.receive_maximum.or_else(|| (version == Version::V5).then_some(u16::MAX));
    connect.session_expiry = properties.session_expiry.unwrap_or(0);
    if has(WILL) {
        let properties = Properties::read(&mut reader, version, Place::Will)?;
        let (topic, payload) = (reader.string()?, reader.binary()?);
        ProtocolError.unless(is_topic_name(topic), "the will's topic is not a topic name")?;
        let qos = (flags & WILL_QOS) >> WILL_QOS.trailing_zeros();
        connect.will_delay = properties.will_delay;
        connect.will = Some(properties.into_message(topic, payload, qos, has(WILL_RETAIN)));
    }
    let user = has(USER_NAME).then(|| reader.string()).transpose()?.map(String::from);
    let password = has(PASSWORD).then(|| reader.binary()).transpose()?.map(Vec::from);
    reader.finish()?;

    BadAuthenticationMethod
        .unless(!properties.has(id::AUTH_METHOD), "use a user name and a password")?;
    ProtocolError.unless(!properties.has(id::AUTH_DATA), "authentication data needs a method")?;
    if version == Version::V311 {
        Malformed.unless(has(USER_NAME) || !has(PASSWORD), "a password needs a user name")?;
        if !connect.clean_start {
            InvalidClientId.unless(!connect.id.is_empty(), "a persistent session needs an id")?;
            connect.session_expiry = u32::MAX;
        }
    }
    Ok(Login { connect, user, password, keep_alive, is_bridge })
}
