//! The one [`Store`] that all callers of [`Node::store`] share.

use std::sync::{Arc, Mutex, PoisonError, Weak};

use super::{Shared, Store, StoreOptions};
use crate::node::Node;

#[derive(Debug, Default)]
pub(crate) struct StoreSlot {
    /// The store that the application started itself. It stops with its last handle.
    registered: Mutex<Weak<Shared>>,
    /// The store that [`Node::store`] returns. It runs as long as the node.
    shared: Mutex<Option<Store>>,
}

impl StoreSlot {
    pub(super) fn register(&self, store: &Store) {
        *self.registered.lock().unwrap_or_else(PoisonError::into_inner) = Arc::downgrade(&store.0);
    }

    pub(crate) fn get_or_start(&self, node: &Node) -> Store {
        let start = || {
            let running = self.registered.lock().unwrap_or_else(PoisonError::into_inner).upgrade();
            running.map_or_else(|| Store::start(node.handle(), StoreOptions::default()), Store)
        };
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(start).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_shared_store_lives_as_long_as_its_node() {
        let node = Node::builder().start().await.unwrap();
        let first = Arc::downgrade(&node.store().0);
        assert!(Arc::ptr_eq(&first.upgrade().unwrap(), &node.store().0));
        drop(node);
        assert!(first.upgrade().is_none());
    }

    #[tokio::test]
    async fn a_node_returns_the_store_instance_that_was_started_with_custom_options() {
        let node = Node::builder().start().await.unwrap();
        let store = Store::with_options(&node, StoreOptions::default().expect(3));
        assert!(Arc::ptr_eq(&store.0, &node.store().0));
    }
}
