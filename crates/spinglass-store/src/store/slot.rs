//! The one [`Store`] of a node, which all callers of `Node::store` share.

use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use super::{Shared, Store, StoreOptions};
use crate::ordered::Registry;
use spinglass_node::handle::NodeHandle;

/// A node on which a store can run: a `Node`, or a pointer to one.
pub trait HostsStore {
    #[doc(hidden)]
    fn store_slot(&self) -> &StoreSlot;
}

impl<Pointer: Deref<Target: HostsStore>> HostsStore for Pointer {
    fn store_slot(&self) -> &StoreSlot {
        self.deref().store_slot()
    }
}

/// The place of a node's store.
#[derive(Debug)]
pub struct StoreSlot {
    node: NodeHandle,
    registry: Registry,
    /// The store that was last started with options of the application's own.
    registered: Mutex<Weak<Shared>>,
    /// Keeps the shared store running as long as the node.
    shared: Mutex<Option<Store>>,
}

impl StoreSlot {
    /// Starts no store yet.
    pub fn new(node: NodeHandle, registry: Registry) -> Self {
        Self { node, registry, registered: Mutex::default(), shared: Mutex::default() }
    }

    pub(super) fn start(&self, options: StoreOptions) -> Store {
        let store = Store::start(self.node.clone(), self.registry.clone(), options);
        *self.registered.lock().unwrap_or_else(PoisonError::into_inner) = Arc::downgrade(&store.0);
        store
    }

    /// Returns the store that runs, or starts one with the default options.
    pub fn get_or_start(&self) -> Store {
        let start = || {
            let running = self.registered.lock().unwrap_or_else(PoisonError::into_inner).upgrade();
            running.map_or_else(|| self.start(StoreOptions::default()), Store)
        };
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(start).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_node::start::{Running, Settings};

    async fn start() -> (Running, StoreSlot) {
        let node = Settings::default().start(|_, _| Ok(())).await.unwrap().run();
        let slot = StoreSlot::new(node.handle(), Registry::default());
        (node, slot)
    }

    #[tokio::test]
    async fn the_shared_store_lives_as_long_as_its_slot() {
        let (_node, slot) = start().await;
        let first = Arc::downgrade(&slot.get_or_start().0);
        assert!(Arc::ptr_eq(&first.upgrade().unwrap(), &slot.get_or_start().0));
        drop(slot);
        assert!(first.upgrade().is_none());
    }

    #[tokio::test]
    async fn a_node_returns_the_store_instance_that_was_started_with_custom_options() {
        let (_node, slot) = start().await;
        let store = slot.start(StoreOptions::default().expect(3));
        assert!(Arc::ptr_eq(&store.0, &slot.get_or_start().0));
    }
}
