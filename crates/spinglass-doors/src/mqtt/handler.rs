//! Turns a connected client's packets into calls of the broker, and encodes the replies.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use spinglass_mqtt::{Client, Message, Refusal};

use super::packet::{Encoder, Fault, Packet, Reason, Subscribe, Version, kind};
use super::{End, Server};

/// Maximum length, in bytes, of a topic stored under an MQTT topic alias. The broker accepts no
/// longer topics.
const ALIASED_BYTES_MAX: usize = 255;
/// The number of a SUBSCRIBE packet's topic filters that are handled before yielding to other
/// tasks, since each may search the retained messages.
const FILTERS_PER_TURN: usize = 16;

/// The MQTT protocol state of one client connection.
pub(super) struct Handler {
    pub(super) server: Arc<Server>,
    pub(super) client: Client,
    pub(super) encoder: Encoder,
    /// Encoded MQTT replies that have not yet been passed to the transport for sending.
    pub(super) replies: Vec<u8>,
    address: SocketAddr,
    aliases: BTreeMap<u16, Arc<str>>,
    /// Whether the client is another broker's bridge, whose subscriptions then get No Local and
    /// Retain As Published.
    is_bridge: bool,
}

impl Handler {
    pub(super) const fn new(
        server: Arc<Server>,
        client: Client,
        encoder: Encoder,
        address: SocketAddr,
        is_bridge: bool,
    ) -> Self {
        Self {
            server,
            client,
            encoder,
            replies: Vec::new(),
            address,
            aliases: BTreeMap::new(),
            is_bridge,
        }
    }

    /// Applies an MQTT packet to the broker, and encodes any reply. A SUBSCRIBE may have to wait,
    /// so it is returned for [`Self::subscribe`] instead.
    pub(super) fn handle(&mut self, packet: Packet) -> Result<Option<Subscribe>, End> {
        match packet {
            Packet::Publish { mut message, id, alias, is_duplicate } => {
                if let Some(alias) = alias {
                    self.apply_alias(alias, &mut message.topic)?;
                }
                if let Some(id) = id.filter(|_| message.qos == 2 && !is_duplicate) {
                    self.client.reuse_packet_id(id);
                }
                self.publish(message, id)?;
            }
            Packet::PubAck(id) => self.client.acknowledge(id),
            Packet::PubRec(id) => {
                let is_known = self.client.mark_received(id).map_err(Fault::from)?;
                self.encoder.release(&mut self.replies, id, is_known);
            }
            Packet::PubRel(id) => {
                let is_known = self.client.release(id);
                self.client.check_open().map_err(Fault::from)?;
                let fault = Reason::UnknownPacketId.unless(is_known, "unknown packet identifier");
                self.encoder.ack(&mut self.replies, kind::PUBCOMP, id, fault.err().as_ref());
            }
            Packet::Subscribe(subscribe) => return Ok(Some(subscribe)),
            Packet::Unsubscribe { id, filters } => {
                let existed: Vec<_> =
                    filters.iter().map(|it| self.client.unsubscribe(it)).collect();
                self.client.check_open().map_err(Fault::from)?;
                self.encoder.unsuback(&mut self.replies, id, &existed);
            }
            Packet::PingReq => Encoder::pingresp(&mut self.replies),
            Packet::Disconnect { keeps_will, session_expiry } => {
                if let Some(seconds) = session_expiry {
                    let is_allowed = seconds == 0 || self.client.session_expiry() != 0;
                    Reason::ProtocolError
                        .unless(is_allowed, "the session expiry was 0 in CONNECT")?;
                    self.client.set_session_expiry(seconds);
                }
                if !keeps_will {
                    self.client.discard_will();
                }
                return Err(End::Closed);
            }
        }
        Ok(None)
    }

    fn apply_alias(&mut self, alias: u16, topic: &mut Arc<str>) -> Result<(), Fault> {
        if topic.is_empty() {
            let unknown = || Reason::ProtocolError.because("the topic alias has not been set");
            *topic = Arc::clone(self.aliases.get(&alias).ok_or_else(unknown)?);
        } else if topic.len() <= ALIASED_BYTES_MAX {
            self.aliases.insert(alias, Arc::clone(topic));
        } else {
            return Err(Refusal::TopicName.into());
        }
        Ok(())
    }

    fn publish(&mut self, message: Message, id: Option<u16>) -> Result<(), End> {
        let kind = if message.qos == 2 { kind::PUBREC } else { kind::PUBACK };
        let topic = Arc::clone(&message.topic);
        let fault = self.client.publish(message, id).err().map(Fault::from);
        if let Some(fault) = &fault {
            let has_reason_code = id.is_some() && self.encoder.version == Version::V5;
            let stays_open = match fault.reason {
                // A client of 3.1.1 would repeat the message for ever, ahead of all others.
                Reason::NotAuthorized => true,
                Reason::InvalidTopic | Reason::QuotaExceeded | Reason::Unspecified => {
                    has_reason_code
                }
                _ => return Err(fault.clone().into()),
            };
            self.report(fault, Some(&topic));
            if !stays_open {
                return Err(End::Reported(fault.clone()));
            }
        }
        if let Some(id) = id {
            self.encoder.ack(&mut self.replies, kind, id, fault.as_ref());
        }
        Ok(())
    }

    pub(super) async fn subscribe(&mut self, mut subscribe: Subscribe) -> Result<(), Fault> {
        for (_, options) in subscribe.filters.iter_mut().filter(|_| self.is_bridge) {
            (options.no_local, options.retain_as_published) = (true, true);
        }
        let mut results = Vec::new();
        for filters in subscribe.filters.chunks(FILTERS_PER_TURN) {
            for (result, (filter, _)) in
                self.client.subscribe(filters).await.into_iter().zip(filters)
            {
                if let Err(ended @ (Refusal::TakenOver | Refusal::ShuttingDown)) = result {
                    return Err(ended.into());
                }
                let result = result.map_err(Fault::from);
                results.push(result.inspect_err(|fault| self.report(fault, Some(filter))));
            }
            tokio::task::yield_now().await;
        }
        self.encoder.suback(&mut self.replies, subscribe.id, &results);
        Ok(())
    }

    pub(super) fn report(&self, fault: &Fault, topic: Option<&str>) {
        let subject = super::Subject { client: Some(self.client.id()), user: None, topic };
        self.server.report(self.address, subject, fault);
    }
}
