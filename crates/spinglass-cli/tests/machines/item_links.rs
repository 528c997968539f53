//! Items on slow links.

use std::fs::{self, File};

use spinglass_testbed::wait_for;

use super::fleet::{Fleet, address, is_installed};

#[test]
fn item_list_over_a_slow_link_finishes_and_never_succeeds_with_partial_results() {
    let Some(fleet) = Fleet::new("slowitems", 3).filter(|_| is_installed("tc")) else { return };
    let _agents = [1, 2, 3].map(|it| fleet.agent(it, &format!("--seeds {}", address(1))));
    for it in [1, 2, 3] {
        fleet.wait_for_members(it, 3);
    }
    let _holder = fleet.start(2, fleet.ours(2, "item watch #"));
    let topics = [("large", 2000), ("a", 5), ("b", 5), ("c", 5), ("d", 5)];
    for (topic, count) in topics {
        let file = fleet.folder.join("items");
        let lines: Vec<_> = (0..count).map(|key| format!(r#"{{"k":{key}}}"#)).collect();
        fs::write(&file, lines.join("\n")).unwrap();
        let mut put = fleet.ours(1, &format!("item put --key k --ttl 1h {topic}"));
        assert!(put.stdin(File::open(file).unwrap()).status().unwrap().success());
    }
    let has_all_at = |machine| {
        let is_complete = topics.map(|(topic, count)| {
            let list = fleet.ours(machine, &format!("item list {topic}")).output().unwrap();
            let found = String::from_utf8_lossy(&list.stdout).lines().count();
            assert!(!list.status.success() || found == count, "{found} items of {topic}");
            list.status.success()
        });
        is_complete == [true; 5]
    };
    let metric = |machine, name: &str| {
        let (_, metrics) = fleet.http(machine, "/metrics");
        metrics.lines().find_map(|line| line.strip_prefix(name)?.trim().parse::<u64>().ok())
    };
    wait_for("the holder has all items", || metric(2, "spinglass_items") == Some(2020));
    // The reader must fetch the items. For 100 gossip rounds, repair would bring recent ones.
    let rounds = || metric(1, "spinglass_gossip_rounds_total").unwrap();
    let published = rounds();
    wait_for("repair has ended", || rounds() >= published + 100);
    let limit = "qdisc add dev p3 root tbf rate 128kbit burst 4k latency 3s";
    assert!(fleet.run_at(0, "tc").args(limit.split(' ')).status().unwrap().success());
    wait_for("the slow reader has all items", || has_all_at(3));
}
