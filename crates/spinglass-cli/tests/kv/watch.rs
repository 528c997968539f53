//! `kv watch`.

use std::os::unix::net::UnixStream;

use rustix::process::Signal;
use serde_json::Value;
use spinglass_testbed::wait_for;

use super::{Scene, set, stdout};

#[test]
fn a_watch_resumes_from_a_revision_and_prints_text_safely() {
    let scene = Scene::new("from");
    let agent = scene.agent(0, &[]);
    let from = set(&agent, "a/before", "1");
    let first = set(&agent, "a/Zürich\n", "東京\t\x1b[2J\\");
    set(&agent, "other", "1");
    let second = set(&agent, "a/Zürich\n", "2");
    stdout(agent.ask(&["kv", "delete", "--prefix", "a/"]));
    let watch = ["kv", "watch", "a/", "--from", &from];
    let _text = scene.start("text", &mut scene.spinglass(&agent, &watch));
    let _json = scene.start("json", scene.spinglass(&agent, &watch).arg("--json"));
    let end = set(&agent, "a/end", "3");
    scene.wait_for_text("text", "a/end");
    let expected = format!(
        "a/Zürich\\n\t{first}\t東京\\t\\u{{1b}}[2J\\\\\na/Zürich\\n\t{second}\t2\n\
         a/Zürich\\n\tdeleted\na/before\tdeleted\na/end\t{end}\t3\n"
    );
    assert_eq!(scene.read("text"), expected);
    scene.wait_for_text("json", "a/end");
    let has_revision = |line| serde_json::from_str::<Value>(line).unwrap()["revision"].is_u64();
    let json = scene.read("json");
    assert!(json.starts_with(r#"{"set":{"key":"#), "{json}");
    let resumable: Vec<bool> = json.lines().map(has_revision).collect();
    assert_eq!(resumable, [true, true, false, true, true], "{json}");
}

#[test]
fn a_watch_misses_and_repeats_nothing_over_restarts_of_its_agent() {
    let scene = Scene::new("resume");
    let [writer, mut watched, _third] = scene.fleet(&[]);
    let mut expected = format!("w/0\t{}\tv\n", set(&writer, "w/0", "v"));
    let _watch = scene.start("seen", &mut scene.spinglass(&watched, &["kv", "watch", "w/"]));
    scene.wait_for_text("seen", "w/0");
    for (key, how) in [("w/1", Signal::TERM), ("w/2", Signal::KILL)] {
        watched.process.signal(how);
        wait_for("it is gone", || UnixStream::connect(&watched.socket).is_err());
        drop(watched);
        expected += &format!("{key}\t{}\tv\n{key}\tdeleted\n", set(&writer, key, "v"));
        stdout(writer.ask(&["kv", "delete", key]));
        watched = scene.agent(1, &["--seeds", &writer.address]);
        scene.wait_for_text("seen", &format!("{key}\tdeleted"));
    }
    assert_eq!(scene.read("seen"), expected);
}

#[test]
fn a_key_watch_reports_a_reset_if_its_agent_restarts_with_a_different_store() {
    let scene = Scene::new("reset");
    let agent = scene.agent(0, &[]);
    set(&agent, "old", "v");
    let watch = scene.start("seen", &mut scene.spinglass(&agent, &["kv", "watch"]));
    scene.wait_for_text("seen", "old");
    let before = scene.read("seen");
    // The new store passes the watcher's revision before the watcher returns.
    watch.signal(Signal::STOP);
    drop(agent);
    let agent = scene.agent(0, &[]);
    let revisions: Vec<String> = (0..10).map(|_| set(&agent, "new", "v")).collect();
    watch.signal(Signal::CONT);
    scene.wait_for_text("seen", "new");
    assert_eq!(scene.read("seen"), format!("{before}reset\nnew\t{}\tv\n", revisions[9]));
}
