//! Starts the nodes, and plays the scenario: a generator trips, and later a storm passes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;
use futures_util::future::{join_all, try_join_all};
use spinglass::{DATAGRAM_BYTES_PATH, Node};
use tokio::time::{Instant, sleep_until, timeout};

use super::c37::Frame;
use super::demo::{Check, TIMEOUT, wait_until};
use super::dynamics::Grid;
use super::roles::{self, MARKET, RELAY, ROLES};
use super::sensors::{self, FAULTS};
use super::server::{self, Feed, Feeds};
use super::tally::{SharedTally, Tally};
use super::{RATE, spawn};

const TRIPPED_BUS: u16 = 32;
/// The relay's receive limit for each sensor, in bytes per second.
const LIMIT_PER_SENSOR: u64 = 16 << 10;
/// A dummy grid fault record that each sensor publishes once a second. It keeps the stream active,
/// because a subscriber's rate limit reserves no bandwidth for streams that were idle before a
/// traffic surge.
const FAULT_RECORD: [u8; 900] = [0; 900];
/// A storm affects one in `STORM_SPREAD` sensors, each of which then publishes `STORM_SPREAD` fault
/// records per frame.
const STORM_SPREAD: usize = 8;

pub(super) struct Replay {
    pub(super) tally: SharedTally,
    roles: Vec<Arc<Node>>,
    sensors: Vec<Arc<Node>>,
    feeds: Feeds,
    steady: Grid,
}

impl Replay {
    /// Starts the subscriber nodes, and a sensor at each of the first `consumers` buses and at the
    /// generators that supply them.
    pub(super) async fn start(consumers: u16, loss: f64) -> Result<Self> {
        let buses: BTreeSet<_> =
            (1..=consumers).flat_map(|it| [it, roles::producer_of(it)]).collect();
        println!("starting {} sensors and {} subscribers", buses.len(), ROLES.len());
        let limit = LIMIT_PER_SENSOR * buses.len() as u64;
        let mut roles = start_nodes(&buses, limit, loss).await?;
        let sensors = roles.split_off(ROLES.len());

        let feed = |bus: &u16| (*bus, Feed::new(Frame::config(*bus, RATE as u16)));
        let feeds: Feeds = buses.iter().map(feed).collect();
        let address = server::serve(feeds.clone()).await?;
        for (node, bus) in sensors.iter().zip(&buses) {
            spawn("adapter", sensors::publish(Arc::clone(node), address, *bus));
        }
        for consumer in 1..=consumers {
            roles::put_contract(&roles[MARKET], consumer).await?;
        }
        let tally = Tally::shared(limit);
        let start = |role: usize| roles::start(&roles[role], role, consumers.into(), &tally);
        try_join_all((0..ROLES.len()).map(start)).await?;

        let replay = Self { tally, roles, sensors, feeds, steady: Grid::new() };
        wait_until("each role hears each sensor", async || {
            replay.send(2, false).await?;
            Ok(replay.tally.lock().await.roles.iter().all(|role| role.hz.len() == buses.len()))
        })
        .await?;
        Ok(replay)
    }

    /// Runs the generator-trip and storm scenario for `seconds`, and checks what each subscriber
    /// received.
    pub(super) async fn play(&self, seconds: u32) -> Result<Vec<Check>> {
        self.send(seconds, true).await?;
        let has_all = async || Ok(self.tally.lock().await.has_all());
        // After a timeout, the checks say what is missing.
        let _ = timeout(TIMEOUT / 4, wait_until("all has arrived", has_all)).await;
        Ok(self.tally.lock().await.conclude())
    }

    /// Publishes the grid sensors' measurement frames in real time for `seconds`, starting at the
    /// next whole second.
    async fn send(&self, seconds: u32, with_faults: bool) -> Result<()> {
        let now = UNIX_EPOCH.elapsed()?;
        let unix_start = Duration::from_secs(now.as_secs() + 1);
        let start = Instant::now() + (unix_start - now);
        let mut grid = self.steady.clone();
        sleep_until(start).await;
        self.tally.lock().await.reset(seconds);
        let mut before = self.bytes_received().await;
        for second in 0..seconds {
            if with_faults && second == seconds / 6 {
                grid.trip(TRIPPED_BUS);
                self.tally.lock().await.tripped = Some(TRIPPED_BUS);
            }
            let is_storm = with_faults && (seconds / 2..seconds * 3 / 4).contains(&second);
            self.tally.lock().await.is_storm = is_storm;
            for tick in second * RATE..(second + 1) * RATE {
                let offset = Duration::from_secs(tick.into()) / RATE;
                for (bus, feed) in &self.feeds {
                    let frame = Frame::data(*bus, unix_start + offset, grid.read(*bus));
                    self.tally.lock().await.sent.insert(frame.clone(), start + offset);
                    feed.send(frame);
                }
                self.report_faults(tick, is_storm).await?;
                grid.step();
                sleep_until(start + offset + Duration::from_secs(1) / RATE).await;
            }
            let after = self.bytes_received().await;
            for (at, role) in self.tally.lock().await.roles.iter_mut().enumerate() {
                role.end_second(after[at] - before[at]);
            }
            before = after;
        }
        Ok(())
    }

    /// Publishes the grid fault records that are due at `tick`. During the storm phase, also
    /// publishes an alarm from one sensor, chosen round-robin.
    async fn report_faults(&self, tick: u32, is_storm: bool) -> Result<()> {
        for (turn, sensor) in (tick..).zip(&self.sensors) {
            if turn.is_multiple_of(RATE) {
                sensor.topic(FAULTS).publish(FAULT_RECORD.to_vec()).await?;
            }
        }
        if is_storm {
            for sensor in self.sensors.iter().step_by(STORM_SPREAD) {
                for _ in 0..STORM_SPREAD {
                    sensor.topic(FAULTS).publish(FAULT_RECORD.to_vec()).await?;
                }
            }
            let sensor = &self.sensors[tick as usize % self.sensors.len()];
            sensor.topic(FAULTS).for_all().publish("breaker open").await?;
            self.tally.lock().await.alarms += 1;
        }
        Ok(())
    }

    async fn bytes_received(&self) -> Vec<u64> {
        let stats = join_all(self.roles.iter().map(|it| it.stats())).await;
        stats.iter().map(|stats| stats.protocol.bytes_received).collect()
    }
}

/// Starts a node for each subscriber role (control, relay, market), then one for each grid bus.
async fn start_nodes(buses: &BTreeSet<u16>, relay_limit: u64, loss: f64) -> Result<Vec<Arc<Node>>> {
    let roles = ROLES.iter().map(|(name, _)| name.to_string());
    let mut nodes: Vec<Arc<Node>> = Vec::new();
    for (at, name) in roles.chain(buses.iter().map(|bus| format!("bus-{bus}"))).enumerate() {
        let builder = Node::builder()
            .name(name)
            .seeds(nodes.first().map(|node| node.local_addr()))
            .datagram_bytes(DATAGRAM_BYTES_PATH)
            // Sensors measure in real time, and cannot slow down for busy receivers.
            .fixed_pace()
            .drop_probability(loss, at as u64)
            .receive_rate_max(if at == RELAY { relay_limit } else { 0 });
        nodes.push(Arc::new(builder.start().await?));
    }
    for node in &nodes {
        node.wait_for_members_within(nodes.len(), TIMEOUT).await?;
    }
    Ok(nodes)
}

#[tokio::test]
async fn sensor_frames_and_alarms_arrive_and_the_relay_serves_frames_at_a_reduced_rate() {
    // Without loss: on an overloaded machine, repairs may come too late and leave gaps.
    let replay = Replay::start(2, 0.0).await.unwrap();
    let output = replay.tally.lock().await.roles[RELAY].output.unwrap();
    let mut stream = sensors::connect(output, 31).await.unwrap();
    let checks = replay.play(4).await.unwrap();
    assert!(checks.iter().all(|check| check.passed || check.is_timed), "{checks:#?}");

    let mut buffer = bytes::BytesMut::new();
    let config = Frame::read(&mut stream, &mut buffer).await.unwrap().unwrap();
    assert_eq!(config, config.with_rate(6));
    let data = Frame::read(&mut stream, &mut buffer).await.unwrap().unwrap();
    assert!(data.id() == 31 && data.as_reading().is_some());
}
