//! `spinglass._native`, the private module below the Python package in `python/spinglass`.
//!
//! Each node has a thread with a tokio runtime (`runtime.rs`). An operation is a future that the
//! calling Python thread polls (`call.rs`), and whose waker writes to a socket (`wakeups.rs`).
//!
//! Invariants:
//! 1. No thread of a node touches Python, so the interpreter may exit at any time.
//! 2. No function here releases the GIL or waits for the network: Python does the waiting, and so
//!    handles signals. Results are built-in types, since Python code could release the GIL.
//! 3. A forked child neither uses nor drops its parent's values, whose locks may be held for ever.

mod call;
mod error;
mod items;
mod journal;
mod lock;
mod node;
mod open;
mod rpc;
mod runtime;
mod services;
mod store;
mod stream;
mod subscription;
mod topic;
mod value;
mod wakeups;

#[pyo3::pymodule(gil_used = true)]
mod _native {
    #[pymodule_export]
    use crate::{
        call::Call,
        items::Items,
        journal::JournalSubscription,
        lock::Lock,
        node::Node,
        open::open,
        rpc::{Job, Worker},
        services::{Offer, Services},
        store::Store,
        stream::Stream,
        subscription::Subscription,
        topic::Topic,
        wakeups::Wakeups,
    };

    #[pymodule_export]
    const VERSION: &str = env!("CARGO_PKG_VERSION");
}
