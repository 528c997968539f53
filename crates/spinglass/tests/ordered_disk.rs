//! Ordered groups that keep their log on disk.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use spinglass::{Builder, Founders, Node, Ordered, Position, Replicated, SigningKey};
use spinglass_testbed::{patiently, wait_until};
use tokio::time::sleep;

use crate::common::members;
use crate::ordered::Words;

const MEMBERS: usize = 3;

struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = spinglass_testbed::scratch(name);
        fs::create_dir_all(&path).expect("the directory is created");
        Self(path)
    }

    fn file(&self, member: usize) -> PathBuf {
        self.0.join(member.to_string())
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

async fn nodes() -> Vec<Node> {
    let own = |index: usize, builder: Builder| {
        builder.signing_key(SigningKey::from_seed([index as u8 + 1; 32]))
    };
    members(MEMBERS, own).await
}

async fn join(node: &Node, file: &Path) -> (Ordered, Replicated<Words>) {
    let group = node.group("words").ordered(Founders::of(MEMBERS as u8)).on_disk(file);
    let group = patiently(group.join()).await.expect("join succeeds");
    let words = Replicated::join(&group, Words::default()).await.expect("no state is attached yet");
    (group, words)
}

async fn joined(nodes: &[Node], folder: &Folder) -> Vec<(Ordered, Replicated<Words>)> {
    let files: Vec<PathBuf> = (0..nodes.len()).map(|member| folder.file(member)).collect();
    let joins = nodes.iter().zip(&files).map(|(node, file)| join(node, file));
    futures_util::future::join_all(joins).await
}

async fn call(words: &Replicated<Words>, word: &str) -> u64 {
    patiently(words.call(word)).await.expect("the group works")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_with_logs_on_disk_keeps_its_state_when_all_members_crash_at_once() {
    let (folder, torn) = (Folder::new("restart"), Folder::new("torn"));
    let (before, last) = {
        let nodes = nodes().await;
        let members = joined(&nodes, &folder).await;
        for count in 1..=30 {
            assert_eq!(call(&members[count as usize % MEMBERS].1, "word").await, count);
        }
        let last = patiently(members[0].0.publish("")).await.unwrap();
        // A power failure leaves what the disks have at this moment.
        let busy = members[1].1.clone();
        let busy = tokio::spawn(async move { while busy.call("later").await.is_ok() {} });
        sleep(Duration::from_millis(30)).await;
        for member in 0..MEMBERS {
            fs::copy(folder.file(member), torn.file(member)).unwrap();
        }
        busy.abort();
        (members[2].1.read(|words| words.counts["word"]), last)
    };
    assert_eq!(before, 30);
    let nodes = nodes().await;
    let members = joined(&nodes, &torn).await;
    for (member, (_, words)) in members.iter().enumerate() {
        assert_eq!(call(words, "word").await, 31 + member as u64);
    }
    assert!(patiently(members[1].0.publish("")).await.unwrap() > last, "places go on");
    assert_eq!(members[0].0.status().view.members.len(), MEMBERS);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restarted_member_rejoins_with_or_without_its_log_file() {
    let folder = Folder::new("return");
    let mut nodes = nodes().await;
    let mut members = joined(&nodes, &folder).await;
    assert_eq!(call(&members[0].1, "word").await, 1);
    for (round, is_kept) in [true, false].into_iter().enumerate() {
        drop(members.pop());
        drop(nodes.pop());
        assert_eq!(call(&members[0].1, "word").await, 2 + 2 * round as u64);
        sleep(Duration::from_millis(200)).await;
        if !is_kept {
            fs::remove_file(folder.file(2)).unwrap();
        }
        let key = SigningKey::from_seed([3; 32]);
        let seeds = [nodes[0].local_addr()];
        nodes.push(Node::builder().signing_key(key).seeds(seeds).start().await.unwrap());
        members.push(join(&nodes[2], &folder.file(2)).await);
        assert_eq!(call(&members[2].1, "word").await, 3 + 2 * round as u64);
    }
}

/// A majority of the voting replicas is lost with its disks, and an operator forces the group to
/// continue without them.
#[tokio::test(flavor = "multi_thread")]
async fn a_group_that_lost_a_majority_of_its_voters_can_be_recovered() {
    let folder = Folder::new("recover");
    let mut nodes = nodes().await;
    let mut members = joined(&nodes, &folder).await;
    assert_eq!(call(&members[0].1, "word").await, 1);
    let place = patiently(members[0].0.publish("")).await.unwrap();
    assert!(members[0].0.survivors().await.is_err(), "it works");
    members.truncate(1);
    nodes.truncate(1);
    let survivors = patiently(async {
        loop {
            match members[0].0.survivors().await {
                Ok(survivors) => break survivors,
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    });
    let survivors = survivors.await;
    assert_eq!((survivors.left, survivors.members), (vec![nodes[0].id()], 3));
    assert!(!survivors.is_complete);
    patiently(members[0].0.recover()).await.unwrap();
    assert_eq!(call(&members[0].1, "word").await, 2);
    let later: Position = patiently(members[0].0.publish("")).await.unwrap();
    assert!(later.0 >= 1 << 48 && later > place, "{later}");
}

/// Checks that joining an ordered group can be retried after being cancelled while it opens the log
/// file, or at any later step.
#[tokio::test]
async fn a_cancelled_join_can_be_repeated() {
    let node = Node::builder().start().await.unwrap();
    for polls in 1..8 {
        let file = spinglass_testbed::scratch(format!("cancel-{polls}"));
        let topic = node.group(&format!("cancelled/{polls}"));
        let mut join = Box::pin(topic.ordered(Founders::none()).on_disk(&file).join());
        for _ in 0..polls {
            assert!(futures_util::FutureExt::now_or_never(&mut join).is_none());
            node.members().await;
        }
        drop(join);
        wait_until("the topic is free", async || node.ordered_groups().is_empty()).await;
    }
}
