//! Calls between the gateways of two members, on their reliable connection.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;

use super::Gateway;
use crate::MemberId;
use spinglass_node::connection::{Incoming, Listener, Priority, Request};
use spinglass_node::delivery::topics::id_of;

/// The maximum size of a response between gateways, large enough for a client's session with full
/// queues.
const ANSWER_BYTES_MAX: usize = 64 << 20;

const fn priority(is_urgent: bool) -> Priority {
    if is_urgent { Priority::High } else { Priority::Normal }
}

impl Gateway {
    /// Calls member `to`, which must [listen](Self::listen) on `topic`. The request may arrive
    /// twice. Returns `None` if it is refused, or stalls for `patience` plus a few round trips.
    pub async fn call(
        &self,
        to: MemberId,
        topic: &str,
        request: Vec<u8>,
        is_urgent: bool,
        patience: Duration,
    ) -> Option<Bytes> {
        let request = Request {
            to,
            service: id_of(topic),
            answer_topic: topic.into(),
            priority: priority(is_urgent),
            body: request.into(),
            answer_bytes_max: ANSWER_BYTES_MAX,
        };
        Arc::clone(&self.shared.connections).fetch(request, patience).await.ok()
    }

    /// Starts listening for other gateways' calls under the name `topic`. Only members allowed to
    /// publish on that topic may call.
    #[must_use]
    pub fn listen(&self, topic: &str) -> Calls {
        Calls(self.shared.connections.listen(id_of(topic), topic))
    }

    /// Whether the access rules allow another member to subscribe to `topic`.
    pub async fn may_member_subscribe(&self, member: MemberId, topic: &'static str) -> bool {
        let allows = self.shared.inspect(move |it| it.allows(member, &Action::Subscribe(topic)));
        !self.has_rules() || allows.await == Some(Some(true))
    }
}

/// A queue of incoming remote calls from the gateways of other members.
#[derive(Debug)]
pub struct Calls(Listener);

impl Calls {
    /// The next call; `None` once the node has stopped.
    pub async fn next(&mut self) -> Option<IncomingCall> {
        self.0.recv().await.map(IncomingCall)
    }
}

/// A call from another gateway. Dropping it refuses the call.
#[derive(Debug)]
pub struct IncomingCall(Incoming);

impl IncomingCall {
    /// The id of the member that sent this call.
    #[must_use]
    pub const fn caller(&self) -> MemberId {
        self.0.caller
    }

    /// The bytes that the caller has sent.
    #[must_use]
    pub fn request(&self) -> &[u8] {
        &self.0.request
    }

    /// Sends the response. If it is urgent and small, it takes priority over topic traffic on the
    /// same network path.
    pub fn respond(self, answer: Vec<u8>, is_urgent: bool) {
        self.0.responder.respond(priority(is_urgent), answer.into());
    }
}
