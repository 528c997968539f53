//! The commands as a user runs them: their output, exit codes, and leftovers.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use spinglass_testbed::{Process, wait_for};

fn spinglass(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(arguments).stdin(Stdio::null());
    command
}

fn run(arguments: &[&str]) -> Output {
    spinglass(arguments).output().expect("the program that cargo built runs")
}

/// Returns a temporary file path that is unique to this test process.
fn scratch(name: &str) -> PathBuf {
    spinglass_testbed::scratch(name)
}

#[test]
fn a_small_demo_delivers_the_whole_file_to_every_healthy_member() {
    let svg = scratch("demo.svg");
    let text = concat!(env!("CARGO_MANIFEST_DIR"), "/src/lib.rs");
    let arguments = ["demo", "--members", "5", "--seconds", "1", "--file", text, "--json"];
    let output = spinglass(&arguments).arg("--svg").arg(&svg).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(0), "{report}");
    assert_eq!((&report["healthy"], &report["verified"]), (&3.into(), &3.into()));
    let table = &report["table"];
    assert_eq!(table["zones"].as_array().map(Vec::len), Some(3), "{table}");
    let changes = table["changes"].as_array().unwrap();
    assert!(changes.len() == 2 && changes.iter().all(|change| change["seconds"].is_number()));
    assert!(std::fs::read_to_string(&svg).unwrap().contains("</svg>"));
    std::fs::remove_file(svg).unwrap();
}

#[test]
fn the_wan_demo_delivers_the_file_over_emulated_intercontinental_links() {
    let svg = scratch("wan.svg");
    let arguments = ["demo", "--wan", "--members", "6", "--seconds", "4", "--json", "--svg"];
    let output = spinglass(&arguments).arg(&svg).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(0), "{report}");
    assert_eq!((&report["healthy"], &report["verified"]), (&3.into(), &3.into()));
    let bytes = report["links"].as_array().unwrap().iter().map(|it| it["bytes"].as_u64().unwrap());
    assert!(bytes.sum::<u64>() > 2 * report["file_bytes"].as_u64().unwrap(), "{report}");
    // The second receiver is in Tokyo, 85 ms away. No load on this machine makes that less.
    assert!(report["outcomes"][1]["p50_ms"].as_f64().unwrap() > 80.0, "{report}");
    std::fs::remove_file(svg).unwrap();
}

/// Without `--members` or `--file`, the demo picks its numbers of members and messages from the
/// machine's measured capacity.
#[test]
fn the_demo_picks_its_member_count_and_delivers_a_two_megabyte_file_intact() {
    let svg = scratch("sized.svg");
    let output = spinglass(&["demo", "--seconds", "3", "--json", "--svg"]).arg(&svg).output();
    let output = output.unwrap();
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    let report: Value = serde_json::from_slice(&output.stdout).expect(&said);
    assert_eq!(output.status.code(), Some(0), "{report}");
    assert_eq!(report["verified"], report["healthy"]);
    assert!(report["members"].as_u64().unwrap() >= 8, "{report}");
    let cut_off = report["outcomes"].as_array().unwrap().last().unwrap();
    assert_eq!((&cut_off["sleeps"], &cut_off["whole"]), (&true.into(), &true.into()), "{cut_off}");
    assert_eq!(report["file_bytes"], 2 << 20);
    let file = report["file"].as_str().unwrap();
    assert!(!Path::new(file).exists(), "{file} is removed afterwards");
    std::fs::remove_file(svg).unwrap();
}

#[test]
fn a_fleet_spreads_updates_and_recovers_from_an_outage() {
    let shape = ["--agents", "10", "--zone", "3", "--round-ms", "100"];
    let fleet = |more: &[&str]| {
        let output = run(&[&["lab", "fleet", "--json"], &shape[..], more].concat());
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(0), "{error}");
        serde_json::from_slice::<Value>(&output.stdout).unwrap()
    };
    for way in ["--real", "--in-process"] {
        let report = fleet(&[way, "--updates", "2", "--idle-seconds", "1"]);
        assert_eq!(report["levels"], 3, "{report}");
        assert_eq!(report["rounds"].as_array().map(Vec::len), Some(2), "{report}");
        assert!(report["idle"]["bytes_per_second"].as_f64().unwrap() > 0.0, "{report}");
        assert!(report["idle"]["resident_bytes"].as_f64().unwrap() > 0.0, "{report}");
    }
    let report = fleet(&["--real", "--outage"]);
    assert!(report["outage"]["whole_seconds"].as_f64().unwrap() > 0.0, "{report}");
    assert!(report["outage"]["remembered"].as_f64().unwrap() >= 2.0, "{report}");
}

#[test]
fn a_corrupt_peers_file_is_reported() {
    let (state, socket) = (scratch("damaged"), scratch("damaged.sock"));
    let peers = scratch("damaged.peers");
    std::fs::write(&peers, "127.0.0.1:1\n").unwrap();
    let mut agent = spinglass(&["join", "--bind", "127.0.0.1:0", "--state"])
        .arg(&state)
        .arg("--socket")
        .arg(&socket)
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(agent.stderr.take().unwrap()).lines();
    let warning = lines.find_map(|line| line.ok().filter(|line| line.contains("known members")));
    agent.kill().unwrap();
    agent.wait().unwrap();
    assert!(warning.is_some_and(|warning| warning.contains("damaged.peers")));
    for file in [state, socket, peers] {
        std::fs::remove_file(file).unwrap();
    }
}

#[test]
fn an_invalid_seed_address_is_a_usage_error() {
    let output = run(&["join", "--seeds", "10.0.0.1,no name"]);
    assert_eq!(output.status.code(), Some(2));
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(error.contains("invalid seed \"no name\""), "{error}");
}

#[test]
fn the_demo_rejects_a_pause_probability_above_95_percent() {
    let output = run(&["demo", "--console", "--asleep", "0.99"]);
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        !output.status.success() && error.contains("asleep lies between 0 and 0.95"),
        "{error}"
    );
}

#[test]
fn an_interrupted_demo_leaves_no_process_behind() {
    let mut demo = spinglass(&["demo", "--members", "4", "--seconds", "30"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(demo.stderr.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().starts_with("streaming")));
    let members = children(&demo);
    assert_eq!(members.len(), 4);
    kill_process(Pid::from_child(&demo), Signal::INT).unwrap();
    assert_eq!(demo.wait().unwrap().code(), Some(130));
    // Members inherit the demo's standard error, so the pipe ends only when all have ended.
    for _ in lines {}
    // A process closes its files a moment before it is seen to have ended.
    wait_for("all members have ended", || members.iter().all(|pid| has_ended(pid)));
}

#[test]
fn sigint_stops_a_running_simulation_with_exit_code_130() {
    // The whole run would take minutes, and end with another code.
    let mut lab = spinglass(&["lab", "perturb", "--members", "512"]);
    let mut lab = Process::spawn(lab.stdout(Stdio::null()).stderr(Stdio::null()));
    wait_for("it handles SIGINT", || handles(&lab, Signal::INT));
    lab.signal(Signal::INT);
    assert_eq!(lab.finish().code(), Some(130));
}

/// Whether `spinglass-lab` runs in this process, and has a handler for a signal.
fn handles(lab: &Child, signal: Signal) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{}/status", lab.id())).unwrap_or_default();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:\t"));
    let caught = caught.and_then(|mask| u64::from_str_radix(mask, 16).ok()).unwrap_or(0);
    status.starts_with("Name:\tspinglass-lab") && caught & (1 << (signal.as_raw() - 1)) != 0
}

fn children(of: &Child) -> Vec<String> {
    let path = format!("/proc/{0}/task/{0}/children", of.id());
    let pids = std::fs::read_to_string(path).expect("the file is read");
    pids.split_whitespace().map(str::to_owned).collect()
}

/// Whether a process has exited or is a zombie.
fn has_ended(pid: &str) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(") ").is_none_or(|(_, rest)| rest.starts_with(['Z', 'X']))
}

/// Waits until the kernel lists a UDP socket at `address`, which is on loopback.
fn wait_until_bound(address: &str) {
    let port = address.parse::<SocketAddr>().expect("an address").port();
    let listed = format!(" 0100007F:{port:04X} ");
    let sockets = || std::fs::read_to_string("/proc/net/udp").expect("the file is read");
    wait_for("the receiver listens", || sockets().contains(&listed));
}

#[test]
fn the_recv_command_prints_sent_lines_and_its_recording_replays_them() {
    let recording = scratch("run.rec");
    let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut receiver = spinglass(&["recv", "--count", "3", "--bind", &port, "lines", "--record"])
        .arg(&recording)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    wait_until_bound(&port);
    let mut sender = spinglass(&["send", "--bind", "127.0.0.1:0", "--seeds", &port, "lines"])
        .stdin(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    sender.stdin.take().unwrap().write_all(b"one\n\nthree").unwrap();
    assert!(sender.wait().unwrap().success());
    let mut printed = String::new();
    receiver.stdout.take().unwrap().read_to_string(&mut printed).unwrap();
    assert_eq!(printed, "one\n\nthree\n");
    assert!(receiver.wait().unwrap().success());
    let replayed = spinglass(&["replay", "--json"]).arg(&recording).output().unwrap();
    let report: Value = serde_json::from_slice(&replayed.stdout).unwrap();
    assert_eq!(report["messages"], 3);
    std::fs::remove_file(recording).unwrap();
}

/// Checks that two members whose regions are nested cannot communicate, and that both report the
/// conflict.
#[test]
fn two_members_both_report_an_error_if_one_region_is_nested_inside_the_other() {
    let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut receiver = spinglass(&["recv", "--bind", &port, "--region", "/usa", "trades"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stderr = BufReader::new(receiver.stderr.take().unwrap());
    wait_until_bound(&port);
    let wrong = run(&["send", "--seeds", &port, "--bind", "127.0.0.1:0", "trades"]);
    let said = String::from_utf8(wrong.stderr).unwrap();
    assert!(!wrong.status.success() && said.contains("give --region /usa"), "{said}");
    let mut said = String::new();
    stderr.read_to_string(&mut said).unwrap();
    assert!(said.contains("another member is in the region /,"), "{said}");
    assert!(!receiver.wait().unwrap().success());
}

#[test]
fn the_recv_command_filters_by_header_and_gets_urgent_messages_despite_sampling() {
    let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut chosen = vec!["recv", "--json", "--bind", &port, "--rating", "0.000001"];
    chosen.extend(["--where", "price > 10 AND symbol = 'IBM'", "--count", "1", "trades"]);
    let mut receiver =
        spinglass(&chosen).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    wait_until_bound(&port);
    for (price, text) in [("price=9.5", "too cheap"), ("price=12.5", "dear")] {
        let mut sender = vec!["send", "--bind", "127.0.0.1:0", "--seeds", &port, "--for-all"];
        sender.extend(["--header", "symbol=IBM", "--header", price, "trades"]);
        let mut sender =
            spinglass(&sender).stdin(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        sender.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        assert!(sender.wait().unwrap().success());
    }
    let events = BufReader::new(receiver.stdout.take().unwrap()).lines();
    let events = events.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    let message = events.filter(|event| event["event"] == "message").last().unwrap();
    assert_eq!((&message["text"], &message["for_all"]), (&"dear".into(), &true.into()));
    assert_eq!(message["headers"], serde_json::json!({"price": 12.5, "symbol": "IBM"}));
    assert!(receiver.wait().unwrap().success());
    let wrong = run(&["recv", "--where", "price >", "trades"]);
    let said = String::from_utf8(wrong.stderr).unwrap();
    assert!(wrong.status.code() == Some(2) && said.contains("column 8"), "{said}");
    let wrong = run(&["send", "--header", "no name=1", "trades"]);
    assert!(String::from_utf8(wrong.stderr).unwrap().contains("not a header name"));
}

#[test]
fn the_recv_command_names_each_messages_topic_when_given_several_topics() {
    let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut receiver = spinglass(&["sub", "--json", "--bind", &port, "grid", "market"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    wait_until_bound(&port);
    for (topic, text) in [("market", "42"), ("weather", "rain"), ("grid", "50.01")] {
        let mut sender = spinglass(&["send", "--bind", "127.0.0.1:0", "--seeds", &port, topic])
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        sender.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        assert!(sender.wait().unwrap().success());
    }
    let events = BufReader::new(receiver.stdout.take().unwrap()).lines();
    let events = events.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    let mut messages = events.filter(|event| event["event"] == "message");
    for (topic, text) in [("market", "42"), ("grid", "50.01")] {
        let message = messages.next().unwrap();
        assert_eq!((&message["topic"], &message["text"]), (&topic.into(), &text.into()));
    }
    receiver.kill().unwrap();
    receiver.wait().unwrap();
}

#[test]
fn keygen_does_not_overwrite_keys_by_default() {
    let file = scratch("group.key");
    let path = file.to_str().unwrap();
    assert!(run(&["keygen", "--group", path]).status.success());
    let first = std::fs::read(&file).unwrap();
    assert_eq!(run(&["keygen", "--group", path]).status.code(), Some(1));
    assert_eq!(std::fs::read(&file).unwrap(), first);
    assert!(run(&["keygen", "--group", path, "--force"]).status.success());
    assert_ne!(std::fs::read(&file).unwrap(), first);
    std::fs::remove_file(file).unwrap();
}

#[test]
fn exit_codes_distinguish_failures_from_usage_errors() {
    assert_eq!(run(&["demo", "--file", "/no/such/file"]).status.code(), Some(1));
    assert_eq!(run(&["demo", "--members", "1"]).status.code(), Some(2));
    assert_eq!(run(&["keygen"]).status.code(), Some(2));
}

#[test]
fn the_plan_command_supports_json_output() {
    let arguments = ["plan", "--members", "1000", "--loss", "0.05", "--reliability", "1e-9"];
    let output = spinglass(&arguments).arg("--json").output().unwrap();
    let plan: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(plan["miss"].as_f64().unwrap() <= 1e-9, "{plan}");
    assert!(plan["rounds"].as_u64().unwrap() > 10, "{plan}");
}

#[test]
fn no_damaged_datagram_is_accepted_or_answered() {
    let output = run(&["lab", "hostile", "--datagrams", "20000", "--json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["datagrams"], 20_000);
    assert_eq!((&report["accepted"], &report["answered"]), (&0.into(), &0.into()));
}

#[test]
fn shell_completions_and_man_pages_cover_the_commands() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = run(&["completions", shell]);
        let script = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && script.contains("rotate-every"), "{shell}");
        assert!(script.contains("latency-messages"), "{shell} knows the laboratory's options, too");
    }
    assert_eq!(run(&["completions", "cmd"]).status.code(), Some(2));
    let folder = scratch("man1");
    let output = spinglass(&["man", "--json"]).arg(&folder).output().unwrap();
    let written: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(written["pages"].as_u64().is_some_and(|pages| pages > 30), "{written}");
    let page = std::fs::read_to_string(folder.join("spinglass-agent.1")).unwrap();
    assert!(page.starts_with(".") && page.contains("check"), "{page}");
    assert!(folder.join("spinglass-lab-flat.1").is_file());
    std::fs::remove_dir_all(&folder).unwrap();
}

/// Checks that a benchmark rejects a missing `--against` program before measuring. This also covers
/// the delegation of `lab` commands to `spinglass-lab`.
#[test]
fn a_missing_baseline_program_is_reported_before_measuring() {
    let folder = env!("CARGO_MANIFEST_DIR");
    for program in ["./nowhere/member", "no-such-member", folder, "./Cargo.toml"] {
        let output = run(&["lab", "opponents", "rate", "--against", program]);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && output.stdout.is_empty(), "{program}");
        assert!(error.contains(&format!("--against {program}: there is no such")), "{error}");
    }
}

#[test]
fn completed_benchmark_runs_are_reported_when_the_baseline_program_fails() {
    let cost = ["lab", "opponents", "cost", "--members", "2", "--seconds", "0.2", "--json"];
    let output = run(&[&cost[..], &["--against", "false"]].concat());
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("cannot start false"), "{error}");
    assert!(error.contains("docs/lab/add-a-system.md"), "{error}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["runs"].as_array().unwrap().len(), 1);
    assert_eq!(report["runs"][0]["ours"], true);
}

/// `.cargo/config.toml` overrides the compiler's default of full RELRO (read-only relocations) and
/// then restores it; this checks the result.
#[test]
#[cfg(target_os = "linux")]
fn the_binary_is_linked_with_full_relro() {
    let mut readelf = Command::new("readelf");
    readelf.args(["--dynamic", "--program-headers", env!("CARGO_BIN_EXE_spinglass")]);
    let text = String::from_utf8(readelf.output().unwrap().stdout).unwrap();
    assert!(text.contains("BIND_NOW") && text.contains("GNU_RELRO"), "{text}");
}

#[test]
fn lab_commands_have_the_help_and_error_format_of_the_main_binary() {
    let help = run(&["lab", "flat", "--help"]);
    let text = String::from_utf8_lossy(&help.stdout);
    assert!(help.status.success() && text.contains("Usage: spinglass lab flat"), "{text}");
    assert_eq!(run(&["help", "lab", "flat"]).stdout, help.stdout);
    assert_eq!(run(&["bench", "udp", "--members", "none"]).status.code(), Some(2));
    let output = run(&["--json", "replay", "/no/such/recording"]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{error}");
    assert!(error.contains(r#""not_found","message":"cannot read /no/such/recording"#), "{error}");
}

#[test]
fn without_the_lab_binary_the_demo_runs_and_lab_commands_report_it_missing() {
    let name = format!("alone-{}", std::process::id());
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::create_dir_all(&folder).unwrap();
    let program = folder.join("spinglass");
    std::fs::hard_link(env!("CARGO_BIN_EXE_spinglass"), &program).unwrap();
    let alone = |arguments: &[&str]| {
        let mut command = Command::new(&program);
        command.args(arguments).env("PATH", "").current_dir(&folder).stdin(Stdio::null());
        command.output().expect("the program that cargo built runs")
    };
    let output = alone(&["lab", "run"]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{error}");
    assert!(error.contains("spinglass-lab") && error.contains("cargo build"), "{error}");
    let output = alone(&["completions", "bash"]);
    let script = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && script.contains("rotate-every"));
    let output =
        alone(&["demo", "--members", "3", "--seconds", "1", "--json", "--svg", "demo.svg"]);
    let error = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).expect(&error);
    assert_eq!(report["verified"], report["healthy"], "{report}");
    std::fs::remove_dir_all(folder).unwrap();
}

#[test]
fn a_lab_scenario_resumes_from_saved_results_only_if_they_are_of_the_same_scale() {
    let (folder, file) = (scratch("lab"), scratch("tiny.toml"));
    let setting = |seconds| {
        format!(
            "members = [12]\nseeds = [1]\nseconds = {seconds}\nrate = 100\nbytes = 210\n\
             levels = 4\nloss_ppm = 1000\ndelay_ms = 10\n"
        )
    };
    let text = format!("experiment = 'figure3'\n[full]\n{}[small]\n{}", setting(3), setting(1));
    std::fs::write(&file, &text).unwrap();
    let kept = || std::fs::read_to_string(folder.join("runs.csv")).unwrap();
    let lab = |more: &[&str]| {
        let mut command = spinglass(&["lab", "run"]);
        let output = command.arg(&file).arg("--output").arg(&folder).args(more).output().unwrap();
        // Such a short run does not reach the bars.
        assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
        kept()
    };
    let small = lab(&["--small"]);
    // The row gets a value that no run measures, which shows that it was not run again; a row that
    // was cut off is run again.
    let marked = small.replace("links,22.0", "links,23.0");
    assert_ne!(marked, small);
    std::fs::write(folder.join("runs.csv"), &marked[..marked.len() - 2]).unwrap();
    assert!(lab(&["--small"]).contains("links,23.0"));
    let full = lab(&[]);
    assert!(!full.contains("links,23.0") && full != small, "nothing of the small one is left");
    let drawing = format!("{}-1.svg", file.file_stem().unwrap().display());
    for part in ["report.html", "report.md", &drawing, "scenario.toml"] {
        assert!(folder.join(part).is_file(), "{part}");
    }
    std::fs::write(&file, text.replace("levels = 4", "levels = 99")).unwrap();
    let refused = spinglass(&["lab", "run"]).arg(&file).output().unwrap();
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(refused.status.code() == Some(1) && error.contains("levels"), "{refused:?}");
    assert!(error.contains("99") && error.contains("16"), "what it may be: {error}");
    std::fs::remove_dir_all(folder).unwrap();
    std::fs::remove_file(file).unwrap();
}

#[test]
fn a_closed_stdout_pipe_exits_quietly_but_a_full_disk_reports_an_error() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = spinglass(&["completions", "bash"]).stdout(writer).output().unwrap();
    assert_eq!((output.status.code(), output.stderr.as_slice()), (Some(0), &b""[..]));
    let full = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    let output = spinglass(&["completions", "bash"]).stdout(full).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{said}");
    assert!(said.contains("cannot write to standard output: No space left"), "{said}");
}
