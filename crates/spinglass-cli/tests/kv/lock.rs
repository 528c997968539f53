//! No process of one holder runs beside the next holder, however the first one ends.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use spinglass_testbed::{Agent, Process, wait_for};

use super::http::Http;
use super::{Scene, failure, stdout};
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

/// Stops an agent with the signal `how`, and starts it again from its state.
fn restart(scene: &Scene, mut agent: Agent, how: Signal) -> Agent {
    agent.process.signal(how);
    agent.process.finish();
    drop(agent);
    scene.durable_agent(0, &[])
}

#[test]
fn a_job_and_its_waiters_keep_their_token_and_order_when_the_agent_restarts() {
    let scene = Scene::new("restart");
    let mut agent = scene.durable_agent(0, &[]);
    let script = "echo $0 >> order; while [ -e order ] && [ ! -e go ]; do sleep 0.1; done";
    let lock = ["lock", "job", "--lease", "60s", "--", "sh", "-c", script];
    let mut jobs = Vec::new();
    for (waiting, name) in ["first", "second", "third"].into_iter().enumerate() {
        jobs.push(scene.start(name, scene.spinglass(&agent, &lock).arg(name)));
        let count = format!(r#""waiting":{waiting}"#);
        wait_for("it has its place", || agent.text(&["lock", "--json"]).contains(&count));
    }
    scene.wait_for_text("order", "first");
    let held = agent.text(&["lock", "--json"]);
    for how in [Signal::TERM, Signal::KILL] {
        agent = restart(&scene, agent, how);
        assert_eq!(agent.text(&["lock", "--json"]), held);
    }
    scene.write("go", "");
    for job in &mut jobs {
        assert!(job.finish().success(), "{}", scene.read("first.err"));
    }
    assert_eq!([scene.read("order"), scene.read("first.err")], ["first\nsecond\nthird\n", ""]);
    stdout(scene.spinglass(&agent, &["lock", "job", "--try", "--", "true"]).output().unwrap());
}

#[test]
fn a_job_that_ends_while_its_agent_is_down_is_recorded_as_done() {
    let scene = Scene::new("meanwhile");
    let mut agent = scene.durable_agent(0, &[]);
    let once = ["lock", "job", "--once", "today", "--lease", "60s", "--", "sh", "-c"];
    let script = "echo held; while [ -e job ] && [ ! -e go ]; do sleep 0.1; done; echo ended";
    let mut job = scene.start("job", scene.spinglass(&agent, &once).arg(script));
    scene.wait_for_text("job", "held");
    agent.process.signal(Signal::KILL);
    agent.process.finish();
    scene.write("go", "");
    scene.wait_for_text("job", "ended");
    drop(agent);
    let agent = scene.durable_agent(0, &[]);
    assert!(job.finish().success() && scene.read("job.err").is_empty());
    assert_eq!(stdout(scene.spinglass(&agent, &once).arg("echo again").output().unwrap()), "");
}

#[test]
fn a_resumed_lock_is_held_until_the_parent_has_stopped_the_job_of_a_killed_supervisor() {
    if !has_setsid() {
        return;
    }
    let scene = Scene::new("deposit");
    let agent = scene.durable_agent(0, &[]);
    let mut contest = Contest::start(&scene, &agent, &agent);
    let agent = restart(&scene, agent, Signal::KILL);
    let supervisor = scene.read("supervisor");
    let parents = format!("/proc/{}/fdinfo", contest.first.id());
    wait_for("the new connection is deposited", || {
        let mut files = std::fs::read_dir(&parents).unwrap().flatten();
        files.any(|it| std::fs::read_to_string(it.path()).is_ok_and(|it| it.contains("scm_fds: 1")))
    });
    contest.first.signal(Signal::STOP);
    kill_process(Pid::from_raw(supervisor.trim().parse().unwrap()).unwrap(), Signal::KILL).unwrap();
    let other = ["lock", "job", "--timeout", "1s", "--", "true"];
    failure(scene.spinglass(&agent, &other).output().unwrap());
    contest.first.signal(Signal::CONT);
    contest.assert_no_overlap();
}

#[test]
fn a_job_is_stopped_at_once_when_its_store_ends_with_the_agent() {
    let scene = Scene::new("memory");
    let agent = scene.agent(0, &[]);
    let sleeper = ["lock", "job", "--", "sh", "-c", "echo held; exec sleep 600"];
    let mut job = scene.start("job", &mut scene.spinglass(&agent, &sleeper));
    scene.wait_for_text("job", "held");
    agent.process.signal(Signal::KILL);
    assert_eq!(job.finish().code(), Some(1));
    assert!(scene.read("job.err").contains("(the agent has ended)"), "{}", scene.read("job.err"));
}

#[test]
fn a_lease_outside_its_range_is_refused() {
    let (scene, http) = (Scene::new("range"), Http::new());
    let agent = scene.agent(0, &http.options());
    for lease in ["9", "61"] {
        let lock = ["lock", "job", "--lease", lease, "--", "touch", "ran"];
        assert!(failure(scene.spinglass(&agent, &lock).output().unwrap()).contains("10 to 60 s"));
        let (status, problem) = http.call(&format!("POST /v1/locks/job?lease={lease}"), "");
        assert!(status == 400 && problem.contains("10 to 60 s"), "{problem}");
    }
    assert!(!scene.has("ran"));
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

#[test]
fn a_client_frees_its_lock_by_closing_its_connection() {
    let scene = Scene::new("closing");
    let agent = scene.durable_agent(0, &[]);
    let mut socket = BufReader::new(UnixStream::connect(&agent.socket).unwrap());
    let request = r#"{"request":"lock","name":"job","waits":true,"once":null,"lease":true}"#;
    writeln!(socket.get_mut(), "{request}").unwrap();
    let granted = socket.lines().next().unwrap().unwrap();
    assert!(granted.starts_with(r#"{"leased":"#), "{granted}");
    let next = ["lock", "job", "--", "true"];
    stdout(scene.spinglass(&agent, &next).output().unwrap());
}

#[test]
fn a_daemon_gets_reload_signals_alone_and_is_not_interrupted_by_them() {
    let scene = Scene::new("reload");
    let agent = scene.agent(0, &[]);
    let script = r#"for name in HUP USR1 USR2; do trap "echo $name" $name; done
                    sleep 600 & echo held
                    while [ -e job ] && [ ! -e go ]; do sleep 0.1; done
                    echo $! > worker; grep -q sleeping /proc/$!/status"#;
    let once = ["lock", "job", "--once", "today", "--", "sh", "-c"];
    let mut command = scene.program(&agent, "env");
    command.args(["--default-signal", super::PROGRAM]).args(once).arg(script);
    let mut job = scene.start("job", &mut command);
    scene.wait_for_text("job", "held");
    for (signal, name) in [(Signal::HUP, "HUP"), (Signal::USR1, "USR1"), (Signal::USR2, "USR2")] {
        job.signal(signal);
        scene.wait_for_text("job", name);
    }
    scene.write("go", "");
    assert!(job.finish().success(), "the worker was signalled");
    assert_eq!(scene.read("job"), "held\nHUP\nUSR1\nUSR2\n");
    assert!(!scene.has(&format!("/proc/{}", scene.read("worker").trim())));
    // An interrupted run, which is killed 10 s later, would not count as done.
    assert_eq!(stdout(scene.spinglass(&agent, &once).arg("echo again").output().unwrap()), "");
}
