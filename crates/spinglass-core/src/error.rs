//! Errors of commands that can't be carried out.

use alloc::string::String;
use core::fmt;

use crate::config::ConfigError;
use crate::crypto::identity::Refusal;
use crate::message::draft::TooLarge;
use crate::security::directives::DIRECTIVES_MAX;
use crate::security::trust::Denied;
use crate::table::{SetError, ZonePath};

/// An error that prevents a node from being created.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeError {
    /// A setting is out of its range.
    Config(ConfigError),
    /// The node's own certificates are not valid.
    Certificate(Refusal),
    /// The trusted root certificates are invalid.
    Roots(Refusal),
    /// The node's certificates are too large to send to others.
    ChainTooLarge {
        /// The maximum size of a certificate chain, in bytes.
        limit: usize,
        /// The actual size of the certificate chain, in bytes.
        got: usize,
    },
    /// The node's certificate is for another key.
    OtherKey,
    /// The node's certificate is for another region.
    OtherRegion {
        /// The region in the certificate.
        certified: ZonePath,
    },
    /// The name in the node's certificate differs from the node's own name.
    OtherName {
        /// The name in the certificate.
        certified: String,
    },
    /// The node is not configured to use certificates.
    NotCertified,
    /// The access rules do not let the node join its region.
    Denied(Denied),
}

impl fmt::Display for NodeError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(error) => error.fmt(formatter),
            Self::Certificate(refusal) => write!(formatter, "this member's certificate: {refusal}"),
            Self::Roots(refusal) => write!(
                formatter,
                "the roots to trust: {refusal}; give certificates of one to eight authorities"
            ),
            Self::ChainTooLarge { limit, got } => write!(
                formatter,
                "this member's certificates take {got} bytes, and only {limit} fit a datagram: \
                 leave the root out of the file, and have fewer certifiers between"
            ),
            Self::OtherKey => formatter.write_str(
                "this member's certificate is about another key: give the identity key that it \
                 was issued for",
            ),
            Self::OtherRegion { certified } => write!(
                formatter,
                "this member's certificate is for the region {certified}: join that one, or have \
                 another certificate issued"
            ),
            Self::OtherName { certified } => write!(
                formatter,
                "this member's certificate calls it {certified:?}: use that name, or none"
            ),
            Self::NotCertified => formatter.write_str(
                "this member was started without certificates, and can't add them while it runs: \
                 restart it",
            ),
            Self::Denied(denied) => {
                write!(formatter, "this member may not join its region: {denied}")
            }
        }
    }
}

impl core::error::Error for NodeError {}

impl From<ConfigError> for NodeError {
    fn from(error: ConfigError) -> Self {
        Self::Config(error)
    }
}

/// Why a message was rejected for publishing. The node's state is unchanged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PublishError {
    /// The message is larger than any message may be.
    TooLarge(TooLarge),
    /// The send queue is full: the application publishes faster than flow control allows.
    Full {
        /// The queue's limit, in bytes.
        limit: usize,
    },
    /// The member has left the group.
    Left,
    /// The rules do not let this member publish on the topic.
    Denied(Denied),
}

impl fmt::Display for PublishError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge(error) => write!(formatter, "{error}"),
            Self::Full { limit } => write!(
                formatter,
                "{limit} bytes are waiting to be sent: publish more slowly, or raise the send rate"
            ),
            Self::Left => formatter.write_str("this member has left the group"),
            Self::Denied(denied) => write!(formatter, "this member may not publish: {denied}"),
        }
    }
}

impl core::error::Error for PublishError {}

/// Why a fleet-wide command (directive) was not published. Nothing changed, except that this member
/// applies a valid revocation list even if the table rejects its directive.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum DirectiveError {
    /// This member is not in certified mode, so others could not check whether it may give
    /// directives.
    NotCertified,
    /// The access rules do not allow this member to give the directive.
    Denied(Denied),
    /// A rotation of the group key is already in progress.
    UnderWay,
    /// The list of revocations is malformed, or this member holds too many lists.
    List(Refusal),
    /// No access rules are configured, so no member is authorized to replace the rules.
    NoRules,
    /// No directive in force matches the one that was to be withdrawn.
    NoSuchOrder,
    /// This member's `Crypto` implementation cannot generate a new group key.
    NoKey,
    /// The directive's row could not be stored in the membership table.
    Table(SetError),
    /// A new key was asked for while this member still lacks a list of revocations or rules that
    /// another has given.
    ListMissing,
}

impl fmt::Display for DirectiveError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotCertified => formatter.write_str(
                "directives need certificates, which prove who issued them: start \
                 this member with --certificate and --trust",
            ),
            Self::Denied(denied) => write!(formatter, "this member may not give it: {denied}"),
            Self::UnderWay => formatter.write_str(
                "the group is moving to a new key at this moment: wait some seconds, and try again",
            ),
            Self::List(refusal) => write!(formatter, "the list of revocations: {refusal}"),
            Self::NoRules => formatter.write_str(
                "rules by directive need rules in every member's configuration that say who may \
                 give them: start members with --policy, and allow somebody to `govern`",
            ),
            Self::NoSuchOrder => formatter.write_str("there is no such directive to lift"),
            Self::NoKey => formatter.write_str("this member can't draw a key"),
            Self::Table(SetError::Closed) => write!(
                formatter,
                "the fleet holds {DIRECTIVES_MAX} directives, which is the limit: lift bans, or \
                 replace several by one with a pattern, and try again in a minute"
            ),
            Self::Table(error) => error.fmt(formatter),
            Self::ListMissing => formatter.write_str(
                "a list of revocations or rules has not arrived here yet, so a member that it \
                 locks out would get the new key: try again soon, or give it here again",
            ),
        }
    }
}

impl core::error::Error for DirectiveError {}
