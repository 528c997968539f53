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
use spinglass_order::{Generation, Index, MemberIncarnation, Signature, Term, codec};

use super::beacon::Traits;
use super::gate;
use super::identity::StoreId;
use crate::env::Instant;
use crate::ordered::ControlMessage;

/// The legacy reply by which a store member says that a store exists, even while it has no quorum.
pub(super) const STANDS: &[u8] = b"it stands";
/// The legacy request that lets any agent create the store; sent when access rules allow no agent
/// in the sender's region to be a voter.
const ANYBODY: &[u8] = b"anybody";
const MARK: &[u8] = b"beacons";
/// The maximum number of remembered store members that run an earlier release.
const MEMBERS_MAX: usize = 64;
/// The highest consensus generation number. Announcing it makes the members of any legacy store
/// abandon that store.
pub(super) const EVICTING: u16 = u16::MAX;

/// The activity that a consensus control message reveals to agents outside the group: its sender
/// leads a group, or is about to create one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sign {
    /// The control message's sender is the leader of a consensus group.
    Leads,
    /// The message's sender is about to create a consensus group.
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

/// Builds a legacy store discovery request. Members of earlier releases answer it, and those that
/// should hold a replica ask to join.
pub(super) fn call(founder: MemberId) -> Bytes {
    [&founder.0[..], MARK].concat().into()
}

/// Builds a fake leader heartbeat, which keeps agents of earlier releases from creating a store.
/// With `evicts`, members of a legacy store also abandon it. Upgraded stores ignore it.
pub(super) fn heartbeat(own: MemberId, evicts: bool) -> Draft {
    let leader = MemberIncarnation {
        member: spinglass_order::MemberId(own.0),
        ..MemberIncarnation::default()
    };
    let append = Append { epoch: Term(0), settled: Index(evicts.into()), slice: Slice::default() };
    let generation = Generation { number: EVICTING, founder: leader };
    let message = Protocol { generation, body: Body::Append(append) };
    let bytes = ControlMessage::Protocol(leader, message, Signature::default()).encode();
    gate::tag(bytes.into(), StoreId(u64::MAX), Traits::default())
}

/// The times at which agents of earlier releases were last seen requesting, creating, leading or
/// holding a store.
#[derive(Debug, Default)]
pub(super) struct LegacyPeers {
    pub(super) last_seen_at: Option<Instant>,
    pub(super) called_at: Option<Instant>,
    /// When a legacy discovery request last allowed this agent to create the store.
    pub(super) named_at: Option<Instant>,
    pub(super) founds_at: Option<Instant>,
    pub(super) leads_at: Option<Instant>,
    members: BTreeMap<MemberId, Instant>,
}

impl LegacyPeers {
    /// Records a legacy store discovery request or reply, which has no headers. Ignores it if the
    /// sender is a newer agent, as `has_beacon` indicates.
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

    /// Records whether a control message, overheard from outside the group, shows an agent of an
    /// earlier release leading or creating a store.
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

    /// The store members that run an earlier release and answered a discovery request within `age`.
    pub(super) fn members(&self, now: Instant, age: Duration) -> impl Iterator<Item = MemberId> {
        self.members.iter().filter(move |(_, at)| now.since(**at) < age).map(|(id, _)| *id)
    }

    pub(super) fn forget(&mut self, member: MemberId) {
        self.members.remove(&member);
    }
}
