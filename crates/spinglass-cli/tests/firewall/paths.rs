//! Neighbours behind a NAT, and a path with a small MTU.

use std::fs::{self, File};
use std::process::Stdio;

use spinglass_testbed::{Agent, Namespace, Process, connect, wait_for};

use super::network::{Folder, INSIDE, Network, OUTSIDE, WALL_OUTSIDE};
use super::{MASQUERADE, relay};
use crate::machines::require::{Need, require};

/// The private address of the agents behind each NAT. Both sites use it, with the same two ports.
const PRIVATE: &str = "10.2.0.2";

fn start(folder: &Folder, machine: &Namespace, name: &str, options: &str) -> Agent {
    let mut command = machine.command(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["agent", "--json", "--group-key", "group.key", "--seeds", OUTSIDE]);
    command.args(["--name", name, "--socket"]).arg(folder.0.join(format!("{name}.sock")));
    command
        .stderr(File::create(folder.0.join(format!("{name}.log"))).expect("the file is created"));
    Agent::start(command.args(options.split_whitespace()).current_dir(&folder.0))
}

/// Publishes through the agent `from` repeatedly until a subscriber at `to` receives a message.
#[track_caller]
fn assert_reaches(folder: &Folder, from: &Agent, to: &Agent) {
    let topic = format!("{}-{}", from.process.id(), to.process.id());
    let mut receive = to.command(&["recv", &topic, "--count", "1"]);
    let mut receiver = Process::spawn(receive.stdout(Stdio::null()));
    wait_for(&format!("{:?} reaches {:?}", from.socket, to.socket), || {
        let line = File::open(folder.0.join("line")).expect("the input file opens");
        from.command(&["send", &topic]).stdin(line).output().expect("send runs");
        receiver.try_wait().expect("try_wait succeeds").is_some_and(|status| status.success())
    });
}

/// A test site with two agents behind a masquerading NAT router without hairpinning.
struct Site {
    router: Namespace,
    agents: [Agent; 2],
    _machine: Namespace,
}

impl Site {
    fn start(folder: &Folder, outside: &Namespace, number: u8, options: &str) -> Self {
        let [machine, router] = [(); 2].map(|()| Namespace::create());
        let inner = router.interface("in").address("10.2.0.1");
        connect(&machine.interface("lan0").address(PRIVATE), &inner);
        let outer = router.interface("out").address(&format!("192.0.2.{}", 100 + number));
        connect(&outer, &outside.interface(&format!("site{number}")).port_of("internet"));
        machine.ip("route add default via 10.2.0.1");
        router
            .enter(|| fs::write("/proc/sys/net/ipv4/ip_forward", "1"))
            .expect("forwarding is enabled");
        assert!(router.command("nft").arg(MASQUERADE).status().expect("nft runs").success());
        let agents = [7710, 7711].map(|port| {
            let options = format!("--region /site{number} --bind 0.0.0.0:{port} {options}");
            start(folder, &machine, &format!("s{number}-{port}"), &options)
        });
        Self { router, agents, _machine: machine }
    }

    #[track_caller]
    fn assert_neighbours_talk(&self, folder: &Folder) {
        let [first, second] = &self.agents;
        assert_reaches(folder, first, second);
        assert_reaches(folder, second, first);
    }
}

/// Creates the namespace that models the internet: a switch with the seed agent's address. Returns
/// `None` without namespaces or `nft`.
fn internet() -> Option<Namespace> {
    require(&[Need::Namespaces, Need::Program("nft")]).then(|| {
        let outside = Namespace::create();
        outside.add_switch("internet");
        outside.ip(&format!("address add {OUTSIDE}/24 dev internet"));
        outside
    })
}

#[test]
fn agents_behind_the_same_nat_communicate_over_their_local_network() {
    let Some(outside) = internet() else { return };
    let folder = Folder::new("neighbours");
    let _seed = start(&folder, &outside, "seed", &format!("--region /outside --bind {OUTSIDE}"));
    let sites = [1, 2].map(|number| Site::start(&folder, &outside, number, ""));
    for (site, outer) in sites.iter().zip(["192.0.2.101:", "192.0.2.102:"]) {
        wait_for("both advertise the NAT's address", || {
            site.agents[0].text(&["members", "--json"]).matches(outer).count() == 2
        });
        site.assert_neighbours_talk(&folder);
    }
}

#[test]
fn nat_sites_with_identical_private_addresses_relay_only_traffic_between_sites() {
    let Some(outside) = internet() else { return };
    let folder = Folder::new("relayed-neighbours");
    let _relay = relay(&folder, &outside);
    let seed = start(&folder, &outside, "seed", &format!("--region /outside --bind {OUTSIDE}"));
    let options = format!("--relay wss://{OUTSIDE} --relay-trust tls.crt");
    let sites = [1, 2].map(|number| Site::start(&folder, &outside, number, &options));
    seed.wait_for("/", "nmembers", "5");
    for (from, to) in [(0, 1), (1, 0)] {
        assert_reaches(&folder, &sites[0].agents[from], &sites[1].agents[to]);
        assert_reaches(&folder, &sites[1].agents[from], &sites[0].agents[to]);
    }
    for log in ["s1-7710.log", "s1-7711.log"] {
        let log = || fs::read_to_string(folder.0.join(log)).expect("the file is read");
        wait_for("a local route", || log().contains("reaching a member by its local address"));
    }
    sites[0].router.ip("link set out down");
    sites[0].assert_neighbours_talk(&folder);
}

#[test]
fn doctor_reports_a_network_path_with_a_small_mtu() {
    if !require(&[Need::Program("nft")]) {
        return;
    }
    let Some(network) = Network::new() else { return };
    network.outside.ip(&format!("route add default via {WALL_OUTSIDE}"));
    assert!(network.translate(
        "add table ip wall; \
         add chain ip wall through { type filter hook forward priority 0; }; \
         add rule ip wall through ip length > 1200 drop"
    ));
    let folder = Folder::new("mtu");
    let _far = start(&folder, &network.outside, "far", &format!("--region /far --bind {OUTSIDE}"));
    let near = start(&folder, &network.inside, "near", &format!("--region /near --bind {INSIDE}"));
    let doctor = || near.text(&["doctor"]);
    let findings =
        |text: &str| text.lines().filter(|line| line.split(' ').any(|it| it == "mtu")).count();
    wait_for("doctor names the path", || {
        doctor().contains("region \"/far\" drops datagrams of 1200")
    });
    let text = doctor();
    assert!(text.contains("--datagram 11") && findings(&text) == 1, "{text}");
    assert!(network.translate("flush ruleset"));
    wait_for("the alarm has ended", || !doctor().contains("drops datagrams"));
}
