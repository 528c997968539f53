//! An item and its publisher, as readers see them.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass_core::MemberId;
use spinglass_core::table::Row;

use super::record::Record;

/// The identity of the member that wrote an item.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Publisher {
    /// The id of the member that wrote the item, derived from its signing key.
    pub id: MemberId,
    /// The publisher's name. Without certificates, any member can claim any name.
    pub name: String,
    /// The SPIFFE ID in its certificate, if the fleet uses certificates.
    pub certified: Option<String>,
}

/// One version of an expiring keyed record that only its publisher can change. It is cheap to
/// clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    pub(super) topic: Arc<str>,
    pub(super) publisher: Arc<Publisher>,
    pub(super) record: Arc<Record>,
}

impl Item {
    /// The name of the topic on which the item was published.
    #[must_use]
    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// The item's key, which is unique per topic and publisher.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.record.key
    }

    /// The member that wrote the item, and the only one that can change it.
    #[must_use]
    pub fn publisher(&self) -> &Publisher {
        &self.publisher
    }

    /// Decodes the named values that conditions refer to: the headers given to `put`.
    #[must_use]
    pub fn fields(&self) -> Row {
        self.record.fields()
    }

    /// The item's application-defined payload bytes.
    #[must_use]
    pub fn payload(&self) -> &[u8] {
        self.record.payload()
    }

    /// When this version was written, by the publisher's skew-corrected wall clock.
    #[must_use]
    pub fn updated(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(self.record.header.written_ms)
    }

    /// When the item expires. Compare it with [`Items::now`](super::Items::now).
    #[must_use]
    pub fn expires(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(self.record.header.expires_ms)
    }

    /// Identifies an item by its topic, key and publisher.
    pub(super) fn id(&self) -> (&str, &str, MemberId) {
        (&self.topic, &self.record.key, self.publisher.id)
    }
}

/// A change to the item index: a new or updated item if `is_live`, otherwise the last version of a
/// removed one.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) item: Item,
    pub(super) is_live: bool,
}
