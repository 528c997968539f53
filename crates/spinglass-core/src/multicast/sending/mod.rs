//! The publisher's side: from messages to signed packets, and the tree that they take.

pub(super) mod own;
pub(super) mod publish;
pub(super) mod send_queue;
pub(super) mod sender;
pub(super) mod senders;
pub(super) mod shape;
pub(super) mod stamper;
