//! Publish/subscribe, shared state and coordination for large fleets, without a central broker.
//!
//! Start with [`Node`], which makes your program a member of a fleet. It runs on Tokio.
//!
//! # Join, publish and subscribe
//!
//! [`Node::builder`] configures a node. It joins through *seeds*, the addresses of running members;
//! the first member needs none. To reach other machines, also give the [`Builder`] an address to
//! bind to, and the group's key or a certificate. [`Node::topic`] returns a handle to publish and
//! subscribe with:
//!
//! ```no_run
//! use spinglass::{Event, Node};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let node = Node::builder().seed_names(["127.0.0.1:7710"]).start().await?;
//! let topic = node.topic("news");
//! let mut news = topic.subscribe();
//! topic.publish("hello, everybody").await?;
//! while let Some(event) = news.next().await {
//!     match event {
//!         Event::Message(message) => println!("{:?}", message.payload),
//!         Event::Gap(gap) => println!("lost: {gap:?}"),
//!         Event::Lagged(lagged) => println!("too slow: {lagged:?}"),
//!         Event::MemberUp(member) => println!("{} is here", member.id),
//!         Event::MemberDown { id, .. } => println!("{id} is gone"),
//!         other => println!("{other:?}"),
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! Messages arrive whole and in their sender's order. Delivery is probabilistic: members repair
//! lost packets for a limited time. A subscriber gets [`Event::Gap`] for packets that could not be
//! repaired, and [`Event::Lagged`] for messages that it was too slow to read.
//!
//! # Beyond topics
//!
//! | To | Use |
//! |---|---|
//! | subscribe to all topics that match a pattern | [`Node::groups`] |
//! | send requests, or share jobs among workers | [`Group::request`], [`Group::serve`] |
//! | deliver messages in the same order at all members | [`Group::ordered`] |
//! | keep consistent keys, and take locks | [`Node::store`] |
//! | publish and query keyed records that expire | [`Node::items`] |
//! | set attributes, and query the fleet with SQL | [`Node::table`] |
//! | offer and find services | [`Node::services`] |
//! | list other members, or wait for them | [`Node::members`], [`Node::wait_for_members`] |
//! | monitor the node | [`Node::stats`], [`Node::alarms`] |
//!
//! # Shut down
//!
//! [`Node::close`] sends the queued messages, for up to five seconds, and leaves the fleet.
//! Dropping the node stops it at once, and discards them. Either ends its subscriptions.
//!
//! # How a node runs
//!
//! A [`Node`] is one task that owns the protocol's core (`spinglass-core`), its sockets and its
//! clock. Everything else talks to that task through queues; those for messages are bounded. The
//! task waits for no subscriber, and a slow receiver does not slow a sender.
//!
//! ```text
//!  Group::publish ─▶ Inbox ─▶ ┌──────┐ ─▶ sockets (batched, segments offloaded)
//!  Group::subscribe ────────▶ │ task │ ◀─ sockets
//!  Subscription ◀── Queue ◀── └──────┘ ─▶ recording, if asked for
//! ```

pub mod adhoc;
mod builder;
mod directives;
#[doc(hidden)]
pub mod gateway;
mod group;
#[doc(hidden)]
pub mod internal;
pub mod items;
mod json;
mod node;
mod partitions;
pub mod rpc;
mod services;
mod table;

pub use builder::Builder;
pub use directives::{Directives, StandingDirective};
pub use group::{Group, TopicHandle};
pub use json::{JsonPayload, json};
pub use node::{Node, WaitError};
pub use partitions::{
    Assignment, Duty, Layout, PartitionError, PartitionHooks, Partitions, Role, Route, Server, Step,
};
pub use services::{
    BadService, Catalogue, Contact, Health, Instance, Instances, Lookup, Offer, PolicyInForce,
    SERVICES_MAX, Service, ServiceError, ServicePolicy, Services, SqlPolicy,
};
pub use spinglass_core::directives::{Body, Directive, NewDirective};
pub use spinglass_core::multicast::TopicTally;
pub use spinglass_core::object::{Failure, OBJECT_BYTES_MAX, ObjectError, ObjectName, ObjectState};
pub use spinglass_core::query::{AskError, Reach};
pub use spinglass_core::rules::NamePattern;
pub use spinglass_core::table::{
    ATTRIBUTE_BYTES_MAX, Budget, Filter, Function, Kind as RowKind, LostZone, Name, NewFunction,
    PathError, Query, Row, SetError, SqlError, Summary, SummaryError, TableRow, Time, Value,
    ZonePath,
};
pub use spinglass_core::transport::{PathStats, Rtt};
pub use spinglass_core::{
    BadHeader, Config, ConfigError, Denied, Dissemination, DownReason, Draft, Gap,
    HEADERS_BYTES_MAX, Incarnation, Keep, LimitStats, MESSAGE_BYTES_MAX, Member, MemberId, Message,
    NodeError, Offence, PATTERNS_MAX, Pattern, PatternError, Rating, Reject, Reliability, Seen,
    Sequence, Start, StreamId, TooLarge, TopicId,
};
pub use spinglass_crypto::{GroupKeys, KeyError, SigningKey};
pub use spinglass_journal::{
    Acknowledger, CursorStatus, HolderState, HolderStatus, Journal, JournalError, JournalEvent,
    JournalExport, JournalGap, JournalImport, JournalLimits, JournalMessage, JournalReader,
    JournalStart, JournalStatus, Journals, Receipt, Receipted,
};
pub use spinglass_node::alarms::Alarm;
pub use spinglass_node::defaults::{
    DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_PATH, MULTICAST_GROUP, PORT,
};
pub use spinglass_node::delivery::event::{Event, Lagged};
pub use spinglass_node::delivery::loss::Loss;
pub use spinglass_node::delivery::options::Wanted;
pub use spinglass_node::delivery::subscription::Subscription;
pub use spinglass_node::delivery::topics::Topic;
pub use spinglass_node::error::{
    Closed, DirectiveError, PublishError, SeedError, StartError, SyncError, TableError,
    TryPublishError, Unsent,
};
pub use spinglass_node::history_log::{Blocker, Durability, HistoryStatus, ReaderLag, ReaderState};
pub use spinglass_node::net::relay::PathChoice;
pub use spinglass_node::net::reply_ports::ReplyPorts;
pub use spinglass_node::net::seed::{HostPort, Seed};
pub use spinglass_node::net::traffic::Traffic;
pub use spinglass_node::pubsub::causal::{Causal, CausalSender};
pub use spinglass_node::pubsub::groups::Groups;
pub use spinglass_node::pubsub::sightings::{Sighting, Sightings};
pub use spinglass_node::security::SecurityError;
pub use spinglass_node::security::policy::{PolicyError, PolicyFile};
pub use spinglass_node::stats::{RuntimeStats, Stats};
pub use spinglass_relay::{RelayError, RelayUrl, TunnelStats, UrlError};
pub use spinglass_store::ordered::{
    BadState, Founders, Ordered, OrderedBuilder, OrderedError, OrderedEvent, OrderedEvents,
    OrderedMessage, OrderedStatus, OrderedView, Position, Replicated, STATE_BYTES_MAX, Sent,
    StateMachine, Survivors, Witness,
};
pub use spinglass_store::store::{
    Availability, Entry, Guard, Holder, InvalidRole, InvalidSnapshot, KEY_BYTES_MAX, KeyChange,
    LOCK_GRACE, Lock, LockOptions, Locked, STORE_BYTES_MAX, Snapshot, Store, StoreError, StoreId,
    StoreOptions, StoreReport, StoreRole, VALUE_BYTES_MAX, VotingRole, Watch, WatchEvent,
};
pub use spinglass_store::view_sync::{Synchronous, SynchronousEvent, SynchronousMessage};
pub use table::{Hosts, SummaryFunction, Table, Zone, ZoneRow};

// Details that applications need not name.
#[doc(hidden)]
pub use node::Absent;
#[doc(hidden)]
pub use services::{SERVICES_ATTRIBUTE, drawn, needs_others, usable, weighed};
#[doc(hidden)]
pub use spinglass_node::runtime::record::RecordingCrypto;
#[doc(hidden)]
pub use spinglass_node::{agent_socket, env, storage};
