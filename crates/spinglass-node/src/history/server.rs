//! Serves this member's history, and starts the reading of others'.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::{Instant, MemberId, Node as CoreNode, StreamId};
use tokio::sync::mpsc;

use super::wire::{Page, Query, Run};
use super::{SERVICE, client};
use crate::connection::{Incoming, Priority, UNRESTRICTED};
use crate::delivery::past::{Read, Topics, stream_key};
use crate::delivery::subscription::SharedQueue;
use crate::delivery::topics::id_of;
use crate::env;
use crate::shared::Shared;

/// A page ends after this many bytes. Looking at a run counts as `VISIT_BYTES`.
pub(super) const PAGE_BYTES: usize = 256 << 10;
const VISIT_BYTES: usize = 64;
/// Bytes served per second with spare capacity, and while this member's own messages wait.
const SPARE_RATE: u32 = 80 << 20;
const BUSY_RATE: u32 = 640 << 10;

/// Runs until the node stops.
pub(crate) async fn run(
    shared: Arc<Shared>,
    mut reads: mpsc::UnboundedReceiver<(SharedQueue, Read)>,
) {
    let mut calls = shared.connections.listen(id_of(SERVICE), UNRESTRICTED);
    let serve = async {
        while let Some(Incoming { caller, request, responder }) = calls.recv().await {
            let Ok(query) = Query::parse(&request) else { continue };
            let read = shared.act(move |driver, now| {
                let (node, (page, cost)) =
                    (driver.node(), page(driver.node(), caller, &query, now.monotonic));
                (page.encode(), cost, if node.is_held_back() { BUSY_RATE } else { SPARE_RATE })
            });
            let Some((page, cost, rate)) = read.await else { return };
            responder.respond(Priority::Normal, page.into());
            env::sleep(Duration::from_secs(cost as u64) / rate).await;
        }
    };
    let read = async {
        while let Some((queue, read)) = reads.recv().await {
            env::spawn(client::read(Arc::clone(&shared), queue, read));
        }
    };
    tokio::join!(serve, read);
}

/// Reads a page of the topics that `reader` may subscribe to. Returns it with its cost in bytes.
pub(super) fn page(
    node: &CoreNode,
    reader: MemberId,
    query: &Query,
    now: Instant,
) -> (Page, usize) {
    let (sender, incarnation) = (node.id(), node.incarnation());
    // Runs of one instant follow each other by a nanosecond.
    let latest = (now + Duration::from_millis(1)).as_nanos();
    let (start, end, now) = (query.cursor.start, query.cursor.end.min(latest), now.as_nanos());
    let positions: BTreeMap<u64, u64> = query.positions.iter().copied().collect();
    let (mut runs, mut cost, mut next) = (Vec::new(), VISIT_BYTES, start);
    let mut sent = node.history(Instant::from_nanos(start)).take_while(|it| it.at.as_nanos() < end);
    while cost < PAGE_BYTES {
        let Some(run) = sent.next() else {
            return (Page { incarnation, now, cursor: next..next, runs }, cost);
        };
        (cost, next) = (cost + VISIT_BYTES, run.at.as_nanos() + 1);
        let Some(text) = run.text else { continue };
        let name = match &query.topics {
            Topics::One(topic) if *topic == run.topic.plain() => "",
            Topics::Matching(pattern) if pattern.matches(text) => text,
            _ => continue,
        };
        let stream = StreamId { topic: run.topic, sender, incarnation };
        let first = || positions.get(&stream_key(&stream));
        if (positions.is_empty() || first().is_none_or(|first| *first < run.packets.end))
            && node.allows(reader, &Action::Subscribe(text)) == Some(true)
        {
            let contents: Vec<_> = run.contents().collect();
            cost += name.len() + contents.iter().map(|(_, it)| it.len()).sum::<usize>();
            runs.push(Run { topic: run.topic, text: name.into(), packets: run.packets, contents });
        }
    }
    (Page { incarnation, now, cursor: next..end, runs }, cost)
}
