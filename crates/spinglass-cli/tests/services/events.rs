//! Programs that run when machines come and go, with a script as Serf's users write them.

use std::fs;
use std::process::{Command, Stdio};

use spinglass_testbed::wait_for;

use super::folder;
use crate::agents::start_agent_with;

/// A Serf-style handler script that logs the event from its environment, and the payload or member
/// details from standard input.
const SCRIPT: &str = r#"
if [ "$SERF_EVENT" = user ]; then
    echo "$SERF_USER_EVENT: $(cat)" >> "$SERF_TAG_LOG"
else
    while IFS="$(printf '\t')" read -r name address role tags; do
        echo "$SERF_EVENT $name $address $role by $SERF_SELF_NAME" >> "$SERF_TAG_LOG"
    done
fi
"#;

#[test]
fn handlers_get_serf_compatible_environment_and_input() {
    let folder = folder("events");
    let (script, log) = (format!("{folder}/handler"), format!("{folder}/log"));
    fs::write(&script, SCRIPT).expect("the file is written");
    let settings = format!(
        "[[on]]\nevent = [\"member-join\", \"member-leave\", \"member-failed\", \"user:deploy\"]\n\
         run = \"sh {script}\"\n\
         [[on]]\nevent = \"member-leave\"\nonce = true\nrun = \"echo once >> {folder}/once\"\n\
         [attributes]\nrole = \"lb\"\nlog = \"{log}\"\n"
    );
    let file = format!("{folder}/agent.toml");
    fs::write(&file, settings).expect("the file is written");
    let first = start_agent_with("handles", "/", &["--config", &file]);
    let second = ["--seeds", &first.address, "--config", &file, "--set", "log=/dev/null"];
    let second = start_agent_with("handles2", "/", &second);
    let has =
        |line: &str| fs::read_to_string(&log).unwrap_or_default().lines().any(|it| it == line);
    let third = start_agent_with("comes", "/", &["--seeds", &first.address, "--set", "role=db"]);
    wait_for("the new machine is reported", || has("member-join comes 127.0.0.1 db by handles"));
    let present = "member-join handles 127.0.0.1 lb by handles";
    wait_for("present machines are reported, too", || has(present));
    first.wait_for("/", "nmembers", "3");

    let mut on = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    on.args(["on", "member-leave", "--", "sh", "-c", "cut -f1"])
        .env("SPINGLASS_SOCKET", &second.socket);
    let on = on.stdout(Stdio::piped()).spawn().expect("spinglass runs");
    let mut send = Command::new("sh");
    send.args(["-c", &format!("echo v2 | {} send deploy", env!("CARGO_BIN_EXE_spinglass"))]);
    assert!(send.env("SPINGLASS_SOCKET", &second.socket).status().expect("send runs").success());
    wait_for("the message is reported", || has("deploy: v2"));
    assert!(third.ask(&["leave"]).status.success());
    wait_for("the leave is reported", || has("member-leave comes 127.0.0.1 db by handles"));
    let once = || fs::read_to_string(format!("{folder}/once")).unwrap_or_default();
    wait_for("one of both runs it", || once() == "once\n");
    drop((first, second));
    let output = on.wait_with_output().expect("the command exits");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "comes\n");
    assert_eq!(once(), "once\n");
    let mut on = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    let output = on.args(["on", "member-faild", "--", "true"]).output().expect("spinglass runs");
    assert!(String::from_utf8_lossy(&output.stderr).contains("there are member-join"));
    fs::remove_dir_all(folder).expect("the folder is removed");
}
