//! A cloneable handle to a node, for the library's own tasks.

use std::fmt;
use std::sync::Arc;

use crate::pubsub::topic::TopicHandle;
use crate::shared::Shared;

/// A cloneable handle to a node for internal tasks. Unlike `Running`, it neither keeps
/// the node running nor stops it on drop.
#[derive(Clone)]
pub struct NodeHandle(Arc<Shared>);

impl NodeHandle {
    pub fn new(shared: &Arc<Shared>) -> Self {
        Self(Arc::clone(shared))
    }

    pub fn topic(&self, name: &str) -> TopicHandle {
        TopicHandle::new(Arc::clone(&self.0), name)
    }

    pub const fn shared(&self) -> &Arc<Shared> {
        &self.0
    }
}

impl fmt::Debug for NodeHandle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("NodeHandle").field(&self.0.id()).finish()
    }
}

#[cfg(test)]
mod tests {
    use crate::error::PublishError;
    use crate::start::Settings;

    #[tokio::test]
    async fn a_handle_neither_stops_its_node_nor_keeps_it_running() {
        let node = Settings::default().start(|_, _| Ok(())).await.unwrap().run();
        let handle = node.handle();
        drop(handle.clone());
        handle.topic("news").flush().await.unwrap();
        let mut status = node.status.clone();
        drop(node);
        while status.changed().await.is_ok() {}
        assert!(matches!(handle.topic("news").publish("late").await, Err(PublishError::Closed)));
    }
}
