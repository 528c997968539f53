//! The state that the event loop shares with handles.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use spinglass_core::rules::Action;

use super::inbox::Inbox;
use crate::alarms::Alarms;
use crate::delivery::loss::GapCounts;
use crate::delivery::names::Names;
use crate::member_names::MemberNames;
use crate::security::Rulebook;
use crate::stats::Stats;

/// The state that the event loop shares with the application's handles. It excludes the state of
/// higher protocol layers.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub(crate) inbox: Inbox,
    /// The final statistics, stored when the event loop ends.
    pub(crate) last: OnceLock<Stats>,
    /// The access rules that apply to this member.
    pub(crate) rules: Rulebook,
    /// Maps topic ids to topic names.
    pub(crate) names: Names,
    pub(crate) gap_counts: GapCounts,
    /// The active alarms.
    pub(crate) alarms: Arc<Alarms>,
    pub(crate) member_names: Arc<MemberNames>,
    /// When the certificate in use expires, in seconds since 1970; 0 without one.
    pub(crate) certificate_expiry: AtomicU64,
}

impl Exchange {
    pub(crate) fn new(rules: Rulebook, names: Names, alarms: Arc<Alarms>) -> Self {
        Self {
            inbox: Inbox::default(),
            last: OnceLock::new(),
            rules,
            names,
            gap_counts: GapCounts::default(),
            member_names: Arc::clone(&alarms.member_names),
            certificate_expiry: AtomicU64::new(0),
            alarms,
        }
    }

    /// Whether the rules let this member subscribe to a topic.
    pub(crate) fn may_subscribe(&self, text: &str) -> bool {
        self.rules.check(&Action::Subscribe(text)).is_ok()
    }
}
