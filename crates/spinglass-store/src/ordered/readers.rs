//! The readers of an ordered group's events. Events reach them in batches, so that a run of
//! messages costs one wake.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use tokio::sync::mpsc;

use super::application::{OrderedEvent, fetch};

/// The maximum number of events queued for a subscriber; `BYTES_MAX` limits their size. Beyond
/// either, the subscriber is dropped, since it would miss events. One batch always fits.
const EVENTS_MAX: usize = 65_536;
const BYTES_MAX: usize = 256 << 20;

/// A batch of ordered events, and the total payload size of its messages in bytes.
type Batch = (Vec<OrderedEvent>, usize);

/// The local subscribers to which an ordered group's events are fanned out.
#[derive(Debug, Default)]
pub(super) struct Readers(Vec<Reader>);

#[derive(Debug)]
struct Reader {
    /// The channel of event batches to this subscriber. The counters in `waiting` enforce its size
    /// limit.
    batches: mpsc::UnboundedSender<Batch>,
    waiting: Arc<Waiting>,
}

/// Counters of the events and payload bytes queued for one subscriber, used to detect that it is
/// too slow.
#[derive(Debug, Default)]
struct Waiting {
    events: AtomicUsize,
    bytes: AtomicUsize,
}

/// The events of an ordered group, from the moment of the subscription on.
#[derive(Debug)]
pub struct OrderedEvents {
    batches: mpsc::UnboundedReceiver<Batch>,
    waiting: Arc<Waiting>,
    taken: std::vec::IntoIter<OrderedEvent>,
}

impl OrderedEvents {
    /// The next event. `None` once this member has left the group, or after
    /// [`Overrun`](OrderedEvent::Overrun).
    pub async fn next(&mut self) -> Option<OrderedEvent> {
        self.await_events().await;
        self.taken.next()
    }

    /// Waits for events, appends all available ones to `events`, and returns their count, or 0 once
    /// the stream has ended. For many small messages this is cheaper than [`next`](Self::next).
    pub async fn next_batch(&mut self, events: &mut Vec<OrderedEvent>) -> usize {
        let before = events.len();
        self.await_events().await;
        events.extend(&mut self.taken);
        while let Ok(batch) = self.batches.try_recv() {
            events.append(&mut self.waiting.take(batch));
        }
        events.len() - before
    }

    /// Waits until at least one event is in the local buffer, or the stream has ended.
    async fn await_events(&mut self) {
        while self.taken.as_slice().is_empty()
            && let Some(batch) = self.batches.recv().await
        {
            self.taken = self.waiting.take(batch).into_iter();
        }
    }
}

const fn payload(event: &OrderedEvent) -> Option<&Bytes> {
    if let OrderedEvent::Message(message) = event { Some(&message.payload) } else { None }
}

impl Waiting {
    fn take(&self, (events, bytes): Batch) -> Vec<OrderedEvent> {
        self.events.fetch_sub(events.len(), Ordering::Relaxed);
        self.bytes.fetch_sub(bytes, Ordering::Relaxed);
        fetch(events.iter().filter_map(payload));
        events
    }
}

impl Reader {
    /// Queues a batch for this subscriber, or an `Overrun` event if its queue is full. Returns
    /// whether the subscriber remains active.
    fn dispatch(&self, (events, bytes): Batch) -> bool {
        let Waiting { events: all_events, bytes: all_bytes } = &*self.waiting;
        let (waiting, waiting_bytes) =
            (all_events.load(Ordering::Relaxed), all_bytes.load(Ordering::Relaxed));
        let fits = waiting == 0
            || waiting + events.len() <= EVENTS_MAX && waiting_bytes + bytes <= BYTES_MAX;
        let batch = if fits { (events, bytes) } else { (vec![OrderedEvent::Overrun], 0) };
        all_events.fetch_add(batch.0.len(), Ordering::Relaxed);
        all_bytes.fetch_add(batch.1, Ordering::Relaxed);
        self.batches.send(batch).is_ok() && fits
    }
}

impl Readers {
    pub(super) fn add(&mut self) -> OrderedEvents {
        let (sender, batches) = mpsc::unbounded_channel();
        let waiting = Arc::new(Waiting::default());
        self.0.push(Reader { batches: sender, waiting: Arc::clone(&waiting) });
        OrderedEvents { batches, waiting, taken: Vec::new().into_iter() }
    }

    pub(super) fn dispatch(&mut self, event: OrderedEvent) {
        self.dispatch_all(vec![event]);
    }

    pub(super) fn dispatch_all(&mut self, mut events: Vec<OrderedEvent>) {
        let bytes = events.iter().filter_map(payload).map(Bytes::len).sum();
        let mut left = self.0.len();
        self.0.retain(|reader| {
            left -= 1;
            reader.dispatch((
                if left == 0 { std::mem::take(&mut events) } else { events.clone() },
                bytes,
            ))
        });
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::super::application::OrderedMessage;
    use super::*;

    #[tokio::test]
    async fn a_slow_subscriber_gets_an_overrun_event_and_its_stream_ends() {
        let mut readers = Readers::default();
        let (mut slow, mut gone) = (readers.add(), readers.add());
        gone.batches.close();
        for _ in 0..=EVENTS_MAX {
            readers.dispatch(OrderedEvent::Resumed);
        }
        assert!(readers.0.is_empty());
        for _ in 0..EVENTS_MAX {
            assert_eq!(slow.next().await, Some(OrderedEvent::Resumed));
        }
        assert_eq!(slow.next().await, Some(OrderedEvent::Overrun));
        assert_eq!((slow.next().await, gone.next().await), (None, None));
    }

    #[tokio::test]
    async fn large_messages_overflow_only_the_queue_of_the_subscriber_that_does_not_read() {
        let mut readers = Readers::default();
        let (mut slow, mut fast) = (readers.add(), readers.add());
        let (position, from, payload) =
            (Default::default(), Default::default(), Bytes::from(vec![0; BYTES_MAX / 16]));
        let message = OrderedEvent::Message(OrderedMessage { position, from, payload });
        let mut events = Vec::new();
        for _ in 0..20 {
            readers.dispatch_all(vec![message.clone(), OrderedEvent::Resumed]);
            assert_eq!(fast.next_batch(&mut events).await, 2);
        }
        events.clear();
        assert_eq!(slow.next_batch(&mut events).await, 2 * 16 + 1);
        assert_eq!(events.last(), Some(&OrderedEvent::Overrun));
        assert_eq!(slow.next_batch(&mut events).await, 0);
    }
}
