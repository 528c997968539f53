//! A user's rights by topic.

use std::sync::Arc;

use spinglass::gateway::{Malformed, Reader};

use super::codec::{Codec, codec};
use super::topic;
use crate::UserLimits;

/// The topics that a user may publish on and subscribe to. The default allows nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rights {
    is_unlimited: bool,
    publish: Arc<[String]>,
    subscribe: Arc<[String]>,
    /// The topic filters that any of the user's clients may publish on, with a wildcard in place of
    /// the client id. Set only if the user has a quota on retained messages.
    publish_of_user: Arc<[String]>,
    pub(crate) limits: UserLimits,
}
codec!(Rights { is_unlimited, publish, subscribe, publish_of_user, limits });

impl Rights {
    /// Returns rights to publish and subscribe on every topic that the agent itself may use.
    #[must_use]
    pub fn all() -> Self {
        Self { is_unlimited: true, ..Self::default() }
    }

    /// Allows the topics that these filters match. A level `%u` stands for the user's name, and
    /// `%c` for the client id.
    ///
    /// # Errors
    /// The first invalid filter.
    pub fn new(publish: Vec<String>, subscribe: Vec<String>) -> Result<Self, String> {
        let is_partial =
            |level: &str| level.len() > 2 && (level.contains("%u") || level.contains("%c"));
        let is_invalid = |it: &&String| {
            !topic::is_topic_filter(it)
                || topic::split_share(it).0.is_some()
                || it.split('/').any(is_partial)
        };
        match publish.iter().chain(&subscribe).find(is_invalid) {
            Some(filter) => Err(filter.clone()),
            None => {
                Ok(Self { publish: publish.into(), subscribe: subscribe.into(), ..Self::default() })
            }
        }
    }

    /// Sets the resource limits that all of the user's clients share.
    #[must_use]
    pub fn with_limits(self, limits: UserLimits) -> Self {
        Self { limits, ..self }
    }

    /// Returns these rights with `%u` and `%c` replaced by the user name and client id. A filter is
    /// dropped if the name that it needs is not a single topic level.
    pub(crate) fn of_client(&self, user: &str, client: &str) -> Self {
        let is_level = |name: &&str| topic::is_topic_name(name) && !name.contains('/');
        let expand = |filter: &String| {
            let levels = filter.split('/').map(|level| match level {
                "%u" => Some(user).filter(is_level),
                "%c" => Some(client).filter(is_level),
                level => Some(level),
            });
            Some(levels.collect::<Option<Vec<_>>>()?.join("/"))
        };
        let expand_all = |filters: &Arc<[String]>| match filters.iter().any(|it| it.contains('%')) {
            true => filters.iter().filter_map(expand).collect(),
            false => Arc::clone(filters),
        };
        let limited = self.publish.iter().filter(|_| self.limits.retained_bytes.is_some());
        Self {
            publish: expand_all(&self.publish),
            subscribe: expand_all(&self.subscribe),
            publish_of_user: limited.filter_map(|it| expand(&it.replace("%c", "+"))).collect(),
            ..*self
        }
    }

    /// The filters of the topics that any client of the user may publish on.
    pub(crate) fn publish_filters_of_user(&self) -> Arc<[String]> {
        if self.is_unlimited { ["#".into()].into() } else { Arc::clone(&self.publish_of_user) }
    }

    pub(crate) fn may_publish(&self, topic: &str) -> bool {
        self.is_unlimited || self.publish.iter().any(|it| topic::covers(it, topic))
    }

    /// Whether the user may receive a topic, or all topics of a filter.
    pub(crate) fn may_receive(&self, topics: &str) -> bool {
        self.is_unlimited || self.subscribe.iter().any(|it| topic::covers(it, topics))
    }

    pub(crate) fn may_receive_some(&self, filter: &str) -> bool {
        self.is_unlimited || self.subscribe.iter().any(|it| topic::overlaps(it, filter))
    }
}
