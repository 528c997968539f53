//! The simulator reproduces a member's run on real sockets, byte for byte.

use std::error::Error;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass::{Config, Event, NewFunction, Node, ReplyPorts, SigningKey, ZonePath};
use spinglass_core::Call;
use spinglass_core::identity::{SpiffeId, TrustDomain};
use spinglass_core::record::Entry;
use spinglass_crypto::certificates::{Authority, Lifetime};
use spinglass_sim::replay::{ReplayError, replay};

/// Uses all operations on the table at the recorded member: attributes, functions and objects.
async fn use_table(recorded: &Node, other: &Node) -> Result<(), Box<dyn Error>> {
    let (table, others) = (recorded.table(), other.table());
    table.set("load", 0.5).await?;
    let ttl = Some(Duration::from_secs(3600));
    let long = format!("SELECT MAX(load) AS load FROM zone{}", " ".repeat(3000));
    let function = NewFunction { sql: &long, lasts: ttl };
    table.install(&ZonePath::root(), "load", function).await?;
    table.put_object("mine", vec![1; 5000]).await?;
    let theirs = others.put_object("theirs", vec![2; 50_000]).await?;
    assert_eq!(table.object(&theirs.to_value()).await?, vec![2; 50_000]);
    table.remove(&ZonePath::root(), "load").await?;
    Ok(())
}

/// Writes a replay recording of a member that receives and publishes over a lossy path.
async fn record(path: PathBuf) -> Result<(), Box<dyn Error>> {
    let mut config = Config::lan();
    config.table.round = Duration::from_millis(100);
    let node = |region| {
        let builder = Node::builder().config(config.clone()).region(region);
        builder.drop_probability(0.1, 7).reply_ports(ReplyPorts::Always)
    };
    let other = node("/eu").start().await?;
    let seed = format!("localhost:{}", other.local_addr().port());
    let recorded = node("/usa").seed_names([seed.as_str()]).record(&path).start().await?;
    let mut subscription = recorded.group("news").subscribe();
    recorded.wait_for_members(2).await?;
    other.wait_for_members(2).await?;
    for number in 0..300_u32 {
        other.group("news").publish(vec![number as u8; 700]).await?;
        recorded.group("replies").publish(number.to_le_bytes().to_vec()).await?;
    }
    use_table(&recorded, &other).await?;
    let mut messages = 0;
    while messages < 300 {
        let event = subscription.next().await.expect("the node is alive");
        messages += u32::from(matches!(event, Event::Message(_)));
    }
    question(&recorded).await?;
    recorded.close().await?;
    drop(other);
    Ok(())
}

/// Repeats a table query until its result includes the member in the other region.
async fn question(node: &Node) -> Result<(), Box<dyn Error>> {
    let mut table = node.table();
    table.set("load", 3).await?;
    table.install(&ZonePath::root(), "load", "SELECT MIN(load) AS load FROM zone").await?;
    while table.query("SELECT id, zone FROM hosts").await?.rows.len() < 2 {
        table.changed().await?;
    }
    let zone = table.zone(&ZonePath::parse("/eu")?).await?;
    assert_eq!(zone.rows.len(), 1);
    Ok(())
}

#[test]
fn a_node_recording_made_on_real_sockets_replays_byte_for_byte() {
    let path = spinglass_testbed::scratch("replay.rec");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let run = async { tokio::time::timeout(Duration::from_secs(30), record(path.clone())).await };
    runtime.block_on(run).expect("the group is done within 30 s").unwrap();
    let recording = std::fs::read(&path).unwrap();
    std::fs::remove_file(&path).unwrap();

    let mut verbs = (0, 0, 0, 0);
    let mut rest = recording.as_slice();
    while let Ok((entry, length)) = Entry::decode(rest) {
        match entry {
            Entry::Call { call: Call::AddSeeds { .. }, .. } => verbs.0 += 1,
            Entry::Call { call: Call::SetAttributes { .. }, .. } => verbs.1 += 1,
            Entry::Call { call: Call::SetSummary { .. }, .. } => verbs.2 += 1,
            Entry::Call { call: Call::SetReplyPort { .. }, .. } => verbs.3 += 1,
            _ => (),
        }
        rest = &rest[length..];
    }
    assert!(verbs.0 >= 1 && verbs.1 >= 1 && verbs.2 >= 1 && verbs.3 >= 1, "{verbs:?}");
    let report = replay(&recording).unwrap();
    assert!(report.messages >= 300 && report.datagrams > 0, "{report:?}");
    assert!(report.is_compared && !report.is_cut_short, "{report:?}");
    replays_up_to_its_last_whole_entry(&recording);
    is_repeated_if_another_version_made_it(&recording);

    // A replay must also notice a single flipped bit in sealed, opened or delivered data.
    let mut noticed = 0;
    let places = (1..10).map(|tenth| recording.len() * tenth / 10);
    for place in places {
        let mut bent = recording.clone();
        bent[place] ^= 1;
        noticed += u32::from(replay(&bent).is_err());
    }
    assert!(noticed >= 7, "{noticed} of 9 changes were noticed");
    assert_eq!(replay(b"no recording at all"), Err(ReplayError::Damaged(0)));
    assert_eq!(replay(&[]), Err(ReplayError::NoBeginnings));
}

/// Asserts that a recording that is truncated at an arbitrary byte, as after a kill, replays up to
/// its last complete entry.
fn replays_up_to_its_last_whole_entry(recording: &[u8]) {
    for tenth in 2..10 {
        let (cut, _) = recording.split_at(recording.len() * tenth / 10);
        let report = replay(cut).expect("the rest replays");
        assert!(report.is_compared && report.is_cut_short && report.entries > 0, "{report:?}");
    }
}

/// Asserts that a recording made by another version replays and delivers its messages, without its
/// outputs being compared.
fn is_repeated_if_another_version_made_it(recording: &[u8]) {
    let (mut released, mut later, mut rest) = (Vec::new(), Vec::new(), recording);
    while let Ok((entry, length)) = Entry::decode(rest) {
        let (bytes, after) = rest.split_at(length);
        if matches!(entry, Entry::Version(_)) {
            Entry::Version("99.0.0".into()).encode(&mut later);
        } else {
            released.extend(bytes);
            later.extend(bytes);
        }
        rest = after;
    }
    for (recording, version) in [(released, None), (later, Some("99.0.0"))] {
        let report = replay(&recording).expect("the recording replays");
        assert_eq!((report.recorded_by.as_deref(), report.is_compared), (version, false));
        assert!(report.messages >= 300 && report.datagrams > 0, "{report:?}");
    }
}

/// Records the run of one of two members with certificates and access rules. The other member's
/// attempt to publish on a forbidden topic is refused.
async fn record_certified(folder: PathBuf, path: PathBuf) -> Result<(), Box<dyn Error>> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
    let lifetime = Lifetime { now, seconds: 3600 };
    let domain = TrustDomain::parse("example.org")?;
    let root = Authority::root(&domain, SigningKey::generate(), lifetime)?;
    let (anchor, policy) = (folder.join("root.crt"), folder.join("policy.toml"));
    std::fs::write(&anchor, root.certificate().pem())?;
    let rules = "[[rule]]\nwho = \"spiffe://example.org/**\"\n\
                 allow = [\"join /**\", \"publish news/*\", \"subscribe **\"]\n";
    std::fs::write(&policy, rules)?;
    let member = |name: &str| -> Result<_, Box<dyn Error>> {
        let key = SigningKey::generate();
        let file = folder.join(name);
        let spiffe = SpiffeId::parse(&format!("spiffe://example.org/usa/{name}"))?;
        let issued = root.issue(&spiffe, &key.public_key(), lifetime)?;
        std::fs::write(&file, root.chain_pem(&issued))?;
        let builder = Node::builder().signing_key(key).certificate_file(file);
        Ok(builder.trust_file(&anchor).policy_file(&policy))
    };
    let other = member("n1")?.start().await?;
    let recorded = member("n2")?.seeds([other.local_addr()]).record(&path).start().await?;
    let mut subscription = recorded.group("news/x").subscribe();
    recorded.wait_for_members(2).await?;
    other.wait_for_members(2).await?;
    assert!(other.group("olds").publish("x").await.is_err());
    recorded.group("news/y").publish("y").await?;
    loop {
        other.group("news/x").publish("x").await?;
        let next = tokio::time::timeout(Duration::from_millis(50), subscription.next()).await;
        if let Ok(Some(Event::Message(_))) = next {
            break;
        }
    }
    recorded.close().await?;
    Ok(())
}

#[test]
fn a_recording_of_a_certified_member_replays_without_its_root_certificates() {
    let folder = spinglass_testbed::scratch("papers");
    std::fs::create_dir_all(&folder).unwrap();
    let path = folder.join("recording");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let run = record_certified(folder.clone(), path.clone());
    let run = async { tokio::time::timeout(Duration::from_secs(30), run).await };
    runtime.block_on(run).expect("the group is done within 30 s").unwrap();
    let recording = std::fs::read(&path).unwrap();
    std::fs::remove_dir_all(&folder).unwrap();
    let report = replay(&recording).unwrap();
    assert!(report.messages >= 1 && report.datagrams > 0, "{report:?}");
}
