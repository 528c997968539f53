//! Members behind real firewalls and NATs, in network namespaces. Needs root, `ip`, and for NAT
//! `nft`.

mod branch;
mod network;
mod paths;

use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;
use spinglass_testbed::{HANG_LIMIT, Namespace, Process, observe, wait_for};

use crate::machines::require::{Need, require};
use network::{Folder, INSIDE, Network, OUTSIDE, WALL_OUTSIDE};

#[test]
fn a_member_limited_to_tcp_443_joins_through_a_relay() {
    let Some(network) = Network::new() else { return };
    network.allow_443();
    let (inside, outside, folder) = (&network.inside, &network.outside, Folder::new("443"));
    let receive = format!("recv logs --count 1 --bind {OUTSIDE}:7710 --group-key group.key");
    let mut receiver = folder.start(outside, &receive);
    let alone = folder.try_send(inside, &format!("--bind {INSIDE}:7710 --patience 3"));
    assert!(alone.is_err_and(|it| it.contains("reached nobody")), "the firewall passes no UDP");
    let _relay = relay(&folder, outside);
    // The member may choose its path, but the relay is the only one.
    let limit = HANG_LIMIT.as_secs();
    let by_relay = format!("--relay wss://{OUTSIDE} --relay-trust tls.crt --patience {limit}");
    assert_eq!(folder.send(inside, &by_relay), 2);
    while !receiver.line().expect("a line is printed").contains("hello") {}
}

fn relay(folder: &Folder, outside: &Namespace) -> Process {
    let mut relay = folder.start(
        outside,
        &format!(
            "relay --listen {OUTSIDE}:443 --tls-cert tls.crt --tls-key tls.key \
             --relay-key relay.key"
        ),
    );
    assert!(relay.line().expect("a line is printed").contains("listening"));
    relay
}

/// The nftables rules for Linux's default NAT, which maps inner addresses to any free port and
/// admits replies only from the contacted host and port.
const MASQUERADE: &str = "add table ip nat; \
    add chain ip nat post { type nat hook postrouting priority 100; }; \
    add rule ip nat post oifname out masquerade";

/// Returns nftables rules for a masquerading NAT that also forwards UDP port 40000 to the inner
/// agent.
fn forward() -> String {
    format!(
        "add table ip nat; \
         add chain ip nat pre {{ type nat hook prerouting priority -100; }}; \
         add rule ip nat pre iifname out udp dport 40000 dnat to {INSIDE}:7710; \
         add chain ip nat post {{ type nat hook postrouting priority 100; }}; \
         add rule ip nat post oifname out udp sport 7710 snat to {WALL_OUTSIDE}:40000; \
         add rule ip nat post oifname out masquerade"
    )
}

/// Rules that block all UDP.
const NO_UDP: &str = "add table ip wall; \
    add chain ip wall through { type filter hook forward priority 0; }; \
    add rule ip wall through ip protocol udp drop";

/// A test fixture with two agents and a relay outside the firewall, and one agent behind it that
/// uses the relay.
struct Agents {
    folder: Folder,
    _running: Vec<Process>,
}

impl Agents {
    fn start(network: &Network, test: &str) -> Self {
        let folder = Folder::new(test);
        let common = "join --group-key group.key --region /usa";
        let outside = |port: u16| {
            let seeds = if port == 7710 { String::new() } else { format!("--seeds {OUTSIDE}") };
            let options =
                format!("{common} --bind {OUTSIDE}:{port} {seeds} --socket ./{port}.sock");
            folder.start(&network.outside, &options)
        };
        let mut running = vec![outside(7710), outside(7711), relay(&folder, &network.outside)];
        let inside = format!(
            "{common} --name inside --bind {INSIDE}:7710 --seeds {OUTSIDE} --socket ./inside.sock \
             --relay wss://{OUTSIDE} --relay-trust tls.crt"
        );
        running.push(folder.start(&network.inside, &inside));
        Self { folder, _running: running }
    }

    /// Returns the addresses of all members, as listed by an agent outside the firewall.
    fn addresses(&self) -> Vec<String> {
        let output = Command::new(env!("CARGO_BIN_EXE_spinglass"))
            .args(["members", "--json", "--socket", "./7711.sock"])
            .current_dir(&self.folder.0)
            .output()
            .expect("spinglass runs");
        let said: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let members = said.as_array().cloned().unwrap_or_default();
        let addresses = members.iter().filter_map(|member| member["address"].as_str());
        addresses.map(str::to_owned).collect()
    }

    /// Waits until an agent outside the firewall lists all three members, one of them at an address
    /// that satisfies `fits`.
    fn wait(&self, what: &str, fits: impl Fn(&str) -> bool) {
        wait_for(what, || {
            let addresses = observe(self.addresses());
            addresses.len() == 3 && addresses.iter().any(|address| fits(address))
        });
    }
}

fn is_relays(address: &str) -> bool {
    address.starts_with(OUTSIDE) && !address.ends_with(":7710") && !address.ends_with(":7711")
}

#[test]
fn a_member_behind_a_permissive_nat_is_reached_directly() {
    if !require(&[Need::Program("nft")]) {
        return;
    }
    let Some(network) = Network::new() else { return };
    assert!(network.translate(&forward()));
    let agents = Agents::start(&network, "forward");
    let mapped = format!("{WALL_OUTSIDE}:40000");
    agents.wait("at the NAT's port", |address| address == mapped);
    // Now the firewall blocks all UDP.
    assert!(network.translate(NO_UDP));
    agents.wait("back at the relay", is_relays);
}

#[test]
fn a_member_behind_a_restrictive_nat_keeps_using_its_relay() {
    if !require(&[Need::Program("nft")]) {
        return;
    }
    let Some(network) = Network::new() else { return };
    assert!(network.translate(MASQUERADE));
    let agents = Agents::start(&network, "nat");
    agents.wait("at the relay", is_relays);
    // It still is after several attempts, each of which takes a few seconds.
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_secs(10) {
        let addresses = agents.addresses();
        let inside = addresses.iter().any(|address| is_relays(address));
        assert!(inside && addresses.len() == 3, "{addresses:?}");
        sleep(Duration::from_millis(250));
    }
}
