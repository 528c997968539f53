//! The state that the event loop shares with handles.

use std::sync::{Arc, OnceLock};

use spinglass_core::TopicId;
use spinglass_core::rules::Action;

use super::inbox::Inbox;
use crate::alarms::Alarms;
use crate::pubsub::topics::Texts;
use crate::security::Rulebook;
use crate::stats::Stats;

/// Everything outside the event loop that it reads or writes. No layer's state is part of it.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub(crate) inbox: Inbox,
    /// The event loop's last counters.
    pub(crate) last: OnceLock<Stats>,
    /// The rules for this member.
    pub(crate) rules: Rulebook,
    /// The texts of topics.
    pub(crate) texts: Texts,
    /// The active alarms.
    pub(crate) alarms: Arc<Alarms>,
}

impl Exchange {
    pub(crate) fn new(rules: Rulebook, texts: Texts, alarms: Arc<Alarms>) -> Self {
        Self { inbox: Inbox::default(), last: OnceLock::new(), rules, texts, alarms }
    }

    /// The text of a topic, if it is known and this member may subscribe there.
    pub(crate) fn subscribable_text(&self, topic: TopicId) -> Option<Arc<str>> {
        let text = self.texts.of(topic)?;
        self.rules.check(&Action::Subscribe(&text)).is_ok().then_some(text)
    }
}
