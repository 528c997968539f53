//! Certified mode on real sockets: files reach the core, and the group's key alone is not enough to
//! take part.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass::{
    Builder, Event, Founders, GroupKeys, JournalError, JournalStart, NamePattern, NewDirective,
    Node, OrderedError, PolicyFile, PublishError, SigningKey, StartError, Store,
};
use spinglass_core::NodeError;
use spinglass_core::identity::{Refusal, Scope, SpiffeId, TrustDomain};
use spinglass_core::table::ZonePath;
use spinglass_crypto::certificates::{Authority, Lifetime};
use spinglass_testbed::{patiently, wait_until};

/// The shared encryption key of the test members that are configured with one.
const GROUP_KEY: [u8; 32] = [7; 32];

/// A folder with an authority's certificates. It is removed when this is dropped.
struct Papers {
    folder: PathBuf,
    authority: Authority,
}

fn lifetime() -> Lifetime {
    let now =
        SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is past 1970").as_secs();
    Lifetime { now, seconds: 3600 }
}

impl Papers {
    /// Creates a temporary folder with a root certificate, and an intermediate authority for the
    /// zone `/usa`.
    fn new(name: &str) -> Self {
        let folder = spinglass_testbed::scratch(name);
        fs::create_dir_all(&folder).expect("the directory is created");
        let domain = TrustDomain::parse("example.org").expect("valid trust domain");
        let root =
            Authority::root(&domain, SigningKey::generate(), lifetime()).expect("valid root");
        fs::write(folder.join("root.crt"), root.certificate().pem()).expect("file is writable");
        let (key, zone) =
            (SigningKey::generate(), ZonePath::parse("/usa").expect("valid zone path"));
        let certified = root.certify_zone(&Scope { domain, zone }, &key.public_key(), lifetime());
        let chain = vec![certified.expect("the CA may issue the name")];
        Self { folder, authority: Authority::new(chain, key).expect("valid authority") }
    }

    /// Returns a builder for a member with a new certificate for `name`, and with the shared group
    /// key.
    fn member(&self, name: &str) -> Builder {
        self.keyless(name).group_key(GroupKeys::from_key(GROUP_KEY))
    }

    /// Returns a builder for a member with a new certificate for `name`, but without the shared
    /// group key.
    fn keyless(&self, name: &str) -> Builder {
        let key = SigningKey::generate();
        let path = self.folder.join(name.replace('/', "-"));
        let name = SpiffeId::parse(&format!("spiffe://example.org{name}")).expect("valid name");
        let issued =
            self.authority.issue(&name, &key.public_key(), lifetime()).expect("name is in scope");
        fs::write(&path, self.authority.chain_pem(&issued)).expect("file is writable");
        Node::builder()
            .signing_key(key)
            .certificate_file(path)
            .trust_file(self.folder.join("root.crt"))
    }
}

impl Drop for Papers {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn certified_members_communicate_and_ignore_a_node_with_only_the_group_key() {
    let papers = Papers::new("talk");
    let first = papers.member("/usa/ithaca/n1").start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = papers.member("/usa/ithaca/n2").seeds(seeds).start().await.expect("node starts");
    let third = papers.member("/usa/boston/n3").seeds(seeds).start().await.expect("node starts");
    let stranger = Node::builder().region("/usa/ithaca").seeds(seeds);
    let stranger = stranger.group_key(GroupKeys::from_key(GROUP_KEY)).start().await;
    let stranger = stranger.expect("a node with the group key starts");
    let nodes = [&first, &second, &third];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    let mut subscriptions: Vec<_> = nodes.map(|node| node.group("news").subscribe()).into();
    for node in nodes {
        node.stats().await;
    }
    let done = async {
        // Until each node has received messages from both others. The first messages may be lost.
        for (at, subscription) in subscriptions.iter_mut().enumerate() {
            let mut from = std::collections::BTreeSet::new();
            while from.len() < 2 {
                let Some(event) = subscription.next().await else { panic!("{at} has stopped") };
                if let Event::Message(message) = event {
                    let sender = message.stream.sender;
                    assert_ne!(sender, stranger.id(), "{at} received from the stranger");
                    from.insert(sender);
                }
            }
        }
    };
    let talk = async {
        loop {
            for node in nodes.into_iter().chain([&stranger]) {
                node.group("news").publish("hello").await.expect("publish succeeds");
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::select! {
        () = patiently(done) => (),
        () = talk => (),
    }
    for node in nodes {
        assert_eq!(node.member_count(), 3, "the stranger is in no table");
        let members = node.members().await;
        assert!(members.iter().all(|member| member.id != stranger.id()));
    }
    let region = ZonePath::parse("/usa/ithaca").expect("valid zone path");
    let zone = first.table().zone(&region).await.expect("node is up");
    let names: Vec<_> = zone.rows.iter().map(|row| row.row.name()).collect();
    assert_eq!(names, ["n1", "n2"], "the certified names");
}

#[tokio::test]
async fn start_fails_with_incomplete_or_mismatched_credentials() {
    let papers = Papers::new("start");
    let member = || papers.member("/usa/ithaca/n1");
    let error = member().region("/usa").start().await.expect_err("another region");
    assert!(matches!(error, StartError::Node(NodeError::OtherRegion { .. })), "{error}");
    let error = member().name("n2").start().await.expect_err("another name");
    assert!(matches!(error, StartError::Node(NodeError::OtherName { .. })), "{error}");
    let error = member().signing_key(SigningKey::generate()).start().await.expect_err("key");
    assert!(matches!(error, StartError::Node(NodeError::OtherKey)), "{error}");
    let others = Papers::new("others");
    let chain = papers.folder.join("-usa-ithaca-n1");
    let foreign = Node::builder()
        .signing_key(SigningKey::generate())
        .certificate_file(&chain)
        .trust_file(others.folder.join("root.crt"));
    let error = foreign.start().await.expect_err("another authority's");
    let unknown = NodeError::Certificate(Refusal::UnknownIssuer);
    assert!(matches!(&error, StartError::Node(node) if *node == unknown), "{error}");
    let key = SigningKey::generate();
    let zone = ZonePath::parse("/usa/ithaca").expect("valid zone path");
    let scope =
        Scope { domain: TrustDomain::parse("example.org").expect("valid trust domain"), zone };
    let certified = papers.authority.certify_zone(&scope, &key.public_key(), lifetime());
    let chain_of_two =
        vec![certified.expect("name is in scope"), papers.authority.certificate().clone()];
    let deep = Authority::new(chain_of_two, key).expect("valid authority");
    let deep = Papers { folder: papers.folder.clone(), authority: deep };
    let error = deep.member("/usa/ithaca/n3").start().await.expect_err("three certificates");
    assert!(matches!(error, StartError::Node(NodeError::ChainTooLarge { .. })), "{error}");
    println!("{error}");
    let half = [
        Node::builder().trust_file(papers.folder.join("root.crt")),
        Node::builder().certificate_file(&chain),
        Node::builder().certificate_file(&chain).trust_file(papers.folder.join("root.crt")),
    ];
    for builder in half {
        let error = builder.start().await.expect_err("something is missing");
        assert!(matches!(error, StartError::Security(_)), "{error}");
    }
}

#[tokio::test]
async fn actions_that_the_access_rules_deny_fail_locally() {
    let papers = Papers::new("rules");
    let policy = papers.folder.join("policy.toml");
    let text = "[[rule]]\nwho = \"spiffe://example.org/**\"\n\
                allow = [\"join /usa/**\", \"publish news/**\", \"write load in /**\"]\n";
    fs::write(&policy, text).expect("file is writable");
    let node = papers.member("/usa/ithaca/n1").policy_file(&policy).start().await;
    let node = node.expect("node starts");
    node.group("news/ithaca").publish("x").await.expect("a rule allows it");
    let denied = node.group("gossip").publish("x").await.expect_err("no rule allows it");
    assert!(matches!(denied, PublishError::Denied(_)), "{denied}");
    assert!(node.group("news/ithaca").may_subscribe().is_err());
    assert_eq!(node.group("news/ithaca").subscribe().next().await, None);
    let table = node.table();
    table.set("load", 3).await.expect("a rule allows it");
    table.set("color", 3).await.expect_err("no rule allows it");
    let sql = "SELECT MIN(load) AS load FROM zone";
    table.install(&ZonePath::root(), "load", sql).await.expect_err("no rule allows it");
    fs::write(&policy, text.replace("/usa/**", "/eu/**")).expect("file is writable");
    let error = papers.member("/usa/ithaca/n1").policy_file(&policy).start().await;
    let error = error.expect_err("its own rules keep it out");
    assert!(matches!(error, StartError::Node(NodeError::Denied(_))), "{error}");
}

/// Starts members with these names, under access rules that let only those in `/usa/core` vote in
/// ordered groups, and only `n0` there recover them.
async fn with_rules_for_groups(papers: &Papers, names: &[&str]) -> Vec<Node> {
    let policy = papers.folder.join("policy.toml");
    let text = r#"
        [[rule]]
        who = "spiffe://example.org/usa/core/n0"
        allow = ["recover **"]
        [[rule]]
        who = "spiffe://example.org/usa/core/*"
        allow = ["keep **"]
        [[rule]]
        who = "spiffe://example.org/**"
        deny = ["keep **", "recover **"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "publish **", "subscribe **"]
    "#;
    fs::write(&policy, text).expect("file is writable");
    let mut nodes: Vec<Node> = Vec::new();
    for name in names {
        let member = papers.member(name).policy_file(&policy);
        let member = member.seeds(nodes.first().map(Node::local_addr));
        nodes.push(member.start().await.expect("node starts"));
    }
    for node in &nodes {
        patiently(node.wait_for_members(names.len())).await.expect("node is up");
    }
    nodes
}

const TWO_REGIONS: [&str; 5] =
    ["/usa/core/n0", "/usa/core/n1", "/usa/core/n2", "/usa/edge/n3", "/usa/edge/n4"];

#[tokio::test(flavor = "multi_thread")]
async fn access_rules_restrict_who_can_create_vote_in_and_recover_an_ordered_group() {
    let papers = Papers::new("keepers");
    let nodes = with_rules_for_groups(&papers, &TWO_REGIONS).await;
    let join = |at: usize, founders| nodes[at].group("trades").ordered(founders).join();
    let refused = join(3, Founders::of(1)).await.expect_err("it may not found one");
    assert!(refused.to_string().contains("`keep trades`"), "{refused}");
    let mut groups = vec![patiently(join(0, Founders::of(1))).await.expect("group is founded")];
    for at in [3, 4, 1, 2] {
        groups.push(patiently(join(at, Founders::none())).await.expect("all may join"));
    }
    let core: Vec<_> = nodes[..3].iter().map(Node::id).collect();
    wait_until("the core keeps the log", async || groups[1].status().view.keepers == core).await;
    patiently(groups[1].publish("x")).await.expect("all may publish");
    assert_eq!(groups[0].survivors().await, Err(OrderedError::NotLost));
    let refused = groups[4].survivors().await.expect_err("it may not recover it");
    assert!(refused.to_string().contains("`recover trades`"), "{refused}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_from_a_region_barred_from_voting_makes_another_region_create_the_store() {
    let papers = Papers::new("store");
    let nodes = with_rules_for_groups(&papers, &TWO_REGIONS).await;
    let stores: Vec<Store> = nodes.iter().map(Store::new).collect();
    patiently(stores[4].set("colour", "blue", None)).await.expect("write succeeds");
    let keepers = stores[4].status().expect("the agent has a replica").view.keepers;
    assert!(keepers.iter().all(|keeper| nodes[..3].iter().any(|node| node.id() == *keeper)));
}

/// Waits until every node encrypts with the group key of generation `epoch`.
async fn wait_for_epoch(nodes: &[&Node], epoch: u32) {
    for node in nodes {
        let directives = node.directives();
        wait_until("the node has the epoch", async || {
            directives.epoch().await.expect("node is up") == epoch
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn key_rotation_in_a_certified_group_excludes_quarantined_members() {
    let papers = Papers::new("rotate");
    let first = papers.keyless("/usa/n1").start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = papers.keyless("/usa/n2").seeds(seeds).start().await.expect("node starts");
    let third = papers.keyless("/usa/n3").seeds(seeds).start().await.expect("node starts");
    let nodes = [&first, &second, &third];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    let mut subscription = second.group("news").subscribe();
    let (mut shunned, news) = (third.group("news").subscribe(), first.group("news"));
    for node in nodes {
        // The node answers after it has run the commands before.
        node.stats().await;
    }
    let mut number = 0_u32;
    for epoch in 1..=2 {
        second
            .directives()
            .give(NewDirective::Rotate)
            .await
            .expect("any member may rotate the key");
        // Messages go on while the group moves.
        for _ in 0..40 {
            news.publish(number.to_le_bytes().to_vec()).await.expect("publish succeeds");
            number += 1;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        wait_for_epoch(&nodes, epoch).await;
    }
    for expected in 0..number {
        for queue in [&mut subscription, &mut shunned] {
            let message = loop {
                match patiently(queue.next()).await {
                    Some(Event::Message(message)) => break message,
                    Some(Event::MemberUp(_)) => (),
                    other => panic!("no message, but {other:?}"),
                }
            };
            assert_eq!(message.payload[..], expected.to_le_bytes());
        }
    }
    let who = NamePattern::parse("spiffe://example.org/usa/n3").expect("valid pattern");
    first
        .directives()
        .give(NewDirective::Quarantine { who, lasts: None })
        .await
        .expect("rules allow it");
    first.directives().give(NewDirective::Rotate).await.expect("rules allow it");
    wait_for_epoch(&nodes[..2], 3).await;
    assert_eq!(third.directives().epoch().await.expect("node is up"), 2, "nobody gave it the key");
    let standing = first.directives().list().await.expect("node is up");
    assert_eq!(standing.len(), 2, "{standing:?}");
}

#[tokio::test]
async fn existing_handles_enforce_access_rules_that_are_updated_at_runtime() {
    let papers = Papers::new("govern");
    let policy = papers.folder.join("policy.toml");
    let text = "[[rule]]\nwho = \"spiffe://example.org/**\"\nallow = [\"join /**\", \"govern\"]\n";
    fs::write(&policy, text).expect("file is writable");
    let node = papers.member("/usa/n1").policy_file(&policy).start().await.expect("node starts");
    let group = node.group("news");
    group.publish("x").await.expect_err("no rule allows it");
    let wider = text.replace("govern", "publish **");
    let wider = PolicyFile::parse(&wider, &policy).expect("valid policy").policy().clone();
    node.directives()
        .give(NewDirective::Rules(Some(wider)))
        .await
        .expect("the node may change rules");
    wait_until("it may publish", async || group.publish("x").await.is_ok()).await;
    node.directives()
        .give(NewDirective::Rules(None))
        .await
        .expect("the initial rules allow the reset");
    wait_until("it may not publish", async || group.publish("x").await.is_err()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_members_reload_trusted_roots_and_admit_or_drop_peers_accordingly() {
    let (old, new) = (Papers::new("old-root"), Papers::new("new-root"));
    let root = |papers: &Papers| papers.folder.join("root.crt");
    let [old_root, new_root] =
        [&old, &new].map(|papers| fs::read_to_string(root(papers)).expect("file is readable"));
    let first = old.member("/usa/n1").start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = old.member("/usa/n2").seeds(seeds).start().await.expect("node starts");
    let later = new.member("/usa/n3").trust_file(root(&old)).seeds(seeds);
    let later = later.start().await.expect("a node that trusts both roots starts");
    for node in [&first, &second] {
        patiently(node.wait_for_members(2)).await.expect("node is up");
    }
    assert!(first.members().await.iter().all(|member| member.id != later.id()));
    fs::write(root(&old), old_root.clone() + &new_root).expect("file is writable");
    for node in [&first, &second, &later] {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    // Members do not use roots under which their own certificates are not valid.
    fs::write(root(&old), &new_root).expect("file is writable");
    for node in [&first, &second] {
        wait_until("the alarm is raised", async || {
            node.alarms().iter().any(|alarm| alarm.kind == "security_files")
        })
        .await;
        assert_eq!(node.member_count(), 3);
    }
    fs::write(root(&old), &old_root).expect("file is writable");
    for node in [&first, &second] {
        wait_until("the member is gone", async || {
            node.members().await.iter().all(|member| member.id != later.id())
        })
        .await;
    }
}

#[tokio::test]
async fn a_subscription_by_pattern_skips_the_topics_that_a_pattern_denies() {
    let papers = Papers::new("wildcards");
    let policy = papers.folder.join("policy.toml");
    let rules = r#"
        [[rule]]
        who = "spiffe://example.org/usa/guest"
        deny = ["subscribe news/secret/#", "subscribe +/pay", "publish news/+"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "publish #", "subscribe #"]"#;
    fs::write(&policy, rules).unwrap();
    let office = papers.member("/usa/office").policy_file(&policy).start().await.unwrap();
    let guest = papers.member("/usa/guest").policy_file(&policy).seeds([office.local_addr()]);
    let guest = guest.start().await.unwrap();
    assert!(guest.topic("news/open").may_publish().is_err());
    assert!(guest.topic("news/secret").may_subscribe().is_err());
    assert!(guest.topic("&store").may_subscribe().is_err(), "# skips internal topics");
    let since = spinglass::Wanted::live().since(Duration::from_secs(3600));
    let mut news = guest.groups("news/#").unwrap().subscribe_to(since);
    patiently(office.wait_for_members(2)).await.unwrap();
    patiently(guest.wait_until_synchronized()).await.unwrap();
    // A pattern keeps the sender's order within a first level, so a leak would arrive first.
    for topic in ["news/secret/a", "news/pay", "news/open"] {
        office.topic(topic).publish(topic).await.unwrap();
    }
    let first = loop {
        if let Event::Message(message) = patiently(news.next()).await.unwrap() {
            break message.payload;
        }
    };
    assert_eq!(first, "news/open");
}

#[tokio::test]
async fn both_ends_apply_the_access_rules_to_a_history() {
    let papers = Papers::new("history");
    let policy = papers.folder.join("policy.toml");
    let rules = r#"
        [[rule]]
        who = "spiffe://example.org/usa/a/rogue"
        deny = ["subscribe news/secret", "publish news/forged"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "publish news/**", "subscribe news/**"]"#;
    fs::write(&policy, rules).unwrap();
    let honest = papers.member("/usa/a/honest").policy_file(&policy).start().await.unwrap();
    // It has no rules, so only the other checks it.
    let rogue = papers.member("/usa/a/rogue").seeds([honest.local_addr()]).start().await.unwrap();
    patiently(honest.wait_for_members(2)).await.unwrap();
    for (node, denied) in [(&honest, "news/secret"), (&rogue, "news/forged")] {
        node.topic(denied).publish("denied").await.unwrap();
        node.topic(denied).flush().await.unwrap();
        node.topic("news/open").publish("allowed").await.unwrap();
    }
    // Older than that, they come only from the histories.
    tokio::time::sleep(Duration::from_secs(1)).await;
    for node in [&honest, &rogue] {
        let wanted = spinglass::Wanted::live().since(Duration::from_secs(3600));
        let mut news = node.groups("news/#").unwrap().subscribe_to(wanted);
        let first = loop {
            if let Event::Message(message) = patiently(news.next()).await.unwrap() {
                break message.payload;
            }
        };
        assert_eq!(first, "allowed");
    }
}

#[tokio::test]
async fn items_carry_their_publishers_certified_name_and_obey_the_access_rules() {
    use spinglass::items::ItemError;

    use crate::items::{HOUR, keys, next};

    let papers = Papers::new("items");
    let policy = papers.folder.join("policy.toml");
    let rules = r#"
        [[rule]]
        who = "spiffe://example.org/usa/*/rogue"
        deny = ["publish ships"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "publish ships", "subscribe ships", "respond",
                 "publish &items/**", "subscribe &items/**"]"#;
    fs::write(&policy, rules).unwrap();
    let holder = papers.member("/usa/a/holder").policy_file(&policy).start().await.unwrap();
    let member = |name| papers.member(name).seeds([holder.local_addr()]);
    let denied = holder.items().put("planes", "a", "", HOUR).await;
    assert_eq!(denied, Err(ItemError::Denied("publish planes".into())));
    assert!(matches!(holder.items().watch("planes", None).await, Err(ItemError::Denied(_))));
    let store = holder.store();
    store.get("key").await.expect_err("no rule allows it");
    assert_eq!(store.report().availability, spinglass::Availability::Denied);
    let mut watch = holder.items().watch("ships", None).await.unwrap();
    // These two have no rules, so only others check them.
    let rogue = member("/usa/a/rogue").start().await.unwrap();
    let station = member("/usa/a/station").start().await.unwrap();
    rogue.items().put("ships", "forbidden", "", HOUR).await.unwrap();
    station.items().put("ships", "allowed", "", HOUR).await.unwrap();
    while next(&mut watch).await != "entered allowed" {}
    assert_eq!(keys(&station, "ships").await, ["allowed", "forbidden"]);
    assert_eq!(holder.items().stats().items, 1);
    drop((rogue, station));

    let late = member("/usa/b/late").policy_file(&policy).start().await.unwrap();
    let answer = patiently(late.items().query("ships", None, HOUR)).await.unwrap();
    let names: Vec<_> = answer.items.iter().map(|it| it.publisher().certified.as_deref()).collect();
    assert_eq!(names, [Some("spiffe://example.org/usa/a/station")]);
    let who = NamePattern::parse("spiffe://example.org/usa/a/station").unwrap();
    holder.directives().give(NewDirective::Quarantine { who, lasts: None }).await.unwrap();
    while next(&mut watch).await != "left allowed" {}
}

#[tokio::test]
async fn both_requester_and_worker_enforce_the_access_rules() {
    use spinglass::rpc::RpcError;

    use crate::rpc::{echo, once_served};

    let papers = Papers::new("requests");
    let policy = papers.folder.join("policy.toml");
    let rules = r#"
        [[rule]]
        who = "spiffe://example.org/usa/*/rogue"
        deny = ["publish pay", "subscribe secret"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "write &serves in /**", "publish pay", "subscribe pay",
                 "publish secret", "subscribe secret", "publish open", "subscribe open"]"#;
    fs::write(&policy, rules).unwrap();
    let honest = papers.member("/usa/a/honest").policy_file(&policy).start().await.unwrap();
    // It has no rules, so only the other checks it.
    let rogue = papers.member("/usa/a/rogue").seeds([honest.local_addr()]).start().await.unwrap();
    echo(&honest, "pay").await;
    assert_eq!(once_served(&rogue, "pay").await, Err(RpcError::Denied("publish pay".into())));
    echo(&rogue, "#").await;
    once_served(&honest, "open").await.unwrap();
    assert_eq!(honest.topic("secret").request("").await, Err(RpcError::NoResponders));
    assert_eq!([&honest, &rogue].map(|it| it.rpc_stats().jobs_accepted), [0, 1]);
    assert!(matches!(honest.topic("other").serve().await, Err(RpcError::Denied(_))));
}

#[tokio::test(flavor = "multi_thread")]
async fn access_rules_restrict_who_holds_reads_writes_and_manages_a_journal() {
    let papers = Papers::new("journals");
    let policy = papers.folder.join("policy.toml");
    let text = r#"
        [[rule]]
        who = "spiffe://example.org/usa/core/shop"
        deny = ["recover **", "subscribe sales/secret/**", "publish sales/secret/**"]
        [[rule]]
        who = "spiffe://example.org/**"
        allow = ["join /**", "publish **", "subscribe **"]
    "#;
    fs::write(&policy, text).expect("file is writable");
    let mut nodes: Vec<Node> = Vec::new();
    for name in ["server", "shop"] {
        let member = papers.member(&format!("/usa/core/{name}")).policy_file(&policy);
        let member = member.state_file(papers.folder.join(format!("{name}.state")));
        let member = member.seeds(nodes.first().map(Node::local_addr));
        nodes.push(member.start().await.expect("node starts"));
    }
    for node in &nodes {
        patiently(node.wait_for_members(2)).await.expect("node is up");
        node.journals().hold();
    }
    let shop = patiently(nodes[1].journals().open("sales/new")).await.expect("it may create one");
    let server = patiently(nodes[0].journals().open("sales")).await.expect("it exists");
    let holders = server.status().await.holders;
    assert_eq!(holders.iter().map(|it| it.id()).collect::<Vec<_>>(), [nodes[0].id()]);
    for (journal, topic) in [(&server, "sales/secret/a"), (&shop, "sales/new")] {
        let receipt = journal.publish(topic, "x").await.expect("it may publish");
        patiently(receipt).await.expect("it gets a receipt");
    }
    let is_denied = |error: Option<JournalError>| matches!(error, Some(JournalError::Denied(_)));
    assert!(is_denied(shop.publish("sales/secret/a", "x").await.err()));
    assert!(is_denied(shop.read("sales/secret/a", JournalStart::Oldest).await.err()));
    assert!(is_denied(shop.set_limits(Some(1 << 20), None).await.err()));
    assert!(is_denied(shop.forget("ledger").await.err()));
    assert!(is_denied(shop.delete().await.err()));
    assert!(is_denied(shop.recover().await.err()));
    assert!(is_denied(shop.export().await.err()));
    assert!(is_denied(shop.read("sales/#", JournalStart::Oldest).await.err()));
    assert!(is_denied(shop.read("sales/+/a", JournalStart::Oldest).await.err()));
    let mut reader =
        shop.read("sales/new/#", JournalStart::Oldest).await.expect("it may read those");
    assert_eq!(patiently(reader.next()).await.map(|event| event.offset()), Ok(2));
    let secrets = server.read_durable("audit", "sales/secret/a", JournalStart::Oldest).await;
    let _secrets = secrets.expect("it may read all");
    assert!(is_denied(shop.ack("audit", 1).await.err()));
}
