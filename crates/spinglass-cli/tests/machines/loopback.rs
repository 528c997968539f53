//! Programs that are seeded with 127.0.0.1, in a fleet of several machines.

use std::net::SocketAddr;

use spinglass::{Node, PORT};
use spinglass_testbed::{HANG_LIMIT, Process, wait_for};

use super::fleet::{Fleet, address};

/// The ways in which an agent on the second machine is bound to the network.
const BINDS: [&str; 2] = ["0.0.0.0", "10.88.0.2"];

fn receiver(fleet: &Fleet, machine: usize, options: &str) -> Process {
    fleet.start(machine, fleet.ours(machine, &format!("recv sales {options}")))
}

/// Sends through the agent of one machine until the receiver on another has a message.
fn wait_for_delivery(fleet: &Fleet, from: usize, to: usize) {
    wait_for("the receiver has subscribed", || {
        fleet.says(from, "send sales shop-opens");
        fleet.log(to).contains("shop-opens")
    });
}

#[test]
fn a_command_that_is_seeded_on_loopback_reaches_another_machine() {
    for bind in BINDS {
        let Some(fleet) = Fleet::new("loopback-send", 2) else { return };
        let _first = fleet.agent(1, "--region /centre");
        let _second = fleet.agent(2, &format!("--region /shop --bind {bind}"));
        let _receiver = receiver(&fleet, 1, "");
        wait_for_delivery(&fleet, 2, 1);
        for (number, seeds) in ["--seeds 127.0.0.1", "--seeds localhost", ""].iter().enumerate() {
            let words = format!("send --group-key key {seeds} sales sale-{number}");
            let sent = fleet.ours(2, &words).output().expect("spinglass runs");
            assert!(sent.status.success(), "{bind} {seeds}: {sent:?}");
            wait_for("the message arrives", || fleet.log(1).contains(&format!("sale-{number}")));
        }
    }
}

#[test]
fn a_program_that_starts_before_its_agent_leaves_loopback() {
    for bind in BINDS {
        let Some(fleet) = Fleet::new("loopback-early", 2) else { return };
        let _first = fleet.agent(1, "--region /centre");
        let options = "--group-key key --region /shop --seeds 127.0.0.1";
        let _receiver = receiver(&fleet, 2, options);
        wait_for("the program has the agent's port", || {
            let sockets = fleet.run_at(2, "ss").arg("-Hlun").output().expect("ss runs").stdout;
            String::from_utf8_lossy(&sockets).contains(&format!("127.0.0.1:{PORT}"))
        });
        let _second = fleet.agent(2, &format!("--region /shop --bind {bind}"));
        wait_for("both are on the network", || {
            let members = fleet.members(2);
            members.len() == 2 && members.iter().all(|it| it.starts_with(&address(2)))
        });
        wait_for_delivery(&fleet, 1, 2);
    }
}

#[test]
fn a_library_member_that_is_seeded_on_loopback_delivers_its_first_message() {
    for bind in BINDS {
        let Some(fleet) = Fleet::new("loopback-library", 2) else { return };
        let _first = fleet.agent(1, "--region /centre");
        let _second = fleet.agent(2, &format!("--region /shop --bind {bind}"));
        let _receiver = receiver(&fleet, 1, "");
        wait_for_delivery(&fleet, 2, 1);
        let builder = Node::builder().group_key_file(fleet.folder.join("key")).region("/shop");
        let builder = builder.seeds([SocketAddr::from(([127, 0, 0, 1], PORT))]);
        fleet.namespace(2).enter(|| {
            let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
            let runtime = runtime.expect("a runtime starts");
            let node = runtime.block_on(builder.start()).expect("the member starts");
            let sales = node.topic("sales");
            wait_for("it sees the subscriber", || runtime.block_on(sales.has_subscribers()));
            runtime.block_on(sales.publish("one coffee")).expect("it is published");
            wait_for("the message arrives", || fleet.log(1).contains("one coffee"));
            runtime.block_on(node.leave(HANG_LIMIT)).expect("nothing is unsent");
        });
    }
}

#[test]
fn a_member_that_was_told_to_bind_to_loopback_stays_there_and_is_not_ready() {
    let Some(fleet) = Fleet::new("loopback-chosen", 2) else { return };
    let _first = fleet.agent(1, "");
    let _second = fleet.agent(2, "--bind 0.0.0.0 --socket other.sock --http 127.0.0.1:7781");
    let _bound = fleet.agent(2, "--name bound --bind 127.0.0.1:7711 --seeds 127.0.0.1");
    wait_for("it says why", || {
        let (code, says) = fleet.http(2, "/readyz");
        code == 503 && says.contains("bound to loopback")
    });
}
