//! Services: commands, files and HTTP at agents that are processes; DNS by `dig`; programs that run
//! at events.

mod balance;
mod events;
mod failover;
mod packs;
mod partitions;
mod policies;
pub(crate) mod proxies;

use std::fs;
use std::net::TcpListener;
use std::process::Command;

use serde_json::Value;
use spinglass_testbed::{Agent, HANG_LIMIT, wait_for};

use crate::agents::{start_agent, start_agent_with};
use crate::machines::require::{Need, require};

fn folder(name: &str) -> String {
    let folder = spinglass_testbed::scratch(format!("services-{name}"));
    fs::create_dir_all(&folder).expect("mkdir succeeds");
    folder.display().to_string()
}

fn refusal(agent: &Agent, words: &[&str]) -> String {
    let output = agent.ask(words);
    assert!(!output.status.success(), "{words:?}");
    String::from_utf8_lossy(&output.stderr).trim().into()
}

#[test]
fn services_registered_by_command_are_visible_on_all_machines() {
    let state = folder("state");
    let start = || start_agent_with("offers", "/", &["--state", &state, "--seeds", "127.0.0.1:1"]);
    let first = start();
    let second = start_agent("finds", "/", &first.address);
    first.wait_for("/", "nmembers", "2");
    let web = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = web.local_addr().expect("the socket is bound").port().to_string();
    let added =
        first.text(&["service", "add", "web", "--port", &port, "--tag", "v2", "--every", "100ms"]);
    assert_eq!(added, format!("web at port {port} is passing"));
    let shown = |agent: &Agent| {
        let shown = agent.text(&["service", "show", "web", "--json"]);
        let shown: Value = serde_json::from_str(&shown).unwrap_or_default();
        shown[0].clone()
    };
    wait_for("the other agent knows it", || shown(&second)["used"] == true);
    assert_eq!(shown(&second)["agent"], "offers");
    assert!(refusal(&second, &["service", "remove", "web"]).contains("is registered here"));
    assert!(refusal(&first, &["service", "report", "web", "pass"]).contains("ttl"));
    assert!(refusal(&first, &["service", "add", "web", "--port", "0"]).contains("its port"));

    drop(web);
    wait_for("its failure is known", || shown(&second)["state"] == "failing");
    assert_eq!(shown(&second)["why"], format!("connection refused at port {port}"));
    let _web = TcpListener::bind(format!("127.0.0.1:{port}")).expect("the port is free again");
    wait_for("it works again", || shown(&second)["state"] == "passing");
    assert!(first.ask(&["service", "drain", "web", "--no-wait"]).status.success());
    wait_for("it is drained", || shown(&second)["state"] == "draining");

    drop(first);
    let first = start();
    wait_for("it is kept, and stays drained", || shown(&first)["state"] == "draining");
    assert!(first.ask(&["service", "undrain", "web"]).status.success());
    assert!(first.ask(&["service", "remove", "web"]).status.success());
    assert_eq!(first.text(&["service", "list", "--own", "--json"]), "[]");
    drop(first);
    fs::remove_dir_all(state).expect("the folder is removed");
}

#[test]
fn files_declare_services_and_invalid_edits_change_nothing() {
    let files = folder("files");
    let agent =
        start_agent_with("files", "/", &["--seeds", "127.0.0.1:1", "--services-from", &files]);
    let web = format!("{files}/web.toml");
    let states = || agent.text(&["service", "list", "--own"]);
    fs::write(&web, "[service.web]\nport = 81\ncheck = \"none\"\n").expect("the file is written");
    wait_for("the file is read", || states().contains("web"));
    assert!(refusal(&agent, &["service", "remove", "web"]).contains("web.toml declares it"));
    fs::write(&web, "[service.web]\nport = 81\nprot = 81\n").expect("the file is written");
    let alarm = r#"web.toml: line 3: there is no setting "prot"; do you mean "port"?"#;
    wait_for("the mistake is reported", || agent.text(&["doctor"]).contains(alarm));
    assert!(states().contains("passing"), "{}", states());
    let mut check = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    let checked = check.args(["service", "check", &web]).output().expect("spinglass runs");
    assert!(!checked.status.success());
    assert!(String::from_utf8_lossy(&checked.stdout).contains("line 3: there is no setting"));
    fs::write(&web, "[service.web]\nport = 81\ncheck = \"ttl:1h\"\n").expect("the file is written");
    wait_for("the file is read again", || states().contains("no report yet"));
    assert!(agent.ask(&["service", "report", "web", "warn", "low disk"]).status.success());
    wait_for("the report is shown", || states().contains("low disk"));
    fs::write(&web, "[service.web]\nport = 82\ncheck = \"ttl:1s\"\n").expect("the file is written");
    wait_for("the port has changed", || states().contains("82") && !states().contains("low disk"));
    assert!(agent.ask(&["service", "report", "web", "pass"]).status.success());
    wait_for("the report is too old", || states().contains("no report for 1s"));
    fs::remove_file(&web).expect("the file is removed");
    wait_for("the service is gone", || !states().contains("web"));
    fs::remove_dir_all(files).expect("the folder is removed");
}

/// Runs `dig` with the arguments in `words` against the DNS server `at`, and returns its output
/// lines.
fn dig(at: &str, words: &str) -> Vec<String> {
    let (ip, port) = at.rsplit_once(':').expect("an address with a port");
    let output = Command::new("dig")
        .args([
            &format!("@{ip}"),
            "-p",
            port,
            &format!("+time={}", HANG_LIMIT.as_secs()),
            "+tries=1",
        ])
        .args(words.split(' '))
        .output()
        .expect("dig is installed");
    String::from_utf8_lossy(&output.stdout).lines().map(Into::into).collect()
}

#[test]
fn service_names_resolve_over_dns() {
    if !require(&[Need::Program("dig")]) {
        return;
    }
    let agent = start_agent_with("dns", "/", &["--seeds", "127.0.0.1:1", "--dns-domain", "consul"]);
    for number in 0..40 {
        let (address, port) = (format!("10.0.0.{}", number + 1), format!("{}", 8000 + number));
        let tag = if number < 2 { "v2" } else { "v1" };
        let words = [
            "service",
            "add",
            "web",
            "--port",
            &port,
            "--address",
            &address,
            "--check",
            "none",
            "--tag",
            tag,
        ];
        assert!(agent.ask(&words).status.success());
    }
    let short = |words: &str| dig(agent.at("dns"), &format!("+short {words}"));
    wait_for("all are there", || short("+tcp web.service.consul SRV").len() == 40);
    assert_eq!(short("web.service.consul").len(), 8);
    let mut tagged = short("v2.WEB.service.consul");
    tagged.sort();
    assert_eq!(tagged, ["10.0.0.1", "10.0.0.2"]);
    assert_eq!(short("_web._v2.service.consul SRV").len(), 2);
    assert_eq!(short("dns.node.consul"), ["127.0.0.1"]);
    assert_eq!(short("0a000007.addr.consul"), ["10.0.0.7"]);
    let has = |words: &str, text: &str| {
        let lines = dig(agent.at("dns"), words);
        assert!(lines.iter().any(|line| line.contains(text)), "{words}: {lines:?}");
    };
    has("+noedns +ignore web.service.consul SRV", "flags: qr aa tc rd");
    has("+ignore +noall +comments web.service.consul SRV", "flags: qr aa tc rd");
    has("nothing.service.consul", "status: NXDOMAIN");
    has("web.service.consul AAAA", "status: NOERROR");
    has("web.service.consul TYPE52", "status: NOERROR");
    has("example.org", "status: REFUSED");
}
