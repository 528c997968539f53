//! The fleet's store, locks and ordered topics, by commands at agents that are processes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::process::{Command, Output};
use std::thread;

use serde_json::Value;
use spinglass::{Founders, Node};
use spinglass_testbed::{Agent, patiently, wait_for};

use crate::agents::{psql_command, start_agent_with};

fn agents(count: usize) -> Vec<Agent> {
    agents_with("store", count, |_| Vec::new())
}

/// Starts `count` agents, each with the extra options that `more` returns for its index, and waits
/// until all know one another.
fn agents_with(name: &str, count: usize, more: impl Fn(usize) -> Vec<String>) -> Vec<Agent> {
    let mut agents: Vec<Agent> = Vec::new();
    for number in 0..count {
        let seeds = agents.first().map(|first| vec!["--seeds".into(), first.address.clone()]);
        let options = [seeds.unwrap_or_default(), more(number)].concat();
        let options: Vec<&str> = options.iter().map(String::as_str).collect();
        agents.push(start_agent_with(&format!("{name}{count}-{number}"), "/", &options));
    }
    for agent in &agents {
        agent.wait_for("/", "nmembers", &count.to_string());
    }
    agents
}

fn error(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).trim().into()
}

/// Runs a command while holding a fleet-wide lock.
fn lock(agent: &Agent, name: &str, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["lock", name]).args(arguments).env("SPINGLASS_SOCKET", &agent.socket);
    command.output().expect("the program that cargo built runs")
}

#[test]
fn commands_on_all_machines_share_keys_and_locks() {
    let agents = agents(3);
    let revision = agents[0].text(&["kv", "set", "config/colour", "blue"]);
    let revision = revision.strip_prefix("revision ").expect("a revision is printed").to_owned();
    assert_eq!(agents[1].text(&["kv", "get", "config/colour"]), "blue");
    assert!(agents[2].ask(&["kv", "cas", "config/colour", &revision, "red"]).status.success());
    let late = agents[0].ask(&["kv", "cas", "config/colour", &revision, "green"]);
    assert_eq!(late.status.code(), Some(1));
    assert!(error(&late).contains("was changed, so read it again"), "{}", error(&late));
    let listed = agents[1].text(&["kv", "list", "config/", "--json"]);
    assert!(listed.contains(r#""key":"config/colour""#) && listed.contains("red"), "{listed}");
    assert!(agents[1].ask(&["kv", "delete", "config/colour"]).status.success());
    let gone = agents[0].ask(&["kv", "get", "config/colour"]);
    assert_eq!(error(&gone), r#"spinglass: there is no key "config/colour""#);

    let code = ["--", "sh", "-c", "exit $((SPINGLASS_FENCE > 0 ? 7 : 8))"];
    assert_eq!(lock(&agents[0], "db", &code).status.code(), Some(7));
    let missing = lock(&agents[0], "db", &["--", "/nowhere"]);
    assert!(error(&missing).contains("cannot run"), "{}", error(&missing));
    let runs = thread::scope(|scope| {
        let once = ["--once", "monday", "--", "echo", "done"];
        let run = |agent| move || lock(agent, "nightly", &once).stdout;
        let runs: Vec<_> = agents.iter().map(|agent| scope.spawn(run(agent))).collect();
        runs.into_iter()
            .map(|run| run.join().expect("the thread does not panic"))
            .collect::<Vec<_>>()
            .concat()
    });
    assert_eq!(runs, b"done\n");
    assert!(!agents[0].text(&["lock"]).contains("nightly"));
}

#[test]
fn subscribers_of_an_ordered_topic_see_the_same_order_on_all_machines() {
    let agents = agents(4);
    let lines = thread::scope(|scope| {
        let read = ["recv", "--ordered", "--count", "300", "trades"];
        let readers: Vec<_> =
            agents.iter().map(|agent| scope.spawn(move || agent.text(&read))).collect();
        // A reader gets what comes after it has begun, so some lines go ahead.
        let send = |agent: &Agent, count: usize| {
            let script =
                format!("seq {count} | {} send --ordered trades", env!("CARGO_BIN_EXE_spinglass"));
            let mut shell = Command::new("sh");
            shell.args(["-c", &script]).env("SPINGLASS_SOCKET", &agent.socket);
            shell.status().expect("the shell runs").success()
        };
        while !readers.iter().all(thread::ScopedJoinHandle::is_finished) {
            assert!(send(&agents[0], 50) && send(&agents[1], 50));
        }
        readers
            .into_iter()
            .map(|reader| reader.join().expect("the thread does not panic"))
            .collect::<Vec<_>>()
    });
    let ordered = |lines: &str| -> BTreeMap<u64, String> {
        let pair = |line: &str| {
            let (position, text) = line.split_once('\t').expect("the line has a tab");
            (position.parse().expect("a numeric position"), text.to_owned())
        };
        lines.lines().map(pair).collect()
    };
    let first = ordered(&lines[0]);
    assert_eq!(first.len(), 300);
    for other in &lines[1..] {
        for (position, text) in ordered(other) {
            assert!(first.get(&position).is_none_or(|known| *known == text), "{position} differs");
        }
    }
}

#[test]
fn an_ordered_group_of_two_gets_a_witness_agent_and_survives_losing_a_member() {
    let refuses = |number| (number < 2).then(|| "--no-lend-keeper".to_owned());
    let agents = agents_with("lent", 3, |number| refuses(number).into_iter().collect());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let join = async || {
        let seed: SocketAddr = agents[0].address.parse().unwrap();
        let builder = Node::builder().bind(([127, 0, 0, 1], 0).into()).seeds([seed]);
        let node = builder.start().await.unwrap();
        let group = node.topic("pair").ordered(Founders::of(2)).join().await.unwrap();
        (node, group)
    };
    let (dies, (_node, survives)) =
        runtime.block_on(patiently(async { tokio::join!(join(), join()) }));
    let part = |agent: &Agent| {
        let groups: Value = serde_json::from_str(&agent.text(&["ordered", "--json"])).unwrap();
        let pair = groups.as_array().unwrap().iter().find(|it| it["topic"] == "pair")?;
        let is_kept = pair["keepers"].as_array().is_some_and(|keepers| keepers.len() == 3);
        is_kept.then(|| pair["part"].clone())
    };
    wait_for("three keepers", || {
        survives.status().view.keepers.len() == 3 && part(&agents[2]).is_some()
    });
    let parts: Vec<_> = agents.iter().map(part).collect();
    assert_eq!(parts, [None, None, Some("lent".into())]);

    runtime.block_on(async {
        drop(dies);
        patiently(survives.publish("hello")).await.unwrap();
    });
}

#[test]
fn the_store_survives_a_restart_of_all_agents() {
    let folder = spinglass_testbed::scratch("store");
    let state = |number: usize| {
        let folder = folder.join(number.to_string());
        std::fs::create_dir_all(&folder).expect("mkdir succeeds");
        vec!["--state".into(), folder.display().to_string(), "--keep-identity".into()]
    };
    let before = agents_with("kept", 3, state);
    assert!(before[0].ask(&["kv", "set", "config/colour", "blue"]).status.success());
    assert!(before[1].text(&["ordered"]).contains("&store"));
    // They die without a word.
    drop(before);
    let after = agents_with("kept", 3, state);
    assert_eq!(after[2].text(&["kv", "get", "config/colour"]), "blue");
    let works = after[0].ask(&["kv", "recover"]);
    assert!(error(&works).contains("nothing to recover"), "{}", error(&works));
    drop(after);
    std::fs::remove_dir_all(folder).expect("the folder is removed");
}

#[test]
fn the_store_is_accessible_as_a_sql_table() {
    let agents = agents_with("table", 3, |_| Vec::new());
    let run = |agent: &Agent, sql: &str| {
        let mut psql = psql_command();
        psql.args([
            "-h",
            "127.0.0.1",
            "-p",
            agent.port("sql"),
            "-U",
            "me",
            "-d",
            "me",
            "-Atq",
            "-c",
            sql,
        ]);
        let output = psql.output().expect("psql is installed");
        let text = [output.stdout, output.stderr].concat();
        String::from_utf8_lossy(&text).trim().to_owned()
    };
    for (agent, sql, answer) in [
        (0, "INSERT INTO kv VALUES ('a', '1'), ('b', 'two')", ""),
        (1, "SELECT key, value FROM kv WHERE revision > 0 ORDER BY key", "a|1\nb|two"),
        (
            1,
            "SELECT count(*) FROM kv WHERE key = 'a' AND revision > 0 OR key = 'b' AND value > 'a'",
            "2",
        ),
        (1, "UPDATE kv SET value = value || '!', ttl = 3600 WHERE key = 'b'", ""),
        (2, "SELECT value, ttl FROM kv WHERE key = 'b'", "two!|3600"),
        (
            0,
            "BEGIN; DELETE FROM kv WHERE key = 'a'; INSERT INTO kv VALUES ('c', '3'); ROLLBACK",
            "",
        ),
        (2, "INSERT INTO kv VALUES ('a', '9'), ('c', '3') ON CONFLICT DO NOTHING", ""),
        (1, "SELECT string_agg(key || value, ' ' ORDER BY key) FROM kv", "a1 btwo! c3"),
        (0, "SELECT topic, paused, members FROM ordered", "&store|f|3"),
    ] {
        assert_eq!(run(&agents[agent], sql), answer, "{sql}");
    }
    let twice = run(&agents[0], "INSERT INTO kv VALUES ('new', 'x'), ('a', 'x')");
    assert!(twice.contains("duplicate key"), "{twice}");
    assert_eq!(run(&agents[1], "SELECT count(*) FROM kv WHERE key = 'new'"), "0");
    let change = "UPDATE kv SET value = value || '?' WHERE key = 'a'";
    let again = run(&agents[0], &format!("BEGIN; {change}; {change}; COMMIT"));
    assert!(again.contains("changes the key \"a\" twice"), "{again}");
    assert_eq!(run(&agents[1], "SELECT value FROM kv WHERE key = 'a'"), "1");
    assert!(agents[0].ask(&["kv", "set", "alive", "yes", "--ttl", "1h"]).status.success());
    assert_eq!(agents[2].text(&["kv", "get", "alive"]), "yes");
    assert!(agents[0].ask(&["kv", "set", "alive", "yes", "--ttl", "1s"]).status.success());
    wait_for("the key expires", || agents[1].text(&["kv", "get", "alive"]) != "yes");
}
