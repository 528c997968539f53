//! The alarm about a link that loses much.

use std::time::Duration;

use spinglass::env::sleep;

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);

/// Returns whether the remote agent ever raises the `link_loss` alarm while publishing at this
/// loss, and whether the alarm is active a minute after its subscriber was cut off.
fn alarms(loss: f64) -> (bool, bool) {
    let link = Link { round_trip: S / 10, loss, ..Link::default() };
    simulation_with(1, 2, &link).block_on(async {
        drop(spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            let mut readings = node.topic("readings").subscribe();
            while readings.next().await.is_some() {}
        }));
        let remote = spawn(REMOTE, async move {
            let (node, mut was_raised) = (builder(REMOTE).start().await.unwrap(), false);
            let is_raised = || node.alarms().iter().any(|alarm| alarm.kind == "link_loss");
            for tenth in 0..1_200 {
                link.cut_off.set((tenth >= 600).then_some(SEED));
                drop(node.topic("readings").try_publish("21.5"));
                was_raised |= is_raised();
                sleep(S / 10).await;
            }
            (was_raised, is_raised())
        });
        remote.await.unwrap()
    })
}

#[test]
fn heavy_loss_raises_the_link_alarm_but_light_loss_and_an_outage_do_not() {
    assert_eq!([0.05, 0.3].map(alarms), [(false, false), (true, false)]);
}
