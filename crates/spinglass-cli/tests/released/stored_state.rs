//! The store, services, exports and MQTT state that released agents left on disk. Each release's
//! `make.py` made them.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value as Json;
use spinglass_testbed::{Process, wait_for};

use super::running::HttpAgent;
use super::{Folder, for_releases_since, read, released, said};
use crate::machines::identities::files_in;

/// A copy of the on-disk state of a fleet run by an earlier release, with the responses that its
/// agents gave before stopping.
pub(super) struct Stored {
    /// The directory in `tests/released/` that holds this saved fleet state.
    name: String,
    expected: Json,
    /// Each agent's name and restored state directory, sorted by name.
    folders: Vec<(String, Folder)>,
}

impl Stored {
    pub(super) fn restore(release: &str, name: &str, test: &str) -> Self {
        let name = format!("{release}/stored/{name}");
        let expected = read(&format!("{name}/expected.json"));
        let expected: Json = serde_json::from_str(&expected).expect("valid JSON");
        let mut folders = Vec::new();
        for (agent, about) in expected["agents"].as_object().expect("a JSON object") {
            let folder = Folder::new(&format!("{release}-{test}-{agent}"));
            folder.copy(&format!("{release}/stored/group.key"));
            for (file, size) in about["files"].as_object().expect("a JSON object") {
                // The repository has a log without the zeros that are reserved at its end.
                let stored = format!("{name}/{agent}/{file}");
                if released(&stored).exists() {
                    folder.copy(&stored);
                } else {
                    let gzip = Command::new("gunzip").arg(folder.copy(&(stored + ".gz"))).status();
                    assert!(gzip.expect("gzip is installed").success());
                }
                let path = folder.0.join(file);
                let file = File::options().write(true).open(path).expect("the file opens");
                file.set_len(size.as_u64().expect("a JSON integer")).expect("the file is resized");
            }
            folders.push((agent.clone(), folder));
        }
        Self { name, expected, folders }
    }

    /// The responses that the release's agents gave before they stopped.
    pub(super) const fn expected(&self) -> &Json {
        &self.expected
    }

    /// The state directory of the first agent.
    pub(super) fn folder(&self) -> &Folder {
        &self.folders[0].1
    }

    /// Starts an agent of the current build on each restored state directory.
    pub(super) fn start(&self) -> Vec<HttpAgent> {
        self.start_with(&[])
    }

    pub(super) fn start_with(&self, more: &[&str]) -> Vec<HttpAgent> {
        let mut agents: Vec<HttpAgent> = Vec::new();
        for (name, folder) in &self.folders {
            let path = |file: &str| folder.0.join(file).display().to_string();
            let (key, state) = (path("group.key"), path("state"));
            let mut options = vec!["--group-key", &key, "--state", &state, "--keep-identity"];
            options.extend(more.iter().chain(&["--no-dns", "--seeds"]));
            options.push(agents.first().map_or("127.0.0.1:1", |first| first.at("address")));
            let agent = HttpAgent::start(folder, name, &options);
            assert_eq!(agent.started["id"], self.expected["agents"][name]["id"]);
            agents.push(agent);
        }
        agents
    }

    /// Starts the only agent as an MQTT broker, with the users in the fixture `users`.
    fn start_broker(&self, users: &str) -> HttpAgent {
        let users = self.folders[0].1.copy(users);
        let users = users.to_str().expect("a UTF-8 path");
        self.start_with(&["--mqtt", "127.0.0.1:0", "--mqtt-users", users]).remove(0)
    }

    /// Checks that no agent has set a file aside, as it does if it cannot read every record.
    pub(super) fn assert_undamaged(&self) {
        for (_, folder) in &self.folders {
            for entry in fs::read_dir(&folder.0).expect("the folder is listed") {
                let name = entry.expect("the entry is readable").file_name();
                let name = name.to_string_lossy();
                let is_set_aside = name.contains(".damaged") || name.contains(".old");
                assert!(!is_set_aside, "{}: {name}", self.name);
            }
        }
    }

    /// Waits until the lock that was held at the crash is free, and checks its next fencing token.
    fn take_held_lock(&self, agent: &HttpAgent) {
        let mut fence = None;
        wait_for("the lock is free", || {
            let words = ["lock", "held", "--try", "--", "printenv", "SPINGLASS_FENCE"];
            let output = agent.command(&words).output().expect("spinglass runs");
            fence = String::from_utf8_lossy(&output.stdout).trim().parse::<u64>().ok();
            fence.is_some()
        });
        assert!(fence > self.expected["fence"].as_u64(), "the fencing token fell to {fence:?}");
    }

    /// Checks that an agent has all keys with their values, revisions and TTLs, and no others.
    pub(super) fn assert_keys(&self, agent: &HttpAgent) {
        let mut listing = (0, String::new());
        wait_for("the store serves", || {
            listing = agent.http("GET", "/v1/kv", "");
            listing.0 == 200
        });
        let comparable = |entries: &Json| -> Vec<Json> {
            let entries = entries.as_array().expect("a list of keys").iter();
            let entries = entries.filter(|it| it["key"] != "expires" && it["key"] != "today");
            // Agents go on writing their own keys, such as the assignment of partitions.
            let is_own = |it: &Json| it["key"].as_str().is_some_and(|key| key.starts_with('&'));
            entries.map(|it| if is_own(it) { it["key"].clone() } else { it.clone() }).collect()
        };
        let found = comparable(&serde_json::from_str(&listing.1).expect("valid JSON"));
        assert_eq!(found, comparable(&self.expected["keys"]), "{}", self.name);
    }

    /// Checks that tasks completed under `lock --once` do not run again after the restore, and that
    /// a new write gets a higher revision.
    fn assert_continues(&self, agent: &HttpAgent) {
        for (lock, work, runs) in
            [("first", "work", false), ("second", "work", false), ("first", "other", true)]
        {
            let words = ["lock", lock, "--once", work, "--", "echo", "RUNS"];
            let output = agent.command(&words).output().expect("spinglass runs");
            assert!(output.status.success(), "{words:?}: {}", said(&output));
            assert_eq!(said(&output).contains("RUNS"), runs, "{words:?}");
        }
        let written: Json =
            serde_json::from_str(&agent.run(&["kv", "set", "today", "x", "--json"]))
                .expect("valid JSON");
        let keys = self.expected["keys"].as_array().expect("a list of keys");
        let last = keys.iter().filter_map(|entry| entry["revision"].as_u64()).max();
        assert!(written["revision"].as_u64() > last, "{written} after {last:?}");
    }
}

#[test]
fn store_and_services_are_restored_from_a_single_agent_of_an_earlier_release() {
    for_releases_since("13de4b8a", open_lone_agent);
}

#[test]
fn the_log_of_an_earlier_release_is_left_untouched_under_another_identity() {
    for_releases_since("13de4b8a", |release| {
        let stored = Stored::restore(release, "lone", "identity");
        let state = &stored.folders[0].1.0;
        let other = Folder::new(&format!("{release}-other-identity"));
        let key = other.0.join("other.key");
        spinglass::SigningKey::generate().store(&key, true).expect("the key is written");
        let before = files_in(state);
        let mut agent = super::spinglass();
        agent.args(["agent", "--bind", "127.0.0.1:0", "--no-http", "--no-sql", "--no-dns"]);
        agent.arg("--socket").arg(key.with_extension("sock")).arg("--identity").arg(&key);
        let status = Process::spawn(agent.arg("--state").arg(state)).finish();
        assert_eq!(status.code(), Some(2));
        assert!(files_in(state) == before, "the state directory has changed");
        stored.assert_keys(&stored.start()[0]);
    });
}

fn open_lone_agent(release: &str) {
    let stored = Stored::restore(release, "lone", "lone");
    let agents = stored.start();
    let agent = &agents[0];
    stored.assert_keys(agent);
    stored.assert_continues(agent);
    if let Some(id) = stored.expected["store"].as_str() {
        let status = agent.run(&["kv", "status", "--json"]);
        assert!(status.contains(id), "the store had the id {id}: {status}");
    }

    let declarations = |services: &Json| -> Vec<[Json; 3]> {
        let services = services.as_array().expect("a list of services").iter();
        services.map(|it| ["name", "port", "check"].map(|field| it[field].clone())).collect()
    };
    let expected = declarations(&stored.expected["services"]);
    wait_for("all services are back", || {
        declarations(&agent.json("/v1/self/services")) == expected
    });
    wait_for("the instance has its tag and weight", || {
        let service = serde_json::from_str(&agent.http("GET", "/v1/services/web", "").1);
        let service: Json = service.expect("valid JSON");
        let instance = &service[0];
        instance["tags"][0] == "v2" && instance["weight"] == 50
    });
    wait_for("the partitions have their owner", || {
        agent.http("GET", "/v1/services/orders/route?key=ada", "").0 == 200
    });

    stored.assert_undamaged();

    // Today's agent has written to the files since. They must open again.
    drop(agents);
    let agents = stored.start();
    stored.assert_keys(&agents[0]);
    assert_eq!(agents[0].http("GET", "/v1/kv/today", ""), (200, "x".to_owned()));
}

#[test]
fn store_files_left_by_an_earlier_release_after_a_power_loss_keep_all_keys() {
    for_releases_since("13de4b8a", open_fleet);
}

fn open_fleet(release: &str) {
    let stored = Stored::restore(release, "fleet", "power");
    let agents = stored.start();
    for agent in &agents {
        stored.assert_keys(agent);
    }
    stored.assert_undamaged();
    stored.assert_continues(&agents[1]);
    wait_for("the key with a short TTL expires", || {
        agents[2].http("GET", "/v1/kv/expires", "").0 == 404
    });
}

/// Checks that a lock held at a power loss can be acquired again with a higher fencing token.
/// Release 13de4b8a never freed such a lock.
#[test]
fn a_lock_held_when_the_fleet_lost_power_can_be_acquired_after_the_restart() {
    for_releases_since("13de4b8a", take_held_lock);
}

fn take_held_lock(release: &str) {
    let stored = Stored::restore(release, "fleet", "lock");
    let agents = stored.start();
    stored.assert_keys(&agents[0]);
    stored.take_held_lock(&agents[0]);
}

#[test]
fn a_long_lease_in_the_log_of_an_earlier_release_is_not_cut_short() {
    for_releases_since("49de5fac", |release| outwait_long_lease(release, "lease-in-log"));
}

#[test]
fn a_long_lease_in_a_snapshot_of_an_earlier_release_is_not_cut_short() {
    for_releases_since("49de5fac", |release| outwait_long_lease(release, "lease-in-snapshot"));
}

/// A lease's length shows only in the time at which its lock becomes free. The bound is a lower
/// one, so a busy machine cannot break it.
fn outwait_long_lease(release: &str, name: &str) {
    /// An ordinary lease takes 10 s, and `make.py` saves at least 20 s more.
    const LEASE_MIN: Duration = Duration::from_secs(25);
    let stored = Stored::restore(release, name, name);
    let begun = Instant::now();
    let agents = stored.start();
    stored.assert_keys(&agents[0]);
    stored.take_held_lock(&agents[0]);
    assert!(begun.elapsed() > LEASE_MIN, "the lock was free after {:?}", begun.elapsed());
}

#[test]
fn service_definition_files_of_an_earlier_release_are_still_accepted() {
    let folder = Folder::new("declarations");
    fs::copy(released("13de4b8a/services.toml"), folder.0.join("all.toml"))
        .expect("the file is copied");
    let checked = folder.run("service check all.toml");
    assert!(checked.contains("7 services"), "{checked}");
}

#[test]
fn a_store_export_from_an_earlier_release_can_be_imported() {
    for_releases_since("be049dba", import_export);
}

fn import_export(release: &str) {
    let folder = Folder::new(&format!("{release}-export"));
    let export = folder.copy(&format!("{release}/stored/export.json"));
    let agent = HttpAgent::start(&folder, "new", &["--no-dns", "--store-expect", "1"]);
    agent.run(&["kv", "import", export.to_str().expect("a UTF-8 path")]);
    let contents = |entries: &Json| -> Vec<[Json; 4]> {
        let entries = entries.as_array().expect("a list of keys").iter();
        let entries =
            entries.filter(|it| it["key"].as_str().is_some_and(|it| !it.starts_with('&')));
        entries.map(|it| ["key", "text", "hex", "ttl"].map(|name| it[name].clone())).collect()
    };
    let expected = read(&format!("{release}/stored/lone/expected.json"));
    let expected: Json = serde_json::from_str(&expected).expect("valid JSON");
    assert_eq!(contents(&agent.json("/v1/kv")), contents(&expected["keys"]));
}

#[test]
fn mqtt_users_and_retained_messages_saved_by_an_earlier_release_are_restored() {
    for_releases_since("be049dba", open_retained_messages);
}

/// Builds a command for one of mosquitto's clients, which logs in at `broker` as the stored user.
fn mqtt_client(program: &str, broker: &HttpAgent) -> Command {
    let mut client = Command::new(program);
    client.args(["-h", "127.0.0.1", "-p", broker.port("mqtt"), "-q", "1"]);
    client.args(["-u", "ada", "-P", "for tests only"]);
    client
}

/// Publishes an MQTT message, and returns the client's complaints.
fn publish(broker: &HttpAgent, topic: &str, payload: &str) -> String {
    let mut client = mqtt_client("mosquitto_pub", broker);
    let output = client.args(["-V", "5", "-t", topic, "-m", payload]).output();
    said(&output.expect("mosquitto's clients are installed"))
}

/// Runs `mosquitto_sub` to its end, and returns its messages, sorted.
fn receive(subscriber: &mut Command, format: &Json) -> Vec<String> {
    subscriber.args(["-F", format.as_str().expect("a JSON string")]);
    let output = subscriber.output().expect("the client runs");
    let text = String::from_utf8(output.stdout).expect("valid UTF-8");
    let mut received: Vec<String> = text.lines().map(str::to_owned).collect();
    received.sort_unstable();
    received
}

fn open_retained_messages(release: &str) {
    let stored = Stored::restore(release, "broker", "broker");
    let expected = stored.expected["retained"].as_array().expect("a list of messages");
    // The second start opens the file as today's agent has left it.
    for _ in 0..2 {
        let broker = stored.start_broker(&format!("{release}/stored/mqtt-users.toml"));
        assert_eq!(publish(&broker, "ada/live", "x"), "");
        assert!(publish(&broker, "bob/live", "x").contains("Not authorized"));
        let mut subscriber = mqtt_client("mosquitto_sub", &broker);
        subscriber.args(["-V", "5", "-t", "ada/#", "-W", "3"]);
        assert_eq!(*expected, receive(&mut subscriber, &stored.expected["format"]));
        stored.assert_undamaged();
    }
}

/// Checks that each session delivers its queue, its open deliveries and a pending will, and still
/// has its subscriptions.
#[test]
fn mqtt_sessions_saved_by_an_earlier_release_are_resumed() {
    for_releases_since("49de5fac", resume_sessions);
}

fn resume_sessions(release: &str) {
    let stored = Stored::restore(release, "sessions", "sessions");
    let broker = stored.start_broker(&format!("{release}/stored/sessions-users.toml"));
    stored.assert_undamaged();
    let sessions = stored.expected["sessions"].as_object().expect("a JSON object");
    let clients = broker.json("/v1/mqtt/clients");
    let clients = clients["clients"].as_array().expect("a list of clients").iter();
    let ids: BTreeSet<&str> = clients.filter_map(|it| it["id"].as_str()).collect();
    assert_eq!(ids, sessions.keys().map(String::as_str).collect(), "an ended session stays ended");
    for topic in stored.expected["probes"].as_array().expect("a list of topics") {
        assert_eq!(publish(&broker, topic.as_str().expect("a JSON string"), "probe"), "");
    }
    for (id, session) in sessions {
        let mut subscriber = mqtt_client("mosquitto_sub", &broker);
        subscriber.args(["-c", "-i", id, "-t", "ada/none"]);
        subscriber.args(session["options"].as_str().expect("a JSON string").split(' '));
        let expected = session["received"].as_array().expect("a list of messages");
        // The time limit only ends the wait for a message that is lost.
        subscriber.args(["-C", &expected.len().to_string(), "-W", "180"]);
        assert_eq!(*expected, receive(&mut subscriber, &stored.expected["format"]), "{id}");
    }
}
