//! Sends a published message to the multicast and to the queue groups of its topic, or to neither.

use std::sync::Arc;

use spinglass_core::{Draft, TopicId};

use super::{Shared, Tracker};
use spinglass_node::delivery::counter_header::{
    self, AFTER_DIRECT_HEADER, JOURNAL_HEADER, PRESUMED_HEADER,
};
use spinglass_node::pubsub::topic::Dispatch;
use spinglass_node::runtime::inbox::{Caller, Refused};

/// Passes the messages of topic handles to the queue groups too.
#[derive(Debug)]
pub(crate) struct Dispatcher {
    shared: Arc<Shared>,
    /// Counts the outcomes of this dispatcher's jobs apart from all others.
    tracker: Option<Tracker>,
}

impl Dispatcher {
    pub(crate) const fn new(shared: Arc<Shared>) -> Self {
        Self { shared, tracker: None }
    }

    pub(crate) fn with_tracker(&self) -> Self {
        let jobs = &mut self.shared.rpc.lock().jobs;
        let id = jobs.new_id();
        Self { shared: Arc::clone(&self.shared), tracker: Some(jobs.tally.new_tracker(id)) }
    }

    pub(crate) const fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    pub(super) const fn tracker(&self) -> Option<&Tracker> {
        self.tracker.as_ref()
    }
}

impl Dispatch for Dispatcher {
    fn dispatch(
        &self,
        name: &Arc<str>,
        topic: TopicId,
        draft: Draft,
        caller: Caller,
    ) -> Result<(), Refused> {
        let (way, tracker) = (Way::Multicast(topic), self.tracker());
        let message = Outgoing { topic: name, way, draft, for_transient: None, tracker };
        dispatch(&self.shared, message, caller)
    }
}

/// How a message on the topic with this id gets into the history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    Multicast(TopicId),
    /// As a direct record, since no member is known to subscribe.
    Direct(TopicId),
}

/// A validated and authorized message, ready to be queued for multicast and for its topic's queue
/// groups.
pub(crate) struct Outgoing<'a> {
    pub(crate) topic: &'a Arc<str>,
    pub(crate) way: Way,
    pub(crate) draft: Draft,
    /// An alternative encoding of the message for the
    /// [transient](super::QueuePolicy::Transient) queue groups of protocol gateways. If
    /// `None`, they receive the normal encoding.
    pub(crate) for_transient: Option<Draft>,
    pub(crate) tracker: Option<&'a Tracker>,
}

/// Queues a message for multicast and for its topic's queue groups. If any destination is full, it
/// is queued for none.
pub(crate) fn dispatch(
    shared: &Shared,
    message: Outgoing<'_>,
    caller: Caller,
) -> Result<(), Refused> {
    let Outgoing { topic, way, mut draft, for_transient, tracker } = message;
    let publish = |draft| match way {
        Way::Multicast(id) => shared.inbox.publish(id, draft, caller),
        Way::Direct(id) => {
            shared.history.record_direct(id, topic, draft);
            Ok(())
        }
    };
    if !shared.rpc.may_have_queue_groups(topic) {
        return publish(draft);
    }
    let Some(permit) = shared.rpc.reserve(topic) else { return Err(Refused::Full(draft)) };
    if let Err(refused) = publish(permit.for_history(draft.clone())) {
        return Err(match refused {
            Refused::Full(_) => Refused::Full(draft),
            Refused::Closed => Refused::Closed,
        });
    }
    for header in [JOURNAL_HEADER, AFTER_DIRECT_HEADER, PRESUMED_HEADER] {
        counter_header::take(&mut draft.headers, header);
    }
    permit.send(draft, for_transient, tracker);
    Ok(())
}
