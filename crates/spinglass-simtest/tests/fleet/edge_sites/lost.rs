//! Sites that vanish, return, leave, or are removed.

use spinglass::ZonePath;
use spinglass::env::sleep;

use super::{CENTRE, Machine, S, simulate};
use crate::gateway::Gateway;

/// The number of machines whose alarm names the second site as lost.
fn alarmed(machines: &[Machine]) -> usize {
    let names_it = |it: &spinglass::Alarm| it.kind == "zone_lost" && it.says.contains("/site1 is");
    machines.iter().filter(|machine| machine.node.alarms().iter().any(names_it)).count()
}

#[test]
fn a_lost_site_raises_an_alarm_until_it_returns_or_is_removed() {
    simulate(Gateway::Nat, (1, 2), async |machines, state| {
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
            sleep(90 * S).await;
            assert_eq!(alarmed(centre), expected, "a removal holds for one loss");
        }
    });
}

#[test]
fn a_site_that_leaves_raises_no_alarm() {
    simulate(Gateway::Nat, (1, 2), async |machines, _| {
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
