//! The store's list of keepers, its metrics and its alarms, and the names of members in messages.

use std::process::Command;

use serde_json::{Value, json};
use spinglass_testbed::{Agent, observe, wait_for};

use super::http::Http;
use super::{PROGRAM, Scene, failure, set, status, stdout};
use crate::agents::start_agent_with;

fn metric(http: &Http, name: &str) -> Option<f64> {
    let (_, text) = http.call("GET /metrics", "");
    let prefix = format!("spinglass_{name} ");
    observe(text.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok()))
}

/// Returns the name, role and state of each keeper in `kv status --json`.
fn keepers(agent: &Agent) -> Vec<[String; 3]> {
    let list = status(agent)["keeper_list"].as_array().unwrap().clone();
    let fields = |it: &Value| ["name", "role", "state"].map(|key| it[key].to_string());
    observe(list.iter().map(|it| fields(it).map(|text| text.replace('"', ""))).collect())
}

fn states(agent: &Agent) -> Vec<String> {
    keepers(agent).into_iter().map(|[name, _, state]| format!("{name} {state}")).collect()
}

fn alarms(http: &Http) -> String {
    observe(http.call("GET /v1/alarms", "").1)
}

#[track_caller]
fn assert_no_id(text: &str) {
    let mut words = text.split(|letter: char| !letter.is_ascii_hexdigit());
    assert!(words.all(|word| word.len() < 32), "{text}");
}

/// Each agent is in a region of its own, so that no table has another's name.
#[test]
fn keepers_are_listed_by_name_everywhere_and_through_a_crash_a_restart_and_quorum_loss() {
    let (scene, http) = (Scene::new("listed"), [(); 4].map(|()| Http::new()));
    let start = |number: usize, role: &str, seeds: &str| {
        let (name, state) = (format!("kv{number}"), scene.folder.join(number.to_string()));
        let options = [
            ["--store-role", role],
            ["--store-expect", "3"],
            ["--machine", &name],
            ["--data-dir", state.to_str().unwrap()],
            ["--seeds", seeds],
            http[number].options(),
        ];
        start_agent_with(&name, &format!("/dc{number}"), options.as_flattened())
    };
    let mut servers = vec![Some(start(0, "server", "127.0.0.1:1"))];
    let seed = servers[0].as_ref().unwrap().address.clone();
    servers.extend([1, 2].map(|number| Some(start(number, "server", &seed))));
    let client = start(3, "client", &seed);
    client.wait_for("/", "nmembers", "4");
    assert_eq!(metric(&http[0], "store_has_leader"), None, "an unused store has lost no leader");
    set(&client, "colour", "blue");
    for agent in servers.iter().flatten().chain([&client]) {
        let healthy = ["kv0 healthy", "kv1 healthy", "kv2 healthy"];
        wait_for("three healthy keepers", || states(agent) == healthy);
    }
    let by_http: Value = serde_json::from_str(&http[3].call("GET /v1/store", "").1).unwrap();
    assert_eq!(by_http["keeper_list"], status(&client)["keeper_list"]);
    assert_eq!(metric(&http[3], "store_size_bytes"), None, "a client has no replica");

    let leader = keepers(&client).iter().position(|[_, role, _]| role == "leader").unwrap();
    let (one, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let leads = [leader, one, other, 3].map(|it| metric(&http[it], "store_is_leader"));
    assert_eq!(leads, [1.0, 0.0, 0.0, 0.0].map(Some));
    let elections = metric(&http[one], "store_elections_total");
    servers[leader] = None;
    let crashed = format!("kv{leader} failing");
    wait_for("the client lists it as failing", || states(&client).contains(&crashed));
    wait_for("an election", || metric(&http[one], "store_elections_total") > elections);

    // The restarted agent has only its own disk for the names.
    let names = format!("{one}/state.names");
    for it in &[leader, other] {
        scene.wait_for_text(&names, &format!("kv{it}"));
    }
    (servers[one], servers[other]) = (None, None);
    wait_for("the client has no leader", || metric(&http[3], "store_has_leader") == Some(0.0));
    assert_eq!(states(&client), ["kv0 unknown", "kv1 unknown", "kv2 unknown"]);
    drop(client);
    let alone = start(one, "server", "127.0.0.1:1");
    let state = |it| format!("kv{it} {}", if it == one { "reachable" } else { "unreachable" });
    wait_for("the keepers that it lacks", || states(&alone) == [0, 1, 2].map(state));
    wait_for("the alarm", || metric(&http[one], "alarms{kind=\"store\"}") == Some(1.0));

    let _back = start(other, "server", &alone.address);
    let named = format!("do not confirm writes: kv{leader}");
    wait_for("an alarm names the crashed keeper", || alarms(&http[one]).contains(&named));
    let text = alone.text(&["kv", "status"]);
    assert!(text.contains(&format!("failing     kv{leader}\n")), "{text}");
    assert!(text.contains(&format!("keeper      kv{leader}  follower  failing")), "{text}");
    for text in [text, alone.text(&["status"]), alone.text(&["doctor"]), alarms(&http[one])] {
        assert_no_id(&text);
    }
}

#[test]
fn an_error_names_the_agent_with_the_later_copy() {
    let scene = Scene::new("later");
    let lost = scene.durable_agent(0, &[]);
    for number in [1, 2] {
        set(&lost, "written", &number.to_string());
        let agent = scene.durable_agent(number, &["--seeds", &lost.address]);
        wait_for("it has the key", || agent.text(&["kv", "get", "written"]) == number.to_string());
        stdout(agent.ask(&["leave"]));
    }
    drop(lost);
    let earlier = scene.durable_agent(1, &[]);
    let _later = scene.durable_agent(2, &["--seeds", &earlier.address]);
    earlier.wait_for("/", "nmembers", "2");
    let error = failure(earlier.ask(&["kv", "recover"]));
    assert!(error.contains("agent later2 has a later copy"), "{error}");
}

#[test]
fn a_nearly_full_store_raises_an_alarm_until_keys_are_deleted() {
    let (scene, http) = (Scene::new("full"), Http::new());
    let agent = scene.durable_agent(0, &http.options());
    set(&agent, "colour", "blue");
    assert_eq!(metric(&http, "store_size_bytes"), Some(74.0));
    assert_eq!(metric(&http, "store_limit_bytes"), Some(67_108_864.0));
    assert_eq!(metric(&http, "store_elections_total"), Some(0.0));
    assert_eq!(metric(&http, "certificate_expiry_timestamp_seconds"), None);
    for histogram in ["store_commit_duration_seconds", "store_sync_duration_seconds"] {
        assert!(metric(&http, &format!("{histogram}_sum")) > Some(0.0), "{histogram}");
    }
    assert!(!alarms(&http).contains("store_full"));

    let value = vec![b'x'; 1 << 20];
    for number in 0..52 {
        stdout(scene.feed(&agent, &["kv", "set", &format!("big/{number}")], &value));
    }
    wait_for("the alarm", || alarms(&http).contains("nearly full"));
    assert!(agent.text(&["kv", "status"]).contains("size        52.0 of 64 MiB"));
    assert_eq!(status(&agent)["limit_bytes"], json!(64 << 20));
    stdout(agent.ask(&["kv", "delete", "--prefix", "big/1"]));
    wait_for("the alarm ends", || !alarms(&http).contains("store_full"));
}

#[test]
fn the_certificate_expiry_metric_follows_a_renewal() {
    let (scene, http) = (Scene::new("expiry"), Http::new());
    let command = |line: &str| {
        let mut command = Command::new(PROGRAM);
        command.args(line.split(' ')).current_dir(&scene.folder);
        command
    };
    let run = |line: &str| stdout(command(line).output().unwrap());
    let issue = |options: &str| {
        let issued = run(&format!("ca issue /eu/n1 --ca ca --out n1 --json {options}"));
        Some(serde_json::from_str::<Value>(&issued).unwrap()["not_after"].as_f64().unwrap())
    };
    run("keygen --group key");
    run("ca init example.org --dir ca");
    let first = issue("--days 2");
    let socket = scene.folder.join("agent.sock");
    let mut agent = command(
        "agent --json --bind 127.0.0.1:0 --seeds 127.0.0.1:1 --group-key key --identity n1.key \
         --certificate n1.crt --trust ca/ca.crt",
    );
    let _agent = Agent::start(agent.args(http.options()).arg("--socket").arg(socket));
    let expiry = || metric(&http, "certificate_expiry_timestamp_seconds");
    assert_eq!(expiry(), first);
    let second = issue("--days 9 --identity n1.key --force");
    wait_for("the new certificate counts", || expiry() == second);
}
