//! Routers that admit any port of a host that was sent to, or everybody (RFC 4787).

use spinglass::Node;
use spinglass::env::sleep;

use super::{CENTRE, Machine, S, simulate};
use crate::gateway::Gateway;

const BY_ADDRESS: [Gateway; 2] = [Gateway::AddressNat, Gateway::AddressFirewall];

/// The number of sites whose rows name forwarders, as a machine in the centre has them.
async fn edge_sites(observer: &Machine) -> usize {
    let path = observer.run(async |node| node.table().rows().await).await.unwrap().unwrap();
    path[0].1.iter().filter(|row| row.attributes().get("&via").is_some()).count()
}

fn serve_till(branch: &Machine, number: usize) {
    drop(branch.run(async move |node| {
        let mut worker = node.topic(&format!("till{number}")).serve().await.unwrap();
        while let Some(job) = worker.next().await {
            job.reply("open").unwrap();
        }
    }));
}

/// Serves a till at each branch, and asks them all after a pause.
async fn ask_all(centre: &[Machine], branches: &[Machine]) {
    for (number, branch) in branches.iter().enumerate() {
        serve_till(branch, number);
    }
    // The routers forget whom the branches have met while the fleet formed.
    sleep(60 * S).await;
    ask_once(centre, branches.len()).await;
}

async fn ask_once(centre: &[Machine], tills: usize) {
    for (index, asker) in centre.iter().enumerate() {
        for number in 0..tills {
            let ask = async move |node: &Node| {
                node.topic(&format!("till{number}")).request("hello").await.map(drop)
            };
            assert_eq!(asker.run(ask).await.unwrap(), Ok(()), "{index} asks {number}");
        }
    }
}

#[test]
fn branches_behind_address_filters_answer_the_first_request_of_every_machine_in_the_centre() {
    for gateway in BY_ADDRESS {
        simulate(gateway, 6, 1, async |machines, _| {
            let (centre, branches) = machines.split_at(CENTRE);
            ask_all(centre, branches).await;
            assert_eq!(edge_sites(&centre[0]).await, branches.len());
        });
    }
}

#[test]
fn branches_behind_address_filters_answer_a_centre_that_has_no_stranger() {
    for gateway in BY_ADDRESS {
        simulate(gateway, 12, 1, async |machines, _| {
            // A zone's row names three contacts, so the branches know all that stay.
            for machine in &machines[3..CENTRE] {
                machine.run(async |node| node.leave(S).await).await.unwrap().unwrap();
            }
            sleep(10 * S).await;
            let mut branches = Vec::new();
            for (index, machine) in machines.iter().enumerate().skip(CENTRE) {
                branches.push(machine.restart(index, 1).await);
            }
            // A firewall shows itself only in a pause of the gossip with some machine.
            sleep(180 * S).await;
            ask_all(&machines[..3], &branches).await;
        });
    }
}

#[test]
fn a_branch_behind_an_address_filter_keeps_its_forwarders_through_later_tests() {
    for gateway in BY_ADDRESS {
        simulate(gateway, 1, 1, async |machines, _| {
            for _ in 0..70 {
                assert_eq!(edge_sites(&machines[0]).await, 1);
                sleep(10 * S).await;
            }
        });
    }
}

#[test]
fn a_restarted_branch_is_not_misled_by_the_hosts_that_its_router_still_admits() {
    for gateway in BY_ADDRESS {
        simulate(gateway, 1, 1, async |machines, _| {
            let (centre, branch) = (&machines[..CENTRE], &machines[CENTRE]);
            serve_till(branch, 0);
            sleep(5 * S).await;
            ask_once(centre, 1).await;
            let restarted = [branch.restart(CENTRE, 1).await];
            ask_all(centre, &restarted).await;
            assert_eq!(edge_sites(&centre[0]).await, 1);
        });
    }
}

#[test]
fn a_branch_that_knows_the_whole_centre_finds_its_filter_when_the_centre_grows() {
    for gateway in BY_ADDRESS {
        simulate(gateway, 1, 1, async |machines, _| {
            for machine in &machines[2..CENTRE] {
                machine.run(async |node| node.leave(S).await).await.unwrap().unwrap();
            }
            sleep(10 * S).await;
            let branch = [machines[CENTRE].restart(CENTRE, 1).await];
            sleep(30 * S).await;
            let mut added = Vec::new();
            for (index, machine) in machines.iter().enumerate().take(CENTRE).skip(2) {
                added.push(machine.restart(index, 1).await);
            }
            ask_all(&added, &branch).await;
            assert_eq!(edge_sites(&machines[0]).await, 1);
        });
    }
}

#[test]
fn a_branch_behind_a_nat_that_admits_everybody_gives_up_its_forwarders() {
    simulate(Gateway::OpenNat, 1, 1, async |machines, _| {
        sleep(900 * S).await;
        assert_eq!(edge_sites(&machines[0]).await, 0);
    });
}
