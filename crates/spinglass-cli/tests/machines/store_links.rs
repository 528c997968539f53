//! The store on slow links.

use std::fs::{self, File};

use super::fleet::{Fleet, address, ip, is_installed, wait_for};

#[test]
fn large_values_can_be_written_and_read_at_5_mbit() {
    let Some(fleet) = Fleet::new("links", 3).filter(|_| is_installed("tc")) else { return };
    let seeds = [1, 2, 3].map(address).join(",");
    let _agents = [1, 2, 3].map(|it| fleet.agent(it, &format!("--seeds {seeds} --store-expect 3")));
    for machine in [1, 2, 3] {
        fleet.wait_for_members(machine, 3);
        assert!(fleet.says(machine, "kv set large small").starts_with("revision"));
    }
    wait_for("three keepers", 30, || {
        fleet.says(1, "kv status --json").replace(' ', "").contains(r#"failures":1"#)
    });
    for machine in [1, 2, 3] {
        let (switch, limit) = (fleet.namespace(0), "tbf rate 5mbit burst 32k latency 200ms");
        assert!(ip(&format!("netns exec {switch} tc qdisc add dev p{machine} root {limit}")));
    }
    for writer in [1, 2, 3] {
        let (value, file) = (writer.to_string().repeat(1_000_000), fleet.folder.join("value"));
        fs::write(&file, &value).unwrap();
        let set = fleet.ours(writer, "kv set large").stdin(File::open(file).unwrap()).output();
        assert!(set.as_ref().unwrap().status.success(), "{set:?}");
        for reader in [1, 2, 3] {
            let read = fleet.says(reader, "kv get large");
            assert!(read.trim() == value, "n{reader} after a write at n{writer}: {read:.200}");
        }
    }
}
