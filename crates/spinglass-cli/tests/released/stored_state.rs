//! The store, services, exports and MQTT state that released agents left on disk. Each release's
//! `make.py` made them.

use std::fs::{self, File};
use std::process::Command;

use serde_json::Value as Json;

use super::running::{HttpAgent, wait_for};
use super::{FOLDERS, Folder, read, released, said};

/// A copy of the on-disk state of a fleet run by an earlier release, with the responses that its
/// agents gave before stopping.
struct Stored {
    /// The directory in `tests/released/` that holds this saved fleet state.
    name: String,
    expected: Json,
    /// Each agent's name and restored state directory, sorted by name.
    folders: Vec<(String, Folder)>,
}

impl Stored {
    fn restore(release: &str, name: &str, test: &str) -> Self {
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

    /// Starts an agent of the current build on each restored state directory.
    fn start(&self) -> Vec<HttpAgent> {
        self.start_with(&[])
    }

    fn start_with(&self, more: &[&str]) -> Vec<HttpAgent> {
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

    /// Checks that an agent has all keys with their values, revisions and TTLs, and no others.
    fn assert_keys(&self, agent: &HttpAgent) {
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

/// Calls `test` with the fixture directory name of each release, in parallel.
fn for_each_release(test: fn(&str)) {
    std::thread::scope(|scope| {
        for release in FOLDERS {
            scope.spawn(move || test(release));
        }
    });
}

#[test]
fn store_and_services_are_restored_from_a_single_agent_of_an_earlier_release() {
    for_each_release(open_lone_agent);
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

    // Today's agent has written to the files since. They must open again.
    drop(agents);
    let agents = stored.start();
    stored.assert_keys(&agents[0]);
    assert_eq!(agents[0].http("GET", "/v1/kv/today", ""), (200, "x".to_owned()));
}

#[test]
fn store_files_left_by_an_earlier_release_after_a_power_loss_keep_all_keys() {
    for_each_release(open_fleet);
}

fn open_fleet(release: &str) {
    let stored = Stored::restore(release, "fleet", "power");
    let agents = stored.start();
    agents.iter().for_each(|agent| stored.assert_keys(agent));
    stored.assert_continues(&agents[1]);
    wait_for("the key with a short TTL expires", || {
        agents[2].http("GET", "/v1/kv/expires", "").0 == 404
    });
}

/// Checks that a lock held at a power loss can be acquired again with a higher fencing token.
/// Release 13de4b8a never freed such a lock.
#[test]
fn a_lock_held_when_the_fleet_lost_power_can_be_acquired_after_the_restart() {
    for_each_release(take_held_lock);
}

fn take_held_lock(release: &str) {
    let stored = Stored::restore(release, "fleet", "lock");
    let agents = stored.start();
    stored.assert_keys(&agents[0]);
    let mut fence = None;
    wait_for("the lock is free", || {
        let words = ["lock", "held", "--try", "--", "printenv", "SPINGLASS_FENCE"];
        let output = agents[0].command(&words).output().expect("spinglass runs");
        fence = String::from_utf8_lossy(&output.stdout).trim().parse::<u64>().ok();
        fence.is_some()
    });
    assert!(fence > stored.expected["fence"].as_u64(), "the fencing token fell to {fence:?}");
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
    let folder = Folder::new("export");
    let export = folder.copy("be049dba/stored/export.json");
    let agent = HttpAgent::start(&folder, "new", &["--no-dns", "--store-expect", "1"]);
    agent.run(&["kv", "import", export.to_str().expect("a UTF-8 path")]);
    let contents = |entries: &Json| -> Vec<[Json; 4]> {
        let entries = entries.as_array().expect("a list of keys").iter();
        let entries =
            entries.filter(|it| it["key"].as_str().is_some_and(|it| !it.starts_with('&')));
        entries.map(|it| ["key", "text", "hex", "ttl"].map(|name| it[name].clone())).collect()
    };
    let expected: Json =
        serde_json::from_str(&read("be049dba/stored/lone/expected.json")).expect("valid JSON");
    assert_eq!(contents(&agent.json("/v1/kv")), contents(&expected["keys"]));
}

#[test]
fn mqtt_users_and_retained_messages_saved_by_an_earlier_release_are_restored() {
    let stored = Stored::restore("be049dba", "broker", "broker");
    let users = stored.folders[0].1.copy("be049dba/stored/mqtt-users.toml");
    let options = ["--mqtt", "127.0.0.1:0", "--mqtt-users", users.to_str().expect("a UTF-8 path")];
    let expected = stored.expected["retained"].as_array().expect("a list of messages");
    // The second start opens the file as today's agent has left it.
    for _ in 0..2 {
        let agents = stored.start_with(&options);
        let (host, port) = agents[0].at("mqtt").rsplit_once(':').expect("an address has a port");
        let client = |program: &str| {
            let mut client = Command::new(program);
            client.args(["-h", host, "-p", port, "-V", "5", "-q", "1"]);
            client.args(["-u", "ada", "-P", "for tests only"]);
            client
        };
        let publish = |topic| client("mosquitto_pub").args(["-t", topic, "-m", "x"]).output();
        assert_eq!(said(&publish("ada/live").expect("mosquitto's clients are installed")), "");
        assert!(said(&publish("bob/live").expect("the client runs")).contains("Not authorized"));
        let format = stored.expected["format"].as_str().expect("a JSON string");
        let received =
            client("mosquitto_sub").args(["-t", "ada/#", "-W", "3", "-F", format]).output();
        let received =
            String::from_utf8(received.expect("the client runs").stdout).expect("valid UTF-8");
        let mut received: Vec<&str> = received.lines().collect();
        received.sort_unstable();
        assert_eq!(*expected, received);
    }
}
