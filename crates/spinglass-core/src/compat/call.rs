//! The released [`Call`], and the released [`Entry`] of recordings.
//!
//! A call that has no variant here is an *extension*: a [`Call::Roots`] with two items, of which
//! the first is [`EXTENSION`] and the second the encoded call. No certificate has that form.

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
use crate::id::{MemberId, TopicId};
use crate::interest::share::Rating;
use crate::members::path::PathQuestion;
use crate::multicast::format::draft::Draft;
use crate::node::record::{Argument, Beginnings};
use crate::node::{Node, call};
use crate::security::crypto::Hash;
use crate::security::directives::NewDirective;
use crate::security::identity::{Claims, Refusal};
use crate::table::ZonePath;
use crate::table::object::ObjectName;
use crate::table::query::{Question, QuestionId, Reach};
use crate::time::Now;
use crate::wire::{Malformed, Put as _, Reader};

const EXTENSION: &[u8] = b"extension";

/// The first of the sentinel values that mark a recorded [`Call::Stretch`] as standing for a
/// different call. Release be049dba recorded new call types this way, since it had no extension
/// encoding.
const FAST_REJOIN_OFF: usize = 0xca11_0000;
const FAST_REJOIN_ON: usize = 0xca11_0001;
const SKIP_STALE: usize = 0xca11_0002;
const REPLAY: usize = 0xca11_0003;
const ALLOW_JUMBO: usize = 0xca11_0004;
/// A sentinel that, as the first element of a recorded [`Call::Roots`], marks it as standing for a
/// different call. It is one of two with which release be049dba recorded new call types.
const OFFER_CERTIFICATE: &[u8] = b"offer certificate";
const SEND_DIRECT: &[u8] = b"send direct";

impl Call<'_> {
    /// Executes this call on `node` and discards the result.
    pub fn make(self, node: &mut Node, now: Now) {
        self.with_complete(|call| call.make(node, now));
    }

    /// Converts this call to the internal call type and passes it to `take`, unless it is a
    /// malformed extension.
    fn with_complete(self, take: impl FnOnce(call::Call<'_>)) {
        let complete = match self {
            Self::Stretch { times: FAST_REJOIN_OFF, .. } => {
                Ok(call::Call::SetFastRejoin { is_on: false })
            }
            Self::Stretch { times: FAST_REJOIN_ON, .. } => {
                Ok(call::Call::SetFastRejoin { is_on: true })
            }
            Self::Stretch { times: SKIP_STALE, topic } => Ok(call::Call::SkipStale { topic }),
            Self::Stretch { times: REPLAY, topic } => Ok(call::Call::Replay { topic }),
            Self::Stretch { times: ALLOW_JUMBO, .. } => Ok(call::Call::AllowJumboDatagrams),
            Self::Roots { ref roots } => match &**roots {
                [tag, call] if tag == EXTENSION => call::Call::decode_added(call),
                [tag, chain] if tag == OFFER_CERTIFICATE => {
                    Ok(call::Call::OfferCertificate { chain: chain.into() })
                }
                [tag, arguments] if tag == SEND_DIRECT => send_direct(Reader::new(arguments)),
                roots => Ok(call::Call::Roots { roots: roots.into() }),
            },
            _ => Ok(self.into_namesake()),
        };
        if let Ok(call) = complete {
            take(call);
        }
    }

    fn extension(call: &call::Call<'_>) -> Self {
        Self::Roots { roots: alloc::vec![EXTENSION.into(), call.encode_added()].into() }
    }
}

fn send_direct(mut arguments: Reader<'_>) -> Result<call::Call<'_>, Malformed> {
    let (to, address) = (MemberId(arguments.array()?), arguments.address()?);
    Ok(call::Call::SendDirect { to, address, payload: arguments.rest().into() })
}

/// Generates the recording types [`Entry`] and [`Call`] from a table of node API calls. Each call's
/// row has:
///
/// - the type of its entry, which must never change, since files contain it;
/// - its name;
/// - its arguments, in the order of their encoding: see [`Argument`].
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
                })?,
            )*
        }
    ) => {
        $(#[$entry_doc])*
        pub enum Entry<$a> {
            $($other)*
            $(
                $(#[$doc])*
                $Name {
                    /// The time at which the recorded node API call was made.
                    now: Now,
                    $($( $(#[$argument_doc])* $argument: $Type, )*)?
                },
            )*
        }

        /// The type codes of all recording entries that hold a call.
        pub(crate) const CALLS: &[u8] = &[$($kind),*];

        $(#[$call_doc])*
        pub enum Call<$b> {
            $(
                $(#[$doc])*
                $Name $({ $( $(#[$argument_doc])* $argument: $Type, )* })?,
            )*
        }

        impl<$b> Call<$b> {
            /// Converts this call to the variant of the same name in the internal call type.
            fn into_namesake(self) -> call::Call<$b> {
                match self {
                    $(
                        Self::$Name $({ $($argument),* })? => {
                            call::Call::$Name $({ $($argument),* })?
                        }
                    )*
                }
            }

            /// Converts an internal call to the public variant of the same name, or encodes it as
            /// an extension if there is none.
            pub(crate) fn of(call: call::Call<$b>) -> Self {
                match call {
                    $(
                        call::Call::$Name $({ $($argument),* })? => {
                            Self::$Name $({ $($argument),* })?
                        }
                    )*
                    added => Self::extension(&added),
                }
            }

            /// Converts this call to a recording entry with the time `now`.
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
            /// Returns the node API call in this recording entry, and its time; `None` for other
            /// entries.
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

            /// Appends the type code, time and arguments of a recorded API call to `buffer`. Does
            /// nothing for other recording entries.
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

            /// Decodes the time and arguments of a recorded call with the type code `kind`.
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

steps! {
    /// One step in the recording of a node's run: a call, another input, an output, or the result
    /// of a cryptographic operation.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Entry<'a> {
        /// The version that made the recording. Recordings of the first release, 0.1.0, lack it.
        Version(Cow<'a, str>),
        /// The node was created. The results of cryptographic operations during its creation
        /// precede this entry.
        Beginnings(Box<Beginnings>),
        /// The host passed a batch of received datagrams to the node.
        Datagrams {
            /// The time at which the datagrams were passed to the node.
            now: Now,
            /// Each datagram's source address, plaintext header and full length. The ciphertext is
            /// not recorded; the decrypted frames follow as [`Entry::Opened`].
            datagrams: Vec<(SocketAddr, Cow<'a, [u8]>, usize)>,
        },
        /// The host ran the node's expired timers.
        Timeout {
            /// The time at which the node's timers were run.
            now: Now,
        },
        /// A topic name was registered, so that access rules can be matched against it. This entry
        /// has no timestamp.
        Topic(String),
        /// The host polled the node for datagrams to send.
        Transmit {
            /// The time at which the host polled for outgoing datagrams.
            now: Now,
            /// Maximum number of datagrams that the host allowed in the batch.
            segments_max: usize,
            /// The batch of datagrams that the node returned, if any.
            transmit: Option<Transmit>,
            /// The total size of the batch's datagrams in bytes.
            bytes: usize,
        },
        /// The node returned an event to the application.
        Event {
            /// The event that the application received.
            event: Event,
        },
        /// The node returned the answer to a distributed query.
        Answered {
            /// The id of the query that was answered.
            question: QuestionId,
            /// The number of agents that the query result covers, and the result's age.
            reach: Reach,
            /// A fingerprint of the answer's content.
            found: [u64; 3],
        },
        /// The signature that `Crypto::sign` returned.
        Signed([u8; 64]),
        /// The result of `Crypto::verify`: whether the signature was valid.
        Verified(bool),
        /// The result of `Crypto::verify_certificate`. Some details of invalid names are not
        /// recorded.
        Certified(Result<Box<Claims>, Refusal>),
        /// The recorded result of a `Crypto` method for group keys, root certificates or
        /// revocations: a hash, a key exchange offer or an encrypted key, never a plaintext key.
        /// For boolean results, empty bytes mean true and `None` false.
        Exchanged(Option<Cow<'a, [u8]>>),
        /// The key handle that `Crypto::link_key` returned, if any.
        LinkKey(Option<u32>),
        /// The node encrypted frames with `Crypto::seal`. Only their hash (`Domain::Leaf`) and
        /// length are recorded.
        Sealed {
            /// The hash of the plaintext frames that were encrypted.
            frames: Hash,
            /// The length in bytes of the plaintext frames that were encrypted.
            bytes: usize,
        },
        /// The result of `Crypto::open`: the decrypted frames, or `None` if it failed.
        Opened(Option<Cow<'a, [u8]>>),
    }

    /// An application's call to a node's API, with its arguments, for
    /// [`Driver::call`](crate::Driver::call) to execute.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Call<'a> {
        /// Publishes a message: see [`Node::publish`].
        3 Publish {
            /// The topic to publish on.
            topic: TopicId,
            /// The message to publish.
            draft: Draft,
        },

        /// Subscribes to a topic: see [`Node::subscribe`].
        4 Subscribe {
            /// The topic to subscribe to.
            topic: TopicId,
            /// Where delivery starts in each sender's stream.
            start: Start,
        },

        /// Leaves the group: see [`Node::leave`].
        5 Leave,

        /// Sets attributes of the member's row: see [`Node::set_attributes`].
        15 SetAttributes {
            /// The attributes and their values.
            attributes: Cow<'a, [(Name, Value)]>,
        },

        /// Installs a summary function, or removes it: see [`Node::set_summary`].
        16 SetSummary {
            /// The zone in which the summary function applies.
            zone: ZonePath,
            /// The name of the summary function to install or remove.
            name: String,
            /// The summary function's time to live, in whole milliseconds; `None`: until it is
            /// removed.
            lasts: Option<Duration>,
            /// The summary function's SQL; `None` removes the function.
            sql: Option<String>,
        },

        /// Proposes a default summary (aggregation) function, which any function installed under
        /// the same name supersedes: see [`Node::offer_summary`].
        45 OfferSummary {
            /// The zone in which the default summary (aggregation) function is to apply.
            zone: ZonePath,
            /// The name of the proposed default summary (aggregation) function.
            name: String,
            /// The SQL of the proposed default summary (aggregation) function.
            sql: Cow<'a, str>,
        },

        /// Starts a distributed query of other agents: see [`Node::ask`].
        17 Ask {
            /// The query to send to the other agents.
            question: Question,
        },

        /// Publishes an object (a large value), and refers to it from an attribute of the member's
        /// row: see [`Node::put_object`].
        24 PutObject {
            /// The name of the attribute that will refer to the object.
            name: Name,
            /// The content of the object to publish.
            bytes: Bytes,
        },

        /// Begins to fetch an object: see [`Node::fetch_object`].
        25 FetchObject {
            /// The name of the object to fetch.
            object: ObjectName,
        },

        /// Adds seed addresses through which to join the group: see [`Node::add_seeds`].
        28 AddSeeds {
            /// The addresses of members through which to join.
            seeds: Vec<SocketAddr>,
        },

        /// Publishes a signed command (directive) to all members: see [`Node::give_directive`].
        33 Order {
            /// The command to publish to all members.
            order: NewDirective,
        },

        /// Replaces the member's certificate and rules: see [`Node::renew_security`].
        34 Renew {
            /// The new certificate and rules.
            security: Security,
        },

        /// Applies a list of revocations at this member alone: see [`Node::heed_revocations`].
        35 Heed {
            /// The encoded certificate revocation list.
            list: Cow<'a, [u8]>,
        },

        /// Changes the port to which peers send replies: see [`Node::set_reply_port`].
        36 SetReplyPort {
            /// The port to which peers should send replies; `None`: the member's usual port.
            port: Option<NonZeroU16>,
        },

        /// Changes the member's address: see [`Node::set_address`].
        38 SetAddress {
            /// The new address at which peers reach this member.
            address: SocketAddr,
        },

        /// Asks a peer to check this member's external address or reachability: see
        /// [`Node::ask_path`].
        39 AskPath {
            /// The address of the peer that receives the reachability request.
            whom: SocketAddr,
            /// The reachability request to send.
            question: PathQuestion,
        },

        /// Replaces the trusted roots: see [`Node::trust_roots`].
        40 Roots {
            /// The root certificates to trust, DER-encoded.
            roots: Cow<'a, [Vec<u8>]>,
        },

        /// Sets the fraction of a topic's messages that the member receives: see [`Node::rate`].
        41 Rate {
            /// The topic whose subscription changes.
            topic: TopicId,
            /// The fraction of the topic's messages to receive.
            rating: Rating,
        },

        /// Retains messages of a topic for later subscribers: see [`Node::keep`].
        42 Keep {
            /// The topic whose messages are retained.
            topic: TopicId,
            /// Selects which messages are retained.
            keep: Keep,
        },

        /// Sends a busy topic in larger bursts: see [`Node::stretch`].
        47 Stretch {
            /// The topic to send in larger bursts.
            topic: TopicId,
            /// The factor by which the topic's bursts grow.
            times: usize,
        },

        /// Records that the host has drained its sockets' receive buffers: see [`Node::emptied`].
        46 Emptied,

        /// Subscribes to topics by a pattern: see [`Node::subscribe_pattern`].
        43 SubscribePattern {
            /// Where delivery starts in each sender's stream.
            start: Start,
            /// The fraction of the matching topics' messages to receive; zero ends the
            /// subscription.
            rating: Rating,
            /// The topic pattern, with wildcards. The call does nothing if it is malformed.
            pattern: Cow<'a, str>,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_means(released: Call<'_>, expected: &call::Call<'_>) {
        let now = Now { monotonic: crate::Instant::START, wall_ms: 1 };
        let mut bytes = Vec::new();
        released.at(now).encode(&mut bytes);
        let (_, released) = Entry::decode(&bytes).unwrap().0.call().unwrap();
        let mut is_equal = false;
        released.with_complete(|call| is_equal = call == *expected);
        assert!(is_equal, "{expected:?}");
    }

    #[test]
    fn recorded_api_calls_decode_from_both_the_current_and_the_legacy_encoding() {
        let (topic, to) = (TopicId([7; 8]), MemberId([9; 16]));
        let address: SocketAddr = "192.0.2.1:7710".parse().unwrap();
        let stretch = |times| Call::Stretch { topic, times };
        let roots = |tag: &str, body| Call::Roots { roots: alloc::vec![tag.into(), body].into() };
        let mut direct = to.0.to_vec();
        direct.put_address(address);
        direct.put(b"job");
        for (former, call) in [
            (stretch(0xca11_0000), call::Call::SetFastRejoin { is_on: false }),
            (stretch(0xca11_0001), call::Call::SetFastRejoin { is_on: true }),
            (stretch(0xca11_0002), call::Call::SkipStale { topic }),
            (stretch(0xca11_0003), call::Call::Replay { topic }),
            (stretch(0xca11_0004), call::Call::AllowJumboDatagrams),
            (stretch(3), call::Call::Stretch { topic, times: 3 }),
            (
                roots("offer certificate", b"chain".into()),
                call::Call::OfferCertificate { chain: b"chain".into() },
            ),
            (
                roots("send direct", direct),
                call::Call::SendDirect { to, address, payload: b"job".into() },
            ),
        ] {
            assert_means(former, &call);
            assert_means(Call::of(call.clone()), &call);
        }
    }
}
