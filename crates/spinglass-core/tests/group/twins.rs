//! Two hosts with one key, as after a disk was copied.

use super::*;

const ORIGINAL: usize = 2;
const COPY: usize = 3;

/// A group of three that has run for `age`, and a copy of one member that has just started.
fn with_copy(age: Duration, seed: u64) -> (Group, TopicId) {
    let config = Config::lan();
    let mut group = Group::new(COPY + 1, &config, 20_000);
    group.rng = Prng::new(seed);
    group.nodes.pop();
    let topic = group.topic();
    group.run(age);
    let crypto = Box::new(Checksum { own: ORIGINAL as u64 + 1, keys: BTreeMap::new() });
    let identity = Identity {
        incarnation: Incarnation(20),
        salt: Salt([99; 16]),
        address: address(COPY),
        region: ZonePath::root(),
        name: String::new(),
    };
    let (config, seeds) = (config.check().unwrap(), vec![address(0)]);
    let copy = Node::new(config, identity, crypto, seed, seeds, group.now()).unwrap();
    group.nodes.push((Driver::new(copy), Outside::default()));
    (group, topic)
}

fn node(group: &Group, index: usize) -> &Node {
    group.nodes[index].0.node()
}

fn crash_copy(group: &mut Group) {
    group.mtu[COPY] = 0;
    group.nodes.pop();
    group.flying.retain(|(receiver, ..)| *receiver != COPY);
}

#[test]
fn a_displaced_member_waits_while_its_copy_runs_and_returns_once_that_has_stopped() {
    for seed in sweep(0..4, 0..100) {
        // In its first minute a member moves past a later incarnation once without probing.
        let age = Duration::from_secs(if seed % 2 == 0 { 5 } else { 65 });
        let (mut group, topic) = with_copy(age, seed);
        group.run(Duration::from_secs(20));
        let incarnations = |group: &Group| [ORIGINAL, COPY].map(|it| node(group, it).incarnation());
        let settled = incarnations(&group);
        group.run(Duration::from_secs(if seed % 4 < 2 { 10 } else { 200 }));
        assert_eq!(incarnations(&group), settled, "seed {seed}");
        assert_eq!(node(&group, ORIGINAL).duplicate_incarnation(), Some(settled[1]), "seed {seed}");
        assert_eq!(node(&group, ORIGINAL).twin(), Some(address(COPY)), "seed {seed}");
        assert_eq!(node(&group, COPY).twin(), Some(address(ORIGINAL)), "seed {seed}");
        crash_copy(&mut group);
        group.run(Duration::from_secs(15));
        assert_eq!(node(&group, ORIGINAL).duplicate_incarnation(), None, "seed {seed}");
        let now = group.now();
        group.nodes[ORIGINAL].0.publish(now, topic, Bytes::from("back").into()).unwrap();
        group.run(Duration::from_secs(5));
        for other in 0..ORIGINAL {
            assert_eq!(node(&group, other).member_count(), 3, "seed {seed}");
            assert_eq!(group.messages(other), ["back"], "seed {seed}");
        }
    }
}

#[test]
fn hosts_with_one_key_that_cannot_reach_each_other_take_over_ever_more_rarely() {
    let (mut group, _) = with_copy(Duration::from_secs(5), 0);
    group.cut = Some([ORIGINAL, COPY]);
    let mut takeovers_within = |seconds| {
        let latest = |group: &Group| {
            node(group, ORIGINAL).incarnation().0.max(node(group, COPY).incarnation().0)
        };
        let before = latest(&group);
        group.run(Duration::from_secs(seconds));
        latest(&group) - before
    };
    assert!(takeovers_within(200) > 2);
    assert!(takeovers_within(200) <= 3);
}
