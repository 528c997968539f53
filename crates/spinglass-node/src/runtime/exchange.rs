//! The state that the event loop shares with handles.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use spinglass_core::rules::Action;

use super::inbox::Inbox;
use crate::alarms::Alarms;
use crate::delivery::event::Event;
use crate::delivery::living::LivingGateways;
use crate::delivery::loss::Loss;
use crate::delivery::names::Names;
use crate::member_names::MemberNames;
use crate::security::Rulebook;
use crate::stats::Stats;

/// The state that the event loop shares with the application's handles. It excludes the state of
/// higher protocol layers.
#[derive(Debug)]
pub struct Exchange {
    pub inbox: Inbox,
    /// The final statistics, stored when the event loop ends.
    pub last: OnceLock<Stats>,
    /// The access rules that apply to this member.
    pub rules: Rulebook,
    /// Maps topic ids to topic names.
    pub names: Names,
    /// The active alarms.
    pub alarms: Arc<Alarms>,
    pub member_names: Arc<MemberNames>,
    pub living_gateways: Arc<LivingGateways>,
    /// When the certificate in use expires, in seconds since 1970; 0 without one.
    pub certificate_expiry: AtomicU64,
}

impl Exchange {
    pub fn new(rules: Rulebook, names: Names, alarms: Arc<Alarms>) -> Self {
        Self {
            inbox: Inbox::default(),
            last: OnceLock::new(),
            rules,
            names,
            member_names: Arc::clone(&alarms.member_names),
            living_gateways: Arc::default(),
            certificate_expiry: AtomicU64::new(0),
            alarms,
        }
    }

    /// Describes a gap or a lag; `None` for other events.
    pub fn loss(&self, event: &Event) -> Option<Loss> {
        let (stream, messages, packets) = match event {
            Event::Gap(gap) => (gap.stream, gap.messages, gap.packets),
            Event::Lagged(it) => {
                (it.stream, Some(it.messages).filter(|it| *it > 0), it.gap_packets)
            }
            _ => return None,
        };
        let (topic, publisher) = (self.names.text(stream.topic), stream.sender);
        let publisher_name = self.member_names.get(publisher);
        Some(Loss { topic, publisher, publisher_name, messages, packets })
    }

    /// Whether the rules let this member subscribe to a topic.
    pub(crate) fn may_subscribe(&self, text: &str) -> bool {
        self.rules.check(&Action::Subscribe(text)).is_ok()
    }
}
