//! Reads one publisher's history into one subscription.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::multicast::{Assembler, Whole};
use spinglass_core::rules::Action;
use spinglass_core::{Draft, Gap, Incarnation, MemberId, Message, Sequence, StreamId, TopicId};

use super::SERVICE;
use super::server::{self, PAGE_BYTES};
use super::wire::{POSITIONS_MAX, Page, Query, Run};
use crate::connection::{CallError, Priority, Request, UNRESTRICTED};
use crate::delivery::event::Event;
use crate::delivery::item::Named;
use crate::delivery::past::{OUTAGE_MAX, Read, Topics};
use crate::delivery::subscription::SharedQueue;
use crate::delivery::topics::id_of;
use crate::env::{self, Instant};
use crate::shared::Shared;

/// The time without progress that a call may take, beside its path's timeouts.
const CALL_PATIENCE: Duration = Duration::from_secs(1);
/// Failed calls after which a publisher is given up, unless it was known to run. The pause between
/// calls doubles as often.
const ATTEMPTS_UNANSWERED: u32 = 3;
/// Reads without a new packet after which a partly sent message is given up.
const ATTEMPTS_UNFINISHED: u32 = 8;
const PAUSE: Duration = Duration::from_millis(250);
/// How often a full queue is looked at.
const ROOM_CHECK: Duration = Duration::from_millis(5);
/// Maximum number of topics read from one publisher: twice as many as the default history holds.
const TOPICS_MAX: usize = 1 << 17;

struct Reader {
    shared: Arc<Shared>,
    queue: SharedQueue,
    publisher: MemberId,
    /// The publisher's run, once it has answered.
    incarnation: Option<Incarnation>,
    /// Each topic's next packet, and the part of a message before it.
    topics: BTreeMap<TopicId, (u64, Assembler)>,
}

/// Reads a history to its present end. If that fails, the subscription gets a gap.
pub(super) async fn read(
    shared: Arc<Shared>,
    queue: SharedQueue,
    Read { publisher, is_owed }: Read,
) {
    let Some(topics) = queue.topics().cloned() else { return };
    let mut reader = Reader { shared, queue, publisher, incarnation: None, topics: [].into() };
    if reader.read(&topics).await.is_none() && (is_owed || reader.incarnation.is_some()) {
        let topic = match topics {
            Topics::One(topic) => topic,
            Topics::Matching(pattern) => id_of(pattern.as_str()),
        };
        let stream = StreamId { topic, sender: publisher, incarnation: Incarnation(0) };
        let gap = Event::Gap(Gap::new(stream, Sequence(0), 1));
        reader.queue.extend_past([Named { delivery: gap.into(), name: None }].into_iter());
    }
    let read_until = reader.topics.iter().map(|(topic, (next, _))| (reader.stream(*topic), *next));
    reader.queue.finish_past(publisher, read_until.collect());
}

impl Reader {
    fn stream(&self, topic: TopicId) -> StreamId {
        StreamId {
            topic,
            sender: self.publisher,
            incarnation: self.incarnation.unwrap_or_default(),
        }
    }

    async fn read(&mut self, topics: &Topics) -> Option<()> {
        let newest = self.queue.wanted().positions.iter().rev().take(POSITIONS_MAX);
        let positions = newest.map(|(key, position)| (*key, position.first)).collect();
        let mut query = Query { cursor: 0..0, topics: topics.clone(), positions: Vec::new() };
        // An empty page shows the publisher's clock, however long the request has taken.
        let Page { incarnation, now, .. } = self.fetch(&query).await?;
        let reach = u64::try_from(self.queue.reach().as_nanos()).unwrap_or(u64::MAX);
        (query.cursor, query.positions) = (now.saturating_sub(reach)..u64::MAX, positions);
        self.incarnation = Some(incarnation);
        self.read_pages(&mut query).await?;
        // Live delivery may have missed the start of a message that is still being sent.
        let open = |it: &Self| {
            let topics = it.topics.iter();
            topics
                .filter_map(|(topic, (_, it))| Some((*topic, it.open_since()?)))
                .collect::<Vec<_>>()
        };
        let (mut unfinished, mut attempt) = (open(self), 0);
        while !unfinished.is_empty() {
            let before = query.cursor.start;
            query.cursor.end = u64::MAX;
            self.read_pages(&mut query).await?;
            let now = open(self);
            unfinished.retain(|message| now.binary_search(message).is_ok());
            attempt = if query.cursor.start > before { 0 } else { attempt + 1 };
            (attempt < ATTEMPTS_UNFINISHED).then_some(())?;
            env::sleep(PAUSE * (1 << attempt) * u32::from(!unfinished.is_empty())).await;
        }
        Some(())
    }

    async fn read_pages(&mut self, query: &mut Query) -> Option<()> {
        loop {
            let Page { incarnation, cursor, runs, .. } = self.fetch(query).await?;
            let is_next = cursor.start > query.cursor.start || cursor.is_empty();
            (self.incarnation == Some(incarnation) && is_next).then_some(())?;
            let (began, mut items) = (Instant::now(), Vec::new());
            for (run, text) in self.allowed(runs, &query.topics).await? {
                self.assemble(run, text, &mut items)?;
            }
            let mut items = items.into_iter().peekable();
            while items.peek().is_some() {
                match self.queue.room()? {
                    0 => env::sleep(ROOM_CHECK).await,
                    room => self.queue.extend_past(items.by_ref().take(room)),
                }
            }
            // A message's predecessor is at most a send queue behind it.
            self.queue.release(self.publisher, began.elapsed() + Duration::from_nanos(1));
            query.cursor = cursor;
            if query.cursor.is_empty() {
                return Some(());
            }
        }
    }

    async fn fetch(&self, query: &Query) -> Option<Page> {
        let (shared, to) = (&self.shared, self.publisher);
        let began = Instant::now();
        // An outage looks like a crash, but a gap is final.
        let is_awaited = || {
            (self.incarnation.is_some() || self.queue.has_offered(to))
                && began.elapsed() < OUTAGE_MAX
        };
        for attempt in (0..).take_while(|it| *it < ATTEMPTS_UNANSWERED || is_awaited()) {
            if self.queue.is_closed() || shared.inspect(move |node| node.has_just_left(to)).await? {
                break;
            }
            if to == shared.id() {
                let query = query.clone();
                return shared
                    .act(move |it, now| server::page(it.node(), to, &query, now.monotonic).0)
                    .await;
            }
            let request = Request {
                to,
                service: id_of(SERVICE),
                answer_topic: UNRESTRICTED.into(),
                priority: Priority::Normal,
                body: query.encode().into(),
                // Its last run may be a whole burst.
                answer_bytes_max: 4 * PAGE_BYTES,
            };
            match Arc::clone(&shared.connections).fetch(request, CALL_PATIENCE).await {
                Ok(answer) => return Page::parse(&answer).ok(),
                // The publisher serves no history.
                Err(CallError::Refused) if self.incarnation.is_none() => return None,
                Err(_) => env::sleep(PAUSE * (1 << attempt.min(ATTEMPTS_UNANSWERED))).await,
            }
        }
        None
    }

    /// The runs that belong to the subscription and that the rules allow, with their topics' names.
    async fn allowed(&self, runs: Vec<Run>, topics: &Topics) -> Option<Vec<(Run, Arc<str>)>> {
        let named = |run: Run| {
            let text = match topics {
                Topics::One(topic) => self.shared.names.text(*topic)?,
                Topics::Matching(it) => it.matches(&run.text).then(|| run.text.as_str().into())?,
            };
            let is_valid = id_of(&text) == run.topic.plain() && self.shared.may_subscribe(&text);
            is_valid.then_some((run, text))
        };
        let (mut runs, publisher) =
            (runs.into_iter().filter_map(named).collect::<Vec<_>>(), self.publisher);
        let allowed = self.shared.inspect(move |node| {
            runs.retain(|(_, text)| node.allows(publisher, &Action::Publish(text)) == Some(true));
            runs
        });
        allowed.await
    }

    fn assemble(&mut self, run: Run, text: Arc<str>, items: &mut Vec<Named>) -> Option<()> {
        let (Run { topic, packets, contents, .. }, stream) = (&run, self.stream(run.topic));
        let name = self.shared.names.known(topic.plain(), &text);
        let mut emit = |event: Event| {
            items.push(Named { delivery: event.into(), name: Some(name.clone()) });
        };
        (self.topics.len() < TOPICS_MAX).then_some(())?;
        let (next, assembler) =
            self.topics.entry(*topic).or_insert_with(|| (packets.start, Assembler::default()));
        (packets.start >= *next).then_some(())?;
        let lost_until = if contents.is_empty() { packets.end } else { packets.start };
        if lost_until > *next {
            emit(Event::Gap(Gap::new(stream, Sequence(*next), lost_until - *next)));
            assembler.cut();
        }
        *next = packets.end;
        for (sequence, (first, content)) in packets.clone().zip(contents) {
            let message = |Whole { first, last, draft: Draft { headers, payload } }| {
                emit(Event::Message(Message::new(stream, first, last, Draft { headers, payload })));
            };
            assembler.push(Sequence(sequence), *first, content, message).ok()?;
        }
        Some(())
    }
}
