//! Items: keyed records that expire.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use pyo3::prelude::*;
use spinglass::items::{Item, ItemEvent, ItemWatch};

use crate::call::Call;
use crate::error::Result;
use crate::runtime::Tied;
use crate::stream::{Source, Stream};
use crate::value::{Content, Fields, Payload, Seconds, filter};

/// The tuple of field values from which Python builds an `Item` record (see `_records.py`).
type ItemFields = (Payload, Fields, String, String, String, f64, f64);

fn fields(item: &Item) -> ItemFields {
    let unix = |time: SystemTime| time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64();
    (
        Payload(Bytes::copy_from_slice(item.payload())),
        Fields(item.fields()),
        item.topic().into(),
        item.key().into(),
        item.publisher().id.to_string(),
        unix(item.updated()),
        unix(item.expires()),
    )
}

impl Source for ItemWatch {
    type Event = (&'static str, Option<ItemFields>);

    async fn read(&mut self) -> Result<Self::Event> {
        loop {
            return Ok(match self.next().await? {
                ItemEvent::Entered(item) => ("entered", Some(fields(&item))),
                ItemEvent::Changed(item) => ("changed", Some(fields(&item))),
                ItemEvent::Left(item) => ("left", Some(fields(&item))),
                ItemEvent::Synced { complete: true } => ("synced", None),
                ItemEvent::Synced { complete: false } => ("incomplete", None),
                _ => continue,
            });
        }
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Items(pub(crate) Tied<spinglass::items::Items>);

#[pymethods]
impl Items {
    fn put(&self, topic: String, key: String, content: Content, ttl: Seconds) -> Result<Call> {
        self.0.call(|items| async move { Ok(items.put(&topic, &key, content.0, ttl.0).await?) })
    }

    fn delete(&self, topic: String, key: String) -> Result<Call> {
        self.0.call(|items| async move { Ok(items.delete(&topic, &key).await?) })
    }

    fn query(&self, topics: String, condition: Option<&str>, timeout: Seconds) -> Result<Call> {
        let filter = filter(condition)?;
        self.0.call(|items| async move {
            let answer = items.query(&topics, filter.as_ref(), timeout.0).await?;
            Ok((answer.items.iter().map(fields).collect::<Vec<_>>(), answer.complete))
        })
    }

    fn watch(&self, topics: String, condition: Option<&str>) -> Result<Call> {
        let (filter, runtime) = (filter(condition)?, Arc::clone(&self.0.runtime));
        self.0.call(|items| async move {
            let watch = items.watch(&topics, filter).await?;
            Ok(Stream::new(&runtime, watch))
        })
    }
}
