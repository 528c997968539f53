//! Signed packets in memory, which the multicast holds and the transport queues.

pub(crate) mod held;
pub(crate) mod pool;
pub(crate) mod proof;
