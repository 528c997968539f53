//! Sends a published message to the multicast and to the queue groups of its topic, or to neither.

use std::sync::Arc;

use spinglass_core::{Draft, TopicId};

use super::{Shared, Tracker};
use spinglass_node::delivery::counter_header::{self, JOURNAL_HEADER};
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
        let (stream, tracker) = (Some(topic), self.tracker());
        let message = Outgoing { topic: name, stream, draft, for_transient: None, tracker };
        dispatch(&self.shared, message, caller)
    }
}

/// A validated and authorized message, ready to be queued for multicast and for its topic's queue
/// groups.
pub(crate) struct Outgoing<'a> {
    pub(crate) topic: &'a Arc<str>,
    /// The topic's id for the multicast; `None` if the message is only for queue groups.
    pub(crate) stream: Option<TopicId>,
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
    let Outgoing { topic, stream, mut draft, for_transient, tracker } = message;
    let multicast = |draft| stream.map_or(Ok(()), |id| shared.inbox.publish(id, draft, caller));
    if !shared.rpc.may_have_queue_groups(topic) {
        return multicast(draft);
    }
    let Some(permit) = shared.rpc.reserve(topic) else { return Err(Refused::Full(draft)) };
    if let Err(refused) = multicast(permit.for_history(draft.clone())) {
        return Err(match refused {
            Refused::Full(_) => Refused::Full(draft),
            Refused::Closed => Refused::Closed,
        });
    }
    counter_header::take(&mut draft.headers, JOURNAL_HEADER);
    permit.send(draft, for_transient, tracker);
    Ok(())
}
