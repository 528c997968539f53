//! Named readers, limits, and the commands of operators.

use std::time::Duration;

use spinglass::env::{sleep, timeout};
use spinglass::{Journal, JournalError, JournalEvent, JournalReader, JournalStart, Node};

use super::{ALL, LEVEL, S, Setup, finish};
use crate::links::NarrowLink;

const SHOP: usize = 3;
const SETUP: Setup = Setup::new(3, 3);

async fn ledger(journal: &Journal) -> JournalReader {
    journal.read_durable("ledger", ALL, JournalStart::Oldest).await.unwrap()
}

#[test]
fn a_second_reader_continues_a_name_and_the_first_is_refused() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..100).await;
        let first = fleet.spawn_on_journal(4, async |journal| {
            let mut reader = ledger(&journal).await;
            for _ in 0..60 {
                reader.next().await.unwrap();
            }
            reader.ack(40);
            sleep(20 * S).await;
            reader.ack(60);
            reader.commit().await
        });
        sleep(5 * S).await;
        let leader = fleet.holders().await[0];
        fleet.power_off(leader);
        let second = async |journal: Journal| ledger(&journal).await.next().await.unwrap().offset();
        assert_eq!(fleet.on_journal(5, second).await, 41);
        assert_eq!(finish(first).await, Err(JournalError::TakenOver("ledger".into())));
        let cursor = fleet.status().await.cursors.remove(0);
        assert_eq!((cursor.next_offset, cursor.lag), (41, 60));
    });
}

#[test]
fn a_reader_of_one_topic_passes_the_others_and_keeps_its_topic() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..13).await;
        let read = async |journal: Journal| {
            let read = |filter| journal.read_durable("refunds", filter, JournalStart::Oldest);
            let mut reader = read("sales/refund").await.unwrap();
            for _ in 0..2 {
                let event = reader.next().await.unwrap();
                reader.ack(event.offset());
            }
            assert!(timeout(5 * S, reader.next()).await.is_none());
            assert!(matches!(read(ALL).await, Err(JournalError::Conflict(_))));
            assert_eq!(journal.status().await.cursors[0].lag, 0);
            assert!(matches!(journal.ack("refunds", 14).await, Err(JournalError::Invalid(_))));
            assert!(journal.read(ALL, JournalStart::Offset(15)).await.is_err());
            assert_eq!(journal.forget("refunds").await, Ok(true));
            assert_eq!(reader.next().await, Err(JournalError::TakenOver("refunds".into())));
        };
        fleet.on_journal(4, read).await;
    });
}

#[test]
fn a_replay_begins_at_a_time_and_old_messages_go() {
    SETUP.run(async |fleet| {
        fleet.on_journal(SHOP, async |it| it.set_limits(None, Some(400 * S)).await.unwrap()).await;
        for start in [0, 10, 20] {
            fleet.publish(SHOP, start..start + 10).await;
            sleep(100 * S).await;
        }
        assert_eq!(fleet.replay(4, JournalStart::Since(250 * S)).await.numbers.len(), 20);
        sleep(170 * S).await;
        let replay = fleet.replay(4, JournalStart::Offset(1)).await;
        assert_eq!((replay.numbers.len(), replay.gaps[0].messages), (20, Some(10)));
        sleep(300 * S).await;
        assert_eq!(fleet.replay(4, JournalStart::Oldest).await.numbers.len(), 0);
    });
}

#[test]
fn a_full_journal_waits_for_a_slow_reader_and_not_for_an_absent_one() {
    Setup { message_bytes: 10_000, ..SETUP }.run(async |fleet| {
        fleet.on_journal(SHOP, async |it| it.set_limits(Some(1 << 20), None).await.unwrap()).await;
        let slow = fleet.spawn_on_journal(4, async |journal| {
            let mut reader = ledger(&journal).await;
            for _ in 0..1000 {
                let event = reader.next().await.unwrap();
                assert!(matches!(event, JournalEvent::Message(_)), "{event:?}");
                sleep(S / 10).await;
                reader.ack(event.offset());
            }
        });
        sleep(S).await;
        let published = fleet.begin_publishing(SHOP, 0..1000);
        sleep(30 * S).await;
        assert!(fleet.status().await.bytes < 3 << 20);
        finish(published).await;
        finish(slow).await;
        fleet.publish(SHOP, 1000..1500).await;
        sleep(5 * S).await;
        let returned = async |journal: Journal| ledger(&journal).await.next().await.unwrap();
        assert!(matches!(fleet.on_journal(4, returned).await, JournalEvent::Gap(_)));
        for holder in 0..3 {
            let size = |path| fleet.with_disk(holder, |disk| disk.read(path).unwrap().len());
            assert!(fleet.files(holder).iter().map(|it| size(it)).sum::<usize>() < 3 << 19);
        }
    });
}

async fn import(node: &Node, file: &[u8]) -> Result<(), JournalError> {
    let mut import = node.journals().import();
    for part in file.chunks(1000) {
        import.write(part).await?;
    }
    import.finish().await.map(drop)
}

#[test]
fn a_deleted_journal_comes_back_from_its_export_with_offsets_names_and_ids() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..300).await;
        let export = async |journal: Journal| {
            journal.read_durable("ledger", ALL, JournalStart::Offset(17)).await.unwrap();
            journal.set_limits(Some(5 << 20), None).await.unwrap();
            let (mut export, mut file) = (journal.export().await.unwrap(), Vec::new());
            while let Some(part) = export.next().await.unwrap() {
                file.extend(part);
            }
            file
        };
        let file = fleet.on_journal(4, export).await;
        let away = fleet.holders().await[2];
        fleet.kill(away);
        let restore = async move |node: &Node| {
            assert!(matches!(import(node, &file).await, Err(JournalError::Conflict(_))));
            node.journals().open(LEVEL).await.unwrap().delete().await.unwrap();
            let mut damaged = file.clone();
            damaged[500] ^= 1;
            for bad in [&file[..file.len() - 1], &file[..file.len() - 23], &damaged, b"{}", b""] {
                assert!(matches!(import(node, bad).await, Err(JournalError::Invalid(_))));
                assert!(node.journals().find(LEVEL).await.unwrap().is_none());
            }
            import(node, &file).await.unwrap();
        };
        finish(fleet.spawn(5, restore)).await;
        fleet.start(away).await;
        sleep(10 * S).await;
        fleet.publish(SHOP, 290..310).await;
        fleet.holders().await;
        fleet.expect(0..310).await;
        let status = fleet.status().await;
        assert_eq!((status.cursors[0].next_offset, status.limits.bytes), (17, 5 << 20));
        let metas = fleet.files(away).len() - fleet.segments(away).len();
        assert_eq!(metas, 1);
    });
}

#[test]
fn members_that_create_a_journal_at_once_get_the_same() {
    for seed in 0..4 {
        Setup { seed, ..SETUP }.run(async |fleet| {
            let all: Vec<_> = (0..6).map(|it| fleet.begin_publishing(it, [it as u64])).collect();
            for published in all {
                finish(published).await;
            }
            fleet.expect(0..6).await;
        });
    }
}

#[test]
fn no_holder_is_behind_a_narrow_link() {
    for narrow in 0..4 {
        Setup::new(4, 1).run(async move |fleet| {
            let (byte_time, busy_until) = (Duration::from_micros(2), Duration::ZERO);
            fleet.links.borrow_mut().narrow =
                Some(NarrowLink { machine: narrow, byte_time, busy_until });
            fleet.publish(4, 0..1).await;
            assert!(!fleet.holders().await.contains(&narrow), "{narrow}");
        });
    }
}

#[test]
fn idle_journals_cost_no_more_traffic_than_one() {
    SETUP.run(async |fleet| {
        let mut rates = Vec::new();
        for levels in [0..3, 3..100] {
            let create = async |node: &Node| {
                for level in levels {
                    let topic = format!("level{level}");
                    let journal = node.journals().open(&topic).await.unwrap();
                    journal.publish(&topic, "x").await.unwrap().await.unwrap();
                }
            };
            finish(fleet.spawn(SHOP, create)).await;
            sleep(200 * S).await;
            fleet.links.borrow_mut().bytes_sent.clear();
            sleep(120 * S).await;
            rates.push(fleet.links.borrow().bytes_sent.values().sum::<usize>() / 120);
        }
        println!("bytes a second: {rates:?}");
        assert!(rates[1] < rates[0] * 3 / 2, "{rates:?}");
    });
}

#[test]
fn a_journal_that_follows_a_deleted_one_uses_none_of_its_offsets() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..100).await;
        fleet.on_journal(4, async |journal| journal.delete().await.unwrap()).await;
        sleep(20 * S).await;
        fleet.publish(SHOP, 100..400).await;
        let replay = fleet.replay(5, JournalStart::Offset(101)).await;
        assert_eq!((replay.numbers.len(), replay.gaps.len()), (300, 0));
        assert_eq!(fleet.status().await.first_offset, 101);
    });
}

#[test]
fn a_list_after_the_restart_of_all_holders_shows_no_false_outage() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..1).await;
        for server in 0..3 {
            fleet.kill(server);
            fleet.start(server).await;
        }
        sleep(25 * S).await;
        let list = finish(fleet.spawn(SHOP, async |node| node.journals().list().await)).await;
        assert!(list.unwrap()[0].is_available);
    });
}

/// Each candidate finds its links narrow, by probes of many round trips.
#[test]
fn a_journal_is_founded_within_a_minute_over_long_lossy_paths() {
    Setup::new(3, 1).run(async |fleet| {
        fleet.links.borrow_mut().delay = S * 3 / 10;
        fleet.links.borrow_mut().loss = 0.01;
        // Members remember the shortest round trip.
        for machine in 0..=SHOP {
            fleet.kill(machine);
        }
        for machine in 0..=SHOP {
            fleet.start(machine).await;
        }
        sleep(120 * S).await;
        assert!(timeout(60 * S, fleet.on_journal(SHOP, async |_| ())).await.is_some());
    });
}
