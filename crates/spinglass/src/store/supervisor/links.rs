//! The check of the links between keepers.
//!
//! Followers talk only to the leader, and may get its log by way of other members. So the leader
//! can't see every broken link, though an election may need it. Each keeper therefore sends the
//! followers an empty control message, which takes the path of a vote. A follower counts as stalled
//! while it misses those of another keeper.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{Draft, MemberId};

use super::{Member, Supervisor};
use crate::env::{self, Instant};
use crate::store::gate;

const SEND_EVERY: Duration = Duration::from_millis(1_900);
/// How long without a keepalive before the connection from another voter counts as broken: three
/// intervals. If that voter has failed, the leader notices sooner.
const MISSED_AFTER: Duration = Duration::from_millis(6_500);

#[derive(Debug, Default)]
pub(super) struct Links {
    sent_at: Option<Instant>,
    /// The other voting replicas, and since when link check messages have been expected from each.
    expected_since: BTreeMap<MemberId, Instant>,
    /// Whether this voter receives no keepalives from another voter that the leader considers
    /// healthy.
    pub(super) is_broken: bool,
}

impl Supervisor {
    pub(super) fn check_links(&mut self) {
        let is_keeper = |it: &&Member| it.is_live() && it.status.view.keepers.contains(&self.own);
        let member = self.member.as_ref().filter(is_keeper);
        let Some((member, store)) = member.and_then(|it| Some((it, it.identity.as_ref()?.id)))
        else {
            self.links = Links::default();
            return;
        };
        let (mut others, leader) = (member.status.view.keepers.clone(), member.status.sequencer);
        others.retain(|id| *id != self.own);
        if !env::is_within(self.links.sent_at, SEND_EVERY) {
            self.links.sent_at = Some(Instant::now());
            for id in others.iter().filter(|id| **id != leader) {
                let message = gate::tag(Draft::default(), store, self.traits());
                drop(self.control.for_member(*id).try_publish(message));
            }
        }
        // The leader gets acknowledgments instead. Released agents send no such messages.
        others.retain(|id| leader != self.own && member.profiles.is_upgraded(*id));
        // One failing end accounts for a link. If both have reported it, the lower one goes on.
        let (failing, was_broken) = (self.failing_keepers(), self.links.is_broken);
        let is_explained = |id: &MemberId| failing.contains(id) && !(was_broken && self.own < *id);
        let (expected, mut observed) = (&mut self.links.expected_since, member.gate.observed());
        expected.retain(|id, _| others.contains(id));
        observed.link_checked_at.retain(|id, _| others.contains(id));
        let is_missed = |id: &&MemberId| {
            let since = *expected.entry(**id).or_insert_with(Instant::now);
            let checked_at = observed.link_checked_at.get(id).copied();
            !env::is_within(checked_at.max(Some(since)), MISSED_AFTER)
        };
        self.links.is_broken =
            others.iter().filter(is_missed).filter(|id| !is_explained(id)).count() > 0;
    }
}
