//! Directives: instructions that an authorized member gives to all members at once: move to a new
//! link key, ignore some members, apply a list of revocations or other rules, drop old rows, or
//! spread packets in another way.
//!
//! That is the reaction the paper asks for (Birman, van Renesse, Vogels, section 7): "rapidly and
//! consistently notifying participants, which can then switch to a backup network, rekey, or take
//! other actions to repel the aggression". A directive is a row of the root's table, signed by the
//! member that gave it: it spreads as rows do, reaches members that join later, and is replaced or
//! lifted like a summary function. It is also sent as a message, so that a failure of the table or
//! of multicast alone does not stop it.
//!
//! Invariants: a directive counts only if its signer's certificate had not expired when it was
//! given, and the rules let that member give it; for a directive with new rules, the rules in each
//! member's own configuration decide, so that no directive can lock out its giver; no directive
//! moves a member back to a lower epoch.

use alloc::format;
use alloc::string::{String, ToString as _};
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Row, RowBuilder, Value};

use crate::crypto::Hash;
use crate::rules::{Action, NamePattern, Policy};
use crate::wire::table::object_name::ObjectName;

/// Maximum number of fleet-wide commands (directives) held, including withdrawn ones. When full,
/// those with new names are rejected.
pub(crate) const DIRECTIVES_MAX: usize = 64;
/// Maximum bytes of a revocation list or access rules inside a directive's table row; longer ones
/// are sent as an object.
pub(crate) const BODY_BYTES_MAX: usize = 560;

/// The row name of the fleet-wide command that rotates the group's encryption key.
pub(crate) const KEY: &str = "key";
/// The row name of the fleet-wide command that restricts multicast to unicast trees.
pub(crate) const PATH: &str = "path";
/// The row name of the fleet-wide command that replaces the access rules.
pub(crate) const RULES: &str = "rules";
/// The row name of the fleet-wide command that drops all table rows signed before it.
pub(crate) const CLEAR: &str = "clear";
/// The prefix of the row names of fleet-wide commands that carry certificate revocation lists.
const REVOKED: &str = "revoked-";
/// The prefix of the row names of fleet-wide commands that ban members.
const BANNED: &str = "quarantine-";

const ID: &str = "id";
const EPOCH: &str = "epoch";
const HASH: &str = "hash";
const LIST: &str = "list";
const POLICY: &str = "policy";
const OBJECT: &str = "object";
const WHO: &str = "who";
const TTL_MS: &str = "lasts_ms";

/// A signed command that an authorized member gives to the whole fleet, such as a key rotation or a
/// ban.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Directive {
    /// Switch to the group key of this generation (epoch).
    Rekey {
        /// The generation number of the new group key. Datagrams carry its lowest byte.
        epoch: u32,
        /// The hash of the new group key, by which members verify the key that they receive.
        hash: Hash,
    },
    /// Apply a list of revocations (an X.509 CRL in DER).
    Revoke(Body),
    /// A ban: ignore these members, until the directive is lifted or expires.
    Quarantine(NamePattern),
    /// Spread packets along trees alone, whatever the settings say, since IP multicast is not
    /// reliable.
    Trees,
    /// Apply these rules (an encoded [`Policy`]) instead of those in the configuration.
    Rules(Body),
    /// Drop and refuse all rows of the table that were signed before this directive; agents and
    /// zones' representatives sign theirs anew. Directives stay.
    Clear,
}

/// The payload of a fleet-wide command (directive): a certificate revocation list or access rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// The payload is stored inline in the directive's table row.
    Here(Bytes),
    /// The payload is too large for the directive's table row, and is downloaded separately as this
    /// object.
    Object(ObjectName),
}

/// A fleet-wide command (directive) that the application asks this member to sign and publish.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NewDirective {
    /// Generate a new group key, and move all members to it.
    Rotate,
    /// Apply a certificate revocation list (an X.509 CRL in DER) at all members.
    Revoke(Bytes),
    /// Ban the matching members, so that all others ignore them until the ban expires or is lifted.
    Quarantine {
        /// The names of the members to ignore.
        who: NamePattern,
        /// The duration of the ban, in whole milliseconds; `None`: until it is lifted.
        lasts: Option<Duration>,
    },
    /// Lift a ban.
    Release(NamePattern),
    /// Restrict all members to multicasting over unicast trees; `false` restores their configured
    /// method.
    Trees(bool),
    /// Replace the access rules of all members; `None` restores their configured rules.
    Rules(Option<Policy>),
    /// Drop all table rows signed until now, at every member.
    Clear,
}

fn name(text: &str) -> Name {
    Name::new(text).expect("the name is valid")
}

/// Builds a directive's row name from `prefix` and the first eight bytes of `tag` in hex, to
/// distinguish directives of one kind.
fn tagged(prefix: &str, tag: &Hash) -> String {
    format!("{prefix}{}", const_hex::display(tag.0.split_at(8).0))
}

/// The row name of the directive that bans members; `tag` is the hash of the pattern of their
/// names.
pub(crate) fn ban_name(tag: &Hash) -> String {
    tagged(BANNED, tag)
}

/// The name of the directive with an issuer's list of revocations; `tag` is the hash of the
/// issuer's name.
pub(crate) fn list_name(tag: &Hash) -> String {
    tagged(REVOKED, tag)
}

impl Directive {
    /// Decodes the directive in a table row's attributes; `None` if this build does not understand
    /// it.
    #[must_use]
    pub fn of(row: &Row) -> Option<Self> {
        let text = |name: &str| row.get(name).and_then(Value::as_text);
        let bytes = |name: &str| match row.get(name) {
            Some(Value::Bytes(bytes)) => Some(bytes),
            _ => None,
        };
        let body = |name: &str| match bytes(name) {
            Some(bytes) => Some(Body::Here(Bytes::copy_from_slice(bytes))),
            None => row.get(OBJECT).and_then(ObjectName::of_value).map(Body::Object),
        };
        match text(ID)? {
            KEY => Some(Self::Rekey {
                epoch: u32::try_from(row.get(EPOCH)?.as_int()?).ok()?,
                hash: Hash(<[u8; 16]>::try_from(&bytes(HASH)?[..]).ok()?),
            }),
            PATH => Some(Self::Trees),
            id if id.starts_with(BANNED) => {
                NamePattern::parse(text(WHO)?).ok().map(Self::Quarantine)
            }
            id if id.starts_with(REVOKED) => body(LIST).map(Self::Revoke),
            RULES => body(POLICY).map(Self::Rules),
            CLEAR => Some(Self::Clear),
            _ => None,
        }
    }

    /// Encodes the directive as table row attributes. `tag` distinguishes it from others of its
    /// kind, and `ttl` is its time to live.
    pub(crate) fn attributes(&self, tag: &Hash, ttl: Option<Duration>) -> Row {
        let mut builder = RowBuilder::default();
        let id = match self {
            Self::Rekey { epoch, hash } => {
                builder.set(name(EPOCH), Value::Int(i64::from(*epoch)));
                builder.set(name(HASH), Value::bytes(&hash.0));
                KEY.to_string()
            }
            Self::Revoke(list) => {
                set_body(&mut builder, LIST, list);
                list_name(tag)
            }
            Self::Rules(rules) => {
                set_body(&mut builder, POLICY, rules);
                RULES.to_string()
            }
            Self::Clear => CLEAR.to_string(),
            Self::Quarantine(who) => {
                builder.set(name(WHO), Value::text(&who.to_string()));
                ban_name(tag)
            }
            Self::Trees => PATH.to_string(),
        };
        builder.set(name(ID), Value::text(&id));
        if let Some(ttl) = ttl {
            let ttl = i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX);
            builder.set(name(TTL_MS), Value::Int(ttl));
        }
        builder.build()
    }
}

fn set_body(builder: &mut RowBuilder, here: &str, body: &Body) {
    match body {
        Body::Here(bytes) => builder.set(name(here), Value::bytes(bytes)),
        Body::Object(object) => builder.set(name(OBJECT), object.to_value()),
    }
}

/// Returns the permission that a member needs to issue, replace or withdraw the directive named
/// `id`.
pub(crate) fn right(id: &str) -> Action<'static> {
    match id {
        KEY => Action::Rotate,
        RULES => Action::Govern,
        _ => Action::Respond,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fleet_wide_commands_round_trip_through_table_rows() {
        let who = NamePattern::parse("spiffe://example.org/usa/**").unwrap();
        let directives = [
            Directive::Rekey { epoch: 70_000, hash: Hash([7; 16]) },
            Directive::Revoke(Body::Here(Bytes::from_static(b"list"))),
            Directive::Rules(Body::Here(Bytes::from_static(b"rules"))),
            Directive::Clear,
            Directive::Quarantine(who),
            Directive::Trees,
        ];
        for directive in directives {
            let row = directive.attributes(&Hash([9; 16]), Some(Duration::from_secs(1)));
            assert_eq!(Directive::of(&row), Some(directive));
        }
        assert_eq!(Directive::of(&Row::empty()), None);
    }
}
