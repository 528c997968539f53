//! The steps of a node's run as values: the application's calls, and the entries of recordings.
//!
//! Each call is written once, as a row of the table below. A macro makes from the row the [`Call`],
//! its [`Entry`] in recordings with the encoding, and the code by which replays and fuzz targets
//! repeat it. To add a call, write the method of [`Node`] and a row; if callers need its result,
//! also a method of [`Driver`](crate::Driver).

use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZeroU16;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Value};

use crate::config::{Keep, Security, Start};
use crate::event::{Event, Transmit};
use crate::id::TopicId;
use crate::interest::pattern::Pattern;
use crate::interest::rating::Rating;
use crate::members::path::PathQuestion;
use crate::multicast::draft::Draft;
use crate::node::Node;
use crate::node::record::{Argument, Beginnings};
use crate::security::crypto::Hash;
use crate::security::directives::NewDirective;
use crate::security::identity::{Claims, Refusal};
use crate::table::object::ObjectName;
use crate::table::query::{Question, QuestionId, Reach};
use crate::table::{NewFunction, ZonePath};
use crate::time::Now;
use crate::wire::{Malformed, Put as _, Reader};

/// Defines [`Entry`] and [`Call`]. A call's row has:
///
/// - the type of its entry, which must never change, since files contain it;
/// - its name;
/// - its arguments, in the order of their encoding: see [`Argument`];
/// - a function that makes the call.
macro_rules! steps {
    (
        $(#[$entry_doc:meta])*
        pub enum Entry<$a:lifetime> { $($other:tt)* }

        $(#[$call_doc:meta])*
        pub enum Call<$b:lifetime> {
            $(
                $(#[$doc:meta])*
                $kind:literal $Name:ident $({
                    $( $(#[$argument_doc:meta])* $argument:ident: $Type:ty, )*
                })? => $make:expr,
            )*
        }
    ) => {
        $(#[$entry_doc])*
        pub enum Entry<$a> {
            $($other)*
            $(
                $(#[$doc])*
                $Name {
                    /// The time of the call.
                    now: Now,
                    $($( $(#[$argument_doc])* $argument: $Type, )*)?
                },
            )*
        }

        /// The types of the calls' entries.
        pub(crate) const CALLS: &[u8] = &[$($kind),*];

        $(#[$call_doc])*
        pub enum Call<$b> {
            $(
                $(#[$doc])*
                $Name $({ $( $(#[$argument_doc])* $argument: $Type, )* })?,
            )*
        }

        impl<$b> Call<$b> {
            /// Has a node make the call. Its result is dropped.
            pub fn make(self, node: &mut Node, now: Now) {
                match self {
                    $( Self::$Name $({ $($argument),* })? => make(node, now, $make), )*
                }
            }

            /// The entry of this call, made at this time.
            #[must_use]
            pub fn at(self, now: Now) -> Entry<$b> {
                match self {
                    $(
                        Self::$Name $({ $($argument),* })? => {
                            Entry::$Name { now, $($($argument,)*)? }
                        }
                    )*
                }
            }
        }

        impl<$a> Entry<$a> {
            /// The call in this entry, and its time; `None` for other entries.
            #[must_use]
            pub fn call(&self) -> Option<(Now, Call<$a>)> {
                match self {
                    $(
                        Self::$Name { now, $($($argument,)*)? } => {
                            $($( let $argument = Clone::clone($argument); )*)?
                            Some((*now, Call::$Name $({ $($argument),* })?))
                        }
                    )*
                    _ => None,
                }
            }

            /// Appends the type and the body of a call's entry; nothing for other entries.
            pub(crate) fn encode_call(&self, buffer: &mut Vec<u8>) {
                match self {
                    $(
                        Self::$Name { now, $($($argument,)*)? } => {
                            buffer.put_u8($kind);
                            now.write(buffer);
                            $($( $argument.write(buffer); )*)?
                        }
                    )*
                    _ => (),
                }
            }

            /// Reads the body of a call's entry of this type.
            pub(crate) fn decode_call(
                kind: u8,
                reader: &mut Reader<$a>,
            ) -> Result<Self, Malformed> {
                Ok(match kind {
                    $(
                        $kind => Self::$Name {
                            now: Argument::read(reader)?,
                            $($( $argument: Argument::read(reader)?, )*)?
                        },
                    )*
                    _ => return Err(Malformed),
                })
            }
        }
    };
}

/// Reserved factors under which [`Call::Stretch`] records other calls. Variants of their own would
/// break programs that match on the released, exhaustive [`Call`] or [`Entry`].
pub(super) const FAST_REJOIN_OFF: usize = 0xca11_0000;
pub(super) const FAST_REJOIN_ON: usize = 0xca11_0001;
pub(super) const SKIP_STALE: usize = 0xca11_0002;
pub(super) const REPLAY: usize = 0xca11_0003;
pub(super) const ALLOW_JUMBO: usize = 0xca11_0004;
/// Likewise, [`Call::Roots`] records [`Node::offer_certificate`] as this and the chain.
pub(super) const OFFER_CERTIFICATE: &[u8] = b"offer certificate";
/// The same for [`Node::send_direct`] and its arguments.
pub(super) const SEND_DIRECT: &[u8] = b"send direct";

/// Makes a call and drops its result.
fn make<T>(node: &mut Node, now: Now, make: impl FnOnce(&mut Node, Now) -> T) {
    drop(make(node, now));
}

steps! {
    /// One step of a run: a call, another input, an output, or an answer of the cryptography.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Entry<'a> {
        /// The version that made the recording. Recordings of the first release, 0.1.0, lack it.
        Version(Cow<'a, str>),
        /// The node was made. The answers that its cryptography gave meanwhile come before this
        /// entry.
        Beginnings(Box<Beginnings>),
        /// Datagrams came in.
        Datagrams {
            /// The time of the call.
            now: Now,
            /// Each datagram's source, clear header and full length. The sealed rest is not kept:
            /// its opened frames follow as [`Entry::Opened`].
            datagrams: Vec<(SocketAddr, Cow<'a, [u8]>, usize)>,
        },
        /// Timers were run.
        Timeout {
            /// The time of the call.
            now: Now,
        },
        /// The text of a topic was registered, so that rules can be checked by it. This call has no
        /// time.
        Topic(String),
        /// The node was asked for datagrams.
        Transmit {
            /// The time of the call.
            now: Now,
            /// Maximum number of segments.
            segments_max: usize,
            /// The run of datagrams, if there was one.
            transmit: Option<Transmit>,
            /// Bytes of all its segments.
            bytes: usize,
        },
        /// The node handed out an event.
        Event {
            /// The event.
            event: Event,
        },
        /// The node handed out an answer.
        Answered {
            /// The question.
            question: QuestionId,
            /// How many agents the answer covers, and its age.
            reach: Reach,
            /// A fingerprint of the answer's content.
            found: [u64; 3],
        },
        /// `Crypto::sign` answered.
        Signed([u8; 64]),
        /// `Crypto::verify` answered.
        Verified(bool),
        /// `Crypto::verify_certificate` answered. Some details of invalid names are not kept.
        Certified(Result<Box<Claims>, Refusal>),
        /// A method of `Crypto` about epochs' keys, roots or revocations answered: with a hash, an
        /// offer or a sealed key, never a key itself. Empty bytes stand for yes, `None` for no.
        Exchanged(Option<Cow<'a, [u8]>>),
        /// `Crypto::link_key` answered.
        LinkKey(Option<u32>),
        /// `Crypto::seal` was given frames with this hash (`Domain::Leaf`) and length.
        Sealed {
            /// The frames' hash.
            frames: Hash,
            /// Their length.
            bytes: usize,
        },
        /// `Crypto::open` answered: the opened frames, or `None` if it failed.
        Opened(Option<Cow<'a, [u8]>>),
    }

    /// A call of the application to a node, with its arguments:
    /// [`Driver::call`](crate::Driver::call) makes it.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Call<'a> {
        /// Publishes a message: see [`Node::publish`].
        3 Publish {
            /// The topic.
            topic: TopicId,
            /// The message.
            draft: Draft,
        } => |node, now| node.publish(now, topic, draft),

        /// Subscribes to a topic: see [`Node::subscribe`].
        4 Subscribe {
            /// The topic.
            topic: TopicId,
            /// The point at which the member joins streams.
            start: Start,
        } => |node, now| node.subscribe(now, topic, start),

        /// Leaves the group: see [`Node::leave`].
        5 Leave => |node, now| node.leave(now),

        /// Sets attributes of the member's row: see [`Node::set_attributes`].
        15 SetAttributes {
            /// The attributes and their values.
            attributes: Cow<'a, [(Name, Value)]>,
        } => |node, now| node.set_attributes(now, &attributes),

        /// Installs a summary function, or removes it: see [`Node::set_summary`].
        16 SetSummary {
            /// The zone.
            zone: ZonePath,
            /// The function's name.
            name: String,
            /// How long it applies, in whole milliseconds; `None`: until it is removed.
            lasts: Option<Duration>,
            /// The function's text; `None` removes it.
            sql: Option<String>,
        } => |node, now| {
            let function = sql.as_deref().map(|sql| NewFunction { sql, lasts });
            node.set_summary(now, &zone, &name, function)
        },

        /// Offers a summary function: see [`Node::offer_summary`].
        45 OfferSummary {
            /// The zone.
            zone: ZonePath,
            /// The function's name.
            name: String,
            /// The function's text.
            sql: Cow<'a, str>,
        } => |node, now| node.offer_summary(now, &zone, &name, &sql),

        /// Asks other agents a question: see [`Node::ask`].
        17 Ask {
            /// The question.
            question: Question,
        } => |node, now| node.ask(now, &question),

        /// Puts an object under an attribute of the member's row: see [`Node::put_object`].
        24 PutObject {
            /// The attribute.
            name: Name,
            /// The object.
            bytes: Bytes,
        } => |node, now| node.put_object(now, name, bytes),

        /// Begins to fetch an object: see [`Node::fetch_object`].
        25 FetchObject {
            /// The object's name.
            object: ObjectName,
        } => |node, now| node.fetch_object(now, object),

        /// Adds addresses to join by: see [`Node::add_seeds`].
        28 AddSeeds {
            /// The addresses.
            seeds: Vec<SocketAddr>,
        } => |node, now| node.add_seeds(now, &seeds),

        /// Gives a directive to all members: see [`Node::give_directive`].
        33 Order {
            /// The directive.
            order: NewDirective,
        } => |node, now| node.give_directive(now, order),

        /// Replaces the member's certificate and rules: see [`Node::renew_security`].
        34 Renew {
            /// The new certificate and rules.
            security: Security,
        } => |node, now| node.renew_security(now, &security),

        /// Applies a list of revocations at this member alone: see [`Node::heed_revocations`].
        35 Heed {
            /// The list.
            list: Cow<'a, [u8]>,
        } => |node, now| node.heed_revocations(now, &list),

        /// Changes the port for answers: see [`Node::set_reply_port`].
        36 SetReplyPort {
            /// The port; `None`: the usual one.
            port: Option<NonZeroU16>,
        } => |node, now| node.set_reply_port(now, port),

        /// Changes the member's address: see [`Node::set_address`].
        38 SetAddress {
            /// The new address.
            address: SocketAddr,
        } => |node, now| node.set_address(now, address),

        /// Asks another member how this one is reached: see [`Node::ask_path`].
        39 AskPath {
            /// The address of the member that is asked.
            whom: SocketAddr,
            /// The question.
            question: PathQuestion,
        } => |node, now| node.ask_path(now, whom, question),

        /// Replaces the trusted roots: see [`Node::trust_roots`].
        40 Roots {
            /// The roots, in DER.
            roots: Cow<'a, [Vec<u8>]>,
        } => |node, now| match &*roots {
            [call, chain] if call == OFFER_CERTIFICATE => node.offer_certificate(now, chain),
            [call, arguments] if call == SEND_DIRECT => node.send_recorded(now, arguments),
            roots => drop(node.trust_roots(now, roots)),
        },

        /// Sets the share taken of a topic's messages: see [`Node::rate`].
        41 Rate {
            /// The topic.
            topic: TopicId,
            /// The share.
            rating: Rating,
        } => |node, now| node.rate(now, topic, rating),

        /// Keeps messages of a topic: see [`Node::keep`].
        42 Keep {
            /// The topic.
            topic: TopicId,
            /// The messages to keep.
            keep: Keep,
        } => |node, now| node.keep(now, topic, keep),

        /// Sends a busy topic in larger bursts: see [`Node::stretch`].
        47 Stretch {
            /// The topic.
            topic: TopicId,
            /// The factor.
            times: usize,
        } => |node, now| match times {
            FAST_REJOIN_OFF | FAST_REJOIN_ON => node.set_fast_rejoin(now, times == FAST_REJOIN_ON),
            SKIP_STALE => node.skip_stale(now, topic),
            ALLOW_JUMBO => node.allow_jumbo_datagrams(now),
            REPLAY => node.replay(now, topic),
            _ => node.stretch(now, topic, times),
        },

        /// Notes that the host has read all that its sockets held: see [`Node::emptied`].
        46 Emptied => |node, now| node.emptied(now),

        /// Subscribes to topics by a pattern: see [`Node::subscribe_pattern`].
        43 SubscribePattern {
            /// The point at which the member joins streams.
            start: Start,
            /// The share; zero ends the subscription.
            rating: Rating,
            /// The pattern's text. A malformed one does nothing.
            pattern: Cow<'a, str>,
        } => |node, now| {
            let pattern = Pattern::new(&pattern);
            pattern.map(|pattern| node.subscribe_pattern(now, &pattern, start, rating))
        },
    }
}
