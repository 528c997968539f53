//! The check of the links between followers.
//!
//! Followers talk only to the leader, so it can't see a broken link between two of them. Yet they
//! need that link to replace it. So each sends the others an empty control message, which takes the
//! path of a vote, and counts as stalled while it misses one of them.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{Draft, MemberId};

use super::Supervisor;
use crate::env::{self, Instant};
use crate::store::gate;

const SEND_EVERY: Duration = Duration::from_millis(1_900);
/// Three messages. The leader notices sooner if their sender has failed.
const MISSED_AFTER: Duration = Duration::from_millis(6_500);

#[derive(Debug, Default)]
pub(super) struct Links {
    sent_at: Option<Instant>,
    /// The other followers that vote, and since when their messages are due.
    expected_since: BTreeMap<MemberId, Instant>,
    /// Whether this keeper misses another that the leader hears.
    pub(super) is_broken: bool,
}

impl Supervisor {
    pub(super) fn check_links(&mut self) {
        let member = self.member.as_ref().filter(|it| {
            let is_follower = it.status.sequencer != self.own && it.is_live();
            is_follower && it.status.view.keepers.contains(&self.own)
        });
        let Some((member, store)) = member.and_then(|it| Some((it, it.identity.as_ref()?.id)))
        else {
            self.links = Links::default();
            return;
        };
        let mut followers = member.status.view.keepers.clone();
        followers.retain(|id| ![self.own, member.status.sequencer].contains(id));
        if !env::is_within(self.links.sent_at, SEND_EVERY) {
            self.links.sent_at = Some(Instant::now());
            for id in &followers {
                let message = gate::tag(Draft::default(), store, self.traits());
                drop(self.control.for_member(*id).try_publish(message));
            }
        }
        // Released agents send no such messages.
        followers.retain(|id| {
            member.profiles.is_upgraded(*id)
                && !member.lost_keepers.contains(&u128::from_le_bytes(id.0))
        });
        let (expected, observed) = (&mut self.links.expected_since, member.gate.observed());
        expected.retain(|id, _| followers.contains(id));
        let is_missed = |id: &&MemberId| {
            let since = *expected.entry(**id).or_insert_with(Instant::now);
            !env::is_within(observed.last_seen_at.get(id).copied().max(Some(since)), MISSED_AFTER)
        };
        self.links.is_broken = followers.iter().filter(is_missed).count() > 0;
    }
}
