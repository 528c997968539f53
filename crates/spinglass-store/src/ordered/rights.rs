//! The rights of the members of an ordered group, beyond publishing and subscribing.

use std::collections::BTreeMap;

use spinglass_core::MemberId;
use spinglass_core::rules::Action;

use super::OrderedError;
use super::VIEWS;
use spinglass_node::pubsub::topic::TopicHandle;

/// The maximum number of members whose permissions are cached. The cache is cleared when it is
/// full.
const KNOWN_MAX: usize = 1_024;

/// Whether the access rules let a member be a voting replica of an ordered group, and recover it
/// from a lost quorum.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Right {
    pub(super) keeps: bool,
    pub(super) recovers: bool,
}

/// A cache of the permissions to vote in and recover an ordered group, for the members that send it
/// control messages.
#[derive(Debug, Default)]
pub(super) struct Rights {
    /// The revision of the access rules from which the cached permissions were computed; 0 if there
    /// have never been any rules.
    revision: u64,
    known: BTreeMap<MemberId, Right>,
}

impl Rights {
    /// Looks up and caches the permissions of any `members` not yet cached. Clears the cache first
    /// if the access rules have changed.
    pub(super) async fn learn(
        &mut self,
        group: &TopicHandle,
        members: impl Iterator<Item = MemberId>,
    ) {
        let revision = group.shared().rules.revision();
        if revision == 0 {
            return;
        }
        if std::mem::replace(&mut self.revision, revision) != revision
            || self.known.len() >= KNOWN_MAX
        {
            self.known.clear();
        }
        let unknown: Vec<MemberId> = members.filter(|it| !self.known.contains_key(it)).collect();
        if unknown.is_empty() {
            return;
        }
        let topic = subject(group).to_owned();
        let see = move |node: &spinglass_core::Node| {
            let right = |member| {
                let keeps = node.allows(member, &Action::Keep(&topic))?;
                let recovers = node.allows(member, &Action::Recover(&topic))?;
                Some((member, Right { keeps, recovers: keeps && recovers }))
            };
            unknown.into_iter().filter_map(right).collect::<Vec<_>>()
        };
        self.known.extend(group.shared().inspect(see).await.unwrap_or_default());
    }

    /// Returns a member's cached permissions in the group; `None` if there are no access rules. A
    /// member without a certificate has no permissions.
    pub(super) fn of(&self, member: MemberId) -> Option<Right> {
        (self.revision > 0).then(|| self.known.get(&member).copied().unwrap_or_default())
    }
}

/// The topic name under which the access rules refer to an ordered group, without the internal
/// `VIEWS` prefix.
fn subject(group: &TopicHandle) -> &str {
    let name = group.name();
    name.strip_prefix(VIEWS).unwrap_or(name)
}

/// Checks that the access rules let this node create the ordered group and be one of its voting
/// replicas.
pub(crate) fn may_keep(group: &TopicHandle) -> Result<(), OrderedError> {
    check(group, &Action::Keep(subject(group)))
}

/// Checks that the access rules let this node recover the group from a lost quorum, and then be a
/// voting replica.
pub(crate) fn may_recover(group: &TopicHandle) -> Result<(), OrderedError> {
    check(group, &Action::Recover(subject(group))).and_then(|()| may_keep(group))
}

fn check(group: &TopicHandle, action: &Action<'_>) -> Result<(), OrderedError> {
    let forbidden = |denied| OrderedError::Forbidden { action: action.to_string(), denied };
    group.shared().rules.check(action).map_err(forbidden)
}
