//! Rotates link keys while traffic flows, and measures the messages lost, the time until all
//! members have the next key, and the time for which an evicted member can still read.
//!
//! All members are certified; some publish all the time. The key rotates several times. One member
//! is cut off over three rotations and comes back. Just before the last rotation another one is
//! revoked. With IP multicast the evicted member still receives every datagram.

use std::time::Duration;

use bytes::Bytes;
use serde::Serialize;
use spinglass_core::directives::NewDirective;
use spinglass_core::{Config, Dissemination, Event, Instant, Prng, Start, TopicId};

use crate::network::Network;
use crate::papers::Papers;
use crate::setup::Setup;
use crate::world::{Blind, Observer, World};

/// Parameters of the key rotation scenario, which rotates the group key while messages flow.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Members per region.
    pub region: usize,
    /// The share of datagrams lost, in per cent.
    pub loss_percent: u32,
    /// The interval between group key rotations, in seconds.
    pub every_seconds: u64,
    /// The number of group key rotations. The last one evicts a member.
    pub rotations: u32,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the key rotation scenario: lost messages, the time for new keys to spread, and how
/// long an evicted member could still decrypt.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Messages published while keys rotated.
    pub published: u64,
    /// Messages missed by members that should have received all of them, summed over these members.
    pub lost: u64,
    /// Missed deliveries of the messages that were published after the temporarily disconnected
    /// member came back.
    pub lost_after_return: u64,
    /// The number of members that should have switched to the newest group key, but have not.
    pub left_behind: usize,
    /// The longest time, in seconds, from a key rotation command until the last member had the new
    /// key.
    pub spread_seconds: f64,
    /// Seconds from the final key rotation command until the evicted member decrypted its last
    /// datagram.
    pub evicted_read_seconds: f64,
    /// Seconds from the final key rotation command until the last member had the new key.
    pub last_spread_seconds: f64,
}

/// The number of members that publish messages.
const SENDERS: usize = 3;
/// Messages per sender and second.
const RATE: u64 = 10;
/// The interval at which the key rotation scenario samples the members' state.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The warm-up time before the first group key rotation.
const WARM_UP: Duration = Duration::from_secs(30);
/// Time for repairs after the last message.
const COOL_DOWN: Duration = Duration::from_secs(15);
/// The seconds allowed for the disconnected member to rejoin. A removed member is readmitted only
/// after ten probes and a waiting period as long as its outage.
const RETURN_SECONDS: u64 = 60;

/// Counts the messages delivered to each member.
struct Received(Vec<u64>);

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        if let (Event::Message(_), Some(count)) = (event, self.0.get_mut(member)) {
            *count += 1;
        }
    }
}

struct Run {
    world: World,
    topic: TopicId,
    parameters: Parameters,
    received: Received,
    away: usize,
    evicted: usize,
    published: u64,
    /// The number of packets that the evicted member has decrypted, and the time of the last one.
    read: (u64, Instant),
}

/// Simulates group key rotations under traffic, with one member temporarily disconnected and
/// another evicted, and measures message loss and key spread.
#[must_use]
pub fn run(parameters: &Parameters) -> Report {
    let Parameters { members, region, loss_percent, seed, .. } = *parameters;
    let mut setup = Setup::new(members, Config::lan(), seed);
    (setup.region_members, setup.zone_children) = (region, 8);
    setup.config.multicast.dissemination = Dissemination::Multicast;
    setup.papers = Some(Papers::default());
    let loss_ppm = loss_percent * 10_000;
    let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
    let topic = world.topic("news");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(WARM_UP, &mut Blind);
    let mut rng = Prng::new(seed).fork("rotation");
    let mut draw = || SENDERS + rng.index(members - SENDERS);
    let away = draw();
    let evicted = core::iter::repeat_with(draw).take(1000).find(|one| *one != away);
    let evicted = evicted.unwrap_or(SENDERS);
    let mut run = Run {
        world,
        topic,
        parameters: parameters.clone(),
        received: Received(vec![0; members]),
        away,
        evicted,
        published: 0,
        read: (0, Instant::default()),
    };
    run.go()
}

impl Run {
    fn go(&mut self) -> Report {
        let Parameters { members, every_seconds, rotations, .. } = self.parameters;
        let mut spread = Duration::ZERO;
        // One member is cut off for three rotations, from the second one on.
        for rotation in 1..rotations {
            if rotation == 2 {
                let gone = Duration::from_secs(3 * every_seconds);
                self.world.block(self.away, gone);
            }
            spread = spread.max(self.rotate(rotation, every_seconds));
        }
        let missing = |run: &Self, but: &[usize]| -> u64 {
            let all = (0..members).filter(|member| !but.contains(member));
            let expected = |member: usize| {
                let own = if member < SENDERS { run.published / SENDERS as u64 } else { 0 };
                run.published - own
            };
            all.map(|member| expected(member).saturating_sub(run.received.0[member])).sum()
        };
        self.world.run(Duration::from_secs(RETURN_SECONDS), &mut self.received);
        let lost = missing(self, &[self.away]);
        let published = self.published;
        // The second part: the absent member is back, and another one is evicted.
        (self.published, self.received.0) = (0, vec![0; members]);
        let list = self.world.revocations(&[self.evicted]);
        let revoked = self.world.give_directive(0, NewDirective::Revoke(list), &mut self.received);
        debug_assert!(revoked.is_ok());
        self.talk(every_seconds);
        let announced = self.world.now().monotonic;
        let last = self.rotate(rotations, every_seconds);
        self.world.run(COOL_DOWN, &mut self.received);
        let evicted = self.evicted;
        let honest = (0..members).filter(|member| *member != evicted);
        let behind =
            |member: &usize| self.world.node(*member).is_none_or(|node| node.epoch() != rotations);
        Report {
            parameters: self.parameters.clone(),
            published: published + self.published,
            lost,
            lost_after_return: missing(self, &[evicted]),
            left_behind: honest.filter(behind).count(),
            spread_seconds: spread.max(last).as_secs_f64(),
            evicted_read_seconds: self.read.1.since(announced).as_secs_f64(),
            last_spread_seconds: last.as_secs_f64(),
        }
    }

    /// Runs the simulation for `seconds` while the senders publish at their fixed rate.
    fn talk(&mut self, seconds: u64) {
        for _ in 0..seconds * RATE {
            self.say();
        }
    }

    fn say(&mut self) {
        for sender in 0..SENDERS {
            let payload = Bytes::from(vec![1; 100]);
            let said = self.world.publish(sender, self.topic, payload, &mut self.received);
            self.published += u64::from(said.is_ok());
        }
        self.poll();
    }

    /// Advances the simulation by `POLL_INTERVAL`, and records whether the evicted member decrypted
    /// another packet.
    fn poll(&mut self) {
        self.world.run(POLL_INTERVAL, &mut self.received);
        let opened = self.world.stats(self.evicted).packets_received;
        if opened > self.read.0 {
            self.read = (opened, self.world.now().monotonic);
        }
    }

    /// Starts a group key rotation at member 0 while publishing continues. Returns the time until
    /// all members but the disconnected and the evicted one had the new key.
    fn rotate(&mut self, epoch: u32, seconds: u64) -> Duration {
        let announced = self.world.now().monotonic;
        let given = self.world.give_directive(0, NewDirective::Rotate, &mut self.received);
        debug_assert!(given.is_ok());
        let mut had = None;
        for _ in 0..seconds * RATE {
            self.say();
            let but = [self.away, self.evicted];
            let mut others = (0..self.world.len()).filter(|member| !but.contains(member));
            let has =
                |member| self.world.node(member).is_some_and(|node| node.newest_key() >= epoch);
            if had.is_none() && others.all(has) {
                had = Some(self.world.now().monotonic.since(announced));
            }
        }
        had.unwrap_or_else(|| Duration::from_secs(seconds))
    }
}
