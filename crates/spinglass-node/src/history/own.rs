//! Reads this member's own messages back from its history.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::multicast::{Assembled, Assembler, Run};
use spinglass_core::{Message, StreamId};

use crate::delivery::event::Event;
use crate::delivery::item::QueueEntry;
use crate::delivery::order::take_number;
use crate::env;
use crate::history_log::Wants;
use crate::history_log::record::{Index, Record, Source};
use crate::runtime::flush::flush_topic;
use crate::shared::Shared;

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Waits until all messages that were published so far on some topics are in the history. `None`
/// if the node has stopped.
pub async fn flush(shared: &Shared, wants: Arc<Wants>) -> Option<()> {
    let mark = shared.inbox.mark();
    while !shared.inbox.has_passed(mark) {
        env::sleep(POLL_INTERVAL).await;
    }
    let topics = shared.inspect_task(move |task| {
        let is_wanted = |it: &_| task.node().topic_text(*it).is_none_or(|text| wants(*it, text));
        task.unsent_topics().filter(is_wanted).collect::<BTreeSet<_>>()
    });
    for topic in topics.await? {
        flush_topic(&shared.inbox, topic).await?;
    }
    Some(())
}

/// A message with the headers that it was published with.
#[derive(Debug)]
pub struct OwnMessage {
    /// The record in which it ends.
    pub index: Index,
    /// The name of its topic.
    pub topic: Arc<str>,
    /// Its content and its place in its stream.
    pub message: Message,
}

/// The next messages of a [`Reader`].
#[derive(Debug, Default)]
pub struct OwnPage {
    /// In the order of their sending.
    pub messages: Vec<OwnMessage>,
    /// How many the history no longer has. An unknown number counts as one.
    pub lost: u64,
}

/// Reads the messages on some topics that begin and end in a range of the history.
pub struct Reader<'a> {
    shared: &'a Shared,
    wants: &'a Wants,
    /// The range that is not listed yet.
    unlisted: Range<Index>,
    pages: VecDeque<Range<Index>>,
    /// The messages that are partly read, each with its next packet.
    open: BTreeMap<Source, (Assembler, u64)>,
}

impl std::fmt::Debug for Reader<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Reader").field("unlisted", &self.unlisted).finish_non_exhaustive()
    }
}

impl<'a> Reader<'a> {
    /// Creates a reader of the topics that `wants` selects.
    pub const fn new(shared: &'a Shared, range: Range<Index>, wants: &'a Wants) -> Self {
        Self { shared, wants, unlisted: range, pages: VecDeque::new(), open: BTreeMap::new() }
    }

    /// Returns `None` at the end.
    ///
    /// # Errors
    /// The disk fails. The call can be repeated.
    pub async fn next(&mut self) -> io::Result<Option<OwnPage>> {
        let history = &self.shared.history;
        while self.pages.is_empty() && !self.unlisted.is_empty() {
            let listing = history.list(self.unlisted.start, self.wants, &|_| 0).await?;
            let end = self.unlisted.end;
            let pages = listing.pages.into_iter().map(|page| page.start..page.end.min(end));
            self.pages.extend(pages.filter(|page| !page.is_empty()));
            self.unlisted.start = if listing.until >= listing.end { end } else { listing.until };
        }
        let Some(range) = self.pages.front().cloned() else { return Ok(None) };
        let bodies = history.read(range, self.wants).await?;
        self.pages.pop_front();
        let mut page = OwnPage::default();
        for body in &bodies {
            match Record::parse(body) {
                Ok(Record::Run { index, source, name, run }) => {
                    let topic = Arc::<str>::from(name);
                    for message in self.assemble(source, &run, &mut page.lost) {
                        page.messages.push(OwnMessage {
                            index,
                            topic: Arc::clone(&topic),
                            message,
                        });
                    }
                }
                Ok(Record::Evicted { span, .. }) => {
                    page.lost += span.messages.map_or(1, |numbers| numbers.end - numbers.start);
                }
                Ok(Record::Forgotten(_)) | Err(_) => page.lost += 1,
            }
        }
        Ok(Some(page))
    }

    /// The messages that end in a run.
    fn assemble(&mut self, source: Source, run: &Run, lost: &mut u64) -> Vec<Message> {
        let Source { incarnation, topic } = source;
        let stream = StreamId { topic, sender: self.shared.id(), incarnation };
        let open = self.open.remove(&source).filter(|(_, next)| *next == run.first);
        let mut assembler = open.map_or_default(|(assembler, _)| assembler);
        let mut messages = Vec::new();
        let pushed = assembler.push_recorded(stream, run, |assembled| {
            let mut delivery = match assembled {
                Assembled::One(whole) => Event::Message(whole.of(stream)).into(),
                Assembled::Batch(batch) => QueueEntry::Batch(batch),
            };
            take_number(&mut delivery);
            for event in delivery.into_events() {
                if let Event::Message(message) = event {
                    messages.push(message);
                }
            }
        });
        *lost += u64::from(pushed.is_err());
        if assembler.open_since().is_some() {
            self.open.insert(source, (assembler, run.end()));
        }
        messages
    }
}
