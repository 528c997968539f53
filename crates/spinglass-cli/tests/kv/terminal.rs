//! Commands at an interactive shell in a pseudo-terminal.

use std::io::Write as _;
use std::process::Stdio;

use spinglass_testbed::{Agent, Process};

use super::{Scene, failure, set};
use crate::machines::require::{Need, require};

/// An interactive bash session for terminal tests, whose output goes to the file `screen`.
struct Terminal(Process);

impl Terminal {
    fn open(scene: &Scene, agent: &Agent) -> Self {
        let mut script = scene.program(agent, "script");
        script.args(["-qfec", "bash --norc --noediting -i", "/dev/null"]).stdin(Stdio::piped());
        Self(scene.start("screen", script.env("SHELL", "/bin/sh").env("HISTFILE", "/dev/null")))
    }

    fn press(&mut self, keys: &str) {
        self.0.stdin.as_mut().unwrap().write_all(keys.as_bytes()).unwrap();
    }
}

fn has_terminal() -> bool {
    require(&[Need::Program("script"), Need::Program("bash")])
}

#[test]
fn a_command_under_a_lock_reads_the_terminal_and_keeps_the_lock_while_suspended() {
    if !has_terminal() {
        return;
    }
    let scene = Scene::new("tty");
    let agent = scene.agent(0, &[]);
    let mut terminal = Terminal::open(&scene, &agent);
    scene.write("ask", "echo asking; read line < /dev/tty; echo got $line; exit 5");
    terminal.press("$SG lock job -- sh ask\n");
    scene.wait_for_text("screen", "asking");
    terminal.press("\x1a");
    scene.wait_for_text("screen", "Stopped");
    failure(scene.spinglass(&agent, &["lock", "job", "--try", "--", "true"]).output().unwrap());
    terminal.press("fg; echo code $?\nhello\n");
    scene.wait_for_text("screen", "got hello");
    scene.wait_for_text("screen", "code 5");
}

#[test]
fn ctrl_c_stops_the_command_its_background_jobs_and_the_script_around_it() {
    if !has_terminal() {
        return;
    }
    let scene = Scene::new("ctrlc");
    let agent = scene.agent(0, &[]);
    let mut terminal = Terminal::open(&scene, &agent);
    // The background job ignores SIGINT, as in every shell without job control.
    scene.write("work", "sh -c 'echo $$ > job; echo working; exec sleep 600' & exec sleep 600");
    scene.write("around", "$SG lock job -- sh work; touch went-on");
    terminal.press("bash around\n");
    scene.wait_for_text("screen", "working");
    terminal.press("\x03echo code $?\n");
    scene.wait_for_text("screen", "code 130");
    assert!(!scene.has("went-on"));
    assert!(!scene.has(&format!("/proc/{}", scene.read("job").trim())));
}

#[test]
fn kv_get_escapes_terminal_control_sequences_in_values() {
    if !has_terminal() {
        return;
    }
    let scene = Scene::new("escape");
    let agent = scene.agent(0, &[]);
    set(&agent, "city", "Zürich\x1b[2J");
    let mut terminal = Terminal::open(&scene, &agent);
    terminal.press("$SG kv get city\n");
    scene.wait_for_text("screen", "Zürich");
    assert!(scene.read("screen").contains(r"Zürich\u{1b}[2J"), "{:?}", scene.read("screen"));
}
