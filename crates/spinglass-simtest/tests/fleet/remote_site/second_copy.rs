//! The second copy of each packet, which `--wan` sends into a region.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Config, Event};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);

/// Publishes 1 KB after each pause over 2 Mbit/s. Returns the bytes a second of the payload that
/// arrives, and of all that the link is offered.
fn rates(tree_spares: bool, pause: Duration) -> [usize; 2] {
    let link = Link {
        round_trip: S / 20,
        byte_time: S / 250_000,
        further_machines: 2..4,
        is_duplex: true,
        queue: Some(S / 10),
        ..Link::default()
    };
    simulation_with(1, 4, &link).block_on(async move {
        let run = |machine| {
            let bytes = link.bytes.clone();
            spawn(machine, async move {
                let mut config = Config::wan();
                config.multicast.tree_spares = tree_spares;
                let region = if machine == SEED { "/central" } else { "/remote" };
                let node = builder(machine).config(config).region(region).start().await.unwrap();
                let topic = node.topic("bulk");
                let (mut events, mut payload, mut before) = (topic.subscribe(), 0, 0);
                sleep(10 * S).await;
                while machine != REMOTE || time() < 60 * S {
                    if machine == SEED {
                        topic.publish(vec![0; 1_000]).await.unwrap();
                        sleep(pause).await;
                    } else if let Some(Event::Message(message)) = events.next().await {
                        payload += message.payload.len();
                    }
                    if time() < 20 * S {
                        (payload, before) = (0, bytes.get());
                    }
                }
                [payload, bytes.get() - before].map(|bytes| bytes / 40)
            })
        };
        let [remote, ..] = [REMOTE, SEED, 2, 3].map(run);
        remote.await.unwrap()
    })
}

#[test]
fn a_second_copy_is_sent_only_while_the_link_has_room() {
    let [light, most, full] =
        [30, 150, 1_000].map(|rate| [false, true].map(|it| rates(it, S / rate)));
    println!("{light:?} {most:?} {full:?}");
    assert!(light[1][1] > light[0][1] + light[0][0]);
    for [[single, _], [double, _]] in [most, full] {
        assert!(100 * double >= 95 * single);
    }
}
