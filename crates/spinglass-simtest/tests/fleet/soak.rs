//! Two agents under a steady mixed load for a week, with ever new clients, keys, items and topics.

use std::future::poll_fn;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, Simulation};
use spinglass::env::sleep;
use spinglass::{GroupKeys, Node, PORT, SigningKey, Store, StoreOptions};
use spinglass_agent::{Agent, Caller};
use spinglass_mqtt::{Broker, Connect, Message, Rights, SubscribeOptions};

use crate::dice;
use crate::links::{SharedLinks, within};
use crate::network::ip_of;

const MACHINES: usize = 2;
const DAY: Duration = Duration::from_hours(24);
const STEP: Duration = Duration::from_secs(10);
/// The lifetime of sessions, keys and items.
const TTL: Duration = Duration::from_mins(10);
const RETAINED_TOPICS: u64 = 500;

async fn run_agent(machine: usize) {
    let address = |machine| SocketAddr::from((ip_of(machine), PORT));
    let builder = Node::builder()
        .name(format!("a{machine}"))
        .group_key(GroupKeys::from_key([7; 32]))
        .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
        .state_file("/simulated/state")
        .seeds([address(0), address(1)])
        .bind(address(machine));
    let node = Arc::new(builder.start().await.unwrap());
    let options = StoreOptions::default().machine(&machine.to_string()).agent().expect(MACHINES);
    let store = Store::with_options(&node, options);
    let broker = Broker::start(&node, Some("/simulated/state.mqtt".into())).await.unwrap();
    let agent = Agent::new(Arc::downgrade(&node)).with_store(store);
    let agent = agent.with_files(&node, Path::new("/simulated/state")).await;
    broker.ready().await;
    simulated::spawn(agent.clone().record_history());
    simulated::spawn(read_all(broker.clone(), machine));
    sleep(6 * STEP).await;
    for step in 0..u64::MAX {
        let (owner, name) = (Caller::owner(), format!("{machine}-{step}"));
        visit(&broker, &name, step).await;
        agent.set_key(&owner, &name, "a value".into(), None, Some(TTL)).await.unwrap();
        agent.put_item(&owner, "ships", &name, "an item".into(), TTL).await.unwrap();
        node.topic(&format!("orders/{name}")).publish("an order").await.unwrap();
        sleep(STEP).await;
    }
}

fn login(id: &str) -> Connect {
    let mut login = Connect::default();
    (login.id, login.rights) = (id.into(), Rights::all());
    login
}

/// A new device connects, subscribes, publishes and goes. Every tenth leaves a session behind.
async fn visit(broker: &Broker, device: &str, step: u64) {
    let mut login = login(device);
    if step.is_multiple_of(10) {
        login.session_expiry = TTL.as_secs() as u32;
    }
    let mut client = broker.admit(login).await.unwrap();
    let filter = (format!("commands/{device}"), SubscribeOptions::default());
    client.subscribe(&[filter]).await.remove(0).unwrap();
    let retained = format!("status/{}", step % RETAINED_TOPICS);
    for (topic, retain) in [(retained, true), (format!("readings/{device}"), false)] {
        let mut message = Message::default();
        (message.topic, message.payload) = (topic.into(), vec![7; 100].into());
        (message.qos, message.retain) = (1, retain);
        client.publish(message, None).unwrap();
    }
    if let Some(commit) = client.commit() {
        commit.await;
    }
}

async fn read_all(broker: Broker, machine: usize) {
    let mut client = broker.admit(login(&format!("reader{machine}"))).await.unwrap();
    client.subscribe(&[("#".into(), SubscribeOptions::default())]).await.remove(0).unwrap();
    loop {
        let mut deliveries = Vec::new();
        poll_fn(|cx| client.poll_deliveries(cx, &mut deliveries)).await.unwrap();
    }
}

#[test]
#[ignore = "it takes many minutes: `cargo xtask bars house.week` runs it"]
fn memory_levels_off_in_a_week_of_mixed_load() {
    let simulation = Simulation::new(1);
    dice::reseed(1);
    simulation.set_network(SharedLinks::default());
    let mut allocated = 0;
    let mut kilobytes = Vec::new();
    for machine in 0..MACHINES {
        simulation.add_machine(machine, ip_of(machine), 0);
    }
    for day in 0..7 {
        let live = async move {
            for machine in (0..MACHINES).filter(|_| day == 0) {
                drop(within(Process::start(machine, Duration::ZERO, 1.0), run_agent(machine)));
            }
            sleep(DAY).await;
        };
        allocated += allocation_counter::measure(|| simulation.block_on(live)).bytes_current;
        kilobytes.push((allocated - simulation.disk_bytes() as i64) / 1000 / MACHINES as i64);
        println!("day {}: {} KB in each agent", day + 1, kilobytes[day]);
    }
    // The store's log is full after four days. A leak of 16 bytes for each step of either agent
    // would exceed this.
    let growth = kilobytes[6] - kilobytes[4];
    println!("{{\"kilobytes\":{kilobytes:?},\"growth_kb\":{growth}}}");
    assert!(growth < 500, "{kilobytes:?}");
}
