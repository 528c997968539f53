//! Protocol outputs: messages, timers, notifications and log records.

use alloc::collections::VecDeque;
use core::time::Duration;

use crate::event::Notice;
use crate::ids::{Generation, Life};
use crate::journal::Record;
use crate::message::{Body, Message, To};

/// A timer. If several are due, they run in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Timer {
    /// The sequencer was silent for too long.
    Trust,
    /// The sequencer made no progress for too long.
    Progress,
    /// The next election.
    Claim,
    /// There was no sequencer for too long.
    Pause,
    /// The sequencer may send the next log message.
    Pace,
    /// The sequencer's next heartbeat.
    Beat,
    /// The sequencer's next check of the members.
    Sweep,
    /// The sequencer's next view.
    View,
    /// A member's next heartbeat.
    Word,
    /// The next request to join or to leave.
    Join,
    /// The next request for missing entries.
    Want,
    /// Packets of the next entry should be here by now.
    Fetch,
}

impl Timer {
    /// Every timer, in order.
    pub const ALL: [Self; 12] = [
        Self::Trust,
        Self::Progress,
        Self::Claim,
        Self::Pause,
        Self::Pace,
        Self::Beat,
        Self::Sweep,
        Self::View,
        Self::Word,
        Self::Join,
        Self::Want,
        Self::Fetch,
    ];
}

/// A change of a timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Set {
    /// The timer fires after `least` plus a random part of `spread`.
    After {
        /// The certain part.
        least: Duration,
        /// The longest random part.
        spread: Duration,
    },
    /// The timer fires after this time, unless it is already due earlier.
    Within(Duration),
    /// The timer is cancelled.
    Never,
}

/// The outputs of a protocol. The host empties it after each input.
#[derive(Debug, Default)]
pub struct Outbox {
    /// Messages to send, in order.
    pub messages: VecDeque<(To, Message)>,
    /// Notifications for the host, in order.
    pub notices: VecDeque<Notice>,
    /// Records that the host has to keep on disk, in order.
    pub records: VecDeque<Record>,
    /// Timers to set, in order.
    pub timers: VecDeque<(Timer, Set)>,
}

impl Outbox {
    pub(crate) fn send(&mut self, to: Life, generation: Generation, body: Body) {
        self.messages.push_back((To::One(to), Message { generation, body }));
    }

    pub(crate) fn send_all(&mut self, generation: Generation, body: Body) {
        self.messages.push_back((To::All, Message { generation, body }));
    }

    pub(crate) fn notify(&mut self, notice: Notice) {
        self.notices.push_back(notice);
    }

    pub(crate) fn set(&mut self, timer: Timer, least: Duration) {
        self.set_about(timer, least, Duration::ZERO);
    }

    pub(crate) fn set_about(&mut self, timer: Timer, least: Duration, spread: Duration) {
        self.timers.push_back((timer, Set::After { least, spread }));
    }

    pub(crate) fn set_within(&mut self, timer: Timer, delay: Duration) {
        self.timers.push_back((timer, Set::Within(delay)));
    }

    pub(crate) fn stop(&mut self, timer: Timer) {
        self.timers.push_back((timer, Set::Never));
    }

    pub(crate) fn stop_all(&mut self, timers: impl IntoIterator<Item = Timer>) {
        timers.into_iter().for_each(|timer| self.stop(timer));
    }
}
