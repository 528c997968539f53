//! Cost of repair, simulated: it must not grow with the group.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Config, Dissemination, Start, Stats, TopicId};
use spinglass_sim::{Blind, Link, Network, Setup, Topology, World};
use spinglass_testbed::sweep;

/// A region whose members all subscribe and get packets by IP multicast.
fn group(members: usize, loss_ppm: u32, seed: u64) -> (World, TopicId) {
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    let network = Network { loss_ppm, ..Network::default() };
    let mut world = World::new(Setup::new(members, config, seed), network);
    let topic = world.topic("repairs");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(1), &mut Blind);
    (world, topic)
}

/// Returns the mean number of multicast retransmissions per published message, after members have
/// measured the loss.
fn multicast_repairs(members: usize, messages: u64) -> f64 {
    let (mut world, topic) = group(members, 200_000, 5);
    let mut count = |messages: u64| {
        for _ in 0..messages {
            world.publish(0, topic, vec![7_u8; 300], &mut Blind).unwrap();
            world.run(Duration::from_millis(5), &mut Blind);
        }
        (0..members).map(|member| world.stats(member).repairs_multicast).sum::<u64>()
    };
    let before = count(messages);
    (count(messages) - before) as f64 / messages as f64
}

#[test]
fn multicast_repairs_stay_rare_in_a_large_lossy_group() {
    // With 512 members and 20 % loss, three of them solicit one member by chance for 60 % of all
    // packets; each multicast repair would reach all members.
    let each = multicast_repairs(512, 200);
    assert!(each < 0.3, "{each} of each message");
}

#[test]
fn the_configured_number_of_members_per_region_buffer_a_packet_long_term() {
    for seed in 0..20 {
        let (mut world, topic) = group(64, 0, seed);
        let sender = seed as usize;
        world.publish(sender, topic, vec![7_u8; 300], &mut Blind).unwrap();
        // Longer than all members hold the packet, but less than its long-term bufferers do.
        world.run(Duration::from_secs(1), &mut Blind);
        let holds = |member: &usize| world.stats(*member).buffered_bytes > 0;
        let holders = (0..64).filter(|member| *member != sender).filter(holds).count();
        // The sender always keeps the tail of its stream.
        assert!(holds(&sender));
        let bufferers = usize::from(Config::lan().multicast.long_term_bufferers);
        assert!((bufferers - 1..=bufferers).contains(&holders), "{holders}, seed {seed}");
    }
}

/// Returns the announcements of a quiet stream's last packet (tails) sent per member and message,
/// with messages 100 ms apart, once members have measured the loss.
fn tails_each(loss_ppm: u32) -> f64 {
    let members = 32;
    let (mut world, topic) = group(members, loss_ppm, 3);
    let mut count = |messages: u64| {
        for _ in 0..messages {
            world.publish(0, topic, vec![7_u8; 300], &mut Blind).unwrap();
            world.run(Duration::from_millis(100), &mut Blind);
        }
        (0..members).map(|member| world.stats(member).tails_sent).sum::<u64>()
    };
    let (before, messages) = (count(80), 50);
    (count(messages) - before) as f64 / (members as u64 * messages) as f64
}

#[test]
fn the_last_packet_of_a_quiet_stream_is_announced_more_often_under_high_loss() {
    let (little, much) = (tails_each(1_000), tails_each(200_000));
    assert!(little < 2.5, "{little} where little is lost");
    assert!(much > 3.5, "{much} where much is lost");
}

/// Returns the numbers of repair requests that came too late and that were sent in total, during 30
/// s after members have measured their round trips.
fn late_far_away(seed: u64) -> (u64, u64) {
    let (members, far) = (48, Link { delay: Duration::from_millis(10), loss_ppm: 1_000 });
    let mut config = Config::wan();
    config.multicast.dissemination = Dissemination::Multicast;
    let topology = Some(Arc::new(Topology::tree(members, 4, far)));
    let mut world =
        World::new(Setup::new(members, config, seed), Network { topology, ..Network::default() });
    let topic = world.topic("repairs");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let mut stream = |seconds: u64| {
        for _ in 0..seconds * 100 {
            world.publish(0, topic, vec![7_u8; 210], &mut Blind).unwrap();
            world.run(Duration::from_millis(10), &mut Blind);
        }
        (0..members).map(|member| world.stats(member)).collect::<Vec<Stats>>()
    };
    let (before, after) = (stream(60), stream(30));
    let more = |get: fn(&Stats) -> u64| {
        after.iter().map(get).sum::<u64>() - before.iter().map(get).sum::<u64>()
    };
    assert_eq!(more(|stats| stats.gaps), 0);
    (more(|stats| stats.solicits_late), more(|stats| stats.solicits_sent))
}

#[test]
fn repair_requests_of_distant_members_are_seldom_too_late() {
    // A member that overestimates round trips misjudges others' rounds, so that they refuse its
    // solicits. That happens in some runs if the answer to a second solicit is measured, or if
    // packets pushed after half a second count as answers.
    for seed in sweep(0..1, 0..16) {
        let (late, asked) = late_far_away(seed);
        assert!(late * 50 < asked, "seed {seed}: {late} of {asked} requests came too late");
    }
}

/// One member is partitioned away while packets are published. When it returns, all other members
/// of its region are blocked and can't repair its losses.
#[test]
fn the_sender_repairs_lost_packets_when_no_member_of_the_receivers_region_responds() {
    for seed in sweep(0..1, 0..4) {
        let setup = Setup { region_members: 16, ..Setup::new(32, Config::lan(), seed) };
        let mut world = World::new(setup, Network::default());
        let topic = world.topic("repairs");
        for member in 0..32 {
            world.subscribe(member, topic, Start::Live);
        }
        world.run(Duration::from_secs(2), &mut Blind);
        let send = |world: &mut World, messages| {
            for _ in 0..messages {
                world.publish(0, topic, vec![7_u8; 1_000], &mut Blind).unwrap();
                world.run(Duration::from_millis(2), &mut Blind);
            }
        };
        send(&mut world, 500);
        world.network.parts = (0..32).map(|member| u8::from(member == 31)).collect();
        send(&mut world, 300);
        world.network.parts.clear();
        send(&mut world, 20);
        for member in 16..31 {
            world.block(member, Duration::from_millis(2_500));
        }
        world.run(Duration::from_secs(4), &mut Blind);
        let stats = world.stats(31);
        assert_eq!((stats.messages_delivered, stats.packets_lost), (820, 0), "seed {seed}");
    }
}
