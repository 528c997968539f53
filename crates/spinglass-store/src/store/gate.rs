//! The gate of the store's group. It keeps apart the control messages of different stores.
//!
//! Each control message has the header [`TAG`]:
//! `store id u64, failure domain u32, flags u8, machine u64`. The flags are 1: durable, 2: may
//! keep, 4: stalled, 8: server, 16: client, 32: program without state.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Buf as _;
use spinglass_core::table::{Row, Value};
use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::message::Body;
use spinglass_order::{Generation, Index, MEMBERS_MAX, codec};
use tokio::sync::Notify;

use super::beacon::Traits;
use super::identity::StoreId;
use super::route::Link;
use super::signals::Signals;
use crate::ordered::{Gate, Measurements};
use spinglass_node::env::Instant;

const TAG: &str = "store";

/// The facts about other agents that the store's control message filter (gate) collects for the
/// supervisor task.
#[derive(Debug, Clone, Default)]
pub(super) struct Observed {
    /// The properties that decide this agent's eligibility to vote; the store's supervisor task
    /// keeps them up to date.
    pub(super) own: Traits,
    /// Whether this agent has joined the store's consensus group. Until then it accepts only
    /// messages of the store that it knows.
    pub(super) is_inside: bool,
    /// The voting properties that each sender of control messages reported.
    pub(super) senders: BTreeMap<MemberId, Traits>,
    /// When a store control message was last received from each agent.
    pub(super) last_seen_at: BTreeMap<MemberId, Instant>,
    /// When each voting replica (keeper) last sent the empty message that checks its link to this
    /// agent.
    pub(super) link_checked_at: BTreeMap<MemberId, Instant>,
    /// When this agent, while outside the consensus group, last saw a message from the group's
    /// leader.
    pub(super) leader_at: Option<Instant>,
    /// When a message was last seen from a member of a separate store that uses the current format.
    pub(super) foreign_at: Option<Instant>,
    /// The store id and generation of an observed consensus group that takes precedence over this
    /// member's. The member must abandon its group if the store id matches its own.
    pub(super) outranked_by: Option<(StoreId, Generation)>,
    pub(super) set_aside: Option<String>,
    /// The store id in the header of the last accepted control message.
    last_store: Option<StoreId>,
    /// The cached headers for outgoing control messages, with the store id and traits that they
    /// encode.
    headers: Option<((StoreId, Traits), Row)>,
}

#[derive(Debug)]
pub(super) struct StoreGate {
    signals: Arc<Signals>,
    observed: Mutex<Observed>,
    wake: Arc<Notify>,
    measurements: Arc<Measurements>,
}

impl StoreGate {
    pub(super) fn new(signals: Arc<Signals>, own: Traits, link: &Link) -> Self {
        let (wake, measurements) = (Arc::clone(&link.wake), Arc::clone(&link.monitor.measurements));
        Self {
            signals,
            observed: Mutex::new(Observed { own, ..Observed::default() }),
            wake,
            measurements,
        }
    }

    pub(super) fn observed(&self) -> MutexGuard<'_, Observed> {
        self.observed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Adds to a control message the header that carries the sender's store id and voting properties.
pub(super) fn tag(draft: Draft, store: StoreId, traits: Traits) -> Draft {
    let Traits { is_durable, may_keep, is_stalled, is_server, is_client, is_transient, .. } =
        traits;
    let flags = [is_durable, may_keep, is_stalled, is_server, is_client, is_transient];
    let flags = flags.into_iter().rev().fold(0, |bits, flag| bits << 1 | u8::from(flag));
    let (domain, machine) = (traits.failure_domain.to_le_bytes(), traits.machine.to_le_bytes());
    let bytes = [&store.0.to_le_bytes()[..], &domain, &[flags], &machine].concat();
    draft.header(TAG, Value::bytes(&bytes)).unwrap_or_default()
}

/// Parses the sender's store id and voting properties from a control message.
fn tag_of(message: &Message) -> Option<(StoreId, Traits)> {
    let Value::Bytes(bytes) = message.headers.get(TAG)? else { return None };
    let mut bytes = &bytes[..];
    let (store, failure_domain) = (bytes.try_get_u64_le().ok()?, bytes.try_get_u32_le().ok()?);
    let flags = bytes.try_get_u8().ok()?;
    let [is_durable, may_keep, is_stalled, is_server, is_client, is_transient] =
        std::array::from_fn(|bit| flags >> bit & 1 != 0);
    let traits = Traits {
        may_keep,
        is_durable,
        is_stalled,
        failure_domain,
        machine: bytes.try_get_u64_le().ok()?,
        is_server,
        is_client,
        is_transient,
    };
    Some((StoreId(store), traits))
}

/// Whether a control message shows that its sender leads a group that has committed an entry.
fn is_from_leader(message: &Message) -> bool {
    let Some((0, bytes)) = message.payload.split_first() else { return false };
    let sender = spinglass_order::MemberId(message.stream.sender.0);
    codec::parse(sender, bytes).is_ok_and(|(_, message, ..)| {
        matches!(message.body, Body::Append(append) if append.settled > Index(0))
    })
}

impl Gate for StoreGate {
    fn measurements(&self) -> &Measurements {
        &self.measurements
    }

    fn stamp(&self, draft: Draft) -> Draft {
        let mut observed = self.observed();
        let now = (self.signals.id(), observed.own);
        observed.headers.take_if(|(said, _)| *said != now);
        let make = || (now, tag(Draft::default(), now.0, now.1).headers);
        Draft { headers: observed.headers.get_or_insert_with(make).1.clone(), ..draft }
    }

    fn admit(&self, message: &Message) -> bool {
        let Some((store, traits)) = tag_of(message) else { return false };
        let (own, sender) = (self.signals.id(), message.stream.sender);
        let mut observed = self.observed();
        // A member that has not applied the upgrade of its store has no id for it.
        let is_behind = store == StoreId::LEGACY && observed.is_inside;
        if store != own && own != StoreId::LEGACY && !is_behind {
            observed.foreign_at = Some(Instant::now());
            return false;
        }
        if observed.last_seen_at.len() > 4 * MEMBERS_MAX {
            observed.senders.clear();
            observed.last_seen_at.clear();
            observed.link_checked_at.clear();
        }
        observed.last_seen_at.insert(sender, Instant::now());
        if observed.senders.insert(sender, traits) != Some(traits) {
            self.wake.notify_one();
        }
        if !observed.is_inside && is_from_leader(message) {
            observed.leader_at = Some(Instant::now());
        }
        observed.last_store = Some(store);
        if message.payload.is_empty() {
            observed.link_checked_at.insert(sender, Instant::now());
        }
        !message.payload.is_empty()
    }

    fn retains_keepers(&self) -> bool {
        // In a legacy store, only a view without its agent frees a lock.
        self.signals.id() != StoreId::LEGACY
    }

    fn on_outranked(&self, generation: Generation) {
        let mut observed = self.observed();
        observed.outranked_by = Some((observed.last_store.unwrap_or(StoreId::LEGACY), generation));
        self.wake.notify_one();
    }

    fn on_set_aside(&self, description: &str) {
        self.observed().set_aside = Some(description.into());
    }
}
