//! Protocol outputs: messages, timers, notifications and log records.

use alloc::collections::VecDeque;
use core::time::Duration;

use crate::event::Notice;
use crate::ids::{Generation, MemberIncarnation};
use crate::journal::Record;
use crate::message::{Body, Message, To};

/// The timers of the ordering protocol. If several are due at once, they fire in declaration order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Timer {
    /// Fires when no message from the leader has arrived within the election timeout.
    Trust,
    /// Fires when the leader has made no progress on pending work for too long.
    Progress,
    /// Fires when this member should start or retry an election.
    Claim,
    /// Fires when there has been no leader for so long that the member reports the group as paused.
    Pause,
    /// Fires when the leader's pacing interval ends, so that it may send the next `Append` message.
    Pace,
    /// Fires when the leader should send its next heartbeat.
    Beat,
    /// Fires for the leader's periodic check for silent or lagging members.
    Sweep,
    /// Fires when the leader should append the membership changes that it has batched.
    View,
    /// Fires when a follower should send its next heartbeat to the leader.
    Word,
    /// Fires when the member should repeat its request to join or leave the group.
    Join,
    /// Fires when the member should repeat its request for missing log entries.
    Want,
    /// Fires when the packets of the next log entry are overdue and should be fetched from other
    /// members.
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

/// An instruction to schedule or cancel a timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Set {
    /// The timer fires after `least` plus a random part of `spread`.
    After {
        /// The minimum delay before the timer fires.
        least: Duration,
        /// The maximum random jitter added to `least`.
        spread: Duration,
    },
    /// The timer fires after this time, unless it is already due earlier.
    Within(Duration),
    /// The timer is cancelled.
    Never,
}

/// The messages, notices, log records and timer changes that the protocol has produced. The caller
/// drains them after each input.
#[derive(Debug, Default)]
pub struct Outbox {
    /// Messages to send, in order.
    pub messages: VecDeque<(To, Message)>,
    /// Notifications for the host, in order.
    pub notices: VecDeque<Notice>,
    /// The records that the caller must append to the write-ahead log, in order.
    pub records: VecDeque<Record>,
    /// Timers to set, in order.
    pub timers: VecDeque<(Timer, Set)>,
}

impl Outbox {
    pub(crate) fn send(&mut self, to: MemberIncarnation, generation: Generation, body: Body) {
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
        for timer in timers {
            self.stop(timer);
        }
    }
}
