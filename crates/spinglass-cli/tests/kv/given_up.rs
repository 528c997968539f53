//! A write whose client is gone is not proposed once the store has a quorum again.

use std::io::Write as _;
use std::net::TcpStream;
use std::process::Stdio;

use rustix::process::Signal;
use spinglass_testbed::{Process, wait_for};

use super::http::Http;
use super::{Scene, set, status};
use crate::machines::require::{Need, require};

#[test]
fn writes_whose_clients_disconnect_without_a_quorum_take_no_effect() {
    if !require(&[Need::Program("psql")]) {
        return;
    }
    let (scene, http) = (Scene::new("gone"), Http::new());
    let [agent, others @ ..] = &scene.fleet(&http.options());
    for other in others {
        other.process.signal(Signal::STOP);
    }
    wait_for("no quorum", || status(agent)["availability"] == "no_quorum");

    let command = Process::spawn(&mut scene.spinglass(agent, &["kv", "set", "gone/socket", "v"]));
    let mut psql = scene.program(agent, "psql");
    psql.args(["-h", "127.0.0.1", "-p", agent.port("sql")]).stderr(Stdio::null());
    let psql = Process::spawn(psql.args(["-c", "INSERT INTO kv VALUES ('gone/sql', 'v')"]));
    let mut put = TcpStream::connect(&http.0).unwrap();
    let request = "PUT /v1/kv/gone/http HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nv";
    put.write_all(request.as_bytes()).unwrap();
    // The writes wait at the agent meanwhile.
    assert!(!agent.ask(&["lock", "job", "--timeout", "2s", "--", "true"]).status.success());
    for mut client in [command, psql] {
        client.signal(Signal::KILL);
        assert_eq!(client.finish().code(), None, "it still waited");
    }
    drop(put);

    for other in others {
        other.process.signal(Signal::CONT);
    }
    set(agent, "later", "v");
    let keys = agent.text(&["kv", "list"]);
    assert!(keys.contains("later") && !keys.contains("gone"), "{keys}");
}

#[test]
fn writes_whose_clients_disconnect_from_a_paused_client_agent_take_no_effect() {
    let (scene, http) = (Scene::new("paused"), Http::new());
    let server = scene.durable_agent(0, &[]);
    let options = [&["--seeds", &server.address, "--store-role", "client"][..], &http.options()];
    let client = scene.durable_agent(1, &options.concat());
    set(&client, "before", "v");
    client.process.signal(Signal::STOP);
    for number in 0..20 {
        let head = format!("PUT /v1/kv/gone/{number} HTTP/1.1\r\nHost: localhost\r\n");
        let request = format!("{head}Content-Length: 1\r\n\r\nv");
        TcpStream::connect(&http.0).unwrap().write_all(request.as_bytes()).unwrap();
    }
    client.process.signal(Signal::CONT);
    set(&client, "later", "v");
    let keys = server.text(&["kv", "list"]);
    assert!(keys.contains("later") && !keys.contains("gone"), "{keys}");
}
