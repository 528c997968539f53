//! Talking to agents of the release, which send no beacons and know only legacy stores.
//!
//! Such an agent *calls* for the store on the topic of beacons, naming the agent that may found
//! it, and members answer [`STANDS`]. Calls of newer agents end in [`MARK`].

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::entry::Slice;
use spinglass_order::message::{Append, Body, Join, Message as Protocol};
use spinglass_order::{Generation, Index, Life, Signature, Term, codec};

use super::beacon::Traits;
use super::gate;
use super::identity::StoreId;
use crate::env::Instant;
use crate::ordered::ControlMessage;

/// The answer of a member, also while its group has no quorum.
pub(super) const STANDS: &[u8] = b"it stands";
/// The call of an agent in whose region the rules let no agent keep the store.
const ANYBODY: &[u8] = b"anybody";
const MARK: &[u8] = b"beacons";
/// Maximum number of released members that are remembered.
const MEMBERS_MAX: usize = 64;
/// The number of a generation to which every legacy store yields.
pub(super) const EVICTING: u16 = u16::MAX;

/// The meaning of a control message for agents outside its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sign {
    /// The message's sender leads a group.
    Leads,
    /// The message's sender is about to found a group.
    Founds,
}

pub(super) fn sign_of(message: &Message) -> Option<Sign> {
    let (0, bytes) = message.payload.split_first()? else { return None };
    let sender = spinglass_order::MemberId(message.stream.sender.0);
    match codec::parse(sender, bytes).ok()?.1.body {
        Body::Append(append) if append.settled > Index(0) => Some(Sign::Leads),
        Body::Join(Join { founders: 1.., .. }) => Some(Sign::Founds),
        _ => None,
    }
}

/// A call. Released members answer it, and those that should hold the store ask to join.
pub(super) fn call(founder: MemberId) -> Bytes {
    [&founder.0[..], MARK].concat().into()
}

/// A heartbeat of a group that does not exist. It keeps a released agent from founding a store. If
/// it `evicts`, members of a legacy store also give that up. Upgraded stores ignore it.
pub(super) fn heartbeat(own: MemberId, evicts: bool) -> Draft {
    let life = Life { member: spinglass_order::MemberId(own.0), ..Life::default() };
    let append = Append { epoch: Term(0), settled: Index(evicts.into()), slice: Slice::default() };
    let generation = Generation { number: EVICTING, founder: life };
    let message = Protocol { generation, body: Body::Append(append) };
    let bytes = ControlMessage::Protocol(life, message, Signature::default()).encode();
    gate::tag(bytes.into(), StoreId(u64::MAX), Traits::default())
}

/// When released agents were last seen doing what.
#[derive(Debug, Default)]
pub(super) struct LegacyPeers {
    pub(super) last_seen_at: Option<Instant>,
    pub(super) called_at: Option<Instant>,
    /// A call that lets this agent found the store.
    pub(super) named_at: Option<Instant>,
    pub(super) founds_at: Option<Instant>,
    pub(super) leads_at: Option<Instant>,
    members: BTreeMap<MemberId, Instant>,
}

impl LegacyPeers {
    /// Takes a message without headers. `has_beacon` says whether its sender is a newer agent.
    pub(super) fn on_call(&mut self, message: &Message, own: MemberId, has_beacon: bool) {
        let now = Some(Instant::now());
        if message.payload.ends_with(MARK) || has_beacon {
            return;
        }
        self.last_seen_at = now;
        if message.payload == STANDS {
            if self.members.len() >= MEMBERS_MAX {
                self.members.pop_first();
            }
            self.members.insert(message.stream.sender, Instant::now());
            return;
        }
        self.called_at = now;
        if message.payload == ANYBODY || message.payload == own.0[..] {
            self.named_at = now;
        }
    }

    /// Handles a control message that was received from outside the group.
    pub(super) fn on_control(&mut self, message: &Message) {
        if gate::tag_of(message).is_some() {
            return;
        }
        self.last_seen_at = Some(Instant::now());
        match sign_of(message) {
            Some(Sign::Leads) => self.leads_at = self.last_seen_at,
            Some(Sign::Founds) => self.founds_at = self.last_seen_at,
            None => (),
        }
    }

    /// The released members that answered within `age`.
    pub(super) fn members(&self, age: Duration) -> impl Iterator<Item = MemberId> {
        self.members.iter().filter(move |(_, at)| at.elapsed() < age).map(|(id, _)| *id)
    }

    pub(super) fn forget(&mut self, member: MemberId) {
        self.members.remove(&member);
    }
}
