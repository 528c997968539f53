//! The promises that a run checks, and its record of a broken one.

use std::fmt;
use std::time::Duration;

/// A guarantee that the fleet simulation checks, taken from the manual.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Promise {
    /// No task panics or spins, and each member starts.
    NoPanic,
    /// A subscriber gets a sender's messages unchanged, once and in order.
    MessageOrder,
    /// Missing messages between two delivered ones are reported as a gap.
    LossReported,
    /// A subscriber that keeps reading gets no gap and misses no message, unless the publisher
    /// ended before the message was safe, or its history was exceeded during an absence.
    NoGap,
    /// A light topic has no gap and little delay beside a stream that exceeds the link.
    LightTopic,
    /// The messages of a program that has closed without an error arrive.
    ShortLivedSender,
    /// The store is linearizable, which includes that no acknowledged write is lost.
    Linearizable,
    /// A compare-and-set succeeds if and only if the key has the expected revision.
    CompareAndSet,
    /// A watch reports each change once and in order, or a reset.
    WatchOrder,
    /// A key stays until it is deleted or its time to live has passed, and a deleted one is gone.
    KeyLifetime,
    /// A lock has one holder, also while a lost one's work ends, and its fencing token rises.
    LocksExclude,
    /// While nothing fails, a holder keeps its lock.
    LockKept,
    /// A position of an ordered topic names one message, and no reader skips one without a notice.
    TotalOrder,
    /// Once a member has seen a newer version of a keyed record (item), it never sees an older one.
    ItemOrder,
    /// At most one execution of a request or queue message (job) is not flagged as a redelivery,
    /// and each reply matches its request.
    JobsMarked,
    /// A queued message (job) is done while its publisher runs, also if its first worker fails.
    JobsKept,
    /// No job waits at a busy worker while another one is idle.
    JobsBalanced,
    /// A worker is reachable in its region once it has started.
    WorkerReady,
    /// An MQTT client's messages arrive in order, and those of QoS 2 once.
    MqttOrder,
    /// An acknowledged MQTT message reaches each session that was subscribed. One that its
    /// publisher's next connection has overtaken is a gap.
    MqttKept,
    /// A persistent MQTT session outlasts a restart, and follows its client.
    MqttSession,
    /// While nothing fails and the load is within capacity, no call fails.
    CallsSucceed,
    /// No link is offered more than twice its rate for ten seconds.
    LinkLoad,
    /// If a network outside the promised range makes a call fail, an alarm follows within 30 s.
    LinkAlarm,
    /// After the load, memory and work return to their idle level.
    IdleCost,
    /// While an agent's operations keep failing, its health status does not report ok.
    Status,
    /// The members of a full region raise an alarm.
    LimitShown,
    // These hold within a bound after faults end, and the network is inside the promised range.
    /// Each member counts the members that run, and no others.
    Membership,
    /// After faults end, newly published messages reach their subscribers within a time bound.
    Delivery,
    /// A late subscriber gets the retained messages.
    Retained,
    /// A query finds each agent's latest attribute.
    Queries,
    /// Each registered service is found.
    Services,
    /// The store serves reads, writes and locks.
    Store,
    /// A watch reaches the latest revision.
    Watches,
    /// The lock of a failed holder passes on.
    LockExpires,
    /// Keys with a time to live expire.
    KeysExpire,
    /// Each member can read a large value.
    LargeValue,
    /// The store keeps serving after the failure of a machine, if it has claimed to tolerate that.
    Failover,
    /// A message on an ordered topic reaches all its readers.
    OrderedTopics,
    /// After faults end, each member has the latest version of every keyed record (item) within a
    /// time bound.
    Items,
    /// After faults end, workers answer requests again within a time bound.
    Requests,
    /// After faults end, each MQTT broker serves clients and has the latest retained messages
    /// within a time bound.
    MqttRetained,
}

impl Promise {
    /// Whether this says that something never happens, on any network and at any load. The others
    /// say that something arrives or succeeds in time.
    pub(crate) const fn is_safety(self) -> bool {
        matches!(
            self,
            Self::NoPanic
                | Self::MessageOrder
                | Self::LossReported
                | Self::NoGap
                | Self::Linearizable
                | Self::CompareAndSet
                | Self::WatchOrder
                | Self::KeyLifetime
                | Self::LocksExclude
                | Self::TotalOrder
                | Self::ItemOrder
                | Self::JobsMarked
                | Self::MqttOrder
        )
    }

    /// Whether a failed API call counts as a violation of this guarantee.
    pub(crate) const fn is_about_calls(self) -> bool {
        matches!(self, Self::Queries | Self::Store | Self::Failover | Self::Requests)
    }
}

/// The first violation of a guarantee in a simulation run.
#[derive(Debug, Clone)]
pub(crate) struct Finding {
    pub(crate) promise: Promise,
    pub(crate) at: Duration,
    pub(crate) detail: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?} at {:.1} s: {}", self.promise, self.at.as_secs_f64(), self.detail)
    }
}
