//! The agent's options for the store, its shutdown, and its errors without a quorum.

use std::os::unix::net::UnixStream;
use std::process::Command;
use std::thread;

use rustix::process::Signal;
use spinglass_testbed::{Agent, wait_for};

use super::http::Http;
use super::{Scene, failure, set, status, stdout};
use crate::agents::start_agent_with;
use crate::machines::require::{Need, require};

/// Returns the finding of `spinglass doctor` about the store, as JSON text.
fn diagnosis(agent: &Agent) -> String {
    let findings: Vec<serde_json::Value> =
        serde_json::from_str(&agent.text(&["doctor", "--json"])).unwrap();
    findings.iter().find(|finding| finding["what"] == "store").unwrap().to_string()
}

#[test]
fn the_state_option_alone_makes_the_store_durable() {
    let scene = Scene::new("durable");
    let agent = scene.durable_agent(0, &[]);
    set(&agent, "colour", "blue");
    let text = stdout(agent.ask(&["kv", "status"]));
    assert!(text.contains("state.store") && text.contains("no failure"), "{text}");
    assert!(diagnosis(&agent).contains("kept on disk"), "{}", diagnosis(&agent));
    let id = status(&agent)["id"].clone();
    drop(agent);
    let agent = scene.durable_agent(0, &[]);
    assert_eq!(stdout(agent.ask(&["kv", "get", "colour"])), "blue\n");
    assert_eq!(status(&agent)["id"], id);
}

#[test]
fn voters_on_one_machine_report_tolerating_an_agent_but_not_a_machine_failure() {
    let first = start_agent_with("shared0", "/", &["--store-expect", "3"]);
    let others =
        ["shared1", "shared2"].map(|it| start_agent_with(it, "/", &["--seeds", &first.address]));
    for agent in [&first].into_iter().chain(&others) {
        agent.wait_for("/", "nmembers", "3");
        set(agent, "ready", "yes");
    }
    let expected = "1 failure of an agent, but no failure of a machine";
    wait_for("three keepers work", || first.text(&["kv", "status"]).contains(expected));
    assert_eq!(status(&first)["tolerated_failures"], 0);
}

#[test]
fn doctor_warns_that_the_store_is_in_memory_only() {
    let scene = Scene::new("memory");
    let agent = scene.agent(0, &[]);
    set(&agent, "colour", "blue");
    assert_eq!(status(&agent)["durable_keepers"], 0);
    let found = diagnosis(&agent);
    assert!(found.contains("\"weak\"") && found.contains("in memory only"), "{found}");
}

#[test]
fn an_agent_with_an_unusable_identity_file_does_not_start() {
    let scene = Scene::new("identity");
    std::fs::create_dir_all(scene.folder.join("data/state.key")).unwrap();
    let mut agent = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    agent.args(["agent", "--bind", "127.0.0.1:0", "--data-dir", "data", "--socket", "agent.sock"]);
    let error = failure(agent.current_dir(&scene.folder).output().unwrap());
    assert!(error.contains("remove data/state.key"), "{error}");
}

#[test]
fn the_store_is_not_bootstrapped_until_the_expected_number_of_agents_join() {
    let scene = Scene::new("expect");
    let first = scene.agent(0, &["--store-expect", "2"]);
    let lock = ["lock", "job", "--timeout", "3", "--", "true"];
    let error = failure(scene.spinglass(&first, &lock).output().unwrap());
    assert!(error.contains("--store-expect"), "{error}");
    assert_eq!(status(&first)["availability"], "too_few_agents");
    let _second = scene.agent(1, &["--seeds", &first.address, "--store-expect", "2"]);
    set(&first, "colour", "blue");
}

#[test]
fn leave_fails_if_the_agent_cannot_hand_its_vote_over() {
    let scene = Scene::new("handover");
    let [first, second, third] = scene.fleet(&[]);
    stdout(third.ask(&["leave"]));
    drop(second);
    let error = failure(first.ask(&["leave"]));
    assert!(error.contains("could not hand its vote"), "{error}");
}

#[test]
fn keys_in_memory_survive_the_replacement_of_every_agent() {
    let scene = Scene::new("replace");
    let mut old = scene.agent(0, &[]);
    set(&old, "colour", "blue");
    for number in 1..=2 {
        let http = Http::new();
        let new = scene.agent(number, &[http.options(), ["--seeds", &old.address]].concat());
        wait_for("it is ready", || http.call("GET /readyz", "").0 == 200);
        if number == 1 {
            assert_eq!(stdout(old.ask(&["leave"])), "it has left\n");
        } else {
            old.process.signal(Signal::TERM);
            wait_for("it is gone", || UnixStream::connect(&old.socket).is_err());
        }
        // This kills the process: the handover must be over by now.
        old = new;
        assert_eq!(stdout(old.ask(&["kv", "get", "colour"])), "blue\n");
    }
}

#[test]
fn the_replacement_of_a_crashed_voter_reports_ready_only_once_it_votes() {
    let scene = Scene::new("successor");
    let mut agents = Vec::from(scene.fleet(&[]));
    for number in 3..6 {
        drop(agents.remove(0));
        let (http, mut has_waited) = (Http::new(), false);
        let new = scene.agent(number, &[http.options(), ["--seeds", &agents[0].address]].concat());
        wait_for("it is ready", || {
            let (code, body) = http.call("GET /readyz", "");
            has_waited |= code == 503 && body.contains("up to date");
            code == 200
        });
        assert!(has_waited);
        assert_eq!(status(&new)["role"], "keeper");
        agents.push(new);
    }
    assert_eq!(stdout(agents[0].ask(&["kv", "get", "ready"])), "yes\n");
}

#[test]
fn store_errors_report_quorum_loss_and_kv_recover_restores_service() {
    if !require(&[Need::Program("psql")]) {
        return;
    }
    let (scene, http) = (Scene::new("quorum"), Http::new());
    let [agent, second, third] = scene.fleet(&http.options());
    // The leader reports this after the view that has made the keepers.
    wait_for("a tolerated failure", || status(&agent)["tolerated_failures"] == 1);
    drop((second, third));
    let run = |arguments: &[&str]| failure(scene.spinglass(&agent, arguments).output().unwrap());
    let sql = || {
        let mut psql = Command::new("psql");
        psql.args([
            "-h",
            "127.0.0.1",
            "-p",
            agent.port("sql"),
            "-U",
            "me",
            "-v",
            "VERBOSITY=verbose",
        ]);
        failure(psql.args(["-c", "INSERT INTO kv VALUES ('s', 'v')"]).output().unwrap())
    };
    let [get, list, lock, set_key, put, insert] = thread::scope(|scope| {
        [
            scope.spawn(|| run(&["kv", "get", "ready"])),
            scope.spawn(|| run(&["kv", "list"])),
            scope.spawn(|| run(&["lock", "job", "--try", "--", "touch", "ran"])),
            scope.spawn(|| run(&["kv", "set", "k", "v"])),
            scope.spawn(|| http.call("PUT /v1/kv/h", "").1),
            scope.spawn(sql),
        ]
        .map(|call| call.join().unwrap())
    });
    assert!(put.contains("503") && insert.contains("40003"), "{put}\n{insert}");
    for (errors, is_write) in [([get, list, lock], false), ([set_key, put, insert], true)] {
        for error in errors {
            assert!(error.contains("quorum"), "{error}");
            assert_eq!(error.contains("may still take effect"), is_write, "{error}");
        }
    }
    assert_eq!(agent.ask(&["kv", "status"]).status.code(), Some(1));
    assert_eq!(status(&agent)["availability"], "no_quorum");

    assert!(stdout(agent.ask(&["kv", "recover"])).contains("kv recover --yes"));
    stdout(agent.ask(&["kv", "recover", "--yes"]));
    assert_eq!(stdout(agent.ask(&["kv", "get", "ready"])), "yes\n");
    assert!(!scene.has("ran"));
}

#[test]
fn an_agent_that_left_the_store_can_recover_it_from_its_last_saved_copy() {
    let scene = Scene::new("outside");
    let lost = scene.durable_agent(0, &[]);
    set(&lost, "early", "kept");
    let seeds = lost.address.clone();
    let agent = scene.durable_agent(1, &["--seeds", &seeds]);
    wait_for("it has the key", || agent.text(&["kv", "get", "early"]) == "kept");
    stdout(agent.ask(&["leave"]));
    set(&lost, "late", "lost");
    drop((agent, lost));

    let agent = scene.durable_agent(1, &["--seeds", &seeds]);
    wait_for("it finds no store", || status(&agent)["availability"] == "unreachable");
    let warning = stdout(agent.ask(&["kv", "recover"]));
    assert!(warning.contains("a copy of revision") && warning.contains("--yes"), "{warning}");
    stdout(agent.ask(&["kv", "recover", "--yes"]));
    let keys = stdout(agent.ask(&["kv", "list"]));
    assert!(keys.contains("early") && !keys.contains("late"), "{keys}");
}
