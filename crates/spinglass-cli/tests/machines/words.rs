//! Addresses as people type them, and names of agents with control characters.

use std::process::Command;

use spinglass_testbed::wait_for;

use super::fleet::{Fleet, address};

#[test]
fn control_characters_in_remote_names_are_escaped() {
    let Some(fleet) = Fleet::new("words", 2) else { return };
    let _first = fleet.agent(1, "");
    let mut second: Command = fleet.ours(2, "agent --group-key key --seeds 10.88.0.1 --bind eth0");
    second.args(["--name", "x\nroot \x1b[31m\u{202e}red", "--set", "note=a\x1b[32m\u{200b}green"]);
    let _second = fleet.start(2, second);
    fleet.wait_for_members(1, 2);
    wait_for("the row is here", || fleet.says(1, "table").contains("green"));
    let query = ["query", "SELECT id, note FROM hosts"];
    let asked = fleet.run_at(1, env!("CARGO_BIN_EXE_spinglass")).args(query).output();
    let asked = String::from_utf8_lossy(&asked.expect("spinglass runs").stdout).into_owned();
    let texts = [fleet.says(1, "table"), fleet.says(1, "table --all"), asked];
    for text in &texts {
        assert!(text.contains("x\\nroot \\u{1b}[31m\\u{202e}red"), "{text}");
        assert!(text.contains("a\\u{1b}[32m\\u{200b}green"), "{text}");
    }
    let others = [fleet.says(1, "members"), fleet.says(1, "doctor"), fleet.log(1), fleet.log(2)];
    for text in texts.iter().chain(&others) {
        assert!(!text.contains(['\x1b', '\u{202e}', '\u{200b}']), "{text}");
        assert!(!text.lines().any(|line| line.starts_with("root")), "{text}");
    }
    // JSON has the names unchanged.
    assert!(fleet.says(1, "table --json").contains(r"x\nroot \u001b[31m"));
}

#[test]
fn addresses_may_omit_the_port_or_name_an_interface() {
    let Some(fleet) = Fleet::new("forms", 4) else { return };
    let _first = fleet.agent(1, "--bind eth0");
    let _second = fleet.agent(2, "--bind 0.0.0.0");
    let _third = fleet.agent(3, "--bind 10.88.0.3:7720 --advertise 10.88.0.3");
    // The seed's name has no address, and a default route is enough to find the machine's own
    // address.
    fleet.namespace(4).ip(&format!("route add default via {}", address(1)));
    let _fourth = fleet.agent(4, "--bind [::] --seeds 10.88.0.1,nobody.invalid");
    let all = ["10.88.0.1:7710", "10.88.0.2:7710", "10.88.0.3:7720", "10.88.0.4:7710"];
    wait_for("all know all", || {
        (1..=4).all(|machine| {
            let mut members = fleet.members(machine);
            members.sort();
            members == all
        })
    });
}
