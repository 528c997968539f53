//! Turns the level's messages into frames.
//!
//! The leader is an ordinary subscriber, so publishers keep their messages for it, and wait for it
//! once their histories are full. A new leader resumes each stream where the log ends.

use std::time::Duration;

use spinglass_core::multicast::HistoryKind;
use spinglass_core::table::Value;
use spinglass_core::{Message, Pattern, StreamId};
use spinglass_node::delivery::counter_header::{self, JOURNAL_HEADER};
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::names::Names;
use spinglass_node::delivery::options::Wanted;
use spinglass_node::env;
use spinglass_node::pubsub::groups::Groups;

use super::tail::Tail;
use super::{Leader, TICK};
use crate::entry::{Entry, Mark, Place, StreamKey, journal_tag};
use crate::error::put;
use crate::log::frame::Kind;
use crate::state::{Forgotten, HISTORY_REACH_MS};

/// A leader's clock may differ from the founder's by this much.
const CLOCK_MARGIN_MS: u64 = 10_000;
/// A frame ends at this size, unless it has one large message.
const BATCH_BYTES_MAX: usize = 256 << 10;

/// The times before which the messages of unknown streams stay out of the journal.
#[derive(Debug)]
struct Floors {
    journal: [u8; 4],
    /// The journal's creation, if the subscription reaches back further.
    created_ms: u64,
    forgotten: Forgotten,
}

impl Floors {
    fn exclude(&self, stream: &StreamKey, place: &Place, mark: Option<&Mark>) -> bool {
        let is_addressed = mark.is_some_and(|mark| mark.journal == self.journal);
        self.forgotten.get(&stream.sender).is_some_and(|last_ms| place.unix_ms <= *last_ms)
            || !is_addressed && place.unix_ms < self.created_ms
    }
}

impl Leader {
    /// Ends only with the subscription.
    pub(super) async fn ingest(&self) {
        // A leader that cannot commit would only hold publishers back.
        self.until(|tail| tail.is_serving().then_some(())).await;
        let (pattern, wanted, floors) = self.resume();
        let Ok(pattern) = Pattern::new(&pattern) else { return };
        let shared = self.link().shared();
        let mut subscription = Groups::new(shared.clone(), pattern).subscribe_to(wanted);
        let (progress, mut events) = (subscription.read_progress(), Vec::new());
        while subscription.next_batch(&mut events).await > 0 {
            while env::timeout(TICK, self.until(|it| it.admits().then_some(()))).await.is_none() {
                // Publishers wait for a journal that is slow, but not for one that is down.
                if self.tail().blocking_reader().is_some() {
                    progress.note();
                }
            }
            self.append(|tail, now_ms| {
                let mut batch = Batch::new(tail, &shared.names, now_ms);
                for event in events.drain(..) {
                    batch.add(event, &floors);
                }
                batch.finish();
            });
        }
    }

    fn resume(&self) -> (String, Wanted, Floors) {
        let tail = self.tail();
        let (descriptor, state) = (tail.descriptor(), tail.state());
        let is_founder = descriptor.version.epoch == 1;
        let margin_ms = if is_founder { 0 } else { CLOCK_MARGIN_MS };
        let from_ms = descriptor.created_ms.max(state.last_ms().saturating_sub(HISTORY_REACH_MS));
        let since = Duration::from_millis(self.now_ms().saturating_sub(from_ms) + margin_ms);
        let wanted = Wanted::live().with_own().with_journal_header().since(since);
        let floors = Floors {
            journal: journal_tag(descriptor.id),
            created_ms: if is_founder { 0 } else { descriptor.created_ms },
            forgotten: state.streams().forgotten().clone(),
        };
        (descriptor.pattern(), wanted.after(state.streams().resume_points()), floors)
    }
}

/// A frame under construction. The state includes each of its entries at once.
struct Batch<'a> {
    tail: &'a mut Tail,
    names: &'a Names,
    now_ms: u64,
    content: Vec<u8>,
    stream: Option<StreamId>,
}

impl<'a> Batch<'a> {
    fn new(tail: &'a mut Tail, names: &'a Names, now_ms: u64) -> Self {
        let now_ms = now_ms.max(tail.state().last_ms());
        Self { tail, names, now_ms, content: Vec::new(), stream: None }
    }

    fn add(&mut self, event: Event, floors: &Floors) {
        match event {
            Event::Message(message) => self.add_message(message, floors),
            Event::Gap(gap) => {
                let last = gap.from.0.saturating_add(gap.packets.saturating_sub(1));
                let streams = self.tail.state().streams();
                // A gap that names no packet stands for all of a publisher's history.
                if gap.from.0 == 0 || !streams.has_packet(&StreamKey::of(&gap.stream), last) {
                    self.add_gap(gap.stream, Some(last).filter(|it| *it > 0), gap.messages);
                }
            }
            Event::Lagged(lagged) => {
                let messages = (lagged.gap_packets == 0).then_some(lagged.messages);
                self.add_gap(lagged.stream, None, messages);
            }
            _ => (),
        }
    }

    fn add_message(&mut self, mut message: Message, floors: &Floors) {
        let mark = match counter_header::take(&mut message.headers, JOURNAL_HEADER) {
            Some(Value::Bytes(bytes)) => postcard::from_bytes::<Mark>(&bytes).ok(),
            _ => None,
        };
        let stamp = message.stamp.filter(|stamp| stamp.history() != HistoryKind::None);
        let place = Place {
            first_packet: message.first.0,
            last_packet: message.last.0,
            number: stamp.and_then(|stamp| stamp.number()),
            unix_ms: message.published_ms().unwrap_or(self.now_ms),
        };
        let key = StreamKey::of(&message.stream);
        let is_known = self.tail.state().streams().has_message(&key, &place);
        if is_known.unwrap_or_else(|| floors.exclude(&key, &place, mark.as_ref())) {
            return;
        }
        if self.content.len() + message.payload.len() > BATCH_BYTES_MAX {
            self.finish();
        }
        self.enter(message.stream);
        let state = self.tail.state();
        let original = mark.and_then(|mark| state.ids().offset_of(&mark.id?));
        if let Some((original, mark)) = original.zip(mark) {
            return self.push(&Entry::Repeat { original, place, mark });
        }
        let header_bytes =
            if message.headers.is_empty() { 0 } else { message.headers.encoded_bytes() };
        self.push(&Entry::Message {
            offset: state.next_offset(),
            place,
            mark,
            header_bytes: header_bytes as u32,
            payload_bytes: message.payload.len() as u32,
        });
        if header_bytes > 0 {
            message.headers.encode(&mut self.content);
        }
        self.content.extend_from_slice(&message.payload);
    }

    fn add_gap(&mut self, stream: StreamId, last_packet: Option<u64>, messages: Option<u64>) {
        self.enter(stream);
        let offset = self.tail.state().next_offset();
        self.push(&Entry::Gap { offset, last_packet, messages });
    }

    /// Adds the entries that must precede one of this stream.
    fn enter(&mut self, stream: StreamId) {
        if self.content.is_empty() {
            self.push(&Entry::Time(self.now_ms));
        }
        if self.stream.replace(stream) != Some(stream) {
            let topic = self.names.text(stream.topic.plain()).unwrap_or_default();
            self.push(&Entry::Stream { key: StreamKey::of(&stream), topic: &topic });
        }
    }

    fn push(&mut self, entry: &Entry<'_>) {
        put(entry, &mut self.content);
        let lsn = self.tail.end();
        self.tail.state_mut().apply(entry, lsn);
    }

    fn finish(&mut self) {
        if !self.content.is_empty() {
            self.tail.append_applied(Kind::Batch, &self.content, self.now_ms);
            self.content.clear();
            self.stream = None;
        }
    }
}
