//! Failures as the protocol reports them: a reason code and a reason string.

use std::borrow::Cow;

use spinglass_mqtt::Refusal;

/// The reason codes of MQTT 5 for the failures that this server reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reason {
    Unspecified = 0x80,
    Malformed = 0x81,
    ProtocolError = 0x82,
    UnsupportedVersion = 0x84,
    InvalidClientId = 0x85,
    NotAuthorized = 0x87,
    ServerUnavailable = 0x88,
    ServerBusy = 0x89,
    ShuttingDown = 0x8B,
    BadAuthenticationMethod = 0x8C,
    KeepAliveTimeout = 0x8D,
    TakenOver = 0x8E,
    InvalidFilter = 0x8F,
    InvalidTopic = 0x90,
    UnknownPacketId = 0x92,
    InvalidAlias = 0x94,
    TooLarge = 0x95,
    QuotaExceeded = 0x97,
}

impl Reason {
    /// Creates a `Fault` with this reason code and `text` as its reason string.
    pub(crate) fn because(self, text: impl Into<Cow<'static, str>>) -> Fault {
        Fault { reason: self, text: text.into() }
    }

    /// Returns an error with this MQTT reason code and `text` unless `condition` holds.
    pub(crate) fn unless(self, condition: bool, text: &'static str) -> Result<(), Fault> {
        if condition { Ok(()) } else { Err(self.because(text)) }
    }

    /// Maps this reason code to an MQTT 3.1.1 CONNACK return code. If there is none, the connection
    /// is closed without a reply.
    pub(super) const fn return_code(self) -> Option<u8> {
        match self {
            Self::UnsupportedVersion => Some(1),
            Self::InvalidClientId => Some(2),
            Self::ServerUnavailable | Self::ServerBusy | Self::QuotaExceeded => Some(3),
            Self::NotAuthorized => Some(5),
            _ => None,
        }
    }
}

/// Why an operation is refused or a connection is closed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Fault {
    pub(crate) reason: Reason,
    pub(crate) text: Cow<'static, str>,
}

impl From<Refusal> for Fault {
    fn from(refusal: Refusal) -> Self {
        let reason = match refusal {
            Refusal::ClientId => Reason::InvalidClientId,
            Refusal::TopicName => Reason::InvalidTopic,
            Refusal::TopicFilter => Reason::InvalidFilter,
            Refusal::NotAuthorized => Reason::NotAuthorized,
            Refusal::Quota(_) => Reason::QuotaExceeded,
            Refusal::TakenOver => Reason::TakenOver,
            Refusal::ShuttingDown => Reason::ShuttingDown,
            Refusal::SessionUnavailable => Reason::ServerBusy,
            _ => Reason::Unspecified,
        };
        reason.because(refusal.to_string())
    }
}
