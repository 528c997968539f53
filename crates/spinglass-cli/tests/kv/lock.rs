//! No process of one holder runs beside the next holder, however the first one ends.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use spinglass_testbed::{Agent, Process, wait_for};

use super::{Scene, failure, set, stdout};
use crate::machines::require::{Need, require};

/// A shell script that resists termination: it and a detached daemon copy both log SIGTERM and keep
/// running. They exit once the test's directory is removed.
const STUBBORN: &str = r#"
trap 'echo $1 >> terminated' TERM
[ $1 = daemon ] || { echo $PPID > supervisor; (setsid sh $0 daemon &); }
echo $$ >> pids
while [ -e $0 ]; do sleep 0.1; done
"#;
/// The script that the next lock holder runs: it prints the ids of the previous holder's processes
/// that are still alive.
const SURVIVORS: &str = "for pid in $(cat pids); do [ ! -e /proc/$pid ] || echo $pid; done";

/// Two contenders for one lock: the holder runs [`STUBBORN`], which ignores SIGTERM, and the waiter
/// will run [`SURVIVORS`] to detect overlap.
struct Contest<'a> {
    scene: &'a Scene,
    first: Process,
    second: Process,
}

impl<'a> Contest<'a> {
    fn start(scene: &'a Scene, holder: &Agent, waiter: &Agent) -> Self {
        scene.write("stubborn", STUBBORN);
        let mut first = scene.spinglass(holder, &["lock", "job", "--", "sh", "stubborn", "main"]);
        let first = scene.start("first", first.process_group(0));
        wait_for("both processes run", || scene.read("pids").lines().count() == 2);
        let mut second = scene.spinglass(waiter, &["lock", "job", "--", "sh", "-c", SURVIVORS]);
        let second = scene.start("second", &mut second);
        wait_for("it waits", || waiter.text(&["lock", "--json"]).contains(r#""waiting":1"#));
        Self { scene, first, second }
    }

    fn assert_no_overlap(&mut self) {
        assert!(self.second.finish().success(), "{}", self.scene.read("second.err"));
        assert_eq!(self.scene.read("second"), "", "these processes ran beside the next holder");
    }

    fn assert_both_got_sigterm(&self) {
        let noted = self.scene.read("terminated");
        assert!(noted.contains("main") && noted.contains("daemon"), "{noted:?}");
    }

    fn assert_lost(&mut self) {
        self.assert_no_overlap();
        self.assert_both_got_sigterm();
        assert_eq!(self.first.finish().code(), Some(1));
        assert!(self.scene.read("first.err").contains(r#"the lock "job" is lost"#));
    }
}

fn has_setsid() -> bool {
    require(&[Need::Program("setsid")])
}

#[test]
fn lock_forwards_sigterm_to_all_descendants_and_kills_those_that_ignore_it() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("term");
    let agent = scene.agent(0, &[]);
    let mut contest = Contest::start(&scene, &agent, &agent);
    contest.first.signal(Signal::TERM);
    contest.assert_no_overlap();
    contest.assert_both_got_sigterm();
    assert_eq!(contest.first.finish().code(), Some(137));
}

#[test]
fn killing_spinglass_lock_stops_its_command_before_the_next_holder_runs() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("kill");
    let agent = scene.agent(0, &[]);
    let mut contest = Contest::start(&scene, &agent, &agent);
    contest.first.signal(Signal::KILL);
    contest.assert_no_overlap();
    contest.assert_both_got_sigterm();
}

#[test]
fn killing_the_lock_holders_process_group_also_stops_its_detached_daemon() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("group");
    let agent = scene.agent(0, &[]);
    let mut contest = Contest::start(&scene, &agent, &agent);
    kill_process_group(Pid::from_child(&contest.first), Signal::KILL).unwrap();
    contest.assert_no_overlap();
}

#[test]
fn killing_the_lock_supervisor_stops_the_command_before_the_next_holder_runs() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("super");
    let agent = scene.agent(0, &[]);
    let mut contest = Contest::start(&scene, &agent, &agent);
    let supervisor = Pid::from_raw(scene.read("supervisor").trim().parse().unwrap()).unwrap();
    kill_process(supervisor, Signal::KILL).unwrap();
    contest.assert_no_overlap();
    assert_eq!(contest.first.finish().code(), Some(1));
}

/// Sends the signal `how` to the lock holder's agent, and checks that the holder's command ends
/// before another agent gets the lock.
fn lose_the_agent(name: &'static str, how: Signal) {
    let scene = Scene::new(name);
    let [waiter, holder, _third] = scene.fleet(&[]);
    let mut contest = Contest::start(&scene, &holder, &waiter);
    holder.process.signal(how);
    contest.assert_lost();
}

#[test]
fn a_lock_holders_command_ends_before_handover_when_its_agent_freezes() {
    if has_setsid() {
        lose_the_agent("frozen", Signal::STOP);
    }
}

#[test]
fn a_lock_holders_command_ends_before_handover_when_its_agent_crashes() {
    if has_setsid() {
        lose_the_agent("crashed", Signal::KILL);
    }
}

#[test]
fn a_lock_holders_command_ends_before_handover_when_its_agent_shuts_down() {
    if has_setsid() {
        lose_the_agent("stopped", Signal::TERM);
    }
}

#[test]
fn a_suspended_job_is_stopped_when_its_lock_is_lost() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("suspended");
    let [waiter, holder, _third] = scene.fleet(&[]);
    let mut contest = Contest::start(&scene, &holder, &waiter);
    kill_process_group(Pid::from_child(&contest.first), Signal::STOP).unwrap();
    holder.process.signal(Signal::STOP);
    contest.assert_no_overlap();
    contest.first.signal(Signal::CONT);
    contest.assert_lost();
}

#[test]
fn an_interrupted_command_keeps_its_lock_during_cleanup_and_is_not_marked_done() {
    let scene = Scene::new("cleanup");
    let agent = scene.agent(0, &[]);
    let once = ["lock", "job", "--once", "today", "--", "sh", "-c"];
    let script = r#"trap '$SG lock job --try -- true; echo busy $?; exit 0' TERM
                    echo held; while [ -e first ]; do sleep 0.1; done"#;
    let mut first = scene.start("first", scene.spinglass(&agent, &once).arg(script));
    scene.wait_for_text("first", "held");
    first.signal(Signal::TERM);
    assert_eq!(first.finish().code(), Some(0));
    assert_eq!(scene.read("first"), "held\nbusy 1\n");
    let again = || stdout(scene.spinglass(&agent, &once).arg("echo again").output().unwrap());
    assert_eq!([again(), again()], ["again\n", ""]);
}

#[test]
fn lock_passes_through_its_commands_stdio_file_descriptors_and_exit_code() {
    let scene = Scene::new("flock");
    let agent = scene.agent(0, &[]);
    let shell = |script| stdout(scene.program(&agent, "sh").args(["-c", script]).output().unwrap());
    assert_eq!(shell("echo in | $SG lock job -- cat"), "in\n");
    assert_eq!(shell("$SG lock job -- yes | head -n 1"), "y\n");
    assert_eq!(shell("$SG lock job -- sh -c 'echo more >&3' 3>&1"), "more\n");
    assert_eq!(shell("$SG lock job -- ls /proc/self/fd"), shell("ls /proc/self/fd"));
    assert_eq!(shell("$SG lock job -- sh -c 'kill -USR1 $$'; echo $?"), "138\n");
    assert_eq!(shell("$SG lock job -- /nowhere; echo $?"), "69\n");
    assert_eq!(shell(r#"$SG lock job -- printf %s "$(printf '\377')" | wc -c"#).trim(), "1");

    let sleeper = ["lock", "job", "--", "sh", "-c", "echo held; exec sleep 600"];
    let mut job = scene.start("job", &mut scene.spinglass(&agent, &sleeper));
    scene.wait_for_text("job", "held");
    job.signal(Signal::TERM);
    assert_eq!(job.finish().signal(), Some(Signal::TERM.as_raw()));
}

#[test]
fn a_background_job_survives_when_the_lock_holders_command_exits_normally() {
    let scene = Scene::new("background");
    let agent = scene.agent(0, &[]);
    let script = "(while [ -e job ] && [ ! -e go ]; do sleep 0.1; done; echo alive) &";
    let mut command = scene.spinglass(&agent, &["lock", "job", "--", "sh", "-c", script]);
    assert!(scene.start("job", &mut command).finish().success());
    stdout(scene.spinglass(&agent, &["lock", "job", "--try", "--", "true"]).output().unwrap());
    scene.write("go", "");
    scene.wait_for_text("job", "alive");
}

#[test]
fn the_lock_command_ignores_sighup_under_nohup() {
    let scene = Scene::new("nohup");
    let agent = scene.agent(0, &[]);
    let script = "echo held; while [ -e job ] && [ ! -e go ]; do sleep 0.1; done";
    let once = ["lock", "job", "--once", "today", "--", "sh", "-c"];
    let mut nohup = scene.program(&agent, "nohup");
    let mut job =
        scene.start("job", nohup.arg(super::PROGRAM).args(once).arg(script).process_group(0));
    scene.wait_for_text("job", "held");
    kill_process_group(Pid::from_child(&job), Signal::HUP).unwrap();
    scene.write("go", "");
    assert!(job.finish().success());
    // An interrupted run would not count as done.
    assert_eq!(stdout(scene.spinglass(&agent, &once).arg("echo again").output().unwrap()), "");
}

#[test]
fn a_lock_timeout_fails_the_command_and_removes_it_from_the_wait_queue() {
    let scene = Scene::new("timeout");
    let agent = scene.agent(0, &[]);
    let script = "echo held; while [ -e job ] && [ ! -e go ]; do sleep 0.1; done";
    let mut holder = scene.spinglass(&agent, &["lock", "job", "--", "sh", "-c", script]);
    let mut holder = scene.start("job", &mut holder);
    scene.wait_for_text("job", "held");
    let touch = |time| {
        let arguments = ["lock", "job", "--timeout", time, "--", "touch", "ran"];
        scene.spinglass(&agent, &arguments).output().unwrap()
    };
    for time in ["0", "0.3", "1s"] {
        failure(touch(time));
    }
    wait_for("nobody waits", || agent.text(&["lock", "--json"]).contains(r#""waiting":0"#));
    scene.write("go", "");
    assert!(holder.finish().success() && !scene.has("ran"));
    stdout(touch("1m"));
    assert!(scene.has("ran"));
}

/// Replays the socket messages that `spinglass lock` of release 13de4b8a sends, and checks the
/// replies that it expects.
#[test]
fn a_client_of_an_older_release_can_acquire_and_release_a_lock() {
    let scene = Scene::new("older");
    let agent = scene.agent(0, &[]);
    set(&agent, "ready", "yes");
    let mut socket = BufReader::new(UnixStream::connect(&agent.socket).unwrap());
    let mut exchange = |line: &str| {
        writeln!(socket.get_mut(), "{line}").unwrap();
        socket.by_ref().lines().next().unwrap().unwrap()
    };
    let granted = exchange(r#"{"request":"lock","name":"job","waits":true,"once":null}"#);
    assert!(granted.starts_with(r#"{"locked":"#), "{granted}");
    let try_lock = || scene.spinglass(&agent, &["lock", "job", "--try", "--", "true"]).output();
    failure(try_lock().unwrap());
    assert_eq!(exchange(r#"{"is_done":true}"#), r#""done""#);
    stdout(try_lock().unwrap());
}
