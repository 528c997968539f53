//! The values that brokers exchange and store. `docs/internals/mqtt.md` has the formats.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use spinglass::gateway::{Malformed, Put as _, Reader};

use super::codec::{Codec, codec};
use super::levels::Levels;
use super::topic::{self, NAME_BYTES_MAX};
use crate::USER_PROPERTIES_MAX;
use crate::{Message, Properties};

/// A reading of a hybrid logical clock.
pub(crate) type Stamp = u64;
/// The hash of a user and a client id.
pub(crate) type ClientKey = u64;
/// A compact agent identifier: the first 64 bits of its member id.
pub(crate) type AgentId = u64;
/// Identifies one run of an agent's broker, from start to stop, by agent id and start timestamp.
/// Each run has one message stream.
pub(crate) type RunId = (AgentId, Stamp);
/// Identifies a message by its publishing broker's stream and its sequence number in that stream.
pub(crate) type MessageId = (RunId, u64);
/// A connection of a publisher, and one of its messages.
pub(crate) type Published = (Stamp, MessageId);
/// A publisher, and the checksum of a topic.
pub(crate) type TopicKey = (ClientKey, u32);
/// The first message that a connection has published on a topic.
pub(crate) type FirstMessage = (TopicKey, Published);
/// The sequence number of the next message in each stream.
pub(crate) type Positions = BTreeMap<RunId, u64>;

const FORMAT: u8 = 1;
/// Brokers of 0.1.4 have the format 1. They and later ones ignore each other.
const HEARTBEAT_FORMAT: u8 = 2;

const QOS: u8 = 3;
const RETAIN: u8 = 4;
const HAS_EXPIRY: u8 = 8;
const HAS_PROPERTIES: u8 = 16;
const HAS_VERSION: u8 = 32;
/// The trailer of an encoded `Presence` whose connection was made without a clean start. It cannot
/// be mistaken for a will delay.
const RESUMES: u32 = u32::MAX;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// A will published on behalf of the client's agent, after that agent's process with this start
    /// timestamp went silent.
    AgentLost(Stamp),
    Will,
    #[default]
    Publish,
}

/// The last-writer-wins version of a retained message or will: its timestamp and origin. Each topic
/// retains the message with the greatest version.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version {
    pub(crate) stamp: Stamp,
    pub(crate) cause: Cause,
    /// The hybrid timestamp at which the message's publisher connected.
    pub(crate) connection: Stamp,
    pub(crate) client: ClientKey,
    pub(crate) agent: AgentId,
}

impl Version {
    /// Whether `client` published this message version on a connection newer than `connection`.
    /// Always false for client key 0, which means no client.
    pub(crate) const fn is_after(self, client: ClientKey, connection: Stamp) -> bool {
        client != 0 && self.client == client && self.connection > connection
    }
}

/// An MQTT message with its publication time and version, as brokers exchange and store it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Envelope {
    pub(crate) message: Arc<Message>,
    /// The wall-clock time of publication, encoded only if the message has a version or an expiry.
    /// For a will saved on disk, this holds the will delay.
    pub(crate) wall_ms: u64,
    /// The version that orders retained messages and wills. All other messages have the default
    /// value.
    pub(crate) version: Version,
}

impl Message {
    /// Returns the message's expiry time in milliseconds, if it has one, given its publication time
    /// `wall_ms`.
    pub(crate) fn expires_ms(&self, wall_ms: u64) -> Option<u64> {
        self.expiry.map(|seconds| wall_ms.saturating_add(u64::from(seconds) * 1000))
    }

    /// An estimate of the message's memory use, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let properties = self.properties.as_ref().map_or(0, |it| {
            let texts = it.content_type.iter().chain(&it.response_topic).map(String::len);
            let user = it.user.iter().map(|(name, value)| 80 + name.len() + value.len());
            128 + texts.chain(user).chain(it.correlation_data.iter().map(Vec::len)).sum::<usize>()
        });
        160 + self.topic.len() + self.payload.len() + properties
    }
}

impl Envelope {
    pub(crate) fn new(message: Message, wall_ms: u64) -> Self {
        Self { message: Arc::new(message), wall_ms, version: Version::default() }
    }

    pub(crate) fn expires_ms(&self) -> Option<u64> {
        self.message.expires_ms(self.wall_ms)
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.message.bytes());
        self.encode(&mut out);
        out
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let Message { topic, payload, qos, retain, expiry, properties } = &*self.message;
        let has_version = self.version != Version::default();
        let flags = [
            (*retain, RETAIN),
            (expiry.is_some(), HAS_EXPIRY),
            (properties.is_some(), HAS_PROPERTIES),
            (has_version, HAS_VERSION),
        ];
        out.put_u8(flags.iter().fold(*qos, |all, (is_set, bit)| all | (u8::from(*is_set) * bit)));
        put_bytes(out, topic::to_wire(topic).as_bytes());
        if has_version || expiry.is_some() {
            out.put_varint(self.wall_ms);
        }
        expiry.inspect(|it| out.put_u32(*it));
        if has_version {
            let Version { stamp, cause, connection, client, agent } = self.version;
            let cause = match cause {
                Cause::Publish => 0,
                Cause::Will => 1,
                Cause::AgentLost(run) => run,
            };
            for it in [stamp, cause, connection, client, agent] {
                out.put_u64(it);
            }
        }
        properties.as_ref().inspect(|it| it.encode(out));
        put_bytes(out, payload);
    }

    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        Self::read(&mut Reader::new(bytes))
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Some(Self::read_any(reader)?)
            .filter(|it| !topic::is_reserved(&it.message.topic))
            .ok_or(Malformed)
    }

    /// Decodes an MQTT message with its metadata. Topics reserved for the broker are accepted too,
    /// since a session's queue may contain them.
    pub(crate) fn read_any(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (flags, topic) = (reader.u8()?, &*topic::from_wire(read_text(reader)?));
        let has = |bits: u8| flags & bits != 0;
        let is_valid = topic.len() <= NAME_BYTES_MAX && topic::is_topic_name(topic);
        if !is_valid || flags & QOS == QOS || flags >= 2 * HAS_VERSION {
            return Err(Malformed);
        }
        let wall_ms = if has(HAS_VERSION | HAS_EXPIRY) { reader.varint()? } else { 0 };
        let expiry = has(HAS_EXPIRY).then(|| reader.u32()).transpose()?;
        let mut version = Version::default();
        if has(HAS_VERSION) {
            version = Version {
                stamp: reader.u64()?,
                cause: match reader.u64()? {
                    0 => Cause::Publish,
                    1 => Cause::Will,
                    run => Cause::AgentLost(run),
                },
                connection: reader.u64()?,
                client: reader.u64()?,
                agent: reader.u64()?,
            };
        }
        let properties = has(HAS_PROPERTIES).then(|| Properties::read(reader)).transpose()?;
        // A copy, so that a queued message does not hold on to its whole batch.
        let payload = Bytes::copy_from_slice(read_bytes(reader)?);
        let (topic, qos, retain) = (topic.into(), flags & QOS, has(RETAIN));
        let message = Arc::new(Message { topic, payload, qos, retain, expiry, properties });
        Ok(Self { message, wall_ms, version })
    }
}

impl Properties {
    fn encode(&self, out: &mut Vec<u8>) {
        let format = self.is_utf8.map(|it| [u8::from(it)]);
        let fields = [
            format.as_ref().map(|it| &it[..]),
            self.content_type.as_deref().map(str::as_bytes),
            self.response_topic.as_deref().map(str::as_bytes),
            self.correlation_data.as_deref(),
        ];
        for (tag, field) in (1..).zip(fields) {
            if let Some(field) = field {
                out.put_u8(tag);
                put_bytes(out, field);
            }
        }
        for (name, value) in &self.user {
            out.put_u8(5);
            put_bytes(out, name.as_bytes());
            put_bytes(out, value.as_bytes());
        }
        out.put_u8(0);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Box<Self>, Malformed> {
        let mut it = Box::<Self>::default();
        loop {
            match reader.u8()? {
                0 => return Ok(it),
                1 => it.is_utf8 = Some(read_field(reader)? == [1]),
                2 => it.content_type = Some(read_text(reader)?.into()),
                3 => it.response_topic = Some(read_text(reader)?.into()),
                4 => it.correlation_data = Some(read_field(reader)?.into()),
                5 if it.user.len() < USER_PROPERTIES_MAX => {
                    it.user.push((read_text(reader)?.into(), read_text(reader)?.into()));
                }
                _ => return Err(Malformed),
            }
        }
    }
}

/// The header of each batch of messages that a broker multicasts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Header {
    /// The start timestamp of the sending broker, which identifies its message stream.
    pub(crate) run: Stamp,
    pub(crate) stamp: Stamp,
    /// The sequence number of the batch's first message, counted from the sender's start.
    pub(crate) sequence: u64,
}

impl Header {
    pub(crate) fn to_bytes(self) -> Vec<u8> {
        let mut out = vec![FORMAT];
        for it in [self.run, self.stamp, self.sequence] {
            out.put_u64(it);
        }
        out
    }

    /// Decodes a batch's header, and returns it with a reader of the remaining bytes.
    pub(crate) fn split(bytes: &[u8]) -> Result<(Self, Reader<'_>), Malformed> {
        let mut reader = Reader::new(bytes.strip_prefix(&[FORMAT]).ok_or(Malformed)?);
        let header = Self { run: reader.u64()?, stamp: reader.u64()?, sequence: reader.u64()? };
        Ok((header, reader))
    }
}

/// A broker's periodic liveness message, which also shows how many messages other agents should
/// have from it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Heartbeat {
    pub(crate) run: Stamp,
    pub(crate) stamp: Stamp,
    /// The number of the sender's retained messages that are already replicated as items.
    pub(crate) replicated: u64,
    /// The oldest timestamp among the sender's retained messages that are not yet replicated as
    /// items.
    pub(crate) oldest_pending: Stamp,
    /// The sender's stream length and other status.
    pub(crate) status: Status,
    /// The revision of the sender's last change to a replica.
    pub(crate) revision: u64,
    /// The levels that the sender's filters want.
    pub(crate) levels: Levels,
}
codec!(Heartbeat { run, stamp, replicated, oldest_pending, status, revision, levels });

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Status {
    /// The number of messages that have left the sender's outbox, or of all if it is stopping.
    pub(crate) sent: u64,
    /// A digest of the sender's delivery positions in the streams of the broker processes that it
    /// cannot reach.
    pub(crate) orphans: u32,
    /// The hash of the sender's network address. It identifies a restarted agent that has no disk,
    /// and so gets a new id at each start.
    pub(crate) address: u32,
    /// The hash of the sender's region.
    pub(crate) region: u32,
    /// Whether the sender saves its sessions and message history to disk.
    pub(crate) is_durable: bool,
    pub(crate) is_stopping: bool,
    /// The number of messages in the queues of the sender's sessions.
    pub(crate) queued: u64,
}
codec!(Status { sent, orphans, is_durable, is_stopping, address, region, queued });

impl Heartbeat {
    pub(crate) fn to_message(&self) -> Vec<u8> {
        let mut out = vec![HEARTBEAT_FORMAT];
        self.encode(&mut out);
        out
    }

    pub(crate) fn from_message(bytes: &[u8]) -> Result<Self, Malformed> {
        Self::parse(bytes.strip_prefix(&[HEARTBEAT_FORMAT]).ok_or(Malformed)?)
    }
}

/// Identifies a run towards the node, which drops the wills of a run that is alive.
pub(crate) fn run_token((agent, run): RunId) -> u64 {
    hash(&[&agent.to_le_bytes(), &run.to_le_bytes()]) >> 1
}

/// The replicated record of a client's latest connection at one agent, including its will.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Presence {
    pub(crate) run: Stamp,
    pub(crate) connection: Stamp,
    pub(crate) will_delay: u32,
    pub(crate) will: Option<Envelope>,
    /// Whether the client connected without Clean Start, so that its session at another agent is
    /// resumed rather than discarded.
    pub(crate) resumes: bool,
}

impl Presence {
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut out = vec![FORMAT];
        out.put_u64(self.run);
        out.put_u64(self.connection);
        if let Some(will) = &self.will {
            out.put_u32(self.will_delay);
            will.encode(&mut out);
        }
        out.put_u32(if self.resumes { RESUMES } else { 0 });
        out
    }

    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes.strip_prefix(&[FORMAT]).ok_or(Malformed)?);
        let (run, connection, will_delay) = (reader.u64()?, reader.u64()?, reader.u32()?);
        let will = (!reader.is_empty()).then(|| Envelope::read(&mut reader)).transpose()?;
        let resumes = reader.u32().unwrap_or(will_delay) == RESUMES;
        Ok(Self { run, connection, will_delay, will, resumes })
    }
}

pub(crate) fn client_key(user: Option<&str>, id: &str) -> ClientKey {
    hash(&[user.unwrap_or_default().as_bytes(), id.as_bytes()])
}

/// Returns a 64-bit BLAKE3 hash of `parts`, each prefixed with its length.
pub(crate) fn hash(parts: &[&[u8]]) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    let mut front = [0; 8];
    hasher.finalize_xof().fill(&mut front);
    u64::from_le_bytes(front)
}

pub(crate) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    out.put_varint(bytes.len() as u64);
    out.put(bytes);
}

pub(crate) fn read_bytes<'a>(reader: &mut Reader<'a>) -> Result<&'a [u8], Malformed> {
    let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
    reader.bytes(length)
}

/// Reads length-prefixed bytes, and rejects more than the 65,535 that fit a field of an MQTT
/// packet.
fn read_field<'a>(reader: &mut Reader<'a>) -> Result<&'a [u8], Malformed> {
    Some(read_bytes(reader)?).filter(|it| it.len() <= u16::MAX.into()).ok_or(Malformed)
}

pub(crate) fn read_text<'a>(reader: &mut Reader<'a>) -> Result<&'a str, Malformed> {
    str::from_utf8(read_field(reader)?).ok().filter(|it| !it.contains('\0')).ok_or(Malformed)
}
