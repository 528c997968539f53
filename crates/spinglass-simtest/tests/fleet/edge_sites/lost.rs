//! Sites that vanish, return, leave, or are removed.

use spinglass::ZonePath;
use spinglass::env::sleep;

use super::{CENTRE, Machine, S, simulate};
use crate::gateway::Gateway;

/// The number of machines whose alarm names the second site as lost.
pub(super) fn alarmed(machines: &[Machine]) -> usize {
    let names_it = |it: &spinglass::Alarm| it.kind == "zone_lost" && it.says.contains("/site1 is");
    machines.iter().filter(|machine| machine.node.alarms().iter().any(names_it)).count()
}

#[test]
fn a_lost_site_raises_an_alarm_until_it_returns_or_is_removed() {
    simulate(Gateway::Nat, 1, 2, async |machines, state| {
        let centre = &machines[..CENTRE];
        for is_cut_off in [true, false, true] {
            state.borrow_mut().cut_off = (CENTRE..CENTRE + 2).filter(|_| is_cut_off).collect();
            sleep(if is_cut_off { 30 * S } else { 60 * S }).await;
            assert_eq!(alarmed(centre), if is_cut_off { CENTRE } else { 0 });
        }
        let remove = async |node: &spinglass::Node| {
            node.table().remove_lost_zone(&ZonePath::parse("/site1").unwrap()).await
        };
        assert!(centre[3].run(remove).await.unwrap().is_ok());
        sleep(10 * S).await;
        assert_eq!(alarmed(centre), 0);
        assert!(centre[4].run(remove).await.unwrap().is_err(), "it is not lost");
        for (is_cut_off, expected) in [(false, 0), (true, CENTRE)] {
            state.borrow_mut().cut_off = (CENTRE..CENTRE + 2).filter(|_| is_cut_off).collect();
            sleep(if is_cut_off { 30 * S } else { 60 * S }).await;
            assert_eq!(alarmed(centre), expected, "a removal holds for one loss");
        }
    });
}

async fn forget(machine: &Machine) {
    let remove = async |node: &spinglass::Node| {
        node.table().remove_lost_zone(&ZonePath::parse("/site1").unwrap()).await
    };
    machine.run(remove).await.unwrap().unwrap();
}

#[test]
fn restarted_agents_learn_of_a_lost_site_and_can_remove_it() {
    simulate(Gateway::Nat, 2, 1, async |machines, state| {
        state.borrow_mut().cut_off.insert(CENTRE);
        sleep(100 * S).await;
        // In the end only the other site has seen the loss, and then nobody.
        let mut alive = Vec::new();
        for index in (0..CENTRE).chain([CENTRE + 1]) {
            alive.push(machines[index].restart(index, 1).await);
            sleep(15 * S).await;
            assert_eq!(alarmed(&alive), alive.len());
        }
        let zones = alive[0].run(async |node| node.table().lost_zones().await).await;
        assert!(zones.unwrap().unwrap()[0].silent_for > 200 * S, "a restart prolongs no alarm");
        forget(&alive[3]).await;
        sleep(10 * S).await;
        assert_eq!(alarmed(&alive), 0);
    });
}

#[test]
fn an_agent_that_restarts_while_a_site_is_suspected_learns_of_its_loss() {
    for delay in [2, 6, 10, 14] {
        simulate(Gateway::Nat, 1, 1, async move |machines, state| {
            state.borrow_mut().cut_off.insert(CENTRE);
            sleep(delay * S).await;
            let restarted = [machines[4].restart(4, 1).await];
            sleep(60 * S).await;
            assert_eq!(alarmed(&restarted), 1, "after {delay} s");
        });
    }
}

#[test]
fn an_agent_that_has_missed_a_removal_does_not_bring_the_lost_site_back() {
    simulate(Gateway::Routed, 1, 1, async |machines, state| {
        state.borrow_mut().cut_off.insert(CENTRE);
        sleep(30 * S).await;
        state.borrow_mut().cut_off.insert(5);
        forget(&machines[0]).await;
        // The tables drop the tombstone.
        sleep(900 * S).await;
        assert_eq!(alarmed(&machines[5..CENTRE]), 1);
        state.borrow_mut().cut_off.remove(&5);
        let mut centre = machines[..CENTRE].to_vec();
        centre[4] = machines[4].restart(4, 1).await;
        sleep(120 * S).await;
        assert_eq!(alarmed(&centre), 0);

        state.borrow_mut().cut_off.clear();
        sleep(90 * S).await;
        state.borrow_mut().cut_off.insert(CENTRE);
        sleep(40 * S).await;
        centre[3] = machines[3].restart(3, 1).await;
        sleep(15 * S).await;
        assert_eq!(alarmed(&centre), CENTRE, "a removal holds for one loss");
    });
}

#[test]
fn a_restarted_agent_learns_of_more_lost_sites_than_one_answer_holds() {
    simulate(Gateway::Routed, 50, 1, async |machines, state| {
        state.borrow_mut().cut_off = (CENTRE..machines.len()).collect();
        sleep(60 * S).await;
        let restarted = machines[4].restart(4, 1).await;
        sleep(15 * S).await;
        let zones = restarted.run(async |node| node.table().lost_zones().await).await;
        assert_eq!(zones.unwrap().unwrap().len(), 50);
    });
}

#[test]
fn a_site_that_sends_but_receives_nothing_is_lost() {
    simulate(Gateway::Routed, 1, 1, async |machines, state| {
        state.borrow_mut().deaf = Some(CENTRE);
        sleep(50 * S).await;
        for _ in 0..6 {
            sleep(10 * S).await;
            assert!(alarmed(&machines[..CENTRE]) >= 3, "at least at the representatives");
        }
        state.borrow_mut().deaf = None;
        sleep(20 * S).await;
        assert_eq!(alarmed(&machines[..CENTRE]), 0);
    });
}

#[test]
fn every_agent_learns_of_each_of_many_sites_that_are_lost_at_once() {
    simulate(Gateway::Nat, 20, 1, async |machines, state| {
        let (alive, lost) = machines.split_at(CENTRE + 8);
        state.borrow_mut().cut_off = (alive.len()..machines.len()).collect();
        sleep(30 * S).await;
        for machine in alive {
            let zones = machine.run(async |node| node.table().lost_zones().await).await;
            assert_eq!(zones.unwrap().unwrap().len(), lost.len());
        }
    });
}

#[test]
fn a_site_that_leaves_raises_no_alarm() {
    simulate(Gateway::Nat, 1, 2, async |machines, _| {
        for machine in &machines[CENTRE..] {
            machine.run(async |node| node.leave(S).await).await.unwrap().unwrap();
            sleep(S / 100).await;
        }
        for _ in 0..12 {
            sleep(10 * S).await;
            assert_eq!(alarmed(&machines[..CENTRE]), 0);
        }
    });
}
