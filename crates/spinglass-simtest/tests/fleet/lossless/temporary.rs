//! A publisher whose history ends with it leaves no loss unreported.

use spinglass::env::{sleep, timeout};
use spinglass::{Event, Node, Unsent, Wanted};
use spinglass_agent::bookmark::{Bookmark, now_ms};

use super::{Fleet, S, Setup};

const PUBLISHER: usize = 2;
const SETUP: Setup = Setup { temporary: Some(PUBLISHER), ..Setup::new(3, 3) };

/// The result of one connection of a client.
#[derive(Debug)]
struct Read {
    bookmark: String,
    messages: usize,
    gaps: usize,
}

/// Reads up to `limit` messages from a bookmark on, as a handler does.
async fn read(node: &Node, bookmark: String, limit: usize) -> Read {
    let mut bookmark = Bookmark::parse(&bookmark).unwrap();
    let mut events = node.topic("orders").subscribe_to(bookmark.resume(Wanted::live(), now_ms()));
    let (mut messages, mut gaps) = (0, 0);
    while let Some(Some(event)) = timeout(30 * S, events.next()).await {
        if messages < limit && bookmark.advance(&event, now_ms()) {
            messages += usize::from(matches!(event, Event::Message(_)));
            gaps += usize::from(matches!(event, Event::Gap(_)));
        }
    }
    Read { bookmark: bookmark.to_string(), messages, gaps }
}

impl Fleet {
    async fn close_publisher(&mut self) -> Result<(), Unsent> {
        let closed = self.on(PUBLISHER, async |node| node.leave_after_readers(5 * S).await).await;
        self.kill(PUBLISHER);
        closed
    }
}

#[test]
fn a_client_that_resumes_gets_one_gap_for_the_queue_that_a_crash_took() {
    // The first case has no position in the stream, and the second has one in its last packet.
    for (count, limit) in [(20, 0), (20, 19), (2000, 100), (20, 20), (2000, 2000)] {
        SETUP.run(async move |fleet| {
            let start = fleet.on(1, async |_| Bookmark::new(now_ms()).to_string()).await;
            let reading = fleet.spawn(1, async move |node| read(node, start, limit).await);
            sleep(15 * S).await;
            fleet.burst(PUBLISHER, count).await;
            fleet.close_publisher().await.unwrap();
            let mut last = reading.await.unwrap();
            assert_eq!((last.messages, last.gaps), (limit, 0));
            for gaps in [usize::from(limit < count), 0] {
                fleet.power_off(1);
                fleet.start(1).await;
                last = fleet.on(1, async |node| read(node, last.bookmark, usize::MAX).await).await;
                assert_eq!((last.messages, last.gaps), (0, gaps), "{limit} of {count}");
            }
        });
    }
}

#[test]
fn a_close_fails_if_no_subscriber_was_within_reach() {
    for side in [&[1][..], &[PUBLISHER]] {
        for seconds in [3, 60] {
            SETUP.run(async move |fleet| {
                fleet.subscribe([1]).await;
                fleet.talk(&[PUBLISHER], S).await;
                fleet.cut_off(side);
                fleet.talk(&[PUBLISHER], seconds * S).await;
                assert!(fleet.close_publisher().await.is_err(), "{side:?} for {seconds} s");
            });
        }
    }
}

#[test]
fn a_close_waits_for_a_subscriber_that_returns_meanwhile() {
    SETUP.run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.talk(&[PUBLISHER], S).await;
        fleet.cut_off(&[1]);
        fleet.talk(&[PUBLISHER], 3 * S).await;
        let closed = fleet.spawn(PUBLISHER, async |node| node.leave_after_readers(5 * S).await);
        sleep(S).await;
        fleet.heal();
        closed.await.unwrap().unwrap();
        fleet.complete(&[1]).await;
    });
}

#[test]
fn a_dead_subscriber_beside_a_sound_one_does_not_fail_a_close() {
    SETUP.run(async |fleet| {
        fleet.subscribe([0, 1]).await;
        fleet.kill(1);
        fleet.talk(&[PUBLISHER], 3 * S).await;
        fleet.close_publisher().await.unwrap();
        fleet.complete(&[0]).await;
    });
}
