//! MQTT as its operator sees it: options, reload, and the lists of clients.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use serde_json::json;
use spinglass_testbed::{HANG_LIMIT, Signal, wait_for};

use crate::released::running::HttpAgent;
use crate::released::{Folder, spinglass};

/// Connects with MQTT 3.1.1 and the password `secret`. Returns the connection and the CONNACK
/// return code.
fn connect(agent: &HttpAgent, name: &str) -> (TcpStream, u8) {
    let mut body = b"\0\x04MQTT\x04\xc2\0\0".to_vec();
    for text in [name, name, "secret"] {
        body.extend([0, text.len() as u8].into_iter().chain(text.bytes()));
    }
    let mut stream = TcpStream::connect(agent.at("mqtt")).unwrap();
    stream.set_read_timeout(Some(HANG_LIMIT)).unwrap();
    stream.write_all(&[&[0x10, body.len() as u8], &body[..]].concat()).unwrap();
    let mut connack = [0; 4];
    stream.read_exact(&mut connack).unwrap();
    (stream, connack[3])
}

#[test]
fn unsafe_or_incomplete_mqtt_options_are_rejected() {
    let cases = [
        ("--mqtt 127.0.0.1 --mqtt-anonymous", None),
        ("--mqtt 0.0.0.0 --mqtt-users u --mqtt-plain", None),
        ("--mqtt 0.0.0.0 --mqtt-users u --mqtt-tls-cert c --mqtt-tls-key k", None),
        ("--mqtt-anonymous", Some("needs --mqtt")),
        ("--mqtt 127.0.0.1", Some("exactly one")),
        ("--mqtt 127.0.0.1 --mqtt-anonymous --mqtt-users u", Some("exactly one")),
        ("--mqtt 0.0.0.0 --mqtt-anonymous --mqtt-plain", Some("loopback only")),
        ("--mqtt 0.0.0.0 --mqtt-users u", Some("--mqtt-tls-cert")),
    ];
    for (options, expected) in cases {
        let output = spinglass()
            .args(["agent", "--check-config"])
            .args(options.split(' '))
            .output()
            .unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), expected.is_none(), "{options}: {error}");
        assert!(error.contains(expected.unwrap_or_default()), "{options}: {error}");
    }
}

#[test]
fn reloading_mqtt_users_disconnects_only_changed_and_removed_users() {
    let folder = Folder::new("mqtt-reload");
    let [users, config, password] = ["users", "config", "password"].map(|it| folder.0.join(it));
    fs::write(&password, "secret\n").unwrap();
    let names = ["kept", "changed", "changed", "removed", "new.user"];
    let [kept, changed, rehashed, removed, added] = names.map(|name| {
        let input = fs::File::open(&password).unwrap();
        let output = spinglass().args(["keygen", "--mqtt-password", name]).stdin(input).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    });
    fs::write(&users, format!("{kept}{removed}{changed}")).unwrap();
    fs::write(&config, format!("mqtt = '127.0.0.1:0'\nmqtt_users = {users:?}")).unwrap();
    let agent = HttpAgent::start(&folder, "a", &["--config", config.to_str().unwrap()]);
    let mut clients = ["kept", "changed", "removed", "new.user"].map(|it| connect(&agent, it));
    assert_eq!(clients.each_ref().map(|(_, code)| *code), [0, 0, 0, 5]);

    fs::write(&users, format!("{added}{rehashed}{kept}publish = ['#']")).unwrap();
    agent.process.signal(Signal::HUP);
    for (stream, _) in &mut clients[1..] {
        assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    }
    assert_eq!(["removed", "new.user"].map(|name| connect(&agent, name).1), [5, 0]);
    assert_eq!(agent.json("/v1/mqtt/clients?prefix=kept")["clients"][0]["connected"], true);
}

#[test]
fn mqtt_clients_and_the_connection_limit_appear_in_http_sql_metrics_and_doctor() {
    let folder = Folder::new("mqtt-clients");
    let options = "--mqtt 127.0.0.1:0 --mqtt-anonymous --mqtt-max-connections 2 --facts 1s";
    let agent = HttpAgent::start(&folder, "a", &Vec::from_iter(options.split(' ')));
    let clients = ["lamp", "fan", "third"].map(|name| connect(&agent, name));
    assert_eq!(clients.each_ref().map(|(_, code)| *code), [0, 0, 3]);

    let list = agent.json("/v1/mqtt/clients?limit=1");
    assert_eq!(
        json!([list["total"], list["clients"][0]["id"], list["clients"][1]]),
        json!([2, "fan", null])
    );
    let sql = "SELECT+id,%22user%22,version,transport,connected+FROM+mqtt_clients+WHERE+id='lamp'";
    let rows = &agent.json(&format!("/v1/sql?sql={sql}"))["rows"];
    assert_eq!(*rows, json!([["lamp", null, "3.1.1", "tcp", true]]));
    let (_, metrics) = agent.http("GET", "/metrics", "");
    for line in ["spinglass_mqtt_clients 2\n", "spinglass_mqtt_refused_total 1\n"] {
        assert!(metrics.contains(line), "{line}");
    }
    assert!(agent.run(&["doctor"]).contains("local clients: 2"));
    let query = "/v1/query?sql=SELECT+mqtt_clients,mqtt_queued,mqtt_retained+FROM+hosts";
    let counts = json!({ "mqtt_clients": 2, "mqtt_queued": 0, "mqtt_retained": 0 });
    wait_for("the row has the counts", || agent.json(query)["rows"][0] == counts);
    wait_for("the alarm", || agent.run(&["doctor"]).contains("limit of 2 connections"));
}
