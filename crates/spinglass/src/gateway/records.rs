//! A gateway's use of its member's history: the wait for writes, and records of its own.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::history::own::Reader;
pub use spinglass_node::history_log::record::Index;
use spinglass_node::runtime::flush::flush_topic;

use super::Gateway;
use crate::rpc::{Shared, Way};
use crate::{Durability, TopicId};

/// The queues that forwarded messages must leave before a crash cannot lose them.
#[derive(Debug, Default)]
pub struct Unconfirmed {
    /// The topics whose messages wait in the send queue.
    multicast: BTreeSet<TopicId>,
    has_jobs: bool,
}

impl Unconfirmed {
    pub(super) fn add(&mut self, way: Way, has_jobs: bool) {
        if let Way::Multicast(topic) = way {
            self.multicast.insert(topic);
        }
        self.has_jobs |= has_jobs;
    }
}

/// A gateway's own records in the history, under an internal topic that is never multicast.
#[derive(Debug, Clone)]
pub struct Records {
    shared: Arc<Shared>,
    topic: TopicId,
    name: Arc<str>,
}

/// One of those records.
#[derive(Debug)]
pub struct GatewayRecord {
    /// An index from which a read finds this record.
    pub from: Index,
    /// The time at which it was made.
    pub made: Index,
    /// Its content.
    pub bytes: Bytes,
}

impl Gateway {
    /// Returns the records under this internal topic.
    #[must_use]
    pub fn records(&self, topic: &str) -> Records {
        Records { shared: Arc::clone(&self.shared), topic: id_of(topic), name: topic.into() }
    }

    /// Waits until the forwarded messages and all records so far are safe. A member without a state
    /// file promises nothing.
    ///
    /// # Errors
    /// A text for the operator, if the disk fails or hangs. The writes are still tried.
    pub async fn confirm(
        &self,
        unconfirmed: Unconfirmed,
        durability: Durability,
    ) -> Result<(), String> {
        let Shared { node, rpc, .. } = &*self.shared;
        if !unconfirmed.multicast.is_empty() && node.history.is_durable() {
            // The publisher sends nothing more until this ends, so there is nothing to gather.
            node.act_detached(|driver, now| driver.on_answered(now));
            join_all(unconfirmed.multicast.iter().map(|topic| flush_topic(&node.inbox, *topic)))
                .await;
        }
        node.history.confirm(durability).await?;
        if unconfirmed.has_jobs {
            rpc.confirm().await?;
        }
        Ok(())
    }
}

impl Records {
    /// Adds a record of at most 16 MiB. Returns an index from which a read finds it.
    pub fn append(&self, bytes: Bytes) -> Index {
        self.shared.history.record_direct(self.topic, &self.name, bytes.into())
    }

    /// Whether the history keeps up with its records.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.shared.history.admits_direct()
    }

    /// No record precedes this index.
    #[must_use]
    pub fn oldest(&self) -> Index {
        self.shared.history.oldest()
    }

    /// The time since an index, by the machine's clock if the member has restarted since.
    #[must_use]
    pub fn age_of(&self, index: Index) -> Duration {
        Duration::from_nanos(self.shared.history.now().saturating_sub(index))
    }

    /// Passes the records from an index on to `take`, until that returns `false`.
    ///
    /// # Errors
    /// The disk fails, or has dropped records during the read.
    pub async fn read(
        &self,
        mut from: Index,
        mut take: impl FnMut(GatewayRecord) -> bool,
    ) -> io::Result<()> {
        let topic = self.topic;
        let wants = move |other: TopicId, _: &str| other == topic;
        let mut reader = Reader::new(&self.shared.node, from..Index::MAX, &wants);
        while let Some(page) = reader.next().await? {
            for own in page.messages {
                if !take(GatewayRecord { from, made: own.index, bytes: own.message.payload }) {
                    return Ok(());
                }
                // A long record begins before the index at which it ends.
                from = own.index + 1;
            }
        }
        Ok(())
    }
}
