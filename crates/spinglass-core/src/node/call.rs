//! The application's calls to a node as values, so that they can be recorded and repeated.
//!
//! To add a call, write the method of [`Node`], a row under `added` below, and a method of
//! [`Driver`](crate::Driver). Recordings and their replay need nothing else.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZeroU16;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Value};

use crate::config::{Keep, Security, Start};
use crate::id::{MemberId, TopicId};
use crate::interest::pattern::Pattern;
use crate::interest::share::Rating;
use crate::members::path::PathQuestion;
use crate::multicast::format::draft::Draft;
use crate::node::Node;
use crate::node::record::Argument;
use crate::security::directives::NewDirective;
use crate::table::object::ObjectName;
use crate::table::query::Question;
use crate::table::{NewFunction, ZonePath};
use crate::time::Now;
use crate::transport::Traffic;
use crate::wire::{Malformed, Put as _, Reader};

/// Defines [`Call`], the enum of a node's recordable API calls. Each entry has a name, arguments,
/// and a function that executes the call.
///
/// The `released` calls have entries of their own in recordings. An `added` one is recorded as its
/// number and its [arguments](Argument), in order. Neither may ever change.
macro_rules! calls {
    (
        released { $($Name:ident $({ $($argument:ident: $Type:ty),* })? => $make:expr,)* }
        added {
            $($number:literal $Added:ident $({ $($value:ident: $Value:ty),* })? => $run:expr,)*
        }
    ) => {
        /// An API call to a node, with its arguments. Each variant is documented by the
        /// corresponding method of [`Node`].
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub(crate) enum Call<'a> {
            $($Name $({ $($argument: $Type),* })?,)*
            $($Added $({ $($value: $Value),* })?,)*
        }

        impl<'a> Call<'a> {
            /// Executes this call on `node` and discards the result.
            pub(crate) fn make(self, node: &mut Node, now: Now) {
                match self {
                    $(Self::$Name $({ $($argument),* })? => make(node, now, $make),)*
                    $(Self::$Added $({ $($value),* })? => make(node, now, $run),)*
                }
            }

            /// Encodes an API call as its number and arguments. Empty for the calls of earlier
            /// versions (`released`), which have their own recording entries.
            pub(crate) fn encode_added(&self) -> Vec<u8> {
                let mut bytes = Vec::new();
                match self {
                    $(Self::$Added $({ $($value),* })? => {
                        bytes.put_u8($number);
                        $($($value.write(&mut bytes);)*)?
                    })*
                    _ => (),
                }
                bytes
            }

            /// Decodes a call that `encode_added` wrote to a recording.
            pub(crate) fn decode_added(bytes: &'a [u8]) -> Result<Self, Malformed> {
                let mut reader = Reader::new(bytes);
                let call = match reader.u8()? {
                    $($number => Self::$Added $({ $($value: Argument::read(&mut reader)?),* })?,)*
                    _ => return Err(Malformed),
                };
                if reader.is_empty() { Ok(call) } else { Err(Malformed) }
            }
        }
    };
}

/// Runs the API call `make` on `node` and discards its result.
fn make<T>(node: &mut Node, now: Now, make: impl FnOnce(&mut Node, Now) -> T) {
    drop(make(node, now));
}

calls! {
    released {
        Publish { topic: TopicId, draft: Draft } => |node, now| node.publish(now, topic, draft),
        Subscribe { topic: TopicId, start: Start } => |node, now| node.subscribe(now, topic, start),
        Leave => |node, now| node.leave(now),
        SetAttributes { attributes: Cow<'a, [(Name, Value)]> }
            => |node, now| node.set_attributes(now, &attributes),
        SetSummary { zone: ZonePath, name: String, lasts: Option<Duration>, sql: Option<String> }
            => |node, now| {
            let function = sql.as_deref().map(|sql| NewFunction { sql, lasts });
            node.set_summary(now, &zone, &name, function)
        },
        OfferSummary { zone: ZonePath, name: String, sql: Cow<'a, str> }
            => |node, now| node.offer_summary(now, &zone, &name, &sql),
        Ask { question: Question } => |node, now| node.ask(now, &question),
        PutObject { name: Name, bytes: Bytes } => |node, now| node.put_object(now, name, bytes),
        FetchObject { object: ObjectName } => |node, now| node.fetch_object(now, object),
        AddSeeds { seeds: Vec<SocketAddr> } => |node, now| node.add_seeds(now, &seeds),
        Order { order: NewDirective } => |node, now| node.give_directive(now, order),
        Renew { security: Security } => |node, now| node.renew_security(now, &security),
        Heed { list: Cow<'a, [u8]> } => |node, now| node.heed_revocations(now, &list),
        SetReplyPort { port: Option<NonZeroU16> } => |node, now| node.set_reply_port(now, port),
        SetAddress { address: SocketAddr } => |node, now| node.set_address(now, address),
        AskPath { whom: SocketAddr, question: PathQuestion }
            => |node, now| node.ask_path(now, whom, question),
        Roots { roots: Cow<'a, [Vec<u8>]> } => |node, now| node.trust_roots(now, &roots),
        Rate { topic: TopicId, rating: Rating } => |node, now| node.rate(now, topic, rating),
        Keep { topic: TopicId, keep: Keep } => |node, now| node.keep(now, topic, keep),
        Stretch { topic: TopicId, times: usize } => |node, now| node.stretch(now, topic, times),
        Emptied => |node, now| node.emptied(now),
        SubscribePattern { start: Start, rating: Rating, pattern: Cow<'a, str> } => |node, now| {
            let pattern = Pattern::new(&pattern);
            pattern.map(|pattern| node.subscribe_pattern(now, &pattern, start, rating))
        },
    }
    added {
        1 SetFastRejoin { is_on: bool } => |node, now| node.set_fast_rejoin(now, is_on),
        2 SkipStale { topic: TopicId } => |node, now| node.skip_stale(now, topic),
        3 Replay { topic: TopicId } => |node, now| node.replay(now, topic),
        4 AllowJumboDatagrams => |node, now| node.allow_jumbo_datagrams(now),
        5 OfferCertificate { chain: Cow<'a, [u8]> }
            => |node, now| node.offer_certificate(now, &chain),
        6 SendDirect { to: MemberId, address: SocketAddr, payload: Cow<'a, [u8]> }
            => |node, now| node.send_direct(now, to, address, &payload),
        7 LimitTopicNames { limit: usize } => |node, _| node.limit_topic_names(limit),
        8 Unsubscribe { topic: TopicId } => |node, now| node.unsubscribe(now, topic),
        9 ReleaseTopic { topic: TopicId } => |node, _| node.release_topic(topic),
        10 MeasurePath { member: MemberId } => |node, now| node.measure_path(now, member),
        11 MeasureZones => |node, now| node.measure_zones(now),
        12 SendUnsigned { address: SocketAddr, is_urgent: bool, payload: Cow<'a, [u8]> }
            => |node, now| node.send_unsigned(now, address, is_urgent, &payload),
        13 RestoreDirectives { has_key: bool, saved: Cow<'a, [u8]> }
            => |node, now| node.restore_directives(now, &saved, has_key),
        14 KeepHistory { bytes: usize, age: Duration }
            => |node, now| node.keep_history(now, bytes, age),
        15 FindPublishers { age: Duration } => |node, now| node.find_publishers(now, age),
        16 ConfirmDelivery { publisher: MemberId, least: Duration, most: Duration }
            => |node, now| node.confirm_delivery(now, publisher, least..most),
        17 LimitAge { age: Option<Duration>, filter: Cow<'a, str> }
            => |node, _| node.multicast.limit_age(&filter, age),
        18 RemoveLostZone { zone: Cow<'a, str> } => |node, now| {
            ZonePath::parse(&zone).map(|zone| node.remove_lost_zone(now, &zone))
        },
        19 SendTagged { address: SocketAddr, payload: Cow<'a, [u8]> }
            => |node, now| node.send_as(now, (address, Traffic::Requests), &payload),
        30 RestoreFunctions { saved: Cow<'a, [u8]> }
            => |node, now| node.restore_functions(now, &saved),
        60 SealSignal { bytes: usize, payload: Cow<'a, [u8]> }
            => |node, now| node.seal_signal(now, &payload, bytes),
        61 SealCertificate => |node, now| node.seal_certificate(now),
    }
}
