//! Journals under crashes, power failures and partitions.

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Durability, Event, JournalStart};

use super::{ALL, LEVEL, S, Setup, finish, payload_of, topic_of};

const SHOP: usize = 4;
const SETUP: Setup = Setup::new(3, 3);

#[test]
fn a_repeated_id_enters_once_at_any_agent_and_after_a_new_leader() {
    SETUP.run(async |fleet| {
        fleet.publish(3, 0..100).await;
        fleet.publish(SHOP, 50..150).await;
        let leader = fleet.holders().await[0];
        fleet.power_off(leader);
        fleet.publish(5, 0..200).await;
        fleet.expect(0..200).await;
    });
}

#[test]
fn messages_without_ids_enter_once_although_leaders_die() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            fleet.publish(3, 0..1).await;
            let plain = fleet.spawn(SHOP, async |node| {
                for number in 1..3000 {
                    node.topic(&topic_of(number)).publish(payload_of(number, 40)).await.unwrap();
                    sleep(S / 50 * u32::from(number % 3 == 0)).await;
                }
            });
            for _ in 0..3 {
                sleep(2 * S).await;
                let leader = fleet.holders().await[0];
                fleet.power_off(leader);
                sleep(S).await;
                fleet.start(leader).await;
            }
            finish(plain).await;
            sleep(30 * S).await;
            fleet.expect(0..3000).await;
        });
    }
}

#[test]
fn writes_resume_soon_after_the_leader_dies() {
    for seed in 0..4 {
        Setup { seed, ..SETUP }.run(async |fleet| {
            fleet.publish(SHOP, 0..10).await;
            let leader = fleet.holders().await[0];
            fleet.kill(leader);
            let killed = time();
            fleet.publish(SHOP, 10..20).await;
            println!("writes resumed after {:?}", time() - killed);
            assert!(time() - killed < 5 * S);
            fleet.expect(0..20).await;
        });
    }
}

#[test]
fn acknowledged_messages_outlive_a_power_failure_of_all_machines_and_their_publisher() {
    for seed in 0..4 {
        Setup { seed, ..SETUP }.run(async |fleet| {
            fleet.publish(SHOP, 0..1).await;
            fleet.holders().await;
            fleet.publish(SHOP, 1..500).await;
            // The publisher stays away, so that its history cannot make up for a holder.
            for machine in [SHOP, 0, 1, 2] {
                fleet.power_off(machine);
            }
            for machine in 0..3 {
                fleet.start(machine).await;
            }
            fleet.check().await;
        });
    }
}

#[test]
fn a_shop_that_is_cut_off_stores_and_forwards_across_its_restart() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            fleet.publish(SHOP, 0..10).await;
            fleet.cut_off(&[SHOP]);
            let local = fleet.spawn(SHOP, async |node| {
                let mut events =
                    node.topic("sales/new").subscribe_to(spinglass::Wanted::live().with_own());
                loop {
                    if let Some(Event::Message(message)) = events.next().await {
                        return message.headers;
                    }
                }
            });
            sleep(S / 100).await;
            let unacknowledged = fleet.begin_publishing(SHOP, 10..100);
            assert!(finish(local).await.is_empty());
            assert!(timeout(120 * S, unacknowledged).await.is_none());
            fleet.kill(SHOP);
            fleet.start(SHOP).await;
            let later = fleet.begin_publishing(SHOP, 100..200);
            let leader = fleet.holders().await[0];
            fleet.kill(leader);
            sleep(30 * S).await;
            fleet.cut_off(&[]);
            finish(later).await;
            sleep(30 * S).await;
            fleet.expect(0..200).await;
        });
    }
}

#[test]
fn a_journal_that_is_created_during_an_outage_gets_what_was_published_since() {
    SETUP.run(async |fleet| {
        let plain = |number: u64| {
            async move |node: &spinglass::Node| {
                let topic = node.topic(&topic_of(number));
                topic.publish(payload_of(number, 40)).await.unwrap();
                topic.confirm(Durability::Synced).await.unwrap();
            }
        };
        finish(fleet.spawn(SHOP, plain(1000))).await;
        sleep(20 * S).await;
        fleet.cut_off(&[SHOP]);
        fleet.publish(3, 0..1).await;
        finish(fleet.spawn(SHOP, plain(1))).await;
        sleep(60 * S).await;
        fleet.cut_off(&[]);
        sleep(60 * S).await;
        fleet.expect(0..2).await;
    });
}

#[test]
fn a_leader_that_is_cut_off_acknowledges_nothing_and_gives_up_its_frames() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..10).await;
        let leader = fleet.holders().await[0];
        fleet.cut_off(&[leader, SHOP]);
        let mut stranded = fleet.begin_publishing(SHOP, 10..20);
        fleet.publish(3, 20..30).await;
        assert!(timeout(30 * S, &mut stranded).await.is_none());
        fleet.cut_off(&[]);
        finish(stranded).await;
        fleet.holders().await;
        fleet.expect(0..30).await;
    });
}

#[test]
fn a_lost_holder_is_replaced_and_its_copy_goes_when_it_returns() {
    Setup::new(4, 2).run(async |fleet| {
        fleet.publish(SHOP, 0..1000).await;
        let first = fleet.holders().await;
        fleet.cut_off(&first[..1]);
        sleep(30 * S).await;
        assert!(first[1..].iter().any(|it| fleet.has_alarm(*it, "journal_holder")));
        let second = fleet.holders().await;
        assert!(!second.contains(&first[0]));
        fleet.cut_off(&[]);
        sleep(150 * S).await;
        assert_eq!(fleet.files(first[0]), Vec::<std::path::PathBuf>::new());
        fleet.kill(SHOP);
        fleet.wipe(first[1]);
        fleet.expect(0..1000).await;
    });
}

#[test]
fn a_holder_that_has_lost_its_copy_does_not_vote() {
    // With the file that names the journal, it still answers candidates.
    for keeps_name in [false, true] {
        SETUP.run(async move |fleet| {
            fleet.publish(SHOP, 0..10).await;
            let [leader, witness, behind] = fleet.holders().await[..] else { unreachable!() };
            fleet.kill(behind);
            fleet.publish(SHOP, 10..20).await;
            fleet.kill(SHOP);
            fleet.kill(leader);
            fleet.kill(witness);
            let lost = if keeps_name { fleet.segments(witness) } else { fleet.files(witness) };
            fleet.remove(witness, lost);
            fleet.start(witness).await;
            fleet.start(behind).await;
            let read =
                fleet.spawn_on_journal(3, async |it| it.read(ALL, JournalStart::New).await.is_ok());
            assert!(
                timeout(120 * S, read).await.is_none(),
                "it goes on without its only whole copy"
            );
            assert!(fleet.has_alarm(behind, "journal_quorum"));
            fleet.start(leader).await;
            fleet.check().await;
        });
    }
}

#[test]
fn a_journal_outlives_the_loss_of_its_key_in_the_store() {
    SETUP.run(async |fleet| {
        fleet.publish(SHOP, 0..10).await;
        let leader = fleet.holders().await[0];
        let delete = async |node: &spinglass::Node| {
            node.store().delete(&format!("&journal/{LEVEL}"), None).await
        };
        finish(fleet.spawn(3, delete)).await.unwrap();
        fleet.kill(leader);
        fleet.publish(SHOP, 10..20).await;
        fleet.expect(0..20).await;
    });
}

#[test]
fn one_machine_holds_a_journal_by_itself() {
    Setup::new(1, 0).run(async |fleet| {
        fleet.publish(0, 0..100).await;
        fleet.power_off(0);
        fleet.start(0).await;
        fleet.publish(0, 50..150).await;
        assert_eq!(fleet.check().await.numbers.len(), 150);
    });
}

#[test]
fn holders_that_leave_hand_the_journal_over_unless_it_needs_them() {
    for leaver in [0, 1] {
        SETUP.run(async move |fleet| {
            let leave = async |node: &spinglass::Node| node.journals().leave().await;
            fleet.publish(SHOP, 0..10).await;
            let holders = fleet.holders().await;
            fleet.kill(holders[2]);
            sleep(5 * S).await;
            assert!(finish(fleet.spawn(holders[leaver], leave)).await.is_err());
            fleet.start(holders[2]).await;
            fleet.holders().await;
            for (holder, numbers) in [(holders[leaver], 10..20), (holders[1 - leaver], 20..30)] {
                finish(fleet.spawn(holder, leave)).await.unwrap();
                fleet.publish(SHOP, numbers).await;
            }
            sleep(30 * S).await;
            fleet.kill(holders[0]);
            fleet.kill(holders[1]);
            fleet.publish(SHOP, 30..40).await;
            fleet.expect(0..40).await;
        });
    }
}
