//! Journals on disks that are full, damaged or gone.

use spinglass::env::{sleep, timeout};
use spinglass::{JournalError, JournalStart};

use super::{ALL, Fleet, S, Setup, finish};

const SHOP: usize = 3;
const SETUP: Setup = Setup { message_bytes: 2000, ..Setup::new(3, 2) };

impl Fleet {
    /// Writes several segments, and stops their publisher.
    async fn fill(&mut self) -> Vec<usize> {
        self.on_journal(SHOP, async |it| it.set_limits(Some(8 << 20), None).await.unwrap()).await;
        for start in (0..2000).step_by(100) {
            self.publish(SHOP, start..start + 100).await;
        }
        self.kill(SHOP);
        sleep(5 * S).await;
        self.holders().await
    }

    /// Changes a byte at some part of a segment's length.
    fn damage(&self, machine: usize, segment: usize, part: f64) {
        let segments = self.segments(machine);
        self.with_disk(machine, |disk| {
            let content = disk.content_mut(&segments[segment.min(segments.len() - 1)]).unwrap();
            let place = 30 + ((content.len() - 30) as f64 * part) as usize;
            content[place] ^= 0x40;
        });
    }
}

#[test]
fn damaged_segments_are_repaired_while_any_holder_has_each_frame() {
    SETUP.run(async |fleet| {
        let holders = fleet.fill().await;
        for (index, holder) in holders.iter().enumerate() {
            for part in [0.0, 0.3, 0.6, 0.99] {
                fleet.damage(*holder, index, part);
                fleet.damage(*holder, (index + 1) % 3, part);
            }
        }
        fleet.expect(0..2000).await;
        fleet.kill(holders[0]);
        fleet.start(holders[0]).await;
        fleet.expect(0..2000).await;
    });
}

#[test]
fn a_holder_whose_last_segment_is_damaged_copies_it_again() {
    SETUP.run(async |fleet| {
        let holders = fleet.fill().await;
        fleet.kill(holders[0]);
        fleet.damage(holders[0], usize::MAX, 0.2);
        fleet.start(holders[0]).await;
        fleet.holders().await;
        fleet.wipe(holders[1]);
        fleet.expect(0..2000).await;
    });
}

#[test]
fn a_frame_that_is_damaged_everywhere_is_a_gap_and_an_alarm() {
    SETUP.run(async |fleet| {
        let holders = fleet.fill().await;
        for holder in &holders {
            fleet.damage(*holder, 1, 0.5);
        }
        let replay = fleet.replay(4, JournalStart::Oldest).await;
        assert!((1800..2000).contains(&replay.numbers.len()), "{}", replay.numbers.len());
        assert_eq!(replay.gaps.len(), 1);
        assert!(fleet.has_alarm(holders[0], "journal_damaged"));
    });
}

#[test]
fn a_full_disk_stops_one_holder_and_heals_without_a_restart() {
    for victim in 0..2 {
        SETUP.run(async move |fleet| {
            fleet.publish(SHOP, 0..10).await;
            let holders = fleet.holders().await;
            fleet.with_disk(holders[victim], |disk| disk.is_full = true);
            fleet.publish(SHOP, 10..20).await;
            sleep(5 * S).await;
            assert!(fleet.has_alarm(holders[victim], "journal_disk"));
            fleet.with_disk(holders[2], |disk| disk.is_full = true);
            let mut waiting = fleet.begin_publishing(SHOP, 20..30);
            assert!(timeout(30 * S, &mut waiting).await.is_none());
            for holder in &holders {
                fleet.with_disk(*holder, |disk| disk.is_full = false);
            }
            finish(waiting).await;
            fleet.holders().await;
            assert!(!holders.iter().any(|holder| fleet.has_alarm(*holder, "journal_disk")));
            fleet.expect(0..30).await;
        });
    }
}

#[test]
fn an_operator_recovers_a_journal_from_its_last_copy() {
    SETUP.run(async |fleet| {
        let holders = fleet.fill().await;
        let refusal = fleet.on_journal(4, async |journal| journal.recover().await).await;
        assert!(matches!(refusal, Err(JournalError::Conflict(_))), "{refusal:?}");
        let durable = async |journal: spinglass::Journal| {
            journal
                .read_durable("ledger", ALL, JournalStart::Offset(7))
                .await
                .unwrap()
                .first_offset()
        };
        fleet.on_journal(4, durable).await;
        for holder in &holders[..2] {
            fleet.wipe(*holder);
        }
        for holder in &holders[..2] {
            fleet.start(*holder).await;
        }
        sleep(60 * S).await;
        assert!(!fleet.status().await.is_available);
        let name = fleet.on_journal(4, async |journal| journal.recover().await.unwrap()).await;
        assert_eq!(name, format!("a{}", holders[2]));
        fleet.publish(4, 1990..2010).await;
        fleet.holders().await;
        let replay = fleet.check().await;
        assert_eq!((replay.numbers.len(), replay.gaps.len()), (2010, 1));
        let cursor = fleet.status().await.cursors.remove(0);
        assert_eq!((cursor.next_offset, cursor.lag), (7, 2004));
    });
}

#[test]
fn damage_in_the_last_writes_of_all_holders_is_repaired_from_each_other() {
    for byte in [0, 0x55] {
        SETUP.run(async move |fleet| {
            fleet.publish(SHOP, 0..1).await;
            fleet.holders().await;
            fleet.publish(SHOP, 1..500).await;
            sleep(S).await;
            fleet.kill(SHOP);
            for holder in 0..3 {
                fleet.kill(holder);
                let segment = fleet.segments(holder).pop().unwrap();
                fleet.with_disk(holder, |disk| {
                    let content = disk.content_mut(&segment).unwrap();
                    let place = content.len() - 1000 - 300_000 * holder;
                    content[place..place + 200].fill(byte);
                });
            }
            for holder in 0..3 {
                fleet.start(holder).await;
            }
            fleet.expect(0..500).await;
            // The others have been repaired too.
            let holders = fleet.holders().await;
            let copy = |holder: usize| {
                let segments = fleet.segments(holder);
                fleet.with_disk(holder, |disk| disk.read(&segments[0]))
            };
            assert!(holders.iter().all(|holder| copy(*holder) == copy(holders[0])));
        });
    }
}
