//! An item and its publisher, as readers see them.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass_core::MemberId;
use spinglass_core::table::Row;

use super::record::Record;

/// The member that has put an item.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Publisher {
    /// The publisher's member id.
    pub id: MemberId,
    /// The publisher's name. Without certificates, any member can claim any name.
    pub name: String,
    /// The SPIFFE ID in its certificate, if the fleet uses certificates.
    pub certified: Option<String>,
}

/// One version of an item. It is cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    pub(super) topic: Arc<str>,
    pub(super) publisher: Arc<Publisher>,
    pub(super) record: Arc<Record>,
}

/// Identifies an item by its topic, key and publisher.
pub(super) type ItemId = (Arc<str>, Arc<str>, MemberId);

impl Item {
    /// The topic.
    #[must_use]
    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// The key. Each publisher has keys of its own.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.record.key
    }

    /// The publisher.
    #[must_use]
    pub fn publisher(&self) -> &Publisher {
        &self.publisher
    }

    /// Decodes the named values that conditions refer to: the headers given to `put`.
    #[must_use]
    pub fn fields(&self) -> Row {
        self.record.fields()
    }

    /// The opaque content.
    #[must_use]
    pub fn payload(&self) -> &[u8] {
        self.record.payload()
    }

    /// When the item was put, by its publisher's corrected clock.
    #[must_use]
    pub fn updated(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(self.record.header.written_ms)
    }

    /// When the item expires. Compare it with [`Items::now`](super::Items::now).
    #[must_use]
    pub fn expires(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(self.record.header.expires_ms)
    }

    pub(super) fn id(&self) -> ItemId {
        (Arc::clone(&self.topic), Arc::clone(&self.record.key), self.publisher.id)
    }
}

/// An item that has appeared or changed, or else the last version of one that is gone.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) item: Item,
    pub(super) is_live: bool,
}
