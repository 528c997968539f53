//! A member that finds nobody.

use std::time::Duration;

use spinglass::env::sleep;

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

#[test]
fn only_a_silent_seed_other_than_the_member_itself_raises_an_alarm() {
    for (machine, is_alone) in [(SEED, false), (REMOTE, true)] {
        let alarms = simulation_with(1, 2, &Link::default()).block_on(async move {
            let alarms = spawn(machine, async move {
                let node = builder(machine).start().await.unwrap();
                sleep(Duration::from_secs(30)).await;
                node.alarms()
            });
            alarms.await.unwrap()
        });
        assert_eq!(alarms.iter().any(|it| it.kind == "alone"), is_alone, "{alarms:?}");
    }
}
