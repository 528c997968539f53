//! Items on slow links.

use std::fs::{self, File};

use spinglass_testbed::wait_for;

use super::fleet::{Fleet, address, is_installed};

#[test]
fn item_list_over_a_slow_link_finishes_and_never_succeeds_with_partial_results() {
    let Some(fleet) = Fleet::new("slowitems", 3).filter(|_| is_installed("tc")) else { return };
    let _agents = [1, 2, 3].map(|it| fleet.agent(it, &format!("--seeds {}", address(1))));
    [1, 2, 3].into_iter().for_each(|it| fleet.wait_for_members(it, 3));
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
    // The reader must fetch the items, rather than get them by the repair of recent messages.
    let shows = |machine, metric| fleet.http(machine, "/metrics").1.lines().any(|it| it == metric);
    wait_for("the holder has all items", || shows(2, "spinglass_items 2020"));
    wait_for("repair has ended", || (1..=2).all(|it| shows(it, "spinglass_buffered_bytes 0.0")));
    let limit = "qdisc add dev p3 root tbf rate 128kbit burst 4k latency 3s";
    assert!(fleet.run_at(0, "tc").args(limit.split(' ')).status().unwrap().success());
    wait_for("the slow reader has all items", || has_all_at(3));
}
