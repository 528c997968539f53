//! A reader of a journal, and the condition of journals.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use pyo3::prelude::*;
use spinglass::{Acknowledger, JournalEvent, JournalReader, JournalStatus};

use crate::call::Call;
use crate::error::Result;
use crate::runtime::{Runtime, Tied};
use crate::stream::SharedSource;
use crate::value::{Fields, Payload};

/// The fields of `Message` in `_records.py`.
type MessageFields = (Payload, Fields, String, String, u64, f64, u64);
/// The fields of `Loss`.
type LossFields = (String, String, u64, Option<u64>, Option<String>, u64);

#[derive(IntoPyObject)]
enum EventFields {
    Message(&'static str, MessageFields),
    Loss(&'static str, LossFields),
}

struct Reader {
    events: JournalReader,
    filter: String,
    /// The messages lost since the last one. A gap of unknown size counts as one.
    missed: u64,
}

impl Reader {
    async fn message(&mut self) -> Result<MessageFields> {
        loop {
            if let EventFields::Message(_, message) = self.event().await? {
                return Ok(message);
            }
        }
    }

    async fn event(&mut self) -> Result<EventFields> {
        loop {
            match self.events.next().await? {
                JournalEvent::Message(it) => {
                    let (topic, sender) = (it.topic.to_string(), it.publisher.to_string());
                    let (missed, time) =
                        (std::mem::take(&mut self.missed), it.published_ms as f64 / 1000.0);
                    let fields = (
                        Payload(it.payload),
                        Fields(it.headers),
                        topic,
                        sender,
                        missed,
                        time,
                        it.offset,
                    );
                    return Ok(EventFields::Message("Message", fields));
                }
                JournalEvent::Gap(gap) => {
                    self.missed = self.missed.saturating_add(gap.messages.unwrap_or(1));
                    let topic = gap.topic.as_deref().unwrap_or(&self.filter).into();
                    let sender = gap.publisher.map(|it| it.to_string()).unwrap_or_default();
                    return Ok(EventFields::Loss(
                        "Loss",
                        (topic, sender, 0, gap.messages, None, gap.offset),
                    ));
                }
                _ => (),
            }
        }
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct JournalSubscription {
    reader: SharedSource<Reader>,
    acknowledger: Tied<Acknowledger>,
}

impl JournalSubscription {
    pub(crate) fn new(runtime: &Arc<Runtime>, events: JournalReader, filter: String) -> Self {
        let acknowledger = runtime.tie(events.acknowledger());
        Self {
            reader: SharedSource::new(runtime, Reader { events, filter, missed: 0 }),
            acknowledger,
        }
    }
}

#[pymethods]
impl JournalSubscription {
    /// Returns a message that has already arrived, if any.
    fn try_message(&self) -> Result<Option<MessageFields>> {
        let mut context = Context::from_waker(Waker::noop());
        let message =
            self.reader.try_read(|reader| match pin!(reader.message()).poll(&mut context) {
                Poll::Ready(message) => Some(message),
                Poll::Pending => None,
            });
        message?.transpose()
    }

    fn message(&self) -> Result<Call> {
        self.reader.read(|mut reader| async move { reader.message().await })
    }

    fn event(&self) -> Result<Call> {
        self.reader.read(|mut reader| async move { reader.event().await })
    }

    fn ack(&self, offset: u64) -> Result<()> {
        self.acknowledger.with(|acknowledger| acknowledger.ack(offset))
    }

    fn commit(&self) -> Result<Call> {
        self.acknowledger.call(|acknowledger| async move { Ok(acknowledger.commit().await?) })
    }

    fn close(&self) {
        self.reader.close();
    }
}

/// The fields of `Journal` in `_records.py`, with those of each `JournalReader`.
type StatusFields =
    (String, bool, Vec<String>, u64, u64, u64, f64, Vec<(String, String, u64, u64)>);

pub(crate) fn status_fields(status: JournalStatus) -> StatusFields {
    let JournalStatus {
        level,
        is_available,
        holders,
        first_offset,
        next_offset,
        bytes,
        age,
        cursors,
        ..
    } = status;
    let holders = holders.into_iter().map(|holder| holder.name).collect();
    let readers =
        cursors.into_iter().map(|it| (it.name, it.filter, it.next_offset, it.lag)).collect();
    (level, is_available, holders, first_offset, next_offset, bytes, age.as_secs_f64(), readers)
}
