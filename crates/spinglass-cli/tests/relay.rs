//! A relay and members as a user runs them: the commands of docs/guides/relay.md.

use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use rcgen::{CertifiedKey, generate_simple_self_signed};
use serde_json::Value;
use spinglass_testbed::{HANG_LIMIT, Process, Signal};

/// A temporary directory for one test, removed on drop.
struct Folder(PathBuf);

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

impl Folder {
    fn new(name: &str) -> Self {
        let path = spinglass_testbed::scratch(name);
        fs::create_dir_all(&path).expect("mkdir succeeds");
        let names = ["127.0.0.1".to_owned()];
        let CertifiedKey { cert, signing_key } =
            generate_simple_self_signed(names).expect("signing succeeds");
        fs::write(path.join("tls.crt"), cert.pem()).expect("the file is written");
        fs::write(path.join("tls.key"), signing_key.serialize_pem()).expect("the file is written");
        Self(path)
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
        command.args(arguments.split_whitespace()).current_dir(&self.0).stdin(Stdio::null());
        command
    }

    fn start(&self, arguments: &str) -> Process {
        Process::spawn(self.command(arguments).stdout(Stdio::piped()))
    }

    fn run(&self, arguments: &str) -> Output {
        self.command(arguments).output().expect("the program that cargo built runs")
    }

    fn ours(&self, arguments: &str) -> String {
        let output = self.run(arguments);
        let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{arguments}: {said}");
        said
    }
}

fn line(process: &mut Process) -> Value {
    let text = process.line().expect("a line is printed");
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

#[test]
fn a_relay_forwards_a_members_messages_and_reports_its_counters() {
    let folder = Folder::new("relay");
    folder.ours("keygen --group group.key");
    folder.ours("keygen --relay relay.key --of group.key");
    let again = folder.run("keygen --relay relay.key --of group.key");
    assert!(!again.status.success(), "nothing is overwritten");
    let mut relay = folder.start(
        "relay --listen 127.0.0.1:0 --tls-cert tls.crt --tls-key tls.key --relay-key relay.key \
         --json",
    );
    let listening = line(&mut relay);
    let url = format!("wss://{}", listening["listening"].as_str().expect("a JSON string"));
    let topic = "recv --group-key group.key --count 1 --json logs --bind";
    let receiver_port = UdpPort::free();
    let mut receiver = folder.start(&format!("{topic} 127.0.0.1:{}", receiver_port.0));
    let mut send = folder.command(&format!(
        "send --group-key group.key --relay {url} --relay-trust tls.crt --patience {} --seeds \
         127.0.0.1:{} --bind 127.0.0.1:0 logs",
        HANG_LIMIT.as_secs(),
        receiver_port.0
    ));
    fs::write(folder.0.join("line"), "hello\n").expect("the file is written");
    let input = fs::File::open(folder.0.join("line")).expect("the input file opens");
    let sent = send.stdin(input).output().expect("send runs");
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    // Skips the events about new members.
    while line(&mut receiver)["text"] != "hello" {}
    assert_eq!(receiver.wait().expect("the process exits").code(), Some(0));
    // A member of another group.
    folder.ours("keygen --group other.key");
    let refused = folder.run(&format!(
        "send --group-key other.key --relay {url} --relay-trust tls.crt --bind 127.0.0.1:0 logs"
    ));
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(!refused.status.success() && error.contains("did not believe"), "{error}");
    relay.signal(Signal::INT);
    assert_eq!(relay.finish().code(), Some(0));
    let counted = line(&mut relay);
    assert_eq!((&counted["admitted"], &counted["refused"]), (&1.into(), &1.into()), "{counted}");
    assert!(counted["datagrams_in"].as_u64() > Some(0), "{counted}");
    let rest = relay.line().map_err(|error| error.kind());
    assert_eq!(rest, Err(ErrorKind::UnexpectedEof), "one line at the start and one at the end");
}

/// A port that was free a moment ago.
struct UdpPort(u16);

impl UdpPort {
    fn free() -> Self {
        let socket = std::net::UdpSocket::bind("127.0.0.1:0").expect("a port is free");
        Self(socket.local_addr().expect("the socket is bound").port())
    }
}

#[test]
fn a_relay_reports_missing_or_invalid_options() {
    let folder = Folder::new("relay-lacks");
    let relay = |options: &str| {
        let output = folder.run(&format!("relay {options}"));
        assert!(!output.status.success(), "{options}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let tls = "--tls-cert tls.crt --tls-key tls.key";
    assert!(relay(&format!("{tls} --listen 0.0.0.0:0")).contains("choose who may connect"));
    folder.ours("keygen --group group.key");
    folder.ours("keygen --relay relay.key --of group.key");
    let group = format!("{tls} --listen 127.0.0.1:0 --relay-key group.key");
    assert!(relay(&group).contains("not a relay key"), "the group's key is not for relays");
    let everywhere = format!("{tls} --listen 0.0.0.0:0 --relay-key relay.key");
    assert!(relay(&everywhere).contains("--public"));
    let missing = "--tls-cert none.crt --tls-key tls.key --listen 127.0.0.1:0";
    assert!(relay(missing).contains("none.crt"));
}

#[test]
fn the_commands_in_the_relay_guide_succeed() {
    let folder = Folder::new("relay-documents");
    let document = include_str!("../../../docs/guides/relay.md");
    let parts = document.split("```sh\n").skip(1).filter_map(|part| part.split("```").next());
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_spinglass"));
    let ours = program.parent().expect("the path has a parent").display();
    let script = format!("set -ex\nPATH={ours}:$PATH\n{}", parts.collect::<String>());
    fs::write(folder.0.join("commands.sh"), script).expect("the file is written");
    let output = Command::new("sh").arg("commands.sh").current_dir(&folder.0).output();
    let output = output.expect("sh runs");
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && said.contains("allowed"), "{said}");
    // The certificate is valid, but the address of another machine can't be bound.
    let relay = "relay --tls-cert tls.crt --tls-key tls.key --relay-key relay.key --listen";
    let error = folder.run(&format!("{relay} 192.0.2.1:443"));
    let error = String::from_utf8_lossy(&error.stderr).into_owned();
    assert!(error.contains("cannot listen on 192.0.2.1:443"), "{error}");
}
