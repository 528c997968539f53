//! The checks of a mixed fleet, each in both directions: from the released version to today's, and
//! back.
//!
//! The released program can't change a group's key without certificates, so only the certified
//! fleet does that.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;
use spinglass_testbed::Process;

use super::agent::{Member, Settings};
use super::fleet::{Fleet, free_address};
use super::programs::Version;
use super::relay::Relay;
use super::{Mode, Report, until};

/// The timeout for a change to reach every agent's table, or for a message to reach every
/// subscriber.
const SPREAD: Duration = Duration::from_secs(30);
/// The time that a subscriber waits for one message before the sender repeats it.
const REPEAT: Duration = Duration::from_millis(500);
/// The regions of the fleet.
const REGIONS: [&str; 2] = ["/usa", "/eu"];

/// Runs all feature checks on a fleet that mixes agents of the earlier and the current version.
pub(super) fn all(fleet: &mut Fleet<'_>, report: &mut Report) {
    report.check("commands", || both(|from| commands(fleet, from)));
    report.check("table", || both(|from| table(fleet, from)));
    report.check("queries", || both(|from| queries(fleet, from)));
    report.check("topics", || both(|from| topics(fleet, from, false)));
    report.check("patterns", || both(|from| topics(fleet, from, true)));
    report.check("ratings", || both(|from| shares(fleet, from)));
    report.check("kept_messages", || both(|from| kept(fleet, from)));
    report.check("objects", || both(|from| objects(fleet, from)));
    report.check("items", || items(fleet));
    report.check("requests", || requests(fleet));
    report.check("relay", || both(|from| relay(fleet, from)));
    if fleet.credentials.mode == Mode::Certified {
        report.check("key_rotation", || both(|from| rotation(fleet, from)));
        report.check("quarantine", || both(|from| quarantine(fleet, from)));
        report.check("revocation", || both(|from| revocation(fleet, from)));
    }
}

/// Runs a compatibility check in both directions: from the earlier version to the current one, and
/// the reverse.
fn both(check: impl Fn(Version) -> Result<()>) -> Result<()> {
    Version::BOTH
        .into_iter()
        .try_for_each(|from| check(from).with_context(|| format!("{from:?} to {:?}", from.other())))
}

/// Returns (sender, receiver) pairs of agents that run different versions, both within a region and
/// across regions.
fn pairs<'a>(fleet: &'a Fleet<'_>, from: Version) -> Result<Vec<(&'a Member, &'a Member)>> {
    let mut pairs = Vec::new();
    for region in REGIONS {
        for other in REGIONS {
            pairs.push((fleet.agent(from, region)?, fleet.agent(from.other(), other)?));
        }
    }
    Ok(pairs)
}

/// Checks that one version's commands work with an agent of the other: a package upgrade replaces
/// the commands at once, but the agent only at its next start.
fn commands(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let agent = fleet.agent(from.other(), "/usa")?;
    let run = |words: &[&str]| agent.command_of(fleet.programs, from, words);
    run(&["table", "set", "rack", "7"])?;
    until("`table get` shows the value", SPREAD, || {
        let rack = run(&["table", "get", "rack"])?;
        ensure!(rack == "7", "{rack:?}");
        Ok(())
    })?;
    for words in [
        &["table"][..],
        &["table", "show", "/eu"],
        &["members"],
        &["query", "SELECT id, rack FROM hosts WHERE rack = 7"],
        &["summary", "list"],
        &["summary", "explain", "core"],
        &["keys", "show"],
        &["respond", "list"],
    ] {
        ensure!(!run(words)?.is_empty(), "{} prints nothing", words.join(" "));
    }
    Ok(())
}

/// Checks that a summary function installed by one version aggregates the table rows of both
/// versions, at every agent.
fn table(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let agent = fleet.agent(from, "/eu")?;
    let name = format!("sum_{from:?}").to_lowercase();
    for (at, agent) in fleet.agents().enumerate() {
        agent.command(fleet.programs, &["table", "set", &name, &(at + 1).to_string()])?;
    }
    let sql = format!("SELECT SUM({name}) AS {name} FROM zone");
    agent.command(fleet.programs, &["summary", "install", &name, &sql])?;
    for agent in fleet.agents() {
        until(&format!("{} sums up all rows", agent.settings.name), SPREAD, || {
            let zones = agent.door.json("/v1/zones")?;
            let sum = &zones[0]["summary"][&name];
            ensure!(sum == 10, "{name} is {sum}");
            Ok(())
        })?;
    }
    agent.command(fleet.programs, &["summary", "remove", &name]).map(drop)
}

/// Checks that writes and deletions of items (expiring keyed records) propagate between regions
/// through agents of the earlier version.
fn items(fleet: &Fleet<'_>) -> Result<()> {
    let [writer, reader] = REGIONS.map(|region| fleet.agent(Version::Today, region));
    let (writer, reader) = (writer?, reader?);
    for (method, more, body, count) in [("PUT", "&ttl=10m", "{}", 1), ("DELETE", "", "", 0)] {
        let path = format!("/v1/items?topic=harbour/ships&key=a{more}");
        let (status, response) = writer.door.request(method, &path, "", body)?;
        ensure!(status < 300, "{method}: {status} {response}");
        until("the other region has the change", SPREAD, || {
            let answer = reader.door.json("/v1/items?topic=harbour/%23")?;
            let found = answer["items"].as_array().map(Vec::len);
            ensure!(answer["complete"] == true && found == Some(count), "{answer}");
            Ok(())
        })?;
    }
    Ok(())
}

/// Checks that requests and queue groups work across mixed-version regions. An agent of the earlier
/// version must either send a request or report that it needs an upgrade.
fn requests(fleet: &Fleet<'_>) -> Result<()> {
    let [sender, worker] = REGIONS.map(|region| fleet.agent(Version::Today, region));
    let (sender, worker) = (sender?, worker?);
    let start = |words: &[&str]| {
        let mut command = fleet.programs.lasting_command(Version::Today);
        command.args(words).env("SPINGLASS_SOCKET", worker.socket());
        anyhow::Ok(Lines(command.stdout(Stdio::piped()).spawn()?.into()))
    };
    let _upper = start(&["serve", "--json", "upper", "--", "tr", "a-z", "A-Z"])?;
    let mut billing = start(&["recv", "--json", "orders", "--queue", "billing"])?;
    until("the other region replies", SPREAD, || {
        let one = sender.command(fleet.programs, &["request", "upper", "hello"])?;
        let all = sender.command(fleet.programs, &["request", "--all", "upper", "hello"])?;
        ensure!(one == "HELLO" && all == format!("{}\tHELLO", worker.settings.name), "{one} {all}");
        Ok(())
    })?;
    let released = fleet.agent(Version::Released, "/eu")?;
    let mut subscription = released.door.subscribe("orders")?;
    until("a queue group and a released subscriber get a message", SPREAD, || {
        sender.door.publish("orders", "", "order")?;
        ensure!(billing.next(REPEAT, |event| event["text"] == "order")?, "the group has none");
        ensure!(subscription.receives("order", REPEAT)?, "the subscriber has none");
        Ok(())
    })?;
    until("a released agent gets a reply", SPREAD, || {
        let words = ["request", "upper", "hello"];
        let reply = released.command_of(fleet.programs, Version::Today, &words)?;
        ensure!(reply == "HELLO", "{reply}");
        Ok(())
    })
}

/// Checks that an SQL query at an agent of version `from` finds all hosts by an attribute that they
/// have set.
fn queries(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let agent = fleet.agent(from, "/usa")?;
    let names: BTreeSet<&str> = fleet.agents().map(|agent| agent.settings.name.as_str()).collect();
    for (at, agent) in fleet.agents().enumerate() {
        agent.command(fleet.programs, &["table", "set", "place", &at.to_string()])?;
    }
    until("a query finds all hosts", SPREAD, || {
        let path = "/v1/query?sql=SELECT+id,+place+FROM+hosts+WHERE+place+%3E%3D+0";
        let found = agent.door.json(path)?;
        let rows = found["rows"].as_array().context("no rows")?;
        let found: BTreeSet<&str> = rows.iter().filter_map(|row| row["id"].as_str()).collect();
        ensure!(found == names, "{found:?}");
        Ok(())
    })
}

/// Checks that a message with headers reaches subscribers of the other version, by a filtered
/// subscription or by a wildcard pattern.
fn topics(fleet: &Fleet<'_>, from: Version, by_pattern: bool) -> Result<()> {
    for (sender, receiver) in pairs(fleet, from)? {
        let (from, to) = (&sender.settings.name, &receiver.settings.name);
        let topic = format!("{to}%2F{from}%2Fhz");
        let subscribed = if by_pattern {
            format!("{to}%2F%2B%2F%23")
        } else {
            format!("{topic}?where=urgent%20AND%20hz%3E49")
        };
        let mut subscription = receiver.door.subscribe(&subscribed)?;
        let message = format!("{from} to {to}");
        until(&format!("{to} hears {from}"), SPREAD, || {
            sender.door.publish_with(&topic, r#"{"urgent": true, "hz": 50.5}"#, &message)?;
            ensure!(subscription.receives(&message, REPEAT)?, "silence");
            Ok(())
        })?;
    }
    Ok(())
}

/// Checks that a subscriber of the other version that asks for a quarter of a topic gets about
/// that, without gaps, plus all `for_all` messages.
fn shares(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    const MESSAGES: usize = 400;
    let sender = fleet.agent(from, "/usa")?;
    let topic = format!("readings_{from:?}").to_lowercase();
    let mut command = fleet.programs.lasting_command(from.other());
    let name = format!("taker_{from:?}").to_lowercase();
    command.args(["recv", "--json", "--rating", "0.25", &topic, "--region", "/usa"]);
    command.args(["--bind", "127.0.0.1:0", "--seeds", &sender.settings.bind.to_string()]);
    command.args(member(fleet, from, &name)?);
    command.stdout(Stdio::piped()).stderr(Stdio::null());
    let mut taker = Lines(command.spawn()?.into());
    until("the member hears a message for all", SPREAD, || {
        sender.door.publish(&topic, "?for_all=true", "begin")?;
        ensure!(taker.next(REPEAT, |event| event["text"] == "begin")?, "silence");
        Ok(())
    })?;
    for number in 0..MESSAGES {
        sender.door.publish(&topic, "", &number.to_string())?;
        // Each goes in a packet of its own.
        thread::sleep(Duration::from_millis(5));
    }
    sender.door.publish(&topic, "?for_all=true", "end")?;
    let (mut numbers, mut gaps, mut has_ended) = (Vec::new(), 0, false);
    // Messages for all are a stream of their own, which may overtake the sample.
    let is_whole = taker.next(SPREAD, |event| {
        gaps += usize::from(event["event"] == "gap" || event["event"] == "lagged");
        numbers.extend(event["text"].as_str().and_then(|it| it.parse::<usize>().ok()));
        has_ended |= event["text"] == "end";
        has_ended && numbers.last() >= Some(&(MESSAGES * 9 / 10))
    })?;
    let received = numbers.len();
    ensure!(is_whole, "the last messages do not come, after {received}");
    ensure!(gaps == 0, "{gaps} gaps");
    let share = MESSAGES / 8..=MESSAGES / 2;
    ensure!(share.contains(&received), "{received} of {MESSAGES} messages came, not a quarter");
    Ok(())
}

/// Issues credentials for an extra member, and returns the command-line options with which it joins
/// the fleet.
fn member(fleet: &Fleet<'_>, issuer: Version, name: &str) -> Result<Vec<String>> {
    let mut options = fleet.credentials.issue(fleet.programs, issuer, name, "/usa")?;
    options.extend(["--identity".to_owned(), fleet.credentials.path(&format!("{name}.key"))]);
    Ok(options)
}

/// Checks that a topic's retained messages reach a later subscriber of the other version.
fn kept(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    for (sender, receiver) in pairs(fleet, from)? {
        let (from, to) = (&sender.settings.name, &receiver.settings.name);
        let topic = format!("kept_{from}_{to}");
        for message in ["one", "two", "three"] {
            sender.door.publish(&topic, "?keep=2", message)?;
        }
        let mut subscription = receiver.door.subscribe(&format!("{topic}?buffered=true"))?;
        for message in ["two", "three"] {
            let comes = subscription.receives(message, SPREAD)?;
            ensure!(comes, "{to} does not hear {message:?}, which {from} keeps");
        }
    }
    Ok(())
}

/// Checks that a file that one version attaches to its table row can be fetched by the other
/// version, in both regions.
fn objects(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let owner = fleet.agent(from, "/usa")?;
    let name = format!("object_{from:?}").to_lowercase();
    let content: Vec<u8> = (0..200_000_u32).map(|at| (at.wrapping_mul(at) >> 7) as u8).collect();
    let (file, copy) =
        (fleet.credentials.path(&name), fleet.credentials.path(&format!("{name}.copy")));
    fs::write(&file, &content)?;
    let object = owner.command(fleet.programs, &["table", "set", &name, "--file", &file])?;
    let sql = format!("SELECT FIRST(1, {name}) AS {name} FROM zone");
    owner.command(fleet.programs, &["summary", "install", &name, &sql])?;
    for (region, zone, of) in [("/usa", "/usa", owner.settings.name.as_str()), ("/eu", "/", "usa")]
    {
        let fetcher = fleet.agent(from.other(), region)?;
        let get = ["table", "get", &name, "--zone", zone, "--of", of];
        until("the object's name is in the table", SPREAD, || {
            let named = fetcher.command(fleet.programs, &get)?;
            ensure!(object.contains(named.trim()) && !named.is_empty(), "{named:?}");
            Ok(())
        })?;
        let fetch: Vec<&str> = get.into_iter().chain(["--to", &copy]).collect();
        fetcher.command(fleet.programs, &fetch)?;
        ensure!(fs::read(&copy)? == content, "another object came to {region}");
        fs::remove_file(&copy)?;
    }
    owner.command(fleet.programs, &["summary", "remove", &name]).map(drop)
}

/// Starts an extra agent of the given version in `/usa`, with the fleet's agents as its seeds.
pub(super) fn guest(
    fleet: &Fleet<'_>,
    version: Version,
    name: &str,
    more: &[String],
) -> Result<Member> {
    let mut options = fleet.credentials.issue(fleet.programs, version.other(), name, "/usa")?;
    let seeds: Vec<String> = fleet.agents().map(|it| it.settings.bind.to_string()).collect();
    options.extend(["--seeds".to_owned(), seeds.join(",")]);
    options.extend_from_slice(more);
    let (name, region, bind) = (name.to_owned(), "/usa".to_owned(), free_address()?);
    fleet.start_agent(version, Settings { name, region, bind, options })
}

/// Checks that an agent can join and exchange messages through a relay of the other version; relays
/// are unaware of versions.
fn relay(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let relay = Relay::start(fleet, from)?;
    let name = format!("relayed_{from:?}").to_lowercase();
    let agent = guest(fleet, from.other(), &name, &relay.options(fleet))?;
    fleet.settle(5)?;
    let other = fleet.agent(from, "/eu")?;
    for (sender, receiver) in [(&agent, other), (other, &agent)] {
        let mut subscription = receiver.door.subscribe("relayed")?;
        let message = &sender.settings.name;
        until(&format!("{} hears {message}", receiver.settings.name), SPREAD, || {
            sender.door.publish("relayed", "", message)?;
            ensure!(subscription.receives(message, REPEAT)?, "silence");
            Ok(())
        })?;
    }
    agent.stop()?;
    fleet.settle(4)
}

/// Returns the generation number (epoch) of the group key with which an agent encrypts its traffic.
fn epoch(fleet: &Fleet<'_>, agent: &Member) -> Result<u64> {
    let shown = agent.command(fleet.programs, &["keys", "show", "--json"])?;
    let shown: Value = serde_json::from_str(&shown)?;
    shown["epoch"].as_u64().context("no epoch")
}

/// Checks that all agents adopt the new group key when an agent of version `from` rotates it.
fn rotation(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let agent = fleet.agent(from, "/eu")?;
    let next = epoch(fleet, agent)? + 1;
    until("an agent may change the key", SPREAD, || {
        agent.command(fleet.programs, &["keys", "rotate"]).map(drop)
    })?;
    for agent in fleet.agents() {
        until(&format!("{} has the next key", agent.settings.name), SPREAD, || {
            let epoch = epoch(fleet, agent)?;
            ensure!(epoch >= next, "it has that of epoch {epoch}");
            Ok(())
        })?;
    }
    fleet.settle(4)
}

/// Checks that an agent of one version can ban an agent of the other, and lift the ban. It does not
/// wait for the banned agent to reappear, since its next table update can take a minute.
fn quarantine(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let name = format!("banned_{from:?}").to_lowercase();
    let banned = guest(fleet, from.other(), &name, &[])?;
    fleet.settle(5)?;
    let agent = fleet.agent(from, "/eu")?;
    let who = format!("spiffe://upgrade.example/usa/{name}");
    agent.command(fleet.programs, &["respond", "quarantine", &who, "--for", "1h"])?;
    fleet.settle(4)?;
    banned.stop()?;
    agent.command(fleet.programs, &["respond", "release", &who]).map(drop)
}

/// Checks that an agent is removed from the fleet when the other version revokes its certificate.
fn revocation(fleet: &Fleet<'_>, from: Version) -> Result<()> {
    let name = format!("revoked_{from:?}").to_lowercase();
    let _revoked = guest(fleet, from.other(), &name, &[])?;
    fleet.settle(5)?;
    fleet.credentials.run(fleet.programs, from, &format!("ca revoke {name}.crt --ca ca"))?;
    let list = fleet.credentials.path("ca/revoked.crl");
    fleet.agent(from, "/eu")?.command(fleet.programs, &["respond", "revoke", &list])?;
    fleet.settle(4)
}

/// A `recv --json` process whose output is read as events. The process is ended on drop.
struct Lines(Process);

impl Lines {
    /// Reads events until `is_last` accepts one. Returns `false` if none is accepted within
    /// `limit`.
    fn next(&mut self, limit: Duration, mut is_last: impl FnMut(&Value) -> bool) -> Result<bool> {
        let end = Instant::now() + limit;
        loop {
            let left = end.saturating_duration_since(Instant::now());
            match self.0.line_within(left) {
                Ok(line) if is_last(&serde_json::from_str(&line)?) => return Ok(true),
                Ok(_) => (),
                Err(error) if error.kind() == ErrorKind::TimedOut => return Ok(false),
                Err(_) => bail!("the member has ended"),
            }
        }
    }
}
