//! The application's calls to a node as values, so that they can be recorded and repeated.
//!
//! To add a call, write the method of [`Node`], a row under `extensions` below, and a method of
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
use crate::message::draft::Draft;
use crate::node::Node;
use crate::node::record::Argument;
use crate::security::directives::NewDirective;
use crate::table::object::ObjectName;
use crate::table::query::Question;
use crate::table::{NewFunction, ZonePath};
use crate::time::Now;
use crate::transport::Traffic;
use crate::wire::{Malformed, Put as _, Reader};

/// Defines [`Call`]. Each row has a number, a name, the [arguments](Argument) in the order of their
/// encoding, and a function that executes the call. Files contain the numbers and the arguments,
/// so neither may change.
///
/// The number of one of the `entries` is its entry type in recordings. The `extensions` share one
/// entry type.
macro_rules! calls {
    (
        entries {
            $($kind:literal $Name:ident $({ $($argument:ident: $Type:ty),* })? => $make:expr,)*
        }
        extensions {
            $($number:literal $Added:ident $({ $($value:ident: $Value:ty),* })? => $run:expr,)*
        }
    ) => {
        /// An application's call to a node, with its arguments.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is documented by a method of `Node`")]
        pub enum Call<'a> {
            $($Name $({ $($argument: $Type),* })?,)*
            $($Added $({ $($value: $Value),* })?,)*
        }

        /// The types of all entries that hold a call.
        pub(super) const ENTRY_TYPES: &[u8] = &[$($kind),*];

        impl<'a> Call<'a> {
            /// Executes this call on `node` and discards the result.
            pub fn make(self, node: &mut Node, now: Now) {
                match self {
                    $(Self::$Name $({ $($argument),* })? => make(node, now, $make),)*
                    $(Self::$Added $({ $($value),* })? => make(node, now, $run),)*
                }
            }

            /// `None` for an extension.
            pub(super) const fn entry_type(&self) -> Option<u8> {
                match self {
                    $(Self::$Name { .. } => Some($kind),)*
                    _ => None,
                }
            }

            /// An extension's arguments follow its number.
            pub(super) fn write_arguments(&self, buffer: &mut Vec<u8>) {
                match self {
                    $(Self::$Name $({ $($argument),* })? => {
                        $($($argument.write(buffer);)*)?
                    })*
                    $(Self::$Added $({ $($value),* })? => {
                        buffer.put_u8($number);
                        $($($value.write(buffer);)*)?
                    })*
                }
            }

            pub(super) fn read_entry(kind: u8, reader: &mut Reader<'a>) -> Result<Self, Malformed> {
                Ok(match kind {
                    $($kind => Self::$Name $({ $($argument: Argument::read(reader)?),* })?,)*
                    _ => return Err(Malformed),
                })
            }

            pub(super) fn read_extension(bytes: &'a [u8]) -> Result<Self, Malformed> {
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
    entries {
        3 Publish { topic: TopicId, draft: Draft } => |node, now| node.publish(now, topic, draft),
        4 Subscribe { topic: TopicId, start: Start }
            => |node, now| node.subscribe(now, topic, start),
        5 Leave => |node, now| node.leave(now),
        15 SetAttributes { attributes: Cow<'a, [(Name, Value)]> }
            => |node, now| node.set_attributes(now, &attributes),
        16 SetSummary { zone: ZonePath, name: String, lasts: Option<Duration>, sql: Option<String> }
            => |node, now| {
            let function = sql.as_deref().map(|sql| NewFunction { sql, lasts });
            node.set_summary(now, &zone, &name, function)
        },
        45 OfferSummary { zone: ZonePath, name: String, sql: Cow<'a, str> }
            => |node, now| node.offer_summary(now, &zone, &name, &sql),
        17 Ask { question: Question } => |node, now| node.ask(now, &question),
        24 PutObject { name: Name, bytes: Bytes } => |node, now| node.put_object(now, name, bytes),
        25 FetchObject { object: ObjectName } => |node, now| node.fetch_object(now, object),
        28 AddSeeds { seeds: Vec<SocketAddr> } => |node, now| node.add_seeds(now, &seeds),
        33 Order { order: NewDirective } => |node, now| node.give_directive(now, order),
        34 Renew { security: Security } => |node, now| node.renew_security(now, &security),
        35 Heed { list: Cow<'a, [u8]> } => |node, now| node.heed_revocations(now, &list),
        36 SetReplyPort { port: Option<NonZeroU16> } => |node, now| node.set_reply_port(now, port),
        38 SetAddress { address: SocketAddr } => |node, now| node.set_address(now, address),
        39 AskPath { whom: SocketAddr, question: PathQuestion }
            => |node, now| node.ask_path(now, whom, question),
        40 Roots { roots: Cow<'a, [Vec<u8>]> } => |node, now| node.trust_roots(now, &roots),
        41 Rate { topic: TopicId, rating: Rating } => |node, now| node.rate(now, topic, rating),
        42 Keep { topic: TopicId, keep: Keep } => |node, now| node.keep(now, topic, keep),
        47 Stretch { topic: TopicId, times: usize } => |node, now| node.stretch(now, topic, times),
        46 Emptied => |node, now| node.emptied(now),
        43 SubscribePattern { start: Start, rating: Rating, pattern: Cow<'a, str> } => |node, now| {
            let pattern = Pattern::new(&pattern);
            pattern.map(|pattern| node.subscribe_pattern(now, &pattern, start, rating))
        },
    }
    extensions {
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
        // Only the recordings of 0.1.4 have this call.
        16 ConfirmDelivery { publisher: MemberId, least: Duration, most: Duration }
            => |_, _| (publisher, least, most),
        17 LimitAge { age: Option<Duration>, filter: Cow<'a, str> }
            => |node, _| node.multicast.limit_age(&filter, age),
        18 RemoveLostZone { zone: Cow<'a, str> } => |node, now| {
            ZonePath::parse(&zone).map(|zone| node.remove_lost_zone(now, &zone))
        },
        19 SendTagged { address: SocketAddr, payload: Cow<'a, [u8]> }
            => |node, now| node.send_as(now,address, Traffic::Requests, &payload),
        20 RestoreHistory { has_earlier: bool }
            => |node, now| node.multicast.restore_history(has_earlier, now.monotonic),
        21 OfferHistory { subscriber: MemberId, age: Duration }
            => |node, now| node.offer_history(now, subscriber, age),
        22 AnnounceClosing => |node, now| node.announce_closing(now),
        23 Answered => |node, _| node.multicast.on_answered(),
        24 NoteRecorded { offered: Option<Duration> }
            => |node, now| node.multicast.note_recorded(offered, now.monotonic),
        30 RestoreFunctions { saved: Cow<'a, [u8]> }
            => |node, now| node.restore_functions(now, &saved),
        60 SealSignal { bytes: usize, payload: Cow<'a, [u8]> }
            => |node, now| node.seal_signal(now, &payload, bytes),
        61 SealCertificate => |node, now| node.seal_certificate(now),
    }
}
