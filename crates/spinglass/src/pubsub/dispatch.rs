//! Sends a published message to the multicast and to the queue groups of its topic, or to neither.

use std::sync::Arc;

use spinglass_core::{Draft, TopicId};

use crate::node::Shared;
use crate::rpc::Tracker;
use crate::runtime::inbox::{Caller, Refused};

/// A validated and authorized message, ready to be queued for multicast and for its topic's queue
/// groups.
pub(crate) struct Outgoing<'a> {
    pub(crate) topic: &'a Arc<str>,
    /// The topic's id for the multicast; `None` if the message is only for queue groups.
    pub(crate) stream: Option<TopicId>,
    pub(crate) draft: Draft,
    /// An alternative encoding of the message for the
    /// [transient](crate::rpc::QueuePolicy::Transient) queue groups of protocol gateways. If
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
    let Outgoing { topic, stream, draft, for_transient, tracker } = message;
    let multicast = |draft| stream.map_or(Ok(()), |id| shared.inbox.publish(id, draft, caller));
    if !shared.rpc.may_have_queue_groups(topic) {
        return multicast(draft);
    }
    let Some(permit) = shared.rpc.reserve(topic) else { return Err(Refused::Full(draft)) };
    multicast(draft.clone())?;
    permit.send(draft, for_transient, tracker.cloned());
    Ok(())
}
